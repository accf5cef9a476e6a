//! What looks like several drives or sites and counts as one, in sentences.

use safelight_common::{Advice, Step, advice};
use safelight_core::node::Node;
use safelight_core::place::{Collision, Topology};
use safelight_proto::id::VolumeId;
use safelight_proto::vocabulary::Site;

/// What `status` says of it.
pub fn sentence(node: &Node, topology: &Topology, collision: &Collision) -> Advice {
    match collision {
        Collision::Drive(volumes) => {
            Step::Volumes.after(format!("{} are on one drive, and count as one", names(topology, volumes)))
        }
        Collision::Unclear(volumes) => advice!(
            "{} may be on one drive, so they count as one. If they are not, give each drive a name on its \
             computer: {}",
            names(topology, volumes),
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
            Step::Nodes.after(format!("{} are {shared}, and count as one place", names.join(" and ")))
        }
    }
}

/// The names of several volumes, with their ids where two have the same.
fn names(topology: &Topology, volumes: &[VolumeId]) -> String {
    let name = |id: &VolumeId| topology.volume(*id).map_or_else(|| id.short(), |volume| volume.name.clone());
    let names: Vec<String> = volumes.iter().map(name).collect();
    let clear = |(id, name): (&VolumeId, &String)| match names.iter().filter(|other| *other == name).count() {
        1 => name.clone(),
        _ => format!("{name} {}", id.short()),
    };
    volumes.iter().zip(&names).map(clear).collect::<Vec<_>>().join(" and ")
}
