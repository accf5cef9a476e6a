//! A copy of a vault's drive is carried to another computer, and the drive itself goes on counting.

use std::path::PathBuf;

use crate::support::disk::copy_all;
use crate::support::photos::handful;
use crate::support::{Cluster, warns};
use crate::words;

fn with_a_shoot() -> Cluster {
    let cluster = Cluster::three_sites();
    handful(&cluster.place("card"), 1);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until_safe("studio", "Smith");
    cluster
}

fn copy_the_nas(cluster: &Cluster, node: &str) -> PathBuf {
    let copy = cluster.volume(node, "usb");
    copy_all(&cluster.volume("friend", "nas"), &copy);
    copy
}

#[track_caller]
fn until_the_nas_counts(cluster: &Cluster, node: &str) {
    cluster.until(node, "the copy is told, and the friend's drive counts", |status| {
        let mut drives = status["volumes"].as_array().unwrap().iter();
        warns(status, "is a copy of the drive that friend")
            && drives.any(|drive| drive["node_name"] == "friend" && drive["state"] == "ok")
    });
}

#[test]
fn a_copy_that_is_named_in_recover_or_join_is_not_used() {
    let mut cluster = with_a_shoot();
    copy_the_nas(&cluster, "office");
    cluster.join("office", &["usb"]);
    copy_the_nas(&cluster, "new");
    let mut recover = cluster.recover_words("new", &cluster.address("cloud"));
    recover.extend(cluster.volume_words("new", &["ssd", "usb"]));
    let recovered = cluster.ask("new", &recover);
    assert!(recovered.code == Some(0) && recovered.err.contains("is a copy of"), "{recovered:#?}");
    cluster.start("new");
    until_the_nas_counts(&cluster, "new");
    until_the_nas_counts(&cluster, "office");
}

#[test]
fn a_copy_that_was_added_while_the_vault_was_off_yields_when_it_is_back() {
    let mut cluster = with_a_shoot();
    cluster.stop("friend");
    cluster.until_away("studio", "friend");
    cluster.ask("studio", &words!["volume", "add", copy_the_nas(&cluster, "studio")]).done();
    cluster.start("friend");
    until_the_nas_counts(&cluster, "studio");
    cluster.until_safe("studio", "Smith");
}
