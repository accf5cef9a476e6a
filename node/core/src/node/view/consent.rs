//! Surplus that is dropped only with the consent of this node's owner.
//!
//! Surplus goes by itself where others keep as much as was asked for. But what is asked for is a studio's word, and so is who
//! is lost, where machines stand and where everything is wanted: an owner may silence a red status by it, and a thief may sit
//! there. So surplus is judged by the strictest rule of late; and where the loss of some machine was survived with it and would
//! not be without it, it stays until this node's own owner releases the brake.

use std::collections::BTreeMap;

use safelight_proto::id::{Hash, RollId, ShootId, VolumeId};
use safelight_proto::record::{self, Roll};
use safelight_proto::vocabulary::{Role, Rule, Site};

use crate::manifest::GIVEN_UP;
use crate::node::state::State;
use crate::place::{CodingView, Holding, RollStanding, RollView, Topology, VolumeView, evaluate_roll};
use crate::repair::NOWHERE;

/// A rule that was weakened goes on to judge surplus for so many quarantines: one until it is due, one more for what became
/// surplus meanwhile.
const REMEMBERED_QUARANTINES: u64 = 2;

/// What the surplus here is held against.
pub(crate) struct Guard {
    /// The drives that a roll may still be read from.
    all: Topology,
    /// Those of them that are to keep it.
    staying: Topology,
}

impl State {
    /// The strictest rule that was given up of late.
    pub(crate) fn former_rule(&self, shoot: Option<ShootId>) -> Option<Rule> {
        let (rule, ended) = self.memory().former_rules.get(&shoot)?;
        let remembered = self.settings().quarantine.saturating_mul(REMEMBERED_QUARANTINES);
        (ended.saturating_add(remembered) >= self.memory().running).then_some(*rule)
    }

    /// By what rule the surplus of `roll` here is judged.
    pub(crate) fn rule_of_surplus(&self, roll: &Roll) -> Rule {
        let now = self.rule_of(roll);
        if self.is_agreed(&roll.roll) {
            return now;
        }
        let former = [Some(roll.shoot), None].into_iter().filter_map(|shoot| self.former_rule(shoot));
        former.fold(now, Rule::stricter)
    }

    pub(crate) fn has_surplus(&self, roll: &RollId) -> bool {
        let mut here = self.shards().of_roll(roll);
        here.any(|(volume, shard)| self.memory().surplus.contains_key(&(volume, shard.hash)))
    }

    /// Whether this node's owner has released the brake since `roll` would survive less without its surplus.
    fn is_agreed(&self, roll: &RollId) -> bool {
        let memory = self.memory();
        memory.weakened.get(roll).is_some_and(|since| *since < memory.brake.released)
    }

    /// Whether the surplus of `roll` here may go as far as single machines are concerned: with the `rest` alone the loss of each is
    /// survived that is survived now, or this node's owner has agreed.
    pub(crate) fn spares_places(&self, roll: &Roll, rest: &RollView) -> bool {
        if self.is_agreed(&roll.roll) {
            return true;
        }
        let (guard, rule) = (self.guard(), self.rule_of_surplus(roll));
        let rest = evaluate_roll(&guard.staying, &rule, rest);
        keeps_places(&self.standing_with_all(roll, &guard, &rule), &rest)
    }

    /// On a studio the volumes that count: it has its own people. On a vault each machine is a place of its own, with the drives
    /// that it says to have itself: nothing of it is another studio's word.
    pub(crate) fn guard(&self) -> Guard {
        if self.am_studio() {
            return Guard { all: self.topology(), staying: self.staying() };
        }
        let mut drives: BTreeMap<VolumeId, _> = BTreeMap::new();
        for (host, info) in self.manifest().claimed_volumes().filter(|(_, info)| info.absent != GIVEN_UP) {
            let Some(member) = self.manifest().members().get(&host) else { continue };
            let standing = self.manifest().host_of(&info.volume) == Some(host);
            let rank = (member.role == Role::Vault, standing);
            let view = || self.volume_view(host, info, &Default::default()).and_then(at_its_machine);
            if drives.get(&info.volume).is_none_or(|(known, _)| *known < rank)
                && let Some(view) = view()
            {
                drives.insert(info.volume, (rank, view));
            }
        }
        let stays = |view: &&VolumeView| {
            let hangs_there = self.manifest().host_of(&view.id) == Some(view.node);
            hangs_there && self.takes(&view.id) && !self.manifest().is_lost(&view.node)
        };
        let all: Vec<VolumeView> = drives.into_values().map(|(_, view)| view).collect();
        let staying = Topology::new(all.iter().filter(stays).cloned());
        Guard { all: Topology::new(all), staying }
    }

