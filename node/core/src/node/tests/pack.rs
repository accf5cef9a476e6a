//! Packing: dead bytes go, files stay, whoever interferes.

use proptest::prelude::*;
use safelight_proto::record::{Replaced, Trash};

use super::repair::is_safe;
use super::trash::configure;
use super::*;
use crate::event::Measure;
use crate::manifest::Stage;

const SECOND: u64 = 1_000;
const MINUTE: u64 = 60 * SECOND;
/// The roll that most of this is about; its hashes are those of [`stored`].
pub(super) const OLD: RollId = RollId([50; 32]);

fn say_hidden(world: &mut World, n: u8, roll: RollId, places: impl IntoIterator<Item = u32>) {
    let hidden = places.into_iter().collect();
    world.tell(n, Event::Say(vec![Body::Trash(Trash::new(roll, false, hidden))]));
}

/// Takes back files of a roll, as the command does.
pub(super) fn take_back(world: &mut World, n: u8, roll: RollId, places: impl IntoIterator<Item = u32>) {
    let places = [(roll, places.into_iter().collect())].into();
    let words = world.node(n).manifest().undeleting(&places);
    world.tell(n, Event::Say(words.into_iter().map(Body::Trash).collect()));
}

/// Deletes files of a roll, as the command does.
pub(super) fn delete_more(world: &mut World, n: u8, roll: RollId, places: impl IntoIterator<Item = u32>) {
    let places = [(roll, places.into_iter().collect())].into();
    let words = world.node(n).manifest().deleting(&places);
    world.tell(n, Event::Say(words.into_iter().map(Body::Trash).collect()));
}

/// The shell of node `n` measures what it was not told of: all files are of one size.
fn measure(world: &mut World, n: u8) {
    for (roll, hidden, mark) in world.node(n).unmeasured() {
        let measure = Measure { mark, dead: hidden.len() as u64 * 100, of: roll.files * 100 };
        world.tell(n, Event::Measured(roll.roll, measure));
    }
}

fn packing(world: &mut World, n: u8) -> Option<Packing> {
    measure(world, n);
    world.node(n).sparse().into_iter().find(|sparse| sparse.roll == OLD).map(|sparse| sparse.packing)
}

/// Node `n` packs `roll`, whosever turn it is: the new roll has the name and shards of `seed`, all of them on `staged`.
fn pack(world: &mut World, n: u8, roll: RollId, seed: u8, staged: u8) -> RollId {
    let manifest = world.node(n).manifest();
    let (old, _) = manifest.roll(&roll).expect("known");
    let left_out = manifest.hidden(old);
    let (files, shoot) = (old.files - left_out.len() as u64, old.shoot);
    let Event::Stored { mut bodies, shards, catalog } = stored(seed, staged) else { unreachable!("stored") };
    let Some(Body::Roll(body)) = bodies.first_mut() else { unreachable!("the roll comes first") };
    (body.files, body.shoot, body.replaces) = (files, shoot, Some(Replaced { roll, left_out }));
    world.tell(n, Event::Stored { bodies, shards, catalog });
    RollId([seed; 32])
}

/// Node `n` packs what is due to it.
fn pack_due(world: &mut World, n: u8, seed: u8) -> Option<RollId> {
    measure(world, n);
    let (due, left_out) = world.node(n).pack_due(&BTreeSet::new())?;
    assert!(world.node(n).may_replace(&due.roll) && left_out.len() as u64 * 10 > due.files * 3);
    Some(pack(world, n, due.roll, seed, if n == 4 { 5 } else { 1 }))
}

/// Shard files of the roll of that seed on all disks.
fn files(world: &World, seed: u8) -> usize {
    let hashes: Vec<Hash> = (0..4u8).map(|index| Hash::of(&[seed, index])).collect();
    world.disks().into_iter().filter(|(_, hash)| hashes.contains(hash)).count()
}

fn stage(world: &World, n: u8, roll: RollId) -> Stage {
    let manifest = world.node(n).manifest();
    manifest.stage(manifest.roll(&roll).expect("known").0)
}

/// Rolls and files that node `n` shows, of shoot 50.
fn shown(world: &World, n: u8) -> Vec<(u8, u64)> {
    let views = world.node(n).rolls_with_references(&[ShootId([50; 16])].into());
    views.into_iter().map(|view| (view.roll.0[0], view.files)).collect()
}

