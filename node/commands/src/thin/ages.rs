//! Counts a studio's running time and notes when rolls arrive, so that no wrong clock makes a version look old.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, Signal};
use safelight_core::files::arrivals::Arrivals;
use safelight_core::node::Node;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_library::store::with_store;
use safelight_proto::id::{NodeId, RollId};
use safelight_proto::record::Hlc;
use safelight_store::Store;

use crate::app::App;

const KEY: &str = "arrivals";
/// Ticks are counted and not measured, so sleep and a jumping clock add nothing.
const TICK_MS: u64 = 5_000;
/// What a restart forgets only makes versions look younger.
const SAVE_INTERVAL_MS: u64 = 600_000;

/// [`Arrivals`] in the store.
type Stored = (u64, Vec<([u8; 32], u64, u64)>);

pub fn load(store: &Store) -> Arrivals {
    let (running_ms, sightings): Stored = store.document(KEY);
    let mut arrivals = Arrivals { running_ms, ..Arrivals::default() };
    for (author, newest, seen_ms) in sightings {
        arrivals.sightings.entry(NodeId(author)).or_default().push((Hlc(newest), seen_ms));
    }
    arrivals
}

fn stored(arrivals: &Arrivals) -> Stored {
    let sightings = arrivals.sightings.iter().flat_map(|(author, sightings)| {
        sightings.iter().map(|(newest, seen_ms)| (author.0, newest.0, *seen_ms))
    });
    (arrivals.running_ms, sightings.collect())
}

/// Runs once for each tick.
pub struct AgeCounter {
    app: Arc<App>,
    /// The manifest's version at the last tick.
    seen: Option<u64>,
    unsaved_ms: u64,
}

impl AgeCounter {
    pub fn new(app: &Arc<App>) -> Self {
        Self { app: Arc::clone(app), seen: None, unsaved_ms: 0 }
    }
}

impl Worker for AgeCounter {
    const JOB: Job = Job { name: "ages", activity: "counting the ages of versions" };

    fn signals(&self) -> Vec<&Signal> {
        Vec::new()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let app = &self.app;
        let seen = self.seen;
        if seen.is_some() {
            app.arrivals.lock().running_ms += TICK_MS;
            self.unsaved_ms += TICK_MS;
        }
        let changed = app.engine.core.ask(move |node| {
            let version = Some(node.manifest().version());
            (version, if version == seen { BTreeMap::new() } else { newest_rolls(node) })
        });
        let (version, newest) = changed.await?;
        self.seen = version;
        newest.into_iter().for_each(|(author, newest)| app.arrivals.lock().note(author, newest));
        if self.unsaved_ms >= SAVE_INTERVAL_MS {
            let stored = stored(&app.arrivals.lock());
            with_store(&app.engine, move |store| store.keep_document(KEY, &stored)).await?;
            self.unsaved_ms = 0;
        }
        Ok(Next::After(Duration::from_millis(TICK_MS)))
    }

    fn pause(_cost: Duration) -> Duration {
        Duration::from_millis(TICK_MS)
    }
}

fn newest_rolls(node: &Node) -> BTreeMap<NodeId, Hlc> {
    let mut newest = BTreeMap::new();
    for (roll, author) in node.manifest().rolls() {
        let timestamp = node.manifest().roll_timestamp(&roll.roll).unwrap_or_default();
        newest.entry(author).and_modify(|known| *known = timestamp.max(*known)).or_insert(timestamp);
    }
    newest
}

/// For how many milliseconds a roll has been known. A tick may have passed before it was seen, and one since the last was counted.
pub(super) fn known_for(node: &Node, arrivals: &Arrivals, roll: &RollId) -> Option<u64> {
    let (_, author) = node.manifest().roll(roll)?;
    Some(arrivals.age_ms(author, node.manifest().roll_timestamp(roll)?) + 2 * TICK_MS)
}
