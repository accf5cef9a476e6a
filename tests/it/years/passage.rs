//! The studio's disk is a passage.

use super::stored;
use crate::support::photos::{noise, one, write};
use crate::support::{Cluster, assert_same, fs, tree};
use crate::words;

/// A laptop with so much room, and three places with plenty.
fn laptop_and_three(capacity: &str) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.found("studio", &[&format!("ssd,capacity={capacity}")]);
    for (node, medium) in [("friend", "nas"), ("cloud", "cloud"), ("parents", "hdd")] {
        cluster.join(node, &[medium]);
    }
    cluster.until_online("studio", 4);
    cluster
}

#[test]
fn a_film_and_an_archive_larger_than_the_laptop_flow_through_it() {
    let cluster = laptop_and_three("12MB");
    let (card, archive) = (cluster.place("card"), cluster.place("archive"));
    let film = one(&card, "C0001.MP4", 1, 20_000_000);
    let taken = cluster.ask("studio", &words!["ingest", card, "--shoot", "Film", "--wait", "safe"]).done();
    assert_eq!(taken["safe_to_format"], true);
    for number in 0..16 {
        write(&archive, &format!("Job {}/IMG_{number}.CR3", number / 4), &noise(2, number, 1_000_000));
    }
    cluster.ask("studio", &words!["ingest", archive, "--shoot-per-folder", "--wait", "safe"]).done();
    assert!(stored(&cluster.volume("studio", "ssd")) <= 12_000_000);

    let back = cluster.restore_all("studio", "back", &["--without", "studio"]);
    assert_same(&film, &back.join("Film"));
    fs::remove_dir_all(back.join("Film")).expect("ours");
    assert_same(&tree(&archive), &back);
}

#[test]
fn the_beginning_of_a_film_is_deleted_after_a_crash() {
    let mut cluster = laptop_and_three("12MB");
    let card = cluster.place("card");
    let film = one(&card, "C0001.MP4", 1, 30_000_000);
    // So slow that the film cannot get whole.
    cluster.ask("studio", &words!["config", "limit.up", "20kB"]).done();
    let known = cluster.status("friend")["shoots"].clone();
    let ingest = cluster.begin("studio", &words!["ingest", card, "--shoot", "Film"]);
    cluster.until("friend", "its beginning is recorded", |status| status["shoots"] != known);
    cluster.kill("studio");
    assert_ne!(ingest.finish().code, Some(0));

    cluster.start("studio");
    cluster.until("friend", "its beginning is deleted", |status| status["shoots"] == known);
    cluster.ask("studio", &words!["config", "limit.up", "none"]).done();
    cluster.ask("studio", &words!["ingest", card, "--shoot", "Film", "--wait", "safe"]).done();
    assert_same(&film, &cluster.restore_all("studio", "back", &["--without", "studio"]).join("Film"));
}

#[test]
fn waiting_ends_with_the_remedy_where_the_drives_cannot_meet_the_rule() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    cluster.join("friend", &["nas"]);
    cluster.join("cloud", &["cloud,capacity=1MB"]);
    cluster.until_online("studio", 3);
    one(&cluster.place("card"), "IMG_1.CR3", 3, 4_000_000);
    let reply =
        cluster.ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "Job", "--wait", "safe"]);
    assert!(reply.exit(3)["verdict"] == "at-risk" && reply.err.contains("To fix that"), "{reply:#?}");
}

#[test]
fn a_vault_waits_for_a_shoot_that_is_about_to_be_safe() {
    let cluster = Cluster::three_sites();
    cluster.until_online("friend", 3);
    cluster.ask("friend", &words!["config", "limit.up", "1MB"]).done();
    one(&cluster.place("card"), "IMG_1.CR3", 4, 4_000_000);
    let ingest = words!["ingest", cluster.place("card"), "--shoot", "Job", "--wait", "safe"];
    assert_eq!(cluster.ask("friend", &ingest).done()["safe_to_format"], true);
}
