//! Compares the inventory with the server, and adopts shards that are there already.

use std::collections::BTreeSet;

use safelight_proto::id::Hash;

use super::Bucket;
use super::inventory::{Role, Version};
use crate::error::{BucketError, Result};
use crate::marker::{self, Marker};
use crate::names::Name;
use crate::s3::Listed;
use crate::tree::BLOCK_BYTES;

impl Bucket {
    async fn latest_marker(&self) -> Result<Option<String>> {
        self.client.latest(&Name::Marker.to_string(), marker::MAX_BYTES).await
    }

    /// Whether the marker reads as at the last survey: one cheap request that notices an outage, an emptied bucket and a takeover.
    pub async fn is_unchanged(&self) -> Result<bool> {
        let latest = self.latest_marker().await?;
        Ok(latest == self.state.lock().seen_marker)
    }

    /// Lists everything, so that what is gone is held no longer, and tries writing again. Fails if the bucket cannot be read.
    pub async fn survey(&self) -> Result<Vec<Listed>> {
        let _listing = self.listing.lock().await;
        // First, so that an outage costs no listings.
        let latest = self.latest_marker().await;
        let latest =
            latest.or_else(|error| if error == BucketError::ArchiveClass { Ok(None) } else { Err(error) })?;
        self.inventory.lock().begin_listing();
        let listed = self.client.list("").await?;
        self.inventory.lock().reconcile(&listed, |_| true);
        self.state.lock().reread.clear();
        self.save().await?;
        // An object that was restored from an archive keeps its class, so only reading tells.
        if let Some(archived) = listed
            .iter()
            .find(|object| object.is_archived && object.bytes > 0 && Name::parse(&object.key).is_some())
        {
            self.client.get(&archived.key, &archived.version, 1).await?;
        }
        let ours = self.marker();
        let is_ours = latest == Some(ours.text());
        if !is_ours
            && Marker::find(&self.client, &listed, ours.library)
                .await?
                .is_some_and(|found| ![ours.node, ours.replaces].contains(&found.node))
        {
            return Err(BucketError::TakenOver);
        }
        let had_problem = self.state.lock().write_problem.take().is_some();
        let is_kept = self.inventory.lock().kept(Name::Marker).is_some();
        // Keys that may only read still bring photos back.
        let is_written = (had_problem || !is_ours || !is_kept)
            && self.put(Name::Marker, ours.text().into(), Vec::new()).await.is_ok();
        self.state.lock().seen_marker = if is_written { Some(ours.text()) } else { latest };
        if !is_written || self.is_unchanged().await? || self.is_unchanged().await? {
            Ok(listed)
        } else {
            Err(BucketError::WrongBytes)
        }
    }

    /// Lists one object again.
    pub(super) async fn survey_one(&self, name: Name) -> Result<()> {
        let listed = self.client.list(&name.to_string()).await?;
        self.inventory.lock().reconcile(&listed, |other| other == name);
        Ok(())
    }

    /// The shards that are there and were not given up, held or not.
    pub fn shards(&self) -> BTreeSet<Hash> {
        let inventory = self.inventory.lock();
        let there = inventory.all().filter(|(_, version)| !matches!(version.role, Role::Released(_)));
        there.filter_map(|(name, _)| if let Name::Shard(hash) = name { Some(hash) } else { None }).collect()
    }

    /// The shards that were read wrong and have not been replaced.
    pub fn damaged_shards(&self) -> BTreeSet<Hash> {
        let damaged = self.versions_where(|version| matches!(version.role, Role::Damaged(_))).into_iter();
        let shards =
            damaged.filter_map(|(name, _)| if let Name::Shard(hash) = name { Some(hash) } else { None });
        shards.filter(|hash| self.held(*hash).is_none()).collect()
    }

    /// Holds a shard that is there already, and returns whether it does. One that was given up is taken only if it `is_wanted`.
    ///
    /// A single version of the right length is not read: it counts only after an audit anyway.
    pub async fn adopt(&self, hash: Hash, len: u64, is_wanted: bool) -> Result<bool> {
        let name = Name::Shard(hash);
        // Else it is being uploaded or deleted.
        let Ok(_lease) = self.lease_of(name).try_lock_owned() else {
            return Ok(self.held(hash) == Some(len));
        };
        if let Some(held) = self.held(hash) {
            return Ok(held == len);
        }
        let mut versions = self.inventory.lock().versions(name).to_vec();
        let has_damage = versions.iter().any(|version| matches!(version.role, Role::Damaged(_)));
        let may_reread = has_damage && self.state.lock().reread.insert(name);
        versions.retain(|version| {
            version.bytes == len
                && match version.role {
                    Role::Released(_) => is_wanted,
                    Role::Damaged(_) => may_reread,
                    Role::Found | Role::Kept => true,
                }
        });
        let chosen = match self.choose(hash, versions).await {
            // One object that is still refused must not fail the survey, which would close the whole bucket.
            Err(error) if has_damage && error.is_refusal() => None,
            chosen => chosen?,
        };
        let Some(version) = chosen else { return Ok(false) };
        let mut inventory = self.inventory.lock();
        inventory.keep(name, version);
        // So that it is locked. Whoever reads it checks it.
        if inventory.kept(Name::Tree(hash)).is_none()
            && let [tree] = inventory.versions(Name::Tree(hash))
            && tree.role == Role::Found
        {
            let tree = tree.clone();
            inventory.keep(Name::Tree(hash), tree);
        }
        Ok(true)
    }

    /// The version that is the shard. One block sorts out junk; all is read only where that leaves a doubt.
    async fn choose(&self, hash: Hash, versions: Vec<Version>) -> Result<Option<Version>> {
        if matches!(&versions[..], [only] if only.role == Role::Found) {
            return Ok(versions.into_iter().next());
        }
        let mut likely = Vec::new();
        for version in versions {
            let block = if let Role::Damaged(Some(block)) = version.role { block } else { 0 };
            if self.is_right(hash, &version, block * BLOCK_BYTES..block * BLOCK_BYTES + 1).await? {
                likely.push(version);
            }
        }
        if matches!(&likely[..], [only] if matches!(only.role, Role::Found | Role::Damaged(Some(_)))) {
            return Ok(likely.pop());
        }
        for version in likely {
            if self.is_right(hash, &version, 0..version.bytes).await? {
                return Ok(Some(version));
            }
        }
        Ok(None)
    }
}
