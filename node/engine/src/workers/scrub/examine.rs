//! One shard, read from the medium and judged.

use std::sync::Arc;

use safelight_common::{Notice, timing};
use safelight_core::event::{Event, Shard};
use safelight_drive::DriveError;
use safelight_platform::fs::direct::is_fault_of_medium;
use safelight_proto::id::VolumeId;

use crate::context::Engine;
use crate::transfer;
use crate::transfer::unreadable::withdraw_unreadable;

/// Result of verifying a shard.
#[derive(Debug, PartialEq, Eq)]
pub enum Finding {
    /// Every byte is right.
    Good,
    /// It is bad or missing. It was moved aside and counts no longer.
    Bad,
    /// It was given up in the meantime, in order.
    Gone,
    /// It was not read to its end: the volume was closed, or somebody said stop.
    Stopped,
    /// The read failed, but not because of the medium. The shard stays in place, and does not count until a read succeeds.
    Unread(Notice),
}

/// Reads a shard of the ledger; one that is bad is moved aside at once, which has it repaired from elsewhere. An error is
/// that of the volume, which has gone: nothing is known of its shards then, and nothing is given up.
pub async fn examine(
    engine: &Engine,
    volume: VolumeId,
    shard: &Shard,
    step: impl FnMut(u64) -> bool + Send + 'static,
) -> Result<Finding, DriveError> {
    let Some(open) = engine.volumes.get(&volume) else { return Ok(Finding::Stopped) };
    match sort(&open.verify_stepwise(shard.hash, step).await)? {
        Finding::Bad | Finding::Unread(_) if is_given_up(engine, volume, shard).await => {
            return Ok(Finding::Gone);
        }
        Finding::Bad | Finding::Unread(_) => {}
        other => return Ok(other),
    }
    // Once more before it stops counting: a cable or the memory may have been at fault, not the medium.
    let again = open.verify(shard.hash).await;
    match (sort(&again)?, &again) {
        (Finding::Bad, _) => {}
        (Finding::Good, _) => {
            tracing::warn!(volume = %volume, shard = %shard.hash.short(), "a shard was read wrong once and right after that");
            return Ok(Finding::Good);
        }
        (unread @ Finding::Unread(_), Err(error)) => {
            withdraw_unreadable(engine, &open, shard.hash, error).await;
            return Ok(unread);
        }
        (other, _) => return Ok(other),
    }
    tracing::warn!(volume = %volume, roll = %shard.roll.short(), index = shard.index, "a shard is bad; it is moved aside");
    match transfer::set_aside(engine, &open, shard.hash).await {
        true => Ok(Finding::Bad),
        false => {
            open.check()?;
            Ok(Finding::Unread("it is bad and could not be moved aside".into()))
        }
    }
}

/// Reads the shards of `volume` that the core does not claim before that. Each is then confirmed, withdrawn or moved aside.
pub(crate) async fn read_unconfirmed(engine: Arc<Engine>, volume: VolumeId) {
    let mut previous = None;
    while let Ok(Some(shard)) =
        engine.core.ask(move |node| node.unconfirmed_shards(volume).next().copied()).await
    {
        // The last read had no result, for example because the drive did not answer.
        if previous.replace(shard.hash) == Some(shard.hash) {
            tokio::time::sleep(timing().max_pause).await;
        }
        if matches!(examine(&engine, volume, &shard, |_| true).await, Ok(Finding::Good)) {
            let _ = engine.core.settle(Event::ShardRead { volume, hash: shard.hash }).await;
        }
    }
}

fn sort<T>(verified: &Result<T, DriveError>) -> Result<Finding, DriveError> {
    match verified {
        Ok(_) => Ok(Finding::Good),
        Err(DriveError::Damaged(_) | DriveError::NotHere(_) | DriveError::ReadBack { .. }) => {
            Ok(Finding::Bad)
        }
        Err(DriveError::Refused(_)) => Ok(Finding::Stopped),
        Err(DriveError::Io { source, .. }) if is_fault_of_medium(source) => Ok(Finding::Bad),
        Err(error @ DriveError::Unavailable(why)) if !error.is_failed_read() => Err(why.clone().into()),
        Err(error) => Ok(Finding::Unread(error.notice())),
    }
}

/// A shard leaves the ledger before its file is removed. So a file that is missing is no damage when the ledger has
/// given it up.
async fn is_given_up(engine: &Engine, volume: VolumeId, shard: &Shard) -> bool {
    let hash = shard.hash;
    let held =
        engine.core.ask(move |node| node.ledger().get(&volume).is_some_and(|held| held.contains_key(&hash)));
    !held.await.unwrap_or(false)
}
