//! Seals stripes of a roll again from the originals on this computer, so that a repair need not download them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::ops::Range;
use std::path::PathBuf;

use safelight_core::seal::{Opener, WrappedKey};
use safelight_platform::fs::file::{open_without_waiting, why_not_to_read};
use safelight_proto::catalog::Extent;
use safelight_proto::id::Hash;
use safelight_proto::limit::{SEGMENT, TAG};
use safelight_proto::record::Roll;
use safelight_proto::shard::{Geometry, Segment};

use crate::context::Engine;

const PLAIN_BYTES: u64 = SEGMENT as u64;
const SEALED_BYTES: u64 = (SEGMENT + TAG) as u64;
/// Less is downloaded sooner than its originals are looked up.
const MIN_BYTES: u64 = 4 * PLAIN_BYTES;

pub struct Resealer {
    opener: Opener,
    /// By their offsets in the roll's plaintext.
    files: BTreeMap<u64, Original>,
    /// The last segment, sealed, by its number. Most serve several stripes.
    last: Option<(u64, Vec<u8>)>,
}

struct Original {
    path: PathBuf,
    hash: Hash,
    range: Range<u64>,
    /// The hash of its part of each segment, once the whole has proved right.
    parts: Vec<Hash>,
}

impl Resealer {
    /// Nothing unless some of the roll's files are here. Blocks.
    pub fn of(engine: &Engine, roll: &Roll) -> Option<Self> {
        let (key, find) = (engine.reading_key.as_ref()?, engine.find_originals.get()?);
        let catalog = engine.catalogs.catalog(engine.library_id, roll, key).ok()?;
        let whole = Vec::from_iter(catalog.entries.iter().filter_map(|entry| match entry.extents[..] {
            [extent @ Extent { roll: None, inflated: None, .. }] => Some((entry.hash, extent)),
            _ => None,
        }));
        if whole.iter().map(|(_, extent)| extent.len).sum::<u64>() < MIN_BYTES {
            return None;
        }
        let paths = find(&BTreeSet::from_iter(whole.iter().map(|(hash, _)| *hash)));
        let files = BTreeMap::from_iter(whole.into_iter().filter_map(|(hash, extent)| {
            Some((
                extent.offset,
                Original { path: paths.get(&hash)?.clone(), hash, range: extent.range(), parts: Vec::new() },
            ))
        }));
        let key = WrappedKey(roll.wrapped_key).open(key, engine.library_id, roll.roll).ok()?;
        (!files.is_empty()).then(|| Self {
            opener: Opener::new(&key, engine.library_id, roll.roll),
            files,
            last: None,
        })
    }

    /// Whether `stripe` has nothing but originals: no thumbnail, padding, catalog or file that is gone.
    pub fn covers(&self, geometry: Geometry, stripe: u64) -> bool {
        let numbers = segments_of(geometry, stripe);
        let mut at = numbers.start * PLAIN_BYTES;
        while at < numbers.end * PLAIN_BYTES {
            match self.files.range(..=at).next_back() {
                Some((_, file)) if file.range.end > at => at = file.range.end,
                _ => return false,
            }
        }
        true
    }

    /// The sealed bytes of a stripe. If an original fails, it no longer [covers](Self::covers) anything. Blocks.
    pub fn stripe(&mut self, geometry: Geometry, stripe: u64) -> Option<Vec<u8>> {
        if !self.covers(geometry, stripe) {
            return None;
        }
        let (len, mut bytes) = (geometry.stripe_len(), Vec::new());
        for number in segments_of(geometry, stripe) {
            let segment = geometry.shape.segment(number)?;
            let sealed = self
                .last
                .take()
                .filter(|(last, _)| *last == number)
                .map(|(_, sealed)| sealed)
                .or_else(|| self.seal(&segment))?;
            let [start, end] = [stripe, stripe + 1]
                .map(|edge| (edge * len).saturating_sub(segment.sealed_offset).min(SEALED_BYTES) as usize);
            bytes.extend_from_slice(sealed.get(start..end)?);
            self.last = Some((number, sealed));
        }
        Some(bytes)
    }

    fn seal(&mut self, segment: &Segment) -> Option<Vec<u8>> {
        let mut bytes = Vec::with_capacity(segment.sealed_len());
        while bytes.len() < segment.plain_len {
            let at = segment.plain_offset + bytes.len() as u64;
            let (&offset, file) = self.files.range_mut(..=at).next_back()?;
            let Ok(part) = file.proven_part(at) else {
                self.files.remove(&offset);
                return None;
            };
            bytes.extend(part);
        }
        let tag = self.opener.seal_again(segment, &mut bytes);
        bytes.extend(tag);
        Some(bytes)
    }
}

fn segments_of(geometry: Geometry, stripe: u64) -> Range<u64> {
    stripe * geometry.stripe_len() / SEALED_BYTES
        ..((stripe + 1) * geometry.stripe_len()).div_ceil(SEALED_BYTES)
}

impl Original {
    /// The file is read twice: other bytes under a used nonce would weaken the roll's seal, and it may be saved at any time.
    fn proven_part(&mut self, at: u64) -> io::Result<Vec<u8>> {
        if let Some(why) = why_not_to_read(&self.path, &self.path.symlink_metadata()?) {
            return Err(io::Error::other(why));
        }
        let mut file = open_without_waiting(&self.path)?;
        if self.parts.is_empty() {
            let mut whole = blake3::Hasher::new();
            while self.range.start + whole.count() < self.range.end {
                let part = self.part(&mut file, self.range.start + whole.count())?;
                whole.update(&part);
                self.parts.push(Hash::of(&part));
            }
            if Hash::from(whole.finalize()) != self.hash {
                self.parts.clear();
            }
        }
        let (part, index) = (self.part(&mut file, at)?, at / PLAIN_BYTES - self.range.start / PLAIN_BYTES);
        if self.parts.get(index as usize) == Some(&Hash::of(&part)) {
            Ok(part)
        } else {
            Err(io::ErrorKind::InvalidData.into())
        }
    }

    /// From the roll's offset `at` to the end of the segment or of the file.
    fn part(&self, file: &mut File, at: u64) -> io::Result<Vec<u8>> {
        let mut part = vec![0; ((at + 1).next_multiple_of(PLAIN_BYTES).min(self.range.end) - at) as usize];
        file.seek(SeekFrom::Start(at - self.range.start))?;
        file.read_exact(&mut part).map(|()| part)
    }
}
