//! A new version costs what changed: it refers to the bytes that the version before has, and the rest is compressed where that pays.
//!
//! No index of chunks is kept. The version before is read and cut when it is needed, so files from cards pay nothing.

use std::sync::Arc;

use bytes::Bytes;
use safelight_common::Failure;
use safelight_core::files::{MIN_SHARING_BYTES, Stored, is_film, is_raw, split};
use safelight_core::frame;
use safelight_proto::catalog::{Extent, Inflated};
use safelight_proto::id::Hash;
use safelight_proto::limit::SEGMENT;
use safelight_proto::vocabulary::Role;

use super::file::Trouble;
use super::reading::{Hashers, Reading};
use super::survey::Source;
use super::worker::Worker;
use crate::chunks::{Chunks, Run, fits_frames, runs};
use crate::restore::files::Part;
use crate::restore::slices::{Slice, SliceReader};

/// A file that has grown by more than this factor has too little to gain.
const MAX_GROWTH: u64 = 8;
/// The version before is read in windows of this length.
const WINDOW_BYTES: u64 = 16 << 20;
/// A frame is compressed only if a sample of this length from its middle pays.
const SAMPLE_BYTES: usize = 4 << 10;

/// The chunks of the version before, and where it lies.
type Earlier = (Arc<Chunks>, Vec<Part>);

/// How a file is written that shares bytes or may be compressed.
pub struct Recipe {
    runs: Vec<Run>,
    compresses: bool,
    /// Of the file as it was when it was compared.
    pub hash: Option<Hash>,
}

impl Recipe {
    pub fn shared(&self) -> Vec<Extent> {
        self.runs
            .iter()
            .filter_map(|run| if let Run::Shared(extent) = run { Some(*extent) } else { None })
            .collect()
    }

    pub fn new_bytes(&self) -> u64 {
        self.runs.iter().map(|run| if let Run::New(len) = run { *len } else { 0 }).sum()
    }
}

impl Worker {
    /// Nothing for a file that is written as it is. The reading stands behind the `first` bytes, before and after.
    pub(super) fn recipe(
        &mut self,
        source: &Source,
        reading: &mut Reading,
        first: &[u8],
    ) -> Result<Option<Recipe>, Trouble> {
        let (len, ending) = (reading.len(), split(source.name_bytes()).1);
        let mark = (!self.options.are_edits).then(|| self.describer.mark(source));
        let before = self
            .shelf(source.name_bytes())?
            .and_then(|shelf| shelf.version_before(source.name_bytes(), mark));
        let gets_versions =
            before.is_some() || self.options.are_edits || first.starts_with(b"SQLite format 3\0");
        let is_dense = is_raw(ending) || is_film(ending) || first.starts_with(&[0xff, 0xd8]);
        let compresses = gets_versions && !is_dense && len > 0 && fits_frames(len) && self.may_compress()?;
        let earlier =
            match before.filter(|before| len >= MIN_SHARING_BYTES && len / MAX_GROWTH <= before.bytes) {
                Some(before) => self.earlier(before)?,
                None => None,
            };
        let Some((earlier, parts)) = earlier else {
            return Ok(compresses.then(|| Recipe { runs: runs(len, Vec::new()), compresses, hash: None }));
        };
        let (mut chunks, mut hasher) = (Chunks::new(earlier.average), blake3::Hasher::new());
        let mut take = |bytes: &[u8]| {
            chunks.push(bytes);
            hasher.update(bytes);
        };
        take(first);
        let read = reading.look_ahead(take, || self.reporter.is_cancelled());
        self.check_cancelled()?;
        read?;
        let (chunks, hash) = (chunks.finish(), hasher.finalize().into());
        let runs = runs(len, chunks.shared_with(&earlier, &parts));
        self.library.recent_chunks.put(hash, chunks);
        Ok(Some(Recipe { runs, compresses, hash: Some(hash) }))
    }

    fn may_compress(&mut self) -> Result<bool, Failure> {
        if self.may_compress.is_none() && self.library.engine.has_reading_key() {
            let all_read_it =
                self.library.engine.core.ask(|node| node.behind(|role| role == Role::Studio).is_empty());
            self.may_compress = Some(self.runtime.block_on(all_read_it)?);
        }
        Ok(self.may_compress == Some(true))
    }

