//! Asks other members for records, catalogs and proofs, and answers when they ask.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use safelight_core::event::{Event, Question};
use safelight_drive::{Groups, check_proof};
use safelight_net::{Channel, RequestError};
use safelight_proto::id::{Hash, NodeId, RecordId, VolumeId};
use safelight_proto::limit;
use safelight_proto::message::{JoinReply, Request, Response};

use super::drives;
use crate::context::Engine;
use crate::holder::Holder;
use crate::probes::Doubt;
use crate::transfer;

/// An answer is waited for so long.
const PATIENCE: Duration = Duration::from_secs(30);
/// A proof must come so soon: fetching the shard from elsewhere first would take longer.
const PROOF_DEADLINE: Duration = Duration::from_secs(20);

/// Asks a member and tells the core what came of it.
pub async fn ask(engine: Arc<Engine>, to: NodeId, question: Question, request: Request) {
    let bytes = Bytes::from(request.encode());
    let answer = match engine.net.request(to, Channel::Member, bytes, PATIENCE).await {
        Ok(answer) => understood(&engine, to, &answer),
        Err(error) => {
            if matches!(error, RequestError::NotAccepted) {
                knock(&engine, to).await;
            }
            Err(error.to_string())
        }
    };
    engine.core.tell(Event::Answered { from: to, question, answer }).await;
}

/// Asks a member that does not talk to this node, through the door for strangers, whether it was removed.
async fn knock(engine: &Engine, to: NodeId) {
    let Ok(Some(request)) = engine.core.ask(move |node| node.knock(&to)).await else { return };
    let asked = engine.net.request(to, Channel::Join, Bytes::from(request.encode()), PATIENCE).await;
    match asked.ok().and_then(|answer| JoinReply::decode(&answer).ok()) {
        Some(JoinReply::Welcome { records, .. }) => engine.core.tell(Event::Told(records)).await,
        // It does not know this node yet, or cannot say: the next question is asked as ever.
        _ => tracing::debug!(%to, "a member takes this node for a stranger"),
    }
}

/// One question, one answer.
async fn exchange(
    engine: &Engine,
    to: NodeId,
    request: Request,
    patience: Duration,
) -> Result<Response, String> {
    let bytes = Bytes::from(request.encode());
    let answer =
        engine.net.request(to, Channel::Member, bytes, patience).await.map_err(|error| error.to_string())?;
    understood(engine, to, &answer)
}

fn understood(engine: &Engine, from: NodeId, answer: &[u8]) -> Result<Response, String> {
    Response::decode(answer).map_err(|error| {
        engine.net.disconnect(from, error.to_string());
        error.to_string()
    })
}

/// Sends a member the records it lacks, in messages of bounded size. What does not arrive is found missing again.
pub async fn push(engine: Arc<Engine>, to: NodeId, mut ids: Vec<RecordId>) {
    while !ids.is_empty() {
        let (store, asked) = (Arc::clone(&engine.store), ids.clone());
        let read = tokio::task::spawn_blocking(move || store.record_bytes(&asked, limit::ANSWER_BYTES)).await;
        let records = match read {
            Ok(Ok(records)) => records,
            Ok(Err(error)) => return tracing::error!("records could not be read: {error}"),
            Err(error) => return tracing::error!("reading records panicked: {error}"),
        };
        if records.is_empty() {
            return;
        }
        // A record that was superseded meanwhile is skipped by the store; at worst one is sent twice.
        ids.drain(..records.len().min(ids.len()));
        if exchange(&engine, to, Request::Push(records), PATIENCE).await.is_err() {
            return;
        }
    }
}

/// Asks a holder for a proof and tells the core whether it held.
pub async fn audit(
    engine: Arc<Engine>,
    of: NodeId,
    volume: VolumeId,
    (hash, bytes): (Hash, u64),
    groups: Vec<u64>,
    done: impl FnOnce(Result<bool, String>) -> Event,
) {
    let asked = Groups::from_indexes(groups.iter().copied());
    let outcome = match exchange(&engine, of, Request::Prove { volume, hash, groups }, PROOF_DEADLINE).await {
        Ok(Response::Chunk { bytes: proof, .. }) => {
            tokio::task::spawn_blocking(move || check_proof(hash, bytes, &asked, &proof))
                .await
                .map_err(|error| error.to_string())
        }
        Ok(Response::Refused(reason)) => {
            tracing::warn!(%of, %volume, "a holder gives no proof: {reason}");
            Ok(false)
        }
        Ok(_) => Ok(false),
        Err(error) => Err(error),
    };
    engine.core.tell(done(outcome)).await;
}

