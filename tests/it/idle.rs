//! A node that has nothing to do rests, and what it says is fresh all the same.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use safelight_common::Timing;
use serde_json::Value;

use crate::support::http::Http;
use crate::support::photos::handful;
use crate::support::{Cluster, disk, eventually, fs};
use crate::words;

fn runs(status: &Value, worker: &str) -> u64 {
    let workers = status["workers"].as_array().expect("a list");
    workers.iter().find(|one| one["name"] == worker).and_then(|one| one["runs"].as_u64()).expect(worker)
}

fn modified(folders: [PathBuf; 2]) -> BTreeMap<PathBuf, SystemTime> {
    let files = folders.iter().flat_map(|folder| disk::files(folder));
    files.filter_map(|path| Some((path.clone(), path.metadata().ok()?.modified().ok()?))).collect()
}

/// A safe shoot, once several periods have passed in which no drive was checked, nothing was searched and the vault wrote nothing.
fn at_rest() -> Cluster {
    let mut cluster = Cluster::new();
    // Without a limit, a volume reports the free space of the whole disk, which other tests keep changing.
    cluster.found("studio", &["hdd,capacity=100MB"]);
    cluster.join("friend", &["nas,capacity=100MB"]);
    cluster.until_online("studio", 2);
    cluster.ask("studio", &words!["rule", "set", "2-1-1"]).done();
    handful(&cluster.place("card"), 42);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until_safe("studio", "Smith");
    let activity = || {
        let [studio, friend] = ["studio", "friend"].map(|node| Http::of(&cluster, node).command("status"));
        (
            [
                "drive-check",
                "index",
                "journal",
                "cache",
                "moves",
                "setup",
                "doubles",
                "strays",
                "backlog-report",
            ]
            .map(|name| runs(&studio, name)),
            ["drive-check", "home", "scrub", "uploads"].map(|name| runs(&friend, name)),
            modified([cluster.home("friend"), cluster.volume("friend", "nas")]),
        )
    };
    eventually(|| {
        let before = activity();
        std::thread::sleep(3 * Timing::QUICK.drive_check.active);
        let after = activity();
        if before == after { Ok(()) } else { Err(format!("{before:?} became {after:?}")) }
    });
    // Asking has had the drives checked.
    std::thread::sleep(Timing::QUICK.drive_freshness);
    cluster
}

#[test]
fn a_card_gets_no_green_light_from_a_drive_that_left_a_resting_node() {
    std::thread::scope(|scope| {
        for (node, media) in [("friend", "nas"), ("studio", "hdd")] {
            scope.spawn(move || {
                let cluster = at_rest();
                fs::rename(cluster.volume(node, media), cluster.place("drawer")).expect("unplugged");
                let again = cluster
                    .ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "Smith"])
                    .json();
                assert_eq!(again["safe_to_format"], false, "{node}: {again}");
            });
        }
    });
}

#[test]
fn a_card_gets_no_green_light_from_a_drive_whose_pieces_were_tidied_away() {
    is_green_only_after_repair(|shard| fs::remove_file(shard).expect("removed"));
}

#[test]
fn a_card_gets_no_green_light_from_a_drive_whose_pieces_were_emptied() {
    is_green_only_after_repair(|shard| fs::write(shard, "").expect("emptied"));
}

#[test]
fn pieces_that_were_tidied_away_come_back_unasked() {
    let (cluster, shards) = with_an_emptied_nas();
    // Any news wakes the vault, which would otherwise rest for up to a minute.
    cluster.ask("studio", &words!["rule", "set", "2-2-1"]).done();
    eventually(
        || if shards.iter().all(|shard| shard.exists()) { Ok(()) } else { Err("not repaired".into()) },
    );
}

#[test]
fn waiting_for_a_card_outlasts_the_repair_of_a_drive_that_was_emptied() {
    let (cluster, _) = with_an_emptied_nas();
    let again = words!["ingest", cluster.place("card"), "--shoot", "Smith", "--wait", "safe"];
    assert_eq!(cluster.ask("studio", &again).done()["safe_to_format"], true);
    cluster.restore_all("studio", "back", &["--without", "studio"]);
}

#[cfg(unix)]
#[test]
fn an_older_clone_of_a_drive_is_noticed_by_the_next_status() {
    let (cluster, shards) = with_an_emptied_nas();
    date_back(shards[0].parent().expect("a folder"));
    let status = cluster.status("friend");
    let is_repaired = || shards.iter().all(|shard| shard.exists());
    assert!(status["verdict"] != "safe" || is_repaired(), "{status:#}");
    eventually(|| if is_repaired() { Ok(()) } else { Err("not repaired".into()) });
    cluster.until_safe("studio", "Smith");
    cluster.restore_all("studio", "back", &["--without", "studio"]);
}

