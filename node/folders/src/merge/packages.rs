//! Merges catalogs and other packages as a whole. Two states of one are never mixed: a rival comes beside it, under another name.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::journal::{FileItem, Item};

use super::{ById, Draft, awaited, by_id, kin, live, removed};
use crate::lineage::includes;
use crate::names::beside;
use crate::tree::{Path, Tree, is_tombstone, package};

/// The files of a package, by what their paths have after the package's.
type Members<'a> = BTreeMap<&'a [u8], &'a FileItem>;

pub fn add(draft: &mut Draft, theirs: &Tree) {
    let own = draft.tree.clone();
    let own_packages = packages(&own);
    let own_ids = by_id(live(&own).filter(|(path, _)| package(path).is_some()));
    let own_removed = by_id(removed(&own));
    let their_removed = by_id(removed(theirs));
    let mut taken = BTreeSet::from_iter(
        own.keys().filter(|key| !is_tombstone(key)).filter_map(|path| package(path)).map(<[u8]>::to_vec),
    );
    let mut replaced = BTreeSet::new();
    for (top, members) in packages(theirs) {
        let related =
            members.values().flat_map(|file| kin(&own_ids, file)).filter_map(|(path, _)| package(path));
        let mut candidates = Vec::from_iter(BTreeSet::from_iter(related.chain([top])));
        candidates.sort_by_key(|own| *own != top);
        let mut states = candidates.into_iter().filter_map(|own| Some((own, own_packages.get(own)?)));
        if knows(&Members::new(), &own_removed, &members)
            || states.clone().any(|(_, state)| knows(state, &own_removed, &members))
        {
            continue;
        }
        let earlier = states.find(|(own, state)| {
            let is_settled = state.values().all(|file| file.doubt.is_none() && file.other.is_none());
            is_settled && !replaced.contains(own) && knows(&members, &their_removed, state)
        });
        let home = match earlier {
            Some((own, state)) => {
                replaced.insert(own);
                state.keys().for_each(|ending| _ = draft.take(&[own, ending].concat()));
                own.to_vec()
            }
            None if !own_packages.contains_key(top) && has_room(&draft.tree, top, &members) => top.to_vec(),
            None => {
                beside(top, |other| !taken.contains(other) && !theirs.contains_key(other) && other != top)
            }
        };
        // Files that both states have are awaited, too. If the owner goes on in hers meanwhile, the other is still complete.
        for (ending, file) in members {
            draft.tree.insert([&home[..], ending].concat(), Item::File(awaited(file)));
        }
        taken.insert(home);
    }
}

/// Whether no folder or link has the path of a member.
fn has_room(tree: &Tree, top: &[u8], members: &Members<'_>) -> bool {
    members.keys().all(|ending| !tree.contains_key::<Path>(&[top, ending].concat()))
}

fn packages(tree: &Tree) -> BTreeMap<&[u8], Members<'_>> {
    let mut all = BTreeMap::<_, Members<'_>>::new();
    for (path, file) in live(tree) {
        if let Some(top) = package(path) {
            all.entry(top).or_default().insert(&path[top.len()..], file);
        }
    }
    all
}

/// Whether the state `later` has each file of `earlier`, has saved over it, or has `dropped` it.
fn knows(later: &Members<'_>, dropped: &ById<'_>, earlier: &Members<'_>) -> bool {
    earlier.iter().all(|(ending, file)| match later.get(ending) {
        Some(now) if now.hash == file.hash || includes(now, file) => true,
        _ => kin(dropped, file).iter().any(|(_, gone)| includes(gone, file)),
    })
}
