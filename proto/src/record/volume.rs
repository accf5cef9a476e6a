//! Converts a volume's record to and from its message.

use super::convert::{media_from_schema, media_to_schema, site_or_none, within};
use super::{RecordError, VolumeInfo, bucket, fault};
use crate::id::VolumeId;
use crate::vocabulary::Site;
use crate::{limit, schema};

pub(super) fn to_schema(b: &VolumeInfo) -> schema::Volume {
    schema::Volume {
        volume: b.volume.0.to_vec(),
        media: media_to_schema(b.media) as i32,
        capacity: b.capacity,
        free: b.free,
        carried_to: b.carried_to.as_ref().map(|site| site.name().to_owned()).unwrap_or_default(),
        site: b.site.as_ref().map(|site| site.name().to_owned()).unwrap_or_default(),
        device: b.device.clone(),
        host: b.host.clone(),
        trust_declared: b.trust_declared,
        since: b.since,
        absent: b.absent,
        refuses: b.refuses,
        inbox: b.inbox,
        waits: b.waits,
        has_strays: b.has_strays,
        strays_mark: b.strays_mark,
        has_distant_server: b.has_distant_server,
        bucket: b.bucket.as_ref().map(bucket::to_schema),
        fault: fault::to_schema(b.fault) as i32,
        last_seen: b.last_seen,
        same_drive_as: b.same_drive_as.iter().map(|id| id.0.to_vec()).collect(),
    }
}

pub(super) fn from_schema(b: schema::Volume) -> Result<VolumeInfo, RecordError> {
    within(b.device.len(), limit::DEVICE_BYTES, "device")?;
    within(b.host.len(), limit::DEVICE_BYTES, "host")?;
    let same_drive_as = b.same_drive_as.iter().filter_map(|id| VolumeId::from_slice(id).ok());
    Ok(VolumeInfo {
        volume: VolumeId::from_slice(&b.volume)?,
        media: media_from_schema(b.media)?,
        capacity: b.capacity,
        free: b.free,
        site: site_or_none(&b.site)?,
        carried_to: Site::new(&b.carried_to),
        device: b.device,
        host: b.host,
        trust_declared: b.trust_declared,
        since: b.since,
        absent: b.absent,
        refuses: b.refuses,
        inbox: b.inbox,
        waits: b.waits,
        has_strays: b.has_strays,
        strays_mark: b.strays_mark,
        has_distant_server: b.has_distant_server,
        bucket: b.bucket.map(bucket::from_schema).transpose()?,
        fault: fault::from_schema(b.fault),
        last_seen: b.last_seen,
        same_drive_as: same_drive_as.take(limit::VOLUMES_ON_DRIVE).collect(),
    })
}
