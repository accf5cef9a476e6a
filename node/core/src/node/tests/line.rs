//! Plans that spare the studio's line.

use super::repair::{is_safe, switch_off};
use super::*;
use crate::repair::NOWHERE;

fn pause(world: &mut World, nodes: &[u8]) {
    for n in nodes {
        world.tell(*n, Event::Configure(Settings { within_hours: false, ..Settings::default() }));
    }
}

fn layout(world: &World, roll: &RollId) -> Vec<VolumeId> {
    world.node(1).manifest().layout(roll).expect("laid out").volumes.clone()
}

#[test]
fn for_a_stricter_rule_the_vaults_feed_each_other() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 60, 1);
    world.pass(10_000);
    let before = world.machines[1].sent;
    world.tell(
        1,
        Event::Say(vec![Body::Rule(RuleInfo { shoot: None, rule: Rule { offsite: 2, ..Rule::default() } })]),
    );
    world.pass(20_000);
    assert!(is_safe(&world, 1, &roll));
    assert_eq!(world.machines[1].sent, before);
}

#[test]
fn the_archive_waits_for_a_short_absence_and_not_for_a_long_one() {
    let mut world = three_sites();
    world.tell(1, Event::Configure(Settings { grace_node: 300_000, own_grace: true, ..Settings::default() }));
    switch_off(&mut world, 2);
    let mut old = stored(61, 1);
    if let Event::Stored { bodies, .. } = &mut old
        && let Body::Roll(roll) = &mut bodies[0]
    {
        roll.archive_rank = 1;
    }
    world.tell(1, old);
    let (archive, card) = (RollId([61; 32]), ingested(&mut world, 1, 62, 1));
    world.pass(60_000);
    assert!(is_safe(&world, 1, &card) && layout(&world, &archive).contains(&volume(3)));
    world.pass(600_000);
    assert!(is_safe(&world, 1, &archive));
}

#[test]
fn a_new_drive_takes_the_place_of_what_is_not_sent_yet() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 63, 1);
    world.pass(10_000);
    pause(&mut world, &[2, 3]);
    let leaves = record::Retired { what: record::Leaver::Volume(volume(2)), retired: true };
    world.tell(1, Event::Say(vec![Body::Retired(leaves)]));
    world.pass(10_000);
    let far =
        |world: &World| layout(world, &roll).iter().filter(|on| [volume(3), volume(4)].contains(on)).count();
    assert_eq!(far(&world), 4);
    let Body::Volume(info) = volume_info(9, Media::Hdd) else { unreachable!("a volume") };
    let since = world.clocks(1).wall;
    world.tell(1, Event::Say(vec![Body::from(VolumeInfo { since, ..*info })]));
    world.tell(1, Event::VolumeOpened { volume: volume(9), shards: vec![] });
    world.pass(10_000);
    assert!(
        far(&world) == 2 && layout(&world, &roll).contains(&NOWHERE) && !world.node(1).is_missed(&volume(2))
    );
}
