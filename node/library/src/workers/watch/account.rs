//! Accounts for every file of a folder: in the library, left out by a rule, waiting, or a gap in the backlog.

use std::collections::{BTreeSet, HashMap};
use std::sync::atomic::Ordering;

use safelight_common::units::quoted;
use safelight_common::{Failure, Notice, Step, notice, timing, wall_millis};
use safelight_folders::disk::Found;
use safelight_folders::scan::Scan;
use safelight_folders::tree::{Edits, Path, ancestors, files, package, parent};
use safelight_proto::journal::Presence;
use safelight_store::db::backlog::Gap;

use super::catalogs::{is_paused, open_note};
use super::gathering::ONLY_HERE;
use super::other_drives;
use super::remarks::reminder;
use super::watcher::Watcher;
use crate::backlog::{Gaps, UNSCANNED, file_gap};
use crate::checkout::absence::Away;
use crate::checkout::drive::Drive;
use crate::checkout::folder::Folder;
use crate::folders::alarm::Alarm;
use crate::tally::Fate;
use crate::walk::{VANISHED, why_unreadable};
use crate::watches::{FormerDrive, WatchSettings, WatchState};

const DELETED: &str = "it still lies here, but it was deleted from the library. Take the delete back, add it to a shoot again, or remove it here";
const STALE_LOCK: &str = "this catalog has been locked for more than 12 hours. Close Lightroom; if that is not running, delete the .lock file beside the catalog";
const EMPTY: &str =
    "it is empty. If it is stored only in a cloud, download it. Otherwise replace or delete it";
const RESTLESS: &str = "it keeps changing. It is taken in once the program that writes it has finished";
const HELD: &str = "many files here may be damaged, so these are not taken in until you decide";
const IN_PACKAGE: &str =
    "it is recorded together with the rest of its catalog, once that can be read and has stopped changing";
/// The code of the gap that stands for all files in the queue.
const QUEUED: &str = "queued";
/// The code of the gap of a folder that cannot be scanned.
const STUCK: &str = "folder-stuck";
/// The code of the gap of a drive that is away, and may have files that the library lacks.
const UNPLUGGED: &str = "folder-unplugged";
/// The code of the gap of a drive that is away and has no id.
const UNIDENTIFIED: &str = "folder-unidentified";
const HAS_NO_ID: &str = "its drive is not here, and Safelight cannot recognise that drive under another name. Plug it in, or watch the folder where it is now";
const LEFT_EARLY: &str = "its drive was unplugged before the latest changes were backed up. Plug it in again";
const LEFT_ON_NAMESAKE: &str = "its drive was unplugged before the latest changes were backed up, and another drive has taken its name. Plug the first in again";
const WAS_EXCLUDED: &str = "its drive may have files that you no longer leave out. Plug it in";
const STILL_AWAY: &str = "its drive was unplugged before the latest changes were backed up, and the one that is here now may be another. Plug the first in again, and answer the question about missing files";
/// A catalog that has been locked for longer than a working day was left open, or its program has crashed.
const STALE_MS: u64 = 12 * 3600 * 1000;

impl Watcher {
    fn shoot(&self) -> Option<&str> {
        self.watched
            .as_ref()
            .filter(|watched| !watched.shoot_per_folder)
            .map(|watched| watched.shoot.as_str())
    }

    fn queue(&self, files: u64) -> Gap {
        Gap {
            files,
            is_under_way: true,
            ..file_gap(
                notice!("new files in this folder are still being taken in").coded(QUEUED),
                self.shoot(),
            )
        }
    }

    fn why_rotten(&self) -> Notice {
        let path = quoted(&self.folder.path);
        notice!(
            "original-damaged",
            "it is blank, or has changed although its date has not. Its drive may be failing. Your backup has the earlier file: `{}`. If you or one of your programs changed it: `{}`",
            Step::RefillFolder { path: path.clone() },
            Step::AcceptInFolder { path }
        )
    }

