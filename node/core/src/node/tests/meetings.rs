//! Computers that meet on a local network count as lost together.

use safelight_proto::record::{Explanation, Lost, Seeding};

use super::repair::newcomer;
use super::verdict::verdict;
use super::*;
use crate::place::Verdict;

const MINUTE: u64 = 60_000;
const DESKTOP: u8 = 1;
const FRIEND: u8 = 2;
const LAPTOP: u8 = 4;

fn set_neighbours(world: &mut World, a: u8, b: u8, present: bool) {
    world.tell(a, Event::Neighbour { peer: id(b), present });
    world.tell(b, Event::Neighbour { peer: id(a), present });
}

/// The sites that node `n` counts at besides its own, on which all nodes must agree.
fn visited(world: &World, n: u8) -> Vec<String> {
    let all = world.node(DESKTOP).visited_sites();
    assert!(world.running().into_iter().all(|other| world.node(other).visited_sites() == all));
    all.get(&id(n)).into_iter().flatten().map(Site::to_string).collect()
}

/// Three sites, and a laptop with volume 5 whose site is called `place`.
fn with_laptop(place: &str) -> World {
    let mut world = three_sites();
    newcomer(&mut world, LAPTOP, 5, Media::Usb, place);
    let admit = Admit { node: id(LAPTOP), role: Role::Studio, site: site(place) };
    world.tell(DESKTOP, Event::SayAs(Box::new(key(AUTHORITY)), vec![Body::Admit(admit)]));
    world.pass(5_000);
    world
}

fn explain(world: &mut World, by: u8, n: u8, explanation: Option<Explanation>) {
    world.tell(by, Event::Say(vec![Body::Seeding(Seeding { node: id(n), at: None, explanation })]));
    world.pass(2_000);
}

#[test]
fn a_layout_that_relied_on_the_laptop_being_elsewhere_is_repaired() {
    let mut world = with_laptop("home");
    let Event::Stored { mut bodies, shards, catalog } = stored(80, 1) else { unreachable!() };
    let Some(Body::Layout(layout)) = bodies.last_mut() else { unreachable!() };
    layout.volumes = [1, 2, 3, 5].map(volume).into();
    world.tell(DESKTOP, Event::Stored { bodies, shards, catalog });
    world.pass(10_000);
    assert_eq!(verdict(&world, DESKTOP), Verdict::Safe);

    set_neighbours(&mut world, DESKTOP, LAPTOP, true);
    for n in world.running() {
        assert_ne!(verdict(&world, n), Verdict::Safe, "one fire takes three of four shards");
    }
    world.pass(20_000);
    assert_eq!(verdict(&world, DESKTOP), Verdict::Safe);
    assert!(world.disk(FRIEND).len() + world.disk(3).len() >= 2, "the vaults alone have enough");
}

#[test]
fn a_laptop_still_counts_at_the_studio_at_night_and_after_a_restart() {
    let mut world = with_laptop("home");
    set_neighbours(&mut world, DESKTOP, LAPTOP, true);
    set_neighbours(&mut world, DESKTOP, LAPTOP, false);
    for n in [DESKTOP, LAPTOP] {
        world.part_from_all(n);
        world.restart(n);
        world.meet_all(n);
    }
    world.pass(16 * MINUTE);
    assert_eq!(visited(&world, LAPTOP), ["studio"]);

    world.has_slept(31 * 24 * 60 * MINUTE);
    world.pass(16 * MINUTE);
    assert!(visited(&world, LAPTOP).is_empty(), "it has stayed away for a month");
}

#[test]
fn a_laptop_counts_at_the_studio_before_its_first_visit_unless_the_owner_says_that_it_stays() {
    let mut world = with_laptop("home");
    assert!(visited(&world, LAPTOP).is_empty());
    let info = NodeInfo { name: "laptop".into(), is_laptop: true, ..NodeInfo::default() };
    world.tell(LAPTOP, Event::Say(vec![info.into()]));
    world.pass(2_000);
    assert_eq!(visited(&world, LAPTOP), ["friend", "studio"]);
    assert!(visited(&world, DESKTOP).is_empty());

    explain(&mut world, DESKTOP, LAPTOP, None);
    assert!(visited(&world, LAPTOP).is_empty());
    explain(&mut world, DESKTOP, LAPTOP, Some(Explanation::Travels));
    assert_eq!(visited(&world, LAPTOP), ["studio"]);
}