    fn standing_with_all(&self, roll: &Roll, guard: &Guard, rule: &Rule) -> RollStanding {
        let is_there = |host: &_, held: &record::Holding| {
            guard.all.volume(held.volume).is_some_and(|view| view.node == *host)
        };
        let mut held = self.manifest().held_by_word_of(&roll.roll, is_there);
        let codings = self.manifest().shards_needed(&roll.roll).into_iter().map(|(id, needed)| {
            let held = held.remove(&id).unwrap_or_default().into_iter();
            let holdings = held.flat_map(|(volume, indexes)| {
                indexes.into_iter().map(move |index| Holding { index: index.into(), volume })
            });
            CodingView { k: *needed.start(), holdings: holdings.collect(), known_anywhere: 0 }
        });
        evaluate_roll(&guard.all, rule, &view(roll, codings.collect()))
    }

    pub(crate) fn would_be_weakened(&self, roll: &RollId, guard: &Guard) -> bool {
        let laid_out = self.manifest().laid_out(roll).filter(|_| !self.is_dead(roll));
        let (Some((layout, coding)), Some((body, _))) = (laid_out, self.manifest().roll(roll)) else {
            return false;
        };
        if !self.has_surplus(roll) {
            return false;
        }
        let wanted = (0u16..).zip(&layout.volumes).filter(|(_, volume)| **volume != NOWHERE);
        let holdings: Vec<Holding> =
            wanted.map(|(index, volume)| Holding { index, volume: *volume }).collect();
        let k =
            self.manifest().shards_needed(roll).get(&coding.coding).map_or(coding.k, |needed| *needed.end());
        let rule = self.rule_of_surplus(body);
        let codings = vec![CodingView { k, holdings, known_anywhere: 0 }];
        let rest = evaluate_roll(&guard.staying, &rule, &view(body, codings));
        let all = self.standing_with_all(body, guard, &rule);
        all.met() && !rest.met() || !keeps_places(&all, &rest)
    }

    /// Bytes on `volume` that go only when this node's owner agrees: all that is deleted or not wanted there while the brake holds.
    pub fn bytes_awaiting_consent(&self, volume: &VolumeId) -> u64 {
        if self.braked().is_none() {
            return self.held_back_on(volume);
        }
        let dead = self.shards().on(volume).filter(|shard| self.is_dead(&shard.roll));
        self.surplus_on(volume) + dead.map(|shard| shard.bytes).sum::<u64>()
    }

    /// Bytes on `volume` that are wanted there no longer, and stay until this node's owner agrees.
    pub fn held_back_on(&self, volume: &VolumeId) -> u64 {
        let waits = |roll: &RollId| self.memory().weakened.contains_key(roll) && !self.is_agreed(roll);
        let held = self.shards().on(volume);
        let surplus = held.filter(|shard| self.memory().surplus.contains_key(&(*volume, shard.hash)));
        surplus.filter(|shard| waits(&shard.roll)).map(|shard| shard.bytes).sum()
    }

    /// Bytes of shards on an open volume of this node that nobody wants there any more.
    pub fn surplus_on(&self, volume: &VolumeId) -> u64 {
        let rows = self.memory().surplus.range((*volume, Hash([0; 32]))..=(*volume, Hash([0xff; 32])));
        rows.filter_map(|((volume, hash), _)| self.shards().get(volume, hash)).map(|shard| shard.bytes).sum()
    }
}

fn view(roll: &Roll, codings: Vec<CodingView>) -> RollView {
    RollView { roll: roll.roll, sealed_len: 0, files: 0, needs: Vec::new(), codings }
}

/// The same as if its machine was a place of its own.
fn at_its_machine(view: VolumeView) -> Option<VolumeView> {
    Some(VolumeView { site: Site::new(&view.node.to_string())?, ..view })
}

/// Whether the loss of each single site is survived `after` that was survived `before`. A site where nothing is to be any more
/// can be lost.
pub(super) fn keeps_places(before: &RollStanding, after: &RollStanding) -> bool {
    let survives = |site| after.sites.iter().find(|(other, _)| other == site).is_none_or(|(_, it)| *it);
    let mut survived = before.sites.iter().filter(|(_, it)| *it).map(|(site, _)| site);
    !before.readable || after.readable && survived.all(survives)
}
