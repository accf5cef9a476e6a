//! One folder of this computer: working, watched or imported. Its methods block.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use parking_lot::MutexGuard;
use safelight_common::clutter::INCOMING;
use safelight_common::{Failure, random, wall_millis};
use safelight_engine::settings::working_folder;
use safelight_folders::exclude::Exclusions;
use safelight_folders::lineage::Author;
use safelight_folders::names::NameRules;
use safelight_folders::scan::{Keep, Scan, Scope, scan};
use safelight_folders::tree::{Edits, parent};
use safelight_folders::wanted::on_another_drive;
use safelight_folders::whereabouts::{DriveId, Identity, Sameness};
use safelight_platform::device::{has_windows_names, keeps_change_times};
use safelight_platform::fs::access::is_closed_for_privacy;
use safelight_platform::path::real;
use safelight_proto::id::HistoryId;
use safelight_store::Store;
use safelight_store::db::backlog::Inlet;
use safelight_store::db::folders::{FolderId, FolderState, Place};

use super::drive::Drive;
use super::error::WorkingError;
use super::origins::{Bequest, is_plain_copy, released_tree};
use super::place;
use crate::context::Library;
use crate::walk::why_unreadable;
use crate::watches::{FormerDrive, Shared, WatchSettings, WatchTarget};

/// When a folder was last seen is written down once an hour.
pub(crate) const SEEN_MS: u64 = 3600 * 1000;

/// See [`Scope::large_folder`]. No folder of a card has more files.
const LARGE_FOLDER: usize = 10_000;

/// Folders in a folder; `None` for all.
pub type Within = Option<BTreeSet<Vec<u8>>>;

/// A folder's records, whether it is there or not.
#[derive(Clone)]
pub struct Folder {
    pub library: Arc<Library>,
    /// As it was added.
    pub path: PathBuf,
    pub id: FolderId,
    pub shared: Arc<Shared>,
    /// Changes through this handle wait for the end of a restore: see [`super::deferral`].
    pub(super) defers_snapshot: bool,
}

/// A folder that is there.
#[derive(Clone)]
pub struct Mounted {
    pub folder: Folder,
    pub drive: Drive,
    pub exclusions: Exclusions,
    pub place: Place,
}

impl Folder {
    /// Never blocks.
    pub fn at(library: &Arc<Library>, path: &Path) -> Self {
        let id = FolderId::of(path);
        let shared = library.watches.shared(id);
        Self { library: Arc::clone(library), path: path.to_owned(), id, shared, defers_snapshot: false }
    }

    /// Never blocks.
    pub fn working(library: &Arc<Library>) -> Result<Self, WorkingError> {
        Ok(Self::at(library, &working_folder(&library.engine.store).ok_or(WorkingError::NoWorkingFolder)?))
    }

    /// The working folder and the watched ones. Never blocks.
    pub fn all(library: &Arc<Library>) -> Vec<Self> {
        WatchSettings::protected(&library.engine.store).iter().map(|path| Self::at(library, path)).collect()
    }

    /// Never blocks.
    pub fn target(&self) -> WatchTarget {
        if self.is_working() { WatchTarget::Working } else { WatchTarget::Folder(self.path.clone()) }
    }

    pub fn inlet(&self) -> Inlet {
        Inlet::of_folder(&self.path)
    }

