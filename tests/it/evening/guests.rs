//! Colleagues and friends keep each other's backups.

use serde_json::Value;

use crate::notify::{until_told, webhook};
use crate::support::photos::one;
use crate::support::process::{Job, command};
use crate::support::web::WebServer;
use crate::support::{Cluster, Reply, Tree, assert_same, column, disk, eventually, fs, warns};
use crate::words;

/// A library of its own, with a shoot that is named after its owner.
fn library(owner: &str) -> (Cluster, Tree) {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "usb"]);
    let went = one(&cluster.place("card"), "A.CR3", owner.len() as u64, 200_000);
    cluster.ingest("studio", &cluster.place("card"), &format!("{owner} wedding"));
    (cluster, went)
}

fn host(host: &Cluster, node: &str, guest: &str, code: &str, options: &str) -> Reply {
    let volume = format!("{},media=nas{options}", host.place(guest).display());
    host.ask(node, &words!["join", code, "--name", "colleague", "--site", "colleague", "--volume", volume])
}

fn guests(host: &Cluster, node: &str) -> Value {
    host.ask(node, &words!["guests"]).done()["guests"].clone()
}

#[test]
fn two_colleagues_swap_room_and_one_recovers_from_the_other() {
    let ((mut anna, went), (mut ben, _)) = (library("Anna"), library("Ben"));
    let code = anna.invite("studio");
    assert!(host(&ben, "studio", "Anna", &code, "").err.contains("a limit"));
    assert!(
        host(&anna, "studio", "Me", &code, ",capacity=50MB").failed(1).0.contains("that library already")
    );
    host(&ben, "studio", "Anna", &code, ",capacity=50MB").done();
    host(&anna, "studio", "Ben", &ben.invite("studio"), ",capacity=50MB").done();
    anna.until_safe("studio", "Anna wedding");
    ben.until_safe("studio", "Ben wedding");
    assert_eq!(column(&ben.status("studio")["shoots"], "name"), ["Ben wedding"]);
    let secrets = [("her shoot".to_owned(), b"Anna wedding".to_vec())];
    assert_eq!(disk::find(&[ben.home("studio"), ben.place("Anna")], &secrets), [""; 0]);
    assert_eq!(
        ben.ask("studio", &words!["guests", "limit", "Anna", "80MB"]).done()["guests"][0]["limit_bytes"],
        80_000_000
    );

    anna.burn("studio");
    ben.kill("studio");
    ben.start("studio");
    let address = eventually(|| {
        guests(&ben, "studio")[0]["addresses"][0].as_str().map(String::from).ok_or("not started".into())
    });
    anna.ask(
        "new",
        &[
            anna.recover_words("new", &address),
            anna.volume_words("new", &["ssd"]),
            words!["--to", anna.place("back")].into(),
        ]
        .concat(),
    )
    .done();
    assert_same(&went, &anna.place("back/Anna wedding"));
}

#[test]
fn a_nas_hosts_a_second_friend_who_is_told_of_its_notice_and_moves_first() {
    let ((mut anna, _), (mut ben, _), alerts) = (library("Anna"), library("Ben"), WebServer::start());
    ben.join("nas", &["nas"]);
    host(&ben, "nas", "Anna", &anna.invite("studio"), ",capacity=50MB").done();
    anna.until_safe("studio", "Anna wedding");
    webhook(&anna, "studio", &alerts);
    ben.ask("nas", &words!["guests", "notice", "Anna"]).done();
    until_told(&alerts, "host-gave-notice", "begins");
    assert!(warns(&anna.status("studio"), "may stop keeping your photos on"));
    assert!(ben.ask("nas", &words!["guests", "remove", "Anna"]).failed(1).0.contains("may still need"));
    anna.join("sister", &["nas"]);
    ben.until("nas", "she has moved", |status| warns(status, "no longer need it"));
    let removed = ben.ask("nas", &words!["guests", "remove", "Anna"]);
    assert!(removed.err.contains("To get the room back"), "{removed:#?}");
    assert_eq!(removed.done()["guests"], serde_json::json!([]));
    anna.restore_all("studio", "back", &["--without", "studio"]);
    ben.until_safe("studio", "Ben wedding");
}

