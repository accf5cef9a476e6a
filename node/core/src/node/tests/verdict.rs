//! What a person at a node is told, when others do not answer.

use safelight_proto::record::Grace;

use super::repair::lose;
use super::*;
use crate::place::{Journey, Remedy, Verdict};

const MINUTE: u64 = 60_000;

/// What node `n` says of the one shoot there is.
fn told(world: &World, n: u8) -> Finding {
    let node = world.node(n);
    let ids = node.manifest().rolls().map(|(roll, _)| roll.shoot).collect();
    node.find(
        &node.visible_drives(),
        &Rule::default(),
        Some("Smith wedding"),
        &node.rolls_with_references(&ids),
    )
}

pub(super) fn verdict(world: &World, n: u8) -> Verdict {
    told(world, n).judgement.verdict
}

/// Whether node `n` counts on the drive of node 2 for its verdicts.
fn is_judged_by(world: &World, n: u8) -> bool {
    world.node(n).judged().volume(volume(3)).is_some()
}

#[test]
fn a_silent_friend_does_not_make_a_readable_shoot_unsafe_but_keeps_the_card() {
    let mut world = three_sites();
    ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    assert!(told(&world, 1).may_format);
    world.part(1, 2);
    world.pass(MINUTE);
    let found = told(&world, 1);
    assert_eq!(found.judgement.verdict, Verdict::Safe, "{}", found.judgement.reason);
    assert!(found.readable_now && !found.safe_without_silent && found.may_format, "it answered a minute ago");
    world.pass(10 * MINUTE);
    assert!(!told(&world, 1).may_format, "it may have burned down since");
    assert_eq!(verdict(&world, 1), Verdict::Safe);
}

#[test]
fn what_cannot_be_rebuilt_from_what_answers_is_never_safe() {
    let mut world = three_sites();
    ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    for v in [1, 2] {
        world.tell(1, Event::VolumeGone(volume(v)));
    }
    let found = told(&world, 1);
    assert!(found.readable_now, "both vaults answer");
    world.part(1, 2);
    let found = told(&world, 1);
    assert_eq!((found.judgement.verdict, found.readable_now), (Verdict::AtRisk, false));
    let remedy = found.judgement.remedy.expect("somebody has to do something");
    // One more of four will do.
    assert!(matches!(&remedy, Remedy::TurnOn(names) if names.len() == 1), "{remedy:?}");
}

#[test]
fn a_drive_that_died_is_awaited_by_nobody_though_one_that_travels_is() {
    let mut world = three_sites();
    let v = volume(1);
    let (_, info) = world.node(1).manifest().volume(&v).expect("known");
    let travels = VolumeInfo { media: Media::Usb, since: 1_000_000, absent: 1_000_000, ..info.clone() };
    world.tell(1, Event::VolumeGone(v));
    world.tell(1, Event::Say(vec![Body::from(travels)]));
    assert!([1, 2].iter().all(|n| world.node(*n).volume_counts(&v)));
    let word = world.node(1).dead_volume_record(&v).expect("it is its own");
    world.tell(1, Event::Say(vec![word]));
    assert!([1, 2].iter().all(|n| !world.node(*n).volume_counts(&v)));
    assert!(!world.node(1).drive_has_left(&v), "its owner is to hear of it");
    assert_eq!(world.node(1).dead_volume_record(&v), None, "it is said once");
}

#[test]
fn nothing_is_on_its_way_to_a_drive_that_died() {
    let mut world = three_sites();
    world.tell(2, Event::VolumeGone(volume(3)));
    let roll = ingested(&mut world, 1, 80, 2);
    let is_awaited = |world: &World| world.node(1).pending([roll]).contains_key(&id(2));
    assert!(is_awaited(&world));
    let word = world.node(2).dead_volume_record(&volume(3)).expect("it is its own");
    world.tell(2, Event::Say(vec![word]));
    let layout = world.node(1).manifest().layout(&roll).expect("it is laid out");
    assert!(layout.volumes.contains(&volume(3)), "the layout still names the drive");
    assert!(!is_awaited(&world));
}

