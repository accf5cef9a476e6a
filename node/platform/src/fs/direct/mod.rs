//! Writing and reading past the page cache.
//!
//! A shard is written once, and what is read back must not come from the cache: to copy it through there costs
//! several times the processor's time of the transfer itself, and drives out what somebody may want. Where a file
//! system has no direct transfers (some in memory, some over a network) the same calls go through the cache. On Windows
//! only reads go past it.

mod block;
mod writer;

use std::fs::File;
use std::io;
use std::ops::Range;
use std::path::Path;

use zeroize::Zeroize;

use self::block::ALIGN;
pub use self::block::{BLOCK, Block};
pub use self::writer::{StillInUse, Writer, wait_for};
use super::file::{PositionedIo, until_done};
use super::sys::{self, Uncached};

/// Makes transfers of `file` go past the page cache, or through it again, and says which. Where a file system
/// cannot do without it, they go through it as before.
pub fn bypass_cache(file: &File, bypass: bool) -> io::Result<bool> {
    sys::bypass_cache(file, bypass)
}

/// Makes the next reads of a [`Reader`] come from the medium.
///
/// Only clean pages are dropped: call it after an fsync. Network servers and the drive itself may still
/// answer from their own caches; no call can rule that out.
pub fn drop_cache(file: &File) -> io::Result<()> {
    sys::drop_cache(file)
}

/// Lets the system forget its cached pages of a part of `file` that was read and will not be read again soon.
pub fn forget(file: &File, bytes: Range<u64>) {
    sys::forget(file, bytes);
}

/// What a file system answers that takes the flag and not the transfer.
fn refused(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::InvalidInput
}

/// Writes bytes of a [`Block`], from its beginning, at an aligned place: past the cache as far as their number is
/// aligned too.
pub fn write_at(file: &File, bytes: &[u8], at: u64) -> io::Result<()> {
    if !sys::needs_alignment(file)? {
        return file.write_all_at(bytes, at);
    }
    let (aligned, tail) = bytes.split_at(bytes.len() / ALIGN * ALIGN);
    match file.write_all_at(aligned, at) {
        // A write that came out short also ends here, with the rest no longer aligned.
        Err(error) if refused(&error) => {
            bypass_cache(file, false)?;
            return file.write_all_at(bytes, at);
        }
        other => other?,
    }
    if tail.is_empty() {
        return Ok(());
    }
    bypass_cache(file, false)?;
    file.write_all_at(tail, at + aligned.len() as u64)?;
    bypass_cache(file, true).map(drop)
}

/// Reads of a file that go past the cache until its file system refuses that.
struct Medium<'a> {
    file: &'a File,
    uncached: Option<Uncached<'a>>,
}

impl<'a> Medium<'a> {
    fn of(file: &'a File) -> Self {
        Self { file, uncached: Some(Uncached::of(file)) }
    }

    /// Whether the reads so far went past the cache, or through one that was emptied.
    fn is_past_cache(&self) -> bool {
        self.uncached.is_some() || sys::DROPS_CACHE
    }

    /// Reads into a part of a [`Block`] that is as aligned as the place.
    fn read_at(&mut self, buffer: &mut [u8], at: u64) -> io::Result<usize> {
        // A place that is not aligned is the end, most likely. Only the cache can tell.
        if let Some(uncached) = self.uncached.as_mut().filter(|_| at.is_multiple_of(ALIGN as u64)) {
            match uncached.read_at(buffer, at) {
                Err(error) if refused(&error) => self.uncached = None,
                read => return read,
            }
        }
        bypass_cache(self.file, false)?;
        self.file.read_at(buffer, at)
    }
}

/// Reads a file from front to back and hands on its pieces. What was cached of it before is dropped first, for
/// file systems that read through the cache all the same. Returns how long it was.
pub fn read_through(file: &File, each: impl FnMut(&[u8])) -> io::Result<u64> {
    read_part(file, 0..u64::MAX, each)
}

/// The same for a `part` of the file, which has to begin and end at multiples of [`BLOCK`], unless the file ends first. Returns where
/// the reading ended.
pub fn read_part(file: &File, part: Range<u64>, each: impl FnMut(&[u8])) -> io::Result<u64> {
    read_with_block(file, part, &mut Block::for_file(file.metadata()?.len()), each)
}

