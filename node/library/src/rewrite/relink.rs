//! Writes a list of files anew when it is lost itself, or points to bytes that are gone while the library has them elsewhere.
//!
//! The new list replaces the old one as a packed roll does, so names, versions and deletions carry over. No photo is copied.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Content, Failure};
use safelight_core::event::Event;
use safelight_core::manifest::trash_whole_roll;
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_proto::catalog::{Catalog, Entry};
use safelight_proto::id::{Hash, RollId};
use safelight_proto::limit::PACKED_FILES;
use safelight_proto::record::{Body, Replaced, Roll, Trash};

use super::{shoot_for_replacement, store_list};
use crate::catalogs::local_catalogs_by_id;
use crate::deletions::CHANGE_LOCK;
use crate::lookup::twins::twins;
use crate::shoots::list_shoots;

/// Mends the list of `old` as far as possible. `lost` are the rolls that it needs and that are beyond repair.
pub async fn relink(engine: &Arc<Engine>, old: &Roll, lost: &BTreeSet<RollId>) -> Result<(), Failure> {
    let id = old.roll;
    if old.files == 0 && old.data_bytes == 0 && lost.contains(&id) {
        // It only noted that known files came in again.
        return Ok(engine.core.settle(Event::Say(vec![trash_whole_roll(id)])).await?);
    }
    if old.files > PACKED_FILES as u64 {
        return Ok(());
    }
    let Some(mut list) = local_catalogs_by_id(engine, [id].into()).await?.remove(&id) else { return Ok(()) };
    list.entries.iter_mut().for_each(|entry| *entry = entry.referred_to(id));
    let is_broken = |entry: &Entry| needs_any(entry, lost);
    let broken: Vec<_> = (0..).zip(&list.entries).filter(|(_, entry)| is_broken(entry)).collect();
    let origins = broken
        .iter()
        .map(|(place, entry)| (*place, entry.details.moved_from.unwrap_or((id, *place))))
        .collect();
    let hidden = drop_erased(engine, old.clone(), origins).await?;
    let wanted: Vec<&Entry> =
        broken.iter().filter(|(place, _)| !hidden.contains(place)).map(|(_, entry)| *entry).collect();
    let left_out: BTreeSet<u32> =
        broken.iter().map(|(place, _)| *place).filter(|place| hidden.contains(place)).collect();
    let found = substitutes(engine, &wanted, lost).await?;
    if !found.is_empty() && drop_taken_in_again(engine, old, list.ingested_ms, &broken).await? {
        // The next run mends what is left.
        return Ok(());
    }
    let is_mended = |entry: &&Entry| found.contains_key(&entry.hash);
    let helps = wanted.is_empty() || wanted.iter().any(is_mended);
    if !helps || hidden.len() == list.entries.len() {
        return Ok(());
    }
    for entry in list.entries.iter_mut().filter(|entry| is_broken(entry)) {
        if let Some(other) = found.get(&entry.hash) {
            (entry.extents, entry.details.thumbnail) = (other.extents.clone(), other.details.thumbnail);
        }
    }
    let (shoot, list) = (shoot_for_replacement(engine, old, &list).await?, list.without(&left_out));
    let new = store_list(engine, &shoot, list, Some(Replaced { roll: id, left_out })).await?;
    tracing::info!(roll = %id, %new, "a list of files was written anew, because it needed pieces that are gone");
    Ok(())
}

fn needs_any(entry: &Entry, rolls: &BTreeSet<RollId>) -> bool {
    entry.extents.iter().filter_map(|extent| extent.roll).any(|roll| rolls.contains(&roll))
}

