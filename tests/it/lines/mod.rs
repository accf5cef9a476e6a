//! The line is the limit: urgent work goes first, each byte crosses it once, and a recovery survives what happens meanwhile.

mod order;
mod recovery;
pub mod savings;

use std::fs::File;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use crate::support::{Cluster, Tree, disk, photos, tree};
use crate::words;

fn two_places() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    cluster
}

pub fn set(cluster: &Cluster, node: &str, key: &str, value: &str) {
    cluster.ask(node, &words!["config", key, value]).done();
}

/// Imports "Job 0", "Job 1" and so on, each a year newer than the one before.
pub fn archive(cluster: &Cluster, jobs: u64, bytes: usize) -> Tree {
    let root = cluster.place("archive");
    for job in 0..jobs {
        let name = format!("Job {job}/IMG.CR3");
        photos::write(&root, &name, &photos::noise(44, job, bytes));
        let date = UNIX_EPOCH + Duration::from_secs((40 + job) * 365 * 86_400);
        File::open(root.join(name)).and_then(|file| file.set_modified(date)).expect("dated");
    }
    cluster.ask("studio", &words!["ingest", root, "--shoot-per-folder"]).json();
    tree(&root)
}

pub fn until_all_safe(cluster: &Cluster, node: &str) {
    cluster.until(node, "all is safe", |status| status["verdict"] == "safe" && status["work"][0].is_null());
}

/// The shards of photos on a drive. Those of the journal are smaller.
fn large_shards(volume: &Path) -> usize {
    disk::shards(volume)
        .iter()
        .filter(|shard| shard.metadata().is_ok_and(|meta| meta.len() > 400_000))
        .count()
}
