//! What is on its way to other nodes, how far it is, and when a drive in the car would be faster.

use std::collections::BTreeMap;
use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::units::{about, bytes, plain};
use safelight_common::{Notice, Pause, Step, notice, wall_millis};
use safelight_core::node::Node;
use safelight_core::shown::quoted;
use safelight_library::pending::pending_bytes;
use safelight_library::timetable::{Timetable, hours_of};
use safelight_net::meter::Sent;
use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::VolumeInfo;
use safelight_proto::vocabulary::Media;

use super::document::TransferDoc;

/// A drive is offered where the upload takes longer.
const WEEK: Duration = Duration::from_secs(7 * 86_400);

/// The transfers that `status` lists: to each other node that waits for something.
pub fn transfers(
    node: &Node,
    sent: &BTreeMap<NodeId, Sent>,
    timetable: &Timetable<'_>,
    rolls: impl IntoIterator<Item = RollId>,
) -> Vec<TransferDoc> {
    pending_bytes(node, sent, rolls)
        .into_iter()
        .filter(|(peer, _)| *peer != node.id())
        .map(|(peer, left)| {
            let (done, rate) = sent.get(&peer).map_or((0, 0.0), |sent| (sent.bytes, sent.rate));
            let at_this_pace =
                (rate > 0.0 && node.settings().within_hours && hours_of(node, &peer).is_none())
                    .then(|| (left as f64 / rate).ceil() as u64);
            let eta_seconds = timetable.of_node(&peer).map(|time| time.as_secs()).or(at_this_pace);
            TransferDoc { peer: peer.to_string(), bytes_done: done, bytes_total: done + left, eta_seconds }
        })
        .collect()
}

/// Offers to carry a drive to each place that the upload takes over a week to, unless one is meant for it already.
pub fn offers(node: &Node, transfers: &[TransferDoc], timetable: &Timetable<'_>) -> Vec<Notice> {
    let manifest = node.manifest();
    let offer = |transfer: &TransferDoc| {
        let peer = transfer.peer.parse().ok()?;
        let (time, site) =
            (timetable.of_node(&peer).filter(|time| *time > WEEK)?, manifest.stands_at(&peer)?);
        let is_visitable =
            manifest.each_volume().any(|(host, info)| host == peer && info.media != Media::Cloud);
        let has_carrier = manifest.each_volume().any(|(host, info)| {
            host == node.id() && info.carried_to.as_ref() == Some(&site) && !node.is_leaving(&info.volume)
        });
        (is_visitable && !has_carrier).then(|| {
            notice!(
                "carry-a-drive",
                "The upload to {} takes {}. It is faster to carry a drive with {} free. Plug one in here, and \
                 add it for that place: {}",
                public(&plain(site.name())),
                public(&about(time)),
                public(&bytes(transfer.bytes_total - transfer.bytes_done)),
                Step::AddCarrier { drive: quoted(format!("FOLDER,media=usb,site={}", site.name())) }
            )
        })
    };
    transfers.iter().filter_map(offer).collect()
}

/// Names the other computers that are paused.
pub fn pauses(node: &Node) -> Vec<Notice> {
    let paused = |id: &NodeId| {
        let info = node.manifest().node(id).filter(|info| info.paused_until > wall_millis())?;
        let end = if info.paused_until == u64::MAX {
            "until somebody resumes it there".into()
        } else {
            Pause { until_ms: info.paused_until }.in_words()
        };
        Some(notice!(
            "paused-elsewhere",
            "Copying to and from {} is paused {}",
            public(&plain(&info.name)),
            public(&end)
        ))
    };
    node.connected().iter().filter_map(paused).collect()
}

/// Names the computers whose hours hold up a transfer.
pub fn closed_hours(node: &Node, transfers: &[TransferDoc]) -> Vec<Notice> {
    let own = hours_of(node, &node.id());
    let closed = |transfer: &TransferDoc| {
        let peer = transfer.peer.parse().ok()?;
        let (theirs, name) = (hours_of(node, &peer)?, public(&plain(&node.name_of(&peer))));
        Some(match own.as_ref().filter(|own| own.shared_with(&theirs).is_none()) {
            Some(own) => notice!(
                "hours-apart",
                "Nothing can be copied to {}. It copies at {} your time, and this computer copies at {}. Change \
                 the hours on one of them: {}",
                name,
                public(&theirs),
                public(own),
                Step::Setting { key: "limit.hours".into() }
            ),
            None => notice!(
                "hours-elsewhere",
                "Copying to {} is scheduled to start at {}",
                name,
                public(&theirs.opens_at()?)
            ),
        })
    };
    transfers.iter().filter_map(closed).collect()
}

