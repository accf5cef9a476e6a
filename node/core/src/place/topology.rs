//! The volumes there are, and which of them fail together.

use std::collections::{BTreeMap, BTreeSet};
use std::iter;

use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::vocabulary::{Media, Role, Site};

use super::media::MediaSet;
use super::same_drive::{group_by_drive, join};

/// One volume as the planner and the evaluator see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VolumeView {
    pub id: VolumeId,
    /// Display name: its node and path.
    pub name: String,
    /// The node it hangs on.
    pub node: NodeId,
    /// The role of that node. A site without a `studio` node may vanish unannounced.
    pub role: Role,
    /// Where it is: its host's site, or its own while it travels.
    pub site: Site,
    /// Other sites where its node has been seen. The volume counts as lost with any of them.
    pub also_at: BTreeSet<Site>,
    /// Its medium.
    pub media: Media,
    /// Bytes that may be newly used; zero for a volume that takes no new shards.
    pub free: u64,
    /// Bytes in use on it that its owner could free; zero for a volume that is to take no new shards.
    pub used: u64,
    /// Identity of what it lies on, where known: `disk A+B` names the drives A and B, any other text one thing. Volumes
    /// of one machine that have a drive in common count as one. `?A` may stand for several drives that cannot be told
    /// apart; it joins all volumes that say it, unless each of them has a name from its owner, too: `=N`. `?` alone may be
    /// any drive of the machine.
    pub domain: Option<String>,
    /// Volumes of other machines that were found on the same drive or share.
    pub same_drive_as: BTreeSet<VolumeId>,
    /// Those that may be: one of the two is on a share, which the other's machine may serve.
    pub maybe_same_drive_as: BTreeSet<VolumeId>,
    /// Identity of its machine, where known. Sites that share a machine count as one.
    pub host: Option<String>,
    /// Take the declarations as they are, whatever `domain` and `host` say.
    pub trust_declared: bool,
}

impl VolumeView {
    /// Every site whose loss takes this volume.
    pub fn sites(&self) -> impl Iterator<Item = &Site> {
        iter::once(&self.site).chain(&self.also_at)
    }
}

/// Volumes or sites that look like several and count as one.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Collision {
    /// These volumes share a drive or filesystem.
    Drive(Vec<VolumeId>),
    /// Nothing tells whether these volumes share a drive.
    Unclear(Vec<VolumeId>),
    /// These sites share a machine.
    Host(Vec<Site>),
}

/// Volumes that fail together: one drive, mostly one volume.
#[derive(Debug, Clone)]
pub(super) struct Unit {
    /// Positions in [`Topology::volumes`], ascending by volume id.
    pub volumes: Vec<usize>,
    /// Position in [`Topology::places`].
    pub place: usize,
    /// The other places that it is lost with.
    pub also_at: BTreeSet<usize>,
    pub media: MediaSet,
}

impl Unit {
    pub fn places(&self) -> impl Iterator<Item = usize> {
        iter::once(self.place).chain(self.also_at.iter().copied())
    }

    pub fn is_lost_with(&self, place: usize) -> bool {
        self.place == place || self.also_at.contains(&place)
    }
}

/// Sites that fail together: mostly one.
#[derive(Debug, Clone)]
pub(super) struct Place {
    pub sites: Vec<Site>,
    /// A studio node is here, so it does not vanish unannounced.
    pub own: bool,
}

/// All known volumes, grouped by what fails together.
#[derive(Debug, Clone, Default)]
pub struct Topology {
    /// By id.
    volumes: Vec<VolumeView>,
    unit_of: Vec<usize>,
    units: Vec<Unit>,
    places: Vec<Place>,
}

impl Topology {
    /// Groups `volumes`. Of two views of one volume the first is kept.
    pub fn new(volumes: impl IntoIterator<Item = VolumeView>) -> Self {
        let mut volumes: Vec<_> = volumes.into_iter().collect();
        volumes.sort_by_key(|volume| volume.id);
        volumes.dedup_by_key(|volume| volume.id);
        Self::group(volumes, true)
    }

    /// Returns a copy in which no site is joined to one that its computers visit. The rule comes to the same in both. But only this
    /// one shows that a roll survives the loss of the smaller site, which matters while it does not survive the larger.
    pub fn with_sites_apart(&self) -> Self {
        Self::group(self.volumes.clone(), false)
    }

    /// Like [`Self::with_sites_apart`], and no share is taken to be on a member's drives or at another site. Those guesses may
    /// lower a verdict, but must not make a shard look redundant, so whoever frees one checks this topology too.
    pub fn with_shares_apart(&self) -> Self {
        let mut volumes = self.volumes.clone();
        for view in &mut volumes {
            view.maybe_same_drive_as.clear();
            if view.role == Role::Studio && view.media == Media::Nas {
                view.also_at.clear();
            }
        }
        Self::group(volumes, false)
    }