    /// Does blocking work with it.
    pub async fn with<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Self) -> Result<T, Failure> + Send + 'static,
    ) -> Result<T, Failure> {
        let folder = self.clone();
        safelight_common::blocking(move || work(&folder)).await
    }

    pub fn store(&self) -> &Store {
        &self.library.engine.store
    }

    pub fn is_working(&self) -> bool {
        working_folder(self.store()).is_some_and(|working| working == self.path)
    }

    /// Whether each job in the folder is a shoot. Otherwise all its files go to one shoot.
    pub fn has_jobs(&self) -> bool {
        let watched = WatchSettings::of(self.store()).folders;
        self.is_working()
            || !watched.iter().any(|one| one.path.as_path() == self.path && !one.shoot_per_folder)
    }

    fn unless_working(&self) -> Option<&Path> {
        (!self.is_working()).then_some(&self.path)
    }

    /// Held from a scan to the records that follow from it, so that no scan sees a checkout half done.
    pub fn lock(&self) -> MutexGuard<'_, ()> {
        self.shared.lock.lock()
    }

    /// Adds the folder if it is new.
    pub fn state(&self) -> Result<FolderState, Failure> {
        let _alone = self.shared.adding.lock();
        loop {
            if let Some(state) = self.store().folder(self.id)? {
                return Ok(state);
            }
            let tree =
                released_tree(self.store(), self.library.engine.me, &self.path, self.unless_working())?;
            self.store().add_folder(&self.path, &tree, self.unless_working())?;
            self.library.watches.recorded.raise();
        }
    }

    /// Whether damaged files wait for an answer. Never blocks.
    pub fn holds_damage(&self) -> bool {
        !self.shared.held.lock().is_empty()
    }

    /// The paths of those files. Never blocks.
    pub fn suspects(&self) -> BTreeSet<Vec<u8>> {
        self.shared.held.lock().clone()
    }

    /// Changes tree and state, durably. A moment follows.
    pub fn change(&self, edits: &Edits, change: impl Fn(&mut FolderState)) -> Result<(), Failure> {
        self.recounting(edits, || Ok(self.store().change_folder(self.id, edits, change)?))?;
        self.shared.revision.fetch_add(1, Ordering::Relaxed);
        self.shared.urgent_changes.fetch_add((!self.defers_snapshot).into(), Ordering::Relaxed);
        self.shared.touched.lock().extend(edits.keys().map(|path| parent(path).to_vec()));
        self.shared.wake.notify_one();
        self.library.watches.recorded.raise();
        Ok(())
    }

    pub fn record(&self, edits: &Edits) -> Result<(), Failure> {
        if edits.is_empty() { Ok(()) } else { self.change(edits, |_| ()) }
    }

    /// Finds the folder. If another stands in for it, what that lacks is missing. A folder that a person has just named, or that
    /// Safelight only reads, may be a stranger.
    pub fn mount(&self, is_named: bool) -> Result<Mounted, Failure> {
        let _alone = self.lock();
        let state = self.state()?;
        // A folder that a Mac keeps closed would pass for one that is not there.
        if let Some(refusal) = self.path.read_dir().err().filter(is_closed_for_privacy) {
            return Err(Failure::new(why_unreadable(&refusal)));
        }
        // Other tasks read the flag without the lock, so it keeps its value until the result is known.
        self.locate(state, is_named).inspect_err(|_| self.shared.is_here.store(false, Ordering::Relaxed))
    }

    fn locate(&self, state: FolderState, is_named: bool) -> Result<Mounted, Failure> {
        let FolderState { place: last, pending_files, is_outdated, .. } = state;
        let pending_files = pending_files.max(is_outdated.into());
        let was_here = self.is_here();
        let find = || match &last {
            Some(last) if was_here && last.top.as_path() == real(&self.path) && place::is_at(last) => {
                Ok(Some((last.top.as_path().to_owned(), Identity::Same)))
            }
            _ => self.probes().map(|probes| place::find(&self.path, last.as_ref(), &probes, was_here)),
        };
        let (top, identity) = find()?.ok_or_else(|| self.gone())?;
        if !is_named
            && (identity == Identity::Absent || (identity == Identity::Stranger && self.is_working()))
        {
            return Err(self.gone());
        }
        let is_recent = |last: &Place| {
            // While its drive was away, another computer may have put a backup on it.
            was_here
                && last.top.as_path() == top
                && last.drive_id.is_some()
                && last.born_ns == place::born_ns(&top)
                && last.seen_ms.abs_diff(wall_millis()) < SEEN_MS
                && place::is_at(last)
                // A disk without a serial number gets another identity when it is plugged in again.
                && last.device.as_ref() == Some(&place::device_of(&top))
        };
        let place = match last.clone().filter(is_recent) {
            Some(place) => place,
            None => {
                let mut place = place::describe(&top);
                self.shared.seen_before_ms.store(last.as_ref().unwrap_or(&place).seen_ms, Ordering::Relaxed);
                place.volumes = place::volumes_beside(&place, self.library.engine.home.mount());
                // A drive that fails to report its id once keeps it.
                let known = last.as_ref().and_then(|last| last.drive_id.clone()).filter(DriveId::is_known);
                if identity == Identity::Same && !place.drive_id.as_ref().is_some_and(DriveId::is_known) {
                    place.drive_id = known.or(place.drive_id);
                }
                // If the drive has left since it was judged, that describes its empty mount point.
                if find()? != Some((top.clone(), identity)) {
                    return Err(self.gone());
                }
                place
            }
        };
        // The folder may have changed unseen, so it counts as pending until the watcher has scanned all of it.
        let has_returned = !was_here || is_named || identity != Identity::Same;
        let is_doubtful = has_returned || last.as_ref().is_some_and(|last| last.born_ns != place.born_ns);
        let is_swapped = identity != Identity::Same
            && !is_named
            && last.as_ref().is_some_and(|last| place::compare_places(last, &place) != Sameness::Same);
        let is_on_same_drive =
            last.as_ref().is_some_and(|last| place::compare_places(last, &place) == Sameness::Same);
        self.shared.was_replaced.fetch_or(identity != Identity::Same && is_on_same_drive, Ordering::Relaxed);
        let mounted = self.mounted(place);
        let note_place = |state: &mut FolderState| {
            let before = state.place.replace(mounted.place.clone());
            if identity != Identity::Same {
                state.displaced = before.filter(|_| !is_named);
                state.same_on_share.clear();
            }
            state.pending_files = state.pending_files.max(has_returned.into());
            state.is_deleted = false;
        };
        *self.shared.moved_to.lock() = Some(top).filter(|top| *top != real(&self.path));
        self.shared.needs_whole_scan.fetch_or(is_doubtful, Ordering::Relaxed);
        if let Some(place) = last.clone().filter(|_| is_swapped) {
            self.shared.former_drive.lock().get_or_insert(FormerDrive { place, pending_files });
        }
        if identity != Identity::Same {
            self.change(&on_another_drive(&mounted.scan(&None, Keep::Undecided)?), note_place)?;
        } else if (has_returned || last.as_ref() != Some(&mounted.place))
            && !self.library.engine.home.is_full()
        {
            self.store().change_folder(self.id, &Edits::new(), note_place)?;
        }
        // The set-up records where each folder is on its drive.
        if last.is_none_or(|last| {
            (last.drive, last.drive_id) != (mounted.place.drive.clone(), mounted.place.drive_id.clone())
        }) {
            self.store().settings_changed().raise();
        }
        for heir in [Some(self.path.as_path()), self.unless_working()] {
            let bequest =
                Bequest::of(self.store(), heir).filter(|_| !is_plain_copy(self.store(), &self.path));
            let Some(Bequest { history, moment, .. }) = bequest else { continue };
            self.inherit(HistoryId(history), moment, |state| state.follows = Some((history, moment)))?;
            Bequest::keep(self.store(), heir, None)?;
        }
        self.shared.is_here.store(true, Ordering::Relaxed);
        if has_returned {
            // SFTP has no time of change, and Samba reports the time of modification in its place.
            let hides_edits =
                mounted.place.is_share || !keeps_change_times(&mounted.drive.top).unwrap_or(false);
            if self.shared.hides_edits.swap(hides_edits, Ordering::Relaxed) != hides_edits {
                self.library.watches.recorded.raise();
            }
        }
        self.shared.is_gone.store(false, Ordering::Relaxed);
        Ok(mounted)
    }

    /// The same without the lock, if nothing has changed since it was last found.
    pub fn as_last_found(&self) -> Result<Mounted, Failure> {
        let is_known = self.shared.is_here.load(Ordering::Relaxed)
            && (Bequest::of(self.store(), self.unless_working()).is_none()
                || is_plain_copy(self.store(), &self.path));
        self.state()?
            .place
            .filter(|place| is_known && place::is_at(place))
            .map_or_else(|| self.mount(false), |place| Ok(self.mounted(place)))
    }

    fn mounted(&self, place: Place) -> Mounted {
        let working = working_folder(self.store())
            .filter(|_| !self.is_working())
            .map(|working| last_top(self.store(), &working));
        let exclusions =
            Exclusions::new(&WatchSettings::of(self.store()).patterns_of(&self.path)).unwrap_or_default();
        Mounted {
            folder: self.clone(),
            drive: Drive { top: place.top.as_path().to_owned(), working, joins_logs: true },
            exclusions,
            place,
        }
    }

    /// The path that people see it under: its own, unless its drive has another name. Never blocks.
    pub fn now_at(&self) -> PathBuf {
        self.library.watches.now_at(&self.path)
    }

    /// See [`last_top`].
    pub(crate) fn last_top(&self) -> PathBuf {
        last_top(self.store(), &self.path)
    }
}

