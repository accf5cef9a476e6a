//! People wipe what is called retired.

use safelight_proto::record::{Leaver, Retired};

use super::repair::{lose, newcomer, switch_off};
use super::verdict::verdict;
use super::*;
use crate::place::Verdict;

const LEAVERS: [fn() -> Leaver; 2] = [|| Leaver::Node(id(2)), || Leaver::Volume(volume(3))];

/// Node 4 has taken over from node 2, which still has its shard on volume 3.
pub(super) fn replaced(what: Leaver) -> World {
    let mut world = three_sites();
    ingested(&mut world, 1, 84, 1);
    newcomer(&mut world, 4, 5, Media::Nas, "office");
    world.pass(10_000);
    world.tell(1, Event::Say(vec![Body::Retired(Retired { what, retired: true })]));
    world.pass(20_000);
    assert!(!world.node(1).is_missed(&volume(3)));
    world
}

#[test]
fn a_drive_is_not_retired_while_its_successor_fails_an_audit_of_another_roll() {
    let mut world = replaced(Leaver::Node(id(2)));
    let later = ingested(&mut world, 1, 85, 1);
    world.pass(20_000);
    assert!(!world.node(1).is_missed(&volume(3)));
    let holding = world.node(1).manifest().claim(&later, &volume(5)).expect("the successor has a shard");
    let failed = record::Audit { roll: later, volume: volume(5), holding, passed: false };
    world.observer.liars.insert(id(4));
    world.tell(1, Event::Say(vec![Body::Audit(failed)]));
    world.pass(1_000);
    assert!(world.node(1).is_missed(&volume(3)));
}

#[test]
fn a_drive_is_not_retired_while_one_that_the_rule_needs_does_not_answer() {
    let is_kept =
        |world: &World| (world.node(1).is_missed(&volume(3)), world.node(1).is_kept_for_absent(&volume(3)));
    for leaver in LEAVERS {
        let mut world = replaced(leaver());
        world.part(1, 4);
        assert_eq!(is_kept(&world), (true, true));
        world.meet(1, 4);
        assert_eq!(is_kept(&world), (false, false));
        let now = world.clocks(4).wall;
        unplug(&mut world, 4, 5, Media::Nas, now);
        assert_eq!(is_kept(&world), (true, true));
        world.part_from_all(2);
        assert_eq!(is_kept(&world), (false, false), "one that may be wiped is not asked back");
    }
}

#[test]
fn a_retired_drive_whose_computer_is_off_makes_nothing_safe() {
    for leaver in LEAVERS {
        let mut world = replaced(leaver());
        world.part_from_all(2);
        assert_eq!(verdict(&world, 1), Verdict::Safe);
        lose(&mut world, 4, 1);
        assert_ne!(verdict(&world, 1), Verdict::Safe);
    }
}

#[test]
fn no_repair_waits_for_a_retired_computer_that_is_off() {
    for leaver in LEAVERS {
        let mut world = replaced(leaver());
        newcomer(&mut world, 5, 6, Media::Nas, "sister");
        switch_off(&mut world, 2);
        lose(&mut world, 4, 1);
        world.pass(40_000);
        assert!(!world.disk(5).is_empty());
        assert_eq!(verdict(&world, 1), Verdict::Safe);
    }
}
