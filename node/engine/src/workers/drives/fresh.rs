//! An idle node seldom checks its drives. So whoever is about to judge has them checked first, here and on the other nodes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::future::{BoxFuture, join, join_all, join3};
use safelight_common::{timing, wall_millis};
use safelight_core::event::Event;
use safelight_core::safety::DriveCheck;
use safelight_drive::Unavailable;
use safelight_drive::volumes::timeout::DRIVE_TIMEOUT;
use safelight_net::Channel;
use safelight_proto::id::{NodeId, RecordId, VolumeId};
use safelight_proto::message::{Request, Response};
use safelight_proto::record::Key;

use super::{forgotten, sightings};
use crate::context::Engine;
use crate::probes::{Depth, Doubt, Target};
use crate::transfer::unreadable::check_permissions;
use crate::workers::bucket;

/// For an answer that somebody waits for. What a slow drive or line says later shows in the next one.
const BRIEFLY: Duration = Duration::from_secs(2);
/// Long enough for a drive that hangs to be closed.
const FULLY: Duration = DRIVE_TIMEOUT.saturating_add(Duration::from_secs(2));
const PEER_TIMEOUT: Duration = FULLY.saturating_add(Duration::from_secs(3));
/// For the listing of a large, slow drive. A peer's request ends sooner, and its next request gets the result.
pub(super) const LISTING_TIMEOUT: Duration = Duration::from_secs(300);
const CLOSING_POLL: Duration = Duration::from_millis(20);

tokio::task_local! {
    /// See [`asked_at`].
    static ASKED_MS: u64;
}

/// The check that a caller needs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Need {
    /// A check of presence, which may be a moment old.
    Recent,
    /// A check that begins after the call.
    New(Depth),
}

impl Need {
    fn depth(self) -> Depth {
        match self {
            Self::Recent => Depth::Presence,
            Self::New(depth) => depth,
        }
    }

    /// Returns whether the check has ended in time.
    async fn run(
        self,
        engine: &Engine,
        target: Target,
        timeout: Duration,
        check: BoxFuture<'static, ()>,
    ) -> bool {
        match self {
            Self::Recent => engine.probes.run(target, timeout, check).await,
            Self::New(_) => engine.probes.run_anew(target, timeout, check).await,
        }
    }
}

/// Has all drives within reach checked, and waits briefly for the core to know the results. A recent check is reused.
pub async fn refresh(engine: &Arc<Engine>) {
    join(own_drives(engine, Need::Recent, BRIEFLY), peers(engine, Need::Recent, BRIEFLY)).await;
}

/// Whether `peer` answers now. A connection outlives its other end by up to a minute. A recent check is reused.
pub async fn is_answering(engine: &Arc<Engine>, peer: NodeId) -> bool {
    if !engine.net.connected().contains_key(&peer) {
        return false;
    }
    let check = Box::pin(ask(Arc::clone(engine), peer, Depth::Presence));
    engine.probes.run(Target::Peer(peer, Depth::Presence), BRIEFLY, check).await
        && !engine.doubts.lock().contains_key(&(peer, Depth::Presence))
}

/// Runs `work` as part of a question that was first asked at `asked_ms`, in milliseconds since 1970, unless it is already part of one.
///
/// Listings of buckets are paid for. Within `work`, [`refresh_fully`] reuses one that began after the question was asked, for up to a
/// minute. Outside, and in tasks that `work` spawns, each call needs its own.
pub async fn asked_at<T>(asked_ms: u64, work: impl Future<Output = T>) -> T {
    ASKED_MS.scope(ASKED_MS.try_with(|outer| *outer).unwrap_or(asked_ms), work).await
}

/// Checks all drives within reach before a card is formatted or anything else is destroyed. The checks begin after this call, read
/// from each drive itself, and look for every shard's file.
pub async fn refresh_fully(engine: &Arc<Engine>) -> DriveCheck {
    let need = Need::New(Depth::Files);
    let (has_ended, mut late) =
        join(own_drives(engine, need, LISTING_TIMEOUT), peers(engine, need, PEER_TIMEOUT)).await;
    if !has_ended {
        late.insert(engine.me);
    }
    // A refusal outlasts the connection: leaving must not make a node count again.
    let unable = refused(engine, Depth::Files);
    DriveCheck { unconfirmed: &late | &unable, unable }
}

