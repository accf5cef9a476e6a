//! Shards that a volume keeps beyond the layout: a bucket's whole copy, and the cargo of a drive that is carried to another site.
//!
//! No layout names them, so no other node relies on them to stay. A carrier counts where its node is, while it is plugged in.

use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::vocabulary::Site;

use crate::event::Want;
use crate::manifest::holds;
use crate::node::state::State;

impl State {
    /// The site that `volume` carries shards to, if it is a carrier.
    pub fn carried_to(&self, volume: &VolumeId) -> Option<&Site> {
        self.manifest().volume(volume)?.1.carried_to.as_ref()
    }

    /// Whether `volume` is a carrier here, and is being filled for a recovery at a studio's site.
    pub fn carries_everything(&self, volume: &VolumeId) -> bool {
        !self.am_studio() && self.bound_for(volume).is_some_and(|site| self.studio_sites().contains(site))
    }

    /// Where a carrier of this node has yet to go. A studio that has met nobody at that site has been recovered from it.
    pub fn bound_for(&self, volume: &VolumeId) -> Option<&Site> {
        let site = self.carried_to(volume)?;
        let is_there = |node| self.manifest().stands_at(node).as_ref() == Some(site);
        let is_met =
            || self.manifest().members().iter().any(|(node, _)| is_there(node) && self.has_answered(node));
        let has_arrived = self.manifest().stands_at(&self.id()).as_ref() == Some(site);
        (!has_arrived && (!self.am_studio() || is_met())).then_some(site)
    }

    /// The shards of `roll` that this node's volumes are to keep beyond the layout.
    pub(crate) fn extras(&self, roll: &RollId) -> Vec<Want> {
        let mut extras = Vec::new();
        for &volume in self.ledger().keys() {
            let is_whole =
                self.bucket(&volume).is_some_and(|bucket| bucket.whole) || self.carries_everything(&volume);
            let bound_for = self.bound_for(&volume);
            if !is_whole && bound_for.is_none() || self.is_leaving(&volume) {
                continue;
            }
            let Some((layout, coding)) = self.manifest().laid_out(roll) else { continue };
            let held = self.manifest().holdings(roll).remove(&coding.coding).unwrap_or_default();
            let place = |index: &u8| layout.volumes.get(usize::from(*index));
            let (laid, mut others): (Vec<u8>, Vec<u8>) =
                (0u8..).take(coding.shards.len()).partition(|index| place(index) == Some(&volume));
            if is_whole {
                // What is here stays, since an upload is paid for. Next comes the nearest that can be had now.
                let view = self.viewpoint(self.id());
                others.sort_by_cached_key(|index| {
                    let is_here = self.shards().get(&volume, &coding.shards[usize::from(*index)]).is_some();
                    let holders =
                        held.iter().filter(|(on, indexes)| indexes.contains(index) && self.answers(on));
                    let nearest = holders.filter_map(|(on, _)| Some(view.locate(on)?.0)).min();
                    (!is_here, nearest.is_none(), nearest)
                });
                others.truncate(usize::from(coding.k).saturating_sub(laid.len()));
            } else {
                let is_there = |to: &VolumeId| {
                    self.manifest()
                        .host_of(to)
                        .is_some_and(|host| self.manifest().stands_at(&host).as_ref() == bound_for)
                };
                others.retain(|index| {
                    place(index).is_some_and(|to| is_there(to) && !holds(Some(&held), to, *index))
                });
            }
            extras.extend(others.into_iter().map(|index| Want {
                roll: *roll,
                coding: coding.coding,
                index,
                volume,
            }));
        }
        extras
    }
}
