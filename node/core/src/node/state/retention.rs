//! Tracks dead rolls and weakened rules, and engages the brake.

use safelight_proto::id::ShootId;
use safelight_proto::record::{Body, Record};
use safelight_proto::vocabulary::Rule;

use crate::event::Effect;
use crate::node::facts::dirty::Topic;
use crate::node::state::Writer;
use crate::node::state::witness::with_adopted;

/// Rules as they were before a record changed them.
type Rules = Vec<(Option<ShootId>, Rule)>;

impl Writer<'_> {
    pub(super) fn count_time(&mut self) {
        self.state.persisted.count_time(self.state.now.steady, self.state.settings.longest_gap);
    }

    /// Recomputes the dead and the sparse rolls, if deletions have changed. Only a studio packs, so only it tracks sparse ones.
    pub(crate) fn update_deletions(&mut self) {
        if !self.state.dirty.take(Topic::Deletions) {
            return;
        }
        self.count_time();
        let (changed, any_died) = self.state.persisted.set_dead(&self.state.manifest.dead(), self.step);
        self.state.dirty.mark_rolls(changed);
        if any_died {
            self.state.persisted.save_time(self.step);
            self.check_brake();
        }
        let marks = if self.am_studio() { self.manifest.partly_hidden() } else { Default::default() };
        self.state.persisted.set_sparse(marks, self.step);
    }

    /// Engages the brake if too much is to go.
    pub(super) fn check_brake(&mut self) {
        if let Some(mass) = self.reason_to_brake() {
            self.state.persisted.engage_brake(mass, self.step);
            self.step.effects.push(Effect::Alert(mass));
        }
    }

    pub(crate) fn release_brake(&mut self) {
        self.update_deletions();
        self.state.persisted.release_brake(self.step);
    }

    /// The current value of each rule that `record` sets.
    pub(super) fn rules_before(&self, record: &Record) -> Rules {
        let rules = with_adopted(record).iter().filter_map(|word| match &word.body {
            Body::Rule(said) => Some((said.shoot, self.manifest.rule(said.shoot))),
            _ => None,
        });
        rules.collect()
    }

    /// Remembers the rules of `before` that are weaker now. A node without shards has nothing to judge by them.
    pub(super) fn remember_rules(&mut self, before: Rules) {
        if self.ledger().values().all(|shards| shards.is_empty()) {
            return;
        }
        for (shoot, before) in before {
            let asked = |rule: Rule| Rule { spend: None, ..rule };
            let (before, now) = (asked(before), asked(self.manifest.rule(shoot)));
            if before.stricter(now) != now {
                let rule = self.former_rule(shoot).map_or(before, |rule| rule.stricter(before));
                self.state.persisted.set_former_rule(shoot, rule, self.step);
            }
        }
    }
}