#[test]
fn a_computer_that_reaches_nobody_tells_what_was_so() {
    let mut world = three_sites();
    ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    world.part(1, 2);
    world.part(1, 3);
    let found = told(&world, 1);
    assert_eq!((found.judgement.verdict, found.was_safe), (Verdict::CatchingUp, true));
    assert!(!found.may_format);
    // A restart does not make the others answer, nor forget when they did.
    world.pass(30 * MINUTE);
    world.restart(1);
    let found = told(&world, 1);
    assert_eq!((found.judgement.verdict, found.was_safe), (Verdict::CatchingUp, true));
    world.meet(1, 2);
    world.meet(1, 3);
    assert_eq!(verdict(&world, 1), Verdict::Safe);
}

#[test]
fn a_restart_does_not_begin_the_grace_anew() {
    let mut world = three_sites();
    ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    world.tell(1, Event::Say(vec![Body::Grace(Grace { node: 20 * MINUTE, site: 20 * MINUTE })]));
    world.part(1, 2);
    world.pass(15 * MINUTE);
    world.restart(1);
    world.meet(1, 3);
    assert!(is_judged_by(&world, 1));
    // Of the running time, which repairs go by, up to ten minutes are forgotten.
    world.pass(6 * MINUTE);
    assert!(!is_judged_by(&world, 1) && world.node(1).volume_counts(&volume(3)));
    world.pass(5 * MINUTE);
    assert!(!world.node(1).volume_counts(&volume(3)), "of 26 minutes of silence 21 are remembered");
}

#[test]
fn a_place_that_was_last_heard_a_month_ago_makes_nothing_safe() {
    let mut world = three_sites();
    ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    world.part(1, 2);
    assert_eq!(verdict(&world, 1), Verdict::Safe);
    world.has_slept(30 * 24 * 60 * MINUTE);
    world.tell(1, Event::Tick);
    assert_eq!(verdict(&world, 1), Verdict::AtRisk);
    world.meet(1, 2);
    assert_eq!(verdict(&world, 1), Verdict::Safe);
}

#[test]
fn who_vanished_while_this_computer_was_off_is_not_awaited_for_ever() {
    let mut world = three_sites();
    ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    world.tell(1, Event::Say(vec![Body::Grace(Grace { node: 20 * MINUTE, site: 20 * MINUTE })]));
    // It is switched off each time, and nobody says good-bye.
    for _ in 0..2 {
        world.restart(1);
        world.meet(1, 3);
        assert!(is_judged_by(&world, 1));
        assert!(!told(&world, 1).may_format, "node 2 has not answered since");
        world.pass(11 * MINUTE);
    }
    assert!(!is_judged_by(&world, 1), "22 minutes of silence are more than 20");
}

#[test]
fn who_answered_before_this_computer_slept_did_not_do_so_lately() {
    let mut world = three_sites();
    ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    assert!(told(&world, 1).may_format);
    world.has_slept(8 * 60 * MINUTE);
    world.tell(1, Event::Tick);
    assert!(!told(&world, 1).may_format, "nothing has been heard of anybody yet");
    world.part(1, 2);
    world.pass(2 * MINUTE);
    assert!(!told(&world, 1).may_format, "it was found gone, and nobody knows since when");
    world.meet(1, 2);
    assert!(told(&world, 1).may_format);
}

