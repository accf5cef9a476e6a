//! Closed laptops and unplugged drives are normal life. They raise no alarm, and "safe" says what it relies on.

use serde_json::Value;

use crate::support::photos::one;
use crate::support::{Cluster, column};
use crate::words;

fn take_in(cluster: &Cluster, node: &str, shoot: &str) {
    let card = cluster.place(&format!("card of {shoot}"));
    one(&card, "DCIM/1.CR3", shoot.len() as u64, 100_000);
    cluster.ingest(node, &card, shoot);
}

/// Waits until the library is safe and relies on exactly these kinds of silent members. Nothing is at risk on the way.
#[track_caller]
fn until_calm(cluster: &Cluster, node: &str, relies_on: &[&str]) -> Value {
    cluster.until(node, "it is calm", |status| {
        assert_ne!(status["verdict"], "at-risk", "{status:#}");
        let kinds =
            if status["relies_on"].is_null() { Vec::new() } else { column(&status["relies_on"], "kind") };
        status["verdict"] == "safe" && kinds == relies_on
    })
}

#[test]
fn three_places_stay_safe_while_the_laptop_is_closed_and_the_friend_is_away() {
    let mut cluster = Cluster::three_sites();
    take_in(&cluster, "studio", "Adams");
    cluster.until_safe("studio", "Adams");
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until_online("studio", 4);
    cluster.until("laptop", "it has caught up", |status| {
        status["verdict"] == "safe" && status["shoots"][0].is_object()
    });
    cluster.stop("laptop");
    cluster.until_away("studio", "laptop");
    cluster.until("studio", "it is safe", |status| status["verdict"] == "safe");

    cluster.stop("friend");
    let status = until_calm(&cluster, "studio", &["node"]);
    assert_eq!(status["relies_on"][0]["name"], "friend");
    assert!(status["relies_on"][0]["until"].as_str() > status["silent"][0]["since"].as_str(), "{status:#}");
    cluster.start("friend");
    until_calm(&cluster, "studio", &[]);
}

#[test]
fn one_laptop_stays_safe_while_its_backup_drive_is_unplugged() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "usb"]);
    cluster.join("cloud", &["cloud"]);
    cluster.until_online("studio", 2);
    take_in(&cluster, "studio", "Adams");
    cluster.until_safe("studio", "Adams");
    until_calm(&cluster, "studio", &[]);
    cluster.ask("studio", &words!["volume", "eject", cluster.volume("studio", "usb")]).done();
    until_calm(&cluster, "studio", &["volume"]);

    // She closes the lid, and opens it at a hotel.
    cluster.stop("studio");
    crate::support::fs::rename(cluster.volume("studio", "usb"), cluster.place("drawer"))
        .expect("left at home");
    cluster.start("studio");
    until_calm(&cluster, "studio", &["volume"]);
}

#[test]
fn desk_and_road_stay_safe_while_the_other_is_offline() {
    let mut cluster = Cluster::three_sites();
    cluster.join_studio("road", &["ssd"]);
    cluster.start("road");
    cluster.until_online("road", 4);
    take_in(&cluster, "road", "Baker");
    cluster.until_safe("studio", "Baker");
    cluster
        .until("road", "all has left", |status| status["verdict"] == "safe" && status["work"][0].is_null());
    cluster.stop("road");
    cluster.until_away("studio", "road");
    cluster.until("studio", "it is safe", |status| {
        assert_ne!(status["verdict"], "at-risk", "{status:#}");
        status["verdict"] == "safe"
    });
}

#[test]
fn two_colleagues_stay_safe_while_one_has_switched_off() {
    let mut anna = Cluster::new();
    anna.found("studio", &["ssd", "usb"]);
    let mut ben = Cluster::easily_safe();
    let room = format!("{},media=nas,capacity=50MB", ben.place("Anna").display());
    let code = anna.invite("studio");
    ben.ask("studio", &words!["join", code, "--name", "ben", "--site", "ben", "--volume", room]).done();
    anna.until_online("studio", 2);
    take_in(&anna, "studio", "Adams");
    take_in(&ben, "studio", "Baker");
    anna.until_safe("studio", "Adams");

    anna.stop("studio");
    until_calm(&ben, "studio", &[]);
    anna.start("studio");
    until_calm(&anna, "studio", &[]);
    // With her only other computer off she cannot know more, but nothing is at risk.
    ben.stop("studio");
    let status = anna.until("studio", "she is alone", |status| status["last_answer"].is_object());
    assert_eq!((&status["verdict"], &status["last_answer"]["safe"]), (&"catching-up".into(), &1.into()));
}
