//! Follows the renames, moves and culls of the other side. A photo's sidecars go with it, and a package moves as a whole.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::Rank;
use safelight_proto::journal::{FileItem, Item};

use super::folder_moves::FolderMoves;
use super::timeline::whole;
use super::{ById, Draft, Record, Side, Timeline, awaited, by_id, kin, live, removed};
use crate::lineage::{id, includes};
use crate::tree::{
    Path, Tree, ancestors, apply, file_at, group, is_frame, join, last_name, package, parent, tombstone,
};

/// New paths by the old ones.
type Moves = BTreeMap<Path, Path>;
/// The records of each photo or package, by [`group`].
type Groups<'a> = BTreeMap<&'a [u8], Vec<Record<'a>>>;

pub fn follow(
    draft: &mut Draft,
    timeline: &Timeline,
    theirs: Side<'_>,
    may_move: &dyn Fn(&FileItem) -> bool,
) {
    let own = Side { tree: &draft.tree, timeline };
    let sorter = Sorter::new(own, theirs, may_move);
    let culled = sorter.culled();
    let moves = sorter.moves(&culled);

    for path in &culled {
        let removal = draft.take(path).map(|file| tombstone(path, &file));
        apply(&mut draft.tree, removal);
    }
    for (from, to) in &moves {
        // A photo that was dragged into another job has that job's shoot there.
        if let (Some(Item::File(file)), Some(there)) = (draft.tree.get_mut(from), file_at(theirs.tree, to))
            && id(file) == id(there)
        {
            file.shoot.clone_from(&there.shoot);
            file.is_guest = there.is_guest;
        }
    }
    let moved = Vec::from_iter(moves.iter().filter_map(|(from, to)| Some((to, draft.take(from)?))));
    for (to, mut file) in moved {
        // Renaming a picture counts as a save.
        let renamed = file_at(theirs.tree, to).filter(|same| same.hash == file.hash && includes(same, &file));
        if let Some(renamed) = renamed {
            file.lineage.clone_from(&renamed.lineage);
        }
        draft.tree.insert(to.clone(), Item::File(awaited(&file)));
    }
    drop_emptied_folders(&mut draft.tree, culled.iter().chain(moves.keys()), theirs.tree);
}

/// Stops awaiting the folders that have lost all their files, and that the other side no longer has.
fn drop_emptied_folders<'a>(tree: &mut Tree, left: impl Iterator<Item = &'a Path>, theirs: &Tree) {
    let mut emptied = BTreeSet::from_iter(left.flat_map(|path| ancestors(path)));
    for folder in live(tree).flat_map(|(path, _)| ancestors(path)) {
        emptied.remove(folder);
    }
    for folder in emptied.into_iter().filter(|folder| !theirs.contains_key(*folder)) {
        if matches!(tree.get(folder), Some(Item::Awaited(_))) {
            tree.remove(folder);
        }
    }
}

struct Sorter<'a> {
    own: Side<'a>,
    theirs: Side<'a>,
    own_ids: ById<'a>,
    their_ids: ById<'a>,
    /// Without those that wait for the owner's answer about damage or other work at their paths.
    groups: Groups<'a>,
}

impl<'a> Sorter<'a> {
    fn new(own: Side<'a>, theirs: Side<'a>, may_move: &dyn Fn(&FileItem) -> bool) -> Self {
        let mut groups = Groups::new();
        for record in live(own.tree).filter(|(_, file)| may_move(file)) {
            groups.entry(group(record.0)).or_default().push(record);
        }
        groups.retain(|_, members| {
            members.iter().all(|(_, file)| file.doubt.is_none() && file.other.is_none())
        });
        Self { own, theirs, own_ids: by_id(live(own.tree)), their_ids: by_id(live(theirs.tree)), groups }
    }

