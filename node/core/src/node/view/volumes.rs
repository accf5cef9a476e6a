//! The volumes of all members: which of them count, how much room they have, and which are leaving.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::record::{BucketInfo, Grace, Leaver, Roll, VolumeInfo};
use safelight_proto::vocabulary::{Media, Role, Site};

use super::sightings::Observations;
use crate::manifest::GIVEN_UP;
use crate::node::facts::pool::{Inputs, Pool, VolumeStatus};
use crate::node::state::State;
use crate::place::{Topology, VolumeView, drives_of};

/// Shards on a removable volume that lies somewhere unmounted count so long after they were last verified, milliseconds.
pub const TRUST_PERIOD_MS: u64 = 180 * 24 * 3_600_000;

/// Nothing new is planned for a node that has been out of reach for so long, milliseconds, where others will do. One that is
/// only started again is back before.
pub(super) const SILENT_AFTER_MS: u64 = 15_000;

impl State {
    /// Whether what `volume` holds counts: its host's counts, and it is there or trusted while it is away. One that is to
    /// leave and is away is not waited for: it is as good as gone.
    pub fn volume_counts(&self, volume: &VolumeId) -> bool {
        self.manifest().volume(volume).is_some_and(|(host, info)| self.shards_count(&host, info))
    }

    fn shards_count(&self, host: &NodeId, info: &VolumeInfo) -> bool {
        let grace = self.care_grace();
        self.counts_within(grace, host)
            && self.is_there_or_trusted(grace, host, info)
            && !self.is_being_replaced(&info.volume)
    }

    /// Whether `host` finds the volume, or it is trusted while it is away.
    pub(crate) fn is_there_or_trusted(&self, grace: Grace, host: &NodeId, info: &VolumeInfo) -> bool {
        // Nobody knows where an unplugged carrier is.
        let is_awaited =
            || info.absent != GIVEN_UP && !self.is_leaving(&info.volume) && info.carried_to.is_none();
        // A drive that may not be opened is not merely unplugged: reading it has failed.
        info.absent == 0
            || info.fault.is_none() && is_awaited() && self.now().wall < self.trusted_until(grace, host, info)
    }

    /// Until when the shards of a volume that `host` does not find count, milliseconds since 1970. A time to come is a
    /// broken clock or a lie, and a vault's own word is no proof: its drives count as long as audits of others reach.
    fn trusted_until(&self, grace: Grace, host: &NodeId, info: &VolumeInfo) -> u64 {
        let volume = &info.volume;
        let credible = |at: u64| if self.now().is_credible(at) { at } else { 0 };
        if !self.is_studio(host) {
            let proven = self.manifest().last_proven(volume).map_or(0, |at| credible(at.millis()));
            return proven.saturating_add(self.settings().audit_period.saturating_mul(2));
        }
        if !info.media.is_removable() {
            return credible(info.absent).saturating_add(grace.node);
        }
        let verified = self.manifest().scrubbed(volume).map_or(info.absent, |(at, _)| at.millis());
        credible(verified.max(info.since)).saturating_add(TRUST_PERIOD_MS)
    }

    /// The time at which a silent `volume` stops counting for verdicts if nothing changes, milliseconds since 1970.
    pub fn counts_until(&self, volume: &VolumeId) -> u64 {
        let Some((host, info)) = self.manifest().volume(volume) else { return 0 };
        let grace = self.grace();
        let of_drive = if info.absent == 0 { u64::MAX } else { self.trusted_until(grace, &host, info) };
        let of_host = if self.is_near(&host) { u64::MAX } else { self.expected_until(grace, &host) };
        of_drive.min(of_host)
    }

    /// Whether this node, which has `volume` open, is to say again that it is here: another has said so since, and has not
    /// got it any more, or cannot be asked, or is a vault where this is a studio. Two that both have it let it be.
    /// The node also reports `volume` again after a new volume is added, so that the new one is not mistaken for its replacement.
    pub fn may_claim(&self, volume: &VolumeId) -> bool {
        self.manifest().volume(volume).is_some_and(|(host, info)| {
            if host == self.id() {
                // Versions before 0.9 go by the latest record, even if that only says that its node misses the drive.
                return self.manifest().last_to_report(*volume) != Some(host)
                    || self.has_outdated_sighting(volume)
                    || self.was_reported_before_an_addition(volume);
            }
            let outranks = self.am_studio() && !self.is_studio(&host);
            info.absent != 0 || !self.is_near(&host) || outranks
        })
    }

