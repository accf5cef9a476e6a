//! Carries a studio's requests about [deposits](crate::deposit) to its gateway, and answers them there.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use safelight_commands::serving::{facts, gateways};
use safelight_common::blocking;
use safelight_engine::settings::web::WebSettings;
use safelight_net::Passage;
use safelight_proto::id::NodeId;

use super::Network;
use super::messages::{Answer, Question, ask};
use crate::deposit::sealed::SEALED_CHUNK;
use crate::deposit::shelf::{Limit, Record};
use crate::deposit::{BATCH_BYTES, Reply, Request};

/// Bytes of the data folder's disk that deposits leave to the node itself, or a tenth of a small disk.
const SPARE_DISK: u64 = 2 << 30;

/// Asks this studio's gateway. `sealed` follows the request, no faster than the limits for uploads allow.
pub async fn request(network: &Network, request: Request, sealed: &[u8]) -> io::Result<Reply> {
    let gateway = network.state().behind.as_ref().ok_or(io::ErrorKind::NotConnected)?.gateway;
    request_at(network, gateway, request, sealed).await
}

/// Has a gateway remove a deposit; whether it confirmed that. This computer may be the gateway of another studio.
pub async fn withdraw(network: &Network, gateway: NodeId, id: &str) -> bool {
    let _in_order = network.deposit_order.lock().await;
    let request = Request::Remove { id: id.to_owned() };
    let reply = if gateway == facts::node_id(&network.engine) {
        let shelf = Arc::clone(&network.shelf);
        let limit = limit(network);
        blocking(move || shelf.handle(gateway, request, &[], limit)).await
    } else {
        request_at(network, gateway, request, &[]).await
    };
    matches!(reply, Ok(Reply::Done))
}

async fn request_at(
    network: &Network,
    gateway: NodeId,
    request: Request,
    sealed: &[u8],
) -> io::Result<Reply> {
    let asked = ask(network, gateway, Question::Deposit { request }).await.map_err(io::Error::other)?;
    let (Answer::Yes, mut passage) = asked else { return Err(io::ErrorKind::Unsupported.into()) };
    gateways::send_paced(&network.engine, gateway, &mut passage, sealed.chunks(SEALED_CHUNK)).await?;
    Ok(serde_json::from_slice(&passage.hear().await?)?)
}

pub async fn answer(
    network: &Arc<Network>,
    studio: NodeId,
    request: Request,
    mut passage: Passage,
) -> io::Result<()> {
    let bytes = if let Request::Put { bytes, .. } = request { bytes } else { 0 };
    if bytes > BATCH_BYTES {
        return passage.say(&serde_json::to_vec(&Answer::No)?).await;
    }
    passage.say(&serde_json::to_vec(&Answer::Yes)?).await?;
    let mut sealed = Vec::with_capacity(bytes);
    while sealed.len() < bytes {
        sealed.extend(
            Some(passage.hear().await?)
                .filter(|frame| !frame.is_empty())
                .ok_or(io::ErrorKind::InvalidData)?,
        );
    }
    let network = Arc::clone(network);
    let handled = blocking(move || network.shelf.handle(studio, request, &sealed, limit(&network))).await;
    let reply = handled.unwrap_or_else(|error| {
        tracing::warn!(%error, "a delivery cannot be left here");
        Reply::Failed
    });
    passage.say(&serde_json::to_vec(&reply)?).await?;
    // The asking side ends the passage, so that the reply is not cut off.
    drop(passage.hear().await);
    Ok(())
}

pub fn limit(network: &Network) -> Limit {
    let disk = facts::home_space(&network.engine);
    let spare = disk.map(|(free, total)| free.saturating_sub(SPARE_DISK.min(total / 10)));
    Limit { bytes: facts::web_settings(&network.engine).gateway_room, disk_bytes: spare.unwrap_or(u64::MAX) }
}

/// Removes what has expired, what is beyond the owner's limit, and what removed studios have left.
pub async fn sweep(network: &Network, settings: &WebSettings) {
    if network.shelf.is_empty() {
        return;
    }
    let Ok(members) = facts::members(&network.engine).await else { return };
    let members: BTreeSet<String> = members.keys().map(ToString::to_string).collect();
    let most_bytes = if settings.gateway_listen.is_some() { settings.gateway_room } else { 0 };
    keep_only(network, most_bytes, move |record| members.contains(&record.studio)).await;
}

/// Removes all that a studio has left.
pub async fn clear(network: &Network, studio: NodeId) {
    keep_only(network, u64::MAX, move |record| record.studio != studio.to_string()).await;
}

async fn keep_only(network: &Network, most_bytes: u64, stays: impl Fn(&Record) -> bool + Send + 'static) {
    let shelf = Arc::clone(&network.shelf);
    if let Err(error) = blocking(move || shelf.sweep(most_bytes, stays)).await {
        tracing::warn!(%error, "a delivery that was left here cannot be removed yet");
    }
}
