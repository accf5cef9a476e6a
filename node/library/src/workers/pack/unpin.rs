//! Frees rolls that are kept only because later versions use a little of them: those versions get a copy of it.

use std::sync::Arc;

use safelight_common::Failure;
use safelight_engine::Engine;

use super::{outline, pack};
use crate::catalogs::local_catalogs;
use crate::extents::{covered_bytes, extents_of};

/// It is done when the copies take at most this much of what is freed, in percent.
const MAX_COPIED_PERCENT: u64 = 70;

/// Packs one roll that refers to such a roll; whether there was one.
pub async fn unpin_next(engine: &Arc<Engine>) -> Result<bool, Failure> {
    for (pinned, freed, others) in engine.core.ask(|node| node.pinned()).await? {
        let (mut copied, mut next) = (0, None);
        let lists = local_catalogs(engine, &others).await?;
        let is_complete = lists.len() == others.len();
        for (other, (_, list)) in others.into_iter().zip(lists).filter(|_| is_complete) {
            let roll = other.clone();
            let hidden = engine.core.ask(move |node| node.manifest().hidden(&roll)).await?;
            let list = outline::carried_on(other.roll, list, &hidden);
            let extents = list.entries.iter().flat_map(extents_of).copied();
            copied += covered_bytes(extents.filter(|extent| extent.roll == Some(pinned)));
            next = Some((other, hidden));
        }
        let Some((other, hidden)) = next.filter(|_| copied * 100 <= freed * MAX_COPIED_PERCENT) else {
            continue;
        };
        let roll = other.clone();
        if engine.core.ask(move |node| node.may_pack(&roll)).await? {
            pack(engine, other, hidden, Some(pinned)).await?;
            return Ok(true);
        }
    }
    Ok(false)
}
