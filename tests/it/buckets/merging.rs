//! A bucket that knows more than the computer that takes it over.

use std::fs;

use super::proxy::{Fault, has};
use super::server::{KEY_ID, SECRET, Server};
use super::{first_evening, until_bucket, wedding};
use crate::support::cluster::shoot_of;
use crate::support::http::Http;
use crate::support::{Cluster, Tree, assert_same, column, disk, eventually, photos, warns};
use crate::words;

/// A studio with a bucket and the shoot Spring, and a laptop that knows both.
fn with_laptop(server: &Server) -> Cluster {
    let mut cluster = first_evening(server, &[]);
    photos::handful(&cluster.place("spring"), 2);
    cluster.ingest("studio", &cluster.place("spring"), "Spring");
    cluster.until_safe("studio", "Spring");
    cluster.join_studio("laptop", &["ssd", "usb"]);
    cluster.start("laptop");
    cluster.until_safe("laptop", "Spring");
    cluster
}

/// Takes in a wedding of which only the bucket hears, and loses the studio.
fn wedding_and_fire(cluster: &mut Cluster) -> Tree {
    let card = wedding(cluster);
    until_bucket(cluster, "studio", "enough_alone", true);
    cluster.burn("studio");
    cluster.start("laptop");
    card
}

fn switch_off(cluster: &mut Cluster, node: &str) {
    cluster.stop(node);
    cluster.until_away("studio", node);
}

#[test]
pub fn a_vault_tells_of_a_wedding_that_only_the_bucket_knows_and_a_studio_brings_it_back() {
    let Some(server) = Server::start() else { return };
    let mut cluster = with_laptop(&server);
    cluster.join("vm", &["cloud,capacity=100KB"]);
    cluster.until_online("laptop", 4);
    cluster.until("laptop", "it knows the name", |status| {
        column(&status["nodes"], "name").contains(&"vm".into())
    });
    switch_off(&mut cluster, "vm");
    switch_off(&mut cluster, "laptop");
    let card = wedding_and_fire(&mut cluster);
    cluster.ask("laptop", &words!["retire", "photos"]).done();
    assert_eq!(cluster.status("laptop")["buckets"][0]["retired"], false, "nobody has looked into it");

    cluster.start("vm");
    cluster.introduce("vm", "laptop");
    cluster.until("vm", "it has heard", |status| {
        status["nodes"].as_array().expect("nodes").iter().any(|node| node["leaving"] == true)
    });
    let taken = cluster.ask("vm", &server.add_words("photos", &["--invite", &cluster.invite("laptop")]));
    assert!(taken.code == Some(0) && taken.err.contains("in use again"), "{taken:#?}");
    cluster.ask("vm", &words!["bucket", "check"]).exit(3);
    cluster.until("laptop", "it is told", |status| warns(status, "Do not delete the bucket"));
    crate::web::show_overview(&cluster, "laptop", "work-in-bucket");

    assert_eq!(
        cluster.ask("laptop", &server.add_words("photos", &[])).done()["buckets"][0]["unknown_bytes"],
        0
    );
    until_bucket(&cluster, "vm", "tender", "laptop");
    assert_same(&card, &cluster.restore_all("laptop", "back", &[]).join("Wedding"));
    cluster.ask("laptop", &words!["bucket", "set", "photos", "--checks=0%"]).done();
    let merged = server.proxy.requests("GET /records/");
    cluster.ask("laptop", &words!["bucket", "check"]).done();
    // The vault may have written one more batch before it noticed the takeover.
    let since = server.proxy.requests("GET /records/").split_off(merged.len());
    assert!(!since.iter().any(|read| merged.contains(read)), "merged records are paid for again: {since:#?}");
}

#[test]
fn a_removed_studio_deletes_nothing_through_the_bucket_and_its_work_there_is_told() {
    let Some(server) = Server::start() else { return };
    let mut cluster = with_laptop(&server);
    switch_off(&mut cluster, "laptop");
    cluster.ask("studio", &words!["delete", "Spring"]).done();
    wedding_and_fire(&mut cluster);
    let removed =
        cluster.ask("laptop", &words!["remove", "studio", "--phrase-file", cluster.phrase()]).done();
    assert_eq!(removed["may_hold_unknown_work"], true);
    let reminder = "managed the bucket photos was removed";
    assert!(warns(&cluster.status("laptop"), reminder));
    cluster.ask("laptop", &server.add_words("photos", &[])).done();
    cluster.until_safe("laptop", "Spring");
    assert!(!warns(&cluster.status("laptop"), reminder));
    cluster.ask("laptop", &words!["bucket", "check"]).exit(3);
    cluster.ask("laptop", &words!["drill", "--without", "laptop"]).exit(3);
    cluster.ask("laptop", &words!["rule", "set", "1-1-0"]).done();
    cluster.ask("laptop", &words!["retire", "photos"]).done();
    let status = cluster.status("laptop");
    assert!(status["verdict"] == "at-risk" && warns(&status, "Do not delete the bucket"), "{status:#}");
    assert!(shoot_of(&status, "Wedding").is_none() && status["buckets"][0]["retired"] == false, "{status:#}");

    cluster.ingest("laptop", &cluster.place("card"), "Salvaged");
    cluster.ask("laptop", &words!["bucket", "check"]).done();
    until_bucket(&cluster, "laptop", "retired", true);
}

