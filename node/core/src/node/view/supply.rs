//! Where a node gets shards at the least cost in line time and fees: from a holder, or by making them from nearer ones.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::Coding;
use safelight_proto::vocabulary::{Role, Site};

use super::sightings::Observations;
use crate::event::Distance;
use crate::manifest::Holdings;
use crate::node::state::State;

/// The library as one node sees it.
pub struct Viewpoint<'a> {
    state: &'a State,
    /// The node itself, or the tender of a bucket's node.
    computer: NodeId,
    is_bucket: bool,
    site: Option<Site>,
    studio_sites: BTreeSet<&'a Site>,
    observed: OnceCell<Observations>,
}

/// The shards that others are made from.
pub(crate) struct Recipe {
    /// The holder of each.
    pub(crate) from: Vec<NodeId>,

    pub(crate) farthest: Distance,
}

impl State {
    pub fn viewpoint(&self, node: NodeId) -> Viewpoint<'_> {
        let computer = self.computer_of(node);
        let (site, studio_sites) = (self.manifest().stands_at(&computer), self.studio_sites());
        Viewpoint {
            state: self,
            computer,
            is_bucket: computer != node,
            site,
            studio_sites,
            observed: OnceCell::new(),
        }
    }

    pub(crate) fn studio_sites(&self) -> BTreeSet<&Site> {
        let members = self.manifest().members().iter().map(|(_, member)| member);
        members.filter(|member| member.role == Role::Studio).map(|member| &member.site).collect()
    }

    /// Whether `volume` can give its shards of `roll` now.
    pub(crate) fn can_give(&self, roll: &RollId, volume: &VolumeId) -> bool {
        self.manifest().volume(volume).is_some_and(|(host, info)| info.absent == 0 && self.is_near(&host))
            && !self.manifest().is_disproved(roll, volume)
    }
}

impl Viewpoint<'_> {
    /// How far away `volume` is, and its node.
    pub fn locate(&self, volume: &VolumeId) -> Option<(Distance, NodeId)> {
        let (host, info) = self.state.manifest().volume(volume)?;
        Some((if info.bucket.is_some() { Distance::Bucket } else { self.distance(&host) }, host))
    }

    /// The sites besides its own that `volume` would be lost with.
    pub fn also_at(&self, volume: &VolumeId) -> BTreeSet<Site> {
        let observed = self.observed.get_or_init(|| self.state.observations());
        let of_visitor = self.state.manifest().volume(volume).filter(|(host, info)| {
            observed.visited.contains_key(host)
                || !self.state.sighted_on(*host, info).is_empty()
                || observed.same_drive.contains_key(volume)
                || info.has_distant_server
        });
        let view = of_visitor.and_then(|(host, info)| self.state.volume_view(host, info, observed));
        view.map(|view| view.also_at).unwrap_or_default()
    }

    /// How far away the drives of a computer are.
    pub(crate) fn distance(&self, computer: &NodeId) -> Distance {
        match self.state.manifest().stands_at(computer) {
            _ if *computer == self.computer => Distance::Here,
            site if site == self.site => Distance::Site,
            Some(site) if self.studio_sites.contains(&site) => Distance::Studio,
            _ => Distance::Vault,
        }
    }

    /// A bucket's node makes one shard at a time.
    pub(crate) fn made_at_once(&self, wanted: usize) -> usize {
        if self.is_bucket { wanted.min(1) } else { wanted }
    }

    /// How to make `wanted` shards, of which `k` rebuild `roll`, in place of fetching them from `holder` away. All that is
    /// read is nearer than that, and no more bytes come from other places.
    pub(crate) fn recipe(
        &self,
        roll: &RollId,
        held: &Holdings,
        (wanted, k): (usize, u8),
        holder: Distance,
        is_usable: impl Fn(&VolumeId) -> bool,
    ) -> Option<Recipe> {
        let from_coding = |coding: &Coding| {
            let mut offers = Vec::new();
            for (volume, indexes) in held.get(&coding.coding)?.iter().filter(|(volume, _)| is_usable(volume))
            {
                let place = self.locate(volume).filter(|(distance, _)| *distance < holder);
                offers.extend(indexes.iter().filter_map(|index| Some((place?, *index))));
            }
            offers.sort_unstable();
            let mut seen = BTreeSet::new();
            offers.retain(|(_, index)| seen.insert(*index));
            let (distances, from): (Vec<Distance>, _) =
                offers.get(..coding.k.into())?.iter().map(|(place, _)| *place).unzip();
            let far = distances.iter().filter(|distance| distance.is_far()).count();
            let recipe = Recipe { from, farthest: *distances.last()? };
            (far * usize::from(k) <= self.made_at_once(wanted) * usize::from(coding.k)).then_some(recipe)
        };
        let codings = holder.is_far().then(|| self.state.manifest().codings(roll))?;
        codings.into_values().filter_map(from_coding).min_by_key(|recipe| recipe.farthest)
    }

    /// The computers within reach that are nearer than `holder` and are to keep a whole copy by `layout`. Once one of them has
    /// it, a node that wants a whole copy too can make its own from that.
    pub(crate) fn feeders(
        &self,
        layout: &[VolumeId],
        (wanted, k): (usize, u8),
        holder: Distance,
    ) -> Vec<NodeId> {
        if !holder.is_far() || self.made_at_once(wanted) < usize::from(k) {
            return Vec::new();
        }
        let mut shards: BTreeMap<NodeId, usize> = BTreeMap::new();
        for (distance, host) in layout.iter().filter_map(|volume| self.locate(volume)) {
            if distance < holder && host != self.computer && self.state.is_near(&host) {
                *shards.entry(host).or_default() += 1;
            }
        }
        shards.into_iter().filter(|(_, count)| *count >= usize::from(k)).map(|(host, _)| host).collect()
    }
}
