//! Passages between studios and their gateways, and what both remember of their addresses.

use std::net::IpAddr;

use futures::stream::BoxStream;
use safelight_common::Failure;
use safelight_engine::Engine;
use safelight_engine::settings::web::WELCOME;
use safelight_library::store::with_store;
use safelight_net::{OpenError, Passage};
use safelight_proto::id::NodeId;
use serde::Serialize;
use serde::de::DeserializeOwned;

const LAST_IP: &str = "known.gateway.ip";

/// Opens a passage with a question, and gives the answer.
pub async fn open_passage(
    engine: &Engine,
    node: NodeId,
    question: &[u8],
) -> Result<(Vec<u8>, Passage), OpenError> {
    engine.net.open_passage(node, question).await
}

/// The passages that members open to this node. Only the first caller gets any.
pub fn passages(engine: &Engine) -> BoxStream<'static, (NodeId, Passage)> {
    engine.net.passages()
}

/// Sends chunks through a passage to `node`, within the owner's speed limits.
pub async fn send_paced(
    engine: &Engine,
    node: NodeId,
    passage: &mut Passage,
    chunks: std::slice::Chunks<'_, u8>,
) -> std::io::Result<()> {
    let line = if chunks.len() == 0 { None } else { engine.pace.lines.begin(&engine.net, node) };
    for chunk in chunks {
        passage.say(chunk).await?;
        let bytes = chunk.len() as u64;
        if let Some(until) = engine.pace.up.pass(bytes).max(line.as_ref().and_then(|line| line.pass(bytes))) {
            tokio::time::sleep_until(until).await;
        }
    }
    Ok(())
}

pub fn connected_members(engine: &Engine) -> Vec<NodeId> {
    engine.net.connected().into_iter().filter(|(_, way)| way.member).map(|(node, _)| node).collect()
}

pub fn is_connected(engine: &Engine, node: &NodeId) -> bool {
    engine.net.connected().contains_key(node)
}

/// Whether a member is connected and has not fallen silent.
pub fn answers(engine: &Engine, node: &NodeId) -> bool {
    connected_members(engine).contains(node) && !engine.net.is_silent(node)
}

/// The addresses at which anybody reaches this computer.
pub fn public_ips(engine: &Engine) -> Vec<IpAddr> {
    engine
        .net
        .own_places()
        .iter()
        .filter(|own| own.is_public() && own.is_reachable())
        .filter_map(|own| own.ip())
        .collect()
}

/// Remembers this gateway's address, or gives the last one while none is known.
pub async fn lasting_ip(engine: &Engine, now: Option<IpAddr>) -> Option<IpAddr> {
    let last = engine.store.setting(LAST_IP).and_then(|ip| ip.parse().ok());
    if let Some(ip) = now.filter(|_| now != last)
        && let Err(failure) = with_store(engine, move |store| store.set(LAST_IP, &ip.to_string())).await
    {
        tracing::debug!(%failure, "the gateway's address is not remembered yet");
    }
    now.or(last)
}

/// How `gateway` last welcomed this studio.
pub fn last_welcome<T: DeserializeOwned>(engine: &Engine, gateway: NodeId) -> Option<T> {
    let (node, welcome) = engine.store.document::<Option<(String, T)>>(WELCOME)?;
    (node == gateway.to_string()).then_some(welcome)
}

pub async fn keep_welcome(
    engine: &Engine,
    gateway: NodeId,
    welcome: impl Serialize + Send + 'static,
) -> Result<(), Failure> {
    with_store(engine, move |store| store.keep_document(WELCOME, &(gateway.to_string(), welcome))).await
}
