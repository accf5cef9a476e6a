//! Accounts for a folder whose drive leaves or returns: work that was waiting becomes a gap, which asks for the drive.

use std::sync::atomic::Ordering;

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Failure, Notice, notice, wall_millis};
use safelight_folders::scan::Scan;
use safelight_folders::tree::{Edits, Path, ancestors, files, on_disk};
use safelight_store::db::backlog::{Gap, Inlet};
use safelight_store::db::folders::{FolderState, Place};

use super::account::{DELETED, QUEUED, STUCK};
use super::gathering::ONLY_HERE;
use super::other_drives;
use super::remarks::{reminder, unwatched_share};
use super::restored::WAS_RESTORED;
use super::shared_folders::{Coverage, DRIVE_LEFT_EARLY, SHARE_LEFT_EARLY, request_of};
use super::watcher::Watcher;
use crate::backlog::{Gaps, UNSCANNED, file_gap};
use crate::checkout::drive::{Drive, as_path};
use crate::checkout::folder::Folder;
use crate::context::Library;
use crate::watches::{FormerDrive, WatchSettings, WatchState};

/// The code of the gap of a drive that is away, and may have files that the library lacks.
pub const UNPLUGGED: &str = "folder-unplugged";
/// The code of the gap of a drive that is away and has no id.
pub const UNIDENTIFIED: &str = "folder-unidentified";
const HAS_NO_ID: &str = "its drive is not here, and Safelight cannot recognise that drive under another name. Plug it in, or watch the folder where it is now";
const LEFT_ON_NAMESAKE: &str = "its drive was unplugged before the latest changes were backed up, and another drive has taken its name. Plug the first in again";
const UNWATCHED: &str = "this folder is no longer watched, and some work in it was never backed up. Watch it again to back that up";
const WAS_EXCLUDED: &str = "its drive may have files that you no longer exclude. Plug it in";
pub const STILL_AWAY: &str = "its drive was unplugged before the latest changes were backed up, and the one that is here now may be another. Plug the first in again, and answer the question about missing files";

impl Watcher {
    /// Persists whether files wait. They are no gap yet, but become one if their drive leaves, also while Safelight is off.
    pub async fn keep_pending(&self, files: u64) {
        let all_mounts = self.counts.values().flat_map(|count| &count.mounts);
        let mounts =
            Vec::from_iter(all_mounts.filter(|point| files > 0 && self.pending_below(point) > 0).cloned());
        let written = self.folder.with(move |folder| {
            let before = folder.state()?;
            if (before.pending_files > 0) != (files > 0) || before.pending_mounts != mounts {
                folder.store().change_folder(folder.id, &Edits::new(), |state| {
                    let is_unscanned = folder.shared.needs_whole_scan.load(Ordering::Relaxed);
                    state.pending_files = files.max(is_unscanned.into());
                    state.pending_mounts.clone_from(&mounts);
                })?;
            }
            Ok(())
        });
        if let Err(failure) = written.await {
            tracing::debug!(%failure, "a folder's pending files are written with its next scan");
        }
    }

    fn pending_below(&self, folder: &[u8]) -> usize {
        self.settling.0.keys().filter(|path| ancestors(path).any(|above| above == folder)).count()
    }

    /// Asks for each drive that was mounted inside the folder and left with pending files. Call it before `settling` forgets them.
    pub async fn report_inner_drives(
        &self,
        drive: &Drive,
        scan: &Scan,
        is_whole: bool,
    ) -> Result<(), Failure> {
        let backlog = &self.folder.library.backlog;
        let state = self.folder.with(Folder::state).await?;
        for point in unmounted(scan) {
            let mut gaps = backlog.gaps(&self.folder.inlet());
            let top = drive.at(point);
            // After a restart only the store and the gaps know.
            let was_pending = state.pending_mounts.contains(point);
            let counted = gaps.iter().filter(|(path, gap)| {
                !gap.is_left_out
                    && gap.reason.code() != ONLY_HERE
                    && std::path::Path::new(path).starts_with(&top)
            });
            let files = self.pending_below(point).max(counted.count()).max(was_pending.into()) as u64;
            if files > 0 || state.is_outdated {
                let why = if files > 0 { DRIVE_LEFT_EARLY } else { WAS_RESTORED };
                ask_for_drive(&mut gaps, &top.display().to_string(), why, files.max(1), self.shoot());
                backlog.report(vec![(self.folder.inlet(), gaps)]).await;
            }
        }
        if state.is_outdated && is_whole {
            self.clear_outdated().await;
        }
        Ok(())
    }

