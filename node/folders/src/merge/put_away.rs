//! Brings back the jobs that were freed or cleared away here, with the work that was done on them. Neither was a rejection.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::Rank;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::timeline::{Step, whole};
use super::{Side, live, removed};
use crate::lineage::id;
use crate::tree::{Tree, files, group, missing, package, path_of};

/// Makes the absent files of the jobs that `theirs` has, too, missing in `tree`.
pub fn bring_back(tree: &mut Tree, own: Side<'_>, theirs: &Tree) {
    let kept = BTreeSet::from_iter(
        live(theirs).filter(|(_, file)| file.presence != Presence::Freed).map(|(_, file)| id(file)),
    );
    let shared = files(own.tree).filter(|(_, file)| kept.contains(&id(file)));
    let shoots = BTreeSet::from_iter(shared.map(|(_, file)| &file.shoot));
    for item in tree.values_mut() {
        if let Item::File(file) = item
            && shoots.contains(&file.shoot)
            && matches!(file.presence, Presence::Freed | Presence::Missing)
        {
            // Without its time of change, a file that vanished here counts as one that has yet to come.
            file.presence = Presence::Missing;
            file.changed_ns = None;
        }
    }

    let culls = own.timeline.culls(own.tree);
    let present = BTreeSet::from_iter(live(own.tree).map(|(_, file)| id(file)));
    let present_packages = BTreeSet::from_iter(live(own.tree).filter_map(|(path, _)| package(path)));
    let mut writes = BTreeMap::<_, Vec<(Rank, Step)>>::new();
    for (path, step) in own.timeline.written() {
        writes.entry(group(path)).or_default().push((Rank::of(whole(path)), step));
    }
    // Such as the old files of a catalog, or the sidecar of a photo whose name another has got.
    let was_replaced = |path: &[u8], file: &FileItem| {
        let mut later = writes.get(group(path)).into_iter().flatten();
        present_packages.contains(group(path))
            || later
                .any(|(rank, step)| *rank <= Rank::of(whole(path)) && *step >= own.timeline.removed_at(file))
    };
    for (key, file) in removed(own.tree) {
        if !shoots.contains(&file.shoot) || culls.contains(key) || present.contains(&id(file)) {
            continue;
        }
        let path = path_of(key);
        if !was_replaced(path, file) && !tree.contains_key(path) {
            tree.remove(key);
            tree.insert(path.to_vec(), Item::File(missing(file, None)));
        } else if package(path).is_none() && kept.contains(&id(file)) {
            // Without its tombstone, it comes as the other side has it.
            tree.remove(key);
        }
    }
}
