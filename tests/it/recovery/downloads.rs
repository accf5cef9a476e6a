//! The law of the slow line: at most 1.15 times the least possible bytes cross it, for drawn orders and sets of places.

use std::ffi::OsString;

use super::{recover_words, stored_bytes, work_at_the_studio};
use crate::lines::{archive, until_all_safe};
use crate::support::traffic::Traffic;
use crate::support::{Cluster, Seeded, assert_same, fs, photos};
use crate::words;

const ALLOWED_PERCENT: u64 = 115;
/// Large enough that records and gossip do not count for much.
const FILE_BYTES: usize = 12_000_000;
const VAULTS: [(&str, &str); 3] = [("friend", "nas"), ("cloud", "cloud"), ("parents", "usb")];

/// `SAFELIGHT_SEED` plays one further seed in place of the usual ones.
fn seeds(usual: &[u64]) -> Vec<u64> {
    match std::env::var("SAFELIGHT_SEED") {
        Ok(seed) => vec![seed.parse().expect("a number")],
        Err(_) => usual.to_vec(),
    }
}

#[test]
fn restore_and_repair_download_each_shard_once_in_any_order() {
    for seed in seeds(&[1, 3, 8, 17]) {
        let traffic = match Traffic::isolate() {
            Ok(traffic) => traffic,
            Err(why) => return crate::skip::skip(&["bridge"], format!("traffic cannot be counted: {why}")),
        };
        let mut random = Seeded::new(seed);
        let vaults = &VAULTS[..=seed as usize % VAULTS.len()];
        let mut cluster = Cluster::new();
        cluster.found("studio", &["ssd", "hdd"]);
        vaults.iter().for_each(|(node, media)| cluster.join(node, &[media]));
        cluster.until_online("studio", 1 + vaults.len());
        let (work, files) = work_at_the_studio(&cluster, FILE_BYTES);
        cluster.burn("studio");
        fs::remove_dir_all(&work).expect("burnt");
        cluster.ask("new", &recover_words(&cluster, "new", &[])).done();
        let _new = traffic.start(&cluster, "new");
        cluster.until_online("new", 1 + vaults.len());

        let mut commands: Vec<Vec<OsString>> = vec![
            words!["lost", "studio"].into(),
            words!["takeover", "--yes"].into(),
            words!["restore", "--all", "--to", cluster.place("copy")].into(),
        ];
        let mut jobs = Vec::new();
        let mut order = Vec::new();
        while !commands.is_empty() {
            let command = commands.remove(random.below(commands.len() as u64) as usize);
            let overlaps = random.below(2) == 0;
            jobs.push(cluster.begin("new", &command));
            if !overlaps {
                jobs.drain(..).for_each(|job| drop(job.finish()));
            }
            order.push((command[0].clone(), overlaps));
        }
        jobs.into_iter().for_each(|job| drop(job.finish()));
        until_all_safe(&cluster, "new");

        assert_same(&files, &work);
        assert_same(&files, &cluster.place("copy"));
        let percent = traffic.received_bytes() * 100 / photos::bytes(&files);
        println!("seed {seed}: {} vaults, {order:?}: {percent} %", vaults.len());
        assert!((100..=ALLOWED_PERCENT).contains(&percent), "seed {seed}: {order:?} took {percent} %");
    }
}

#[test]
fn only_the_servers_part_goes_up_while_a_nas_is_filled_at_home() {
    for seed in seeds(&[1, 2]) {
        let mut random = Seeded::new(seed);
        let mut cluster = Cluster::new();
        cluster.found("studio", &["ssd", "hdd"]);
        let mut order = ["friend", "cloud"];
        order.rotate_left((seed % 2) as usize);
        for node in order {
            let mut join = words!["join", cluster.invite("studio"), "--name", node, "--site", node].to_vec();
            join.extend(cluster.volume_words(node, &[if node == "friend" { "nas" } else { "cloud" }]));
            join.extend((node == "friend").then(|| "--seeding".into()));
            cluster.ask(node, &join).done();
            cluster.start(node);
        }
        cluster.until_online("studio", 3);
        let files = archive(&cluster, 2 + random.below(3), FILE_BYTES / 3);
        let least = photos::bytes(&files) / 2;
        let nas = cluster.volume("friend", "nas");
        cluster.until("studio", "the NAS is filled", |_| stored_bytes(&nas) >= least);
        let filled_at_home = stored_bytes(&nas);
        cluster.ask("studio", &words!["moved", "friend"]).done();
        until_all_safe(&cluster, "studio");

        let sent = stored_bytes(&cluster.volume("cloud", "cloud")) + stored_bytes(&nas) - filled_at_home;
        assert!(sent * 100 <= least * ALLOWED_PERCENT, "seed {seed}: {sent} bytes went up, {least} had to");
    }
}
