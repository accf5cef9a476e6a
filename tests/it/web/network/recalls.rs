//! What was withdrawn leaves the gateway, and until it has, the owner reads that.

use std::ffi::OsString;

use serde_json::Value;

use super::super::client::send;
use super::deposits::Scene;
use super::until;
use super::withdrawals::{add_laptop, restart, until_heard};
use crate::support::http::Http;
use crate::support::photos::write;
use crate::support::{column, warns};
use crate::words;

const STILL_OPEN: &str = "still open at the gateway";

fn leave(scene: &Scene, file: &str) -> String {
    let link: Value = send(&scene.cluster, &["Smith", file, "--leave"]);
    scene.until_left();
    link["id"].as_str().expect("an id").to_owned()
}

fn is_there(scene: &Scene, id: &str) -> bool {
    scene.cluster.home("friend").join("deposits").join(id).exists()
}

/// Gives a command while the gateway is off, on a studio that has started without it.
fn withdraw_out_of_touch(scene: &mut Scene, id: &str, command: &[OsString]) {
    let cluster = &mut scene.cluster;
    cluster.stop("friend");
    cluster.stop("studio");
    cluster.start("studio");
    assert!(!warns(&cluster.status("studio"), STILL_OPEN));
    let said = cluster.ask("studio", command);
    assert!(said.out.contains(STILL_OPEN) || said.err.contains(STILL_OPEN), "{said:?}");
    cluster.kill("studio");
    cluster.start("studio");
    assert!(warns(&cluster.status("studio"), STILL_OPEN), "{command:?}");
    assert!(Http::of(cluster, "studio").get("/links").text().contains(STILL_OPEN));
    restart(cluster, "friend", "studio");
    cluster.until("studio", "the gateway has confirmed", |status| !warns(status, STILL_OPEN));
    assert!(!is_there(scene, id), "{command:?}");
}

#[test]
fn every_withdrawal_out_of_touch_is_told_until_the_gateway_confirms_it() {
    let mut scene = Scene::new();
    let ended = leave(&scene, "*.JPG");
    let emptied = leave(&scene, "*.NEF");
    let last = leave(&scene, "*.JPG");
    withdraw_out_of_touch(&mut scene, &ended, &words!["links", "end", &ended]);
    withdraw_out_of_touch(&mut scene, &emptied, &words!["delete", "Smith", "*.NEF"]);
    assert!(is_there(&scene, &last));
    withdraw_out_of_touch(&mut scene, &last, &words!["lockout"]);
    let moved = leave(&scene, "*.JPG");
    withdraw_out_of_touch(&mut scene, &moved, &words!["config", "web.gateway", "none"]);
}

#[test]
fn another_studio_withdraws_deliveries_while_theirs_is_off() {
    let mut scene = Scene::new();
    add_laptop(&mut scene.cluster);
    let emptied = leave(&scene, "*.NEF");
    let other = leave(&scene, "*.JPG");
    until_heard(&scene.cluster);
    scene.cluster.stop("studio");
    scene.cluster.until_away("laptop", "studio");
    scene.cluster.ask("laptop", &words!["delete", "Smith", "*.NEF"]).done();
    until("the deleted photo is withdrawn", || (!is_there(&scene, &emptied)).then_some(()));
    assert!(is_there(&scene, &other));
    scene.cluster.ask("laptop", &words!["lockout"]).done();
    until("the rest is withdrawn", || (!is_there(&scene, &other)).then_some(()));
}

#[test]
fn another_studio_finishes_the_withdrawals_of_one_that_died() {
    let mut scene = Scene::new();
    add_laptop(&mut scene.cluster);
    let emptied = leave(&scene, "*.NEF");
    let ended = leave(&scene, "*.JPG");
    scene.cluster.stop("friend");
    scene.cluster.ask("studio", &words!["delete", "Smith", "*.NEF"]).done();
    scene.cluster.ask("studio", &words!["links", "end", &ended]).refused(&[STILL_OPEN]);
    scene.cluster.until("laptop", "it has heard", |status| warns(status, STILL_OPEN));
    scene.cluster.burn("studio");
    restart(&mut scene.cluster, "friend", "laptop");
    until("the link has ended", || (!is_there(&scene, &ended)).then_some(()));
    scene.cluster.until_away("laptop", "studio");
    scene.cluster.ask("laptop", &words!["lost", "studio"]).done();
    until("the deleted photo is withdrawn", || (!is_there(&scene, &emptied)).then_some(()));
}

#[test]
fn a_studio_is_not_retired_before_the_gateway_has_confirmed_its_withdrawals() {
    let mut scene = Scene::new();
    add_laptop(&mut scene.cluster);
    let emptied = leave(&scene, "*.NEF");
    let cluster = &mut scene.cluster;
    let is_retired = |status: &Value| column(&status["nodes"], "state").contains(&"retired".into());
    // A working copy of a deleted photo would keep the studio, too.
    std::fs::remove_file(cluster.place("work").join("2026/2026-06-13 Smith/IMG_1.NEF")).unwrap();
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    let retiring = cluster.ask("studio", &words!["retire", "studio"]);
    assert!(
        retiring.err.contains("1 client link needs") && retiring.err.contains("takeover"),
        "{retiring:#?}"
    );
    cluster.until("studio", "it can go", is_retired);
    cluster.stop("friend");
    cluster.ask("studio", &words!["delete", "Smith", "*.NEF"]).done();
    let status =
        cluster.until("laptop", "it is needed", |status| warns(status, "studio cannot be retired yet"));
    assert!(!is_retired(&status), "{status:#}");
    restart(cluster, "friend", "studio");
    cluster.until("studio", "it can go again", is_retired);
    assert!(cluster.ask("studio", &words!["retire", "friend"]).err.contains("Choose another gateway"));
    assert!(!is_there(&scene, &emptied));
}

#[test]
fn deleting_a_newer_version_names_the_one_that_the_client_still_gets() {
    let scene = Scene::new();
    let id = leave(&scene, "*.xmp");
    let cluster = &scene.cluster;
    write(&cluster.place("card"), "DCIM/IMG_1.xmp", b"edited after sending");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    let sent = "DCIM/IMG_1 (earlier 1).xmp";
    for command in [words!["delete", "Smith", "DCIM/IMG_1.xmp"], words!["links", "update", &id]] {
        let said = cluster.ask("studio", &command);
        assert!(said.err.contains(&format!("also delete '{sent}'")), "{said:#?}");
    }
    cluster.ask("studio", &words!["delete", "Smith", sent]).done();
    until("it is withdrawn", || (!is_there(&scene, &id)).then_some(()));
}
