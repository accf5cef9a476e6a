//! Years of editing cost what changed, and a small disk is enough for them.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::Value;

use crate::support::photos::write;
use crate::support::{Cluster, column, disk, eventually, tree};
use crate::words;

mod edits;
mod housekeeping;
mod passage;

/// Bytes of the shards on a volume.
fn stored(volume: &Path) -> u64 {
    disk::shards(volume).iter().filter_map(|shard| shard.metadata().ok()).map(|file| file.len()).sum()
}

/// Takes in one more version of a file of the shoot "Job".
#[track_caller]
fn save(cluster: &Cluster, name: &str, bytes: &[u8]) -> Value {
    let folder = cluster.place("job");
    write(&folder, name, bytes);
    cluster.ask("studio", &words!["ingest", folder, "--shoot", "Job", "--wait", "safe"]).done()
}

fn hashes<T: AsRef<[u8]>>(contents: impl IntoIterator<Item = T>) -> BTreeSet<String> {
    contents.into_iter().map(|content| blake3::hash(content.as_ref()).to_string()).collect()
}

/// The hashes of all files and versions of "Job".
#[track_caller]
fn listed(cluster: &Cluster) -> BTreeSet<String> {
    column(&cluster.ask("studio", &words!["files", "Job"]).done()["files"], "hash").into_iter().collect()
}

/// The hashes of the files that a command writes.
#[track_caller]
fn brought(cluster: &Cluster, command: &[std::ffi::OsString]) -> BTreeSet<String> {
    let to = tempfile::tempdir_in(cluster.place(".")).expect("a folder");
    cluster.ask("studio", &[command, &words!["--to", to.path()]].concat()).done();
    tree(to.path()).into_values().map(|(_, hash)| blake3::Hash::from(hash).to_string()).collect()
}

#[track_caller]
fn until(what: &str, holds: impl Fn() -> bool) {
    eventually(|| holds().then_some(()).ok_or_else(|| what.to_owned()));
}
