//! On its way to its volumes a roll never survives less than it did where it was taken in.

use proptest::prelude::*;

use super::*;
use crate::place::{CodingView, Holding, RollStanding, RollView, evaluate_roll};

/// A roll that is cut into as many shards as there are `volumes`, any `k` of which rebuild it, all of them on volume 1.
fn cut(world: &mut World, seed: u8, k: u8, volumes: &[u8]) -> RollId {
    let (roll, coding) = (RollId([seed; 32]), CodingId([seed; 16]));
    let hashes: Vec<Hash> = (0..volumes.len() as u8).map(|index| Hash::of(&[seed, index])).collect();
    let layout = volumes.iter().map(|n| volume(*n)).collect();
    let bodies = vec![
        ingested_body(roll, seed),
        Body::Coding(Coding { roll, coding, k, unit: 4096, shard_bytes: 600_000, shards: hashes.clone() }),
        Body::Layout(Layout { roll, coding, volumes: layout, levels: false }),
    ];
    let shard = |(index, hash): (u8, &Hash)| Shard {
        hash: *hash,
        bytes: 600_000,
        roll,
        coding,
        index,
        staged: false,
    };
    let shards: Vec<_> = (0u8..).zip(&hashes).map(|at| (volume(1), shard(at))).collect();
    world.tell(1, Event::Stored { bodies, shards, catalog: Hash::of(&[seed]) });
    roll
}

/// What the roll survives by what really lies on the disks.
fn on_disks(world: &World, roll: &RollId) -> RollStanding {
    let node = world.node(1);
    let volumes = |hash: &Hash| {
        let disks = world.disks().into_iter();
        disks.filter(|(_, held)| *held == *hash).map(|(on, _)| on).collect::<Vec<VolumeId>>()
    };
    let codings = node.manifest().codings(roll).into_values().map(|coding| {
        let held = (0u16..)
            .zip(&coding.shards)
            .flat_map(|(index, hash)| volumes(hash).into_iter().map(move |volume| Holding { index, volume }));
        CodingView { k: coding.k, holdings: held.collect(), known_anywhere: 0 }
    });
    let (needs, codings) = (Vec::new(), codings.collect());
    let view = RollView { roll: *roll, sealed_len: 1 << 20, files: 1, needs, codings };
    evaluate_roll(&node.topology(), &Rule::default(), &view)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn spreading_endangers_no_roll(
        k in 1..=3u8,
        volumes in prop::collection::vec(1..=4u8, 1..=4),
        rule in prop::sample::select(vec!["3-2-1", "1-1-0", "2-1-1", "4-4-2"]),
        full_studio in any::<bool>(),
    ) {
        prop_assume!(volumes.len() >= usize::from(k));
        let mut world = three_sites();
        let rule = rule.parse().expect("a rule");
        world.tell(1, Event::Say(vec![Body::Rule(RuleInfo { shoot: None, rule })]));
        if full_studio {
            // Nothing new can be made there.
            for v in [1, 2] {
                let Body::Volume(info) = volume_info(v, Media::Ssd) else { unreachable!("a volume") };
                world.tell(1, Event::Say(vec![Body::from(VolumeInfo { free: 0, ..*info })]));
            }
        }
        let roll = cut(&mut world, 120, k, &volumes);
        // Where it was taken in it needed one site and no other.
        for _ in 0..60 {
            let now = on_disks(&world, &roll);
            prop_assert!(now.readable && now.fatal_sites() <= Some(1), "{:?}", now);
            world.pass(500);
        }
    }
}
