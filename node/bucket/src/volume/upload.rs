//! Shards on their way into the bucket, part by part and with no draft on this computer. The server checks each part against its
//! MD5, and the parts are joined only if their hashes add up to the shard's.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use futures::{StreamExt, stream};
use parking_lot::Mutex;
use safelight_common::blocking;
use safelight_drive::{Groups, pieces, stream_len, verify_stream};
use safelight_proto::id::Hash;
use safelight_proto::vocabulary::Urgency;
use tokio::io::AsyncRead;
use tokio::sync::OwnedMutexGuard;

use super::inventory::Version;
use super::note::Begun;
use super::{Bucket, PARTS_AT_ONCE};
use crate::error::{BucketError, Result, if_allowed};
use crate::names::Name;
use crate::tree::{Tree, block_hashes, stored_len};

/// All parts but the last have this length, as R2 demands.
pub const PART_BYTES: u64 = 16 << 20;
/// A shard that was found damaged so often is not uploaded again before a restart: each version is paid for.
const MAX_DAMAGES: u32 = 2;

/// One shard being uploaded. If it is dropped, the next upload of the shard goes on from its finished parts.
pub struct Upload {
    bucket: Arc<Bucket>,
    hash: Hash,
    len: u64,
    urgency: Urgency,
    /// Not set for a shard of one part, which takes one request.
    begun: Option<Begun>,
    /// ETag and block hashes of each finished part.
    parts: Mutex<BTreeMap<u64, (String, Vec<u8>)>>,
    _lease: OwnedMutexGuard<()>,
}

impl Bucket {
    /// Reserves room for a shard, and begins or resumes its upload.
    pub async fn upload(self: &Arc<Self>, hash: Hash, len: u64, urgency: Urgency) -> Result<Upload> {
        self.write_problem().map_or(Ok(()), Err)?;
        let _lease = self
            .lease_of(Name::Shard(hash))
            .try_lock_owned()
            .map_err(|_| BucketError::interrupted("the piece is in use"))?;
        let free = self.terms().capacity.saturating_sub(self.stored_bytes());
        {
            let mut state = self.state.lock();
            if state.damages.get(&hash).is_some_and(|times| *times >= MAX_DAMAGES) {
                return Err(state.write_problem.insert(BucketError::WrongBytes).clone());
            }
            if state.reserved_bytes.saturating_add(len) > free {
                return Err(BucketError::BucketFull);
            }
            state.reserved_bytes += len;
        }
        let mut upload = Upload {
            bucket: Arc::clone(self),
            hash,
            len,
            urgency,
            begun: None,
            parts: Mutex::default(),
            _lease,
        };
        if len > PART_BYTES {
            upload.begun = Some(upload.resume_or_begin().await?);
        }
        Ok(upload)
    }

    /// Ends the unfinished upload of a shard, unless it is under way.
    pub async fn forget(&self, hash: Hash) -> Result<()> {
        let Ok(_lease) = self.lease_of(Name::Shard(hash)).try_lock_owned() else { return Ok(()) };
        let Some((begun, _)) = self.note(hash).read().await else { return Ok(()) };
        self.note(hash).remove().await;
        if_allowed(self.client.abort_upload(&Name::Shard(hash).to_string(), &begun.id).await).map(drop)
    }
}

impl Upload {
    fn key(&self) -> String {
        Name::Shard(self.hash).to_string()
    }

    fn bytes_of(&self, part: u64) -> Range<u64> {
        part * PART_BYTES..((part + 1) * PART_BYTES).min(self.len)
    }

    async fn resume_or_begin(&self) -> Result<Begun> {
        let (bucket, client) = (&self.bucket, &self.bucket.client);
        if let Some((begun, mut hashes)) = bucket.note(self.hash).read().await {
            let parts = self
                .unless_over(if_allowed(client.parts(&self.key(), &begun.id).await))
                .await?
                .unwrap_or_default();
            let finished = parts.into_iter().filter_map(|(part, (bytes, etag))| {
                let (hashes, range) = (hashes.remove(&part)?, self.bytes_of(part));
                (range.start.checked_add(bytes) == Some(range.end)).then_some((part, (etag, hashes)))
            });
            *self.parts.lock() = finished.collect();
            return Ok(begun);
        }
        let begun = bucket.write(async {
            let locked_until = bucket.lock_end()?;
            Ok(Begun { id: client.begin_upload(&self.key(), locked_until).await?, locked_until })
        });
        let begun = begun.await?;
        bucket.note(self.hash).remove().await;
        bucket.note(self.hash).append(&begun).await.map(|()| begun)
    }

