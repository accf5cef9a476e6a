//! One drive that goes between two studios.

use super::protect;
use crate::places::run_comparing;
use crate::support::photos::write;
use crate::support::{Cluster, column, fs, warns};
use crate::trees::Plugged;
use crate::words;

#[test]
fn backup_folders_of_two_computers_on_one_drive_count_as_one() {
    let mut cluster = Cluster::easily_safe();
    let drive = cluster.place("Common");
    let Some(_plugged) = Plugged::at(&drive, &cluster.place("image"), "ext4") else { return };
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    let theirs = drive.join("laptop");
    cluster.ask("laptop", &words!["volume", "add", format!("{},media=usb", theirs.display())]).done();
    cluster.until("studio", "the drive is known", |status| column(&status["volumes"], "id").len() == 3);

    cluster.stop("studio");
    let _studio = run_comparing(&cluster, &[]);
    let one_drive = "are on one drive, so they count as one";
    assert!(!warns(&cluster.status("studio"), one_drive));
    let own = drive.join("desk");
    cluster.ask("studio", &words!["volume", "add", format!("{},media=usb", own.display())]).done();
    cluster.until("studio", "they are one drive", |status| warns(status, one_drive));
}

#[test]
fn a_folder_that_only_another_studio_protects_is_not_backed_up_here() {
    let mut cluster = Cluster::easily_safe();
    let image = cluster.place("image");
    let at_desk = cluster.place("desk").join("Wanderer");
    let Some(plugged) = Plugged::at(&at_desk, &image, "ext4") else { return };
    protect(&cluster, &at_desk.join("Jobs"));
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until("laptop", "it has the history", |status| {
        cluster.ask("laptop", &words!["history"]).done()["folders"][0].is_object()
            && status["verdict"] == "safe"
    });
    // Both studios see this machine's mounts, so the first one would follow its drive.
    cluster.stop("studio");
    drop(plugged);

    let on_road = cluster.place("road").join("Wanderer");
    let Some(_plugged) = Plugged::at(&on_road, &image, "ext4") else { return };
    let is_named =
        |status: &serde_json::Value| status["not_backed_up"].to_string().contains("only studio backs up");
    assert_eq!(cluster.until("laptop", "it names the folder", is_named)["verdict"], "at-risk");

    let backup = on_road.join("Safelight");
    cluster.ask("laptop", &words!["volume", "add", format!("{},media=usb", backup.display())]).done();
    let retiring = cluster.ask("laptop", &words!["volume", "retire", backup]).done();
    assert!(retiring["volumes"][0]["kept_for"].to_string().contains("are not backed up"), "{retiring:#}");

    cluster.ask("laptop", &words!["watch", "add", on_road.join("Jobs"), "--shoot-per-folder"]).done();
    cluster.until("laptop", "it is protected here", |status| !is_named(status));
}

#[test]
fn a_folder_of_a_lost_studio_is_not_backed_up_whenever_and_wherever_its_drive_comes() {
    for (label, comes_first) in [("Early", true), ("Late", false)] {
        let mut cluster = Cluster::easily_safe();
        let image = cluster.place("image");
        let on_road = cluster.place("road").join(label);
        let Some(plugged) = Plugged::at(&on_road, &image, "ext4") else { return };
        // A whole drive is known by its id alone.
        let trip = on_road.join(if comes_first { "Early trip" } else { "" });
        write(&trip, "Day 1/1.jpg", b"a photo");
        cluster.join_studio("laptop", &["ssd"]);
        cluster.start("laptop");
        cluster.ask("laptop", &words!["watch", "add", trip, "--shoot-per-folder"]).done();
        cluster.until("studio", "it has the history", |_| {
            cluster.ask("studio", &words!["history"]).out.contains(label)
        });
        cluster.until("laptop", "all has left", |status| status["verdict"] == "safe");
        cluster.stop("laptop");
        drop(plugged);

        let until_told = |text: &str| {
            cluster.until("studio", text, |status| status["not_backed_up"].to_string().contains(text))
        };
        let plug = || Plugged::at(&cluster.place("desk").join("Renamed"), &image, "ext4");
        let early = comes_first.then(|| {
            let plugged = plug();
            until_told("only laptop backs up");
            cluster.ask("studio", &words!["watch", "leave-out"]).done();
            plugged
        });
        cluster.ask("studio", &words!["lost", "laptop"]).json();
        let _plugged = early.unwrap_or_else(plug);
        assert_eq!(until_told("laptop no longer backs up")["verdict"], "at-risk");
    }
}