/// Deletes the `broken` entries of `old` whose files were taken into the same shoot again later, under the same name. Mending
/// them would make the shoot count each of those files twice. Returns whether there were any.
async fn drop_taken_in_again(
    engine: &Arc<Engine>,
    old: &Roll,
    ingested_ms: u64,
    broken: &[(u32, &Entry)],
) -> Result<bool, Failure> {
    let _one = CHANGE_LOCK.lock().await;
    let id = old.roll;
    // Computers that met the shoot's name apart gave it different ids.
    let shoots = list_shoots(engine).await?;
    let Some(shoot) = shoots.into_iter().find(|shoot| shoot.ids.contains(&old.shoot)) else {
        return Ok(false);
    };
    let asked = engine.core.ask(move |node| {
        let intact = shoot.rolls.iter().filter(|roll| is_intact(node, &roll.roll));
        intact.map(|roll| (roll.roll, node.manifest().hidden(roll))).collect()
    });
    let hidden: BTreeMap<RollId, BTreeSet<u32>> = asked.await?;
    let lists = local_catalogs_by_id(engine, hidden.keys().copied().collect()).await?;
    let mut shown = BTreeMap::<_, Vec<RollId>>::new();
    for (roll, list) in lists.iter().filter(|(_, list)| list.ingested_ms > ingested_ms) {
        for (_, entry) in (0..).zip(&list.entries).filter(|(place, _)| !hidden[roll].contains(place)) {
            let doubles = shown.entry((&entry.path, entry.hash)).or_default();
            doubles.extend((entry.details.is_double && hidden[roll].is_empty()).then_some(*roll));
        }
    }
    let mut places = BTreeSet::new();
    let mut successors = BTreeSet::new();
    for (place, entry) in broken {
        if let Some(rolls) = shown.get(&(&entry.path, entry.hash)) {
            places.insert(*place);
            successors.extend(rolls.iter().copied());
        }
    }
    let old = old.clone();
    let asked = engine.core.ask(move |node| {
        let manifest = node.manifest();
        let places = &places - &manifest.hidden(&old);
        // The deletion of a file also deletes its doubles, except in rolls that have a deletion record of their own. So the rolls
        // that now have the only copies first get one that deletes nothing.
        let untouched = successors.into_iter().filter(|roll| manifest.deletion(roll).is_none());
        let kept = untouched.map(|roll| Trash::new(roll, false, BTreeSet::new()));
        (!places.is_empty()).then(|| Vec::from_iter(kept.chain(manifest.deleting(&[(id, places)].into()))))
    });
    let Some(records) = asked.await? else { return Ok(false) };
    engine.core.settle(Event::Say(records.into_iter().map(Body::Trash).collect())).await?;
    Ok(true)
}

/// Files that somebody deleted for good show up again when a studio that was away moves them. Deletes those among `origins`
/// (a place in `list`, and where its file came from) once more. Returns all places that `list` hides.
async fn drop_erased(
    engine: &Engine,
    list: Roll,
    origins: Vec<(u32, (RollId, u32))>,
) -> Result<BTreeSet<u32>, Failure> {
    let _one = CHANGE_LOCK.lock().await;
    let asked = engine.core.ask(move |node| {
        let manifest = node.manifest();
        let (mut hidden, mut erased, mut again) =
            (manifest.hidden(&list), BTreeMap::new(), BTreeMap::<_, BTreeSet<u32>>::new());
        for (place, (roll, at)) in origins {
            let erased = erased.entry(roll).or_insert_with(|| manifest.erased_behind(&list.roll, &roll));
            if erased.contains(&at) && hidden.insert(place) {
                again.entry(list.roll).or_default().insert(place);
            }
        }
        (hidden, manifest.deleting(&again))
    });
    let (hidden, records) = asked.await?;
    engine.core.settle(Event::Say(records.into_iter().map(Body::Trash).collect())).await?;
    Ok(hidden)
}

/// Entries with intact bytes, by content: from rolls that were packed from the `lost` ones, even if those are in the trash, and
/// from wherever else the library has the `wanted` files.
async fn substitutes(
    engine: &Arc<Engine>,
    wanted: &[&Entry],
    lost: &BTreeSet<RollId>,
) -> Result<BTreeMap<Hash, Entry>, Failure> {
    let (twins, lost) =
        (twins(engine, wanted.iter().copied().map(Content::of).collect(), is_intact).await?, lost.clone());
    let rolls = engine.core.ask(move |node| {
        let packed = lost.iter().flat_map(|roll| node.manifest().descendants(roll)).copied();
        packed.chain(twins.into_values().map(|(roll, _)| roll)).collect()
    });
    let lists = local_catalogs_by_id(engine, rolls.await?).await?;
    let needed: BTreeSet<RollId> =
        lists.values().flat_map(Catalog::references).chain(lists.keys().copied()).collect();
    let unreadable = engine
        .core
        .ask(move |node| needed.into_iter().filter(|roll| !node.is_readable_now(roll)).collect())
        .await?;
    let entries =
        lists.iter().flat_map(|(roll, list)| list.entries.iter().map(|entry| entry.referred_to(*roll)));
    Ok(entries.filter(|entry| !needs_any(entry, &unreadable)).map(|entry| (entry.hash, entry)).collect())
}

fn is_intact(node: &Node, roll: &RollId) -> bool {
    let known = node.manifest().roll(roll);
    known.is_some_and(|(list, _)| list.references.iter().chain([roll]).all(|roll| node.is_readable_now(roll)))
}
