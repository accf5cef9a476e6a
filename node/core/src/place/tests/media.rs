//! Volumes of different media that count as one drive.

use proptest::prelude::*;

use super::*;
use crate::place::evaluate;

/// Makes the volumes at the two positions count as one drive.
fn joined(mut volumes: Vec<VolumeView>, one: usize, other: usize) -> Topology {
    let other = volumes[other].id;
    volumes[one].maybe_same_drive_as.insert(other);
    Topology::new(volumes)
}

#[test]
fn a_share_that_may_be_on_a_vaults_hard_disk_still_counts_as_a_nas() {
    let volumes = [("studio", "hdd"), ("studio", "nas"), ("friend", "nas")];
    let topology = joined(topology(&volumes).volumes().to_vec(), 0, 1);
    let holdings = vec![Holding { index: 0, volume: id(2) }, Holding { index: 1, volume: id(3) }];
    let codings = vec![CodingView { k: 1, holdings, known_anywhere: 2 }];
    let roll = RollView { codings, ..carried_out(1, &plan(&topology, "2-1-1"), GB) };
    assert!(evaluate(&topology, &rule("2-1-1"), std::slice::from_ref(&roll)).met());
    assert!(!evaluate(&topology, &rule("2-2-1"), &[roll]).met());
    assert!(!plan(&topology, "2-2-1").meets);
}

/// Volumes of which the first two are at one site.
fn any_volumes() -> impl Strategy<Value = Vec<VolumeView>> {
    prop::collection::vec((0..3usize, 0..4usize), 3..=6).prop_map(|drawn| {
        let volumes = (1u8..).zip(drawn).map(|(n, (at, media))| {
            let at = if n <= 2 { "studio" } else { ["studio", "friend", "cloud"][at] };
            volume(n, at, Media::ALL[media], 100 * GB)
        });
        volumes.collect()
    })
}

fn any_rule() -> impl Strategy<Value = Rule> {
    prop::sample::select(vec!["2-2-0", "2-2-1", "3-2-1", "3-3-1", "2-2-1 full", "3-2-1 full"]).prop_map(rule)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn counting_two_volumes_as_one_never_makes_a_rule_met(
        volumes in any_volumes(),
        rule in any_rule(),
        k in 1..=2u8,
        positions in prop::collection::vec(0..6usize, 2..=6),
    ) {
        let holdings = (0..).zip(positions).map(|(index, at)| Holding { index, volume: volumes[at % volumes.len()].id });
        let codings = vec![CodingView { k, holdings: holdings.collect(), known_anywhere: 0 }];
        let rolls = [RollView { roll: RollId([1; RollId::LEN]), sealed_len: GB, files: 1, needs: Vec::new(), codings }];
        let apart = evaluate(&Topology::new(volumes.clone()), &rule, &rolls);
        let together = evaluate(&joined(volumes, 0, 1), &rule, &rolls);
        prop_assert!(apart.media || !together.media);
        prop_assert!(apart.met() || !together.met());
    }

    #[test]
    fn the_planner_and_the_evaluator_agree(volumes in any_volumes(), rule in any_rule()) {
        let topology = joined(volumes, 0, 1);
        let is_met = |plan: &Plan| evaluate(&topology, &rule, &[carried_out(1, plan, GB)]).met();
        let planned = planner(&topology, rule).plan(4 * GB).expect("there is room");
        prop_assert!(!planned.meets || is_met(&planned));

        // One whole copy on every volume meets the rule if any layout does. The planner may miss that in two cases: it makes no
        // more literal copies than a `full` rule asks for, and with three media it counts a drive of two media twice.
        let assignment = Vec::from_iter(topology.volumes().iter().map(|volume| volume.id));
        let everywhere = Plan { k: 1, assignment, ..planned.clone() };
        prop_assert!(planned.meets || rule.full || rule.media > 2 || !is_met(&everywhere));
    }
}
