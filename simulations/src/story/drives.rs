//! What befalls drives: they die, rot and are unplugged.

use std::collections::BTreeSet;

use safelight_core::world::dice::Dice;
use safelight_core::world::drive::Drive;
use safelight_core::world::{DAY, SECOND};
use safelight_proto::id::{Hash, RollId, VolumeId};
use safelight_proto::vocabulary::Site;

use super::What;
use super::faults::Sequel;
use super::script::Aftermath;
use crate::checkers::simulation::Simulation;

impl Simulation {
    pub(super) fn lose_drive(&mut self, silently: bool, dice: &mut Dice) -> Option<Sequel> {
        let volume = self.some_disk(dice)?;
        self.drive_dies(volume, silently, Aftermath::default(), dice)
    }

    /// A drive dies, and is replaced; one that dies silently may get its successor before anybody knows that it needs one.
    pub(super) fn drive_dies(
        &mut self,
        volume: VolumeId,
        silently: bool,
        after: Aftermath,
        dice: &mut Dice,
    ) -> Option<Sequel> {
        let drive = self.drives.get(&volume)?;
        let at = drive.at.filter(|_| !drive.fails_silently)?;
        if !self.survives(&BTreeSet::from([volume])) {
            return None;
        }
        let how = if silently { "dies silently" } else { "dies" };
        self.log(|| format!("fault: volume {} of machine {at} {how}", volume.short()));
        match silently {
            true => self.kill_drive_silently(volume),
            false => self.kill_drive(volume),
        }
        Some(self.new_drive(volume, after, dice))
    }

    /// Bits of a few shards rot, or are written over: of no roll more than it can bear.
    pub(super) fn rot(&mut self, dice: &mut Dice, most: u64) -> Option<()> {
        let now = self.now;
        let volume = self.some_disk(dice)?;
        let files: Vec<(Hash, RollId)> =
            self.drives.get(&volume)?.files().iter().map(|(hash, file)| (*hash, file.roll)).collect();
        for _ in 0..dice.between(1, most) {
            let (hash, roll) = *dice.pick(&files)?;
            let drive = self.drives.get_mut(&volume)?;
            if !drive.damage(&hash) {
                continue;
            }
            if self.book.is_readable(roll, self.drives.values()) {
                self.book.taken(volume, hash, now);
            } else {
                self.drives.get_mut(&volume)?.mend(&hash);
            }
        }
        Some(())
    }

    /// A drive is unplugged on purpose: its machine has told where it belongs.
    pub(super) fn take_away(&mut self, machine: usize, to: &Site, span: u64) -> Option<Sequel> {
        let here = |drive: &&mut Drive| drive.at == Some(machine) && drive.is_removable();
        let drive = self.drives.values_mut().find(here)?;
        let volume = drive.id;
        drive.site = Some(to.clone());
        self.look_at_volumes(machine);
        self.log(|| format!("volume {} is taken to {}", volume.short(), to.name()));
        self.drives.get_mut(&volume)?.at = None;
        self.unplugged.insert(volume, machine);
        self.stir();
        Some(vec![(span, What::PlugIn(volume))])
    }

    pub(super) fn unplug(&mut self, volume: VolumeId, dice: &mut Dice) -> Option<Sequel> {
        let drive = self.drives.get_mut(&volume)?;
        let at = drive.at.take()?;
        self.log(|| format!("fault: volume {} of machine {at} is unplugged", volume.short()));
        self.unplugged.insert(volume, at);
        self.stir();
        self.last_trouble = self.last_trouble.max(self.now);
        Some(vec![(dice.spread(60 * SECOND, 30 * DAY), What::PlugIn(volume))])
    }
}
