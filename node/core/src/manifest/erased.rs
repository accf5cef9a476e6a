//! Tombstones: how the records of erased rolls are forgotten.
//!
//! A tombstone deletes the rolls that it names, as their trash records did. So records that a node brings back after years revive
//! nothing, and a thief's tombstone is a deletion like any other. Each member answers it with a *receipt* once it holds nothing
//! of these rolls. Forgetting is no part of merging: a node lets go of records afterwards, when the receipts allow it.

use std::collections::BTreeSet;

use safelight_proto::id::{NodeId, RollId};
use safelight_proto::record::{Body, Holding, Key};

use super::view::{HIGH_NODE, HIGH_ROLL, LOW_NODE, LOW_ROLL};
use super::{Change, Entry, Manifest, Permission};
use crate::repair::NOWHERE;

#[derive(Debug, Clone, Default)]
pub(super) struct Tombstones {
    /// By id and author.
    all: BTreeSet<(RollId, NodeId)>,
    /// The rolls that still have records, each with the tombstones that name it.
    named: BTreeSet<(RollId, RollId, NodeId)>,
}

/// The record by which a node says that it holds nothing of what a tombstone names.
pub fn receipt(tombstone: RollId) -> Body {
    Body::Holding(Holding { roll: tombstone, volume: NOWHERE, held: Vec::new() })
}

fn named_by(entry: Option<&Entry>) -> &[RollId] {
    match entry.map(|entry| &entry.body) {
        Some(Body::Tombstone(tombstone)) => tombstone.rolls(),
        _ => &[],
    }
}

fn is_claim(entry: &Entry) -> bool {
    matches!(&entry.body, Body::Holding(holding) if !holding.held.is_empty())
}

impl Manifest {
    /// The record of `key` is another now, or none, where it was `old`.
    pub(super) fn note_tombstones(&mut self, key: &Key, old: Option<&Entry>) {
        let Some(roll) = key.roll() else { return };
        let Self { entries, tombstones, lineages, .. } = self;
        if let Key::Trash(id, by) = key {
            for (named, stands) in [(named_by(old), false), (named_by(entries.get(key)), true)] {
                let mark = |set: &mut Tombstones, roll| match stands {
                    true => set.named.insert((roll, *id, *by)),
                    false => set.named.remove(&(roll, *id, *by)),
                };
                for roll in named.iter().filter(|roll| !entries.of_roll(roll).is_empty()) {
                    mark(tombstones, *roll);
                    lineages.touch(roll);
                }
            }
            _ = match named_by(entries.get(key)) {
                [] => tombstones.all.remove(&(*id, *by)),
                _ => tombstones.all.insert((*id, *by)),
            };
        }
        match entries.of_roll(roll).len() {
            0 => tombstones.named.extract_if(naming(roll), |_| true).for_each(drop),
            1 if old.is_none() => {
                let names = |(id, by): &&(RollId, NodeId)| {
                    named_by(entries.get(&Key::Trash(*id, *by))).binary_search(roll).is_ok()
                };
                tombstones
                    .named
                    .extend(tombstones.all.iter().filter(names).map(|(id, by)| (*roll, *id, *by)));
            }
            _ => {}
        }
    }

    /// The ids of all tombstones.
    pub fn tombstones(&self) -> impl Iterator<Item = RollId> {
        self.tombstones.all.iter().map(|(id, _)| *id)
    }

    /// Whether a tombstone names `roll`, also after its records were forgotten.
    pub fn is_entombed(&self, roll: &RollId) -> bool {
        let mut all = self.tombstones.all.iter();
        all.any(|(id, by)| named_by(self.get(&Key::Trash(*id, *by))).binary_search(roll).is_ok())
    }

    /// The tombstones that name `roll`, as long as it has records.
    pub(crate) fn tombstones_of(&self, roll: &RollId) -> impl Iterator<Item = (RollId, &Entry)> {
        let named = self.tombstones.named.range(naming(roll));
        named.filter_map(|(_, id, by)| Some((*id, self.get(&Key::Trash(*id, *by))?)))
    }

    /// The rolls that a tombstone names and that still have records, each with that tombstone.
    pub(crate) fn entombed(&self) -> impl Iterator<Item = (RollId, RollId)> {
        self.tombstones.named.iter().map(|(roll, id, _)| (*roll, *id))
    }

    /// The answer of `node` to a tombstone.
    pub(crate) fn receipt_of(&self, tombstone: RollId, node: NodeId) -> Option<&Entry> {
        self.get(&receipt(tombstone).key(node))
    }

    /// Who says to hold shards of `roll`, on whichever drive.
    pub(crate) fn claimants(&self, roll: &RollId) -> impl Iterator<Item = NodeId> {
        self.of_roll(roll, |_| true).filter(|entry| is_claim(entry)).map(|entry| entry.author)
    }

    /// Whether an adoption carries records of `roll`. Those would come back from it.
    pub(crate) fn is_adopted(&self, roll: &RollId) -> bool {
        self.of_roll(roll, |_| true).any(|entry| self.members().is_removed(&entry.author))
    }

    /// The claims to `roll` that their authors have withdrawn by a receipt. A node that was away brings such back.
    pub(crate) fn withdrawn_claims(&self, roll: &RollId, tombstone: RollId) -> Vec<Key> {
        let is_withdrawn = |claim: &&Entry| {
            self.receipt_of(tombstone, claim.author).is_some_and(|receipt| claim.hlc < receipt.hlc)
        };
        let claims = self.of_roll(roll, |_| true).filter(|entry| is_claim(entry)).filter(is_withdrawn);
        claims.map(|claim| claim.body.key(claim.author)).collect()
    }

    /// The keys of all records of `roll`.
    pub(crate) fn keys_of(&self, roll: &RollId) -> Vec<Key> {
        self.entries.of_roll(roll).iter().map(|(key, _)| key.clone()).collect()
    }

    /// Lets go of records of one roll.
    pub(crate) fn forget(&mut self, roll: &RollId, keys: Vec<Key>, change: &mut Change) {
        let parent = self.body(roll).and_then(|body| body.replaces.as_ref()).map(|replaced| replaced.roll);
        for key in keys {
            self.fall(key, Permission::Void, change);
        }
        if self.entries.of_roll(roll).is_empty() {
            self.index.declared.remove(&Key::Trash(*roll, LOW_NODE));
            self.index.declared.remove(&Key::Packed(*roll, LOW_NODE));
            self.index.joining.remove(roll);
            parent.iter().for_each(|parent| self.lineages.disown(parent, roll));
        }
        self.trace();
    }
}

fn naming(roll: &RollId) -> std::ops::RangeInclusive<(RollId, RollId, NodeId)> {
    (*roll, LOW_ROLL, LOW_NODE)..=(*roll, HIGH_ROLL, HIGH_NODE)
}
