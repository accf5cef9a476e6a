//! What changes for shards where the originals count as a copy. Only a studio knows its folders, so it judges that copy itself.

use std::collections::BTreeSet;

use safelight_proto::id::VolumeId;
use safelight_proto::vocabulary::{Media, Rule};

use super::shares::Mounted;
use crate::node::state::State;
use crate::place::{RollView, Topology, VolumeView, evaluate};

impl State {
    /// Whether `volume` keeps shards only while the other drives of its studio are away or full. A built-in SSD is small, and
    /// mostly has originals itself.
    pub fn is_stopover(&self, volume: &VolumeId) -> bool {
        let manifest = self.manifest();
        let Some((host, _)) = manifest.volume(volume).filter(|(_, info)| info.media == Media::Ssd) else {
            return false;
        };
        manifest.rule(None).originals
            && self.is_studio(&host)
            && manifest.each_volume().any(|(at, other)| {
                at == host
                    && other.media != Media::Ssd
                    && other.site.is_none()
                    && self.takes(&other.volume)
                    && self.volume_counts(&other.volume)
            })
            && !self.needs_built_in_ssds()
    }

    /// Whether the other drives are at several sites, but of too few kinds for the rule, such as two USB drives.
    fn needs_built_in_ssds(&self) -> bool {
        let manifest = self.manifest();
        let others = manifest.each_volume().filter(|(host, info)| {
            let is_built_in = info.media == Media::Ssd && self.is_studio(host);
            !is_built_in && self.takes(&info.volume) && self.volume_counts(&info.volume)
        });
        let (sites, media): (BTreeSet<_>, BTreeSet<_>) =
            others.map(|(host, info)| (manifest.site_of(info, &host), info.media)).unzip();
        sites.len() > 1 && media.len() < usize::from(manifest.rule(None).media)
    }

    /// This node's own.
    pub fn stopovers(&self) -> Topology {
        self.topology_of(|host, info| {
            *host == self.id() && self.is_stopover(&info.volume) && !self.is_leaving(&info.volume)
        })
    }

    /// The rule that shards are laid out for: the whole one where there are drives enough.
    pub fn aim(&self, rule: Rule) -> Rule {
        let staying = || {
            self.manifest()
                .each_volume()
                .filter(|(_, info)| self.takes(&info.volume) && self.volume_counts(&info.volume))
        };
        if rule.originals && staying().count() > usize::from(rule.copies) { rule.whole() } else { rule }
    }

    /// `topology` without the volumes that may be lost together with a folder of this computer. `device` is that folder's
    /// [`VolumeView::domain`], and `found` are the volumes of any computer that were seen on its drive.
    pub fn apart_from(&self, topology: &Topology, device: &str, found: &BTreeSet<VolumeId>) -> Topology {
        const FOLDER: VolumeId = VolumeId([0xff; VolumeId::LEN]);
        let own = topology.volumes().iter().filter(|view| view.node == self.id());
        let own = own.max_by_key(|view| view.host.is_some()).cloned().or_else(|| {
            // This computer has no drive for shards, but its folder may still be on another's.
            let site = self.manifest().stands_at(&self.id())?;
            let other = topology.volumes().first()?.clone();
            Some(VolumeView { node: self.id(), site, also_at: BTreeSet::new(), host: None, ..other })
        });
        let Some(own) = own else { return topology.clone() };
        let folder = Mounted { on: own.node, site: &own.site, device, is_known_share: false };
        let with = topology.with_volume(VolumeView {
            id: FOLDER,
            domain: Some(device.into()),
            same_drive_as: found.clone(),
            maybe_same_drive_as: self.servers(&self.visited_sites()).volumes_below(&folder),
            ..own
        });
        Topology::new(topology.volumes().iter().filter(|view| !with.share_a_drive(FOLDER, view.id)).cloned())
    }

    /// Whether the shards on the drives `apart` from some originals make up the other copies of `rule`.
    pub fn completes_originals(&self, apart: &Topology, rule: &Rule, rolls: &[RollView]) -> bool {
        let standing = evaluate(apart, &Rule { full: false, ..*rule }, rolls);
        standing.readable && standing.copies.met
    }
}
