//! Thumbnails at hand. They lie side by side in the rolls of their photos; a studio keeps those stretches in its cache, so
//! that it shows them without asking anybody.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use safelight_proto::id::RollId;

use crate::blobs::blocking;
use crate::browse::listing::Listed;
use crate::commands::failure::Failure;
use crate::commands::restore::work::Work;
use crate::shell::Shell;

/// Thumbnails are written, fetched and kept in stretches of about this length.
pub const SHEET_BYTES: u64 = 4 << 20;
const NAME_START: &str = "thumbnails-";

/// Thumbnails that lie near each other in one roll.
pub struct Sheet {
    roll: RollId,
    number: u64,
    /// Where each lies, with the path of its photo.
    pub thumbnails: Vec<(Range<u64>, Vec<u8>)>,
}

/// The thumbnails of these files.
pub fn sheets<'a>(files: impl Iterator<Item = Listed<'a>>) -> Vec<Sheet> {
    let mut sheets: BTreeMap<(RollId, u64), Vec<_>> = BTreeMap::new();
    for file in files {
        if let Some((roll, at)) =
            file.places.iter().find_map(|place| Some((place.roll, place.entry.details.thumbnail?)))
        {
            let sheet = sheets.entry((at.roll.unwrap_or(roll), at.offset / SHEET_BYTES)).or_default();
            sheet.push((at.range(), file.path.to_vec()));
        }
    }
    sheets.into_iter().map(|((roll, number), thumbnails)| Sheet { roll, number, thumbnails }).collect()
}

/// The roll whose thumbnails are kept under this name.
pub fn roll_of(name: &str) -> Option<RollId> {
    name.strip_prefix(NAME_START)?.split_once('-')?.0.parse().ok()
}

impl Sheet {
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