/// Three sites and a safe roll of ten files.
pub(super) fn library(quarantine: u64, brake: u8) -> World {
    let mut world = three_sites();
    configure(&mut world, quarantine, brake);
    ingested(&mut world, 1, 50, 1);
    world.pass(10 * SECOND);
    assert!(is_safe(&world, 1, &OLD));
    world
}

/// A second studio, at home, with volume 5.
pub(super) fn second_studio(world: &mut World) {
    let admit = Body::Admit(Admit { node: id(4), role: Role::Studio, site: site("home") });
    world.tell(1, Event::SayAs(Box::new(key(AUTHORITY)), vec![admit]));
    let records = world.records(1);
    world.add(4, records);
    world.tell(4, Event::Configure(*world.node(1).settings()));
    world.tell(4, Event::Say(vec![volume_info(5, Media::Ssd)]));
    world.tell(4, Event::VolumeOpened { volume: volume(5), shards: vec![] });
    world.meet_all(4);
    world.pass(5 * SECOND);
}

#[test]
fn a_roll_of_which_much_is_dead_gives_way_and_its_room_is_freed() {
    let mut world = library(20 * SECOND, 0);
    say_hidden(&mut world, 1, OLD, [1, 3, 5]);
    assert_eq!(packing(&mut world, 1), None, "three tenths are not more than 30 %");
    say_hidden(&mut world, 1, OLD, [1, 3, 5, 7]);
    assert!(matches!(packing(&mut world, 1), Some(Packing::Quarantine(_))));
    world.pass(19 * SECOND);
    assert!(pack_due(&mut world, 1, 60).is_none(), "all of it can still be taken back");
    world.pass(2 * SECOND);
    assert_eq!(packing(&mut world, 1), Some(Packing::Due));
    assert!(
        world.node(2).sparse().is_empty() && world.node(2).unmeasured().is_empty(),
        "a vault packs nothing"
    );

    // The new roll cannot reach the others yet.
    world.part_from_all(1);
    let new = pack_due(&mut world, 1, 60).expect("due");
    world.pass(60 * SECOND);
    assert_eq!(packing(&mut world, 1), Some(Packing::Spreading(new)));
    assert_eq!((stage(&world, 1, OLD), stage(&world, 1, new)), (Stage::Shown, Stage::Waiting));
    assert_eq!((shown(&world, 1), files(&world, 50)), (vec![(50, 6)], 4), "the old one stands as it did");
    world.meet_all(1);
    world.pass(10 * SECOND);
    assert!(is_safe(&world, 1, &new));
    for n in 1..=3 {
        assert_eq!(shown(&world, n), [(60, 6)]);
        assert!(world.node(n).is_dead(&OLD), "{n}");
    }
    assert_eq!(files(&world, 50), 4, "it has its quarantine");
    assert_eq!(packing(&mut world, 1), None);
    world.pass(30 * SECOND);
    assert_eq!((files(&world, 50), files(&world, 60)), (0, 4));
    assert!(is_safe(&world, 1, &new) && same_records(&world));
    world.restart(1);
    world.meet_all(1);
    world.pass(MINUTE);
    assert_eq!((files(&world, 60), shown(&world, 1)), (4, vec![(60, 6)]));
}

#[test]
fn its_time_is_counted_as_all_quarantines_are() {
    let mut world = library(3 * MINUTE, 0);
    say_hidden(&mut world, 1, OLD, 0..5);
    world.pass(150 * SECOND);
    assert!(matches!(packing(&mut world, 1), Some(Packing::Quarantine(left)) if left <= 30 * SECOND));
    world.restart(1);
    world.meet_all(1);
    let Some(Packing::Quarantine(left)) = packing(&mut world, 1) else { panic!("it still waits") };
    assert!((30 * SECOND..=90 * SECOND).contains(&left), "what it has run is kept: {left}");
    say_hidden(&mut world, 1, OLD, 0..6);
    assert!(matches!(packing(&mut world, 1), Some(Packing::Quarantine(left)) if left > 175 * SECOND));
    world.pass(4 * MINUTE);
    assert_eq!(packing(&mut world, 1), Some(Packing::Due));
    // Time off counts nothing.
    say_hidden(&mut world, 1, OLD, 0..7);
    world.restart(1);
    world.now += 100 * MINUTE;
    world.meet_all(1);
    assert!(matches!(packing(&mut world, 1), Some(Packing::Quarantine(_))));
}

