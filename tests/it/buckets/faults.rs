//! A provider that fails: no false "safe", nothing lost, and nothing paid for twice.

use serde_json::Value;

use super::proxy::{Fault, has};
use super::server::Server;
use super::{check, first_evening, until_bucket, wedding};
use crate::support::cluster::shoot_of;
use crate::support::web::WebServer;
use crate::support::{assert_same, eventually, photos, warns};
use crate::words;

/// Three parts.
const FILM_BYTES: usize = 34 << 20;

fn is_at_risk(status: &Value) -> bool {
    status["verdict"] == "at-risk"
}

#[test]
fn passing_faults_are_ridden_out() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &["--lock"]);
    let left = server.proxy.once(vec![
        ("PUT records", Fault::Refuse(429, "TooManyRequests", "")),
        ("PUT partNumber=1", Fault::Refuse(503, "SlowDown", "")),
        ("PUT partNumber=2", Fault::Cut),
        ("POST uploadId", Fault::Refuse(200, "InternalError", "")),
        ("POST uploadId", Fault::Silence),
        ("GET /trees/", Fault::Flip),
    ]);
    let card = photos::one(&cluster.place("card"), "film.mov", 1, FILM_BYTES);
    cluster.ingest("studio", &cluster.place("card"), "Film");
    cluster.until_safe("studio", "Film");
    assert_eq!((left(), server.proxy.done("PUT .shard partNumber")), (0, 3));
    let left = server.proxy.once(vec![("GET .shard", Fault::Cut), ("GET .shard", Fault::Flip)]);
    assert_same(&card, &cluster.restore_all("studio", "back", &["--without", "studio"]).join("Film"));
    assert_eq!((left(), server.list("shards/").len()), (0, 1));
}

#[test]
fn after_a_kill_finished_parts_are_not_sent_again_and_abandoned_uploads_are_ended() {
    let Some(server) = Server::start() else { return };
    let mut cluster = first_evening(&server, &[]);
    server.proxy.set(|line| has(line, "PUT partNumber=3").then_some(Fault::Cut));
    let card = photos::one(&cluster.place("card"), "film.mov", 1, FILM_BYTES);
    cluster.ingest("studio", &cluster.place("card"), "Film");
    eventually(|| {
        (server.proxy.done("PUT .shard") == 2).then_some(()).ok_or("two parts are to arrive".into())
    });
    assert_ne!(cluster.status("studio")["verdict"], "safe");
    cluster.kill("studio");
    for key in [format!("shards/{}.shard", "0".repeat(64)), "not-ours".into()] {
        server.runtime.block_on(server.client.begin_upload(&key, 0)).unwrap();
    }
    server.proxy.heal();
    cluster.start("studio");
    cluster.until_safe("studio", "Film");
    assert_eq!(server.proxy.done("PUT .shard"), 3);
    assert_same(&card, &cluster.restore_all("studio", "back", &["--without", "studio"]).join("Film"));
    eventually(|| match &server.runtime.block_on(server.client.uploads()).unwrap()[..] {
        [(key, _)] if key == "not-ours" => Ok(()),
        uploads => Err(format!("{uploads:?}")),
    });
}

#[test]
fn a_spending_cap_is_told_and_is_no_loss() {
    let Some(server) = Server::start() else { return };
    let (cluster, hook) = (first_evening(&server, &[]), WebServer::start());
    wedding(&cluster);
    cluster.ask("studio", &words!["config", "notify.repeat", "100s"]).done();
    std::fs::write(cluster.place("key"), "a key for the webhook, long enough").unwrap();
    cluster
        .ask(
            "studio",
            &words!["notify", "add", "webhook", hook.url("/hook"), "--secret-file", cluster.place("key")],
        )
        .done();
    until_bucket(&cluster, "studio", "enough_alone", true);
    let cap = || Fault::Refuse(403, "AccessDenied", "Cannot upload files, storage cap exceeded.");
    server.proxy.set(move |line| has(line, "PUT").then(cap));
    photos::handful(&cluster.place("next"), 2);
    cluster.ingest("studio", &cluster.place("next"), "Next");
    cluster.until("studio", "the cap is told", |status| {
        warns(status, "raise the cap") && status["verdict"] != "safe"
    });
    hook.until("an alert", |alert| alert.body.contains("spending cap"));

    server.proxy.set(move |_| Some(cap()));
    assert_eq!(check(&cluster).exit(3)["buckets"][0]["enough_alone"], false);
    let status = cluster.status("studio");
    let old = shoot_of(&status, "Wedding").unwrap();
    assert!(
        old["verdict"] == "safe" && old["safe_without_silent"] == false && is_at_risk(&status),
        "{status:#}"
    );
    server.proxy.heal();
    assert_eq!(check(&cluster).done()["bad"], 0);
    cluster.until_safe("studio", "Next");
}

#[test]
fn an_emptied_or_archived_bucket_does_not_count() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    wedding(&cluster);
    server.proxy.set(|line| match line.contains("versions") {
        true => Some(Fault::Replace("STANDARD", "DEEP_ARCHIVE")),
        false => has(line, "GET").then_some(Fault::Refuse(403, "InvalidObjectState", "")),
    });
    check(&cluster).exit(3);
    cluster.until("studio", "it is told", |status| is_at_risk(status) && warns(status, "archive storage"));
    server.proxy.heal();
    check(&cluster).done();
    cluster.until_safe("studio", "Wedding");
    assert_eq!(server.proxy.asked("PUT .shard"), 1);

    server.proxy.set(|line| has(line, "PUT .shard").then_some(Fault::Cut));
    server.erase("");
    cluster.ask("studio", &words!["config", "scrub.period", "90s"]).done();
    // The verdict alone may be catching up for another reason.
    cluster.until("studio", "it notices by itself", |status| {
        status["verdict"] != "safe" && server.proxy.asked("PUT .shard") > 1
    });
    cluster.ask("studio", &words!["config", "scrub.period", "30d"]).done();
    server.proxy.heal();
    cluster.until_safe("studio", "Wedding");

    let drill = || cluster.ask("studio", &words!["drill", "--without", "studio"]);
    drill().done();
    server.proxy.set(|line| has(line, "GET /records/").then_some(Fault::Flip));
    assert!(drill().exit(3)["failed"].to_string().contains("could not recover the library"));
}

#[test]
fn bytes_that_stay_wrong_are_replaced_but_not_for_ever() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    wedding(&cluster);
    let rotten = format!("GET .shard {}", server.list("shards/")[0].version);
    server.proxy.set(move |line| has(line, &rotten).then_some(Fault::Flip));
    // The day's own sample may have found and mended it first.
    check(&cluster);
    eventually(|| {
        (server.proxy.done("PUT .shard") == 2).then_some(()).ok_or("it is not uploaded again".into())
    });
    cluster.until_safe("studio", "Wedding");

    server.proxy.set(|line| has(line, "GET .shard").then_some(Fault::Flip));
    check(&cluster).exit(3);
    cluster.until("studio", "it is told", |status| {
        status["verdict"] != "safe" && warns(status, "different data")
    });
    assert_eq!(check(&cluster).exit(3)["bad"], 1, "damage is told until it is mended");
    server.proxy.heal();
    check(&cluster);
    cluster.until_safe("studio", "Wedding");
    assert_eq!(server.proxy.done("PUT .shard"), 2);
}