/// The peers that said at their last [`refresh`] that they cannot report on their drives.
pub fn unable_to_report(engine: &Engine) -> BTreeSet<NodeId> {
    refused(engine, Depth::Presence)
}

fn refused(engine: &Engine, depth: Depth) -> BTreeSet<NodeId> {
    let doubts = engine.doubts.lock();
    let refusals = doubts.iter().filter(|((_, at), doubt)| *at == depth && **doubt == Doubt::Unable);
    refusals.map(|((peer, _), _)| *peer).collect()
}

/// Checks that this node's drives are there.
pub async fn check_presence(engine: &Arc<Engine>) {
    own_drives(engine, Need::New(Depth::Presence), FULLY).await;
}

/// Looks for every shard's file on one drive. A slow listing goes on in the background.
pub(super) async fn check_files(engine: &Arc<Engine>, id: VolumeId) {
    let check = Box::pin(check(Arc::clone(engine), id, Depth::Files));
    engine.probes.run(Target::Drive(id, Depth::Files), BRIEFLY, check).await;
}

/// Corrects the ledger of a drive that is about to leave: while it is away, it is trusted to hold what the ledger says.
pub async fn recount(engine: &Arc<Engine>, id: VolumeId) {
    check(Arc::clone(engine), id, Depth::Files).await;
    let begun = Instant::now();
    while engine.volumes.get(&id).is_none() && !engine.volumes.is_let_go(&id) && begun.elapsed() < FULLY {
        tokio::time::sleep(CLOSING_POLL).await;
    }
    check(Arc::clone(engine), id, Depth::Presence).await;
}

/// Checks this node's drives for a peer, and returns the ids of their records, provided that these tell the result.
pub(crate) async fn report(engine: &Arc<Engine>, depth: Depth) -> Result<Vec<RecordId>, Doubt> {
    let has_ended = match depth {
        Depth::Presence => own_drives(engine, Need::Recent, FULLY).await,
        Depth::Files => own_drives(engine, Need::New(depth), LISTING_TIMEOUT).await,
    };
    let mut volumes = engine.volumes.ids();
    volumes.extend(forgotten::list(engine).await.map_err(|_| Doubt::Late)?);
    if let Some(tended) =
        engine.tended.as_ref().filter(|_| depth == Depth::Files && !engine.core.is_held_up())
    {
        bucket::confirm(engine, tended).await?;
        volumes.push(tended.volume);
    }
    let core = engine.core.clone();
    let asked = engine.core.ask(move |node| {
        let is_outdated = |id: &VolumeId| {
            let said = node.manifest().volume(id);
            said.is_some_and(|(host, info)| host == node.id() && info.absent == 0) && !node.answers(id)
        };
        if core.is_held_up() {
            return Err(Doubt::Unable);
        }
        if depth == Depth::Files && (!has_ended || volumes.iter().any(is_outdated)) {
            return Err(Doubt::Late);
        }
        // The node record has the sightings of other computers' drives.
        let has_sightings = node.manifest().node(&node.id()).is_some_and(|info| !info.sightings.is_empty());
        let keys = volumes.iter().map(|id| Key::Volume(*id, node.id()));
        let keys = keys.chain(has_sightings.then_some(Key::Node(node.id())));
        Ok(keys.filter_map(|key| Some(node.manifest().get(&key)?.id)).collect())
    });
    asked.await.unwrap_or(Err(Doubt::Late))
}

/// Returns whether all checks have ended.
async fn own_drives(engine: &Arc<Engine>, need: Need, timeout: Duration) -> bool {
    let checks = engine.volumes.open().into_iter().map(|volume| {
        let check = Box::pin(check(Arc::clone(engine), volume.id(), need.depth()));
        need.run(engine, Target::Drive(volume.id(), need.depth()), timeout, check)
    });
    let (have_ended, ..) =
        join3(join_all(checks), sightings::update(engine), forgotten::report_absent(engine)).await;
    !have_ended.contains(&false)
}

