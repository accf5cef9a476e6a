//! A home that was copied: started elsewhere it ends by itself, and everybody is told; a new key shuts it out for good. What
//! only looks like it, a restart or a backup that takes the place of a computer that is gone, goes on.

#[cfg(unix)]
use std::os::unix::fs::{MetadataExt, chown};
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::skip::skip;
use crate::support::cluster::DEADLINE;
use crate::support::disk::{copy_all, files};
use crate::support::photos::handful;
use crate::support::process::{Job, command};
use crate::support::{Cluster, Tree, assert_same, fs, warns};
use crate::words;

/// Pause before something is looked at again.
const PAUSE: Duration = Duration::from_millis(150);

/// Within it a node that has started compares its records with some member's. Whoever of two copies meets the members before
/// the other has done that may be taken for the first.
const ACQUAINTANCE: Duration = Duration::from_secs(6);

/// What `status` says of a copy.
const COPY: &str = "A copy of Safelight's data folder";

/// `run` ends so when the node runs elsewhere.
const ELSEWHERE: i32 = 4;

/// Three sites that keep a shoot, and what is in it.
fn with_photos(seed: u64) -> (Cluster, Tree) {
    let cluster = Cluster::three_sites();
    let card = cluster.place("card");
    let went = handful(&card, seed);
    cluster.ingest("studio", &card, "Smith");
    cluster.until_safe("studio", "Smith");
    (cluster, went)
}

/// Copies the home of a node that does not run.
fn copy_home(cluster: &Cluster, from: &str, to: &str) {
    copy_all(&cluster.home(from), &cluster.home(to));
}

/// Waits until a node has ended by itself, and gives its exit code.
fn until_ended(cluster: &mut Cluster, node: &str) -> Option<i32> {
    let deadline = Instant::now() + DEADLINE;
    loop {
        if let Some(status) = cluster.process(node).ended() {
            return status.code();
        }
        assert!(Instant::now() < deadline, "{node} goes on");
        thread::sleep(PAUSE);
    }
}

/// Waits until `done`.
#[track_caller]
fn until(what: &str, done: impl Fn() -> bool) {
    let deadline = Instant::now() + DEADLINE;
    while !done() {
        assert!(Instant::now() < deadline, "not within {DEADLINE:?}: {what}");
        thread::sleep(PAUSE);
    }
}

/// A container that ends is started again at once. So a copy that gives way there stays, and does nothing, until it is stopped.
fn waits_in_a_container(cluster: &Cluster, node: &str) {
    let alone = ["--pid", "--fork", "--kill-child=TERM"];
    if !Command::new("unshare").args(alone).arg("true").status().is_ok_and(|status| status.success()) {
        return skip(&["namespaces"], "no process namespace can be made");
    }
    let home = cluster.home(node);
    let plain = command(Some(&home), &["run", "--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"]);
    let mut first = Command::new("unshare");
    first.args(alone).arg(plain.get_program()).args(plain.get_args()).env("HOME", "/nonexistent");
    let mut job = Job::spawn(&cluster.place("logs"), first);
    until("it says why it waits", || job.said().contains("This container stays up"));
    assert!(job.said().contains("keep only one of the two"), "{}", job.said());
    thread::sleep(10 * PAUSE);
    assert!(!job.has_ended(), "{}", job.said());
    let runs = || fs::read(home.join("lock")).is_ok_and(|process| !process.is_empty());
    assert!(runs());
    job.kill();
    until("it stops in order", || !runs());
}

/// Waits until `node` knows where the studio listens now, which is elsewhere after each start.
fn until_found(cluster: &Cluster, node: &str) {
    let address = cluster.address("studio");
    cluster.until(node, "it knows where the studio is now", |status| {
        let nodes = status["nodes"].as_array().expect("nodes");
        nodes.iter().any(|node| node["name"] == "studio" && node["addresses"][0] == *address)
    });
}

#[test]
fn a_copied_home_that_is_started_elsewhere_ends_and_everybody_is_told() {
    let (mut cluster, went) = with_photos(401);
    cluster.stop("studio");
    copy_home(&cluster, "studio", "copy");
    cluster.start("studio");
    cluster.until_online("studio", 3);
    thread::sleep(ACQUAINTANCE);

    cluster.start("copy");
    assert_eq!(until_ended(&mut cluster, "copy"), Some(ELSEWHERE));
    let said = cluster.said("copy");
    for words in
        ["another copy of this computer's data folder", "keep only one of the two", "safelight rekey"]
    {
        assert!(said.to_lowercase().contains(&words.to_lowercase()), "no '{words}' in: {said}");
    }
    #[cfg(target_os = "linux")]
    waits_in_a_container(&cluster, "copy");
    for node in ["studio", "friend"] {
        cluster.until(node, "it tells of the copy", |status| warns(status, COPY));
    }
    assert!(cluster.process("studio").ended().is_none(), "the first one goes on");
    cluster.until_online("studio", 3);
    cluster.until_safe("studio", "Smith");
    assert_same(&went, &cluster.restore_all("studio", "back", &[]).join("Smith"));
}

