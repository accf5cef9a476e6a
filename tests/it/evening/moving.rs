//! A new laptop, while the old one works or after it has died.

use std::path::{Path, PathBuf};

use serde_json::Value;

use super::{laptop, protect};
use crate::buckets::NEW;
use crate::buckets::server::Server;
use crate::reused::recorded;
use crate::support::folders::{not_backed_up, until_files};
use crate::support::photos::one;
use crate::support::{Cluster, assert_same, column, eventually, fs, tree, warns};
use crate::trees::Plugged;
use crate::words;

fn take_over(cluster: &mut Cluster, parts: &[&str]) {
    cluster.join_studio("new", &["ssd"]);
    cluster.start("new");
    // The set-up arrives page by page, and only the takeover that switches thinning on names it.
    let mut untold = parts.to_vec();
    eventually(|| {
        let told = cluster.ask("new", &words!["takeover", "studio"]).out;
        untold.retain(|part| !told.contains(part));
        untold.is_empty().then_some(()).ok_or(format!("{untold:?} not in {told}"))
    });
}

#[test]
fn a_laptop_that_was_retired_too_early_still_hands_over() {
    let mut cluster = laptop();
    protect(&cluster, &cluster.place("Jobs"));
    cluster.join_studio("new", &["ssd"]);
    cluster.ask("studio", &words!["retire", "studio"]).done();
    cluster.start("new");
    cluster.until("new", "it goes on without a second `retire`", |status| {
        cluster.ask("new", &words!["takeover", "studio"]);
        warns(status, "Eject the backup drive")
    });
}

#[test]
fn a_drive_that_left_with_a_retired_laptop_is_not_trusted_again_at_the_handover() {
    let mut cluster = laptop();
    protect(&cluster, &cluster.place("Jobs"));
    cluster.join_studio("new", &["ssd", "usb"]);
    cluster.start("new");
    let usb = cluster.volume("studio", "usb");
    let state_of_usb = |status: &Value| {
        let volumes = status["volumes"].as_array().expect("a list");
        let found = volumes.iter().find(|volume| volume["node_name"] == "studio" && volume["media"] == "usb");
        found.map(|volume| volume["state"].clone())
    };
    cluster.ask("studio", &words!["retire", "studio"]).done();
    cluster.until("studio", "the drive may go", |status| state_of_usb(status) == Some("retired".into()));
    cluster.ask("studio", &words!["volume", "eject", usb]).done();
    fs::rename(&usb, cluster.place("given away")).expect("unplugged");
    eventually(|| {
        let taken = cluster.ask("new", &words!["takeover", "studio"]);
        let retired = cluster.ask("studio", &words!["retire", "studio"]);
        retired
            .err
            .contains("new gets this computer's backup drives")
            .then_some(())
            .ok_or(format!("{taken:#?}\n{retired:#?}"))
    });
    let status = cluster.status("studio");
    assert!(state_of_usb(&status).is_none_or(|state| state == "retired"), "{status:#}");
}

#[test]
fn work_on_the_old_laptop_is_stored_after_it_has_handed_over() {
    let mut cluster = laptop();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    take_over(&mut cluster, &["Jobs"]);
    cluster.ask("new", &words!["watch", "remove", jobs]).done();
    cluster.until("studio", "it asks", |status| warns(status, "new replaces this computer"));
    cluster.ask("studio", &words!["retire", "studio"]).done();
    cluster.ask("studio", &words!["volume", "eject", cluster.volume("studio", "usb")]).done();
    let until_retired = || {
        cluster.until("new", "the old one is empty", |status| {
            column(&status["nodes"], "state").contains(&"retired".into())
        })
    };
    until_retired();
    one(&jobs, "Late/1.CR3", 9, 100_000);
    cluster.until_safe("new", "Late");
    until_retired();
    cluster.kill("studio");
    assert_same(&tree(&jobs), &cluster.restore_all("new", "back", &[]));
}

