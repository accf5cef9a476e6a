//! Vaults prove again and again what they hold.

use super::*;

const PERIOD: u64 = 80_000;

fn every(period: u64) -> Event {
    Event::Configure(Settings { audit_period: period, ..Settings::default() })
}

/// A roll that is spread and proven; what was asked until then is forgotten.
fn proven(period: u64) -> (World, RollId) {
    let mut world = three_sites();
    for n in 1..=3 {
        world.tell(n, every(period));
    }
    let roll = ingested(&mut world, 1, 80, 1);
    world.pass(10_000);
    assert!(world.node(1).manifest().believed(&roll, &volume(3)));
    assert!(world.node(1).manifest().believed(&roll, &volume(4)));
    world.observer.asked.clear();
    (world, roll)
}

fn asked_of(world: &World, n: u8) -> Vec<u64> {
    world.observer.asked.iter().filter(|(_, _, on, _)| *on == volume(n)).map(|(.., at)| *at).collect()
}

#[test]
fn every_claim_is_proven_anew_in_each_period_and_the_manifest_does_not_grow() {
    let (mut world, roll) = proven(PERIOD);
    let records = world.node(1).manifest().count();
    world.pass(10 * PERIOD);
    for of in [3, 4] {
        let times = asked_of(&world, of);
        assert!((10..=12).contains(&times.len()), "{times:?}");
        for pair in times.windows(2) {
            assert!(
                (PERIOD - PERIOD / 8 - 1_000..=PERIOD + 1_000).contains(&(pair[1] - pair[0])),
                "{times:?}"
            );
        }
    }
    assert!(world.observer.asked.iter().all(|(by, ..)| *by == id(1)), "the studio is within reach and asks");
    assert_eq!(world.node(1).manifest().count(), records);
    assert!(world.node(3).manifest().believed(&roll, &volume(3)));
    assert!(same_records(&world));
}

#[test]
fn a_shard_whose_hash_nobody_lists_does_not_stop_the_audits_of_others() {
    // One of an unknown coding, and one that completes a known coding.
    for coding in [CodingId([66; 16]), CodingId([80; 16])] {
        let (mut world, roll) = proven(PERIOD);
        let shards = Vec::from_iter((0..5).map(|index| Hash::of(&[coding.0[0], index])));
        let shard = Shard { hash: shards[4], bytes: 600_000, roll, coding, index: 4, staged: false };
        let counted = |world: &World| -> usize {
            let manifest = world.node(1).manifest();
            assert!(manifest.believed(&roll, &volume(3)));
            manifest.holdings(&roll).values().filter_map(|held| held.get(&volume(3))).map(BTreeSet::len).sum()
        };
        world.tell(2, Event::Brought(vec![(volume(3), shard)]));
        world.pass(10_000);
        assert_eq!(counted(&world), 1);

        let listed = Coding { roll, coding, k: 2, unit: 4096, shard_bytes: 600_000, shards };
        world.tell(1, Event::Say(vec![Body::Coding(listed)]));
        world.pass(10_000);
        assert_eq!(counted(&world), 2);
    }
}

#[test]
fn a_vault_that_lost_what_it_had_stops_counting_until_it_has_it_again() {
    let (mut world, roll) = proven(PERIOD);
    world.observer.liars.insert(id(2));
    world.pass(PERIOD + 1_000);
    for n in [1, 3] {
        assert!(!world.node(n).manifest().believed(&roll, &volume(3)), "node {n} knows");
        assert!(world.node(n).manifest().believed(&roll, &volume(4)), "the other one is honest");
    }
    world.observer.liars.remove(&id(2));
    world.pass(4_000_000);
    assert!(world.node(3).manifest().believed(&roll, &volume(3)), "it is asked again");
}

#[test]
fn a_vault_whose_finding_a_studios_outranks_does_not_repeat_itself_without_end() {
    let (mut world, roll) = proven(PERIOD);
    // The studio is away, so the cloud asks the friend, who has lost what the studio saw.
    for vault in [2, 3] {
        world.tell(vault, Event::Disconnected(id(1)));
    }
    world.switch_off(1);
    world.observer.liars.insert(id(2));
    world.pass(10 * PERIOD);
    assert!(world.node(3).manifest().believed(&roll, &volume(3)), "a studio's word stands");
    let times = asked_of(&world, 3);
    assert!((3..20).contains(&times.len()), "{times:?}");
}

