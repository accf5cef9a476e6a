//! What a scenario expects: of a moment, and of the end.

use std::collections::BTreeMap;

use safelight_core::place::{Topology, evaluate};
use safelight_core::world::book::Wish;
use safelight_proto::id::RollId;

use super::proof::Shell;
use super::{meets_rule, view};
use crate::checkers::simulation::Simulation;

/// What must be so at a moment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Check {
    /// All rolls really meet the rule; or none does.
    pub safe: Option<bool>,
    /// All running studios call all rolls safe; or none does any.
    pub said: Option<bool>,
    /// All running studios say that all cards may be formatted; or none says so of any.
    pub format: Option<bool>,
    /// At most so many bytes were sent since the check before.
    pub sent: Option<u64>,
    /// At most so many went up the first machine's line since the start.
    pub uploaded: Option<u64>,
    /// As `safe`, for the rolls that were not imported.
    pub cards: Option<bool>,
}

/// What must be so at the end.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Expect {
    /// At least so many rolls were stored.
    pub rolls: u64,
    /// Every roll meets the rule.
    pub safe: bool,
    /// At most so many rounds until all agreed.
    pub rounds: Option<u64>,
    /// At least so many faults of a kind struck.
    pub faults: BTreeMap<&'static str, u64>,
}

impl Simulation {
    /// Holds a moment against what a scenario expects of it.
    pub fn check(&mut self, check: &Check) {
        let wanted = self.wanted();
        if let Some(all) = check.safe {
            let met = wanted.iter().filter(|roll| self.is_met(**roll)).count();
            self.judge_share("really meet the rule", all, met, wanted.len());
        }
        if let Some(all) = check.said {
            let safe = |shell: &Shell, roll| shell.assess(&[roll]).verdict().is_safe();
            let met = wanted.iter().filter(|roll| self.is_said(**roll, all, safe)).count();
            self.judge_share("are safe by what studios say", all, met, wanted.len());
        }
        if let Some(all) = check.format {
            let may_format = |shell: &Shell, roll| shell.may_format(roll);
            let met = wanted.iter().filter(|roll| self.is_said(**roll, all, may_format)).count();
            self.judge_share("need their cards no more by what studios say", all, met, wanted.len());
        }
        if let Some(all) = check.cards {
            let is_card = |roll: &&RollId| {
                self.node(0)
                    .and_then(|node| node.manifest().body(roll))
                    .is_none_or(|body| body.archive_rank == 0)
            };
            let met = Vec::from_iter(wanted.iter().filter(is_card).map(|roll| self.is_met(*roll)));
            self.judge_share(
                "of cards really meet the rule",
                all,
                met.iter().filter(|met| **met).count(),
                met.len(),
            );
        }
        let uploaded = self.machines[0].sent;
        if let Some(most) = check.uploaded.filter(|most| uploaded > *most) {
            self.report("expect", format!("{uploaded} bytes were uploaded, at most {most} were expected"));
        }
        let sent = std::mem::replace(&mut self.sent, 0);
        if let Some(most) = check.sent.filter(|most| sent > *most) {
            let what = format!("{sent} bytes were sent, at most {most} were expected");
            self.report("expect", what);
        }
    }

    /// Holds the end against what a scenario expects of it. A story that failed already is not judged twice.
    pub fn check_expectations(&mut self, expect: &Expect, rounds: u64, faults: &BTreeMap<&'static str, u64>) {
        if !self.observer.violations.is_empty() {
            return;
        }
        if self.observer.is_misled() {
            let what = "a thief came, and nobody looked what came back after him: say 'recover', 31 days before the end";
            self.report("expect", what.to_owned());
        }
        let stored = self.book.rolls.values().filter(|entry| entry.acknowledged.is_some()).count() as u64;
        if stored < expect.rolls {
            let what = format!("{stored} rolls were stored, {} were expected", expect.rolls);
            self.report("expect", what);
        }
        if let Some(most) = expect.rounds.filter(|most| rounds > *most) {
            let what = format!("it took {rounds} rounds to agree, at most {most} were expected");
            self.report("expect", what);
        }
        for (kind, least) in &expect.faults {
            let struck = faults.get(kind).copied().unwrap_or(0);
            if struck < *least {
                let what = format!("{struck} faults {kind} struck, {least} were expected");
                self.report("expect", what);
            }
        }
        if expect.safe {
            self.check(&Check { safe: Some(true), ..Check::default() });
        }
    }

    fn judge_share(&mut self, what: &str, all: bool, met: usize, of: usize) {
        let (fits, expected) = if all { (met == of, "all") } else { (met == 0, "none") };
        if !fits {
            let what = format!("{met} of {of} rolls {what}; {expected} was expected");
            self.report("expect", what);
        }
    }

    /// Rolls that were acknowledged and are wanted.
    pub(super) fn wanted(&self) -> Vec<RollId> {
        let wanted =
            self.book.rolls.iter().filter(|(_, entry)| {
                entry.acknowledged.is_some() && entry.wish == Wish::Kept && !entry.excused
            });
        wanted.map(|(roll, _)| *roll).collect()
    }

    fn is_met(&self, roll: RollId) -> bool {
        if !self.observer.rule.full {
            return meets_rule(&self.book, roll, &self.drives, &self.machines, u64::MAX);
        }
        // Literal copies are a matter of the whole shoot.
        let of = |roll: &RollId| self.book.rolls.get(roll).map(|entry| entry.shoot);
        let shoot = self.wanted().into_iter().filter(|other| of(other) == of(&roll));
        let views = shoot.filter_map(|roll| self.book.view(roll, self.drives.values(), None, None));
        let topology = Topology::new(self.drives.values().map(|drive| view(drive, &self.machines)));
        evaluate(&topology, &self.observer.rule, &views.collect::<Vec<_>>()).met()
    }

    /// Whether all running studios say so of the shoot that a roll belongs to; or, if not `all` are asked, any.
    fn is_said(&self, id: RollId, all: bool, what: impl Fn(&Shell, RollId) -> bool) -> bool {
        let mut studios = self.studios().into_iter();
        let says = |machine| self.shell(machine).is_some_and(|shell| shell.shows(id) && what(&shell, id));
        if all { studios.all(says) } else { studios.any(says) }
    }
}
