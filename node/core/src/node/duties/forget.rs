//! Forgetting: the records of rolls of which nothing is left leave memory and store, and 32 bytes in a tombstone stay.
//!
//! A studio names such rolls in a tombstone. Every member answers with a receipt. Once all have that count, each node lets go of the
//! records by itself. Whoever still holds a shard gives no receipt, so no record of anything that can be rebuilt is ever forgotten.

use std::collections::BTreeSet;

use safelight_proto::id::{Hash, NodeId, RollId};
use safelight_proto::record::{Body, Tombstone};

use crate::manifest::receipt;
use crate::node::state::{Context, State};

const SCAN_INTERVAL_MS: u64 = 1_000;
/// Erased rolls are looked for this often, or once in a quarantine.
const NAMING_INTERVAL_MS: u64 = 3_600_000;
/// A tombstone costs a receipt from every member. So it is written for this many rolls at once; for fewer, a quarantine later.
const MANY_ROLLS: usize = 256;
const FEW_ROLLS: usize = 8;
const MAX_FORGOTTEN_PER_STEP: usize = 1024;

#[derive(Debug, Default)]
pub(crate) struct Forgetting {
    scan_due: u64,
    named_at: u64,
    /// The manifest's version and the members that counted when nothing was left to do.
    done: Option<(u64, Vec<NodeId>)>,
}

impl Forgetting {
    /// Returns the catalogs of the rolls that were forgotten.
    pub(crate) fn tick(
        &mut self,
        cx: &mut Context<Self>,
        has_strays: &dyn Fn(&State, &RollId) -> bool,
    ) -> BTreeSet<Hash> {
        let now = cx.now().steady;
        if self.scan_due > now || !cx.belongs() || !cx.has_synced_with_all() {
            return BTreeSet::new();
        }
        self.scan_due = now + SCAN_INTERVAL_MS;
        if self.named_at + NAMING_INTERVAL_MS.min(cx.settings().quarantine) <= now && cx.am_studio() {
            self.named_at = now;
            cx.publish(Tombstone::of(&erased(cx)).map(Body::Tombstone).collect());
        }
        if cx.manifest().tombstones().next().is_none() {
            return BTreeSet::new();
        }
        let members = cx.manifest().members().iter().map(|(id, _)| *id);
        let members: Vec<NodeId> = members.filter(|id| cx.is_near(id) || cx.counts(id)).collect();
        let state = (cx.manifest().version(), members.clone());
        if self.done.replace(state.clone()) == Some(state) {
            return BTreeSet::new();
        }
        // Only a roll's records tell which of the files that a power cut has left are its shards. The brake may keep them for good.
        if cx.memory().brake.held.is_none()
            && cx.manifest().entombed().any(|(roll, _)| cx.is_dead(&roll) && has_strays(cx, &roll))
        {
            self.done = None;
            return BTreeSet::new();
        }
        cx.publish(receipts(cx));
        forget(cx, &members)
    }
}

/// The rolls for a new tombstone, if it is time for one. A lineage goes as a whole: deleting any roll of it deletes its files in all.
fn erased(state: &State) -> Vec<RollId> {
    let (manifest, memory) = (state.manifest(), state.memory());
    let is_erased = |roll: &RollId| {
        state.time_left(roll) == Some(0)
            && manifest.claimants(roll).next().is_none()
            && !manifest.is_adopted(roll)
    };
    let is_new = |roll: &&RollId| manifest.tombstones_of(roll).next().is_none();
    let rolls = memory
        .dead
        .keys()
        .filter(is_new)
        .filter(|roll| is_erased(roll) && manifest.family_of(roll).iter().all(is_erased));
    let rolls: Vec<RollId> = rolls.copied().collect();
    let has_waited =
        |roll: &RollId| memory.dead[roll].saturating_add(2 * state.settings().quarantine) <= memory.running;
    let is_time = rolls.len() >= MANY_ROLLS || (rolls.len() >= FEW_ROLLS && rolls.iter().any(has_waited));
    let is_ours = || state.packer(&rolls[0], 0) == Some(state.id()) && state.behind(|_| true).is_empty();
    if is_time && is_ours() { rolls } else { Vec::new() }
}

/// The receipts that this node owes.
fn receipts(state: &State) -> Vec<Body> {
    let manifest = state.manifest();
    let holds = |roll: &RollId| {
        state.shards().of_roll(roll).next().is_some()
            || manifest.claimants(roll).any(|node| node == state.id())
    };
    let held: BTreeSet<RollId> =
        manifest.entombed().filter(|(roll, _)| holds(roll)).map(|(_, tombstone)| tombstone).collect();
    let owed = manifest
        .tombstones()
        .filter(|id| !held.contains(id) && manifest.receipt_of(*id, state.id()).is_none());
    BTreeSet::from_iter(owed).into_iter().map(receipt).collect()
}

fn forget(cx: &mut Context<Forgetting>, members: &[NodeId]) -> BTreeSet<Hash> {
    let mut catalogs = BTreeSet::new();
    let mut forgotten = 0;
    for (roll, tombstone) in cx.manifest().entombed().collect::<Vec<_>>() {
        let withdrawn = cx.manifest().withdrawn_claims(&roll, tombstone);
        if !withdrawn.is_empty() {
            cx.forget(roll, withdrawn);
        }
        let manifest = cx.manifest();
        let is_gone = manifest.claimants(&roll).next().is_none()
            && members.iter().all(|id| manifest.receipt_of(tombstone, *id).is_some());
        let is_needed = manifest.body(&roll).is_some() && !cx.is_dead(&roll);
        if is_gone && !is_needed && !manifest.is_adopted(&roll) && forgotten < MAX_FORGOTTEN_PER_STEP {
            catalogs.extend(manifest.body(&roll).map(|body| body.catalog_hash));
            cx.forget(roll, cx.manifest().keys_of(&roll));
            forgotten += 1;
        }
    }
    catalogs
}
