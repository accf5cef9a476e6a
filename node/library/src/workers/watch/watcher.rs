//! One folder, scanned again and again. A change that the system reports costs a scan of the folders that it concerns.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Notice, blocking, timing};
use safelight_folders::scan::{Count, Scan};
use safelight_folders::settling::{Pending, Settling};
use safelight_folders::snapshot::Snapshot;
use safelight_folders::tree::{Edits, Path, is_frame, package};
use safelight_platform::device::mounted;
use safelight_platform::memory::release_free_memory;
use safelight_platform::watch::{ChangeHints, Changed};

use super::catalogs::is_paused;
use super::gathered::Gathered;
use super::losses::LossCheck;
use super::pace::{LONGEST, Pace};
use super::round::Round;
use super::scanning::Scanned;
use super::{misplaced, moved_jobs};
use crate::checkout::drive::Drive;
use crate::checkout::folder::{Folder, Within};
use crate::checkout::origins::own_history;
use crate::folders::alarm::Alarm;
use crate::listing::as_of::AsOf;
use crate::watches::{WatchState, WatchTarget, WatchedFolder};

/// The pause after a change is so many times as long as the last scan took.
const REST_FACTOR: u32 = 5;

pub struct Watcher {
    pub folder: Folder,
    /// `None` for the working folder.
    pub watched: Option<WatchedFolder>,
    pub subject: WatchTarget,
    pub settling: Settling,
    /// Why files were not taken in.
    pub failed: BTreeMap<Path, Notice>,
    /// By folder, as of its last scan.
    pub counts: BTreeMap<Path, Count>,
    pub gathered: Gathered,
    /// Why the gathered edits were not taken in.
    pub unsent: Option<Notice>,
    /// Some changes will be ready soon.
    pub waits: bool,
    /// What the next scan has to cover.
    pub within: Within,
    pub hints: Arc<ChangeHints>,
    losses: LossCheck,
    pub pace: Pace,
    began: Instant,
}

/// Takes in what happens in a folder that is `watched`, or else in the working folder.
pub async fn keep(folder: Folder, subject: WatchTarget, watched: Option<WatchedFolder>) {
    let (settling, failed, counts, unsent, waits, within, hints, losses) = Default::default();
    folder.library.backlog.add_unscanned(&folder.path);
    let gathered = Gathered::open(&folder.library, &folder.path).await;
    let (mut hurry, shared) = (folder.library.watches.hurry.subscribe(), Arc::clone(&folder.shared));
    let mut watcher = Watcher {
        folder,
        watched,
        subject,
        settling,
        failed,
        counts,
        gathered,
        unsent,
        waits,
        within,
        hints,
        losses,
        pace: Pace::new(),
        began: Instant::now(),
    };
    let mut answered = 0;
    loop {
        // Listed before the round, so that a drive which comes during it is not missed.
        let mounts = if watcher.folder.is_here() { None } else { Some(blocking(mounted).await) };
        let asked = shared.asked.load(Ordering::Relaxed);
        if std::mem::replace(&mut answered, asked) != asked {
            watcher.within = None;
            watcher.losses.end_pause();
        }
        let cost = match watcher.round().await {
            Ok(cost) => cost,
            Err(failure) => {
                watcher.send_gathered_now().await;
                watcher.report_if_stuck(watcher.pace.patience, watcher.report_trouble(failure.message)).await;
                (watcher.within, watcher.waits, watcher.pace.rescan) =
                    (None, false, Instant::now() + timing().folder_rescan);
                Duration::ZERO
            }
        };
        let listing_began = Instant::now();
        misplaced::report(&watcher.folder).await;
        let cost = cost + listing_began.elapsed();
        if !watcher.waits {
            shared.caught_up.send_replace(asked);
        }
        let settled = watcher.waits.then(|| Instant::now() + timing().file_settled - timing().folder_pause);
        let next = [settled, watcher.gathered_due(), watcher.pace.again]
            .into_iter()
            .flatten()
            .fold(watcher.pace.rescan, Instant::min);
        let mut changed = Changed::default();
        tokio::select! {
            () = tokio::time::sleep_until(next.into()) => {}
            () = shared.wake.notified() => {}
            more = watcher.hints.changed() => changed = more,
            () = mounts_changed(mounts), if !watcher.folder.is_here() => {}
            _ = hurry.changed() => watcher.gathered.force(Instant::now()),
        }
        tokio::time::sleep((cost * REST_FACTOR).clamp(timing().folder_pause, LONGEST)).await;
        changed.add(watcher.hints.take());
        watcher.widen(&changed);
    }
}

