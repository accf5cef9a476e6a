//! A data folder that is restored from a backup has forgotten the drives that were added since, and what was not backed up.

use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::support::disk::copy_all;
use crate::support::folders::not_backed_up;
use crate::support::http::Http;
use crate::support::photos::{one, wedding};
use crate::support::{Cluster, Tree, assert_same, fs, warns};
use crate::words;

const WARNING: &str = "data folder was restored from before you added";

pub fn back_up_data_folder(cluster: &mut Cluster) {
    cluster.stop("studio");
    copy_all(&cluster.home("studio"), &cluster.place("image"));
    cluster.start("studio");
}

/// The studio must be stopped.
pub fn put_back_data_folder(cluster: &mut Cluster) {
    fs::remove_dir_all(cluster.home("studio")).expect("gone");
    copy_all(&cluster.place("image"), &cluster.home("studio"));
    cluster.start("studio");
}

/// Also connects the studio to the friend.
pub fn restore_data_folder(cluster: &mut Cluster) {
    put_back_data_folder(cluster);
    cluster.introduce("studio", "friend");
}

/// A vault cannot read the names of shoots.
pub fn until_friend_is_safe(cluster: &Cluster) -> Value {
    cluster.until("friend", "the shoot is safe", |status| status["shoots"][0]["verdict"] == "safe")
}

fn usb_state(status: &Value) -> &Value {
    let mut volumes = status["volumes"].as_array().expect("a list").iter();
    volumes.find(|volume| volume["media"] == "usb").map_or(&Value::Null, |volume| &volume["state"])
}

/// A wedding that needs a USB drive which the studio has forgotten. Returns its files, and where the unplugged drive lies.
fn with_forgotten_drive(cluster: &mut Cluster) -> (Tree, PathBuf) {
    cluster.found("studio", &["hdd"]);
    cluster.join("friend", &["nas"]);
    back_up_data_folder(cluster);
    cluster.introduce("studio", "friend");
    let usb = cluster.place("usb");
    fs::create_dir(&usb).expect("a folder");
    add(cluster, &usb);
    let files = wedding(&cluster.place("card"), 1);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until_safe("studio", "Smith");
    until_friend_is_safe(cluster);
    cluster.stop("studio");
    let drawer = cluster.place("drawer");
    fs::rename(&usb, &drawer).expect("unplugged");
    restore_data_folder(cluster);
    cluster.until("studio", "the drive is named", |status| warns(status, WARNING));
    (files, drawer)
}

fn add(cluster: &Cluster, folder: &Path) {
    cluster.ask("studio", &words!["volume", "add", format!("{},media=usb", folder.display())]).done();
}

fn until_drive_is_back(cluster: &Cluster, files: &Tree) {
    for node in ["studio", "friend"] {
        cluster.until(node, "the drive counts", |status| {
            status["verdict"] == "safe"
                && usb_state(status) == "ok"
                && status["relies_on"].is_null()
                && !warns(status, WARNING)
        });
    }
    assert_same(files, &cluster.restore_all("studio", "back", &[]).join("Smith"));
}

#[test]
fn a_forgotten_drive_is_unplugged_for_every_computer_until_it_is_added_again() {
    let mut cluster = Cluster::new();
    let (files, drawer) = with_forgotten_drive(&mut cluster);
    for node in ["studio", "friend"] {
        let status = cluster.until(node, "it relies on the drive", |status| {
            usb_state(status) == "unavailable" && status["relies_on"][0]["kind"] == "volume"
        });
        let until = status["relies_on"][0]["until"].as_str().expect("a deadline");
        assert!(!until.starts_with("9999"), "{until}");
    }
    add(&cluster, &drawer);
    until_drive_is_back(&cluster, &files);
}

#[cfg(target_os = "linux")]
#[test]
fn a_forgotten_drive_is_found_when_it_is_plugged_in_but_not_in_a_bin() {
    use crate::support::drive::system;

    let mut cluster = Cluster::new();
    let mount = |at: &str| system("mount", &["-t", "tmpfs", "none", at]);
    if let Err(why) = mount("/mnt") {
        return crate::skip::skip(&["loop"], format!("no drive can be mounted: {why}"));
    }
    let (files, drawer) = with_forgotten_drive(&mut cluster);
    fs::create_dir("/mnt/USB").expect("a mount point");
    mount("/mnt/USB").expect("mounted");
    copy_all(&drawer, Path::new("/mnt/USB/.Trashes/Safelight"));
    // Changes the top of the drive, so that it is searched again now that the copy is complete.
    fs::create_dir("/mnt/USB/Backups").expect("a folder");
    std::thread::sleep(std::time::Duration::from_secs(3));
    assert_eq!(usb_state(&cluster.status("studio")), "unavailable");

    fs::rename("/mnt/USB/.Trashes/Safelight", "/mnt/USB/Safelight").expect("put back");
    fs::remove_dir("/mnt/USB/.Trashes").expect("empty");
    until_drive_is_back(&cluster, &files);
}

#[cfg(unix)]
#[test]
fn an_unfinished_ingest_is_named_again_until_the_card_is_in() {
    let (mut cluster, _) = crate::support::moments::studio_and_friend();
    back_up_data_folder(&mut cluster);
    cluster.introduce("studio", "friend");
    let card = cluster.place("card");
    one(&card, "A.CR3", 780, 20_000);
    std::os::unix::fs::symlink("elsewhere", card.join("B.CR3")).expect("a link");
    cluster.ask("studio", &words!["ingest", card, "--shoot", "Smith"]).exit(3);
    // The set-up is written within a second or two, and its record reaches the friend at once.
    std::thread::sleep(std::time::Duration::from_secs(5));
    until_friend_is_safe(&cluster);
    cluster.stop("studio");
    restore_data_folder(&mut cluster);

    cluster.until("studio", "the file is named", |status| not_backed_up(status) == ["B.CR3"]);
    fs::remove_file(card.join("B.CR3")).expect("removed");
    one(&card, "B.CR3", 781, 20_000);
    cluster.ingest("studio", &card, "Smith");
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
}

#[test]
fn an_upload_that_was_never_stored_is_named_again_until_it_is_sent_again() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd,capacity=9MB"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    cluster.ask("studio", &words!["rule", "set", "2-1-1"]).done();
    cluster.ask("studio", &words!["landing", "add", "Phone"]).done();
    one(&cluster.place("card"), "A.CR3", 782, 20_000);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    back_up_data_folder(&mut cluster);
    cluster.introduce("studio", "friend");
    let send = |cluster: &Cluster, film: &[u8]| {
        assert_eq!(Http::of(cluster, "studio").send("PUT", "/dav/drop/Phone/film.bin", film).status, 201);
    };
    let mut too_large = vec![0; 12_000_000];
    blake3::Hasher::new().finalize_xof().fill(&mut too_large);
    send(&cluster, &too_large);
    let has_failed = |status: &Value| status["not_backed_up"].to_string().contains("cannot be stored");
    cluster.until("studio", "the upload has failed", has_failed);
    // The set-up is written within a second or two, and its record reaches the friend at once.
    std::thread::sleep(std::time::Duration::from_secs(5));
    until_friend_is_safe(&cluster);
    cluster.stop("studio");
    restore_data_folder(&mut cluster);

    let status = cluster.until("studio", "the file is named", |status| not_backed_up(status) == ["film.bin"]);
    assert!(status["not_backed_up"].to_string().contains("Send it again"), "{status:#}");
    assert_ne!(status["verdict"], "safe");
    send(&cluster, b"a shorter cut");
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
}
