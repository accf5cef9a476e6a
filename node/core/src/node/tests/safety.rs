//! The assessment of the library, and the clearance of destructive actions.

use safelight_proto::drive_identity::{digits, server};
use safelight_proto::record::{Leaver, NodeInfo, Retired};

use super::retiring::replaced;
use super::*;
use crate::safety::{
    self, Action, Assessment, Card, Cause, Computer, DriveCheck, Evidence, Fault, Folder, FolderState, Guest,
    Health, Location, Originals, Release, Shards, SharedDrive, Shoot, Silent, Succession, Unstored, Verdict,
};

const HEALTHY: Health = Health { has_stopped_worker: false, cannot_write: false };
const HOUR: u64 = 3_600_000;

/// One shoot as node 1 sees it.
struct Scene {
    computer: Computer,
    rule: Rule,
    originals: Vec<Originals>,
}

impl Scene {
    fn new() -> Self {
        Self { computer: Computer::with_shards_only(HEALTHY), rule: Rule::default(), originals: Vec::new() }
    }

    /// The shoot's originals are its third copy, and lie on the drive with `volume`.
    fn with_originals_on(volume: VolumeId) -> Self {
        let mut scene = Self::new();
        scene.rule = Rule { copies: 2, originals: true, ..Rule::default() };
        scene.computer.folders.push(Folder {
            location: beside(volume),
            state: FolderState::Present,
            unchecked_ms: 0,
            has_unstored_work: false,
        });
        scene.originals.push(Originals {
            folder: 0,
            files: 10,
            missing: 0,
            has_damaged: false,
            has_unreadable: false,
        });
        scene
    }

    fn ask<T>(&self, world: &World, question: impl FnOnce(&Node, &Evidence) -> T) -> T {
        let node = world.node(1);
        let drives = node.visible_drives();
        let ids = shoot_ids(node);
        let shards = Shards::evaluate(node, &drives, &self.rule, None, &node.rolls_with_references(&ids));
        let shoot = Shoot { ids: &ids, rule: self.rule, shards: &shards, originals: self.originals.clone() };
        question(node, &Evidence { computer: &self.computer, drives: &drives, shoots: vec![shoot] })
    }

    fn assess(&self, world: &World) -> Assessment {
        self.ask(world, safety::assess)
    }

    fn blocks_erasing(&self, world: &World, volume: VolumeId) -> Vec<Cause> {
        self.ask(world, |node, evidence| {
            blockers(node, self.computer.health, Action::EraseDrive { volume, evidence })
        })
    }
}

fn shoot_ids(node: &Node) -> BTreeSet<ShootId> {
    node.manifest().rolls().map(|(roll, _)| roll.shoot).collect()
}

fn beside(volume: VolumeId) -> Location {
    Location {
        device: "disk other".into(),
        volumes: [volume].into(),
        found_volumes: Default::default(),
        is_system_drive: false,
    }
}

fn blockers(node: &Node, health: Health, action: Action) -> Vec<Cause> {
    safety::clear(node, health, action).err().map(|refusal| refusal.causes().collect()).unwrap_or_default()
}

fn passed_check() -> DriveCheck {
    DriveCheck { unconfirmed: BTreeSet::new(), unable: BTreeSet::new() }
}

fn safe_library() -> (World, RollId) {
    let mut world = three_sites();
    // Only a node with the reading key judges originals and the journal.
    world.machines[1].role = Role::Studio;
    world.part_from_all(1);
    world.restart(1);
    world.meet_all(1);
    let roll = ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    (world, roll)
}

#[test]
fn every_unknown_on_this_computer_lowers_the_verdict_of_a_safe_library() {
    let (world, _) = safe_library();
    assert!(Scene::new().assess(&world).verdict().is_safe());
    type Change = fn(&mut Computer);
    let changes: [(Change, Cause, Verdict); 9] = [
        (|it| it.health.has_stopped_worker = true, Cause::StoppedWorker, Verdict::AtRisk),
        (|it| it.health.cannot_write = true, Cause::CannotWrite, Verdict::CatchingUp),
        (|it| it.has_unreadable_settings = true, Cause::UnreadableSettings, Verdict::AtRisk),
        (|it| it.backlog = Unstored { files: 2, under_way: 1 }, Cause::Backlog, Verdict::AtRisk),
        (|it| it.uploads = Unstored { files: 1, under_way: 1 }, Cause::Uploads, Verdict::CatchingUp),
        (|it| it.has_orphaned_bucket = true, Cause::OrphanedBucket, Verdict::AtRisk),
        (|it| it.history.is_unwritable = true, Cause::HistoryUnwritable, Verdict::AtRisk),
        (|it| it.history.has_unwritten_changes = true, Cause::HistoryUnderWay, Verdict::CatchingUp),
        (|it| it.unread_drives = [volume(1)].into(), Cause::UnreadDrive(volume(1)), Verdict::CatchingUp),
    ];
    for (change, cause, verdict) in changes {
        let mut scene = Scene::new();
        change(&mut scene.computer);
        let assessment = scene.assess(&world);
        assert_eq!((assessment.concerns()[0].cause, assessment.verdict()), (cause, verdict));
    }
}

