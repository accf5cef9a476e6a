//! Recoveries that meet an outage, two buckets, or the old computer alive; and downloads that nobody has to pay for.

use super::proxy::{Fault, has};
use super::server::Server;
use super::{NEW, first_evening, recover, wedding};
use crate::lines::{archive, set, until_all_safe};
use crate::support::{Cluster, assert_same, photos};
use crate::words;

const OTHER: [&str; 4] = ["--site", "other", "--capacity", "2GB"];

#[test]
fn a_recovery_outlasts_a_cap_on_downloads() {
    let Some(server) = Server::start() else { return };
    let mut cluster = first_evening(&server, &[]);
    let went = archive(&cluster, 2, 500_000);
    until_all_safe(&cluster, "studio");
    cluster.burn("studio");
    let (first, mut refusals) = (cluster.place("back-new/Job 1/IMG.CR3"), 0..2);
    server.proxy.set(move |line| {
        (first.exists() && has(line, "GET /shards/") && refusals.next().is_some()).then_some(Fault::Refuse(
            403,
            "AccessDenied",
            "cap exceeded",
        ))
    });
    let recovered = recover(&cluster, &server, "new", &[]);
    assert!(recovered.err.contains("has reached its download cap"), "{recovered:#?}");
    recovered.done();
    assert_same(&went, &cluster.place("back-new"));
}

#[test]
fn two_buckets_with_half_each_bring_everything_back() {
    let Some(server) = Server::start() else { return };
    let mut cluster = first_evening(&server, &[]);
    cluster.ask("studio", &words!["rule", "set", "3-1-1"]).done();
    cluster.ask("studio", &server.add_words("plain", &OTHER)).done();
    let card = wedding(&cluster);
    assert!(server.list("shards/").iter().map(|shard| shard.bytes).sum::<u64>() < photos::bytes(&card));
    cluster.burn("studio");
    recover(&cluster, &server, "new", &["--bucket", &server.address("plain")]).done();
    assert_same(&card, &cluster.place("back-new/Wedding"));
}

#[test]
fn trying_the_kit_leaves_the_bucket_with_the_computer_that_answers() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    let (card, before) = (wedding(&cluster), cluster.status("studio")["buckets"][0]["node"].clone());
    let trial = recover(&cluster, &server, "trial", &[]);
    assert!(trial.err.contains("keeps managing the bucket"), "{trial:#?}");
    assert_same(&card, &cluster.place("back-trial/Wedding"));
    assert_eq!(super::check(&cluster).done()["buckets"][0]["node"], before);
}

#[test]
fn a_new_provider_is_filled_from_the_drives_at_home() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    archive(&cluster, 2, 8_000_000);
    until_all_safe(&cluster, "studio");
    cluster.ask("studio", &server.add_words("plain", &OTHER)).done();
    server.proxy.set(|line| has(line, "GET /photos/ /shards/").then_some(Fault::Stall));
    cluster.ask("studio", &words!["retire", "photos"]).json();
    cluster.until("studio", "the old one can go", |status| {
        status["buckets"].as_array().is_some_and(|all| all.iter().any(|bucket| bucket["retired"] == true))
    });
}

#[test]
fn a_card_overtakes_the_parts_of_the_archive() {
    let Some(server) = Server::start() else { return };
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &server.add_words("photos", &NEW)).done();
    set(&cluster, "studio", "limit.up", "300kB");
    archive(&cluster, 4, 8_000_000);
    photos::one(&cluster.place("card"), "A.CR3", 1, 500_000);
    cluster.ingest("studio", &cluster.place("card"), "Wedding");
    cluster.until_safe("studio", "Wedding");
    assert!(server.list("shards/").iter().all(|shard| shard.bytes < 8_000_000));
}
