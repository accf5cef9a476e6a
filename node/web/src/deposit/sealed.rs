//! The parts of a deposit, sealed in chunks so that any range can be read alone.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use futures::stream::{self, StreamExt};
use safelight_common::{Failure, NodeError, SecretKey, blocking};
use safelight_library::browse::stream::ByteStream;

use super::{Part, Version};

/// Plain bytes of every chunk but the last. Sealed, a chunk fits into a frame of a passage.
pub const CHUNK: usize = 32_000;
/// With its nonce and tag.
pub const SEALED_CHUNK: usize = CHUNK + 12 + 16;
/// Chunks that a download reads at a time.
const READ_CHUNKS: u64 = 8;

/// Binds each chunk to its link, version, part and position.
pub struct Seal {
    key: SecretKey,
    version: Version,
}

impl Seal {
    pub fn new(secret: &str, version: Version) -> Self {
        Self { key: SecretKey::derive("safelight deposit v1", secret.as_bytes()), version }
    }

    /// Seals bytes that begin with the chunk `first`.
    pub fn seal(&self, part: Part, first: u64, plain: &[u8]) -> Vec<u8> {
        let chunks =
            plain.chunks(CHUNK).zip(first..).map(|(chunk, at)| self.key.seal(&self.purpose(part, at), chunk));
        chunks.collect::<Vec<_>>().concat()
    }

    fn purpose(&self, part: Part, chunk: u64) -> Vec<u8> {
        format!("{} {} {} {chunk}", self.version.id, self.version.tag, part.name()).into_bytes()
    }
}

/// Sealed bytes for so many plain ones.
pub fn sealed_len(plain: u64) -> u64 {
    plain + plain.div_ceil(CHUNK as u64) * (SEALED_CHUNK - CHUNK) as u64
}

/// Reads the parts in a deposit's folder.
pub struct Reader {
    pub folder: PathBuf,
    pub seal: Seal,
}

impl Reader {
    /// All of the index. A wrong secret gives [`io::ErrorKind::InvalidData`]. Blocks.
    pub fn index(&self) -> io::Result<Vec<u8>> {
        self.read(Part::Index, 0..u64::MAX)
    }

    pub fn stream(self: &Arc<Self>, part: Part, range: Range<u64>) -> ByteStream {
        let next = move |(reader, range): (Arc<Self>, Range<u64>)| async move {
            if range.is_empty() {
                return Ok(None);
            }
            let first = range.start / CHUNK as u64;
            let (start, end) = (first * CHUNK as u64, range.end.min((first + READ_CHUNKS) * CHUNK as u64));
            let blocked = Arc::clone(&reader);
            let read = blocking(move || blocked.read(part, first..end.div_ceil(CHUNK as u64))).await;
            let plain = Bytes::from(read.map_err(broke_off)?);
            if start + (plain.len() as u64) < end {
                return Err(broke_off(io::ErrorKind::UnexpectedEof.into()));
            }
            let wanted = plain.slice((range.start - start) as usize..(end - start) as usize);
            Ok(Some((wanted, (reader, end..range.end))))
        };
        stream::try_unfold((Arc::clone(self), range), next).boxed()
    }

    /// These chunks, as far as the part has them.
    fn read(&self, part: Part, chunks: Range<u64>) -> io::Result<Vec<u8>> {
        let mut file = File::open(self.folder.join(part.name()))?;
        file.seek(SeekFrom::Start(chunks.start * SEALED_CHUNK as u64))?;
        let (mut plain, mut sealed) = (Vec::new(), Vec::with_capacity(SEALED_CHUNK));
        for at in chunks {
            sealed.clear();
            if file.by_ref().take(SEALED_CHUNK as u64).read_to_end(&mut sealed)? == 0 {
                break;
            }
            let opened = self.seal.key.open(&self.seal.purpose(part, at), &sealed);
            plain.extend_from_slice(&opened.ok_or(io::ErrorKind::InvalidData)?);
        }
        Ok(plain)
    }
}

pub fn broke_off(error: io::Error) -> Failure {
    NodeError::broke_off("reading a delivery that was left here", error).into()
}

#[cfg(test)]
mod tests {
    use futures::TryStreamExt;

    use super::*;

    #[tokio::test]
    async fn any_range_comes_back_and_nothing_that_was_changed() {
        let folder = tempfile::tempdir().unwrap();
        let reader = |secret, tag: &str| {
            let seal = Seal::new(secret, Version { id: "a".into(), tag: tag.into() });
            Arc::new(Reader { folder: folder.path().into(), seal })
        };
        let read = async |reader: Arc<Reader>, range: Range<usize>| {
            let chunks = reader.stream(Part::Zip, range.start as u64..range.end as u64);
            chunks.try_collect::<Vec<_>>().await.ok().map(|chunks| chunks.concat())
        };
        let plain: Vec<u8> = (0..10 * CHUNK + 7).map(|at| (at % 251) as u8).collect();
        let mut sealed = reader("secret", "1").seal.seal(Part::Zip, 0, &plain);
        assert_eq!(sealed.len() as u64, sealed_len(plain.len() as u64));
        std::fs::write(folder.path().join("zip"), &sealed).unwrap();
        let edges = [0, 1, CHUNK - 1, CHUNK, 8 * CHUNK, 8 * CHUNK + 1, 10 * CHUNK, plain.len()];
        for (start, end) in edges.iter().flat_map(|start| edges.map(|end| (*start, end.max(*start)))) {
            assert!(
                read(reader("secret", "1"), start..end).await.unwrap() == plain[start..end],
                "{start}..{end}"
            );
        }
        assert_eq!(read(reader("secret", "1"), 0..plain.len() + 1).await, None);
        assert_eq!(read(reader("other", "1"), 0..1).await, None);
        assert_eq!(read(reader("secret", "2"), 0..1).await, None);
        sealed.copy_within(SEALED_CHUNK..2 * SEALED_CHUNK, 0);
        std::fs::write(folder.path().join("zip"), &sealed).unwrap();
        assert_eq!(read(reader("secret", "1"), 0..1).await, None);
    }
}