    /// The files that the other side has culled. A photo stays if it or a sidecar has work that the other side has not seen.
    fn culled(&self) -> BTreeSet<Path> {
        let culls = self.theirs.timeline.culls(self.theirs.tree);
        let rejects = by_id(removed(self.theirs.tree).filter(|(key, _)| culls.contains(key)));
        let has_seen = |all: &ById<'_>, file| kin(all, file).iter().any(|(_, later)| includes(later, file));
        let is_kept = |(path, file): &Record<'a>| {
            has_seen(&self.their_ids, *file) || self.is_in_place_there(path, file)
        };
        let is_culled = |(path, file): &Record<'a>| {
            package(path).is_none() && kin(&self.their_ids, file).is_empty() && has_seen(&rejects, *file)
        };
        let mut culled = BTreeSet::new();
        for members in
            self.groups.values().filter(|members| members.iter().all(|one| is_kept(one) || is_culled(one)))
        {
            let (kept, gone): (Vec<Record<'a>>, Vec<_>) = members.iter().partition(|one| is_kept(one));
            // A fetch may have brought them this side's edit of a sidecar after they had culled its photo.
            let timeline = self.theirs.timeline;
            let saves = kept.iter().filter_map(|(_, file)| timeline.saved_at(file));
            let last_save = saves.max().filter(|_| !kept.iter().any(|(path, _)| is_frame(path)));
            let is_unedited =
                |(_, file): &Record<'a>| last_save.is_none_or(|step| step <= timeline.left_at(file));
            culled.extend(gone.into_iter().filter(is_unedited).map(|(path, _)| path.clone()));
        }
        culled
    }

    fn is_in_place_there(&self, path: &[u8], file: &FileItem) -> bool {
        file_at(self.theirs.tree, path).is_some_and(|same| same.hash == file.hash)
    }

    fn moves(&self, culled: &BTreeSet<Path>) -> Moves {
        let mut targets = Moves::new();
        for members in self.groups.values() {
            let staying = Vec::from_iter(members.iter().copied().filter(|(path, _)| !culled.contains(*path)));
            targets.extend(self.targets(&staying));
        }
        // Files that only this side has follow their folder.
        let known = live(self.own.tree)
            .filter_map(|(path, file)| Some((file.shoot.as_str(), path, targets.get(path)?)));
        let paths = |tree: &'a Tree| live(tree).map(|(path, _)| path);
        let folders = FolderMoves::new(known, paths(self.own.tree), paths(self.theirs.tree));
        for (path, file) in self.groups.values().flatten().filter(|(path, _)| !culled.contains(*path)) {
            if let Some(to) = folders.follow(&file.shoot, path) {
                targets.entry((*path).clone()).or_insert(to);
            }
        }
        targets.retain(|from, to| from != to);
        self.without_collisions(targets, culled)
    }

    /// The merged paths of a group's members, as far as the other side tells.
    fn targets(&self, members: &[Record<'a>]) -> Moves {
        let mut targets =
            Moves::from_iter(members.iter().filter_map(|one| Some((one.0.clone(), self.merged_path(*one)?))));
        let leaders = members
            .iter()
            .filter(|(path, _)| targets.contains_key(*path) && (is_frame(path) || package(path).is_some()));
        let Some((leader, leading_file)) = leaders.min_by_key(|(path, _)| Rank::of(whole(path))) else {
            return targets;
        };
        let is_package = package(leader).is_some();
        let stem = group(&targets[*leader]).to_vec();
        let their_stem = |file| kin(&self.their_ids, file).first().map(|(path, _)| group(path));
        for (path, file) in members {
            let is_its_sidecar =
                Rank::of(path) == Rank::Sidecar && their_stem(*file) == their_stem(*leading_file);
            if is_package || is_its_sidecar || !targets.contains_key(*path) {
                targets.insert((*path).clone(), [&stem[..], &path[group(path).len()..]].concat());
            }
        }
        targets
    }

    /// Merges the folder and the name of a file or its package, each for itself. `None` unless each side has the file once.
    fn merged_path(&self, (path, file): Record<'a>) -> Option<Path> {
        let ([_], [(their_path, their_file)]) = (kin(&self.own_ids, file), kin(&self.their_ids, file)) else {
            return None;
        };
        if package(path).is_some() != package(their_path).is_some() {
            return None;
        }
        let merged = |part| {
            let own = self.own.timeline.trail(file, path, part);
            let theirs = self.theirs.timeline.trail(their_file, their_path, part);
            part(whole(if is_ahead(&theirs, &own) { their_path } else { path }))
        };
        // People rename one of two rival edits to keep both.
        let is_related = includes(file, their_file) || includes(their_file, file);
        let name = if is_related { merged(last_name) } else { last_name(whole(path)) };
        Some(join(merged(parent), name))
    }

    /// A group stays where it is if it would come to the path or stem of another that stays.
    fn without_collisions(&self, mut moves: Moves, culled: &BTreeSet<Path>) -> Moves {
        let stays = |path: &Path| !moves.contains_key(path) && !culled.contains(path);
        let strangers = live(self.own.tree).filter(|(path, file)| {
            stays(path) && !kin(&self.their_ids, file).iter().any(|(their_path, _)| their_path == path)
        });
        let taken_stems = BTreeSet::from_iter(strangers.map(|(path, _)| group(path)));
        let mut claimed = BTreeSet::new();
        let mut arriving = BTreeMap::<&[u8], Vec<&[u8]>>::new();
        let mut blocked = Vec::new();
        for (from, to) in &moves {
            let is_taken = (self.own.tree.contains_key(to) && stays(to))
                || (group(to) != group(from) && taken_stems.contains(group(to)));
            if is_taken || !claimed.insert(to) {
                blocked.push(group(from));
            }
            arriving.entry(group(to)).or_default().push(group(from));
        }
        let mut stuck = BTreeSet::new();
        while let Some(stem) = blocked.pop() {
            stuck.insert(stem.to_vec());
            blocked.extend(arriving.remove(stem).into_iter().flatten());
        }
        moves.retain(|from, _| !stuck.contains(group(from)));
        moves
    }
}

/// Whether one side has gone on from where the other is. Counting the arrivals keeps a rename that was taken back from being repeated.
fn is_ahead(theirs: &[&[u8]], own: &[&[u8]]) -> bool {
    let arrivals = |trail: &[&[u8]]| trail.iter().filter(|place| Some(*place) == theirs.last()).count();
    own.last().is_some_and(|here| theirs.contains(here)) && arrivals(theirs) > arrivals(own)
}
