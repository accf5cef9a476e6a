//! The lines to other places: what is sent there leaves room for everybody else who uses them.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use safelight_proto::id::NodeId;
use tokio::time::Instant;

use super::rate::{Rate, SIGNAL_EVERY};
use crate::connection::Way;
use crate::echo::Echo;
use crate::handle::NetHandle;
use crate::handle::stream::OpenError;

/// What passes in one go at most, as time: others' packets get in between.
const PIECE: Duration = Duration::from_millis(5);
/// The same, in bytes.
const PIECE_BYTES: std::ops::RangeInclusive<f64> = 1024.0..=65_536.0;
/// Most signals under way.
const SIGNALS: usize = 256;
/// A line is still watched for this long after the last piece: the next one may follow.
const LINGER: Duration = Duration::from_secs(2);
/// Wait before a node that did not answer is asked again.
const AGAIN: Duration = Duration::from_secs(2);

/// All lines on which something was sent since the start.
#[derive(Debug)]
pub struct Lines {
    /// Whether what is sent leaves room for others.
    yields: AtomicBool,
    lines: Mutex<BTreeMap<NodeId, Arc<Line>>>,
}

/// The way to one node.
#[derive(Debug)]
struct Line {
    /// Transfers on it.
    transfers: AtomicUsize,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    rate: Rate,
    /// A task listens how busy the line is.
    is_watched: bool,
    /// The node there runs a version without echoes, so nothing tells how busy the line is: it is sent to at full speed.
    has_no_echo: bool,
    bytes: u64,
    /// When all bytes that were let through so far have had their time.
    paid: Instant,
}

/// One transfer on a line.
#[derive(Debug)]
pub struct Transfer(Arc<Line>);

impl Default for Lines {
    fn default() -> Self {
        Self { yields: AtomicBool::new(true), lines: Mutex::default() }
    }
}

impl Lines {
    pub fn set_yields(&self, yields: bool) {
        self.yields.store(yields, Ordering::Relaxed);
    }

    /// Something is about to be sent to `node`. Nothing for one in the same home, or when `limit.yield` is off.
    pub fn begin(&self, net: &NetHandle, node: NodeId) -> Option<Transfer> {
        let is_far = || net.connected().get(&node).is_some_and(|connection| connection.way() != Way::Near);
        if !self.yields.load(Ordering::Relaxed) || !is_far() {
            return None;
        }
        let mut lines = self.lines.lock();
        let line = Arc::clone(lines.entry(node).or_insert_with(|| Arc::new(Line::new())));
        line.transfers.fetch_add(1, Ordering::Relaxed);
        let is_watched = std::mem::replace(&mut line.state.lock().is_watched, true);
        if !is_watched {
            tokio::spawn(watch(net.clone(), node, Arc::clone(&line)));
        }
        Some(Transfer(line))
    }
}

impl Transfer {
    /// Takes note of bytes that pass, and says until when to wait before the next.
    pub fn pass(&self, bytes: u64) -> Option<Instant> {
        let (mut state, now) = (self.0.state.lock(), Instant::now());
        state.bytes += bytes;
        if state.has_no_echo {
            return None;
        }
        let takes = Duration::from_secs_f64(bytes as f64 / state.rate.bytes_a_second());
        state.paid = state.paid.max(now.checked_sub(PIECE).unwrap_or(now)) + takes;
        (state.paid > now).then_some(state.paid)
    }

    /// Bytes that may pass in one go.
    pub fn piece(&self) -> usize {
        let state = self.0.state.lock();
        let bytes = state.rate.bytes_a_second() * PIECE.as_secs_f64();
        if state.has_no_echo {
            usize::MAX
        } else {
            bytes.clamp(*PIECE_BYTES.start(), *PIECE_BYTES.end()) as usize
        }
    }
}

impl Drop for Transfer {
    fn drop(&mut self) {
        self.0.transfers.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Line {
    fn new() -> Self {
        let state = State {
            rate: Rate::default(),
            is_watched: false,
            has_no_echo: false,
            bytes: 0,
            paid: Instant::now(),
        };
        Self { transfers: AtomicUsize::new(0), state: Mutex::new(state) }
    }

    /// Signals and listens until nothing is sent any more, or the connection ends.
    async fn listen(&self, mut echo: Echo) -> io::Result<()> {
        let (begun, every) = (Instant::now(), Duration::from_secs_f64(SIGNAL_EVERY));
        let mut signals: VecDeque<(Instant, u64)> = VecDeque::new();
        let (mut next, mut used) = (begun, begun);
        let since = |from: Instant| from.elapsed().as_secs_f64();
        while used.elapsed() < LINGER {
            if self.transfers.load(Ordering::Relaxed) > 0 {
                used = Instant::now();
            }
            if next <= Instant::now() {
                next = Instant::now() + every;
                if signals.len() < SIGNALS {
                    signals.push_back((Instant::now(), self.state.lock().bytes));
                    echo.signal().await?;
                }
                if let Some((sent, _)) = signals.front() {
                    self.state.lock().rate.waits(since(begun), since(*sent));
                }
            }
            let back = echo.back(next.saturating_duration_since(Instant::now())).await?;
            for (sent, bytes) in signals.drain(..back.min(signals.len())) {
                self.state.lock().rate.echoed(since(begun), since(sent), bytes);
            }
        }
        Ok(())
    }
}

/// Listens how busy a line is while something is sent.
async fn watch(net: NetHandle, node: NodeId, line: Arc<Line>) {
    loop {
        match net.open_echo(node).await {
            Ok(echo) => {
                {
                    let mut state = line.state.lock();
                    (state.rate, state.has_no_echo) = (state.rate.again(), false);
                }
                if let Err(error) = line.listen(echo).await {
                    tracing::debug!(%node, "the line is not heard any more: {error}");
                }
            }
            Err(error) => {
                line.state.lock().has_no_echo = matches!(error, OpenError::NotAccepted);
                tokio::time::sleep(AGAIN).await;
            }
        }
        let mut state = line.state.lock();
        if line.transfers.load(Ordering::Relaxed) == 0 {
            state.is_watched = false;
            return;
        }
    }
}
