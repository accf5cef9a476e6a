//! Drives travel: from a computer that is gone, as copies, in pools, into a bank box, and never back.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::support::disk::copy_all;
use crate::support::photos::handful;
use crate::support::{Cluster, assert_same, disk, fs};
use crate::words;

/// What `status` tells of the volume in a folder or with an id.
fn volume_of<'a>(status: &'a Value, path_or_id: &str) -> Option<&'a Value> {
    let volumes = status["volumes"].as_array()?;
    volumes.iter().find(|volume| volume["path"] == *path_or_id || volume["id"] == *path_or_id)
}

fn text(path: &Path) -> &str {
    path.to_str().expect("UTF-8")
}

fn is_ok(status: &Value, path_or_id: &str) -> bool {
    volume_of(status, path_or_id).is_some_and(|volume| volume["state"] == "ok")
}

fn copy_of(drive: &Path, to: PathBuf) -> PathBuf {
    copy_all(drive, &to);
    to
}

/// Whether a node has files below `folder` open. Only root on Linux gets to see that; for anybody else it is as `expected`.
fn has_open_files(node: u32, folder: &Path, expected: bool) -> bool {
    let files = match fs::read_dir(format!("/proc/{node}/fd")) {
        // Wine shows Linux's /proc, in which that number is another process.
        _ if !cfg!(target_os = "linux") => return expected,
        Err(error) if error.kind() == ErrorKind::PermissionDenied => return expected,
        files => files.expect("it runs").flatten(),
    };
    let mut files = files.filter_map(|file| fs::read_link(file.path()).ok());
    files.any(|file| file.starts_with(folder))
}

#[test]
fn a_drive_of_a_computer_that_is_gone_counts_at_once_on_the_new_one() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    let card = cluster.place("card");
    let went = handful(&card, 300);
    cluster.ask("studio", &words!["ingest", card, "--shoot", "Old", "--wait", "safe"]).done();
    let mut args = cluster.recover_words("laptop", &cluster.address("studio"));
    args.extend(cluster.volume_words("laptop", &["ssd"]));
    cluster.ask("laptop", &args).done();
    cluster.stop("studio");

    cluster.start("laptop");
    let drive = cluster.volume("studio", "usb");
    cluster.ask("laptop", &words!["volume", "add", drive]).done();
    assert_same(&went, &cluster.restore_all("laptop", "back", &[]).join("Old"));
    let verified = cluster.ask("laptop", &words!["verify", "--volume", drive, "--timeout", "1s"]).done();
    assert!(verified["shards"].as_u64() > Some(0), "its shards are known: {verified}");
    cluster.stop("laptop");
    cluster.start("laptop");
    assert_same(&went, &cluster.restore_all("laptop", "back again", &[]).join("Old"));
    assert_eq!(disk::files(&drive.join("safelight/bad")), Vec::<PathBuf>::new(), "none was called bad");
}

#[test]
fn a_laptop_that_starts_without_a_drive_does_not_take_it_back_from_the_desk() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.join_studio("laptop", &["usb"]);
    cluster.start("laptop");
    cluster.until_online("studio", 2);
    handful(&cluster.place("card"), 301);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until_safe("studio", "Smith");
    cluster.stop("laptop");
    cluster.until_away("studio", "laptop");

    let at_desk = cluster.place("at the desk");
    fs::rename(cluster.volume("laptop", "usb"), &at_desk).expect("carried");
    cluster.ask("studio", &words!["volume", "add", at_desk]).done();
    cluster.ask("studio", &words!["volume", "eject", at_desk]).done();
    fs::rename(&at_desk, cluster.place("drawer")).expect("unplugged");
    cluster.stop("studio");
    cluster.start("laptop");
    cluster.start("studio");
    cluster.introduce("studio", "laptop");
    // The laptop has the last word, since it misses the drive after the desk did.
    for node in ["laptop", "studio"] {
        cluster.until(node, "the drive is missed at the studio", |status| {
            let volumes = status["volumes"].as_array().expect("a list");
            let usb = volumes.iter().find(|volume| volume["media"] == "usb").expect("listed");
            usb["site"] == "studio" && usb["state"] == "unavailable" && status["verdict"] == "at-risk"
        });
    }
}

