//! A drive is retired only when nothing on it is needed, whichever computer is asked.

use std::path::Path;

use safelight_common::Timing;
use serde_json::Value;

use super::{laptop, protect};
use crate::support::photos::one;
use crate::support::{Cluster, column, fs, warns};
use crate::trees::Plugged;
use crate::words;

fn has_retired_drive(status: &Value) -> bool {
    column(&status["volumes"], "state").contains(&"retired".into())
}

/// Adds a volume that no shard of a shoot fits on. With one, its drive would also be needed as a copy.
fn add_without_room(cluster: &Cluster, backup: &Path) {
    let volume = format!("{},media=usb,capacity=100kB", backup.display());
    cluster.ask("studio", &words!["volume", "add", volume]).done();
}

#[test]
fn a_drive_with_originals_is_not_retired_until_their_folder_is_given_up() {
    let cluster = laptop();
    let drive = cluster.place("Old");
    let Some(_plugged) = Plugged::at(&drive, &cluster.place("image"), "ext4") else { return };
    let weddings = drive.join("Weddings");
    protect(&cluster, &weddings);
    let backup = drive.join("Safelight");
    add_without_room(&cluster, &backup);
    let retiring = cluster.ask("studio", &words!["volume", "retire", backup]).done();
    assert!(retiring["volumes"][0]["kept_for"].to_string().contains("Weddings"), "{retiring:#}");

    let status =
        cluster.until("friend", "it waits for the studio", |status| warns(status, "folder or a guest"));
    assert!(!has_retired_drive(&status) && !has_retired_drive(&cluster.status("studio")), "{status:#}");
    cluster.ask("studio", &words!["watch", "remove", weddings]).done();
    cluster.until("studio", "it may go", has_retired_drive);
    cluster.until("friend", "it may go", has_retired_drive);
}

/// A guest whose shoot is safe only with the drive "Big" of its host. Returns the guest, the host and that drive.
fn guest_on_the_hosts_drive() -> Option<(Cluster, Cluster, Plugged)> {
    let guest = Cluster::easily_safe();
    let host = Cluster::easily_safe();
    let drive = host.place("Big");
    let plugged = Plugged::at(&drive, &host.place("image"), "ext4")?;
    let backup = drive.join("Safelight");
    host.ask("studio", &words!["volume", "add", format!("{},media=usb", backup.display())]).done();
    let room = format!("{},media=usb,capacity=50MB", drive.join("Anna").display());
    let code = guest.invite("studio");
    host.ask("studio", &words!["join", code, "--name", "ben", "--site", "ben", "--volume", room]).done();
    guest.until_online("studio", 2);
    guest.ask("studio", &words!["rule", "set", "2-1-1"]).done();
    one(&guest.place("card"), "1.CR3", 1, 100_000);
    guest.ingest("studio", &guest.place("card"), "Adams");
    guest.until_safe("studio", "Adams");
    Some((guest, host, plugged))
}

#[test]
fn a_guest_stops_counting_on_a_missing_drive_when_its_host_adds_another() {
    let Some((guest, host, plugged)) = guest_on_the_hosts_drive() else { return };
    drop(plugged);
    let added = host.ask("studio", &words!["volume", "add", host.place("New")]);
    assert!(added.err.contains("their library no longer counts on it"), "{added:#?}");
    guest.until("studio", "it is at risk", |status| status["verdict"] == "at-risk");

    let _plugged = Plugged::at(&host.place("Big"), &host.place("image"), "ext4");
    guest.until_safe("studio", "Adams");
}

#[test]
fn a_drive_with_the_backup_of_a_guest_is_not_retired_and_its_loss_reaches_the_guest() {
    let Some((guest, host, plugged)) = guest_on_the_hosts_drive() else { return };
    let backup = host.place("Big").join("Safelight");
    host.ask("studio", &words!["volume", "retire", backup]).done();
    let status =
        host.until("studio", "it names the guest", |status| warns(status, "the backup that you keep for"));
    assert!(!has_retired_drive(&status), "{status:#}");

    // A retired drive that is unplugged has left, and cannot be declared lost any more.
    host.ask("studio", &words!["volume", "add", backup]).done();
    drop(plugged);
    host.until("studio", "the drive is gone", |status| {
        column(&status["volumes"], "state").contains(&"unavailable".into())
    });
    let lost = host.ask("studio", &words!["volume", "lost", backup]);
    assert!(lost.err.contains("was on that drive too"), "{lost:#?}");
    guest.until("studio", "it is at risk", |status| status["verdict"] == "at-risk");
}

