//! The channel to the core's thread: events, questions, and why an event was not settled.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use safelight_common::runtime::{Erased, unerase};
use safelight_common::{Failure, NodeError, Signal};
use safelight_core::event::Event;
use safelight_core::node::Node;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

use super::changes::Changes;

/// Events that wait for the core; who has more waits.
pub(super) const WAITING: usize = 1024;
/// Questions that wait beside them, so that they are answered however many events wait for room on the disk.
const QUESTIONS: usize = 256;

/// The core is gone: the node is stopping, or its database failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("Safelight is stopping")]
pub struct Stopped;

/// Why an event was not settled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Unsettled {
    /// There is no core any more.
    #[error(transparent)]
    Stopped(#[from] Stopped),
    /// The disk is full, so the core was not told of it.
    #[error("the disk with this computer's data folder is full, so nothing was changed")]
    NoRoom,
    /// The core knows it, but the disk was full when it was to be written down. A power cut now would undo it.
    #[error(
        "the disk with this computer's data folder is full, so this will be done once there is space again"
    )]
    Waits,
}

/// Somebody who waits until an event is settled.
pub(super) type Settled = oneshot::Sender<Result<(), Unsettled>>;
pub(super) type Question<T = ()> = Box<dyn FnOnce(&Node) -> T + Send>;

/// An event on its way to the core.
pub(super) struct QueuedEvent {
    pub(super) event: Box<Event>,
    pub(super) settled: Option<Settled>,
    /// Its place among those that may wait; a tick and settings need none.
    pub(super) _place: Option<OwnedSemaphorePermit>,
}

pub(super) enum Message {
    Event(QueuedEvent),
    Question(Question),
    Stop,
}

/// The way to the core, for everyone else. Cheap to clone.
#[derive(Clone)]
pub struct Core {
    messages: mpsc::Sender<Message>,
    places: Arc<Semaphore>,
    held_up: Arc<AtomicBool>,
    changes: Arc<Changes>,
}

impl Core {
    /// Tells the core what happened.
    pub async fn tell(&self, event: Event) {
        // A core that is gone has no use for news.
        let _ = self.send(event, None).await;
    }

    /// Tells the core what happened, and returns when what follows from it is durable.
    pub async fn settle(&self, event: Event) -> Result<(), Unsettled> {
        if self.is_held_up() {
            // All places may be taken by what waits for room.
            return Err(Unsettled::NoRoom);
        }
        let (done, settled) = oneshot::channel();
        self.send(event, Some(done)).await?;
        settled.await.map_err(|_| Stopped)?
    }

    /// The same for what will be said again anyhow: while there is no room to write it down, it is let go of.
    pub async fn mention(&self, event: Event) -> Result<(), Stopped> {
        match self.settle(event).await {
            Err(Unsettled::Stopped(stopped)) => Err(stopped),
            Ok(()) | Err(Unsettled::NoRoom | Unsettled::Waits) => Ok(()),
        }
    }

    async fn send(&self, event: Event, settled: Option<Settled>) -> Result<(), Stopped> {
        let place = match event {
            // Time goes on however many events wait, and whoever makes it go on puts the settings of the hour to work.
            Event::Tick | Event::Configure(_) | Event::Stopping => None,
            _ => Some(Arc::clone(&self.places).acquire_owned().await.map_err(|_| Stopped)?),
        };
        let told = QueuedEvent { event: Box::new(event), settled, _place: place };
        self.messages.send(Message::Event(told)).await.map_err(|_| Stopped)
    }

    /// Asks the core something. What it answers is durable already, unless it [is held up](Self::is_held_up).
    pub async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&Node) -> T + Send + 'static,
    ) -> Result<T, Stopped> {
        Ok(unerase(self.ask_erased(Box::new(|node| Box::new(question(node)))).await?))
    }

    async fn ask_erased(&self, question: Question<Erased>) -> Result<Erased, Stopped> {
        let (answer, answered) = oneshot::channel();
        let question: Question = Box::new(move |node| drop(answer.send(question(node))));
        self.messages.send(Message::Question(question)).await.map_err(|_| Stopped)?;
        answered.await.map_err(|_| Stopped)
    }

    /// Whether some of what the core knows waits for room on the disk, and would be lost by a power cut. Within a question it
    /// is the truth of that moment.
    pub fn is_held_up(&self) -> bool {
        self.held_up.load(Ordering::Acquire)
    }

    /// Raised when records, shards, catalogs, peers or settings have changed, once that is durable.
    pub fn changed(&self) -> &Signal {
        &self.changes.signal
    }

    /// Whether nothing has changed for a while.
    pub(crate) fn is_quiet(&self) -> bool {
        self.changes.is_quiet() && !self.is_held_up()
    }

    /// Waits until `holds`, which is asked after each [change](Self::changed), or until the time is up.
    pub async fn until(&self, timeout: Duration, holds: fn(&Node) -> bool) -> Result<(), Stopped> {
        let deadline = tokio::time::Instant::now() + timeout;
        let mut changes = self.changed().subscribe();
        while !self.ask(holds).await? && tokio::time::Instant::now() < deadline {
            let _ = tokio::time::timeout_at(deadline, changes.changed()).await;
        }
        Ok(())
    }

    /// Ends the core, after all it was told before.
    pub async fn stop(&self) {
        self.tell(Event::Stopping).await;
        // A core that is gone has stopped.
        drop(self.messages.send(Message::Stop).await);
    }
}

/// The receiving end, before the thread runs.
pub struct Inbox {
    pub(super) messages: mpsc::Receiver<Message>,
    places: Arc<Semaphore>,
    pub(super) held_up: Arc<AtomicBool>,
    pub(super) changes: Arc<Changes>,
}

impl Drop for Inbox {
    fn drop(&mut self) {
        // Who waits for a place waits no longer.
        self.places.close();
    }
}

/// A way to a core that does not run yet.
pub fn channel() -> (Core, Inbox) {
    let (sender, messages) = mpsc::channel(WAITING + QUESTIONS);
    let places = Arc::new(Semaphore::new(WAITING));
    let core = Core { messages: sender, places, held_up: Arc::default(), changes: Arc::default() };
    let Core { places, held_up, changes, .. } = core.clone();
    (core, Inbox { messages, places, held_up, changes })
}

impl From<Stopped> for Failure {
    fn from(_: Stopped) -> Self {
        NodeError::Stopping.into()
    }
}

impl From<Unsettled> for Failure {
    fn from(unsettled: Unsettled) -> Self {
        match unsettled {
            Unsettled::Stopped(stopped) => stopped.into(),
            Unsettled::Waits => NodeError::WaitsForRoom.into(),
            Unsettled::NoRoom => NodeError::HomeFull.into(),
        }
    }
}
