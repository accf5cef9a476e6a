//! One file, read once from front to back, and whether it stayed the same meanwhile.
//!
//! What a file system tells of a length is checked against what comes. Some tell 0 and give content, such as shares that
//! make files while they are read: then the length is what comes, found by reading to the end once more. A file that ends
//! before its told length has lost something, or its folder has: it is never taken for whole.

use std::fs::{File, Metadata};
use std::hash::Hasher;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use safelight_platform::fs::access::explain_unreadable;
use safelight_platform::fs::file::{PositionedIo, open_without_waiting};
use safelight_platform::fs::{direct, rights};
use safelight_proto::catalog::{Details, Entry, Flaws, Sums};
use safelight_proto::id::Hash;
use safelight_proto::limit::SEGMENT;

use super::damage::Signs;
use super::flaws::FlawFinder;
use super::survey::Source;

/// Bytes read after which the page cache is asked to let them go.
const CACHED: u64 = 8 << 20;

/// Why a file was not read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The system said no.
    #[error("{}", explain_unreadable(.0))]
    Io(#[source] io::Error),
    /// Its length or time changed: what was read is neither the old file nor the new one.
    #[error("it changed while it was read")]
    Changed,
    /// It was read twice, and came differently.
    #[error(
        "it reads differently each time, so the card, reader or cable is faulty. Keep the card, and try another reader"
    )]
    Differs,
    /// A second reading would come from memory, and prove nothing.
    #[error(
        "it cannot be read twice, because this computer caches that drive in memory. Import it without reading twice"
    )]
    Cached,
    /// It ends early, and nobody has changed it.
    #[error(
        "only {came} of its {told} bytes can be read, so the card or drive may be damaged. Keep it, and try \
         another reader"
    )]
    Short {
        /// Bytes that came.
        came: u64,
        /// Its length, as the file system tells it.
        told: u64,
    },
}

impl From<io::Error> for ReadError {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

/// What the first MiB says of a file.
pub struct Head {
    /// By which the file may be known; as [`Entry::head_of`](safelight_proto::catalog::Entry::head_of).
    pub id: [u8; 16],
    /// Has taken that MiB. A small file needs no further hashing, and of a large one nothing is hashed twice.
    pub hasher: Hashers,
}

/// All checksums and flaws of a file, taken while its bytes are in the processor's cache.
#[derive(Clone)]
pub struct Hashers {
    blake3: blake3::Hasher,
    crc32: crc32fast::Hasher,
    xxh64: twox_hash::XxHash64,
    flaws: FlawFinder,
}

impl Hashers {
    pub fn update(&mut self, bytes: &[u8]) {
        self.blake3.update(bytes);
        self.crc32.update(bytes);
        self.xxh64.write(bytes);
        self.flaws.update(bytes);
    }

    pub fn finish(self) -> Digest {
        let sums = Sums { crc32: self.crc32.finalize(), xxh64: self.xxh64.finish() };
        let (flaws, signs) = self.flaws.finish();
        Digest { hash: self.blake3.finalize().into(), sums, flaws, signs }
    }
}

/// The result of [`Hashers`] for a whole file.
pub struct Digest {
    pub hash: Hash,
    pub sums: Sums,
    pub flaws: Flaws,
    pub signs: Signs,
}

impl Head {
    fn of(first: &[u8]) -> Self {
        let mut hasher = Hashers {
            blake3: blake3::Hasher::new(),
            crc32: crc32fast::Hasher::new(),
            xxh64: twox_hash::XxHash64::default(),
            flaws: FlawFinder::new(first),
        };
        hasher.update(first);
        let hash = hasher.blake3.finalize();
        Self { id: std::array::from_fn(|at| hash.as_bytes()[at]), hasher }
    }
}

/// Called between two reads of a file, with its path and the bytes read: here tests change files.
#[cfg(test)]
pub type BetweenReads = Arc<dyn Fn(&Path, u64) + Send + Sync>;

/// An open file.
#[derive(Clone)]
pub struct Reading {
    file: Arc<File>,
    path: PathBuf,
    /// Bytes, as the file system tells.
    told: u64,
    /// Bytes there are: at least as many.
    len: u64,
    modified: Option<SystemTime>,
    /// Bytes behind the read position.
    at: u64,
    /// Bytes of them that the page cache may have let go.
    let_go: u64,
    #[cfg(test)]
    pub between: Option<BetweenReads>,
}

impl Reading {
    /// Opens a file, and finds out how long it is; that may take a while, unless `ended` says that it has no use any more.
    pub fn open(path: &Path, ended: impl Fn() -> bool) -> Result<Self, ReadError> {
        // Should a pipe have taken the file's place since the walk, opening it must not wait for a writer.
        let file = open_without_waiting(path)?;
        let meta = file.metadata()?;
        if !meta.is_file() {
            return Err(ReadError::Io(io::Error::other("it is no longer a regular file")));
        }
        let mut reading = Self {
            path: path.to_owned(),
            told: meta.len(),
            len: meta.len(),
            modified: meta.modified().ok(),
            file: Arc::new(file),
            at: 0,
            let_go: 0,
            #[cfg(test)]
            between: None,
        };
        if reading.goes_on()? {
            reading.measure(ended)?;
        }
        Ok(reading)
    }