#[test]
fn a_vault_that_proves_nothing_for_long_is_done_without() {
    let (mut world, roll) = proven(PERIOD);
    repair::newcomer(&mut world, 4, 5, Media::Nas, "office");
    for n in 1..=4 {
        let settings = Settings { audit_period: PERIOD, grace_node: 600_000, ..Settings::default() };
        world.tell(n, Event::Configure(settings));
    }
    world.pass(20_000);
    world.observer.liars.insert(id(2));
    world.pass(PERIOD + 10_000);
    assert!(!repair::is_safe(&world, 1, &roll), "it does not count");
    let wanted = |world: &World| world.node(1).manifest().layout(&roll).expect("laid out").volumes.clone();
    assert!(wanted(&world).contains(&volume(3)), "and may find what it had");
    world.pass(700_000);
    assert!(!wanted(&world).contains(&volume(3)), "that took too long");
    assert!(repair::is_safe(&world, 1, &roll) && repair::is_safe(&world, 3, &roll));
    world.observer.liars.remove(&id(2));
    world.pass(4_000_000);
    assert!(!world.node(1).is_failing(&volume(3)), "it is asked again, and may be put to use again");
}

#[test]
fn who_is_not_believed_does_not_make_its_shards_again_and_again() {
    let (mut world, roll) = proven(PERIOD);
    world.observer.liars.insert(id(2));
    world.pass(PERIOD + 10_000);
    assert!(world.node(3).manifest().is_disproved(&roll, &volume(3)));
    // The studio goes, and one of the vaults has to see to it: the one whose word holds.
    world.switch_off(1);
    for n in [2, 3] {
        world.tell(n, Event::Disconnected(id(1)));
    }
    world.observer.made.clear();
    world.pass(100_000);
    assert_eq!(world.node(2).caretaker(&roll), Some(id(3)));
    assert!(world.observer.made.len() <= 2, "{:?}", world.observer.made);
    for n in [2, 3] {
        let other = 5 - n;
        world.tell(n, Event::Disconnected(id(other)));
    }
    world.observer.made.clear();
    world.pass(100_000);
    assert!(world.observer.made.len() <= 2, "alone it knows what lies here: {:?}", world.observer.made);
}

#[test]
fn who_is_away_or_has_its_drive_elsewhere_has_not_failed() {
    let (mut world, roll) = proven(PERIOD);
    for other in [1, 3] {
        world.part(other, 2);
    }
    let Body::Volume(mut info) = volume_info(4, Media::Usb) else { panic!("a volume") };
    info.absent = world.clocks(1).wall;
    world.tell(3, Event::Say(vec![Body::Volume(info)]));
    world.observer.liars.insert(id(3));
    world.observer.asked.clear();
    world.pass(3 * PERIOD);
    assert!(world.observer.asked.iter().all(|(by, ..)| *by != id(1)), "{:?}", world.observer.asked);
    assert!(world.node(1).manifest().believed(&roll, &volume(3)));
    assert!(world.node(1).manifest().believed(&roll, &volume(4)));
    world.meet(1, 2);
    world.pass(PERIOD);
    assert!(!asked_of(&world, 3).is_empty(), "back, it is asked");
}

#[test]
fn a_proof_that_was_due_while_the_holder_was_away_is_asked_for_when_it_is_back() {
    let (mut world, _) = proven(PERIOD);
    for other in [1, 3] {
        world.part(other, 2);
    }
    world.pass(3 * PERIOD);
    assert_eq!(asked_of(&world, 3), Vec::<u64>::new());
    world.meet(1, 2);
    world.pass(PERIOD / 8);
    assert!(!asked_of(&world, 3).is_empty(), "nothing else is new about its roll");
}

#[test]
fn one_that_never_answers_stops_counting_after_hours() {
    let (mut world, roll) = proven(PERIOD);
    world.observer.mute.insert(id(2));
    world.pass(PERIOD + 60_000);
    assert!(world.node(1).manifest().believed(&roll, &volume(3)), "a few silences prove nothing");
    world.pass(10 * PERIOD);
    assert!(!world.node(1).manifest().believed(&roll, &volume(3)));
}

#[test]
fn a_restart_neither_forgets_nor_repeats_audits() {
    let (mut world, _) = proven(PERIOD);
    let records = world.records(1);
    world.switch_off(1);
    world.pass(PERIOD / 2);
    world.add(1, records);
    world.tell(1, every(PERIOD));
    for peer in [2, 3] {
        world.meet(1, peer);
    }
    world.observer.asked.clear();
    world.pass(PERIOD / 8);
    assert!(world.observer.asked.is_empty(), "it is not their turn yet: {:?}", world.observer.asked);
    world.pass(PERIOD / 2);
    assert!(!asked_of(&world, 3).is_empty() && !asked_of(&world, 4).is_empty());
}

#[test]
fn many_rolls_that_are_due_together_are_asked_a_few_at_a_time() {
    let mut world = three_sites();
    for seed in 0..40 {
        ingested(&mut world, 1, seed, 1);
    }
    world.pass(30_000);
    world.observer.asked.clear();
    world.observer.late = Some(vec![]);
    world.tell(1, every(1_000));
    world.pass(5_000);
    assert_eq!(world.observer.asked.len(), 8, "as many as may be under way");
    let late = world.observer.late.take().expect("just put there");
    world.hear_late(late);
    world.pass(20_000);
    let rolls: BTreeSet<RollId> = world.observer.asked.iter().map(|(_, roll, ..)| *roll).collect();
    assert_eq!(rolls.len(), 40, "and in the end all of them");
}

