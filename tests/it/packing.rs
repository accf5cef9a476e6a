//! A roll of which much is deleted is packed anew: its room is really freed, and nothing else happens to anybody's files.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::deletion::{NODES, VOLUMES, configure, ingested, paths, restored, shards, trash, until_gone};
use crate::support::cluster::{DEADLINE, shoot_of};
use crate::support::photos::{handful, noise, wedding, write};
use crate::support::{Cluster, Seeded, Tree, assert_same, disk, tree};
use crate::words;

/// Bytes of shard files on the volumes of each node.
fn room(cluster: &Cluster) -> Vec<u64> {
    let taken = |node: &str| {
        let volumes = VOLUMES.iter().filter(|(of, _)| *of == node);
        let files = volumes.flat_map(|(node, media)| disk::shards(&cluster.volume(node, media)));
        files.filter_map(|file| Some(file.metadata().ok()?.len())).sum()
    };
    NODES.map(taken).to_vec()
}

#[track_caller]
fn until(what: &str, seen: impl Fn() -> bool) {
    let deadline = Instant::now() + DEADLINE;
    while !seen() {
        assert!(Instant::now() < deadline, "not within {DEADLINE:?}: {what}");
        thread::sleep(Duration::from_millis(200));
    }
}

/// The files whose path does not end so.
fn without(tree: &Tree, ending: &str) -> Tree {
    let kept = tree.iter().filter(|(path, _)| !path.to_string_lossy().ends_with(ending));
    kept.map(|(path, file)| (path.clone(), *file)).collect()
}

fn names(tree: &Tree) -> Vec<String> {
    tree.keys().map(|path| path.to_string_lossy().into_owned()).collect()
}

/// What `trash` says is deleted, by path.
fn deleted(cluster: &Cluster) -> Vec<String> {
    let lines = trash(cluster, "studio");
    let paths: BTreeSet<String> =
        lines.iter().filter_map(|line| line["path"].as_str().map(str::to_owned)).collect();
    assert_eq!(paths.len(), lines.len(), "one line for each file: {lines:#?}");
    paths.into_iter().collect()
}

#[test]
fn the_room_of_deleted_files_is_freed_and_all_others_stay() {
    let cluster = Cluster::three_sites();
    configure(&cluster, "brake", "0%");
    let (jones, others) = ingested(&cluster, "Jones", |card| handful(card, 301));
    let (smith, old) = ingested(&cluster, "Smith", |card| wedding(card, 300));
    let before = room(&cluster);
    let kept = without(&smith, ".CR3");
    cluster.ask("studio", &words!["delete", "Smith", "*.CR3"]).done();
    let raws: Vec<String> = names(&smith).into_iter().filter(|path| path.ends_with(".CR3")).collect();
    assert_eq!(deleted(&cluster), raws);
    let waits = |line: &Value| {
        line["stays"].as_str().is_some_and(|why| why.contains("is erased after")) && line["stored_bytes"] == 0
    };
    until("the trash says what becomes of them", || trash(&cluster, "studio").iter().all(waits));

    // The studio's own time is up; that of the others is not.
    cluster.ask("studio", &words!["config", "quarantine", "2s"]).done();
    until("the new roll has its turn", || {
        trash(&cluster, "studio").iter().all(|line| line["stays"].is_null())
    });
    cluster.ask("studio", &words!["config", "quarantine", "30d"]).done();
    assert_eq!(deleted(&cluster), raws, "what lives on is in no trash");
    assert!(trash(&cluster, "studio").iter().any(|line| line["stored_bytes"].as_u64() > Some(0)));
    assert_eq!(paths(&cluster, "Smith"), names(&kept));
    let status = cluster.until_safe("studio", "Smith");
    assert_eq!(status["files"].as_u64(), Some(kept.len() as u64), "{status}");
    assert_eq!(status["bytes"].as_u64(), Some(kept.values().map(|(bytes, _)| bytes).sum()), "{status}");
    restored(&cluster, "Smith", "packed", &kept);

    // One comes back, in time, and goes again.
    let one = "DCIM/100CANON/IMG_0003.CR3";
    cluster.ask("studio", &words!["undelete", "Smith", one]).done();
    let mut with_one = kept.clone();
    with_one.insert(one.into(), smith[Path::new(one)]);
    assert_eq!(paths(&cluster, "Smith"), names(&with_one));
    restored(&cluster, "Smith", "with one", &with_one);
    cluster.ask("studio", &words!["delete", "Smith", one]).done();
    assert_eq!(deleted(&cluster), raws);

    is_freed(&cluster, (&jones, &others), (&kept, &old), &before);
    cluster.ask("studio", &words!["undelete", "Smith", one]).refused(&["nothing of Smith", "trash"]);
    is_known(&cluster, &kept, &others);
    cluster.ingest("studio", &cluster.place("card of Smith"), "Smith");
    cluster.until_safe("studio", "Smith");
    restored(&cluster, "Smith", "all again", &smith);
    assert_eq!(paths(&cluster, "Smith"), names(&smith));
}

