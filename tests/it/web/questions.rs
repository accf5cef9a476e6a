//! The question whether a new drive replaces a silent one, in `status` and on the dashboard.

use serde_json::Value;

use super::forms::send;
use crate::support::cluster::shoot_of;
use crate::support::http::Http;
use crate::support::{Cluster, column, fs};
use crate::words;

fn with_safe_wedding() -> Cluster {
    let cluster = Cluster::three_sites();
    let card = cluster.place("card");
    fs::create_dir(&card).expect("a folder");
    fs::write(card.join("notes.txt"), "a wedding").expect("a file");
    cluster.ingest("studio", &card, "Wedding");
    cluster.until_safe("studio", "Wedding");
    cluster
}

fn add_drive(cluster: &Cluster) {
    let drive = format!("{},media=usb", cluster.place("new-drive").display());
    cluster.ask("studio", &words!["volume", "add", drive]).done();
}

fn asks(status: &Value) -> bool {
    status["warnings"].to_string().contains("volume keep")
}

/// Starts the stopped friend without its drive, and returns the studio's status once it has heard of that.
fn start_friend_without_drive(cluster: &mut Cluster) -> Value {
    fs::rename(cluster.volume("friend", "nas"), cluster.place("pulled out")).expect("moved");
    cluster.start("friend");
    cluster.until("studio", "only the drive is silent", |status| {
        status["silent"].is_array() && column(&status["silent"], "kind") == ["volume"]
    })
}

#[test]
fn the_question_stays_when_the_friend_starts_again_without_the_drive() {
    let mut cluster = with_safe_wedding();
    cluster.stop("friend");
    cluster.until_away("studio", "friend");
    add_drive(&cluster);
    let status = start_friend_without_drive(&mut cluster);
    assert!(asks(&status) && status["verdict"] != "safe", "{status}");
}

#[test]
fn a_drive_added_while_the_friend_is_silent_needs_an_answer() {
    let mut cluster = with_safe_wedding();
    cluster.stop("friend");
    cluster.until_away("studio", "friend");
    add_drive(&cluster);
    let status = cluster.until("studio", "it asks", asks);
    assert_ne!(shoot_of(&status, "Wedding").expect("the shoot")["verdict"], "safe");

    let http = Http::of(&cluster, "studio");
    assert!(http.get("/").text().contains("Answer the question"));
    assert!(http.get("/places").text().contains("Does the new one replace it?"));
    let mut volumes = status["volumes"].as_array().expect("volumes").iter();
    let silent = volumes.find(|volume| volume["site"] == "friend").and_then(|volume| volume["id"].as_str());
    send(&http, "/places", "/places/keep", &[("drive", silent.expect("the friend's drive"))]);
    cluster.until_safe("studio", "Wedding");
}