/// Waits until the mounted drives differ from `before`. Nothing reports that a drive is back, and work on it may begin at once.
async fn mounts_changed(before: Option<Vec<PathBuf>>) {
    while before == Some(blocking(mounted).await) {
        tokio::time::sleep(timing().folder_pause).await;
    }
}

impl Watcher {
    pub fn now_ms(&self) -> u64 {
        self.began.elapsed().as_millis() as u64
    }

    /// Returns what its scan has cost, unless files only wait for their turn.
    async fn round(&mut self) -> Result<Duration, Failure> {
        self.send_if_due().await;
        if self.pace.again.take_if(|again| *again <= Instant::now()).is_some() {
            self.settling.try_again();
        }
        if self.losses.run(&self.folder).await? || self.pace.rescan <= Instant::now() {
            self.within = None;
        }
        let begun = Instant::now();
        let Scanned { drive, mut scan, is_whole, hears_all, gone } =
            self.report_if_stuck(self.pace.patience, self.mount_and_scan()).await?;
        let cost = self.pace.usual_cost(begun.elapsed(), is_whole);
        self.hints.take_writes();
        self.pace.hears_all = hears_all;
        self.folder.shared.is_polled.store(!hears_all, Ordering::Relaxed);
        if is_whole {
            self.counts.clear();
            self.folder.shared.was_widened.store(false, Ordering::Relaxed);
        }
        for folder in &gone {
            self.counts.remove(folder);
        }
        self.counts.extend(std::mem::take(&mut scan.counts));
        self.within = Some(scan.open.clone());
        self.record_inner_drives(&drive).await?;
        self.report_inner_drives(&drive, &scan, is_whole).await?;
        self.report_departures(&drive, &scan).await?;
        self.settling.observe(&scan, self.now_ms(), timing().file_settled.as_millis() as u64);
        if is_whole {
            self.resume_round(&scan).await?;
        }
        self.note_pending_photos();
        let mut due = self.settling.due(&scan);
        let scan = Arc::new(scan);
        due.retain(|path| !is_paused(&scan, path));
        let due = self.gather(&drive, &scan, due).await;
        let has_read = !due.is_empty();
        if has_read {
            self.report(&drive, &scan, &BTreeSet::new(), WatchState::default()).await;
        }
        let (settling, is_first) = (std::mem::take(&mut self.settling), self.totals().0 == 0);
        let mut round = self.begin(&drive, Arc::clone(&scan), settling);
        let next = tokio::select! {
            next = round.take(due) => next?,
            never = self.report_delay(&drive) => never,
        };
        let Round { settling, failed, course, .. } = round;
        self.settling = settling;
        self.failed.extend(failed);
        self.failed.retain(|path, _| self.settling.0.get(path).is_some_and(|pending| pending.has_failed));
        // What was adopted may be deleted, and what was lost may be back.
        if has_read && (is_first || *self.folder.shared.lacking.lock() != Arc::default()) {
            self.losses = LossCheck::default();
        }
        let is_unsettled = self.settling.0.values().any(|pending| !pending.is_settled);
        self.waits = is_unsettled || next.as_ref().is_none_or(|next| !next.edits.is_empty() || has_read);
        if let Some(next) = &next {
            if next.edits.values().flatten().any(|item| item.file().is_some()) {
                self.forget_progress().await;
            }
            moved_jobs::note_leaving(&self.folder, &scan, next);
            self.note_damage(next).await?;
        }
        self.note_pending_photos();
        self.report(&drive, &scan, &next.map(|next| next.done).unwrap_or_default(), course).await;
        self.end_departures(&drive, &scan).await;
        self.pace.files = self.totals().0 as u32;
        self.pace.note(!self.failed.is_empty(), is_whole.then_some(cost));
        if cost > timing().folder_pause {
            blocking(move || {
                drop(scan);
                release_free_memory()
            })
            .await;
        }
        Ok(if has_read || (is_first && is_unsettled) { Duration::ZERO } else { cost })
    }