/// Hands over to a laptop that protects Pictures of its own. Returns the old folder and the new one.
fn hand_over_pictures(cluster: &mut Cluster) -> [PathBuf; 2] {
    let [old, parked, new] = ["her/Pictures", "parked", "new user/Pictures"].map(|name| cluster.place(name));
    protect(cluster, &old);
    cluster.join_studio("new", &["ssd"]);
    cluster.start("new");
    eventually(|| {
        let told = cluster.ask("new", &words!["history"]).out;
        told.contains("Pictures").then_some(()).ok_or(told)
    });
    cluster.until("new", "it has all lists", |status| status["verdict"] == "safe");
    // The new laptop must not find the old one's folder at its path.
    cluster.stop("studio");
    fs::rename(&old, &parked).expect("hidden");
    cluster.ask("new", &words!["takeover", "studio"]).done();
    one(&new, "Wallpaper/1.jpg", 9, 1000);
    cluster.ask("new", &words!["watch", "add", new, "--shoot-per-folder"]).done();
    fs::rename(&parked, &old).expect("back");
    cluster.start("studio");
    cluster.introduce("studio", "new");

    cluster.until("studio", "it asks", |status| warns(status, "new replaces this computer"));
    cluster.ask("studio", &words!["retire", "studio"]).done();
    cluster.ask("studio", &words!["volume", "eject", cluster.volume("studio", "usb")]).done();
    [old, new]
}

/// Waits until the new laptop misses files, and fetches them. The old one must not be cleared for wiping until then.
fn fetch_missing(cluster: &Cluster, folder: &Path) {
    cluster.until("new", "her files are missing", |status| {
        assert!(!warns(status, "may wipe"), "{status:#}");
        warns(status, "missing in")
    });
    cluster.ask("new", &words!["working", "restore", "--folder", folder]).done();
}

#[test]
fn a_folder_of_the_same_name_on_the_new_laptop_does_not_pass_for_the_old_one() {
    let mut cluster = laptop();
    let [old, new] = hand_over_pictures(&mut cluster);
    fetch_missing(&cluster, &new);
    fs::remove_dir_all(new.join("Wallpaper")).expect("removed");
    assert_same(&tree(&old), &new);
}

#[test]
fn work_that_the_old_laptop_stored_out_of_touch_is_fetched_before_it_may_be_wiped() {
    let mut cluster = laptop();
    let [old, new] = hand_over_pictures(&mut cluster);
    fetch_missing(&cluster, &new);
    let may_wipe = |status: &Value| warns(status, "You may wipe studio");
    cluster.until("new", "the move is done", may_wipe);

    // The new laptop never sees the old one leave its retirement and enter it again.
    cluster.stop("new");
    one(&old, "Late/1.CR3", 10, 100_000);
    recorded(&cluster, &old);
    cluster.until("studio", "it is in", |status| not_backed_up(status).is_empty());
    cluster.start("new");
    cluster.introduce("new", "studio");
    fetch_missing(&cluster, &new);
    cluster.until("new", "the move is done again", may_wipe);
    assert_same(&tree(&old.join("Late")), &new.join("Late"));
}

#[cfg(target_os = "linux")]
#[test]
fn a_new_laptop_gets_folders_drives_and_buckets_and_uploads_no_photo_again() {
    let (Some(server), mut cluster) = (Server::start(), Cluster::new()) else { return };
    let plug = |user: &str, cluster: &Cluster| {
        Plugged::at(&cluster.place(user).join("Moved Silver"), &cluster.place("image"), "ext4")
    };
    let Some(drive) = plug("old", &cluster) else { return };
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &words!["thin", "--apply"]).done();
    cluster.ask("studio", &words!["rule", "set", "3-2-1", "--originals"]).done();
    cluster.ask("studio", &server.add_words("photos", &NEW)).done();
    protect(&cluster, &cluster.place("old/Moved Silver"));
    let photos = || {
        Vec::from_iter(
            server.list("").into_iter().filter(|object| object.bytes > 250_000).map(|object| object.key),
        )
    };
    let uploaded = photos();
    drop(drive);

    take_over(&mut cluster, &["Moved Silver", "thinning"]);
    let status = cluster.until("new", "it waits for the old one", |status| warns(status, "confirm it there"));
    assert_eq!(status["buckets"][0]["tended_here"], false);
    cluster.until("studio", "it asks", |status| warns(status, "new replaces this computer"));
    cluster.ask("studio", &words!["retire", "studio"]).done();
    cluster.until("new", "it has the bucket", |status| {
        status["buckets"][0]["tended_here"] == true && warns(status, "Eject the backup drive")
    });
    cluster.ask("studio", &words!["volume", "eject", cluster.volume("studio", "usb")]).done();
    let status = cluster.until("new", "the old one is empty", |status| {
        column(&status["nodes"], "state").contains(&"retired".into())
    });
    assert!(warns(&status, "Plug your photo drives in") && !warns(&status, "may wipe"), "{status:#}");
    let (_drive, silver) = (plug("new", &cluster), cluster.place("new/Moved Silver"));
    cluster.until("new", "the move is done", |status| warns(status, "You may wipe studio"));
    assert_eq!(photos(), uploaded);

    cluster.kill("studio");
    one(&silver, "Baker/1.CR3", 9, 100_000);
    cluster.until_safe("new", "Baker");
    assert_same(&tree(&silver), &cluster.restore_all("new", "back", &["--without", "cloud"]));
}