    async fn clear_outdated(&self) {
        if let Err(failure) = self.folder.with(|folder| folder.set_outdated(false)).await {
            tracing::debug!(%failure, "a folder's state counts as outdated until its next scan");
        }
    }

    /// The folder is back, or another drive has its path. Nothing is known of it until the scan ends.
    pub async fn report_return(&self) {
        let former = self.folder.shared.former_drive.lock().take();
        if let Some(former) = former {
            self.report_former_drive(&former).await;
        }
        self.folder.library.backlog.add_unscanned(&self.folder.path);
    }

    /// Moves the folder's unstored work into the backlog of the drive that has left, where no scan of the new one clears it.
    async fn report_former_drive(&self, former: &FormerDrive) {
        let backlog = &self.folder.library.backlog;
        let mut gaps = backlog.gaps(&self.folder.inlet());
        let unstored = gaps.extract_if(.., |_, gap| {
            !gap.is_left_out && ![UNSCANNED, STUCK, UNIDENTIFIED, ONLY_HERE].contains(&gap.reason.code())
        });
        let counted: u64 = unstored.map(|(_, gap)| gap.files).sum();
        self.hints.take();
        let files = counted.max(former.pending_files).max(self.hints.take_writes().into());
        if files == 0 {
            return;
        }
        let path = self.folder.path.display().to_string();
        let mut news = Vec::new();
        if let Some(inlet) = other_drives::inlet(&former.place) {
            let mut left = Gaps::new();
            ask_for_drive(&mut left, &path, LEFT_ON_NAMESAKE, files, self.shoot());
            news.push((inlet, left));
        } else {
            ask_for_drive(&mut gaps, &path, DRIVE_LEFT_EARLY, files, self.shoot());
        }
        news.push((self.folder.inlet(), gaps));
        backlog.report(news).await;
    }

    /// The folder cannot be scanned. On a drive that is unplugged, it is as safe as it was last seen.
    pub async fn report_trouble(&self, why: Notice) {
        match self.folder.with(Folder::away).await {
            Ok(Some(away)) => {
                other_drives::report_displaced(&self.folder).await;
                let coverage = Coverage::of(&self.folder).await.unwrap_or_default();
                self.report_away(away.is_identified, &coverage, why).await;
            }
            Ok(None) if self.folder.with(Folder::lacks_its_share).await.unwrap_or(false) => {
                self.report_unreachable(why).await
            }
            _ => self.report_stuck(why).await,
        }
    }

    /// The folder's share is not mounted, or its drive hangs. Others can still write to a share, so that counts like an unplugged drive only
    /// if another studio has it mounted. Never touches the drive.
    pub async fn report_unreachable(&self, why: Notice) {
        match Coverage::of(&self.folder).await {
            Ok(coverage) if coverage.mounted_on.is_some() => self.report_away(true, &coverage, why).await,
            _ => self.report_stuck(why).await,
        }
    }

