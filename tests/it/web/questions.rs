//! The question whether a new drive replaces a silent one, in `status` and on the dashboard.

use super::forms::send;
use crate::support::cluster::shoot_of;
use crate::support::http::Http;
use crate::support::{Cluster, fs};
use crate::words;

#[test]
fn a_drive_added_while_the_friend_is_silent_needs_an_answer() {
    let mut cluster = Cluster::three_sites();
    let card = cluster.place("card");
    fs::create_dir(&card).expect("a folder");
    fs::write(card.join("notes.txt"), "a wedding").expect("a file");
    cluster.ingest("studio", &card, "Wedding");
    cluster.until_safe("studio", "Wedding");
    cluster.stop("friend");
    cluster.until_away("studio", "friend");

    let drive = format!("{},media=usb", cluster.place("new-drive").display());
    cluster.ask("studio", &words!["volume", "add", drive]).done();
    let status =
        cluster.until("studio", "it asks", |status| status["warnings"].to_string().contains("volume keep"));
    assert_ne!(shoot_of(&status, "Wedding").expect("the shoot")["verdict"], "safe");

    let http = Http::of(&cluster, "studio");
    assert!(http.get("/").text().contains("Answer the question"));
    assert!(http.get("/places").text().contains("Does the new one replace it?"));
    let mut volumes = status["volumes"].as_array().expect("volumes").iter();
    let silent = volumes.find(|volume| volume["site"] == "friend").and_then(|volume| volume["id"].as_str());
    send(&http, "/places", "/places/keep", &[("drive", silent.expect("the friend's drive"))]);
    cluster.until_safe("studio", "Wedding");
}
