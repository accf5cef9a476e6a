//! The one thread that owns the core: takes events in, makes what they change durable, and only then lets the effects
//! out. It is the only reader of the clocks.
//!
//! Events that wait are handled together and share one commit, so a burst of receipts costs one fsync.
//!
//! While the disk of the home is full, the steps that found no room wait for it, and nothing of them gets out. Questions are
//! answered, what peers want and would say again is turned away, what somebody waits for is refused, and the rest waits.

mod changes;
mod clock;
mod handle;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use safelight_core::event::{Effect, Event, Step, Token};
use safelight_core::node::Node;
use safelight_store::{Store, StoreError};

use self::clock::Clock;
pub use self::handle::{Core, Inbox, Stopped, Unsettled, channel};
use self::handle::{Message, QueuedEvent, Settled};

/// Events that share one commit.
const TOGETHER: usize = 256;
/// Steps that found no room are tried again after this, once the disk has room; after every failure it is twice as long.
const AGAIN: Duration = Duration::from_secs(1);
/// They are tried again after this whatever the disk says: a quota does not show.
const AGAIN_ANYHOW: Duration = Duration::from_secs(30);

/// Performs effects. Called on the core's thread: it hands work over and returns.
pub trait Perform: Send {
    /// Starts to perform one effect.
    fn perform(&mut self, effect: Effect);
    /// Lets someone go who waits for an answer that cannot be given now.
    fn turn_away(&mut self, token: Token);
}

/// Whether the core goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Next {
    GoOn,
    Stop,
}

/// Owns the core and runs until it is stopped, or the database fails.
pub struct Driver<P> {
    node: Node,
    store: Arc<Store>,
    perform: P,
    inbox: Inbox,
    /// Messages that were taken out of the inbox and come first.
    waiting: VecDeque<Message>,
    /// Steps from before it ran that found no room.
    first: Vec<Step>,
    clock: Clock,
}

impl<P: Perform> Driver<P> {
    /// A driver for `node`, with its store. What `first` writes is durable when this returns, unless the disk is full.
    pub fn new(
        node: Node,
        first: Step,
        store: Arc<Store>,
        perform: P,
        inbox: Inbox,
    ) -> Result<Self, StoreError> {
        let waiting = VecDeque::new();
        let mut driver =
            Self { node, store, perform, inbox, waiting, first: vec![first], clock: Clock::start() };
        match driver.store.commit(&driver.first) {
            Ok(proofs) => {
                let steps = std::mem::take(&mut driver.first);
                driver.release(steps.into_iter().zip(proofs));
            }
            // Its thread tries them again.
            Err(error) if error.is_full() => {}
            Err(error) => return Err(error),
        }
        Ok(driver)
    }

    /// Runs. Blocks its thread.
    pub fn run(mut self) -> Result<(), StoreError> {
        let first = std::mem::take(&mut self.first);
        if !first.is_empty() && self.make_durable(first, Vec::new())? == Next::Stop {
            return Ok(());
        }
        loop {
            let Some(message) = self.waiting.pop_front().or_else(|| self.inbox.messages.blocking_recv())
            else {
                return Ok(());
            };
            match message {
                Message::Stop => return Ok(()),
                // The first answer after waking must not be that of the evening before.
                Message::Question(_) if self.clock.has_slept() => {
                    let tick = QueuedEvent { event: Box::new(Event::Tick), settled: None, _place: None };
                    self.waiting.push_front(message);
                    self.waiting.push_front(Message::Event(tick));
                }
                Message::Question(question) => question(&self.node),
                Message::Event(told) => {
                    let batch = self.batch(told);
                    if self.handle(batch)? == Next::Stop {
                        return Ok(());
                    }
                }
            }
        }
    }

    /// The events that wait, up to the first message that is none.
    fn batch(&mut self, first: QueuedEvent) -> Vec<QueuedEvent> {
        let mut batch = vec![first];
        while batch.len() < TOGETHER {
            match self.waiting.pop_front().or_else(|| self.inbox.messages.try_recv().ok()) {
                Some(Message::Event(told)) => batch.push(told),
                Some(other) => {
                    self.waiting.push_front(other);
                    break;
                }
                None => break,
            }
        }
        batch
    }

    fn handle(&mut self, batch: Vec<QueuedEvent>) -> Result<Next, StoreError> {
        let (mut steps, mut settled) = (Vec::new(), Vec::new());
        for told in batch {
            steps.push(self.node.handle(*told.event, self.clock.now()));
            settled.extend(told.settled);
        }
        self.make_durable(steps, settled)
    }

    /// Commits steps, lets their effects out and tells who waits. On a full disk nobody waits longer than for the first try, and
    /// the same steps are tried again until there is room.
    fn make_durable(&mut self, steps: Vec<Step>, mut settled: Vec<Settled>) -> Result<Next, StoreError> {
        let mut patience = AGAIN;
        let proofs = loop {
            match self.store.commit(&steps) {
                Ok(proofs) => break proofs,
                Err(error) if error.is_full() => {
                    if !self.inbox.held_up.swap(true, Ordering::AcqRel) {
                        tracing::error!(
                            "the disk of the node's home is full, what happens waits for room: {error}"
                        );
                    }
                    tell(settled.drain(..), Err(Unsettled::Waits));
                    if self.wait_for_room(patience) == Next::Stop {
                        return Ok(Next::Stop);
                    }
                    patience = AGAIN_ANYHOW.min(2 * patience);
                }
                Err(error) => return Err(error),
            }
        };
        if self.inbox.held_up.swap(false, Ordering::AcqRel) {
            tracing::info!("the disk of the node's home has room again, everything goes on");
        }
        self.release(steps.into_iter().zip(proofs));
        self.inbox.changes.publish(&self.node);
        tell(settled.into_iter(), Ok(()));
        Ok(Next::GoOn)
    }

    fn release(&mut self, steps: impl Iterator<Item = (Step, safelight_core::event::Committed)>) {
        for (step, proof) in steps {
            for effect in step.release(proof) {
                self.perform.perform(effect);
            }
        }
    }

    /// Answers questions until it is worth trying again.
    fn wait_for_room(&mut self, patience: Duration) -> Next {
        let since = Instant::now();
        let mut before = std::mem::take(&mut self.waiting);
        loop {
            let Some(message) = before.pop_front().or_else(|| self.inbox.messages.blocking_recv()) else {
                return Next::Stop;
            };
            match message {
                Message::Stop => return Next::Stop,
                Message::Question(question) => question(&self.node),
                // Ticks are not kept: they only say that it may be time.
                Message::Event(QueuedEvent { event, .. }) if matches!(*event, Event::Tick) => {
                    let waited = since.elapsed();
                    if waited >= AGAIN_ANYHOW || (waited >= patience && self.store.has_room()) {
                        self.waiting.append(&mut before);
                        return Next::GoOn;
                    }
                }
                Message::Event(told) => self.put_off(told),
            }
        }
    }

    /// Keeps an event for later, or says no to whoever waits for what comes of it.
    fn put_off(&mut self, mut told: QueuedEvent) {
        if told.settled.is_some() {
            return tell(told.settled.take().into_iter(), Err(Unsettled::NoRoom));
        }
        match &*told.event {
            Event::Asked { token, .. } | Event::Gossip { token, .. } | Event::Join { token, .. } => {
                self.perform.turn_away(*token);
            }
            _ => self.waiting.push_back(Message::Event(told)),
        }
    }
}

fn tell(settled: impl Iterator<Item = Settled>, outcome: Result<(), Unsettled>) {
    for settled in settled {
        // Whoever asked may have gone.
        let _ = settled.send(outcome);
    }
}
