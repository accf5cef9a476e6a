//! Filling a folder on a recovered computer can take weeks. It is written down first, so the node goes on with it after an outage or a restart.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::clutter::SET_ASIDE;
use safelight_common::notice::public;
use safelight_common::progress::{Estimate, line};
use safelight_common::units::sample;
use safelight_common::{
    DEFAULT_TIMEOUT, Failure, Notice, RawPath, Report, Reporter, Step, notice, wall_millis,
};
use safelight_core::shown::quoted;
use safelight_library::checkout::folder::Folder;
use safelight_library::checkout::{Checkout, Manner};
use safelight_library::folders::back::Refilled;
use safelight_library::folders::refill::count;
use safelight_library::moments;
use safelight_library::store::with_store;
use serde::{Deserialize, Serialize};

use super::{Scope, WorkingRestore};
use crate::app::App;
use crate::recover::is_recovered;
use crate::recover::job::{LOOKING, WAITS_FOR_FOLDER, unattended};
use crate::recovery_state::{self, FILLING_JOBS};
use crate::withdrawn::change_document;

const LOOK: Duration = Duration::from_secs(1);

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Job {
    folder: RawPath,
    request: WorkingRestore,
    begun_ms: u64,
    /// Set by a confirmed recovery plan. An earlier version stands in for a file that cannot be read.
    #[serde(default)]
    has_stand_ins: bool,
}

/// Does what is asked. If that is to put all missing files back after a recovery, the node goes on with what is left.
pub(super) async fn restore(
    app: &Arc<App>,
    folder: &Folder,
    request: &WorkingRestore,
    reporter: &Reporter,
) -> Result<Refilled, Failure> {
    let manner = if request.dry_run { Manner::Preview } else { Manner::Asked };
    let restoring = request.run(folder, manner, Scope::AllMissing, reporter);
    if request.dry_run || !request.only.is_empty() {
        return restoring.await;
    }
    if !is_recovered(&app.engine.store) {
        if !is_filling(app, &folder.path) {
            // The problem that stopped a takeover's restore is out of date now.
            app.recovery.lock().end(&folder.path, None);
        }
        return restoring.await;
    }
    call_off(app, folder).await;
    if request.as_of.is_some() || request.from.is_some() {
        return restoring.await;
    }
    let job = Job {
        folder: folder.path.clone().into(),
        request: request.clone(),
        begun_ms: wall_millis(),
        has_stand_ins: false,
    };
    let new = job.clone();
    change(app, |jobs| jobs.push(new)).await;
    let done = restoring.await;
    if done.is_ok() && !reporter.is_cancelled() && folder.with(count).await?.missing > 0 {
        reporter.notice("Safelight retries the missing files automatically, and waits for places that have just gone offline.");
        tokio::spawn(reporter.node_stop.clone().run_until_cancelled_owned(job.finish(Arc::clone(app))));
    } else if !reporter.node_stop.is_cancelled() {
        job.forget(app).await;
    }
    done
}

/// Fills `folder` in the background, unless that is under way.
pub(crate) async fn start(app: &Arc<App>, folder: &Folder) {
    if is_filling(app, &folder.path) {
        return;
    }
    let job = Job {
        folder: folder.path.clone().into(),
        request: WorkingRestore::default(),
        begun_ms: wall_millis(),
        has_stand_ins: true,
    };
    let new = job.clone();
    change(app, |jobs| jobs.push(new)).await;
    let app = Arc::clone(app);
    tokio::spawn(app.stopping.clone().run_until_cancelled_owned(job.finish(app)));
}

pub(crate) fn is_filling(app: &App, folder: &Path) -> bool {
    recovery_state::is_filling(&app.engine.store, folder)
}

/// Whether a folder that is there is being filled.
pub(crate) fn is_filling_any(app: &App) -> bool {
    Job::all(app).iter().filter_map(|job| job.folder(app)).any(|folder| folder.is_here())
}

/// Whether `warning` asks for a restore that a recovery plan is running. Its other choice, to forget the files, would end that.
pub(crate) fn is_under_way(app: &App, warning: &Notice) -> bool {
    let is_asked_for = |folder: Folder| {
        let restore = match folder.is_working() {
            true => Step::RestoreWorking,
            false => Step::RefillFolder { path: quoted(folder.now_at().display().to_string()) },
        };
        warning.steps().any(|step| *step == restore)
    };
    ["working-files-missing", "folder-files-missing"].contains(&warning.code())
        && Job::all(app)
            .iter()
            .filter(|job| job.has_stand_ins)
            .filter_map(|job| job.folder(app))
            .any(is_asked_for)
}

