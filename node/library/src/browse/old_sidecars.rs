//! Marks of XMP sidecars whose catalog entries have none, because an earlier version took them in or their start
//! was not recognised. They are read from the pieces once, in the background, and cached for each roll.

use std::collections::BTreeMap;
use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_proto::catalog::{Entry, Marks};
use safelight_proto::id::RollId;

use crate::context::Library;
use crate::listing::{Listed, Lists, Place};
use crate::media::examiner;
use crate::restore::files::parts;
use crate::restore::slices::Slice;
use crate::restore::work::Work;

const NAME_START: &str = "marks-";
const SIDECAR_BYTES_MAX: u64 = 16 << 20;

/// Stars, label and keywords by place in the catalog. `None` records a file that is no XMP after all.
type Cached = BTreeMap<u32, Option<(u8, String, Vec<String>)>>;

/// The roll whose marks are cached under this name.
pub fn roll_of(name: &str) -> Option<RollId> {
    name.strip_prefix(NAME_START)?.parse().ok()
}

fn is_unread(entry: &Entry) -> bool {
    entry.details.marks.is_none()
        && (1..=SIDECAR_BYTES_MAX).contains(&entry.bytes)
        && entry.path.rsplit_once('.').is_some_and(|(_, ending)| ending.eq_ignore_ascii_case("xmp"))
}

/// Blocks.
fn load(library: &Library, roll: RollId) -> Cached {
    let mut buffer = Vec::new();
    let json = library.cache.get(&format!("{NAME_START}{roll}"), &mut buffer);
    json.and_then(|json| serde_json::from_slice(json).ok()).unwrap_or_default()
}

/// Adds the cached marks to the entries. Blocks.
pub fn apply(library: &Library, lists: &mut Lists) {
    for (roll, entries) in lists.entries_mut() {
        if !entries.iter().any(|(_, entry)| is_unread(entry)) {
            continue;
        }
        let mut cached = load(library, roll);
        for (place, entry) in entries {
            if let Some(marks) = cached.remove(&place) {
                entry.details.marks =
                    marks.map(|(stars, label, keywords)| Box::new(Marks { stars, label, keywords }));
            }
        }
    }
}

/// The sidecars among `files` that are still to be read, by roll and place.
pub fn unread<'a>(files: impl Iterator<Item = Listed<'a>>) -> BTreeMap<RollId, Vec<(u32, Slice)>> {
    let mut unread = BTreeMap::<_, Vec<_>>::new();
    for file in files.filter(|file| !file.is_earlier && is_unread(file.entry())) {
        let Place { roll, number, entry, .. } = file.places[0];
        let places = file.places.iter().map(|place| parts(place.roll, place.entry)).collect();
        unread
            .entry(roll)
            .or_default()
            .push((number, Slice { places, range: 0..entry.bytes, hash: Some(entry.hash) }));
    }
    unread
}

/// Reads and caches the marks of these sidecars of a roll. Returns whether there were any new ones.
pub async fn read(
    library: &Arc<Library>,
    roll: RollId,
    sidecars: Vec<(u32, Slice)>,
    work: &mut Work<'_>,
) -> Result<bool, Failure> {
    let reader = Arc::clone(library);
    let (mut cached, mut child, mut has_new) =
        (blocking(move || load(&reader, roll)).await, examiner(), false);
    for (place, slice) in sidecars {
        if cached.contains_key(&place) {
            continue;
        }
        let bytes = work.slice(slice).await?;
        let marks;
        (marks, child) = blocking(move || (child.marks(&bytes), child)).await;
        has_new |= marks.is_some();
        cached
            .insert(place, marks.map(|marks| (marks.stars, marks.label.unwrap_or_default(), marks.keywords)));
    }
    let (library, json) = (Arc::clone(library), serde_json::to_vec(&cached).expect("marks are plain JSON"));
    blocking(move || {
        drop(child);
        library.cache.put(&format!("{NAME_START}{roll}"), &json);
    })
    .await;
    Ok(has_new)
}
