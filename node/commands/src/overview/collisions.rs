//! What looks like several drives or sites and counts as one, in sentences.

use safelight_common::notice::public;
use safelight_common::{Notice, Step, notice};
use safelight_core::node::Node;
use safelight_core::place::{Collision, Topology};
use safelight_proto::id::VolumeId;
use safelight_proto::vocabulary::Site;

use super::local::Local;
use super::volumes::drive_name;

/// What `status` says of it.
pub fn sentence(node: &Node, topology: &Topology, local: &Local, collision: &Collision) -> Notice {
    let names = |volumes: &[VolumeId]| {
        Vec::from_iter(volumes.iter().map(|id| drive_name(node, local, id))).join(" and ")
    };
    match collision {
        Collision::Drive(volumes) => {
            notice!("same-drive", "{} are on one drive, so they count as one copy", public(&names(volumes)))
                .offering(Step::Volumes)
        }
        Collision::Unclear(volumes) => notice!(
            "maybe-same-drive",
            "{} may be on one drive, so they count as one copy. If they are separate drives, give each a name on \
             its computer: {}",
            public(&names(volumes)),
            Step::NameVolume
        ),
        Collision::Host(sites) => {
            let names: Vec<&str> = sites.iter().map(|site| site.name()).collect();
            let is_bucket = |site: &Site| {
                topology
                    .volumes()
                    .iter()
                    .any(|volume| volume.site == *site && node.bucket(&volume.id).is_some())
            };
            let shared = if sites.iter().all(is_bucket) { "at one provider" } else { "on one computer" };
            notice!(
                "same-place",
                "{} are {}, so they count as one place",
                public(&names.join(" and ")),
                public(&shared)
            )
            .offering(Step::Nodes)
        }
    }
}

/// Warns of each share that also counts as being at other places, because its server is not on the local network.
pub fn distant_shares(node: &Node, local: &Local) -> Vec<Notice> {
    let volumes = node.manifest().each_volume().filter(|(_, info)| !node.is_leaving(&info.volume));
    let warnings = volumes.filter_map(|(host, info)| {
        let sites = node.possible_server_sites(&host, info);
        if sites.is_empty() || !node.volume_counts(&info.volume) {
            return None;
        }
        let own = node.manifest().stands_at(&host)?;
        Some(notice!(
            "distant-share",
            "{} is on a server that was not found on the local network, so Safelight assumes that it may be at {}. \
             If it is not, confirm that on {}: {}",
            public(&drive_name(node, local, &info.volume)),
            public(&Vec::from_iter(sites.iter().map(Site::name)).join(" or ")),
            public(&node.name_of(&host)),
            Step::LocateShare { site: own.name().to_owned() }
        ))
    });
    warnings.collect()
}
