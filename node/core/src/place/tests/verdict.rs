//! Verdicts, their reasons and their remedies.

use super::*;
use crate::place::{Addition, FatalLoss, Files, Judgement, Remedy, Verdict, evaluate, what_helps};

fn rates() -> LossRates {
    LossRates::default()
}

/// A shoot by itself, with what helps it.
fn judge(
    topology: &Topology,
    rule: &Rule,
    rates: &LossRates,
    name: Option<&str>,
    rolls: &[RollView],
) -> Judgement {
    let mut judgement = crate::place::judge(topology, rule, rates, name, rolls);
    if judgement.verdict == Verdict::AtRisk && judgement.remedy.is_none() {
        judgement.remedy = what_helps(topology, rule, rates, rolls);
    }
    judgement
}

fn additions(judgement: Judgement) -> Vec<Addition> {
    let Some(Remedy::Add(additions)) = judgement.remedy else { panic!("{:?}", judgement.remedy) };
    additions
}

/// Tenths of a gigabyte, rounded up as people are told.
fn tenths(bytes: u64) -> u64 {
    bytes.div_ceil(GB / 10)
}

/// A roll with shard i of k on the i-th volume named.
fn roll(n: u8, k: u8, on: &[u8], files: u64) -> RollView {
    let holdings: Vec<Holding> =
        on.iter().enumerate().map(|(index, v)| Holding { index: index as u16, volume: id(*v) }).collect();
    let known_anywhere = holdings.len() as u16;
    RollView {
        roll: RollId([n; RollId::LEN]),
        sealed_len: 4 * GB,
        files,
        needs: Vec::new(),
        codings: vec![CodingView { k, holdings, known_anywhere }],
    }
}

fn three() -> Topology {
    topology(&[("studio", "ssd"), ("friend", "nas"), ("cloud", "cloud")])
}

#[test]
fn met_is_safe_and_an_empty_library_too() {
    let judgement =
        judge(&three(), &rule("3-2-1"), &rates(), Some("Smith wedding"), &[roll(1, 1, &[1, 2, 3], 2412)]);
    assert_eq!((judgement.verdict, judgement.remedy), (Verdict::Safe, None));
    assert_eq!(
        judgement.reason,
        "2,412 files of Smith wedding would survive the loss of any 2 drives or any type of storage or any place."
    );
    assert_eq!(judgement.standing.copies.survives_volumes, 2);
    assert_eq!(judge(&three(), &rule("3-2-1"), &rates(), None, &[]).verdict, Verdict::Safe);
}

#[test]
fn what_can_be_met_catches_up() {
    let rolls = [roll(1, 1, &[1, 2, 3], 86), roll(2, 1, &[1], 214)];
    let judgement = judge(&three(), &rule("3-2-1"), &rates(), Some("Smith wedding"), &rolls);
    assert_eq!((judgement.verdict, judgement.remedy), (Verdict::CatchingUp, None));
    assert_eq!(
        judgement.reason,
        "The backup is not finished. If you lost studio, 214 files of Smith wedding would be gone."
    );
    let sites = judgement.standing.sites.iter().map(|(site, stands)| (site.name(), *stands));
    assert_eq!(sites.collect::<Vec<_>>(), [("cloud", true), ("friend", true), ("studio", false)]);
}

#[test]
fn one_site_is_at_risk_and_told_to_add_another() {
    let studio = topology(&[("studio", "ssd"), ("studio", "hdd"), ("studio", "usb")]);
    let rolls = [roll(1, 1, &[1, 2, 3], 214)];
    let judgement = judge(&studio, &rule("3-2-1"), &rates(), Some("Smith wedding"), &rolls);
    assert_eq!(judgement.verdict, Verdict::AtRisk);
    assert_eq!(judgement.reason, "If you lost studio, 214 files of Smith wedding would be gone.");
    let [one] = &additions(judgement)[..] else { panic!("one drive is enough") };
    assert_eq!((&one.site, one.not.len(), tenths(one.bytes)), (&None, 0, 43));
}

#[test]
fn a_drive_on_a_travelling_laptop_is_not_proposed_as_the_second_place() {
    let mut volumes = topology(&[("studio", "ssd"), ("studio", "hdd"), ("home", "ssd")]).volumes().to_vec();
    volumes[2].also_at = [site("studio")].into();
    let judgement =
        judge(&Topology::new(volumes), &rule("3-2-1"), &rates(), None, &[roll(1, 1, &[1, 2, 3], 5)]);
    let [one] = &additions(judgement)[..] else { panic!("one drive is enough") };
    assert_eq!(one.site, None);
}

#[test]
fn a_missing_medium_is_named() {
    let disks = topology(&[("studio", "hdd"), ("friend", "hdd"), ("home", "hdd")]);
    let judgement =
        judge(&disks, &rule("3-2-1"), &rates(), Some("Smith wedding"), &[roll(1, 1, &[1, 2, 3], 1)]);
    assert_eq!(judgement.reason, "If you lost every hdd drive, 1 file of Smith wedding would be gone.");
    assert_eq!(additions(judgement).pop().expect("a drive").not, [Media::Hdd]);
}

