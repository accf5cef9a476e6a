//! Joining: the files of small rolls are shown once at every moment, and never depend on a roll that is not safe.

use super::pack::second_studio;
use super::repair::{is_safe, switch_off};
use super::trash::{all_files, configure, hide};
use super::*;

const SECOND: u64 = 1_000;
const SMALL: [u8; 4] = [50, 51, 52, 53];

/// Three sites, and four small rolls that are safe.
fn library(brake: u8) -> World {
    let mut world = three_sites();
    configure(&mut world, 30 * SECOND, brake);
    SMALL.into_iter().for_each(|seed| _ = ingested(&mut world, 1, seed, 1));
    world.pass(15 * SECOND);
    world
}

/// Node `n` writes the roll that joins the small ones.
fn joined(world: &mut World, n: u8, staged: u8) -> RollId {
    let Event::Stored { mut bodies, shards, catalog } = stored(60, staged) else { unreachable!("stored") };
    let Some(Body::Roll(body)) = bodies.first_mut() else { unreachable!("the roll comes first") };
    (body.files, body.joins) = (40, SMALL.map(|seed| RollId([seed; 32])).into());
    world.tell(n, Event::Stored { bodies, shards, catalog });
    RollId([60; 32])
}

fn shown(world: &World, n: u8) -> Vec<u8> {
    let manifest = world.node(n).manifest();
    manifest.rolls().filter(|(roll, _)| manifest.is_shown(roll)).map(|(roll, _)| roll.roll.0[0]).collect()
}

#[test]
fn small_rolls_go_through_quarantine_once_the_joined_one_is_safe() {
    let mut world = library(0);
    assert_eq!(world.node(1).to_join(world.node(1).joinable()).len(), 4);
    assert!(world.node(2).joinable().is_empty(), "a vault cannot read them");
    world.part_from_all(1);
    let new = joined(&mut world, 1, 1);
    world.pass(60 * SECOND);
    world.restart(1);
    assert_eq!(shown(&world, 1), SMALL);
    assert!(world.node(1).joinable().is_empty(), "nothing is joined twice");
    world.meet_all(1);
    world.pass(15 * SECOND);
    assert!(is_safe(&world, 1, &new));
    (1..=3).for_each(|n| assert_eq!(shown(&world, n), [60]));
    assert_eq!((all_files(&world, 50), world.node(1).manifest().joined_away().len()), (4, 4));
    world.pass(45 * SECOND);
    assert_eq!((all_files(&world, 50), all_files(&world, 60)), (0, 4));
}

#[test]
fn a_file_that_is_deleted_meanwhile_does_not_come_back() {
    let mut world = library(0);
    world.part_from_all(1);
    let new = joined(&mut world, 1, 1);
    hide(&mut world, 1, RollId([51; 32]), [3]);
    world.meet_all(1);
    world.pass(15 * SECOND);
    assert_eq!(shown(&world, 1), SMALL);
    assert!(world.node(2).is_dead(&new));
}

#[test]
fn joining_waits_rather_than_trip_the_brake() {
    let mut world = library(5);
    assert_eq!(world.node(1).to_join(world.node(1).joinable()), []);
    joined(&mut world, 1, 1);
    world.pass(90 * SECOND);
    assert_eq!(shown(&world, 1), SMALL);
    assert!((1..=3).all(|n| world.node(n).braked().is_none()));
}

#[test]
fn no_honest_studio_gives_another_nodes_roll_its_turn() {
    let mut world = library(0);
    second_studio(&mut world);
    joined(&mut world, 4, 5);
    switch_off(&mut world, 4);
    world.pass(90 * SECOND);
    assert_eq!(shown(&world, 1), SMALL);
    assert_eq!(all_files(&world, 50), 4);
}
