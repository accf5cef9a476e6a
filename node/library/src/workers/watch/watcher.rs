//! One folder, scanned again and again. An edit that the system tells of costs a look at the folders that lead to it.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Notice, blocking, timing};
use safelight_folders::scan::{Count, Scan};
use safelight_folders::settling::Settling;
use safelight_folders::snapshot::Snapshot;
use safelight_folders::tree::{Edits, Path};
use safelight_folders::whereabouts::rolled_back;
use safelight_platform::device::mounted;
use safelight_platform::memory::release_free_memory;
use safelight_platform::path::portable;
use safelight_platform::watch::{ChangeHints, Changed};

use super::catalogs::is_paused;
use super::gathered::Gathered;
use super::losses::LossCheck;
use super::round::Round;
use super::{misplaced, moved_jobs, other_drives};
use crate::checkout::drive::{Drive, as_path};
use crate::checkout::folder::{Folder, Within};
use crate::checkout::origins::own_history;
use crate::folders::alarm::Alarm;
use crate::listing::as_of::AsOf;
use crate::watches::{WatchState, WatchTarget, WatchedFolder};

/// Between two looks when the system tells of no change: so many times as long as a look takes.
const RESCAN_FACTOR: u32 = 100;
/// And this long for each file, without a limit: a look takes up to 16 µs for one.
const RESCAN_PER_FILE: Duration = Duration::from_millis(2);
/// The same where the system tells of every change, so that a look is only a precaution.
const RESCAN_PER_HEARD_FILE: Duration = Duration::from_millis(10);
/// After a change: so many times as long as the last look took.
const REST_FACTOR: u32 = 5;
/// No pause is longer. Those after failures double up to it, and a first look that takes longer is told of.
const LONGEST: Duration = Duration::from_secs(600);
/// A later look hangs when it takes this, and `RESCAN_FACTOR` times as long as the one before.
const HANGS: Duration = Duration::from_secs(30);

/// When to try again what has failed, and when to look at everything.
struct Pace {
    again: Option<Instant>,
    backoff: Duration,
    rescan: Instant,
    /// A look that takes longer hangs.
    patience: Duration,
    /// Of the last whole look.
    files: u32,
    hears_all: bool,
    is_first_look: bool,
    last_whole_scan: Duration,
}

impl Pace {
    fn new() -> Self {
        Self {
            again: None,
            backoff: timing().folder_rescan,
            rescan: Instant::now(),
            patience: LONGEST,
            files: 0,
            hears_all: false,
            is_first_look: true,
            last_whole_scan: Duration::MAX,
        }
    }

    /// The cost that pauses are based on: that of this scan or of the last whole one, whichever is less. Otherwise a drive that hung
    /// once would not be scanned for minutes afterwards.
    fn usual_cost(&mut self, cost: Duration, is_whole: bool) -> Duration {
        let usual = cost.min(self.last_whole_scan);
        if is_whole {
            self.last_whole_scan = cost;
        }
        usual
    }