#[test]
fn records_that_were_unreadable_at_the_takeover_are_merged_by_a_later_survey() {
    let Some(server) = Server::start() else { return };
    let mut cluster = with_laptop(&server);
    switch_off(&mut cluster, "laptop");
    let card = wedding_and_fire(&mut cluster);
    server.proxy.set(|line| has(line, "GET /records/").then_some(Fault::Flip));
    let taken = cluster.ask("laptop", &server.add_words("photos", &[]));
    assert!(
        taken.done()["buckets"][0]["unknown_bytes"] != 0 && taken.err.contains("cannot be read"),
        "{taken:#?}"
    );
    server.proxy.heal();
    cluster.ask("laptop", &words!["bucket", "check"]).done();
    assert_same(&card, &cluster.restore_all("laptop", "back", &[]).join("Wedding"));
}

#[test]
fn a_laptop_that_was_given_up_takes_the_bucket_and_is_not_lost_to_itself() {
    let Some(server) = Server::start() else { return };
    let mut cluster = with_laptop(&server);
    switch_off(&mut cluster, "laptop");
    cluster.ask("studio", &words!["lost", "laptop"]).done();
    wedding_and_fire(&mut cluster);
    assert!(warns(&cluster.status("laptop"), "do not delete it"));
    cluster.ask("laptop", &server.add_words("photos", &[])).done();
    cluster.ask("laptop", &words!["lost", "studio"]).done();
    cluster.until_safe("laptop", "Wedding");
}

#[test]
fn a_former_tender_does_not_call_the_bucket_retired() {
    let Some(server) = Server::start() else { return };
    let mut cluster = with_laptop(&server);
    cluster.stop("studio");
    cluster.ask("laptop", &server.add_words("photos", &[])).done();
    cluster.burn("laptop");
    cluster.start("studio");
    cluster.until("studio", "it is told", |status| warns(status, "taken the bucket over"));
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    cluster.ask("studio", &words!["bucket", "check"]).exit(3);
    cluster.ask("studio", &words!["retire", "photos"]).done();
    assert_eq!(cluster.status("studio")["buckets"][0]["retired"], false);
}

#[test]
fn a_retired_bucket_that_another_computer_uses_again_is_not_safe_to_remove() {
    let Some(server) = Server::start() else { return };
    let mut cluster = with_laptop(&server);
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    cluster.ask("studio", &words!["retire", "photos"]).done();
    until_bucket(&cluster, "studio", "retired", true);
    cluster.stop("studio");
    cluster.ask("laptop", &server.add_words("photos", &[])).done();
    cluster.burn("laptop");
    cluster.start("studio");
    let status = cluster.until("studio", "it is told", |status| warns(status, "taken the bucket over"));
    assert_eq!(status["buckets"][0]["retired"], false);
    let removed = cluster.ask("studio", &words!["remove", "photos"]).done();
    assert!(removed["may_hold_unknown_work"] == true && removed["verdict"] == "at-risk", "{removed:#}");
}

#[cfg(unix)]
#[test]
fn a_tender_that_slept_through_a_takeover_looks_into_the_bucket_before_removing_it() {
    let Some(server) = Server::start() else { return };
    let mut cluster = with_laptop(&server);
    switch_off(&mut cluster, "laptop");
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    cluster.ask("studio", &words!["retire", "photos"]).done();
    until_bucket(&cluster, "studio", "retired", true);
    cluster.process("studio").set_frozen(true);
    cluster.start("laptop");
    cluster.ask("laptop", &server.add_words("photos", &[])).done();
    cluster.burn("laptop");
    cluster.process("studio").set_frozen(false);
    assert_eq!(cluster.ask("studio", &words!["remove", "photos"]).done()["may_hold_unknown_work"], true);
}

