//! What people do when a thief was at their only studio: a new one, made with the phrase and one vault that still runs.

use std::collections::BTreeSet;

use safelight_core::event::{Confirmed, Event};
use safelight_core::world::World;
use safelight_core::world::dice::Dice;
use safelight_core::world::machine::{EPOCH, Waiting};
use safelight_core::world::{DAY, HOUR, SECOND};
use safelight_proto::id::NodeId;
use safelight_proto::message::{Comparison, JoinRequest, Proof};
use safelight_proto::record::{
    Admit, Body, Delegate, Founding, Hlc, Leaver, Record, Retired, RuleInfo, Seeding, Trash,
};
use safelight_proto::vocabulary::{Media, Role};

use super::faults::Sequel;
use super::script::Deed;
use super::thief::Trick;
use super::{Place, What};
use crate::checkers::simulation::Simulation;

const MINUTE: u64 = 60 * SECOND;
/// Nothing happens for so long before somebody looks what is back.
const QUIET: u64 = 30 * DAY;

impl Simulation {
    /// A new studio comes to the door of a survivor, and lets it in again, should it have been shut out.
    pub(super) fn rescue(&mut self, survivor: usize, dice: &mut Dice) -> Option<Sequel> {
        let thief = self.observer.theft.as_ref()?.machine;
        self.machines[survivor].running()?;
        let (studio, own) = self.new_studio(thief, dice);
        self.log(|| format!("machine {studio} recovers by the phrase and machine {survivor}"));
        let (node, site) = (self.machines[survivor].id, self.machines[survivor].site.clone());
        let again = self.by_phrase(Body::Admit(Admit { node, role: Role::Vault, site }));
        self.stand_at_the_door(studio, survivor, &own[1], &[]);
        let known = [own.as_slice(), std::slice::from_ref(&again)].concat();
        self.stand_at_the_door(studio, survivor, &own[1], &known);
        let World { machines, shared_records, .. } = &mut self.world;
        machines[studio].home.take_in(known, shared_records);
        self.boot_after(studio, 2 * SECOND);
        Some(Self::after_theft(studio))
    }

    /// A studio in the place of `former`, switched off, and the records by which the phrase lets it in.
    pub(super) fn new_studio(&mut self, former: usize, dice: &mut Dice) -> (usize, [Record; 3]) {
        let place = Place {
            site: "new studio".into(),
            role: Role::Studio,
            drives: vec![(Media::Ssd, 4 << 40), (Media::Hdd, 8 << 40)],
            uplink: self.machines[former].uplink,
            public: true,
            bucket: None,
        };
        let settings = self.machines[former].settings;
        let studio = self.set_up(&place, settings, dice);
        let (node, site) = (self.machines[studio].id, self.machines[studio].site.clone());
        let founding = Body::Founding(Founding { reading_public: [1; 32] });
        let admit = Body::Admit(Admit { node, role: Role::Studio, site });
        let own = [founding, admit, Body::Delegate(Delegate { node })].map(|body| self.by_phrase(body));
        (studio, own)
    }

    /// What people do at the new studio.
    pub(super) fn after_theft(studio: usize) -> Sequel {
        // He does not sit still meanwhile.
        let forge = Deed::Forge { tricks: vec![Trick::ShutOut], careful: false, until: 0 };
        let steps = [
            (MINUTE, forge),
            (10 * MINUTE, Deed::LetInAgain { studio }),
            (HOUR, Deed::ShutOutThief { studio }),
            (2 * HOUR, Deed::PutRight { studio }),
            (2 * HOUR + QUIET, Deed::AllBack { studio }),
        ];
        steps.into_iter().map(|(after, deed)| (after, What::Deed(deed))).collect()
    }

    pub(super) fn by_phrase(&self, body: Body) -> Record {
        Record::sign(self.library, Hlc::at(EPOCH + self.now), body, &self.authority)
    }

