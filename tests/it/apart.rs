//! Only a delete removes photos: not a move or a refusal, even by a studio that is out of touch.

use crate::deletion::{NODES, configure, ingested, paths, trash, until_gone};
use crate::hours::another_hour;
use crate::support::cluster::shoot_of;
use crate::support::photos::{noise, one, write};
use crate::support::{Cluster, Tree, assert_same, column, eventually, fs, tree, warns};
use crate::words;

#[track_caller]
fn until_shoots(cluster: &Cluster, node: &str, shoots: &[(&str, u64)]) {
    cluster.until(node, &format!("{shoots:?} are all there is, and safe"), |status| {
        let has = |(name, files): &(&str, u64)| {
            shoot_of(status, name).is_some_and(|shoot| shoot["files"] == *files)
        };
        status["verdict"] == "safe"
            && column(&status["shoots"], "name").len() == shoots.len()
            && shoots.iter().all(has)
    });
}

/// A second studio that knows the files of these shoots, and is switched off.
fn laptop_leaves(cluster: &mut Cluster, shoots: &[&str]) {
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until_online("laptop", 4);
    NODES.iter().for_each(|node| cluster.until_online(node, 4));
    for shoot in shoots {
        cluster.until_safe("laptop", shoot);
        cluster.ask("laptop", &words!["files", *shoot]).done();
    }
    cluster.stop("laptop");
}

/// The others start again. All have new ports, so they are told where the laptop is.
fn all_meet(cluster: &mut Cluster) {
    let address = cluster.address("laptop");
    let address = format!("127.0.0.1:{}", address.split('/').nth(4).expect("a port"));
    for node in NODES.into_iter().rev() {
        cluster.start(node);
        cluster.ask(node, &words!["nodes", "address", "laptop", address]).done();
    }
}

/// The laptop runs alone. It has missed that the rejects of these shoots are erased, and the keepers packed into new rolls.
fn laptop_missed_the_packing(shoots: &[&str]) -> (Cluster, Vec<Tree>) {
    let (mut cluster, mut keepers, mut old) = (Cluster::three_sites(), Vec::new(), Vec::new());
    configure(&cluster, "brake", "0%");
    for (seed, shoot) in (700..).zip(shoots) {
        let (kept, shards) = ingested(&cluster, shoot, |card| {
            (0..2).for_each(|n| write(card, &format!("keep{n}.CR3"), &noise(seed, n, 20_000)));
            let kept = tree(card);
            write(card, "reject.CR3", &noise(seed, 9, 90_000));
            kept
        });
        keepers.push(kept);
        old.extend(shards);
    }
    laptop_leaves(&mut cluster, shoots);
    configure(&cluster, "quarantine", "1s");
    shoots
        .iter()
        .for_each(|shoot| drop(cluster.ask("studio", &words!["delete", *shoot, "reject.CR3"]).done()));
    until_gone(&cluster, &NODES, &old.into_iter().collect());
    NODES.iter().for_each(|node| cluster.stop(node));
    cluster.start("laptop");
    (cluster, keepers)
}

#[test]
fn what_a_laptop_moves_or_deletes_on_the_road_follows_the_packing() {
    let (mut cluster, keepers) = laptop_missed_the_packing(&["Smiht", "Weekend", "Lax", "Culled"]);
    let on_laptop = |words: &[_]| cluster.ask("laptop", words);
    assert_eq!(on_laptop(&words!["shoot", "rename", "Smiht", "Smith"]).done()["pending"], true);
    on_laptop(&words!["shoot", "merge", "Smiht", "--into", "Smith"]).done();
    on_laptop(&words!["shoot", "merge", "Smith", "--into", "Smiht"]).refused(&["still waiting"]);
    on_laptop(&words!["shoot", "split", "Weekend", "keep0.CR3", "--into", "Sunday"]).done();
    on_laptop(&words!["delete", "Culled", "keep0.CR3"]).done();
    // Under this rule the laptop's own drive is enough, so the old entries go at once.
    on_laptop(&words!["rule", "set", "1-1-0", "--shoot", "Lax"]).json();
    assert_eq!(on_laptop(&words!["shoot", "rename", "Lax", "Hasty"]).done()["pending"], false);
    cluster.kill("laptop");
    cluster.start("laptop");
    all_meet(&mut cluster);

    until_shoots(
        &cluster,
        "studio",
        &[("Smith", 2), ("Weekend", 1), ("Sunday", 1), ("Hasty", 2), ("Culled", 1)],
    );
    let back = cluster.restore_all("studio", "back", &["--without", "laptop"]);
    assert_same(&keepers[0], &back.join("Smith"));
    assert_same(&keepers[2], &back.join("Hasty"));
    let halves = ["Weekend", "Sunday"].into_iter().flat_map(|shoot| tree(&back.join(shoot)));
    assert_eq!(keepers[1], halves.collect());
    cluster.until("studio", "no erased list is waited for", |status| {
        !warns(status, "not reached this computer")
    });
    cluster.until("studio", "neither moved nor erased files are in the trash", |_| {
        trash(&cluster, "studio").iter().all(|line| line["shoot"] != "Smiht")
    });
}

