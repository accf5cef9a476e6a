//! Finds another studio's history of the same folder, so that a restore includes the work that only that studio has recorded.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;

use safelight_common::notice::terminal;
use safelight_common::units::counted;
use safelight_common::{Failure, Notice, Reporter, Step, notice};
use safelight_engine::Engine;
use safelight_folders::history::{History, folders_at};
use safelight_folders::later_saves::{Side, differences, later_saves, live};
use safelight_folders::lineage::id;
use safelight_folders::tree::{Edits, Path, Tree, ancestors, apply, is_within, join, last_name};
use safelight_folders::view::{confined, latest};
use safelight_proto::id::NodeId;
use safelight_proto::journal::{FileItem, Item, Subject};
use safelight_store::{Store, StoreError};

use super::refill::count;
use super::{Studios, all};
use crate::checkout::account::text;
use crate::checkout::folder::Folder;
use crate::checkout::inherit::{as_missing, past};
use crate::checkout::origins::history_path;
use crate::store::with_store;

/// The number of files by which two histories are compared.
const SAMPLES: usize = 256;
/// The number of subfolders that are compared with one folder of another studio.
const MAX_SUBFOLDERS: usize = 8;

/// The histories that a restore of one folder can draw on.
pub struct Twins {
    /// The last name of the folder.
    name: Path,
    /// All folders of its studio, and of that studio's predecessors.
    own: Vec<History>,
    /// The folders of all other studios, each with its last moment and its studio's name.
    others: Vec<(History, u64, String)>,
}

