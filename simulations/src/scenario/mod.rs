//! Stories that are written down, in TOML. A scenario says as much as it wants to; the seed draws the rest.

mod acts;
mod check;
mod schema;
mod units;

use std::path::Path;

use safelight_core::world::dice::Dice;
use safelight_core::world::{DAY, HOUR, SECOND};
use safelight_proto::vocabulary::Site;

use self::schema::{Ends, NetworkPart, SettingsPart};
use crate::checkers::expect::Expect;
use crate::story::script::{Aftermath, Deed};
use crate::story::{Act, Addition, Fault, Load, Place, Story, What, draw_with};
use crate::textfile::{BadFile, TextFile};

/// A scenario that was read and makes sense.
#[derive(Debug)]
pub struct Scenario {
    pub about: String,
    adds: Vec<Addition>,
    places: Option<Vec<Planned>>,
    span: Option<u64>,
    looks: Option<u64>,
    established: bool,
    ends: Ends,
    settings: SettingsPart,
    network: NetworkPart,
    workload: Option<Workload>,
    faults: Option<Vec<(Fault, Often)>>,
    acts: Vec<(u64, What)>,
    expect: Expect,
}

/// A machine, and how it comes in.
#[derive(Debug, Clone)]
struct Planned {
    name: String,
    place: Place,
    uplink_drawn: bool,
    joins: Option<u64>,
    seeding_at: Option<Site>,
}

#[derive(Debug, Clone)]
struct Workload {
    ingests: u64,
    rolls: (u64, u64),
    load: Load,
    machine: Option<usize>,
    deletes: u64,
    undeletes: u64,
}

/// How often a fault strikes.
#[derive(Debug, Clone, Copy)]
enum Often {
    Count(u64),
    PerYear(f64),
    PerDriveYear(f64),
}

/// Bytes a second that a place can send whose speed is not said.
const UPLINK: (u64, u64) = (1_000_000, 60_000_000);

const YEAR: f64 = 365.25 * DAY as f64;

impl Scenario {
    /// Reads a file.
    pub fn load(path: &Path) -> Result<Self, BadFile> {
        Self::check(&TextFile::read(path)?)
    }

    /// Reads a text as if it stood in a file of this name.
    pub fn parse(path: &Path, text: &str) -> Result<Self, BadFile> {
        Self::check(&TextFile::new(path, text.to_owned()))
    }

    /// The story of a seed in this scenario.
    pub fn story(&self, seed: u64) -> Story {
        let mut dice = Dice::new(seed, "scenario");
        let mut place = |planned: &Planned| {
            let drawn = dice.spread(UPLINK.0, UPLINK.1);
            let uplink = if planned.uplink_drawn { drawn } else { planned.place.uplink };
            Place { uplink, ..planned.place.clone() }
        };
        let places = self.places.as_ref().map(|places| places.iter().map(&mut place).collect());
        let mut story = draw_with(seed, places, self.span);
        let span = story.end - 4 * HOUR;
        self.settings.apply(&mut story);
        self.network.apply(&mut story);
        story.established = self.established;
        story.ends_agreed = self.ends == Ends::Agreed;
        story.expect = self.expect.clone();
        if let Some(workload) = &self.workload {
            story.load = workload.load;
        }
        self.leave_out(&mut story);
        let mut add =
            |dice: &mut Dice, at, what| story.acts.push(Act { at, what, salt: dice.below(u64::MAX / 2) });
        self.add_joins(&mut dice, &mut add);
        self.add_work(span, &mut dice, &mut add);
        self.add_faults(&story.places.clone(), span, &mut dice, &mut add);
        for (at, what) in &self.acts {
            add(&mut dice, *at, what.clone());
        }
        self.adds.iter().for_each(|addition| addition.add_to(&mut story));
        story.acts.sort_by_key(|act| (act.at, act.salt));
        let last = story.acts.last().map_or(0, |act| act.at);
        story.end = match self.ends {
            Ends::Whole => story.end.max(last + HOUR),
            Ends::Agreed => last + 60 * SECOND,
        };
        story
    }

