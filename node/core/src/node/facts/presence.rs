//! Peer presence: who is connected, who has been synced with, and how long the others have been silent.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::NodeId;

use crate::event::Memory;
use crate::time::Now;

/// The wall clock running ahead of the steady one by so much, milliseconds, means that this machine slept. Who answered before
/// a shorter sleep did so lately.
const SLEEP_MS: u64 = 9 * 60_000;

/// A connection from before that is still there after so long is alive, milliseconds: others are closed by then.
const PROVEN_ALIVE_MS: u64 = 60_000;

/// Only time in which this node ran counts as a peer's absence.
#[derive(Debug, Default)]
pub(crate) struct Presence {
    connected: BTreeSet<NodeId>,
    /// Members whose whole record set was fetched at least once since the start.
    synced: BTreeSet<NodeId>,
    /// Connected members whose records are awaited: not fetched since they connected, and not given up on.
    awaited: BTreeSet<NodeId>,
    /// When each last came within reach since the start, milliseconds of the steady clock.
    met: BTreeMap<NodeId, u64>,
    /// When each was last within reach since the start, milliseconds of the steady clock.
    parted: BTreeMap<NodeId, u64>,
    /// Members that are on this node's local network now.
    neighbours: BTreeSet<NodeId>,
    /// When each last left the local network since the start, milliseconds of the steady clock.
    left_network: BTreeMap<NodeId, u64>,
    /// How long each had been silent when this node started, milliseconds of running time.
    silent_before: BTreeMap<NodeId, u64>,
    started: Option<u64>,
    /// When this machine last woke up, and what the clocks said since, as far as something happened.
    woke: u64,
    latest: Now,
    /// By the wall clock.
    fell_asleep: u64,
    /// When presence was last saved, by the steady clock.
    saved: Option<u64>,
}

impl Presence {
    /// A member that never answered counts as silent since it appeared in the records.
    pub(crate) fn restore(&mut self, Memory { heard, met, running, .. }: &Memory) {
        let heard = heard.iter().map(|(node, heard)| (node, heard.running));
        let since = met.iter().map(|(node, since)| (node, *since)).chain(heard);
        self.silent_before = since.map(|(node, since)| (*node, running.saturating_sub(since))).collect();
    }

    pub(crate) fn connected(&self) -> &BTreeSet<NodeId> {
        &self.connected
    }

    pub(crate) fn synced(&self) -> &BTreeSet<NodeId> {
        &self.synced
    }

    pub(crate) fn awaited(&self) -> &BTreeSet<NodeId> {
        &self.awaited
    }

    /// Returns whether this is the first connection to `peer` since the start.
    pub(crate) fn connect(&mut self, peer: NodeId, now: Now) -> bool {
        if self.connected.insert(peer) {
            self.awaited.insert(peer);
        }
        self.met.insert(peer, now.steady).is_none()
    }

    pub(crate) fn disconnect(&mut self, peer: NodeId, now: Now) {
        self.connected.remove(&peer);
        self.awaited.remove(&peer);
        self.parted.insert(peer, now.steady);
        self.set_neighbour(peer, false, now);
    }

    pub(crate) fn neighbours(&self) -> &BTreeSet<NodeId> {
        &self.neighbours
    }

    pub(crate) fn set_neighbour(&mut self, peer: NodeId, present: bool, now: Now) {
        if present {
            self.neighbours.insert(peer);
        } else if self.neighbours.remove(&peer) {
            self.left_network.insert(peer, now.steady);
        }
    }

    /// How long `peer` has been connected without being on the local network, milliseconds; zero if it is not.
    pub(crate) fn apart_for(&self, peer: &NodeId, now: Now) -> u64 {
        if !self.connected.contains(peer) || self.neighbours.contains(peer) {
            return 0;
        }
        let since = self.met.get(peer).max(self.left_network.get(peer)).copied().unwrap_or(now.steady);
        now.steady.saturating_sub(since).min(self.awake_for(now))
    }

    /// Milliseconds since this node started or its machine woke up.
    pub(crate) fn awake_for(&self, now: Now) -> u64 {
        self.running_for(now).min(now.steady.saturating_sub(self.woke))
    }

    /// Stops waiting for the records of `peer`; `synced` tells whether they came.
    pub(crate) fn end_wait(&mut self, peer: NodeId, synced: bool) {
        self.awaited.remove(&peer);
        self.synced.extend(synced.then_some(peer));
    }

    /// Milliseconds since presence was saved; `None` before the first time.
    pub(crate) fn unsaved_for(&self, now: Now) -> Option<u64> {
        self.saved.map(|saved| now.steady.saturating_sub(saved))
    }

    pub(crate) fn note_saved(&mut self, now: Now) {
        self.saved = Some(now.steady);
    }

    /// Notes the time of an event; returns whether it is the first.
    pub(crate) fn start(&mut self, now: Now) -> bool {
        let passed = now.steady.saturating_sub(self.latest.steady);
        let slept = now.wall.saturating_sub(self.latest.wall) > passed.saturating_add(SLEEP_MS);
        if slept {
            self.woke = now.steady;
            self.fell_asleep = self.latest.wall;
        }
        self.latest = now;
        self.started.replace(self.started.unwrap_or(now.steady)).is_none()
    }

    pub(crate) fn running_for(&self, now: Now) -> u64 {
        now.steady.saturating_sub(self.started.unwrap_or(now.steady))
    }

    /// Whether `peer` answered within the last `most` milliseconds, by time that passed for everybody.
    pub(crate) fn answered_within(&self, most: u64, peer: &NodeId, now: Now) -> bool {
        let Some(met) = self.met.get(peer) else { return false };
        let last =
            if self.connected.contains(peer) { Some(now.steady) } else { self.parted.get(peer).copied() };
        last.is_some_and(|last| {
            let since_waking = *met >= self.woke || last >= self.woke.saturating_add(PROVEN_ALIVE_MS);
            since_waking && now.steady.saturating_sub(last) < most
        })
    }

    /// When a peer that is or just was connected last answered, by the wall clock. A connection may have died during a sleep.
    pub(crate) fn last_answer(&self, peer: &NodeId, now: Now) -> u64 {
        let is_unproven = self.met.contains_key(peer) && !self.answered_within(u64::MAX, peer, now);
        if is_unproven { self.fell_asleep } else { now.wall }
    }

    /// How long `peer` has been out of reach, milliseconds; only meaningful while it is.
    pub(crate) fn away_for(&self, peer: &NodeId, now: Now) -> u64 {
        match self.parted.get(peer) {
            Some(parted) => now.steady.saturating_sub(*parted),
            None => self.running_for(now) + self.silent_before.get(peer).copied().unwrap_or_default(),
        }
    }
}
