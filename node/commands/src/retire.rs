//! `retire`: empties a node before it leaves.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::{counted, plain, sample};
use safelight_common::{DEFAULT_TIMEOUT, Failure, Notice, Outcome, Reporter, Step, notice, wall_millis};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_engine::resolve::node_named;
use safelight_engine::rights::RightsError;
use safelight_engine::settings::web::WebSettings;
use safelight_library::journal::lineage;
use safelight_library::store::with_store;
use safelight_library::watches::WatchSettings;
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::record::Leaver;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::bucket;
use crate::departure::say_retired;
use crate::links;
use crate::status::equipment;
use crate::takeover::copy;
use crate::takeover::folders::FormerFolder;
use crate::takeover::handover::{self, Handover, heir, movable};
use crate::takeover::others::Other;
use crate::takeover::{SHOWN_MS, unlisted};
use crate::volumes::VolumesDoc;

/// The store's key for the time at which the owner retired this computer on itself. Only that releases the buckets' keys.
const RETIRED_HERE: &str = "retired-here";

/// Lets a node leave, once it is emptied.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Retire {
    /// By name or id.
    pub node: String,
}

impl Action for Retire {
    type Document = VolumesDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<VolumesDoc>, Failure> {
        let id = node_named(&app.engine, &self.node).await?;
        if !app.engine.has_reading_key() && id != app.engine.me {
            return Err(RightsError::StudioOnly { what: "retire another computer".into() }.into());
        }
        bucket::refresh(&app.engine, Leaver::Node(id), reporter).await?;
        if id == app.engine.me {
            with_store(&app.engine, |store| store.keep_document(RETIRED_HERE, &wall_millis())).await?;
        }
        if id != app.engine.me || !hand_over(app, reporter).await? {
            say_retired(&app.engine, Leaver::Node(id), true).await?;
            let advice = app.engine.core.ask(move |node| buckets_left(node, id)).await?;
            advice.into_iter().for_each(|advice| reporter.notice(advice));
        }
        if app.engine.has_reading_key()
            && let Err(failure) =
                tell_links(&app.engine, id, reporter).await.and(tell_folders(app, id, reporter).await)
        {
            reporter.notice(notice!(
                "Client links or folders may need that computer. That could not be checked: {}",
                failure.message
            ));
        }
        let own = app.engine.core.ask(move |node| {
            let all = node.manifest().volumes().into_iter();
            all.filter(|(_, (host, _))| *host == id).map(|(volume, _)| volume).collect()
        });
        chosen(app, &own.await?).await
    }
}

/// Hands over if the owner has retired this computer here, and a successor has turned up since.
pub(crate) async fn hand_over_late(app: &Arc<App>) -> Result<(), Failure> {
    let asked_ms: u64 = app.engine.store.document(RETIRED_HERE);
    let is_retired = app.engine.core.ask(|node| node.manifest().is_retired(&Leaver::Node(node.id()))).await?;
    if is_retired && asked_ms.abs_diff(wall_millis()) < SHOWN_MS && Handover::of(app).is_none() {
        let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
        hand_over(app, &reporter).await?;
    }
    Ok(())
}

/// Advice for each bucket that `leaver` looks after.
pub(crate) fn buckets_left(node: &Node, leaver: NodeId) -> Vec<Notice> {
    let advise = |address: String| {
        notice!(
            "{} manages the bucket {}, so another computer must take that over. If you are replacing it, take \
             over on the new computer: {}. Otherwise add the bucket on a computer that stays: {}",
            public(&plain(&node.name_of(&leaver))),
            public(&address),
            Step::Takeover.there(),
            Step::TakeBucket { address: address.clone() }.there()
        )
    };
    movable(node, leaver).into_iter().filter_map(|(_, bucket)| bucket).map(advise).collect()
}

/// Gives this studio's drives and buckets to the one that replaces it. Returns whether it has any: then it retires once they have moved.
async fn hand_over(app: &Arc<App>, reporter: &Reporter) -> Result<bool, Failure> {
    let engine = &app.engine;
    let asked = engine.core.ask(|node| heir(node).map(|(id, _)| (id, node.name_of(&id))));
    let Some((heir, name)) = asked.await? else { return Ok(false) };
    if Handover::of(app).is_none() {
        // It may have been retired before it had an heir.
        say_retired(engine, Leaver::Node(engine.me), false).await?;
    }
    let has_any = engine.core.ask(|node| !movable(node, node.id()).is_empty()).await?;
    with_store(engine, move |store| store.keep_document(handover::KEY, &heir.0)).await?;
    // Its drives take nothing once it is retired.
    app.library.watches.send_gathered().await;
    unlisted::search(app).await?;
    if copy::write(app).await.is_err() {
        // The command was repeated after this computer had retired again.
        say_retired(engine, Leaver::Node(engine.me), false).await?;
        copy::write(app).await?;
    }
    reporter.notice(format!(
        "{} gets this computer's backup drives and bucket keys. It will show you the next steps.",
        plain(&name)
    ));
    Ok(has_any)
}

/// Names the folders that nothing backs up once `leaver` has gone.
async fn tell_folders(app: &App, leaver: NodeId, reporter: &Reporter) -> Result<(), Failure> {
    let engine = &app.engine;
    let folders: Vec<String> = match Other::all(engine).await?.iter().find(|other| other.studio == leaver) {
        Some(other) if !lineage(&engine.store, engine.me).contains(&leaver) => {
            FormerFolder::in_setup(&other.parts).into_iter().map(|one| one.path).collect()
        }
        None if leaver == engine.me && Handover::of(app).is_none() => {
            WatchSettings::protected(&engine.store).iter().map(|path| path.display().to_string()).collect()
        }
        _ => Vec::new(),
    };
    if !folders.is_empty() {
        let name = plain(&engine.core.ask(move |node| node.name_of(&leaver)).await?);
        reporter.notice(notice!(
            "On {}, new work in {} is no longer backed up. To continue on a computer that stays: {}",
            name,
            sample(&folders),
            Step::Takeover
        ));
    }
    Ok(())
}

/// Counts the client links that stop working without `leaver`.
async fn tell_links(engine: &Arc<Engine>, leaver: NodeId, reporter: &Reporter) -> Result<(), Failure> {
    let own = (engine.me, WebSettings::of(&engine.store).gateway, links::working(engine).await?);
    let others =
        Other::all(engine).await?.into_iter().map(|other| (other.studio, other.parts.gateway(), other.links));
    for (studio, gateway, links) in others.chain([own]) {
        let count = links.iter().filter(|link| !links::has_expired(link)).count() as u64;
        let next = match count {
            1.. if studio == leaver => {
                notice!("Before you turn it off, use `{}` on a studio that stays", Step::Takeover)
            }
            1.. if gateway == Some(leaver) => {
                "Choose another gateway, and send your clients the new addresses".into()
            }
            _ => continue,
        };
        reporter.notice(notice!(
            "{} that computer. {}.",
            public(&counted(count, "client link needs", "client links need")),
            next
        ));
    }
    Ok(())
}

pub async fn chosen(app: &Arc<App>, chosen: &BTreeSet<VolumeId>) -> Result<Outcome<VolumesDoc>, Failure> {
    let mut volumes = equipment(app).await?.volumes;
    volumes.retain(|volume| chosen.iter().any(|id| id.to_string() == volume.id));
    Ok(Outcome::done(VolumesDoc { volumes }))
}
