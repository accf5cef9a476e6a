//! Losses, leavers and newcomers: what is short is made whole wherever the volumes that stay allow it.

use safelight_proto::record::{Leaver, Retired};

use super::*;
use crate::place::evaluate_roll;

/// Whether `roll` meets the default rule by the picture of node `n`.
pub(super) fn is_safe(world: &World, n: u8, roll: &RollId) -> bool {
    let node = world.node(n);
    let (body, _) = node.manifest().roll(roll).expect("known");
    evaluate_roll(&node.topology(), &node.rule_of(body), &node.roll_view(body)).met()
}

/// Node `n` is off, and all others notice.
pub(super) fn switch_off(world: &mut World, n: u8) {
    let others = world.others(n);
    world.switch_off(n);
    others.into_iter().for_each(|other| world.tell(other, Event::Disconnected(id(n))));
}

pub(super) fn lose(world: &mut World, n: u8, by: u8) {
    switch_off(world, n);
    world.tell(by, Event::Say(vec![Body::Lost(Lost { node: id(n), lost: true })]));
}

/// One more vault with a volume, joined by the studio's invite and met by all.
pub(super) fn newcomer(world: &mut World, n: u8, v: u8, media: Media, place: &str) {
    let secret = [n; 16];
    let state = InviteState::new(Role::Vault, u64::MAX);
    world.tell(1, Event::Invite(Hash::of(&secret), state));
    let request = JoinRequest {
        library: library(),
        proof: Proof::Invite(secret),
        site: site(place),
        name: "new".into(),
        comparison: Comparison::Open,
        records: vec![],
    };
    world.tell(1, Event::Join { from: id(n), request, token: Token(1) });
    let Some(JoinReply::Welcome { records, .. }) = world.seen(1).replies.last().cloned() else {
        panic!("node {n} was not let in")
    };
    world.add(n, records.iter().map(|r| Record::parse(library(), r).expect("valid")).collect());
    world.meet_all(n);
    world.tell(n, Event::Say(vec![volume_info(v, media)]));
    world.tell(n, Event::VolumeOpened { volume: volume(v), shards: vec![] });
}

#[test]
fn a_lost_site_is_made_up_for_on_those_that_stay() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 80, 1);
    world.pass(10_000);
    newcomer(&mut world, 4, 5, Media::Nas, "office");
    world.pass(5_000);
    assert!(is_safe(&world, 1, &roll));
    lose(&mut world, 2, 1);
    assert!(!is_safe(&world, 1, &roll), "a shard is gone");
    world.pass(10_000);
    assert!(is_safe(&world, 1, &roll) && is_safe(&world, 3, &roll));
    assert!(world.disk(4).iter().any(|(on, _)| *on == volume(5)), "the newcomer was put to use");
    let (layout, coding) = world.node(1).manifest().laid_out(&roll).expect("laid out");
    assert_eq!(
        (coding.coding, layout.volumes.len()),
        (CodingId([80; 16]), 4),
        "nothing was coded anew for it"
    );
}

#[test]
fn a_newcomer_does_not_take_those_it_has_not_heard_of_for_lost() {
    let mut world = just_met();
    // The vaults hear of the roll before they look again which volumes there are.
    let roll = ingested(&mut world, 1, 85, 1);
    let wanted = world.node(1).manifest().layout(&roll).cloned();
    for _ in 0..3 {
        world.now += 250;
        (2..=3).for_each(|n| world.tell(n, Event::Tick));
    }
    world.pass(10_000);
    for n in 1..=3 {
        assert_eq!(world.node(n).manifest().layout(&roll).cloned(), wanted, "nothing was lost");
        assert_eq!(world.node(n).repairs_waiting().count(), 0);
    }
}

#[test]
fn with_two_sites_left_the_coding_grows() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 81, 1);
    world.pass(10_000);
    lose(&mut world, 2, 1);
    world.pass(20_000);
    assert!(is_safe(&world, 1, &roll), "two drives at the studio and one in the cloud can keep 3-2-1");
    assert!(is_safe(&world, 3, &roll));
}

#[test]
fn vaults_alone_do_what_they_can() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 82, 1);
    world.pass(10_000);
    for vault in [2, 3] {
        world.tell(vault, Event::Disconnected(id(1)));
    }
    world.switch_off(1);
    world.pass(20_000);
    assert_eq!(world.disk(2).len(), 1, "nothing moves while the studio is expected back");
    // The grace runs out.
    world.now += 15 * 24 * 3_600_000;
    world.pass(20_000);
    let view = |n: u8| {
        let node = world.node(n);
        let (body, _) = node.manifest().roll(&roll).expect("known");
        let rule = Rule { copies: 2, media: 1, offsite: 1, ..Rule::default() };
        evaluate_roll(&node.topology(), &rule, &node.roll_view(body)).met()
    };
    assert!(view(2) && view(3), "either of the two vaults can bring all of it back by now");
}

