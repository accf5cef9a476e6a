//! Power cuts at the worst moment of a repair or a handshake.

use super::repair::lose;
use super::verdict::verdict;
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

#[test]
fn studios_agree_on_a_vault_that_lost_its_power_while_one_of_them_connected() {
    let mut world = three_sites();
    ingested(&mut world, 1, 80, 2);
    world.pass(10_000);
    let admit = Body::Admit(Admit { node: id(4), role: Role::Studio, site: site("studio") });
    // The machine has to exist before the others open their gates to it.
    world.add(4, founding(1));
    world.tell(1, Event::SayAs(Box::new(key(AUTHORITY)), vec![admit]));
    let records = world.records(1);
    world.add(4, records);
    world.meet(4, 1);
    world.meet(4, 3);
    assert_ne!(verdict(&world, 4), verdict(&world, 1), "it cannot count a vault that it has never met");

    // Only a world that is not calm ends the lines of a machine that loses its power.
    world.is_calm = false;
    world.power_cuts.insert(2, PowerCut { steps: 1, moment: Moment::Before, back: DAY });
    world.dial(2, 4);
    world.is_calm = true;
    world.pass(5_000);

    assert!(!world.running().contains(&2) && world.network.last_line(2, 4, world.now).is_some());
    assert_eq!(verdict(&world, 4), verdict(&world, 1), "both had a line to it until the same moment");
}
