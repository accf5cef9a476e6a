//! The model: what a person handed over, was told, and deleted. From that alone follows what has to come back.

use std::collections::{BTreeMap, BTreeSet};

use super::story::{Node, STUDIOS};

/// Names of files by their content's hash. Moves and edits change names, so only the content has to come back.
pub type Files = BTreeMap<[u8; 32], String>;

/// The file that is saved again and again.
pub const SAVED: &str = "card0_keep2.xmp";

/// One ingest. Moments are numbers of steps.
struct Handover {
    at: Node,
    files: Files,
    is_stored: bool,
    called_safe: Option<usize>,
}

struct Deletion {
    at: Node,
    step: usize,
    contents: BTreeSet<[u8; 32]>,
    /// In the inbox.
    is_refusal: bool,
}

impl Deletion {
    /// Whether the files of that ingest have to stay although this deletion names them.
    fn spares(&self, begun: usize, handover: &Handover) -> bool {
        // Another computer may not have heard of the deletion when it took the files in again.
        let is_here = self.at == handover.at;
        if self.is_refusal && STUDIOS.contains(&handover.at) {
            return is_here || handover.called_safe.is_some_and(|step| step < self.step);
        }
        is_here && self.step < begun
    }
}

#[derive(Default)]
pub struct Told {
    /// The number of the present step.
    pub step: usize,
    /// The owner has asked to keep only the latest versions.
    pub thins: bool,
    /// By the step in which they began.
    handovers: BTreeMap<usize, Handover>,
    deletions: Vec<Deletion>,
}

impl Told {
    pub fn hand_over(&mut self, at: Node, files: Files) {
        self.handovers.insert(self.step, Handover { at, files, is_stored: false, called_safe: None });
    }

    /// The command of an earlier step has ended.
    pub fn answered(&mut self, begun: usize, is_stored: bool, is_safe: bool) {
        if let Some(handover) = self.handovers.get_mut(&begun) {
            handover.is_stored = is_stored;
            handover.called_safe = is_safe.then_some(self.step);
        }
    }

    /// A computer says that everything is safe, which includes all that it has called stored.
    pub fn all_is_safe(&mut self, at: Node) {
        for handover in self.handovers.values_mut().filter(|one| one.at == at && one.is_stored) {
            handover.called_safe.get_or_insert(self.step);
        }
    }

    /// Files whose names begin so were deleted; by a refusal, only those that a vault took in.
    pub fn deleted(&mut self, at: Node, prefixes: &[String], is_refusal: bool) {
        let handovers = self.handovers.values().filter(|one| !is_refusal || !STUDIOS.contains(&one.at));
        let files = handovers.flat_map(|handover| &handover.files);
        let named = files.filter(|(_, name)| prefixes.iter().any(|prefix| name.starts_with(prefix)));
        let contents = named.map(|(content, _)| *content).collect();
        self.deletions.push(Deletion { at, step: self.step, contents, is_refusal });
    }

    /// What was called safe and nobody deleted.
    pub fn due(&self) -> Files {
        let mut due = Files::new();
        for (begun, handover) in self.handovers.iter().filter(|(_, one)| one.called_safe.is_some()) {
            for (content, name) in &handover.files {
                let mut deletions = self.deletions.iter().filter(|one| one.contents.contains(content));
                let mut later = self.handovers.range(begun + 1..).flat_map(|(_, later)| later.files.values());
                let is_thinned = self.thins && name == SAVED && later.any(|other| other == SAVED);
                if !is_thinned && deletions.all(|deletion| deletion.spares(*begun, handover)) {
                    due.insert(*content, format!("{name} (step {begun})"));
                }
            }
        }
        due
    }
}