#[test]
fn where_a_vault_has_all_of_a_roll_and_new_shards_are_needed_a_studio_makes_them() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 86, 1);
    world.pass(10_000);
    // The friend's NAS has had all of it made on its drives; then a studio is set up anew, and everything else is gone.
    world.tell(2, Event::Say(vec![volume_info(6, Media::Hdd), volume_info(7, Media::Usb)]));
    for v in [6, 7] {
        world.tell(2, Event::VolumeOpened { volume: volume(v), shards: vec![] });
    }
    let coding = world.node(1).manifest().laid_out(&roll).expect("laid out").1.clone();
    let volumes = vec![volume(3), volume(6), volume(7), volume(3)];
    let layout = Layout { roll, coding: coding.coding, volumes, levels: false };
    world.tell(1, Event::Say(vec![Body::Layout(layout)]));
    world.pass(1_500);
    newcomer(&mut world, 4, 5, Media::Nas, "office");
    lose(&mut world, 3, 1);
    world.pass(60_000);
    assert!(is_safe(&world, 1, &roll));
}

#[test]
fn what_a_restored_node_said_and_has_no_more_is_taken_back() {
    let mut world = three_sites();
    let kept = world.records(2);
    let roll = ingested(&mut world, 1, 87, 1);
    world.pass(10_000);
    assert!(is_safe(&world, 1, &roll));
    // The friend's home is put back to what it was before that roll; its drive lost the shard as well.
    world.disk(2).into_iter().for_each(|file| assert!(world.lose_file(file)));
    world.add(2, kept);
    world.tell(2, Event::VolumeOpened { volume: volume(3), shards: vec![] });
    for other in [1, 3] {
        world.tell(other, Event::Disconnected(id(2)));
        world.meet(other, 2);
    }
    world.pass(500);
    assert!(!is_safe(&world, 1, &roll), "nobody counts on what is not there");
    world.pass(60_000);
    assert!(is_safe(&world, 1, &roll) && world.disk(2).len() == 1, "and it is made again");
}

#[test]
fn a_newcomer_makes_old_shoots_safe() {
    let mut world = World::default();
    world.add(1, founding(1));
    world.tell(1, Event::Say(vec![volume_info(1, Media::Ssd), volume_info(2, Media::Hdd)]));
    for v in [1, 2] {
        world.tell(1, Event::VolumeOpened { volume: volume(v), shards: vec![] });
    }
    // Two copies, one on each drive: all that one site can do.
    let (roll, coding) = (RollId([83; 32]), CodingId([83; 16]));
    let hashes: Vec<Hash> = (0..2u8).map(|index| Hash::of(&[83, index])).collect();
    let body = ingested_body(roll, 83);
    let bodies = vec![
        body,
        Body::Coding(Coding { roll, coding, k: 1, unit: 4096, shard_bytes: 600_000, shards: hashes.clone() }),
        Body::Layout(Layout { roll, coding, volumes: vec![volume(1), volume(2)], levels: false }),
    ];
    let shard = |index: u8| Shard {
        hash: hashes[usize::from(index)],
        bytes: 600_000,
        roll,
        coding,
        index,
        staged: false,
    };
    let shards = vec![(volume(1), shard(0)), (volume(2), shard(1))];
    world.tell(1, Event::Stored { bodies, shards, catalog: Hash::of(&[83]) });
    world.pass(5_000);
    assert!(!is_safe(&world, 1, &roll));
    let before = world.node(1).manifest().count();
    world.pass(60_000);
    assert_eq!(world.node(1).manifest().count(), before, "where nothing can be done, nothing is");
    newcomer(&mut world, 2, 3, Media::Nas, "friend");
    world.pass(20_000);
    assert!(is_safe(&world, 1, &roll), "a third copy at the friend's");
    assert_eq!(world.disk(2).len(), 1);
}

#[test]
fn a_leaving_volume_is_emptied_before_it_goes() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 84, 1);
    newcomer(&mut world, 4, 5, Media::Nas, "office");
    world.pass(10_000);
    world
        .tell(1, Event::Say(vec![Body::Retired(Retired { what: Leaver::Volume(volume(3)), retired: true })]));
    for _ in 0..40 {
        world.pass(500);
        assert!(is_safe(&world, 1, &roll), "never below the rule on the way");
    }
    let (layout, _) = world.node(1).manifest().laid_out(&roll).expect("laid out");
    assert!(!layout.volumes.contains(&volume(3)), "nothing is wanted there any more");
    lose(&mut world, 2, 1);
    assert!(is_safe(&world, 1, &roll), "and nothing is missed when it goes");
}