    /// `done` are the changes of the scan that are recorded by now.
    pub async fn report(&self, drive: &Drive, scan: &Scan, done: &BTreeSet<Path>, mut course: WatchState) {
        let (library, shown) = (&self.folder.library, |path: &[u8]| drive.at(path).display().to_string());
        let shoots: HashMap<_, _> = files(&scan.recorded)
            .filter(|(_, file)| !file.is_guest)
            .map(|(path, file)| (parent(path), file.shoot.as_str()))
            .collect();
        let gap = |path: &[u8], why: Notice| {
            file_gap(
                why,
                self.shoot().or_else(|| ancestors(path).find_map(|folder| shoots.get(folder).copied())),
            )
        };
        let mut gaps: Gaps = troubles(scan).map(|(path, why)| (shown(path), gap(path, why))).collect();
        for count in self.counts.values() {
            course.tally.count(Fate::Known, count.known);
            count.left_out.iter().for_each(|(rule, files)| course.tally.count(Fate::LeftOut(rule), *files));
        }
        course.tally.count(Fate::Known, done.iter().filter(|path| scan.stat(path).is_some()).count() as u64);
        course.missing =
            files(&scan.recorded).filter(|(_, file)| file.presence == Presence::Missing).count() as u64;

        // What was a gap before stays one until it is in.
        let (mut before, held) =
            (library.backlog.gaps(&self.folder.inlet()), self.folder.shared.held.lock().clone());
        for point in unmounted(scan).map(|path| shown(path)) {
            let left_early = before.remove(&point).filter(|gap| gap.reason.code() == UNPLUGGED);
            gaps.extend(left_early.map(|gap| (point, gap)));
        }
        let own = self.folder.path.display().to_string();
        let was_late = [&shown(b""), &own]
            .into_iter()
            .filter_map(|top| before.get(top))
            .any(|gap| [QUEUED, UNPLUGGED, STUCK, UNSCANNED, UNIDENTIFIED].contains(&gap.reason.code()));
        let may_be_another = course.missing > 0 || scan.gone().next().is_some();
        let away = before.get(&own).filter(|gap| may_be_another && gap.reason.code() == UNPLUGGED);
        let away =
            away.map(|gap| (own, Gap { reason: Notice::from(STILL_AWAY).coded(UNPLUGGED), ..gap.clone() }));
        let (mut queued, mut open_catalog) = (0, None);
        for (path, pending) in self.settling.0.iter().filter(|(path, _)| !held.contains(*path)) {
            let Some(stat) = scan.stat(path) else { continue };
            let lock = package(path).and_then(|own| scan.locks.get(own));
            // A date far ahead must not keep a lock fresh for ever.
            let is_stale = lock.is_some_and(|ns| (*ns as u64 / 1_000_000).abs_diff(wall_millis()) > STALE_MS);
            if !is_stale && (lock.is_some() || stat.has_log) {
                open_catalog
                    .get_or_insert_with(|| open_note(&drive.at(path), lock.is_some(), scan.record(path)));
            }
            let is_overdue =
                self.now_ms() - pending.first_seen_ms >= timing().file_overdue.as_millis() as u64;
            let under_way = |why: &str| Gap { is_under_way: true, ..gap(path, why.to_owned().into()) };
            let own = if let Some(why) = self.failed.get(path) {
                Some(Gap { mark: Some(pending.mark), ..gap(path, why.clone()) })
            } else if pending
                .reading
                .as_ref()
                .is_some_and(|read| read.is_blank && stat.bytes == 0 && !read.is_stored)
            {
                Some(Gap { mark: Some(pending.mark), ..gap(path, EMPTY.into()) })
            } else if is_stale {
                Some(gap(path, STALE_LOCK.into()))
            } else if lock.is_some() || is_paused(stat, scan.record(path)) {
                course.tally.count(Fate::Waiting, 1);
                continue;
            } else if self.gathered.of(path).is_some() {
                continue;
            } else if is_overdue && pending.reading.is_some() && package(path).is_some() {
                Some(under_way(IN_PACKAGE))
            } else if is_overdue && pending.last_changed_ms > pending.first_seen_ms {
                Some(under_way(RESTLESS))
            } else {
                before.remove(&shown(path)).filter(|gap| gap.reason.code() != ONLY_HERE)
            };
            match own {
                Some(gap) => _ = gaps.insert(shown(path), gap),
                None if is_overdue || was_late => queued += 1,
                None => course.tally.count(Fate::Waiting, 1),
            }
        }
        for path in self.gathered.saves().iter().map(|save| save.source.name_bytes()) {
            gaps.insert(
                shown(path),
                Gap { is_under_way: self.unsent.is_none(), ..gap(path, self.why_only_here()) },
            );
        }
        gaps.extend((queued > 0).then(|| (shown(b""), self.queue(queued))));
        gaps.extend(away);
        if Alarm::of(self.folder.store(), &self.folder.path).is_none() {
            gaps.extend(held.iter().map(|path| (shown(path), gap(path, self.why_rotten()))));
        } else if !held.is_empty() {
            gaps.insert(
                shown(b""),
                Gap { files: held.len() as u64 + queued, ..file_gap(HELD, self.shoot()) },
            );
        }
        course.notes.extend(open_catalog);
        let displaced = other_drives::report_displaced(&self.folder).await;
        course.notes.extend(self.remarks(drive, scan, displaced).await);
        // Pending files are written down before they are shown, and struck off only after their gaps are written.
        let waiting = course.tally.waiting;
        if waiting > 0 {
            self.keep_pending(waiting).await;
        }
        library.watches.note(self.subject.clone(), course);
        library.backlog.report(vec![(self.folder.inlet(), gaps)]).await;
        if waiting == 0 {
            self.keep_pending(0).await;
        }
    }