/// Brings a catalog blob here, indexes it where it can be read, and tells the core.
pub async fn fetch_catalog(engine: Arc<Engine>, hash: Hash, from: NodeId) {
    let fetched = async {
        if engine.home.is_full() {
            return Err("there is no room for it in this node's home".to_owned());
        }
        let mut blob: Vec<u8> = Vec::new();
        loop {
            let request = Request::GetCatalog { hash, offset: blob.len() as u64 };
            let Response::Chunk { total, bytes } = exchange(&engine, from, request, PATIENCE).await? else {
                return Err("it is not there".to_owned());
            };
            let whole = blob.len() as u64 + bytes.len() as u64;
            if bytes.is_empty() || whole > total || total > limit::CATALOG_BYTES_MAX + (limit::SEGMENT as u64)
            {
                return Err("the other node sends a catalog that cannot be".to_owned());
            }
            blob.extend(bytes);
            if whole == total {
                return Ok(blob);
            }
        }
    };
    let kept = match fetched.await {
        Ok(blob) => {
            let keeper = Arc::clone(&engine);
            let kept = tokio::task::spawn_blocking(move || keeper.catalogs.keep(&hash, &blob)).await;
            matches!(kept, Ok(Ok(())))
        }
        Err(reason) => {
            tracing::debug!(%hash, %from, "a catalog did not come: {reason}");
            false
        }
    };
    engine.core.tell(Event::Catalog { hash, kept }).await;
}

/// Answers a request for records. One that asks for a check of this node's drives gets their records, or no answer
/// while there is no result.
pub async fn records(engine: &Arc<Engine>, ids: Vec<RecordId>) -> Option<Response> {
    let ids = match drives::depth_asked(&ids) {
        Some(depth) => match drives::report(engine, depth).await {
            Ok(ids) => ids,
            Err(Doubt::Late) => return None,
            Err(Doubt::Unable) => return Some(Response::Refused("the records cannot be written now".into())),
        },
        None => ids,
    };
    let store = Arc::clone(&engine.store);
    Some(match tokio::task::spawn_blocking(move || store.record_bytes(&ids, limit::ANSWER_BYTES)).await {
        Ok(Ok(records)) => Response::Records(records),
        _ => Response::Refused("the records cannot be read now".into()),
    })
}

/// Answers a request for a piece of a catalog.
pub async fn catalog(engine: &Arc<Engine>, hash: Hash, offset: u64) -> Response {
    let engine = Arc::clone(engine);
    match tokio::task::spawn_blocking(move || engine.catalogs.read(&hash)).await {
        Ok(Ok(blob)) => piece(&blob, offset),
        _ => Response::Refused("the catalog is not here".into()),
    }
}

/// Answers an audit, unless a bucket has an outage.
pub async fn proof(engine: &Engine, volume: VolumeId, hash: Hash, groups: &[u64]) -> Option<Response> {
    let open = match Holder::of(engine, &volume) {
        Some(Holder::Folder(open)) => open,
        Some(Holder::Bucket(tended)) => return transfer::bucket::prove(engine, &tended, hash, groups).await,
        None => return Some(Response::Refused("the drive is not there".into())),
    };
    engine.scrubs.turn(volume).note_asked();
    Some(match open.prove(hash, &Groups::from_indexes(groups.iter().copied())).await {
        Ok(bytes) => Response::Chunk { total: bytes.len() as u64, bytes },
        Err(error) => {
            if error.is_failed_read() {
                transfer::unreadable::recheck(engine, &open, hash).await;
            }
            engine.volumes.changed.raise();
            Response::Refused(error.to_string())
        }
    })
}

fn piece(blob: &[u8], offset: u64) -> Response {
    let start = usize::try_from(offset).map_or(blob.len(), |offset| offset.min(blob.len()));
    let end = blob.len().min(start + limit::ANSWER_BYTES);
    Response::Chunk { total: blob.len() as u64, bytes: blob[start..end].to_vec() }
}
