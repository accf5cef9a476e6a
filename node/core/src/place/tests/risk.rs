//! The yearly risk: against the definition by brute force, against the planner's formula, and as people ask for it.

use std::time::Instant;

use proptest::prelude::*;

use super::*;
use crate::place::{Care, Risk, Risks, yearly_loss};

const CARE: Care = Care { notice_drive: 1.0, notice_site: 14.0, scrub: 30.0 };

/// Drives and sites alone: no sector goes bad.
fn parts_alone() -> LossRates {
    LossRates { unreadable: 0.0, ..LossRates::default() }
}

/// A roll of codings: k, and the holders of each shard.
fn roll(codings: &[(u8, &[&[u8]])]) -> RollView {
    let coding = |(k, shards): &(u8, &[&[u8]])| {
        let holdings = (0u16..)
            .zip(*shards)
            .flat_map(|(index, on)| on.iter().map(move |n| Holding { index, volume: id(*n) }));
        CodingView { k: *k, holdings: holdings.collect(), known_anywhere: shards.len() as u16 }
    };
    RollView {
        roll: RollId([1; 32]),
        sealed_len: GB,
        files: 1,
        needs: Vec::new(),
        codings: codings.iter().map(coding).collect(),
    }
}

/// One coding, a shard on each of these volumes.
fn simple(k: u8, on: &[u8]) -> RollView {
    let shards: Vec<[u8; 1]> = on.iter().map(|n| [*n]).collect();
    roll(&[(k, &shards.iter().map(|one| one.as_slice()).collect::<Vec<_>>())])
}

fn risk(topology: &Topology, rates: &LossRates, rolls: &[RollView]) -> Risk {
    Risks::at(topology, rates, rolls).of(rolls).expect("readable")
}

fn close(left: f64, right: f64) {
    assert!((left - right).abs() <= 1e-9 * right.abs() + 1e-18, "{left:e} and {right:e}");
}

/// The definition: rate × (chance of loss with the part down - with the part up), over every state there is.
fn by_definition(topology: &Topology, rates: &LossRates, rolls: &[RollView]) -> f64 {
    let sites: Vec<Site> = {
        let mut sites: Vec<Site> = topology.volumes().iter().map(|v| v.site.clone()).collect();
        sites.sort();
        sites.dedup();
        sites
    };
    let (year, volumes) = (365.25, topology.volumes());
    let foreign = |site: &Site| !volumes.iter().any(|v| v.site == *site && v.role == Role::Studio);
    let rate = |p: f64| -(1.0 - p).ln();
    let mut parts: Vec<(f64, f64)> =
        volumes.iter().map(|_| (rate(rates.drive), rates.drive_repair_days)).collect();
    parts.extend(sites.iter().map(|site| {
        let vanishes = if foreign(site) { rate(rates.departure) } else { 0.0 };
        (rate(rates.site) + vanishes, rates.site_repair_days)
    }));
    let lost = |down: u32| {
        let up = |id: VolumeId| {
            let at = volumes.iter().position(|v| v.id == id).expect("known");
            let site = sites.iter().position(|site| *site == volumes[at].site).expect("known");
            down & (1 << at) == 0 && down & (1 << (volumes.len() + site)) == 0
        };
        rolls.iter().any(|roll| {
            !roll.codings.iter().any(|coding| {
                let mut alive: Vec<u16> =
                    coding.holdings.iter().filter(|h| up(h.volume)).map(|h| h.index).collect();
                alive.sort_unstable();
                alive.dedup();
                alive.len() >= usize::from(coding.k)
            })
        })
    };
    let mut sum = 0.0;
    for down in (0u32..1 << parts.len()).filter(|down| lost(*down)) {
        for (part, (rate, _)) in parts.iter().enumerate() {
            let others = (0..parts.len()).filter(|at| *at != part).map(|at| {
                let q = parts[at].0 * parts[at].1 / year;
                if down & (1 << at) != 0 { q } else { 1.0 - q }
            });
            let chance: f64 = others.product();
            sum += if down & (1 << part) != 0 { rate * chance } else { -rate * chance };
        }
    }
    sum
}

fn five() -> Topology {
    topology(&[
        ("studio", "ssd"),
        ("studio", "hdd"),
        ("friend", "nas"),
        ("friend", "hdd"),
        ("cloud", "cloud"),
    ])
}