    /// Persists whether files wait. They are no gap yet, but become one if their drive leaves, also while Safelight is off.
    async fn keep_pending(&self, files: u64) {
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
    pub async fn report_inner_drives(&self, drive: &Drive, scan: &Scan) -> Result<(), Failure> {
        let backlog = &self.folder.library.backlog;
        for point in unmounted(scan) {
            let mut gaps = backlog.gaps(&self.folder.inlet());
            let top = drive.at(point);
            // After a restart only the store and the gaps know.
            let was_pending = self.folder.with(Folder::state).await?.pending_mounts.contains(point);
            let counted = gaps.iter().filter(|(path, gap)| {
                !gap.is_left_out
                    && gap.reason.code() != ONLY_HERE
                    && std::path::Path::new(path).starts_with(&top)
            });
            let files = self.pending_below(point).max(counted.count()).max(was_pending.into()) as u64;
            if files > 0 {
                ask_for_drive(&mut gaps, &top.display().to_string(), LEFT_EARLY, files, self.shoot());
                backlog.report(vec![(self.folder.inlet(), gaps)]).await;
            }
        }
        Ok(())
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
            ask_for_drive(&mut gaps, &path, LEFT_EARLY, files, self.shoot());
        }
        news.push((self.folder.inlet(), gaps));
        backlog.report(news).await;
    }

    /// Files become overdue also while a slow or hanging drive is read. Never returns.
    pub async fn report_delay<T>(&self, drive: &Drive) -> T {
        tokio::time::sleep(timing().file_overdue - timing().file_settled).await;
        let (library, inlet) = (&self.folder.library, self.folder.inlet());
        let (mut course, mut gaps) = (library.watches.course(&self.subject), library.backlog.gaps(&inlet));
        let files = std::mem::take(&mut course.tally.waiting);
        if files > 0 {
            course.tally.found -= files;
            gaps.entry(drive.top.display().to_string()).or_insert(self.queue(0)).files += files;
            library.backlog.report(vec![(inlet, gaps)]).await;
            library.watches.note(self.subject.clone(), WatchState { taken: 0, ..course });
        }
        std::future::pending().await
    }

