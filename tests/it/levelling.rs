//! Volumes that are full, or nearly: what finds no room goes elsewhere, and what has far more room takes over.

use std::fs::{self, File};
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::support::cluster::DEADLINE;
use crate::support::photos::{one, wedding};
use crate::support::{Cluster, assert_same, disk};
use crate::words;

fn volume<'a>(status: &'a Value, media: &str) -> &'a Value {
    let volumes = status["volumes"].as_array().expect("volumes");
    volumes.iter().find(|volume| volume["media"] == media).expect("such a volume")
}

/// Takes all the room there is on a node's volume: a shard that was begun and that nobody finishes.
fn fill(cluster: &Cluster, node: &str, media: &str, bytes: u64) -> PathBuf {
    let begun = cluster.volume(node, media).join("safelight/drafts").join(format!("{}.part", "7".repeat(64)));
    File::create(&begun).expect("a file").set_len(bytes).expect("a long one");
    begun
}

fn warns_of_no_room(status: &Value) -> bool {
    let warnings = status["warnings"].as_array().into_iter().flatten();
    warnings.filter_map(Value::as_str).any(|text| {
        text.contains("is full") && text.contains("Nothing is lost") && text.contains("safelight plan add")
    })
}

#[test]
fn what_finds_no_room_waits_until_there_is_some_and_goes_there() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.join("friend", &["nas,capacity=8MB"]);
    cluster.join("cloud", &["cloud,capacity=2200KB"]);
    cluster.until_online("studio", 3);
    cluster.until("studio", "all four volumes are known", |status| {
        status["volumes"].as_array().is_some_and(|volumes| volumes.len() == 4)
    });
    // While the friend is off its drive fills up, and nobody knows.
    cluster.stop("friend");
    let filler = fill(&cluster, "friend", "nas", 8_000_000);
    let card = cluster.place("card");
    let went = wedding(&card, 97);
    cluster.ingest("studio", &card, "Wedding");
    cluster.start("friend");
    let status = cluster.until("studio", "it is said what is wrong", warns_of_no_room);
    assert_eq!(volume(&status, "nas")["state"], "full", "{status:#}");
    let status = cluster.until("studio", "the verdict says so, too", |status| status["verdict"] == "at-risk");
    assert!(status["shoots"][0]["remedy"].is_string(), "{status:#}");

    cluster.join("attic", &["usb"]);
    cluster.until_safe("studio", "Wedding");
    let status = cluster.until("studio", "nothing is wrong any more", |status| !warns_of_no_room(status));
    assert_eq!(volume(&status, "nas")["used_bytes"], 0, "{status:#}");
    assert!(volume(&status, "usb")["used_bytes"].as_u64() > Some(0), "{status:#}");
    fs::remove_file(filler).expect("somebody tidies up");
    cluster.until("studio", "the friend's drive has room again", |status| {
        volume(status, "nas")["state"] == "ok"
    });
    let back = cluster.place("back");
    cluster.ask("studio", &words!["restore", "Wedding", "--to", back, "--without", "studio"]).done();
    assert_same(&went, &back);
}

#[test]
fn a_new_drive_relieves_a_full_one() {
    const ROOM: u64 = 6_000_000;
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd,capacity=6MB"]);
    cluster.join("friend", &["nas"]);
    cluster.join("cloud", &["cloud"]);
    cluster.until_online("studio", 3);
    cluster.until("studio", "all four volumes are known", |status| {
        status["volumes"].as_array().is_some_and(|volumes| volumes.len() == 4)
    });
    let mut went = Vec::new();
    for number in 0..5u64 {
        let (card, shoot) = (cluster.place(&format!("card {number}")), format!("Shoot {number}"));
        went.push((shoot.clone(), one(&card, "picture.raw", 98 + number, 2_200_000)));
        cluster.ingest("studio", &card, &shoot);
        cluster.until_safe("studio", &shoot);
        // Staged shards are deleted after the shoot is safe. The next shoot is placed by the room that is really free.
        cluster.until("studio", "the staged shards are deleted", |_| {
            disk::shards(&cluster.volume("studio", "hdd")).len() == went.len()
        });
    }
    let used = |status: &Value| volume(status, "hdd")["used_bytes"].as_u64().expect("bytes");
    let status = cluster.status("studio");
    assert!(used(&status) > ROOM / 10 * 9, "it is nearly full: {status:#}");
    cluster.ask("studio", &words!["config", "quarantine", "5s"]).done();
    let new = format!("{},media=hdd,capacity=1GB", cluster.place("volume-studio-new").display());
    let is_levelling = |links: &Value| {
        links.as_array().into_iter().flatten().any(|link| link["why"] == "levelling" && link["shards"] == 1)
    };
    // How little room is left is told every few seconds.
    let deadline = Instant::now() + DEADLINE;
    loop {
        let plan = cluster.ask("studio", &words!["plan", "add", new]).done();
        if is_levelling(&plan["links"]) {
            break;
        }
        assert!(Instant::now() < deadline, "the plan says nothing of it: {plan:#}");
        thread::sleep(Duration::from_millis(200));
    }
    cluster.ask("studio", &words!["volume", "add", new]).done();
    cluster.until("studio", "the old drive has room again", |status| {
        assert_eq!(status["verdict"], "safe", "never below the rule on the way: {status:#}");
        let old = status["volumes"].as_array().expect("volumes").iter().find(|v| v["capacity_bytes"] == ROOM);
        old.expect("the old drive")["used_bytes"].as_u64() < Some(ROOM / 100 * 85)
    });
    // What went is known a moment before the room that came of it.
    cluster.until("studio", "nothing is left to do", |status| {
        status["work"].as_array().is_some_and(Vec::is_empty)
    });
    let status = cluster.status("studio");
    let new =
        status["volumes"].as_array().expect("volumes").iter().find(|v| v["capacity_bytes"] == 1_000_000_000);
    assert!(
        new.expect("the new drive")["used_bytes"].as_u64() < Some(2_000_000),
        "one shard was enough: {status:#}"
    );
    for (shoot, went) in went {
        let back = cluster.place(&format!("back of {shoot}"));
        cluster.ask("studio", &words!["restore", shoot, "--to", back, "--without", "friend"]).done();
        assert_same(&went, &back);
    }
}
