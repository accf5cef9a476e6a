//! Forgetting: records go when nothing is left of their rolls, and not before.

use safelight_proto::record::Tombstone;

use super::repair::is_safe;
use super::trash::{all_files, configure, delete, hide};
use super::*;
use crate::settings::Settings;

const SECOND: u64 = 1_000;
const KEPT: RollId = RollId([40; 32]);

/// Three sites with a roll that stays and eight that are to go.
fn library() -> (World, Vec<RollId>) {
    let mut world = three_sites();
    configure(&mut world, 10 * SECOND, 0);
    ingested(&mut world, 1, 40, 1);
    let rolls = (50..58).map(|seed| ingested(&mut world, 1, seed, 1)).collect();
    world.pass(15 * SECOND);
    (world, rolls)
}

fn known(world: &World, n: u8) -> usize {
    world.node(n).manifest().rolls().count()
}

#[test]
fn erased_rolls_leave_memory_and_store_and_an_old_copy_of_a_home_revives_nothing() {
    let (mut world, rolls) = library();
    let old = world.records(2);
    rolls.iter().for_each(|roll| delete(&mut world, 1, *roll));
    world.pass(60 * SECOND);
    assert_eq!([1, 2, 3].map(|n| known(&world, n)), [1; 3]);
    assert!(same_records(&world) && world.records(2).len() + 60 < old.len());

    for record in old {
        world.tell(1, Event::Gossip { bytes: record.bytes.to_vec(), token: Token(0) });
        let manifest = world.node(1).manifest();
        assert!(manifest.rolls().all(|(roll, _)| roll.roll == KEPT || !manifest.is_shown(roll)));
    }
    world.pass(90 * SECOND);
    world.restart(1);
    assert_eq!([1, 2, 3].map(|n| known(&world, n)), [1; 3]);
    assert!(is_safe(&world, 1, &KEPT));
}

#[test]
fn nothing_is_forgotten_while_a_node_with_a_longer_quarantine_holds_some_of_it() {
    let (mut world, rolls) = library();
    world.tell(3, Event::Configure(Settings { brake_percent: 0, ..Settings::default() }));
    rolls.iter().for_each(|roll| delete(&mut world, 1, *roll));
    world.pass(60 * SECOND);
    assert_eq!(known(&world, 1), 9);

    configure(&mut world, 10 * SECOND, 0);

    world.pass(90 * SECOND);
    assert_eq!(([1, 2, 3].map(|n| known(&world, n)), all_files(&world, 50)), ([1; 3], 0));
}

#[test]
fn a_tombstone_for_photos_that_are_there_is_a_deletion_that_can_be_taken_back() {
    let (mut world, _) = library();
    world.tell(2, Event::Say(Tombstone::of(&[KEPT]).map(Body::Tombstone).collect()));
    world.pass(3 * SECOND);
    assert!(!world.node(1).is_dead(&KEPT), "a vault deletes nothing");
    world.tell(1, Event::Say(Tombstone::of(&[KEPT]).map(Body::Tombstone).collect()));
    world.pass(5 * SECOND);
    assert!((1..=3).all(|n| world.node(n).is_dead(&KEPT)));
    hide(&mut world, 1, KEPT, []);
    world.pass(60 * SECOND);
    assert!(is_safe(&world, 1, &KEPT) && !world.node(2).is_dead(&KEPT));
    assert_eq!(all_files(&world, 40), 4);
}

#[test]
fn a_roll_is_not_forgotten_before_the_files_that_a_power_cut_left_of_it_are_gone() {
    let (mut world, rolls) = library();
    let quarantine =
        |quarantine| Event::Configure(Settings { quarantine, brake_percent: 0, ..Settings::default() });
    let before = world.disk(2);
    world.tell(1, quarantine(100 * SECOND));
    rolls.iter().for_each(|roll| delete(&mut world, 1, *roll));
    world.pass(30 * SECOND);
    let after = world.disk(2);
    let left = *before.difference(&after).next().expect("freed");
    world.leave_file(left);
    // The cut also took running time that was not saved yet.
    world.tell(2, quarantine(300 * SECOND));
    world.tell(2, Event::Unrecorded { volume: left.0, hashes: vec![left.1] });
    world.tell(1, quarantine(10 * SECOND));
    world.pass(330 * SECOND);
    assert_eq!(world.disk(2), after);
    assert_eq!(known(&world, 2), 1);
}