/// The next step for each drive of this computer that carries shards.
pub fn carriers(node: &Node) -> Vec<Notice> {
    let own = node
        .manifest()
        .each_volume()
        .filter(|(host, info)| *host == node.id() && !node.is_leaving(&info.volume) && !info.has_strays);
    own.filter_map(|(_, info)| Some(next_step(node, info)?.coded("carried-drive"))).collect()
}

/// Names the carriers of other computers that are out of reach. After a fire one may have the only copy.
pub fn carriers_under_way(node: &Node) -> Vec<Notice> {
    let under_way = |(host, info): (NodeId, &VolumeInfo)| {
        let is_away = host != node.id() && (info.absent != 0 || !node.is_near(&host));
        let site = info.carried_to.as_ref().filter(|_| is_away && !node.is_leaving(&info.volume))?;
        Some(notice!(
            "carried-drive",
            "{} last had a drive that carries photos to {}. It may have the missing photos. If you have it, add \
             it to the computer there",
            public(&plain(&node.name_of(&host))),
            public(&plain(site.name()))
        ))
    };
    node.manifest().each_volume().filter_map(under_way).collect()
}

/// The warning about a carried drive with work that the library does not know.
pub fn unknown_cargo(node: &Node, volume: &VolumeId) -> Notice {
    let host = node.manifest().host_of(volume).map(|host| node.name_of(&host)).unwrap_or_default();
    notice!(
        "carried-unknown-work",
        "The carried drive {} at {} holds work that your library does not know about. It may be the only copy, \
         so keep that drive. Turn on the computer that filled it. If that computer is gone, add the drive on \
         your new studio",
        public(&volume.short()),
        public(&plain(&host))
    )
}

fn next_step(node: &Node, info: &VolumeInfo) -> Option<Notice> {
    let (volume, id) = (&info.volume, info.volume.short());
    let drive = public(&format!("The drive {id} for {}", plain(info.carried_to.as_ref()?.name())));
    let there = public(&match node.carries_everything(volume) {
        true => "add it as an extra drive when you recover",
        false => "add it to the computer there",
    });
    let Some(cargo) = node.ledger().get(volume) else {
        return Some(notice!(
            "{} is unplugged. It counts for that place once you {}. If it is no longer needed: {}",
            drive,
            there,
            Step::RetireCarrier { id }
        ));
    };
    let size = public(&bytes(cargo.values().map(|shard| shard.bytes).sum()));
    let wants_more = node.wants().any(|want| want.volume == *volume);
    let is_loading = wants_more && node.refuses(volume) == 0;
    Some(match (node.bound_for(volume), cargo.is_empty()) {
        _ if is_loading => {
            notice!(
                "{} is being filled, with {} so far. Leave it plugged in, and keep your other computers on",
                drive,
                size
            )
        }
        (Some(_), true) => notice!("{} is empty. No waiting photos for that place fit on it", drive),
        (Some(_), false) => {
            notice!(
                "{} is ready with {}{}. Eject it with `{}`, take it along, and {}",
                drive,
                size,
                public(&if wants_more {
                    ", which is only a part, because the rest does not fit"
                } else {
                    ""
                }),
                Step::EjectCarrier { id },
                there
            )
        }
        (None, true) => {
            notice!(
                "{} has been unloaded. To remove it, first retire it: {}. Then eject it: {}",
                drive,
                Step::RetireCarrier { id: id.clone() },
                Step::EjectCarrier { id }
            )
        }
        (None, false) if node.connected().is_empty() => notice!(
            "{} has arrived with {}. Leave it here until another of your computers is online and has checked it",
            drive,
            size
        ),
        (None, false) => notice!(
            "{} has arrived, and still holds {}. You can remove it once it is retired: {}",
            drive,
            size,
            Step::RetireCarrier { id }
        ),
    })
}
