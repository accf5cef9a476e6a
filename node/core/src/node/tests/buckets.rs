//! A bucket is a vault that its tender runs: it costs money to read, may keep a whole copy, and is stolen with its tender.

use safelight_proto::record::{BucketInfo, Holding, Remove};

use super::repair::{is_safe, newcomer, switch_off};
use super::surplus::{lay_out, minutes};
use super::trash::{configure, delete};
use super::*;
use crate::world::SECOND;
use crate::world::bucket::Bucket;

const TENDER: u8 = 1;
const FRIEND: u8 = 2;
const BUCKET: u8 = 3;
/// A second studio, and the node that it runs for the bucket.
const HEIR: u8 = 5;
const NEW_BUCKET: u8 = 6;

/// The three sites with volume 4 as a bucket, and a roll that is safe as 2 of 4.
fn with_bucket(whole: bool) -> (World, RollId) {
    let mut world = three_sites();
    let machine = &mut world.machines[usize::from(BUCKET)];
    machine.tender = Some(TENDER.into());
    machine.home.volumes.insert(volume(4));
    let drive = world.drives.get_mut(&volume(4)).expect("it is open");
    (drive.media, drive.bucket) = (Media::Cloud, Some(Bucket::new(false, whole)));
    world.pass(5 * SECOND);
    let roll = ingested(&mut world, TENDER, 80, 1);
    world.pass(10 * SECOND);
    assert!(is_safe(&world, TENDER, &roll));
    (world, roll)
}

fn set_whole(world: &mut World, whole: bool) {
    world.bucket_mut(&volume(4)).expect("a bucket").whole = whole;
}

fn lacking(world: &World, n: u8) -> Vec<RollId> {
    world.node(n).rolls_lacking_on(&volume(4)).collect()
}

/// The record of volume `v`.
fn info(world: &World, v: u8) -> VolumeInfo {
    world.node(FRIEND).manifest().volume(&volume(v)).expect("known").1.clone()
}

/// The phrase lets node `n` in, and it meets all.
fn admit(world: &mut World, n: u8, role: Role, place: &str) {
    let mut bodies = vec![Body::Admit(Admit { node: id(n), role, site: site(place) })];
    bodies.extend((role == Role::Studio).then(|| Body::Delegate(Delegate { node: id(n) })));
    world.tell(FRIEND, Event::SayAs(Box::new(key(AUTHORITY)), bodies));
    world.add(n, world.records(FRIEND));
    world.meet_all(n);
}

/// The world of [`with_bucket`] and a second studio.
fn with_heir() -> (World, RollId) {
    let (mut world, roll) = with_bucket(true);
    admit(&mut world, HEIR, Role::Studio, "home");
    (world, roll)
}

fn take_over(world: &mut World) {
    admit(world, NEW_BUCKET, Role::Vault, "cloud");
    world.machines[usize::from(NEW_BUCKET)].tender = Some(HEIR.into());
    world.take_over(NEW_BUCKET.into(), volume(4)).expect("it runs");
    world.pass(10 * SECOND);
}

/// A thief signs with the key of node `by`, and all hear of it.
fn forge(world: &mut World, by: u8, at: Option<Hlc>, body: Body) {
    let at = at.unwrap_or(Hlc::at(world.clocks(HEIR).wall + 1));
    let record = Record::sign(library(), at, body, &key(by));
    for n in world.running() {
        world.tell(n, Event::Gossip { bytes: record.bytes.to_vec(), token: Token(0) });
    }
}

fn remove_tender(world: &mut World, strangers: &[u8]) {
    let confirmed = Confirmed { strangers: strangers.iter().map(|n| id(*n)).collect(), deletions: false };
    let authority = Some(Box::new(key(AUTHORITY)));
    world.tell(HEIR, Event::Remove { node: id(TENDER), authority, confirmed });
}

fn belongs(world: &World, n: u8) -> bool {
    world.node(HEIR).manifest().members().get(&id(n)).is_some()
}

#[test]
fn a_whole_copy_stays_for_as_long_as_it_is_asked_for() {
    let (mut world, roll) = with_bucket(false);
    configure(&mut world, 5 * 60 * SECOND, 0);
    let held = |world: &World| (world.disk(BUCKET).len(), lacking(world, TENDER));
    assert_eq!(held(&world), (1, vec![roll]));
    set_whole(&mut world, true);
    minutes(&mut world, 2);
    assert_eq!(held(&world), (2, vec![]));
    world.observer.sources.clear();
    minutes(&mut world, 15);
    assert_eq!(held(&world), (2, vec![]));
    assert_eq!(world.observer.sources, [], "it was not freed and fetched again");
    assert_eq!(world.node(BUCKET).surplus_on(&volume(4)), 0);
    set_whole(&mut world, false);
    minutes(&mut world, 3);
    assert_eq!(held(&world), (2, vec![]), "not before its quarantine is over");
    minutes(&mut world, 12);
    assert_eq!(held(&world), (1, vec![roll]));
    delete(&mut world, TENDER, roll);
    assert_eq!(lacking(&world, TENDER), [], "nobody misses what is deleted");
}

