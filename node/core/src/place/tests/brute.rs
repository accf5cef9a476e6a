//! Laws, against an enumeration of every layout that knows nothing of shapes.

use proptest::prelude::*;

use super::*;
use crate::place::shape::Code;
use crate::place::{MAX_N, Remedy, evaluate_roll, shard_room};

/// Largest n that is enumerated: with four volumes some 70 count vectors.
const SMALL_N: u8 = 6;

/// Every way to put `n` shards on `volumes` volumes.
fn count_vectors(n: u8, volumes: usize) -> Vec<Vec<u8>> {
    if volumes == 1 {
        return vec![vec![n]];
    }
    let with_first = |first: u8| {
        count_vectors(n - first, volumes - 1).into_iter().map(move |rest| [vec![first], rest].concat())
    };
    (0..=n).flat_map(with_first).collect()
}

/// The clauses read literally: after every loss at least k shards are left.
fn meets(volumes: &[VolumeView], rule: &Rule, k: u8, counts: &[u8]) -> bool {
    let left = |lost: &dyn Fn(usize) -> bool| -> u8 {
        counts.iter().enumerate().filter(|(at, _)| !lost(*at)).map(|(_, count)| *count).sum()
    };
    let masks = || 0u32..1 << volumes.len();
    let copies = masks()
        .filter(|mask| mask.count_ones() <= u32::from(rule.copies - 1))
        .all(|mask| left(&|at| mask >> at & 1 == 1) >= k);
    let media = masks().all(|mask| {
        let mut media: Vec<Media> =
            (0..volumes.len()).filter(|at| mask >> at & 1 == 1).map(|at| volumes[at].media).collect();
        media.sort_unstable();
        media.dedup();
        media.len() >= usize::from(rule.media) || left(&|at| media.contains(&volumes[at].media)) >= k
    });
    let offsite = masks().all(|mask| {
        let mut sites: Vec<Site> =
            (0..volumes.len()).filter(|at| mask >> at & 1 == 1).map(|at| volumes[at].site.clone()).collect();
        sites.sort_unstable();
        sites.dedup();
        sites.len() > usize::from(rule.offsite) || left(&|at| sites.contains(&volumes[at].site)) >= k
    });
    copies && media && offsite
}

/// The least storage class of any layout with at most `SMALL_N` shards that meets the rule.
fn least_class(volumes: &[VolumeView], rule: &Rule, sealed_len: u64) -> Option<u16> {
    let codes = Code::all().filter(|code| code.n <= SMALL_N);
    let fits = |code: &Code| {
        count_vectors(code.n, volumes.len()).iter().any(|counts| {
            let room = shard_room(sealed_len, code.k);
            let fits = counts.iter().zip(volumes).all(|(count, v)| u64::from(*count) * room <= v.free);
            fits && meets(volumes, rule, code.k, counts)
        })
    };
    codes.filter(fits).map(Code::class).min()
}

fn any_volumes() -> impl Strategy<Value = Vec<VolumeView>> {
    let one = (0..3usize, 0..3usize, prop::sample::select(vec![1u64, 3, 5, 50]));
    prop::collection::vec(one, 1..=4).prop_map(|volumes| {
        let made = volumes.into_iter().enumerate().map(|(at, (site, media, free))| {
            let names = ["studio", "friend", "cloud"];
            volume(at as u8 + 1, names[site], Media::ALL[media], free * GB)
        });
        made.collect()
    })
}

