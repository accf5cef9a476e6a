//! Files that were handed to this computer and are not in the library. They count in its verdict.
//!
//! Each inlet reports its own gaps. They are kept in the store, so that a restart does not turn the verdict green.
//! A vault writes down no name of a file or shoot, so there they last only as long as the process.

mod suspects;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use parking_lot::Mutex;
use safelight_common::{Notice, Signal, blocking};
use safelight_core::safety::Unstored;
use safelight_engine::names::normal_name;
use safelight_engine::settings::working_folder;
use safelight_proto::id::Hash;
use safelight_store::db::backlog::{Gap, Inlet};
use safelight_store::{Store, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::restore::document::FailedFileDoc;
use crate::watches::WatchSettings;

/// Files and folders that `status` names; all of them are counted.
const MAX_NAMED: usize = 1000;

/// The code of the gap of a folder that has not been scanned since the start, or since it was added or came back.
pub(crate) const UNSCANNED: &str = "folder-unscanned";

/// By path.
pub type Gaps = BTreeMap<String, Gap>;
/// A gap with its inlet and path.
pub(crate) type Row = (Inlet, String, Gap);

pub struct Backlog {
    /// Raised when a gap has come, changed or gone.
    pub changed: Signal,
    /// None on a vault.
    store: Option<Arc<Store>>,
    state: Mutex<State>,
    /// Keeps the writes in order.
    saving: Mutex<()>,
}

#[derive(Default)]
struct State {
    inlets: BTreeMap<Inlet, Gaps>,
    /// Rows that differ from the store's.
    unsaved: BTreeSet<(Inlet, String)>,
    version: u64,
}

/// What was handed to this computer and is not in the library.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct BacklogDoc {
    /// So many files; a folder that cannot be read counts as one.
    pub files: u64,
    /// Of these, so many are late and will come in by themselves.
    pub under_way: u64,
    /// The first thousand files and folders, those that need the owner first.
    pub named: Vec<GapDoc>,
    /// Further files, which the owner chose to leave out.
    pub left_out: u64,
}

/// A file or folder that is not backed up.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct GapDoc {
    /// Where it is; for an upload, its shoot and name.
    pub path: String,
    /// The files that this stands for.
    pub files: u64,
    /// Why, and what to do about it.
    pub reason: Notice,
}

impl BacklogDoc {
    pub fn unstored(&self) -> Unstored {
        Unstored { files: self.files, under_way: self.under_way }
    }
}

/// A gap of one file that needs the owner.
pub fn file_gap(reason: impl Into<Notice>, shoot: Option<&str>) -> Gap {
    let (reason, shoot) = (reason.into(), shoot.map(normal_name));
    Gap {
        files: 1,
        reason,
        shoot,
        is_under_way: false,
        is_left_out: false,
        mark: None,
        samples: Vec::new(),
        card_import: None,
    }
}

/// Shortens a hash to the size of a [gap's mark](Gap::mark).
pub fn mark_of(hash: Hash) -> u64 {
    u64::from_le_bytes(std::array::from_fn(|at| hash.0[at]))
}

/// The gaps that an ingest left.
pub fn gaps_of(failed: &[FailedFileDoc], shoot: &str) -> Gaps {
    failed.iter().map(|file| (file.path.clone(), file_gap(&file.error, Some(shoot)))).collect()
}

fn is_suspect(inlet: &Inlet) -> bool {
    matches!(inlet, Inlet::Suspect(_))
}

impl Backlog {
    pub async fn open(store: Option<Arc<Store>>) -> Result<Arc<Self>, StoreError> {
        blocking(move || {
            let mut state = State::default();
            for (inlet, path, gap) in store.as_ref().map_or(Ok(Vec::new()), |store| store.gaps())? {
                // What was under way has ended with the process.
                state.inlets.entry(inlet).or_default().insert(path, Gap { is_under_way: false, ..gap });
            }
            if let Some(working) = store.as_deref().and_then(working_folder)
                && let Some(gaps) = state.inlets.get(&Inlet::Working).cloned()
            {
                state.replace(Inlet::of_folder(&working), gaps);
                state.replace(Inlet::Working, Gaps::new());
            }
            for folder in store.as_deref().map(WatchSettings::protected).unwrap_or_default() {
                state.add_unscanned(&folder);
            }
            Ok(Arc::new(Self {
                changed: Signal::default(),
                store,
                state: Mutex::new(state),
                saving: Mutex::default(),
            }))
        })
        .await
    }

    /// Grows with every change.
    pub fn version(&self) -> u64 {
        self.state.lock().version
    }

    pub fn gaps(&self, inlet: &Inlet) -> Gaps {
        self.state.lock().inlets.get(inlet).cloned().unwrap_or_default()
    }

    /// Whether `inlet` has gaps that the owner has not left out.
    pub fn is_open(&self, inlet: &Inlet) -> bool {
        self.state.lock().inlets.get(inlet).is_some_and(|gaps| gaps.values().any(|gap| !gap.is_left_out))
    }