#[test]
fn what_is_referred_to_or_falls_short_or_has_to_wait_is_left_alone() {
    let mut world = library(SECOND, 0);
    say_hidden(&mut world, 1, OLD, 0..5);
    world.pass(5 * SECOND);
    let settings = *world.node(1).settings();
    world.tell(1, Event::Configure(Settings { within_hours: false, ..settings }));
    assert_eq!(packing(&mut world, 1), Some(Packing::Hours));
    world.tell(1, Event::Configure(settings));
    assert_eq!(packing(&mut world, 1), Some(Packing::Due));
    let Body::Roll(body) = ingested_body(RollId([70; 32]), 70) else { unreachable!("a roll") };
    world.tell(2, Event::Say(vec![Body::from(Roll { references: [OLD].into(), ..*body })]));
    assert_eq!(packing(&mut world, 1), None, "its deleted files may be another shoot's");
    world.tell(1, Event::Say(vec![Body::Trash(Trash::new(RollId([70; 32]), true, [].into()))]));
    assert_eq!(packing(&mut world, 1), Some(Packing::Due));

    let shard = *world.disk(3).iter().next().expect("one");
    world.lose_file(shard);
    world.tell(3, Event::ShardBad { volume: shard.0, hash: shard.1 });
    let waits = packing(&mut world, 1);
    assert!(matches!(waits, Some(Packing::Repair | Packing::Due)), "{waits:?}");
    world.part_from_all(1);
    world.tell(1, Event::Say(vec![Body::Lost(Lost { node: id(3), lost: true })]));
    assert_eq!(packing(&mut world, 1), Some(Packing::Repair));
}

#[test]
fn one_of_two_studios_packs_and_of_two_new_rolls_one_stays() {
    let mut world = library(20 * SECOND, 0);
    second_studio(&mut world);
    say_hidden(&mut world, 1, OLD, 0..5);
    world.pass(25 * SECOND);
    let by = [1, 4].map(|n| packing(&mut world, n));
    assert!(
        by.contains(&Some(Packing::Due)) && by.iter().any(|p| matches!(p, Some(Packing::By(_)))),
        "{by:?}"
    );
    // They do not see each other for a while, and both think it is their turn.
    world.part_from_all(4);
    world.part_from_all(1);
    world.pass(2 * SECOND);
    let (first, second) = (pack(&mut world, 1, OLD, 60, 1), pack(&mut world, 4, OLD, 61, 5));
    world.meet_all(4);
    world.meet_all(1);
    world.pass(15 * SECOND);
    let stays = [first, second].map(|roll| stage(&world, 2, roll));
    assert!(stays.contains(&Stage::Shown) && stays.contains(&Stage::Gone), "{stays:?}");
    assert_eq!(stage(&world, 2, OLD), Stage::Gone);
    world.pass(40 * SECOND);
    let mut left = [50, 60, 61].map(|seed| files(&world, seed));
    left.sort_unstable();
    assert_eq!(left, [0, 0, 4]);
    assert!(same_records(&world));
    assert_eq!(shown(&world, 3).len(), 1);
}