#[test]
fn one_shoot_is_assessed_without_the_backlog_of_others_but_with_the_health_of_the_computer() {
    let (world, _) = safe_library();
    let nothing = Unstored { files: 0, under_way: 0 };
    let mut scene = Scene::new();
    scene.computer.backlog = Unstored { files: 1, under_way: 0 };
    assert!(scene.assess(&world).narrowed_to(0, nothing).verdict().is_safe());
    assert_eq!(scene.assess(&world).narrowed_to(0, scene.computer.backlog).verdict(), Verdict::AtRisk);
    scene.computer.health.has_stopped_worker = true;
    assert_eq!(scene.assess(&world).narrowed_to(0, nothing).verdict(), Verdict::AtRisk);
}

#[test]
fn safe_names_the_silent_computer_that_it_relies_on_and_ends_at_the_named_time() {
    let (mut world, _) = safe_library();
    assert_eq!(Scene::new().assess(&world).reliance(), []);
    world.part_from_all(2);
    world.pass(HOUR);
    let assessment = Scene::new().assess(&world);
    assert!(assessment.verdict().is_safe());
    let [reliance] = assessment.reliance() else { panic!("{assessment:?}") };
    assert_eq!(reliance.on, Silent::Computer(id(2)));
    let grace = world.node(1).grace().site;
    assert!(reliance.until_ms.abs_diff(world.clocks(1).wall - HOUR + grace) < 60_000, "{reliance:?}");
}

#[test]
fn an_unplugged_folder_does_not_hide_the_reliance_on_an_unplugged_backup_drive() {
    let (mut world, _) = safe_library();
    let now = world.clocks(1).wall;
    world.tell(1, Event::VolumeGone(volume(2)));
    unplug(&mut world, 1, 2, Media::Hdd, now);
    let mut scene = Scene::with_originals_on(volume(2));
    assert_eq!(scene.assess(&world).reliance(), [], "the originals are the third copy");

    scene.computer.folders[0].state = FolderState::Unplugged { last_seen_ms: now };
    let assessment = scene.assess(&world);
    assert!(assessment.verdict().is_safe(), "{assessment:?}");
    assert!(assessment.reliance().iter().any(|reliance| reliance.on == Silent::Drive(volume(2))));
}

#[test]
fn originals_are_not_erased_on_the_word_of_a_silent_computer() {
    let mut world = replaced(Leaver::Volume(volume(3)));
    let scene = Scene::with_originals_on(volume(3));
    assert_eq!(scene.blocks_erasing(&world, volume(3)), []);
    world.part_from_all(3);
    world.pass(RECENT_ANSWER_MS);
    let held = Cause::HoldsOriginals { volume: volume(3), folder: 0 };
    assert!(scene.blocks_erasing(&world, volume(3)).contains(&held));
}

#[test]
fn a_guest_keeps_the_drive_of_a_retired_computer_in_use() {
    let world = replaced(Leaver::Node(id(2)));
    let mut scene = Scene::new();
    assert_eq!(scene.blocks_erasing(&world, volume(3)), []);
    scene.computer.guests.push(Guest { location: beside(volume(3)), is_needed: true });
    assert_eq!(scene.blocks_erasing(&world, volume(3)), [Cause::HoldsGuest { volume: volume(3), guest: 0 }]);
}

#[test]
fn a_card_needs_a_check_of_the_drives_that_it_depends_on() {
    let (world, roll) = safe_library();
    let files = [(roll, (0..10).collect())].into();
    let blocks = |check: Option<&DriveCheck>| {
        blockers(
            world.node(1),
            HEALTHY,
            Action::FormatCard(&Card {
                files: &files,
                intake: safety::Intake::WHOLE,
                check,
                has_originals: None,
            }),
        )
    };
    assert_eq!(blocks(None), [Cause::DrivesUnchecked]);
    assert_eq!(
        blocks(Some(&DriveCheck { unconfirmed: [id(2)].into(), ..passed_check() })),
        [Cause::DrivesUnconfirmed]
    );
    assert_eq!(blocks(Some(&passed_check())), []);
}