    /// Whether there is anything behind what is taken for its end.
    fn goes_on(&self) -> io::Result<bool> {
        retried(|| self.file.read_at(&mut [0], self.len)).map(|read| read > 0)
    }

    /// Reads on from the told length to the true end.
    fn measure(&mut self, ended: impl Fn() -> bool) -> Result<(), ReadError> {
        let mut buffer = vec![0; SEGMENT];
        loop {
            if ended() {
                return Err(cancelled());
            }
            match retried(|| self.file.read_at(&mut buffer, self.len))? {
                // One that grows is measured for ever, and then it is another file anyway.
                _ if !self.is_as_opened()? => return Err(ReadError::Changed),
                0 => return Ok(()),
                read => self.len += read as u64,
            }
        }
    }

    /// Its length when it was opened.
    pub fn len(&self) -> u64 {
        self.len
    }

    /// When it was last changed, in nanoseconds since 1970, where known.
    fn modified_ns(&self) -> Option<i64> {
        let time = self.modified?;
        match time.duration_since(UNIX_EPOCH) {
            Ok(after) => i64::try_from(after.as_nanos()).ok(),
            Err(before) => i64::try_from(before.duration().as_nanos()).ok().map(|ns| -ns),
        }
    }

    /// Its entry in a catalog, but for where its bytes lie.
    pub fn entry(
        &self,
        source: &Source,
        head: [u8; 16],
        &Digest { hash, sums, flaws, .. }: &Digest,
        details: Details,
    ) -> Entry {
        Entry {
            path: source.name.clone(),
            raw_path: source.raw_name.clone(),
            bytes: self.len,
            hash,
            head,
            modified_ns: self.modified_ns(),
            rights: rights::of(&self.file),
            extents: Vec::new(),
            details: Details { sums: Some(sums), flaws: flaws.or_cut_short(details.flaws), ..details },
        }
    }

    /// Reads up to the first MiB into `first`, and hashes it.
    pub fn first(&mut self, first: &mut Vec<u8>) -> Result<Head, ReadError> {
        first.resize(self.len.min(SEGMENT as u64) as usize, 0);
        self.at = 0;
        let mut filled = 0;
        while filled < first.len() {
            filled += self.read_on(&mut first[filled..])?;
        }
        Ok(Head::of(first))
    }

    /// Reads exactly so many of the next bytes.
    pub fn fill(&mut self, mut buffer: &mut [u8]) -> Result<(), ReadError> {
        while !buffer.is_empty() {
            let read = self.read(buffer)?;
            buffer = &mut buffer[read..];
        }
        Ok(())
    }

    /// Hashes the whole file, whose first bytes were read already, then goes back to behind those.
    pub fn hash_ahead(&mut self, head: &Head, ended: impl Fn() -> bool) -> Result<Digest, ReadError> {
        let mut hasher = head.hasher.clone();
        self.look_ahead(|bytes| hasher.update(bytes), ended)?;
        Ok(hasher.finish())
    }

    /// Shows `take` the rest of the file, then goes back.
    pub fn look_ahead(&mut self, take: impl FnMut(&[u8]), ended: impl Fn() -> bool) -> Result<(), ReadError> {
        let first = self.at;
        self.read_rest(take, ended)?;
        self.at = first;
        Ok(())
    }

