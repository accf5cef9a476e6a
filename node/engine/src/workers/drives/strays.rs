//! Strays are shards whose rolls the library does not know: their records were lost with a computer, or with its data folder.

use std::collections::BTreeSet;

use safelight_core::node::Node;
use safelight_drive::FsVolume;
use safelight_proto::id::{RollId, VolumeId};
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use crate::context::Engine;
use crate::driver::Stopped;

/// What is known of the strays on one drive.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Strays {
    /// The drive has come from another computer, and was not looked through yet.
    pub is_unread: bool,
    /// Those that may hold files which the library lacks.
    pub counted: BTreeSet<Stray>,
    /// Rolls whose files the library has had, or that the owner left out.
    pub settled: BTreeSet<[u8; 32]>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Stray {
    pub roll: [u8; 32],
    pub shard: [u8; 32],
}

impl Strays {
    /// None on a vault, which cannot tell what they hold.
    pub fn on(engine: &Engine, id: VolumeId) -> Self {
        if engine.has_reading_key() { engine.store.document(&key(id)) } else { Self::default() }
    }

    pub fn may_hold_work(&self) -> bool {
        self.is_unread || !self.counted.is_empty()
    }

    pub fn counts(&self, roll: &RollId) -> bool {
        let shards = Stray { roll: roll.0, shard: [0; 32] }..=Stray { roll: roll.0, shard: [0xff; 32] };
        self.counted.range(shards).next().is_some()
    }

    /// Blocks.
    pub fn keep(&self, store: &Store, id: VolumeId) -> Result<(), StoreError> {
        store.keep_document(&key(id), self)
    }

    /// Blocks.
    pub(super) fn note_unread(store: &Store, id: VolumeId) -> Result<(), StoreError> {
        Self { is_unread: true, ..store.document(&key(id)) }.keep(store, id)
    }
}

/// Whether `volume` may hold work that the library lacks. A vault can only tell that it has strays.
pub(super) async fn has_strays(engine: &Engine, volume: &FsVolume) -> Result<bool, Stopped> {
    if engine.has_reading_key() {
        return Ok(Strays::on(engine, volume.id()).may_hold_work());
    }
    let Some(intake) = engine.volumes.intake(&volume.id()) else { return Ok(false) };
    let before = intake.unknown_rolls.lock().clone();
    let mut rolls = match before.clone() {
        Some(rolls) => rolls,
        None => match volume.uncounted().await {
            Ok(files) => files.iter().map(|file| file.id.roll).collect(),
            Err(_) => return Ok(true),
        },
    };
    let unknown = engine
        .core
        .ask(move |node| {
            rolls.retain(|roll| !is_known(node, roll));
            rolls
        })
        .await?;
    if before.is_some_and(|before| before != unknown) {
        intake.look_soon();
    }
    Ok(!intake.unknown_rolls.lock().insert(unknown).is_empty())
}

/// A digest of the unknown rolls that [`has_strays`] last found on a vault's drive. Zero if there are none.
pub(super) fn strays_mark(engine: &Engine, id: VolumeId) -> u64 {
    let rolls = engine.volumes.intake(&id).and_then(|intake| intake.unknown_rolls.lock().clone());
    // Roll ids are random, so their first bytes serve as hashes.
    let prefix = |roll: RollId| u64::from_le_bytes(std::array::from_fn(|at| roll.0[at]));
    BTreeSet::from_iter(rolls.into_iter().flatten()).into_iter().map(prefix).fold(0, u64::wrapping_add)
}

/// Whether the library has `roll`, or has erased it.
pub fn is_known(node: &Node, roll: &RollId) -> bool {
    node.manifest().body(roll).is_some() || node.manifest().is_entombed(roll)
}

fn key(id: VolumeId) -> String {
    format!("strays on {id}")
}
