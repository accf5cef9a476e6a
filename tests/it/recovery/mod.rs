//! A recovery is one plan: the 24 words and one confirmation bring the studio back.

#[cfg(target_os = "linux")]
mod downloads;
mod plan;
mod repeated;
mod surviving;

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::lines::until_all_safe;
use crate::reused::{recorded, work_in};
use crate::support::{Cluster, Tree, disk, fs, photos, tree};
use crate::words;

/// Makes a working folder with two jobs on the node "studio", and waits until it is safe.
fn work_at_the_studio(cluster: &Cluster, file_bytes: usize) -> (PathBuf, Tree) {
    let work = cluster.place("Photos");
    for (number, path) in (0..).zip(["Adams/A.CR3", "Adams/B.CR3", "Baker/C.CR3", "Baker/D.CR3"]) {
        photos::write(&work, path, &photos::noise(72, number, file_bytes));
    }
    work_in(cluster, "studio", &work);
    recorded(cluster, &work);
    until_all_safe(cluster, "studio");
    let files = tree(&work);
    (work, files)
}

/// Three places, of which the studio has burned with its working folder.
fn after_a_fire(file_bytes: usize) -> (Cluster, PathBuf, Tree) {
    let mut cluster = Cluster::three_sites();
    let (work, files) = work_at_the_studio(&cluster, file_bytes);
    cluster.burn("studio");
    fs::remove_dir_all(&work).expect("burnt");
    (cluster, work, files)
}

/// `recover` on a computer with two new drives.
fn recover_words(cluster: &Cluster, node: &str, more: &[&str]) -> Vec<OsString> {
    let mut all = cluster.recover_words(node, &cluster.address("friend"));
    all.extend(cluster.volume_words(node, &["ssd", "hdd"]));
    all.extend(more.iter().map(OsString::from));
    all
}

fn state_of<'a>(status: &'a Value, node: &str) -> &'a Value {
    let nodes = status["nodes"].as_array().expect("a list");
    &nodes.iter().find(|one| one["name"] == node).expect("a member")["state"]
}

fn start_and_wait_until_safe(cluster: &mut Cluster, node: &str) -> Value {
    cluster.start(node);
    cluster.until(node, "all is safe", |status| status["verdict"] == "safe")
}

fn confirm(cluster: &Cluster, node: &str) -> Value {
    cluster.ask(node, &words!["takeover", "--yes"]).done()["plan"].clone()
}

fn stored_bytes(volume: &Path) -> u64 {
    // A shard may be dropped between the listing and this.
    disk::shards(volume).iter().filter_map(|shard| shard.metadata().ok()).map(|shard| shard.len()).sum()
}
