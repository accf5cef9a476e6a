//! Brings the ledger in line with what the bucket lists, and opens or closes its volume.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::{StreamExt, TryStreamExt, stream};
use safelight_bucket::Result;
use safelight_common::blocking;
use safelight_core::event::{Event, Shard};
use safelight_core::node::Node;
use safelight_proto::id::{Hash, VolumeId};

use super::merge::merge;
use super::tell;
use crate::context::{Engine, Tended};

const ADOPTIONS_AT_ONCE: usize = 8;

/// Lists the bucket and tells everybody how it stands. Returns how many shards were gone.
pub async fn survey(engine: &Engine, tended: &Tended) -> Result<usize> {
    let (_surveying, volume) = (tended.surveying.lock().await, tended.volume);
    let surveyed = open(engine, tended).await;
    let before = std::mem::replace(&mut *tended.read_problem.lock(), surveyed.clone().err());
    if let Err(error) = &surveyed {
        if before.as_ref() != Some(error) {
            tracing::warn!(%volume, "a bucket cannot be used: {error}");
        }
        let event = match error.is_total_loss() {
            true => Event::VolumeDied { volume, shards: rows(engine, volume).await? },
            false => Event::VolumeGone(volume),
        };
        engine.core.tell(event).await;
    }
    tell(engine, tended, false).await?;
    surveyed
}

async fn rows(engine: &Engine, volume: VolumeId) -> Result<Vec<Shard>> {
    let store = Arc::clone(&engine.store);
    Ok(blocking(move || store.shards(&volume)).await?)
}

async fn open(engine: &Engine, tended: &Tended) -> Result<usize> {
    let (bucket, volume) = (&tended.bucket, tended.volume);
    let listed = bucket.survey().await?;
    merge(engine, tended, &listed).await?;
    if !engine.core.ask(move |node| node.ledger().contains_key(&volume)).await? {
        engine.core.tell(Event::VolumeOpened { volume, shards: rows(engine, volume).await? }).await;
    }
    let lost = withdraw_lost(engine, tended).await?;
    let there = bucket.shards();
    let found = engine.core.ask(move |node| uncounted(node, volume, there)).await?;
    let adopt = |shard: Shard| async move {
        bucket.adopt(shard.hash, shard.bytes, false).await.map(|is_held| is_held.then_some((volume, shard)))
    };
    let adopted: Vec<_> =
        stream::iter(found).map(adopt).buffer_unordered(ADOPTIONS_AT_ONCE).try_collect().await?;
    bucket.save().await?;
    engine.core.tell(Event::Brought(adopted.into_iter().flatten().collect())).await;
    Ok(lost)
}

/// Withdraws the shards that the ledger has and the bucket holds no longer, and counts them.
pub(super) async fn withdraw_lost(engine: &Engine, tended: &Tended) -> Result<usize> {
    let (bucket, volume) = (Arc::clone(&tended.bucket), tended.volume);
    let is_lost = move |hash: &&Hash| bucket.held(**hash).is_none();
    let lost = engine
        .core
        .ask(move |node| {
            Vec::from_iter(node.ledger().values().flat_map(|shards| shards.keys()).filter(is_lost).copied())
        })
        .await?;
    for &hash in &lost {
        engine.core.tell(Event::ShardBad { volume, hash }).await;
    }
    Ok(lost.len())
}

/// Counts the damaged shards that are still wanted here, whoever found them.
pub async fn unmended(engine: &Engine, tended: &Tended) -> Result<usize> {
    let (damaged, volume) = (tended.bucket.damaged_shards(), tended.volume);
    let count = move |node: &Node| {
        let live = node.manifest().rolls().filter(|(roll, _)| !node.manifest().is_trashed(roll));
        let laid_out = live.filter_map(|(roll, _)| node.manifest().laid_out(&roll.roll));
        let places = laid_out.flat_map(|(layout, coding)| layout.volumes.iter().zip(&coding.shards));
        places.filter(|(on, hash)| **on == volume && damaged.contains(hash)).count()
    };
    Ok(engine.core.ask(count).await?)
}

/// Those of the shards `there` that a coding lists and the ledger lacks. Deleted rolls count: a thief may have deleted them.
fn uncounted(node: &Node, volume: VolumeId, mut there: BTreeSet<Hash>) -> Vec<Shard> {
    there.retain(|hash| node.ledger().get(&volume).is_none_or(|shards| !shards.contains_key(hash)));
    let rolls = node.manifest().rolls().take_while(|_| !there.is_empty());
    let shards =
        rolls.flat_map(|(roll, _)| node.manifest().codings(&roll.roll).into_values()).flat_map(|coding| {
            let (roll, bytes) = (coding.roll, coding.shard_bytes);
            coding.shards.iter().zip(0..=u8::MAX).map(move |(&hash, index)| Shard {
                hash,
                bytes,
                roll,
                coding: coding.coding,
                index,
                staged: false,
            })
        });
    shards.filter(|shard| there.contains(&shard.hash)).collect()
}