#[test]
fn what_is_said_meanwhile_counts() {
    for after in [false, true] {
        let mut world = library(20 * SECOND, 0);
        say_hidden(&mut world, 1, OLD, 0..5);
        world.pass(25 * SECOND);
        world.part_from_all(1);
        let new = pack(&mut world, 1, OLD, 60, 1);
        if after {
            world.meet_all(1);
            world.pass(10 * SECOND);
            assert_eq!(stage(&world, 1, OLD), Stage::Gone);
        }
        // Place 5 of the old roll is place 0 of the new one.
        take_back(&mut world, 1, OLD, [2]);
        let (roll, place) = if after { (new, 0) } else { (OLD, 5) };
        delete_more(&mut world, 1, roll, [place]);
        if !after {
            assert_eq!(shown(&world, 1), [(50, 5)]);
            world.meet_all(1);
            world.pass(10 * SECOND);
        }
        assert_eq!(shown(&world, 2), [(50, 1), (60, 4)], "one came back, and one is gone");
        world.pass(60 * SECOND);
        assert_eq!((files(&world, 50), files(&world, 60)), (4, 4), "both have something to show");
        let manifest = world.node(1).manifest();
        let deleted = |roll| manifest.deleted(manifest.roll(&roll).expect("known").0);
        assert_eq!((deleted(OLD), deleted(new)), ([0, 1, 3, 4].into(), [0].into()));
        // In time the old roll is packed once more, for the one file.
        let again = pack_due(&mut world, 1, 62).expect("nine tenths of it are dead");
        world.pass(60 * SECOND);
        assert_eq!(shown(&world, 3), [(60, 4), (62, 1)]);
        assert_eq!([50, 60, 62].map(|seed| files(&world, seed)), [0, 4, 4]);
        assert!(is_safe(&world, 3, &again));
    }
}

#[test]
fn a_shoot_that_is_deleted_while_it_is_packed_goes_whole_and_comes_back_whole() {
    let mut world = library(30 * SECOND, 0);
    say_hidden(&mut world, 1, OLD, 0..5);
    world.pass(35 * SECOND);
    world.part_from_all(1);
    let new = pack(&mut world, 1, OLD, 60, 1);
    delete_more(&mut world, 1, OLD, 5..10);
    world.meet_all(1);
    world.pass(10 * SECOND);
    assert_eq!(shown(&world, 2), []);
    assert!([OLD, new].iter().all(|roll| world.node(2).is_dead(roll)));
    take_back(&mut world, 1, OLD, 5..10);
    world.pass(10 * SECOND);
    assert_eq!(shown(&world, 2), [(60, 5)], "what was under way went on");
    world.pass(60 * SECOND);
    assert_eq!((files(&world, 50), files(&world, 60)), (0, 4));
}

#[test]
fn packing_waits_rather_than_trip_the_brake() {
    let mut world = library(5 * SECOND, 5);
    say_hidden(&mut world, 1, OLD, 0..5);
    world.pass(10 * SECOND);
    assert_eq!(packing(&mut world, 1), Some(Packing::Brake), "it is half of the library");
    // One that is made all the same does not get its turn.
    let new = pack(&mut world, 1, OLD, 60, 1);
    world.pass(30 * SECOND);
    assert!(is_safe(&world, 1, &new));
    assert_eq!(stage(&world, 1, new), Stage::Waiting);
    ingested(&mut world, 1, 51, 1);
    world.pass(10 * SECOND);
    ingested(&mut world, 1, 52, 1);
    world.pass(30 * SECOND);
    assert_eq!((stage(&world, 1, OLD), stage(&world, 1, new)), (Stage::Gone, Stage::Shown));
    assert_eq!((files(&world, 50), files(&world, 60)), (0, 4));
    assert!((1..=3).all(|n| world.node(n).braked().is_none()));
}

#[test]
fn a_new_roll_that_went_with_its_maker_is_made_again() {
    let mut world = library(5 * SECOND, 0);
    second_studio(&mut world);
    say_hidden(&mut world, 1, OLD, 0..5);
    world.pass(10 * SECOND);
    world.part_from_all(4);
    let gone = pack(&mut world, 4, OLD, 60, 5);
    // Its records get out, its shards do not.
    let records: Vec<Vec<u8>> = world.record_bytes(4);
    world.tell(1, Event::Told(records));
    for n in 1..=3 {
        assert_ne!(world.disk(n).iter().filter(|(_, hash)| *hash == Hash::of(&[60, 0])).count(), 1);
    }
    world.switch_off(4);
    world.pass(5 * SECOND);
    world.tell(1, Event::Say(vec![Body::Lost(Lost { node: id(4), lost: true })]));
    world.pass(5 * SECOND);
    let new = pack_due(&mut world, 1, 61).expect("nobody can wait for what nobody has");
    world.pass(30 * SECOND);
    assert_eq!(shown(&world, 2), [(61, 5)]);
    assert!(is_safe(&world, 2, &new));
    assert!(world.node(1).manifest().roll(&gone).is_none() || stage(&world, 1, gone) != Stage::Shown);
}

