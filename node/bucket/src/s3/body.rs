//! Bodies under way. A part may take an hour on a slow line, so time is limited between bytes and not for the whole.

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use http_body::{Body, Frame};
use parking_lot::Mutex;
use reqwest::Response;
use safelight_common::Notice;
use safelight_common::notice::Kind;
use safelight_net::pace::Pace;
use safelight_net::pace::uplink::Turn;
use tokio::time::{Instant, Sleep, sleep_until, timeout_at};

use crate::error::{BucketError, Result};

const STALL_TIMEOUT: Duration = Duration::from_secs(20);
/// Longer after bytes of an upload: megabytes of them may still wait in the socket.
const UPLOAD_STALL_TIMEOUT: Duration = Duration::from_secs(120);
const PIECE_BYTES: usize = 64 * 1024;

/// The moment by which a request must have moved on.
#[derive(Clone)]
pub(super) struct Progress(Arc<Mutex<Instant>>);

impl Progress {
    pub(super) fn new() -> Self {
        Self(Arc::new(Mutex::new(Instant::now() + STALL_TIMEOUT)))
    }

    pub(super) fn body(&self, rest: Bytes, pace: Arc<Pace>, turn: Option<Arc<Turn>>) -> reqwest::Body {
        reqwest::Body::wrap(Paced { rest, pace, turn, length: 0, pause: None, progress: self.clone() })
    }

    /// Waits for `work` until it stalls.
    pub(super) async fn watch<T>(&self, work: impl Future<Output = reqwest::Result<T>>) -> Result<T> {
        let (mut work, deadline) = (std::pin::pin!(work), || *self.0.lock());
        loop {
            match timeout_at(deadline(), &mut work).await {
                Ok(done) => return done.map_err(unreachable),
                Err(_) if deadline() > Instant::now() => {}
                Err(_) => return Err(BucketError::Unreachable { reason: "it has stopped answering".into() }),
            }
        }
    }
}

pub(super) async fn next_chunk(response: &mut Response) -> Result<Option<Bytes>> {
    Progress::new().watch(response.chunk()).await
}

/// Keeps the innermost reason, which says most.
pub(super) fn unreachable(error: reqwest::Error) -> BucketError {
    let error = error.without_url();
    let causes = std::iter::successors(Some(&error as &dyn std::error::Error), |error| error.source());
    let cause = causes.last().map(Notice::of_error).unwrap_or_default();
    // The reason travels to other nodes as text, where no page could fold the number away.
    let words = cause.parts().iter().filter(|(kind, _)| *kind != Kind::ErrorNumber);
    BucketError::Unreachable { reason: words.map(|(_, text)| text.as_str()).collect() }
}

struct Paced {
    rest: Bytes,
    pace: Arc<Pace>,
    turn: Option<Arc<Turn>>,
    /// Of the piece that waits for the pause.
    length: usize,
    pause: Option<Pin<Box<Sleep>>>,
    progress: Progress,
}

impl Body for Paced {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if self.rest.is_empty() {
            return Poll::Ready(None);
        }
        if self.pause.is_none() {
            self.length =
                self.rest.len().min(PIECE_BYTES).min(self.turn.as_deref().map_or(usize::MAX, Turn::piece));
            let bytes = self.length as u64;
            let until = self.pace.up.pass(bytes).max(self.turn.as_ref().and_then(|turn| turn.pass(bytes)));
            *self.progress.0.lock() = until.unwrap_or_else(Instant::now) + UPLOAD_STALL_TIMEOUT;
            self.pause = until.map(|until| Box::pin(sleep_until(until)));
        }
        if let Some(pause) = &mut self.pause {
            ready!(pause.as_mut().poll(cx));
        }
        self.pause = None;
        let length = self.length;
        Poll::Ready(Some(Ok(Frame::data(self.rest.split_to(length)))))
    }
}