fn any_rule() -> impl Strategy<Value = Rule> {
    (1..=4u8, 1..=3u8, 0..=2u8).prop_map(|(copies, media, offsite)| Rule {
        copies,
        media,
        offsite,
        full: false,
        spend: None,
        originals: false,
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn meets_when_brute_force_meets_and_costs_no_more(volumes in any_volumes(), rule in any_rule()) {
        let topology = Topology::new(volumes.clone());
        let plan = planner(&topology, rule).plan(4 * GB);
        let least = least_class(&volumes, &rule, 4 * GB);
        match &plan {
            Ok(plan) if plan.meets => {
                let class = Code { k: plan.k, n: plan.n }.class();
                prop_assert!(plan.n <= MAX_N);
                if let Some(least) = least {
                    prop_assert!(class <= least, "class {class} of {plan:?}, {least} is possible");
                }
                if plan.n <= SMALL_N {
                    prop_assert_eq!(Some(class), least);
                }
            }
            _ => prop_assert_eq!(least, None),
        }
    }

    #[test]
    fn plans_are_what_the_evaluator_finds_and_fit(volumes in any_volumes(), rule in any_rule(), full in any::<bool>()) {
        let rule = Rule { full, ..rule };
        let topology = Topology::new(volumes.clone());
        if let Ok(plan) = planner(&topology, rule).plan(4 * GB) {
            let roll = carried_out(1, &plan, 4 * GB);
            let standing = crate::place::evaluate(&topology, &rule, std::slice::from_ref(&roll));
            // Of a full rule more is met by chance at times, when two drives hold the halves of one copy.
            prop_assert!(standing.met() >= plan.meets, "{:?} {:?}", plan, standing);
            prop_assert!(full || standing.met() == plan.meets, "{:?} {:?}", plan, standing);
            for view in &volumes {
                let on = plan.assignment.iter().filter(|volume| **volume == view.id).count() as u64;
                prop_assert!(on * plan.shard_bytes <= view.free);
            }
            prop_assert!(standing.copies.survives_volumes + 1 >= u32::from(plan.reached.copies));
        }
    }

    #[test]
    fn the_order_of_the_volumes_does_not_matter(volumes in any_volumes(), rule in any_rule()) {
        let forth = planner(&Topology::new(volumes.clone()), rule).plan(4 * GB);
        let back = planner(&Topology::new(volumes.into_iter().rev()), rule).plan(4 * GB);
        prop_assert_eq!(forth, back);
    }

    #[test]
    fn the_evaluator_is_literal(volumes in any_volumes(), rule in any_rule(),
        codings in prop::collection::vec((1..=3u8, prop::collection::vec((0..5u16, 0..4usize), 0..8)), 1..=2)) {
        let codings: Vec<CodingView> = codings.into_iter().map(|(k, held)| CodingView {
            k,
            holdings: held.into_iter().map(|(index, at)| Holding { index, volume: id((at % volumes.len()) as u8 + 1) }).collect(),
            known_anywhere: 0,
        }).collect();
        let roll = RollView { roll: RollId([1; RollId::LEN]), sealed_len: GB, files: 1, needs: Vec::new(), codings: codings.clone() };
        let topology = Topology::new(volumes.clone());
        let standing = evaluate_roll(&topology, &rule, &roll);
        prop_assert_eq!(crate::place::meets(&topology, &rule, &roll), standing.met());

        let survives = |lost: &dyn Fn(&VolumeView) -> bool| codings.iter().any(|coding| {
            let left = coding.holdings.iter().filter(|held| !volumes.iter().any(|v| v.id == held.volume && lost(v)));
            let distinct: std::collections::BTreeSet<u16> = left.map(|held| held.index).collect();
            distinct.len() >= usize::from(coding.k)
        });
        let subsets = || (0u32..1 << volumes.len()).map(|mask| -> Vec<&VolumeView> {
            volumes.iter().enumerate().filter(|(at, _)| mask >> at & 1 == 1).map(|(_, v)| v).collect()
        });
        let any_volumes = |most: usize| subsets().filter(|set| set.len() <= most)
            .all(|set| survives(&|v| set.iter().any(|lost| lost.id == v.id)));
        let any_media = |most: usize| subsets().all(|set| {
            let media: std::collections::BTreeSet<Media> = set.iter().map(|v| v.media).collect();
            media.len() > most || survives(&|v| media.contains(&v.media))
        });
        let any_sites = |most: usize| subsets().all(|set| {
            let sites: std::collections::BTreeSet<Site> = set.iter().map(|v| v.site.clone()).collect();
            sites.len() > most || survives(&|v| sites.contains(&v.site))
        });
        prop_assert_eq!(standing.readable, any_volumes(0));
        prop_assert_eq!(standing.copies.met, any_volumes(usize::from(rule.copies - 1)));
        prop_assert_eq!(standing.media, any_media(usize::from(rule.media - 1)));
        prop_assert_eq!(standing.offsite, any_sites(usize::from(rule.offsite)));
        let most = (0..=volumes.len()).rev().find(|most| any_volumes(*most)).unwrap_or(0);
        prop_assert_eq!(standing.copies.survives_volumes as usize, most);
        for (site, stands) in &standing.sites {
            prop_assert_eq!(*stands, survives(&|v| v.site == *site));
        }
    }
}

// The planner is greedy from roll to roll, so "enough room" has rare exceptions: `.ci/full properties` leaves this out.
proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn a_remedy_helps(
        volumes in any_volumes(),
        rule in any_rule(),
        full in any::<bool>(),
        rolls in 1..5u8,
        pick in 0..7usize,
        used in 0..60u64,
    ) {
        let rule = Rule { media: rule.media.min(2), full, ..rule };
        let volumes: Vec<VolumeView> = volumes.into_iter().map(|v| VolumeView { used: used * GB, ..v }).collect();
        let topology = Topology::new(volumes.clone());
        let rolls: Vec<RollView> = (0..rolls).map(|n| {
            let mut planner = planner(&Topology::new([volume(1, "studio", Media::Ssd, 50 * GB)]), "1-1-0".parse().expect("a rule"));
            carried_out(n, &planner.plan(4 * GB).expect("there is room"), 4 * GB)
        }).collect();
        let standing = crate::place::evaluate(&topology, &rule, &rolls);
        let can_meet = |topology: &Topology| crate::place::can_meet(topology, &rule, &LossRates::default(), &rolls, &standing);
        if standing.met() || can_meet(&topology) {
            return Ok(());
        }
        let remedy = crate::place::remedy(&topology, &rule, &LossRates::default(), &rolls, &standing);
        let helped = match &remedy {
            Some(Remedy::Free { volume, bytes, .. }) => {
                let photos = if *volume == id(1) { u64::from(rolls.len() as u8) * 4 * GB } else { 0 };
                prop_assert!(*bytes + photos <= used * GB, "{:?} asks for the photos' own room", remedy);
                topology.with_room(&[(*volume, *bytes)].into())
            }
            Some(Remedy::Add(additions)) => additions.iter().enumerate().fold(topology, |topology, (at, new)| {
                let media = Media::ALL.iter().copied().cycle().skip(pick).find(|m| !new.not.contains(m)).expect("some medium");
                let at_site = new.site.as_ref().map_or_else(|| format!("new {at}"), |site| site.name().to_owned());
                topology.with_volume(volume(100 + at as u8, &at_site, media, new.bytes))
            }),
            other => return Err(TestCaseError::fail(format!("no remedy: {other:?}"))),
        };
        let judged = crate::place::judge(&helped, &rule, &LossRates::default(), None, &rolls);
        prop_assert_eq!(judged.verdict, crate::place::Verdict::CatchingUp, "{:?} does not help", remedy);
    }
}