    /// The number of folders that count as a gap only because their scan has not ended.
    pub fn unscanned_folders(&self) -> u64 {
        let state = self.state.lock();
        let gaps = state.inlets.values().flat_map(Gaps::values);
        gaps.filter(|gap| gap.reason.code() == UNSCANNED && gap.is_under_way && !gap.is_left_out).count()
            as u64
    }

    /// The highest [mark](Gap::mark) among the gaps whose reason has this `code`.
    pub(crate) fn highest_mark(&self, code: &str) -> Option<u64> {
        let state = self.state.lock();
        let gaps = state.inlets.values().flat_map(Gaps::values);
        gaps.filter(|gap| gap.reason.code() == code).filter_map(|gap| gap.mark).max()
    }

    /// The first `most` wanted gaps that the owner has not left out, and the number of files in the rest.
    pub(crate) fn first_open(
        &self,
        most: usize,
        is_wanted: impl Fn(&Inlet, &Gap) -> bool,
    ) -> (Vec<Row>, u64) {
        let state = self.state.lock();
        let all = state
            .inlets
            .iter()
            .flat_map(|(inlet, gaps)| gaps.iter().map(move |(path, gap)| (inlet, path, gap)));
        let mut open = all.filter(|(inlet, _, gap)| !gap.is_left_out && is_wanted(inlet, gap));
        let first =
            open.by_ref().take(most).map(|(inlet, path, gap)| (inlet.clone(), path.clone(), gap.clone()));
        (first.collect(), open.map(|(.., gap)| gap.files).sum())
    }

    /// The inlets that have gaps, sorted.
    pub fn inlets(&self) -> Vec<Inlet> {
        self.state.lock().inlets.keys().cloned().collect()
    }

    /// All of it, or what belongs to one shoot.
    pub fn document(&self, shoot: Option<&str>) -> BacklogDoc {
        let (state, shoot) = (self.state.lock(), shoot.map(normal_name));
        let missing = state.inlets.iter().filter(|(inlet, _)| !is_suspect(inlet)).flat_map(|(_, gaps)| gaps);
        let gaps = missing.filter(|(_, gap)| shoot.is_none() || gap.shoot == shoot);
        let (left_out, mut open): (Vec<_>, Vec<_>) = gaps.partition(|(_, gap)| gap.is_left_out);
        open.sort_by_key(|(_, gap)| gap.is_under_way);
        let named = |&(path, gap): &(&String, &Gap)| GapDoc {
            path: path.clone(),
            files: gap.files,
            reason: gap.reason.clone(),
        };
        BacklogDoc {
            files: open.iter().map(|(_, gap)| gap.files).sum(),
            under_way: open.iter().filter(|(_, gap)| gap.is_under_way).map(|(_, gap)| gap.files).sum(),
            named: open.iter().take(MAX_NAMED).map(named).collect(),
            left_out: left_out.iter().map(|(_, gap)| gap.files).sum(),
        }
    }

    /// Replaces the gaps of these inlets. They count at once, also where a full disk keeps them from being written.
    pub async fn report(self: &Arc<Self>, news: Vec<(Inlet, Gaps)>) {
        self.change(|state| news.into_iter().for_each(|(inlet, gaps)| state.replace(inlet, gaps))).await;
    }

    /// Adds these gaps, except where one is open at the same place.
    pub(crate) async fn reopen(self: &Arc<Self>, rows: Vec<Row>) {
        self.change(|state| {
            for (inlet, path, gap) in rows {
                let mut gaps = state.inlets.get(&inlet).cloned().unwrap_or_default();
                if gaps.get(&path).is_none_or(|own| own.is_left_out) {
                    gaps.insert(path, gap);
                    state.replace(inlet, gaps);
                }
            }
        })
        .await;
    }

    async fn change(self: &Arc<Self>, change: impl FnOnce(&mut State)) {
        {
            let mut state = self.state.lock();
            let before = state.version;
            change(&mut state);
            if state.version != before {
                self.changed.raise();
            }
        }
        if let Err(error) = self.save().await {
            tracing::debug!(%error, "the backlog is written with the next report");
        }
    }

    /// Counts `folder` as a gap until its watcher reports on it.
    pub fn add_unscanned(&self, folder: &Path) {
        self.state.lock().add_unscanned(folder);
        self.changed.raise();
    }

    /// Drops the gaps of the inlets that are `ended`.
    pub async fn close(self: &Arc<Self>, ended: impl Fn(&Inlet) -> bool) {
        let ended = self.inlets().into_iter().filter(ended).map(|inlet| (inlet, Gaps::new())).collect();
        self.report(ended).await;
    }

    /// Stops counting the gaps whose paths are `chosen`, durably. Gives the number of their files.
    pub async fn leave_out(self: &Arc<Self>, chosen: impl Fn(&Path) -> bool) -> Result<u64, StoreError> {
        self.dismiss(|inlet, path, _| !is_suspect(inlet) && chosen(path)).await
    }

