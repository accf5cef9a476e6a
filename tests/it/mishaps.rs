//! A backup drive that still answers, but was tidied up or turned read-only.

use crate::support::photos::handful;
use crate::support::{Cluster, disk, eventually, fs};
use crate::words;

#[test]
fn a_drive_that_was_just_emptied_does_not_leave_as_a_copy() {
    let cluster = Cluster::easily_safe();
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    let (stick, card) = (cluster.place("stick"), cluster.place("card"));
    cluster
        .ask("studio", &words!["volume", "add", format!("{},media=usb,site=Bank", stick.display())])
        .done();
    handful(&card, 331);
    cluster.ask("studio", &words!["ingest", card, "--shoot", "Box", "--wait", "safe"]).done();
    let shards = disk::shards(&stick);
    shards.iter().for_each(|shard| fs::remove_file(shard).expect("tidied away"));
    let ejected = cluster.ask("studio", &words!["volume", "eject", stick]).json();
    assert_eq!(ejected["unplug"], true, "{ejected}");
    let again = cluster.ask("studio", &words!["ingest", card, "--shoot", "Box"]).json();
    // The repair may have been quicker than the eject.
    assert!(again["safe_to_format"] == false || disk::shards(&stick).len() >= shards.len(), "{again}");
}

#[test]
fn a_drive_takes_photos_after_one_of_its_folders_was_deleted() {
    let cluster = Cluster::easily_safe();
    let outboards = cluster.volume("studio", "hdd").join("safelight/store");
    fs::remove_dir_all(&outboards).expect("tidied away");
    eventually(|| outboards.is_dir().then_some(()).ok_or("it is not made again".into()));
    cluster.until("studio", "the drive is open", |status| status["volumes"][0]["state"] == "ok");
    handful(&cluster.place("card"), 334);
    cluster
        .ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "Smith", "--wait", "safe"])
        .done();
}

#[cfg(target_os = "linux")]
#[test]
fn a_read_only_drive_is_named_passed_over_and_still_read() {
    use crate::support::assert_same;
    use crate::trees::Plugged;

    let mut cluster = Cluster::easily_safe();
    let point = cluster.volume("friend", "nas");
    let Some(_drive) = Plugged::at(&point, &cluster.place("image"), "ext4") else { return };
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    cluster.ask("studio", &words!["rule", "set", "2-1-1"]).done();
    let went = handful(&cluster.place("card"), 332);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until_safe("studio", "Smith");
    cluster.stop("friend");
    let remount = std::process::Command::new("mount").args(["-o", "remount,ro"]).arg(&point).status();
    assert!(remount.expect("mount runs").success());
    cluster.start("friend");
    cluster.until("friend", "it is named", |status| status["warnings"].to_string().contains("is read-only"));
    cluster.until("studio", "it has no room", |status| status["volumes"].to_string().contains("\"full\""));
    assert_same(&went, &cluster.restore_all("studio", "back", &["--without", "studio"]).join("Smith"));
    cluster.join("cloud", &["cloud"]);
    handful(&cluster.place("second"), 333);
    cluster.ingest("studio", &cluster.place("second"), "Jones");
    cluster.until_safe("studio", "Jones");
}
