//! Finds another studio's history of the same folder, so that a restore includes the work that only that studio has recorded.

use std::collections::BTreeSet;

use safelight_common::units::counted;
use safelight_common::{Failure, Reporter, notice};
use safelight_engine::Engine;
use safelight_folders::history::{History, folders_at};
use safelight_folders::later_saves::{Side, differences, later_saves, live};
use safelight_folders::lineage::id;
use safelight_folders::tree::{Edits, Path, Tree, apply, file_at, is_missing, last_name, missing, path_of};
use safelight_folders::view::{confined, latest};
use safelight_proto::id::{Hash, HistoryId, NodeId};
use safelight_proto::journal::{FileItem, Item};
use safelight_store::{Store, StoreError};

use super::refill::count;
use super::{Studios, all};
use crate::checkout::account::text;
use crate::checkout::folder::Folder;
use crate::checkout::origins::history_path;
use crate::store::with_store;

/// The number of files by which two histories are compared.
const SAMPLES: usize = 32;

/// A folder's histories on one studio and its predecessors, and the folders of all other studios.
pub struct Twins {
    name: Vec<u8>,
    own: BTreeSet<HistoryId>,
    /// Each with its last moment, and its studio's name.
    others: Vec<(History, u64, String)>,
}

impl Twins {
    /// `folder` is the path of a folder on the studio `of`.
    pub fn new(of: NodeId, folder: &[u8], histories: &[History], studios: &Studios) -> Self {
        let is_own = |history: &History| {
            history.studio == of || [of, history.studio].iter().all(|studio| studios.own.contains(studio))
        };
        let others = folders_at(histories.iter().filter(|history| !is_own(history)), u64::MAX);
        Self {
            name: last_name(folder).to_vec(),
            own: histories.iter().filter(|history| is_own(history)).map(|history| history.id).collect(),
            others: others
                .into_iter()
                .map(|(one, mark)| (one.clone(), mark.id, studios.name(one.studio)))
                .collect(),
        }
    }

    /// Adds the other studios' later saves to `tree`, which is a [`latest`].
    pub async fn complete(
        self,
        engine: &Engine,
        mut tree: Tree,
        reporter: &Reporter,
    ) -> Result<Tree, Failure> {
        let reporter = reporter.clone();
        with_store(engine, move |store| self.merge(store, &mut tree, &reporter).map(|_| tree)).await
    }

    /// Applies the later saves to `tree`, and returns them. Blocks.
    fn merge(&self, store: &Store, tree: &mut Tree, reporter: &Reporter) -> Result<Edits, StoreError> {
        let mut all = Edits::new();
        for (other, moment, studio) in &self.others {
            let their_ids = BTreeSet::from([other.id]);
            if !has_found_most_of(store, &their_ids, tree)? {
                continue;
            }
            let theirs = latest(confined(store.tree(other.id, *moment)?));
            // An archive drive has most of a small folder, too.
            if last_name(&other.folder) != self.name && !has_found_most_of(store, &self.own, &theirs)? {
                continue;
            }
            let own_past = past(store, &self.own, differences(&theirs, tree))?;
            let their_past = past(store, &their_ids, differences(tree, &theirs))?;
            let edits =
                later_saves(&Side { tree, past: &own_past }, &Side { tree: &theirs, past: &their_past });
            let saves = edits.values().flatten().filter_map(Item::file).count() as u64;
            if saves > 0 {
                reporter.notice(notice!(
                    "This includes {} that {} backed up later from {}.",
                    counted(saves, "file", "files"),
                    studio,
                    text(&other.folder)
                ));
            }
            apply(tree, edits.clone());
            all.extend(edits);
        }
        Ok(all)
    }
}

/// If files are missing in `folder`, records the other studios' later saves as missing, too, so that a restore brings them.
pub async fn await_later_saves(folder: &Folder, reporter: &Reporter) -> Result<(), Failure> {
    if folder.with(count).await?.missing == 0 {
        return Ok(());
    }
    let engine = &folder.library.engine;
    let (histories, studios) = all(engine).await?;
    let twins = Twins::new(engine.me, &history_path(&folder.path), &histories, &studios);
    if twins.others.is_empty() {
        return Ok(());
    }
    let reporter = reporter.clone();
    let record = move |folder: &Folder| {
        let _alone = folder.lock();
        let recorded = folder.recorded(|_, _| true)?;
        let mut edits = twins.merge(folder.store(), &mut latest(recorded.clone()), &reporter)?;
        // Files that are in the folder stay as they are.
        edits.retain(|path, _| recorded.get(path).is_none_or(is_missing));
        for (path, item) in &mut edits {
            let before = file_at(&recorded, path);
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
        folder.record(&edits)
    };
    folder.with(record).await
}

/// Whether `histories` have found most files of `tree` at their paths. A file that a studio has fetched keeps its id, and
/// one that it has found in the folder gets a new one, which tells a shared folder from a copy that Safelight made. Blocks.
fn has_found_most_of(
    store: &Store,
    histories: &BTreeSet<HistoryId>,
    tree: &Tree,
) -> Result<bool, StoreError> {
    let sample = Vec::from_iter(live(tree).step_by(live(tree).count() / SAMPLES + 1));
    let keys = store.keys_with(&sample.iter().map(|(_, file)| file.hash).collect())?;
    let was_found = |(path, own): &&(&Path, &FileItem)| {
        let states = histories.iter().filter_map(|history| keys.get(history)?.get(*path)).flatten();
        let mut files = states.filter_map(|(_, item)| item.as_ref()?.file());
        files.any(|file| file.hash == own.hash && id(file) != id(own))
    };
    Ok(2 * sample.iter().filter(was_found).count() >= sample.len().max(1))
}

/// The paths at which `histories` have ever had the contents of `files`. Blocks.
fn past<'a>(
    store: &Store,
    histories: &BTreeSet<HistoryId>,
    files: impl Iterator<Item = (&'a Path, &'a FileItem)>,
) -> Result<BTreeSet<(Path, Hash)>, StoreError> {
    let keys = store.keys_with(&files.map(|(_, file)| file.hash).collect())?;
    let mut past = BTreeSet::new();
    for (key, states) in histories.iter().filter_map(|history| keys.get(history)).flatten() {
        let files = states.iter().filter_map(|(_, item)| item.as_ref()?.file());
        past.extend(files.map(|file| (path_of(key).to_vec(), file.hash)));
    }
    Ok(past)
}
