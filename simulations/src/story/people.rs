//! What people do with a library.

use std::collections::BTreeSet;

use ed25519_dalek::SigningKey;
use safelight_core::event::{Confirmed, Event, InviteState};
use safelight_core::settings::Settings;
use safelight_core::world::book::{Entry, Wish};
use safelight_core::world::dice::Dice;
use safelight_core::world::drive::Drive;
use safelight_core::world::home::Home;
use safelight_core::world::machine::{EPOCH, Machine, Waiting};
use safelight_core::world::{DAY, HOUR};
use safelight_proto::id::{Hash, NodeId, RollId, VolumeId};
use safelight_proto::message::{Comparison, JoinRequest, Proof};
use safelight_proto::record::{
    Admit, Body, Delegate, Founding, Hlc, Leaver, Lost, Record, Retired, Roll, Trash,
};
use safelight_proto::vocabulary::{Media, Role, Site};

use super::Place;
use crate::checkers::simulation::Simulation;

impl Simulation {
    /// A machine with its drives, switched off, with no home yet.
    pub(super) fn set_up(&mut self, place: &Place, settings: Settings, dice: &mut Dice) -> usize {
        let key = SigningKey::from_bytes(&dice.bytes());
        let number = self.machines.len();
        let site = Site::new(&place.site).expect("stories name their sites well");
        let machine = Machine::new(key, format!("{}{number}", place.site), site, place.role);
        let machine = Machine { settings, public: place.public, uplink: place.uplink, ..machine };
        self.add_machine(machine);
        for (media, capacity) in &place.drives {
            self.add_drive(number, *media, *capacity, dice);
        }
        if let Some(tended) = place.bucket {
            self.make_bucket(number, tended);
        }
        number
    }

    /// A new drive in a machine.
    pub(super) fn add_drive(
        &mut self,
        machine: usize,
        media: Media,
        capacity: u64,
        dice: &mut Dice,
    ) -> VolumeId {
        let id = VolumeId(dice.bytes());
        let (host, gib) = (&self.machines[machine], capacity >> 30);
        let place = format!("{} at {}", host.role, host.site.name());
        self.log(|| format!("machine {machine}, a {place}, has volume {}: {media}, {gib} GiB", id.short()));
        let mut drive = Drive::new(id, media, capacity, machine);
        drive.since = EPOCH + self.now;
        if self.household.is_modelled {
            drive.device = id.short();
        }
        self.drives.insert(id, drive);
        self.machines[machine].home.volumes.insert(id);
        self.stir();
        id
    }

    /// The first machine founds the library.
    pub(super) fn found(&mut self, machine: usize) {
        let (library, authority) = (self.library, self.authority.clone());
        let say = |body| Record::sign(library, Hlc::at(EPOCH), body, &authority);
        let (node, site) = (self.machines[machine].id, self.machines[machine].site.clone());
        let records = vec![
            say(Body::Founding(Founding { reading_public: [1; 32] })),
            say(Body::Admit(Admit { node, role: Role::Studio, site })),
            say(Body::Delegate(Delegate { node })),
        ];
        let volumes = std::mem::take(&mut self.machines[machine].home.volumes);
        self.machines[machine].home = Home::new(volumes, records, &mut self.shared_records);
        self.boot_after(machine, 0);
    }

