//! Files from browsers, which may come in several requests.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::Stream;
use safelight_common::{Failure, NodeError};
use safelight_store::db::landing::{Arrival, Change, Origin, Route, Stage};
use tokio::sync::{Mutex, watch};

use super::Landing;
use super::draft::{Draft, next_piece};
use super::error::ReceiveError;
use super::folders::MAX_PATH_BYTES;
use crate::destination::names::SafePath;

/// An unfinished upload is kept for so long after its last bytes.
pub const EXPIRY: Duration = Duration::from_secs(2 * 24 * 3600);
/// Finished uploads that are still known after they were taken in.
const MAX_FINISHED: usize = 256;

/// Who writes to an upload. The newest request does: a phone that lost its network closes no connection.
#[derive(Default)]
pub(super) struct Turn {
    /// Has seen the bytes so far, if its count says so.
    hasher: Mutex<Option<Box<blake3::Hasher>>>,
    wanted: watch::Sender<()>,
}

/// Returns a file's name in its shoot: the last component of the name that a browser sent.
pub fn file_name(given: &str) -> Result<String, Failure> {
    if given.is_empty() || given.len() > MAX_PATH_BYTES {
        return Err(ReceiveError::UnusableName.into());
    }
    Ok(SafePath::new(given.as_bytes(), false).name.to_string_lossy().into_owned())
}

impl Draft {
    /// Keeps what has come of an upload, be it nothing yet or all of it.
    pub async fn keep_upload(
        self,
        route: Route,
        name: String,
        modified_ms: Option<u64>,
    ) -> Result<(u128, Arrival), Failure> {
        let (draft, arrival) = self.sync(route, name, modified_ms).await?;
        let (landing, id) = (Arc::clone(&draft.landing), draft.id);
        landing.alone(move |_| draft.keep(arrival.clone(), Vec::new()).map(|()| (id, arrival))).await
    }
}

impl Landing {
    /// An upload that this person began.
    pub fn upload(&self, id: u128, by: &str) -> Result<Arrival, Failure> {
        let finished =
            || self.state.lock().finished.iter().find(|known| known.0 == id).map(|known| known.1.clone());
        let is_theirs =
            |arrival: &Arrival| matches!(&arrival.route.origin, Origin::Browser { person } if person == by);
        Ok(self.arrival(id).or_else(finished).filter(is_theirs).ok_or(ReceiveError::NoUpload)?)
    }

    /// Adds a body to an upload at `offset`. Of one that is cut off, all that came is kept.
    pub async fn append<E: Send + 'static>(
        self: &Arc<Self>,
        id: u128,
        by: String,
        offset: u64,
        body: impl Stream<Item = Result<Bytes, E>> + Unpin + Send + 'static,
    ) -> Result<Arrival, Failure> {
        self.upload(id, &by)?;
        // A task of its own, as the request's ends with the connection.
        let task = tokio::spawn(Arc::clone(self).append_in_turn(id, by, offset, body));
        task.await.map_err(|error| NodeError::broke_off("receiving a file", error))?
    }

    async fn append_in_turn<E>(
        self: Arc<Self>,
        id: u128,
        by: String,
        offset: u64,
        mut body: impl Stream<Item = Result<Bytes, E>> + Unpin,
    ) -> Result<Arrival, Failure> {
        let turn = self.interrupt(id);
        let mut wanted = turn.wanted.subscribe();
        let mut hasher = turn.hasher.lock().await;
        let arrival = self.upload(id, &by)?;
        if arrival.offset() != offset {
            return Err(ReceiveError::WrongOffset { offset: arrival.offset() }.into());
        }
        if arrival.stage == Stage::Whole {
            return next_piece(&mut body)
                .await?
                .map_or(Ok(arrival), |_| Err(ReceiveError::LongerThanSaid.into()));
        }
        let mut draft = Draft::resume(&self, id, offset, arrival.bytes).await?;
        draft.hasher = hasher.clone().filter(|hasher| hasher.count() == offset).unwrap_or_default();
        let ended = loop {
            let piece = tokio::select! {
                piece = next_piece(&mut body) => piece,
                _ = wanted.changed() => Err(ReceiveError::CutOff.into()),
            };
            match piece {
                Ok(Some(piece)) => draft = draft.write(&piece).await?,
                end => break end,
            }
        };
        let (draft, arrival) = draft.sync(arrival.route, arrival.name, Some(arrival.modified_ms)).await?;
        let hashed = Some(draft.hasher.clone()).filter(|hasher| hasher.count() == draft.written);
        let arrival = self.alone(move |landing| landing.advance(draft, arrival)).await?;
        *hasher = hashed.filter(|_| arrival.stage != Stage::Whole);
        ended.map(|_| arrival)
    }

    fn advance(&self, draft: Draft, arrival: Arrival) -> Result<Arrival, Failure> {
        let id = draft.id;
        // It may have expired or been given up meanwhile, and its file with it.
        self.arrival(id).ok_or(ReceiveError::NoUpload)?;
        draft.keep(arrival.clone(), Vec::new())?;
        if arrival.stage == Stage::Whole {
            let finished = &mut self.state.lock().finished;
            finished.push_front((id, arrival.clone()));
            finished.truncate(MAX_FINISHED);
        }
        Ok(arrival)
    }

    /// Ends the request that writes to an upload, if one does.
    fn interrupt(&self, id: u128) -> Arc<Turn> {
        let turn =
            self.state.lock().arrivals.get(&id).map(|staged| Arc::clone(&staged.turn)).unwrap_or_default();
        turn.wanted.send_replace(());
        turn
    }

    /// Removes an unfinished upload. One that is whole is taken in all the same.
    pub async fn give_up(self: &Arc<Self>, id: u128, by: String) -> Result<(), Failure> {
        self.alone(move |landing| match landing.upload(id, &by)?.stage {
            Stage::Partial(_) => {
                landing.interrupt(id);
                landing.apply(vec![Change::Forget(id)])
            }
            _ => Ok(()),
        })
        .await
    }
}
