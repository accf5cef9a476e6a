//! First-hand records of each node, even where another author has overridden them. A studio may say that another's drive is its own, or
//! what others took in anew; a thief there may, too.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use safelight_proto::id::{CodingId, NodeId, RollId, VolumeId};
use safelight_proto::record::{Body, Hlc, Holding, Key, VolumeInfo};

use super::view::{HIGH_NODE, HIGH_VOLUME, LOW_NODE, LOW_VOLUME};
use super::{Holdings, Manifest};

impl Manifest {
    /// Every word on volumes, with the node that says to have them.
    pub fn claimed_volumes(&self) -> impl Iterator<Item = (NodeId, &VolumeInfo)> {
        let said = self.range(Key::Volume(LOW_VOLUME, LOW_NODE)..=Key::Volume(HIGH_VOLUME, HIGH_NODE));
        said.filter_map(|(_, entry)| match &entry.body {
            Body::Volume(info) => Some((entry.author, &**info)),
            _ => None,
        })
    }

    /// The nodes that have or had `volume`, by their own records.
    pub fn volume_claimants(&self, volume: VolumeId) -> impl Iterator<Item = NodeId> {
        self.claimed_volumes().filter(move |(_, info)| info.volume == volume).map(|(node, _)| node)
    }

    /// The holdings of `roll`, from the claims that `heard` accepts.
    pub fn held_by_word_of(&self, roll: &RollId, heard: impl Fn(&NodeId, &Holding) -> bool) -> Holdings {
        let mut held: Holdings = BTreeMap::new();
        for entry in self.of_roll(roll, |key| matches!(key, Key::Holding(..))) {
            let Body::Holding(holding) = &entry.body else { continue };
            if heard(&entry.author, holding) {
                for (coding, indexes) in &holding.held {
                    held.entry(*coding).or_default().entry(holding.volume).or_default().extend(indexes);
                }
            }
        }
        held
    }

    /// How many shards of each coding of `roll` rebuild it: the fewest and the most that anybody says.
    pub fn shards_needed(&self, roll: &RollId) -> BTreeMap<CodingId, RangeInclusive<u8>> {
        let mut needed: BTreeMap<CodingId, RangeInclusive<u8>> = BTreeMap::new();
        for entry in self.of_roll(roll, |key| matches!(key, Key::Coding(..))) {
            let Body::Coding(coding) = &entry.body else { continue };
            let known = needed.entry(coding.coding).or_insert(coding.k..=coding.k);
            *known = coding.k.min(*known.start())..=coding.k.max(*known.end());
        }
        needed
    }

    /// Whether anybody's record of a coding has the hash of the shard at `index`.
    pub fn lists_shard(&self, roll: &RollId, coding: &CodingId, index: u8) -> bool {
        self.coding_records(roll, coding).any(|said| usize::from(index) < said.shards.len())
    }

    /// The records of `roll` by a former member, which nobody adopted.
    pub fn said_before(&self, roll: &RollId) -> Vec<(Hlc, &Body)> {
        let said = self.resting.of_roll(roll).iter();
        let Some(author) =
            said.clone().find_map(|(key, entry)| matches!(key, Key::Roll(..)).then_some(entry.author))
        else {
            return Vec::new();
        };
        let words = said
            .filter(|(key, entry)| entry.author == author && matches!(key, Key::Roll(..) | Key::Coding(..)));
        words.map(|(_, entry)| (entry.hlc, &entry.body)).collect()
    }

    /// The roll and coding records that `author` published for `roll`, with their times.
    pub fn said_of(&self, roll: &RollId, author: &NodeId) -> Vec<(Hlc, &Body)> {
        let own = |key: &Key| matches!(key, Key::Roll(_, by) | Key::Coding(_, _, by) if by == author);
        self.of_roll(roll, own).map(|entry| (entry.hlc, &entry.body)).collect()
    }
}
