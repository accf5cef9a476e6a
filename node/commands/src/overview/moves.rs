//! The owner's next steps in a move to a new computer. The last one, wiping the old computer, needs a clearance.

use std::collections::BTreeMap;

use safelight_common::notice::public;
use safelight_common::units::{counted, plain};
use safelight_common::{Notice, Step, notice};
use safelight_core::node::Node;
use safelight_core::safety::{self, Action, Cause, Evidence, Succession};
use safelight_library::journal::LastMoments;
use safelight_proto::id::NodeId;

/// The code of the notice that the old computer is needed no longer.
pub const MAY_WIPE: &str = "may-wipe";

/// The state of a move to or from this computer.
#[derive(Clone, Default)]
pub struct Moves {
    /// The owner's next steps.
    pub steps: Vec<Notice>,
    /// The old computers whose drives and buckets have all moved here.
    pub finishing: Vec<(NodeId, Succession)>,
    /// For each old computer, the last moments that were taken over when its [`Succession`] was computed.
    pub taken_over: BTreeMap<NodeId, LastMoments>,
    /// The old computers that answered the latest check. One that did not may have new work that it has not reported.
    pub answering: Vec<NodeId>,
}

pub fn steps(node: &Node, evidence: &Evidence, moves: &Moves) -> Vec<Notice> {
    let mut steps = moves.steps.clone();
    for (computer, succession) in &moves.finishing {
        let old = public(&plain(&node.name_of(computer)));
        let action = Action::WipeComputer { computer: *computer, evidence, succession: Some(succession) };
        let decision = safety::clear(node, evidence.computer.health, action);
        let is_blocked_by = |cause| decision.as_ref().is_err_and(|refusal| refusal.has(cause));
        if is_blocked_by(Cause::ChangesNotMoved) {
            steps.push(notice!(
                "moving",
                "Leave {} on, and do not wipe it yet. Some of its work is not backed up anywhere else. Its \
                 overview has the details",
                old
            ));
        }
        if is_blocked_by(Cause::FoldersNotMoved) {
            steps.push(folders_not_moved(&old));
        }
        // A computer that is switched off may have been wiped already.
        if is_blocked_by(Cause::ChangesNotMoved)
            || is_blocked_by(Cause::FoldersNotMoved)
            || !moves.answering.contains(computer)
        {
            continue;
        }
        steps.push(match &decision {
            Ok(_) => notice!(
                "You may wipe {} now. Everything that Safelight protected there is backed up, and is on this \
                 computer unless you removed it here. Its other files, and those that you excluded, are not \
                 backed up{}",
                old,
                without_originals(evidence)
            )
            .coded(MAY_WIPE),
            Err(refusal) if refusal.has(Cause::HostsGuests) => notice!(
                "moving",
                "Your photos have left {}, but it kept backups for others. Wipe it only when it lists no guests \
                 and shows no warnings about them: {}",
                old,
                Step::Guests.there()
            ),
            Err(_) => notice!("moving", "Do not wipe your old computer until everything is safe here"),
        });
    }
    steps
}

/// The old computer may hold their only originals, and this one cannot know.
fn without_originals(evidence: &Evidence) -> Notice {
    let bare = evidence
        .shoots
        .iter()
        .filter(|shoot| shoot.rule.originals && shoot.originals.iter().all(|part| part.files == 0));
    match bare.count() as u64 {
        0 => Notice::default(),
        shoots => notice!(
            ". {} no originals here, and will have one copy less unless you put them into a folder: {}",
            public(&counted(shoots, "shoot has", "shoots have")),
            Step::RestoreShoot
        ),
    }
}

pub fn folders_not_moved(old: &Notice) -> Notice {
    notice!(
        "moving",
        "Do not wipe {} yet. Plug your photo drives in here, and fetch your other folders: {}",
        old,
        Step::FetchFolders
    )
}
