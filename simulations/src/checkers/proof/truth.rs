//! Which losses a roll really survives. This counts shard files on drives, and uses neither a topology nor the core's evaluator.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::place::RollView;
use safelight_core::safety::{Reliance, Silent};
use safelight_core::world::drive::Drive;
use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::vocabulary::Site;

use crate::checkers::simulation::Simulation;

/// The drives that a claim may rest on. One that is not reached has the time since which the asker cannot know what left it.
pub(super) type Basis<'a> = Vec<(&'a Drive, Option<u64>)>;

/// The originals of a roll, where they count as a copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Originals {
    Absent,
    OnSystemDrive,
    On(VolumeId),
}

/// The real world, as far as the computer `asker` has had the chance to learn of it.
pub(super) struct Truth<'a> {
    simulation: &'a Simulation,
    asker: usize,
    /// For each real place, the drives that burn with it.
    fires: BTreeSet<(&'a Site, BTreeSet<VolumeId>)>,
}

impl<'a> Truth<'a> {
    pub fn new(simulation: &'a Simulation, asker: usize) -> Self {
        let mut on_machine: BTreeMap<usize, BTreeSet<VolumeId>> = BTreeMap::new();
        let mut carried: BTreeMap<&Site, BTreeSet<VolumeId>> = BTreeMap::new();
        for drive in simulation.drives.values() {
            match drive.site.as_ref().filter(|_| drive.at.is_none()) {
                Some(site) => carried.entry(site).or_default().insert(drive.id),
                None => on_machine.entry(drive.at.unwrap_or(drive.home)).or_default().insert(drive.id),
            };
        }
        let mut fires = BTreeSet::new();
        for (place, machines) in known_together(simulation, asker) {
            let drives = machines.iter().filter_map(|machine| on_machine.get(machine));
            fires.insert((place, drives.chain(carried.get(place)).flatten().copied().collect()));
        }
        fires.extend(carried);
        Self { simulation, asker, fires }
    }

    /// The working drives on computers that the asker is connected to.
    pub fn reached(&self) -> Basis<'a> {
        let simulation = self.simulation;
        let drives = simulation.drives.values().filter(|drive| simulation.is_reached(self.asker, drive));
        drives.map(|drive| (drive, self.lied_since(drive))).collect()
    }

    /// Those, the drives that answered in the last minutes, and the drives that were taken elsewhere on purpose.
    pub fn answered_lately(&self) -> Basis<'a> {
        let drives = self.simulation.drives.values().filter_map(|drive| {
            Some((drive, self.simulation.answered_lately(self.asker, drive)?.or(self.lied_since(drive))))
        });
        drives.collect()
    }

    /// The reached drives, and the silent ones that `reliance` names, unless their deadline has passed or they were replaced.
    pub fn reached_or_named(&self, reliance: &[Reliance]) -> Basis<'a> {
        let simulation = self.simulation;
        let mut basis = self.reached();
        let Some(node) = simulation.node(self.asker) else { return basis };
        let names = |reliance: &Reliance, volume: VolumeId| match reliance.on {
            Silent::Computer(host) => node.manifest().host_of(&volume) == Some(host),
            Silent::Drive(named) => named == volume,
            Silent::Folder(_) => false,
        };
        let wall = simulation.machines[self.asker].clocks(simulation.now).wall;
        for drive in simulation.drives.values().filter(|drive| !simulation.is_reached(self.asker, drive)) {
            let is_named = reliance.iter().any(|one| names(one, drive.id) && one.until_ms >= wall);
            if is_named && !self.is_replaced(drive) {
                basis.push((drive, Some(simulation.last_met(self.asker, drive).unwrap_or(0))));
            }
        }
        basis
    }

    /// The shards of `roll` on `basis`. Damage counts from the first failed read; the checker `verdict` bounds the time until then.
    pub fn shards(&self, roll: RollId, basis: &Basis) -> RollView {
        self.simulation.book.seen(roll, basis.iter().copied(), 0).expect("the book has every roll")
    }

    /// The shards of `roll` that are beyond doubt: sound, reached, and recorded by an honest computer.
    pub fn certain_shards(&self, roll: RollId) -> RollView {
        let simulation = self.simulation;
        let mut view = self.shards(roll, &self.reached());
        for (coding, view) in simulation.book.rolls[&roll].codings.values().zip(&mut view.codings) {
            view.holdings.retain(|held| {
                let drive = &simulation.drives[&held.volume];
                let host = &simulation.machines[drive.home];
                coding.shards.get(usize::from(held.index)).is_some_and(|hash| {
                    let is_sound = drive.file(hash).is_some_and(|file| file.intact);
                    is_sound && !host.lies && host.home.row(&drive.id, hash).is_some()
                })
            });
        }
        view
    }

    /// A real place whose loss takes the roll.
    pub fn fatal_place(&self, shards: &RollView) -> Option<&'a Site> {
        let fatal = self.fires.iter().find(|(_, burnt)| !survives(shards, |volume| burnt.contains(volume)));
        fatal.map(|(place, _)| *place)
    }

    /// The asker's originals of `roll`. An unplugged folder counts if `is_named`, unless its drive was erased.
    pub fn originals(&self, roll: RollId, is_named: bool) -> Originals {
        let household = &self.simulation.household;
        let Some(folder) = household.folders.get(&self.asker) else { return Originals::Absent };
        // A clock that jumped can hide that the folder left together with the erased drive.
        let is_known_gone = folder.drive.is_some_and(|volume| household.erased.contains(&volume))
            && !self.simulation.machines[self.asker].skewed;
        let counts = self.simulation.is_folder_present(self.asker, folder) || is_named && !is_known_gone;
        if counts && folder.originals.get(&roll) == Some(&true) {
            folder.drive.map_or(Originals::OnSystemDrive, Originals::On)
        } else {
            Originals::Absent
        }
    }

    /// Only an audit can expose a liar, so its drives count with whatever it has thrown away.
    fn lied_since(&self, drive: &Drive) -> Option<u64> {
        drive.at.filter(|at| self.simulation.machines[*at].lies).map(|_| self.simulation.now)
    }

    fn is_replaced(&self, drive: &Drive) -> bool {
        let simulation = self.simulation;
        // Nodes compare wall clocks to see which came first, the silence or the new drive.
        let can_know = !simulation.machines[self.asker].skewed && !simulation.machines[drive.home].skewed;
        let new = simulation.household.replaced.get(&drive.id);
        can_know && new.is_some_and(|new| simulation.is_reached(self.asker, &simulation.drives[new]))
    }
}

