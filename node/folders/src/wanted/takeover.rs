//! The first time that a folder inherits from another studio's.
//!
//! A laptop that was cleared of a job, or has freed it, has not rejected its photos. So the job comes back as the other studio had it,
//! with the work that was done on it here.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::Rank;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::inherit;
use crate::lineage::{id, includes};
use crate::names::beside;
use crate::tree::{Edits, Path, Tree, apply, file_at, files, is_tombstone, missing, package, path_of};

/// Like [`inherit`], but also awaits the jobs of `theirs` that were cleared or freed here.
pub fn take_over(own: &Tree, theirs: &Tree) -> Edits {
    let kept = files(theirs).filter(|(_, file)| matches!(file.presence, Presence::There | Presence::Missing));
    let kept = BTreeSet::from_iter(kept.map(|(_, file)| id(file)));
    let culled =
        BTreeSet::from_iter(files(theirs).filter(|(key, _)| is_tombstone(key)).map(|(_, file)| id(file)));
    let mut edits = Edits::new();
    let mut put_away = Tree::new();
    for job in shared_jobs(own, &kept) {
        let is_wanted = |file: &FileItem| kept.contains(&id(file)) || !culled.contains(&id(file));
        for (path, file) in
            files(&job).filter(|(_, file)| file.presence == Presence::Freed && is_wanted(file))
        {
            edits.insert(
                path.clone(),
                Some(Item::File(FileItem { presence: Presence::Missing, ..file.clone() })),
            );
        }
        if has_left(&job, &kept) {
            // A catalog that was left behind has dropped its old files itself.
            let is_of_live_package =
                |key: &[u8]| package(path_of(key)).is_some_and(|top| own.contains_key(top));
            put_away.extend(job.into_iter().filter(|(key, _)| is_tombstone(key) && !is_of_live_package(key)));
        }
    }

    let mut tree = own.clone();
    tree.retain(|key, _| !put_away.contains_key(key));
    apply(&mut tree, edits.clone());
    edits.extend(inherit(&tree, theirs));
    apply(&mut tree, edits.clone());
    edits.extend(own_work(&put_away, &tree));
    edits
}

/// The records of each job of which the other folder has `kept` any file.
fn shared_jobs(own: &Tree, kept: &BTreeSet<u64>) -> Vec<Tree> {
    let mut by_shoot = BTreeMap::<_, Tree>::new();
    for (key, file) in files(own) {
        by_shoot.entry(&file.shoot).or_default().insert(key.clone(), Item::File(file.clone()));
    }
    by_shoot.into_values().filter(|job| files(job).any(|(_, file)| kept.contains(&id(file)))).collect()
}

/// Whether all originals that both folders had were removed here. Exports or a catalog may have stayed.
fn has_left(job: &Tree, kept: &BTreeSet<u64>) -> bool {
    let shared = files(job).filter(|(_, file)| !file.is_guest && kept.contains(&id(file)));
    let most_original = shared.map(|(key, _)| (Rank::of(path_of(key)), is_tombstone(key))).min();
    most_original.is_some_and(|(_, is_removed)| is_removed)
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

#[cfg(test)]
mod tests {
    use safelight_proto::id::Hash;

    use super::*;
    use crate::lineage::Author;
    use crate::tree::{is_missing, tombstone};

    fn save(path: &str, content: u8, over: Option<&FileItem>) -> (Path, FileItem) {
        let file = FileItem { hash: Hash([content; 32]), presence: Presence::There, ..FileItem::default() };
        (path.into(), Author { run: content.into(), nonce: content.into() }.sign(path.as_bytes(), file, over))
    }

    fn tree(there: &[&(Path, FileItem)], removed: &[&(Path, FileItem)]) -> Tree {
        let mut tree =
            Tree::from_iter(there.iter().map(|(path, file)| (path.clone(), Item::File(file.clone()))));
        apply(&mut tree, removed.iter().map(|(path, file)| tombstone(path, file)));
        tree
    }

    fn awaited(own: &Tree, theirs: &Tree) -> Vec<String> {
        let edits =
            take_over(own, theirs).into_iter().filter(|(_, item)| item.as_ref().is_some_and(is_missing));
        edits.map(|(path, _)| String::from_utf8(path).unwrap()).collect()
    }

    #[test]
    fn culls_stay_but_originals_that_all_left_come_back() {
        let [first, second, export] =
            [save("1.CR3", 1, None), save("2.CR3", 2, None), save("web.jpg", 3, None)];
        let theirs = tree(&[&first, &second, &export], &[]);
        assert!(awaited(&tree(&[&first, &export], &[&second]), &theirs).is_empty());
        assert_eq!(awaited(&tree(&[&export], &[&first, &second]), &theirs), ["1.CR3", "2.CR3"]);
    }

    #[test]
    fn a_rival_catalog_is_awaited_with_all_its_files() {
        let base = save("C.lrcat", 1, None);
        let [shared, dropped] = [save("C.lrcat-data/1.sst", 2, None), save("C.lrcat-data/2.sst", 3, None)];
        let own = tree(&[&save("C.lrcat", 4, Some(&base.1)), &shared], &[&dropped]);
        let rival = tree(&[&save("C.lrcat", 5, Some(&base.1)), &shared, &dropped], &[]);
        assert_eq!(awaited(&own, &rival), ["C.lrcat", "C.lrcat-data/1.sst", "C.lrcat-data/2.sst"]);
        assert!(
            awaited(&own, &tree(&[&base, &shared, &dropped], &[])).is_empty(),
            "an earlier state adds nothing"
        );
    }
}
