//! Drives that get full: what a cheaper code protects as well is coded anew, and then all rests.

use super::repair::{is_safe, newcomer};
use super::trash::configure;
use super::*;

const GB: u64 = 1 << 30;

/// A drive of 100 GB that has `free` left.
fn with_room(n: u8, media: Media, free: u64) -> Event {
    let Body::Volume(info) = volume_info(n, media) else { unreachable!("a volume") };
    Event::Say(vec![Body::from(VolumeInfo { capacity: 100 * GB, free: free * GB, ..*info })])
}

/// Three whole copies, as three drives can keep them: in the studio, at the friend's and in the cloud.
fn three_copies(world: &mut World, seed: u8) -> RollId {
    let (roll, coding) = (RollId([seed; 32]), CodingId([seed; 16]));
    let hashes: Vec<Hash> = (0..3u8).map(|index| Hash::of(&[seed, index])).collect();
    let Body::Roll(body) = ingested_body(roll, seed) else { unreachable!("a roll") };
    let volumes = [1, 3, 4].map(volume).to_vec();
    let bodies = vec![
        Body::from(Roll { data_bytes: GB, bytes: GB, ..*body }),
        Body::Coding(Coding { roll, coding, k: 1, unit: 4096, shard_bytes: GB, shards: hashes.clone() }),
        Body::Layout(Layout { roll, coding, volumes, levels: false }),
    ];
    let shard =
        |(index, hash): (u8, &Hash)| Shard { hash: *hash, bytes: GB, roll, coding, index, staged: false };
    let shards: Vec<_> = (0u8..).zip(&hashes).map(|at| (volume(1), shard(at))).collect();
    world.tell(1, Event::Stored { bodies, shards, catalog: Hash::of(&[seed]) });
    roll
}

#[test]
fn a_fourth_site_brings_old_shoots_a_cheaper_code_where_room_is_short() {
    let mut world = three_sites();
    configure(&mut world, 60_000, 5);
    let rolls: Vec<RollId> = (150..153).map(|seed| three_copies(&mut world, seed)).collect();
    world.pass(20_000);
    newcomer(&mut world, 4, 5, Media::Hdd, "office");
    world.pass(30_000);
    assert!(world.observer.made.is_empty(), "where there is room enough nothing is written anew");
    world.tell(1, with_room(1, Media::Ssd, 15));
    for _ in 0..240 {
        world.pass(1_000);
        assert!(rolls.iter().all(|roll| is_safe(&world, 1, roll)), "never below the rule on the way");
    }
    for roll in &rolls {
        let (_, coding) = world.node(1).manifest().laid_out(roll).expect("laid out");
        assert!(coding.k > 1, "{coding:?}");
    }
    assert_eq!(world.observer.made, vec![id(1); rolls.len()], "each was coded once, by the studio");
    let old = |world: &World, n: u8, v: u8| {
        let copies = (150..153u8).flat_map(|seed| (0..3u8).map(move |index| Hash::of(&[seed, index])));
        copies.filter(|hash| world.disk(n).contains(&(volume(v), *hash))).count()
    };
    assert_eq!(
        (old(&world, 1, 1), old(&world, 2, 3), old(&world, 3, 4)),
        (0, 3, 3),
        "the studio knows that the new shards are right"
    );
    for vault in [2, 3] {
        assert!(
            world.node(vault).braked().is_some(),
            "at {vault} most of what there is would go by a studio's word"
        );
        world.tell(vault, Event::ReleaseBrake);
    }
    world.pass(90_000);
    assert_eq!((old(&world, 2, 3), old(&world, 3, 4)), (0, 0), "after their quarantine the copies are gone");
}
