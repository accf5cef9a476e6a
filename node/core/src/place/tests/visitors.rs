//! Volumes that are lost with several sites.

use proptest::prelude::*;
use safelight_proto::drive_identity::{ANY_SERVER, digits};

use super::*;
use crate::place::evaluate_roll;

const SITES: [&str; 4] = ["studio", "home", "friend", "cloud"];

fn visiting(view: VolumeView, sites: &[&str]) -> VolumeView {
    VolumeView { also_at: sites.iter().map(|name| site(name)).collect(), ..view }
}

fn survives(volumes: &[VolumeView], plan: &Plan, lost: &str) -> bool {
    let is_left =
        |id: &&VolumeId| volumes.iter().any(|v| v.id == **id && v.sites().all(|at| at.name() != lost));
    plan.assignment.iter().filter(is_left).count() >= usize::from(plan.k)
}

#[test]
fn a_laptop_between_two_sites_does_not_make_them_one() {
    let topology = Topology::new([
        volume(1, "studio", Media::Hdd, 100 * GB),
        volume(2, "home", Media::Nas, 100 * GB),
        visiting(volume(3, "home", Media::Ssd, 100 * GB), &["studio"]),
    ]);
    assert!(plan(&topology, "3-2-1").meets && plan(&topology, "3-2-1 full").meets);
    assert!(topology.collisions().is_empty());
}

#[test]
fn a_laptop_alone_is_no_second_site() {
    let topology = Topology::new([
        volume(1, "studio", Media::Hdd, 100 * GB),
        volume(2, "studio", Media::Nas, 100 * GB),
        visiting(volume(3, "home", Media::Ssd, 100 * GB), &["studio"]),
    ]);
    assert!(!plan(&topology, "3-2-1").meets && !plan(&topology, "3-2-1 full").meets);
    assert!(topology.collisions().is_empty(), "they are not on one computer");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn plans_and_verdicts_hold_for_every_site_and_a_visitor_never_hurts(
        drawn in prop::collection::vec((0..4usize, 0..4usize, prop::option::weighted(0.4, 0..4usize)), 3..7),
    ) {
        let volumes: Vec<VolumeView> = (1u8..).zip(drawn).map(|(n, (at, media, also))| {
            let also = Vec::from_iter(also.filter(|also| *also != at).map(|also| SITES[also]));
            visiting(volume(n, SITES[at], Media::ALL[media], 100 * GB), &also)
        }).collect();
        let topology = Topology::new(volumes.clone());
        let planned = plan(&topology, "3-2-1");
        let standing = evaluate_roll(&topology, &rule("3-2-1"), &carried_out(1, &planned, GB));
        prop_assert_eq!(standing.offsite, SITES.iter().all(|lost| survives(&volumes, &planned, lost)));
        prop_assert!(!planned.meets || standing.met());

        let stationary = Topology::new(volumes.iter().filter(|view| view.also_at.is_empty()).cloned());
        let before = planner(&stationary, rule("3-2-1")).plan(4 * GB);
        prop_assert!(planned.meets || !before.is_ok_and(|plan| plan.meets));
    }
}

#[test]
fn a_roll_that_is_lost_with_the_larger_site_may_still_survive_the_smaller() {
    let topology = Topology::new([
        volume(1, "studio", Media::Hdd, 100 * GB),
        visiting(volume(2, "home", Media::Ssd, 100 * GB), &["studio"]),
    ]);
    let roll = carried_out(1, &plan(&topology, "2-1-0"), GB);
    let survives_home = |topology: &Topology| {
        evaluate_roll(topology, &rule("2-1-1"), &roll).sites.contains(&(site("home"), true))
    };
    assert!(!survives_home(&topology), "the planner sees one place");
    assert!(survives_home(&topology.with_sites_apart()));
}

#[test]
fn volumes_of_two_computers_on_one_drive_or_server_count_as_one() {
    let on = |n, site, media, domain: &str| VolumeView {
        domain: Some(format!("disk {domain}")),
        host: Some(format!("computer {n}")),
        trust_declared: false,
        ..volume(n, site, media, 100 * GB)
    };
    let drives = |volumes: [VolumeView; 2]| Topology::new(volumes).drives();
    let share = on(1, "studio", Media::Nas, "server");
    assert_eq!(drives([share.clone(), on(2, "studio", Media::Nas, "server")]), 1);
    assert_eq!(drives([share.clone(), on(2, "studio", Media::Nas, "another")]), 2);
    let unknown = format!("alias+?{}", digits(ANY_SERVER));
    assert_eq!(drives([share.clone(), on(2, "studio", Media::Nas, &unknown)]), 1);
    let named =
        [on(1, "studio", Media::Nas, "=a+server"), on(2, "studio", Media::Nas, &format!("=b+{unknown}"))];
    assert_eq!(drives(named), 2);
    let elsewhere = on(2, "friend", Media::Nas, "server");
    assert_eq!(drives([share.clone(), elsewhere.clone()]), 2);
    let same_drive_as = [share.id].into();
    assert_eq!(drives([share, VolumeView { same_drive_as, ..elsewhere }]), 1);
    assert_eq!(drives([on(1, "studio", Media::Hdd, "first"), on(2, "studio", Media::Hdd, "first")]), 2);
}
