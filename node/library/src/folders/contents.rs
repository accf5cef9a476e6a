//! Finds where the bytes of a moment's files lie now.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use safelight_common::{Content, Failure, blocking};
use safelight_engine::Engine;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::journal::{Item, Presence};
use safelight_store::db::files::KnownFile;

use crate::catalogs::local_catalogs_by_id;
use crate::index;
use crate::restore::files::{Part, parts};
use crate::store::with_store;

/// Of many equal files so many are tried.
pub(crate) const MAX_PLACES: usize = 4;

pub const NOT_IN_LIBRARY: &str =
    "it was deleted from the library, or its list of files has not arrived here yet";

#[derive(Debug, Clone, Default)]
pub struct Located {
    pub places: Vec<Vec<Part>>,
    /// When it was taken in, it could be read as a photo or film.
    pub is_media: bool,
}

/// Those of the contents that a shoot shows.
pub async fn locate(engine: &Arc<Engine>, contents: Vec<Content>) -> Result<HashMap<Hash, Located>, Failure> {
    let mut located: HashMap<Hash, Located> = HashMap::new();
    for (roll, files) in shown(engine, contents).await? {
        let Some(list) = local_catalogs_by_id(engine, [roll].into()).await?.remove(&roll) else { continue };
        let entries = files
            .iter()
            .filter_map(|file| list.entries.get(file.place as usize).filter(|entry| entry.hash == file.hash));
        for entry in entries {
            let found = located.entry(entry.hash).or_default();
            found.places.push(parts(roll, entry));
            found.is_media |= entry.details.taken.is_some() || entry.details.pixels.is_some();
        }
    }
    Ok(located)
}

async fn shown(
    engine: &Arc<Engine>,
    contents: Vec<Content>,
) -> Result<BTreeMap<RollId, Vec<KnownFile>>, Failure> {
    index::catch_up(engine).await?;
    let equal = with_store(engine, move |store| {
        let mut seen = HashSet::new();
        let distinct = contents.into_iter().filter(|content| seen.insert(content.hash));
        let first =
            |Content { bytes, head, hash }| KnownFile { bytes, head, hash, roll: RollId([0; 32]), place: 0 };
        distinct
            .map(|content| store.files_equal_to(&first(content), usize::MAX))
            .collect::<Result<Vec<_>, _>>()
    })
    .await?;
    let rolls: BTreeSet<RollId> = equal.iter().flatten().map(|file| file.roll).collect();
    let hidden = engine
        .core
        .ask(move |node| {
            let manifest = node.manifest();
            let rolls = rolls
                .iter()
                .filter_map(|id| Some(manifest.roll(id)?.0))
                .filter(|roll| manifest.is_shown(roll));
            rolls
                .map(|roll| (roll.roll, (manifest.hidden(roll), node.is_readable_now(&roll.roll))))
                .collect::<BTreeMap<_, _>>()
        })
        .await?;
    Ok(blocking(move || {
        let mut by_roll: BTreeMap<RollId, Vec<KnownFile>> = BTreeMap::new();
        for mut files in equal {
            files.retain(|file| {
                hidden.get(&file.roll).is_some_and(|(hidden, _)| !hidden.contains(&file.place))
            });
            files.sort_by_key(|file| !hidden[&file.roll].1);
            files
                .into_iter()
                .take(MAX_PLACES)
                .for_each(|file| by_roll.entry(file.roll).or_default().push(file));
        }
        by_roll
    })
    .await)
}

/// For each folder: how many of these contents were in it at any moment, and are in no shoot any more.
pub async fn lost_to_histories(
    engine: &Arc<Engine>,
    contents: Vec<Content>,
) -> Result<BTreeMap<String, u64>, Failure> {
    let histories =
        with_store(engine, |store| store.histories(|history| history.subject.is_folder(), 0)).await?;
    if histories.is_empty() {
        return Ok(BTreeMap::new());
    }
    let mut gone: HashSet<Hash> = contents.iter().map(|content| content.hash).collect();
    for kept in shown(engine, contents).await?.values().flatten() {
        gone.remove(&kept.hash);
    }
    with_store(engine, move |store| {
        let mut by_folder: BTreeMap<String, BTreeSet<Hash>> = BTreeMap::new();
        for history in histories {
            let lost = store.ever_in(history.id, |item| match item {
                Item::File(file) if file.presence == Presence::There && gone.contains(&file.hash) => {
                    Some(file.hash)
                }
                _ => None,
            })?;
            by_folder.entry(String::from_utf8_lossy(&history.folder).into_owned()).or_default().extend(lost);
        }
        Ok(by_folder
            .into_iter()
            .map(|(folder, lost)| (folder, lost.len() as u64))
            .filter(|(_, lost)| *lost > 0)
            .collect())
    })
    .await
}
