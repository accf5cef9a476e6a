use std::collections::BTreeMap;

use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::*;
use crate::lineage::Author;
use crate::tree::{apply, is_within, tombstone};
use crate::view::latest;

/// A folder with its history. Each call is a moment.
#[derive(Clone, Default)]
struct Folder {
    tree: Tree,
    past: Vec<Edits>,
}

impl Folder {
    fn with(files: &[(&str, u8)]) -> Self {
        Self::default().save(files)
    }

    fn record(mut self, edits: Edits) -> Self {
        apply(&mut self.tree, edits.clone());
        self.past.push(edits);
        self
    }

    fn file(&self, path: &str) -> Option<&FileItem> {
        self.tree.get(path.as_bytes())?.file()
    }

    fn save(self, files: &[(&str, u8)]) -> Self {
        let saved = |&(path, content): &(&str, u8)| {
            let file = FileItem { hash: Hash([content; 32]), ..FileItem::default() };
            let author = Author { run: content.into(), nonce: content.into() };
            (path.into(), Some(Item::File(author.sign(path.as_bytes(), file, self.file(path)))))
        };
        let edits = files.iter().map(saved).collect();
        self.record(edits)
    }

    fn rename(self, moves: &[(&str, &str)]) -> Self {
        let mut edits = Edits::from_iter(moves.iter().map(|(from, _)| (Path::from(*from), None)));
        edits.extend(
            moves.iter().map(|(from, to)| (Path::from(*to), self.tree.get(from.as_bytes()).cloned())),
        );
        self.record(edits)
    }

    fn remove(self, paths: &[&str]) -> Self {
        let gone =
            live(&self.tree).filter(|(path, _)| paths.iter().any(|top| is_within(path, top.as_bytes())));
        let edits = gone.flat_map(|(path, file)| [(path.clone(), None), tombstone(path, file)]).collect();
        self.record(edits)
    }

    fn timeline(&self) -> Timeline {
        let moments = self.past.iter().enumerate();
        Timeline::new(
            moments.flat_map(|(step, edits)| edits.iter().map(move |(key, item)| (step, key, item.as_ref()))),
        )
    }

    fn merge(self, other: &Self, merge: fn(Side<'_>, Side<'_>) -> Edits) -> Self {
        let own = Side { tree: &self.tree, timeline: &self.timeline() };
        let edits = merge(own, Side { tree: &latest(other.tree.clone()), timeline: &other.timeline() });
        self.record(edits)
    }

    /// Asserts the paths and contents that the folder has after a restore.
    fn assert_is(&self, expected: &[(&str, u8)]) {
        let mut staying = self.tree.clone();
        staying.retain(|_, item| !item.file().is_some_and(is_leaving));
        let restored = latest(staying);
        let found = live(&restored).map(|(path, file)| (str::from_utf8(path).unwrap(), file.hash.0[0]));
        assert_eq!(BTreeMap::from_iter(found), BTreeMap::from_iter(expected.iter().copied()));
    }
}

fn job() -> Folder {
    Folder::with(&[("J/1.NEF", 1), ("J/1.xmp", 2), ("J/2.NEF", 3), ("J/3.NEF", 4)])
}

#[test]
fn renames_and_culls_come_along_and_own_work_follows_its_photo() {
    let theirs = job().remove(&["J/2.NEF"]).rename(&[
        ("J/1.NEF", "K/a.NEF"),
        ("J/1.xmp", "K/a.xmp"),
        ("J/3.NEF", "K/b.NEF"),
    ]);
    let own = job().save(&[("J/1.xmp", 5), ("J/3.xmp", 6), ("J/Web/best.jpg", 7)]).merge(&theirs, inherit);
    own.assert_is(&[("K/a.NEF", 1), ("K/a.xmp", 5), ("K/b.NEF", 4), ("K/b.xmp", 6), ("K/Web/best.jpg", 7)]);
    assert!(own.merge(&theirs, inherit).past.last().unwrap().is_empty(), "a second merge changes nothing");
}

#[test]
fn a_stale_side_undoes_nothing() {
    let own = job().remove(&["J/2.NEF"]).rename(&[("J/3.NEF", "J/b.NEF")]);
    own.merge(&job(), take_over).assert_is(&[("J/1.NEF", 1), ("J/1.xmp", 2), ("J/b.NEF", 4)]);
}

#[test]
fn a_rename_that_was_taken_back_is_not_repeated() {
    let theirs = job().rename(&[("J/3.NEF", "J/b.NEF")]);
    let own = theirs.clone().rename(&[("J/b.NEF", "J/3.NEF")]);
    assert!(own.clone().merge(&theirs, inherit).file("J/b.NEF").is_none());
    assert!(theirs.merge(&own, inherit).file("J/3.NEF").is_some());
}

#[test]
fn renumbered_photos_take_each_others_names() {
    let theirs =
        job().remove(&["J/1.NEF", "J/1.xmp"]).rename(&[("J/2.NEF", "J/1.NEF"), ("J/3.NEF", "J/2.NEF")]);
    job().merge(&theirs, inherit).assert_is(&[("J/1.NEF", 3), ("J/2.NEF", 4)]);
    let edited = job().save(&[("J/1.xmp", 5)]).merge(&theirs, inherit);
    edited.assert_is(&[("J/1.NEF", 1), ("J/1.xmp", 5), ("J/2.NEF", 3), ("J/3.NEF", 4)]);
}