/// Anna's library with its photos, and that of Ben, who keeps her only off-site copy.
fn anna_at_bens() -> (Cluster, Tree, Cluster) {
    let ((anna, went), (ben, _)) = (library("Anna"), library("Ben"));
    host(&ben, "studio", "Anna", &anna.invite("studio"), ",capacity=50MB").done();
    anna.until_safe("studio", "Anna wedding");
    (anna, went, ben)
}

#[test]
fn a_guests_brake_is_released_apart_from_the_hosts() {
    let (anna, _, ben) = anna_at_bens();
    anna.ask("studio", &words!["delete", "Anna wedding"]).done();
    ben.until("studio", "he is asked", |status| warns(status, "before you confirm that"));
    anna.until("studio", "she hears of it", |status| warns(status, "Its owner must confirm"));
    ben.ask("studio", &words!["config", "brake", "release"]).done();
    assert_ne!(guests(&ben, "studio")[0]["held_bytes"], 0);
    assert_eq!(ben.ask("studio", &words!["guests", "release", "Anna"]).done()["guests"][0]["held_bytes"], 0);
    anna.until("studio", "nothing waits for him", |status| !warns(status, "Its owner must confirm"));
}

#[test]
fn a_notice_that_is_taken_back_leaves_the_off_site_copy_in_use() {
    let (anna, went, ben) = anna_at_bens();
    ben.ask("studio", &words!["guests", "notice", "Anna"]).done();
    anna.until("studio", "she is told", |status| {
        warns(status, "New cards and edits are no longer backed up there")
    });
    one(&anna.place("later"), "B.CR3", 77, 100_000);
    let later = words!["ingest", anna.place("later"), "--shoot", "Later", "--wait", "safe"];
    assert_eq!(anna.ask("studio", &later).exit(3)["safe_to_format"], false);
    ben.ask("studio", &words!["guests", "keep", "Anna"]).done();
    anna.until("studio", "it is over", |status| {
        !warns(status, "may stop keeping") && !warns(status, "no longer need")
    });
    anna.until_safe("studio", "Anna wedding");
    anna.until_safe("studio", "Later");
    assert_eq!(guests(&ben, "studio")[0]["held_bytes"], 0);
    anna.restore_all("studio", "back", &["--without", "studio"]);
    assert_same(&went, &anna.place("back/Anna wedding"));
}

#[test]
fn the_host_is_not_told_to_delete_a_guests_folder_that_has_moved_to_another_computer() {
    let (anna, _, mut ben) = anna_at_bens();
    ben.join("nas", &["nas"]);
    ben.stop("studio");
    fs::create_dir(ben.place("new")).expect("a folder");
    fs::rename(ben.place("Anna"), ben.place("new/Anna")).expect("its drive has moved");
    ben.start("studio");
    let volume = format!("{},media=nas,capacity=50MB", ben.place("new/Anna").display());
    let join =
        words!["join", anna.invite("studio"), "--name", "new", "--site", "colleague", "--volume", volume];
    ben.ask("nas", &join).done();
    ben.ask("studio", &words!["guests", "notice", "Anna"]).done();
    ben.until("studio", "the old vault is spare", |_| guests(&ben, "studio")[0]["may_go"] == true);

    let removed = ben.ask("studio", &words!["guests", "remove", "Anna"]);
    assert!(removed.err.contains("Do not delete") && !removed.err.contains("room back"), "{removed:#?}");
    removed.done();
    anna.until("studio", "the notice is over", |status| {
        status["verdict"] == "safe" && !warns(status, "has given notice")
    });
}

#[test]
fn a_guest_whose_drive_has_died_gets_another() {
    let (anna, _, mut ben) = anna_at_bens();
    let volumes = anna.status("studio")["volumes"].clone();
    let at = column(&volumes, "media").iter().position(|media| media == "nas").expect("her drive at Ben's");
    ben.kill("studio");
    fs::remove_dir_all(ben.place("Anna")).expect("it has died");
    ben.start("studio");
    eventually(|| {
        let reply = anna.ask("studio", &words!["volume", "lost", column(&volumes, "id")[at]]);
        warns(&ben.status("studio"), "reported its drive as lost").then_some(()).ok_or(reply.err)
    });
    ben.ask("studio", &words!["guests", "remove", "Anna"]).done();
    host(&ben, "studio", "Anna", &anna.invite("studio"), ",capacity=50MB").done();
    anna.until_safe("studio", "Anna wedding");
}

