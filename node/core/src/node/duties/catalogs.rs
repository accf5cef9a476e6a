//! Every node keeps the list of files of every roll. This duty fetches those that are missing, and tells the others how
//! much this node knows.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, NodeId, RollId};
use safelight_proto::record::{Body, Head};

use crate::event::{Effect, Step};
use crate::node::state::State;
use crate::time::Now;

/// Catalogs on their way at once.
const MAX_FETCHES: usize = 4;

/// A catalog that could not be had is tried again after this long.
const RETRY_MS: u64 = 3_000;

/// A node says how much it knows this often.
const HEAD_EVERY_MS: u64 = 24 * 3_600_000;

/// Lists of files, and when to say how much is known.
#[derive(Debug, Default)]
pub(crate) struct Catalogs {
    /// Those that this node keeps.
    pub(crate) kept: BTreeSet<Hash>,
    missing: BTreeMap<Hash, Missing>,
    head_due: u64,
}

#[derive(Debug, Default)]
struct Attempt {
    under_way: bool,
    due: u64,
}

/// A catalog that is not kept here yet.
#[derive(Debug)]
struct Missing {
    /// Who wrote it: the one that has it for certain, as long as it lives.
    author: NodeId,
    /// The author was asked the last time, and did not give it.
    elsewhere: bool,
    attempt: Attempt,
}

impl Catalogs {
    pub(crate) fn new(kept: BTreeSet<Hash>) -> Self {
        Self { kept, ..Self::default() }
    }

    /// A new peer may have what the others had not.
    pub(crate) fn retry(&mut self, now: Now) {
        for missing in self.missing.values_mut() {
            missing.attempt.due = missing.attempt.due.min(now.steady);
        }
    }

    /// This one was written here.
    pub(crate) fn keep(&mut self, hash: Hash) {
        self.kept.insert(hash);
    }

    /// One is kept now, or could not be had.
    pub(crate) fn fetched(&mut self, hash: Hash, kept: bool, now: Now) {
        if kept {
            self.missing.remove(&hash);
            self.kept.insert(hash);
        } else if let Some(missing) = self.missing.get_mut(&hash) {
            missing.attempt = Attempt { under_way: false, due: now.steady + RETRY_MS };
        }
    }

    /// Catalogs of known rolls that this node does not keep yet.
    pub(crate) fn missing(&self) -> usize {
        self.missing.len()
    }

    /// Notes whether the catalog of `roll` has to be fetched. An erased roll's catalog is dropped everywhere, so it is not waited
    /// for, even if this node has only just started that roll's quarantine.
    pub(crate) fn review(&mut self, state: &State, roll: RollId) {
        let Some((body, author)) = state.manifest.roll(&roll) else { return };
        if state.is_dead(&roll) && !state.manifest.is_held(&roll) {
            self.missing.remove(&body.catalog_hash);
        } else if !self.kept.contains(&body.catalog_hash) {
            let missing = Missing { author, elsewhere: false, attempt: Attempt::default() };
            self.missing.entry(body.catalog_hash).or_insert(missing);
        }
    }

    pub(crate) fn tick(&mut self, state: &mut State, step: &mut Step) {
        self.fetch_catalogs(state, step);
        if self.head_due <= state.now.steady && state.manifest.members().get(&state.me).is_some() {
            self.head_due = state.now.steady + HEAD_EVERY_MS;
            let head = Head { records: state.manifest.count(), fingerprint: state.manifest.fingerprint() };
            state.say(vec![Body::Head(head)], step);
        }
    }

    fn fetch_catalogs(&mut self, state: &mut State, step: &mut Step) {
        let peers: Vec<NodeId> = state.connected.iter().copied().collect();
        if peers.is_empty() {
            return;
        }
        let under_way = self.missing.values().filter(|missing| missing.attempt.under_way).count();
        let ready: Vec<Hash> = self
            .missing
            .iter()
            .filter(|(_, missing)| !missing.attempt.under_way && missing.attempt.due <= state.now.steady)
            .map(|(hash, _)| *hash)
            .take(MAX_FETCHES.saturating_sub(under_way))
            .collect();
        for hash in ready {
            let anybody = peers[state.below(peers.len() as u64) as usize];
            let Some(missing) = self.missing.get_mut(&hash) else { continue };
            missing.attempt = Attempt { under_way: true, due: state.now.steady };
            // The author first: until another has fetched it, nobody else can help.
            let ask_author = !missing.elsewhere && peers.contains(&missing.author);
            missing.elsewhere = ask_author;
            let from = if ask_author { missing.author } else { anybody };
            step.effects.push(Effect::FetchCatalog { hash, from });
        }
    }

    /// Lets go of the lists of files of rolls that are gone for good. After a crash they are found here again, and the
    /// rolls are due again.
    pub(crate) fn drop_gone(&mut self, state: &State, due: &BTreeSet<RollId>, step: &mut Step) {
        let named = |roll: &RollId| state.manifest.roll(roll).map(|(body, _)| body.catalog_hash);
        let gone = due.iter().filter(|roll| state.is_gone(roll)).filter_map(named);
        let mut gone: BTreeSet<Hash> = gone.filter(|hash| self.kept.contains(hash)).collect();
        if gone.is_empty() {
            return;
        }
        // A forged roll may name the list of another.
        for (roll, _) in state.manifest.rolls() {
            if gone.contains(&roll.catalog_hash) && !state.is_gone(&roll.roll) {
                gone.remove(&roll.catalog_hash);
            }
        }
        for hash in gone {
            self.kept.remove(&hash);
            step.effects.push(Effect::DropCatalog(hash));
        }
    }
}
