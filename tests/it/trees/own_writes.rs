//! Files that Safelight restores into a protected folder must not be reported as unsaved work.
#![cfg(target_os = "linux")]

use super::Plugged;
use crate::support::Cluster;
use crate::support::folders::until_files;
use crate::support::photos::write;
use crate::words;

#[test]
fn a_drive_that_is_unplugged_right_after_a_restore_raises_no_alarm() {
    let cluster = Cluster::easily_safe();
    let [point, image] = ["media/T7", "image"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&point, &image, "ext4") else { return };
    write(&point, "Adams/1.jpg", b"a photo");
    write(&point, "Baker/1.jpg", b"another photo");
    cluster.ask("studio", &words!["watch", "add", point, "--shoot-per-folder"]).done();
    until_files(&cluster, "Adams", 1);
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    cluster.ask("studio", &words!["working", "free", "Adams", "--folder", point, "--fewer-copies"]).done();

    cluster.ask("studio", &words!["working", "restore", "--only", "Adams", "--folder", point]).done();
    drop(drive);
    let listed = || cluster.ask("studio", &words!["watch", "list"]).done()["folders"][0].clone();
    cluster.until("studio", "it is safe as last seen", |status| {
        listed()["last_seen"].is_string() && status["verdict"] == "safe"
    });
}
