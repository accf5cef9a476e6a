//! Daily life: the ways in which a real studio differs from what its owner has declared, and the actions that she takes on the
//! program's word.

mod draw;
mod owner;

use safelight_core::world::dice::Dice;
use safelight_core::world::machine::Power;
use safelight_core::world::{DAY, HOUR, SECOND};
use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::vocabulary::{Role, Site};

pub use self::draw::add_daily_life;
use super::What;
use super::faults::Sequel;
use crate::checkers::household::Folder;
use crate::checkers::simulation::Simulation;

const MINUTE: u64 = 60 * SECOND;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Life {
    /// Switches on local discovery, folders and backlogs.
    Begin {
        is_forgetful: bool,
    },
    /// A computer is taken to `place`, and keeps its site's name.
    Travel {
        machine: usize,
        place: Site,
    },
    /// Some shards of a drive, or all, cannot be opened for a while.
    DenyReads,
    AllowReads(VolumeId),
    /// A folder has files that cannot be stored for a while.
    LeaveUnstored,
    /// The originals of a shoot disappear from a folder for a while.
    LoseOriginals,
    /// The folder of this machine is whole and stored again.
    TidyFolder(usize),
    /// A drive takes in the shards of another library.
    HostGuest,
    /// The owner retires a drive that also holds a folder or a guest's shards.
    RetireSharedDrive,
    RetireComputer,
    /// The owner truthfully answers the program's questions about meetings and replacements.
    AnswerQuestions,
    /// The owner frees originals, erases drives and wipes computers, as far as the program clears it.
    DoWhatIsCleared,
}

impl Simulation {
    /// Returns the acts that follow, or `None` if this one cannot happen now.
    pub(super) fn live(&mut self, life: &Life, dice: &mut Dice) -> Option<Sequel> {
        match life {
            Life::Begin { is_forgetful } => self.begin_daily_life(*is_forgetful, dice),
            Life::Travel { machine, place } => {
                if !matches!(self.machines[*machine].power, Power::Gone) {
                    self.travel(*machine, place.clone(), dice.spread(10 * MINUTE, 3 * HOUR));
                }
            }
            Life::DenyReads => return self.deny_some_reads(dice),
            Life::AllowReads(volume) => self.allow_reads(*volume),
            Life::LeaveUnstored => {
                return self.upset_folder(dice, "has unstored files", |folder, dice| {
                    folder.unstored += dice.between(1, 500);
                });
            }
            Life::LoseOriginals => {
                return self.upset_folder(dice, "loses originals", |folder, dice| {
                    folder.originals.values_mut().for_each(|is_there| *is_there &= dice.chance(0.5));
                });
            }
            Life::TidyFolder(machine) => self.tidy_folder(*machine),
            Life::HostGuest => {
                let volume = self.some_disk(dice)?;
                self.log(|| format!("volume {} takes in a guest", volume.short()));
                self.household.guest_drives.insert(volume);
            }
            Life::RetireSharedDrive => return self.retire_shared_drive(dice),
            Life::RetireComputer => return self.retire_computer(dice),
            Life::AnswerQuestions => self.answer_questions(dice)?,
            Life::DoWhatIsCleared => self.do_what_is_cleared(dice),
        }
        self.stir();
        Some(Vec::new())
    }

    /// Adds the originals of a new roll to the folder of `machine`, if it has one.
    pub(super) fn keep_originals(&mut self, machine: usize, roll: RollId) {
        let is_present = self.household.folders.get(&machine).map(|it| self.is_folder_present(machine, it));
        if let Some(folder) = self.household.folders.get_mut(&machine).filter(|_| is_present == Some(true)) {
            folder.originals.insert(roll, true);
        }
    }

    /// Notes that `new` replaces the dead drives of `machine` which are silent by now.
    pub(super) fn note_replacement(&mut self, machine: usize, new: VolumeId) {
        let is_gone = matches!(self.machines[machine].power, Power::Gone);
        let is_missed = |volume: &VolumeId| {
            let said = self.node(machine).and_then(|node| node.manifest().volume(volume));
            said.is_some_and(|(_, info)| info.absent != 0 && info.absent < self.drives[&new].since)
        };
        let dead = self.drives.values().filter(|drive| drive.dead && drive.home == machine).map(|it| it.id);
        for old in Vec::from_iter(dead.filter(|volume| is_gone || is_missed(volume))) {
            self.household.replaced.entry(old).or_insert(new);
        }
    }

    /// Ends the troubles of daily life. Computers stay where they are.
    pub(super) fn tidy_household(&mut self) {
        for volume in Vec::from_iter(self.drives.keys().copied()) {
            self.allow_reads(volume);
        }
        for machine in Vec::from_iter(self.household.folders.keys().copied()) {
            self.tidy_folder(machine);
        }
        self.household.is_forgetful = false;
    }

    fn begin_daily_life(&mut self, is_forgetful: bool, dice: &mut Dice) {
        self.household.is_modelled = true;
        self.household.is_forgetful = is_forgetful;
        self.network.has_discovery = true;
        self.drives.values_mut().for_each(|drive| drive.device = drive.id.short());
        for machine in 0..self.machines.len() {
            if self.machines[machine].role == Role::Studio {
                let volumes = Vec::from_iter(self.machines[machine].home.volumes.iter().copied());
                let drive = dice.pick(&volumes).copied().filter(|_| dice.chance(0.6));
                let folder = Folder { drive, originals: Default::default(), unstored: 0, last_seen_ms: 0 };
                self.household.folders.insert(machine, folder);
            }
        }
    }

    /// Like every fault, this spares the last shards of a roll.
    fn deny_some_reads(&mut self, dice: &mut Dice) -> Option<Sequel> {
        let volume = self.some_disk(dice).filter(|volume| self.survives(&[*volume].into()))?;
        let share = if dice.chance(0.5) { 1.0 } else { 0.3 };
        let mut hashes = Vec::from_iter(self.drives[&volume].files().keys().copied());
        hashes.retain(|_| dice.chance(share));
        self.log(|| format!("fault: {} shards on volume {} cannot be read", hashes.len(), volume.short()));
        hashes.into_iter().for_each(|hash| self.deny_reads(volume, hash));
        Some(vec![(dice.spread(HOUR, 40 * DAY), What::Life(Life::AllowReads(volume)))])
    }

    fn upset_folder(
        &mut self,
        dice: &mut Dice,
        what: &str,
        change: impl FnOnce(&mut Folder, &mut Dice),
    ) -> Option<Sequel> {
        let machine = *dice.pick(&self.studios())?;
        change(self.household.folders.get_mut(&machine)?, dice);
        self.log(|| format!("the folder of machine {machine} {what}"));
        self.stir();
        Some(vec![(dice.spread(HOUR, 20 * DAY), What::Life(Life::TidyFolder(machine)))])
    }

    fn tidy_folder(&mut self, machine: usize) {
        if let Some(folder) = self.household.folders.get_mut(&machine) {
            folder.unstored = 0;
            folder.originals.values_mut().for_each(|is_there| *is_there = true);
        }
    }
}
