//! Following the advice leads to safe, with and without originals.

use super::repair::newcomer;
use super::*;
use crate::place::{Remedy, Verdict};

const MEDIA: [Media; 4] = [Media::Ssd, Media::Hdd, Media::Nas, Media::Cloud];
const HOSTS: [u8; 4] = [1, 1, 2, 3];

fn under(rule: &str) -> (World, Rule) {
    let (mut world, rule) = (three_sites(), rule.parse().expect("a rule"));
    world.tell(1, Event::Say(vec![Body::Rule(RuleInfo { shoot: None, rule })]));
    (world, rule)
}

fn plug(world: &mut World, v: u8, is_in: bool) {
    let (n, now) = (HOSTS[usize::from(v - 1)], world.clocks(1).wall);
    world.tell(
        n,
        if is_in {
            Event::VolumeOpened { volume: volume(v), shards: vec![] }
        } else {
            Event::VolumeGone(volume(v))
        },
    );
    unplug(world, n, v, MEDIA[usize::from(v - 1)], if is_in { 0 } else { now });
}

/// Nothing once it is safe.
fn advice(world: &World, rule: &Rule, roll: &RollId) -> Option<Remedy> {
    let node = world.node(1);
    let (sight, rolls) =
        (node.visible_drives(), node.with_references(&[node.manifest().body(roll).expect("known")]));
    let judged = node.find(&sight, rule, None, &rolls).judgement;
    (judged.verdict != Verdict::Safe)
        .then(|| judged.remedy.or(node.remedy_for(&sight, rule, rolls, &BTreeMap::new())).expect("advice"))
}

#[test]
fn whichever_drives_are_unplugged_or_lost_following_the_advice_leads_to_safe() {
    for (text, fates) in
        ["3-2-1", "3-2-1 originals"].into_iter().flat_map(|rule| (0..27u32).map(move |fates| (rule, fates)))
    {
        let ((mut world, rule), mut left) = (under(text), 4);
        for (v, fate) in
            (2..=4).map(|v| (v, fates / 3u32.pow(u32::from(v) - 2) % 3)).filter(|(_, fate)| *fate > 0)
        {
            plug(&mut world, v, false);
            if fate == 2 {
                world.pass(2_000);
                let records = world.node(1).give_up_records(&volume(v));
                world.tell(1, Event::Say(records));
                left -= 1;
            }
        }
        let (roll, mut new) = (ingested(&mut world, 1, 120, 1), 4);
        for step in 0.. {
            world.pass(60_000);
            match advice(&world, &rule, &roll) {
                None => break,
                Some(Remedy::Reconnect { drives, .. }) if step < 3 => (2..=4)
                    .filter(|v| drives.contains_key(&volume(*v)))
                    .for_each(|v| plug(&mut world, v, true)),
                Some(Remedy::Add(drives)) if step < 3 && left < 3 => {
                    for drive in drives {
                        let media = Media::ALL
                            .iter()
                            .find(|media| !drive.not.contains(media) && **media != Media::Ssd)
                            .expect("a kind");
                        newcomer(
                            &mut world,
                            new,
                            new + 1,
                            *media,
                            &drive.site.map_or(format!("place {new}"), |site| site.name().into()),
                        );
                        new += 1;
                    }
                }
                other => panic!("{text}, fates {fates}, step {step}: {other:?}"),
            }
        }
    }
}

#[test]
fn originals_do_not_count_on_a_drive_that_the_shards_need() {
    let (mut world, rule) = under("3-2-1 originals");
    for (v, device) in [(1, "disk inside"), (2, "disk backup")] {
        let Body::Volume(info) = volume_info(v, MEDIA[usize::from(v - 1)]) else { unreachable!("a volume") };
        world.tell(
            1,
            Event::Say(vec![Body::from(VolumeInfo {
                device: device.into(),
                trust_declared: false,
                ..*info
            })]),
        );
    }
    let holdings = [2, 3].map(|v| crate::place::Holding { index: v.into(), volume: volume(v) }).into();
    let codings = vec![crate::place::CodingView { k: 1, holdings, known_anywhere: 2 }];
    let rolls =
        [crate::place::RollView { roll: RollId([1; 32]), sealed_len: 1, files: 1, needs: vec![], codings }];
    let node = world.node(1);
    let count = |device| {
        node.completes_originals(&node.apart_from(&node.judged(), device, &Default::default()), &rule, &rolls)
    };
    assert_eq!(
        ["disk inside", "disk photos", "disk backup", "disk ?"].map(count),
        [true, true, false, false]
    );
}

#[test]
fn a_built_in_ssd_keeps_shards_when_all_other_drives_are_of_one_kind() {
    let (mut world, rule) = under("3-2-1 originals");
    assert!(world.node(1).is_stopover(&volume(1)));
    for v in 2..=4 {
        world.tell(HOSTS[usize::from(v - 1)], Event::Say(vec![volume_info(v, Media::Usb)]));
    }
    let roll = ingested(&mut world, 1, 120, 1);
    world.pass(60_000);
    assert!(!world.node(1).is_stopover(&volume(1)));
    assert!(advice(&world, &rule, &roll).is_none(), "it is safe");
}