    async fn report_away(&self, is_identified: bool, coverage: &Coverage, why: Notice) {
        let Ok(state @ FolderState { place: Some(Place { seen_ms, is_share, .. }), .. }) =
            self.folder.with(Folder::state).await
        else {
            return self.report_stuck(why).await;
        };
        let library = &self.folder.library;
        let inlet = self.folder.inlet();
        let path = self.folder.path.display().to_string();
        let last = library.watches.course(&self.subject);
        let mut gaps = library.backlog.gaps(&inlet);
        gaps.retain(|_, gap| ![STUCK, UNSCANNED, UNIDENTIFIED].contains(&gap.reason.code()));
        let late = gaps.extract_if(.., |_, gap| {
            gap.reason.code() == QUEUED
                || gap.is_under_way && ![ONLY_HERE, UNPLUGGED].contains(&gap.reason.code())
        });
        let files = state.pending_files.max(last.tally.waiting + late.map(|(_, gap)| gap.files).sum::<u64>());
        gaps.values_mut().for_each(|gap| gap.is_under_way = false);
        // A studio that has the share mounted knows whether deleted files still lie there.
        let deleted =
            if coverage.mounted_on.is_some() { Ok(Gaps::new()) } else { self.deleted_files().await };
        if deleted.is_ok() {
            let reason = Notice::from(DELETED);
            gaps.retain(|_, gap| gap.reason != reason);
        }
        self.hints.take();
        let new_files = files.max(self.hints.take_writes().into());
        let left_early = if is_share { SHARE_LEFT_EARLY } else { DRIVE_LEFT_EARLY };
        self.account_for_unstored(&mut gaps, left_early, new_files, coverage).await;
        let was_widened = self.folder.shared.was_widened.swap(false, Ordering::Relaxed);
        if let Some(why) = state.is_outdated.then_some(WAS_RESTORED).or(was_widened.then_some(WAS_EXCLUDED)) {
            ask_for_drive(&mut gaps, &path, why, 1, self.shoot());
        }
        if let Some((studio, request)) = &coverage.orphaned {
            let why = notice!(
                "{} saw changes in this folder that were never backed up. If you still have its drive, plug it in",
                public(&plain(studio))
            );
            gaps.entry(path.clone())
                .or_insert(Gap { mark: Some(*request), ..file_gap(why.coded(UNPLUGGED), self.shoot()) });
        }
        if !is_identified {
            let reason = Notice::from(HAS_NO_ID).coded(UNIDENTIFIED);
            gaps.entry(path.clone()).or_insert(file_gap(reason, self.shoot()));
        }
        gaps.extend(deleted.unwrap_or_default());
        library.backlog.report(vec![(inlet, gaps)]).await;
        // The gap stands for them now, and the owner can leave it out.
        self.folder.shared.needs_whole_scan.store(false, Ordering::Relaxed);
        self.keep_pending(0).await;
        if state.is_outdated {
            self.clear_outdated().await;
        }
        let note = match &coverage.mounted_on {
            Some(_) if coverage.is_live || library.backlog.is_open(&self.folder.inlet()) => None,
            Some(studio) => Some(unwatched_share(&path, studio)),
            None => reminder(&path, seen_ms),
        };
        let course = WatchState {
            unplugged_since_ms: Some(seen_ms),
            missing: last.missing,
            notes: Vec::from_iter(note),
            ..WatchState::default()
        };
        library.watches.note(self.subject.clone(), course);
    }

    /// Raises, keeps or ends the gap that stands for the work which left with the folder. `new_files` have left since the last call.
    async fn account_for_unstored(
        &self,
        gaps: &mut Gaps,
        why: &'static str,
        new_files: u64,
        coverage: &Coverage,
    ) {
        let path = self.folder.path.display().to_string();
        let earlier = gaps.extract_if(.., |at, gap| *at == path && request_of(gap).is_some()).next();
        let earlier_files =
            earlier.iter().filter(|(_, gap)| !gap.is_left_out).map(|(_, gap)| gap.files).sum();
        let is_open = |gap: &Gap| !gap.is_left_out && gap.reason.code() != ONLY_HERE;
        // Such files are still pending, and may have failed only because the drive left while they were read.
        let is_failed_file = |gap: &Gap| gap.mark.is_some() && gap.reason.code() != UNPLUGGED;
        let is_answered =
            |gap: &Gap| request_of(gap).is_some_and(|request| coverage.completed.contains(&request));
        let is_stored = gaps.values().all(|gap| !is_open(gap) || is_failed_file(gap))
            && earlier.as_ref().is_some_and(|(_, gap)| is_answered(gap))
            && self.is_stored_elsewhere().await.unwrap_or(false);
        gaps.retain(|_, gap| !(is_stored && is_open(gap)));
        // A scan of another drive with its name would clear the gaps of single files.
        let has_gaps = gaps.values().any(is_open);
        // New work needs a new request: the earlier one may have been completed before it was saved.
        gaps.extend(earlier.filter(|_| !is_stored && new_files == 0));
        if new_files > 0 || has_gaps {
            ask_for_drive(gaps, &path, why, new_files.max(earlier_files).max(1), self.shoot());
        }
        if let Some(gap) = gaps.get_mut(&path).filter(|gap| request_of(gap).is_some()) {
            gap.is_under_way = coverage.is_live && !has_gaps && !is_answered(gap);
        }
    }