#[test]
fn a_leaving_drive_that_is_unplugged_with_needed_originals_stays_listed_and_is_never_safe() {
    let cluster = laptop();
    let drive = cluster.place("Old");
    let Some(plugged) = Plugged::at(&drive, &cluster.place("image"), "ext4") else { return };
    protect(&cluster, &drive.join("Weddings"));
    let backup = drive.join("Safelight");
    cluster.ask("studio", &words!["volume", "add", format!("{},media=usb", backup.display())]).done();
    cluster.ask("studio", &words!["volume", "retire", backup]).done();
    drop(plugged);
    let status = cluster.until("studio", "the drive is missed", |status| {
        let volumes = status["volumes"].as_array().expect("a list");
        volumes
            .iter()
            .any(|one| one["state"] == "unavailable" && one["kept_for"].to_string().contains("Weddings"))
    });
    assert_eq!(status["verdict"], "at-risk", "{status:#}");
}

#[test]
fn a_drive_that_another_studio_uses_too_is_not_retired() {
    let mut cluster = Cluster::easily_safe();
    let drive = cluster.place("T7");
    let Some(_plugged) = Plugged::at(&drive, &cluster.place("image"), "ext4") else { return };
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    let [own, theirs] = ["desk", "laptop"].map(|name| drive.join(name));
    cluster.ask("laptop", &words!["volume", "add", format!("{},media=usb", theirs.display())]).done();
    cluster.ask("studio", &words!["volume", "add", format!("{},media=usb", own.display())]).done();
    cluster.until("studio", "all drives are known", |status| column(&status["volumes"], "id").len() == 4);
    cluster.ask("studio", &words!["volume", "retire", own]).done();
    let status = cluster
        .until("studio", "it names the other backup", |status| warns(status, "the same drive also holds"));
    assert!(!has_retired_drive(&status), "{status:#}");

    one(&drive, "Jobs/1.CR3", 1, 1000);
    cluster.stop("laptop");
    cluster.until("studio", "it waits for the laptop", |status| warns(status, "laptop may have work there"));
    cluster.start("laptop");
    cluster.introduce("laptop", "studio");
    cluster.ask("laptop", &words!["volume", "retire", theirs]).done();
    cluster.until("studio", "both may go", |status| {
        column(&status["volumes"], "state").iter().filter(|state| *state == "retired").count() == 2
    });
}

#[test]
fn a_drive_with_the_backup_of_an_unknown_library_is_not_retired() {
    let cluster = Cluster::easily_safe();
    let drive = cluster.place("Inherited");
    let Some(_plugged) = Plugged::at(&drive, &cluster.place("image"), "ext4") else { return };
    let [own, theirs] = ["Safelight backup", "Backups/Friends/Anna"].map(|name| drive.join(name));
    std::fs::create_dir_all(&theirs).expect("a folder");
    let stranger = Cluster::easily_safe();
    stranger.ask("studio", &words!["volume", "add", format!("{},media=usb", theirs.display())]).done();
    drop(stranger);
    cluster.ask("studio", &words!["volume", "add", format!("{},media=usb", own.display())]).done();
    cluster.ask("studio", &words!["volume", "retire", own]).done();
    let status = cluster.status("studio");
    assert!(warns(&status, "the backup of another library") && !has_retired_drive(&status), "{status:#}");
    std::fs::remove_dir_all(&theirs).expect("deleted");
    cluster.until("studio", "it may go", has_retired_drive);
}

#[test]
fn the_retirement_of_a_vault_can_be_taken_back() {
    let mut cluster = Cluster::easily_safe();
    cluster.join("box", &["nas"]);
    cluster.until_online("studio", 2);
    cluster.ask("studio", &words!["retire", "box"]).done();
    let is_retired =
        |status: &Value| column(&status["nodes"], "state").iter().any(|state| state == "retired");
    cluster.until("box", "it is retired", is_retired);
    let added = cluster.ask("box", &words!["volume", "add", cluster.volume("box", "nas")]);
    assert_eq!(added.done()["volumes"][0]["state"], "ok");
    cluster.until("studio", "it stays", |status| !is_retired(status));
}

#[test]
fn a_computer_is_not_retired_while_its_originals_are_a_copy() {
    let mut cluster = laptop();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    cluster.join_studio("new", &["usb"]);
    cluster.start("new");
    cluster.until_online("studio", 3);
    cluster.ask("studio", &words!["retire", "studio"]).done();
    let has_retired_computer = |status: &Value| column(&status["nodes"], "state").contains(&"retired".into());
    cluster.until("studio", "its drives are empty", |status| {
        has_retired_drive(status) && warns(status, "This computer is still needed: the originals in")
    });
    let status = cluster.until("new", "it waits, too", |status| {
        has_retired_drive(status) && warns(status, "studio cannot be retired yet")
    });
    assert!(!has_retired_computer(&status) && !has_retired_computer(&cluster.status("studio")), "{status:#}");
    cluster.ask("studio", &words!["watch", "remove", jobs]).done();
    cluster.until("new", "it may go", has_retired_computer);
    cluster.stop("studio");
    cluster.until("new", "later saves are unknown", |status| {
        warns(status, "connect it again before you wipe it")
    });
}