#[test]
fn what_two_studios_delete_and_take_back_out_of_touch_all_counts() {
    let mut cluster = Cluster::three_sites();
    for (seed, shoot) in (740..).zip(["Culled", "Gone"]) {
        ingested(&cluster, shoot, |card| {
            (0..4).for_each(|n| write(card, &format!("{n}.CR3"), &noise(seed, n, 20_000)));
            tree(card)
        });
    }
    cluster.ask("studio", &words!["delete", "Culled", "0.CR3"]).done();
    laptop_leaves(&mut cluster, &["Culled", "Gone"]);
    cluster.ask("studio", &words!["undelete", "Culled"]).done();
    cluster.ask("studio", &words!["delete", "Culled", "1.CR3"]).done();
    cluster.ask("studio", &words!["delete", "Gone"]).done();
    NODES.iter().for_each(|node| cluster.stop(node));
    cluster.start("laptop");
    for shoot in ["Culled", "Gone"] {
        cluster.ask("laptop", &words!["delete", shoot, "2.CR3"]).done();
    }
    all_meet(&mut cluster);
    for node in ["laptop", "studio"] {
        until_shoots(&cluster, node, &[("Culled", 2)]);
    }
    cluster.until("studio", "it has merged both", |_| paths(&cluster, "Culled") == ["0.CR3", "3.CR3"]);
}

#[test]
fn two_studios_move_one_shoot_apart_and_each_result_is_whole() {
    let mut cluster = Cluster::three_sites();
    let (went, _) = ingested(&cluster, "Smiht", |card| one(card, "A.CR3", 710, 20_000));
    laptop_leaves(&mut cluster, &["Smiht"]);
    cluster.ask("studio", &words!["shoot", "split", "Smiht", "*", "--into", "Smith"]).done();
    NODES.iter().for_each(|node| cluster.stop(node));
    cluster.start("laptop");
    cluster.ask("laptop", &words!["shoot", "split", "Smiht", "*", "--into", "Smyth"]).done();
    all_meet(&mut cluster);
    until_shoots(&cluster, "studio", &[("Smith", 1), ("Smyth", 1)]);
    cluster.ask("studio", &words!["delete", "Smith"]).done();
    assert_same(&went, &cluster.restore_all("studio", "back", &["--without", "studio"]).join("Smyth"));
}

#[test]
fn a_rename_keeps_what_a_laptop_took_in_meanwhile() {
    let mut cluster = Cluster::three_sites();
    let (mut went, _) = ingested(&cluster, "Smiht", |card| one(card, "A.CR3", 714, 20_000));
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until_safe("laptop", "Smiht");
    // From here on each knows that the other reads the journal.
    for (node, from, into) in [("laptop", "Smiht", "Smit"), ("studio", "Smit", "Smith")] {
        cluster.until_online(node, 4);
        cluster.ask(node, &words!["shoot", "rename", from, into]).done();
        ["studio", "laptop"].iter().for_each(|node| until_shoots(&cluster, node, &[(into, 1)]));
    }
    cluster.stop("laptop");
    cluster.ask("studio", &words!["shoot", "rename", "Smith", "Smith wedding"]).done();
    NODES.iter().for_each(|node| cluster.stop(node));
    cluster.start("laptop");
    went.extend(one(&cluster.place("late"), "B.CR3", 715, 20_000));
    cluster.ingest("laptop", &cluster.place("late"), "Smith");
    all_meet(&mut cluster);
    until_shoots(&cluster, "studio", &[("Smith wedding", 2)]);
    assert_same(&went, &cluster.restore_all("studio", "back", &[]).join("Smith wedding"));
}

#[test]
fn deleting_the_new_shoot_of_a_pending_move_leaves_the_old_one() {
    let cluster = Cluster::three_sites();
    ingested(&cluster, "Smith", |card| one(card, "A.CR3", 711, 20_000));
    configure(&cluster, "limit.hours", &another_hour());
    assert_eq!(
        cluster.ask("studio", &words!["shoot", "split", "Smith", "*", "--into", "Double"]).done()["pending"],
        true
    );
    cluster.ask("studio", &words!["delete", "Double"]).done();
    configure(&cluster, "limit.hours", "none");
    cluster.ask("studio", &words!["shoot", "rename", "Smith", "Smiths"]).done();
    until_shoots(&cluster, "studio", &[("Smiths", 1)]);
}

