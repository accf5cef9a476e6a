//! Volumes that are full, or nearly: what finds no room goes elsewhere, and what has far more room takes over.

use proptest::prelude::*;

use super::repair::{is_safe, lose, newcomer};
use super::surplus::{lay_out, minutes, really_safe};
use super::trash::configure;
use super::*;
use crate::node::{TurnedAway, WhatIf, Why};
use crate::place::VolumeView;
use crate::world::drive::Drive;

const SHARD: u64 = 600_000;
const SECOND: u64 = 1_000;

impl World {
    fn drive(&mut self, n: u8) -> &mut Drive {
        self.drives.get_mut(&volume(n)).expect("it was opened")
    }

    /// Gives a volume room for so many shards. From now on its node tells how much there is.
    fn limit(&mut self, n: u8, shards: u64) {
        let media = self.node(1).manifest().volume(&volume(n)).expect("known").1.media;
        let drive = self.drive(n);
        (drive.capacity, drive.media) = (shards * SHARD, media);
        let machine = drive.home;
        self.machines[machine].home.volumes.insert(volume(n));
        self.look_at_volumes(machine);
        self.settle();
    }

    /// Others leave room for so many shards on a volume, and nobody has been told yet.
    fn fill(&mut self, n: u8, left: u64) {
        let drive = self.drive(n);
        drive.foreign = 0;
        drive.foreign = drive.room() - left * SHARD;
    }

    pub(crate) fn shards_on(&self, host: u8, n: u8) -> usize {
        self.disk(host).iter().filter(|(on, _)| *on == volume(n)).count()
    }

    fn refuses(&self, n: u8) -> u64 {
        self.node(1).manifest().volume(&volume(n)).expect("known").1.refuses
    }

    fn wish(&self, roll: &RollId) -> Vec<u8> {
        let layout = self.node(1).manifest().layout(roll).expect("laid out");
        layout.volumes.iter().map(|volume| volume.0[0]).collect()
    }

    fn wishes(&self) -> Vec<Vec<u8>> {
        self.node(1).manifest().rolls().map(|(roll, _)| self.wish(&roll.roll)).collect()
    }
}

/// Studio, friend and cloud; and an office with as much room as one may wish.
fn with_office() -> World {
    let mut world = three_sites();
    newcomer(&mut world, 4, 5, Media::Nas, "office");
    world.pass(5 * SECOND);
    world
}

/// One more hard disk at the studio.
fn add_drive(world: &mut World, n: u8) {
    world.tell(1, Event::Say(vec![volume_info(n, Media::Hdd)]));
    world.tell(1, Event::VolumeOpened { volume: volume(n), shards: vec![] });
    world.pass(2 * SECOND);
}

#[test]
fn what_finds_no_room_goes_to_a_volume_that_has_some() {
    let mut world = with_office();
    world.limit(3, 10);
    world.fill(3, 0);
    let roll = ingested(&mut world, 1, 80, 1);
    assert_eq!(world.wish(&roll), [1, 2, 3, 4], "nobody knows yet");
    world.pass(30 * SECOND);
    assert_eq!(world.refuses(3), SHARD, "everybody knows");
    assert_eq!(world.wish(&roll), [1, 2, 5, 4], "what is held stays, and nothing was made for it");
    assert!(is_safe(&world, 1, &roll) && is_safe(&world, 4, &roll) && really_safe(&world, 80));
    assert_eq!((world.shards_on(1, 1), world.shards_on(4, 5)), (1, 1), "the staged shard went");
    assert_eq!(world.node(2).wants().count(), 0);
    let told = same_records(&world);
    assert!(told);
}

#[test]
fn what_fits_stays_and_the_rest_goes_elsewhere() {
    let mut world = with_office();
    world.limit(3, 10);
    world.fill(3, 2);
    let rolls: Vec<RollId> = (80..85).map(|seed| ingested(&mut world, 1, seed, 1)).collect();
    world.pass(60 * SECOND);
    assert!(rolls.iter().all(|roll| is_safe(&world, 1, roll)));
    assert_eq!(world.shards_on(2, 3), 2);
    let relieved = |roll: &&RollId| world.node(1).manifest().layout(roll).is_some_and(|layout| layout.levels);
    assert_eq!(rolls.iter().filter(relieved).count(), 2, "a drive that others fill is relieved, too");
    assert_eq!(world.shards_on(4, 5), 5);
}

