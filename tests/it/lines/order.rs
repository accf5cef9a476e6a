//! What goes first, when it will be there, and the pause.

use super::{archive, large_shards, set, two_places, until_all_safe};
use crate::support::cluster::shoot_of;
use crate::support::photos::one;
use crate::support::{Cluster, eventually, warns};
use crate::web::access::signed_in;
use crate::web::forms::send;
use crate::words;

#[test]
fn a_card_and_a_chosen_shoot_overtake_the_pieces_under_way() {
    let cluster = two_places();
    set(&cluster, "studio", "limit.up", "200kB");
    archive(&cluster, 6, 3_000_000);
    let by_time = || {
        let time = |status: &_, job| shoot_of(status, &format!("Job {job}"))?["eta_seconds"].as_u64();
        let status =
            cluster.until("studio", "times are told", |status| (0..6).all(|job| time(status, job).is_some()));
        let mut jobs = [0, 1, 2, 3, 4, 5];
        jobs.sort_by_key(|job| time(&status, *job));
        jobs
    };
    assert_eq!(by_time(), [5, 4, 3, 2, 1, 0]);
    one(&cluster.place("card"), "A.CR3", 1, 300_000);
    cluster.ingest("studio", &cluster.place("card"), "Wedding");
    cluster.until_safe("studio", "Wedding");
    assert_eq!(large_shards(&cluster.volume("friend", "nas")), 0);

    cluster.ask("studio", &words!["config", "send.first", "No such job"]).failed(1);
    set(&cluster, "studio", "send.first", "Job 1");
    assert_eq!(by_time()[0], 1);
    cluster.until_safe("studio", "Job 1");
    assert_eq!(large_shards(&cluster.volume("friend", "nas")), 1);
}

#[test]
fn a_pause_is_told_lasts_through_a_restart_and_ends_by_itself() {
    let mut cluster = two_places();
    set(&cluster, "studio", "pause", "1d");
    archive(&cluster, 1, 500_000);
    let paused = cluster.status("studio")["paused"].clone();
    cluster.kill("studio");
    cluster.start("studio");
    cluster.until_online("studio", 2);
    cluster.until("friend", "it has heard of the shoot", |status| !status["shoots"][0].is_null());
    let status = cluster.status("studio");
    assert!(
        paused["until"].is_string() && status["paused"] == paused && status["verdict"] != "safe",
        "{status:#}"
    );
    assert_eq!(large_shards(&cluster.volume("friend", "nas")), 0);
    cluster.ask("studio", &words!["config", "pause", "a while"]).failed(2);
    set(&cluster, "studio", "pause", "2s");
    until_all_safe(&cluster, "studio");
    assert!(cluster.status("studio")["paused"].is_null());
}

#[test]
fn the_pages_pause_resume_and_put_a_shoot_first() {
    let cluster = two_places();
    set(&cluster, "studio", "limit.up", "20kB");
    archive(&cluster, 2, 3_000_000);
    let status = cluster.until("studio", "it uploads", |status| !status["transfers"][0].is_null());
    let owner = signed_in(&cluster, "owner");
    let shows = |page: &str, text: &str| {
        eventually(|| {
            let shown = owner.get(page).text();
            if shown.contains(text) { Ok(()) } else { Err(shown) }
        });
    };
    shows("/", "Pause until I resume");
    send(&owner, "/", "/line/pause", &[("time", "on")]);
    shows("/", "Copying is paused");
    send(&owner, "/", "/line/pause", &[("time", "off")]);
    assert!(cluster.status("studio")["paused"].is_null());

    let id = shoot_of(&status, "Job 0").and_then(|shoot| shoot["id"].as_str()).expect("a shoot");
    let page = format!("/shoots/{id}");
    shows(&page, "Send this shoot first");
    send(&owner, &page, "/line/first", &[("shoot", id)]);
    shows(&page, "It is uploaded before all other shoots.");
}

#[test]
fn a_drive_is_offered_once_the_hours_stretch_the_upload_beyond_a_week() {
    let cluster = two_places();
    set(&cluster, "studio", "limit.up", "20kB");
    archive(&cluster, 3, 8_000_000);
    let status =
        cluster.until("studio", "a time is told", |status| status["shoots"][0]["eta_seconds"].is_u64());
    assert!(!warns(&status, "faster to carry a drive"), "{status:#}");
    set(&cluster, "studio", "limit.hours", "03:00-03:01");
    cluster.until("studio", "a drive is offered", |status| warns(status, "faster to carry a drive"));
}

/// A paused studio with a card, whose second drive has gone with pieces that wait for a vault.
fn after_a_drive_went() -> (Cluster, String) {
    let cluster = Cluster::three_sites();
    set(&cluster, "studio", "pause", "on");
    archive(&cluster, 1, 2_000_000);
    let ejected = cluster.ask("studio", &words!["volume", "eject", cluster.volume("studio", "hdd")]).done();
    (cluster, ejected["volume"]["id"].as_str().expect("an id").to_owned())
}

fn until_off_site(cluster: &Cluster) {
    cluster.until("studio", "it survives a fire", |status| {
        status["shoots"][0]["sites"]
            .as_array()
            .is_some_and(|all| all.iter().all(|site| site["survives"] == true))
    });
    cluster.restore_all("studio", "back", &["--without", "studio"]);
}

#[test]
fn the_upload_does_not_wait_for_an_unplugged_drive() {
    let (cluster, _) = after_a_drive_went();
    set(&cluster, "studio", "pause", "off");
    until_off_site(&cluster);
}

#[test]
fn photos_that_are_down_to_one_drive_do_not_wait_for_a_pause() {
    let (cluster, drive) = after_a_drive_went();
    cluster.ask("studio", &words!["volume", "lost", drive]).done();
    until_off_site(&cluster);
}

#[test]
fn a_card_does_not_wait_for_another_computer_that_is_paused() {
    let cluster = Cluster::three_sites();
    set(&cluster, "friend", "pause", "on");
    one(&cluster.place("card"), "DCIM/A.CR3", 5, 2_000_000);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until_safe("studio", "Smith");
    assert_eq!(large_shards(&cluster.volume("friend", "nas")), 0);
}
