//! Drives that are added while a needed one is silent, and members that were declared lost.

use safelight_proto::record::{Leaver, Retired};

use super::repair::{newcomer, switch_off};
use super::verdict::verdict;
use super::*;
use crate::place::Verdict;

/// Three sites with a roll that needs every one of them.
fn protected() -> World {
    let mut world = three_sites();
    ingested(&mut world, 1, 80, 1);
    world.pass(10_000);
    world
}

/// Adds vault 4 with a volume that is made now.
fn add_vault(world: &mut World, media: Media, place: &str) {
    newcomer(world, 4, 5, media, place);
    let Body::Volume(info) = volume_info(5, media) else { unreachable!("a volume") };
    let since = world.clocks(4).wall;
    world.tell(4, Event::Say(vec![Body::from(VolumeInfo { since, ..*info })]));
}

fn asked_about(world: &World) -> Vec<VolumeId> {
    world.node(1).open_replacements().into_iter().map(|(silent, _)| silent).collect()
}

#[test]
fn a_new_server_is_filled_without_an_answer() {
    let mut world = protected();
    switch_off(&mut world, 3);
    world.pass(60_000);
    assert_eq!(verdict(&world, 1), Verdict::Safe);
    add_vault(&mut world, Media::Cloud, "another provider");
    assert_eq!(asked_about(&world), [volume(4)]);
    assert!(verdict(&world, 1) != Verdict::Safe && verdict(&world, 2) != Verdict::Safe);
    world.pass(20_000);
    assert_eq!(verdict(&world, 1), Verdict::Safe);
    assert!(!world.disk(4).is_empty() && asked_about(&world).is_empty());
}

#[test]
fn a_server_is_replaced_although_its_dead_connection_outlasted_the_addition() {
    for outlasts_ms in [1_000, 30_000, 200_000] {
        let mut world = protected();
        world.switch_off(3);
        world.pass(10_000);
        add_vault(&mut world, Media::Cloud, "another provider");
        world.pass(outlasts_ms);
        for n in [1, 2] {
            world.tell(n, Event::TimedOut { peer: id(3), silent_ms: 10_000 + outlasts_ms });
        }
        assert_eq!(asked_about(&world), [volume(4)], "{outlasts_ms}");
        world.pass(90_000);
        assert!(verdict(&world, 1) == Verdict::Safe && !world.disk(4).is_empty(), "{outlasts_ms}");
    }
}

#[test]
fn an_unlike_drive_moves_nothing_until_the_owner_answers() {
    let mut world = protected();
    switch_off(&mut world, 2);
    world.pass(60_000);
    add_vault(&mut world, Media::Usb, "office");
    world.pass(60_000);
    assert_eq!(asked_about(&world), [volume(3)]);
    assert!(verdict(&world, 1) != Verdict::Safe && world.disk(4).is_empty());
    let keep = world.node(1).keep_records(&volume(3));
    world.tell(1, Event::Say(keep));
    assert_eq!([verdict(&world, 1), verdict(&world, 3)], [Verdict::Safe; 2]);
}

#[test]
fn the_question_stays_open_when_the_new_drive_leaves_again() {
    let retired = Body::Retired(Retired { what: Leaver::Node(id(4)), retired: true });
    let lost = Body::Lost(Lost { node: id(4), lost: true });
    for departure in [retired, lost] {
        let mut world = protected();
        switch_off(&mut world, 2);
        world.pass(60_000);
        add_vault(&mut world, Media::Usb, "office");
        switch_off(&mut world, 4);
        world.tell(1, Event::Say(vec![departure]));
        world.pass(60_000);
        assert_eq!(asked_about(&world), [volume(3)]);
        assert_ne!(verdict(&world, 1), Verdict::Safe);
    }
}

#[test]
fn an_unplugged_drive_is_not_trusted_beside_its_successor() {
    let mut world = protected();
    let now = world.clocks(2).wall;
    unplug(&mut world, 2, 3, Media::Nas, now);
    world.pass(10_000);
    assert_eq!(verdict(&world, 1), Verdict::Safe);
    add_vault(&mut world, Media::Usb, "friend");
    assert_eq!(asked_about(&world), [volume(3)]);
    world.pass(20_000);
    assert!(verdict(&world, 1) == Verdict::Safe && !world.disk(4).is_empty());
}

#[test]
fn the_question_stays_open_when_the_host_comes_back_without_the_drive() {
    let mut world = protected();
    let last_seen = world.node(2).reported_present_at(&volume(3)).expect("it is plugged in");
    world.pass(10_000);
    add_vault(&mut world, Media::Usb, "office");
    world.pass(10_000);
    let Body::Volume(info) = volume_info(3, Media::Nas) else { unreachable!("a volume") };
    let absent = world.clocks(2).wall;
    world.tell(2, Event::Say(vec![Body::from(VolumeInfo { absent, last_seen, ..*info })]));
    assert_eq!(asked_about(&world), [volume(3)]);
    assert_ne!(verdict(&world, 1), Verdict::Safe);
}

#[test]
fn an_open_drive_is_reported_once_more_after_an_addition() {
    let mut world = protected();
    assert!(!world.node(2).may_claim(&volume(3)));
    add_vault(&mut world, Media::Usb, "office");
    assert!(world.node(2).may_claim(&volume(3)));
    world.tell(2, Event::Say(vec![volume_info(3, Media::Nas)]));
    assert!(!world.node(2).may_claim(&volume(3)));
}

#[test]
fn a_member_that_fell_silent_after_the_addition_is_not_in_question() {
    let mut world = protected();
    // The studio sleeps through the addition, so only the friend's head shows that he was there.
    world.part(1, 2);
    world.pass(10_000);
    add_vault(&mut world, Media::Nas, "office");
    world.pass(10_000);
    switch_off(&mut world, 2);
    world.pass(60_000);
    assert!(world.node(1).replacements().is_empty());
    assert_eq!(verdict(&world, 1), Verdict::Safe);
}

#[test]
fn a_stale_connection_does_not_revoke_a_loss() {
    let lost = || Event::Say(vec![Body::Lost(Lost { node: id(2), lost: true })]);
    let mut world = protected();
    world.tell(1, lost());
    world.pass(30_000);
    assert!(!world.node(1).manifest().is_lost(&id(2)), "it has answered since");

    let now = world.clocks(1);
    let node = world.node_mut(1);
    for event in [lost(), Event::Tick, Event::Connected(id(3))] {
        let _ = node.handle(event, now);
    }
    assert!(node.is_near(&id(2)) && node.manifest().is_lost(&id(2)));
}