#[test]
fn a_backup_of_the_home_takes_the_place_of_a_computer_that_is_gone() {
    let (mut cluster, went) = with_photos(403);
    cluster.stop("studio");
    copy_home(&cluster, "studio", "backup");
    cluster.start("studio");
    // The others know a later process than the backup does.
    until_found(&cluster, "friend");
    cluster.kill("studio");
    fs::remove_dir_all(cluster.home("studio")).expect("deleted");
    fs::rename(cluster.home("backup"), cluster.home("studio")).expect("renamed");

    cluster.start("studio");
    until_found(&cluster, "friend");
    cluster.until_online("studio", 3);
    cluster.until_safe("studio", "Smith");
    assert_same(&went, &cluster.restore_all("studio", "back", &[]).join("Smith"));
    assert!(cluster.process("studio").ended().is_none());
    assert!(!warns(&cluster.status("studio"), COPY) && !warns(&cluster.status("friend"), COPY));
}

#[test]
fn a_new_key_shuts_a_copied_home_out_and_the_studio_stays() {
    let (mut cluster, went) = with_photos(404);
    let rekey = words!["rekey", "--phrase-file", cluster.phrase()];
    cluster.ask("studio", &rekey).refused(&["already runs", "stop it"]);
    cluster.stop("studio");
    copy_home(&cluster, "studio", "copy");
    let done = cluster.ask("studio", &rekey).done();
    assert_ne!(done["node"], done["former"], "{done}");

    cluster.start("studio");
    for node in ["studio", "friend", "cloud"] {
        cluster.until(node, "the studio is there by its new key alone", |status| {
            let nodes = status["nodes"].as_array().expect("nodes");
            let is_new = |node: &Value| node["id"] == done["node"] && node["state"] == "online";
            nodes.len() == 3 && nodes.iter().any(|node| node["name"] == "studio" && is_new(node))
        });
    }
    cluster.until_online("studio", 3);
    cluster.until_safe("studio", "Smith");
    assert_same(&went, &cluster.restore_all("studio", "back", &["--without", "friend"]).join("Smith"));

    cluster.start("copy");
    cluster
        .until("copy", "it knows that it was removed", |status| warns(status, "This computer was removed"));
    cluster.until_online("studio", 3);
    cluster.until_safe("studio", "Smith");

    cluster.stop("friend");
    cluster.ask("friend", &rekey).refused(&["is a vault", "safelight remove"]);
}

#[test]
fn a_studio_whose_key_is_gone_gets_a_new_one_by_the_phrase() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let card = cluster.place("card");
    let went = handful(&card, 405);
    cluster.ingest("studio", &card, "Smith");
    cluster.stop("studio");
    fs::remove_dir_all(cluster.home("studio").join("keys")).expect("deleted");
    let run = words!["run", "--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"];
    cluster.ask("studio", &run).refused(&["key of this computer is missing", "safelight rekey"]);
    cluster.ask("studio", &words!["rekey", "--phrase-file", cluster.phrase()]).done();
    cluster.start("studio");
    assert_same(&went, &cluster.restore_all("studio", "back", &[]).join("Smith"));
}

#[cfg(unix)]
#[test]
fn what_root_does_leaves_the_home_to_its_owner() {
    let cluster = Cluster::new();
    cluster.init("studio", &["hdd"]).done();
    let home = cluster.home("studio");
    for path in files(&home).iter().chain([&home, &home.join("keys")]) {
        if chown(path, Some(1234), Some(1234)).is_err() {
            return skip(&["root"], "files cannot be given to another user");
        }
    }
    cluster.ask("studio", &words!["rekey", "--phrase-file", cluster.phrase()]).done();
    for path in files(&home) {
        assert_eq!(fs::metadata(&path).expect("there").uid(), 1234, "{}", path.display());
    }
}

#[test]
fn a_home_that_is_synced_is_told_of() {
    let mut cluster = Cluster::new();
    cluster.init("studio", &["hdd"]).done();
    fs::create_dir(cluster.home("studio").join(".stfolder")).expect("a mark");
    cluster.start("studio");
    let status = cluster.status("studio");
    assert!(warns(&status, "which Syncthing syncs") && warns(&status, "Its key "), "{status}");
}
