//! A shard that is made straight into a bucket, where its tender has no room to make it.

use safelight_bucket::{BucketError, PART_BYTES, Result, Upload};
use safelight_core::event::{Made, Remake, Shard};
use safelight_proto::id::VolumeId;
use tokio::runtime::Handle;

use crate::context::{Engine, Tended};
use crate::transfer;

pub(crate) struct Parts {
    volume: VolumeId,
    shard: Shard,
    /// Not set if the shard turned out to be there.
    upload: Option<Upload>,
    buffer: Vec<u8>,
    part: u64,
}

impl Parts {
    /// Begins with one of the shards, the bucket's own first. The others are made in later rounds, which bounds the memory.
    pub(crate) async fn begin(engine: &Engine, tended: &Tended, remake: &Remake, bytes: u64) -> Result<Self> {
        let first = remake.make.iter().min_by_key(|(_, volume)| *volume != tended.volume);
        let known = first.and_then(|(index, _)| Some((*index, *remake.known.get(usize::from(*index))?)));
        let (index, hash) =
            known.ok_or_else(|| BucketError::interrupted("a vault makes only shards that a coding lists"))?;
        let shard = Shard { hash, bytes, roll: remake.roll, coding: remake.coding, index, staged: false };
        let upload = transfer::bucket::begin(engine, tended, remake.roll, (hash, bytes)).await?;
        Ok(Self { volume: tended.volume, shard, upload, buffer: Vec::new(), part: 0 })
    }

    /// Appends to the shard with this index. Blocks while a part goes up.
    pub(crate) fn write(&mut self, index: u8, bytes: &[u8]) -> Result<()> {
        let Some(upload) = self.upload.as_ref().filter(|_| index == self.shard.index) else { return Ok(()) };
        self.buffer.extend_from_slice(bytes);
        while self.buffer.len() as u64 > PART_BYTES {
            let rest = self.buffer.split_off(PART_BYTES as usize);
            Handle::current()
                .block_on(upload.put(self.part, std::mem::replace(&mut self.buffer, rest).into()))?;
            self.part += 1;
        }
        Ok(())
    }

    pub(crate) async fn finish(self) -> Result<Made> {
        if let Some(upload) = self.upload {
            upload.put(self.part, self.buffer.into()).await?;
            upload.finish().await?;
        }
        Ok(Made { bodies: Vec::new(), shards: vec![(self.volume, self.shard)] })
    }
}
