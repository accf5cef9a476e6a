//! A studio in wrong hands, or in the hands of somebody who wants the red words to go away: what the others keep outlasts it,
//! and the recovery phrase undoes it.

use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use crate::support::cluster::DEADLINE;
use crate::support::photos::wedding;
use crate::support::{Cluster, assert_same, disk, warns};
use crate::words;

/// Long enough for a node to look at what it has several times after its quarantine of a second.
const PAST_THE_QUARANTINE: Duration = Duration::from_secs(15);

fn bytes_on(drive: &Path) -> usize {
    disk::shards(drive).len()
}

fn three_sites_with_a_wedding(quarantine: &str) -> (Cluster, impl Fn(&Path)) {
    let cluster = Cluster::three_sites();
    for vault in ["friend", "cloud"] {
        cluster.ask(vault, &words!["config", "quarantine", quarantine]).done();
    }
    let card = cluster.place("card");
    let went = wedding(&card, 31);
    cluster.ingest("studio", &card, "Wedding");
    cluster.until_safe("studio", "Wedding");
    (cluster, move |back: &Path| assert_same(&went, back))
}

/// Everything a studio can say against the vaults while they are off: less is asked for, they are lost, and all is to be on one new
/// drive.
fn silence(cluster: &mut Cluster) {
    cluster.stop("friend");
    cluster.stop("cloud");
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    let new = format!("{},media=hdd", cluster.volume("studio", "new").display());
    cluster.ask("studio", &words!["volume", "add", new]).done();
    for gone in ["friend", "cloud"] {
        cluster.until_away("studio", gone);
        cluster.ask("studio", &words!["lost", gone]).done();
    }
    for old in ["ssd", "hdd"] {
        cluster.ask("studio", &words!["volume", "retire", cluster.volume("studio", old)]).done();
    }
    cluster.until("studio", "all is on the new drive", |status| {
        let retired = status["volumes"].as_array().into_iter().flatten().filter(|v| v["state"] == "retired");
        retired.count() == 2
    });
}

#[test]
fn nothing_that_a_studio_says_empties_the_vaults() {
    let (mut cluster, compare) = three_sites_with_a_wedding("1s");
    let drives = [cluster.volume("friend", "nas"), cluster.volume("cloud", "cloud")];
    let held = drives.each_ref().map(|drive| bytes_on(drive));
    assert!(held.iter().all(|shards| *shards > 0), "both vaults hold a part: {held:?}");

    silence(&mut cluster);
    cluster.start("friend");
    cluster.start("cloud");
    for vault in ["friend", "cloud"] {
        cluster.until(vault, "its owner is told what stays, and asked", |status| {
            warns(status, "config brake release")
        });
    }
    thread::sleep(PAST_THE_QUARANTINE);
    assert_eq!(drives.each_ref().map(|drive| bytes_on(drive)), held, "the vaults gave something up");

    // What stayed is enough without the studio.
    let peer = cluster.address("friend");
    cluster.burn("studio");
    let mut args = cluster.recover_words("new", &peer);
    args.extend(cluster.volume_words("new", &["hdd"]));
    let back = cluster.place("back");
    args.extend(words!["--to", back]);
    cluster.ask("new", &args).done();
    compare(&back.join("Wedding"));
}

#[test]
fn what_a_vaults_owner_agrees_to_goes() {
    let (mut cluster, _) = three_sites_with_a_wedding("1s");
    let drive = cluster.volume("friend", "nas");
    silence(&mut cluster);
    cluster.start("friend");
    cluster.until("friend", "its owner is asked", |status| warns(status, "config brake release"));
    assert!(bytes_on(&drive) > 0);
    cluster.ask("friend", &words!["config", "brake", "release"]).done();
    let deadline = Instant::now() + DEADLINE;
    while bytes_on(&drive) > 0 {
        assert!(Instant::now() < deadline, "what nobody wants there stays though its owner agreed");
        thread::sleep(Duration::from_millis(200));
    }
}

#[test]
fn the_phrase_and_one_vault_undo_what_a_thief_did_at_the_studio() {
    // The friend goes last, so that it can tell the new studio of both.
    undo_a_theft(&["cloud", "friend"], &[]);
}

#[test]
fn a_deletion_is_undone_though_the_thief_shuts_out_a_vault_after_the_recovery() {
    undo_a_theft(&["friend"], &["cloud"]);
}

/// A thief deletes the wedding, and shuts out vaults `before` and `after` its owner recovers the library from the friend.
fn undo_a_theft(before: &[&str], after: &[&str]) {
    let shut_out = |cluster: &Cluster, vaults: &[&str]| {
        for vault in vaults {
            cluster.ask("studio", &words!["remove", vault]).done();
            cluster.until(vault, "it was shut out", |status| warns(status, "This computer was removed"));
        }
    };
    let (mut cluster, compare) = three_sites_with_a_wedding("1s");
    let thief = cluster.ask("studio", &words!["nodes"]).done();
    let thief = thief["nodes"].as_array().into_iter().flatten().find(|node| node["name"] == "studio");
    let thief = thief.and_then(|node| node["id"].as_str()).expect("its id").to_owned();

    let peer = cluster.address("friend");
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    cluster.ask("studio", &words!["delete", "Wedding"]).done();
    for vault in ["friend", "cloud"] {
        cluster
            .until(vault, "it heard of it", |status| status["shoots"].as_array().is_some_and(Vec::is_empty));
    }
    shut_out(&cluster, before);
    thread::sleep(PAST_THE_QUARANTINE);

    // The thief is still there, and says no. The phrase and one vault are enough.
    let mut args = cluster.recover_words("new", &peer);
    args.extend(cluster.volume_words("new", &["ssd", "hdd"]));
    cluster.ask("new", &args).done();
    cluster.start("new");
    cluster.until_online("new", 4);
    shut_out(&cluster, after);
    cluster.until("new", "it heard who was shut out", |status| {
        status["nodes"].as_array().into_iter().flatten().filter(|node| node["state"] == "online").count()
            == 4 - after.len()
    });
    let removed = cluster.ask("new", &words!["remove", thief, "--phrase-file", cluster.phrase()]).done();
    assert!(removed["undeleted"].as_u64() > Some(0), "what it deleted is taken back: {removed:#}");
    assert_eq!(removed["rules_undone"][0]["rule"], "1-1-0", "{removed:#}");
    cluster.burn("studio");
    cluster.until_safe("new", "Wedding");
    let back = cluster.restore_all("new", "back", &[]);
    compare(&back.join("Wedding"));
}

#[test]
fn everything_comes_back_at_the_first_try_after_a_thief_has_removed_both_vaults() {
    let (mut cluster, compare) = three_sites_with_a_wedding("30d");
    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(words!["--peer", cluster.address("cloud"), "--to", cluster.place("back")]);
    recover.extend(cluster.volume_words("new", &["ssd"]));
    // Only the friend itself learns of the second removal.
    for vault in ["cloud", "friend"] {
        cluster.ask("studio", &words!["remove", vault]).done();
        cluster.until(vault, "it was shut out", |status| warns(status, "This computer was removed"));
    }
    cluster.stop("studio");
    cluster.ask("new", &recover).done();
    compare(&cluster.place("back/Wedding"));
}