#[test]
fn a_stopped_worker_blocks_every_action() {
    let world = replaced(Leaver::Node(id(2)));
    let ids = shoot_ids(world.node(1));
    let files = [(RollId([84; 32]), (0..10).collect())].into();
    let check = passed_check();
    let card =
        Card { files: &files, intake: safety::Intake::WHOLE, check: Some(&check), has_originals: None };
    let release = Release { ids: &ids, rule: Rule::default(), check: &check, accepts_fewer_copies: false };
    Scene::new().ask(&world, |node, evidence| {
        for action in [
            Action::FormatCard(&card),
            Action::Free(&release),
            Action::Thin { ids: &ids, rule: Rule::default() },
            Action::DeleteShoot,
            Action::EraseDrive { volume: volume(3), evidence },
            Action::WipeComputer { computer: id(2), evidence, succession: None },
        ] {
            assert_eq!(blockers(node, HEALTHY, action), [], "{action:?}");
            let stopped = Health { has_stopped_worker: true, ..HEALTHY };
            assert_eq!(blockers(node, stopped, action), [Cause::StoppedWorker], "{action:?}");
        }
    });
}

#[test]
fn a_drive_is_not_erased_while_it_holds_a_guest_or_unstored_work() {
    let world = replaced(Leaver::Volume(volume(3)));
    let mut scene = Scene::new();
    assert_eq!(scene.blocks_erasing(&world, volume(4)), [Cause::NotRetired]);
    scene.computer.guests.push(Guest { location: beside(volume(4)), is_needed: true });
    scene.computer.guests.push(Guest { location: beside(volume(3)), is_needed: false });
    assert_eq!(scene.blocks_erasing(&world, volume(3)), []);

    scene.computer.guests[1].is_needed = true;
    scene.computer.folders.push(Folder {
        location: beside(volume(3)),
        state: FolderState::Present,
        unchecked_ms: 0,
        has_unstored_work: true,
    });
    let expected = [
        Cause::HoldsUnstoredWork { volume: volume(3), folder: 0 },
        Cause::HoldsGuest { volume: volume(3), guest: 1 },
    ];
    assert_eq!(scene.blocks_erasing(&world, volume(3)), expected);
}

#[test]
fn a_replaced_computer_is_wiped_only_when_all_has_arrived_and_the_library_is_safe() {
    let world = replaced(Leaver::Node(id(2)));
    let done = Succession { has_last_changes: true, has_all_folders: true, old_has_guests: false };
    let blocks = |scene: &Scene, succession: Succession| {
        scene.ask(&world, |node, evidence| {
            blockers(
                node,
                HEALTHY,
                Action::WipeComputer { computer: id(2), evidence, succession: Some(&succession) },
            )
        })
    };
    let mut scene = Scene::new();
    assert_eq!(blocks(&scene, done), []);
    assert_eq!(blocks(&scene, Succession { has_all_folders: false, ..done }), [Cause::FoldersNotMoved]);
    assert_eq!(blocks(&scene, Succession { has_last_changes: false, ..done }), [Cause::ChangesNotMoved]);
    assert_eq!(blocks(&scene, Succession { old_has_guests: true, ..done }), [Cause::HostsGuests]);
    scene.computer.backlog = Unstored { files: 1, under_way: 1 };
    assert_eq!(blocks(&scene, done), [Cause::Backlog]);
}

#[test]
fn originals_on_a_retired_drive_keep_it_in_use_and_stop_counting_when_it_leaves() {
    let (mut world, _) = safe_library();
    let retired = Retired { what: Leaver::Volume(volume(2)), retired: true };
    let mut scene = Scene::with_originals_on(volume(2));
    world.tell(1, Event::Say(vec![Body::Retired(retired)]));
    let held = Cause::HoldsOriginals { volume: volume(2), folder: 0 };
    assert!(scene.blocks_erasing(&world, volume(2)).contains(&held));

    let now = world.clocks(1).wall;
    unplug(&mut world, 1, 2, Media::Hdd, now);
    scene.computer.folders[0].state = FolderState::Unplugged { last_seen_ms: now };
    let concern = scene.assess(&world).shoots()[0].concern().expect("it lacks a copy");
    assert!(
        matches!(concern.cause, Cause::Originals(found) if found.fault == Fault::FolderGone),
        "{concern:?}"
    );

    // The drive was seen after its backup folder had gone, so the owner has kept it for her photos.
    scene.computer.folders[0].state = FolderState::Unplugged { last_seen_ms: now + HOUR };
    let assessment = scene.assess(&world);
    assert!(assessment.verdict().is_safe(), "{assessment:?}");
    assert!(assessment.reliance().iter().any(|reliance| reliance.on == Silent::Folder(0)));
}