#[test]
fn a_damaged_database_of_the_bucket_is_told_and_adding_the_bucket_again_mends_it() {
    let Some(server) = Server::start() else { return };
    let mut cluster = first_evening(&server, &[]);
    cluster.stop("studio");
    let files = disk::files(&cluster.home("studio").join("buckets"));
    let database = files.iter().find(|file| file.ends_with("node.redb")).expect("there");
    let mut bytes = fs::read(database).expect("read");
    bytes[4096..].fill(0);
    fs::write(database, bytes).expect("damaged");
    cluster.start("studio");
    let status = cluster.status("studio");
    assert!(warns(&status, "Add it again") && !warns(&status, "move the data folder"), "{status:#}");
    cluster.ask("studio", &server.add_words("photos", &[])).done();
    wedding(&cluster);
    cluster.until_safe("studio", "Wedding");
}

#[test]
fn adding_a_retired_bucket_again_puts_it_back_in_use() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    cluster.ask("studio", &words!["retire", "photos"]).done();
    let added = cluster.ask("studio", &server.add_words("photos", &[]));
    assert!(added.err.contains("in use again"), "{added:#?}");
    wedding(&cluster);
    cluster.until_safe("studio", "Wedding");
}

#[test]
fn a_former_tender_that_comes_back_does_not_end_the_retirement_of_the_bucket() {
    let Some(server) = Server::start() else { return };
    let mut cluster = with_laptop(&server);
    cluster.stop("studio");
    cluster.ask("laptop", &server.add_words("photos", &[])).done();
    let volume = until_bucket(&cluster, "laptop", "tended_here", true)["volume"].clone();
    cluster.ask("laptop", &words!["rule", "set", "1-1-0"]).done();
    cluster.ask("laptop", &words!["volume", "retire", volume.as_str().expect("an id")]).done();
    let status = cluster.until("laptop", "it waits for the studio", |status| warns(status, "It covers for"));
    assert_eq!(status["buckets"][0]["retired"], false);
    cluster.stop("laptop");
    cluster.start("studio");
    cluster.until("studio", "it is told", |status| warns(status, "taken the bucket over"));
    cluster.start("laptop");
    cluster.introduce("laptop", "studio");
    until_bucket(&cluster, "studio", "tender", "laptop");
    cluster.ask("laptop", &words!["bucket", "check"]).done();
    until_bucket(&cluster, "laptop", "retired", true);
}

#[test]
fn a_bucket_that_cannot_be_looked_into_is_not_retired() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    server.proxy.set(|_| Some(Fault::Refuse(403, "AccessDenied", "Access Denied")));
    assert_ne!(cluster.ask("studio", &words!["retire", "photos"]).done()["volumes"][0]["state"], "retired");
    assert_eq!(cluster.status("studio")["buckets"][0]["retired"], false);
}

#[test]
fn a_bucket_is_added_again_straight_after_its_removal() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    cluster.ask("studio", &words!["remove", "photos"]).done();
    let added = cluster.ask("studio", &server.add_words("photos", &[])).done();
    assert_eq!(added["buckets"][0]["tended_here"], true);
}

#[test]
fn giving_up_a_bucket_tells_of_the_work_that_it_may_hold() {
    let Some(server) = Server::start() else { return };
    let mut cluster = with_laptop(&server);
    switch_off(&mut cluster, "laptop");
    let card = wedding_and_fire(&mut cluster);
    let lost = cluster.ask("laptop", &words!["lost", "photos"]);
    assert!(lost.err.contains("do not delete it"), "{lost:#?}");
    cluster.ask("laptop", &server.add_words("photos", &[])).done();
    assert_same(&card, &cluster.restore_all("laptop", "back", &[]).join("Wedding"));
}

#[test]
fn the_page_asks_only_for_the_keys_of_a_bucket_that_no_computer_manages() {
    let Some(server) = Server::start() else { return };
    let mut cluster = with_laptop(&server);
    let before = cluster.status("studio")["buckets"][0].clone();
    switch_off(&mut cluster, "laptop");
    let card = wedding_and_fire(&mut cluster);

    let owner = Http::of(&cluster, "laptop");
    eventually(|| {
        let page = owner.get("/places/bucket").text();
        if page.contains("Connect to photos again") { Ok(()) } else { Err(page) }
    });
    let address = before["address"].as_str().expect("an address");
    owner.post("/places/bucket-again", &[("bucket", address), ("key_id", KEY_ID), ("secret_key", SECRET)]);
    let status = cluster.until("laptop", "it has read the bucket", |status| {
        status["buckets"][0]["tender"] == "laptop" && shoot_of(status, "Wedding").is_some()
    });
    assert_eq!(status["buckets"][0]["capacity_bytes"], before["capacity_bytes"]);
    assert_same(&card, &cluster.restore_all("laptop", "back", &[]).join("Wedding"));
}
