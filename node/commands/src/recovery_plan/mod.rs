//! Shows the [recovery plan](safelight_core::recovery), takes the owner's confirmation, and follows the work.
//!
//! The confirmed answers are stored, and the [`worker`] carries them out. So the work goes on when the caller leaves, and after a
//! restart.

pub mod document;
mod follow;
mod old_drives;
pub(crate) mod worker;

use std::sync::Arc;

use safelight_common::units::bytes;
use safelight_common::{Explain, Failure, Notice, Outcome, RawPath, Reporter, Step, blocking, notice};
use safelight_core::recovery::{Fit, Predecessor};
use safelight_engine::provision::folders::check_target;
use safelight_engine::resolve::node_named;
use safelight_engine::rights::studio_only;
use safelight_library::journal::histories;
use safelight_library::store::with_store;
use safelight_proto::journal::Subject;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::document::RecoveryDoc;
use crate::action::Action;
use crate::app::App;
use crate::takeover::candidates::{Candidates, await_silence};
use crate::takeover::survey::{Answers, Survey};

/// Plans how this computer takes the place of another studio.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct RecoveryPlan {
    /// The studio to replace, by name or id; null for the one that the evidence points to.
    pub replaces: Option<String>,
    /// Further computers that are gone for good, by name or id.
    pub gone: Vec<String>,
    /// For each folder that is to go elsewhere than proposed: its path on the old computer, and the one here.
    pub folders: Vec<(String, RawPath)>,
    /// The old paths of the folders that are not to come back now.
    pub skip: Vec<String>,
    /// Carries the plan out. Without this, nothing is changed.
    pub confirm: bool,
    /// Answers only once the library is safe, or something needs the owner.
    pub wait: bool,
}

impl Action for RecoveryPlan {
    type Document = RecoveryDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<RecoveryDoc>, Failure> {
        studio_only(&app.engine, "take over a studio")?;
        worker::await_members(app).await?;
        await_silence(&app.engine, reporter).await?;
        let answers = self.answers(app).await?;
        let survey = Survey::take(&app.library, &answers).await?;
        if self.confirm {
            self.check_destinations(&survey).await?;
            confirm(app, &survey, answers.clone()).await?;
        }
        if self.wait {
            return follow::until_done(app, reporter).await;
        }
        Ok(Outcome::done(RecoveryDoc::of(app, &survey, &answers).await?))
    }
}

impl RecoveryPlan {
    /// This request, on top of an earlier confirmation for the same studio.
    async fn answers(&self, app: &Arc<App>) -> Result<Answers, Failure> {
        let engine = &app.engine;
        let mut answers = Answers::confirmed(&engine.store).unwrap_or_default();
        let chosen = match &self.replaces {
            Some(typed) => {
                let me = engine.me;
                let setups =
                    histories(engine, move |one| one.studio != me && one.subject == Subject::Setup).await?;
                Some(Candidates::of(engine, &setups).await?.choose(engine, Some(typed))?)
            }
            None => crate::takeover::survey::last_taken_over(&app.library),
        };
        if chosen.is_some_and(|chosen| answers.replaces != Some(chosen.0)) {
            answers = Answers { replaces: chosen.map(|chosen| chosen.0), ..Answers::default() };
        }
        for typed in &self.gone {
            answers.gone.insert(node_named(engine, typed).await?.0);
        }
        answers.destinations.extend(self.folders.iter().cloned());
        answers.skipped = self.skip.iter().cloned().collect();
        Ok(answers)
    }

    /// Fails if a destination that the owner has named cannot take its folder.
    async fn check_destinations(&self, survey: &Survey) -> Result<(), Failure> {
        for (path, to) in &self.folders {
            let is_it = |index: usize| survey.folders[index].former.path == *path;
            let step = survey.plan.folders.iter().find(|step| is_it(step.folder));
            let step = step.ok_or_else(|| PlanError::NoSuchFolder { path: path.clone() })?;
            let to = to.as_path().to_owned();
            let shown = to.display().to_string();
            let sharing = survey.folders.iter().filter(|folder| folder.destination.as_ref() == Some(&to));
            if !to.is_absolute() || sharing.count() > 1 {
                return Err(PlanError::UnusableDestination { path: shown }.into());
            }
            blocking(move || check_target(&to)).await?;
            if let Fit::Lacks(lacking) = step.fit {
                return Err(PlanError::DestinationFull { path: shown, lacking: bytes(lacking) }.into());
            }
        }
        Ok(())
    }
}

/// Stores the plan as it was shown, and wakes the worker.
async fn confirm(app: &Arc<App>, survey: &Survey, mut answers: Answers) -> Result<(), Failure> {
    if matches!(survey.plan.replaces, Predecessor::Unclear(_)) {
        return Err(PlanError::UndecidedPredecessor.into());
    }
    answers.replaces = survey.plan.replaces.id().map(|id| id.0);
    answers.gone = survey.plan.gives_up.iter().map(|id| id.0).collect();
    for step in survey.plan.folders.iter().filter(|step| step.fit == Fit::Fits) {
        let folder = &survey.folders[step.folder];
        if let Some(to) =
            folder.destination.clone().filter(|_| !answers.skipped.contains(&folder.former.path))
        {
            answers.destinations.insert(folder.former.path.clone(), to.into());
        }
    }
    // A repeated confirmation tries the files again that are still missing.
    answers.started.clear();
    with_store(&app.engine, |store| Answers::change(store, |stored| *stored = Some(answers))).await?;
    worker::carry_out(app).await
}

/// Why a plan is not carried out.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum PlanError {
    #[error("Safelight cannot tell which computer this one replaces; nothing was changed")]
    UndecidedPredecessor,
    #[error("the old computer had no folder {path}; nothing was changed")]
    NoSuchFolder { path: String },
    #[error("each folder needs its own full path, so {path} cannot be used; nothing was changed")]
    UnusableDestination { path: String },
    #[error("the drive with {path} needs {lacking} more free space; nothing was changed")]
    DestinationFull { path: String, lacking: String },
}

impl Explain for PlanError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::UndecidedPredecessor => notice!("name it: {}", Step::Takeover),
            Self::NoSuchFolder { .. } => Step::History.into(),
            Self::UnusableDestination { .. } => "choose another folder".into(),
            Self::DestinationFull { .. } => "make room there, or choose a folder on another drive".into(),
        })
    }
}