#[test]
fn a_drive_that_a_studio_has_seen_counts_there_too_until_its_own_computer_has_it_again() {
    let (mut world, _) = safe_library();
    let also_at =
        |world: &World, node| world.node(node).topology().volume(volume(3)).expect("trusted").also_at.len();
    world.part_from_all(2);
    world.pass(HOUR);
    let sightings = [(volume(3), world.clocks(1).wall)].into();
    world.tell(
        1,
        Event::Say(vec![Body::from(NodeInfo { name: "studio".into(), sightings, ..NodeInfo::default() })]),
    );
    world.pass(10_000);
    assert_eq!([also_at(&world, 1), also_at(&world, 3)], [1, 1]);

    world.meet_all(2);
    world.pass(60_000);
    assert_eq!(also_at(&world, 1), 0, "the drive answers, so the studio saw a copy, or it has gone back");
    world.tell(2, Event::Say(vec![volume_info(3, Media::Nas)]));
    world.pass(10_000);
    world.part_from_all(2);
    world.pass(HOUR);
    assert_eq!([also_at(&world, 1), also_at(&world, 3)], [0, 0]);
}

#[test]
fn a_drive_with_the_backup_folder_of_another_computer_is_not_erased() {
    let world = replaced(Leaver::Volume(volume(3)));
    let mut scene = Scene::new();
    scene.computer.shared_drives.insert(
        volume(3),
        SharedDrive { volumes: BTreeSet::new(), has_other_files: true, has_backlog: false },
    );
    assert_eq!(scene.blocks_erasing(&world, volume(3)), [], "there is no other studio");
    scene.computer.shared_drives.insert(
        volume(3),
        SharedDrive { volumes: [volume(4)].into(), has_other_files: false, has_backlog: false },
    );
    assert_eq!(
        scene.blocks_erasing(&world, volume(3)),
        [Cause::HoldsOtherVolume { volume: volume(3), other: volume(4) }]
    );
}

fn put_on_device(world: &mut World, n: u8, v: u8, media: Media, device: &str) {
    let Body::Volume(info) = volume_info(v, media) else { unreachable!("a volume") };
    let info = VolumeInfo { device: format!("disk {device}"), trust_declared: false, ..*info };
    world.tell(n, Event::Say(vec![Body::from(info)]));
    world.pass(2_000);
}

#[test]
fn a_drive_that_may_serve_a_studios_share_is_not_erased() {
    let mut world = replaced(Leaver::Volume(volume(3)));
    let addresses = vec!["/ip4/10.0.0.5/tcp/4001".to_owned()];
    world.tell(2, Event::Say(vec![NodeInfo { name: "nas".into(), addresses, ..NodeInfo::default() }.into()]));
    put_on_device(&mut world, 2, 3, Media::Nas, "=vault+own");
    let share = digits(&server("10.0.0.5"));
    put_on_device(&mut world, 1, 9, Media::Nas, &share);
    let cause = Cause::MayHoldOtherVolume { volume: volume(3), other: volume(9) };
    let causes = Scene::new().blocks_erasing(&world, volume(3));
    assert!(causes.contains(&cause), "{causes:?}");
    put_on_device(&mut world, 1, 9, Media::Nas, &format!("=share+{share}"));
    assert!(!Scene::new().blocks_erasing(&world, volume(3)).contains(&cause));
}

#[test]
fn a_retired_folder_takes_the_medium_of_the_one_that_stays_on_its_drive() {
    let mut world = three_sites();
    put_on_device(&mut world, 1, 8, Media::Ssd, "inside");
    put_on_device(&mut world, 1, 9, Media::Hdd, "inside");
    let medium = |world: &World| world.node(1).topology().volume(volume(9)).map(|view| view.media);
    assert_eq!(medium(&world), Some(Media::Hdd));
    let retired = Retired { what: Leaver::Volume(volume(9)), retired: true };
    world.tell(1, Event::Say(vec![Body::Retired(retired)]));
    assert_eq!(medium(&world), Some(Media::Ssd));
}

#[test]
fn an_unplugged_drive_counts_where_it_was_last_seen_whoever_misses_it_last() {
    let (mut world, _) = safe_library();
    let miss = |world: &mut World, node: u8| {
        let info = world.node(node).manifest().volume(&volume(3)).expect("known").1.clone();
        let last_seen = world.node(node).reported_present_at(&volume(3)).expect("it was there");
        let absent = world.clocks(node).wall;
        world.tell(node, Event::Say(vec![Body::from(VolumeInfo { absent, last_seen, ..info })]));
        world.pass(10_000);
    };
    world.part_from_all(2);
    world.tell(1, Event::Say(vec![volume_info(3, Media::Nas)]));
    world.pass(10_000);
    miss(&mut world, 1);
    miss(&mut world, 2);
    world.meet_all(2);
    world.pass(60_000);
    for node in 1..=3 {
        assert_eq!(world.node(node).manifest().host_of(&volume(3)), Some(id(1)), "on node {node}");
    }
}
