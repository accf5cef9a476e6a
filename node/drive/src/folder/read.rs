//! Reading of held shards. Every group is checked against the outboard first, unless the caller checks its seal.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use safelight_platform::fs::direct::{forget, read_block};
use safelight_platform::fs::file::PositionedIo;
use safelight_proto::id::Hash;
use safelight_proto::shard::{BLOCK, ShardId};

use super::volume::{FsVolume, Inner};
use crate::bao::tree::{OutboardReader, Tree, outboard_len, read_tree};
use crate::error::{Damage, DriveError, Result};
use crate::groups::{GROUP, Groups};

/// Bytes between two steps of a verification.
const STEP: u64 = 1 << 20;

/// Most bytes of one reading.
const MAX_READ: u64 = 64 << 20;

/// An open shard, to be read from a thread that may block. Each reading is verified by itself; a file changed
/// under it is found.
#[derive(Debug)]
pub struct ShardReader {
    hash: Hash,
    len: u64,
    data: File,
    outboard: Option<File>,
    volume: Arc<Inner>,
}

impl ShardReader {
    /// Bytes of the shard.
    #[expect(clippy::len_without_is_empty, reason = "a shard has a header at least")]
    pub fn len(&self) -> u64 {
        self.len
    }

    /// Reads and verifies a byte range. The error names any damaged groups.
    pub fn read(&self, bytes: Range<u64>) -> Result<Vec<u8>> {
        if bytes.start > bytes.end || bytes.end > self.len || bytes.end - bytes.start > MAX_READ {
            return Err(DriveError::Refused("a reading lies within its shard and is at most 64 MiB long"));
        }
        self.volume.goes_on()?;
        let mut out = Vec::with_capacity((bytes.end - bytes.start) as usize);
        let mut bad = Groups::none();
        self.walk(&Groups::touching(bytes.clone()), &mut |group, content| {
            match content {
                None => bad.push(group.start / GROUP..group.end.div_ceil(GROUP)),
                Some(content) => {
                    let from = bytes.start.max(group.start) - group.start;
                    let to = bytes.end.min(group.end) - group.start;
                    out.extend_from_slice(&content[from as usize..to as usize]);
                }
            }
            Ok::<(), DriveError>(())
        })?;
        if bad.is_empty() {
            return Ok(out);
        }
        self.volume.suspect();
        Err(Damage { hash: self.hash, bad }.into())
    }

    /// Reads a byte range for a caller that authenticates it by its seal. Where the drive fails, [`Self::read`] finds out more.
    pub fn read_unverified(&self, bytes: Range<u64>) -> Result<Bytes> {
        self.volume.goes_on()?;
        match read_block(&self.data, bytes.clone()) {
            Ok(block) => Ok(Bytes::from_owner(block).slice(..(bytes.end - bytes.start) as usize)),
            Err(_) => self.read(bytes).map(Bytes::from),
        }
    }

    /// The groups that are not right, all of them read; nothing when `step` did not let it go on. What was read leaves
    /// the page cache again: nobody is going to ask for it, and others' pages are worth more.
    pub(super) fn damaged(&self, step: &mut impl FnMut(u64) -> bool) -> Option<Groups> {
        let (mut bad, mut stepped) = (Groups::none(), 0);
        let walked = self.walk(&Groups::all(self.len), &mut |group, content| {
            if content.is_none() {
                bad.push(group.start / GROUP..group.end.div_ceil(GROUP));
            }
            if group.end - stepped < STEP && group.end < self.len {
                return Ok(());
            }
            forget(&self.data, stepped..group.end);
            let bytes = group.end - std::mem::replace(&mut stepped, group.end);
            if step(bytes) && self.volume.goes_on().is_ok() { Ok(()) } else { Err(()) }
        });
        if !bad.is_empty() {
            self.volume.suspect();
        }
        walked.is_ok().then_some(bad)
    }

    pub(super) fn hash(&self) -> Hash {
        self.hash
    }

