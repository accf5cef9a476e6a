//! The new lists of files that are moved: one for each old list, in their order, so that names and versions stay as they are.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_proto::catalog::Catalog;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::limit::REFERENCES;
use safelight_proto::record::Replaced;
use tokio::runtime::Handle;

use super::MoveError;
use super::together::{NewList, Sets, keep_together};
use crate::blobs::blocking;
use crate::browse::listing::taken_in;
use crate::browse::places::Places;
use crate::commands::failure::Failure;
use crate::commands::files::catalogs;
use crate::commands::ingest::{Ground, Shoot, Size, Stream, random};
use crate::commands::reporter::Reporter;
use crate::commands::shoots::ShootView;
use crate::commands::trash::choose::Chosen;
use crate::shell::Shell;
use crate::workers::index;

/// Lists the `chosen` files of one shoot in another, durably. Returns each new list with the entries that it stands for.
pub async fn write(
    shell: &Arc<Shell>,
    from: &ShootView,
    chosen: &Chosen,
    sets: &Sets,
    into: &Shoot,
    reporter: &Reporter,
) -> Result<Vec<([u8; 32], Places)>, Failure> {
    let mut rolls = from.rolls.clone();
    let in_order = shell.core.ask(move |node| {
        rolls.sort_by_key(|roll| taken_in(node.manifest(), &roll.roll));
        rolls
    });
    let lists = catalogs(shell, &in_order.await?, reporter).await?;
    let (_writing, mut contents) = (shell.volumes.begin("moving photos"), BTreeSet::<Hash>::new());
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
    keep_together(shell, &into.name, &mut new).await?;
    let mut written = Vec::new();
    for (NewList { list, .. }, old) in new.into_iter().zip(old) {
        written.push((store(shell, into, list, None).await?.0, old));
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

/// Makes a roll that is a list and nothing else.
pub async fn store(
    shell: &Arc<Shell>,
    shoot: &Shoot,
    list: Catalog,
    replaces: Option<Replaced>,
) -> Result<RollId, Failure> {
    let unstored = |reason: String| MoveError::ListNotStored { reason };
    if list.references().len() > REFERENCES {
        return Err(unstored(
            "these files share their bytes with too many ingests; move a part at a time".into(),
        )
        .into());
    }
    let size = Size {
        data: 0,
        catalog: list.to_plain(0).map_err(|error| unstored(error.to_string()))?.len() as u64,
    };
    let ground = Ground::now(shell, shoot.rule, &BTreeSet::new()).await?.beside(shell, shoot.id).await?;
    let placement = ground.place(size, 0).map_err(|error| unstored(error.to_string()))?;
    let (shell, shoot, runtime) = (Arc::clone(shell), shoot.clone(), Handle::current());
    blocking(move || {
        let mut written =
            Stream::start(&shell, &shoot, placement, &mut random()?)?.finish(&shoot, &list, &runtime)?;
        written.roll.replaces = replaces;
        runtime.block_on(written.record(&shell))?;
        index::enter(&shell, written.roll.roll, written.roll.catalog_hash, &list.entries);
        Ok(written.roll.roll)
    })
    .await
}