#[test]
fn originals_stay_gone_when_the_blank_drive_that_replaced_theirs_is_unplugged() {
    let mut cluster = laptop();
    let drive = cluster.place("Photos");
    let Some(old) = Plugged::at(&drive, &cluster.place("old"), "ext4") else { return };
    protect(&cluster, &drive.join("Jobs"));
    drop(old);
    let blank = Plugged::at(&drive, &cluster.place("blank"), "ext4");
    let are_gone = |status: &Value| status["shoots"].to_string().contains("the originals is missing");
    cluster.until("studio", "they are missed", are_gone);
    cluster.stop("studio");
    drop(blank);
    cluster.start("studio");
    cluster.until("studio", "they are still missed", are_gone);
    let _old = Plugged::at(&drive, &cluster.place("old"), "ext4");
    cluster.until("studio", "they are back", |status| status["verdict"] == "safe");
}

#[test]
fn a_backup_drive_can_be_replaced_after_a_shoot_was_freed() {
    let cluster = laptop();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    cluster.ask("studio", &words!["working", "free", "Adams", "--folder", jobs, "--fewer-copies"]).done();
    let new = format!("{},media=usb", cluster.place("new drive").display());
    cluster.ask("studio", &words!["volume", "add", new]).done();
    cluster.ask("studio", &words!["volume", "retire", cluster.volume("studio", "usb")]).done();
    let status = cluster.until("studio", "the old drive may go, and the cost is named", |status| {
        has_retired_drive(status) && warns(status, "1 shoot has no originals")
    });
    assert_eq!(status["shoots"][0]["verdict"], "safe", "{status:#}");
}

#[test]
fn a_drive_is_not_retired_while_it_is_the_third_copy_of_a_shoot_without_originals() {
    let cluster = laptop();
    let third = cluster.volume("studio", "hdd");
    cluster.ask("studio", &words!["volume", "add", format!("{},media=hdd", third.display())]).done();
    one(&cluster.place("card"), "DCIM/A.CR3", 1, 30_000);
    let ingest = words!["ingest", cluster.place("card"), "--shoot", "Hotel", "--wait", "safe"];
    cluster.until("studio", "pieces are all its copies", |_| {
        cluster.ask("studio", &ingest).json()["safe_to_format"] == true
    });
    let retiring = cluster.ask("studio", &words!["volume", "retire", third]).done();
    assert_eq!(retiring["volumes"][0]["state"], "leaving", "{retiring:#}");
    let status = cluster.until("studio", "it says why", |status| warns(status, "Put those originals back"));
    assert!(!has_retired_drive(&status), "{status:#}");
}

#[test]
fn a_drive_is_not_retired_while_it_holds_another_backup_folder_of_its_computer() {
    let cluster = Cluster::easily_safe();
    let drive = cluster.place("Twice");
    let Some(_plugged) = Plugged::at(&drive, &cluster.place("image"), "ext4") else { return };
    for name in ["Old", "New"] {
        cluster
            .ask("studio", &words!["volume", "add", format!("{},media=usb", drive.join(name).display())])
            .done();
    }
    let retiring = cluster.ask("studio", &words!["volume", "retire", drive.join("Old")]).done();
    assert!(
        retiring["volumes"][0]["kept_for"].to_string().contains("the same drive also holds"),
        "{retiring:#}"
    );
    cluster.ask("studio", &words!["volume", "retire", drive.join("New")]).done();
    cluster.until("studio", "both may go", has_retired_drive);
}

#[test]
fn the_retired_drive_of_another_studio_is_needed_again_once_it_holds_originals() {
    let mut cluster = laptop();
    let drive = cluster.place("Wandering");
    let Some(_plugged) = Plugged::at(&drive, &cluster.place("image"), "ext4") else { return };
    cluster.join_studio("other", &["ssd"]);
    cluster.start("other");
    let backup = drive.join("Safelight");
    cluster.ask("other", &words!["volume", "add", format!("{},media=usb", backup.display())]).done();
    cluster.ask("other", &words!["volume", "retire", backup]).done();
    cluster.until("studio", "it may go", has_retired_drive);
    cluster.stop("other");
    protect(&cluster, &drive.join("Jobs"));
    let status = cluster.status("studio");
    assert!(
        !has_retired_drive(&status) && status["volumes"].to_string().contains("those originals"),
        "{status:#}"
    );
}