#[test]
fn a_computer_is_not_retired_with_the_backup_of_a_guest_that_its_data_folder_has_forgotten() {
    let (anna, _) = library("Anna");
    let mut ben = Cluster::new();
    ben.found("studio", &["ssd"]);
    ben.join("nas", &["nas"]);
    host(&ben, "nas", "Anna", &anna.invite("studio"), ",capacity=50MB").done();
    anna.until_safe("studio", "Anna wedding");
    ben.stop("nas");
    fs::remove_dir_all(ben.home("nas").join("guests")).expect("forgotten");

    let mut run =
        command(Some(&ben.home("nas")), &["run", "--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"]);
    run.envs(["HOME", "USERPROFILE"].map(|name| (name, ben.place(""))));
    let _nas = Job::spawn(&ben.place("logs"), run);
    eventually(|| {
        let reply = ben.ask("nas", &words!["retire", "nas"]);
        if reply.code == Some(0) { Ok(()) } else { Err(reply.err) }
    });
    let is_retired = |status: &Value| column(&status["nodes"], "state").contains(&"retired".into());
    let status = ben.until("nas", "it names the folder", |status| warns(status, "backup of another library"));
    assert!(!is_retired(&status), "{status:#}");
    fs::remove_dir_all(ben.place("Anna")).expect("deleted");
    ben.until("nas", "it may go", is_retired);
}

#[test]
fn a_drive_that_is_carried_to_a_host_is_unloaded_into_the_guests_room() {
    let (anna, _, ben) = anna_at_bens();
    anna.ask("studio", &words!["config", "pause", "30d"]).done();
    one(&anna.place("archive"), "B.CR3", 9, 2_000_000);
    anna.ingest("studio", &anna.place("archive"), "Archive");
    let usb = anna.place("carrier");
    fs::create_dir(&usb).expect("made");
    anna.ask("studio", &words!["volume", "add", format!("{},media=usb,site=colleague", usb.display())])
        .done();
    anna.until("studio", "the drive is filled", |status| warns(status, "is ready with"));
    anna.ask("studio", &words!["volume", "eject", usb]).done();
    fs::rename(&usb, ben.place("carrier")).expect("carried");
    ben.ask("studio", &words!["volume", "add", ben.place("carrier")]).done();
    anna.until_safe("studio", "Archive");
}

#[test]
fn a_host_at_a_place_of_the_same_name_can_be_given_another() {
    let ((anna, _), (ben, _)) = (library("Anna"), library("Ben"));
    let volume = format!("{},media=nas,capacity=50MB", ben.place("Anna").display());
    let join = words!["join", anna.invite("studio"), "--name", "Ben", "--site", "studio", "--volume", volume];
    ben.ask("studio", &join).done();
    anna.until("studio", "it names the remedy", |status| warns(status, "safelight moved"));
    anna.ask("studio", &words!["moved", "Ben"]).done();
    anna.until_safe("studio", "Anna wedding");
}

#[test]
fn a_hosts_recovery_names_its_guests() {
    let (anna, _, mut ben) = anna_at_bens();
    ben.join("friend", &["nas"]);
    ben.until_safe("studio", "Ben wedding");
    crate::lines::until_all_safe(&ben, "studio");
    ben.burn("studio");
    let recover =
        [ben.recover_words("new", &ben.address("friend")), ben.volume_words("new", &["ssd", "usb"])];
    ben.ask("new", &recover.concat()).done();
    ben.start("new");
    ben.until("new", "it names the guest", |status| warns(status, "your guest Anna"));
    drop(anna);
}

#[test]
fn a_hosts_support_bundle_has_nothing_of_its_guests_computers() {
    let (mut anna, _, ben) = anna_at_bens();
    let nodes = anna.status("studio")["nodes"].clone();
    let studio = column(&nodes, "name").iter().position(|name| name == "studio").expect("her computer");
    disk::shards(&ben.place("Anna")).iter().for_each(|shard| disk::flip(shard));
    anna.ask("studio", &words!["drill", "--without", "studio", "--timeout", "5s"]);
    anna.kill("studio");
    ben.ask("studio", &words!["support-bundle", ben.place("bundle.json")]).done();
    let bundle = fs::read_to_string(ben.place("bundle.json")).expect("written");
    assert!(!bundle.contains(&column(&nodes, "id")[studio][..8]), "{bundle}");
}
