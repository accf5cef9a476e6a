//! Recognises a photo whose metadata was edited: one that was also renamed, has another capture time, or has kept its length and date.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use safelight_common::{Content, Failure, blocking};
use safelight_core::files::Rank;
use safelight_engine::Engine;
use safelight_folders::settling::{Likeness, Reading};
use safelight_folders::snapshot::has_same_length_and_date;
use safelight_folders::tree::{Path, is_frame, last_name, on_disk};
use safelight_media::{Examined, Want};
use safelight_platform::fs::file::open_without_waiting;
use safelight_proto::id::Hash;
use safelight_proto::journal::FileItem;

use super::round::Round;
use crate::checkout::contents::{Capture, Located, locate};
use crate::ingest::damage::CodedData;
use crate::media::examiner;
use crate::restore::slices::{Slice, SliceReader};

/// No more of the recorded photo is fetched for a comparison. The previews in a RAW file count as metadata.
const MAX_METADATA_BYTES: u64 = 32 << 20;
/// An unknown format's header, or a JPEG's trailer, counts as metadata up to this length and an eighth of the file.
const MAX_MARGIN_BYTES: u64 = 64 << 10;
/// The headers of a JPEG are looked for in this many bytes.
const JPEG_HEADER_BYTES: u64 = 1 << 20;
/// A photo that differs in length by more than this is another rendering of its capture.
const MAX_RETAGGED_BYTES: u64 = 128 << 10;

/// A photo with a content that the library lacks.
struct NewPhoto {
    path: Path,
    reading: Reading,
    capture: Option<Capture>,
    /// Where its image data lies.
    image: Range<u64>,
}

impl Round<'_> {
    /// Gives each of the photos that were just read its [`Likeness`].
    pub(super) async fn compare_photos(&mut self, read: &[Path]) -> Result<(), Failure> {
        let scan = Arc::clone(&self.scan);
        let moved = HashSet::<Hash>::from_iter(
            self.settling.0.values().filter_map(|one| Some(one.reading.as_ref()?.file.hash)),
        );
        let gone =
            Vec::from_iter(scan.gone().filter(|(path, file)| is_frame(path) && !moved.contains(&file.hash)));
        let recorded = |path: &Path| scan.record(path).map(|file| on_disk(file).unwrap_or(file));
        let changed =
            read.iter().filter(|path| is_frame(path) && (recorded(path).is_some() || !gone.is_empty()));
        let changed = changed.filter_map(|path| {
            Some((path.clone(), self.drive.at(path), self.settling.reading(path)?.clone()))
        });
        let changed = Vec::from_iter(changed.filter(|(.., reading)| !reading.is_known && !reading.is_blank));
        if changed.is_empty() {
            return Ok(());
        }
        let photos = blocking(move || examine(changed)).await;
        let engine = &self.folder.library.engine;
        let earlier =
            photos.iter().filter_map(|photo| recorded(&photo.path)).chain(gone.iter().map(|(_, file)| *file));
        let located = locate(engine, earlier.map(Content::of_item).collect()).await?;
        let mut gone = Gone::new(gone, &located);
        let mut reader = SliceReader::new(engine);
        for NewPhoto { path, reading, capture, image } in photos {
            let in_place = recorded(&path);
            let Some(before) = in_place.or_else(|| gone.take(&path, &reading.file, capture.as_ref())) else {
                continue;
            };
            let Some(stored) = located.get(&before.hash) else { continue };
            let is_same_capture = capture.is_some() && capture == stored.capture;
            let needs_proof = has_same_length_and_date(before, &reading.file) || capture != stored.capture;
            let now = (self.drive.at(&path), reading.file.bytes, image);
            let likeness = if needs_proof && has_same_image(engine, &mut reader, before, stored, now).await? {
                Some(Likeness::Image(before.hash))
            } else {
                is_same_capture.then_some(Likeness::Capture(before.hash))
            };
            self.settling.note(&path, Some(Reading { likeness, ..reading }));
        }
        Ok(())
    }
}

/// The recorded photos that are no longer at their paths, and whose contents have not turned up.
struct Gone<'a> {
    by_state: BTreeMap<(u64, i64), Vec<(&'a Path, &'a FileItem)>>,
    by_capture: HashMap<&'a Capture, Vec<(&'a Path, &'a FileItem)>>,
}

impl<'a> Gone<'a> {
    fn new(files: Vec<(&'a Path, &'a FileItem)>, located: &'a HashMap<Hash, Located>) -> Self {
        let mut gone = Self { by_state: BTreeMap::new(), by_capture: HashMap::new() };
        for (path, file) in files {
            gone.by_state.entry((file.bytes, file.modified_ns)).or_default().push((path, file));
            if let Some(capture) = located.get(&file.hash).and_then(|stored| stored.capture.as_ref()) {
                gone.by_capture.entry(capture).or_default().push((path, file));
            }
        }
        gone
    }