#[test]
fn where_nothing_has_room_it_waits_and_says_so() {
    let mut world = three_sites();
    for (n, room) in [(1, 4), (2, 1), (3, 10), (4, 1)] {
        world.limit(n, room);
    }
    world.fill(3, 0);
    let roll = ingested(&mut world, 1, 80, 1);
    world.pass(60 * SECOND);
    assert!(!is_safe(&world, 1, &roll));
    assert_eq!(world.wish(&roll), [1, 2, 3, 4], "there is no better wish");
    assert_eq!(world.refuses(3), SHARD);
    assert!(!world.node(1).can_be_improved(&roll));
    assert_eq!(world.node(1).pending([roll]).values().sum::<u64>(), 0, "nothing is under way");
    assert!(world.node(1).work().is_empty());
    assert_eq!(
        world.node(3).turned_away(),
        BTreeMap::from([(volume(3), TurnedAway { shards: 1, bytes: SHARD })])
    );
    let before = world.node(1).manifest().count();
    world.pass(600 * SECOND);
    assert_eq!(world.node(1).manifest().count(), before, "and nobody goes on about it");
    assert_eq!(world.shards_on(1, 1), 4, "nothing is given up before all is where it is wanted");

    world.fill(3, 3);
    world.pass(30 * SECOND);
    assert!(is_safe(&world, 1, &roll), "as soon as there is room it comes");
    assert_eq!((world.refuses(3), world.shards_on(1, 1)), (0, 1));
    assert!(world.node(3).turned_away().is_empty());
}

#[test]
fn room_that_comes_and_goes_moves_nothing_twice() {
    let mut world = with_office();
    world.limit(3, 10);
    world.fill(3, 0);
    let roll = ingested(&mut world, 1, 80, 1);
    world.pass(30 * SECOND);
    let wish = world.wish(&roll);
    for (left, seed) in [1, 0, 2, 0, 1].into_iter().zip(100..) {
        world.fill(3, left);
        world.pass(30 * SECOND);
        assert_eq!(world.wish(&roll), wish);
        assert_eq!(world.refuses(3), if left == 0 { SHARD } else { 0 }, "with room for {left}");
        if left > 0 {
            // It turns away only what is asked of it.
            world.fill(3, 0);
            let other = ingested(&mut world, 1, seed, 1);
            world.pass(30 * SECOND);
            assert!(is_safe(&world, 1, &other));
        }
    }
    world.restart(2);
    (1..=4).filter(|n| *n != 2).for_each(|n| world.meet(2, n));
    world.pass(30 * SECOND);
    assert_eq!(world.refuses(3), SHARD, "a restart makes no room");
    assert_eq!(world.wish(&roll), wish);
}

#[test]
fn a_move_that_finds_no_room_is_taken_back() {
    let mut world = with_office();
    let roll = ingested(&mut world, 1, 80, 1);
    world.pass(20 * SECOND);
    world.limit(5, 10);
    world.fill(5, 0);
    lay_out(&mut world, 1, 80, &[1, 2, 5, 4]);
    world.pass(30 * SECOND);
    assert_eq!(world.wish(&roll), [1, 2, 3, 4], "what lies on the friend's drive is wanted there again");
    assert_eq!(world.node(2).surplus_on(&volume(3)), 0);
    assert_eq!(world.node(4).wants().count(), 0);
}

/// `rolls` on the drives of three sites, all of them safe; the studio's hard disk has room for `room` shards.
fn crowded(rolls: u8, room: u64) -> World {
    let mut world = three_sites();
    configure(&mut world, 60 * SECOND, 0);
    world.limit(2, room);
    for seed in 80..80 + rolls {
        ingested(&mut world, 1, seed, 1);
    }
    world.pass(30 * SECOND);
    (80..80 + rolls).for_each(|seed| assert!(really_safe(&world, seed)));
    world
}

