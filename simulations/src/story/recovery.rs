//! A fire at a studio, and recoveries from it that are interrupted, repeated and overlapped.
//!
//! Unlike [`Fault::SiteLoss`](super::Fault::SiteLoss), the fire may take the last studio. The new studio gives up the computers that
//! the product's own [`plan`] names.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::recovery::{Choices, Predecessor, Situation, plan};
use safelight_core::world::dice::Dice;
use safelight_core::world::machine::Power;
use safelight_core::world::{HOUR, SECOND, World};
use safelight_proto::id::NodeId;
use safelight_proto::record::{Body, Lost};

use super::faults::Sequel;
use super::script::Deed;
use super::{Act, Story, What};
use crate::checkers::simulation::Simulation;

const MINUTE: u64 = 60 * SECOND;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Recovery {
    /// The place of a studio burns down: of this one, or of a drawn one.
    Fire { studio: Option<usize> },
    /// A new studio joins with the phrase, through a survivor.
    Begin { former: usize },
    /// The owner confirms the plan on the new studio.
    Confirm { studio: usize, former: usize },
}

impl From<Recovery> for What {
    fn from(recovery: Recovery) -> Self {
        Self::Recovery(recovery)
    }
}

/// Every other story has one or two such fires.
pub fn add_recoveries(story: &mut Story) {
    let mut dice = Dice::new(story.seed, "recoveries");
    let fires = if dice.chance(0.5) { dice.between(1, 2) } else { 0 };
    for _ in 0..fires {
        let at = dice.between(story.end / 4, 3 * story.end / 4);
        let what = Recovery::Fire { studio: None }.into();
        story.acts.push(Act { at, what, salt: dice.below(u64::MAX / 2) });
    }
}

impl Simulation {
    pub(super) fn recover(&mut self, step: Recovery, dice: &mut Dice) -> Option<Sequel> {
        match step {
            Recovery::Fire { studio } => self.burn_studio(studio, dice),
            Recovery::Begin { former } => Some(self.begin_recovery(former, dice)),
            Recovery::Confirm { studio, former } => Some(self.confirm_plan(studio, former)),
        }
    }

    fn burn_studio(&mut self, studio: Option<usize>, dice: &mut Dice) -> Option<Sequel> {
        let former = studio.or_else(|| dice.pick(&self.studios()).copied())?;
        self.node(former)?;
        let site = self.machines[former].real_place().clone();
        let burnt = self.machines_at(&site);
        let has_survivor = self.survivors().iter().any(|survivor| !burnt.contains(survivor));
        if !has_survivor || !self.is_survivable(&burnt) {
            return None;
        }
        self.log(|| format!("fault: site {} burns down, with studio {former}", site.name()));
        burnt.iter().for_each(|machine| self.destroy(*machine, true));
        self.last_trouble = self.last_trouble.max(self.now);
        let begin = dice.spread(MINUTE, HOUR);
        let mut sequel = vec![(begin, Recovery::Begin { former }.into())];
        if dice.chance(0.3) {
            // The owner recovers on two computers at once.
            sequel.push((begin + dice.spread(SECOND, HOUR), Recovery::Begin { former }.into()));
        }
        Some(sequel)
    }

    /// The members that a new studio can join through.
    fn survivors(&self) -> Vec<usize> {
        let can_help = |number: &usize| {
            let machine = &self.machines[*number];
            machine.tender.is_none() && !machine.lies && machine.paused_until <= self.now
        };
        self.members_that_run().into_iter().filter(can_help).collect()
    }

    fn begin_recovery(&mut self, former: usize, dice: &mut Dice) -> Sequel {
        let try_later = vec![(HOUR, Recovery::Begin { former }.into())];
        let Some(survivor) = dice.pick(&self.survivors()).copied() else { return try_later };
        let (studio, own) = self.new_studio(former, dice);
        self.log(|| format!("machine {studio} recovers for machine {former}, through machine {survivor}"));
        self.stand_at_the_door(studio, survivor, &own[1], &own);
        if self.machines[studio].home.records().next().is_none() {
            // The survivor lost its power before it answered.
            self.destroy(studio, true);
            return try_later;
        }
        let World { machines, shared_records, .. } = &mut self.world;
        machines[studio].home.take_in(own, shared_records);
        self.boot_after(studio, SECOND);
        self.stir();

        let confirm = Recovery::Confirm { studio, former };
        let mut sequel = vec![(dice.spread(10 * SECOND, 10 * MINUTE), confirm.into())];
        if dice.chance(0.5) {
            let interruption = Deed::Off { machine: studio, span: dice.spread(SECOND, 6 * HOUR) };
            sequel.push((dice.spread(2 * SECOND, HOUR), What::Deed(interruption)));
        }
        if dice.chance(0.5) {
            sequel.push((dice.spread(MINUTE, 12 * HOUR), confirm.into()));
        }
        if dice.chance(0.2) {
            sequel.push((dice.spread(MINUTE, 12 * HOUR), Recovery::Fire { studio: Some(studio) }.into()));
        }
        sequel
    }

    /// Checks that the plan proposes and gives up only computers that are gone, and carries that part of it out.
    fn confirm_plan(&mut self, studio: usize, former: usize) -> Sequel {
        if matches!(self.machines[studio].power, Power::Gone) || self.machines[studio].stolen {
            return Vec::new();
        }
        let Some(node) = self.node(studio).filter(|_| self.machines[studio].paused_until <= self.now) else {
            return vec![(HOUR, Recovery::Confirm { studio, former }.into())];
        };
        let old = &self.machines[former];
        let situation = Situation {
            name: node.name_of(&old.id),
            site: old.site.clone(),
            computers: node.other_computers(),
            folders: Vec::new(),
            free_bytes: BTreeMap::new(),
            shared_disks: BTreeSet::new(),
            download_bytes: 0,
            download_bytes_per_second: 1,
        };
        let is_known =
            situation.computers.iter().any(|one| one.id == old.id && one.is_studio && !one.answers);
        let mut planned = plan(&situation, &Choices::default());
        if !is_known || !matches!(planned.replaces, Predecessor::Known(_)) {
            planned = plan(&situation, &Choices { replaces: Some(old.id), ..Choices::default() });
        }
        let still_exists = |id: &&NodeId| {
            let machine = self.machine_of(id).map(|number| &self.machines[number]);
            machine.is_some_and(|machine| !matches!(machine.power, Power::Gone) && !machine.stolen)
        };
        if let Some(wronged) = planned.gives_up.iter().find(still_exists) {
            self.report(
                "recovery",
                format!("machine {studio} gives up {}, which is only silent", wronged.short()),
            );
        }
        self.log(|| format!("machine {studio} confirms its plan, and gives up {}", planned.gives_up.len()));
        self.say(
            studio,
            planned.gives_up.iter().map(|node| Body::Lost(Lost { node: *node, lost: true })).collect(),
        );
        vec![(MINUTE, What::AdoptBuckets)]
    }
}
