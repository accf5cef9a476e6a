//! Files that were moved to another shoot. Records say that they are deleted in the old one, but nobody has deleted them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::Failure;
use safelight_engine::Engine;
use safelight_library::catalogs::local_catalogs;
use safelight_proto::id::RollId;

/// Their old places, by roll. Rolls that only carry their bytes are there, too.
pub async fn moved(engine: &Arc<Engine>) -> Result<BTreeMap<RollId, BTreeSet<u32>>, Failure> {
    let lists = engine.core.ask(|node| {
        let manifest = node.manifest();
        let rolls = manifest.rolls().map(|(roll, _)| roll).filter(|roll| roll.data_bytes == 0);
        rolls.map(|roll| (roll.clone(), manifest.hidden(roll))).collect::<Vec<_>>()
    });
    let (mut moved, mut shown, mut passed) =
        (BTreeMap::<_, BTreeSet<u32>>::new(), BTreeSet::new(), Vec::new());
    for (list, hidden) in lists.await? {
        let (id, stands) = (list.roll, (hidden.len() as u64) < list.files);
        for (at, entry) in
            (0..).zip(local_catalogs(engine, &[list]).await?.into_iter().flat_map(|(_, list)| list.entries))
        {
            let Some(origin) = entry.details.moved_from else { continue };
            if hidden.contains(&at) {
                passed.push((origin, id, at));
            } else {
                shown.insert(origin);
            }
            if stands {
                moved.entry(origin.0).or_default().insert(origin.1);
                for carrier in entry.extents.iter().filter_map(|extent| extent.roll) {
                    moved.entry(carrier).or_default();
                }
            }
        }
    }
    // Shoots that a file was in between two moves.
    for (_, roll, at) in passed.into_iter().filter(|(origin, ..)| shown.contains(origin)) {
        moved.entry(roll).or_default().insert(at);
    }
    // The old roll may have been packed while the move waited.
    let with_carriers = engine.core.ask(move |node| {
        let manifest = node.manifest();
        let packed = moved.iter().filter(|(roll, _)| manifest.relative(roll).is_some());
        let carriers: Vec<_> = packed
            .flat_map(|(roll, places)| places.iter().flat_map(move |place| manifest.carriers(roll, *place)))
            .collect();
        for (roll, place) in carriers {
            moved.entry(roll).or_default().insert(place);
        }
        moved
    });
    Ok(with_carriers.await?)
}