#[test]
fn the_old_roll_serves_again_when_the_new_one_is_lost() {
    let mut world = library(10 * MINUTE, 0);
    say_hidden(&mut world, 1, OLD, 0..5);
    let new = pack(&mut world, 1, OLD, 60, 1);
    world.pass(10 * SECOND);
    assert_eq!(shown(&world, 1), [(60, 5)]);
    for n in 1..=3 {
        let bad: Vec<(VolumeId, Hash)> = world.disk(n).iter().copied().collect();
        for (volume, hash) in bad.into_iter().filter(|(_, h)| (0..4u8).any(|i| Hash::of(&[60, i]) == *h)) {
            world.lose_file((volume, hash));
            world.tell(n, Event::ShardBad { volume, hash });
        }
    }
    world.pass(70 * SECOND);
    assert_eq!(shown(&world, 2), [(50, 5)]);
    assert_eq!((stage(&world, 2, OLD), stage(&world, 2, new)), (Stage::Shown, Stage::Waiting));
}

#[test]
fn pieces_of_a_large_file_that_was_left_out_go_too() {
    let mut world = three_sites();
    configure(&mut world, 20 * SECOND, 0);
    // The roll refers to one that has no files of its own and carries the first piece of a file.
    let piece = ingested_piece(&mut world, 71);
    let Event::Stored { mut bodies, shards, catalog } = stored(50, 1) else { unreachable!("stored") };
    let Some(Body::Roll(body)) = bodies.first_mut() else { unreachable!("the roll comes first") };
    body.references = [piece].into();
    world.tell(1, Event::Stored { bodies, shards, catalog });
    world.pass(10 * SECOND);
    say_hidden(&mut world, 1, OLD, 0..5);
    world.pass(25 * SECOND);
    pack_due(&mut world, 1, 60).expect("due");
    world.pass(10 * SECOND);
    assert!([OLD, piece].iter().all(|roll| world.node(3).is_dead(roll)), "nothing refers to the piece");
    take_back(&mut world, 1, OLD, [2]);
    world.pass(5 * SECOND);
    assert!([OLD, piece].iter().all(|roll| !world.node(3).is_dead(roll)), "the file is wanted again");
    delete_more(&mut world, 1, OLD, [2]);
    world.pass(40 * SECOND);
    assert_eq!([50, 71, 60].map(|seed| files(&world, seed)), [0, 0, 4]);
}

/// A roll at studio 1 without files of its own.
fn ingested_piece(world: &mut World, seed: u8) -> RollId {
    let Event::Stored { mut bodies, shards, catalog } = stored(seed, 1) else { unreachable!("stored") };
    let Some(Body::Roll(body)) = bodies.first_mut() else { unreachable!("the roll comes first") };
    (body.files, body.bytes) = (0, 0);
    world.tell(1, Event::Stored { bodies, shards, catalog });
    RollId([seed; 32])
}

#[derive(Debug, Clone)]
enum Act {
    /// Some files, by their places in the first roll; the word is on the roll that shows them, or on the first.
    Delete {
        by: bool,
        files: BTreeSet<u32>,
        unaware: bool,
    },
    TakeBack {
        by: bool,
        file: u32,
    },
    /// Whosever turn it is.
    Pack(bool),
    Restart(u8),
    Pass(u64),
}

fn acts() -> impl Strategy<Value = Vec<Act>> {
    let act = prop_oneof![
        3 => (any::<bool>(), prop::collection::btree_set(0u32..10, 1..5), any::<bool>())
            .prop_map(|(by, files, unaware)| Act::Delete { by, files, unaware }),
        3 => (any::<bool>(), 0u32..10).prop_map(|(by, file)| Act::TakeBack { by, file }),
        4 => any::<bool>().prop_map(Act::Pack),
        1 => (1u8..=4).prop_map(Act::Restart),
        4 => (1u64..12).prop_map(Act::Pass),
    ];
    prop::collection::vec(act, 1..30)
}

