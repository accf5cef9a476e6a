//! Joining, thinning and forgetting remove nothing that is wanted; and "catching up" comes to an end.

use safelight_core::event::Write;
use safelight_core::place::Verdict;
use safelight_core::world::World;
use safelight_core::world::book::Wish;
use safelight_proto::id::RollId;
use safelight_proto::record::{Body, Record};

use super::simulation::Simulation;
use super::{Checkers, meets_rule, tolerance};

/// Looks at what a node wrote down in a tick.
pub(super) fn check(world: &mut World<Checkers>, machine: usize, writes: &[Write]) {
    for write in writes {
        match write {
            Write::Dead(roll, None) => forgotten(world, machine, *roll),
            Write::PutRecord(_, bytes) => {
                if let Ok(Record { body: Body::Packed(turn), .. }) = Record::trusted(bytes) {
                    joined(world, machine, turn.roll);
                }
            }
            _ => {}
        }
    }
}

/// The small rolls are given up only for one that meets the rule.
fn joined(world: &mut World<Checkers>, machine: usize, new: RollId) {
    let body = world.node(machine).and_then(|node| node.manifest().body(&new));
    let Some(joins) = body.map(|body| body.joins.clone()).filter(|joins| !joins.is_empty()) else { return };
    let unknown = world.now.saturating_sub(tolerance(&world.machines[machine].settings));
    if !meets_rule(&world.book, new, &world.drives, &world.machines, unknown) {
        let what =
            format!("machine {machine} gives up small rolls for roll {}, which is not safe", new.short());
        world.observer.report("joining", world.now, what);
    }
    let (now, rolls) = (world.now, world.book.rolls.iter_mut());
    rolls.filter(|(roll, _)| joins.contains(roll)).for_each(|(_, entry)| entry.wish = Wish::Deleted(now));
}

fn forgotten(world: &mut World<Checkers>, machine: usize, roll: RollId) {
    let is_unknown = world.node(machine).is_some_and(|node| {
        node.manifest().roll(&roll).is_none() && node.manifest().tombstones().next().is_some()
    });
    if is_unknown && world.book.is_readable(roll, world.drives.values()) {
        let what = format!("machine {machine} forgets roll {}, which can still be rebuilt", roll.short());
        world.observer.report("forgetting", world.now, what);
    }
}

impl Simulation {
    /// A version is thinned out only `span` after a later one came that is still wanted, or was.
    pub(crate) fn check_thinned(&mut self, roll: RollId, span: u64) {
        let Some(old) = self.book.rolls.get(&roll) else { return };
        let later = self
            .book
            .rolls
            .values()
            .filter(|new| new.shoot == old.shoot && new.acknowledged > old.acknowledged);
        if !later.filter_map(|new| new.acknowledged).any(|since| since + span <= self.now) {
            self.report("thinning", format!("roll {} is thinned out before its time", roll.short()));
        }
    }

    /// When all had time to come to rest, no studio that has company still says "catching up".
    pub(super) fn check_at_rest(&mut self) {
        let stalls = |machine: &usize, roll: &RollId| {
            let node = self.node(*machine).filter(|node| node.belongs() && !node.is_alone())?;
            let found = self.shoot_of(node, roll)?.find(node, &node.visible_drives());
            (found.judgement.verdict == Verdict::CatchingUp).then_some((*machine, *roll))
        };
        let (studios, wanted) = (self.studios(), self.wanted());
        let stalled = studios.iter().find_map(|machine| wanted.iter().find_map(|roll| stalls(machine, roll)));
        if let Some((machine, roll)) = stalled {
            let what = format!(
                "machine {machine} says that roll {} is catching up, and nothing moves; {}",
                roll.short(),
                self.opinions(&roll)
            );
            self.report("stalled", what);
        }
    }
}
