//! The batches and shards that other members wrote into the bucket.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, TryStreamExt, stream};
use safelight_proto::id::{Hash, RollId};
use safelight_proto::shard::{BLOCK, NotABlock, ShardId};

use super::inventory::Role;
use super::{Bucket, REQUESTS_AT_ONCE};
use crate::error::Result;
use crate::names::Name;
use crate::s3::Listed;

/// A survey pays for no more headers than this.
const MAX_HEADERS: usize = 4096;

/// A shard that no coding names.
pub struct Stray {
    pub hash: Hash,
    pub bytes: u64,
    /// By its header, where that could be read.
    pub roll: Option<RollId>,
}

impl Bucket {
    /// The objects among `listed` that this node has neither written nor adopted, and that no recovery has left out.
    fn found<'a>(&self, listed: &'a [Listed], with_settled: bool) -> Vec<(Name, &'a Listed)> {
        let ignored = self.marker().ignored;
        let inventory = self.inventory.lock();
        let is_found = |(name, object): &(Name, &Listed)| {
            let versions = inventory.versions(*name);
            ignored.is_none_or(|(from, to)| !(from..=to).contains(&object.written))
                && inventory.kept(*name).is_none()
                && versions.iter().any(|version| version.id == object.version && version.role == Role::Found)
                && (with_settled || versions.iter().all(|version| !version.is_settled))
        };
        listed
            .iter()
            .filter_map(|object| Some((Name::parse(&object.key)?, object)))
            .filter(is_found)
            .collect()
    }

    /// The batches of others among `listed`.
    pub fn found_batches(&self, listed: &[Listed], with_settled: bool) -> Vec<Listed> {
        let found = self.found(listed, with_settled).into_iter();
        found.filter(|(name, _)| matches!(name, Name::Records(_))).map(|(_, object)| object.clone()).collect()
    }

    /// The shards of others among `listed` that are neither `named` nor settled.
    pub async fn strays(&self, listed: &[Listed], named: &BTreeSet<Hash>) -> Result<Vec<Stray>> {
        let mut oldest = BTreeMap::new();
        for (name, object) in self.found(listed, false) {
            if let Name::Shard(hash) = name
                && !named.contains(&hash)
                && object.bytes >= BLOCK as u64
            {
                oldest.entry(hash).or_insert_with(|| object.clone());
            }
        }
        let strays = stream::iter(oldest)
            .enumerate()
            .map(|(at, (hash, object))| self.stray(hash, object, at < MAX_HEADERS));
        let strays: Vec<_> = strays.buffered(REQUESTS_AT_ONCE).try_collect().await?;
        Ok(strays.into_iter().flatten().collect())
    }

    /// Nothing for an object that is no shard of this library.
    async fn stray(&self, hash: Hash, object: Listed, may_read: bool) -> Result<Option<Stray>> {
        let unread = Stray { hash, bytes: object.bytes, roll: None };
        if !may_read {
            return Ok(Some(unread));
        }
        let header = match self.client.get(&object.key, &object.version, BLOCK as u64).await {
            Err(error) if error.is_damage() => return Ok(Some(unread)),
            header => header?,
        };
        Ok(match header.first_chunk::<BLOCK>().map(ShardId::from_block) {
            Some(Ok(id)) => {
                (id.library == self.marker().library).then_some(Stray { roll: Some(id.roll), ..unread })
            }
            Some(Err(NotABlock::Foreign)) => None,
            _ => Some(unread),
        })
    }

    /// Notes that the records of a batch are merged, so that it is not paid for again.
    pub fn settle_batch(&self, hash: Hash) {
        self.settle(Name::Records(hash));
    }

    /// Notes that a stray shard holds nothing that the library lacks.
    pub fn settle_shard(&self, hash: Hash) {
        self.settle(Name::Shard(hash));
    }

    fn settle(&self, name: Name) {
        let mut inventory = self.inventory.lock();
        for version in inventory.versions(name).to_vec() {
            inventory.change(name, &version.id, |version| version.is_settled = true);
        }
    }
}