    /// What the scenario says itself is not drawn.
    fn leave_out(&self, story: &mut Story) {
        let joins: Vec<bool> = self
            .places
            .iter()
            .flatten()
            .map(|planned| planned.joins.is_some() || planned.seeding_at.is_some())
            .collect();
        let mut looks = 0;
        let spread = self.looks.map(|looks| 59u64.div_ceil(looks.max(1)));
        story.acts.retain(|act| match &act.what {
            What::Join(machine) => !self.established && !joins.get(*machine).copied().unwrap_or(false),
            What::Fault(_) | What::Backup => self.faults.is_none(),
            What::Look => {
                looks += 1;
                self.looks != Some(0) && spread.is_none_or(|spread| looks % spread == 0)
            }
            _ => self.workload.is_none(),
        });
    }

    fn add_joins(&self, dice: &mut Dice, add: &mut impl FnMut(&mut Dice, u64, What)) {
        if self.established {
            return;
        }
        for (machine, planned) in self.places.iter().flatten().enumerate().skip(1) {
            let at = planned.joins.unwrap_or(machine as u64 * 10 * SECOND);
            match &planned.seeding_at {
                Some(site) => add(dice, at, What::Deed(Deed::JoinSeeding { machine, at: site.clone() })),
                None if planned.joins.is_some() => add(dice, at, What::Join(machine)),
                None => {}
            }
        }
    }

    fn add_work(&self, span: u64, dice: &mut Dice, add: &mut impl FnMut(&mut Dice, u64, What)) {
        let Some(work) = &self.workload else { return };
        for _ in 0..work.ingests {
            let (at, rolls) = (dice.between(60 * SECOND, span), dice.between(work.rolls.0, work.rolls.1));
            add(
                dice,
                at,
                What::Deed(Deed::Ingest { machine: work.machine, rolls, load: work.load, shoot: None }),
            );
        }
        for (count, what) in [(work.deletes, What::Delete), (work.undeletes, What::Undelete)] {
            for _ in 0..count {
                let at = dice.between(HOUR, span);
                add(dice, at, what.clone());
            }
        }
    }

    fn add_faults(
        &self,
        places: &[Place],
        span: u64,
        dice: &mut Dice,
        add: &mut impl FnMut(&mut Dice, u64, What),
    ) {
        for (fault, often) in self.faults.iter().flatten() {
            match often {
                Often::Count(count) => {
                    for _ in 0..*count {
                        let at = dice.between(HOUR, span);
                        add(dice, at, What::Fault(*fault));
                    }
                }
                Often::PerYear(rate) => {
                    for at in moments(*rate, span, dice) {
                        add(dice, at, What::Fault(*fault));
                    }
                }
                Often::PerDriveYear(rate) => {
                    let silently = *fault == Fault::SilentDrive;
                    for (machine, place) in places.iter().enumerate() {
                        for drive in 0..place.drives.len() {
                            for at in moments(*rate, span, dice) {
                                let after = Aftermath::default();
                                add(
                                    dice,
                                    at,
                                    What::Deed(Deed::DriveDies { machine, drive, silently, after }),
                                );
                            }
                        }
                    }
                }
            }
        }
    }
}

/// When something happens that happens so often a year, each time apart from the others.
fn moments(rate: f64, span: u64, dice: &mut Dice) -> Vec<u64> {
    let (mut at, mut found) = (0.0, Vec::new());
    loop {
        at += -(1.0 - dice.unit()).ln() * YEAR / rate;
        if at >= span as f64 {
            return found;
        }
        found.push(at as u64);
    }
}

impl SettingsPart {
    fn apply(&self, story: &mut Story) {
        let settings = &mut story.settings;
        for (said, setting) in [
            (self.grace_node, &mut settings.grace_node),
            (self.grace_site, &mut settings.grace_site),
            (self.quarantine, &mut settings.quarantine),
            (self.scrub_period, &mut settings.scrub_period),
            (self.audit_period, &mut settings.audit_period),
            (self.drill_period, &mut settings.drill_period),
        ] {
            if let Some(span) = said {
                *setting = span.0;
            }
        }
    }
}

impl NetworkPart {
    fn apply(&self, story: &mut Story) {
        story.sparse = self.sparse;
        story.loss = self.loss.map_or(story.loss, |chance| chance.0);
        story.doubling = self.doubling.map_or(story.doubling, |chance| chance.0);
        story.delay = self.delay.as_ref().map_or(story.delay, |delay| delay.get_ref().0);
    }
}

#[cfg(test)]
mod tests;
