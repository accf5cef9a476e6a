//! Questions of pages and listeners that no command answers.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::Arc;

use futures::future::BoxFuture;
use safelight_common::{Failure, Signal, Verdict};
use safelight_core::place::RollView;
use safelight_engine::settings::web::WebSettings;
use safelight_engine::tasks::Worker;
use safelight_engine::{Engine, settings};
use safelight_library::browse::index::{Index, Summary};

use safelight_library::journal;
use safelight_library::store::with_store;

use safelight_proto::id::{Hash, NodeId, ShootId};
use safelight_proto::vocabulary::Role;

use crate::app::App;
use crate::board::Row;
use crate::overview::questions::Questions;
use crate::takeover::TakeoverDoc;

/// Signals changes of records and connections.
pub fn library_changed(engine: &Engine) -> &Signal {
    engine.core.changed()
}

/// Signals changes of settings and links.
pub fn settings_changed(engine: &Engine) -> &Signal {
    engine.store.settings_changed()
}

/// Signals changes of the names of shoots.
pub fn names_changed(engine: &Engine) -> &Signal {
    engine.names.changed()
}

pub fn web_settings(engine: &Engine) -> WebSettings {
    WebSettings::of(&engine.store)
}

/// The name of the shoot that the owner has put first.
pub fn first_shoot(engine: &Engine) -> Option<String> {
    engine.store.setting(settings::list::SEND_FIRST)
}

pub fn working_folder(engine: &Engine) -> Option<PathBuf> {
    settings::working_folder(&engine.store)
}

pub fn last_takeover(engine: &Engine) -> Option<TakeoverDoc> {
    TakeoverDoc::last(&engine.store)
}

/// This node, then the studios that it replaces.
pub fn lineage(engine: &Engine) -> Vec<NodeId> {
    journal::lineage(&engine.store, engine.me)
}

/// Whether the node waits for room on the disk of its home.
pub fn is_held_up(engine: &Engine) -> bool {
    engine.core.is_held_up()
}

/// Runs one of the web server's workers, whose health then shows with the others.
pub fn run_worker(engine: &Engine, worker: impl Worker) -> BoxFuture<'static, ()> {
    engine.workers.run(worker)
}

pub fn node_id(engine: &Engine) -> NodeId {
    engine.me
}

/// The free and the total bytes of the data folder's disk.
pub fn home_space(engine: &Engine) -> Option<(u64, u64)> {
    engine.home.look(false).map(|disk| (disk.free_bytes, disk.total_bytes))
}

/// What changes when a shoot gets files.
#[derive(Clone, Default)]
pub struct ShootStamp {
    /// The name of its index in the cache.
    pub index: Arc<str>,
    pub added_ms: u64,
}

/// The shoots as they were last judged, by id. Blocks.
pub fn shoot_stamps(app: &App) -> HashMap<String, ShootStamp> {
    let stamp = |row: &Row| ShootStamp { index: row.index.clone(), added_ms: row.standing.newest.millis() };
    app.board.lock().rows().map(|row| (row.figures.id.clone(), stamp(row))).collect()
}

/// The summary in an index, if the cache has that. Blocks.
pub fn cached_summary(app: &App, index: &str, buffer: &mut Vec<u8>) -> Option<Summary> {
    Some(Index::read(app.library.cache.get(index, buffer)?)?.summary)
}

pub async fn members(engine: &Engine) -> Result<BTreeMap<NodeId, Role>, Failure> {
    Ok(engine
        .core
        .ask(|node| node.manifest().members().iter().map(|(id, member)| (*id, member.role)).collect())
        .await?)
}

pub async fn name_of(engine: &Engine, id: NodeId) -> Result<String, Failure> {
    Ok(engine.core.ask(move |node| node.name_of(&id)).await?)
}

/// The place at which a computer is being filled before it moves to its own.
pub async fn seeding_at(engine: &Engine, id: NodeId) -> Result<Option<String>, Failure> {
    Ok(engine.core.ask(move |node| Some(node.manifest().seeding_at(&id)?.to_string())).await?)
}

/// The other places at which a computer has been seen.
pub async fn also_at(engine: &Engine, id: NodeId) -> Result<Vec<String>, Failure> {
    let sites = engine.core.ask(move |node| node.visited_sites().remove(&id)).await?;
    Ok(sites.iter().flatten().map(ToString::to_string).collect())
}

/// The open questions to the owner, given the library's verdict.
pub async fn questions(engine: &Engine, verdict: Verdict) -> Result<Questions, Failure> {
    Ok(engine.core.ask(move |node| Questions::of(node, verdict)).await?)
}

/// The place of whoever came in with an invite's code.
pub async fn joined_with(engine: &Engine, code: &str) -> Result<Option<String>, Failure> {
    let hash = code.parse::<safelight_proto::invite::Invite>().ok().map(|invite| Hash::of(&invite.secret));
    let place = engine.core.ask(move |node| {
        let newcomer = node.invited(&hash?)?.used_by?;
        Some(node.manifest().members().get(&newcomer)?.site.to_string())
    });
    Ok(place.await?)
}

/// The shoots that list a file with this content.
pub async fn shoots_with(engine: &Engine, bytes: u64, hash: Hash) -> Result<BTreeSet<ShootId>, Failure> {
    let rolls = with_store(engine, move |store| store.rolls_listing(bytes, hash)).await?;
    Ok(engine
        .core
        .ask(move |node| rolls.iter().filter_map(|roll| Some(node.manifest().roll(roll)?.0.shoot)).collect())
        .await?)
}

/// How much of a whole copy of a shoot each drive has, by the drive's id, from 0 to 1.
pub async fn drive_shares(
    engine: &Engine,
    shoot: BTreeSet<ShootId>,
) -> Result<BTreeMap<String, f64>, Failure> {
    Ok(engine.core.ask(move |node| shares(&node.rolls_with_references(&shoot))).await?)
}

fn shares(rolls: &[RollView]) -> BTreeMap<String, f64> {
    let whole = rolls.iter().map(|roll| roll.sealed_len as f64).sum::<f64>().max(1.0);
    let mut shares = BTreeMap::new();
    for roll in rolls {
        // Pieces of different codings do not add up, so the best counts.
        let mut best = BTreeMap::<_, f64>::new();
        for coding in &roll.codings {
            for holding in &coding.holdings {
                let pieces = coding.holdings.iter().filter(|other| other.volume == holding.volume).count();
                let share = best.entry(holding.volume).or_default();
                *share = share.max(pieces as f64 / f64::from(coding.k)).min(1.0);
            }
        }
        for (drive, share) in best {
            *shares.entry(drive.to_string()).or_default() += share * roll.sealed_len as f64 / whole;
        }
    }
    shares
}
