//! One laptop and what its owner has already: originals as a copy, advice, a new laptop, a colleague.

mod advice;
mod catalogs;
mod copied_folders;
mod freeing;
mod guests;
mod ingest;
#[cfg(target_os = "linux")]
mod inventory;
mod moved_jobs;
mod moving;
mod namesakes;
mod originals;
mod pages;
#[cfg(target_os = "linux")]
mod shared_drives;
#[cfg(target_os = "linux")]
mod shared_folders;
mod shared_takeover;
mod stored_again;

use std::path::Path;

use serde_json::Value;

use crate::support::Cluster;
use crate::support::folders::until_files;
use crate::support::photos::one;
use crate::words;

/// A laptop with a USB drive, and a friend. Originals count.
fn laptop() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &words!["rule", "set", "3-2-1", "--originals"]).done();
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    cluster
}

/// Protects `folder` with the job Adams in it, until all is safe.
fn protect(cluster: &Cluster, folder: &Path) {
    (1..=3).for_each(|at| drop(one(folder, &format!("Adams/{at}.CR3"), at, 300_000)));
    cluster.ask("studio", &words!["watch", "add", folder, "--shoot-per-folder"]).done();
    until_files(cluster, "Adams", 3);
    cluster.until("studio", "it has a history", |status| {
        cluster.ask("studio", &words!["history"]).done()["folders"][0].is_object()
            && status["verdict"] == "safe"
    });
}

#[track_caller]
fn until_advised(cluster: &Cluster, words: &str) -> String {
    let advice = |status: &Value| {
        status["shoots"]
            .as_array()?
            .iter()
            .filter_map(|shoot| shoot["remedy"].as_str())
            .find(|text| text.contains(words))
            .map(String::from)
    };
    advice(&cluster.until("studio", words, |status| advice(status).is_some())).expect("just seen")
}