    /// Whether `volume` is to be emptied, by itself or with its node.
    pub fn is_leaving(&self, volume: &VolumeId) -> bool {
        let with_host = |host| self.manifest().is_retired(&Leaver::Node(host));
        self.manifest().is_retired(&Leaver::Volume(*volume))
            || self.manifest().host_of(volume).is_some_and(with_host)
    }

    /// Whether `volume` is leaving and its node has gone silent. No repair waits for it.
    pub(crate) fn may_be_wiped(&self, volume: &VolumeId) -> bool {
        self.is_leaving(volume)
            && self.manifest().host_of(volume).is_some_and(|host| self.is_silent(&host, volume))
    }

    pub(crate) fn rolls_on(&self, volume: &VolumeId) -> impl Iterator<Item = &Roll> {
        let rolls = self.manifest().rolls().map(|(roll, _)| roll);
        rolls.filter(|roll| {
            self.manifest().holdings(&roll.roll).values().any(|held| held.contains_key(volume))
        })
    }

    /// All about a volume but for its room, which every shard changes and which bears on plans alone.
    pub(crate) fn stand_of(&self, volume: &VolumeId) -> Option<(NodeId, VolumeInfo)> {
        let (host, info) = self.manifest().volume(volume)?;
        let bucket = info.bucket.clone().map(|bucket| BucketInfo {
            locked_until: 0,
            usage: Default::default(),
            ..bucket
        });
        Some((host, VolumeInfo { capacity: 0, free: 0, refuses: 0, waits: 0, bucket, ..info.clone() }))
    }

    /// All volumes whose shards count, with the room that they offer: none where they are leaving or away.
    pub fn topology(&self) -> Topology {
        self.topology_of(|host, info| self.shards_count(host, info))
    }

    /// The volumes that stay: those of [`Self::topology`] but for the leaving ones, and for those that prove nothing.
    pub fn staying(&self) -> Topology {
        self.topology_of(|host, info| self.takes(&info.volume) && self.shards_count(host, info))
    }

    /// The volumes that count and do not stay, with whether each may be wiped already.
    fn leaving(&self) -> BTreeMap<VolumeId, bool> {
        let leaves =
            |(host, info): &(NodeId, &VolumeInfo)| !self.takes(&info.volume) && self.shards_count(host, info);
        self.manifest()
            .each_volume()
            .filter(leaves)
            .map(|(_, info)| (info.volume, self.may_be_wiped(&info.volume)))
            .collect()
    }

    /// Whether anything new is to be put on `volume`.
    pub(crate) fn takes(&self, volume: &VolumeId) -> bool {
        let is_passed = self.carried_to(volume).is_some() || self.is_stopover(volume);
        !self.is_leaving(volume) && !self.is_failing(volume) && !is_passed
    }

    /// The volumes that are `chosen`, by their nodes and what these say of them.
    pub(crate) fn topology_of(&self, chosen: impl Fn(&NodeId, &VolumeInfo) -> bool) -> Topology {
        let mut of_host: BTreeMap<NodeId, usize> = BTreeMap::new();
        for (host, _) in self.manifest().each_volume() {
            *of_host.entry(host).or_default() += 1;
        }
        let chosen = self.manifest().each_volume().filter(|(host, info)| chosen(host, info));
        let observed = self.observations();
        let views = chosen.filter_map(|(host, info)| {
            let view = self.volume_view(host, info, &observed)?;
            let is_one_of_many = of_host.get(&host).is_some_and(|volumes| *volumes > 1);
            let name = is_one_of_many.then(|| [&view.name, "'s ", info.media.word(), " drive"].concat());
            Some(VolumeView { name: name.unwrap_or(view.name), ..view })
        });
        Topology::new(views)
    }

