//! What goes only when an owner agrees: this computer's, and those of the others.

use safelight_common::units::bytes;
use safelight_common::{Advice, Step, advice};
use safelight_core::node::Node;

/// What people have to know and to decide.
pub fn warnings(node: &Node) -> impl Iterator<Item = Advice> {
    brake(node).into_iter().chain(held_back(node)).chain(elsewhere(node))
}

fn brake(node: &Node) -> Option<Advice> {
    let (files, all) = node.braked().map(|mass| (mass.files, mass.of_files))?;
    Some(advice!(
        "A LOT IS TO BE ERASED HERE, {files} of {all} files, so nothing is erased until you confirm. If you did not \
         delete that: {}, then {}. If you meant it: {}",
        Step::Trash,
        Step::Undelete,
        Step::ReleaseBrake
    ))
}

fn held_back(node: &Node) -> Option<Advice> {
    let waits: u64 = node.ledger().keys().map(|volume| node.held_back_on(volume)).sum();
    (waits > 0 && node.braked().is_none()).then(|| {
        advice!("{} on this computer's drives are not needed here any more, but without them photos could be lost \
             with a single place. They stay until you say: {}", bytes(waits), Step::ReleaseBrake)
    })
}

/// What others keep until their owners agree. They may not look at their machines for months.
fn elsewhere(node: &Node) -> impl Iterator<Item = Advice> {
    let others = node.manifest().each_volume().filter(|(host, info)| *host != node.id() && info.waits > 0);
    others.map(|(host, info)| {
        if let Some(bucket) = &info.bucket {
            let step = if bucket.tender == node.id() { Step::ReleaseBrake } else { Step::ReleaseBrake.there() };
            let (name, waits, tender) = (node.name_of(&host), bytes(info.waits), node.name_of(&bucket.tender));
            return advice!("The bucket {name} still keeps {waits} that were deleted or are not needed there. To let them go, on {tender}: {}", step);
        }
        advice!("{} still keeps {} that were deleted or are not needed there any more. They go when its owner says, \
             on that computer: {}", node.name_of(&host), bytes(info.waits), Step::ReleaseBrake.there())
    })
}
