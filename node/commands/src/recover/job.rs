//! Bringing a whole library back is one job. It is written down before it begins, so the node goes on with it after a restart.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::progress::{Estimate, line};
use safelight_common::units::{about, bytes, counted, plain};
use safelight_common::{
    DEFAULT_TIMEOUT, Failure, Notice, Report, Reporter, Reports, Step, blocking, notice, wall_millis,
};
use safelight_engine::Engine;
use safelight_library::checkout::origins::note_plain_copy;
use safelight_library::folders::everything::{RestoreEverything, restore_everything};
use safelight_library::restore::document::RestoreDoc;
use safelight_library::restore::{Restore, restore_files};
use safelight_library::shoots::{ShootView, list_shoots};
use safelight_library::store::with_store;
use safelight_platform::device::Space;
use safelight_platform::path::existing;
use serde::{Deserialize, Serialize};

use super::remainder;
use crate::action::Action;
use crate::app::App;
use crate::takeover::survey::{ASSUMED_BYTES_PER_SECOND, download_bytes};
use crate::takeover::{Takeover, TakeoverDoc};

const KEY: &str = "recovery-job";
const RESULT: &str = "recovery-result";
const TOLD_FOR_MS: u64 = 30 * 86_400_000;
/// A node writes down who answers every ten minutes, so after a kill their last answers seem older than they are.
const UNSAVED_ANSWERS_MS: u64 = 15 * 60_000;
/// A job whose folder is not there is dropped when it is this old.
const AWAITED_FOR_MS: u64 = 90 * 86_400_000;
const LOOK: Duration = Duration::from_secs(1);
pub(crate) const LOOKING: &str = "checking which files are already there";
pub(crate) const WAITS_FOR_FOLDER: &str = "waiting for that folder. Plug in its drive";

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) enum Request {
    /// From `recover --to`, which ends with a takeover.
    Shoots {
        restore: Box<Restore>,
        stolen: bool,
    },
    Everything(RestoreEverything),
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Job {
    request: Request,
    begun_ms: u64,
    /// The size of the target's disk, which tells it from an empty mount point.
    disk_bytes: Option<u64>,
}

impl Request {
    fn folder(&self) -> PathBuf {
        match self {
            Self::Shoots { restore, .. } => restore.to.as_path().to_owned(),
            Self::Everything(everything) => everything.to.as_path().to_owned(),
        }
    }

    /// Says what it takes, and does it. The job is over when this returns, unless the node is stopping.
    pub(crate) async fn begin(
        self,
        engine: &Arc<Engine>,
        reporter: &Reporter,
    ) -> Result<RestoreDoc, Failure> {
        let folder = self.folder();
        let disk = blocking(move || Space::of(existing(&folder)).ok()).await;
        if let Some(earlier) = Job::of(engine).filter(|earlier| earlier.request.folder() == self.folder())
            && earlier.disk_bytes != disk.map(|disk| disk.total)
            && !earlier.has_its_folder().await
        {
            let away = notice!(
                "the drive that had {} is not there; your photos are not harmed",
                earlier.shown_folder()
            );
            return Err(Failure::new(away).next("plug it in and try again, or choose another folder"));
        }
        announce(engine, disk, reporter).await?;
        if matches!(self, Self::Shoots { .. }) {
            let copy = self.folder();
            if let Err(failure) = with_store(engine, move |store| note_plain_copy(store, &copy)).await {
                tracing::warn!(%failure, "the folder of the plain copy is not written down");
            }
            reporter.notice(notice!(
                "This makes a plain copy, one folder for each shoot. Edits in that copy are not backed up. Your \
                 own folders and catalogs are restored separately: the recovery plan does that. To restore only \
                 a working folder, choose an empty folder with `{}`, and fill it with `{}`.",
                Step::WorkingFolder,
                Step::RestoreWorking
            ));
        }
        let job =
            Job { request: self.clone(), begun_ms: wall_millis(), disk_bytes: disk.map(|disk| disk.total) };
        keep(engine, Some(job.clone()), None).await;
        let done = self.run(engine, reporter).await;
        if !reporter.node_stop.is_cancelled() {
            let incomplete = done.as_ref().ok().filter(|done| !done.files_failed.is_empty());
            keep(engine, None, incomplete.map(|done| job.result(Ok(done)))).await;
        }
        done
    }

    async fn run(self, engine: &Arc<Engine>, reporter: &Reporter) -> Result<RestoreDoc, Failure> {
        match self {
            Self::Shoots { restore, .. } => restore_files(engine, *restore, reporter).await,
            Self::Everything(everything) => {
                Ok(restore_everything(engine, everything, reporter).await?.document)
            }
        }
    }
}

/// Photos come back even where the data folder is full.
async fn keep(engine: &Engine, job: Option<Job>, result: Option<Notice>) {
    let result = result.map(|result| (wall_millis(), result.to_stored(), result));
    let kept = with_store(engine, move |store| {
        store.keep_document(RESULT, &result).and(store.keep_document(KEY, &job))
    });
    if let Err(failure) = kept.await {
        tracing::warn!(%failure, "the state of the recovery is not written down");
    }
}

/// All files have come back in another way, so an incomplete recovery is no longer told.
pub(crate) async fn forget_result(engine: &Engine) {
    if engine.store.setting(RESULT).is_some() {
        keep(engine, Job::of(engine), None).await;
    }
}

async fn announce(engine: &Arc<Engine>, disk: Option<Space>, reporter: &Reporter) -> Result<(), Failure> {
    let size: u64 = list_shoots(engine).await?.iter().map(ShootView::bytes).sum();
    let download = engine.core.ask(download_bytes).await?;
    let time = about(Duration::from_secs(download / ASSUMED_BYTES_PER_SECOND));
    let cost = match download {
        0 => "Nothing has to be downloaded from other places".into(),
        _ => format!("Up to {} have to be downloaded, which takes {time} at 100 Mbit/s", bytes(download)),
    };
    let free = disk.map(|disk| format!(", and that disk has {} free", bytes(disk.free))).unwrap_or_default();
    reporter.notice(format!("Your photos take up to {}{free}. {cost}.", bytes(size)));
    if disk.is_some_and(|disk| disk.free < size) {
        reporter
            .notice("They may not all fit, unless some are there already. The newest are restored first.");
    }
    Ok(())
}

impl Job {
    fn of(engine: &Engine) -> Option<Self> {
        engine.store.document(KEY)
    }

    async fn has_its_folder(&self) -> bool {
        let (folder, disk_bytes) = (self.request.folder(), self.disk_bytes);
        let has_files = |folder: &Path| folder.read_dir().is_ok_and(|mut all| all.next().is_some());
        blocking(move || {
            has_files(&folder) || Space::of(&folder).is_ok_and(|disk| Some(disk.total) == disk_bytes)
        })
        .await
    }

    /// Restores while the folder is there and no other job has begun. Returns nothing if it has stopped for that.
    async fn attempt(&self, app: &App) -> Option<Result<RestoreDoc, Failure>> {
        let ((reporter, reports), mut estimate) = (unattended(self.begun_ms), Estimate::default());
        let mut restoring = Box::pin(self.request.clone().run(&app.engine, &reporter));
        while Self::of(&app.engine).as_ref() == Some(self) && self.has_its_folder().await {
            if let Ok(done) = tokio::time::timeout(LOOK, &mut restoring).await {
                return self.has_its_folder().await.then_some(done);
            }
            if let Some(Report::Progress(progress)) = reports.take().pop() {
                self.show(app, &line(&progress, estimate.time_left(&progress)));
            }
        }
        None
    }

    fn shown_folder(&self) -> String {
        plain(&self.request.folder().display().to_string())
    }

    fn show(&self, app: &App, state: &str) {
        app.recovery.lock().show(&self.request.folder(), state, None);
    }

    fn result(&self, done: Result<&RestoreDoc, &Failure>) -> Notice {
        let why = match done {
            Ok(done) if done.files_failed.is_empty() => {
                let files = counted(done.files, "file is", "files are");
                return notice!(
                    "recovery-done",
                    "The recovery has finished: {} back in {}",
                    public(&files),
                    self.shown_folder()
                );
            }
            Ok(done) => notice!(
                "{} not come back",
                public(&counted(done.files_failed.len() as u64, "file did", "files did"))
            ),
            Err(failure) => failure.message.clone(),
        };
        notice!(
            "recovery-incomplete",
            "The recovery into {} is not complete: {}. To see what is missing and try again: {}",
            self.shown_folder(),
            why,
            Step::RestoreAll
        )
    }
}

/// The reporter of a job that goes on by itself.
pub(crate) fn unattended(begun_ms: u64) -> (Reporter, Reports) {
    let (reporter, reports) = Reporter::new(DEFAULT_TIMEOUT);
    (reporter.outlasting_outages(begun_ms.saturating_sub(UNSAVED_ANSWERS_MS)), reports)
}

/// Returns the task that goes on with a job which was interrupted.
pub(crate) fn resume(app: &Arc<App>) -> Option<impl Future<Output = ()> + use<>> {
    let (job, app) = (Job::of(&app.engine)?, Arc::clone(app));
    job.show(&app, LOOKING);
    Some(async move {
        while Job::of(&app.engine).as_ref() == Some(&job) {
            if let Some(done) = job.attempt(&app).await {
                if let Request::Shoots { stolen, .. } = job.request {
                    take_over(&app, stolen).await;
                }
                keep(&app.engine, None, Some(job.result(done.as_ref()))).await;
                break;
            } else if wall_millis().abs_diff(job.begun_ms) > AWAITED_FOR_MS {
                keep(&app.engine, None, Some(job.result(Err(&Failure::new("that folder is not there")))))
                    .await;
                break;
            }
            job.show(&app, WAITS_FOR_FOLDER);
            tokio::time::sleep(5 * LOOK).await;
        }
        app.recovery.lock().end(&job.request.folder(), None);
    })
}

/// If this fails, `status` goes on asking for a takeover.
async fn take_over(app: &Arc<App>, stolen: bool) {
    let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
    if TakeoverDoc::last(&app.engine.store).is_none()
        && let Err(failure) = (Takeover { stolen, ..Takeover::default() }).perform(app, &reporter).await
        && failure.code != "no-set-up"
    {
        return tracing::warn!(%failure, "the old studio's set-up was not taken over");
    }
    remainder::finish(&app.engine).await;
}

/// For `status`: how a job that went on by itself stands or has ended, and what is left to do.
pub(crate) fn warnings(app: &App) -> Vec<Notice> {
    let (going_on, steps) = {
        let state = app.recovery.lock();
        (state.of_folders(), state.steps.clone())
    };
    if !going_on.is_empty() {
        return [going_on, steps].concat();
    }
    let result: Option<(u64, serde_json::Value, Notice)> = app.engine.store.document(RESULT);
    let recent = result.filter(|(at_ms, ..)| wall_millis().abs_diff(*at_ms) < TOLD_FOR_MS).map(
        |(_, types, mut text)| {
            text.restore(&types);
            text
        },
    );
    recent.into_iter().chain(remainder::warning(&app.engine.store)).chain(steps).collect()
}
