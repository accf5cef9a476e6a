//! Shards that a volume keeps beyond the layout: a bucket's whole copy, and the cargo of a drive that is carried to another site.
//!
//! No layout names them, so no other node relies on them to stay.

use safelight_proto::id::{CodingId, RollId, VolumeId};

use crate::event::{Shard, Want};
use crate::manifest::holds;
use crate::node::state::State;

/// What a carried drive holds beyond the layouts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Cargo {
    pub bytes: u64,
    /// Of those, what the drives at its destination still lack.
    pub undelivered_bytes: u64,
}

impl State {
    /// The cargo of one of this node's volumes, if it has any.
    pub fn cargo(&self, volume: &VolumeId) -> Option<Cargo> {
        let mut cargo = Cargo::default();
        for &Shard { roll, coding, index, bytes, .. } in self.shards().on(volume) {
            if self.extras(&roll).contains(&Want { roll, coding, index, volume: *volume }) {
                cargo.bytes += bytes;
                let is_awaited = self
                    .consignee(&roll, &coding, index, volume)
                    .is_some_and(|to| self.reservations().awaited_on(&roll).any(|on| *on == to));
                cargo.undelivered_bytes += if is_awaited { bytes } else { 0 };
            }
        }
        (cargo.bytes > 0).then_some(cargo)
    }

    /// The shards of `roll` that this node's volumes are to keep beyond the layout.
    pub(crate) fn extras(&self, roll: &RollId) -> Vec<Want> {
        let mut extras = Vec::new();
        for &volume in self.ledger().keys() {
            let Some((_, info)) = self.manifest().volume(&volume) else { continue };
            let is_whole = info.bucket.as_ref().is_some_and(|bucket| bucket.whole);
            if !is_whole && info.site.is_none() || self.is_leaving(&volume) {
                continue;
            }
            let Some((layout, coding)) = self.manifest().laid_out(roll) else { continue };
            let bound_for = info
                .site
                .as_ref()
                .filter(|site| self.manifest().stands_at(&self.id()).as_ref() != Some(site));
            let is_for_recovery =
                !self.am_studio() && bound_for.is_some_and(|site| self.studio_sites().contains(site));
            let held = self.manifest().holdings(roll).remove(&coding.coding).unwrap_or_default();
            let is_here =
                |index: &u8| self.shards().get(&volume, &coding.shards[usize::from(*index)]).is_some();
            let (laid, mut others): (Vec<u8>, Vec<u8>) = (0u8..)
                .take(coding.shards.len())
                .partition(|index| layout.volumes.get(usize::from(*index)) == Some(&volume));
            if is_whole || is_for_recovery {
                // What is here stays, since an upload is paid for. Next comes the nearest that can be had now.
                let view = self.viewpoint(self.id());
                others.sort_by_cached_key(|index| {
                    let holders =
                        held.iter().filter(|(on, indexes)| indexes.contains(index) && self.answers(on));
                    let nearest = holders.filter_map(|(on, _)| Some(view.locate(on)?.0)).min();
                    (!is_here(index), nearest.is_none(), nearest)
                });
                others.truncate(usize::from(coding.k).saturating_sub(laid.len()));
            } else {
                // Delivered cargo stays until the drive is retired: as surplus it would engage the host's brake.
                others.retain(|index| {
                    self.consignee(roll, &coding.coding, *index, &volume).is_some_and(|to| {
                        is_here(index) || bound_for.is_some() && !holds(Some(&held), &to, *index)
                    })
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

    /// The drive that wants a shard at the site which `carrier` is taken to.
    fn consignee(&self, roll: &RollId, coding: &CodingId, index: u8, carrier: &VolumeId) -> Option<VolumeId> {
        let site = self.manifest().volume(carrier)?.1.site.as_ref()?;
        let layout = self.manifest().layout(roll).filter(|layout| layout.coding == *coding)?;
        let wanted = layout.volumes.get(usize::from(index)).filter(|wanted| *wanted != carrier)?;
        let (host, info) = self.manifest().volume(wanted)?;
        let is_there = self.manifest().stands_at(&host).as_ref() == Some(site);
        (is_there && info.bucket.is_none() && self.volume_counts(wanted)).then_some(*wanted)
    }

    /// Whether a shard is cargo on a drive that is unplugged. It may still lie on the desk, so it counts nowhere.
    pub(crate) fn is_in_transit(
        &self,
        roll: &RollId,
        coding: &CodingId,
        index: u8,
        volume: &VolumeId,
    ) -> bool {
        self.consignee(roll, coding, index, volume).is_some()
            && self.manifest().volume(volume).is_some_and(|(_, info)| info.absent != 0)
    }
}
