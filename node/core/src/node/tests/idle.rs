//! A vault that has nothing to do leaves its disks alone.

use super::*;

const HOUR: u64 = 3_600_000;

#[test]
fn an_idle_vault_writes_nothing_for_an_hour_and_saves_its_running_time_when_it_stops() {
    let mut world = three_sites();
    ingested(&mut world, 1, 40, 1);
    world.pass(60_000);
    let stored = |world: &World| (world.memory(2), world.records(2).len());
    let before = stored(&world);
    world.pass(HOUR);
    assert_eq!(stored(&world), before);

    world.tell(2, Event::Stopping);
    assert!(stored(&world).0.running >= HOUR);
}
