//! A data folder that is restored from a backup does not know which photo drives left with unstored work.

use std::path::Path;

use serde_json::Value;

use super::Plugged;
use crate::forgotten::{back_up_data_folder, restore_data_folder};
use crate::reused::recorded;
use crate::support::folders::not_backed_up;
use crate::support::moments::{studio_and_friend, until_friend_has_all};
use crate::support::photos::write;
use crate::support::{Cluster, fs};
use crate::words;

const LOCK: &str = "Main.lrcat.lock";

fn plug(cluster: &Cluster, point: &Path) -> Option<Plugged> {
    Plugged::at(point, &cluster.place("T7.img"), "ext4")
}

fn protect(cluster: &Cluster, folder: &Path) {
    cluster.ask("studio", &words!["watch", "add", folder, "--shoot", "Jobs"]).done();
    recorded(cluster, folder);
    until_friend_has_all(cluster);
}

fn back_up(cluster: &mut Cluster) {
    back_up_data_folder(cluster);
    cluster.introduce("studio", "friend");
}

fn bytes_at_friend(status: &Value) -> u64 {
    let mut volumes = status["volumes"].as_array().expect("a list").iter();
    volumes
        .find(|volume| volume["media"] == "nas")
        .and_then(|nas| nas["used_bytes"].as_u64())
        .expect("its size")
}

/// Unplugs `drive` with an open catalog in `folder`, which has not been stored, and then restores the data folder.
fn leave_early_and_restore(cluster: &mut Cluster, drive: Plugged, folder: &Path) {
    [LOCK, "Main.lrcat"].iter().for_each(|name| write(folder, name, name.as_bytes()));
    let before = bytes_at_friend(
        &cluster.until("studio", "it is seen", |status| not_backed_up(status) == ["Main.lrcat"]),
    );
    drop(drive);
    cluster.until("studio", "the friend has heard of it", |status| {
        status["not_backed_up"].to_string().contains("unplugged before") && bytes_at_friend(status) > before
    });
    cluster.stop("studio");
    restore_data_folder(cluster);
}

fn until_asked_for(cluster: &Cluster, name: &str) {
    cluster.until("studio", "it asks for the drive", |status| {
        status["verdict"] != "safe"
            && not_backed_up(status) == [name]
            && status["not_backed_up"].to_string().contains("data folder was restored")
    });
}

fn close_catalog_until_safe(cluster: &Cluster, folder: &Path, top: &Path) {
    fs::remove_file(folder.join(LOCK)).expect("closed");
    recorded(cluster, top);
    cluster.until("studio", "all is in", |status| status["verdict"] == "safe");
}

/// `point` is the drive's mount point, which is the protected folder "Photos" or lies inside it.
fn a_drive_is_asked_for(point: &str, name: &str) {
    let (mut cluster, _) = studio_and_friend();
    let [top, point] = ["Photos", point].map(|path| cluster.place(path));
    let Some(drive) = plug(&cluster, &point) else { return };
    write(&point, "1.jpg", b"a photo");
    protect(&cluster, &top);
    back_up(&mut cluster);
    leave_early_and_restore(&mut cluster, drive, &point);
    until_asked_for(&cluster, name);
    cluster.kill("studio");
    cluster.start("studio");
    cluster.introduce("studio", "friend");
    until_asked_for(&cluster, name);

    let drive = plug(&cluster, &point);
    close_catalog_until_safe(&cluster, &point, &top);
    drop(drive);
    cluster.kill("studio");
    cluster.start("studio");
    cluster.introduce("studio", "friend");
    cluster.until("studio", "it is asked for only once", |status| status["verdict"] == "safe");
}

#[test]
fn an_unplugged_photo_drive_is_asked_for_once() {
    a_drive_is_asked_for("Photos", "Photos");
}

#[test]
fn an_unplugged_drive_inside_a_folder_is_asked_for_once() {
    a_drive_is_asked_for("Photos/Films", "Films");
}

#[test]
fn a_later_folder_is_named_while_its_drive_is_unplugged_and_is_found_under_another_name() {
    let (mut cluster, _) = studio_and_friend();
    let [first, second] = ["media/T7", "media/T7 1"].map(|path| cluster.place(path));
    let Some(drive) = plug(&cluster, &first) else { return };
    back_up(&mut cluster);
    write(&first, "Trips/1.jpg", b"a photo");
    protect(&cluster, &first.join("Trips"));
    leave_early_and_restore(&mut cluster, drive, &first.join("Trips"));
    until_asked_for(&cluster, "Trips");

    let _drive = plug(&cluster, &second);
    let trips = second.join("Trips");
    cluster.ask("studio", &words!["watch", "add", trips, "--shoot", "Jobs"]).done();
    close_catalog_until_safe(&cluster, &trips, &trips);
}