#[test]
fn a_shoot_is_whole_again_when_all_its_files_can_be_read() {
    let mut cluster = Cluster::three_sites();
    let (went, _) = ingested(&cluster, "Smiht", |card| one(card, "A.CR3", 712, 20_000));
    cluster.join_studio("laptop", &["ssd", "hdd"]);
    cluster.start("laptop");
    cluster.until_online("laptop", 4);
    configure(&cluster, "limit.hours", &another_hour());
    // None of these leaves the studio: a list alone, a list with a sidecar, and a new photo.
    cluster.ask("studio", &words!["shoot", "split", "Smiht", "*", "--into", "Smith"]).done();
    let (card, late) = (cluster.place("card of Smiht"), cluster.place("late"));
    write(&card, "A.xmp", b"an edit");
    cluster.ingest("studio", &card, "Album");
    one(&late, "B.CR3", 713, 20_000);
    cluster.ingest("studio", &late, "Late");
    for shoot in ["Smith", "Album", "Late"] {
        cluster.until("laptop", "it knows the shoot", |status| shoot_of(status, shoot).is_some());
        cluster.ask("laptop", &words!["files", shoot]).done();
    }
    cluster.burn("studio");
    cluster.until_away("laptop", "studio");
    for node in ["friend", "cloud"] {
        cluster.ask(node, &words!["config", "limit.hours", "none"]).done();
    }
    cluster.ask("laptop", &words!["lost", "--site", "studio"]).json();
    cluster.ask("laptop", &words!["delete", "Album", "A.xmp"]).done();
    cluster.ingest("laptop", &late, "Again");
    until_shoots(&cluster, "laptop", &["Smiht", "Smith", "Album", "Late", "Again"].map(|shoot| (shoot, 1)));
    let back = cluster.restore_all("laptop", "back", &["--without", "laptop"]);
    ["Smith", "Album"].iter().for_each(|shoot| assert_same(&went, &back.join(shoot)));
    assert_same(&tree(&late), &back.join("Late"));
}

/// The friend takes a folder into a shoot, and the studio knows its files.
fn parcel(cluster: &Cluster, folder: &str, shoot: &str, seed: u64) -> Tree {
    let went = one(&cluster.place(folder), "A.CR3", seed, 20_000);
    cluster.ingest("friend", &cluster.place(folder), shoot);
    // The size is exact once the files are in the index.
    cluster.until("studio", "the parcel is indexed", |status| {
        shoot_of(status, shoot).is_some_and(|shoot| shoot["bytes"] == 20_000 && shoot["verdict"] == "safe")
    });
    went
}

#[test]
fn what_the_studio_took_in_by_any_way_cannot_be_refused() {
    let cluster = Cluster::three_sites();
    cluster.until_online("friend", 3);
    let parcels = [
        ("card", "Card"),
        ("other", "Other"),
        ("old/Archive", "Archive"),
        ("old/Refused", "Refused"),
        ("watched", "Watched"),
        ("copy", "Working"),
    ];
    for (seed, (folder, shoot)) in (720..).zip(parcels) {
        parcel(&cluster, folder, shoot, seed);
    }
    cluster.ask("studio", &words!["inbox", "refuse", "Refused"]).done();
    assert_eq!(cluster.ingest("studio", &cluster.place("card"), "Card")["files_known"], 1);
    cluster.ingest("studio", &cluster.place("other"), "Own name");
    cluster.ask("studio", &words!["ingest", cluster.place("old"), "--shoot-per-folder"]).done();
    cluster.ask("studio", &words!["watch", "add", cluster.place("watched"), "--shoot", "Watched"]).done();
    cluster.ask("studio", &words!["config", "working.folder", cluster.place("work")]).done();
    fs::rename(cluster.place("copy"), cluster.place("work/Job")).expect("moved");
    eventually(|| {
        let left = column(&cluster.ask("studio", &words!["inbox"]).done()["inbox"], "shoot");
        if left.is_empty() { Ok(()) } else { Err(format!("{left:?} can be refused")) }
    });
    for (_, shoot) in parcels {
        cluster.ask("studio", &words!["inbox", "refuse", shoot]).refused(&["has no photos of"]);
        assert_eq!(paths(&cluster, shoot), ["A.CR3"]);
    }
}

#[test]
fn a_refusal_on_the_road_gives_way_to_what_the_studio_took_in() {
    let mut cluster = Cluster::three_sites();
    cluster.until_online("friend", 3);
    let went = parcel(&cluster, "card", "Smith", 730);
    parcel(&cluster, "junk", "Junk", 731);
    laptop_leaves(&mut cluster, &["Smith", "Junk"]);
    assert_eq!(cluster.ingest("studio", &cluster.place("card"), "Smith")["files_known"], 1);
    NODES.iter().for_each(|node| cluster.stop(node));
    cluster.start("laptop");
    for shoot in ["Smith", "Junk"] {
        cluster.ask("laptop", &words!["inbox", "refuse", shoot]).done();
    }
    all_meet(&mut cluster);
    until_shoots(&cluster, "laptop", &[("Smith", 1)]);
    until_shoots(&cluster, "studio", &[("Smith", 1)]);
    assert_same(&went, &cluster.restore_all("laptop", "back", &[]).join("Smith"));
    cluster.ask("laptop", &words!["delete", "Smith"]).done();
    until_shoots(&cluster, "studio", &[]);
}