/// A volume that has lost files is closed, so it counts for no card. Its next check opens it again.
async fn check(engine: Arc<Engine>, id: VolumeId, depth: Depth) {
    // The page cache would answer everything below, also for a drive that has died.
    if let Some(volume) = engine.volumes.get(&id).filter(|_| depth == Depth::Files) {
        volume.request_probe();
    }
    // Only a node that is stopping fails.
    let _ = super::check(Arc::clone(&engine), id).await;
    let Some(volume) = engine.volumes.get(&id).filter(|_| depth == Depth::Files) else { return };
    let begun = Instant::now();
    if let Ok(true) = volume.has_lost_files().await
        && let Some(_turn) = engine.volumes.turn(&id).await
        && let Some(volume) = engine.volumes.get(&id)
    {
        let why = Unavailable::LostFiles(volume.dir().to_owned());
        return super::open::close(&engine, volume, &why.into()).await;
    }
    check_permissions(&engine, &volume).await;
    // The drive may have been unplugged during a long listing.
    if begun.elapsed() > timing().drive_freshness {
        let _ = super::check(Arc::clone(&engine), id).await;
    }
}

/// Returns the connected peers that did not confirm their drives in time.
async fn peers(engine: &Arc<Engine>, need: Need, timeout: Duration) -> BTreeSet<NodeId> {
    let connected = engine.core.ask(|node| {
        let with_kind = |peer: &NodeId| (*peer, node.computer_of(*peer) != *peer);
        node.connected().iter().map(with_kind).collect::<Vec<_>>()
    });
    let depth = need.depth();
    let checks = connected.await.unwrap_or_default().into_iter().map(|(peer, is_bucket)| async move {
        let has_doubt = || engine.doubts.lock().contains_key(&(peer, depth));
        if depth == Depth::Files && is_bucket && !has_doubt() && is_confirmed_for_question(engine, &peer) {
            return None;
        }
        let check = Box::pin(ask(Arc::clone(engine), peer, depth));
        let has_ended = need.run(engine, Target::Peer(peer, depth), timeout, check).await;
        (!has_ended || has_doubt()).then_some(peer)
    });
    join_all(checks).await.into_iter().flatten().collect()
}

/// Whether the node of a bucket has passed a check that the current question may reuse. See [`asked_at`].
fn is_confirmed_for_question(engine: &Engine, peer: &NodeId) -> bool {
    let Ok(asked_ms) = ASKED_MS.try_with(|asked_ms| *asked_ms) else { return false };
    let freshness_ms = timing().bucket_freshness.as_millis() as u64;
    let begun_ms = engine.confirmed.lock().get(peer).copied();
    begun_ms.is_some_and(|begun_ms| begun_ms > asked_ms && wall_millis().abs_diff(begun_ms) < freshness_ms)
}

/// The check that a `fetch` of these ids asks for.
pub(crate) fn depth_asked(ids: &[RecordId]) -> Option<Depth> {
    [Depth::Presence, Depth::Files].into_iter().find(|depth| ids_for(*depth) == ids)
}

fn ids_for(depth: Depth) -> &'static [RecordId] {
    match depth {
        Depth::Presence => &[],
        Depth::Files => &[RecordId([0; RecordId::LEN])],
    }
}

/// Versions before 0.6 answer with no records: they check their drives every five seconds anyway.
async fn ask(engine: Arc<Engine>, peer: NodeId, depth: Depth) {
    let begun_ms = wall_millis();
    let request = Bytes::from(Request::Fetch(ids_for(depth).to_vec()).encode());
    let answer = tokio::select! {
        biased;
        () = engine.net.silence(&peer) => None,
        answer = engine.net.request(peer, Channel::Member, request, PEER_TIMEOUT) => answer.ok(),
    };
    match answer.and_then(|answer| Response::decode(&answer).ok()) {
        Some(Response::Records(records)) => {
            let _ = engine.core.mention(Event::Told(records)).await;
            engine.doubts.lock().remove(&(peer, depth));
            if depth == Depth::Files {
                engine.confirmed.lock().insert(peer, begun_ms);
            }
        }
        Some(_) => {
            engine.doubts.lock().insert((peer, depth), Doubt::Unable);
        }
        None => {
            engine.doubts.lock().entry((peer, depth)).or_insert(Doubt::Late);
        }
    }
}
