//! The owner retires things, answers questions, and does whatever the program clears.

use std::collections::BTreeSet;

use safelight_core::world::dice::Dice;
use safelight_core::world::{DAY, HOUR};
use safelight_proto::id::VolumeId;
use safelight_proto::record::{Body, Explanation, Leaver, Retired, Seeding};

use super::Life;
use crate::checkers::simulation::Simulation;
use crate::story::What;
use crate::story::faults::Sequel;

/// Nothing is retired from a library with fewer drives, or computers, than this.
const MIN_TO_RETIRE: usize = 4;

impl Simulation {
    pub(super) fn retire_shared_drive(&mut self, dice: &mut Dice) -> Option<Sequel> {
        let is_working = |volume: &VolumeId| self.drives[volume].at.is_some();
        let with_folders = self.household.folders.values().filter_map(|folder| folder.drive);
        let shared = with_folders.chain(self.household.guest_drives.iter().copied());
        let volume = *dice.pick(&Vec::from_iter(shared.filter(is_working)))?;
        if self.drives.keys().filter(|volume| is_working(volume)).count() < MIN_TO_RETIRE {
            return None;
        }
        self.log(|| format!("volume {} is to be emptied", volume.short()));
        self.retire(Leaver::Volume(volume), dice)
    }

    pub(super) fn retire_computer(&mut self, dice: &mut Dice) -> Option<Sequel> {
        let mut computers = self.members_that_run();
        computers.retain(|machine| self.machines[*machine].tender.is_none());
        // The founder stays, so that the library keeps a studio with drives.
        let machine = *dice.pick(computers.get(1..).filter(|_| computers.len() >= MIN_TO_RETIRE)?)?;
        self.log(|| format!("machine {machine} is to be retired"));
        self.retire(Leaver::Node(self.machines[machine].id), dice)
    }

    /// The owner looks again soon, and some days later.
    fn retire(&mut self, what: Leaver, dice: &mut Dice) -> Option<Sequel> {
        let studio = *dice.pick(&self.studios())?;
        self.say(studio, vec![Body::Retired(Retired { what, retired: true })]);
        let delays = [dice.spread(60_000, HOUR), dice.spread(HOUR, 10 * DAY)];
        Some(delays.map(|delay| (delay, What::Life(Life::DoWhatIsCleared))).into())
    }

    pub(super) fn answer_questions(&mut self, dice: &mut Dice) -> Option<()> {
        let studio = *dice.pick(&self.studios())?;
        let node = self.node(studio)?;
        let mut answers = Vec::new();
        for (volume, _) in node.open_replacements() {
            if self.drives[&volume].dead {
                answers.push(Body::Retired(Retired { what: Leaver::Volume(volume), retired: true }));
            } else {
                answers.extend(node.keep_records(&volume));
            }
        }
        let open = node.meetings().into_iter().filter(|meeting| !meeting.is_confirmed);
        for node in BTreeSet::from_iter(open.flat_map(|meeting| [meeting.visitor, meeting.host])) {
            if self.machine_of(&node).is_some_and(|machine| self.machines[machine].place.is_some()) {
                answers.push(Body::Seeding(Seeding {
                    node,
                    at: None,
                    explanation: Some(Explanation::Travels),
                }));
            }
        }
        self.log(|| format!("machine {studio} gives {} answers", answers.len()));
        self.say(studio, answers);
        Some(())
    }

    /// Nothing is destroyed that holds the last sound shards: unread damage elsewhere is not the program's fault. The checker
    /// `proof` judges every clearance, whether it is used or not.
    pub(super) fn do_what_is_cleared(&mut self, dice: &mut Dice) {
        for machine in self.members_that_run() {
            if self.machines[machine].paused_until > self.now || self.machines[machine].lies {
                continue;
            }
            self.free_originals(machine, dice);
            if self.shell(machine).is_some_and(|shell| shell.may_wipe(machine)) {
                self.wipe(machine);
            } else {
                self.erase_retired_drives(machine);
            }
        }
    }

    fn free_originals(&mut self, machine: usize, dice: &mut Dice) -> Option<()> {
        let rolls = Vec::from_iter(self.household.folders.get(&machine)?.originals.keys().copied());
        let roll = *dice.pick(&rolls)?;
        let shell = self.shell(machine)?;
        if shell.shows(roll) && shell.may_free(roll) {
            self.log(|| format!("machine {machine} frees the originals of roll {}", roll.short()));
            self.household.folders.get_mut(&machine)?.originals.remove(&roll);
        }
        Some(())
    }

    fn erase_retired_drives(&mut self, machine: usize) {
        let disks = self.drives.values().filter(|drive| drive.at == Some(machine) && drive.bucket.is_none());
        for volume in Vec::from_iter(disks.map(|drive| drive.id)) {
            let Some(shell) = self.shell(machine) else { return };
            if shell.node.is_leaving(&volume) && shell.may_erase(volume) && self.survives(&[volume].into()) {
                self.log(|| format!("volume {} is erased", volume.short()));
                self.kill_drive(volume);
                self.household.erased.insert(volume);
            }
        }
    }

    fn wipe(&mut self, machine: usize) {
        if self.machines[machine].tender.is_none() && self.spared(&[machine].into()) {
            self.log(|| format!("machine {machine} is wiped"));
            self.destroy(machine, true);
            self.last_trouble = self.last_trouble.max(self.now);
        }
    }
}