#[test]
fn a_new_computer_is_set_up_on_the_old_drive() {
    let mut cluster = Cluster::three_sites();
    let card = cluster.place("card");
    let went = handful(&card, 305);
    cluster.ingest("studio", &card, "Kept");
    cluster.until_safe("studio", "Kept");
    let drive = cluster.volume("friend", "nas");
    let code = cluster.invite("studio");
    let typed = words!["join", code, "--name", "attic", "--site", "friend", "--volume", drive];
    cluster.ask("attic", &typed).refused(&["already uses"]);
    cluster.stop("friend");
    let shards = disk::shards(&drive);
    cluster.ask("attic", &typed).done();
    cluster.start("attic");
    cluster.until("studio", "the drive hangs on the new computer, with what it holds", |status| {
        let attic = status["nodes"].as_array().and_then(|nodes| nodes.iter().find(|n| n["name"] == "attic"));
        let volumes = status["volumes"].as_array().cloned().unwrap_or_default();
        let held = |v: &Value| v["used_bytes"].as_u64() > Some(0);
        attic.is_some_and(|attic| volumes.iter().any(|v| v["node"] == attic["id"] && held(v)))
    });
    assert_eq!(disk::shards(&drive), shards, "as they were");
    assert_same(&went, &cluster.restore_all("studio", "back", &["--without", "studio"]).join("Kept"));
}

#[test]
fn a_copy_of_a_drive_is_refused_and_the_drive_stays_where_it_is() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    let drive = cluster.volume("studio", "ssd");
    let copy = copy_of(&drive, cluster.place("copy"));
    let said = cluster.ask("studio", &words!["volume", "add", copy]).refused(&["copy", text(&drive)]);
    assert!(said.contains(text(&copy.join("safelight"))), "and how it becomes a new drive: {said}");
    let card = cluster.place("card");
    let went = handful(&card, 301);
    cluster.ingest("studio", &card, "Smith");
    cluster.stop("studio");
    cluster.start("studio");
    assert_same(&went, &cluster.restore_all("studio", "back", &[]).join("Smith"));
    // It becomes a new drive as was said.
    fs::rename(copy.join("safelight"), copy.join("old")).expect("renamed");
    cluster.ask("studio", &words!["volume", "add", copy]).done();
    assert!(is_ok(&cluster.status("studio"), text(&copy)));
    // What was copied takes the place of a drive that is gone.
    cluster.ask("studio", &words!["volume", "eject", drive]).done();
    let new = copy_of(&drive, cluster.place("new disk"));
    cluster.ask("studio", &words!["volume", "add", new]).refused(&["copy", text(&drive)]);
    fs::remove_dir_all(&drive).expect("it broke");
    cluster.ask("studio", &words!["volume", "add", new]).done();
    assert_same(&went, &cluster.restore_all("studio", "back from the copy", &[]).join("Smith"));
}

#[test]
fn of_a_drive_and_its_copy_on_two_nodes_the_first_stays_in_use() {
    let cluster = Cluster::three_sites();
    let drive = cluster.volume("friend", "nas");
    cluster.until_online("cloud", 3);
    let copy = copy_of(&drive, cluster.place("copy"));
    let add =
        |node: &str, drive: &Path| cluster.ask(node, &words!["volume", "add", drive, "--timeout", "1s"]);
    add("cloud", &copy).refused(&["copy", "friend"]);
    add("studio", &copy).refused(&["copy", "friend"]);
    // The other way round: the copy is there while the drive itself is away.
    let away = cluster.place("away");
    fs::rename(&drive, &away).expect("unplugged");
    cluster.ask("cloud", &words!["volume", "add", copy]).done();
    cluster.until("friend", "it knows that the cloud has it", |status| {
        let mut all = status["volumes"].as_array().into_iter().flatten();
        all.any(|volume| {
            volume["media"] == "nas" && volume["node_name"] == "cloud" && volume["state"] == "ok"
        })
    });
    fs::rename(&away, &drive).expect("plugged in");
    add("friend", &drive).refused(&["copy", "cloud"]);
    assert!(is_ok(&cluster.status("cloud"), text(&copy)));
}

#[test]
fn shards_that_were_missing_count_again_when_they_are_back() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    let mut went = Vec::new();
    for seed in 0..4 {
        let card = cluster.place(&format!("card {seed}"));
        went.push(handful(&card, 310 + seed));
        cluster.ingest("studio", &card, &format!("shoot {seed}"));
    }
    cluster.stop("studio");
    // One disk of a pool is late.
    let (shards, late) = (disk::shards(&cluster.volume("studio", "hdd")), cluster.place("late"));
    fs::create_dir(&late).expect("a folder");
    let at = |shard: &PathBuf| late.join(shard.file_name().expect("a name"));
    shards.iter().take(2).for_each(|shard| fs::rename(shard, at(shard)).expect("moved"));
    cluster.start("studio");
    assert_eq!(cluster.status("studio")["verdict"], "lost", "what is missing does not count");
    shards.iter().take(2).for_each(|shard| fs::rename(at(shard), shard).expect("moved"));
    cluster.until("studio", "all shards count again", |status| status["verdict"] == "safe");
    let back = cluster.restore_all("studio", "back", &[]);
    for (seed, went) in went.iter().enumerate() {
        assert_same(went, &back.join(format!("shoot {seed}")));
    }
    assert_eq!(cluster.ask("studio", &words!["verify"]).done()["shards"].as_u64(), Some(4));
}

