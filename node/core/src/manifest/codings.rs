//! Decides which coding records of a roll count. A coding lists the hashes of its shards, so without it no shard can be fetched.

use std::collections::BTreeMap;

use safelight_proto::id::{CodingId, NodeId, RollId};
use safelight_proto::record::{Body, Coding, Key, Roll};
use safelight_proto::vocabulary::Role;

use super::{Entry, Manifest};

impl Manifest {
    /// The codings of `roll` that count: those by its own author, by studios, and by its witnesses if it
    /// [relies on them](Self::relies_on_witnesses). A node that adds shards publishes the coding again, and the longest list wins.
    /// Of records that contradict each other, a member's goes before a removed node's, and the author's before others'.
    pub fn codings(&self, roll: &RollId) -> BTreeMap<CodingId, &Coding> {
        self.chosen_codings(roll, |_| true)
    }

    /// One coding of `roll`.
    pub fn coding(&self, roll: &RollId, coding: &CodingId) -> Option<&Coding> {
        self.chosen_codings(roll, |other| other == coding).remove(coding)
    }

    /// Every record of one coding, whether it counts or not.
    pub(crate) fn coding_records(&self, roll: &RollId, coding: &CodingId) -> impl Iterator<Item = &Coding> {
        let records = self.of_roll(roll, move |key| matches!(key, Key::Coding(_, id, _) if id == coding));
        records.filter_map(|entry| match &entry.body {
            Body::Coding(coding) => Some(coding),
            _ => None,
        })
    }

    /// Whether the codings of all witnesses of `roll` count. Each may know only some, and whose roll record wins is chance.
    ///
    /// A vault could invent a coding and pass its audits. So this holds only where that gives it no new power, because a vault's
    /// roll record counts already, or where the roll would otherwise have no coding at all.
    pub(crate) fn relies_on_witnesses(&self, roll: &RollId) -> bool {
        let Some((_, author)) = self.roll(roll) else { return false };
        let mut codings = self.of_roll(roll, |key| matches!(key, Key::Coding(..)));
        !self.was_ever_studio(&author)
            || !codings.any(|entry| self.may_code(&entry.author, roll, Some(author)))
    }

    fn chosen_codings(
        &self,
        roll: &RollId,
        chosen: impl Fn(&CodingId) -> bool,
    ) -> BTreeMap<CodingId, &Coding> {
        let author = self.roll(roll).map(|(_, author)| author);
        // A removed node's record is only here if a studio has adopted it.
        let is_witnessed =
            |node: &NodeId| self.members().get(node).is_none() || self.confirms_roll(node, roll);
        let counts = |entry: &&Entry| {
            self.may_code(&entry.author, roll, author)
                || is_witnessed(&entry.author) && self.relies_on_witnesses(roll)
        };
        let said = self.of_roll(roll, |key| matches!(key, Key::Coding(_, coding, _) if chosen(coding)));
        let mut said: Vec<&Entry> = said.filter(counts).collect();
        if said.len() > 1 {
            said.sort_by_key(|e| {
                (self.members().get(&e.author).is_none(), Some(e.author) != author, e.rank())
            });
        }
        let mut codings: BTreeMap<CodingId, &Coding> = BTreeMap::new();
        for entry in said {
            let Body::Coding(coding) = &entry.body else { continue };
            let standing = codings.entry(coding.coding).or_insert(coding);
            if completes(coding, standing) {
                *standing = coding;
            }
        }
        codings
    }

    /// Whether `node`'s codings of `roll` always count. `author` is the author of the roll record that counts.
    fn may_code(&self, node: &NodeId, roll: &RollId, author: Option<NodeId>) -> bool {
        // A witness can displace a removed author without knowing of its latest shards. That author's adopted codings still count.
        let was_author =
            || self.members().get(node).is_none() && self.get(&Key::Roll(*roll, *node)).is_some();
        Some(*node) == author || self.was_ever_studio(node) || was_author()
    }

    /// Whether `node` has published the roll record that counts, or one with the same content.
    fn confirms_roll(&self, node: &NodeId, roll: &RollId) -> bool {
        let Some(Entry { body: Body::Roll(own), .. }) = self.get(&Key::Roll(*roll, *node)) else {
            return false;
        };
        self.body(roll).is_some_and(|standing| is_same_roll(own, standing))
    }

    /// A removed studio's records that were adopted are still a studio's.
    fn was_ever_studio(&self, node: &NodeId) -> bool {
        self.members().ever(node).is_some_and(|member| member.role == Role::Studio)
    }
}

/// Whether `new` is `old` with more shards, or the same.
pub(crate) fn completes(new: &Coding, old: &Coding) -> bool {
    let shape = |coding: &Coding| (coding.roll, coding.coding, coding.k, coding.unit, coding.shard_bytes);
    shape(new) == shape(old) && new.shards.starts_with(&old.shards)
}

/// Compares two roll records without the archive rank, which a witness of an earlier version leaves out.
pub(crate) fn is_same_roll(one: &Roll, other: &Roll) -> bool {
    Roll { archive_rank: other.archive_rank, ..one.clone() } == *other
}