    /// A machine that stands ready joins by a running studio, or another member. Whether somebody could be asked.
    pub(super) fn join(&mut self, newcomer: usize, dice: &mut Dice) -> bool {
        let mut studios = self.studios();
        // A bucket is added at its tender, if that is a studio.
        let tender =
            self.machines[newcomer].tender.filter(|tender| self.machines[*tender].role == Role::Studio);
        studios.retain(|studio| tender.is_none_or(|tender| tender == *studio));
        let Some(inviter) = dice.pick(&studios).copied() else { return false };
        // An invite is of use where one of the two can be dialled: else people open a port.
        self.machines[inviter].public |= tender.is_none() && !self.machines[newcomer].public;
        let (id, name) = (self.machines[newcomer].id, self.machines[newcomer].name.clone());
        let (site, role) = (self.machines[newcomer].site.clone(), self.machines[newcomer].role);
        let wall = self.machines[inviter].clocks(self.now).wall;
        let proof = match role {
            Role::Vault => {
                let secret: [u8; 16] = dice.bytes();
                let state = InviteState::new(Role::Vault, wall + DAY);
                self.tell(inviter, Event::Invite(Hash::of(&secret), state));
                Proof::Invite(secret)
            }
            // Its owner has the phrase.
            Role::Studio => {
                let admit = Body::Admit(Admit { node: id, role, site: site.clone() });
                let record = Record::sign(self.library, Hlc::at(wall), admit, &self.authority);
                Proof::Admit(record.bytes.to_vec())
            }
        };
        let (library, comparison, records) = (self.library, Comparison::Open, Vec::new());
        let request = JoinRequest { library, proof, site, name, comparison, records };
        let Some(running) = self.machines[inviter].running_mut() else { return false };
        let token = running.issue(Waiting::Newcomer(newcomer));
        self.tell(inviter, Event::Join { from: id, request, token });
        if role == Role::Studio {
            let key = Box::new(self.authority.clone());
            self.tell(inviter, Event::SayAs(key, vec![Body::Delegate(Delegate { node: id })]));
        }
        self.stir();
        true
    }

    /// Studios that run, are nobody's prey, and belong to the library.
    pub(crate) fn studios(&self) -> Vec<usize> {
        let fits = |m: &usize| {
            let machine = &self.machines[*m];
            let member = machine.node().is_some_and(|node| !node.is_removed());
            machine.role == Role::Studio && member && !machine.stolen && machine.paused_until <= self.now
        };
        (0..self.machines.len()).filter(fits).collect()
    }

    /// Says of a roll that it is deleted, or not. What people say out of each other's sight, or by a clock that was ever
    /// wrong, may come out either way.
    pub(super) fn wish(&mut self, machine: usize, roll: RollId, all: bool) {
        let Some(node) = self.node(machine) else { return };
        let Some((record, _)) = node.manifest().roll(&roll) else { return };
        let seen = node.manifest().is_trashed(record);
        let skewed = self.machines.iter().any(|machine| machine.skewed);
        let (now, late) = (self.now, !all && !self.comes_back(machine, roll));
        let Some(entry) = self.book.rolls.get_mut(&roll) else { return };
        let known = matches!(entry.wish, Wish::Deleted(_)) == seen && entry.wish != Wish::Unclear;
        entry.wish = match all {
            _ if !known || skewed || late => Wish::Unclear,
            true => Wish::Deleted(now),
            false => Wish::Kept,
        };
        // Nobody has to set right what a thief did to it any more.
        entry.ransomed = false;
        self.say(machine, vec![Body::Trash(Trash::new(roll, all, BTreeSet::new()))]);
        // The power failed while the record was written, so nobody was told that it was done.
        if self.node(machine).is_none() {
            self.book.rolls.entry(roll).and_modify(|entry| entry.wish = Wish::Unclear);
        }
    }

    /// Whether a deleted roll surely comes back when `machine` takes it back now: enough of it lies on machines that hear of
    /// that long before their quarantine is over.
    pub(super) fn comes_back(&self, machine: usize, roll: RollId) -> bool {
        let hears = |at: usize| {
            let left = self.node(at).map(|node| node.time_left(&roll).unwrap_or(u64::MAX));
            self.talks(machine, at) && left.is_some_and(|left| left > HOUR)
        };
        let keeps = |drive: &&Drive| drive.at.is_some_and(hears);
        self.book.is_readable(roll, self.drives.values().filter(keeps))
    }

