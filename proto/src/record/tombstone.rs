//! One record that stands for the deletion of many rolls. On the wire it is the trash record of a roll that does not exist, so
//! earlier versions keep it and pass it on.

use crate::id::RollId;
use crate::{limit, schema};

/// Deletes rolls of which no shard is left. Its id follows from them, so an answer to it is an answer to this very list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tombstone {
    id: RollId,
    rolls: Vec<RollId>,
}

impl Tombstone {
    /// As many as it takes to name `rolls`, in their order.
    pub fn of(rolls: &[RollId]) -> impl Iterator<Item = Self> {
        rolls.chunks(limit::ERASED_ROLLS).map(|rolls| Self::new(rolls.to_vec()))
    }

    fn new(mut rolls: Vec<RollId>) -> Self {
        rolls.sort_unstable();
        rolls.dedup();
        Self { id: RollId(blake3::derive_key("safelight tombstone v1", &ids_to_bytes(&rolls))), rolls }
    }

    pub fn id(&self) -> RollId {
        self.id
    }

    /// Sorted.
    pub fn rolls(&self) -> &[RollId] {
        &self.rolls
    }

    pub(super) fn to_schema(&self) -> schema::Trash {
        schema::Trash { roll: self.id.0.to_vec(), erased: ids_to_bytes(&self.rolls), ..Default::default() }
    }

    /// Nothing for any other trash record.
    pub(super) fn from_schema(trash: &schema::Trash) -> Option<Self> {
        let rolls =
            Some(ids_from_bytes(&trash.erased, limit::ERASED_ROLLS)).filter(|rolls| !rolls.is_empty())?;
        Some(Self::new(rolls)).filter(|tombstone| trash.roll == tombstone.id.0)
    }
}

pub(super) fn ids_to_bytes(rolls: &[RollId]) -> Vec<u8> {
    rolls.iter().flat_map(|roll| roll.0).collect()
}

/// A list that cannot be counts as empty: earlier versions pass it on unread, and are not to be blamed for that.
pub(super) fn ids_from_bytes(bytes: &[u8], most: usize) -> Vec<RollId> {
    match bytes.as_chunks() {
        (ids, []) if ids.len() <= most && ids.is_sorted_by(|a, b| a < b) => {
            ids.iter().copied().map(RollId).collect()
        }
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_counts_only_under_the_id_that_follows_from_it() {
        let tombstone = Tombstone::new([3, 1, 2, 1].map(|byte| RollId([byte; 32])).into());
        let mut trash = tombstone.to_schema();
        assert_eq!(Tombstone::from_schema(&trash), Some(tombstone));
        trash.erased.truncate(64);
        assert_eq!(Tombstone::from_schema(&trash), None);
        assert_eq!(ids_from_bytes(&[[2; 32], [1; 32]].concat(), 2), []);
    }
}