/// The room of the old roll is freed on every node, and everything comes back whichever site is lost.
#[track_caller]
fn is_freed(
    cluster: &Cluster,
    (jones, others): (&Tree, &BTreeSet<OsString>),
    (kept, old): (&Tree, &BTreeSet<OsString>),
    before: &[u64],
) {
    configure(cluster, "quarantine", "2s");
    until_gone(cluster, &NODES, old);
    until("the trash is empty", || trash(cluster, "studio").is_empty());
    let after = room(cluster);
    assert!(after.iter().zip(before).all(|(after, before)| after < before), "{before:?} {after:?}");
    assert_eq!(shards(cluster, &NODES).intersection(others).count(), others.len());
    assert_eq!(paths(cluster, "Smith"), names(kept));
    for site in NODES {
        let all = cluster.restore_all("studio", &format!("without {site}"), &["--without", site]);
        assert_same(jones, &all.join("Jones"));
        assert_same(kept, &all.join("Smith"));
    }
    let drill = cluster.ask("studio", &words!["drill", "--without", "cloud", "--all"]).done();
    assert_eq!(drill["files_tested"].as_u64(), Some((kept.len() + jones.len()) as u64), "{drill}");
}

/// The same card once more, without what was deleted: nothing of it is stored again.
#[track_caller]
fn is_known(cluster: &Cluster, kept: &Tree, others: &BTreeSet<OsString>) {
    let card = cluster.place("what is left");
    for path in kept.keys() {
        let bytes = std::fs::read(cluster.place("card of Smith").join(path)).expect("on the card");
        write(&card, &path.to_string_lossy(), &bytes);
    }
    let again = cluster.ingest("studio", &card, "Smith");
    assert_eq!(
        (again["files_new"].as_u64(), again["rolls"].as_array().map(Vec::len)),
        (Some(0), Some(0)),
        "{again}"
    );
    assert_eq!(shards(cluster, &NODES).len(), {
        let stored = cluster.status("studio");
        assert!(shoot_of(&stored, "Smith").is_some_and(|shoot| shoot["verdict"] == "safe"), "{stored}");
        2 * others.len()
    });
}

/// Raws that take a moment to be packed.
fn large(card: &Path, seed: u64) -> Tree {
    for number in 1..=8 {
        write(card, &format!("DCIM/IMG_{number:04}.CR3"), &noise(seed, number, 4 << 20));
    }
    write(card, "DCIM/IMG_0001.JPG", &noise(seed, 100, 50_000));
    tree(card)
}

#[test]
fn a_power_cut_while_a_roll_is_packed_only_delays_it() {
    let mut cluster = Cluster::three_sites();
    configure(&cluster, "brake", "0%");
    configure(&cluster, "quarantine", "1s");
    let mut stored: Vec<(String, Tree)> = Vec::new();
    for seed in 0..4 {
        let (shoot, mut chance) = (format!("Brown {seed}"), Seeded::new(310 + seed));
        let (went, old) = ingested(&cluster, &shoot, |card| large(card, 310 + seed));
        let gone: Vec<String> = (1..=4).map(|number| format!("DCIM/IMG_{number:04}.CR3")).collect();
        let mut words = words!["delete", shoot].to_vec();
        words.extend(gone.iter().map(Into::into));
        cluster.ask("studio", &words).done();
        let kept: Tree =
            went.into_iter().filter(|(path, _)| !gone.iter().any(|gone| Path::new(gone) == path)).collect();
        for _ in 0..3 {
            // Somewhere between the deletion and the old roll's end.
            thread::sleep(Duration::from_millis(800 + chance.below(1_500)));
            cluster.kill("studio");
            cluster.start("studio");
        }
        cluster.until_online("studio", 3);
        until_gone(&cluster, &NODES, &old);
        assert_eq!(paths(&cluster, &shoot), names(&kept));
        cluster.until_safe("studio", &shoot);
        stored.push((shoot, kept));
        let all = cluster.restore_all("studio", &format!("back {seed}"), &[]);
        for (shoot, kept) in &stored {
            assert_same(kept, &all.join(shoot));
        }
    }
    let told = cluster.said("studio");
    assert!(told.contains("a roll was packed anew"), "it is in the log");
    let status: Value = cluster.status("studio");
    assert!(status["work"].as_array().is_some_and(Vec::is_empty), "{status}");
}

#[test]
fn a_roll_is_packed_although_a_drive_is_bad_throughout() {
    let cluster = Cluster::three_sites();
    configure(&cluster, "brake", "0%");
    let (went, old) = ingested(&cluster, "Baker", |card| large(card, 320));
    let drive = cluster.volume("studio", "ssd");
    until("what was staged is freed", || disk::shards(&drive).len() == 1);
    let spoilt = disk::shards(&drive);
    assert!(!spoilt.is_empty());
    spoilt.iter().for_each(|shard| disk::flip(shard));
    configure(&cluster, "quarantine", "1s");
    let gone: Vec<String> = (1..=4).map(|number| format!("DCIM/IMG_{number:04}.CR3")).collect();
    let mut words = words!["delete", "Baker"].to_vec();
    words.extend(gone.iter().map(Into::into));
    cluster.ask("studio", &words).done();
    let kept: Tree =
        went.into_iter().filter(|(path, _)| !gone.iter().any(|gone| Path::new(gone) == path)).collect();
    until_gone(&cluster, &NODES, &old);
    cluster.until_safe("studio", "Baker");
    restored(&cluster, "Baker", "packed", &kept);
    // What was found bad and moved aside went with its roll.
    let aside =
        || disk::files(&drive).into_iter().filter(|file| file.iter().any(|part| part == "bad")).count();
    until("nothing is left of the old roll", || aside() == 0);
}