#[test]
fn a_new_drive_relieves_a_full_one() {
    let mut world = crowded(19, 20);
    let view = VolumeView {
        id: volume(6),
        name: "new".into(),
        node: id(1),
        role: Role::Studio,
        site: site("studio"),
        media: Media::Hdd,
        free: 1 << 40,
        used: 0,
        also_at: Default::default(),
        same_drive_as: Default::default(),
        maybe_same_drive_as: Default::default(),
        domain: None,
        host: None,
        trust_declared: true,
    };
    let foreseen = world.node(1).forecast(&WhatIf { added: vec![view], ..WhatIf::default() });
    let load = |loads: &BTreeMap<Route, Load>| {
        let levelled = loads.iter().filter(|(route, _)| route.why == Why::Levelled);
        levelled.map(|(route, load)| (route.from, route.to, load.shards)).collect::<Vec<_>>()
    };
    assert_eq!(load(&foreseen.loads), [(id(1), id(1), 2)], "until 15 % will be free");
    assert_eq!(foreseen.rolls, 2);

    add_drive(&mut world, 6);
    assert_eq!(load(&world.node(2).work()), [(id(1), id(1), 2)], "everybody sees what is to be done");
    world.pass(30 * SECOND);
    assert_eq!(world.shards_on(1, 6), 2);
    assert_eq!(
        world.shards_on(1, 2),
        19,
        "the shards that are left over serve until their quarantine is over"
    );
    let moved: Vec<RollId> =
        (80..99).map(|seed| RollId([seed; 32])).filter(|roll| world.wish(roll).contains(&6)).collect();
    assert_eq!(moved, [RollId([80; 32]), RollId([81; 32])], "the oldest went");
    assert!(world.node(1).work().is_empty());
    for _ in 0..30 {
        world.pass(10 * SECOND);
        (80..99).for_each(|seed| assert!(really_safe(&world, seed)));
    }
    assert_eq!((world.shards_on(1, 2), world.shards_on(1, 6)), (17, 2), "and no more than that");
}

#[test]
fn work_under_way_says_that_it_is_levelling() {
    let mut world = crowded(19, 20);
    world.tell(1, Event::Say(vec![volume_info(6, Media::Hdd)]));
    world.pass(5 * SECOND);
    // The shards are laid out for the new drive, which is not open just then.
    world.pass(30 * SECOND);
    let work = world.node(3).work();
    assert!(!work.is_empty() && work.keys().all(|route| route.why == Why::Levelled), "{work:?}");
}

#[test]
fn a_volume_is_relieved_only_where_the_rule_still_holds() {
    let mut world = crowded(19, 20);
    let wishes = world.wishes();
    let levels = world.node(1).levels(world.node(1).pool());
    assert!(
        levels[&volume(2)].is_nearly_full()
            && [1, 3, 4].iter().all(|n| levels[&volume(*n)].could_take(SHARD))
    );
    world.pass(120 * SECOND);
    assert_eq!(world.wishes(), wishes, "two shards of a roll on one drive would break its rule");
}

#[test]
fn what_is_short_of_its_rule_is_not_moved_about() {
    let mut world = crowded(19, 20);
    lose(&mut world, 2, 1);
    let before = world.wishes();
    newcomer(&mut world, 5, 7, Media::Hdd, "studio");
    world.pass(5 * SECOND);
    let levels = |world: &World| {
        let rolls: Vec<RollId> = world.node(1).manifest().rolls().map(|(roll, _)| roll.roll).collect();
        rolls.iter().filter(|roll| world.node(1).manifest().layout(roll).is_some_and(|l| l.levels)).count()
    };
    assert_eq!(levels(&world), 0, "{before:?}");
}

#[test]
fn outside_of_its_hours_a_node_levels_nothing() {
    let mut world = crowded(19, 20);
    let settings = Settings { within_hours: false, ..*world.node(1).settings() };
    world.tell(1, Event::Configure(settings));
    add_drive(&mut world, 6);
    world.pass(60 * SECOND);
    assert_eq!(world.shards_on(1, 6), 0);
    world.tell(1, Event::Configure(Settings { within_hours: true, ..settings }));
    world.pass(60 * SECOND);
    assert_eq!(world.shards_on(1, 6), 2);
}

#[test]
fn a_vault_relieves_its_volume_too_and_a_few_rolls_at_a_time() {
    let mut world = with_office();
    configure(&mut world, 60 * SECOND, 0);
    world.limit(3, 100);
    for seed in 80..179 {
        ingested(&mut world, 1, seed, 1);
    }
    let mut most = 0;
    for _ in 0..60 {
        world.pass(2 * SECOND);
        most = most.max(world.node(4).wants().count());
    }
    assert!(most <= 4, "{most} at once");
    assert_eq!(world.shards_on(4, 5), 14, "99 of 100 are on it, and 85 may stay");
    assert!((80..179).all(|seed| is_safe(&world, 1, &RollId([seed; 32])) && really_safe(&world, seed)));
    minutes(&mut world, 10);
    assert_eq!(world.shards_on(2, 3), 85, "and then its room is free");
}

