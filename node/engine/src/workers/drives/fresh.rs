//! An idle node seldom checks its drives. So whoever is about to judge has them checked first, here and on the other nodes.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{join, join_all};
use safelight_core::event::Event;
use safelight_drive::volumes::timeout::DRIVE_TIMEOUT;
use safelight_net::Channel;
use safelight_proto::id::{NodeId, RecordId};
use safelight_proto::message::{Request, Response};
use safelight_proto::record::Key;

use crate::context::Engine;
use crate::probes::Target;

/// For an answer that somebody waits for. What a slow drive or line says later shows in the next one.
const BRIEFLY: Duration = Duration::from_secs(2);
/// Long enough for a drive that hangs to be closed.
const FULLY: Duration = DRIVE_TIMEOUT.saturating_add(Duration::from_secs(2));
const PEER_TIMEOUT: Duration = FULLY.saturating_add(Duration::from_secs(3));

/// Has all drives within reach checked, and waits briefly for the core to know the results.
pub async fn refresh(engine: &Arc<Engine>) {
    join(own_drives(engine, BRIEFLY), peers(engine, BRIEFLY)).await;
}

/// The same, but waits for every result: a card is formatted only once.
pub async fn refresh_fully(engine: &Arc<Engine>) {
    join(own_drives(engine, FULLY), peers(engine, PEER_TIMEOUT)).await;
}

/// Checks this node's drives for a peer, and returns the ids of their records.
pub(crate) async fn report(engine: &Arc<Engine>) -> Vec<RecordId> {
    own_drives(engine, FULLY).await;
    let volumes = engine.volumes.ids();
    let asked = engine.core.ask(move |node| {
        volumes.iter().filter_map(|id| Some(node.manifest().get(&Key::Volume(*id, node.id()))?.id)).collect()
    });
    asked.await.unwrap_or_default()
}

async fn own_drives(engine: &Arc<Engine>, timeout: Duration) {
    let checks = engine.volumes.open().into_iter().map(|volume| {
        let check = super::check(Arc::clone(engine), volume.id());
        // Only a node that is stopping fails.
        engine.probes.run(Target::Drive(volume.id()), timeout, Box::pin(async { _ = check.await }))
    });
    join_all(checks).await;
}

async fn peers(engine: &Arc<Engine>, timeout: Duration) {
    let connected = engine.core.ask(|node| node.connected().clone()).await.unwrap_or_default();
    let checks = connected
        .into_iter()
        .map(|peer| engine.probes.run(Target::Peer(peer), timeout, Box::pin(ask(Arc::clone(engine), peer))));
    join_all(checks).await;
}

/// Versions before 0.6 answer with no records: they check their drives every five seconds anyway.
async fn ask(engine: Arc<Engine>, peer: NodeId) {
    let request = Bytes::from(Request::Fetch(Vec::new()).encode());
    let answer = tokio::select! {
        biased;
        () = engine.net.silence(&peer) => return,
        answer = engine.net.request(peer, Channel::Member, request, PEER_TIMEOUT) => answer,
    };
    if let Some(Response::Records(records)) = answer.ok().and_then(|answer| Response::decode(&answer).ok()) {
        let _ = engine.core.mention(Event::Told(records)).await;
    }
}
