//! `status`: whether every shoot is safe, and what to do if not.

use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Failure, Notice, Outcome, Reporter, Step, Verdict, notice};
use safelight_engine::phrase_quiz::{self, PhraseDoc};
use safelight_engine::workers::drives::{origin, refresh_fully, unable_to_report};
use safelight_library::backlog::BacklogDoc;
use safelight_library::catalogs;
use safelight_library::originals::verdict::Originals;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::bucket::orphans;
use crate::guests::document::GuestsDoc;
use crate::overview::document::StatusDoc;
pub use crate::overview::library::Shoots;
use crate::overview::local::{Local, local_state};
use crate::overview::nodes::NodeState;
use crate::overview::volumes::VolumeState;
use crate::overview::{buckets, elsewhere, home, journal, leavers, library, warnings};
use crate::takeover::returned;
use crate::{links, recover, thin, trash, unreadable};

/// The code of the notice that the old computer is needed no longer.
pub const MAY_WIPE: &str = "may-wipe";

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
        let reporter = reporter.clone();
        let document = match self.shoot {
            None => snapshot(app, Shoots::All).await?,
            Some(text) => {
                let stored = snapshot_of_stored(app, Shoots::Named(text, reporter)).await?;
                let name = stored.shoots.first().and_then(|shoot| shoot.name.clone()).unwrap_or_default();
                with_backlog(stored, app.library.backlog.document(Some(&name)))
            }
        };
        Ok(Outcome::judged(document.verdict == Verdict::Safe, document))
    }
}

