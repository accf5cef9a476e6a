//! The first time that a folder inherits from another studio's.
//!
//! A laptop that was cleared of a job, or has freed it, has not rejected its photos. So the job comes back as the other studio had it,
//! with the work that was done on it here.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::journal::{FileItem, Item, Presence};

use super::{Source, inherit};
use crate::lineage::{id, includes};
use crate::names::beside;
use crate::tree::{Edits, Path, Tree, apply, file_at, files, is_tombstone, missing, package, path_of};

/// Like [`inherit`], but also awaits the jobs of `theirs` that were cleared or freed here.
pub fn take_over(own: &Tree, theirs: &Tree) -> Edits {
    let kept = files(theirs).filter(|(_, file)| matches!(file.presence, Presence::There | Presence::Missing));
    let kept = BTreeSet::from_iter(kept.map(|(_, file)| id(file)));
    let freed = files(own).filter(|(_, file)| file.presence == Presence::Freed && kept.contains(&id(file)));
    let awaited =
        |file: &FileItem| Some(Item::File(FileItem { presence: Presence::Missing, ..file.clone() }));
    let mut edits = Edits::from_iter(freed.map(|(path, file)| (path.clone(), awaited(file))));

    let put_away = put_away(own, &kept);
    let mut tree = own.clone();
    tree.retain(|key, _| !put_away.contains_key(key));
    apply(&mut tree, edits.clone());
    edits.extend(inherit(&tree, theirs));
    apply(&mut tree, edits.clone());
    edits.extend(own_work(&put_away, &tree));
    edits
}

/// The tombstones of the jobs that have left this folder, and of which the other has `kept` any file.
fn put_away(own: &Tree, kept: &BTreeSet<u64>) -> Tree {
    let mut by_shoot = BTreeMap::<_, Tree>::new();
    for (key, file) in files(own) {
        by_shoot.entry(&file.shoot).or_default().insert(key.clone(), Item::File(file.clone()));
    }
    let shared = by_shoot.into_values().filter(|job| files(job).any(|(_, file)| kept.contains(&id(file))));
    let left = shared.filter(|job| !Source::of(job.clone()).has_the_job());
    left.flatten().filter(|(key, _)| is_tombstone(key)).collect()
}

/// Awaits the saves and new files among the tombstones in `put_away` that the inherited `tree` lacks.
fn own_work(put_away: &Tree, tree: &Tree) -> Edits {
    let mut by_id = BTreeMap::<_, Vec<_>>::new();
    for (key, file) in files(tree) {
        by_id.entry(id(file)).or_default().push((key, file));
    }
    let kin = |file: &FileItem| by_id.get(&id(file)).into_iter().flatten().copied();
    let is_known =
        |file: &FileItem| kin(file).any(|(_, other)| other.hash == file.hash || includes(other, file));
    let outdated = |file: &FileItem| {
        kin(file).find(|(_, other)| other.presence == Presence::Missing && includes(file, other))
    };
    let work = Vec::from_iter(files(put_away).filter(|(_, file)| !is_known(file)));
    // Two states of a catalog must not be mixed. The one from here stays in the history.
    let rivals = work.iter().filter(|(key, file)| {
        outdated(file).is_none() && (kin(file).next().is_some() || file_at(tree, path_of(key)).is_some())
    });
    let contested = BTreeSet::from_iter(rivals.filter_map(|(key, _)| package(path_of(key))));

    let mut edits = Edits::new();
    for (key, file) in &work {
        if package(path_of(key)).is_some_and(|own| contested.contains(own)) {
            continue;
        }
        let is_free = |path: &[u8]| !tree.contains_key(path) && !edits.contains_key(path);
        let (path, occupant): (Path, _) = match outdated(file) {
            Some((path, other)) => (path.clone(), other.other.clone()),
            None => (beside(path_of(key), is_free), None),
        };
        edits.insert(path, Some(Item::File(FileItem { other: occupant, ..missing(file, None) })));
    }
    edits
}