#[test]
fn a_laptop_that_is_the_only_studio_counts_at_a_place_with_only_a_nas_until_the_owner_answers() {
    let mut world = three_sites();
    let info = NodeInfo { name: "laptop".into(), is_laptop: true, ..NodeInfo::default() };
    world.tell(DESKTOP, Event::Say(vec![info.into()]));
    world.pass(2_000);
    assert_eq!(visited(&world, DESKTOP), ["friend"]);
    assert_eq!(world.node(DESKTOP).unexplained_laptops()[&id(DESKTOP)].sites, [site("friend")].into());
    explain(&mut world, DESKTOP, DESKTOP, None);
    assert!(visited(&world, DESKTOP).is_empty());
}

#[test]
fn a_vault_that_is_a_laptop_or_travels_counts_at_the_studio_too() {
    let mut world = three_sites();
    let info = NodeInfo { name: "friend".into(), is_laptop: true, ..NodeInfo::default() };
    world.tell(FRIEND, Event::Say(vec![info.into()]));
    explain(&mut world, DESKTOP, 3, Some(Explanation::Travels));
    assert_eq!([FRIEND, 3].map(|vault| visited(&world, vault)), [["studio"], ["studio"]]);
}

#[test]
fn a_laptop_still_counts_at_the_studio_when_the_desktop_there_is_lost() {
    let mut world = with_laptop("home");
    explain(&mut world, DESKTOP, LAPTOP, Some(Explanation::Travels));
    world.part_from_all(DESKTOP);
    world.tell(LAPTOP, Event::Say(vec![Body::Lost(Lost { node: id(DESKTOP), lost: true })]));
    world.pass(2_000);
    assert!(world.node(LAPTOP).manifest().is_lost(&id(DESKTOP)));
    assert_eq!(world.node(LAPTOP).visited_sites()[&id(LAPTOP)], [site("studio")].into());
}

#[test]
fn a_computer_that_travels_to_an_unknown_place_counts_at_all_but_the_cloud() {
    let mut world = three_sites();
    explain(&mut world, DESKTOP, DESKTOP, Some(Explanation::Travels));
    assert_eq!(visited(&world, DESKTOP), ["friend"]);
}

#[test]
fn a_visit_at_the_friends_moves_only_the_laptop_and_ends_by_itself() {
    let mut world = with_laptop("studio");
    ingested(&mut world, DESKTOP, 80, 1);
    world.pass(10_000);
    set_neighbours(&mut world, DESKTOP, LAPTOP, true);
    set_neighbours(&mut world, DESKTOP, LAPTOP, false);
    for is_first_visit in [true, false] {
        set_neighbours(&mut world, LAPTOP, FRIEND, true);
        assert_eq!(visited(&world, LAPTOP), ["friend"]);
        let meetings = world.node(DESKTOP).meetings();
        assert!(
            meetings.iter().all(|met| met.visitor == id(LAPTOP)),
            "the desktop has not seen the friend's NAS"
        );
        if !is_first_visit {
            explain(&mut world, DESKTOP, LAPTOP, Some(Explanation::Travels));
            assert!(visited(&world, FRIEND).is_empty());
            assert_eq!(verdict(&world, DESKTOP), Verdict::Safe);
        }
        set_neighbours(&mut world, LAPTOP, FRIEND, false);
        world.pass(16 * MINUTE);
        assert_eq!(visited(&world, LAPTOP).is_empty(), is_first_visit);
    }
}

#[test]
fn a_nas_in_the_studio_counts_there_also_if_the_laptop_is_away_and_does_not_see_it() {
    let mut world = with_laptop("studio");
    set_neighbours(&mut world, DESKTOP, LAPTOP, true);
    set_neighbours(&mut world, DESKTOP, LAPTOP, false);
    set_neighbours(&mut world, DESKTOP, FRIEND, true);
    assert_eq!(visited(&world, FRIEND), ["studio"]);
}

#[test]
fn a_nas_that_was_filled_in_the_studio_counts_there_until_it_has_moved() {
    let mut world = three_sites();
    set_neighbours(&mut world, DESKTOP, FRIEND, true);
    explain(&mut world, DESKTOP, FRIEND, None);
    assert_eq!(visited(&world, FRIEND), ["studio"], "it is still there, whatever the owner says");
    world.part_from_all(FRIEND);
    world.pass(16 * MINUTE);
    assert_eq!(visited(&world, FRIEND), ["studio"], "it may only be switched off");
    explain(&mut world, DESKTOP, FRIEND, None);
    assert!(world.node(DESKTOP).meetings().is_empty(), "its own record has not been withdrawn, but is void");
}

#[test]
fn only_the_owner_can_call_a_network_a_vpn() {
    let mut world = three_sites();
    set_neighbours(&mut world, DESKTOP, FRIEND, true);
    explain(&mut world, FRIEND, FRIEND, Some(Explanation::Vpn));
    assert_eq!(visited(&world, FRIEND), ["studio"]);
    explain(&mut world, DESKTOP, FRIEND, Some(Explanation::Vpn));
    assert!(visited(&world, FRIEND).is_empty() && visited(&world, DESKTOP).is_empty());
}

