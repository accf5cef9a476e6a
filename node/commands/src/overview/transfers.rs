//! What is on its way to other nodes, how far it is, and when a drive in the car would be faster.

use std::collections::BTreeMap;
use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::units::{about, bytes, plain};
use safelight_common::{Notice, Step, notice};
use safelight_core::node::Node;
use safelight_core::shown::quoted;
use safelight_library::pending::pending_bytes;
use safelight_library::timetable::Timetable;
use safelight_net::meter::Sent;
use safelight_proto::id::{NodeId, RollId};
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
                (rate > 0.0 && node.settings().within_hours).then(|| (left as f64 / rate).ceil() as u64);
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
        let has_carrier =
            manifest.each_volume().any(|(host, info)| host == node.id() && info.site.as_ref() == Some(&site));
        (is_visitable && !has_carrier).then(|| {
            notice!(
                "carry-a-drive",
                "The upload to {} takes {}. Carrying a drive with {} of room there is faster. Plug one in here, and \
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

/// The next step for each drive here that carries shards.
pub fn carriers(node: &Node) -> Vec<Notice> {
    let step = |volume| {
        let site = node.manifest().volume(volume)?.1.site.as_ref()?;
        let (drive, place) = (plain(&node.drive_name(volume)), plain(site.name()));
        let cargo = node.cargo(volume)?;
        let to_load = node.wants().any(|want| want.volume == *volume) && node.refuses(volume) == 0;
        let text = match node.manifest().stands_at(&node.id()).as_ref() == Some(site) {
            true if cargo.undelivered_bytes > 0 => {
                notice!("{} is being unloaded. Leave it plugged in", public(&drive))
            }
            true => {
                notice!("{} has been unloaded. To take it away again: {}", public(&drive), Step::RetireVolume)
            }
            false if to_load => notice!(
                "{} is being filled for {}, with {} so far. Leave it plugged in",
                public(&drive),
                public(&place),
                public(&bytes(cargo.bytes))
            ),
            false => notice!(
                "{} is ready with {} for {}. Take it there and add it to the computer there. It counts for that place \
                 from then on. First: {}",
                public(&drive),
                public(&bytes(cargo.bytes)),
                public(&place),
                Step::EjectVolume
            ),
        };
        Some(text.coded("carried-drive"))
    };
    node.ledger().keys().filter_map(step).collect()
}
