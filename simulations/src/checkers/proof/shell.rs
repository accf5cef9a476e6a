//! The shell's part: gathers one computer's evidence, and puts the program's questions to [`safelight_core::safety`].

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_core::safety::{
    self, Action, Assessment, Card, Computer, DriveCheck, Evidence, FolderState, Guest, Health, Intake,
    Location, Originals, Release, Shards, Unstored,
};
use safelight_proto::id::{RollId, ShootId, VolumeId};
use safelight_proto::record::{BacklogCounts, Body, Leaver, NodeInfo};
use safelight_proto::vocabulary::{Role, Rule};

use crate::checkers::household::Folder;
use crate::checkers::simulation::Simulation;
use crate::mutant::Mutant;

const HEALTHY: Health = Health { has_stopped_worker: false, cannot_write: false };

/// Every connected computer confirms its drives: the world reports a missing one within a second.
const CONFIRMED: DriveCheck = DriveCheck { unconfirmed: BTreeSet::new(), unable: BTreeSet::new() };

/// A running computer, as its owner uses it. A planted bug is awake in every answer.
pub struct Shell<'a> {
    simulation: &'a Simulation,
    machine: usize,
    pub node: &'a Node,
}

impl Simulation {
    pub fn shell(&self, machine: usize) -> Option<Shell<'_>> {
        Some(Shell { simulation: self, machine, node: self.node(machine)? })
    }

    /// Whether the folder of `machine` can be opened now.
    pub fn is_folder_present(&self, machine: usize, folder: &Folder) -> bool {
        folder.drive.is_none_or(|volume| self.is_writable(machine, &volume))
    }

    /// Does the shell's background work: looks for the folder, and publishes the backlog in the node record.
    pub fn run_workers(&mut self, machine: usize) {
        if !self.household.is_modelled || self.machines[machine].paused_until > self.now {
            return;
        }
        let wall = self.machines[machine].clocks(self.now).wall;
        let is_present = self.household.folders.get(&machine).map(|it| self.is_folder_present(machine, it));
        if let Some(folder) = self.household.folders.get_mut(&machine).filter(|_| is_present == Some(true)) {
            folder.last_seen_ms = wall;
        }
        let Some(node) = self.node(machine).filter(|node| node.belongs()) else { return };
        let files = self.household.unstored_on(machine);
        let is_retired = node.manifest().is_retired(&Leaver::Node(node.id()));
        let info = NodeInfo {
            name: self.machines[machine].name.clone(),
            may_have_backlog: if is_retired {
                files > 0
            } else {
                self.machines[machine].role == Role::Studio
            },
            backlog: BacklogCounts { files, under_way: 0 },
            ..NodeInfo::default()
        };
        if !node.has_announced(&info) {
            self.tell(machine, Event::Say(vec![Body::from(info)]));
        }
    }
}