/// The library as it stands.
pub async fn snapshot(app: &Arc<App>, shoots: Shoots) -> Result<StatusDoc, Failure> {
    // First, so that a file which is stored meanwhile counts on one side at least.
    let backlog = app.library.backlog.document(None);
    let others = app.engine.core.ask(elsewhere::backlogs).await?;
    let mut document = with_backlog(snapshot_of_stored(app, shoots).await?, backlog);
    for other in &others {
        document.verdict = document.verdict.max(other.verdict());
        document.warnings.push(other.warning());
    }
    let mut moving = app.moving.lock().clone();
    for step in moving.iter_mut().filter(|step| step.code() == MAY_WIPE && document.verdict != Verdict::Safe)
    {
        *step = notice!("moving", "Do not wipe your old computer until everything is safe here");
    }
    document.warnings.extend(moving);
    document.warnings.extend(GuestsDoc::of(&app.hosting).await.warnings());
    Ok(StatusDoc { not_backed_up_elsewhere: others, ..document })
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

/// The verdict of the shoots, unless work that is in none of them is at risk.
pub(crate) async fn with_other_risks(app: &Arc<App>, of_shoots: Verdict) -> Result<Verdict, Failure> {
    let whole = snapshot(app, Shoots::All).await?.verdict;
    Ok(if whole >= Verdict::AtRisk { whole.max(of_shoots) } else { of_shoots })
}

pub fn with_backlog(stored: StatusDoc, not_backed_up: BacklogDoc) -> StatusDoc {
    StatusDoc { verdict: stored.verdict.max(not_backed_up.verdict()), not_backed_up, ..stored }
}

pub(crate) async fn snapshot_of_stored(app: &Arc<App>, shoots: Shoots) -> Result<StatusDoc, Failure> {
    // First, so that a received file which is stored meanwhile is warned of or judged.
    let landing = app.library.landing.warnings();
    let unread = origin::unread(&app.engine);
    catalogs::measure_deleted(&app.engine).await?;
    let worker = Arc::clone(app);
    let local = Local {
        originals: Originals::of(&app.library).await?,
        unstored: leavers::unstored_work(&app.library).await?,
        ..local_state(&app.engine)
    };
    let asked = app.engine.core.ask(move |node| {
        let home = worker.engine.home.look(worker.engine.core.is_held_up());
        library::status(node, &worker.engine, &mut worker.board.lock(), &local, shoots)
            .map(|document| home::tell(document, home))
    });
    let mut document = asked.await??;
    document.verdict = document.verdict.max(app.engine.workers.verdict());
    if !unread.is_empty() {
        document.verdict = document.verdict.max(Verdict::CatchingUp);
        document.warnings.extend(unread);
    }
    let setup_problem = app.setup_problem.lock().clone();
    journal::tell(&app.library, setup_problem, &mut document).await?;
    document.warnings.extend(app.engine.workers.warnings());
    document.workers = app.engine.workers.documents();
    tell_of_buckets(app, &mut document).await?;
    document.warnings.extend(warnings::failed(&app.engine).into_iter().chain(warnings::coming(&app.engine)));
    document.warnings.extend(app.engine.notice.clone());
    document.warnings.extend(app.notifier.warnings().into_iter().chain(app.library.watches.warnings()));
    document.warnings.extend(landing);
    document.warnings.extend(unconfirmed(app, &document));
    document.warnings.extend(recover::job::warnings(app));
    document.warnings.extend(returned::still_away(&app.library));
    document.warnings.extend(gone_for_good(&document));
    document.warnings.extend(thin::rescue::notice(&app.engine.store));
    document.warnings.extend(trash::doubles::notice(&app.engine.store));
    document.warnings.extend(links::warnings(&app.engine).await);
    document.certificate_trouble = app.web.certificate_trouble();
    document.warnings.extend(document.certificate_trouble.clone());
    document.phrase = phrase_quiz::state(&app.engine).await?;
    document.warnings.extend(document.phrase.as_ref().and_then(PhraseDoc::warning));
    document.unreadable = unreadable::all(app);
    if let Some(warning) = warnings::unreadable(&document.unreadable) {
        document.verdict = document.verdict.max(Verdict::AtRisk);
        document.warnings.insert(0, warning);
    }
    Ok(document)
}

/// Names the computers whose drives count for no card.
fn unconfirmed(app: &App, document: &StatusDoc) -> Vec<Notice> {
    let unable: Vec<String> = unable_to_report(&app.engine).iter().map(ToString::to_string).collect();
    let computers = document.nodes.iter().filter(|node| document.bucket_of(node).is_none());
    computers
        .filter(|node| node.state == NodeState::Online && unable.contains(&node.id))
        .map(|node| {
            notice!(
                "drives-unconfirmed",
                "{} cannot report on its drives, so they count for no card. The disk with its data folder may \
                 be full. Look on that computer: {}",
                public(&plain(&node.name)),
                Step::Status.there()
            )
        })
        .collect()
}

/// The way out where files cannot be read, and no computer is expected back.
fn gone_for_good(document: &StatusDoc) -> Option<Notice> {
    let is_any_lost = document.nodes.iter().any(|node| node.state == NodeState::Lost);
    let is_stuck =
        is_any_lost && document.silent.is_empty() && document.shoots.iter().any(|shoot| !shoot.readable_now);
    is_stuck.then(|| {
        notice!(
            "files-lost",
            "Some files cannot be read without a lost computer. A restore of their shoot with `{}` names \
             them, and brings back the others. If none of its drives survived, take those files in again \
             from their cards, or delete them from the shoot",
            Step::Restore
        )
    })
}

async fn tell_of_buckets(app: &App, document: &mut StatusDoc) -> Result<(), Failure> {
    document.buckets = buckets::all(&app.engine).await?;
    for bucket in &mut document.buckets {
        bucket.retired &= !document
            .volumes
            .iter()
            .any(|volume| volume.id == bucket.volume && volume.state == VolumeState::Leaving);
    }
    document.warnings.extend(document.buckets.iter().filter_map(buckets::BucketDoc::trouble));
    document.warnings.extend(orphans::warnings(&app.engine.store, &document.buckets));
    if document.has_unknown_work() {
        document.verdict = document.verdict.max(Verdict::AtRisk);
    }
    for (node, tended) in app.engine.buckets() {
        let is_retired =
            document.buckets.iter().any(|bucket| bucket.retired && bucket.node == node.me.to_string());
        if is_retired && tended.bucket.marker().ignored.is_some() {
            document.warnings.push(notice!(
                "bucket-part-ignored",
                "A recovery to an earlier time left out a part of the bucket {}. If you miss any work, \
                 download the bucket with rclone before you delete it, and run: {}",
                public(&plain(&node.name)),
                Step::SalvageDrives
            ));
        }
    }
    for (address, why) in app.tending.failures() {
        let again = Step::TakeBucket { address: address.clone() };
        document.warnings.push(notice!(
            "bucket-untended",
            "This computer cannot look after the bucket {}: {}. What is there stays there. Add it again: {}",
            public(&address),
            why.disclosed(),
            again
        ));
    }
    Ok(())
}