    pub(super) fn data(&self) -> &File {
        &self.data
    }

    pub(super) fn outboard(&self) -> Option<&File> {
        self.outboard.as_ref()
    }

    /// See [`Tree::walk`].
    fn walk<E>(
        &self,
        want: &Groups,
        visit: &mut impl FnMut(Range<u64>, Option<&[u8]>) -> std::result::Result<(), E>,
    ) -> std::result::Result<(), E> {
        let outboard = self.outboard.as_ref().map(OutboardReader::new);
        Tree { hash: self.hash, len: self.len, data: &self.data, outboard: outboard.as_ref() }
            .walk(want, visit)
    }
}

impl FsVolume {
    /// Reads the header in a shard file's first block. Trust it only once the whole file is verified.
    pub fn header(&self, hash: Hash) -> Result<ShardId> {
        let path = self.0.folders.shard(hash);
        let mut block = [0; BLOCK];
        let read = File::open(&path).and_then(|file| file.read_exact_at(&mut block, 0));
        read.map_err(|error| self.0.fail(hash, error))?;
        ShardId::from_block(&block).map_err(|_| DriveError::Refused("a shard's header is no header"))
    }

    /// Opens a held shard for reading. A lost outboard is made again first, which reads the shard once.
    pub async fn reader(&self, hash: Hash) -> Result<ShardReader> {
        let len = self.0.held(hash)?;
        if !self.has_outboard(hash, len).await? {
            let _one = self.0.placing.lock().await;
            self.heal(hash, len).await?;
        }
        self.open_reader(hash, len).await
    }

    /// Verified bytes of a held shard.
    #[cfg(test)]
    pub async fn read(&self, hash: Hash, bytes: Range<u64>) -> Result<Vec<u8>> {
        let reader = self.reader(hash).await?;
        self.0.work(move |_| reader.read(bytes)).await
    }

    /// Opens data and outboard as they are.
    pub(super) async fn open_reader(&self, hash: Hash, len: u64) -> Result<ShardReader> {
        let open = move |volume: &Arc<Inner>| {
            let outboard = match File::open(volume.folders.outboard(hash)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                other => other.ok(),
            };
            let data = File::open(volume.folders.shard(hash))?;
            Ok(ShardReader { hash, len, data, outboard, volume: volume.clone() })
        };
        self.0.work(move |inner| open(inner).map_err(|error| inner.miss(hash, len, error))).await
    }

    /// Whether the outboard's file is there in full.
    async fn has_outboard(&self, hash: Hash, len: u64) -> Result<bool> {
        let there = move |inner: &Arc<Inner>| {
            std::fs::metadata(inner.folders.outboard(hash)).is_ok_and(|meta| meta.len() == outboard_len(len))
        };
        Ok(outboard_len(len) == 0 || self.0.work(move |inner| Ok(there(inner))).await?)
    }

    /// Rebuilds the outboard of a held shard from its file. Damage is reported, and nothing is moved.
    async fn heal(&self, hash: Hash, len: u64) -> Result<()> {
        let heal = move |inner: &Arc<Inner>| {
            let path = inner.folders.shard(hash);
            let tree = match std::fs::metadata(&path) {
                Ok(there) if there.len() == len => read_tree(&path).map_err(|error| inner.fail(hash, error)),
                Ok(_) => Err(inner.all_bad(hash, len)),
                Err(error) => Err(inner.miss(hash, len, error)),
            }?;
            if tree.hash() == hash { inner.write_outboard(&tree) } else { Err(inner.all_bad(hash, len)) }
        };
        self.0.work(heal).await
    }
}

impl Inner {
    /// Why a held shard's file cannot be opened: a file that is gone is damage, as long as the volume is there.
    fn miss(&self, hash: Hash, len: u64, error: io::Error) -> DriveError {
        match error.kind() {
            io::ErrorKind::NotFound => self.check().err().unwrap_or_else(|| self.all_bad(hash, len)),
            _ => self.fail(hash, error),
        }
    }
}