impl Shell<'_> {
    /// Assesses the library as if it had only the shoots of `rolls`, in their order. More shoots could only lower the verdict.
    pub fn assess(&self, rolls: &[RollId]) -> Assessment {
        self.with_evidence(rolls, |evidence| safety::assess(self.node, evidence))
    }

    /// Whether the card that `roll` came from may be formatted.
    pub fn may_format(&self, roll: RollId) -> bool {
        let files = BTreeMap::from([(roll, BTreeSet::from([0]))]);
        let has_originals = Some(self.has_originals_apart(roll));
        self.clears(Action::FormatCard(&Card {
            files: &files,
            intake: Intake::WHOLE,
            check: Some(&CONFIRMED),
            has_originals,
        }))
    }

    /// Whether the originals of the shoot of `roll` may be removed from the folder.
    pub fn may_free(&self, roll: RollId) -> bool {
        let ids = BTreeSet::from([self.shoot(roll)]);
        let release =
            Release { ids: &ids, rule: self.rule(roll), check: &CONFIRMED, accepts_fewer_copies: false };
        self.clears(Action::Free(&release))
    }

    pub fn may_erase(&self, volume: VolumeId) -> bool {
        self.with_evidence(&self.rolls_with_originals(), |evidence| {
            safety::clear(self.node, HEALTHY, Action::EraseDrive { volume, evidence }).is_ok()
        })
    }

    pub fn may_wipe(&self, machine: usize) -> bool {
        let computer = self.simulation.machines[machine].id;
        self.with_evidence(&self.rolls_with_originals(), |evidence| {
            let action = Action::WipeComputer { computer, evidence, succession: None };
            safety::clear(self.node, HEALTHY, action).is_ok()
        })
    }

    /// Whether this computer lists the files of `roll`.
    pub fn shows(&self, roll: RollId) -> bool {
        self.node.manifest().roll(&roll).is_some_and(|(body, _)| self.node.manifest().is_shown(body))
    }

    pub fn rule(&self, roll: RollId) -> Rule {
        self.node.manifest().rule(Some(self.shoot(roll)))
    }

    fn clears(&self, action: Action) -> bool {
        Mutant::awake(self.simulation.observer.mutant, || safety::clear(self.node, HEALTHY, action).is_ok())
    }

    fn shoot(&self, roll: RollId) -> ShootId {
        self.simulation.book.rolls[&roll].shoot
    }

    fn folder(&self) -> Option<&Folder> {
        self.simulation.household.folders.get(&self.machine)
    }

    /// An inventory needs the shoots only for their originals.
    fn rolls_with_originals(&self) -> Vec<RollId> {
        let rolls = self.folder().into_iter().flat_map(|folder| folder.originals.keys().copied());
        rolls.filter(|roll| self.shows(*roll) && self.rule(*roll).originals).collect()
    }

    /// Whether the originals of `roll` are present, on a drive that its shards do not depend on.
    fn has_originals_apart(&self, roll: RollId) -> bool {
        self.folder().is_some_and(|folder| {
            let drives = self.node.staying_drives().lately;
            let apart = self.node.apart_from(&drives, &self.location(folder.drive).device, &BTreeSet::new());
            let rolls = self.node.rolls_with_references(&[self.shoot(roll)].into());
            folder.originals.get(&roll) == Some(&true)
                && self.simulation.is_folder_present(self.machine, folder)
                && self.node.completes_originals(&apart, &self.rule(roll), &rolls)
        })
    }

    fn with_evidence<T>(&self, rolls: &[RollId], question: impl FnOnce(&Evidence) -> T) -> T {
        Mutant::awake(self.simulation.observer.mutant, || {
            let drives = self.node.visible_drives();
            let evaluated = Vec::from_iter(rolls.iter().map(|roll| {
                let ids = BTreeSet::from([self.shoot(*roll)]);
                let views = self.node.rolls_with_references(&ids);
                (*roll, ids, Shards::evaluate(self.node, &drives, &self.rule(*roll), None, &views))
            }));
            let shoots = evaluated.iter().map(|(roll, ids, shards)| safety::Shoot {
                ids,
                rule: self.rule(*roll),
                shards,
                originals: Vec::from_iter(self.originals(*roll)),
            });
            question(&Evidence { computer: &self.computer(), drives: &drives, shoots: shoots.collect() })
        })
    }

    fn originals(&self, roll: RollId) -> Option<Originals> {
        let is_there = *self.folder().filter(|_| self.rule(roll).originals)?.originals.get(&roll)?;
        let files = self.simulation.book.rolls[&roll].files;
        let missing = if is_there { 0 } else { files };
        Some(Originals { folder: 0, files, missing, has_damaged: false, has_unreadable: false })
    }

    fn computer(&self) -> Computer {
        let simulation = self.simulation;
        let folders = self.folder().map(|folder| safety::Folder {
            location: self.location(folder.drive),
            state: if simulation.is_folder_present(self.machine, folder) {
                FolderState::Present
            } else {
                FolderState::Unplugged { last_seen_ms: folder.last_seen_ms }
            },
            unchecked_ms: 0,
            has_unstored_work: folder.unstored > 0,
        });
        let guest_drives = simulation.household.guest_drives.iter();
        let guests = guest_drives
            .filter(|volume| simulation.drives[volume].home == self.machine)
            .map(|volume| Guest { location: self.location(Some(*volume)), is_needed: true });
        Computer {
            backlog: Unstored { files: simulation.household.unstored_on(self.machine), under_way: 0 },
            folders: Vec::from_iter(folders),
            guests: guests.collect(),
            ..Computer::with_shards_only(HEALTHY)
        }
    }

    fn location(&self, drive: Option<VolumeId>) -> Location {
        Location {
            found_volumes: BTreeSet::new(),
            device: drive
                .map_or_else(|| "system".into(), |volume| self.simulation.drives[&volume].device.clone()),
            volumes: BTreeSet::from_iter(drive),
            is_system_drive: drive.is_none(),
        }
    }
}
