//! The standing records by key. What is said of one roll lies together: there may be a hundred thousand rolls, and all
//! about one of them is asked for at once.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use safelight_proto::id::RollId;
use safelight_proto::record::Key;

use super::Entry;

/// Boxed: what is looked for all day long are the keys, and they are nearer to each other so.
type Slot = (Key, Box<Entry>);

#[derive(Debug, Clone, Default)]
pub(super) struct Entries {
    /// In the order of their keys; never empty.
    of_rolls: BTreeMap<RollId, Vec<Slot>>,
    others: BTreeMap<Key, Box<Entry>>,
}

impl Entries {
    pub(super) fn get(&self, key: &Key) -> Option<&Entry> {
        match key.roll() {
            Some(roll) => {
                let of_roll = self.of_roll(roll);
                let at = of_roll.binary_search_by(|(other, _)| other.cmp(key)).ok()?;
                Some(&of_roll[at].1)
            }
            None => self.others.get(key).map(AsRef::as_ref),
        }
    }

    pub(super) fn insert(&mut self, key: Key, entry: Box<Entry>) -> Option<Box<Entry>> {
        let Some(roll) = key.roll() else { return self.others.insert(key, entry) };
        let of_roll = self.of_rolls.entry(*roll).or_default();
        match of_roll.binary_search_by(|(other, _)| other.cmp(&key)) {
            Ok(at) => Some(std::mem::replace(&mut of_roll[at].1, entry)),
            Err(at) => {
                // Most rolls keep their ten records for years.
                of_roll.reserve_exact(1);
                of_roll.insert(at, (key, entry));
                None
            }
        }
    }

    pub(super) fn remove(&mut self, key: &Key) -> Option<Box<Entry>> {
        let Some(roll) = key.roll() else { return self.others.remove(key) };
        let of_roll = self.of_rolls.get_mut(roll)?;
        let at = of_roll.binary_search_by(|(other, _)| other.cmp(key)).ok()?;
        let (_, entry) = of_roll.remove(at);
        if of_roll.is_empty() {
            self.of_rolls.remove(roll);
        }
        Some(entry)
    }

    /// All of them: those of rolls, roll by roll, then the others.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&Key, &Entry)> {
        let of_rolls = self.of_rolls.values().flatten().map(|(key, entry)| (key, entry.as_ref()));
        of_rolls.chain(self.others.iter().map(|(key, entry)| (key, entry.as_ref())))
    }

    /// Every roll, by any author's word.
    pub(super) fn rolls(&self) -> impl Iterator<Item = &Entry> {
        // They come first of what is said of a roll.
        let rolls = self
            .of_rolls
            .values()
            .flat_map(|of_roll| of_roll.iter().take_while(|(key, _)| matches!(key, Key::Roll(..))));
        rolls.map(|(_, entry)| entry.as_ref())
    }

    /// All that is said of `roll`.
    pub(super) fn of_roll(&self, roll: &RollId) -> &[Slot] {
        self.of_rolls.get(roll).map_or(&[], Vec::as_slice)
    }

    /// Those of a range of keys, in order; not of several rolls.
    pub(super) fn range(&self, keys: RangeInclusive<Key>) -> impl Iterator<Item = (&Key, &Entry)> {
        debug_assert_eq!(keys.start().roll(), keys.end().roll(), "what is said of several rolls is no range");
        let of_roll = keys.start().roll().map(|roll| {
            let of_roll = self.of_roll(roll);
            let first = of_roll.partition_point(|(key, _)| key < keys.start());
            let end = of_roll.partition_point(|(key, _)| key <= keys.end());
            of_roll[first..end].iter().map(|(key, entry)| (key, entry.as_ref()))
        });
        let others = of_roll.is_none().then(|| self.others.range(keys));
        let others = others.into_iter().flatten().map(|(key, entry)| (key, entry.as_ref()));
        of_roll.into_iter().flatten().chain(others)
    }
}
