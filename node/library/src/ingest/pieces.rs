//! Rolls that carry the beginning of a file that is not whole yet. They are recorded so that their shards can leave a drive that is
//! smaller than the file. Until it is whole they are noted in the store, so that no crash leaves them behind for good.

use std::collections::BTreeSet;

use safelight_common::Failure;
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_proto::id::RollId;

use crate::deletions::CHANGE_LOCK;
use crate::store::with_store;

const KEY: &str = "unfinished-pieces";

pub fn noted(engine: &Engine) -> Vec<RollId> {
    engine.store.document::<Vec<[u8; 32]>>(KEY).into_iter().map(RollId).collect()
}

async fn keep(engine: &Engine, rolls: impl Iterator<Item = RollId>) -> Result<(), Failure> {
    let rolls: BTreeSet<[u8; 32]> = rolls.map(|roll| roll.0).collect();
    with_store(engine, move |store| store.keep_document(KEY, &rolls)).await
}

/// Before `roll` is recorded.
pub async fn note(engine: &Engine, roll: RollId) -> Result<(), Failure> {
    let _one = CHANGE_LOCK.lock().await;
    keep(engine, noted(engine).into_iter().chain([roll])).await
}

/// Their ingest is over: deletes those of the noted `rolls` that no file needs.
pub async fn release(engine: &Engine, rolls: &[RollId]) {
    let _one = CHANGE_LOCK.lock().await;
    let (over, left): (Vec<_>, Vec<_>) = noted(engine).into_iter().partition(|roll| rolls.contains(roll));
    let released = async {
        let needless = engine.core.ask(move |node| {
            let manifest = node.manifest();
            let is_needless =
                |roll: &RollId| manifest.body(roll).is_some() && manifest.referring_to(roll).next().is_none();
            over.into_iter().filter(is_needless).collect()
        });
        engine.core.settle(Event::Abandoned(needless.await?)).await?;
        keep(engine, left.into_iter()).await
    };
    if let Err(failure) = released.await {
        tracing::warn!(
            "the beginning of a file that was not finished is looked at again at the next start: {failure}"
        );
    }
}