    /// Notes a round, with the cost of its look if that was at everything.
    fn note(&mut self, has_failures: bool, whole_look: Option<Duration>) {
        if !has_failures {
            (self.again, self.backoff) = (None, timing().folder_rescan);
        } else if self.again.is_none() {
            (self.again, self.backoff) = (Some(Instant::now() + self.backoff), LONGEST.min(2 * self.backoff));
        }
        if let Some(cost) = whole_look {
            let pause = (cost * RESCAN_FACTOR)
                .clamp(timing().folder_rescan, LONGEST)
                .max(RESCAN_PER_FILE * self.files);
            let rest = match (std::mem::take(&mut self.is_first_look), self.hears_all) {
                // Nothing listened yet during the first look.
                (true, true) => timing().folder_rescan.max(RESCAN_PER_FILE * self.files),
                (false, true) => pause.max(RESCAN_PER_HEARD_FILE * self.files),
                (_, false) => pause,
            };
            (self.rescan, self.patience) = (Instant::now() + rest, pause.max(HANGS));
        }
    }
}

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
    pace: Pace,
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
        let mut changed = Changed::NOWHERE;
        tokio::select! {
            () = tokio::time::sleep_until(next.into()) => {}
            () = shared.wake.notified() => {}
            more = watcher.hints.changed() => changed = more,
            () = mounts_changed(mounts), if !watcher.folder.is_here() => {}
            _ = hurry.changed() => watcher.gathered.force(Instant::now()),
        }
        tokio::time::sleep((cost * REST_FACTOR).clamp(timing().folder_pause, LONGEST)).await;
        changed.add(watcher.hints.take());
        match (&mut watcher.within, changed) {
            (Some(within), Changed::In(folders)) => {
                within.extend(folders.iter().map(|path| portable(path).into_owned()))
            }
            (within, _) => *within = None,
        }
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
        let (drive, mut scan, hears_all) =
            self.report_if_stuck(self.pace.patience, self.mount_and_scan()).await?;
        let cost = self.pace.usual_cost(begun.elapsed(), hears_all.is_some());
        self.hints.take_writes();
        if let Some(hears_all) = hears_all {
            self.pace.hears_all = hears_all;
            self.folder.shared.is_polled.store(!hears_all, Ordering::Relaxed);
            self.counts.clear();
            self.folder.shared.was_widened.store(false, Ordering::Relaxed);
        }
        self.counts.extend(std::mem::take(&mut scan.counts));
        self.within = Some(scan.open.clone());
        self.record_inner_drives(&drive).await?;
        self.report_inner_drives(&drive, &scan, hears_all.is_some()).await?;
        self.report_departures(&drive, &scan).await?;
        self.settling.observe(&scan, self.now_ms(), timing().file_settled.as_millis() as u64);
        let (mut due, scan) = (self.settling.due(&scan), Arc::new(scan));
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
            moved_jobs::note_leaving(&self.folder, &scan, next);
            self.note_damage(next).await?;
        }
        self.report(&drive, &scan, &next.map(|next| next.done).unwrap_or_default(), course).await;
        self.end_departures(&drive, &scan).await;
        self.pace.files = self.totals().0 as u32;
        self.pace.note(!self.failed.is_empty(), hears_all.map(|_| cost));
        if cost > timing().folder_pause {
            blocking(move || {
                drop(scan);
                release_free_memory()
            })
            .await;
        }
        Ok(if has_read || (is_first && is_unsettled) { Duration::ZERO } else { cost })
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

    /// If the scan covered everything, this also returns whether the system reports every change from now on.
    async fn mount_and_scan(&self) -> Result<(Drive, Scan, Option<bool>), Failure> {
        super::renamed::report(&self.folder).await;
        let mounted = self.folder.with(|folder| folder.mount(false)).await?;
        if self.folder.shared.was_replaced.load(Ordering::Relaxed) {
            super::renamed::report(&self.folder).await;
        }
        let has_returned = self.folder.shared.needs_whole_scan.swap(false, Ordering::Relaxed);
        if has_returned {
            self.report_return().await;
        }
        other_drives::forget_within(&self.folder, &mounted.place).await;
        let mut within = self.within.clone().filter(|_| !has_returned);
        let hints = Arc::clone(&self.hints);
        let known: BTreeSet<Path> = self.settling.0.keys().cloned().collect();
        let scanning = self.folder.with(move |folder| {
            let _alone = folder.lock();
            let touched = std::mem::take(&mut *folder.shared.touched.lock());
            within.iter_mut().for_each(|within| within.extend(touched.iter().cloned()));
            let mut scan = mounted.scan(&within, false)?;
            // A file that is gone may have moved to a folder that the system does not tell of.
            if scan.gone().any(|(path, _)| !known.contains(path)) && within.take().is_some() {
                scan = mounted.scan(&None, false)?;
            }
            let outdated = if has_returned { rolled_back(&scan, mounted.is_share()) } else { Edits::new() };
            if !outdated.is_empty() {
                folder.record(&outdated)?;
                scan = mounted.scan(&None, false)?;
            }
            let folders = scan.counts.iter().filter(|(_, count)| count.exists).map(|(path, _)| as_path(path));
            let is_local = !mounted.is_share() && scan.counts.values().all(|count| count.mounts.is_empty());
            let hears_all = within.is_none().then(|| hints.listen(&mounted.drive.top, folders) && is_local);
            Ok((mounted.drive, scan, hears_all))
        });
        scanning.await.inspect_err(|_| {
            self.folder.shared.needs_whole_scan.fetch_or(has_returned, Ordering::Relaxed);
        })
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_scan_that_hung_lengthens_no_pause_and_two_slow_ones_do() {
        let quick = Duration::from_millis(20);
        let slow = Duration::from_secs(90);
        let mut pace = Pace::new();
        let costs = [quick, slow, quick, slow, slow].map(|cost| pace.usual_cost(cost, true));
        assert_eq!(costs, [quick, quick, quick, quick, slow]);
    }
}