#[test]
fn a_drive_with_originals_is_not_retired_together_with_its_computer() {
    let mut cluster = laptop();
    let drive = cluster.place("Road");
    let Some(plugged) = Plugged::at(&drive, &cluster.place("image"), "ext4") else { return };
    protect(&cluster, &drive.join("Jobs"));
    let backup = drive.join("Safelight");
    add_without_room(&cluster, &backup);
    cluster.join_studio("other", &["hdd"]);
    cluster.start("other");
    cluster.until_online("other", 3);
    cluster.ask("other", &words!["retire", "studio"]).done();
    let status = cluster.until("studio", "its other drives may go", has_retired_drive);
    let volumes = status["volumes"].as_array().expect("a list");
    let road = volumes.iter().find(|volume| volume["path"] == backup.display().to_string()).expect("listed");
    assert!(road["state"] == "leaving" && road["kept_for"].to_string().contains("it also holds"), "{road:#}");
    // It may have been erased all the same, and without the USB drive the originals are needed.
    cluster.ask("studio", &words!["volume", "eject", cluster.volume("studio", "usb")]).done();
    drop(plugged);
    cluster.until("studio", "they are missed", |status| {
        status["shoots"].to_string().contains("the originals is missing")
    });
}

#[test]
fn a_new_drive_of_another_studio_may_be_the_unplugged_photo_drive() {
    a_new_drive_may_be_the_unplugged_photo_drive(|cluster| {
        cluster.join_studio("other", &["hdd"]);
        cluster.start("other");
    });
}

#[test]
fn a_new_drive_of_a_vault_may_be_the_unplugged_photo_drive() {
    a_new_drive_may_be_the_unplugged_photo_drive(|cluster| cluster.join("other", &["hdd"]));
}

fn a_new_drive_may_be_the_unplugged_photo_drive(add_computer: fn(&mut Cluster)) {
    let mut cluster = laptop();
    let drive = cluster.place("Road");
    let Some(plugged) = Plugged::at(&drive, &cluster.place("image"), "ext4") else { return };
    protect(&cluster, &drive.join("Jobs"));
    drop(plugged);
    cluster.until("studio", "it is taken for unplugged", |_| {
        cluster.ask("studio", &words!["watch", "list"]).json()["folders"][0]["last_seen"].is_string()
    });
    add_computer(&mut cluster);
    cluster.until("studio", "a further drive is no cause for alarm", |status| {
        column(&status["volumes"], "id").len() == 4 && status["verdict"] == "safe"
    });
    for media in ["ssd", "usb"] {
        cluster.ask("studio", &words!["volume", "retire", cluster.volume("studio", media)]).done();
    }
    let is_kept = |status: &Value| warns(status, "plug in their drive");
    cluster.until("studio", "the old drive stands in", is_kept);
    let _plugged = Plugged::at(&drive, &cluster.place("image"), "ext4");
    cluster.until("studio", "both may go", |status| {
        column(&status["volumes"], "state").iter().filter(|state| **state == "retired").count() == 2
    });
}

#[test]
fn a_drive_that_is_mounted_inside_a_folder_is_not_retired_with_its_originals() {
    let cluster = laptop();
    let [pictures, inner] = ["Pictures", "Pictures/Adams"].map(|name| cluster.place(name));
    let Some(_plugged) = Plugged::at(&inner, &cluster.place("image"), "ext4") else { return };
    protect(&cluster, &pictures);
    let backup = inner.join("Safelight");
    add_without_room(&cluster, &backup);
    let retiring = cluster.ask("studio", &words!["volume", "retire", backup]).done();
    assert!(retiring["volumes"][0]["kept_for"].to_string().contains("Adams"), "{retiring:#}");
    assert!(!has_retired_drive(&cluster.status("studio")));
    cluster.ask("studio", &words!["watch", "remove", pictures]).done();
    cluster.until("studio", "it may go", has_retired_drive);
}

#[test]
fn a_drive_that_is_added_right_after_another_was_pulled_out_replaces_it() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["usb"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-1"]).done();
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    one(&cluster.place("card"), "DCIM/A.CR3", 1, 30_000);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until_safe("studio", "Smith");
    // After this pause `status` checks the drives anew, and the next command would reuse that check.
    std::thread::sleep(Timing::QUICK.drive_freshness);
    cluster.status("studio");
    fs::rename(cluster.volume("studio", "usb"), cluster.place("pulled out")).expect("moved");
    let new = format!("{},media=usb", cluster.place("new drive").display());
    cluster.ask("studio", &words!["volume", "add", new]).done();
    cluster.until("studio", "nothing relies on the old drive", |status| {
        status["verdict"] == "safe" && status["relies_on"].is_null()
    });
}
