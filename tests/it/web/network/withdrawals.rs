//! What was withdrawn on one studio ends on all, and no takeover brings it back.

use std::time::{Duration, SystemTime};

use super::super::access::{add_person, signed_in};
use super::super::client::{Client, send};
use super::{set, until, web};
use crate::support::camera::shoot;
use crate::support::http::Http;
use crate::support::moments::studio_and_friend;
use crate::support::{Cluster, column, warns};
use crate::words;

pub fn add_laptop(cluster: &mut Cluster) {
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until_online("laptop", 3);
}

/// Starts `node`, and tells `other` its new port.
pub fn restart(cluster: &mut Cluster, node: &str, other: &str) {
    cluster.start(node);
    cluster.introduce(node, other);
}

/// Waits until the laptop has the studio's set-up. No command shows that, so a later shoot stands in for it.
pub fn until_heard(cluster: &Cluster) {
    until_safe_for(cluster, "laptop", "Later");
}

fn until_safe_for(cluster: &Cluster, node: &str, name: &str) {
    // A change of the set-up is written down within a second or two.
    std::thread::sleep(Duration::from_secs(3));
    shoot(&cluster.place("later"), "IMG_9", "Z8", "2022:01:01 10:00:00");
    cluster.ingest("studio", &cluster.place("later"), name);
    cluster.until_safe(node, name);
    cluster.until(node, "all lists are here", |status| !warns(status, "on their way"));
}

fn two_studios() -> Cluster {
    let (mut cluster, _) = studio_and_friend();
    add_laptop(&mut cluster);
    shoot(&cluster.place("card"), "IMG_1", "Z8", "2021:11:21 14:30:05");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster
}

fn listed(cluster: &Cluster, node: &str, what: &str, key: &str) -> Vec<String> {
    column(&cluster.ask(node, &words![what]).done()[what], key)
}

#[test]
fn a_removal_names_the_lockout_which_reaches_a_studio_that_was_off() {
    let mut cluster = two_studios();
    cluster.join_studio("stolen", &["ssd"]);
    cluster.start("stolen");
    cluster.until_online("laptop", 4);
    let fingerprint = set(&cluster, "studio", "web.listen", "127.0.0.1:0")["fingerprint"].clone();
    let mut phone = signed_in(&cluster, "assistant");
    let link = send(&cluster, &["Smith"]);
    until_heard(&cluster);
    cluster.stop("stolen");
    let removed =
        cluster.ask("laptop", &words!["remove", "stolen", "--phrase-file", cluster.phrase()]).done();
    assert!(removed["can"].to_string().contains("safelight lockout"), "{removed}");
    cluster.until("studio", "it asks for the lockout", |status| warns(status, "safelight lockout"));
    assert!(Http::of(&cluster, "studio").get("/").text().contains("href=\"/settings/lockout\""));
    assert_eq!(phone.post("/settings/lockout", &[]).status, 403);

    cluster.stop("studio");
    let pages = Http::of(&cluster, "laptop");
    let job = pages.post("/settings/lockout", &[]).header("location").to_owned();
    until("the page names the studio", || {
        pages.get(&job).text().contains("sign-ins on studio").then_some(())
    });
    restart(&mut cluster, "studio", "laptop");
    phone.base = Http::of(&cluster, "studio").base;
    until("the phone is signed out", || (phone.get("/shoots").status != 200).then_some(()));
    until("the certificate is new", || (web(&cluster, "studio")["fingerprint"] != fingerprint).then_some(()));
    assert_eq!(Client::new(&cluster, &link).knock("").status, 404);
    Client::open(&cluster, &send(&cluster, &["Smith"]));
    assert!(!warns(&cluster.status("studio"), "lockout"));
}

