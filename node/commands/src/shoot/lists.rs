//! The new lists of files that are moved: one for each old list, in their order. Each entry records which file it is in its new shoot.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use safelight_common::{Failure, Places, Reporter, blocking};
use safelight_core::files::Place;
use safelight_engine::Engine;
use safelight_library::catalogs::wait_for_catalogs;
use safelight_library::ingest::Shoot;
use safelight_library::listing::{Lists, taken_in};
use safelight_library::rewrite::store_list;
use safelight_library::shoots::ShootView;
use safelight_proto::catalog::{Catalog, Entry, Identity, Repeat};
use safelight_proto::id::RollId;

use crate::trash::choose::Chosen;

/// Lists the `chosen` files of one shoot in another, durably. Returns each new list with the entries that it stands for.
pub async fn write(
    engine: &Arc<Engine>,
    from: &ShootView,
    chosen: &Chosen,
    into: &Shoot,
    keeps_names: bool,
    reporter: &Reporter,
) -> Result<Vec<([u8; 32], Places)>, Failure> {
    let mut rolls = from.rolls.clone();
    let in_order = engine.core.ask(move |node| {
        rolls.sort_by_key(|roll| taken_in(node.manifest(), &roll.roll));
        rolls
    });
    let old = Lists::of(engine, from, wait_for_catalogs(engine, &in_order.await?, reporter).await?).await?;
    let (there, chosen, shoot) =
        (Lists::named(engine, &into.name).await?, Places(chosen.only_places()), into.clone());
    let new = blocking(move || {
        let is_chosen = |(list, place): Place| chosen.has(&old.lists[list].0, place);
        let identities = there.shelf().take_from(&old.shelf(), &is_chosen, keeps_names);
        moved(old.lists, &identities, &shoot)
    });
    let (_writing, mut written) = (engine.volumes.begin("moving photos"), Vec::new());
    for (list, old) in new.await {
        written.push((store_list(engine, into, list, None).await?.0, old));
    }
    Ok(written)
}

fn moved(
    lists: Vec<(RollId, Catalog)>,
    identities: &BTreeMap<Place, Identity>,
    into: &Shoot,
) -> Vec<(Catalog, Places)> {
    let (mut new, mut by_path) = (Vec::new(), HashMap::new());
    for (number, (roll, mut list)) in lists.into_iter().enumerate() {
        let (mut staying, mut going) = (Vec::new(), Vec::new());
        for (place, entry) in (0..).zip(&mut list.entries) {
            let Some(identity) = identities.get(&(number, place)) else {
                staying.push(place);
                continue;
            };
            let key = (entry.hash, entry.path_bytes().to_vec());
            *entry = in_new_shoot(entry.referred_to(roll), identity.clone());
            entry.details.moved_from.get_or_insert((roll, place));
            by_path.insert(key, (entry.path.clone(), entry.raw_path.clone(), entry.details.identity.clone()));
            going.push((roll, place));
        }
        // Earlier releases learn from repeats which version is the latest.
        list.repeats.retain_mut(|Repeat { path, raw_path, hash, identity, .. }| {
            let moved = by_path.get(&(*hash, raw_path.clone().unwrap_or_else(|| path.clone().into_bytes())));
            moved.map(|moved| (*path, *raw_path, *identity) = moved.clone()).is_some()
        });
        if !going.is_empty() || !list.repeats.is_empty() {
            let list = Catalog {
                shoot: into.id,
                shoot_name: into.name.clone(),
                ..list.without(&staying.into_iter().collect())
            };
            new.push((list, going.into_iter().collect()));
        }
    }
    new
}

/// An entry keeps the path of its card, so that the card is still recognised. That of an edit is its name in the shoot.
fn in_new_shoot(mut entry: Entry, mut identity: Identity) -> Entry {
    if entry.details.is_edit {
        entry.path = String::from_utf8_lossy(&identity.name).into_owned();
        entry.raw_path = Some(identity.name.clone()).filter(|name| name != entry.path.as_bytes());
    }
    if identity.name == entry.path_bytes() {
        identity.name.clear();
    }
    entry.details.identity = Some(identity);
    entry
}