    fn group(volumes: Vec<VolumeView>, joins_visitors: bool) -> Self {
        let (places, place_of) = group_sites(&volumes, joins_visitors);
        let (mut units, unit_of) = group_volumes(&volumes, &place_of);
        for (volume, unit) in volumes.iter().zip(&unit_of) {
            let unit = &mut units[*unit];
            let visited = volume.also_at.iter().filter_map(|site| place_of_site(&places, site));
            unit.also_at.extend(visited.filter(|place| *place != unit.place));
        }
        Self { volumes, unit_of, units, places }
    }

    /// Every volume, by id.
    pub fn volumes(&self) -> &[VolumeView] {
        &self.volumes
    }

    pub fn volume(&self, id: VolumeId) -> Option<&VolumeView> {
        self.position(id).map(|at| &self.volumes[at])
    }

    fn position(&self, id: VolumeId) -> Option<usize> {
        self.volumes.binary_search_by_key(&id, |volume| volume.id).ok()
    }

    /// How many things can fail by themselves: volumes, those on one drive counted once.
    pub fn drives(&self) -> usize {
        self.units.len()
    }

    /// Finds volumes that look independent and count as one, for `status` to report.
    pub fn collisions(&self) -> Vec<Collision> {
        let place_of: Vec<usize> = self.unit_of.iter().map(|unit| self.units[*unit].place).collect();
        let proven = group_by_drive(&self.volumes, &place_of, false);
        let drives = self.units.iter().filter(|unit| unit.volumes.len() > 1).map(|unit| {
            let ids = unit.volumes.iter().map(|at| self.volumes[*at].id).collect();
            let one = unit.volumes.iter().all(|at| proven[*at] == proven[unit.volumes[0]]);
            if one { Collision::Drive(ids) } else { Collision::Unclear(ids) }
        });
        let (by_host, _) = group_sites(&self.volumes, false);
        let hosts = by_host.into_iter().filter(|place| place.sites.len() > 1);
        drives.chain(hosts.map(|place| Collision::Host(place.sites))).collect()
    }

    /// Returns a copy with one more volume, for what-if queries.
    pub fn with_volume(&self, volume: VolumeView) -> Self {
        Self::new(self.volumes.iter().cloned().chain([volume]))
    }

    /// Returns a copy with `more` bytes of room on each volume named; unknown ones are ignored.
    pub fn with_room(&self, more: &BTreeMap<VolumeId, u64>) -> Self {
        let mut changed = self.clone();
        for volume in &mut changed.volumes {
            volume.free = volume.free.saturating_add(more.get(&volume.id).copied().unwrap_or(0));
        }
        changed
    }

    /// Subtracts room from each volume named; unknown ones are ignored.
    pub fn less_room(mut self, less: &BTreeMap<VolumeId, u64>) -> Self {
        for (id, bytes) in less {
            self.use_room(*id, *bytes);
        }
        self
    }

    /// Uses so many bytes of room on a volume; an unknown one is ignored.
    pub(crate) fn use_room(&mut self, id: VolumeId, bytes: u64) {
        if let Some(at) = self.position(id) {
            let free = &mut self.volumes[at].free;
            *free = free.saturating_sub(bytes);
        }
    }

    /// Whether two volumes are on one drive: what is moved from one to the other makes no room.
    pub fn share_a_drive(&self, one: VolumeId, other: VolumeId) -> bool {
        self.unit_of(one).is_some_and(|unit| self.unit_of(other) == Some(unit))
    }

    pub(super) fn units(&self) -> &[Unit] {
        &self.units
    }

    pub(super) fn places(&self) -> &[Place] {
        &self.places
    }

    pub(super) fn unit_of(&self, id: VolumeId) -> Option<usize> {
        self.position(id).map(|at| self.unit_of[at])
    }

    pub(super) fn place_of_site(&self, site: &Site) -> Option<usize> {
        place_of_site(&self.places, site)
    }

    /// Whether the loss of any `losses` places takes at most `spare` of the shards, which are given as counts by unit.
    pub(super) fn spares(&self, counts: &[(usize, u8)], losses: u8, spare: u8) -> bool {
        let places: BTreeSet<usize> =
            counts.iter().flat_map(|(unit, _)| self.units[*unit].places()).collect();
        self.spares_of(&Vec::from_iter(places), counts, losses, spare)
    }

