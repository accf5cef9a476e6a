//! Nothing that a studio says empties a friend's drive: neither a thief nor an owner who silences a red status.

use safelight_proto::record::{Leaver, Retired, Seeding, Trash};

use super::surplus::{lay_out, minutes};
use super::trash::configure;
use super::*;
use crate::settings::Settings;

const SECOND: u64 = 1_000;
const MINUTE: u64 = 60 * SECOND;
const DAY: u64 = 24 * 60 * MINUTE;

/// What the studio says while friend and cloud are away: one copy is enough, both are lost, and everything is to lie on a new
/// drive of its own.
fn silence(world: &mut World, rolls: &[u8]) {
    [2, 3].into_iter().for_each(|vault| world.part_from_all(vault));
    let rule = "1-1-0".parse().expect("a rule");
    let lost = |n| Body::Lost(Lost { node: id(n), lost: true });
    let retired = |n| Body::Retired(Retired { what: Leaver::Volume(volume(n)), retired: true });
    world.tell(1, Event::Say(vec![Body::Rule(RuleInfo { shoot: None, rule }), volume_info(9, Media::Hdd)]));
    world.tell(1, Event::VolumeOpened { volume: volume(9), shards: vec![] });
    world.tell(1, Event::Say(vec![lost(2), lost(3), retired(1), retired(2)]));
    for seed in rolls {
        lay_out(world, 1, *seed, &[9, 9, 0, 0]);
    }
    world.pass(5 * SECOND);
    [2, 3].into_iter().for_each(|vault| world.meet_all(vault));
    world.pass(5 * SECOND);
}

fn shards_at(world: &World, n: u8) -> usize {
    world.disk(n).len()
}

#[test]
fn an_owner_who_silences_a_red_status_does_not_empty_the_friends_drive() {
    let mut world = three_sites();
    configure(&mut world, 20 * SECOND, 5);
    let roll = ingested(&mut world, 1, 90, 1);
    world.pass(10 * SECOND);
    silence(&mut world, &[90]);
    assert_eq!(world.node(1).manifest().rule(None).to_string(), "1-1-0");
    minutes(&mut world, 10);
    for vault in [2, 3] {
        assert_eq!(shards_at(&world, vault), 1, "at {vault}");
        assert!(world.node(vault).braked().is_some(), "and its owner is told, at {vault}");
    }
    world.tell(2, Event::ReleaseBrake);
    minutes(&mut world, 10);
    assert_eq!((shards_at(&world, 2), shards_at(&world, 3)), (0, 1), "each owner decides for himself");
    assert!(world.node(1).manifest().roll(&roll).is_some());
}

#[test]
fn the_last_copy_outside_a_place_stays_though_the_brake_is_off() {
    let mut world = three_sites();
    configure(&mut world, 20 * SECOND, 0);
    ingested(&mut world, 1, 90, 1);
    world.pass(10 * SECOND);
    silence(&mut world, &[90]);
    minutes(&mut world, 30);
    assert_eq!((shards_at(&world, 2), shards_at(&world, 3)), (1, 1));
    assert_eq!(world.node(2).held_back_on(&volume(3)), 600_000, "and its owner can see it");
    world.restart(2);
    world.meet_all(2);
    minutes(&mut world, 30);
    assert_eq!(shards_at(&world, 2), 1, "after a restart too");
    world.tell(2, Event::ReleaseBrake);
    minutes(&mut world, 10);
    assert_eq!(shards_at(&world, 2), 0);
    assert_eq!(world.node(2).held_back_on(&volume(3)), 0);
}

#[test]
fn where_a_friends_drive_is_the_friend_says() {
    let mut world = three_sites();
    configure(&mut world, 20 * SECOND, 0);
    ingested(&mut world, 1, 90, 1);
    world.pass(10 * SECOND);
    // All stand at the studio, and their drives are its own and given up.
    let gather = |n| Body::Seeding(Seeding::new(id(n), Some(site("studio"))));
    let given_up = [3, 4].map(|n| world.node(1).give_up_records(&volume(n)));
    world.tell(1, Event::Say([vec![gather(2), gather(3)], given_up.concat()].concat()));
    silence(&mut world, &[90]);
    minutes(&mut world, 30);
    assert_eq!((shards_at(&world, 2), shards_at(&world, 3)), (1, 1));
}

#[test]
fn a_rule_that_was_weakened_is_forgotten_after_two_quarantines() {
    let mut world = three_sites();
    configure(&mut world, 60 * SECOND, 0);
    let roll = ingested(&mut world, 1, 90, 1);
    world.pass(10 * SECOND);
    let rule: Rule = "2-1-1".parse().expect("a rule");
    world.tell(1, Event::Say(vec![Body::Rule(RuleInfo { shoot: None, rule })]));
    world.pass(SECOND);
    let judged_by = |world: &World| {
        let node = world.node(2);
        node.rule_of_surplus(node.manifest().roll(&roll).expect("known").0).to_string()
    };
    assert_eq!(judged_by(&world), "3-2-1");
    minutes(&mut world, 1);
    assert_eq!(judged_by(&world), "3-2-1", "until what is surplus by now is due");
    minutes(&mut world, 2);
    assert_eq!(judged_by(&world), "2-1-1");
}

#[test]
fn a_patient_thief_meets_the_brake() {
    let mut world = three_sites();
    let settings = Settings { quarantine: 30 * DAY, longest_gap: DAY, ..Settings::default() };
    for vault in [2, 3] {
        world.tell(vault, Event::Configure(settings));
    }
    for seed in 60..100 {
        ingested(&mut world, 1, seed, 1);
    }
    world.pass(20 * SECOND);
    // One roll of forty a day is far below what a day may take.
    for seed in 60..74 {
        assert!(world.node(2).braked().is_none(), "roll {seed}");
        let trash = Trash::new(RollId([seed; 32]), true, BTreeSet::new());
        world.tell(1, Event::Say(vec![Body::Trash(trash)]));
        for _ in 0..24 {
            world.now += 59 * MINUTE;
            world.pass(MINUTE);
        }
    }
    assert!(
        [2, 3].iter().all(|vault| world.node(*vault).braked().is_some()),
        "a third of all within two weeks"
    );
}

#[test]
fn who_was_shut_out_gives_up_nothing() {
    let mut world = three_sites();
    configure(&mut world, 20 * SECOND, 0);
    let roll = ingested(&mut world, 1, 90, 1);
    world.pass(10 * SECOND);
    world.tell(1, Event::Say(vec![Body::Trash(Trash::new(roll, true, BTreeSet::new()))]));
    world.pass(2 * SECOND);
    world.tell(1, Event::Remove { node: id(2), authority: None, confirmed: Confirmed::default() });
    world.pass(2 * SECOND);
    let known = world.record_bytes(1);
    world.tell(2, Event::Told(known));
    assert!(world.node(2).is_removed());
    minutes(&mut world, 2 * 24 * 60);
    assert_eq!((shards_at(&world, 2), shards_at(&world, 3)), (1, 0));
}