#[cfg(target_os = "linux")]
#[test]
fn a_photo_drive_that_comes_under_another_user_name_is_not_safe_until_it_is_protected() {
    let mut cluster = laptop();
    let [old, new, image] = ["anna/Silver 71", "anna2/Silver 71", "image"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&old, &image, "ext4") else { return };
    protect(&cluster, &old.join("Jobs"));
    cluster.join_studio("new", &["ssd", "usb"]);
    cluster.start("new");
    eventually(|| {
        let told = cluster.ask("new", &words!["history"]).out;
        told.contains("Jobs").then_some(()).ok_or(told)
    });
    cluster.until("studio", "all has left", |status| status["verdict"] == "safe");
    cluster.kill("studio");
    drop(drive);
    cluster.ask("new", &words!["takeover", "studio"]).done();

    let drive = Plugged::at(&new, &image, "ext4");
    let jobs = new.join("Jobs");
    let status = cluster.until("new", "it counts", |status| not_backed_up(status) == ["Jobs"]);
    assert_eq!(status["not_backed_up"]["named"][0]["path"], jobs.to_str().expect("text"));
    drop(drive);
    cluster.stop("new");
    cluster.start("new");
    assert_eq!(not_backed_up(&cluster.status("new")), ["Jobs"], "it is remembered");
    let _drive = Plugged::at(&new, &image, "ext4");
    cluster.ask("new", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    cluster.until("new", "it is protected", |status| not_backed_up(status).is_empty());
}

#[test]
fn a_photo_drive_that_comes_after_the_recovery_is_not_safe_until_it_is_protected() {
    let mut cluster = laptop();
    let [drive, drawer, work, jobs] =
        ["Late", "drawer", "Late/Work", "Late/Jobs"].map(|name| cluster.place(name));
    one(&work, "Baker/1.CR3", 7, 100_000);
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    until_files(&cluster, "Baker", 1);
    protect(&cluster, &jobs);
    cluster.join_studio("new", &["ssd", "usb"]);
    cluster.start("new");
    eventually(|| {
        let told = cluster.ask("new", &words!["history"]).out;
        (told.contains("Work") && told.contains("Jobs")).then_some(()).ok_or(told)
    });
    cluster.until("studio", "all has left", |status| status["verdict"] == "safe");
    cluster.kill("studio");
    fs::rename(&drive, &drawer).expect("unplugged");
    cluster.ask("new", &words!["takeover", "studio"]).done();
    let status = cluster.status("new");
    assert!(warns(&status, "the working folder was") && not_backed_up(&status).is_empty(), "{status:#}");

    fs::rename(&drawer, &drive).expect("plugged in");
    one(&work, "Clark/1.CR3", 8, 100_000);
    one(&jobs, "Davis/1.CR3", 9, 100_000);
    let status = cluster.until("new", "both count", |status| not_backed_up(status) == ["Jobs", "Work"]);
    assert_eq!(status["verdict"], "at-risk");
    assert!(!warns(&status, "not found here"), "{status:#}");
    cluster.ask("new", &words!["config", "working.folder", cluster.place("Interim")]).done();
    cluster.ask("new", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    cluster
        .until("new", "another working folder is no substitute", |status| not_backed_up(status) == ["Work"]);
    cluster.ask("new", &words!["watch", "add", work, "--shoot-per-folder"]).done();
    cluster.until("new", "the new work is in", |status| {
        column(&status["shoots"], "name").len() == 4 && not_backed_up(status).is_empty()
    });
}