#[test]
fn neither_an_earlier_set_up_nor_the_old_studio_brings_back_what_was_ended() {
    let mut cluster = two_studios();
    add_person(&cluster, "assistant");
    add_person(&cluster, "viewer");
    let [early, late, stays] =
        [(); 3].map(|()| send(&cluster, &["Smith"])["id"].as_str().expect("an id").to_owned());
    until("the laptop has all three", || {
        cluster.ask("laptop", &words!["takeover", "studio"]);
        (listed(&cluster, "laptop", "links", "id").len() == 3).then_some(())
    });
    let before = humantime::format_rfc3339_millis(SystemTime::now()).to_string();
    cluster.ask("studio", &words!["links", "end", early]).done();
    until("it ends on the laptop", || (listed(&cluster, "laptop", "links", "id").len() == 2).then_some(()));
    cluster.stop("studio");
    cluster.ask("laptop", &words!["links", "end", late]).done();
    cluster.ask("laptop", &words!["people", "remove", "assistant"]).done();
    let again = cluster.ask("laptop", &words!["takeover", "studio", "--as-of", before]).done();
    assert!(again["to_do"].to_string().contains("2 client links that had been ended"), "{again}");
    restart(&mut cluster, "studio", "laptop");
    for node in ["laptop", "studio"] {
        until("the assistant is out", || {
            (listed(&cluster, node, "people", "name") == ["viewer"]).then_some(())
        });
        assert_eq!(listed(&cluster, node, "links", "id"), [stays.as_str()]);
    }
}

#[test]
fn a_database_from_a_backup_learns_what_was_ended_since() {
    let (mut cluster, _) = studio_and_friend();
    shoot(&cluster.place("card"), "IMG_1", "Z8", "2021:11:21 14:30:05");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    add_person(&cluster, "assistant");
    let link = send(&cluster, &["Smith"])["id"].as_str().expect("an id").to_owned();
    until_safe_for(&cluster, "studio", "Before");
    cluster.stop("studio");
    let database = cluster.home("studio").join("node.redb");
    let backup = std::fs::read(&database).expect("there");
    restart(&mut cluster, "studio", "friend");
    cluster.ask("studio", &words!["links", "end", link]).done();
    cluster.ask("studio", &words!["people", "remove", "assistant"]).done();
    until_safe_for(&cluster, "studio", "After");
    cluster.stop("studio");
    std::fs::write(&database, backup).expect("put back");
    restart(&mut cluster, "studio", "friend");
    until("both have ended again", || {
        let left =
            [("links", "id"), ("people", "name")].map(|(what, key)| listed(&cluster, "studio", what, key));
        left.concat().is_empty().then_some(())
    });
}

#[test]
fn ending_a_link_or_removing_a_person_says_when_that_cannot_travel() {
    let cluster = two_studios();
    let link = send(&cluster, &["Smith"]);
    signed_in(&cluster, "assistant");
    let person = listed(&cluster, "studio", "people", "name").remove(0);
    cluster.ask("studio", &words!["retire", "studio"]).done();
    for command in
        [words!["links", "end", link["id"].as_str().expect("an id")], words!["people", "remove", person]]
    {
        let said = cluster.ask("studio", &command);
        assert!(said.code == Some(0) && said.err.contains("do not know yet which links"), "{said:#?}");
    }
}

#[test]
fn a_withdrawal_that_no_drive_can_store_is_told_and_counts() {
    let cluster = two_studios();
    let drive = cluster.volume("laptop", "ssd");
    send(&cluster, &["Smith"]);
    until_heard(&cluster);
    cluster.ask("laptop", &words!["volume", "retire", drive]).done();
    until("the lockout says why it does not travel", || {
        cluster.ask("laptop", &words!["lockout"]).out.contains("do not know yet which links").then_some(())
    });
    cluster.until("laptop", "it counts", |status| status["not_backed_up"]["files"] == 1);
    cluster.ask("laptop", &words!["volume", "add", drive]).done();
    cluster.until("laptop", "it is stored", |status| status["not_backed_up"]["files"] == 0);
    until("the link has ended", || listed(&cluster, "studio", "links", "id").is_empty().then_some(()));
}