    /// A volume as planner and evaluator see it, where `host` says so of it.
    pub(crate) fn volume_view(
        &self,
        host: NodeId,
        info: &VolumeInfo,
        observed: &Observations,
    ) -> Option<VolumeView> {
        let member = self.manifest().members().get(&host)?;
        let takes = self.takes(&info.volume) && info.absent == 0;
        // Then it does not share its host's fate. Only a studio's word tells that it does travel.
        let travels = info.absent != 0 && info.site.is_some() && member.role == Role::Studio;
        let mut also_at = observed.visited.get(&host).filter(|_| !travels).cloned().unwrap_or_default();
        for studio in self.sighted_on(host, info) {
            also_at.extend(self.manifest().stands_at(&studio));
            also_at.extend(observed.visited.get(&studio).into_iter().flatten().cloned());
        }
        also_at.extend(self.possible_server_sites(&host, info));
        let site = self.manifest().site_of(info, &host)?;
        let same_drive_as = observed.same_drive.get(&info.volume).cloned().unwrap_or_default();
        let maybe_same_drive_as = observed.maybe_same_drive.get(&info.volume).cloned().unwrap_or_default();
        for (other_host, other) in
            same_drive_as.union(&maybe_same_drive_as).filter_map(|other| self.manifest().volume(other))
        {
            also_at.extend(self.manifest().site_of(other, &other_host).filter(|other| *other != site));
        }
        Some(VolumeView {
            id: info.volume,
            name: self.name_of(&host),
            node: host,
            role: member.role,
            site,
            also_at,
            same_drive_as,
            maybe_same_drive_as,
            media: self.medium_of(host, info),
            free: if takes { free_on(info) } else { 0 },
            used: if takes { info.capacity.saturating_sub(free_on(info)) } else { 0 },
            domain: Some(info.device.clone()).filter(|device| !device.is_empty()),
            host: Some(info.host.clone()).filter(|host| !host.is_empty() && !travels),
            trust_declared: info.trust_declared,
        })
    }

    /// A leaving volume takes the medium of one that stays on the same drive, so that retiring a mislabelled folder corrects the label.
    fn medium_of(&self, host: NodeId, info: &VolumeInfo) -> Media {
        if info.trust_declared || !self.is_leaving(&info.volume) {
            return info.media;
        }
        let mut known = drives_of(&info.device);
        known.retain(|drive| !drive.is_empty() && !drive.starts_with('?'));
        let staying = self.manifest().each_volume().find(|(other_host, other)| {
            *other_host == host
                && !self.is_leaving(&other.volume)
                && drives_of(&other.device).iter().any(|drive| known.contains(drive))
        });
        staying.map_or(info.media, |(_, other)| other.media)
    }

    /// Every site that a member or a volume is at.
    pub fn sites(&self) -> BTreeSet<Site> {
        let members = self.manifest().members().iter().map(|(_, member)| member.site.clone());
        let travelling =
            self.manifest().each_volume().filter_map(|(host, info)| self.manifest().site_of(info, &host));
        members.chain(travelling).collect()
    }

    /// The volumes that turn shards away, by their own records.
    pub(crate) fn refusing(&self) -> BTreeMap<VolumeId, u64> {
        let volumes = self.manifest().each_volume().filter(|(_, info)| info.refuses != 0);
        volumes.map(|(_, info)| (info.volume, info.refuses)).collect()
    }

    /// The display name of a drive: "studio's usb drive 3f2a".
    pub fn drive_name(&self, id: &VolumeId) -> String {
        match self.manifest().volume(id) {
            Some((host, info)) if info.bucket.is_some() => format!("the bucket {}", self.name_of(&host)),
            Some((host, info)) => {
                let name = format!("{}'s {} drive", self.name_of(&host), info.media);
                // Records carry no folder or label, so only the id tells two of a kind apart.
                let has_twin = self.manifest().each_volume().any(|(at, other)| {
                    at == host
                        && other.media == info.media
                        && other.volume != *id
                        && !self.drive_has_left(&other.volume)
                });
                if has_twin { format!("{name} {}", id.short()) } else { name }
            }
            None => format!("drive {}", id.short()),
        }
    }

