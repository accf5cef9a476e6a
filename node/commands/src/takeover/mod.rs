//! `takeover`: this computer takes the place of a studio that is gone, with its set-up and its working folder.
//!
//! What is set here already stays. Nothing is watched at a path that does not exist here: people are asked for it.

mod access;
mod apply;
pub(crate) mod bequests;
pub(crate) mod candidates;
pub(crate) mod copy;
pub(crate) mod damage;
mod destination;
pub mod folders;
mod forgotten;
pub(crate) mod guests;
pub(crate) mod handover;
mod omissions;
mod on_drive;
pub(crate) mod others;
pub(crate) mod returned;
pub(crate) mod survey;
mod taken;
pub(crate) mod unlisted;
pub(crate) mod unsent;
pub(crate) mod visiting;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Explain, Failure, Notice, Outcome, Reporter, Step, notice, wall_millis};
use safelight_engine::Engine;
use safelight_engine::rights::studio_only;
use safelight_engine::settings::apply as apply_settings;
use safelight_engine::settings::list::WORKING_FOLDER;
use safelight_folders::history::{History, folders_at, latest_at};
use safelight_library::Library;
use safelight_library::folders::Studios;
use safelight_library::journal::{PREDECESSORS, checked_histories, lineage, succeed};
use safelight_library::listing::as_of::AsOf;
use safelight_library::store::with_store;
use safelight_library::watches::WatchSettings;
use safelight_proto::id::{HistoryId, NodeId};
use safelight_proto::journal::Subject;
use safelight_store::Store;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::bequests::{Passed, bequeath};
use self::candidates::Candidates;
use self::copy::Parts;
use self::taken::Taken;
use crate::accounts::People;
use crate::action::Action;
use crate::alerts::notifier::Notifier;
use crate::app::App;
use crate::links::recall;
use crate::withdrawn::{Withdrawn, change_document};

/// Under which the store has what came of the last takeover.
const KEY: &str = "takeover";
/// Under which it has what was [`Taken`] of each studio, by its id.
const TAKEN: &str = "taken-over";
/// Pages show that for 30 days.
pub(crate) const SHOWN_MS: u64 = 30 * 24 * 3600 * 1000;
/// How long a takeover waits for records that are on their way.
const SYNC_TIMEOUT: Duration = Duration::from_secs(10);

/// Takes over the set-up of another studio.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Takeover {
    /// That studio, by name or id; null for the one that does not answer.
    pub studio: Option<String>,
    /// As it was at this time, which leaves out what a thief has changed.
    pub as_of: Option<AsOf>,
    /// Somebody else may have its secrets, so links, people, alerts and the certificate authority are not taken over.
    pub stolen: bool,
}

/// `takeover`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct TakeoverDoc {
    /// The name of the studio.
    pub studio: String,
    /// What works here as it did there.
    pub taken: Vec<String>,
    /// What could not be taken over, and what to do about it.
    pub to_do: Vec<Notice>,
    /// The path of its working folder, if it had one.
    pub working_folder: Option<String>,
}

/// A takeover as it is stored. The JSON of advice has no steps, and pages make buttons of them.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Kept {
    at_ms: u64,
    done: TakeoverDoc,
    steps: Vec<Vec<Step>>,
    /// The typed form of each thing to do. Older versions keep only the steps.
    #[serde(default)]
    notices: serde_json::Value,
    /// Nothing if an earlier state was asked for, or the studio was stolen.
    #[serde(default)]
    passed: Option<Passed>,
}

impl Kept {
    fn new(at_ms: u64, done: TakeoverDoc, passed: Option<Passed>) -> Self {
        let steps = done.to_do.iter().map(|advice| advice.steps().cloned().collect()).collect();
        let notices = done.to_do.iter().map(Notice::to_stored).collect();
        Self { at_ms, done, steps, notices, passed }
    }

