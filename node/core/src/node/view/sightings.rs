//! Observed places of drives. A silent drive counts where its own computer stands, or where it is meant to be kept. If another
//! computer finds it among its mounts, it also counts as lost with that one, until its own computer has it again. A drive with
//! volumes of two computers counts as lost with either.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::limit;
use safelight_proto::record::VolumeInfo;
use safelight_proto::vocabulary::Site;

use super::shares::Mounted;
use crate::node::state::State;

/// The evidence about places and drives that concerns several volumes. It is computed once for all their views.
#[derive(Debug, Default)]
pub(crate) struct Observations {
    /// See [`State::visited_sites`].
    pub visited: BTreeMap<NodeId, BTreeSet<Site>>,
    /// For each volume, those of other computers on the same drive or share. The record of either is enough.
    pub same_drive: BTreeMap<VolumeId, BTreeSet<VolumeId>>,
    /// The same for a share and the volumes of a member that may be its server.
    pub maybe_same_drive: BTreeMap<VolumeId, BTreeSet<VolumeId>>,
}

impl State {
    /// The computers that have seen this volume of `host` since `host` last had it. Empty while it answers.
    pub fn sighted_on(&self, host: NodeId, info: &VolumeInfo) -> Vec<NodeId> {
        if info.absent == 0 && self.is_near(&host) {
            return Vec::new();
        }
        self.sightings_of(&info.volume).map(|(computer, _)| computer).collect()
    }

    pub(crate) fn observations(&self) -> Observations {
        let manifest = self.manifest();
        let mut same_drive: BTreeMap<VolumeId, BTreeSet<VolumeId>> = BTreeMap::new();
        for (host, info) in manifest.each_volume() {
            // One computer tells its own drives apart by their devices, and may just have a copy of a volume.
            let is_of_other_computer =
                |other: &&VolumeId| manifest.host_of(other).is_some_and(|at| at != host);
            for other in info.same_drive_as.iter().filter(is_of_other_computer) {
                if self.volume_counts(&info.volume) && self.volume_counts(other) {
                    same_drive.entry(info.volume).or_default().insert(*other);
                    same_drive.entry(*other).or_default().insert(info.volume);
                }
            }
        }
        let visited = self.visited_sites();
        let servers = self.servers(&visited);
        let mut maybe_same_drive: BTreeMap<VolumeId, BTreeSet<VolumeId>> = BTreeMap::new();
        for (host, info) in manifest.each_volume().filter(|(_, info)| !info.trust_declared) {
            let site = manifest.site_of(info, &host).filter(|_| self.volume_counts(&info.volume));
            let Some(site) = site else { continue };
            let is_known_share = self.is_share(&host, info);
            for other in servers.volumes_below(&Mounted {
                on: host,
                site: &site,
                device: &info.device,
                is_known_share,
            }) {
                maybe_same_drive.entry(info.volume).or_default().insert(other);
                maybe_same_drive.entry(other).or_default().insert(info.volume);
            }
        }
        Observations { visited, same_drive, maybe_same_drive }
    }

    /// The silent drives that this computer should look for: they count at another place, and can be carried here.
    /// Their declared medium does not matter, because the disk of a NAS can be carried, too.
    pub fn drives_expected_elsewhere(&self) -> BTreeSet<VolumeId> {
        let manifest = self.manifest();
        let here = manifest.stands_at(&self.id());
        let expected = manifest.each_volume().filter(|(host, info)| {
            *host != self.id()
                && info.bucket.is_none()
                && !info.trust_declared
                && !self.answers(&info.volume)
                && manifest.site_of(info, host) != here
                && self.volume_counts(&info.volume)
        });
        expected.map(|(_, info)| info.volume).collect()
    }

    /// The sightings that this computer should publish: those that still hold, and new ones of the `mounted` volumes.
    pub fn current_sightings(&self, mounted: &BTreeSet<VolumeId>) -> BTreeMap<VolumeId, u64> {
        let manifest = self.manifest();
        let mut all = manifest.node(&self.id()).map(|info| info.sightings.clone()).unwrap_or_default();
        all.retain(|volume, at| *at > manifest.last_had(*volume) && !self.answers(volume));
        for volume in mounted.intersection(&self.drives_expected_elsewhere()) {
            // The host's clock may be ahead of this one.
            all.entry(*volume).or_insert(self.now().wall.max(manifest.last_had(*volume) + 1));
        }
        all.into_iter().take(limit::SIGHTINGS).collect()
    }

    /// Whether a new record of `volume` would void a sighting. The computer that made it may be off while the drive is back.
    pub(super) fn has_outdated_sighting(&self, volume: &VolumeId) -> bool {
        self.sightings_of(volume).any(|(_, at)| at < self.now().wall)
    }

    fn sightings_of(&self, volume: &VolumeId) -> impl Iterator<Item = (NodeId, u64)> {
        let manifest = self.manifest();
        let all = manifest
            .members()
            .iter()
            .filter_map(|(id, _)| Some((*id, *manifest.node(id)?.sightings.get(volume)?)));
        all.filter(|(_, at)| *at > manifest.last_had(*volume))
    }
}
