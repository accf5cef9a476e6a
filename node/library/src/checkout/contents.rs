//! Finds where the bytes of a moment's files lie now.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use safelight_common::{Content, Failure, Wanted, blocking};
use safelight_core::files::is_among;
use safelight_engine::Engine;
use safelight_folders::tree::is_frame;
use safelight_proto::catalog::Details;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::journal::FileItem;
use safelight_store::db::files::KnownFile;

use crate::catalogs::local_catalogs_by_id;
use crate::index;
use crate::listing::earlier::EarlierInFolders;
use crate::listing::{self, Lists};
use crate::lookup::custody::{Custody, custody, is_readable};
use crate::restore::files::{Part, WantedFile, parts, sort_for_reading};
use crate::restore::work::Work;
use crate::shoots::{list_shoots, title};
use crate::store::with_store;

/// Of many equal files so many are tried.
pub(crate) const MAX_PLACES: usize = 4;

pub const NOT_IN_LIBRARY: &str =
    "it was deleted from the library, or its list of files has not arrived here yet";

#[derive(Debug, Clone, Default)]
pub struct Located {
    pub places: Vec<Vec<Part>>,
    /// When it was taken in, it was a whole file of a known format.
    pub is_sound: bool,
    pub capture: Option<Capture>,
}

/// Identifies a photo across edits of its metadata, unless an edit changes the capture time.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Capture {
    /// Editors may drop the parts of a second.
    second: i64,
    camera: String,
    pixels: Option<(u32, u32)>,
}

impl Capture {
    pub fn of(details: &Details) -> Option<Self> {
        Some(Self::new(details.taken?.clock_ms, details.camera.clone(), details.pixels))
    }

    pub fn new(clock_ms: i64, camera: String, pixels: Option<(u32, u32)>) -> Self {
        Self { second: clock_ms.div_euclid(1000), camera, pixels }
    }
}

/// Where the files of folders can be read, and what can stand in for them.
#[derive(Default)]
pub(crate) struct Sources {
    pub located: HashMap<Hash, Located>,
    pub earlier: EarlierInFolders,
}

impl Sources {
    pub async fn of(engine: &Arc<Engine>, files: Vec<&FileItem>) -> Result<Self, Failure> {
        let by_roll = shown(engine, files.iter().copied().map(Content::of_item).collect()).await?;
        let located = read_places(engine, &by_roll).await?;
        let mut earlier = EarlierInFolders::default();
        files.iter().for_each(|file| earlier.want(file, located.contains_key(&file.hash)));
        for shoot in list_shoots(engine).await? {
            if earlier.has_unlisted() || shoot.rolls.iter().any(|roll| by_roll.contains_key(&roll.roll)) {
                let lists = Lists::of(engine, &shoot, Vec::new()).await?;
                let looked = blocking(move || {
                    earlier.look(&title(&shoot), &lists.listing(), listing::shown(&shoot));
                    earlier
                });
                earlier = looked.await;
            }
        }
        Ok(Self { located, earlier })
    }

    /// None where no shoot shows the content.
    pub fn places(&self, content: Hash) -> Vec<Vec<Part>> {
        self.located.get(&content).map(|found| found.places.clone()).unwrap_or_default()
    }
}

/// Those of the contents that come out right when they are rebuilt from their pieces now. Records alone cannot tell: pieces may
/// have gone bad since their last check. `work` has no target.
pub async fn rebuildable(
    engine: &Arc<Engine>,
    work: &mut Work<'_>,
    contents: Vec<Content>,
) -> Result<HashSet<Hash>, Failure> {
    let custody = custody(engine, contents.clone(), is_readable).await?;
    let mut located = locate(engine, contents.clone()).await?;
    let file = |Content { bytes, hash, .. }| {
        let places = located.remove(&hash).filter(|_| custody[&hash] == Custody::Kept)?.places;
        let wanted = Wanted { len: bytes, hash, modified: None, rights: None };
        Some(WantedFile::new(hash.to_string(), hash.to_string().into_bytes(), wanted, places))
    };
    let mut files: Vec<WantedFile> = contents.into_iter().filter_map(file).collect();
    sort_for_reading(&mut files);
    Ok(work.files(files).await?.iter().map(|file| file.wanted.hash).collect())
}

/// Those of the contents that a shoot shows.
pub async fn locate(engine: &Arc<Engine>, contents: Vec<Content>) -> Result<HashMap<Hash, Located>, Failure> {
    read_places(engine, &shown(engine, contents).await?).await
}

async fn read_places(
    engine: &Arc<Engine>,
    by_roll: &BTreeMap<RollId, Vec<KnownFile>>,
) -> Result<HashMap<Hash, Located>, Failure> {
    let mut located: HashMap<Hash, Located> = HashMap::new();
    for (&roll, files) in by_roll {
        let Some(list) = local_catalogs_by_id(engine, [roll].into()).await?.remove(&roll) else { continue };
        let entries = files
            .iter()
            .filter_map(|file| list.entries.get(file.place as usize).filter(|entry| entry.hash == file.hash));
        for entry in entries {
            let found = located.entry(entry.hash).or_default();
            found.places.push(parts(roll, entry));
            let (details, name) = (&entry.details, entry.path_bytes());
            found.capture = Capture::of(details);
            // Versions before 0.5.0 noted no flaws, so it takes a sign that the format is known.
            let is_known = details.taken.is_some()
                || details.pixels.is_some()
                || is_among(
                    &["xmp", "psd", "psb", "lrcat"],
                    &name[name.iter().rposition(|byte| *byte == b'.').unwrap_or(0)..],
                );
            found.is_sound |= is_known
                && entry.bytes > 2 * details.flaws.zeroed_bytes
                && !(details.flaws.is_malformed
                    || details.flaws.is_cut_short
                    || (details.flaws.lacks_end && is_frame(name)));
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
    let mut gone: BTreeSet<Hash> = contents.iter().map(|content| content.hash).collect();
    for kept in shown(engine, contents).await?.values().flatten() {
        gone.remove(&kept.hash);
    }
    with_store(engine, move |store| {
        let mut by_folder: BTreeMap<String, BTreeSet<Hash>> = BTreeMap::new();
        let mut keys = store.keys_with(&gone)?;
        for history in histories {
            let past = keys.remove(&history.id).unwrap_or_default().into_values().flatten();
            let lost =
                past.filter_map(|(_, item)| Some(item?.file()?.hash)).filter(|hash| gone.contains(hash));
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