#[test]
fn a_job_or_card_that_was_cleared_away_is_no_cull() {
    let all = [("J/1.NEF", 1), ("J/1.xmp", 2), ("J/2.NEF", 3), ("J/3.NEF", 4), ("J/x.NEF", 5)];
    let next_card = job().remove(&["J"]).save(&[("J/x.NEF", 5)]);
    job().merge(&next_card, inherit).assert_is(&all);
    next_card.merge(&job(), take_over).assert_is(&all);

    let two_days = job().save(&[("K/x.NEF", 5), ("J/web.jpg", 6)]);
    let cleared = two_days.clone().remove(&["J/1.NEF", "J/1.xmp", "J/2.NEF", "J/3.NEF"]);
    assert!(
        live(&two_days.merge(&cleared, inherit).tree)
            .all(|(_, file)| file.presence == Presence::There && !is_leaving(file))
    );
}

#[test]
fn a_cleared_job_comes_back_with_the_work_of_both_sides() {
    let own = job().rename(&[("J/3.NEF", "J/b.NEF")]).save(&[("J/b.xmp", 5)]).remove(&["J"]);
    let theirs = job().remove(&["J/2.NEF"]).save(&[("J/1.xmp", 6)]);
    own.merge(&theirs, take_over).assert_is(&[
        ("J/1.NEF", 1),
        ("J/1.xmp", 6),
        ("J/b.NEF", 4),
        ("J/b.xmp", 5),
    ]);
}

#[test]
fn a_namesake_comes_beside_with_its_sidecar() {
    let theirs = Folder::with(&[("J/2.NEF", 8), ("J/2.xmp", 9)]);
    let own = Folder::with(&[("J/2.NEF", 3)]).merge(&theirs, inherit);
    own.assert_is(&[("J/2.NEF", 3), ("J/2 (other 2).NEF", 8), ("J/2 (other 2).xmp", 9)]);
}

#[test]
fn two_states_of_a_catalog_are_never_mixed() {
    let base = Folder::with(&[("c.lrcat", 1), ("c.lrcat-data/a", 2), ("c.lrcat-data/b", 3)]);
    let theirs = base.clone().remove(&["c.lrcat-data/b"]).save(&[("c.lrcat", 4), ("c.lrcat-data/c", 5)]);
    base.clone().merge(&theirs, inherit).assert_is(&[
        ("c.lrcat", 4),
        ("c.lrcat-data/a", 2),
        ("c.lrcat-data/c", 5),
    ]);
    assert!(theirs.clone().merge(&base, inherit).past.last().unwrap().is_empty());

    let rival = base.remove(&["c.lrcat-data/a"]).save(&[("c.lrcat", 6), ("c.lrcat-data/d", 7)]);
    for own in [rival.clone(), rival.remove(&["c.lrcat", "c.lrcat-data"])] {
        own.merge(&theirs, take_over).merge(&theirs, inherit).assert_is(&[
            ("c.lrcat", 6),
            ("c.lrcat-data/b", 3),
            ("c.lrcat-data/d", 7),
            ("c (other 2).lrcat", 4),
            ("c (other 2).lrcat-data/a", 2),
            ("c (other 2).lrcat-data/c", 5),
        ]);
    }
}

#[test]
fn files_that_one_side_lacks_follow_the_folder_that_most_went_to() {
    let renamed = [
        ("J/1.NEF", "K/best/1.NEF"),
        ("J/1.xmp", "K/best/1.xmp"),
        ("J/2.NEF", "K/2.NEF"),
        ("J/3.NEF", "K/3.NEF"),
    ];
    let [sorted, extended] = [job().rename(&renamed), job().save(&[("J/Web/a.jpg", 5), ("J/notes.txt", 6)])];
    let all = [
        ("K/best/1.NEF", 1),
        ("K/best/1.xmp", 2),
        ("K/2.NEF", 3),
        ("K/3.NEF", 4),
        ("K/Web/a.jpg", 5),
        ("K/notes.txt", 6),
    ];
    extended.clone().merge(&sorted, inherit).assert_is(&all);
    sorted.merge(&extended, inherit).assert_is(&all);
}

#[test]
fn a_fetch_moves_no_file_of_another_job() {
    let dragged = job().rename(&[("J/3.NEF", "K/3.NEF")]);
    let only_its_job = Folder {
        tree: Tree::from_iter(
            dragged.tree.get_key_value(&b"K/3.NEF"[..]).map(|(path, item)| (path.clone(), item.clone())),
        ),
        ..dragged
    };
    let fetched =
        job().merge(&only_its_job, |own, theirs| sort_like(own, &[theirs], &|file| file.hash.0[0] == 4));
    fetched.assert_is(&[("J/1.NEF", 1), ("J/1.xmp", 2), ("J/2.NEF", 3), ("K/3.NEF", 4)]);
}

#[test]
fn a_photo_stays_if_the_other_side_has_fetched_its_edit_after_culling_it() {
    let own = job().save(&[("J/1.xmp", 5)]);
    let theirs = job().remove(&["J/1.NEF", "J/1.xmp"]).merge(&own, inherit);
    assert!(!is_leaving(own.merge(&theirs, inherit).file("J/1.NEF").unwrap()));
    let left_its_sidecar = job().remove(&["J/1.NEF"]);
    assert!(is_leaving(job().merge(&left_its_sidecar, inherit).file("J/1.NEF").unwrap()));
}