#[test]
fn two_caretakers_do_no_harm() {
    let mut world = three_sites();
    newcomer(&mut world, 4, 5, Media::Nas, "office");
    let rolls: Vec<RollId> = (90..100).map(|seed| ingested(&mut world, 1, seed, 1)).collect();
    world.pass(20_000);
    // Node 1 and node 3 do not see each other: each thinks that it is its turn.
    world.part(1, 3);
    lose(&mut world, 2, 1);
    world.pass(30_000);
    world.meet(1, 3);
    world.pass(60_000);
    assert!(same_records(&world));
    for roll in rolls {
        for n in [1, 3, 4] {
            assert!(is_safe(&world, n, &roll));
            assert_eq!(world.node(n).wants().count(), 0);
        }
    }
}

#[test]
fn a_pull_that_failed_asks_another_holder() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 86, 1);
    world.pass(10_000);
    newcomer(&mut world, 4, 5, Media::Nas, "office");
    world.pass(2_000);
    // The same shard lies on two volumes, and one holder cannot give it.
    let (coding, hash) = (CodingId([86; 16]), Hash::of(&[86, 2]));
    let shard = Shard { hash, bytes: 600_000, roll, coding, index: 2, staged: false };
    world.tell(1, Event::Brought(vec![(volume(1), shard)]));
    world.pass(1_000);
    assert!(world.lose_file((volume(3), hash)), "it lost the file and does not know");
    world.tell(
        1,
        Event::Say(vec![Body::Layout(Layout {
            roll,
            coding,
            volumes: [1, 2, 5, 4].map(volume).to_vec(),
            levels: false,
        })]),
    );
    world.pass(30_000);
    assert!(world.disk(4).contains(&(volume(5), hash)), "the other one has it");
}

#[test]
fn what_lay_with_a_leaver_that_never_came_back_is_made_again() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 88, 1);
    world.pass(10_000);
    newcomer(&mut world, 4, 5, Media::Nas, "office");
    world.pass(5_000);
    // The friend is to leave, and switches off before anything was fetched from there.
    switch_off(&mut world, 2);
    world.tell(1, Event::Say(vec![Body::Retired(Retired { what: Leaver::Node(id(2)), retired: true })]));
    world.pass(40_000);
    assert!(world.disk(4).iter().any(|(on, _)| *on == volume(5)), "it may be wiped, so it is not waited for");
    assert!(is_safe(&world, 1, &roll) && is_safe(&world, 4, &roll));
}

#[test]
fn a_roll_that_takes_new_shards_waits_for_a_studio_with_a_drive() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 90, 1);
    world.pass(10_000);
    for v in [6, 7] {
        world.tell(2, Event::Say(vec![volume_info(v, Media::Hdd)]));
        world.tell(2, Event::VolumeOpened { volume: volume(v), shards: vec![] });
    }
    world.pass(10_000);
    for (v, media) in [(1, Media::Ssd), (2, Media::Hdd)] {
        let away = world.clocks(1).wall;
        unplug(&mut world, 1, v, media, away);
        let what = Leaver::Volume(volume(v));
        world.tell(1, Event::Say(vec![Body::Retired(Retired { what, retired: true })]));
    }
    world.pass(60_000);
    for n in 1..=3 {
        let node = world.node(n);
        assert!(!is_safe(&world, n, &roll) && !node.can_be_improved(&roll), "vaults make no new codings");
        assert!(node.waits_for_a_studio(&roll));
    }
    world.tell(1, Event::Say(vec![volume_info(8, Media::Ssd)]));
    world.tell(1, Event::VolumeOpened { volume: volume(8), shards: vec![] });
    world.pass(60_000);
    assert!(is_safe(&world, 1, &roll) && !world.node(1).waits_for_a_studio(&roll));
}

/// Vault 2 takes a roll in, but says nothing yet of the records that `is_late` picks. Returns those.
fn stored_without(world: &mut World, is_late: fn(&Body) -> bool) -> Vec<Body> {
    let Event::Stored { bodies, shards, catalog } = stored(9, 3) else { unreachable!("an ingest") };
    let (late, bodies) = bodies.into_iter().partition(is_late);
    world.tell(2, Event::Stored { bodies, shards, catalog });
    late
}

#[test]
fn a_new_roll_whose_records_are_still_arriving_is_not_planned_anew() {
    let kinds: [fn(&Body) -> bool; 2] =
        [|body| matches!(body, Body::Layout(_)), |body| matches!(body, Body::Coding(_))];
    for is_late in kinds {
        let (mut world, roll) = (three_sites(), RollId([9; 32]));
        let late = stored_without(&mut world, is_late);
        world.pass(3_000);
        assert!(world.node(1).manifest().laid_out(&roll).is_none() && world.observer.made.is_empty());
        world.tell(2, Event::Say(late));
        world.pass(60_000);
        assert!(is_safe(&world, 1, &roll) && world.observer.made.is_empty());
    }
}

#[test]
fn a_roll_whose_layout_never_comes_gets_one() {
    let mut world = three_sites();
    stored_without(&mut world, |body| matches!(body, Body::Layout(_)));
    world.pass(60_000);
    assert!(is_safe(&world, 1, &RollId([9; 32])));
}
