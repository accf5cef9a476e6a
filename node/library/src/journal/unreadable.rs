//! Pages that are here and cannot be read. They stay out of the index, so a later version or a sound copy still gets its turn.

use std::collections::BTreeSet;

use safelight_common::Failure;
use safelight_engine::Engine;
use safelight_proto::id::RollId;
use safelight_store::{Store, StoreError};

use crate::store::with_store;

/// Stored, so that a restart does not turn the verdict green.
const FOUND: &str = "unreadable-pages";
/// The pages that the owner does without.
const ACCEPTED: &str = "accepted-pages";

type Rolls = BTreeSet<[u8; 32]>;

/// How many pages could not be read at the last try, without those that the owner has accepted.
pub fn count(store: &Store) -> usize {
    store.document::<Rolls>(FOUND).difference(&store.document(ACCEPTED)).count()
}

/// Goes on without them, durably. Blocks.
pub fn accept(store: &Store) -> Result<(), StoreError> {
    store.keep_document(ACCEPTED, &store.document::<Rolls>(FOUND))
}

/// Replaces the list of them.
pub(super) async fn note(engine: &Engine, rolls: &[RollId]) -> Result<(), Failure> {
    let found: Rolls = rolls.iter().map(|roll| roll.0).collect();
    if found == engine.store.document::<Rolls>(FOUND) || engine.home.is_full() {
        return Ok(());
    }
    with_store(engine, move |store| store.keep_document(FOUND, &found)).await
}

pub(super) fn are_accepted(store: &Store, rolls: &[RollId]) -> bool {
    let accepted: Rolls = store.document(ACCEPTED);
    rolls.iter().all(|roll| accepted.contains(&roll.0))
}