    /// The folder cannot be scanned. On a drive that is unplugged, it is as safe as it was last seen.
    pub async fn report_trouble(&self, why: Notice) {
        let found = self.folder.with(|folder| Ok((folder.away()?, folder.state()?.pending_files))).await;
        let Ok((Some(Away { seen_ms, is_identified }), pending_files)) = found else {
            return self.report_stuck(why).await;
        };
        other_drives::report_displaced(&self.folder).await;
        let (library, inlet, path) =
            (&self.folder.library, self.folder.inlet(), self.folder.path.display().to_string());
        let (last, mut gaps) = (library.watches.course(&self.subject), library.backlog.gaps(&inlet));
        gaps.retain(|_, gap| ![STUCK, UNSCANNED, UNIDENTIFIED].contains(&gap.reason.code()));
        let queued = gaps.extract_if(.., |_, gap| gap.reason.code() == QUEUED);
        let files = pending_files.max(last.tally.waiting + queued.map(|(_, gap)| gap.files).sum::<u64>());
        gaps.values_mut().for_each(|gap| gap.is_under_way = false);
        self.hints.take();
        let was_widened = self.folder.shared.was_widened.swap(false, Ordering::Relaxed);
        // A scan of another drive with its name would clear the gaps of single files.
        let has_gaps = gaps.values().any(|gap| !gap.is_left_out && gap.reason.code() != ONLY_HERE);
        let why = (self.hints.take_writes() || files > 0 || has_gaps).then_some(LEFT_EARLY);
        if let Some(why) = why.or(was_widened.then_some(WAS_EXCLUDED)) {
            ask_for_drive(&mut gaps, &path, why, files.max(1), self.shoot());
        }
        if !is_identified {
            let reason = Notice::from(HAS_NO_ID).coded(UNIDENTIFIED);
            gaps.entry(path.clone()).or_insert(file_gap(reason, self.shoot()));
        }
        library.backlog.report(vec![(inlet, gaps)]).await;
        // The gap stands for them now, and the owner can leave it out.
        self.folder.shared.needs_whole_scan.store(false, Ordering::Relaxed);
        self.keep_pending(0).await;
        let course = WatchState {
            unplugged_since_ms: Some(seen_ms),
            missing: last.missing,
            notes: Vec::from_iter(reminder(&path, seen_ms)),
            ..WatchState::default()
        };
        library.watches.note(self.subject.clone(), course);
    }

    /// What was missing before still is.
    pub async fn report_stuck(&self, why: Notice) {
        let (library, inlet) = (&self.folder.library, self.folder.inlet());
        let (mut gaps, reason) = (
            library.backlog.gaps(&inlet),
            notice!("nothing new in this folder is backed up: {}", why).coded(STUCK),
        );
        gaps.retain(|_, gap| gap.reason.code() != UNSCANNED);
        gaps.entry(self.folder.path.display().to_string())
            .and_modify(|gap| gap.is_under_way = false)
            .or_insert(file_gap(reason, self.shoot()));
        library.watches.note(
            self.subject.clone(),
            WatchState { problem: Some(why), taken: 0, ..library.watches.course(&self.subject) },
        );
        library.backlog.report(vec![(inlet, gaps)]).await;
    }
}

impl Folder {
    /// The folder was just added. It is a gap at once, so that no verdict comes before its first scan.
    pub fn expect_scan(&self) {
        self.library.backlog.add_unscanned(&self.path);
        self.shared.rescan();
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
fn unmounted(scan: &Scan) -> impl Iterator<Item = &Path> {
    scan.closed.iter().filter(|(_, why)| why.is_none()).map(|(path, _)| path)
}

/// The paths that no round can take in, and why.
fn troubles(scan: &Scan) -> impl Iterator<Item = (&Path, Notice)> {
    // What was moved or removed during the scan has not failed.
    let closed = scan
        .closed
        .iter()
        .filter_map(|(path, why)| Some((path, why_unreadable(why.as_ref()?))))
        .filter(|(_, why)| why.code() != VANISHED);
    let closed = closed.map(|(path, why)| (path, notice!("this whole folder cannot be read. {}", why)));
    let unreadable = scan.found.iter().filter_map(|(path, found)| {
        if let Found::Unreadable(why) = found { Some((path, why_unreadable(why))) } else { None }
    });
    closed.chain(unreadable).chain(scan.deleted.iter().map(|path| (path, DELETED.into())))
}
