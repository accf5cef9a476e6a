//! Erasing retired drives and wiping retired computers must destroy nothing that is needed.

use std::collections::BTreeSet;

use safelight_core::world::machine::Power;
use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::record::Leaver;
use safelight_proto::vocabulary::Site;

use super::truth::{Originals, survives};
use super::{Claim, Examiner};

impl Examiner<'_> {
    pub(super) fn false_retirements(&self, rolls: &[RollId]) -> Vec<(Claim, String)> {
        let simulation = self.simulation;
        let mut found = Vec::new();

        // People erase all drives that are listed as retired, so these must not stand in for each other.
        let living = simulation.drives.values().filter(|drive| !drive.dead).map(|drive| drive.id);
        let mut drives = BTreeSet::from_iter(living.filter(|volume| self.shell.node.is_leaving(volume)));
        if self.destroyed_with(&drives, false, rolls).is_some() {
            drives.retain(|volume| self.shell.may_erase(*volume));
            if let Some(harm) = self.destroyed_with(&drives, false, rolls) {
                let names = Vec::from_iter(drives.iter().map(VolumeId::short));
                found.push((Claim::MayErase, format!("{names:?} may be erased, but then {harm}")));
            }
        }

        for (number, machine) in simulation.machines.iter().enumerate() {
            if self.shell.node.manifest().is_retired(&Leaver::Node(machine.id))
                && !matches!(machine.power, Power::Gone)
                && let Some(harm) = self.destroyed_with_computer(number, rolls)
                && self.shell.may_wipe(number)
            {
                found.push((
                    Claim::MayWipe(number),
                    format!("machine {number} may be wiped, but then {harm}"),
                ));
            }
        }
        found
    }

    /// The buckets that a computer hosts are out of reach once their keys are wiped.
    fn destroyed_with_computer(&self, machine: usize, rolls: &[RollId]) -> Option<String> {
        let simulation = self.simulation;
        if self.hears_from(machine) && simulation.household.unstored_on(machine) > 0 {
            return Some("its unstored files are lost".into());
        }
        let is_wiped = |at: usize| at == machine || simulation.machines[at].tender == Some(machine);
        let drives = simulation.drives.values().filter(|drive| drive.at.is_some_and(is_wiped));
        self.destroyed_with(&drives.map(|drive| drive.id).collect(), machine == self.machine, rolls)
    }

    /// Describes something needed that goes with `erased`. Only a drive's own computer can know of its folders and guests.
    fn destroyed_with(
        &self,
        erased: &BTreeSet<VolumeId>,
        with_system_drive: bool,
        rolls: &[RollId],
    ) -> Option<String> {
        if erased.is_empty() && !with_system_drive {
            return None;
        }
        let household = &self.simulation.household;
        let folder = household.folders.get(&self.machine);
        if folder.is_some_and(|it| it.unstored > 0 && it.drive.is_some_and(|drive| erased.contains(&drive))) {
            return Some("unstored files are lost".into());
        }
        let mut guest_drives = household.guest_drives.intersection(erased);
        if guest_drives.any(|volume| self.simulation.drives[volume].home == self.machine) {
            return Some("a guest's shards are lost".into());
        }

        let mut left = self.truth.answered_lately();
        left.retain(|(drive, _)| !erased.contains(&drive.id));
        rolls.iter().find_map(|roll| {
            let before = self.truth.certain_shards(*roll);
            let after = self.truth.shards(*roll, &left);
            if survives(&before, |_| false) && !survives(&after, |_| false) {
                return Some(format!("roll {} cannot be rebuilt", roll.short()));
            }
            let originals = self.counted_originals(*roll);
            let originals_after = originals.map(|originals| match originals {
                Originals::On(drive) if erased.contains(&drive) => Originals::Absent,
                Originals::OnSystemDrive if with_system_drive => Originals::Absent,
                kept => kept,
            });
            let harm = self.harm(*roll, &after, originals_after)?;
            let was_safe = self.harm(*roll, &before, originals).is_none()
                && harm
                    .place
                    .is_none_or(|place| survives(&before, |volume| self.is_believed_at(volume, place)))
                && self.shell.assess(&[*roll]).shoots()[0].verdict().is_safe();
            was_safe.then(|| harm.to_string())
        })
    }

    /// Whether the drive's computer has `place` as its site, and has met no member elsewhere. If it is away on a trip, its
    /// drives would survive that place by luck, which no node can know or is meant to preserve.
    fn is_believed_at(&self, volume: &VolumeId, place: &Site) -> bool {
        let simulation = self.simulation;
        simulation.drives[volume].at.is_some_and(|at| {
            let machine = &simulation.machines[at];
            let was_seen =
                simulation.book.met.iter().any(|(observer, other)| [*observer, *other].contains(&at));
            machine.site == *place && (machine.real_place() == place || !was_seen)
        })
    }

    /// An unplugged folder counts, because the assessment names it once it is needed.
    fn counted_originals(&self, roll: RollId) -> Option<Originals> {
        self.keeps_originals(roll).then(|| self.truth.originals(roll, true))
    }
}
