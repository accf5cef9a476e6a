//! A bucket among other places.

use std::fs;
use std::time::{Duration, Instant};

use super::server::Server;
use super::{NEW, first_evening, recover, until_bucket, wedding};
use crate::hours::another_hour;
use crate::support::{Cluster, assert_same, column, eventually, photos, warns};
use crate::words;

#[test]
fn beside_a_friend_it_holds_half_and_is_asked_last_until_a_whole_copy_is_wanted() {
    let Some(server) = Server::start() else { return };
    let mut cluster = first_evening(&server, &["--checks", "0%"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 3);
    let card = wedding(&cluster);
    assert_eq!(cluster.status("studio")["buckets"][0]["enough_alone"], false);
    let plan = cluster.ask("studio", &words!["plan", "lose", "--site", "friend"]).done();
    assert_eq!(plan["after"], "safe", "the bucket can stand in for the friend");

    let reads = server.proxy.asked("GET .shard");
    for shard in fs::read_dir(cluster.volume("studio", "usb").join("safelight/shards")).unwrap() {
        fs::remove_file(shard.unwrap().path()).unwrap();
    }
    cluster.restore_all("studio", "first", &[]);
    cluster.ask("studio", &words!["verify"]);
    cluster.until_safe("studio", "Wedding");
    assert_eq!(server.proxy.asked("GET .shard"), reads, "neither the restore nor the repair downloads");

    cluster.burn("studio");
    recover(&cluster, &server, "new", &[]).done();
    assert_same(&card, &cluster.place("back-new/Wedding"));
    cluster.start("new");
    cluster.ask("new", &words!["bucket", "set", "photos", "--whole"]).done();
    until_bucket(&cluster, "new", "enough_alone", true);
    cluster.burn("new");
    cluster.burn("friend");
    recover(&cluster, &server, "last", &[]).done();
    assert_same(&card, &cluster.place("back-last/Wedding"));
}

#[test]
fn a_vault_with_a_small_disk_takes_over_and_the_bucket_is_retired() {
    let Some(server) = Server::start() else { return };
    let mut cluster = first_evening(&server, &["--lock"]);
    let card = wedding(&cluster);
    cluster.join("vm", &["cloud,capacity=100KB"]);
    until_bucket(&cluster, "vm", "tender", "studio");
    cluster.ask("vm", &server.add_words("photos", &[])).refused(&["invite"]);
    let taken =
        cluster.ask("vm", &server.add_words("photos", &["--invite", &cluster.invite("studio")])).done();
    assert_eq!(taken["buckets"][0]["lock_seconds"], 90 * 86_400);
    let has_let_go = |node| {
        eventually(|| {
            (fs::read_dir(cluster.home(node).join("buckets")).unwrap().count() == 0)
                .then_some(())
                .ok_or("it still tends".into())
        })
    };
    has_let_go("studio");
    until_bucket(&cluster, "studio", "tender", "vm");
    cluster.until("studio", "nobody is missed", |status| {
        status["verdict"] == "safe" && column(&status["nodes"], "state") == ["online"; 3]
    });
    assert_eq!(server.list("shards/").len(), 1);
    photos::one(&cluster.place("next"), "film.mov", 2, 17 << 20);
    cluster.ingest("studio", &cluster.place("next"), "Film");
    cluster.until_safe("studio", "Film");
    assert_same(&card, &cluster.restore_all("studio", "back", &["--without", "studio"]).join("Wedding"));

    let drive = &cluster.volume_words("vm", &["nas"])[1];
    cluster.ask("vm", &words!["volume", "add", drive]).done();
    cluster.ask("studio", &words!["retire", "photos"]).done();
    until_bucket(&cluster, "studio", "retired", true);
    cluster.ask("studio", &words!["remove", "photos"]).done();
    has_let_go("vm");
    cluster.until_safe("studio", "Film");
}

#[test]
fn a_bucket_makes_its_own_piece_where_its_tender_has_no_room() {
    let Some(server) = Server::start() else { return };
    let mut cluster = first_evening(&server, &[]);
    let card = photos::one(&cluster.place("card"), "film.mov", 1, 17 << 20);
    cluster.ingest("studio", &cluster.place("card"), "Film");
    cluster.until_safe("studio", "Film");
    cluster.until("studio", "nothing is staged", |status| {
        status["volumes"]
            .as_array()
            .unwrap()
            .iter()
            .all(|volume| volume["used_bytes"].as_u64() < Some(25_000_000))
    });
    for drive in cluster.volume_words("studio", &["ssd,capacity=25MB", "usb,capacity=25MB"]).chunks(2) {
        cluster.ask("studio", &words!["volume", "add", drive[1]]).done();
    }
    cluster.stop("studio");
    server.erase("shards/");
    cluster.start("studio");
    eventually(|| (server.list("shards/").len() == 1).then_some(()).ok_or("it is not made again".into()));
    cluster.until_safe("studio", "Film");
    assert_same(&card, &cluster.restore_all("studio", "back", &["--without", "studio"]).join("Film"));
}

#[test]
fn capacity_hours_and_the_upload_limit_hold_and_requests_are_counted() {
    let Some(server) = Server::start() else { return };
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &server.add_words("photos", &[NEW[0], NEW[1], "--capacity", "100KB"])).done();
    photos::one(&cluster.place("card"), "film.mov", 1, 3_000_000);
    cluster.ingest("studio", &cluster.place("card"), "Film");
    cluster.until("studio", "there is no room", |status| {
        status["verdict"] == "at-risk" && !warns(status, "problem")
    });
    cluster.ask("studio", &words!["config", "limit.hours", another_hour()]).done();
    cluster.ask("studio", &words!["bucket", "set", "photos", "--capacity", "1GB"]).done();
    photos::handful(&cluster.place("next"), 2);
    cluster.ingest("studio", &cluster.place("next"), "Next");
    std::thread::sleep(Duration::from_secs(3));
    assert_eq!(server.proxy.asked("PUT .shard"), 0);

    cluster.ask("studio", &words!["config", "limit.up", "200KB"]).done();
    let begun = Instant::now();
    cluster.ask("studio", &words!["config", "limit.hours", "none"]).done();
    cluster.until_safe("studio", "Film");
    assert!(begun.elapsed() > Duration::from_secs(14), "the limit holds");
    cluster.until_safe("studio", "Next");
    // Requests that begin while the node stops are not counted, so the journal's uploads have to end first.
    cluster.until("studio", "nothing is under way", |status| {
        status["verdict"] == "safe" && status["transfers"].as_array().is_some_and(Vec::is_empty)
    });
    cluster.stop("studio");
    cluster.start("studio");
    eventually(|| {
        let bucket = &cluster.ask("studio", &words!["bucket", "list"]).done()["buckets"][0];
        let figure = |key: &str| bucket[key].as_u64().unwrap();
        let stored: u64 = server.list("").iter().map(|object| object.bytes).sum();
        // A request may begin while the node stops.
        let is_counted =
            (figure("read_requests") + figure("write_requests")).abs_diff(server.proxy.asked("") as u64) <= 2;
        let is_within = (1..=figure("check_budget_bytes").min(figure("downloaded_bytes")))
            .contains(&figure("checked_bytes"));
        (is_counted && is_within && figure("stored_bytes") == stored)
            .then_some(())
            .ok_or(format!("{bucket}, {stored}, {}", server.proxy.asked("")))
    });
}