/// Some holders of each of some shards, of up to two codings.
fn any_roll() -> impl Strategy<Value = RollView> {
    let shards = prop::collection::vec(prop::collection::btree_set(1u8..6, 1..3), 1..5);
    prop::collection::vec((1u8..4, shards), 1..3).prop_map(|codings| {
        let codings: Vec<(u8, Vec<Vec<u8>>)> = codings
            .into_iter()
            .map(|(k, shards)| {
                (k.min(shards.len() as u8), shards.into_iter().map(|on| on.into_iter().collect()).collect())
            })
            .collect();
        let borrowed: Vec<(u8, Vec<&[u8]>)> =
            codings.iter().map(|(k, on)| (*k, on.iter().map(Vec::as_slice).collect())).collect();
        let codings: Vec<(u8, &[&[u8]])> = borrowed.iter().map(|(k, on)| (*k, on.as_slice())).collect();
        roll(&codings)
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn whatever_is_held_the_risk_is_that_of_the_definition(rolls in prop::collection::vec(any_roll(), 1..4)) {
        let rates = parts_alone();
        let expected = by_definition(&five(), &rates, &rolls);
        let got = risk(&five(), &rates, &rolls);
        close(got.total(), -(-expected).exp_m1());
        let stay = LossRates { departure: 0.0, ..rates };
        close(got.hardware_and_sites, -(-by_definition(&five(), &stay, &rolls)).exp_m1());
    }

    #[test]
    fn more_shards_add_no_risk(roll in any_roll(), more in 1u8..6) {
        let before = risk(&five(), &LossRates::default(), std::slice::from_ref(&roll)).total();
        let mut better = roll;
        let next = better.codings[0].holdings.iter().map(|h| h.index).max().unwrap_or(0) + 1;
        better.codings[0].holdings.push(Holding { index: next, volume: id(more) });
        let after = risk(&five(), &LossRates::default(), &[better]).total();
        prop_assert!(after <= before * (1.0 + 1e-9), "{before:e}, then {after:e}");
    }
}

#[test]
fn for_a_plan_it_is_what_the_planner_ranks_by() {
    for volumes in [
        &[("studio", "ssd"), ("friend", "nas"), ("cloud", "cloud")][..],
        &[
            ("studio", "ssd"),
            ("studio", "hdd"),
            ("friend", "nas"),
            ("friend", "hdd"),
            ("cloud", "cloud"),
            ("cloud", "ssd"),
        ],
        &[("studio", "ssd"), ("friend", "nas"), ("cloud", "cloud"), ("bank", "usb"), ("home", "hdd")],
    ] {
        let topology = topology(volumes);
        let plan = plan(&topology, "3-2-1");
        let planned = yearly_loss(&topology, &LossRates::default(), plan.k, &plan.assignment);
        let held = risk(&topology, &parts_alone(), &[carried_out(1, &plan, GB)]);
        close(held.total(), -(-planned).exp_m1());
    }
}

#[test]
fn what_lies_alike_fails_together_and_what_does_not_adds_up() {
    let topology = five();
    let rates = parts_alone();
    let (here, there) = (simple(1, &[1, 3]), simple(1, &[2, 5]));
    let one = risk(&topology, &rates, std::slice::from_ref(&here)).total();
    let many: Vec<RollView> = (0..1000).map(|_| here.clone()).collect();
    close(risk(&topology, &rates, &many).total(), one);
    let other = risk(&topology, &rates, std::slice::from_ref(&there)).total();
    let both = risk(&topology, &rates, &[here, there]).total();
    assert!(both > one.max(other) && both < one + other, "{one:e}, {other:e}, {both:e}");
}

#[test]
fn only_what_counts_counts() {
    let (topology, rates) = (five(), LossRates::default());
    let whole = risk(&topology, &rates, &[simple(2, &[1, 3, 5])]).total();
    let short = risk(&topology, &rates, &[simple(2, &[1, 3])]).total();
    assert!(short > 50.0 * whole, "{short:e} {whole:e}");
    // A volume that the topology does not know is away or lost.
    close(risk(&topology, &rates, &[simple(2, &[1, 3, 9])]).total(), short);
    let mut risks = Risks::new(&topology, CARE, &[]);
    assert_eq!(risks.of(&[simple(2, &[1, 9])]), None, "it cannot be read");
    assert_eq!(risks.of(&[]).map(|risk| risk.total()), Some(0.0));
}

#[test]
fn only_sites_without_a_studio_vanish() {
    let (topology, rates) = (five(), LossRates::default());
    let at_home = risk(&topology, &rates, &[simple(1, &[1, 2])]);
    assert_eq!(at_home.departure, 0.0);
    assert!((0.003..0.0035).contains(&at_home.hardware_and_sites), "mostly fire: {at_home:?}");
    let elsewhere = risk(&topology, &rates, &[simple(1, &[3, 4])]);
    close(elsewhere.hardware_and_sites, at_home.hardware_and_sites);
    assert!((0.045..0.055).contains(&elsewhere.departure), "{elsewhere:?}");
}

#[test]
fn a_sector_that_cannot_be_read_is_the_last_straw() {
    let topology = topology(&[
        ("studio", "ssd"),
        ("studio", "hdd"),
        ("friend", "nas"),
        ("friend", "hdd"),
        ("cloud", "cloud"),
        ("cloud", "ssd"),
    ]);
    // 10 TB over 20 Mbit/s, sites that stay: 7.9e-5 by the reference model; with monthly scrubs 1.2e-4 for any shoot,
    // unscrubbed for a year 5.5e-4.
    let ten =
        LossRates { departure: 0.0, drive_repair_days: 15.5, site_repair_days: 43.0, ..LossRates::default() };
    let of = |unreadable, scrub_days| {
        let rates = LossRates { unreadable, scrub_days, ..ten };
        risk(&topology, &rates, &[simple(4, &[1, 2, 3, 4, 5, 6])]).hardware_and_sites
    };
    let (never, monthly, yearly) = (of(0.0, 30.0), of(0.013, 30.0), of(0.013, 365.25));
    assert!((6e-5..1.1e-4).contains(&never), "{never:e}");
    assert!((1.3..2.0).contains(&(monthly / never)), "{monthly:e} of {never:e}");
    assert!((5.0..9.0).contains(&(yearly / never)), "{yearly:e} of {never:e}");
    // One shoot of two has half of the drive's bad sectors.
    let two = [simple(4, &[1, 2, 3, 4, 5, 6]), simple(4, &[1, 2, 3, 4, 5, 6])];
    let half = Risks::at(&topology, &ten, &two).of(&two[..1]).expect("readable").hardware_and_sites;
    let part = (half - never) / (monthly - never);
    assert!((part - 0.5).abs() < 0.01, "{part}");
    // With nothing to spare any bad sector is fatal.
    let bare = risk(&topology, &ten, &[simple(1, &[1])]).hardware_and_sites;
    assert!((0.028..0.032).contains(&bare), "drive, sector and fire: {bare:e}");
}

#[test]
fn repairs_take_as_long_as_the_fullest_drive_and_site_take() {
    let topology = five();
    let rolls: Vec<RollView> = (0..1000).map(|_| simple(1, &[3, 4])).collect();
    let rates = *Risks::new(&topology, CARE, &rolls).rates();
    // 1 TB on each of the friend's drives at 2 MB/s.
    assert!((rates.drive_repair_days - 1.0 - 5.8).abs() < 0.1, "{rates:?}");
    assert!((rates.site_repair_days - 14.0 - 11.6).abs() < 0.1, "{rates:?}");
    let empty = *Risks::new(&topology, CARE, &[]).rates();
    assert_eq!((empty.drive_repair_days, empty.site_repair_days, empty.scrub_days), (1.0, 14.0, 30.0));
}

#[test]
fn ten_thousand_rolls_are_asked_quickly_and_no_lot_makes_it_look_safer() {
    let sites = ["studio", "friend", "cloud", "bank", "home", "office"];
    let volumes: Vec<(&str, &str)> = (0..30).map(|at| (sites[at % 6], "hdd")).collect();
    let topology = topology(&volumes);
    // Of 60 layouts, over drives that a hash would choose.
    let layout =
        |at: u32| -> Vec<u8> { (0..6).map(|site| (site + 6 * ((at >> site) % 5) + 1) as u8).collect() };
    let rolls: Vec<RollView> = (0..10_000).map(|at| simple(4, &layout(at % 60))).collect();
    let began = Instant::now();
    let mut risks = Risks::new(&topology, CARE, &rolls);
    let all = risks.of(&rolls).expect("readable").total();
    let each = rolls.chunks(10).map(|shoot| risks.of(shoot).expect("readable").total()).fold(0.0, f64::max);
    println!("library {all:e}, worst shoot {each:e}, {:?}", began.elapsed());
    assert!(all >= each && each > 0.0);
    let sum: f64 =
        rolls[..60].iter().map(|one| risks.of(std::slice::from_ref(one)).expect("readable").total()).sum();
    assert!(all <= sum * 1.01, "{all:e} of {sum:e}");
}