#[cfg(unix)]
#[test]
fn a_drive_that_is_unplugged_right_after_it_was_found_empty_is_not_trusted() {
    let mut cluster = at_rest();
    cluster.stop("studio");
    let nas = cluster.volume("friend", "nas");
    let shards = disk::shards(&nas);
    shards.iter().for_each(|shard| fs::remove_file(shard).expect("removed"));
    date_back(shards[0].parent().expect("a folder"));
    cluster.status("friend");
    fs::rename(nas, cluster.place("drawer")).expect("unplugged");
    let status = cluster.status("friend");
    assert_ne!(status["verdict"], "safe", "{status:#}");
}

/// Makes a folder look like that of an older clone, and waits until no status reuses an earlier check of its drive.
#[cfg(unix)]
fn date_back(folder: &Path) {
    let folder = std::fs::File::open(folder).expect("opened");
    folder.set_modified(SystemTime::now() - Duration::from_secs(3600)).expect("dated back");
    std::thread::sleep(2 * Timing::QUICK.drive_freshness);
}

/// Also returns the deleted files.
fn with_an_emptied_nas() -> (Cluster, Vec<PathBuf>) {
    let cluster = at_rest();
    let shards = disk::shards(&cluster.volume("friend", "nas"));
    assert!(!shards.is_empty());
    shards.iter().for_each(|shard| fs::remove_file(shard).expect("removed"));
    (cluster, shards)
}

#[test]
fn a_card_sets_no_piece_aside_that_has_all_its_bytes() {
    let cluster = at_rest();
    for (node, media) in [("friend", "nas"), ("studio", "hdd")] {
        for shard in disk::shards(&cluster.volume(node, media)) {
            fs::write(&shard, [fs::read(&shard).expect("readable"), vec![0]].concat()).expect("lengthened");
        }
    }
    let again = cluster.ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "Smith"]).json();
    assert_eq!(again["safe_to_format"], true, "{again}");
    cluster.ask("studio", &words!["restore", "Smith", "--to", cluster.place("back")]).done();
}

fn is_green_only_after_repair(damage: fn(&Path)) {
    let cluster = at_rest();
    let may_format = || {
        let again = cluster.ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "Smith"]);
        again.json()["safe_to_format"] == true
    };
    for (node, media) in [("friend", "nas"), ("studio", "hdd")] {
        let shards = disk::shards(&cluster.volume(node, media));
        let largest =
            shards.iter().max_by_key(|shard| shard.metadata().expect("there").len()).expect("a shard");
        let sound = fs::read(largest).expect("readable");
        let is_repaired = || fs::read(largest).is_ok_and(|now| now == sound);
        damage(largest);
        assert!(!may_format() || is_repaired(), "{node}");
        eventually(|| {
            if is_repaired() && may_format() { Ok(()) } else { Err(format!("{node} is not repaired")) }
        });
    }
}

#[test]
fn a_drive_that_filled_up_at_rest_is_named_once_a_shoot_is_at_risk() {
    let cluster = at_rest();
    let is_named = |status: &Value| status["warnings"].to_string().contains("is full");
    let limited = format!("{},capacity=1kB", cluster.volume("friend", "nas").display());
    cluster.ask("friend", &words!["volume", "add", limited]).done();
    cluster.until("studio", "the drive is full, which harms no shoot", |status| {
        status["volumes"].to_string().contains("\"full\"") && !is_named(status)
    });
    handful(&cluster.place("second"), 43);
    cluster.ingest("studio", &cluster.place("second"), "Jones");
    cluster.until("studio", "the full drive is named", is_named);
}

#[test]
fn asking_for_the_verdict_has_a_resting_vault_check_its_drive() {
    // The worker's own turn can fall between the unplugging and the question, but hardly twice.
    assert!((0..2).any(|_| is_missed_by_asking()), "only the worker found out, a minute later");
}

fn is_missed_by_asking() -> bool {
    let cluster = at_rest();
    fs::rename(cluster.volume("friend", "nas"), cluster.place("drawer")).expect("unplugged");
    cluster.until("studio", "the drive is missed", |status| {
        status["silent"].as_array().is_some_and(|all| !all.is_empty())
    });
    let said = cluster.said("friend");
    let line = said.lines().find(|line| line.contains("a volume went away")).expect("it is logged");
    !line.contains("drive-check")
}