#[test]
fn a_home_from_a_snapshot_finds_what_its_drives_got_since() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    cluster.stop("studio");
    let (home, snapshot) = (cluster.home("studio"), cluster.place("snapshot"));
    copy_of(&home, snapshot.clone());
    cluster.start("studio");
    let card = cluster.place("card");
    let went = handful(&card, 320);
    cluster.ingest("studio", &card, "Since");
    cluster.until_safe("studio", "Since");
    cluster.stop("studio");
    let shards = disk::shards(&cluster.volume("studio", "hdd"));
    fs::remove_dir_all(&home).expect("broken");
    fs::rename(&snapshot, &home).expect("restored");
    cluster.start("studio");
    cluster.until("studio", "the shoot is there again", |status| {
        status["verdict"] == "safe" && status["shoots"][0]["name"] == "Since"
    });
    assert_same(&went, &cluster.restore_all("studio", "back", &["--without", "friend"]).join("Since"));
    // The restored studio also writes its set-up again, which adds a shard.
    let now = disk::shards(&cluster.volume("studio", "hdd"));
    assert!(shards.iter().all(|shard| now.contains(shard)), "{shards:?} are not all in {now:?}");
}

#[test]
fn an_ejected_drive_is_let_go_of_until_it_comes_back() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    cluster.ask("studio", &words!["rule", "set", "3-1-0"]).done();
    let [stick, other] = ["stick/Safelight", "other"].map(|name| cluster.place(name));
    fs::create_dir_all(&stick).expect("a folder on the stick");
    for drive in [&stick, &other] {
        let typed = format!("{},media=usb,site=Bank", drive.display());
        cluster.ask("studio", &words!["volume", "add", typed]).done();
    }
    let card = cluster.place("card");
    let went = handful(&card, 330);
    cluster.ask("studio", &words!["ingest", card, "--shoot", "Box", "--wait", "safe"]).done();
    let process = cluster.process("studio").id();
    assert!(has_open_files(process, &stick, true), "it is in use");
    cluster.ask("studio", &words!["volume", "eject", cluster.place("")]).refused(&["drive"]);
    for (typed, drive) in [(&cluster.place("stick"), &stick), (&other, &other)] {
        let ejected = cluster.ask("studio", &words!["volume", "eject", typed]).done();
        assert_eq!((&ejected["unplug"], &ejected["verdict"]), (&true.into(), &"safe".into()), "{ejected}");
        assert!(!has_open_files(process, drive, false), "nothing holds it");
    }
    // One of them is unplugged and plugged in again. By then the node has looked at the other, too.
    let away = cluster.place("away");
    fs::rename(&other, &away).expect("unplugged");
    cluster.until("studio", "it is missed", |status| {
        volume_of(status, text(&other)).is_some_and(|volume| volume["site"] == "Bank")
    });
    let asked = || cluster.ask("studio", &words!["verify", "--timeout", "1s"]).exit(3);
    while !asked()["unverified"].to_string().contains("does not exist") {}
    fs::rename(&away, &other).expect("plugged in");
    let status = cluster.until("studio", "it is taken up", |status| is_ok(status, text(&other)));
    let left = volume_of(&status, text(&stick)).expect("it is not forgotten");
    assert_eq!((&left["state"], &left["site"]), (&"unavailable".into(), &"Bank".into()), "{left}");
    assert!(!has_open_files(process, &stick, false), "nothing holds it");
    // The other is mounted elsewhere from now on.
    let elsewhere = cluster.place("elsewhere");
    fs::rename(&stick, &elsewhere).expect("moved");
    cluster.ask("studio", &words!["volume", "add", elsewhere]).done();
    cluster.stop("studio");
    cluster.start("studio");
    assert!(is_ok(&cluster.status("studio"), text(&elsewhere)), "its new place is remembered");
    assert_same(&went, &cluster.restore_all("studio", "back", &[]).join("Box"));
}

