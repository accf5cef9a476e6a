//! Finishes pending moves, and mends lists of files that need pieces which are gone.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Signal, timing};
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_proto::id::RollId;
use safelight_proto::record::{Body, Packed};

use crate::deletions::pending;
use crate::rewrite::relink::relink;

/// The pause after a search for broken lists is so many times as long as the search.
const PAUSE_FACTOR: u32 = 200;
const FIRST_PAUSE: Duration = Duration::from_secs(1);
/// The pause between two attempts at a list doubles up to this, and starts over when files come or go.
const LONGEST_PAUSE: Duration = Duration::from_secs(3600);

struct Retry {
    at: Instant,
    pause: Duration,
}

pub struct Mender {
    engine: Arc<Engine>,
    retries: BTreeMap<RollId, Retry>,
    /// The manifest's version and the number of drives that answered at the last search.
    searched: Option<(u64, usize)>,
    /// The numbers of files and of such drives then.
    library: (u64, usize),
    /// Of the search in the last run; zero if there was none.
    cost: Duration,
}

impl Worker for Mender {
    const JOB: Job = Job { name: "moves", activity: "finishing moves of photos between shoots" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.engine.core.changed(), self.engine.store.settings_changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        if self.engine.home.is_full() {
            return Ok(Next::soon());
        }
        self.mend().await.and(pending::finish(&self.engine).await)?;
        if !self.cost.is_zero() {
            return Ok(Next::After(timing().pause(FIRST_PAUSE, self.cost * PAUSE_FACTOR)));
        }
        Ok(Next::unless(self.retries.is_empty() && pending::PendingMove::all(&self.engine.store).is_empty()))
    }

    fn pause(_cost: Duration) -> Duration {
        FIRST_PAUSE
    }
}

impl Mender {
    pub fn new(engine: &Arc<Engine>) -> Self {
        Self {
            engine: Arc::clone(engine),
            retries: BTreeMap::new(),
            searched: None,
            library: (0, 0),
            cost: Duration::ZERO,
        }
    }

    async fn mend(&mut self) -> Result<(), Failure> {
        let engine = &self.engine;
        let searched = self.searched.filter(|_| self.retries.is_empty());
        let asked = engine.core.ask(move |node| {
            let begun = Instant::now();
            let manifest = node.manifest();
            let now = (manifest.version(), node.answering().volumes().len());
            let files = || manifest.rolls().map(|(roll, _)| manifest.files_left(roll)).sum();
            let is_due = !node.is_behind() && searched != Some(now);
            is_due.then(|| (now, (files(), now.1), node.broken_lists(), begun.elapsed()))
        });
        self.cost = Duration::ZERO;
        let Some((now, library, broken, cost)) = asked.await? else { return Ok(()) };
        let mut before = std::mem::take(&mut self.retries);
        let has_news = self.library != library;
        self.searched = Some(now);
        self.library = library;
        self.cost = cost;
        let mut outcome = Ok(());
        for (roll, lost) in broken {
            // Not at first sight: the records of a new roll arrive one by one.
            let first = Retry { at: Instant::now() + FIRST_PAUSE, pause: FIRST_PAUSE };
            let mut retry = before
                .remove(&roll.roll)
                .filter(|retry| !has_news || retry.pause == FIRST_PAUSE)
                .unwrap_or(first);
            if !hand_over(engine, roll.roll).await? && retry.at <= Instant::now() {
                outcome = outcome.and(relink(engine, &roll, &lost).await);
                let pause = LONGEST_PAUSE.min(retry.pause * 2);
                retry = Retry { at: Instant::now() + pause, pause };
            }
            self.retries.insert(roll.roll, retry);
        }
        outcome
    }
}

/// Whether a replacement of `old` is written already. It gets its turn as soon as it is as safe: unlike packing, this cannot wait
/// for the rule or the brake.
async fn hand_over(engine: &Engine, old: RollId) -> Result<bool, Failure> {
    let asked = engine
        .core
        .ask(move |node| node.waiting_replacement(&old).map(|new| (new, node.can_take_over(&new, &old))));
    let Some((roll, is_ready)) = asked.await? else { return Ok(false) };
    if is_ready {
        engine.core.settle(Event::Say(vec![Body::Packed(Packed { roll, stands: true })])).await?;
    }
    Ok(true)
}