/// The owner wants something else for this folder now.
pub(super) async fn call_off(app: &App, folder: &Folder) {
    app.recovery.lock().end(&folder.path, None);
    let path = folder.path.clone();
    change(app, move |jobs| jobs.retain(|job| job.folder.as_path() != path)).await;
}

/// Returns the task that goes on with the jobs which were interrupted.
pub(crate) fn resume(app: &Arc<App>) -> Option<impl Future<Output = ()> + use<>> {
    let jobs = Vec::from_iter(Job::all(app).into_iter().map(|job| job.finish(Arc::clone(app))));
    (!jobs.is_empty()).then_some(async move { drop(futures::future::join_all(jobs).await) })
}

/// Photos come back even where the data folder is full.
async fn change(app: &App, change: impl FnOnce(&mut Vec<Job>) + Send + 'static) {
    if let Err(failure) = with_store(&app.engine, |store| change_document(store, FILLING_JOBS, change)).await
    {
        tracing::warn!(%failure, "it is not written down which folders are being filled");
    }
}

impl Job {
    fn all(app: &App) -> Vec<Self> {
        app.engine.store.document(FILLING_JOBS)
    }

    async fn forget(self, app: &App) {
        change(app, move |jobs| jobs.retain(|job| *job != self)).await;
    }

    /// Its folder, for as long as the job stands.
    fn folder(&self, app: &App) -> Option<Folder> {
        let folder =
            Folder::all(&app.library).into_iter().find(|folder| folder.path == self.folder.as_path());
        folder.filter(|_| Self::all(app).contains(self))
    }

    /// Waits for the folder, and fills it. `status` goes on asking about any file that is missing after that.
    async fn finish(self, app: Arc<App>) {
        let mut problem = None;
        while let Some(folder) = self.folder(&app) {
            let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
            if Checkout::begin(&folder, Manner::Preview, &reporter).await.is_ok() {
                // Only the owner can say that another drive of this name is to be filled.
                if folder.with(|folder| Ok(folder.state()?.displaced.is_none())).await.unwrap_or(false) {
                    problem = self.fill(&app, &folder).await;
                }
                break;
            }
            app.recovery.lock().show(&folder.path, WAITS_FOR_FOLDER, None);
            tokio::time::sleep(5 * LOOK).await;
        }
        let problem = problem.map(|why| {
            notice!("recovery-incomplete", "The restore of your folder has stopped. The reason is: {}", why)
        });
        app.recovery.lock().end(self.folder.as_path(), problem);
        self.forget(&app).await;
    }

    /// Returns what has kept it from finishing.
    async fn fill(&self, app: &App, folder: &Folder) -> Option<Notice> {
        let ((reporter, reports), mut estimate) = (unattended(self.begun_ms), Estimate::default());
        app.recovery.lock().show(&folder.path, LOOKING, None);
        let _busy = app.engine.scrubs.busy();
        let manner = if self.has_stand_ins { Manner::Asked } else { Manner::Resumed };
        let mut filling = Box::pin(self.request.run(folder, manner, Scope::NeverHere, &reporter));
        let done = loop {
            let done = tokio::time::timeout(LOOK, &mut filling).await;
            for report in reports.take() {
                let mut state = app.recovery.lock();
                match report {
                    Report::Notice(notice) => state.add_notice(notice),
                    Report::Progress(progress) => state.show(
                        &folder.path,
                        &line(&progress, estimate.time_left(&progress)),
                        Some(progress),
                    ),
                }
            }
            if let Ok(done) = done {
                break done;
            }
            self.folder(app)?;
        };
        moments::written(&app.library).await;
        folder.shared.catch_up().await;
        if let Ok(totals) = folder.with(count).await {
            app.library.watches.note_missing(folder.target(), totals.missing);
        }
        if let Some(set_aside) =
            done.as_ref().ok().map(|done| &done.changes.set_aside).filter(|all| !all.is_empty())
        {
            app.recovery.lock().add_notice(notice!(
                "These files in {} looked damaged, and were replaced from your backup: {}. Their former contents are in the hidden \
                 folder {} there.",
                &folder.path,
                sample(set_aside),
                public(&SET_ASIDE)
            ));
        }
        done.map_or_else(
            |failure| Some(failure.message),
            |done| done.copied.into_iter().find_map(|copy| copy.problem),
        )
    }
}
