//! What vaults take in: spread as ever below the limit; beyond it only once a studio has accepted it.

use safelight_proto::record::Packed;

use super::*;
use crate::place::{Judgement, Remedy, Verdict};

/// Bytes of each shard that an ingest makes here.
const SHARD: u64 = 600_000;

/// The world of [`three_sites`], in which every volume takes so many shards of what one vault took in.
fn limited(shards: u64) -> World {
    let mut world = three_sites();
    (1..=4).for_each(|v| limit(&mut world, v, shards * SHARD));
    world
}

/// From now on volume `v` takes so many bytes of what one vault took in.
fn limit(world: &mut World, v: u8, inbox: u64) {
    let (n, media) =
        [(1, Media::Ssd), (1, Media::Hdd), (2, Media::Nas), (3, Media::Cloud)][usize::from(v) - 1];
    let Body::Volume(info) = volume_info(v, media) else { unreachable!("a volume") };
    world.tell(n, Event::Say(vec![Body::from(VolumeInfo { inbox, ..*info })]));
}

/// Vault 2 takes in a roll of that ingest, with a shard for each of these volumes.
fn taken_in(world: &mut World, seed: u8, ingest: u8, volumes: &[u8]) -> RollId {
    let mut event = stored(seed, 3);
    let Event::Stored { bodies, shards, .. } = &mut event else { unreachable!("an ingest") };
    shards.truncate(volumes.len());
    for body in bodies {
        match body {
            Body::Roll(roll) => roll.shoot = ShootId([ingest; 16]),
            Body::Coding(coding) => coding.shards.truncate(volumes.len()),
            Body::Layout(layout) => layout.volumes = volumes.iter().copied().map(volume).collect(),
            _ => {}
        }
    }
    world.tell(2, event);
    RollId([seed; 32])
}

/// Vault 2 takes rolls in, one after the other; their ids say nothing of when.
fn flood(world: &mut World, seeds: &[u8]) -> Vec<RollId> {
    let take_in = |seed: &u8| {
        let roll = ingested(world, 2, *seed, 3);
        world.pass(500);
        roll
    };
    seeds.iter().map(take_in).collect()
}

/// The rolls of which something lies on a volume, by their first digits.
pub(crate) fn rolls_on(world: &World, n: u8, v: u8) -> Vec<u8> {
    let shards = world.node(n).ledger()[&volume(v)].values();
    shards.map(|shard| shard.roll.0[0]).collect::<BTreeSet<u8>>().into_iter().collect()
}

fn accept(world: &mut World, roll: RollId) {
    world.tell(1, Event::Say(vec![Body::Packed(Packed { roll, stands: true })]));
}

/// What node `n` tells of the shoot that an ingest with `seed` made.
fn told(world: &World, n: u8, seed: u8) -> Judgement {
    let node = world.node(n);
    let rolls = node.rolls_with_references(&[ShootId([seed; 16])].into());
    node.find(&node.visible_drives(), &Rule::default(), None, &rolls).judgement
}

#[test]
fn a_vault_that_floods_is_held_to_the_limit_and_the_earliest_rolls_go_first() {
    let mut world = limited(2);
    let rolls = flood(&mut world, &[9, 8, 7, 6, 5]);
    world.pass(30_000);
    for (n, v) in [(1, 1), (1, 2), (3, 4)] {
        assert_eq!(rolls_on(&world, n, v), [8, 9], "on volume {v}");
    }
    assert_eq!(rolls_on(&world, 2, 3), [5, 6, 7, 8, 9], "its own drive has all of it");
    for n in 1..=3 {
        assert!(!world.node(n).waits_in_inbox(&rolls[1]) && world.node(n).waits_in_inbox(&rolls[2]));
        assert_eq!(
            (told(&world, n, 8).verdict, told(&world, n, 7).verdict),
            (Verdict::Safe, Verdict::AtRisk)
        );
        let remedy = told(&world, n, 7).remedy.expect("somebody has to do something");
        assert!(matches!(remedy, Remedy::Accept { .. }), "{remedy:?}");
        // Two shards make a roll, and they are larger than its record says.
        let backlog = Backlog { waiting: 3 * 2 * SHARD, fills: true };
        assert_eq!(world.node(n).backlogs(), [(id(2), backlog)].into());
    }
    assert_eq!(world.node(1).reserved_bytes().values().sum::<u64>(), 0, "it takes no room from others");

    // One more is accepted: it goes, and makes no room for others.
    accept(&mut world, rolls[4]);
    world.pass(30_000);
    assert_eq!(rolls_on(&world, 1, 1), [5, 8, 9]);
    // One of those that are there: the next has its turn.
    accept(&mut world, rolls[0]);
    world.pass(30_000);
    assert_eq!(rolls_on(&world, 1, 1), [5, 7, 8, 9]);
    accept(&mut world, rolls[3]);
    world.pass(30_000);
    assert!((5..=9).all(|seed| told(&world, 1, seed).verdict == Verdict::Safe));
    assert_eq!(rolls_on(&world, 2, 3), [5, 6, 7, 8, 9]);
}

