//! Two processes with the key of node 1, in touch with the library by turns: members take a new connection for a restart.

use super::*;

const HOUR: u64 = 3_600_000;

fn info() -> NodeInfo {
    NodeInfo {
        name: "studio".into(),
        addresses: vec!["/ip4/192.0.2.1/tcp/3210".into()],
        ..NodeInfo::default()
    }
}

fn introduction() -> Event {
    Event::Say(vec![Body::from(info())])
}

/// A process with the key of node 1, and what was seen of it.
struct Process(Machine, Seen);

/// Another process of node 1, on a home with these records. It has met nobody, and said nothing.
fn process(records: Vec<Record>, seed: u8) -> Process {
    let mut apart = World::default();
    apart.add(1, records.clone());
    let identity = Identity { key: key(1), library: library(), reading_key: None };
    *apart.node_mut(1) = Node::new(identity, records, BTreeMap::new(), BTreeSet::new(), [seed; 32]).0;
    Process(apart.machines.remove(1), Seen::default())
}

/// Has `other` meet `peers` in the place of the process that is there, which is cut off and given back. Clocks say then that
/// it is `clock` later than at the beginning.
fn swap(world: &mut World, other: Process, clock: u64, peers: &[u8]) -> Process {
    world.part_from_all(1);
    let machine = std::mem::replace(&mut world.machines[1], other.0);
    let seen = world.observer.seen.insert(1, other.1).expect("it was there");
    world.has_slept(clock);
    if !world.node(1).has_announced(&info()) {
        world.tell(1, introduction());
    }
    for peer in peers {
        world.meet(1, *peer);
    }
    world.pass(10_000);
    Process(machine, seen)
}

/// Both meet everybody by turns, each with its own clock. Gives the one that was there, then the other.
fn by_turns(world: &mut World, mut other: Process, clocks: [u64; 2]) -> (bool, bool) {
    for _ in 0..3 {
        let first = swap(world, other, clocks[1], &[2, 3]);
        other = swap(world, first, clocks[0], &[2, 3]);
    }
    (world.seen(1).ended, other.1.ended)
}

fn was_warned(world: &World) -> bool {
    world.seen(1).told.iter().any(|said| said.contains("another copy"))
}

#[test]
fn a_copy_ends_however_its_clock_is_set_and_the_first_hears_of_it() {
    for clock in [0, 3 * HOUR, 6 * HOUR] {
        for is_backup in [false, true] {
            let mut world = three_sites();
            world.has_slept(3 * HOUR);
            let backup = world.records(1);
            world.tell(1, introduction());
            world.pass(2_000);
            let copy = process(if is_backup { backup } else { world.records(1) }, 77);
            let ended = by_turns(&mut world, copy, [3 * HOUR, clock]);
            assert_eq!(ended, (false, true), "at {clock}, a backup: {is_backup}");
            assert!(was_warned(&world), "at {clock}, a backup: {is_backup}");
            assert!(world.node(2).twin_seen(&id(1)).is_some(), "everybody can know");
        }
    }
}

#[test]
fn one_ends_and_never_both_where_they_first_met_others() {
    for clock in [0, 3 * HOUR, 6 * HOUR] {
        let mut world = three_sites();
        world.has_slept(3 * HOUR);
        let backup = world.records(1);
        world.part(1, 3);
        world.part(2, 3);
        world.tell(1, introduction());
        world.pass(2_000);
        let first = swap(&mut world, process(backup, 77), clock, &[3]);
        world.meet(2, 3);
        world.pass(2_000);
        let ended = by_turns(&mut world, first, [clock, 3 * HOUR]);
        assert!(ended.0 != ended.1, "at {clock}: {ended:?}");
    }
}

#[test]
fn a_restart_and_a_restored_backup_disturb_nobody() {
    let mut world = three_sites();
    let backup = world.records(1);
    world.tell(1, introduction());
    world.pass(2_000);
    let killed_and_started = process(world.records(1), 78);
    drop(swap(&mut world, killed_and_started, 0, &[2, 3]));
    assert!(!was_warned(&world) && !world.seen(1).ended);
    for (seed, clock) in [(79, 0), (80, HOUR)] {
        drop(swap(&mut world, process(backup.clone(), seed), clock, &[2, 3]));
        world.pass(30_000);
        assert!(!was_warned(&world) && !world.seen(1).ended, "whoever said that is gone");
        assert_eq!(world.node(2).twin_seen(&id(1)), None);
    }
}
