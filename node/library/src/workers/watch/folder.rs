//! One folder, looked through again and again. While neither it nor the library changes, that costs no more than the look. An edit
//! that the system tells of costs a look at the folder that it lies in.

mod gathering;
mod watcher;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Notice, blocking, timing};
use safelight_engine::settings::working_folder;
use safelight_platform::fs::access::is_closed_for_privacy;
use safelight_platform::path::{canonical, portable, real};
use safelight_platform::watch::{ChangeHints, Changed};

use self::watcher::Watcher;
use crate::context::Library;
use crate::folders::look::{Look, Scope, Within, look};
use crate::walk::why_unreadable;
use crate::watches::{WatchTarget, WatchedFolder};
use crate::working::{WorkingError, staging};

/// Between two looks when the system tells of no change: so many times as long as a look takes.
const RESCAN_FACTOR: u32 = 100;
/// And this long for each file, without a limit: a look takes some 10 µs for one.
const RESCAN_PER_FILE: Duration = Duration::from_millis(2);
/// The same when it does.
const REST_FACTOR: u32 = 5;
/// No pause is longer. Those after failures double up to it, and a first look that takes longer is told of.
const LONGEST: Duration = Duration::from_secs(600);
/// A later look hangs when it takes this, and `RESCAN_FACTOR` times as long as the one before.
const HANGS: Duration = Duration::from_secs(30);

/// What the working folder or a watched one was like when all was done.
#[derive(PartialEq)]
struct Done {
    marks: BTreeMap<Vec<u8>, u64>,
    /// Files may have been put there and removed again between two looks.
    fillings: u64,
}

/// When to try again what has failed, and when to look at everything.
struct Pace {
    again: Option<Instant>,
    backoff: Duration,
    rescan: Instant,
    /// A look that takes longer hangs.
    patience: Duration,
    /// Of the last whole look.
    files: u32,
}

impl Pace {
    fn new() -> Self {
        Self {
            again: None,
            backoff: timing().folder_rescan,
            rescan: Instant::now(),
            patience: LONGEST,
            files: 0,
        }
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
            (self.rescan, self.patience) = (Instant::now() + pause, pause.max(HANGS));
        }
    }
}

/// Takes in what appears in a folder that is `watched`, or else in the working folder.
pub async fn keep(
    library: &Arc<Library>,
    subject: WatchTarget,
    folder: &Path,
    watched: Option<&WatchedFolder>,
) {
    let mut watcher = Watcher::new(library, subject, folder, watched).await;
    let hints = Arc::new(ChangeHints::default());
    let scope = Scope::with_folders_of(&watcher.records(None).await.unwrap_or_default());
    let (mut done, mut changed): (Option<Done>, _) = (None, Changed::Anywhere);
    let (mut pace, mut hurry) = (Pace::new(), library.watches.hurry.subscribe());
    // Where the folder has changed while edits were gathered: its next moment has to show that.
    let mut unrecorded = Changed::NOWHERE;
    while let Ok(check) = watcher.due_check().await {
        let has_sent = watcher.send_if_due().await;
        if has_sent {
            changed.add(std::mem::replace(&mut unrecorded, Changed::NOWHERE));
        }
        if pace.again.take_if(|again| *again <= Instant::now()).is_some() {
            done = None;
            watcher.settling.try_again();
        }
        let (fillings, begun) = (watcher.fillings().await, Instant::now());
        let is_known = done.as_ref().is_some_and(|done| done.fillings == fillings) && check.is_none();
        let within = folders_of(&changed).filter(|_| is_known && begun < pace.rescan);
        let is_whole = within.is_none();
        let look = look_patiently(&watcher, &hints, (scope.clone(), within), pace.patience).await;
        let cost = begun.elapsed();
        match look {
            Ok(look) if !is_whole => match watcher.round_within(&look).await {
                Ok(true) => done.iter_mut().for_each(|done| done.marks.extend(look.marks.clone())),
                Ok(false) if watcher.settling.waits() => {}
                Ok(false) => done = None,
                Err(()) => {
                    (done, changed) = (None, Changed::Anywhere);
                    continue;
                }
            },
            Ok(mut look) => {
                pace.files = look.files.len() as u32;
                let now = Done { marks: std::mem::take(&mut look.marks), fillings };
                let is_quiet = !has_sent && check.is_none() && cost < pace.patience;
                let is_same = is_quiet && done.as_ref() == Some(&now) && watcher.is_done();
                done = (is_same || watcher.round(&look, check).await).then_some(now);
                if !is_same {
                    changed = Changed::Anywhere;
                }
            }
            Err(why) => {
                done = None;
                watcher.report_trouble(why).await;
            }
        }
        pace.note(watcher.settling.has_failures(), is_whole.then_some(cost));
        let (waits, due) = (watcher.settling.waits(), watcher.gathered_due());
        if due.is_some() {
            unrecorded.add(changed.clone());
        }
        if !waits {
            changed = Changed::NOWHERE;
        }
        let next =
            if waits { Instant::now() + timing().file_settled - timing().folder_pause } else { pace.rescan };
        changed
            .add(pause(&mut watcher, &hints, &mut hurry, due.map_or(next, |due| due.min(next)), cost).await);
    }
}

/// Waits until it is time for the `next` look, something changes or somebody is in a hurry. Gives where things have changed.
async fn pause(
    watcher: &mut Watcher<'_>,
    hints: &ChangeHints,
    hurry: &mut tokio::sync::watch::Receiver<()>,
    next: Instant,
    cost: Duration,
) -> Changed {
    let mut changed = Changed::NOWHERE;
    tokio::select! {
        () = tokio::time::sleep_until(next.into()) => {}
        more = hints.changed() => changed.add(more),
        _ = hurry.changed() => watcher.gathered.force(Instant::now()),
    }
    let rest = if watcher.settling.has_queue() { timing().folder_pause } else { cost * REST_FACTOR };
    tokio::time::sleep(rest.clamp(timing().folder_pause, LONGEST)).await;
    changed.add(hints.take());
    changed
}

fn folders_of(changed: &Changed) -> Option<Within> {
    let Changed::In(folders) = changed else { return None };
    Some(folders.iter().map(|path| portable(path).into_owned()).collect())
}

async fn look_patiently(
    watcher: &Watcher<'_>,
    hints: &Arc<ChangeHints>,
    (mut scope, within): (Scope, Option<Within>),
    patience: Duration,
) -> Result<Look, Notice> {
    let (folder, hints, is_working) =
        (watcher.folder.to_owned(), Arc::clone(hints), watcher.watched.is_none());
    let working = working_folder(&watcher.library.engine.store).filter(|_| !is_working);
    let mut looking = std::pin::pin!(blocking(move || {
        // A folder that a Mac keeps closed would pass for one that is not there.
        if let Some(refusal) = folder.read_dir().err().filter(is_closed_for_privacy) {
            return Err(why_unreadable(&refusal));
        }
        if is_working && !staging::is_marked(&folder) {
            return Err(
                Failure::from(WorkingError::FolderGone { path: folder.display().to_string() }).message
            );
        }
        let folder = canonical(&folder).ok().filter(|folder| folder.is_dir()).ok_or("it is not there")?;
        scope.working = working.as_deref().map(real);
        let look = look(&folder, &scope, within);
        if look.within.is_none() {
            hints.listen(&folder, look.folders.keys().map(PathBuf::as_path));
        }
        Ok(look)
    }));
    if let Ok(look) = tokio::time::timeout(patience, &mut looking).await {
        return look;
    }
    watcher.report_trouble("its drive does not answer".into()).await;
    looking.await
}