fn read_with_block(
    file: &File,
    part: Range<u64>,
    block: &mut Block,
    mut each: impl FnMut(&[u8]),
) -> io::Result<u64> {
    drop_cache(file)?;
    let mut medium = Medium::of(file);
    let mut at = part.start;
    while at < part.end {
        let most = (part.end - at).min(block.len() as u64) as usize;
        match medium.read_at(&mut block[..most], at) {
            Ok(0) => break,
            Ok(read) => {
                each(&block[..read]);
                at += read as u64;
            }
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(at)
}

/// Whether the medium has exactly `secret` in the file at `path`. No copy of it stays in memory.
pub fn has_secret(path: &Path, secret: &[u8]) -> io::Result<bool> {
    let (mut block, mut rest) = (Block::for_file(secret.len() as u64), Some(secret));
    let compare = |piece: &[u8]| rest = rest.and_then(|rest| rest.strip_prefix(piece));
    let read = read_with_block(&File::open(path)?, 0..u64::MAX, &mut block, compare);
    block.zeroize();
    read.map(|_| rest.is_some_and(<[u8]>::is_empty))
}

/// Serves short reads of a file from long ones past the cache.
pub struct Reader<'a> {
    medium: Medium<'a>,
    block: Block,
    /// What of the file is in the block.
    held: Range<u64>,
    /// A long read has failed before this place. Up to here each read stands alone, so that a bad sector costs only its own.
    careful_until: u64,
}

impl<'a> Reader<'a> {
    /// For reading so many bytes in all.
    pub fn new(file: &'a File, bytes: u64) -> Self {
        Self { medium: Medium::of(file), block: Block::for_file(bytes), held: 0..0, careful_until: 0 }
    }

    /// The bytes of `range`, which is no longer than a block. Those after it are wanted next, `until` this place.
    pub fn read(&mut self, range: Range<u64>, until: u64) -> io::Result<&[u8]> {
        let len = (range.end - range.start) as usize;
        if range.start < self.held.start || range.end > self.held.end {
            self.held = 0..0;
            let ahead = (until.saturating_sub(range.start) as usize).min(self.block.len()) / ALIGN * ALIGN;
            let is_long = ahead >= len.max(BLOCK / 4) && range.start >= self.careful_until;
            if is_long && self.fill(range.start, ahead, true).is_err() {
                self.careful_until = range.start + ahead as u64;
            }
            if self.held.is_empty() {
                self.fill(range.start, len, !sys::DROPS_CACHE)?;
            }
        }
        Ok(&self.block[(range.start - self.held.start) as usize..][..len])
    }

    /// Whether all that was read since [`drop_cache`] came from the medium.
    pub fn is_past_cache(&self) -> bool {
        self.medium.is_past_cache()
    }

    fn fill(&mut self, at: u64, len: usize, bypass: bool) -> io::Result<()> {
        let block = self.block.get_mut(..len.next_multiple_of(ALIGN)).ok_or(io::ErrorKind::InvalidInput)?;
        if bypass {
            let read = |done| self.medium.read_at(&mut block[done..], at + done as u64);
            until_done(len, io::ErrorKind::UnexpectedEof, read)?;
        } else {
            bypass_cache(self.medium.file, false)?;
            self.medium.file.read_exact_at(&mut block[..len], at)?;
        }
        self.held = at..at + len as u64;
        Ok(())
    }
}

/// A block that begins with the bytes of `range`, which is no longer than one.
pub fn read_block(file: &File, range: Range<u64>) -> io::Result<Block> {
    let mut reader = Reader::new(file, range.end - range.start);
    reader.read(range.clone(), range.end)?;
    Ok(reader.block)
}

/// Whether the medium itself could not give or take the bytes. Anything else, such as too many open files, a drive that was
/// unplugged or a server that is off, is no fault of it.
pub fn is_fault_of_medium(error: &io::Error) -> bool {
    sys::is_fault_of_medium(error)
}

/// Reads the beginning of a file from the medium, to know whether that can be done. Says whether that went past the cache, or
/// through one that was emptied.
pub fn read_start(path: &Path) -> io::Result<bool> {
    let file = File::open(path)?;
    drop_cache(&file)?;
    let mut medium = Medium::of(&file);
    medium.read_at(&mut Block::for_file(1), 0)?;
    Ok(medium.is_past_cache())
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::sync::mpsc::channel;

    use proptest::prelude::*;

    use super::*;

    /// A drive that is always waited for.
    fn always() -> StillInUse {
        Arc::new(|| true)
    }

    fn content(len: usize) -> Vec<u8> {
        let mut bytes = vec![0; len];
        blake3::Hasher::new().update(&len.to_le_bytes()).finalize_xof().fill(&mut bytes);
        bytes
    }

    /// Writes `bytes` in pieces of that many, and gives what is in the file then, however it is read.
    fn written(dir: &Path, bytes: &[u8], piece: usize) -> Vec<u8> {
        let path = dir.join("file");
        let mut writer = Writer::new(File::create(&path).unwrap(), always()).unwrap();
        bytes.chunks(piece).for_each(|piece| writer.write_all(piece).unwrap());
        writer.finish().unwrap();
        let (mut read, plain) = (Vec::new(), std::fs::read(&path).unwrap());
        let len = read_through(&File::open(path).unwrap(), |piece| read.extend_from_slice(piece)).unwrap();
        assert!(read == plain && len == read.len() as u64, "both ways of reading agree");
        read
    }

    /// Where tests can write: the temporary folder, a folder beside the program (mostly a drive), memory.
    fn places() -> Vec<tempfile::TempDir> {
        let beside = std::env::current_exe().unwrap().parent().unwrap().to_owned();
        let there = [std::env::temp_dir(), beside, PathBuf::from("/dev/shm")];
        there.iter().filter_map(|dir| tempfile::tempdir_in(dir).ok()).collect()
    }

    #[test]
    fn memory_is_aligned() {
        let blocks: Vec<Block> = (0..8).map(|_| Block::take()).collect();
        for block in blocks {
            assert_eq!((block.as_ptr() as usize % ALIGN, block.len()), (0, BLOCK));
        }
    }

    #[test]
    fn every_tail_around_a_block_comes_out_on_every_file_system() {
        let around = |edge: usize| [edge - 1, edge, edge + 1];
        let lens =
            [0, 1].into_iter().chain([ALIGN, 2 * ALIGN, BLOCK, 3 * BLOCK].into_iter().flat_map(around));
        let lens: Vec<usize> = lens.chain(around(BLOCK + ALIGN)).collect();
        for dir in places() {
            for &len in &lens {
                let bytes = content(len);
                assert!(written(dir.path(), &bytes, 256 * 1024) == bytes, "{len} in {dir:?}");
            }
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(24))]
        #[test]
        fn pieces_of_any_size_make_the_same_file(len in 0usize..3 * BLOCK, piece in 1usize..2 * BLOCK) {
            let (dir, bytes) = (tempfile::tempdir().unwrap(), content(len));
            // Pieces of a few bytes only for short files.
            prop_assert!(written(dir.path(), &bytes, piece.max(len / 1000)) == bytes);
        }
    }

    #[test]
    fn a_refused_direct_write_goes_through_the_cache() {
        for dir in places() {
            let path = dir.path().join("file");
            let file = File::create(&path).unwrap();
            bypass_cache(&file, true).unwrap();
            // No place is aligned here: where the flag means something the system refuses the write.
            let bytes = content(2 * ALIGN + 1);
            write_at(&file, &bytes, 7).unwrap();
            assert!(std::fs::read(&path).unwrap()[7..] == bytes);
        }
    }

    #[test]
    fn a_tail_is_written_in_the_middle_of_direct_writes() {
        for dir in places() {
            let path = dir.path().join("file");
            let file = File::create(&path).unwrap();
            let direct = bypass_cache(&file, true).and_then(|_| sys::needs_alignment(&file)).unwrap();
            let mut block = Block::take();
            block.copy_from_slice(&content(BLOCK));
            write_at(&file, &block[..ALIGN + 5], BLOCK as u64).unwrap();
            assert_eq!(sys::needs_alignment(&file).unwrap(), direct);
            write_at(&file, &block, 0).unwrap();
            assert!(std::fs::read(&path).unwrap() == [&block[..], &block[..ALIGN + 5]].concat());
        }
    }

    #[test]
    fn what_fails_behind_is_told() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        std::fs::write(&path, b"").unwrap();
        // A file that cannot be written.
        let mut writer = Writer::new(File::open(&path).unwrap(), always()).unwrap();
        let told = (0..8).map(|_| writer.write_all(&content(BLOCK))).find_map(Result::err);
        assert!(told.is_some());
        assert!(writer.finish().is_err(), "what failed once is not finished");
        let mut short = Writer::new(File::open(&path).unwrap(), always()).unwrap();
        short.write_all(b"few").unwrap();
        assert!(short.finish().is_err());
    }

    #[test]
    fn nobody_waits_for_a_drive_that_is_not_in_use_any_more() {
        let (answer, kept) = channel::<()>();
        let used = Arc::new(AtomicBool::new(true));
        let goes_on: StillInUse = {
            let used = Arc::clone(&used);
            // It is let go of as soon as somebody asks for the second time.
            Arc::new(move || used.swap(false, Ordering::Relaxed))
        };
        assert_eq!(wait_for(&goes_on, || 7).unwrap(), 7);
        let waited = wait_for(&goes_on, move || kept.recv().is_ok());
        assert_eq!(waited.unwrap_err().kind(), io::ErrorKind::TimedOut);
        drop(answer);
    }
}