    /// An upload that the server no longer knows was aborted, or was finished and the answer lost. The next attempt sees which.
    async fn unless_over<T>(&self, answer: Result<T>) -> Result<T> {
        if answer.as_ref().is_err_and(BucketError::is_damage) {
            self.bucket.survey_one(Name::Shard(self.hash)).await?;
            self.bucket.note(self.hash).remove().await;
            return Err(BucketError::interrupted("the provider has ended the upload"));
        }
        answer
    }

    /// Uploads the missing parts and finishes. Each comes from a bao stream of its own, so that no peer waits for a slow uplink.
    pub async fn receive<R: AsyncRead + Unpin, F: Future<Output = Result<R>>>(
        self,
        open: impl Fn(Groups) -> F,
    ) -> Result<()> {
        let missing: Vec<u64> =
            (0..self.len.div_ceil(PART_BYTES)).filter(|part| !self.parts.lock().contains_key(part)).collect();
        let outcome = Mutex::new(Ok(()));
        // After a failure the parts under way still finish, and no other begins.
        let carry = |part| {
            let (upload, open, outcome) = (&self, &open, &outcome);
            async move {
                let _memory = upload.bucket.parts[upload.urgency as usize].acquire().await;
                if outcome.lock().is_ok()
                    && let Err(error) =
                        upload.carry(part, open(Groups::touching(upload.bytes_of(part)))).await
                {
                    *outcome.lock() = Err(error);
                }
            }
        };
        stream::iter(missing).for_each_concurrent(PARTS_AT_ONCE, carry).await;
        outcome.into_inner()?;
        self.finish().await
    }

    async fn carry(
        &self,
        part: u64,
        stream: impl Future<Output = Result<impl AsyncRead + Unpin>>,
    ) -> Result<()> {
        let (hash, len, range) = (self.hash, self.len, self.bytes_of(part));
        let groups = Groups::touching(range.clone());
        let (reader, pump) = pieces(stream.await?, stream_len(len, &groups));
        let verified = blocking(move || {
            let mut bytes = Vec::with_capacity((range.end - range.start) as usize);
            verify_stream(hash, len, &groups, reader, |_, group| std::io::Write::write_all(&mut bytes, group))
                .map(|()| bytes)
        });
        self.put(part, tokio::join!(verified, pump).0.map_err(BucketError::interrupted)?.into()).await
    }

    /// Uploads the part with this index, unless it is there.
    pub async fn put(&self, part: u64, bytes: Bytes) -> Result<()> {
        if self.parts.lock().contains_key(&part) {
            return Ok(());
        }
        let (bucket, hashed) = (&self.bucket, bytes.clone());
        let hashes = blocking(move || block_hashes(part * PART_BYTES, &hashed)).await;
        let Some(begun) = &self.begun else {
            match stored_len(self.len) {
                0 if Hash::of(&bytes) != self.hash => return Err(not_the_shard()),
                0 => {}
                _ => self.put_tree(hashes).await?,
            }
            return bucket.put_in_turn(Name::Shard(self.hash), bytes, Vec::new(), Some(self.urgency)).await;
        };
        bucket.note(self.hash).append(&(part, &hashes)).await?;
        let etag = self
            .unless_over(
                bucket
                    .write(bucket.client.put_part(&self.key(), &begun.id, part, bytes, Some(self.urgency)))
                    .await,
            )
            .await?;
        self.parts.lock().insert(part, (etag, hashes));
        Ok(())
    }

    /// The tree comes first, so that no shard is ever there without one.
    async fn put_tree(&self, stored: Vec<u8>) -> Result<()> {
        if Tree::new(self.hash, self.len, &stored).is_none() {
            self.bucket.note(self.hash).remove().await;
            return Err(not_the_shard());
        }
        let _lease = self.bucket.lease(Name::Tree(self.hash)).await;
        self.bucket.put(Name::Tree(self.hash), stored.into(), Vec::new()).await
    }

    /// Joins the parts. Afterwards the shard is held.
    pub async fn finish(self) -> Result<()> {
        let bucket = &self.bucket;
        if let Some(begun) = &self.begun {
            let (etags, hashes): (Vec<String>, Vec<Vec<u8>>) = self.parts.lock().values().cloned().unzip();
            self.put_tree(hashes.concat()).await?;
            let version = self
                .unless_over(bucket.write(bucket.client.finish_upload(&self.key(), &begun.id, &etags)).await)
                .await?;
            bucket.keep(Name::Shard(self.hash), Version::kept(version, self.len, begun.locked_until)).await?;
            bucket.note(self.hash).remove().await;
        }
        if bucket.held(self.hash) == Some(self.len) { Ok(()) } else { Err(not_the_shard()) }
    }
}

impl Drop for Upload {
    fn drop(&mut self) {
        self.bucket.state.lock().reserved_bytes -= self.len;
    }
}

fn not_the_shard() -> BucketError {
    BucketError::interrupted("the bytes are not those of the piece")
}
