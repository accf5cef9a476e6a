//! Protects what is said of a roll: its key, its hashes, its shards. They never change, but a thief with a studio's key could
//! publish them anew. So a node that holds shards of the roll and sees them changed publishes the original again under its own
//! name. While the thief belongs to the library its version counts; once it is shut out, the witnesses' version does.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, RollId};
use safelight_proto::journal::is_journal;
use safelight_proto::record::{Body, Coding, Hlc, Record};
use safelight_proto::vocabulary::Role;

use crate::manifest::{completes, is_same_roll};
use crate::node::state::Writer;

/// The roll and coding records of one roll, with their timestamps.
type Words = Vec<(Hlc, Body)>;

impl Writer<'_> {
    /// Snapshots the rolls that `record` may change, if this node holds shards of them.
    pub(super) fn before_it_changes(&self, record: &Record) -> Vec<(RollId, Words)> {
        if record.author == self.id() {
            return Vec::new();
        }
        let rolls = with_adopted(record).iter().filter_map(|word| match &word.body {
            Body::Roll(roll) => Some(roll.roll),
            Body::Coding(coding) => Some(coding.roll),
            _ => None,
        });
        let rolls: BTreeSet<RollId> = rolls.collect();
        let holds = |roll: &RollId| self.ledger.of_roll(roll).next().is_some();
        // The first words are the true ones.
        let has_spoken = |roll: &RollId| self.manifest.roll_authors(roll).contains(&self.id());
        let own = rolls.into_iter().filter(|roll| holds(roll) && !has_spoken(roll));
        own.map(|roll| (roll, self.words_on(&roll))).collect()
    }

    /// The records of `roll` that count, or did until their author was removed. No later than the roll itself: names
    /// of files go by its time.
    fn words_on(&self, roll: &RollId) -> Words {
        let (Some((body, _)), Some(said)) = (self.manifest.roll(roll), self.manifest.roll_timestamp(roll))
        else {
            return owned(self.manifest.said_before(roll));
        };
        let codings = self.manifest.codings(roll).into_values().map(|coding| Body::Coding(coding.clone()));
        let at = said.following();
        [Body::from(body.clone())].into_iter().chain(codings).map(|body| (at, body)).collect()
    }

    /// Says what was known before a record came, where it is otherwise now.
    pub(super) fn bear_witness(&mut self, known: Vec<(RollId, Words)>) {
        for (roll, words) in known {
            if !agree(&words, &self.words_on(&roll)) {
                words.into_iter().for_each(|(at, body)| self.say_as_of(at, body));
            }
        }
    }

    /// Whether a coding whose author was removed would be lost unless this node publishes it again. One that another record
    /// contradicts may be a thief's.
    pub(super) fn is_needed(&self, fallen: &Coding) -> bool {
        let others = Vec::from_iter(self.manifest.coding_records(&fallen.roll, &fallen.coding));
        // A witness's coding can arrive before its roll record, or without being able to count.
        others.is_empty()
            || self.manifest.coding(&fallen.roll, &fallen.coding).is_none()
                && others.iter().all(|other| completes(other, fallen))
    }

    /// Publishes the `fallen` rolls and codings under this vault's name. It may not adopt them, and perhaps no studio has heard of them.
    /// Their shards may be elsewhere, or on a drive that is unplugged. A journal counts only from a studio.
    pub(super) fn republish(&mut self, fallen: Vec<Record>) {
        let mut by_roll: BTreeMap<RollId, Words> = BTreeMap::new();
        for record in fallen {
            let Some(roll) = record.key().roll().copied() else { continue };
            by_roll.entry(roll).or_default().push((record.hlc.following(), record.body));
        }
        for (roll, mut words) in by_roll {
            let has_spoken = self.manifest.roll_authors(&roll).contains(&self.id());
            let is_known = self.manifest.roll(&roll).is_some();
            if is_known && !self.manifest.relies_on_witnesses(&roll) {
                continue;
            }
            // Somebody else kept the roll without this coding. A vault's coding counts only beside its own roll record.
            if is_known && !has_spoken {
                words.splice(..0, self.words_on(&roll));
            }
            let published = words.iter().find_map(|(_, body)| match body {
                Body::Roll(roll) => Some(&**roll),
                _ => None,
            });
            if published.or(self.manifest.body(&roll)).is_some_and(|roll| !is_journal(roll.shoot)) {
                words.into_iter().for_each(|(at, body)| self.say_as_of(at, body));
            }
        }
    }

    /// The version of `roll` that its witnesses give, where they say otherwise than what counts and are more than those who hold
    /// pieces and say nothing. One vault alone cannot change what others hold, and `suspects` have no vote.
    pub(super) fn outvoted(&self, roll: &RollId, suspects: &BTreeSet<NodeId>) -> Option<Words> {
        let is_vault = |node: &NodeId| {
            !suspects.contains(node)
                && self.manifest.members().get(node).is_some_and(|member| member.role == Role::Vault)
        };
        let holdings = self.manifest.holdings(roll);
        let hosts =
            holdings.values().flat_map(|held| held.keys()).filter_map(|volume| self.manifest.host_of(volume));
        let witnesses = self.manifest.roll_authors(roll);
        let voters: BTreeSet<NodeId> = hosts.chain(witnesses).filter(is_vault).collect();
        let standing = self.words_on(roll);
        let said = |node: &NodeId| owned(self.manifest.said_of(roll, node));
        let (against, silent): (Vec<Words>, Vec<Words>) =
            voters.iter().map(said).partition(|words| !words.is_empty() && !agree(words, &standing));
        let agreeing = |words: &Words| against.iter().filter(|other| agree(words, other)).count();
        let most = against.iter().max_by_key(|words| agreeing(words))?;
        (against.len() > silent.len()).then(|| most.clone())
    }
}

/// A record, and those that it carries.
pub(super) fn with_adopted(record: &Record) -> &[Record] {
    match &record.body {
        Body::Adopt(adopt) => &adopt.records,
        _ => std::slice::from_ref(record),
    }
}

/// Whether all that `words` say of a roll is said by `others`, too.
fn agree(words: &Words, others: &Words) -> bool {
    let is_said = |word: &Body| {
        others.iter().any(|(_, other)| match (word, other) {
            (Body::Coding(old), Body::Coding(new)) => completes(new, old) || completes(old, new),
            (Body::Roll(old), Body::Roll(new)) => is_same_roll(old, new),
            _ => word == other,
        })
    };
    words.iter().all(|(_, word)| is_said(word))
}

fn owned(words: Vec<(Hlc, &Body)>) -> Words {
    words.into_iter().map(|(at, body)| (at, body.clone())).collect()
}

#[cfg(test)]
mod tests;
