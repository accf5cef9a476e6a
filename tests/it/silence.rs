//! What a person is told when computers or drives do not answer: never "safe" of photos that nothing within reach has.

use crate::support::cluster::shoot_of;
use crate::support::photos::handful;
use crate::support::{Cluster, fs};
use crate::words;

/// Three sites with one safe shoot, "Smith wedding".
fn with_a_safe_shoot() -> Cluster {
    let cluster = Cluster::three_sites();
    let card = cluster.place("card");
    handful(&card, 70);
    cluster.ingest("studio", &card, "Smith wedding");
    cluster.until_safe("studio", "Smith wedding");
    cluster
}

fn names_of_silent(status: &serde_json::Value) -> Vec<&str> {
    status["silent"].as_array().expect("a list").iter().filter_map(|one| one["name"].as_str()).collect()
}

#[test]
fn a_friend_that_is_off_is_named_and_the_shoot_stays_safe() {
    let mut cluster = with_a_safe_shoot();
    cluster.kill("friend");
    let status =
        cluster.until("studio", "the friend is silent", |status| !names_of_silent(status).is_empty());
    assert_eq!(names_of_silent(&status), ["friend"], "{status}");
    assert!(status["silent"][0]["since"].is_string(), "{status}");
    let shoot = shoot_of(&status, "Smith wedding").expect("the shoot");
    assert_eq!((&shoot["verdict"], &shoot["readable_now"]), (&"safe".into(), &true.into()), "{shoot}");
    assert_eq!(shoot["safe_without_silent"], false, "three drives are too few for two of four: {shoot}");
}

#[test]
fn a_card_does_not_wait_for_a_friends_unplugged_drive() {
    let mut cluster = with_a_safe_shoot();
    cluster.stop("friend");
    cluster.stop("cloud");
    let card = cluster.place("next card");
    handful(&card, 71);
    cluster.ingest("studio", &card, "Jones");
    fs::rename(cluster.volume("friend", "nas"), cluster.place("away")).expect("unplugged");
    cluster.start("friend");
    cluster.start("cloud");
    cluster.until_safe("studio", "Jones");
}

#[test]
fn a_computer_that_reaches_nobody_says_what_was_so() {
    let mut cluster = with_a_safe_shoot();
    cluster.kill("friend");
    cluster.kill("cloud");
    let alone = |status: &serde_json::Value| status["last_answer"].is_object();
    let status = cluster.until("studio", "it reaches nobody", alone);
    assert_eq!(
        (&status["verdict"], &status["last_answer"]["safe"]),
        (&"catching-up".into(), &1.into()),
        "{status}"
    );
    cluster.ask("studio", &words!["status"]).exit(3);

    assert!(status["last_answer"]["at"].is_string(), "{status}");
    cluster.start("friend");
    cluster.until_safe("studio", "Smith wedding");
}

#[test]
fn what_nothing_within_reach_has_is_at_risk_and_the_remedy_names_who_is_missing() {
    let mut cluster = with_a_safe_shoot();
    cluster.kill("friend");
    for media in ["ssd", "hdd"] {
        let volume = cluster.volume("studio", media);
        fs::rename(&volume, volume.with_extension("unplugged")).expect("moved");
    }
    let unreadable = |status: &serde_json::Value| {
        shoot_of(status, "Smith wedding").is_some_and(|shoot| shoot["readable_now"] == false)
    };
    let status = cluster.until("studio", "too little is within reach", unreadable);
    let shoot = shoot_of(&status, "Smith wedding").expect("the shoot");
    assert_eq!(shoot["verdict"], "at-risk", "{shoot}");
    let remedy = shoot["remedy"].as_str().expect("a remedy");
    assert!(remedy.starts_with("Turn on or plug in: "), "{remedy}");

    for media in ["ssd", "hdd"] {
        let volume = cluster.volume("studio", media);
        fs::rename(volume.with_extension("unplugged"), &volume).expect("moved back");
    }
    cluster.until_safe("studio", "Smith wedding");
}

#[test]
fn after_a_recovery_the_remedy_names_the_silent_vault_and_not_the_burnt_studio() {
    let mut cluster = with_a_safe_shoot();
    cluster.burn("studio");
    cluster.stop("cloud");
    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(cluster.volume_words("new", &["ssd"]));
    cluster.ask("new", &recover).json();
    cluster.start("new");
    cluster.until("new", "the vault is named", |status| {
        status["shoots"][0]["remedy"] == "Turn on or plug in: cloud."
    });
}
