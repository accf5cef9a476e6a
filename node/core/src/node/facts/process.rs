//! This process, as announced in the node record. A copy of the home may run elsewhere with the same key; `duties/twin.rs`
//! describes the protocol that settles which one goes on.

use safelight_proto::record::{Hlc, NodeInfo, Process};

#[derive(Debug)]
pub(crate) struct ThisProcess {
    own: Process,
    /// The node record that this process last published.
    announced: Option<NodeInfo>,
    /// The latest unanswered announcement of another process with this key.
    heard: Option<OtherProcess>,
}

#[derive(Debug)]
struct OtherProcess {
    info: NodeInfo,
    process: Process,
    at: Hlc,
    /// Heard before the first complete sync with any member.
    on_meeting: bool,
}

/// Outcome of comparing this process with another that has its key.
#[derive(Debug)]
pub(crate) struct Encounter {
    /// The own node record, to publish again as the answer.
    pub(crate) own: NodeInfo,
    pub(crate) other: NodeInfo,
    pub(crate) other_number: u64,
    /// The other has named this process, so it is certain to run.
    pub(crate) runs: bool,
    /// The other runs and came first.
    pub(crate) gives_way: bool,
}

impl ThisProcess {
    /// Derives the process number from `seed`.
    pub(crate) fn new(seed: &[u8; 32]) -> Self {
        let drawn = blake3::derive_key("safelight process number v1", seed);
        let number = drawn.iter().take(8).fold(0, |number, byte| number << 8 | u64::from(*byte));
        let own = Process { number: number.max(1), began: Hlc::default(), beside: 0, twin_seen: 0 };
        Self { own, announced: None, heard: None }
    }

    pub(crate) fn announced(&self) -> Option<&NodeInfo> {
        self.announced.as_ref()
    }

    /// Adds this process to a node record. `began` and `twin_seen` count for the first one only.
    pub(crate) fn announce(&mut self, info: NodeInfo, began: Hlc, twin_seen: u64) -> NodeInfo {
        if self
            .announced
            .replace(NodeInfo {
                process: None,
                cut_off: Default::default(),
                neighbours: Default::default(),
                ..info.clone()
            })
            .is_none()
        {
            (self.own.began, self.own.twin_seen) = (began, twin_seen);
        }
        NodeInfo { process: Some(self.own), ..info }
    }

    /// Notes a node record signed with this node's key, if another process published it.
    pub(crate) fn hear(&mut self, info: &NodeInfo, at: Hlc, on_meeting: bool) {
        if let Some(process) = info.process.filter(|process| process.number != self.own.number) {
            self.heard = Some(OtherProcess { info: info.clone(), process, at, on_meeting });
        }
    }

    /// Compares with the process last heard, and names it in later announcements. One heard before the first announcement
    /// needs no answer: that announcement comes after it.
    pub(crate) fn meet_twin(&mut self, wall: u64) -> Option<Encounter> {
        let (heard, announced) = (self.heard.take()?, self.announced.clone()?);
        let (own, theirs) = (&mut self.own, heard.process);
        let order = |process: &Process| (process.began, process.number);
        let runs = theirs.beside == own.number;
        if heard.on_meeting && !runs && own.beside == 0 && order(own) < order(&theirs) {
            own.began = heard.at.max(theirs.began).following();
        }
        own.beside = theirs.number;
        if runs {
            own.twin_seen = wall.max(1);
        }
        let gives_way = runs && order(&theirs) < order(own);
        Some(Encounter { own: announced, other: heard.info, other_number: theirs.number, runs, gives_way })
    }
}