#[test]
fn the_owners_answer_settles_who_travels() {
    let mut world = with_laptop("home");
    set_neighbours(&mut world, DESKTOP, LAPTOP, true);
    assert_eq!(visited(&world, DESKTOP), ["home"], "either may have been carried");
    explain(&mut world, DESKTOP, LAPTOP, Some(Explanation::Travels));
    assert!(visited(&world, DESKTOP).is_empty());
    assert_eq!(visited(&world, LAPTOP), ["studio"]);
    assert!(world.node(FRIEND).meetings().iter().all(|meeting| meeting.is_confirmed));
}

#[test]
fn a_meeting_with_a_stranger_expires_by_the_calendar_so_that_all_newcomers_agree() {
    let mut world = with_laptop("home");
    set_neighbours(&mut world, DESKTOP, LAPTOP, true);
    let records = world.records(FRIEND);
    world.part_from_all(FRIEND);
    world.add(FRIEND, records);
    world.meet(FRIEND, DESKTOP);
    assert!(!world.node(FRIEND).has_answered(&id(LAPTOP)));
    assert_eq!(world.node(FRIEND).meetings().len(), 1);

    let grace = world.node(FRIEND).grace().site;
    world.has_slept(grace + 60 * MINUTE);
    world.tell(FRIEND, Event::Tick);
    assert_eq!(world.node(FRIEND).meetings(), [], "however briefly this node has run");
}

#[test]
fn a_silent_drive_of_any_medium_is_sighted_where_it_is_mounted() {
    for media in [Media::Usb, Media::Nas, Media::Cloud] {
        let mut world = three_sites();
        let Body::Volume(info) = volume_info(3, media) else { unreachable!("a volume") };
        world.tell(2, Event::Say(vec![Body::from(VolumeInfo { trust_declared: false, ..*info })]));
        world.pass(10_000);
        let is_sighted =
            |world: &World| world.node(1).current_sightings(&[volume(3)].into()).contains_key(&volume(3));
        assert!(!is_sighted(&world), "its own computer has it, so this is a copy");
        world.part_from_all(2);
        assert!(is_sighted(&world), "{media:?}");
    }
}

#[test]
fn a_vault_sights_a_drive_as_a_studio_does() {
    let mut world = three_sites();
    let Body::Volume(info) = volume_info(2, Media::Usb) else { unreachable!("a volume") };
    let info = VolumeInfo { trust_declared: false, absent: world.clocks(1).wall, ..*info };
    world.tell(1, Event::Say(vec![Body::from(info.clone())]));
    world.pass(10_000);
    let sightings = world.node(FRIEND).current_sightings(&[volume(2)].into());
    let report = NodeInfo { name: "friend".into(), sightings, ..NodeInfo::default() };
    world.tell(FRIEND, Event::Say(vec![Body::from(report)]));
    world.pass(10_000);
    assert_eq!(world.node(1).sighted_on(world.node(1).id(), &info), [world.node(FRIEND).id()]);
}

#[test]
fn a_drive_that_was_sighted_since_its_hosts_last_answer_clears_no_card() {
    let mut world = three_sites();
    world.pass(10_000);
    world.part_from_all(2);
    world.pass(10_000);
    let counts = |world: &World| world.node(1).answered_lately().volume(volume(3)).is_some();
    assert!(counts(&world));
    let sightings = [(volume(3), world.clocks(1).wall)].into();
    let info = NodeInfo { name: "studio".into(), sightings, ..NodeInfo::default() };
    world.tell(1, Event::Say(vec![Body::from(info)]));
    assert!(!counts(&world));
    world.meet_all(2);
    world.pass(10_000);
    assert!(counts(&world));
}

#[test]
fn a_share_that_two_computers_use_is_lost_with_the_site_of_either() {
    let mut world = three_sites();
    let Body::Volume(info) = volume_info(3, Media::Nas) else { unreachable!("a volume") };
    let found = VolumeInfo { same_drive_as: [volume(2)].into(), trust_declared: false, ..*info };
    world.tell(2, Event::Say(vec![Body::from(found)]));
    world.pass(10_000);
    for node in 1..=3 {
        let topology = world.node(node).topology();
        assert!(topology.share_a_drive(volume(2), volume(3)));
        let sites = |v| BTreeSet::from_iter(topology.volume(volume(v)).expect("known").sites());
        assert_eq!((sites(2).len(), sites(2)), (2, sites(3)));
    }
}