    /// Photos that are held, have failed or never stop changing do not count, since nobody can wait for those.
    fn note_pending_photos(&self) {
        let overdue_before_ms = self.now_ms().saturating_sub(timing().file_overdue.as_millis() as u64);
        let held = self.folder.shared.held.lock();
        let is_pending = |(path, one): (&Path, &Pending)| {
            let is_due = one.reading.is_none() && !one.has_failed && !held.contains(path);
            let is_restless = !one.is_settled && one.first_seen_ms < overdue_before_ms;
            is_due && !is_restless && is_frame(path) && package(path).is_none()
        };
        self.folder
            .shared
            .has_pending_photos
            .store(self.settling.0.iter().any(is_pending), Ordering::Relaxed);
    }

    fn totals(&self) -> (usize, usize) {
        self.counts
            .values()
            .fold((0, 0), |(files, frames), count| (files + count.files, frames + count.frames))
    }

    pub fn begin<'a>(&'a self, drive: &'a Drive, scan: Arc<Scan>, settling: Settling) -> Round<'a> {
        let (folder, watched) = (&self.folder, self.watched.as_ref());
        Round {
            folder,
            drive,
            watched,
            scan,
            settling,
            copies: HashMap::new(),
            totals: self.totals(),
            failed: BTreeMap::new(),
            course: WatchState::default(),
        }
    }

    /// Raises or ends the folder's alarm.
    async fn note_damage(&self, next: &Snapshot) -> Result<(), Failure> {
        let (folder, engine) = (&self.folder, &self.folder.library.engine);
        folder.shared.held.lock().clone_from(&next.held);
        let is_trusted = folder.shared.is_trusted.load(Ordering::Relaxed);
        if is_trusted && !self.waits && next.held.is_empty() {
            folder.shared.is_trusted.store(false, Ordering::Relaxed);
        }
        match (next.alarm.filter(|_| !is_trusted), Alarm::of(&engine.store, &folder.path)) {
            (Some((photos, since_ms)), None) => {
                let last_good_ms = folder.with(move |folder| {
                    let history = own_history(folder.store(), folder.library.engine.me, &folder.path)?;
                    let pin_ms = history
                        .and_then(|history| history.at(since_ms.saturating_sub(1)))
                        .map(|mark| mark.time_ms);
                    folder
                        .change(&Edits::new(), |state| state.pin_ms = pin_ms)
                        .map(|()| pin_ms.unwrap_or(since_ms.saturating_sub(1)))
                });
                let alarm = Alarm {
                    folder: folder.path.display().to_string(),
                    is_working: self.watched.is_none(),
                    photos: photos as u64,
                    last_good: AsOf(last_good_ms.await?),
                    is_accepted: false,
                };
                Alarm::change(engine, |all| all.push(alarm)).await
            }
            (_, Some(alarm)) if alarm.is_working != self.watched.is_none() => {
                Alarm::change(engine, move |all| {
                    all.iter_mut()
                        .filter(|one| **one == alarm)
                        .for_each(|one| one.is_working = !alarm.is_working)
                })
                .await
            }
            (None, Some(_)) if !self.waits => Alarm::end(engine, &folder.path).await,
            _ => Ok(()),
        }
    }
}