    /// The last one, unless that was long ago.
    fn recent(store: &Store) -> Option<Self> {
        store.document::<Option<Self>>(KEY).filter(|kept| wall_millis() < kept.at_ms + SHOWN_MS)
    }
}

impl TakeoverDoc {
    /// What came of the last takeover on this computer, unless that was long ago.
    pub fn last(store: &Store) -> Option<Self> {
        let Kept { mut done, steps, notices, .. } = Kept::recent(store)?;
        for (at, (notice, steps)) in done.to_do.iter_mut().zip(steps).enumerate() {
            *notice = steps.into_iter().fold(notice.clone(), Notice::offering);
            notice.restore(&notices[at]);
        }
        Some(done)
    }

    /// One warning for each folder of that studio that has no successor here yet.
    fn unwatched(store: &Store) -> impl Iterator<Item = Notice> + use<> {
        let watched = WatchSettings::of(store).folders;
        let has_chosen = store.setting(WORKING_FOLDER).is_some();
        let is_open = move |step: &Step| match step {
            Step::WorkingFolder => !has_chosen,
            Step::WatchFolder { shoot } => watched.iter().all(|one| one.shoot != *shoot),
            // Such a folder has its last name for a shoot.
            Step::WatchJobs { folder } => !watched.iter().any(|one| folder.ends_with(&one.shoot)),
            _ => false,
        };
        Self::last(store)
            .into_iter()
            .flat_map(|done| done.to_do)
            .filter(move |advice| advice.steps().any(&is_open))
    }
}

impl Action for Takeover {
    type Document = TakeoverDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<TakeoverDoc>, Failure> {
        studio_only(&app.engine, "take over a studio")?;
        candidates::await_silence(&app.engine, reporter).await?;
        let done =
            self.run(Heir { library: &app.library, people: &app.people, notifier: &app.notifier }).await?;
        apply_settings(&app.engine).await;
        Arc::clone(&app.web).reload().await;
        app.library.watches.changed.raise();
        recall::follow_change(app, reporter).await?;
        Ok(Outcome::done(done))
    }
}

/// The parts of this computer that take a set-up.
#[derive(Clone, Copy)]
pub(crate) struct Heir<'a> {
    pub library: &'a Arc<Library>,
    pub people: &'a People,
    pub notifier: &'a Arc<Notifier>,
}

impl Takeover {
    pub(crate) async fn run(&self, heir: Heir<'_>) -> Result<TakeoverDoc, Failure> {
        let engine = &heir.library.engine;
        let me = heir.library.engine.me;
        // A computer that has just joined may have the folders' histories before the set-up. If that comes later still, `LateMoments`
        // applies it.
        engine
            .core
            .until(SYNC_TIMEOUT, |node| node.has_synced_with_all() && node.missing_catalogs() == 0)
            .await?;
        let (all, is_whole) = checked_histories(engine, move |history| {
            history.studio != me && history.subject != Subject::Names
        })
        .await?;
        let studios = Studios::of(engine, &all).await?;
        let studio = Candidates::of(engine, &all).await?.choose(engine, self.studio.as_deref())?;
        if all.iter().all(|history| history.studio != studio) {
            return Err(TakeoverError::NoSetUp.into());
        }
        let parts = setup_of(engine, &all, studio, self.as_of).await?;
        let former: Vec<NodeId> =
            [studio].into_iter().chain(predecessors(&parts)).filter(|node| *node != me).collect();
        let folders = folders_at(
            all.iter().filter(|history| former.contains(&history.studio)),
            AsOf::millis(self.as_of),
        );
        let working = folders.iter().find(|(history, _)| history.subject == Subject::Working);
        let mut done = TakeoverDoc { studio: studios.name(studio), ..TakeoverDoc::default() };
        done.to_do = damage::in_setup(&parts, is_whole);
        done.to_do.extend(guests::left_behind(&parts));
        done.working_folder =
            working.map(|(history, _)| String::from_utf8_lossy(&history.folder).into_owned());
        bequeath(engine, &folders).await?;
        let passed = (self.as_of.is_none() && !self.stolen).then(|| Passed::new(studio, &folders, &all));
        let latest = setup_of(engine, &all, studio, None).await?;
        self.apply(heir, studio, parts, &latest, &mut done).await?;
        let kept = Kept::new(wall_millis(), done.clone(), passed);
        with_store(engine, move |store| {
            succeed(store, &former).and_then(|()| store.keep_document(KEY, &kept))
        })
        .await?;
        Ok(done)
    }

