//! `thin`: old versions go to the trash by a policy. Until the owner chooses one, all are kept.
//!
//! It is an ordinary deletion, so quarantine, brake and `undelete` hold for it, and a thief gains nothing by it.

pub(crate) mod ages;
mod needed;
mod plan;
pub(crate) mod rescue;

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::notice::public;
use safelight_common::{Explain, Failure, Notice, Outcome, Reporter, Signal, Step, timing, wall_millis};
use safelight_engine::rights;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_library::store::with_store;
use safelight_library::thinning::{Chosen, KEY, Keep};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use self::plan::Plan;
use crate::action::Action;
use crate::app::App;

/// Between two runs: this part of the quarantine, so a day by default, within these limits. The first is an hour after the start.
const PERIOD_DIVISOR: u64 = 30;
const MIN_PERIOD: Duration = Duration::from_secs(5);
const MAX_PERIOD: Duration = Duration::from_secs(86_400);
const FIRST_RUN: Duration = Duration::from_secs(3600);

/// Held while versions are thinned out, or the choice changes.
static THINNING: Mutex<()> = Mutex::const_new(());

/// Shows what thinning out old versions would gain, or turns it on or off on this studio.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Thin {
    /// Every version is kept so long; null for as it is set, or 30 days.
    pub all_seconds: Option<u64>,
    /// The last of each day; or 90 days.
    pub daily_seconds: Option<u64>,
    /// The last of each week; or a year.
    pub weekly_seconds: Option<u64>,
    /// True does it now and every day, false ends that; null changes nothing.
    pub apply: Option<bool>,
}

/// `thin`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ThinDoc {
    /// The policy that the figures are for.
    pub keep: Keep,
    /// This studio thins out by itself.
    pub is_on: bool,
    /// The figures tell what was put into the trash now, not what could be.
    pub applied: bool,
    /// Earlier versions.
    pub versions: u64,
    /// The bytes that no other version needs, before redundancy.
    pub bytes: u64,
    /// Versions that go on later days, so that the brake stays quiet, or once their shoots are safe.
    pub versions_later: u64,
}

impl Action for Thin {
    type Document = ThinDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<ThinDoc>, Failure> {
        rights::studio_only(&app.engine, "thin out versions")?;
        let _alone = THINNING.lock().await;
        let chosen = Chosen::of(&app.engine.store);
        let set = chosen.keep.unwrap_or_default();
        let keep = Keep {
            all_seconds: self.all_seconds.unwrap_or(set.all_seconds),
            daily_seconds: self.daily_seconds.unwrap_or(set.daily_seconds),
            weekly_seconds: self.weekly_seconds.unwrap_or(set.weekly_seconds),
        };
        if self.apply == Some(false) {
            with_store(&app.engine, move |store| store.keep_document(KEY, &Chosen { keep: None, ..chosen }))
                .await?;
            return Ok(Outcome::done(ThinDoc { keep, ..ThinDoc::default() }));
        }
        Ok(Outcome::done(thin(app, keep, self.apply.is_some(), reporter).await?))
    }
}

async fn thin(app: &Arc<App>, keep: Keep, applied: bool, reporter: &Reporter) -> Result<ThinDoc, Failure> {
    rescue::rescue(app).await?;
    let (plans, judged_ms) = plan::plan(app, keep, wall_millis(), reporter).await?;
    if applied {
        let last = judged_ms.map(|at_ms| (keep, at_ms)).or(Chosen::of(&app.engine.store).last);
        let chosen = Chosen { keep: Some(keep), last, is_proven: true };
        with_store(&app.engine, move |store| store.keep_document(KEY, &chosen)).await?;
    }
    let due: u64 = plans.iter().map(Plan::versions).sum();
    let plans = if applied { plan::apply(app, plans, reporter).await? } else { plans };
    let (versions, bytes) = (plans.iter().map(Plan::versions).sum(), plans.iter().map(Plan::bytes).sum());
    let is_on = Chosen::of(&app.engine.store).keep.is_some();
    Ok(ThinDoc { keep, is_on, applied, versions, bytes, versions_later: due - versions })
}

/// Thins out by the chosen policy.
pub(crate) struct Thinner {
    app: Arc<App>,
    last_run: Instant,
    max_period: Duration,
}

impl Thinner {
    pub fn new(app: &Arc<App>) -> Self {
        Self { app: Arc::clone(app), last_run: Instant::now(), max_period: FIRST_RUN }
    }
}

impl Worker for Thinner {
    const JOB: Job = Job { name: "thin", activity: "thinning out old versions" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.app.engine.core.changed(), self.app.engine.store.settings_changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let app = &self.app;
        let _alone = THINNING.lock().await;
        match rescue::rescue(app).await {
            Err(failure) if is_put_off(&failure) => return Ok(Next::soon()),
            rescued => rescued?,
        }
        let Some(keep) = Chosen::of(&app.engine.store).keep else { return Ok(Next::OnChange) };
        let quarantine = app.engine.core.ask(|node| node.settings().quarantine).await?;
        let period = Duration::from_millis(quarantine / PERIOD_DIVISOR).clamp(MIN_PERIOD, self.max_period);
        if let Some(left) = period.checked_sub(self.last_run.elapsed()) {
            return Ok(Next::Within(left));
        }
        let (reporter, _reports) = Reporter::new(Duration::ZERO);
        self.max_period = match thin(app, keep, true, &reporter).await {
            Ok(done) => {
                tracing::info!(
                    versions = done.versions,
                    later = done.versions_later,
                    "old versions were thinned out"
                );
                MAX_PERIOD
            }
            Err(failure) if is_put_off(&failure) => {
                tracing::warn!("old versions are thinned out later: {failure}");
                FIRST_RUN
            }
            Err(failure) => return Err(failure),
        };
        self.last_run = Instant::now();
        Ok(Next::Now)
    }

    fn pause(_cost: Duration) -> Duration {
        timing().batch
    }
}

/// Thinning often has to wait, say for a studio that is switched off. That is no fault.
fn is_put_off(failure: &Failure) -> bool {
    failure.source.as_ref().is_some_and(|source| source.is::<ThinError>())
}

/// Why nothing is thinned out.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum ThinError {
    #[error(
        "{studios} must be online and run this version of Safelight, so that the versions it needs are kept; \
         nothing was changed"
    )]
    StudioUnheard { studios: String },
    #[error("the history of your folders is still arriving on this computer; nothing was changed")]
    HistoryIncomplete,
    #[error("this computer cannot read some of its settings or history; nothing was changed")]
    RecordsUnreadable,
    #[error("interrupted; nothing was changed")]
    ThinningInterrupted,
}

impl Explain for ThinError {
    fn quote(&self) -> Option<Notice> {
        match self {
            Self::StudioUnheard { studios: name } => Some(public(&name)),
            _ => None,
        }
    }

    fn next(&self) -> Option<Notice> {
        Some(Step::Status.into())
    }
}
