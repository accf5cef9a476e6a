//! Thumbnails at hand. They lie side by side in the rolls of their photos; a studio keeps those stretches in its cache, so
//! that it shows them without asking anybody.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use safelight_proto::id::RollId;
use tokio::sync::{Mutex, Semaphore};

use crate::blobs::blocking;
use crate::browse::listing::Listed;
use crate::browse::recent::Recent;
use crate::commands::failure::Failure;
use crate::commands::reporter::Reporter;
use crate::commands::restore::target::Target;
use crate::commands::restore::work::Work;
use crate::shell::Shell;

/// Thumbnails are written, fetched and kept in stretches of about this length.
pub const SHEET_BYTES: u64 = 4 << 20;
const NAME_START: &str = "thumbnails-";
/// Bytes of thumbnails that are kept in memory.
const OPEN_BYTES: usize = 13 << 20;
/// Sheets that are being opened at once.
const OPENING: usize = 2;

/// The sheets that were looked at last, each with its JPEGs by where they begin.
pub struct OpenSheets {
    kept: Recent<(RollId, u64), BTreeMap<u64, Bytes>, OPEN_BYTES>,
    opening: Semaphore,
}

impl Default for OpenSheets {
    fn default() -> Self {
        Self { kept: Recent::default(), opening: Semaphore::new(OPENING) }
    }
}

/// Thumbnails that lie near each other in one roll.
pub struct Sheet {
    roll: RollId,
    number: u64,
    /// Where each lies, with the path of its photo.
    pub thumbnails: Vec<(Range<u64>, Vec<u8>)>,
    /// It is opened once for all who wait for it.
    opening: Mutex<()>,
}

/// The thumbnails of these files.
pub fn sheets<'a>(files: impl Iterator<Item = Listed<'a>>) -> Vec<Sheet> {
    let mut sheets: BTreeMap<(RollId, u64), Vec<_>> = BTreeMap::new();
    for file in files {
        if let Some((roll, at)) = place_of(&file) {
            sheets.entry((roll, at.start / SHEET_BYTES)).or_default().push((at, file.path.to_vec()));
        }
    }
    let sheet = |((roll, number), thumbnails)| Sheet { roll, number, thumbnails, opening: Mutex::default() };
    sheets.into_iter().map(sheet).collect()
}

/// Where the thumbnail of a file lies.
pub fn place_of(file: &Listed<'_>) -> Option<(RollId, Range<u64>)> {
    let (roll, at) =
        file.places.iter().find_map(|place| Some((place.roll, place.entry.details.thumbnail?)))?;
    Some((at.roll.unwrap_or(roll), at.range()))
}

/// The roll whose thumbnails are kept under this name.
pub fn roll_of(name: &str) -> Option<RollId> {
    name.strip_prefix(NAME_START)?.split_once('-')?.0.parse().ok()
}

impl Sheet {
    /// Whether a thumbnail that begins there belongs to it.
    pub fn holds(&self, roll: RollId, offset: u64) -> bool {
        (self.roll, self.number) == (roll, offset / SHEET_BYTES)
    }

    /// The JPEG that begins at `offset`. Its neighbours stay in memory: they are asked for next.
    pub async fn one(&self, shell: &Arc<Shell>, offset: u64) -> Result<Option<Bytes>, Failure> {
        let (open, key) = (&shell.cache.sheets, (self.roll, self.number));
        let _alone = self.opening.lock().await;
        if let Some(jpeg) = open.kept.get(&key).and_then(|jpegs| jpegs.get(&offset).cloned()) {
            return Ok(Some(jpeg));
        }
        let (_turn, (reporter, _reports)) = (open.opening.acquire().await, Reporter::new(Duration::ZERO));
        let mut work = Work::new(shell, Target::Nowhere, Vec::new(), &reporter, "fetching thumbnails");
        let jpegs = self.read(shell, &mut work).await?;
        let weight = jpegs.iter().map(Vec::len).sum();
        let jpegs = self.thumbnails.iter().zip(jpegs).map(|((at, _), jpeg)| (at.start, jpeg.into()));
        Ok(open.kept.put(key, jpegs.collect(), weight).get(&offset).cloned())
    }

    /// Its JPEGs in their order, from the cache; else from their roll, and from then on from the cache.
    pub async fn read(&self, shell: &Arc<Shell>, work: &mut Work<'_>) -> Result<Vec<Vec<u8>>, Failure> {
        let name = format!("{NAME_START}{}-{}", self.roll, self.number);
        let (reader, asked) = (Arc::clone(shell), name.clone());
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
                let (keeper, item) = (Arc::clone(shell), [&span.start.to_le_bytes()[..], &bytes].concat());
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