    /// Whether `volume` has failed to prove what it says it holds of some roll for as long as a node is waited for. Who
    /// only lost a shard finds that out by the first question, and says so.
    pub fn is_failing(&self, volume: &VolumeId) -> bool {
        let long_ago = |since: &u64| since.saturating_add(self.care_grace().node) <= self.now().steady;
        self.trouble().failing().get(volume).is_some_and(|rolls| rolls.values().any(long_ago))
    }

    /// Volumes that do not prove what they say they hold, with the number of rolls.
    pub fn failing(&self) -> impl Iterator<Item = (VolumeId, usize)> {
        self.trouble().failing().iter().map(|(volume, rolls)| (*volume, rolls.len()))
    }

    /// The volumes of `topology` that have been out of reach for a while, or take nothing for now.
    pub(crate) fn silent_volumes(&self, topology: &Topology) -> BTreeSet<VolumeId> {
        let silent = topology.volumes().iter().filter(|view| self.is_silent(&view.node, &view.id));
        silent.map(|view| view.id).collect()
    }

    /// Whether `node` has never answered, or has been out of reach for longer than one computer is waited for.
    pub fn is_long_away(&self, node: &NodeId) -> bool {
        !self.is_near(node)
            && (!self.has_answered(node)
                || self.presence().away_for(node, self.now()) >= self.care_grace().node)
    }

    /// Whether the owner of `node` has paused it.
    pub fn is_paused(&self, node: &NodeId) -> bool {
        self.manifest().node(node).is_some_and(|info| info.paused_until > self.now().wall)
    }

    fn is_silent(&self, node: &NodeId, volume: &VolumeId) -> bool {
        // A vault's unplugged drive counts for weeks, and nobody there may notice it.
        let is_unplugged = !self.is_studio(node)
            && self.manifest().volume(volume).is_some_and(|(_, info)| {
                info.absent != 0 && self.now().wall.abs_diff(info.absent) >= SILENT_AFTER_MS
            });
        // A studio's cards wait no more for a paused computer than for one that is off.
        let holds_up = self.is_paused(node)
            && self.computer_of(*node) != self.id()
            && self.settings().within_hours
            && self.am_studio();
        is_unplugged
            || holds_up
            || !self.is_near(node) && self.presence().away_for(node, self.now()) >= SILENT_AFTER_MS
    }

    /// Must cover all that [`Self::new_pool`] reads: the pool is kept for as long as this stays the same.
    pub(crate) fn pool_inputs(&self) -> Inputs {
        let status = |(host, info): (NodeId, &VolumeInfo)| VolumeStatus {
            counts: self.shards_count(&host, info),
            is_failing: self.is_failing(&info.volume),
            is_stopover: self.is_stopover(&info.volume),
            is_near: self.is_near(&host),
            is_silent: self.is_silent(&host, &info.volume),
        };
        Inputs {
            volumes_version: self.manifest().volumes_version(),
            volumes: self.manifest().each_volume().map(status).collect(),
            reserved: self.reserved_bytes().clone(),
            visited: self.visited_sites(),
        }
    }

    /// The current volumes, less the room that is reserved, with empty caches.
    pub(crate) fn new_pool(&self) -> Pool {
        let all = self.staying();
        let near = Topology::new(all.volumes().iter().filter(|view| self.is_near(&view.node)).cloned());
        let (all, near) = (all.less_room(self.reserved_bytes()), near.less_room(self.reserved_bytes()));
        let silent = self.silent_volumes(&all);
        Pool::new(all, near, silent, self.refusing()).with_leaving(self.leaving())
    }
}

/// What may be put on a volume of which this is known: less than what it turned away.
pub(crate) fn free_on(info: &VolumeInfo) -> u64 {
    match info.refuses {
        0 => info.free,
        refuses => info.free.min(refuses - 1),
    }
}

/// Whether a shard of so many bytes is turned away.
pub(crate) fn turns_away(info: &VolumeInfo, bytes: u64) -> bool {
    info.refuses != 0 && info.refuses <= bytes
}