impl Twins {
    pub fn new(studio: NodeId, folder: &[u8], histories: &[History], studios: &Studios) -> Self {
        let is_own = |history: &&History| {
            history.studio == studio || [studio, history.studio].iter().all(|one| studios.own.contains(one))
        };
        let others = folders_at(histories.iter().filter(|history| !is_own(history)), u64::MAX).into_iter();
        Self {
            name: last_name(folder).to_vec(),
            own: histories.iter().filter(is_own).cloned().collect(),
            others: others.map(|(one, mark)| (one.clone(), mark.id, studios.name(one.studio))).collect(),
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
        let (namesakes, rest): (Vec<_>, Vec<_>) =
            self.others.iter().partition(|(other, ..)| last_name(&other.folder) == self.name);
        // A studio protects a folder only once. If one of its folders matches by name, its other similar folders are copies.
        let mut matched_by_name = BTreeSet::new();
        for (other, moment, studio) in namesakes.into_iter().chain(rest) {
            let (overlap, theirs) = match self.compare(store, tree, other, *moment)? {
                Kinship::Same(overlap, theirs) => (overlap, theirs),
                Kinship::Unsure => {
                    reporter.notice(unsure_notice(studio, other));
                    continue;
                }
                Kinship::Different => continue,
            };
            if overlap.has_one_name(&self.name, last_name(&other.folder)) {
                matched_by_name.insert((other.studio, overlap.in_own.clone()));
            } else if matched_by_name
                .iter()
                .any(|(by, top)| *by == other.studio && is_within(&overlap.in_own, top))
            {
                reporter.notice(copy_notice(studio, other));
                continue;
            }
            let different = differences(&theirs, tree).chain(differences(tree, &theirs));
            let keys = store.keys_with(&different.map(|(_, file)| file.hash).collect())?;
            let own_past = past(&keys, &self.own, |path| Some(path.to_vec()));
            let their_past = past(&keys, slice::from_ref(other), |path| overlap.own_path(path));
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

    /// Tells whether `tree` and `other` are of one folder, or of a folder and its subfolder. Blocks.
    fn compare(
        &self,
        store: &Store,
        tree: &Tree,
        other: &History,
        moment: u64,
    ) -> Result<Kinship, StoreError> {
        let their_history = slice::from_ref(other);
        let their_name = last_name(&other.folder);
        let is_own_name = |name: &[u8]| self.own.iter().any(|own| last_name(&own.folder) == name);
        let mut is_unsure =
            their_name == self.name && other.subject == Subject::Watched && live(tree).next().is_some();
        let namesakes = tree
            .iter()
            .filter(|(path, item)| matches!(item, Item::Folder(_)) && last_name(path) == their_name);
        let mut candidates = Found::in_histories(store, their_history, tree, b"")?.own_subfolders;
        candidates.extend(namesakes.map(|(path, _)| path.clone()).chain([Path::new()]));
        for in_own in candidates.into_iter().take(MAX_SUBFOLDERS) {
            let found = Found::in_histories(store, their_history, tree, &in_own)?;
            let has_name =
                if in_own.is_empty() { is_own_name(their_name) } else { last_name(&in_own) == their_name };
            // With the same name, its jobs may have been renamed before the other studio first saw it.
            let is_renamed = has_name && found.is_anywhere && found.own_subfolders.is_empty();
            let top = found.below.or(is_renamed.then(Path::new));
            let Some(in_theirs) = top else { continue };
            let has_name = if in_theirs.is_empty() { has_name } else { is_own_name(last_name(&in_theirs)) };
            let overlap = Overlap { in_own, in_theirs };
            let all = latest(confined(store.tree(other.id, moment)?)).into_iter();
            let theirs =
                Tree::from_iter(all.filter_map(|(path, item)| Some((overlap.own_path(&path)?, item))));
            // An archive drive has most of a small folder, too. So the names have to agree, or the files both ways.
            if has_name || Found::in_histories(store, &self.own, &theirs, b"")?.below.is_some() {
                return Ok(Kinship::Same(overlap, theirs));
            }
            is_unsure = true;
        }
        Ok(if is_unsure { Kinship::Unsure } else { Kinship::Different })
    }
}

enum Kinship {
    /// With the other studio's tree, under this one's paths.
    Same(Overlap, Tree),
    Unsure,
    Different,
}

fn unsure_notice(studio: &str, other: &History) -> Notice {
    notice!(
        "{} backs up {}, which may be the same folder. It has mostly other files, and they are not included. To get them, find it \
         with `{}`, and restore that too{}.",
        studio,
        text(&other.folder),
        Step::History,
        terminal(", with --from", "")
    )
}

fn copy_notice(studio: &str, other: &History) -> Notice {
    notice!(
        "{} also backs up {}, which looks like a copy of this folder. Changes made there are not included. To get them, find it \
         with `{}`, and restore that too{}.",
        studio,
        text(&other.folder),
        Step::History,
        terminal(", with --from", "")
    )
}

/// The path of one folder in two trees. It is empty where that folder is the top.
struct Overlap {
    in_own: Path,
    in_theirs: Path,
}

impl Overlap {
    /// Whether both trees call the folder by the same name, given the names of their tops.
    fn has_one_name(&self, own_top: &[u8], their_top: &[u8]) -> bool {
        let own = if self.in_own.is_empty() { own_top } else { last_name(&self.in_own) };
        let theirs = if self.in_theirs.is_empty() { their_top } else { last_name(&self.in_theirs) };
        own == theirs
    }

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
    let twins = Twins::new(engine.me, &history_path(&folder.path), &histories, &studios);
    if twins.others.is_empty() {
        return Ok(());
    }
    let reporter = reporter.clone();
    let record = move |folder: &Folder| {
        let _alone = folder.lock();
        let recorded = folder.recorded(|_, _| true)?;
        let edits = twins.merge(folder.store(), &mut latest(recorded.clone()), &reporter)?;
        folder.record(&as_missing(edits, &recorded))
    };
    folder.with(record).await
}

/// Whether some histories have found half of a folder's files. A file that a studio has fetched keeps its id, and one that it has
/// found gets a new one, which tells a shared folder from a copy that Safelight made.
struct Found {
    /// The folder below which they had their paths.
    below: Option<Path>,
    is_anywhere: bool,
    /// The subfolders that may be their top, because some file's path from there is its whole path in the histories.
    own_subfolders: BTreeSet<Path>,
}

impl Found {
    /// Goes by a sample of the files that `tree` has in `within`. Blocks.
    fn in_histories(
        store: &Store,
        histories: &[History],
        tree: &Tree,
        within: &[u8],
    ) -> Result<Self, StoreError> {
        let start = join(within, b"");
        let all = live(tree).filter_map(|(path, file)| Some((path.strip_prefix(&start[..])?, file)));
        let sample = Vec::from_iter(all.clone().step_by(all.count() / SAMPLES + 1));
        let keys = store.keys_with(&sample.iter().map(|(_, file)| file.hash).collect())?;
        let mut by_folder = BTreeMap::<&[u8], BTreeSet<&[u8]>>::new();
        let mut anywhere = BTreeSet::new();
        let mut own_subfolders = BTreeSet::new();
        for (key, states) in histories.iter().filter_map(|history| keys.get(&history.id)).flatten() {
            let files = states.iter().filter_map(|(_, item)| item.as_ref()?.file());
            let is_here =
                |own: &FileItem| files.clone().any(|file| file.hash == own.hash && id(file) != id(own));
            for (path, _) in sample.iter().filter(|(_, own)| is_here(own)) {
                anywhere.insert(*path);
                own_subfolders
                    .extend(ancestors(path).find(|top| join(top, key) == *path).map(<[u8]>::to_vec));
                if let Some(top) = ancestors(key).chain([&b""[..]]).find(|top| join(top, path) == *key) {
                    by_folder.entry(top).or_default().insert(path);
                }
            }
        }
        let is_half = |paths: &BTreeSet<&[u8]>| 2 * paths.len() >= sample.len().max(1);
        let below = by_folder.into_iter().find(|(_, paths)| is_half(paths)).map(|(top, _)| top.to_vec());
        Ok(Self { below, is_anywhere: is_half(&anywhere), own_subfolders })
    }
}
