//! Drives that are plugged in but cannot be used in full, usually for lack of permission.

use safelight_proto::id::VolumeId;
use safelight_proto::record::VolumeFault;

use crate::node::state::State;
use crate::place::{Remedy, RollView};

impl State {
    /// The drives with a fault that their owner has to fix, as their nodes report it.
    pub fn faulty_drives(&self) -> impl Iterator<Item = (VolumeId, VolumeFault)> {
        self.manifest().each_volume().filter_map(|(host, info)| {
            let fault = info.fault?;
            (self.counts(&host) && !self.drive_has_left(&info.volume)).then_some((info.volume, fault))
        })
    }

    /// The fault to fix first for `rolls` that are not safe: it may be why they seem to lack a drive or room.
    pub(crate) fn fault_to_fix(&self, rolls: &[RollView]) -> Option<Remedy> {
        let is_laid_out_on = |volume: &VolumeId| {
            let mut layouts = rolls.iter().filter_map(|roll| self.manifest().layout(&roll.roll));
            layouts.any(|layout| layout.volumes.contains(volume))
        };
        let (volume, fault) = self.faulty_drives().find(|(volume, fault)| {
            // Such a drive offers no room, so newer layouts leave it out.
            let takes_nothing = matches!(fault, VolumeFault::AccessDenied | VolumeFault::WriteDenied);
            is_laid_out_on(volume) || takes_nothing && !self.is_leaving(volume)
        })?;
        Some(Remedy::Fix { drive: self.drive_name(&volume), fault })
    }
}
