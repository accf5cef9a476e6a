//! Advice that can be followed, the cheapest first.

use super::until_advised;
use crate::buckets::NEW;
use crate::buckets::proxy::Fault;
use crate::buckets::server::Server;
use crate::support::Cluster;
#[cfg(target_os = "linux")]
use crate::support::drive::system;
use crate::support::eventually;
use crate::support::http::Http;
use crate::support::photos::one;
use crate::trees::Plugged;
use crate::words;

fn take_card(cluster: &Cluster) {
    one(&cluster.place("card"), "A.CR3", 1, 8_000_000);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
}

#[test]
fn a_drive_is_plugged_in_by_its_name_and_its_limit_is_raised() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    cluster.join("friend", &["nas"]);
    let usb = cluster.place("Red T7/Safelight");
    std::fs::create_dir_all(&usb).expect("made");
    let add = |options: &str| {
        cluster.ask("studio", &words!["volume", "add", format!("{},{options}", usb.display())]).done()
    };
    add("media=usb");
    cluster.until_online("studio", 2);
    cluster.ask("studio", &words!["volume", "eject", usb]).done();
    take_card(&cluster);
    until_advised(&cluster, "plug in Red T7");
    add("capacity=5MB");
    let advice = until_advised(&cluster, "raise the limit of Red T7");
    add(advice.rsplit(',').next().expect("an option").trim_end_matches('\''));
    cluster.until_safe("studio", "Smith");
}

#[test]
fn a_bucket_is_allowed_more_and_no_drive_is_bought_for_it() {
    let (Some(server), mut cluster) = (Server::start(), Cluster::new()) else { return };
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &server.add_words("photos", &["--site", "cloud", "--capacity", "5MB"])).done();
    take_card(&cluster);
    until_advised(&cluster, "raise the limit of the bucket photos to 0.2 GB");
    cluster.ask("studio", &words!["bucket", "set", "--capacity", "0.2GB", "photos"]).done();
    cluster.until_safe("studio", "Smith");
}

#[cfg(target_os = "linux")]
#[test]
fn an_idle_backup_drive_can_be_unmounted_and_is_asked_for() {
    let mut cluster = Cluster::new();
    let (usb, image) = (cluster.volume("studio", "usb"), cluster.place("image"));
    let Some(_drive) = Plugged::at(&usb, &image, "ext4") else { return };
    cluster.found("studio", &["ssd", "usb"]);
    cluster.join("friend", &["nas"]);
    super::protect(&cluster, &cluster.place("Jobs"));
    eventually(|| system("umount", &[usb.to_str().expect("text")]));
    one(&cluster.place("Jobs"), "Baker/1.CR3", 9, 100_000);
    until_advised(&cluster, "plug in");
    let _again = Plugged::at(&usb, &image, "ext4");
    cluster.until_safe("studio", "Baker");
}

#[test]
fn a_card_asks_for_the_only_backup_drive() {
    let cluster = Cluster::easily_safe();
    cluster.ask("studio", &words!["volume", "eject", cluster.volume("studio", "hdd")]).done();
    one(&cluster.place("card"), "A.CR3", 1, 1000);
    cluster
        .ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "Hotel"])
        .refused(&["no backup drive is plugged"]);
}

#[test]
fn refused_keys_are_mended_before_a_drive_is_bought() {
    let (Some(server), mut cluster) = (Server::start(), Cluster::new()) else { return };
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &server.add_words("photos", &NEW)).done();
    server.proxy.set(|_| Some(Fault::Refuse(403, "InvalidAccessKeyId", "")));
    take_card(&cluster);
    until_advised(&cluster, "does not accept the keys");
}

#[test]
fn changed_keys_put_the_kit_out_of_date() {
    let (Some(mut server), cluster) = (Server::start(), Cluster::easily_safe()) else { return };
    cluster.ask("studio", &server.add_words("photos", &NEW)).done();
    cluster.until_online("studio", 2);
    let make_kit = || cluster.ask("studio", &words!["kit", "--phrase-file", cluster.phrase()]).done();
    let is_outdated =
        || Http::of(&cluster, "studio").get("/").text().contains("Your recovery kit is out of date");
    make_kit();
    assert!(!is_outdated());
    server.change_secret("another/secret+0816");
    eventually(|| {
        let added = cluster.ask("studio", &server.add_words("photos", &[]));
        (added.code == Some(0)).then_some(()).ok_or(added.out)
    });
    assert!(is_outdated());
    make_kit();
    assert!(!is_outdated());
}

#[cfg(target_os = "linux")]
#[test]
fn pieces_beside_the_originals_do_not_make_up_for_an_unplugged_drive() {
    let (Some(server), cluster) = (Server::start(), Cluster::new()) else { return };
    let memory = tempfile::tempdir_in("/dev/shm").expect("another drive");
    let Some(usb) = Plugged::at(&cluster.volume("studio", "usb"), &memory.path().join("image"), "ext4")
    else {
        return;
    };
    cluster.init("studio", &["ssd,drive=own", "usb,drive=red"]).done();
    let _studio = crate::places::run_comparing(&cluster, &[]);
    cluster.ask("studio", &server.add_words("photos", &NEW)).done();
    super::protect(&cluster, &cluster.place("Jobs"));
    cluster.ask("studio", &words!["rule", "set", "3-2-1", "--originals"]).done();
    assert_eq!(cluster.until_safe("studio", "Adams")["safe_without_silent"], true);
    cluster.ask("studio", &words!["config", "working.folder", cluster.place("work")]).done();
    one(&cluster.place("card"), "DCIM/A.CR3", 5, 300_000);
    drop(usb);
    // Before the drive is missed, so that the card may be laid out for it.
    let hotel =
        cluster.ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "Hotel", "--wait", "safe"]);
    assert!(hotel.exit(3)["safe_to_format"] == false, "{hotel:#?}");
    until_advised(&cluster, "plug in your backup drive");
    let status = cluster.until("studio", "it is missed", |status| status["silent"][0].is_object());
    assert_eq!(status["shoots"][0]["safe_without_silent"], false, "{status}");
}
