//! An idle node seldom checks its drives. So whoever is about to judge has them checked first, here and on the other nodes.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{join, join_all};
use safelight_core::event::Event;
use safelight_drive::Unavailable;
use safelight_drive::volumes::timeout::DRIVE_TIMEOUT;
use safelight_net::Channel;
use safelight_proto::id::{NodeId, RecordId, VolumeId};
use safelight_proto::message::{Request, Response};
use safelight_proto::record::Key;

use crate::context::Engine;
use crate::probes::{Depth, Target};

/// For an answer that somebody waits for. What a slow drive or line says later shows in the next one.
const BRIEFLY: Duration = Duration::from_secs(2);
/// Long enough for a drive that hangs to be closed.
const FULLY: Duration = DRIVE_TIMEOUT.saturating_add(Duration::from_secs(2));
const PEER_TIMEOUT: Duration = FULLY.saturating_add(Duration::from_secs(3));

/// Has all drives within reach checked, and waits briefly for the core to know the results.
pub async fn refresh(engine: &Arc<Engine>) {
    join(own_drives(engine, Depth::Presence, BRIEFLY), peers(engine, Depth::Presence, BRIEFLY)).await;
}

/// The same before a card is formatted or originals are removed: looks for every shard's file, and waits for every result.
pub async fn refresh_fully(engine: &Arc<Engine>) {
    join(own_drives(engine, Depth::Files, FULLY), peers(engine, Depth::Files, PEER_TIMEOUT)).await;
}

/// Checks this node's drives for a peer, and returns the ids of their records.
pub(crate) async fn report(engine: &Arc<Engine>, depth: Depth) -> Vec<RecordId> {
    own_drives(engine, depth, FULLY).await;
    let volumes = engine.volumes.ids();
    let asked = engine.core.ask(move |node| {
        volumes.iter().filter_map(|id| Some(node.manifest().get(&Key::Volume(*id, node.id()))?.id)).collect()
    });
    asked.await.unwrap_or_default()
}

async fn own_drives(engine: &Arc<Engine>, depth: Depth, timeout: Duration) {
    let checks = engine.volumes.open().into_iter().map(|volume| {
        let check = check(Arc::clone(engine), volume.id(), depth);
        engine.probes.run(Target::Drive(volume.id(), depth), timeout, Box::pin(check))
    });
    join_all(checks).await;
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

async fn peers(engine: &Arc<Engine>, depth: Depth, timeout: Duration) {
    let connected = engine.core.ask(|node| node.connected().clone()).await.unwrap_or_default();
    let checks = connected.into_iter().map(|peer| {
        engine.probes.run(Target::Peer(peer, depth), timeout, Box::pin(ask(Arc::clone(engine), peer, depth)))
    });
    join_all(checks).await;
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
        () = engine.net.silence(&peer) => return,
        answer = engine.net.request(peer, Channel::Member, request, PEER_TIMEOUT) => answer,
    };
    if let Some(Response::Records(records)) = answer.ok().and_then(|answer| Response::decode(&answer).ok()) {
        let _ = engine.core.mention(Event::Told(records)).await;
    }
}
