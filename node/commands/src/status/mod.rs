//! `status`: whether the library is safe, and what to do if not.

mod evidence;
mod shared_drives;

use std::sync::Arc;

use safelight_common::{Failure, Notice, Outcome, Reporter, Verdict};
use safelight_engine::phrase_quiz::{self, PhraseDoc};
use safelight_engine::workers::drives::{is_answering, refresh_fully};
use safelight_library::catalogs;
use safelight_library::ingest::suspects;
use safelight_library::journal::last_moments;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::evidence::gather;
use crate::action::Action;
use crate::app::App;
use crate::overview::document::StatusDoc;
pub use crate::overview::library::Shoots;
use crate::overview::library::{self, Extras};
use crate::overview::local::local_state;
pub use crate::overview::moves::MAY_WIPE;
use crate::overview::moves::Moves;
use crate::overview::summary::{Circumstances, Summary};
use crate::overview::volumes::VolumeState;
use crate::overview::{buckets, forgotten, journal, warnings};
use crate::takeover::folders::FormerFolder;
use crate::takeover::survey::Answers;
use crate::takeover::{guests, returned};
use crate::working::resume;
use crate::{links, recover, thin, trash};

/// Says whether every shoot is safe, or one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Status {
    /// One shoot only.
    pub shoot: Option<String>,
}

impl Action for Status {
    type Document = StatusDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<StatusDoc>, Failure> {
        let shoots = self.shoot.map_or(Shoots::All, |text| Shoots::Named(text, reporter.clone()));
        let document = snapshot(app, shoots).await?;
        Ok(Outcome::judged(document.verdict.is_safe(), document))
    }
}

/// Assesses the library, and renders that. Every output that shows the library's verdict takes it from here.
pub async fn snapshot(app: &Arc<App>, shoots: Shoots) -> Result<StatusDoc, Failure> {
    let phrase = phrase_quiz::state(&app.engine).await?;
    let certificate_trouble = app.web.certificate_trouble();
    let mut advice = advice(app).await;
    advice.extend(certificate_trouble.clone());
    advice.extend(phrase.as_ref().and_then(PhraseDoc::warning));
    let extras = Extras { advice, phrase, certificate_trouble, moves: moves(app).await? };
    let gathered = gather(app).await?;
    catalogs::measure_deleted(&app.engine).await?;
    let local = local_state(&app.engine);
    let circumstances = (!matches!(shoots, Shoots::None)).then(|| circumstances(app, &shoots));
    let shared = Arc::clone(app);
    let asked = app.engine.core.ask(move |node| {
        library::status(node, &shared.library, &mut shared.board.lock(), &local, gathered, extras, shoots)
    });
    let mut document = asked.await??;
    document.summary = circumstances.map(|circumstances| Summary::of(&document, &circumstances));
    Ok(document)
}

fn circumstances(app: &App, shoots: &Shoots) -> Circumstances {
    let store = &app.engine.store;
    let has_steps = app.recovery.lock().has_steps;
    Circumstances {
        is_one_shoot: matches!(shoots, Shoots::Named(..)),
        former_studios: recover::former::former_studios(&app.engine),
        may_lack_folders: !has_steps && recover::is_recent(store) && !FormerFolder::all(store).is_empty(),
        ..Circumstances::now()
    }
}

/// The library's verdict alone.
pub(crate) async fn verdict(app: &Arc<App>) -> Result<Verdict, Failure> {
    Ok(snapshot(app, Shoots::None).await?.verdict)
}

/// Computers, drives and buckets. People erase what is called retired, so the others' shards are looked for first, as for a card.
pub(crate) async fn equipment(app: &Arc<App>) -> Result<StatusDoc, Failure> {
    let document = snapshot(app, Shoots::None).await?;
    if document.volumes.iter().all(|volume| volume.state != VolumeState::Retired) {
        return Ok(document);
    }
    refresh_fully(&app.engine).await;
    snapshot(app, Shoots::None).await
}

async fn moves(app: &App) -> Result<Moves, Failure> {
    let mut moves = app.moving.lock().clone();
    for (old, succession) in &mut moves.finishing {
        if is_answering(&app.engine, *old).await {
            moves.answering.push(*old);
        }
        // It may have reported new work since the worker's last run.
        succession.has_last_changes &=
            last_moments(&app.engine, *old).await?.as_ref() == moves.taken_over.get(old);
    }
    Ok(moves)
}

/// Collects the warnings that the parts of this computer word themselves.
async fn advice(app: &Arc<App>) -> Vec<Notice> {
    let App { engine, library, .. } = &**app;
    let mut all = journal::warnings(library, app.setup_problem.lock().clone());
    all.extend(engine.workers.warnings());
    all.extend(buckets::untended(&app.tending));
    all.extend(forgotten::warnings(engine, &app.tending).await);
    all.extend(warnings::failed(engine));
    all.extend(warnings::coming(engine));
    all.extend(engine.notice.clone());
    all.extend(app.notifier.warnings());
    all.extend(library.watches.warnings().into_iter().filter(|warning| !resume::is_under_way(app, warning)));
    all.extend(library.landing.warnings());
    all.extend(suspects::warning(&library.backlog));
    all.extend(recover::job::warnings(app));
    // A confirmed plan names its own steps for those folders.
    all.extend(returned::still_away(library).filter(|_| Answers::confirmed(&engine.store).is_none()));
    all.extend(guests::not_hosted(app));
    all.extend(thin::rescue::notice(&engine.store));
    all.extend(trash::doubles::notice(&engine.store));
    all.extend(links::warnings(engine).await);
    all
}
