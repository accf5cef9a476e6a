//! When what waits for this computer's line will have gone up: by its order, the hours, and the measured speed.

use std::collections::BTreeMap;
use std::time::Duration;

use safelight_core::node::{Load, Node, Queued, Route};
use safelight_engine::Engine;
use safelight_proto::id::{NodeId, RollId};

use crate::pending::sent_in_part;

pub struct Timetable<'a> {
    engine: &'a Engine,
    /// The bytes that go up until a roll is through, or all for a node is. `None` where a receiver does not answer, or is paused.
    rolls: BTreeMap<RollId, Option<u64>>,
    nodes: BTreeMap<NodeId, u64>,
}

impl<'a> Timetable<'a> {
    pub fn new(engine: &'a Engine, node: &Node, work: &BTreeMap<Route, Load>) -> Self {
        let mut begun = sent_in_part(node, &engine.meter.read());
        let (mut table, mut total) = (Self { engine, rolls: BTreeMap::new(), nodes: BTreeMap::new() }, 0u64);
        for Queued { roll, to, bytes } in node.queue(work) {
            if node.is_near(&to) && (!node.is_paused(&to) || node.is_paused(&node.id())) {
                total = total.saturating_add(bytes.saturating_sub(begun.remove(&(to, roll)).unwrap_or(0)));
                table.nodes.insert(to, total);
                table.rolls.entry(roll).or_insert(Some(0)).iter_mut().for_each(|until| *until = total);
            } else {
                table.rolls.insert(roll, None);
            }
        }
        table
    }

    /// The time until the last of `rolls` has gone up.
    pub fn of_rolls(&self, rolls: impl IntoIterator<Item = RollId>) -> Option<Duration> {
        let queued: Option<Vec<u64>> =
            rolls.into_iter().filter_map(|roll| self.rolls.get(&roll).copied()).collect();
        self.time_for(queued?.into_iter().max()?)
    }

    /// The time until `node` has been sent everything.
    pub fn of_node(&self, node: &NodeId) -> Option<Duration> {
        self.time_for(*self.nodes.get(node)?)
    }

    fn time_for(&self, bytes: u64) -> Option<Duration> {
        let busy = Duration::try_from_secs_f64(bytes as f64 / self.engine.pace.uplink.speed()?).ok()?;
        self.engine.gate.time_for(busy)
    }
}
