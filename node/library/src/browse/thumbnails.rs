//! Thumbnails at hand. They lie side by side in the rolls of their photos; a studio keeps those stretches in its cache, so
//! that it shows them without asking anybody.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use safelight_common::{Failure, Reporter, blocking};
use safelight_core::files::is_litter;
use safelight_proto::id::RollId;
use tokio::sync::Mutex;

use crate::cache::sheets::Sheet;
use crate::context::Library;
use crate::listing::Listed;
use crate::restore::target::Target;
use crate::restore::work::Work;

/// Thumbnails are written, fetched and kept in stretches of about this length.
pub(crate) const SHEET_BYTES: u64 = 4 << 20;
const NAME_START: &str = "thumbnails-";
/// The thumbnails of these files.
pub fn sheets<'a>(files: impl Iterator<Item = Listed<'a>>) -> Vec<Sheet> {
    let mut sheets: BTreeMap<(RollId, u64), Vec<_>> = BTreeMap::new();
    for file in files.filter(|file| !is_litter(file.path)) {
        if let Some((roll, at)) = place_of(&file) {
            sheets.entry((roll, at.start / SHEET_BYTES)).or_default().push((at, file.path.to_vec()));
        }
    }
    sheets_of(sheets)
}

/// Where each thumbnail of a sheet lies, with the path of its file.
type Thumbnails = Vec<(Range<u64>, Vec<u8>)>;

pub(super) fn sheets_of(sheets: BTreeMap<(RollId, u64), Thumbnails>) -> Vec<Sheet> {
    let sheet = |((roll, number), thumbnails)| Sheet { roll, number, thumbnails, opening: Mutex::default() };
    sheets.into_iter().map(sheet).collect()
}

/// Where the thumbnail of a file lies.
pub(crate) fn place_of(file: &Listed<'_>) -> Option<(RollId, Range<u64>)> {
    let (roll, at) =
        file.places.iter().find_map(|place| Some((place.roll, place.entry.details.thumbnail?)))?;
    Some((at.roll.unwrap_or(roll), at.range()))
}

/// The roll whose thumbnails are kept under this name.
pub(crate) fn roll_of(name: &str) -> Option<RollId> {
    name.strip_prefix(NAME_START)?.split_once('-')?.0.parse().ok()
}

impl Sheet {
    /// Whether a thumbnail that begins there belongs to it.
    pub fn holds(&self, roll: RollId, offset: u64) -> bool {
        (self.roll, self.number) == (roll, offset / SHEET_BYTES)
    }

    /// The JPEG that begins at `offset`. Its neighbours stay in memory: they are asked for next.
    pub async fn one(&self, library: &Arc<Library>, offset: u64) -> Result<Option<Bytes>, Failure> {
        let (open, key) = (&library.cache.sheets, (self.roll, self.number));
        let _alone = self.opening.lock().await;
        if let Some(jpeg) = open.kept.get(&key).and_then(|jpegs| jpegs.get(&offset).cloned()) {
            return Ok(Some(jpeg));
        }
        let (_turn, (reporter, _reports)) = (open.opening.acquire().await, Reporter::new(Duration::ZERO));
        let mut work =
            Work::new(&library.engine, Target::Nowhere, Vec::new(), &reporter, "fetching thumbnails");
        let jpegs = self.read(library, &mut work).await?;
        let weight = jpegs.iter().map(Vec::len).sum();
        let jpegs = self.thumbnails.iter().zip(jpegs).map(|((at, _), jpeg)| (at.start, jpeg.into()));
        Ok(open.kept.put(key, jpegs.collect(), weight).get(&offset).cloned())
    }

    /// Its JPEGs in their order, from the cache; else from their roll, and from then on from the cache.
    pub async fn read(&self, library: &Arc<Library>, work: &mut Work<'_>) -> Result<Vec<Vec<u8>>, Failure> {
        let name = format!("{NAME_START}{}-{}", self.roll, self.number);
        let (reader, asked) = (Arc::clone(library), name.clone());
        let kept = blocking(move || {
            let mut buffer = Vec::new();
            let (start, bytes) = reader.cache.get(&asked, &mut buffer)?.split_first_chunk()?;
            let start = u64::from_le_bytes(*start);
            Some((start..start + bytes.len() as u64, bytes.to_vec()))
        });
        let kept = kept.await;
        // Another shoot may show other thumbnails of the same sheet.
        let all = self.thumbnails.iter().chain(&kept).map(|(at, _)| at.clone());
        let span = all.reduce(|a, b| a.start.min(b.start)..a.end.max(b.end)).unwrap_or_default();
        let bytes = match kept {
            Some((at, bytes)) if at == span => bytes,
            _ => {
                let bytes = work.bytes(self.roll, span.clone()).await?;
                let (keeper, item) = (Arc::clone(library), [&span.start.to_le_bytes()[..], &bytes].concat());
                blocking(move || keeper.cache.put(&name, &item)).await;
                bytes
            }
        };
        let cut = |at: &Range<u64>| {
            bytes[(at.start - span.start) as usize..(at.end - span.start) as usize].to_vec()
        };
        Ok(self.thumbnails.iter().map(|(at, _)| cut(at)).collect())
    }
}
