//! How much room volumes will have once the shards on their way have come, and those that are to go have gone.

use std::collections::BTreeMap;

use safelight_proto::id::{RollId, VolumeId};

/// Bytes that volumes are still to take in and to give up, kept up roll by roll.
#[derive(Debug, Default)]
pub(crate) struct Reservations {
    by_roll: BTreeMap<RollId, Flow>,
    all: Flow,
}

/// By volume: bytes that are meant for it and not there yet, and bytes that are there and meant to go.
#[derive(Debug, Default)]
pub(crate) struct Flow {
    pub(crate) coming: BTreeMap<VolumeId, u64>,
    pub(crate) going: BTreeMap<VolumeId, u64>,
}

impl Reservations {
    /// The sum over all rolls.
    pub(crate) fn total(&self) -> &Flow {
        &self.all
    }

    /// Rolls with shards still to come.
    pub(crate) fn rolls_to_come(&self) -> impl Iterator<Item = &RollId> {
        self.by_roll.iter().filter(|(_, flow)| !flow.coming.is_empty()).map(|(roll, _)| roll)
    }

    /// Whether shards of `roll` are still to come or to go.
    pub(crate) fn is_moved(&self, roll: &RollId) -> bool {
        self.by_roll.contains_key(roll)
    }

    /// Volumes that still await shards of `roll`.
    pub(crate) fn awaited_on(&self, roll: &RollId) -> impl Iterator<Item = &VolumeId> {
        self.by_roll.get(roll).into_iter().flat_map(|flow| flow.coming.keys())
    }

    pub(crate) fn put(&mut self, roll: RollId, flow: Flow) {
        add(&mut self.all.coming, &flow.coming);
        add(&mut self.all.going, &flow.going);
        let rests = flow.coming.is_empty() && flow.going.is_empty();
        let old = if rests { self.by_roll.remove(&roll) } else { self.by_roll.insert(roll, flow) };
        if let Some(old) = old {
            take(&mut self.all.coming, &old.coming);
            take(&mut self.all.going, &old.going);
        }
    }
}

fn add(all: &mut BTreeMap<VolumeId, u64>, one: &BTreeMap<VolumeId, u64>) {
    for (volume, bytes) in one {
        let sum = all.entry(*volume).or_default();
        *sum = sum.saturating_add(*bytes);
    }
}

fn take(all: &mut BTreeMap<VolumeId, u64>, one: &BTreeMap<VolumeId, u64>) {
    for (volume, bytes) in one {
        if let Some(sum) = all.get_mut(volume) {
            *sum = sum.saturating_sub(*bytes);
            if *sum == 0 {
                all.remove(volume);
            }
        }
    }
}