    async fn dismiss(
        self: &Arc<Self>,
        chosen: impl Fn(&Inlet, &Path, &Gap) -> bool,
    ) -> Result<u64, StoreError> {
        let mut files = 0;
        {
            let mut state = self.state.lock();
            for (inlet, mut gaps) in state.inlets.clone() {
                let counted = gaps.iter_mut().filter(|(_, gap)| !gap.is_left_out);
                for (_, gap) in counted.filter(|(path, gap)| chosen(&inlet, Path::new(path), gap)) {
                    gap.is_left_out = true;
                    files += gap.files;
                }
                state.replace(inlet, gaps);
            }
        }
        self.changed.raise();
        self.save().await.map(|()| files)
    }

    async fn save(self: &Arc<Self>) -> Result<(), StoreError> {
        let backlog = Arc::clone(self);
        blocking(move || {
            let _alone = backlog.saving.lock();
            let rows = backlog.state.lock().take_unsaved();
            let Some(store) = backlog.store.as_ref().filter(|_| !rows.is_empty()) else { return Ok(()) };
            store.change_gaps(&rows).inspect_err(|_| {
                backlog.state.lock().unsaved.extend(rows.into_iter().map(|(inlet, path, _)| (inlet, path)));
            })
        })
        .await
    }
}

impl State {
    fn add_unscanned(&mut self, folder: &Path) {
        let inlet = Inlet::of_folder(folder);
        let mut gaps = self.inlets.get(&inlet).cloned().unwrap_or_default();
        gaps.retain(|_, gap| gap.reason.code() != UNSCANNED);
        let reason =
            Notice::from("this folder is still being checked for new and changed files").coded(UNSCANNED);
        gaps.entry(folder.display().to_string())
            .or_insert(Gap { is_under_way: true, ..file_gap(reason, None) });
        self.replace(inlet, gaps);
    }

    fn replace(&mut self, inlet: Inlet, mut gaps: Gaps) {
        let (mut before, mut changed) = (self.inlets.remove(&inlet).unwrap_or_default(), Vec::new());
        for (path, gap) in &mut gaps {
            let old = before.remove(path);
            // The owner's choice holds for the trouble that they were shown, and for no other.
            let left_out =
                old.as_ref().filter(|old| old.is_left_out && (old.mark.is_none() || old.mark == gap.mark));
            gap.is_left_out |= left_out.is_some_and(|old| old.reason == gap.reason && old.files >= gap.files);
            changed.extend((old.as_ref() != Some(gap)).then(|| path.clone()));
        }
        changed.extend(before.into_keys());
        self.version += changed.len() as u64;
        self.unsaved.extend(changed.into_iter().map(|path| (inlet.clone(), path)));
        if !gaps.is_empty() {
            self.inlets.insert(inlet, gaps);
        }
    }

    fn take_unsaved(&mut self) -> Vec<(Inlet, String, Option<Gap>)> {
        let rows = std::mem::take(&mut self.unsaved).into_iter().map(|(inlet, path)| {
            let gap = self.inlets.get(&inlet).and_then(|gaps| gaps.get(&path)).cloned();
            (inlet, path, gap)
        });
        rows.collect()
    }
}

#[cfg(test)]
mod tests {
    use safelight_engine::settings::list::WORKING_FOLDER;
    use safelight_proto::id::LibraryId;
    use safelight_proto::vocabulary::Site;
    use safelight_store::Identity;

    use super::*;

    #[tokio::test]
    async fn the_gaps_that_an_earlier_version_kept_for_the_working_folder_go_to_its_path() {
        let home = tempfile::tempdir().expect("a folder");
        let path = home.path().join("node.redb");
        let identity = Identity {
            secret: [1; 32],
            library: LibraryId([2; 32]),
            reading_key: None,
            name: "studio".into(),
            site: Site::new("studio").expect("a name"),
            hints: Vec::new(),
        };
        Store::create(&path, &identity, &[], &[]).expect("made");
        let store = Arc::new(Store::open(&path).expect("opens"));
        store.set(WORKING_FOLDER, "/work").expect("set");
        let (photo, gap) = ("/work/1.jpg".to_owned(), file_gap("it cannot be read", None));
        store.change_gaps(&[(Inlet::Working, photo.clone(), Some(gap))]).expect("written");

        let backlog = Backlog::open(Some(Arc::clone(&store))).await.expect("opens");
        backlog.report(Vec::new()).await;
        let rows = store.gaps().expect("read").into_iter().map(|(inlet, path, _)| (inlet, path));
        let inlet = Inlet::of_folder(Path::new("/work"));
        assert_eq!(Vec::from_iter(rows), [(inlet.clone(), "/work".into()), (inlet, photo)]);
        let document = backlog.document(None);
        assert_eq!((document.files, document.under_way), (2, 1), "the folder counts until it is scanned");
    }
}