#[test]
fn a_whole_copy_that_is_not_proven_is_lacking() {
    let (mut world, _) = with_bucket(true);
    world.observer.mute.insert(id(BUCKET));
    let unproven = ingested(&mut world, TENDER, 81, 1);
    world.pass(10 * SECOND);
    assert_eq!((world.disk(BUCKET).len(), lacking(&world, TENDER)), (4, vec![unproven]));
}

#[test]
fn a_bucket_is_asked_for_a_shard_only_after_the_others_failed() {
    let sources = |is_lost: bool| {
        let (mut world, _) = with_bucket(true);
        // Two at once, so that the bucket is the less busy source for one of them.
        ingested(&mut world, TENDER, 81, 1);
        newcomer(&mut world, 4, 5, Media::Nas, "office");
        world.pass(10 * SECOND);
        world.tell(4, Event::VolumeGone(volume(5)));
        for seed in [80, 81] {
            let shard = Hash::of(&[seed, 0]);
            assert!(world.disk(BUCKET).contains(&(volume(4), shard)));
            assert!(!is_lost || world.lose_file((volume(1), shard)));
            lay_out(&mut world, TENDER, seed, &[5, 2, 3, 4]);
        }
        world.observer.sources.clear();
        world.tell(4, Event::VolumeOpened { volume: volume(5), shards: vec![] });
        world.pass(10 * SECOND);
        assert_eq!(world.disk(4).len(), 2);
        world.observer.sources.clone()
    };
    assert_eq!(sources(false), [TENDER, TENDER].map(id));
    assert_eq!(sources(true), [TENDER, TENDER, BUCKET, BUCKET].map(id));
}

#[test]
fn the_tender_takes_care_for_its_bucket_while_it_has_room() {
    let (mut world, roll) = with_bucket(true);
    let caretakers = |world: &World| [TENDER, FRIEND, BUCKET].map(|n| world.node(n).caretaker(&roll));
    // Room for one shard alone puts the tender behind both vaults, of which the bucket holds enough.
    for (free, caretaker) in [(700_000, TENDER), (500_000, BUCKET)] {
        let tight = [1, 2].map(|v| Body::from(VolumeInfo { free, ..info(&world, v) }));
        world.tell(TENDER, Event::Say(tight.into()));
        world.pass(SECOND);
        assert_eq!(caretakers(&world), [Some(id(caretaker)); 3], "with {free} bytes");
    }
}

#[test]
fn nobody_waits_for_a_node_whose_bucket_was_taken_over() {
    let (mut world, roll) = with_heir();
    switch_off(&mut world, BUCKET);
    assert_eq!(Vec::from_iter(world.node(HEIR).silent()), [id(BUCKET)]);
    world.observer.sources.clear();
    take_over(&mut world);
    assert_eq!(Vec::from_iter(world.node(HEIR).silent()), []);
    assert_eq!(world.node(HEIR).replaced_bucket_nodes(), [id(BUCKET)].into());
    assert!(is_safe(&world, HEIR, &roll) && lacking(&world, HEIR).is_empty());
    assert_eq!(world.observer.sources, [], "nothing is uploaded again");
}

#[test]
fn a_tender_is_removed_with_its_bucket_node_and_no_other() {
    let (mut world, _) = with_heir();
    switch_off(&mut world, BUCKET);
    take_over(&mut world);
    remove_tender(&mut world, &[]);
    assert_eq!([TENDER, BUCKET, FRIEND, NEW_BUCKET].map(|n| belongs(&world, n)), [false, false, true, true]);
}

#[test]
fn a_bucket_node_that_the_thief_shut_out_does_not_come_back() {
    let (mut world, _) = with_heir();
    forge(&mut world, TENDER, None, Body::Remove(Remove { node: id(BUCKET) }));
    remove_tender(&mut world, &[]);
    assert!(!belongs(&world, BUCKET));
}

