//! Held shards as verified streams. No wrong byte is passed on, and only bytes that are wrong twice are damage.

use std::ops::Range;
use std::sync::Arc;

use safelight_drive::{Groups, MAX_PROOF_GROUPS};
use safelight_proto::id::Hash;
use tokio::io::{AsyncWrite, AsyncWriteExt, sink};

use super::Bucket;
use super::inventory::{Role, Version};
use crate::error::{BucketError, Result};
use crate::names::Name;
use crate::tree::{BLOCK_BYTES, Encoder, Tree, block_hashes, stored_len};

/// A tree takes 2 MiB at most.
const TREES_CACHED: usize = 8;

type Writer<'a> = &'a mut (dyn AsyncWrite + Send + Unpin);

impl Bucket {
    /// Writes the bao stream of `groups`. After [damage](BucketError::is_damage) or a refusal the shard is held no longer.
    pub async fn send(&self, hash: Hash, groups: &Groups, writer: Writer<'_>) -> Result<()> {
        let version = self.held_version(hash)?;
        let sent = self.stream(hash, &version, groups, writer, &mut 0).await;
        self.release_if_refused(hash, &version, sent).await
    }

    /// The stream of a few groups, as a proof that the shard is here.
    pub async fn prove(&self, hash: Hash, groups: &Groups) -> Result<Vec<u8>> {
        if groups.count() > MAX_PROOF_GROUPS {
            return Err(BucketError::interrupted("a proof holds at most 64 groups"));
        }
        let mut proof = Vec::new();
        let version = self.held_version(hash)?;
        let checked = self.check(hash, &version, groups, &mut proof).await;
        self.release_if_refused(hash, &version, checked).await.map(|()| proof)
    }

    /// Stops holding a shard that the provider refuses to serve while the rest of the bucket answers. No listing would show that.
    /// Like a damaged one, it is tried again after each survey.
    async fn release_if_refused(&self, hash: Hash, version: &Version, read: Result<()>) -> Result<()> {
        if read.as_ref().is_err_and(BucketError::is_refusal) && self.is_unchanged().await == Ok(true) {
            self.judge(hash, version, None, BucketError::ObjectMissing).await;
        }
        read
    }

    pub(super) async fn is_right(&self, hash: Hash, version: &Version, bytes: Range<u64>) -> Result<bool> {
        match self.check(hash, version, &Groups::touching(bytes), &mut sink()).await {
            Err(error) if error.is_damage() => Ok(false),
            checked => checked.map(|()| true),
        }
    }

    fn held_version(&self, hash: Hash) -> Result<Version> {
        self.inventory.lock().kept(Name::Shard(hash)).cloned().ok_or(BucketError::ObjectMissing)
    }

    /// Streams at the expense of the budget for checks.
    async fn check(&self, hash: Hash, version: &Version, groups: &Groups, writer: Writer<'_>) -> Result<()> {
        let mut downloaded = 0;
        let streamed = self.stream(hash, version, groups, writer, &mut downloaded).await;
        self.client.count(|usage| usage.checked_bytes += downloaded);
        streamed
    }

    async fn stream(
        &self,
        hash: Hash,
        version: &Version,
        groups: &Groups,
        writer: Writer<'_>,
        downloaded: &mut u64,
    ) -> Result<()> {
        let (key, groups) = (Name::Shard(hash).to_string(), groups.within(version.bytes));
        if groups.is_empty() {
            return Err(BucketError::interrupted("no group of the shard was asked for"));
        }
        let tree = match self.tree(hash, version, downloaded).await {
            Ok(tree) => tree,
            Err(error) => return Err(self.judge(hash, version, None, error).await),
        };
        let (mut encoder, mut bytes, mut out) = (Encoder::new(&tree, &groups), Vec::new(), Vec::new());
        for blocks in encoder.runs() {
            let mut download = self.client.download(&key, &version.id, tree.bytes_of(blocks.clone()));
            for block in blocks.clone() {
                let range = tree.bytes_of(block..block + 1);
                for is_again in [false, true] {
                    *downloaded += range.end - range.start;
                    match download.read((range.end - range.start) as usize, &mut bytes).await {
                        Ok(()) if encoder.push(block, &bytes, &mut out) => break,
                        Err(error) if !error.is_damage() => return Err(error),
                        read if is_again => {
                            return Err(self
                                .judge(
                                    hash,
                                    version,
                                    Some(block),
                                    read.err().unwrap_or(BucketError::ObjectDamaged),
                                )
                                .await);
                        }
                        _ => {
                            download =
                                self.client.download(&key, &version.id, tree.bytes_of(block..blocks.end))
                        }
                    }
                }
                writer.write_all(&out).await.map_err(BucketError::interrupted)?;
                out.clear();
            }
        }
        writer.flush().await.map_err(BucketError::interrupted)
    }

