//! Strays are shards that a drive brought along from another computer, and whose rolls the library does not know.
//!
//! They are listed once, when the drive comes. Later ones are what this computer's own interrupted ingests have left.

use safelight_proto::id::VolumeId;
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use crate::context::Engine;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Strays {
    #[default]
    None,
    Unlisted,
    /// Those that may hold files which the library lacks.
    Listed(Vec<Stray>),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stray {
    pub roll: [u8; 32],
    pub shard: [u8; 32],
}

impl Strays {
    /// None on a vault, which cannot tell what they hold.
    pub fn on(engine: &Engine, id: VolumeId) -> Self {
        if engine.reading_key.is_some() { engine.store.document(&key(id)) } else { Self::None }
    }

    /// Blocks.
    pub fn keep(&self, store: &Store, id: VolumeId) -> Result<(), StoreError> {
        store.keep_document(&key(id), self)
    }
}

fn key(id: VolumeId) -> String {
    format!("strays on {id}")
}