#[test]
fn nothing_on_a_drive_that_died_counts_when_it_reads_again() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    let on = |world: &World, v| {
        world.node(1).manifest().holdings(&roll).values().any(|held| held.contains_key(&volume(v)))
    };
    let rows =
        |world: &World, v| world.node(1).ledger()[&volume(v)].values().copied().collect::<Vec<Shard>>();
    let (first, second) = (rows(&world, 1), rows(&world, 2));
    assert!(!first.is_empty() && !second.is_empty() && on(&world, 1) && on(&world, 2));
    world.tell(1, Event::VolumeDied { volume: volume(1), shards: first });
    // This one could not be opened, so only the store knows what it held.
    world.tell(1, Event::VolumeGone(volume(2)));
    world.tell(1, Event::VolumeDied { volume: volume(2), shards: second });
    for v in [1, 2] {
        world.tell(1, Event::VolumeOpened { volume: volume(v), shards: vec![] });
        assert!(!on(&world, v));
    }
}

#[test]
fn all_nodes_judge_by_the_grace_of_the_library() {
    let mut world = three_sites();
    ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    world.tell(1, Event::Say(vec![Body::Grace(Grace { node: 20 * MINUTE, site: 20 * MINUTE })]));
    // The owner of vault 3 waits longer before it repairs anything.
    let (grace_node, grace_site) = (600 * MINUTE, 600 * MINUTE);
    let patient = Settings { grace_node, grace_site, own_grace: true, ..Settings::default() };
    world.tell(3, Event::Configure(patient));
    world.pass(2_000);
    world.part(1, 2);
    world.part(3, 2);
    world.pass(19 * MINUTE);
    assert_eq!([1, 3].map(|n| is_judged_by(&world, n)), [true; 2]);
    world.pass(2 * MINUTE);
    assert_eq!([1, 3].map(|n| is_judged_by(&world, n)), [false; 2]);
    assert!(world.node(3).counts(&id(2)) && !world.node(1).counts(&id(2)));
}

#[test]
fn who_has_never_answered_stands_for_nothing() {
    let mut world = three_sites();
    ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    let records = world.records(3);
    // As after a recovery: a computer that has the records and has met one vault alone.
    world.switch_off(1);
    world.add(1, records);
    world.meet(1, 3);
    assert!(!world.node(1).has_answered(&id(2)));
    assert_ne!(verdict(&world, 1), Verdict::Safe);
}

#[test]
fn files_of_other_shoots_are_not_counted() {
    let mut world = three_sites();
    let first = ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    lose(&mut world, 2, 1);
    lose(&mut world, 3, 1);
    let node = world.node(1);
    let (body, _) = node.manifest().roll(&first).expect("known");
    let views = node.rolls_with_references(&[body.shoot].into());
    let alone: u64 = views.iter().map(|view| view.files).sum();
    assert_eq!(alone, body.files);
}

#[test]
fn a_drive_of_the_bank_box_stands_for_itself_once_it_is_there() {
    let mut world = World::default();
    world.add(1, founding(1));
    let drive = |n, media, site, device: &str| match volume_info(n, media) {
        Body::Volume(info) => Body::from(VolumeInfo {
            site,
            device: device.into(),
            host: "the studio's machine".into(),
            trust_declared: false,
            ..*info
        }),
        _ => unreachable!("a volume"),
    };
    let name = Body::from(NodeInfo { name: "laptop".into(), addresses: vec![], ..NodeInfo::default() });
    let drives = [drive(1, Media::Ssd, None, "a"), drive(2, Media::Usb, Some(site("bank")), "b")];
    world.tell(1, Event::Say([vec![name], drives.to_vec()].concat()));

    let node = world.node(1);
    let now = node.topology();
    assert!(now.volumes().iter().all(|view| view.site == site("studio")), "it hangs on the laptop");
    let (there, journey) = node.at_their_places(&now).expect("it is not where it belongs");
    assert_eq!(journey, [Journey::Drive { name: "laptop's usb drive".into(), to: site("bank") }].into());
    let drive = there.volume(volume(2)).expect("known");
    assert_eq!((&drive.site, drive.free), (&site("bank"), 0));
    assert_eq!(there.collisions(), [], "the laptop's end is not the bank box's");
}