    /// Reads all of the file once more, from its card and not from memory, and compares it with what was read before.
    pub fn check_again(&mut self, before: Hash, ended: impl Fn() -> bool) -> Result<(), ReadError> {
        direct::drop_cache(&self.file).map_err(|_| ReadError::Cached)?;
        let (mut reader, mut hasher) = (direct::Reader::new(&self.file, self.len), blake3::Hasher::new());
        for at in (0..self.len).step_by(direct::BLOCK) {
            if ended() {
                return Err(cancelled());
            }
            #[cfg(test)]
            self.between.iter().for_each(|between| between(&self.path, at));
            match reader.read(at..self.len.min(at + direct::BLOCK as u64), at) {
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => break,
                bytes => hasher.update(bytes?),
            };
        }
        self.unchanged()?;
        match before == hasher.finalize().into() {
            true if reader.is_past_cache() => Ok(()),
            true => Err(ReadError::Cached),
            false => Err(ReadError::Differs),
        }
    }

    /// Shows `take` what comes from here on to the end.
    fn read_rest(&mut self, mut take: impl FnMut(&[u8]), ended: impl Fn() -> bool) -> Result<(), ReadError> {
        let mut buffer = vec![0; if self.at < self.len { SEGMENT } else { 0 }];
        while self.at < self.len {
            if ended() {
                return Err(cancelled());
            }
            let read = self.read(&mut buffer)?;
            take(&buffer[..read]);
        }
        self.unchanged()
    }

    /// Reads the next bytes; never beyond the length that the file had when it was opened.
    pub fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ReadError> {
        #[cfg(test)]
        if let Some(between) = &self.between {
            between(&self.path, self.at);
        }
        self.read_on(buffer)
    }

    fn read_on(&mut self, buffer: &mut [u8]) -> Result<usize, ReadError> {
        let most = usize::try_from(self.len - self.at).unwrap_or(usize::MAX).min(buffer.len());
        let read = retried(|| self.file.read_at(&mut buffer[..most], self.at))?;
        if read == 0 && most > 0 {
            return Err(match self.len == self.told && self.is_as_opened()? {
                true => ReadError::Short { came: self.at, told: self.told },
                false => ReadError::Changed,
            });
        }
        self.at += read as u64;
        Ok(read)
    }

    /// Lets the page cache forget what was read for good. A card goes through it once: what is cached of it costs
    /// fresh memory at every page and drives out what is wanted.
    pub fn let_go(&mut self) {
        if self.at >= self.let_go + CACHED || self.at == self.len {
            // It is only a wish. What the system read ahead stays.
            direct::forget(&self.file, 0..self.at);
            self.let_go = self.at;
        }
    }

    /// Whether the file is still what it was when it was opened, and still the one at its path.
    pub fn unchanged(&self) -> Result<(), ReadError> {
        if self.is_as_opened()? && !self.goes_on()? { Ok(()) } else { Err(ReadError::Changed) }
    }

    fn is_as_opened(&self) -> io::Result<bool> {
        let same = |meta: &Metadata| meta.len() == self.told && meta.modified().ok() == self.modified;
        let open = self.file.metadata()?;
        // A camera's software may put a new file in the old one's place.
        let still_named = match std::fs::metadata(&self.path) {
            Ok(named) => same(&named),
            // Deleted meanwhile: all the more reason to keep what was read of it.
            Err(error) if error.kind() == io::ErrorKind::NotFound => true,
            Err(error) => return Err(error),
        };
        Ok(same(&open) && still_named)
    }
}

/// One call, again as long as a signal interrupts it.
fn retried(mut call: impl FnMut() -> io::Result<usize>) -> io::Result<usize> {
    loop {
        match call() {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            other => return other,
        }
    }
}

fn cancelled() -> ReadError {
    ReadError::Io(io::Error::other("the import was interrupted"))
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use std::os::fd::OwnedFd;

    use super::*;

    #[test]
    fn a_second_reading_that_would_come_from_memory_is_refused() {
        let photo = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&photo, b"photo").unwrap();
        let (mut reading, hash) =
            (Reading::open(photo.path(), || false).unwrap(), blake3::hash(b"photo").into());
        reading.check_again(hash, || false).unwrap();
        // Linux refuses to drop the cache of a pipe.
        reading.file = Arc::new(OwnedFd::from(io::pipe().unwrap().0).into());
        assert!(matches!(reading.check_again(hash, || false), Err(ReadError::Cached)));
    }
}