    /// Nothing where the version before cannot be read now.
    fn earlier(&mut self, before: Stored) -> Result<Option<Earlier>, Failure> {
        let Some(known) = self.known.anywhere(before.bytes, before.head, before.hash)? else {
            return Ok(None);
        };
        let parts: Vec<Part> =
            known.extents.iter().filter_map(|extent| Some(Part::of(extent.roll?, *extent))).collect();
        if let Some(chunks) = self.library.recent_chunks.get(before.hash) {
            return Ok(Some((chunks, parts)));
        }
        let (mut chunks, mut hasher) =
            (Chunks::new(Chunks::average_for(before.bytes)), blake3::Hasher::new());
        let (engine, places): (_, Arc<[_]>) = (&self.library.engine, Arc::new([parts.clone()]));
        let mut reader = SliceReader::new(engine);
        for start in (0..before.bytes).step_by(WINDOW_BYTES as usize) {
            self.check_cancelled()?;
            let slice = Slice {
                places: Arc::clone(&places),
                range: start..before.bytes.min(start + WINDOW_BYTES),
                hash: None,
            };
            let Ok(window) = self.runtime.block_on(reader.read(engine, &[slice]))? else { return Ok(None) };
            window.iter().for_each(|bytes| {
                chunks.push(bytes);
                hasher.update(bytes);
            });
        }
        Ok((before.hash == hasher.finalize().into()).then(|| (Arc::new(chunks.finish()), parts)))
    }

    /// Reads all of a file, and writes what is new of it. Gives where its bytes lie.
    pub(super) fn write_by(
        &mut self,
        recipe: &Recipe,
        reading: &mut Reading,
        hasher: &mut Hashers,
        mut first: &[u8],
    ) -> Result<Vec<Extent>, Trouble> {
        let (mut extents, mut buffer, mut done, mut rest) = (Vec::new(), Vec::new(), 0, recipe.new_bytes());
        for run in &recipe.runs {
            let (mut left, step) = match *run {
                Run::Shared(extent) => (extent.file_bytes(), SEGMENT as u64),
                Run::New(len) => (len, len),
            };
            while left > 0 {
                self.check_cancelled()?;
                buffer.resize(left.min(step) as usize, 0);
                let (hashed, unread) = buffer.split_at_mut(first.len().min(left.min(step) as usize));
                hashed.copy_from_slice(&first[..hashed.len()]);
                first = &first[hashed.len()..];
                reading.fill(unread)?;
                hasher.update(unread);
                self.copier.write(|| Bytes::copy_from_slice(&buffer));
                (left, done) = (left - buffer.len() as u64, done + buffer.len() as u64);
                self.report(done);
            }
            match *run {
                Run::Shared(extent) => extents.push(extent),
                Run::New(len) => {
                    self.write_new(&buffer, recipe.compresses, rest, &mut extents)?;
                    rest -= len;
                }
            }
        }
        Ok(extents)
    }

    /// Writes the first bytes of the `rest` of what is new in a file.
    fn write_new(
        &mut self,
        bytes: &[u8],
        compresses: bool,
        rest: u64,
        extents: &mut Vec<Extent>,
    ) -> Result<(), Trouble> {
        let pays = || {
            bytes.len() < 4 * SAMPLE_BYTES
                || frame::compress(&bytes[bytes.len() / 2..][..SAMPLE_BYTES]).is_some()
        };
        let frame = (compresses && pays()).then(|| frame::compress(bytes)).flatten();
        if let (Some(frame), Some(stream)) = (frame, &mut self.batch.stream)
            && frame.len() as u64 <= stream.room()
        {
            let inflated = Some(Inflated { skip: 0, take: bytes.len() as u32 });
            extents.push(Extent { inflated, ..Extent::plain(None, stream.position(), frame.len() as u64) });
            return Ok(stream.write(&frame)?);
        }
        self.write_plain(Bytes::copy_from_slice(bytes), rest, extents)
    }
}
