//! When what waits for this computer's line will have gone up: by its order, the hours, and the measured speed.

use std::collections::BTreeMap;
use std::time::Duration;

use safelight_common::Hours;
use safelight_core::node::{Load, Node, Queued, Route};
use safelight_engine::Engine;
use safelight_proto::id::{NodeId, RollId};

use crate::pending::sent_in_part;

pub struct Timetable<'a> {
    engine: &'a Engine,
    /// The bytes that go up until a roll has reached each of its receivers.
    rolls: BTreeMap<RollId, Vec<(NodeId, u64)>>,
    receivers: BTreeMap<NodeId, Receiver>,
}

struct Receiver {
    state: Readiness,
    hours: Option<Hours>,
    /// The bytes that go up until it has everything.
    until_bytes: u64,
}

/// Only receivers of one readiness wait for each other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Readiness {
    Now,
    InItsHours,
    /// It does not answer, or is paused.
    Unknown,
}

impl<'a> Timetable<'a> {
    pub fn new(engine: &'a Engine, node: &Node, work: &BTreeMap<Route, Load>) -> Self {
        let mut begun = sent_in_part(node, &engine.meter.read());
        let mut table = Self { engine, rolls: BTreeMap::new(), receivers: BTreeMap::new() };
        let mut totals = BTreeMap::<Readiness, u64>::new();
        for Queued { roll, to, bytes } in node.queue(work) {
            let receiver = table.receivers.entry(to).or_insert_with(|| Receiver::of(node, &to));
            let total = totals.entry(receiver.state).or_default();
            *total = total.saturating_add(bytes.saturating_sub(begun.remove(&(to, roll)).unwrap_or(0)));
            receiver.until_bytes = *total;
            table.rolls.entry(roll).or_default().push((to, *total));
        }
        table
    }

    /// The time until the last of `rolls` has gone up.
    pub fn of_rolls(&self, rolls: impl IntoIterator<Item = RollId>) -> Option<Duration> {
        let mut last = BTreeMap::<NodeId, u64>::new();
        for (to, bytes) in rolls.into_iter().filter_map(|roll| self.rolls.get(&roll)).flatten() {
            last.entry(*to).and_modify(|most| *most = (*most).max(*bytes)).or_insert(*bytes);
        }
        let times: Option<Vec<Duration>> = last.iter().map(|(to, bytes)| self.time_for(to, *bytes)).collect();
        times?.into_iter().max()
    }

    /// The time until `node` has been sent everything.
    pub fn of_node(&self, node: &NodeId) -> Option<Duration> {
        self.time_for(node, self.receivers.get(node)?.until_bytes)
    }

    fn time_for(&self, to: &NodeId, bytes: u64) -> Option<Duration> {
        let receiver = self.receivers.get(to).filter(|receiver| receiver.state != Readiness::Unknown)?;
        let busy = Duration::try_from_secs_f64(bytes as f64 / self.engine.pace.uplink.speed()?).ok()?;
        self.engine.gate.time_for(busy, receiver.hours.as_ref())
    }
}

impl Receiver {
    fn of(node: &Node, id: &NodeId) -> Self {
        let hours = hours_of(node, id);
        let state = if !node.is_near(id) || node.is_paused(id) && !node.is_paused(&node.id()) {
            Readiness::Unknown
        } else if hours.as_ref().and_then(Hours::opens_at).is_some() {
            Readiness::InItsHours
        } else {
            Readiness::Now
        };
        Self { state, hours, until_bytes: 0 }
    }
}

/// The hours in which a member copies, by the clock here.
pub fn hours_of(node: &Node, id: &NodeId) -> Option<Hours> {
    Hours::from_utc(&node.manifest().node(id)?.hours)
}