    fn spares_of(&self, places: &[usize], counts: &[(usize, u8)], losses: u8, spare: u8) -> bool {
        losses == 0
            || places.iter().enumerate().all(|(at, place)| {
                let (lost, left): (Vec<_>, Vec<_>) =
                    counts.iter().partition(|(unit, _)| self.units[*unit].is_lost_with(*place));
                let spare =
                    lost.iter().try_fold(spare, |spare, (_, count): &(usize, u8)| spare.checked_sub(*count));
                spare.is_some_and(|spare| self.spares_of(&places[at + 1..], &left, losses - 1, spare))
            })
    }

    /// Where new shards of a unit go: its roomiest volume. Volumes of one drive mostly share their room, so
    /// it is not added up.
    pub(super) fn roomiest(&self, unit: usize) -> &VolumeView {
        let mut volumes = self.units[unit].volumes.iter().map(|at| &self.volumes[*at]);
        let first = volumes.next().expect("a unit is made from a volume");
        volumes.fold(first, |best, volume| if volume.free > best.free { volume } else { best })
    }
}

fn place_of_site(places: &[Place], site: &Site) -> Option<usize> {
    places.iter().position(|place| place.sites.contains(site))
}

/// The places, and the place of every volume. Sites join when a machine is at both. `with_visits`, a site also joins another
/// whose loss takes all its volumes, so that the planner sees a lone laptop as a part of the site that it visits.
fn group_sites(volumes: &[VolumeView], with_visits: bool) -> (Vec<Place>, Vec<usize>) {
    let mut sites: Vec<&Site> = volumes.iter().flat_map(VolumeView::sites).collect();
    sites.sort();
    sites.dedup();
    let index_of = |site: &Site| sites.binary_search(&site).expect("collected above");
    let site_of: Vec<usize> = volumes.iter().map(|volume| index_of(&volume.site)).collect();

    let mut group: Vec<usize> = (0..sites.len()).collect();
    let mut site_of_host: BTreeMap<&str, usize> = BTreeMap::new();
    for (volume, site) in volumes.iter().zip(&site_of).filter(|(volume, _)| !volume.trust_declared) {
        let (Some(host), site) = (&volume.host, *site) else { continue };
        let first = *site_of_host.entry(host).or_insert(site);
        join(&mut group, first, site);
    }
    if with_visits && volumes.iter().any(|volume| !volume.also_at.is_empty()) {
        let sites_of: Vec<Vec<usize>> =
            volumes.iter().map(|volume| volume.sites().map(index_of).collect()).collect();
        while let Some((inner, outer)) = find_contained(&sites_of, &group) {
            join(&mut group, inner, outer);
        }
    }

    let mut heads = group.clone();
    heads.sort_unstable();
    heads.dedup();
    let place_of_group = |g: usize| heads.binary_search(&g).expect("every group has a head");
    let mut places = vec![Place { sites: Vec::new(), own: false }; heads.len()];
    for (site, g) in sites.iter().zip(&group) {
        places[place_of_group(*g)].sites.push((*site).clone());
    }
    let place_of: Vec<usize> = site_of.iter().map(|site| place_of_group(group[*site])).collect();
    for (volume, place) in volumes.iter().zip(&place_of) {
        places[*place].own |= volume.role == Role::Studio;
    }
    (places, place_of)
}

/// Finds two groups of sites such that the loss of the second takes every volume that the loss of the first does.
fn find_contained(sites_of: &[Vec<usize>], group: &[usize]) -> Option<(usize, usize)> {
    let mut common: BTreeMap<usize, BTreeSet<usize>> = BTreeMap::new();
    for sites in sites_of {
        let groups: BTreeSet<usize> = sites.iter().map(|site| group[*site]).collect();
        for one in &groups {
            let others = common.entry(*one).or_insert_with(|| groups.clone());
            others.retain(|other| other != one && groups.contains(other));
        }
    }
    common.into_iter().find_map(|(inner, outers)| Some((inner, *outers.first()?)))
}

/// The units, and the unit of every volume.
fn group_volumes(volumes: &[VolumeView], place_of: &[usize]) -> (Vec<Unit>, Vec<usize>) {
    let mut units: Vec<Unit> = Vec::new();
    let mut unit_of: Vec<usize> = Vec::with_capacity(volumes.len());
    for (at, first) in group_by_drive(volumes, place_of, true).into_iter().enumerate() {
        let unit = if first == at { units.len() } else { unit_of[first] };
        if first == at {
            units.push(Unit {
                volumes: Vec::new(),
                place: place_of[at],
                also_at: BTreeSet::new(),
                media: MediaSet::of(volumes[at].media),
            });
        }
        units[unit].volumes.push(at);
        units[unit].media.insert(volumes[at].media);
        unit_of.push(unit);
    }
    (units, unit_of)
}
