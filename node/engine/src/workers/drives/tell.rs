//! What everybody is told of this node's drives: room, place, device, and since when one is away.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use safelight_common::{blocking, wall_millis};
use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_drive::FsVolume;
use safelight_drive::folder::marker::Marker;
use safelight_proto::id::VolumeId;
use safelight_proto::limit;
use safelight_proto::record::{Body, Leaver, Retired, VolumeFault, VolumeInfo};

use super::same_drive::volumes_beside;
use super::strays::{has_strays, strays_mark};
use crate::context::Engine;
use crate::driver::Stopped;
use crate::settings::inbox;

/// Room is told anew when it has changed by this part of the capacity.
const ROOM_CHANGE: u64 = 100;
/// Nobody is advised to raise a limit into the last twentieth of a drive.
const KEPT_FREE: u64 = 20;

fn opened_key(id: VolumeId) -> String {
    format!("opened {id}")
}

/// Saves the time at which a volume was opened. Its record does not show that if nothing else has changed.
pub(super) async fn note_opened(engine: &Engine, id: VolumeId) {
    let store = Arc::clone(&engine.store);
    if let Err(error) = blocking(move || store.keep_document(&opened_key(id), &wall_millis())).await {
        tracing::warn!(volume = %id, %error, "the time at which a volume was opened is not saved");
    }
}

/// Tells everyone that a volume of this node cannot be found, and since when. Nothing on it is given up by that.
pub(super) async fn absent(engine: &Arc<Engine>, id: VolumeId, travels: bool, is_denied: bool) {
    let me = engine.me;
    let said = engine.core.ask(move |node| {
        node.manifest().volume(&id).map(|(host, info)| (host, info.clone(), node.reported_present_at(&id)))
    });
    if let Ok(Some((host, info, reported_ms))) = said.await
        && host == me
        && (info.absent == 0 || is_denied && info.fault.is_none())
    {
        let site = info.site.clone().filter(|_| travels);
        let since = if info.absent == 0 { wall_millis().max(2) } else { info.absent };
        // The fault lasts until the volume opens again: unplugging does not make it readable.
        let fault = is_denied.then_some(VolumeFault::AccessDenied);
        // Not the present time: the drive may have left while this computer was asleep or off.
        let checked_ms = engine.last_checked.lock().get(&id).copied();
        let checked_ms = checked_ms.unwrap_or(0).max(engine.store.document(&opened_key(id)));
        let last_seen = reported_ms.map_or(info.last_seen, |at| at.max(checked_ms));
        let absent = VolumeInfo { absent: since, site, fault, last_seen, ..info };
        // A node that is stopping says it at its next start.
        let _ = engine.core.settle(Event::Say(vec![Body::from(absent)])).await;
    }
}

/// Tells everyone of a volume and its room, when that is news.
pub(super) async fn volume(engine: &Arc<Engine>, volume: &Arc<FsVolume>) -> Result<(), Stopped> {
    let checked_ms = wall_millis();
    let measured = Arc::clone(volume);
    let measure = move || {
        let device = measured.device_with_addresses().clone();
        (device, measured.usage(), FsVolume::identify(measured.dir(), measured.id()))
    };
    // Its own site and the name of its drive may have been given to it since it was opened.
    let Some((device, Ok(usage), Ok(Marker { site, carried_to, drive, .. }))) =
        engine.volumes.ask(&volume.id(), measure).await
    else {
        // It was pulled just now. The next check says so, and needs the site in its record.
        return Ok(());
    };
    engine.last_checked.lock().insert(volume.id(), checked_ms);
    let Some(same_drive_as) = volumes_beside(engine, volume).await else { return Ok(()) };
    let unused = volume.capacity().map(|_| usage.space.free.saturating_sub(usage.space.total / KEPT_FREE));
    engine.headroom.lock().insert(volume.id(), unused.unwrap_or(0).saturating_sub(usage.room));
    let used = usage.shards + usage.bad + usage.reserved;
    let marker = volume.marker();
    let has_strays = has_strays(engine, volume).await?;
    let capacity = volume.capacity().unwrap_or(used + usage.room);
    let info = VolumeInfo {
        volume: marker.volume,
        media: marker.media,
        capacity,
        free: usage.room.min(capacity),
        has_distant_server: device.has_distant_server() && site.is_none(),
        site,
        carried_to,
        device: device.identity(drive.as_ref()),
        host: host().chars().take(limit::DEVICE_BYTES / 4).collect(),
        trust_declared: engine.trust_declared,
        since: marker.made,
        absent: 0,
        refuses: 0,
        inbox: 0,
        waits: 0,
        has_strays,
        strays_mark: strays_mark(engine, volume.id()),
        bucket: None,
        fault: volume.fault(),
        last_seen: 0,
        same_drive_as,
    };
    publish(engine, info, volume.capacity().is_some()).await
}

/// Fills in what the core knows of a volume, and publishes its record if that is news. Without a limit, its
/// capacity follows the free room.
pub(crate) async fn publish(engine: &Engine, info: VolumeInfo, has_limit: bool) -> Result<(), Stopped> {
    let (id, capacity) = (info.volume, info.capacity);
    let is_drive = info.bucket.is_none();
    let told = move |node: &Node| node.manifest().volume(&id).map_or(0, |(_, info)| info.inbox);
    let asked = engine.core.ask(move |node| {
        (node.refuses(&id), node.bytes_awaiting_consent(&id), told(node), node.initial_acceptances())
    });
    let (refuses, waits, told, opening) = asked.await?;
    let inbox = opening.as_ref().map_or(0, |_| inbox::taken_by(&engine.computer().store, capacity, told));
    let info = VolumeInfo { refuses, inbox, waits, ..info };
    let me = engine.me;
    let body = Body::from(info.clone());
    let key = body.key(me);
    let said = engine.core.ask(move |node| node.manifest().get(&key).map(|entry| entry.body.clone())).await?;
    let news = match said {
        Some(Body::Volume(said)) => {
            let moved = |before: u64, now: u64| {
                before.abs_diff(now) > capacity / ROOM_CHANGE || (before == 0) != (now == 0)
            };
            let room_moved = moved(said.free, info.free)
                || moved(said.waits, info.waits)
                || has_limit && said.capacity != capacity;
            let VolumeInfo { free, capacity, waits, .. } = *said;
            room_moved || VolumeInfo { free, capacity, waits, ..info } != *said
        }
        _ => true,
    };
    let mine = engine.core.ask(move |node| node.may_claim(&id)).await?;
    if !news && !mine {
        return Ok(());
    }
    // A drive that was given up is here after all, and stays. Both records go into one step: a drive that is present and still
    // marked as leaving, with no shards counted yet, would be listed as retired.
    let is_back = is_drive && engine.core.ask(move |node| node.is_given_up(&id)).await?;
    let stays = is_back.then_some(Body::Retired(Retired { what: Leaver::Volume(id), retired: false }));
    let said = opening.into_iter().flatten().chain(stays).chain([body]).collect();
    engine.core.mention(Event::Say(said)).await
}

/// Identity of this machine: two sites with one identity burn together. Hashed, for it is nobody's business.
fn host() -> String {
    match &safelight_platform::host::identity()[..] {
        [] => String::new(),
        identity => HEXLOWER.encode(&blake3::derive_key("safelight host identity v1", identity)[..8]),
    }
}
