//! The new lists of files that are moved: one for each old list, in their order, so that names and versions stay as they are.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Failure, Places, Reporter};
use safelight_engine::Engine;
use safelight_library::catalogs::wait_for_catalogs;
use safelight_library::ingest::Shoot;
use safelight_library::listing::taken_in;
use safelight_library::rewrite::store_list;
use safelight_library::shoots::ShootView;
use safelight_proto::catalog::Catalog;
use safelight_proto::id::{Hash, RollId};

use super::together::{NewList, Sets, keep_together};
use crate::trash::choose::Chosen;

/// Lists the `chosen` files of one shoot in another, durably. Returns each new list with the entries that it stands for.
pub async fn write(
    engine: &Arc<Engine>,
    from: &ShootView,
    chosen: &Chosen,
    sets: &Sets,
    into: &Shoot,
    reporter: &Reporter,
) -> Result<Vec<([u8; 32], Places)>, Failure> {
    let mut rolls = from.rolls.clone();
    let in_order = engine.core.ask(move |node| {
        rolls.sort_by_key(|roll| taken_in(node.manifest(), &roll.roll));
        rolls
    });
    let lists = wait_for_catalogs(engine, &in_order.await?, reporter).await?;
    let (_writing, mut contents) = (engine.volumes.begin("moving photos"), BTreeSet::<Hash>::new());
    let (mut new, mut old) = (Vec::new(), Vec::new());
    for (roll, list) in lists {
        let mut list = moved(roll, list, chosen.places.get(&roll), into);
        contents.extend(list.entries.iter().map(|entry| entry.hash));
        list.repeats.retain(|repeat| contents.contains(&repeat.hash));
        if !list.entries.is_empty() || !list.repeats.is_empty() {
            let places = chosen.places.get(&roll).into_iter().flat_map(BTreeMap::keys);
            old.push(places.clone().map(|place| (roll, *place)).collect::<Places>());
            new.push(NewList { list, sets: places.map(|place| sets[&(roll, *place)].clone()).collect() });
        }
    }
    keep_together(engine, &into.name, &mut new).await?;
    let mut written = Vec::new();
    for (NewList { list, .. }, old) in new.into_iter().zip(old) {
        written.push((store_list(engine, into, list, None).await?.0, old));
    }
    Ok(written)
}

fn moved(roll: RollId, mut list: Catalog, places: Option<&BTreeMap<u32, u64>>, into: &Shoot) -> Catalog {
    for (place, entry) in (0..).zip(&mut list.entries) {
        *entry = entry.referred_to(roll);
        entry.details.moved_from.get_or_insert((roll, place));
    }
    let staying = (0..list.entries.len() as u32)
        .filter(|place| places.is_none_or(|places| !places.contains_key(place)));
    Catalog { shoot: into.id, shoot_name: into.name.clone(), ..list.without(&staying.collect()) }
}
