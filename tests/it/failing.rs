//! Drives that die, and shares that hang: neither stops a node, and neither lets a shoot be called safe that is not.

use serde_json::Value;

use crate::skip::skip;
use crate::support::drive::{MortalDrive, Share};
use crate::support::photos::handful;
use crate::support::{Cluster, assert_same};
use crate::words;

/// What `status` tells of the volume in a folder.
fn volume_at<'a>(status: &'a Value, path: &std::path::Path) -> Option<&'a Value> {
    status["volumes"].as_array()?.iter().find(|volume| volume["path"] == *path.to_str().expect("UTF-8"))
}

/// Waits until all is safe; here no other site could keep it.
fn until_safe(cluster: &Cluster) {
    cluster.until("studio", "everything is safe", |status| status["verdict"] == "safe");
}

#[test]
fn a_drive_that_died_counts_no_longer_and_is_made_good() {
    let mut cluster = Cluster::new();
    let at = cluster.volume("studio", "usb");
    let drive = match MortalDrive::mount(&cluster.place("sectors"), 256 << 20, at.clone()) {
        Ok(drive) => drive,
        Err(why) => return skip(&["loop"], format!("no drive can be made that dies: {why}")),
    };
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    let card = cluster.place("card");
    let went = handful(&card, 500);
    cluster.ask("studio", &words!["ingest", card, "--shoot", "Smith", "--wait", "safe"]).done();
    assert_eq!(cluster.status("studio")["verdict"], "safe");

    drive.die();
    // Its folder still answers. Whoever reads the drive finds out.
    cluster.ask("studio", &words!["verify", "--volume", at, "--timeout", "5s"]);
    let status = cluster.until("studio", "the shoot is not called safe", |status| {
        status["verdict"] != "safe" && crate::support::warns(status, "volume lost")
    });
    let warnings = status["warnings"].to_string();
    let named = warnings.contains(at.to_str().expect("UTF-8")) && warnings.contains("volume lost");
    assert!(named, "the drive is named, and what to do: {warnings}");
    assert_same(&went, &cluster.restore_all("studio", "back", &[]).join("Smith"));

    // What it held is made anew as soon as there is a place for it.
    let new = cluster.place("new");
    cluster.ask("studio", &words!["volume", "add", format!("{},media=hdd", new.display())]).done();
    until_safe(&cluster);
    cluster.ask("studio", &words!["volume", "lost", at]).done();
    assert!(volume_at(&cluster.status("studio"), &at).is_none(), "who is gone leaves the list");
    cluster.stop("studio");
    cluster.start("studio");
    until_safe(&cluster);
    assert!(volume_at(&cluster.status("studio"), &at).is_none());
}

/// A studio whose safe shoot needs a USB drive that has just died, with everything still in the page cache.
fn with_unnoticed_dead_drive(prepare: fn(&mut MortalDrive)) -> Option<(MortalDrive, Cluster)> {
    let mut cluster = Cluster::new();
    let drive = MortalDrive::mount(&cluster.place("sectors"), 256 << 20, cluster.volume("studio", "usb"));
    let mut drive =
        drive.map_err(|why| skip(&["loop"], format!("no drive can be made that dies: {why}"))).ok()?;
    prepare(&mut drive);
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    handful(&cluster.place("card"), 502);
    assert!(clears_card(&cluster, "2m"));
    drive.die();
    Some((drive, cluster))
}

fn clears_card(cluster: &Cluster, timeout: &str) -> bool {
    let card = cluster.place("card");
    let ingest = words!["ingest", card, "--shoot", "Smith", "--wait", "safe", "--timeout", timeout];
    cluster.ask("studio", &ingest).code == Some(0)
}

#[test]
fn a_card_is_not_cleared_by_a_drive_that_died_while_idle() {
    let Some((_drive, cluster)) = with_unnoticed_dead_drive(|_| ()) else { return };
    assert!(!clears_card(&cluster, "10s"));
}

#[test]
fn a_drive_that_died_while_idle_is_noticed_without_being_used() {
    let Some((_drive, cluster)) = with_unnoticed_dead_drive(|_| ()) else { return };
    cluster.until("studio", "the shoot is not called safe", |status| status["verdict"] != "safe");
}

#[test]
fn a_dead_drive_whose_disk_is_hidden_is_not_taken_for_unplugged() {
    let Some((_drive, mut cluster)) = with_unnoticed_dead_drive(MortalDrive::hide_disk) else { return };
    let is_reported =
        |status: &Value| status["verdict"] != "safe" && crate::support::warns(status, "has failed");
    cluster.until("studio", "the drive is reported as failed", is_reported);
    cluster.stop("studio");
    cluster.start("studio");
    cluster.until("studio", "the drive is still reported as failed", is_reported);
}

#[test]
fn a_share_that_hangs_stops_neither_the_node_nor_its_start_nor_the_other_drives() {
    let mut cluster = Cluster::new();
    let (served, at) = (cluster.place("served"), cluster.volume("studio", "nas"));
    std::fs::create_dir(&served).expect("a folder");
    let share = match Share::mount(&served, at.clone()) {
        Ok(share) => share,
        Err(why) => return skip(&["fuse"], format!("no share can be made that hangs: {why}")),
    };
    cluster.found("studio", &["ssd", "hdd", "nas"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    let card = cluster.place("card");
    let went = handful(&card, 501);
    cluster.ask("studio", &words!["ingest", card, "--shoot", "Smith", "--wait", "safe"]).done();

    share.hang();
    cluster.status("studio");
    assert_same(&went, &cluster.restore_all("studio", "back", &[]).join("Smith"));
    // Nobody has found out yet that the share hangs.
    let more = cluster.place("more");
    let went_later = handful(&more, 502);
    cluster.ask("studio", &words!["ingest", more, "--shoot", "Jones", "--wait", "safe"]).done();
    cluster.until("studio", "the share is missed", |status| {
        volume_at(status, &at).is_some_and(|volume| volume["state"] == "unavailable")
    });

    // It starts with the share as it is.
    cluster.kill("studio");
    cluster.start("studio");
    assert_same(&went_later, &cluster.restore_all("studio", "back again", &[]).join("Jones"));
    share.wake();
    cluster.until("studio", "the share is taken up again", |status| {
        volume_at(status, &at).is_some_and(|volume| volume["state"] == "ok")
    });
    until_safe(&cluster);
    cluster.stop("studio");
}
