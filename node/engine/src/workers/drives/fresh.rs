//! An idle node seldom checks its drives. So whoever is about to judge has them checked first, here and on the other nodes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::future::{join, join_all};
use safelight_core::event::Event;
use safelight_core::safety::DriveCheck;
use safelight_drive::Unavailable;
use safelight_drive::volumes::timeout::DRIVE_TIMEOUT;
use safelight_net::Channel;
use safelight_proto::id::{NodeId, RecordId, VolumeId};
use safelight_proto::message::{Request, Response};
use safelight_proto::record::Key;

use crate::context::Engine;
use crate::probes::{Depth, Doubt, Target};
use crate::workers::bucket;

/// For an answer that somebody waits for. What a slow drive or line says later shows in the next one.
const BRIEFLY: Duration = Duration::from_secs(2);
/// Long enough for a drive that hangs to be closed.
const FULLY: Duration = DRIVE_TIMEOUT.saturating_add(Duration::from_secs(2));
const PEER_TIMEOUT: Duration = FULLY.saturating_add(Duration::from_secs(3));
/// A check for a peer may outlast its request: the next request gets the result.
const FOR_A_PEER: Duration = Duration::from_secs(300);
const CLOSING_POLL: Duration = Duration::from_millis(20);

/// Has all drives within reach checked, and waits briefly for the core to know the results.
pub async fn refresh(engine: &Arc<Engine>) {
    join(own_drives(engine, Depth::Presence, BRIEFLY), peers(engine, Depth::Presence, BRIEFLY)).await;
}

/// The same before a card is formatted or originals are removed: looks for every shard's file, and waits for every result.
pub async fn refresh_fully(engine: &Arc<Engine>) -> DriveCheck {
    let (_, late) =
        join(own_drives(engine, Depth::Files, FULLY), peers(engine, Depth::Files, PEER_TIMEOUT)).await;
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
pub(crate) async fn check_presence(engine: &Arc<Engine>) {
    own_drives(engine, Depth::Presence, FULLY).await;
}

/// Looks for every shard's file on one drive. A slow listing goes on in the background.
pub(super) async fn check_files(engine: &Arc<Engine>, id: VolumeId) {
    own_drive(engine, id, Depth::Files, BRIEFLY).await;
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
    let has_ended = own_drives(engine, depth, if depth == Depth::Files { FOR_A_PEER } else { FULLY }).await;
    let mut volumes = Vec::from_iter(engine.volumes.ids());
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
        Ok(volumes
            .iter()
            .filter_map(|id| Some(node.manifest().get(&Key::Volume(*id, node.id()))?.id))
            .collect())
    });
    asked.await.unwrap_or(Err(Doubt::Late))
}

/// Returns whether all checks have ended.
async fn own_drives(engine: &Arc<Engine>, depth: Depth, timeout: Duration) -> bool {
    let checks =
        engine.volumes.open().into_iter().map(|volume| own_drive(engine, volume.id(), depth, timeout));
    !join_all(checks).await.contains(&false)
}

async fn own_drive(engine: &Arc<Engine>, id: VolumeId, depth: Depth, timeout: Duration) -> bool {
    engine.probes.run(Target::Drive(id, depth), timeout, Box::pin(check(Arc::clone(engine), id, depth))).await
}

/// A volume that has lost files is closed, so it counts for no card. Its next check opens it, and corrects the ledger.
async fn check(engine: Arc<Engine>, id: VolumeId, depth: Depth) {
    // Only a node that is stopping fails.
    let _ = super::check(Arc::clone(&engine), id).await;
    if depth == Depth::Files
        && let Some(volume) = engine.volumes.get(&id)
        && let Ok(true) = volume.has_lost_files().await
        && let Some(_turn) = engine.volumes.turn(&id).await
        && let Some(volume) = engine.volumes.get(&id)
    {
        let why = Unavailable::LostFiles(volume.dir().to_owned());
        super::open::close(&engine, volume, &why.into()).await;
    }
}

/// Returns the connected peers that did not confirm their drives in time.
async fn peers(engine: &Arc<Engine>, depth: Depth, timeout: Duration) -> BTreeSet<NodeId> {
    let connected = engine.core.ask(|node| node.connected().clone()).await.unwrap_or_default();
    let checks = connected.into_iter().map(|peer| async move {
        let check = Box::pin(ask(Arc::clone(engine), peer, depth));
        let has_ended = engine.probes.run(Target::Peer(peer, depth), timeout, check).await;
        (!has_ended || engine.doubts.lock().contains_key(&(peer, depth))).then_some(peer)
    });
    join_all(checks).await.into_iter().flatten().collect()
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
        }
        Some(_) => {
            engine.doubts.lock().insert((peer, depth), Doubt::Unable);
        }
        None => {
            engine.doubts.lock().entry((peer, depth)).or_insert(Doubt::Late);
        }
    }
}