#[test]
fn too_little_room_is_freed_where_it_can_be() {
    let mut volumes = three().volumes().to_vec();
    volumes[2].free = GB;
    volumes[2].used = 900 * GB;
    let topology = Topology::new(volumes);
    let rolls = [roll(1, 1, &[1, 2], 7)];
    let judgement = judge(&topology, &rule("3-2-1"), &rates(), None, &rolls);
    assert_eq!(judgement.verdict, Verdict::AtRisk);
    let Some(Remedy::Free { name, bytes, .. }) = judgement.remedy else { panic!("{:?}", judgement.remedy) };
    assert_eq!((name.as_str(), tenths(bytes)), ("cloud-3", 33));
}

#[test]
fn a_single_volume_needs_two_more() {
    let judgement =
        judge(&topology(&[("studio", "ssd")]), &rule("3-2-1"), &rates(), None, &[roll(1, 1, &[1], 5)]);
    let [here, there] = &additions(judgement)[..] else { panic!("two drives are needed") };
    assert_eq!(
        (here.site.as_ref().map(Site::name), here.not.len(), tenths(here.bytes)),
        (Some("studio"), 0, 43)
    );
    assert_eq!((&there.site, &there.not[..], tenths(there.bytes)), (&None, &[Media::Ssd][..], 43));
}

#[test]
fn two_holdings_of_one_shard_are_one_shard() {
    let mut doubled = roll(1, 2, &[1, 2], 3);
    for held in &mut doubled.codings[0].holdings {
        held.index = 0;
    }
    doubled.codings[0].known_anywhere = 2;
    let standing = evaluate(&three(), &rule("1-1-0"), &[doubled.clone()]);
    assert!(!standing.readable && standing.known);
    assert_eq!(standing.culprit, Some((FatalLoss::Unreadable, Files { most: 3, exact: true })));
    let judgement = judge(&three(), &rule("1-1-0"), &rates(), None, &[doubled.clone()]);
    assert_eq!(judgement.verdict, Verdict::AtRisk);
    assert_eq!(judgement.remedy, Some(Remedy::BringBack));
    doubled.codings[0].known_anywhere = 1;
    assert_eq!(judge(&three(), &rule("1-1-0"), &rates(), None, &[doubled]).verdict, Verdict::Lost);
}

#[test]
fn codings_are_alternatives() {
    let mut two = roll(1, 1, &[1], 3);
    two.codings.extend(roll(1, 2, &[2, 3], 3).codings);
    let standing = evaluate(&three(), &rule("2-2-1"), &[two]);
    assert!(standing.met());
    assert_eq!(standing.copies.survives_volumes, 1);
}

#[test]
fn full_is_not_met_by_coded_shards() {
    let four = topology(&[("studio", "ssd"), ("studio", "hdd"), ("friend", "nas"), ("cloud", "cloud")]);
    let coded = [roll(1, 2, &[1, 2, 3, 4], 10)];
    assert!(evaluate(&four, &rule("3-2-1"), &coded).met());
    let standing = evaluate(&four, &rule("3-2-1 full"), &coded);
    assert!(!standing.met() && !standing.copies.met);
    assert_eq!(standing.full_copies, Some(1));
    let judgement = judge(&four, &rule("3-2-1 full"), &rates(), Some("Smith wedding"), &coded);
    assert_eq!(judgement.verdict, Verdict::CatchingUp);
    assert!(
        judgement.reason.contains("Smith wedding has 1 full copies, and needs 3"),
        "{}",
        judgement.reason
    );
}

#[test]
fn a_full_set_is_the_same_for_every_roll() {
    let four = topology(&[("studio", "ssd"), ("friend", "nas"), ("cloud", "cloud"), ("home", "hdd")]);
    let apart = [roll(1, 1, &[1, 2, 3], 10), roll(2, 1, &[1, 2, 4], 10)];
    assert!(evaluate(&four, &rule("3-2-1"), &apart).met());
    assert!(!evaluate(&four, &rule("3-2-1 full"), &apart).met(), "cloud and home are two sites");
    let together = topology(&[("studio", "ssd"), ("friend", "nas"), ("cloud", "cloud"), ("cloud", "hdd")]);
    assert!(evaluate(&together, &rule("3-2-1 full"), &apart).met());
}

#[test]
fn large_shoots_are_judged_quickly() {
    let volumes: Vec<VolumeView> = (0..24u8)
        .map(|n| volume(n + 1, ["studio", "home", "friend"][usize::from(n) % 3], Media::Hdd, 9000 * GB))
        .collect();
    let topology = Topology::new(volumes);
    let rolls: Vec<RollView> = (0..2000u16)
        .map(|n| {
            let mut roll = roll(1, 1, &[(n % 24) as u8 + 1, (n / 24 % 24) as u8 + 1], 10);
            roll.roll.0[..2].copy_from_slice(&n.to_le_bytes());
            roll
        })
        .collect();
    let started = std::time::Instant::now();
    let judgement = judge(&topology, &rule("3-2-1"), &rates(), None, &rolls);
    println!("2000 rolls on 24 volumes: {:?}, {:?}", started.elapsed(), judgement.remedy);
    assert_eq!(judgement.verdict, Verdict::AtRisk);
    assert!(additions(judgement).iter().any(|addition| addition.not == [Media::Hdd]));
}