#[test]
fn a_drive_is_not_retired_while_a_file_on_it_may_have_been_misread() {
    let cluster = Cluster::easily_safe();
    let drive = cluster.place("Misread");
    let Some(_plugged) = Plugged::at(&drive, &cluster.place("image"), "ext4") else { return };
    let [archive, backup] = ["Archive", "Safelight"].map(|name| drive.join(name));
    write(&archive, "Smith/VOW.JPG", &[0; 4096]);
    cluster.ask("studio", &words!["ingest", archive, "--shoot-per-folder"]).done();
    cluster.ask("studio", &words!["volume", "add", format!("{},media=usb", backup.display())]).done();
    let retiring = cluster.ask("studio", &words!["volume", "retire", backup]).done();
    assert!(retiring["volumes"][0]["kept_for"].to_string().contains("misread"), "{retiring:#}");
    cluster.ask("studio", &words!["watch", "leave-out", archive]).done();
    cluster.until("studio", "it may go", |status| {
        column(&status["volumes"], "state").contains(&"retired".into())
    });
}

#[test]
fn a_share_is_not_retired_while_a_link_to_it_is_not_backed_up() {
    let cluster = Cluster::easily_safe();
    let share = cluster.place("Linked");
    let Some(_plugged) = Plugged::at(&share, &cluster.place("image"), "ext4") else { return };
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    write(&share, "Main.lrcat", b"a catalog");
    std::os::unix::fs::symlink(share.join("Main.lrcat"), jobs.join("Main.lrcat")).expect("linked");
    cluster.until("studio", "the link counts", |status| {
        status["not_backed_up"].to_string().contains("symbolic link")
    });
    let backup = share.join("Safelight");
    cluster.ask("studio", &words!["volume", "add", format!("{},media=nas", backup.display())]).done();
    let retiring = cluster.ask("studio", &words!["volume", "retire", backup]).done();
    assert!(retiring["volumes"][0]["kept_for"].to_string().contains("are not backed up"), "{retiring:#}");
}

#[test]
fn a_share_is_not_retired_while_another_studio_has_an_open_catalog_on_it() {
    let mut cluster = Cluster::easily_safe();
    let share = cluster.place("NAS");
    let Some(_plugged) = Plugged::at(&share, &cluster.place("image"), "ext4") else { return };
    let backup = share.join("Safelight");
    cluster.ask("studio", &words!["volume", "add", format!("{},media=nas", backup.display())]).done();
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    let catalogs = share.join("Lightroom");
    write(&catalogs, "Main.lrcat.lock", b"");
    write(&catalogs, "Main.lrcat", b"today's edits");
    cluster.ask("laptop", &words!["watch", "add", catalogs, "--shoot", "Catalog"]).done();
    cluster.until_online("studio", 2);

    cluster.ask("studio", &words!["volume", "retire", backup]).done();
    let is_retired =
        |status: &serde_json::Value| column(&status["volumes"], "state").contains(&"retired".into());
    cluster.until("laptop", "it needs the drive", |status| warns(status, "Close your editor"));
    let status = cluster.until("studio", "it names the laptop", |status| warns(status, "check laptop"));
    assert!(!is_retired(&status), "{status:#}");

    fs::remove_file(catalogs.join("Main.lrcat.lock")).expect("closed");
    cluster.until("studio", "it may go", is_retired);
    cluster.until("laptop", "it may go", is_retired);
}