#[test]
fn a_drive_that_is_needed_now_is_not_let_go_of() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    let card = cluster.place("card");
    handful(&card, 331);
    cluster.ingest("studio", &card, "Needed");
    let drives = ["ssd", "hdd"].map(|media| cluster.volume("studio", media));
    let (with, without): (Vec<_>, Vec<_>) = drives.iter().partition(|drive| !disk::shards(drive).is_empty());
    assert_eq!((with.len(), without.len()), (1, 1), "it is on one drive");
    fs::rename(with[0], cluster.place("away")).expect("unplugged");
    cluster.until("studio", "it is missed", |status| !is_ok(status, text(with[0])));
    // It waits for the drive.
    let to = cluster.place("back");
    let mut job = cluster.begin("studio", &words!["restore", "Needed", "--to", to, "--timeout", "100s"]);
    let eject = || cluster.ask("studio", &words!["volume", "eject", without[0]]);
    let mut reply = eject();
    while reply.code == Some(0) {
        assert!(!job.has_ended(), "it waits for the drive");
        cluster.ask("studio", &words!["volume", "add", without[0]]).done();
        reply = eject();
    }
    reply.refused(&["a restore", "leave it plugged in"]);
    fs::rename(cluster.place("away"), with[0]).expect("plugged in");
    job.finish().done();
    eject().done();
}

#[test]
fn a_drive_that_will_not_come_back_is_made_up_for_and_forgotten() {
    let cluster = Cluster::three_sites();
    let stick = cluster.place("stick");
    cluster.ask("studio", &words!["volume", "add", format!("{},media=usb", stick.display())]).done();
    cluster.ask("studio", &words!["rule", "set", "4-2-1"]).done();
    let card = cluster.place("card");
    let went = handful(&card, 340);
    cluster.ingest("studio", &card, "Lost");
    cluster.until_safe("studio", "Lost");
    let id = |path: &Path| -> String {
        let status = cluster.status("studio");
        volume_of(&status, text(path)).expect("known")["id"].as_str().expect("an id").to_owned()
    };
    let lost = id(&stick);
    cluster.ask("studio", &words!["volume", "lost", stick]).refused(&["in use", "volume retire"]);
    let away = cluster.place("away");
    fs::rename(&stick, &away).expect("stolen");
    cluster.until("studio", "it is missed", |status| !is_ok(status, &lost));
    let told = cluster.ask("studio", &words!["volume", "lost", stick]).done();
    assert_eq!((&told["volume"]["state"], &told["unplug"]), (&"lost".into(), &false.into()), "{told}");
    for node in ["studio", "friend"] {
        cluster.until(node, "it is forgotten", |status| volume_of(status, &lost).is_none());
    }
    cluster.until_safe("studio", "Lost");
    cluster.ask("studio", &words!["verify"]).done();
    // It turns up after all.
    fs::rename(&away, &stick).expect("found");
    cluster.until("studio", "it is taken up, with what it holds", |status| {
        is_ok(status, &lost) && volume_of(status, &lost).is_some_and(|v| v["used_bytes"].as_u64() > Some(0))
    });
    assert_same(&went, &cluster.restore_all("studio", "back", &[]).join("Lost"));
}

#[test]
fn a_studio_gives_up_a_drive_whose_node_is_gone() {
    let mut cluster = Cluster::three_sites();
    let card = cluster.place("card");
    handful(&card, 341);
    cluster.ingest("studio", &card, "Gone");
    cluster.until_safe("studio", "Gone");
    let status = cluster.status("friend");
    let lost = volume_of(&status, text(&cluster.volume("friend", "nas"))).expect("its own")["id"]
        .as_str()
        .expect("an id")
        .to_owned();
    cluster.ask("studio", &words!["volume", "lost", lost]).refused(&["friend", "in use"]);
    cluster.ask("cloud", &words!["volume", "lost", lost]).refused(&["vault"]);
    cluster.stop("friend");
    cluster.until("studio", "the friend is silent", |status| {
        status["nodes"].as_array().is_some_and(|nodes| nodes.iter().any(|node| node["state"] == "away"))
    });
    cluster.ask("studio", &words!["volume", "lost", lost]).done();
    for node in ["studio", "cloud"] {
        cluster.until(node, "it is forgotten", |status| volume_of(status, &lost).is_none());
    }
    cluster.start("friend");
    cluster.until("studio", "it is taken up again", |status| is_ok(status, &lost));
    cluster.until_safe("studio", "Gone");
}

#[test]
fn no_new_drive_is_made_below_the_mount_point_of_an_unplugged_one() {
    let mut cluster = Cluster::easily_safe();
    let folder = cluster.place("T7/Safelight");
    fs::create_dir_all(&folder).expect("made");
    cluster.ask("studio", &words!["volume", "add", folder]).done();
    cluster.stop("studio");
    fs::rename(&folder, cluster.place("drawer")).expect("unplugged");
    cluster.start("studio");
    cluster.ask("studio", &words!["volume", "add", folder]).refused(&["not plugged in"]);
    assert!(!folder.exists());
}
