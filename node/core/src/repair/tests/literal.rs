//! Literal copies: whatever the judge says can be met comes to be met, roll by roll, in any order.

use super::*;
use crate::place::{Verdict, Whole, evaluate, judge, literal_copies};

/// Free bytes of a volume that takes all that a test has.
const ROOMY: u64 = 60 * GB;

/// A roll with whole copies on some volumes, or coded 2 of some over others.
fn any_roll() -> impl Strategy<Value = (bool, BTreeSet<usize>)> {
    (any::<bool>(), prop::collection::btree_set(0..6usize, 1..4))
}

fn condition_of(topology: &Topology, n: usize, coded: bool, on: &BTreeSet<usize>) -> RollCondition {
    // Shards of a code lie where there is room enough anyhow: what is left of them makes none before its quarantine is over.
    let there = |at: &&usize| topology.volume(id(**at)).is_some_and(|view| !coded || view.free >= ROOMY);
    let volumes: Vec<VolumeId> = on.iter().filter(there).map(|at| id(*at)).collect();
    let k = if coded && volumes.len() > 1 { 2 } else { 1 };
    let held = volumes.iter().map(|volume| [*volume].into()).collect();
    RollCondition {
        roll: RollId([n as u8 + 1; 32]),
        sealed_len: LENGTH,
        codings: vec![Stock { k, held, wanted: volumes, may_grow: true }],
        laid_out: Some(0),
        void: false,
        may_recode: true,
    }
}

fn views(shoot: &[RollCondition]) -> Vec<RollView> {
    let mut views: Vec<RollView> = shoot.iter().map(plan::wish_view).collect();
    for coding in views.iter_mut().flat_map(|view| &mut view.codings) {
        // What is wanted where it lies is there once.
        coding.holdings.sort_unstable();
        coding.holdings.dedup();
    }
    views
}

/// Looks at the rolls of a shoot in this order, and does what is to be done for each.
fn round(topology: &mut Topology, rule: &Rule, shoot: &mut [RollCondition], order: &[usize]) -> bool {
    let mut changed = false;
    let rolls = 0..shoot.len();
    for at in order.iter().copied().filter(|at| rolls.contains(at)) {
        let Some(volumes) = copies_in(topology, rule, shoot, at) else { continue };
        let Some(repair) = copies_on(topology, &LossRates::default(), &shoot[at], &volumes) else { continue };
        changed |= repair != Repair::Stays;
        *topology = topology.clone().less_room(&room_taken(&shoot[at], &repair));
        shoot[at] = after(&shoot[at], &repair);
    }
    changed
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1500))]

    #[test]
    fn what_catches_up_becomes_safe_and_rests(
        volumes in prop::collection::vec((0..4usize, 0..3usize, prop::sample::select(vec![0u64, 5, 9, 60])), 2..=6),
        rolls in prop::collection::vec(any_roll(), 1..4),
        (copies, media, offsite) in (1..=4u8, 1..=2u8, 0..=2u8),
        order in Just((0..4usize).collect::<Vec<_>>()).prop_shuffle(),
    ) {
        let volumes = volumes.into_iter().enumerate().map(|(n, (site, media, free))| volume(n, site, media, free));
        let mut topology = Topology::new(volumes);
        let rule = Rule { copies, media, offsite, full: true, spend: None, originals: false };
        let mut shoot: Vec<RollCondition> =
            rolls.iter().enumerate().map(|(n, (coded, on))| condition_of(&topology, n, *coded, on)).collect();
        let verdict = judge(&topology, &rule, &LossRates::default(), None, &views(&shoot)).verdict;
        // What the drives do not allow, some two thirds of all, says nothing here.
        if verdict > Verdict::CatchingUp {
            return Ok(());
        }
        for _ in 0..4 {
            round(&mut topology, &rule, &mut shoot, &order);
        }
        let standing = evaluate(&topology, &rule, &views(&shoot));
        prop_assert!(standing.met(), "{:?} {:?} {:#?}", verdict, standing, shoot);
        prop_assert!(!round(&mut topology, &rule, &mut shoot, &order), "it comes to rest");
    }

    #[test]
    fn what_is_planned_is_found_to_meet_the_rule(
        volumes in any_topology(),
        rolls in prop::collection::vec((1..6u64, prop::collection::btree_set(0..5usize, 0..3)), 1..5),
        (copies, media, offsite) in (1..=4u8, 1..=3u8, 0..=2u8),
    ) {
        let topology = Topology::new(volumes);
        let rule = Rule { copies, media, offsite, full: true, spend: None, originals: false };
        let there = |at: &usize| Some(id(*at)).filter(|id| topology.volume(*id).is_some());
        let rolls: Vec<Whole> = rolls
            .iter()
            .map(|(size, on)| Whole { sealed_len: size * GB, on: on.iter().filter_map(there).collect() })
            .collect();
        let Some(chosen) = literal_copies(&topology, &rule, &rolls) else { return Ok(()) };
        let mut written: BTreeMap<VolumeId, u64> = BTreeMap::new();
        let mut planned = Vec::new();
        for (n, (roll, volumes)) in rolls.iter().zip(&chosen).enumerate() {
            for volume in volumes.iter().filter(|volume| !roll.on.contains(volume)) {
                *written.entry(*volume).or_default() += shard_room(roll.sealed_len, 1);
            }
            let coding = plan::view(1, (0u16..).zip(volumes.iter().copied()));
            let roll = RollId([n as u8 + 1; 32]);
            let needs = Vec::new();
            planned.push(RollView { roll, sealed_len: LENGTH, files: 1, needs, codings: vec![coding] });
        }
        let standing = evaluate(&topology, &rule, &planned);
        prop_assert!(standing.met(), "{:?} {:?}", chosen, standing);
        for view in topology.volumes() {
            prop_assert!(written.get(&view.id).copied().unwrap_or(0) <= view.free);
        }
    }
}

#[test]
fn copies_that_are_left_over_break_no_rule() {
    let drives = [(0, 0, 5), (1, 1, 0), (0, 1, 5), (1, 0, 5)].into_iter().enumerate();
    let mut topology = Topology::new(drives.map(|(n, (site, media, free))| volume(n, site, media, free)));
    let rule = Rule { copies: 1, media: 2, offsite: 0, full: true, spend: None, originals: false };
    let rolls: [BTreeSet<usize>; 2] = [[0].into(), [1, 3].into()];
    let mut shoot: Vec<RollCondition> =
        rolls.iter().enumerate().map(|(n, on)| condition_of(&topology, n, false, on)).collect();
    assert!(round(&mut topology, &rule, &mut shoot, &[0, 1]));
    let standing = evaluate(&topology, &rule, &views(&shoot));
    assert!(standing.met(), "{standing:?}");
}