    /// Records damage. The version stays, and its block is read again after each survey, until a good one replaces it.
    async fn judge(
        &self,
        hash: Hash,
        version: &Version,
        block: Option<u64>,
        error: BucketError,
    ) -> BucketError {
        if !error.is_damage() {
            return error;
        }
        // Several readers may find the same damage at once. Only the first counts it.
        let mut was_kept = false;
        self.inventory.lock().change(Name::Shard(hash), &version.id, |version| {
            was_kept = version.role == Role::Kept;
            if !matches!(version.role, Role::Released(_)) {
                version.role = Role::Damaged(block);
            }
        });
        if was_kept && error == BucketError::ObjectDamaged {
            *self.state.lock().damages.entry(hash).or_default() += 1;
        }
        // Rows that cannot be saved now stay marked, and go with the next save.
        let _ = self.save().await;
        error
    }

    async fn tree(&self, hash: Hash, shard: &Version, downloaded: &mut u64) -> Result<Arc<Tree>> {
        if let Some(single_block) = Tree::new(hash, shard.bytes, &[]) {
            return Ok(Arc::new(single_block));
        }
        let name = Name::Tree(hash);
        let _lease = self.lease(name).await;
        let cached =
            self.state.lock().trees.iter().find(|tree| (tree.hash, tree.len) == (hash, shard.bytes)).cloned();
        if let Some(tree) =
            cached.filter(|_| self.write_problem().is_some() || self.inventory.lock().kept(name).is_some())
        {
            return Ok(tree);
        }
        let tree = match self.stored_tree(hash, shard.bytes, downloaded).await? {
            Some(tree) => tree,
            None => self.remake_tree(hash, shard).await?,
        };
        let (tree, trees) = (Arc::new(tree), &mut self.state.lock().trees);
        trees.push_front(Arc::clone(&tree));
        trees.truncate(TREES_CACHED);
        Ok(tree)
    }

    async fn stored_tree(&self, hash: Hash, len: u64, downloaded: &mut u64) -> Result<Option<Tree>> {
        let name = Name::Tree(hash);
        let mut versions = self.inventory.lock().versions(name).to_vec();
        versions.retain(|version| version.bytes == stored_len(len));
        versions.sort_by_key(|version| version.role != Role::Kept);
        for version in versions {
            *downloaded += version.bytes;
            if let Some(stored) = self
                .client
                .get_checked(&version.listed(name), |stored| Tree::new(hash, len, stored).is_some())
                .await?
            {
                if version.role != Role::Kept {
                    self.inventory.lock().keep(name, version);
                }
                return Ok(Tree::new(hash, len, &stored));
            }
        }
        Ok(None)
    }

    /// Downloads a whole shard to make its lost tree again.
    async fn remake_tree(&self, hash: Hash, shard: &Version) -> Result<Tree> {
        // A server that garbles everything would else have the whole library downloaded.
        if !self.is_unchanged().await? {
            return Err(BucketError::interrupted("the bucket has changed, and is being checked first"));
        }
        let mut download = self.client.download(&Name::Shard(hash).to_string(), &shard.id, 0..shard.bytes);
        let (mut stored, mut block) = (Vec::new(), Vec::new());
        for offset in (0..shard.bytes).step_by(BLOCK_BYTES as usize) {
            download.read(BLOCK_BYTES.min(shard.bytes - offset) as usize, &mut block).await?;
            stored.extend(block_hashes(offset, &block));
        }
        let tree = Tree::new(hash, shard.bytes, &stored).ok_or(BucketError::ObjectDamaged)?;
        // Reading goes on in a bucket that takes no writes.
        let _ = self.put(Name::Tree(hash), stored.into(), Vec::new()).await;
        Ok(tree)
    }
}
