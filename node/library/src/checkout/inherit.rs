//! Merges another history into a folder's records, so that a restore brings its files, renames and culls.

use std::collections::BTreeMap;

use safelight_common::Failure;
use safelight_folders::history::{History, Keys};
use safelight_folders::later_saves::{Past, Side, Sighting, differences, later_saves};
use safelight_folders::lineage::id;
use safelight_folders::merge::{self, contents_to_trace, inherit, take_over};
use safelight_folders::tree::{Edits, Path, Tree, apply, file_at, is_missing, missing, path_of};
use safelight_folders::view::{confined, latest};
use safelight_proto::id::HistoryId;
use safelight_proto::journal::{FileItem, Item};
use safelight_store::db::folders::FolderState;

use super::folder::Folder;
use super::timelines::Timelines;

impl Folder {
    /// Inherits a moment of another branch or computer. Blocks.
    pub fn inherit(
        &self,
        history: HistoryId,
        moment: u64,
        change: impl Fn(&mut FolderState),
    ) -> Result<(), Failure> {
        let theirs = latest(confined(self.store().tree(history, moment)?));
        let mut recorded = self.recorded(|_, _| true)?;
        let mut edits = self.later_saves_of(history, &theirs, &recorded)?;
        apply(&mut recorded, edits.clone());
        let merge = if self.is_first_inheritance_from(history)? { take_over } else { inherit };
        let timelines = Timelines::read(self, &contents_to_trace(&recorded, &theirs))?;
        edits.extend(merge(
            merge::Side { tree: &recorded, timeline: &timelines.own()? },
            merge::Side { tree: &theirs, timeline: &timelines.of(history, moment) },
        ));
        self.change(&edits, change)
    }

    /// Whether `history` is of another studio, from which this folder has inherited nothing so far. Jobs that the owner removes
    /// after that stay removed. Blocks.
    fn is_first_inheritance_from(&self, history: HistoryId) -> Result<bool, Failure> {
        let followed = self.state()?.follows.map(|(id, _)| HistoryId(id));
        let both = self.store().histories(|one| one.id == history || Some(one.id) == followed, 0)?;
        let studio_of = |id: HistoryId| both.iter().find(|one| one.id == id).map(|one| one.studio);
        let studio = studio_of(history);
        Ok(studio != Some(self.library.engine.me) && studio != followed.and_then(studio_of))
    }

    /// If this studio and the other have both protected the folder, as on a share, each gave the same files its own ids. Inheriting
    /// goes by ids, so the missing files are first brought up to date by their contents. Blocks.
    fn later_saves_of(&self, history: HistoryId, theirs: &Tree, recorded: &Tree) -> Result<Edits, Failure> {
        let me = self.library.engine.me;
        if !recorded.values().any(is_missing) {
            return Ok(Edits::new());
        }
        let histories = self.store().histories(|one| one.studio == me || one.id == history, usize::MAX)?;
        let (own_histories, their_history): (Vec<_>, Vec<_>) =
            histories.into_iter().partition(|one| one.studio == me);
        let own = latest(recorded.clone());
        let different = differences(theirs, &own).chain(differences(&own, theirs));
        let keys = self.store().keys_with(&different.map(|(_, file)| file.hash).collect())?;
        let own_past = past(&keys, &own_histories, |path| Some(path.to_vec()));
        let their_past = past(&keys, &their_history, |path| Some(path.to_vec()));
        let is_shared = differences(&own, theirs).any(|(path, file)| {
            their_past.get(&(path.clone(), file.hash)).is_some_and(|sighting| sighting.id != id(file))
        });
        if !is_shared {
            return Ok(Edits::new());
        }
        let saves =
            later_saves(&Side { tree: &own, past: &own_past }, &Side { tree: theirs, past: &their_past });
        Ok(as_missing(saves, recorded))
    }
}

/// Turns another studio's later saves into records of missing files.
pub(crate) fn as_missing(mut edits: Edits, recorded: &Tree) -> Edits {
    // Files that are in the folder stay as they are.
    edits.retain(|path, _| {
        recorded.get(path).is_none_or(|item| is_missing(item) || matches!(item, Item::Awaited(_)))
    });
    for (path, item) in &mut edits {
        let before = file_at(recorded, path);
        let occupant = before.and_then(|file| file.other.clone());
        *item = match item.take() {
            Some(Item::File(later)) => {
                let doubt = before.and_then(|file| file.doubt);
                Some(Item::File(FileItem { other: occupant, doubt, ..missing(&later, None) }))
            }
            Some(other) => Some(Item::Awaited(other.into())),
            None => recorded.get(path).filter(|_| occupant.is_some()).cloned(),
        };
    }
    edits
}

/// The contents that `histories` have had at `keys`, under the paths that `own_path` gives.
pub(crate) fn past(keys: &Keys, histories: &[History], own_path: impl Fn(&[u8]) -> Option<Path>) -> Past {
    let mut past = Past::new();
    for (history, keys) in histories.iter().filter_map(|history| Some((history, keys.get(&history.id)?))) {
        let times = BTreeMap::from_iter(history.moments.iter().map(|mark| (mark.id, mark.time_ms)));
        for (key, states) in keys {
            let Some(path) = own_path(path_of(key)) else { continue };
            for (moment, file) in
                states.iter().filter_map(|(moment, item)| Some((moment, item.as_ref()?.file()?)))
            {
                let since_ms = times.get(moment).copied().unwrap_or(history.began_ms);
                let first = Sighting { id: id(file), since_ms, modified_ns: file.modified_ns };
                let sighting = past.entry((path.clone(), file.hash)).or_insert(first);
                sighting.modified_ns = sighting.modified_ns.max(file.modified_ns);
            }
        }
    }
    past
}
