//! Edits stay with their photos when these get other names by a move: `IMG_1` may become `IMG_1 (2)`, and the other way round.
//!
//! Entries keep the paths of their cards wherever that does, so that the cards are still recognised.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use safelight_common::Failure;
use safelight_core::restore::names::split;
use safelight_engine::Engine;
use safelight_library::listing::kind::Kind;
use safelight_library::listing::{Listed, Listing};
use safelight_library::shoots::ShootView;
use safelight_proto::catalog::Catalog;
use safelight_proto::id::{Hash, RollId};

/// An edit under a wrong name may hold a name that a photo gets once it is gone, so names are tried again; this often at most.
const TRIES: usize = 4;

/// The stem in the old shoot, for each place of its lists.
pub type Sets = BTreeMap<(RollId, u32), Vec<u8>>;

pub fn sets(files: &[Listed<'_>]) -> Sets {
    let places =
        files.iter().flat_map(|file| file.places.iter().map(move |place| (place, file.latest_path())));
    places.map(|(place, path)| ((place.roll, place.number), split(&path).0.to_vec())).collect()
}

pub struct NewList {
    pub list: Catalog,
    /// For each entry its stem in the old shoot.
    pub sets: Vec<Vec<u8>>,
}

/// Names those entries after their photos that would part from them in the shoot `into`.
pub async fn keep_together(engine: &Arc<Engine>, into: &str, lists: &mut [NewList]) -> Result<(), Failure> {
    for _ in 0..TRIES {
        let stems = stems_in(engine, into, lists).await?;
        // Each set goes where the first version of its most original file goes.
        let mut all: Vec<_> = stems.iter().collect();
        all.sort_by_cached_key(|((list, at), _)| Kind::of(lists[*list].list.entries[*at].path_bytes()));
        let homes: HashMap<_, _> =
            all.iter().rev().map(|((list, at), stem)| (lists[*list].sets[*at].clone(), *stem)).collect();
        let mut renamed = HashMap::new();
        for ((list, at), stem) in &stems {
            let (home, entry) = (homes[&lists[*list].sets[*at]], &mut lists[*list].list.entries[*at]);
            if home != stem {
                let path = [home, split(entry.path_bytes()).1].concat();
                let before = std::mem::replace(&mut entry.path, String::from_utf8_lossy(&path).into_owned());
                (entry.raw_path, entry.details.is_edit) =
                    (Some(path).filter(|path| path != entry.path.as_bytes()), true);
                renamed.insert((entry.hash, before), (entry.path.clone(), entry.raw_path.clone()));
            }
        }
        for repeat in lists.iter_mut().flat_map(|new| &mut new.list.repeats) {
            if let Some(name) = renamed.get(&(repeat.hash, repeat.path.clone())) {
                (repeat.path, repeat.raw_path) = name.clone();
            }
        }
        if renamed.is_empty() {
            break;
        }
    }
    Ok(())
}

/// The stem that each entry would get, by its list and its place there.
async fn stems_in(
    engine: &Arc<Engine>,
    into: &str,
    lists: &[NewList],
) -> Result<BTreeMap<(usize, usize), Vec<u8>>, Failure> {
    // Lists without a record go by their dates: these come after all others, and those of one ingest stay one.
    let now_ms = engine.core.ask(|node| node.last_timestamp().millis()).await?;
    let (mut dates, mut numbers, mut tried) = (HashMap::new(), HashMap::new(), Vec::new());
    for (number, NewList { list, .. }) in lists.iter().enumerate() {
        let mut roll = RollId(Hash::of(into.as_bytes()).0);
        roll.0[24..].copy_from_slice(&(number as u64).to_be_bytes());
        numbers.insert(roll, number);
        let ingested_ms = *dates.entry(list.ingested_ms).or_insert(now_ms + 1 + number as u64);
        tried.push((roll, Catalog { ingested_ms, ..list.clone() }));
    }
    let listing =
        Listing::of(engine, &ShootView { name: Some(into.to_owned()), ..ShootView::default() }, tried)
            .await?;
    let files: Vec<_> = listing.files(|roll, _| numbers.contains_key(roll)).collect();
    Ok(sets(&files).into_iter().map(|((roll, at), stem)| ((numbers[&roll], at as usize), stem)).collect())
}