    /// A person deletes a roll, or takes one back that can be.
    pub(super) fn delete(&mut self, all: bool, dice: &mut Dice) -> bool {
        let studios = self.studios();
        let Some(machine) = dice.pick(&studios).copied() else { return false };
        let Some(node) = self.node(machine) else { return false };
        let fits = |(roll, _): &(&Roll, NodeId)| {
            let known = || node.roll_view(roll).codings.iter().any(|c| c.known_anywhere >= c.k.into());
            node.manifest().is_trashed(roll) != all && (all || known())
        };
        let rolls: Vec<RollId> = node.manifest().rolls().filter(fits).map(|(roll, _)| roll.roll).collect();
        let Some(roll) = dice.pick(&rolls).copied() else { return false };
        let word = if all { "deletes" } else { "takes back" };
        self.log(|| format!("machine {machine} {word} roll {}", roll.short()));
        self.wish(machine, roll, all);
        true
    }

    /// A drive is to be emptied, when the rest has room for it.
    pub(super) fn retire_drive(&mut self, dice: &mut Dice) -> bool {
        let studios = self.studios();
        let Some(machine) = dice.pick(&studios).copied() else { return false };
        let there: Vec<VolumeId> =
            self.drives.values().filter(|d| !d.dead && d.at.is_some()).map(|d| d.id).collect();
        let Some(volume) = dice.pick(&there).copied().filter(|_| there.len() > 3) else { return false };
        self.log(|| format!("volume {} is to be emptied", volume.short()));
        self.say(machine, vec![Body::Retired(Retired { what: Leaver::Volume(volume), retired: true })]);
        true
    }

    /// Drives that died are not waited for: their people say so.
    pub(super) fn retire_dead_drives(&mut self, dice: &mut Dice) -> bool {
        let studios = self.studios();
        let Some(machine) = dice.pick(&studios).copied() else { return false };
        let dead = self.drives.values().filter(|drive| drive.dead);
        let retired =
            |drive: &Drive| Body::Retired(Retired { what: Leaver::Volume(drive.id), retired: true });
        let said = |body: &Body| {
            let node = self.node(machine);
            let Body::Retired(retired) = body else { return true };
            node.is_some_and(|node| node.manifest().is_retired(&retired.what))
        };
        let bodies: Vec<Body> = dead.map(retired).filter(|body| !said(body)).collect();
        self.say(machine, bodies);
        true
    }

    /// Somebody who knows says that a machine will not come back.
    pub(super) fn declare_lost(&mut self, machine: usize, dice: &mut Dice) -> bool {
        let studios = self.studios();
        let Some(studio) = dice.pick(&studios).copied() else { return false };
        let node = self.machines[machine].id;
        if self.machines[machine].running().is_some() {
            return true;
        }
        self.log(|| format!("machine {machine} is declared lost"));
        self.say(studio, vec![Body::Lost(Lost { node, lost: true })]);
        true
    }

    /// A node is removed by a studio, with the phrase.
    pub(super) fn remove(&mut self, machine: usize, dice: &mut Dice) -> bool {
        let mut studios = self.studios();
        studios.retain(|studio| *studio != machine);
        let Some(studio) = dice.pick(&studios).copied() else { return false };
        let node = self.machines[machine].id;
        let authority =
            (self.machines[machine].role == Role::Studio).then(|| Box::new(self.authority.clone()));
        self.log(|| format!("machine {studio} removes machine {machine}"));
        // What a studio had deleted comes back when it is removed. Nobody keeps count of who deleted what.
        if self.machines[machine].role == Role::Studio {
            let deleted = |entry: &&mut Entry| matches!(entry.wish, Wish::Deleted(_));
            self.book.rolls.values_mut().filter(deleted).for_each(|entry| entry.wish = Wish::Unclear);
        }
        self.tell(studio, Event::Remove { node, authority, confirmed: Confirmed::default() });
        self.stir();
        true
    }
}