    /// Puts `parts` to work, which may be from before the studio's `latest` set-up.
    async fn apply(
        &self,
        heir: Heir<'_>,
        studio: NodeId,
        parts: Parts,
        latest: &Parts,
        done: &mut TakeoverDoc,
    ) -> Result<(), Failure> {
        let engine = &heir.library.engine;
        if self.stolen {
            others::give_up(engine, studio).await?;
        }
        let mut withdrawn = with_store(engine, others::withdrawn_anywhere).await?;
        let is_stolen = Withdrawn::here(&engine.store).stolen.contains_key(&studio.to_string())
            || engine.core.ask(move |node| node.manifest().members().is_removed(&studio)).await?;
        let is_repeated = lineage(&engine.store, engine.me).contains(&studio);
        if !is_repeated {
            access::take_recalls(heir, latest).await?;
        }
        let before = engine.store.document::<BTreeMap<String, Taken>>(TAKEN).remove(&studio.to_string());
        // Versions before 0.5.0 recorded no withdrawals. There, what is gone counts as withdrawn.
        let is_recorded = before.is_some() || !is_repeated;
        withdrawn.extend(if is_recorded { &parts.marks() - &latest.marks() } else { parts.marks() });
        let mut taken = before.unwrap_or_default();
        apply::settings(heir.library, &parts, &mut taken, done).await?;
        if is_stolen {
            done.to_do.extend(access::after_theft(heir, &parts).await?);
        } else {
            // A thief's choice of what to thin out is not taken over.
            omissions::take_thinning(heir.library, &parts, &mut taken, done).await?;
            apply::alerts(heir, &parts, is_recorded.then_some(&mut taken), done).await;
            access::take(heir, parts, withdrawn, done).await?;
        }
        let note = move |all: &mut BTreeMap<String, Taken>| {
            all.extend(is_recorded.then(|| (studio.to_string(), taken)))
        };
        with_store(engine, move |store| change_document(store, TAKEN, note)).await
    }
}

async fn setup_of(
    engine: &Engine,
    all: &[History],
    studio: NodeId,
    as_of: Option<AsOf>,
) -> Result<Parts, Failure> {
    let Some((id, number)) = setup_moment(all, studio, as_of) else { return Ok(Parts::default()) };
    with_store(engine, move |store| Parts::open(store, store.tree(id, number)?)).await
}

fn setup_moment(all: &[History], studio: NodeId, as_of: Option<AsOf>) -> Option<(HistoryId, u64)> {
    let own = all.iter().filter(|history| (history.studio, history.subject) == (studio, Subject::Setup));
    latest_at(own, AsOf::millis(as_of)).map(|(history, mark)| (history.id, mark.id))
}

fn predecessors(parts: &Parts) -> impl Iterator<Item = NodeId> + use<> {
    parts.get::<Vec<[u8; 32]>>(PREDECESSORS).into_iter().flatten().map(NodeId)
}

/// Why no set-up is taken over.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum TakeoverError {
    #[error(
        "the library has no settings from that studio, or that studio is still online; nothing was taken over"
    )]
    NoSetUp,
    #[error("several studios match, so no settings were taken over: {}", studios.join(", "))]
    WhichStudio { studios: Vec<String> },
}

impl Explain for TakeoverError {
    fn next(&self) -> Option<Notice> {
        Some(notice!("name the studio that this computer replaces: `{}`", Step::Takeover))
    }
}