#[test]
fn a_vault_that_says_its_drive_is_away_does_not_count_for_ever() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 95, 1);
    world.pass(10_000);
    let counts = |world: &World| world.node(1).volume_counts(&volume(3));
    assert!(counts(&world), "proven, and there");
    // By its own word, of a time that never comes, on a medium that is trusted for half a year.
    unplug(&mut world, 2, 3, Media::Usb, u64::MAX);
    world
        .tell(2, Event::Say(vec![Body::Scrubbed(record::Scrubbed { volume: volume(3), shards: 1, bad: 0 })]));
    world.pass(1_000);
    assert!(counts(&world), "the proof is young");
    world.now += 15 * 24 * 3_600_000;
    world.pass(1_000);
    assert!(!counts(&world), "no proof for two periods of audits");
    assert!(world.node(1).manifest().believed(&roll, &volume(3)), "the claim alone was never disproved");
}

#[test]
fn a_dead_drive_that_is_to_leave_is_not_waited_for() {
    let mut world = three_sites();
    unplug(&mut world, 1, 2, Media::Usb, 1_000_000);
    world.pass(1_000);
    assert!(world.node(1).volume_counts(&volume(2)), "it travels, and is trusted");
    let what = record::Leaver::Volume(volume(2));
    world.tell(1, Event::Say(vec![Body::Retired(record::Retired { what, retired: true })]));
    world.pass(1_000);
    assert!(!world.node(1).volume_counts(&volume(2)));
}

#[test]
fn a_second_removal_of_the_same_node_stops_no_audits() {
    let mut world = three_sites();
    for n in 1..=3 {
        world.tell(n, every(PERIOD));
    }
    let roll = ingested(&mut world, 2, 60, 3);
    ingested(&mut world, 1, 61, 1);
    world.pass(10_000);
    for _ in 0..2 {
        let authority = Some(Box::new(key(AUTHORITY)));
        world.tell(1, Event::Remove { node: id(2), authority, confirmed: Confirmed::default() });
        world.pass(PERIOD);
    }
    world.observer.asked.clear();
    world.pass(3 * PERIOD);
    for roll in [roll, RollId([61; 32])] {
        let asked = world
            .observer
            .asked
            .iter()
            .filter(|(_, of, volume, _)| (*of, *volume) == (roll, self::volume(4)));
        assert!(asked.count() >= 2, "{roll:?}: {:?}", world.observer.asked);
    }
}

#[test]
fn no_thief_puts_an_end_to_audits_by_a_word_of_years_to_come() {
    const DAY: u64 = 86_400_000;
    const LAST_MOMENT: u64 = u64::MAX >> 16;
    let cases = [3_650 * DAY, LAST_MOMENT].into_iter().flat_map(|ahead| (0..4).map(move |at| (ahead, at)));
    for (ahead, at) in cases {
        let (mut world, roll) = proven(PERIOD);
        let volume = volume(3);
        let tell_all = |world: &mut World, record: &Record| {
            for n in 1..=3 {
                world.tell(n, Event::Gossip { bytes: record.bytes.to_vec(), token: Token(0) });
            }
        };
        let admit = Body::Admit(Admit { node: id(5), role: Role::Studio, site: site("home") });
        tell_all(&mut world, &Record::sign(library(), Hlc(2), admit, &key(AUTHORITY)));
        let holding = world.node(1).manifest().claim(&roll, &volume).expect("it holds some");
        let audit = |passed| Body::Audit(record::Audit { roll, volume, holding, passed });
        let lost = |lost| Body::Lost(Lost { node: id(3), lost });
        let word = [audit(true), audit(false), lost(true), lost(false)][at].clone();
        let case = format!("{word:?}, {ahead} ahead");
        let when = Hlc::at(world.clocks(1).wall.saturating_add(ahead).min(LAST_MOMENT));
        tell_all(&mut world, &Record::sign(library(), when, word, &key(5)));
        world.pass(2 * PERIOD);
        assert!(asked_of(&world, 3).len() < 20, "nobody repeats what cannot stand: {case}");

        world.tell(
            1,
            Event::Remove {
                node: id(5),
                authority: Some(Box::new(key(AUTHORITY))),
                confirmed: Confirmed::default(),
            },
        );
        world.pass(2 * PERIOD);
        assert!(world.node(1).manifest().believed(&roll, &volume), "it has all: {case}");
        world.observer.liars.insert(id(2));
        world.pass(2 * PERIOD);
        assert!(!world.node(1).manifest().believed(&roll, &volume), "it lost all: {case}");
    }
}