    /// The files that were last seen in the folder and are deleted from the library. A delete or an undelete changes them while the
    /// drive is away.
    async fn deleted_files(&self) -> Result<Gaps, Failure> {
        let lacking = self.folder.shared.lacking.lock().clone();
        if lacking.deleted.is_empty() {
            return Ok(Gaps::new());
        }
        let find = move |folder: &Folder| {
            let top = folder
                .state()?
                .place
                .map_or_else(|| folder.path.clone(), |place| place.top.as_path().to_owned());
            let deleted = folder.recorded(|_, item| {
                item.file().and_then(on_disk).is_some_and(|file| lacking.deleted.contains(&file.hash))
            })?;
            let shown = |path: &[u8]| top.join(as_path(path)).display().to_string();
            Ok(files(&deleted).map(|(path, _)| (shown(path), file_gap(DELETED, None))).collect())
        };
        self.folder.with(find).await
    }
}

impl Folder {
    /// Call this before the folder stops being watched. Stores what it can, and returns the gap that has to outlast the watcher.
    pub async fn last_work(&self) -> Result<Option<(Inlet, Gaps)>, Failure> {
        let Library { watches, backlog, .. } = &*self.library;
        let is_unscanned = backlog.gaps(&self.inlet()).values().any(|gap| gap.reason.code() == UNSCANNED);
        // A folder that was only just added may be a mistake, and a large one.
        if self.is_here() && !is_unscanned {
            self.shared.catch_up().await;
            watches.send_gathered().await;
        }
        let deleted = Notice::from(DELETED);
        let gaps = backlog.gaps(&self.inlet()).into_values();
        let unstored = gaps.filter(|gap| {
            !gap.is_left_out
                && gap.reason != deleted
                && ![STUCK, UNSCANNED, UNIDENTIFIED].contains(&gap.reason.code())
        });
        let files =
            unstored.map(|gap| gap.files).sum::<u64>().max(watches.course(&self.target()).tally.waiting);
        let Some(place) = self.with(Self::state).await?.place.filter(|_| files > 0 && !self.is_gone()) else {
            return Ok(None);
        };
        let gap = Gap { files, mark: Some(wall_millis()), ..file_gap(UNWATCHED, None) };
        let gaps = Gaps::from([(self.now_at().display().to_string(), gap)]);
        Ok(Some((other_drives::inlet_or_by_path(&place), gaps)))
    }

    /// Less is left out from now on. If its drive is away, that is a gap at once, so that it lasts through a kill.
    pub async fn expect_more(&self) -> Result<(), Failure> {
        self.shared.was_widened.store(true, Ordering::Relaxed);
        if self.shared.is_here.load(Ordering::Relaxed) || self.with(Self::away).await?.is_none() {
            return Ok(());
        }
        let mut gaps = self.library.backlog.gaps(&self.inlet());
        let watched = WatchSettings::of(self.store()).folders;
        let own = watched.iter().find(|one| one.path.as_path() == self.path && !one.shoot_per_folder);
        ask_for_drive(
            &mut gaps,
            &self.path.display().to_string(),
            WAS_EXCLUDED,
            1,
            own.map(|one| &*one.shoot),
        );
        self.library.backlog.report(vec![(self.inlet(), gaps)]).await;
        Ok(())
    }
}

fn ask_for_drive(gaps: &mut Gaps, path: &str, why: &'static str, files: u64, shoot: Option<&str>) {
    if gaps.get(path).is_none_or(|known| known.is_left_out || known.reason.code() == UNSCANNED) {
        // With a new mark, an earlier choice to leave it out does not hold.
        let mark = Some(wall_millis());
        gaps.insert(
            path.to_owned(),
            Gap { files, mark, ..file_gap(Notice::from(why).coded(UNPLUGGED), shoot) },
        );
    }
}

/// The mount points inside the folder at which nothing is mounted.
pub fn unmounted(scan: &Scan) -> impl Iterator<Item = &Path> {
    scan.closed.iter().filter(|(_, why)| why.is_none()).map(|(path, _)| path)
}
