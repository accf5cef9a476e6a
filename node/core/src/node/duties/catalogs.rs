//! Every node keeps the list of files of every roll. This duty fetches those that are missing, and tells the others how
//! much this node knows.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, NodeId, RollId};
use safelight_proto::limit::FORMAT;
use safelight_proto::record::{Body, Head};

use crate::event::Effect;
use crate::node::state::{Context, State};
use crate::time::Now;

const MAX_FETCHES_IN_FLIGHT: usize = 4;
const RETRY_MS: u64 = 3_000;
const HEAD_INTERVAL_MS: u64 = 24 * 3_600_000;

#[derive(Debug, Default)]
pub(crate) struct Catalogs {
    pub(crate) kept: BTreeSet<Hash>,
    missing: BTreeMap<Hash, Missing>,
    head_due: u64,
    /// When the newest volume was made, milliseconds since 1970, as of this version of the volumes.
    newest_volume: u64,
    volumes_version: u64,
}

#[derive(Debug)]
struct Missing {
    /// The one node that is certain to have it.
    author: NodeId,
    /// The author was asked the last time, and did not give it.
    elsewhere: bool,
    under_way: bool,
    due: u64,
}

impl Catalogs {
    pub(crate) fn new(kept: BTreeSet<Hash>) -> Self {
        Self { kept, ..Self::default() }
    }

    /// A new peer may have what the others had not.
    pub(crate) fn retry(&mut self, now: Now) {
        for missing in self.missing.values_mut() {
            missing.due = missing.due.min(now.steady);
        }
    }

    pub(crate) fn keep(&mut self, hash: Hash) {
        self.kept.insert(hash);
    }

    pub(crate) fn fetched(&mut self, hash: Hash, kept: bool, now: Now) {
        if kept {
            self.missing.remove(&hash);
            self.kept.insert(hash);
        } else if let Some(missing) = self.missing.get_mut(&hash) {
            (missing.under_way, missing.due) = (false, now.steady + RETRY_MS);
        }
    }

    pub(crate) fn missing(&self) -> usize {
        self.missing.len()
    }

    pub(crate) fn lacks(&self, hash: &Hash) -> bool {
        self.missing.contains_key(hash)
    }

    /// Notes whether the catalog of `roll` has to be fetched. An erased roll's catalog is dropped everywhere, so it is not waited
    /// for, even if this node has only just started that roll's quarantine.
    pub(crate) fn review(&mut self, state: &State, roll: RollId) {
        let Some((body, author)) = state.manifest().roll(&roll) else { return };
        if state.is_dead(&roll) && !state.manifest().is_held(&roll) {
            self.missing.remove(&body.catalog_hash);
        } else if !self.kept.contains(&body.catalog_hash) {
            let missing = Missing { author, elsewhere: false, under_way: false, due: 0 };
            self.missing.entry(body.catalog_hash).or_insert(missing);
        }
    }

    pub(crate) fn tick(&mut self, cx: &mut Context<Self>) {
        self.fetch_catalogs(cx);
        if (self.has_volume_been_added(cx) || self.head_due <= cx.now().steady) && cx.belongs() {
            self.head_due = cx.now().steady + HEAD_INTERVAL_MS;
            let head = Head {
                records: cx.manifest().count(),
                fingerprint: cx.manifest().fingerprint(),
                format: FORMAT,
            };
            cx.publish(vec![Body::Head(head)]);
        }
    }

    /// A head after a new volume shows every member that this node was not silent when that volume was added.
    fn has_volume_been_added(&mut self, state: &State) -> bool {
        let version = state.manifest().volumes_version();
        if std::mem::replace(&mut self.volumes_version, version) == version {
            return false;
        }
        let made = state.manifest().each_volume().map(|(_, info)| info.since);
        let newest = made.filter(|since| state.now().is_credible(*since)).max().unwrap_or(0);
        std::mem::replace(&mut self.newest_volume, newest) < newest
    }

    fn fetch_catalogs(&mut self, cx: &mut Context<Self>) {
        let peers: Vec<NodeId> = cx.connected().iter().copied().collect();
        if peers.is_empty() {
            return;
        }
        let under_way = self.missing.values().filter(|missing| missing.under_way).count();
        let now = cx.now().steady;
        let ready = self.missing.iter_mut().filter(|(_, missing)| !missing.under_way && missing.due <= now);
        for (&hash, missing) in ready.take(MAX_FETCHES_IN_FLIGHT.saturating_sub(under_way)) {
            let anybody = peers[cx.random_below(peers.len() as u64) as usize];
            (missing.under_way, missing.due) = (true, now);
            // The author first: until another has fetched it, nobody else can help.
            let ask_author = !missing.elsewhere && peers.contains(&missing.author);
            missing.elsewhere = ask_author;
            let from = if ask_author { missing.author } else { anybody };
            cx.emit(Effect::FetchCatalog { hash, from });
        }
    }

    /// Lets go of the lists of files of rolls that are gone for good. After a crash they are found here again, and the
    /// rolls are due again.
    pub(crate) fn drop_gone(&mut self, state: &State, due: &BTreeSet<RollId>) -> Vec<Effect> {
        let named = |roll: &RollId| state.manifest().roll(roll).map(|(body, _)| body.catalog_hash);
        let gone = due.iter().filter(|roll| is_gone(state, roll)).filter_map(named);
        self.drop_all(state, gone.collect())
    }

    /// Lets go of lists of files that no roll needs any more.
    pub(crate) fn drop_all(&mut self, state: &State, mut gone: BTreeSet<Hash>) -> Vec<Effect> {
        gone.retain(|hash| self.kept.contains(hash) || self.missing.contains_key(hash));
        if gone.is_empty() {
            return Vec::new();
        }
        // A forged roll may name the list of another.
        for (roll, _) in state.manifest().rolls() {
            if gone.contains(&roll.catalog_hash) && !is_gone(state, &roll.roll) {
                gone.remove(&roll.catalog_hash);
            }
        }
        self.missing.retain(|hash, _| !gone.contains(hash));
        gone.into_iter().filter(|hash| self.kept.remove(hash)).map(Effect::DropCatalog).collect()
    }
}

/// Whether `roll` is gone for good: its quarantine is over here, and nobody says any more that he has anything of it.
/// Should somebody come back who does, it is not.
fn is_gone(state: &State, roll: &RollId) -> bool {
    state.time_left(roll) == Some(0) && !state.manifest().is_held(roll)
}

#[cfg(test)]
mod tests;
