//! Packing: a roll of which much is dead gives way to a new one without the dead bytes.
//!
//! A studio makes the new roll out of the old one's files, and its record says which roll it replaces. From then on
//! nobody has to remember anything: the new roll *waits*, which means that it is cared for and shows nothing, until it
//! meets its rule by what is held. Then a studio says that it has its turn, the old roll shows nothing more, and dies as
//! any deleted roll does. What each of them shows meanwhile, whoever deletes or takes back what, follows from the records
//! ([`Relative`](crate::manifest::Relative)). One who crashed, or was outdone by another, leaves a roll that waits: it
//! gets its turn, or is given up once others are safe that carry all it does.

use std::collections::BTreeSet;

use safelight_proto::id::RollId;
use safelight_proto::record::{Body, Packed, Trash};

use crate::node::state::{Context, State};
use crate::place::Topology;

const SCAN_INTERVAL_MS: u64 = 1_000;
const FALLBACK_INTERVAL_MS: u64 = 60_000;

#[derive(Debug, Default)]
pub(crate) struct Packs {
    due: u64,
    fallback_due: u64,
}

impl Packs {
    /// Says what becomes of rolls that wait, one word for each lineage at a time.
    pub(crate) fn tick(&mut self, cx: &mut Context<Self>) {
        if self.due > cx.now().steady || !cx.am_studio() || cx.is_blind() {
            return;
        }
        self.due = cx.now().steady + SCAN_INTERVAL_MS;
        let mut waiting = cx.manifest().waiting();
        // What all was deleted of for a while may be gone when a file of it is wanted again, which an older roll still has.
        waiting.values_mut().for_each(|rolls| rolls.retain(|roll| cx.stored_bytes(roll) > 0));
        waiting.retain(|_, rolls| !rolls.is_empty());
        let gone = if self.fallback_due <= cx.now().steady { replaced_rolls(cx) } else { Vec::new() };
        if waiting.is_empty() && gone.is_empty() {
            return;
        }
        let topology = cx.topology();
        let ours = waiting.iter().filter(|(root, _)| cx.packer(root, 0) == Some(cx.id()));
        let words =
            ours.filter_map(|(_, rolls)| rolls.iter().find_map(|roll| resolve_waiting(cx, roll, &topology)));
        let back = gone.iter().find_map(|roll| fallback(cx, roll, &topology)).map(Body::Packed);
        let words: Vec<Body> = words.flatten().chain(back).collect();
        if !gone.is_empty() {
            self.fallback_due = cx.now().steady + FALLBACK_INTERVAL_MS;
        }
        cx.publish(words);
    }
}

/// The records that activate or abandon a waiting roll. Nothing while it does not meet its rule; nor while what dies by it would be
/// too much for the brake.
fn resolve_waiting(state: &State, roll: &RollId, topology: &Topology) -> Option<Vec<Body>> {
    let relative = state.manifest().relative(roll)?;
    if !state.meets(roll, topology) {
        return None;
    }
    let owners = &relative.owners;
    let word = |stands| Body::Packed(Packed { roll: *roll, stands });
    if owners.iter().any(|owner| relative.ancestors.contains(owner)) {
        let covered = owners.iter().filter(|owner| state.manifest().is_covered(owner, roll));
        let mut dying: Vec<RollId> = covered.copied().collect();
        let pieces = pieces_of(state, &dying);
        dying.extend(&pieces);
        let piece = |roll| Body::Trash(Trash::new(roll, true, BTreeSet::new()));
        let words = || [word(true)].into_iter().chain(pieces.into_iter().map(piece)).collect();
        return (!state.would_brake(&dying)).then(words);
    }
    match owners.iter().all(|owner| state.meets(owner, topology)) {
        true => (!state.would_brake(&[*roll])).then(|| vec![word(false)]),
        false if owners.iter().any(|owner| !state.is_readable(owner, topology)) => Some(vec![word(true)]),
        false => None,
    }
}

/// Rolls that carry nothing but pieces of large files that go with the `dying` rolls.
fn pieces_of(state: &State, dying: &[RollId]) -> Vec<RollId> {
    let manifest = state.manifest();
    let rolls = dying.iter().filter_map(|roll| manifest.roll(roll));
    let referred: BTreeSet<RollId> = rolls.flat_map(|(roll, _)| roll.references.iter().copied()).collect();
    let piece =
        |id: &&RollId| manifest.body(id).is_some_and(|roll| roll.files == 0 && manifest.is_shown(roll));
    let mut pieces: BTreeSet<RollId> = referred.iter().filter(piece).copied().collect();
    if pieces.is_empty() {
        return Vec::new();
    }
    for (roll, _) in manifest.rolls().filter(|(roll, _)| !manifest.is_trashed(roll)) {
        if !dying.contains(&roll.roll) {
            pieces.retain(|piece| !roll.references.contains(piece));
        }
    }
    pieces.into_iter().collect()
}

/// Rolls that gave way to others, and of which there is something yet.
fn replaced_rolls(state: &State) -> Vec<RollId> {
    let dead = state.memory().dead.keys();
    let related = dead.filter(|roll| state.manifest().relative(roll).is_some_and(|r| !r.owners.is_empty()));
    let here = related.filter(|roll| !state.manifest().holdings(roll).is_empty());
    here.filter(|roll| state.packer(roll, 0) == Some(state.id())).copied().collect()
}

/// A roll that gave way and is still here shows its files again when the one that carries them on was lost.
fn fallback(state: &State, roll: &RollId, topology: &Topology) -> Option<Packed> {
    let owners = &state.manifest().relative(roll)?.owners;
    let lost = owners.iter().find(|owner| !state.is_readable(owner, topology))?;
    state.is_readable(roll, topology).then_some(Packed { roll: *lost, stands: false })
}
