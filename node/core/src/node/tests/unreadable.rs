//! Shards and drives that cannot be read count nowhere until they are read again, and are not deleted for that.

use safelight_proto::record::VolumeFault;

use super::repair::is_safe;
use super::surplus::moved;
use super::*;
use crate::place::Remedy;
use crate::world::{HOUR, SECOND};

fn only_shard(world: &World, n: u8, v: u8) -> Shard {
    *world.node(n).ledger()[&volume(v)].values().next().expect("it holds one")
}

fn is_claimed(world: &World, n: u8, shard: &Shard, v: u8) -> bool {
    world.node(n).manifest().holdings(&shard.roll).values().any(|held| held.contains_key(&volume(v)))
}

#[test]
fn an_unreadable_shard_counts_for_nobody_until_it_is_read_again() {
    // A surplus shard, which nobody pulls again and whose file a restart must not take for a leftover.
    let (mut world, _) = moved(HOUR);
    let shard = only_shard(&world, 2, 3);
    assert!(world.memory(2).surplus.contains_key(&(volume(3), shard.hash)));
    world.tell(2, Event::ShardsUnreadable { volume: volume(3), hashes: vec![shard.hash] });
    world.pass(2 * SECOND);
    assert!(!is_claimed(&world, 1, &shard, 3));
    world.restart(2);
    world.meet_all(2);
    world.pass(30 * SECOND);
    assert!(!is_claimed(&world, 1, &shard, 3) && !is_claimed(&world, 2, &shard, 3));
    assert!(world.disk(2).contains(&(volume(3), shard.hash)));
    world.tell(2, Event::Brought(vec![(volume(3), shard)]));
    world.pass(2 * SECOND);
    assert!(is_claimed(&world, 1, &shard, 3));
}

#[test]
fn a_restored_home_reads_a_shard_again_that_it_had_withdrawn_since_the_backup() {
    for is_readable in [false, true] {
        let (mut world, _) = moved(HOUR);
        let shard = only_shard(&world, 2, 3);
        let backup = world.machines[world.machine_of(&id(2)).expect("known")].home.clone();
        world.deny_reads(volume(3), shard.hash);
        world.tell(2, Event::ShardsUnreadable { volume: volume(3), hashes: vec![shard.hash] });
        world.pass(2 * SECOND);
        let machine = world.machine_of(&id(2)).expect("known");
        world.machines[machine].home = backup;
        world.restart(2);
        world.meet_all(2);
        world.pass(5 * SECOND);
        assert!(!is_claimed(&world, 1, &shard, 3) && !is_claimed(&world, 2, &shard, 3));
        if is_readable {
            world.allow_reads(volume(3));
        }
        world.read_unconfirmed(machine, volume(3));
        world.pass(2 * SECOND);
        assert_eq!(is_claimed(&world, 1, &shard, 3), is_readable);
        assert_eq!(world.node(2).unconfirmed_shards(volume(3)).count(), 0);
    }
}

#[test]
fn a_drive_that_may_not_be_opened_is_not_trusted_like_an_unplugged_one() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 80, 1);
    world.pass(10 * SECOND);
    let info = world.node(1).manifest().volume(&volume(3)).expect("known").1.clone();
    let unplugged = VolumeInfo { absent: world.clocks(2).wall, ..info };
    let hear = |world: &mut World, info: &VolumeInfo, after_ms| {
        let record = Record::sign(library(), Hlc::at(info.absent + after_ms), info.clone().into(), &key(2));
        world.tell(1, Event::Told(vec![record.bytes.to_vec()]));
    };
    world.part_from_all(2);
    hear(&mut world, &unplugged, 1);
    assert!(is_safe(&world, 1, &roll));
    hear(&mut world, &VolumeInfo { fault: Some(VolumeFault::AccessDenied), ..unplugged.clone() }, 2);
    let node = world.node(1);
    assert!(node.judged().volume(volume(3)).is_none());
    let rolls = node.rolls_with_references(&[node.manifest().body(&roll).expect("known").shoot].into());
    assert!(matches!(node.fault_to_fix(&rolls), Some(Remedy::Fix { fault: VolumeFault::AccessDenied, .. })));
}
