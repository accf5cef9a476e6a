//! Merges between two studios, compared with what people did on their drives.

use std::collections::{BTreeMap, BTreeSet};

use folder_simulations::merge::{Side, Timeline, inherit, sort_like, take_over};
use folder_simulations::tree::{Edits, Path, apply, package};
use folder_simulations::view::latest;
use safelight_proto::id::HistoryId;
use safelight_proto::journal::Presence;

use crate::drive::{Content, LOCK};
use crate::story::{Change, Mishap, Trip};
use crate::studio::{ROUNDS, Studio, World, contents, restorable};
use crate::{Verdict, law};

type Contents = BTreeMap<Path, Content>;

pub type Merge = fn(Side<'_>, Side<'_>) -> Edits;

/// What a fetch does before it brings new contents.
pub fn sort(own: Side<'_>, theirs: Side<'_>) -> Edits {
    sort_like(own, &[theirs], &|_| true)
}

impl World {
    pub fn timeline(&self, history: HistoryId, moment: u64) -> Timeline {
        let moments = self.journal.moments(history, moment).enumerate();
        Timeline::new(
            moments.flat_map(|(step, changes)| {
                changes.iter().map(move |(key, item)| (step, key, item.as_ref()))
            }),
        )
    }
}

impl Studio {
    pub fn merge_with(&mut self, history: HistoryId, moment: u64, merge: Merge, world: &World) {
        let own =
            Side { tree: &self.home.tree, timeline: &world.timeline(self.home.history.id, self.home.head) };
        let theirs = Side {
            tree: &latest(world.journal.tree(history, moment)),
            timeline: &world.timeline(history, moment),
        };
        let edits = merge(own, theirs);
        apply(&mut self.home.tree, edits);
    }

    fn settle(&mut self, world: &mut World) -> Verdict {
        (0..ROUNDS).try_for_each(|_| self.round(true, &Mishap::None, world).map(drop))
    }
}

/// The state of each package, without its name.
pub fn packages(contents: &Contents) -> BTreeSet<Contents> {
    let mut all = BTreeMap::<_, Contents>::new();
    for (path, content) in contents {
        if let Some(top) = package(path) {
            all.entry(top).or_default().insert(path[top.len()..].to_vec(), *content);
        }
    }
    all.into_values().collect()
}

/// Takes over from `theirs`. That may drop only what one of the two studios has had, and no longer has.
pub fn take_over_from(own: &mut Studio, theirs: &Studio, world: &World) -> Verdict {
    let trees = [own.home.tree.clone(), world.journal.tree(theirs.home.history.id, theirs.home.head)];
    let before = trees.each_ref().map(restorable);
    let mut rejected = BTreeSet::new();
    for ((studio, tree), files) in [&*own, theirs].into_iter().zip(&trees).zip(&before) {
        let mut had = studio.drive.held.clone();
        had.extend(contents(tree, &[Presence::Removed]).into_values());
        rejected.extend(&had - &files.values().copied().collect());
    }
    own.merge_with(theirs.home.history.id, theirs.home.head, take_over, world);
    let after = restorable(&own.home.tree);
    let kept = BTreeSet::from_iter(after.values());
    for (path, content) in before.iter().flatten() {
        let is_on_both = before.iter().all(|files| files.values().any(|other| other == content));
        law(13, kept.contains(content) || rejected.contains(content) || is_on_both, || {
            format!("{} is left out", path.escape_ascii())
        })?;
    }
    let states = &world.package_states | &packages(&before[0]);
    law(10, packages(&after).is_subset(&states), || "two states of a package are mixed".into())
}

/// Whether a change keeps the `keeper` and each file's kind, and copies no file over another. That would look like a mishap.
fn is_plausible(before: &Contents, after: &Contents, keeper: Content) -> bool {
    let keeps_kind = |(path, content): (&Path, &Content)| {
        before.iter().all(|(old, same)| same != content || old.ends_with(&path[path.len() - ".nef".len()..]))
    };
    let is_copied_over = |(path, content): (&Path, &Content)| {
        let count = |files: &Contents| files.values().filter(|same| *same == content).count();
        count(before) > 0
            && count(after) > count(before)
            && before.get(path).is_some_and(|old| old != content)
    };
    after.values().any(|content| *content == keeper)
        && after.iter().all(keeps_kind)
        && !after.iter().any(is_copied_over)
}

/// A job goes along on the laptop and is sorted there. Afterwards the desk has it as the laptop does.
pub fn play_trip(trip: &Trip) -> Verdict {
    let world = &mut World::default();
    let [mut desk, mut laptop] = [(); 2].map(|()| Studio::new((false, false), world));
    for name in ["a.nef", "a.xmp", "a.jpg", "b.nef", "b.xmp", "d.nef", "e.nef", "f.nef", "g.nef"] {
        desk.drive.change(&Change::Save(format!("Smith/{name}")), &mut world.truth);
    }
    desk.drive.change(&Change::Catalog(0, false), &mut world.truth);
    desk.settle(world)?;
    laptop.merge_with(desk.home.history.id, desk.home.head, inherit, world);
    laptop.restore(&Mishap::None, world)?;
    // She keeps this photo. Without any, she would have put the job away.
    let keeper = laptop.drive.contents()[&b"Smith/g.nef"[..]];
    for change in &trip.changes {
        let before = laptop.drive.clone();
        laptop.drive.change(change, &mut world.truth);
        laptop.drive.nodes.remove(LOCK);
        if !is_plausible(&before.contents(), &laptop.drive.contents(), keeper) {
            laptop.drive = before;
        }
        laptop.is_trusted = true;
        laptop.settle(world)?;
    }
    desk.merge_with(
        laptop.home.history.id,
        laptop.home.head,
        if trip.is_takeover { take_over } else { inherit },
        world,
    );
    desk.restore(&trip.mishap, world)?;
    desk.settle(world)?;
    desk.restore(&Mishap::None, world)?;
    let [wanted, found] = [&laptop, &desk].map(|studio| studio.drive.contents());
    let shown = |files: &Contents| {
        Vec::from_iter(files.iter().map(|(path, content)| format!("{} {content}", path.escape_ascii())))
    };
    law(13, wanted == found, || format!("the desk has {:?}, and not {:?}", shown(&found), shown(&wanted)))
}