    pub(super) fn stand_at_the_door(
        &mut self,
        studio: usize,
        survivor: usize,
        admission: &Record,
        known: &[Record],
    ) {
        let (from, name) = (self.machines[studio].id, self.machines[studio].name.clone());
        let request = JoinRequest {
            library: self.library,
            proof: Proof::Admit(admission.bytes.to_vec()),
            site: self.machines[studio].site.clone(),
            name,
            comparison: Comparison::Open,
            records: known.iter().map(|record| record.bytes.to_vec()).collect(),
        };
        let Some(running) = self.machines[survivor].running_mut() else { return };
        let token = running.issue(Waiting::Rescuer(studio));
        self.tell(survivor, Event::Join { from, request, token });
    }

    /// The phrase lets in again whom a studio had shut out.
    pub(super) fn let_in_again(&mut self, studio: usize) {
        let Some(node) = self.node(studio) else { return };
        let members = node.manifest().members();
        let by_studio =
            |node: &&NodeId| members.removed_by(node).is_some_and(|by| !members.is_authority(&by));
        let admit = |node: &NodeId| {
            let site = members.ever(node)?.site.clone();
            Some(Body::Admit(Admit { node: *node, role: Role::Vault, site }))
        };
        let admissions: Vec<Body> = members.removed().filter(by_studio).filter_map(admit).collect();
        self.log(|| format!("{} nodes are let in again", admissions.len()));
        let key = Box::new(self.authority.clone());
        self.tell(studio, Event::SayAs(key, admissions));
        self.stir();
    }

    /// The thief is removed; and with him whom he let in, for nobody knows them. People name the nodes of his
    /// buckets, too: he can make their records say that he never tended them.
    pub(super) fn shut_out_thief(&mut self, studio: usize) -> Option<()> {
        let machine = self.observer.theft.as_ref()?.machine;
        let thief = self.machines[machine].id;
        let buckets = self.tended_by(machine).into_iter().map(|bucket| self.machines[bucket].id);
        let members = self.node(studio)?.manifest().members();
        let unknown = members.iter().map(|(id, _)| *id).filter(|id| self.machine_of(id).is_none());
        let strangers: BTreeSet<NodeId> = unknown.chain(buckets).collect();
        self.log(|| format!("the thief is shut out, and {} strangers", strangers.len()));
        for node in strangers.iter().copied().chain([thief]) {
            let confirmed = Confirmed { strangers: strangers.clone(), deletions: false };
            let authority = Some(Box::new(self.authority.clone()));
            self.tell(studio, Event::Remove { node, authority, confirmed });
        }
        self.stir();
        Some(())
    }

    /// People see in `status` what is asked for, who is leaving and who stands where, and say what is right. Photos that there
    /// never were they delete.
    pub(super) fn put_right(&mut self, studio: usize) -> Option<()> {
        let manifest = self.node(studio)?.manifest();
        let mut bodies = vec![Body::Rule(RuleInfo { shoot: None, rule: self.observer.rule })];
        let members: Vec<NodeId> = manifest.members().iter().map(|(id, _)| *id).collect();
        let leavers = members.iter().copied().map(Leaver::Node);
        let leavers = leavers.chain(manifest.each_volume().map(|(_, info)| Leaver::Volume(info.volume)));
        let retired = leavers.filter(|what| manifest.is_retired(what));
        bodies.extend(retired.map(|what| Body::Retired(Retired { what, retired: false })));
        let moved = members.into_iter().filter(|node| manifest.seeding_at(node).is_some());
        bodies.extend(moved.map(|node| Body::Seeding(Seeding::new(node, None))));
        let invented =
            manifest.rolls().map(|(roll, _)| roll.roll).filter(|id| !self.book.rolls.contains_key(id));
        bodies.extend(invented.map(|roll| Body::Trash(Trash::new(roll, true, BTreeSet::new()))));
        self.say(studio, bodies);
        Some(())
    }
}
