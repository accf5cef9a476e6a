//! The record of deleted files, and its form on the wire.

use std::collections::BTreeSet;

use super::convert::{bits_of, places_of, within};
use super::{Body, RecordError, Tombstone};
use crate::id::RollId;
use crate::{limit, schema};

/// Which files of a roll are deleted. Nothing is dropped by it before every holder's own quarantine ran out.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trash {
    pub roll: RollId,
    /// All of them, and the roll with them.
    pub all: bool,
    /// Places in the roll's catalog, when not all.
    pub hidden: BTreeSet<u32>,
    /// Lets it merge with concurrent records. Without one it replaces all earlier records.
    pub history: Option<TrashHistory>,
}

impl Trash {
    pub const fn new(roll: RollId, all: bool, hidden: BTreeSet<u32>) -> Self {
        Self { roll, all, hidden, history: None }
    }

    pub fn covers(&self, place: u32) -> bool {
        self.all || self.hidden.contains(&place)
    }
}

/// Tells a file that was undeleted from one whose deletion the author had not heard of.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TrashHistory {
    /// How often each file was undeleted, by place. Trailing zeros are left out.
    pub undeletes: Vec<u8>,
    /// Places that another studio deleted, and that this record only repeats.
    pub borrowed: BTreeSet<u32>,
}

pub(super) fn to_schema(b: &Trash) -> schema::Trash {
    schema::Trash {
        roll: b.roll.0.to_vec(),
        all: b.all,
        hidden: bits_of(&b.hidden),
        erased: Vec::new(),
        history: b.history.as_ref().map(|history| schema::TrashHistory {
            undeletes: history.undeletes.clone(),
            borrowed: bits_of(&history.borrowed),
        }),
    }
}

/// One that is too long counts as missing: earlier versions pass it on unread.
fn history_from_schema(b: &schema::TrashHistory) -> Option<TrashHistory> {
    let fits = b.undeletes.len() <= limit::PACKED_FILES && b.borrowed.len() <= limit::PACKED_FILES / 8;
    fits.then(|| TrashHistory { undeletes: b.undeletes.clone(), borrowed: places_of(&b.borrowed) })
}

pub(super) fn from_schema(b: &schema::Trash) -> Result<Body, RecordError> {
    within(b.hidden.len(), limit::ENTRIES_MAX / 8, "number of deleted files")?;
    let trash = Trash {
        roll: RollId::from_slice(&b.roll)?,
        all: b.all,
        hidden: places_of(&b.hidden),
        history: b.history.as_ref().and_then(history_from_schema),
    };
    Ok(Tombstone::from_schema(b).map_or(Body::Trash(trash), Body::Tombstone))
}