#[test]
fn who_has_no_room_for_the_whole_roll_lets_another_make_it() {
    let mut world = with_office();
    let roll = ingested(&mut world, 1, 80, 1);
    world.pass(20 * SECOND);
    for (n, room) in [(1, 1), (2, 2)] {
        world.limit(n, room);
    }
    world.pass(10 * SECOND);
    assert_ne!(world.node(3).caretaker(&roll), Some(id(1)), "others have room for all of it");
    for n in 3..=5 {
        world.limit(n, 1);
    }
    world.pass(10 * SECOND);
    assert!(
        world.node(3).caretaker(&roll).is_some(),
        "where nobody has, somebody still says what is to go where"
    );
}

#[test]
fn a_wish_on_who_is_away_protects_nothing() {
    let mut world = with_office();
    let roll = ingested(&mut world, 1, 80, 1);
    world.pass(20 * SECOND);
    // All that is made at the studio lies on one drive: the other has no room.
    world.drive(1).capacity *= 2;
    world.drive(2).capacity = 900_000;
    // The roll has lost two shards; those that take their places are away before they have come.
    world.part_from_all(4);
    lose(&mut world, 2, 1);
    lay_out(&mut world, 1, 80, &[1, 2, 5, 4]);
    assert!(!world.node(1).is_endangered(&roll), "it would survive one more drive");
    lose(&mut world, 3, 1);
    lay_out(&mut world, 1, 80, &[1, 2, 5, 5]);
    assert!(world.node(1).is_endangered(&roll));
    world.pass(10 * SECOND);
    assert_ne!(world.wish(&roll), [1, 2, 5, 5], "it does not wait for the office");
}

/// An hour in the life of a small library whose volumes have room for so many shards each: rolls come, one in a minute; at
/// some time a drive is added, and now and then others fill a volume, or leave it.
fn hour(sizes: [u64; 6], rolls: u8, late: u8, fills: &[(u8, u8)]) -> Result<World, TestCaseError> {
    let mut world = with_office();
    configure(&mut world, 30 * SECOND, 0);
    for (n, size) in (1..=5).zip(sizes) {
        world.limit(n, size);
    }
    let (mut safe, mut changes, mut last) = (BTreeSet::new(), 0, world.wishes());
    for minute in 0..60u8 {
        if minute < rolls {
            ingested(&mut world, 1, 80 + minute, 1);
        }
        if minute == late {
            add_drive(&mut world, 6);
            world.limit(6, sizes[5]);
        }
        for (n, _) in fills.iter().filter(|(_, at)| *at == minute) {
            let drive = world.drive(*n);
            if std::mem::take(&mut drive.foreign) == 0 && drive.room() >= SHARD {
                world.fill(*n, u64::from(minute % 2));
            }
        }
        for _ in 0..8 {
            // A tick in seven seconds will do.
            world.now += 7_000;
            world.pass(500);
            let now: BTreeSet<u8> = (80..80 + rolls).filter(|seed| really_safe(&world, *seed)).collect();
            prop_assert!(now.is_superset(&safe), "{safe:?} were safe, and {now:?} are in minute {minute}");
            safe = now;
            let wishes = world.wishes();
            changes += wishes.iter().zip(&last).filter(|(new, old)| new != old).count();
            last = wishes;
        }
    }
    prop_assert!(changes <= usize::from(rolls) * 6, "{changes} changes of mind about {rolls} rolls");
    Ok(world)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(6))]

    /// Whatever the sizes: nothing takes a roll that was safe below its rule, by what really lies on the disks; what moves
    /// comes to an end, and nothing was moved to and fro on the way there.
    #[test]
    fn levelling_ends_and_harms_nothing(
        sizes in prop::array::uniform6(6..60u64),
        rolls in 4..14u8,
        late in 0..20u8,
        fills in prop::collection::vec((1..6u8, 0..30u8), 0..4),
    ) {
        let mut world = hour(sizes, rolls, late, &fills)?;
        // What was moved once rests for an hour before it may be moved for other reasons.
        minutes(&mut world, 70);
        let before = world.wishes();
        minutes(&mut world, 30);
        prop_assert_eq!(world.wishes(), before, "nothing moves any more");
    }
}

#[test]
fn a_roll_grows_where_others_fill_a_drive_at_once() {
    hour([6, 7, 6, 6, 26, 30], 9, 15, &[(4, 0), (5, 1), (2, 27)]).expect("nothing is harmed");
}
