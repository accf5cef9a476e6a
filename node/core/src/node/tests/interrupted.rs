//! Power cuts at the worst moment of a repair or a handshake.

use super::repair::lose;
use super::*;
use crate::world::{DAY, Moment, PowerCut};

/// More durable steps than the repair of one roll takes.
const REPAIR_STEPS: u32 = 12;

#[test]
fn a_power_cut_during_repair_leaves_no_shard_that_the_records_do_not_list() {
    let mut has_grown = false;
    for steps in 1..=REPAIR_STEPS {
        let mut world = three_sites();
        let roll = ingested(&mut world, 1, 81, 1);
        world.pass(10_000);
        let before = world.disk(1);
        // Two sites are left, so the coding needs more shards than it lists.
        lose(&mut world, 2, 1);
        world.power_cuts.insert(1, PowerCut { steps, moment: Moment::Before, back: DAY });
        world.pass(20_000);
        world.power_cuts.clear();
        world.boot(1);

        let codings = world.node(1).manifest().codings(&roll);
        let listed: BTreeSet<Hash> = codings.values().flat_map(|coding| coding.shards.clone()).collect();
        for (_, hash) in world.disk(1) {
            assert!(listed.contains(&hash), "an unlisted shard after a power cut at step {steps}");
        }
        has_grown |= !world.disk(1).is_subset(&before);
    }
    assert!(has_grown, "the repair made new shards");
}