/// Only the node's own record tells whose it is, so the core cannot know better.
#[test]
fn a_bucket_node_that_denies_its_tender_has_to_be_named_as_a_stranger() {
    for tender in [Some(id(FRIEND)), None] {
        for strangers in [&[][..], &[BUCKET]] {
            let (mut world, _) = with_heir();
            let mut said = info(&world, 4);
            said.bucket = said.bucket.zip(tender).map(|(bucket, tender)| BucketInfo { tender, ..bucket });
            forge(&mut world, BUCKET, None, Body::from(said));
            remove_tender(&mut world, strangers);
            assert_eq!(belongs(&world, BUCKET), strangers.is_empty());
        }
    }
}

#[test]
fn the_thiefs_bucket_node_has_no_vote_on_what_he_forged() {
    for strangers in [&[][..], &[BUCKET]] {
        let (mut world, roll) = with_heir();
        let true_one = world.node(HEIR).manifest().body(&roll).expect("known").clone();
        switch_off(&mut world, BUCKET);
        if !strangers.is_empty() {
            let denial = VolumeInfo { bucket: None, ..info(&world, 4) };
            forge(&mut world, BUCKET, None, Body::from(denial));
        }
        forge(&mut world, TENDER, None, Body::from(Roll { wrapped_key: [9; 80], ..true_one.clone() }));
        remove_tender(&mut world, strangers);
        assert!(world.node(HEIR).manifest().body(&roll) == Some(&true_one), "the friend's word stands");
    }
}

#[test]
fn a_takeover_brings_back_what_the_thief_deleted_and_denied_to_hold() {
    let (mut world, roll) = with_heir();
    switch_off(&mut world, BUCKET);
    delete(&mut world, TENDER, roll);
    forge(&mut world, BUCKET, None, Body::Holding(Holding { roll, volume: volume(4), held: vec![] }));
    take_over(&mut world);
    assert!(world.node(HEIR).is_dead(&roll));
    remove_tender(&mut world, &[]);
    world.pass(10 * SECOND);
    assert!(!world.node(HEIR).is_dead(&roll) && lacking(&world, HEIR).is_empty());
}

#[test]
fn a_bucket_that_the_thief_claims_for_ever_is_not_retired_with_him() {
    for by in [TENDER, BUCKET] {
        let (mut world, _) = with_heir();
        switch_off(&mut world, BUCKET);
        let claim = Body::from(info(&world, 4));
        forge(&mut world, by, Some(Hlc(u64::MAX)), claim);
        take_over(&mut world);
        remove_tender(&mut world, &[]);
        assert_eq!(world.node(HEIR).manifest().host_of(&volume(4)), Some(id(NEW_BUCKET)));
        assert!(!world.node(HEIR).is_leaving(&volume(4)));
    }
}

#[test]
fn a_tender_and_its_bucket_free_nothing_until_they_have_heard_from_another_computer() {
    let (mut world, _) = with_bucket(false);
    let has_heard = |world: &World| [TENDER, BUCKET].map(|n| world.node(n).has_heard_enough());
    world.part_from_all(FRIEND);
    world.restart(TENDER);
    world.meet(TENDER, BUCKET);
    assert!(world.node(TENDER).has_synced_with(&id(BUCKET)));
    assert_eq!(has_heard(&world), [false; 2]);
    world.meet_all(FRIEND);
    world.pass(10 * SECOND);
    assert_eq!(has_heard(&world), [true; 2]);
}

fn unread(world: &World, n: u8) -> Vec<VolumeId> {
    world.node(n).unread_buckets().collect()
}

fn declare_lost(world: &mut World, n: u8) {
    world.tell(HEIR, Event::Say(vec![Body::Lost(Lost { node: id(n), lost: true })]));
}

#[test]
fn a_bucket_is_unread_after_a_recovery_until_it_is_taken_over() {
    let (mut world, _) = with_bucket(true);
    switch_off(&mut world, TENDER);
    switch_off(&mut world, BUCKET);
    admit(&mut world, HEIR, Role::Studio, "home");
    assert_eq!(unread(&world, HEIR), [volume(4)]);
    take_over(&mut world);
    assert_eq!(unread(&world, HEIR), []);
}

#[test]
fn a_bucket_is_unread_once_its_tender_is_lost_and_until_it_is_given_up() {
    let (mut world, _) = with_heir();
    switch_off(&mut world, TENDER);
    switch_off(&mut world, BUCKET);
    minutes(&mut world, 30);
    assert_eq!(unread(&world, HEIR), [], "a closed laptop is no alarm");
    declare_lost(&mut world, TENDER);
    assert_eq!(unread(&world, HEIR), [volume(4)]);
    declare_lost(&mut world, BUCKET);
    assert_eq!(unread(&world, HEIR), []);
}
