//! Finds another studio's history of the same folder, so that a restore includes the work that only that studio has recorded.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::units::counted;
use safelight_common::{Failure, Reporter, notice};
use safelight_engine::Engine;
use safelight_folders::history::{History, folders_at};
use safelight_folders::later_saves::{Past, Side, differences, later_saves, live};
use safelight_folders::lineage::id;
use safelight_folders::tree::{
    Edits, Path, Tree, ancestors, apply, file_at, is_missing, join, last_name, missing, path_of,
};
use safelight_folders::view::{confined, latest};
use safelight_proto::id::{HistoryId, NodeId};
use safelight_proto::journal::{FileItem, Item};
use safelight_store::{Store, StoreError};

use super::refill::count;
use super::{Studios, all};
use crate::checkout::account::text;
use crate::checkout::folder::Folder;
use crate::store::with_store;

/// The number of files by which two histories are compared.
const SAMPLES: usize = 32;
/// The number of subfolders that are compared with another studio's folder of their name.
const MAX_NAMESAKES: usize = 8;

/// The folders of one studio and its predecessors, and those of all other studios.
pub struct Twins {
    /// Each with its path.
    own: BTreeMap<HistoryId, Path>,
    /// Each with its last moment, and its studio's name.
    others: Vec<(History, u64, String)>,
}

impl Twins {
    pub fn new(of: NodeId, histories: &[History], studios: &Studios) -> Self {
        let is_own = |history: &History| {
            history.studio == of || [of, history.studio].iter().all(|studio| studios.own.contains(studio))
        };
        let others = folders_at(histories.iter().filter(|history| !is_own(history)), u64::MAX);
        Self {
            own: histories
                .iter()
                .filter(|history| is_own(history))
                .map(|history| (history.id, history.folder.clone()))
                .collect(),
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
        let own = Vec::from_iter(self.own.keys().copied());
        for (other, moment, studio) in &self.others {
            let Some((overlap, theirs)) = self.same_folder(store, tree, other, *moment)? else { continue };
            let own_past = past(store, &own, differences(&theirs, tree), &Overlap::default())?;
            let their_past = past(store, &[other.id], differences(tree, &theirs), &overlap)?;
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

    /// Returns the tree of `other` with the paths of `tree`, if the two are of one folder, or of a folder and its subfolder. Blocks.
    fn same_folder(
        &self,
        store: &Store,
        tree: &Tree,
        other: &History,
        moment: u64,
    ) -> Result<Option<(Overlap, Tree)>, StoreError> {
        let own = Vec::from_iter(self.own.keys().copied());
        let their_name = last_name(&other.folder);
        let namesakes = tree
            .iter()
            .filter(|(path, item)| matches!(item, Item::Folder(_)) && last_name(path) == their_name);
        for in_own in [&Path::new()].into_iter().chain(namesakes.map(|(path, _)| path).take(MAX_NAMESAKES)) {
            let Some(in_theirs) = found_at(store, &[other.id], tree, in_own)? else { continue };
            let overlap = Overlap { in_own: in_own.clone(), in_theirs };
            let theirs = latest(confined(store.tree(other.id, moment)?)).into_iter();
            let theirs =
                Tree::from_iter(theirs.filter_map(|(path, item)| Some((overlap.own_path(&path)?, item))));
            // An archive drive has most of a small folder, too. So the names have to agree, or the files both ways.
            let name =
                last_name(if overlap.in_theirs.is_empty() { &other.folder } else { &overlap.in_theirs });
            let has_name = !in_own.is_empty() || self.own.values().any(|own| last_name(own) == name);
            if has_name || found_at(store, &own, &theirs, b"")?.is_some() {
                return Ok(Some((overlap, theirs)));
            }
        }
        Ok(None)
    }
}

/// The path of one folder in two trees. It is empty where that folder is the top.
#[derive(Default)]
struct Overlap {
    in_own: Path,
    in_theirs: Path,
}

impl Overlap {
    fn own_path(&self, theirs: &[u8]) -> Option<Path> {
        theirs.strip_prefix(&join(&self.in_theirs, b"")[..]).map(|below| join(&self.in_own, below))
    }
}

/// If files are missing in `folder`, records the other studios' later saves as missing, too, so that a restore brings them.
pub async fn await_later_saves(folder: &Folder, reporter: &Reporter) -> Result<(), Failure> {
    if folder.with(count).await?.missing == 0 {
        return Ok(());
    }
    let engine = &folder.library.engine;
    let (histories, studios) = all(engine).await?;
    let twins = Twins::new(engine.me, &histories, &studios);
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

/// Returns the folder below which `histories` have found half of the files that `tree` has in `within`. A file that a studio has
/// fetched keeps its id, and one that it has found gets a new one, which tells a shared folder from a copy that Safelight made. Blocks.
fn found_at(
    store: &Store,
    histories: &[HistoryId],
    tree: &Tree,
    within: &[u8],
) -> Result<Option<Path>, StoreError> {
    let start = join(within, b"");
    let all = live(tree).filter_map(|(path, file)| Some((path.strip_prefix(&start[..])?, file)));
    let sample = BTreeMap::from_iter(all.clone().step_by(all.count() / SAMPLES + 1));
    let keys = store.keys_with(&sample.values().map(|file| file.hash).collect())?;
    let mut found = BTreeMap::<&[u8], BTreeSet<&[u8]>>::new();
    for (key, states) in histories.iter().filter_map(|history| keys.get(history)).flatten() {
        for top in ancestors(key).chain([&b""[..]]) {
            let Some((path, own)) = sample.get_key_value(&key[join(top, b"").len()..]) else { continue };
            let mut files = states.iter().filter_map(|(_, item)| item.as_ref()?.file());
            if files.any(|file| file.hash == own.hash && id(file) != id(own)) {
                found.entry(top).or_default().insert(path);
            }
        }
    }
    Ok(found.into_iter().find(|(_, paths)| 2 * paths.len() >= sample.len()).map(|(top, _)| top.to_vec()))
}

/// The past of the contents of `files` in `histories`. Blocks.
fn past<'a>(
    store: &Store,
    histories: &[HistoryId],
    files: impl Iterator<Item = (&'a Path, &'a FileItem)>,
    overlap: &Overlap,
) -> Result<Past, StoreError> {
    let keys = store.keys_with(&files.map(|(_, file)| file.hash).collect())?;
    let mut past = Past::new();
    for (key, states) in histories.iter().filter_map(|history| keys.get(history)).flatten() {
        let Some(path) = overlap.own_path(path_of(key)) else { continue };
        let files = states.iter().filter_map(|(_, item)| item.as_ref()?.file());
        past.extend(files.map(|file| ((path.clone(), file.hash), id(file))));
    }
    Ok(past)
}