impl Mounted {
    pub fn scan(&self, within: &Within, keep: Keep<'_>) -> Result<Scan, Failure> {
        let lacking = self.folder.shared.lacking.lock().clone();
        let scope = Scope {
            folders: within.as_ref(),
            keep,
            large_folder: LARGE_FOLDER,
            exclusions: &self.exclusions,
            lost: &lacking.lost,
            deleted: &lacking.deleted,
            now_ms: wall_millis(),
        };
        let store = self.folder.store();
        let scan =
            scan(&self.drive, |path, wanted| store.some_recorded_in(self.folder.id, path, wanted), &scope)?;
        // A drive that left during the scan has looked emptied.
        self.still_there().map(|()| scan)
    }

    pub fn still_there(&self) -> Result<(), Failure> {
        if place::is_at(&self.place) { Ok(()) } else { Err(self.folder.gone()) }
    }

    pub fn is_share(&self) -> bool {
        self.place.is_share
    }

    pub fn name_rules(&self) -> NameRules {
        let are_windows = has_windows_names(&self.drive.top).unwrap_or(false);
        NameRules { are_windows, folds: are_windows || self.drive.top.join(INCOMING.to_uppercase()).exists() }
    }
}

/// The author of one decision.
pub fn author() -> Result<Author, Failure> {
    static RUN: std::sync::OnceLock<u64> = std::sync::OnceLock::new();
    let nonce = u64::from_le_bytes(random()?);
    Ok(Author { run: *RUN.get_or_init(|| nonce | 1), nonce })
}

/// Where the folder that was added as `path` was last found, without links. One folder's watcher must not resolve another's path:
/// that may be on a share which hangs. Blocks.
fn last_top(store: &Store, path: &Path) -> PathBuf {
    let place = store.folder(FolderId::of(path)).ok().flatten().and_then(|state| state.place);
    place.map_or_else(|| real(path), |place| place.top.as_path().to_owned())
}