#[test]
fn a_wedding_below_the_limit_is_spread_unasked_and_so_is_what_a_studio_takes_in() {
    let mut world = limited(3);
    flood(&mut world, &[9, 8, 7]);
    for seed in 20..25 {
        ingested(&mut world, 1, seed, 1);
    }
    world.pass(30_000);
    assert!([7, 8, 9, 20, 24].iter().all(|seed| told(&world, 1, *seed).verdict == Verdict::Safe));
    assert!(!world.node(1).waits_in_inbox(&RollId([7; 32])));
}

#[test]
fn where_no_studio_knows_of_an_inbox_nothing_waits() {
    let mut world = three_sites();
    let Body::Volume(info) = volume_info(4, Media::Cloud) else { unreachable!("a volume") };
    world.tell(3, Event::Say(vec![Body::from(VolumeInfo { inbox: 1, ..*info })]));
    flood(&mut world, &[9, 8]);
    world.pass(30_000);
    assert_eq!(rolls_on(&world, 3, 4), [8, 9]);
}

#[test]
fn what_vaults_took_in_before_there_was_an_inbox_is_accepted() {
    let mut world = three_sites();
    let old = flood(&mut world, &[9, 8]);
    world.pass(10_000);
    world.restart(1);
    assert_eq!(world.node(1).initial_acceptances(), None, "there may be more that it has not heard of");
    world.meet(1, 2);
    world.meet(1, 3);
    world.pass(5_000);
    let mut words = world.node(1).initial_acceptances().expect("it has heard the others");
    assert_eq!(words.len(), 2);
    let Body::Volume(info) = volume_info(1, Media::Ssd) else { unreachable!("a volume") };
    words.push(Body::from(VolumeInfo { inbox: 1, ..*info }));
    world.tell(1, Event::Say(words));
    let new = flood(&mut world, &[7]);
    world.pass(5_000);
    for n in 1..=3 {
        let from = |roll: &RollId| world.node(n).manifest().unaccepted_from(roll);
        assert_eq!((from(&old[0]), from(&old[1]), from(&new[0])), (None, None, Some(id(2))));
        assert_eq!(world.node(n).initial_acceptances(), Some(vec![]), "it is open");
    }
}

#[test]
fn a_studio_makes_no_more_of_what_it_has_enough_of() {
    let mut world = limited(1);
    flood(&mut world, &[9]);
    // The vault has no room to make anything itself.
    let Body::Volume(info) = volume_info(3, Media::Nas) else { unreachable!("a volume") };
    world.tell(2, Event::Say(vec![Body::from(VolumeInfo { free: 0, inbox: SHARD, ..*info })]));
    world.pass(10_000);
    // All of this one is to lie on the vault's drive, so somebody has to make more shards of it.
    taken_in(&mut world, 8, 8, &[3, 3]);
    world.pass(30_000);
    assert_eq!((world.observer.made.len(), told(&world, 1, 8).verdict), (0, Verdict::AtRisk));
    let remedy = told(&world, 1, 8).remedy.expect("somebody has to do something");
    assert!(matches!(remedy, Remedy::Accept { .. }), "{remedy:?}");
    accept(&mut world, RollId([8; 32]));
    world.pass(60_000);
    assert_eq!((world.observer.made.is_empty(), told(&world, 1, 8).verdict), (false, Verdict::Safe));
}

