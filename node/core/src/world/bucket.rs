//! A storage bucket: a drive that outlives the node which runs it, keeps records beside its shards, and may lock both.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, RecordId, VolumeId};
use safelight_proto::record::{BucketInfo, BucketUsage, Record, VolumeInfo};

use super::drive::File;
use super::{DAY, Observer, World};
use crate::event::Event;

const LOCK_MS: u64 = 90 * DAY;
/// A lock is renewed when so much of it remains.
const RENEW_MS: u64 = 60 * DAY;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Object {
    Shard(Hash),
    Catalog(Hash),
    Record(RecordId),
}

/// What a bucket has that other drives lack. Times are the server's: virtual time, whatever a machine's clock says.
#[derive(Debug, Clone, Default)]
pub struct Bucket {
    /// It is to hold enough of every roll to rebuild it alone.
    pub whole: bool,
    pub catalogs: BTreeSet<Hash>,
    /// Each with the time at which it was written.
    records: BTreeMap<RecordId, (u64, Record)>,
    has_lock: bool,
    locked_until: BTreeMap<Object, u64>,
}

impl Bucket {
    /// An empty bucket, with Object Lock or without.
    pub fn new(has_lock: bool, whole: bool) -> Self {
        Self { has_lock, whole, ..Self::default() }
    }

    /// Adds the records that it lacks. This locks nothing.
    pub fn write(&mut self, records: impl IntoIterator<Item = Record>, now: u64) {
        for record in records {
            self.records.entry(record.id).or_insert((now, record));
        }
    }

    /// The records that were written before `moment`, whatever date they bear.
    pub fn records_before(&self, moment: u64) -> impl Iterator<Item = Record> {
        self.records.values().filter(move |(written, _)| *written < moment).map(|(_, record)| record.clone())
    }

    pub(super) fn is_locked(&self, object: Object, now: u64) -> bool {
        self.locked_until.get(&object).is_some_and(|until| *until > now)
    }

    fn lock(&mut self, object: Object, now: u64) {
        if self.has_lock && !self.is_locked(object, now + RENEW_MS) {
            self.locked_until.insert(object, now + LOCK_MS);
        }
    }
}

impl<O: Observer> World<O> {
    /// The machines that stand for bucket nodes in the process of `tender`.
    pub fn tended_by(&self, tender: usize) -> Vec<usize> {
        (0..self.machines.len()).filter(|machine| self.machines[*machine].tender == Some(tender)).collect()
    }

    /// The bucket that `machine` runs, or ran.
    pub fn bucket_of(&self, machine: usize) -> Option<VolumeId> {
        let host = &self.machines[machine];
        host.tender.and(host.home.volumes.first().copied())
    }

    pub fn bucket_mut(&mut self, volume: &VolumeId) -> Option<&mut Bucket> {
        self.drives.get_mut(volume).filter(|drive| !drive.dead)?.bucket.as_mut()
    }

    /// Adds to the record of a volume what the node on `machine` says of it as a bucket, if it is one.
    pub(super) fn describe_bucket(&self, machine: usize, info: VolumeInfo) -> VolumeInfo {
        let Some(tender) = self.machines[machine].tender else { return info };
        let Some(bucket) = &self.drives[&info.volume].bucket else { return info };
        let provider = format!("provider-{}", self.machines[machine].site);
        let bucket = BucketInfo {
            address: format!("https://{provider}.example/{}", info.volume.short()),
            tender: self.machines[tender].id,
            whole: bucket.whole,
            lock_ms: if bucket.has_lock { LOCK_MS } else { 0 },
            locked_until: 0,
            problem: None,
            unknown_bytes: 0,
            usage: BucketUsage::default(),
        };
        VolumeInfo { host: provider, bucket: Some(bucket), ..info }
    }

    /// The node of a bucket writes its records there, and sees to the locks of all that it holds or has just `pulled`.
    pub(super) fn tend_bucket(&mut self, machine: usize, pulled: Option<Hash>) {
        let Some(volume) = self.bucket_of(machine).filter(|it| self.is_writable(machine, it)) else { return };
        let Some(bucket) = self.drives.get_mut(&volume).and_then(|it| it.bucket.as_mut()) else { return };
        let home = &self.machines[machine].home;
        let new = Vec::from_iter(home.chosen_records(|id| !bucket.records.contains_key(id)));
        bucket.write(new, self.now);
        bucket.catalogs.extend(&home.catalogs);
        let shards =
            home.shards(&volume).into_iter().map(|shard| shard.hash).chain(pulled).map(Object::Shard);
        let catalogs = home.catalogs.iter().copied().map(Object::Catalog);
        for object in shards.chain(catalogs).chain(home.record_ids().map(Object::Record)) {
            bucket.lock(object, self.now);
        }
    }

    /// Somebody who has the bucket's keys erases all that the provider lets him.
    pub fn erase_unlocked(&mut self, volume: VolumeId) {
        let Some(drive) = self.drives.get_mut(&volume) else { return };
        let Some(Bucket { records, catalogs, locked_until, .. }) = &mut drive.bucket else { return };
        locked_until.retain(|_, until| *until > self.now);
        records.retain(|id, _| locked_until.contains_key(&Object::Record(*id)));
        catalogs.retain(|hash| locked_until.contains_key(&Object::Catalog(*hash)));
        for hash in Vec::from_iter(drive.files().keys().copied()) {
            if !drive.is_locked(hash, self.now) {
                drive.remove(&hash);
                self.book.taken(volume, hash, self.now);
            }
        }
    }

    /// The new member on `machine` takes a bucket over. Its record of the volume comes last: with that the holdings of the
    /// node before it count no more.
    pub fn take_over(&mut self, machine: usize, volume: VolumeId) -> Option<()> {
        let (running, drive) = (self.machines[machine].running_mut()?, self.drives.get_mut(&volume)?);
        (drive.at, drive.home) = (Some(machine), machine);
        running.open.insert(volume);
        let listed = |(hash, file): (&Hash, &File)| {
            let File { roll, coding, index, .. } = *file;
            let said = running.node.manifest().coding(&roll, &coding)?.shards.get(usize::from(index))?;
            (said == hash).then_some((volume, file.as_shard(*hash)))
        };
        let found = drive.files().iter().filter_map(listed).collect();
        self.trace.tell(self.now, || format!("machine {machine} takes bucket {} over", volume.short()));
        self.hear(machine, Event::VolumeOpened { volume, shards: Vec::new() });
        self.hear(machine, Event::Brought(found));
        self.machines[machine].home.volumes.insert(volume);
        self.look_at_volumes(machine);
        self.stir();
        Some(())
    }
}
