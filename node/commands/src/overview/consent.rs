//! What goes only when an owner agrees: this computer's, and those of the others.

use safelight_common::notice::public;
use safelight_common::units::bytes;
use safelight_common::{Notice, Step, notice};
use safelight_core::node::Node;

/// What people have to know and to decide.
pub fn warnings(node: &Node) -> impl Iterator<Item = Notice> {
    brake(node).into_iter().chain(held_back(node)).chain(elsewhere(node))
}

fn brake(node: &Node) -> Option<Notice> {
    let (files, all) = node.braked().map(|mass| (mass.files, mass.of_files))?;
    Some(notice!(
        "brake",
        "A lot was deleted at once: {} of {} files. Nothing is erased here until you confirm. If you did not \
         delete them, check the trash: {}. To restore them: {}. If you meant it, or have restored them all: {}",
        public(&files),
        public(&all),
        Step::Trash,
        Step::Undelete,
        Step::ReleaseBrake
    ))
}

fn held_back(node: &Node) -> Option<Notice> {
    let waits: u64 = node.ledger().keys().map(|volume| node.held_back_on(volume)).sum();
    (waits > 0 && node.braked().is_none()).then(|| {
        notice!(
            "surplus-held",
            "{} on this computer's drives can be erased once you confirm. Without them, losing one place could \
             lose photos. To erase them: {}",
            public(&bytes(waits)),
            Step::ReleaseBrake
        )
    })
}

/// What others keep until their owners agree. They may not look at their machines for months.
fn elsewhere(node: &Node) -> impl Iterator<Item = Notice> {
    let others = node.manifest().each_volume().filter(|(host, info)| *host != node.id() && info.waits > 0);
    others.map(|(host, info)| {
        if let Some(bucket) = &info.bucket {
            let step =
                if bucket.tender == node.id() { Step::ReleaseBrake } else { Step::ReleaseBrake.there() };
            let (name, waits, tender) =
                (node.name_of(&host), bytes(info.waits), node.name_of(&bucket.tender));
            return notice!(
                "bucket-awaits-consent",
                "The bucket {} still keeps {} of deleted photos or spare copies. Safelight never erases a copy that your \
                 photos need. To erase the rest, confirm on {}: {}",
                public(&name),
                public(&waits),
                public(&tender),
                step
            );
        }
        notice!(
            "awaits-consent",
            "{} still keeps {} that you no longer need. Its owner must confirm on that computer before they are \
             erased: {}. If you are a guest there, ask your host to release them",
            public(&node.name_of(&host)),
            public(&bytes(info.waits)),
            Step::ReleaseBrake.there()
        )
    })
}
