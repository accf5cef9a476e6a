//! A range of an archive, made while it is taken.
//!
//! Version 0.1.0 noted no CRC. For its files that is worked out as they pass, and kept in the store; a resumed download reads
//! again only the files whose CRC is in neither place.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use futures::stream::{self, StreamExt, TryStreamExt};
use safelight_commands::App;
use safelight_commands::serving::deliveries;
use safelight_common::{Failure, NodeError};
use safelight_library::browse::stream::{ByteStream, bytes, joined, slice};
use safelight_library::cache::albums::AlbumFile;
use safelight_proto::id::Hash;

use super::{Archive, Member, records};
use crate::files::begun;
use crate::frame::Refusal;

/// New CRCs are written down together: of so many files, or of so many bytes.
const UNSAVED_FILES: usize = 256;
const UNSAVED_BYTES: u64 = 128 << 20;

impl Archive {
    pub async fn stream(self: &Arc<Self>, app: &Arc<App>, range: Range<u64>) -> Result<ByteStream, Refusal> {
        let (archive, Range { start, end }) = (Arc::clone(self), range.clone());
        let first = self.members.partition_point(|member| member.end <= start);
        let slices = (first..self.members.partition_point(|member| member.start < end)).map(move |at| {
            let member = &archive.members[at];
            let within = |offset: u64| offset.saturating_sub(member.data.start);
            slice(archive.file(member), within(start)..within(end))
        });
        let cursor = Box::new(Cursor {
            app: Arc::clone(app),
            archive: Arc::clone(self),
            left: range,
            data: begun(joined(app.library(), slices)).await?,
            passing: None,
            unsaved: Vec::new(),
            unsaved_bytes: 0,
        });
        let chunks = stream::try_unfold(cursor, |mut cursor| async move {
            Ok(if cursor.left.is_empty() { None } else { Some((cursor.chunk().await?, cursor)) })
        });
        Ok(chunks.boxed())
    }
}

struct Cursor {
    app: Arc<App>,
    archive: Arc<Archive>,
    left: Range<u64>,
    /// The bytes of files that lie in the range.
    data: ByteStream,
    /// The CRC so far of a file that has none and is sent from its first byte.
    passing: Option<crc32fast::Hasher>,
    unsaved: Vec<(Hash, u32)>,
    unsaved_bytes: u64,
}

impl Cursor {
    async fn chunk(&mut self) -> Result<Bytes, Failure> {
        let (archive, at) = (Arc::clone(&self.archive), self.left.start);
        let Archive { members, directory, .. } = &*archive;
        let (start, whole): (u64, Bytes) = if at >= directory.end {
            self.save().await;
            (directory.end, records::end(members.len() as u64, directory).into())
        } else if at >= directory.start {
            let member = &members[members.partition_point(|member| directory.start + member.line.end <= at)];
            let crc = self.crc(archive.file(member)).await?;
            (directory.start + member.line.start, archive.described(member).line(crc).into())
        } else {
            let member = &members[members.partition_point(|member| member.end <= at)];
            if at < member.data.start {
                (member.start, archive.described(member).header().into())
            } else if at < member.data.end {
                (at, self.data_of(member).await?)
            } else {
                let crc = self.crc(archive.file(member)).await?;
                (member.data.end, archive.described(member).trailer(crc).into())
            }
        };
        self.left.start = self.left.end.min(start + whole.len() as u64);
        Ok(whole.slice((at - start) as usize..(self.left.start - start) as usize))
    }

    async fn data_of(&mut self, member: &Member) -> Result<Bytes, Failure> {
        if self.left.start == member.data.start && member.data.end < member.end {
            self.passing = Some(crc32fast::Hasher::new());
        }
        let chunk = self.data.try_next().await?;
        let chunk = chunk.ok_or_else(|| NodeError::broke_off("making a ZIP", "a file ended early"))?;
        if let Some(passing) = &mut self.passing {
            passing.update(&chunk);
        }
        Ok(chunk)
    }

    async fn crc(&mut self, file: &AlbumFile) -> Result<u32, Failure> {
        let hash = file.entry.hash;
        let crc = if let Some(sums) = file.entry.details.sums {
            return Ok(sums.crc32);
        } else if let Some(passed) = self.passing.take() {
            passed.finalize()
        } else if let Some((_, crc)) = self.unsaved.iter().find(|(of, _)| *of == hash) {
            return Ok(*crc);
        } else if let Some(crc) = deliveries::known_crc(self.app.engine(), hash).await? {
            return Ok(crc);
        } else {
            let mut chunks = bytes(self.app.library(), file, 0..file.entry.bytes);
            let mut crc = crc32fast::Hasher::new();
            while let Some(chunk) = chunks.try_next().await? {
                crc.update(&chunk);
            }
            crc.finalize()
        };
        self.unsaved.push((hash, crc));
        self.unsaved_bytes += file.entry.bytes;
        if self.unsaved.len() >= UNSAVED_FILES || self.unsaved_bytes >= UNSAVED_BYTES {
            self.save().await;
        }
        Ok(crc)
    }

    async fn save(&mut self) {
        let crcs = std::mem::take(&mut self.unsaved);
        self.unsaved_bytes = 0;
        if !crcs.is_empty()
            && let Err(failure) = deliveries::note_crcs(self.app.engine(), crcs).await
        {
            tracing::debug!(%failure, "checksums for a ZIP have to be worked out again");
        }
    }
}