/// What of the lineage is where: for each file the roll that owns it, and its place there.
fn owners(node: &Node) -> BTreeMap<u32, Vec<(RollId, u32)>> {
    let manifest = node.manifest();
    let mut owners: BTreeMap<u32, Vec<(RollId, u32)>> = BTreeMap::new();
    for (file, (carrier, place)) in
        (0..10).flat_map(|file| manifest.carriers(&OLD, file).into_iter().map(move |carrier| (file, carrier)))
    {
        let elsewhere = manifest.relative(&carrier).is_some_and(|r| r.elsewhere.contains(&place));
        if !elsewhere {
            owners.entry(file).or_default().push((carrier, place));
        }
    }
    owners
}

/// Every file that is not deleted is shown by exactly one roll, and that can be read from the disks.
fn check(world: &World, deleted: &BTreeSet<u32>) -> Result<(), TestCaseError> {
    for node in world.running().into_iter().map(|n| world.node(n)) {
        for (file, owners) in owners(node) {
            prop_assert_eq!(owners.len(), 1, "file {} is owned by {:?}", file, owners);
            let (roll, place) = owners[0];
            let manifest = node.manifest();
            let (body, _) = manifest.roll(&roll).expect("known");
            let hidden = manifest.hidden(body).contains(&place);
            prop_assert_eq!(hidden, deleted.contains(&file), "file {} at {}", file, roll.short());
            if !hidden {
                prop_assert!(manifest.is_shown(body) && !node.is_dead(&roll));
                prop_assert!(files(world, roll.0[0]) >= 2, "file {} is lost with {}", file, roll.short());
            }
        }
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]

    /// Whatever is deleted, taken back, packed by whom and ended in whatever order: no file that stands is ever without a
    /// roll that stands and can be read, none is shown twice, and in the end the disks hold nothing that is not needed.
    #[test]
    fn no_file_that_stands_is_ever_without_its_roll(acts in acts()) {
        let mut world = library(5 * SECOND, 0);
        second_studio(&mut world);
        let (mut deleted, mut next) = (BTreeSet::new(), 100u8);
        for act in acts.iter().chain([&Act::Pass(40)]) {
            match act {
                Act::Delete { by, files, unaware } => {
                    let n = if *by { 1 } else { 4 };
                    let owners = owners(world.node(n));
                    let mut places: BTreeMap<RollId, BTreeSet<u32>> = BTreeMap::new();
                    for file in files {
                        let (roll, place) = if *unaware { (OLD, *file) } else { owners[file][0] };
                        places.entry(roll).or_default().insert(place);
                    }
                    let words = world.node(n).manifest().deleting(&places);
                    world.tell(n, Event::Say(words.into_iter().map(Body::Trash).collect()));
                    deleted.extend(files);
                }
                Act::TakeBack { by, file } => {
                    let n = if *by { 1 } else { 4 };
                    let (roll, place) = owners(world.node(n))[file][0];
                    // What is gone by now is gone; the command says so.
                    if files(&world, roll.0[0]) >= 4 {
                        take_back(&mut world, n, roll, [place]);
                        deleted.remove(file);
                    }
                }
                Act::Pack(by) => {
                    let n = if *by { 1 } else { 4 };
                    measure(&mut world, n);
                    let due = world.node(n).sparse().into_iter().find(|sparse| {
                        matches!(sparse.packing, Packing::Due | Packing::By(_) | Packing::Spreading(_))
                    });
                    if let Some(sparse) = due {
                        pack(&mut world, n, sparse.roll, next, if n == 4 { 5 } else { 1 });
                        next += 1;
                    }
                }
                Act::Restart(n) => {
                    world.part_from_all(*n);
                    world.restart(*n);
                    world.meet_all(*n);
                    // Within one millisecond a clock that starts anew is behind those that saw more.
                    world.pass(SECOND);
                }
                Act::Pass(seconds) => for _ in 0..*seconds {
                    world.pass(SECOND);
                    check(&world, &deleted)?;
                },
            }
            check(&world, &deleted)?;
        }
        let manifest = world.node(1).manifest();
        for (roll, _) in manifest.rolls() {
            let here = files(&world, roll.roll.0[0]);
            let waits = here > 0 && manifest.stage(roll) == Stage::Waiting;
            prop_assert!(!waits, "{} waits for ever", roll.roll.short());
            prop_assert_eq!(here, if manifest.is_shown(roll) { 4 } else { 0 }, "{}", roll.roll.short());
        }
    }
}
