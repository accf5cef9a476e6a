//! Where a run of a file's bytes lies.

use std::ops::Range;

use super::{CatalogError, malformed};
use crate::id::RollId;
use crate::limit::FRAME_BYTES;
use crate::schema;

/// A run of a file's bytes in the data part of a roll.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Extent {
    /// Roll that holds them; nothing means the roll of this catalog.
    pub roll: Option<RollId>,
    /// Offset in that roll's plaintext stream.
    pub offset: u64,
    /// Bytes that it takes there, not 0.
    pub len: u64,
    /// Where these bytes are a compressed frame: what the file has of it.
    pub inflated: Option<Inflated>,
}

/// A range of what a compressed frame gives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Inflated {
    pub skip: u32,
    /// Not 0.
    pub take: u32,
}

impl Inflated {
    pub fn range(self) -> Range<usize> {
        self.skip as usize..self.skip as usize + self.take as usize
    }
}

impl Extent {
    /// Bytes that lie there as they are.
    pub fn plain(roll: Option<RollId>, offset: u64, len: u64) -> Self {
        Self { roll, offset, len, inflated: None }
    }

    /// Where it lies in its roll.
    pub fn range(&self) -> Range<u64> {
        self.offset..self.offset + self.len
    }

    /// Bytes that its file has of it.
    pub fn file_bytes(&self) -> u64 {
        self.inflated.map_or(self.len, |inflated| inflated.take.into())
    }

    /// The extent that gives only a `part` of [`Self::file_bytes`].
    pub fn cut(self, part: Range<u64>) -> Self {
        let len = part.end - part.start;
        match self.inflated {
            None => Self { offset: self.offset + part.start, len, ..self },
            Some(Inflated { skip, .. }) => {
                Self { inflated: Some(Inflated { skip: skip + part.start as u32, take: len as u32 }), ..self }
            }
        }
    }

    /// Whether it has bytes, and its frame fits into memory.
    pub(super) fn is_bounded(&self) -> bool {
        let fits = |Inflated { skip, take }| {
            take > 0 && self.len.max(u64::from(skip) + u64::from(take)) <= FRAME_BYTES.into()
        };
        self.len > 0 && self.inflated.is_none_or(fits)
    }

    pub(super) fn to_message(self) -> schema::CatalogExtent {
        let roll = self.roll.map_or_else(Vec::new, |roll| roll.as_bytes().to_vec());
        let (skip, take) = self.inflated.map_or((0, 0), |inflated| (inflated.skip, inflated.take));
        schema::CatalogExtent { roll, offset: self.offset, len: self.len, skip, take }
    }

    pub(super) fn from_message(message: schema::CatalogExtent) -> Result<Self, CatalogError> {
        let roll = match message.roll.as_slice() {
            [] => None,
            id => Some(RollId::from_slice(id).map_err(malformed)?),
        };
        let inflated = (message.take > 0).then_some(Inflated { skip: message.skip, take: message.take });
        Ok(Self { roll, offset: message.offset, len: message.len, inflated })
    }
}