#[test]
fn one_full_drive_keeps_a_studio_from_no_repair() {
    let mut world = limited(1);
    [2, 4].into_iter().for_each(|v| limit(&mut world, v, 10 * SHARD));
    flood(&mut world, &[9]);
    world.pass(10_000);
    let room = world.node(2).inbox_room();
    assert_eq!(room, [(volume(1), 0), (volume(2), 9 * SHARD), (volume(4), 9 * SHARD)].into());
    assert!(world.node(1).inbox_room().is_empty(), "nothing of a studio's waits");
    let Body::Volume(info) = volume_info(3, Media::Nas) else { unreachable!("a volume") };
    world.tell(2, Event::Say(vec![Body::from(VolumeInfo { free: 0, inbox: SHARD, ..*info })]));
    taken_in(&mut world, 8, 8, &[3, 3]);
    world.pass(60_000);
    assert!(!world.observer.made.is_empty());
}

#[test]
fn the_rest_of_an_ingest_is_accepted_with_its_beginning_for_a_day() {
    let mut world = limited(1);
    let first = taken_in(&mut world, 9, 1, &[1, 2, 3, 4]);
    let another = taken_in(&mut world, 8, 2, &[1, 2, 3, 4]);
    world.pass(1_000);
    accept(&mut world, first);
    let unaccepted = |world: &World, roll: &RollId| world.node(3).manifest().unaccepted_from(roll).is_some();
    let later = taken_in(&mut world, 7, 1, &[1, 2, 3, 4]);
    world.pass(1_000);
    assert_eq!([first, later, another].map(|roll| unaccepted(&world, &roll)), [false, false, true]);
    world.has_slept(86_400_000);
    let too_late = taken_in(&mut world, 6, 1, &[1, 2, 3, 4]);
    world.pass(1_000);
    assert!(unaccepted(&world, &too_late));
}

#[test]
fn what_a_studio_refers_to_is_accepted_and_a_removal_accepts_nothing() {
    let mut world = limited(1);
    let rolls = flood(&mut world, &[9, 8, 7, 6]);
    world.pass(10_000);
    let mut event = stored(30, 1);
    if let Event::Stored { bodies, .. } = &mut event {
        let Body::Roll(roll) = &mut bodies[0] else { unreachable!("a roll comes first") };
        roll.references = [rolls[2]].into();
    }
    world.tell(1, event);
    accept(&mut world, rolls[3]);
    world.pass(30_000);
    assert_eq!(rolls_on(&world, 1, 1), [6, 7, 9, 30]);
    world.tell(1, Event::Remove { node: id(2), authority: None, confirmed: Confirmed::default() });
    let unaccepted = |world: &World| {
        let manifest = world.node(1).manifest();
        rolls.iter().map(|roll| manifest.unaccepted_from(roll).is_some()).collect::<Vec<bool>>()
    };
    assert_eq!(unaccepted(&world), [true, true, false, false]);
    assert!(rolls.iter().all(|roll| world.node(1).manifest().taken_in_by(roll) == Some(id(2))));
}

#[test]
fn what_the_next_dead_drive_would_take_waits_for_nobody() {
    let mut world = limited(2);
    limit(&mut world, 4, 1);
    let roll = ingested(&mut world, 2, 9, 3);
    world.pass(10_000);
    let waits = |world: &World| [1, 3].map(|n| world.node(n).inbox_stops(&roll, &volume(4)));
    assert_eq!((waits(&world), rolls_on(&world, 1, 1)), ([true; 2], vec![9]));
    // The studio has two shards, and it takes two.
    world.tell(1, Event::Say(vec![Body::Lost(Lost { node: id(2), lost: true })]));
    assert_eq!(waits(&world), [false; 2]);
}

#[test]
fn what_no_studio_has_does_not_wait_either_once_it_is_in_danger() {
    let mut world = limited(2);
    limit(&mut world, 1, 1);
    let rule = "1-1-0".parse().expect("a rule");
    world.tell(1, Event::Say(vec![Body::Rule(RuleInfo { shoot: None, rule })]));
    // Two of its shards are with the other vault.
    let roll = taken_in(&mut world, 9, 9, &[1, 4, 3, 4]);
    world.pass(10_000);
    assert_eq!((rolls_on(&world, 3, 4), world.node(1).waits_in_inbox(&roll)), (vec![9], true));
    world.tell(1, Event::Say(vec![Body::Lost(Lost { node: id(2), lost: true })]));
    assert!(!world.node(1).waits_in_inbox(&roll));
}
