//! Files that are taken in again while a deletion of them is not known yet. A card keeps them, and a folder does not.

use std::path::{Path, PathBuf};

use crate::support::cluster::shoot_of;
use crate::support::photos::write;
use crate::support::{Cluster, assert_same, column, fs, tree, warns};
use crate::words;

const BOTH: [&str; 2] = ["kept.jpg", "withdrawn.jpg"];

/// Two studios that both list the card's files. The first has the only copy.
fn two_studios() -> (Cluster, PathBuf) {
    let mut cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    BOTH.iter().for_each(|name| write(&card, name, name.as_bytes()));
    cluster.ingest("studio", &card, "Smith");
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    until_listed(&cluster, "laptop", &BOTH);
    (cluster, card)
}

#[track_caller]
fn until_listed(cluster: &Cluster, node: &str, wanted: &[&str]) {
    cluster.until(node, &format!("{wanted:?} are listed"), |_| {
        let listed = cluster.ask(node, &words!["files", "Smith"]);
        listed.code == Some(0) && column(&listed.json()["files"], "path") == wanted
    });
}

/// Leaves only `other` running, which has not heard of the deletion.
fn delete_unheard(cluster: &mut Cluster, node: &str, other: &str, paths: &[&str]) {
    cluster.stop(other);
    let mut command = words!["delete", "Smith"].to_vec();
    command.extend(paths.iter().map(Into::into));
    cluster.ask(node, &command).done();
    cluster.stop(node);
    cluster.start(other);
}

/// Waits until each studio has all that the other has said. A shoot that each takes in last shows that.
fn meet(cluster: &mut Cluster, node: &str, other: &str) {
    cluster.start(node);
    cluster.introduce(node, other);
    for (from, to) in [(node, other), (other, node)] {
        let card = cluster.place(&format!("marker of {from}"));
        write(&card, "marker.jpg", from.as_bytes());
        cluster.ingest(from, &card, from);
        cluster.until(to, "the marker is known", |status| shoot_of(status, from).is_some());
    }
}

#[track_caller]
fn assert_card_is_kept(cluster: &Cluster, card: &Path) {
    for node in ["studio", "laptop"] {
        until_listed(cluster, node, &BOTH);
        let back = cluster.place(&format!("back on {node}"));
        cluster.ask(node, &words!["restore", "Smith", "--to", back]).done();
        assert_same(&tree(card), &back);
    }
}

#[test]
fn a_card_that_is_stored_again_outlasts_a_deletion_that_was_not_known() {
    let (mut cluster, card) = two_studios();
    delete_unheard(&mut cluster, "studio", "laptop", &["withdrawn.jpg"]);
    assert_eq!(cluster.ingest("laptop", &card, "Smith")["files_new"], 2);
    meet(&mut cluster, "studio", "laptop");
    assert_card_is_kept(&cluster, &card);
}

#[test]
fn a_card_that_is_recognised_outlasts_a_deletion_that_was_not_known() {
    for paths in [&["withdrawn.jpg"][..], &[]] {
        let (mut cluster, card) = two_studios();
        delete_unheard(&mut cluster, "laptop", "studio", paths);
        assert_eq!(cluster.ingest("studio", &card, "Smith")["files_known"], 2);
        meet(&mut cluster, "laptop", "studio");
        assert_card_is_kept(&cluster, &card);

        cluster.ask("laptop", &words!["delete", "Smith", "withdrawn.jpg"]).done();
        until_listed(&cluster, "studio", &["kept.jpg"]);
    }
}

#[test]
fn a_card_keeps_only_its_own_files() {
    let (mut cluster, card) = two_studios();
    delete_unheard(&mut cluster, "laptop", "studio", &[]);
    fs::remove_file(card.join("withdrawn.jpg")).expect("gone");
    assert_eq!(cluster.ingest("studio", &card, "Smith")["files_known"], 1);
    meet(&mut cluster, "laptop", "studio");
    for node in ["studio", "laptop"] {
        until_listed(&cluster, node, &["kept.jpg"]);
    }
}

#[test]
fn a_watched_folder_that_is_stored_again_undoes_no_deletion() {
    let (mut cluster, _) = two_studios();
    delete_unheard(&mut cluster, "studio", "laptop", &["withdrawn.jpg"]);
    let folder = cluster.place("exports");
    write(&folder, "first.jpg", b"first");
    cluster.ask("laptop", &words!["watch", "add", folder, "--shoot", "Smith"]).done();
    until_listed(&cluster, "laptop", &["first.jpg", "kept.jpg", "withdrawn.jpg"]);
    write(&folder, "withdrawn.jpg", b"withdrawn.jpg");
    write(&folder, "written last.jpg", b"last");
    until_listed(&cluster, "laptop", &["first.jpg", "kept.jpg", "withdrawn.jpg", "written last.jpg"]);
    cluster.start("studio");
    cluster.introduce("studio", "laptop");
    until_listed(&cluster, "laptop", &["first.jpg", "kept.jpg", "written last.jpg"]);
    let is_told = |node: &&str| warns(&cluster.status(node), "1 deleted file of Smith");
    assert!(["studio", "laptop"].iter().any(is_told));
}