    /// The one that the new photo at `path` probably was. The frames of a burst can share a second, so the nearest in length counts.
    fn take(&mut self, path: &[u8], now: &FileItem, capture: Option<&Capture>) -> Option<&'a FileItem> {
        let twins = self.by_state.get(&(now.bytes, now.modified_ns)).into_iter().flatten();
        if let Some((_, file)) =
            twins.copied().find(|(old, file)| last_name(old) == last_name(path) || file.head == now.head)
        {
            return Some(file);
        }
        let frames = self.by_capture.get_mut(capture?)?;
        let distances = frames.iter().enumerate().filter(|(_, (old, _))| Rank::of(old) == Rank::of(path));
        let (distance, nearest) =
            distances.map(|(at, (_, file))| (file.bytes.abs_diff(now.bytes), at)).min()?;
        (distance <= MAX_RETAGGED_BYTES).then(|| frames.remove(nearest).1)
    }
}

/// Blocks.
fn examine(photos: Vec<(Path, PathBuf, Reading)>) -> Vec<NewPhoto> {
    let mut examiner = examiner();
    let examined = |(path, at, reading): (Path, PathBuf, Reading)| {
        examiner.begin(&at, Want::Facts);
        let found = examiner.finish();
        let bytes = reading.file.bytes;
        let image = match found.payload {
            Some((offset, length)) => offset..offset + length,
            None => jpeg_scan(&at, bytes).unwrap_or(margin(bytes)..bytes),
        };
        let capture = capture_in(found);
        NewPhoto { path, reading, capture, image }
    };
    photos.into_iter().map(examined).collect()
}

/// Blocks.
pub(super) fn capture_of(path: &std::path::Path) -> Option<Capture> {
    let mut examiner = examiner();
    examiner.begin(path, Want::Facts);
    capture_in(examiner.finish())
}

fn capture_in(found: Examined) -> Option<Capture> {
    Some(Capture::new(found.taken?.local_ms, found.camera.unwrap_or_default(), found.pixels))
}

fn margin(bytes: u64) -> u64 {
    MAX_MARGIN_BYTES.min(bytes / 8)
}

/// Where the picture of a JPEG of this length lies. Some programs append metadata after the end marker. A long trailer counts as
/// picture, because it may be a second image or a phone's video. Blocks.
fn jpeg_scan(path: &std::path::Path, bytes: u64) -> Option<Range<u64>> {
    let mut file = open_without_waiting(path).ok()?;
    let mut first = Vec::new();
    file.by_ref().take(JPEG_HEADER_BYTES).read_to_end(&mut first).ok()?;
    let start = CodedData::of(&first).filter(|_| first.starts_with(b"\xff\xd8"))?.start.min(bytes);
    let tail_start = start.max(bytes - margin(bytes));
    let mut tail = Vec::new();
    file.seek(SeekFrom::Start(tail_start)).ok()?;
    file.take(bytes - tail_start).read_to_end(&mut tail).ok()?;
    let end_marker = tail.windows(2).rposition(|pair| pair == b"\xff\xd9");
    Some(start..end_marker.map_or(bytes, |at| tail_start + at as u64 + 2))
}

/// Whether the recorded photo's metadata around the `image` of the new file gives the recorded content. So only the metadata is
/// fetched. False if the library cannot be read now.
async fn has_same_image(
    engine: &Arc<Engine>,
    reader: &mut SliceReader,
    before: &FileItem,
    stored: &Located,
    (path, bytes, image): (PathBuf, u64, Range<u64>),
) -> Result<bool, Failure> {
    // Metadata that grows or shrinks is before the image data.
    let Some(start) = before.bytes.checked_sub(bytes - image.start) else { return Ok(false) };
    let end = start + (image.end - image.start);
    if image.is_empty() || before.bytes - (end - start) > MAX_METADATA_BYTES {
        return Ok(false);
    }
    let mut metadata = Vec::new();
    for range in [0..start, end..before.bytes] {
        let slice = Slice { places: stored.places.clone().into(), range, hash: None };
        let Ok(chunks) = reader.read(engine, &[slice]).await? else { return Ok(false) };
        metadata.push(Vec::from(chunks).concat());
    }
    let hash =
        blocking(move || hash_around(&metadata[0], open_without_waiting(&path)?, image, &metadata[1])).await;
    Ok(hash.is_ok_and(|hash| hash == before.hash))
}

/// Blocks.
fn hash_around(header: &[u8], mut file: File, image: Range<u64>, trailer: &[u8]) -> io::Result<Hash> {
    file.seek(SeekFrom::Start(image.start))?;
    let mut hasher = blake3::Hasher::new();
    hasher.update(header).update_reader(file.take(image.end - image.start))?.update(trailer);
    Ok(hasher.finalize().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEADERS: &[u8] = b"\xff\xd8\xff\xda\x00\x02";

    /// How many bytes after the picture count as metadata, in a JPEG of about 8,000 bytes with this trailer.
    fn bytes_after_picture(trailer: &[u8]) -> u64 {
        let jpeg = [HEADERS, &[0x55; 8_000], b"\xff\xd9", trailer].concat();
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("a.jpg");
        std::fs::write(&path, &jpeg).expect("a file");
        let bytes = jpeg.len() as u64;
        bytes - jpeg_scan(&path, bytes).expect("a JPEG").end
    }

    #[test]
    fn only_a_short_trailer_of_a_jpeg_counts_as_metadata() {
        assert_eq!(bytes_after_picture(b""), 0);
        assert_eq!(bytes_after_picture(b"rating 5"), 8);
        assert_eq!(bytes_after_picture(&[0x55; 4_000]), 0);
    }
}
