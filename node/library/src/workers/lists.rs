//! Finishes pending moves, and mends lists of files that need pieces which are gone.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::Failure;
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_proto::id::RollId;
use safelight_proto::record::{Body, Packed};

use crate::deletions::pending;
use crate::rewrite::relink::relink;

/// Between two rounds: this, or so many times as long as the search for broken lists takes, up to a limit.
const ROUND: Duration = Duration::from_secs(1);
const ROUND_FACTOR: u32 = 200;
const LONGEST_ROUND: Duration = Duration::from_secs(60);
/// The pause between two attempts at a list doubles up to this, and starts over when files come or go.
const LONGEST_PAUSE: Duration = Duration::from_secs(3600);

struct Retry {
    at: Instant,
    pause: Duration,
}

#[derive(Default)]
struct Mender {
    retries: BTreeMap<RollId, Retry>,
    /// The manifest's version and the number of drives that answered at the last search.
    searched: Option<(u64, usize)>,
    /// The numbers of files and of such drives then.
    library: (u64, usize),
    cost: Duration,
}

/// Runs until the node stops. A vault cannot read lists.
pub async fn run(engine: Arc<Engine>) {
    if engine.reading_key.is_none() {
        return;
    }
    let mut mender = Mender::default();
    loop {
        tokio::time::sleep((mender.cost * ROUND_FACTOR).clamp(ROUND, LONGEST_ROUND)).await;
        if engine.home.is_full() {
            continue;
        }
        if let Err(failure) = mender.round(&engine).await.and(pending::finish(&engine).await) {
            tracing::warn!("a list of files cannot be updated now, it is tried again later: {failure}");
        }
    }
}

impl Mender {
    async fn round(&mut self, engine: &Arc<Engine>) -> Result<(), Failure> {
        let searched = self.searched.filter(|_| self.retries.is_empty());
        let asked = engine.core.ask(move |node| {
            let (begun, manifest) = (Instant::now(), node.manifest());
            let now = (manifest.version(), node.answering().volumes().len());
            let files = || manifest.rolls().map(|(roll, _)| manifest.files_left(roll)).sum();
            let is_due = !node.is_behind() && searched != Some(now);
            is_due.then(|| (now, (files(), now.1), node.broken_lists(), begun.elapsed()))
        });
        self.cost = Duration::ZERO;
        let Some((now, library, broken, cost)) = asked.await? else { return Ok(()) };
        let (mut before, has_news) = (std::mem::take(&mut self.retries), self.library != library);
        (self.searched, self.library, self.cost) = (Some(now), library, cost);
        let mut outcome = Ok(());
        for (roll, lost) in broken {
            // Not at first sight: the records of a new roll arrive one by one.
            let first = Retry { at: Instant::now() + ROUND, pause: ROUND };
            let mut retry =
                before.remove(&roll.roll).filter(|retry| !has_news || retry.pause == ROUND).unwrap_or(first);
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