/// Whether the roll can be rebuilt without the volumes that are lost.
pub(super) fn survives(shards: &RollView, is_lost: impl Fn(&VolumeId) -> bool) -> bool {
    shards.codings.iter().any(|coding| {
        let left = coding.holdings.iter().filter(|held| !is_lost(&held.volume));
        BTreeSet::from_iter(left.map(|held| held.index)).len() >= usize::from(coding.k)
    })
}

/// Whether the photos outlive any two drives, in their shards or as originals.
pub(super) fn has_three_copies(shards: &RollView, originals: Originals) -> bool {
    let holders = shards.codings.iter().flat_map(|coding| &coding.holdings).map(|held| held.volume);
    let holders = BTreeSet::from_iter(holders);
    let survives_with_another = |first: Option<&VolumeId>| {
        holders.iter().all(|second| survives(shards, |lost| Some(lost) == first || lost == second))
    };
    survives(shards, |_| false)
        && match originals {
            Originals::Absent => holders.iter().all(|first| survives_with_another(Some(first))),
            Originals::OnSystemDrive => survives_with_another(None),
            Originals::On(volume) => survives_with_another(Some(&volume)),
        }
}

/// Groups the machines of each real place. Two that have different sites are in one group only if they have met there, and one
/// that saw it is connected to the asker: without that, no evidence distinguishes them from two that stand apart.
fn known_together(simulation: &Simulation, asker: usize) -> Vec<(&Site, BTreeSet<usize>)> {
    let mut by_site: BTreeMap<(&Site, &Site), BTreeSet<usize>> = BTreeMap::new();
    for (number, machine) in simulation.machines.iter().enumerate() {
        by_site.entry((machine.real_place(), &machine.site)).or_default().insert(number);
    }
    let mut groups = Vec::from_iter(by_site.into_iter().map(|((place, _), group)| (place, group)));

    let is_reported = |observer: usize, other: usize| {
        let is_connected = observer == asker || simulation.network.line(asker, observer).is_some();
        is_connected && simulation.book.met.contains(&(observer, other))
    };
    let are_together = |a: usize, b: usize| {
        simulation.machines[a].site == simulation.machines[b].site || is_reported(a, b) || is_reported(b, a)
    };
    for &(observer, other) in simulation.book.met.iter().filter(|(a, b)| is_reported(*a, *b)) {
        let place = simulation.machines[observer].real_place();
        let mut group = BTreeSet::from([observer, other]);
        for (number, machine) in simulation.machines.iter().enumerate() {
            if machine.real_place() == place && group.iter().all(|member| are_together(*member, number)) {
                group.insert(number);
            }
        }
        groups.push((place, group));
    }
    groups
}
