//! A node whose home is on a full disk: it warns before, refuses what it cannot remember, and everything else goes on.
//!
//! This takes root, for a small file system of its own. Where it cannot be had, the tests say so and pass.

use std::fs::{File, OpenOptions};
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::Value;

use crate::skip::skip;
use crate::support::folders::not_backed_up;
use crate::support::photos::{handful, wedding};
use crate::support::{Cluster, assert_same, eventually, fs, warns};
use crate::words;

/// What a node keeps for a full disk, beside its database.
const RESERVE: &str = "node.redb.reserve";

/// A file system in memory, which other files than Safelight's fill.
pub struct SmallDisk(PathBuf);

impl SmallDisk {
    fn mount(at: PathBuf) -> Result<Self, String> {
        fs::create_dir(&at).map_err(|error| error.to_string())?;
        let mut mount = Command::new("mount");
        mount.args(["-t", "tmpfs", "-o", "size=256m", "safelight-it"]).arg(&at).stdin(Stdio::null());
        let done = mount.output().map_err(|error| format!("mount: {error}"))?;
        match done.status.success() {
            true => Ok(Self(at)),
            false => Err(String::from_utf8_lossy(&done.stderr).trim().to_owned()),
        }
    }

    fn free(&self) -> u64 {
        let found = rustix::fs::statvfs(&self.0).expect("it is mounted");
        found.f_bavail * found.f_frsize
    }

    /// Fills it with somebody else's files until only `leave` bytes are free.
    pub fn fill(&self, leave: u64) {
        let mut file = OpenOptions::new().create(true).append(true).open(self.others()).expect("a file");
        while self.free() > leave {
            let more = vec![1; (self.free() - leave).min(1 << 20) as usize];
            if file.write_all(&more).is_err() {
                return;
            }
        }
    }

    /// Removes those files again.
    pub fn clear(&self) {
        fs::remove_file(self.others()).expect("it was there");
    }

    fn others(&self) -> PathBuf {
        self.0.join("somebody-elses-files")
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // Whoever still works there is ended soon.
        drop(Command::new("umount").arg("-l").arg(&self.0).status());
    }
}

/// A small disk for the home of a node that is still to be made; or nothing, said loudly.
pub fn small_disk(cluster: &Cluster, node: &str) -> Option<SmallDisk> {
    let disk = SmallDisk::mount(cluster.home(node));
    disk.inspect_err(|why| skip(&["mount"], format!("no small disk can be made: {why}"))).ok()
}

#[track_caller]
fn until_disk_is(cluster: &Cluster, node: &str, state: &str) -> Value {
    let status =
        cluster.until(node, &format!("its disk is {state}"), |status| status["home"]["state"] == state);
    let told = status["warnings"].as_array().expect("a list").iter().filter_map(Value::as_str);
    let path = cluster.home(node).display().to_string();
    assert_eq!(
        told.filter(|warning| warning.contains(&path)).count(),
        usize::from(state != "ok"),
        "{status:#}"
    );
    status
}

/// Recovers all photos on a new computer, which knows no other node than `peer`.
#[track_caller]
fn recover_through(cluster: &Cluster, peer: &str, name: &str) -> PathBuf {
    let back = cluster.place(&format!("back-{name}"));
    let mut args = cluster.recover_words(name, &cluster.address(peer));
    args.extend(words!["--to", back]);
    args.extend(cluster.volume_words(name, &["ssd"]));
    cluster.ask(name, &args).done();
    back
}

#[test]
pub fn a_vault_whose_home_has_no_room_left_still_gives_everything_back() {
    let mut cluster = Cluster::new();
    let Some(disk) = small_disk(&cluster, "friend") else { return };
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.join("friend", &["nas"]);
    cluster.join("cloud", &["cloud"]);
    cluster.until_online("studio", 3);
    let card = cluster.place("card");
    let went = wedding(&card, 300);
    cluster.ingest("studio", &card, "Smith");
    cluster.until_safe("studio", "Smith");
    until_disk_is(&cluster, "friend", "ok");
    assert!(disk.0.join(RESERVE).exists(), "some room is kept");

    disk.fill(2_000_000);
    until_disk_is(&cluster, "friend", "low");
    disk.fill(0);
    let status = until_disk_is(&cluster, "friend", "full");
    assert_eq!(status["home"]["refused"], serde_json::json!(["ingest", "shards", "catalogs"]));
    crate::web::show_overview(&cluster, "friend", "home-full");
    let more = cluster.place("more");
    let came = wedding(&more, 301);
    let ingest = words!["ingest", more, "--shoot", "Jones"];
    cluster.ask("friend", &ingest).refused(&["full", "keep the card", "free"]);

    // The studio burns down, and the vault lets a new one in though it has no room for a single new page.
    cluster.burn("studio");
    assert_same(&went, &recover_through(&cluster, "friend", "second").join("Smith"));
    disk.fill(0);
    cluster.kill("friend");
    cluster.start("friend");
    until_disk_is(&cluster, "friend", "full");
    assert_same(&went, &recover_through(&cluster, "friend", "third").join("Smith"));

    disk.clear();
    until_disk_is(&cluster, "friend", "ok");
    cluster.start("third");
    cluster.until_online("friend", 3);
    cluster.ingest("friend", &more, "Jones");
    cluster.until("third", "it has heard of both shoots", |status| {
        status["shoots"].as_array().is_some_and(|shoots| shoots.len() == 2)
    });
    let back = cluster.restore_all("third", "back", &[]);
    assert_same(&went, &back.join("Smith"));
    assert_same(&came, &back.join("Jones"));
}

/// Has a node on a full disk remember more and more, until it has no room for another word.
fn until_held_up(cluster: &Cluster, disk: &SmallDisk) {
    // Of its reserve only that is left by which it can start. The disk is full before, or it would be taken again.
    disk.fill(0);
    let reserve = File::options().write(true).open(disk.0.join(RESERVE)).expect("some room is kept");
    reserve.set_len(reserve.metadata().expect("a length").len().min(2 << 20)).expect("cut");
    disk.fill(0);
    let mut replies = (0..1000).map(|_| cluster.ask("studio", &words!["invite"]));
    let refused =
        replies.find(|reply| reply.code != Some(0)).expect("there is an end to what it can remember");
    refused.refused(&["full", "free some space"]);
}

#[test]
fn a_node_that_can_write_nothing_down_answers_and_goes_on_when_there_is_room() {
    let mut cluster = Cluster::new();
    let Some(disk) = small_disk(&cluster, "studio") else { return };
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    let (card, more) = (cluster.place("card"), cluster.place("more"));
    let (went, came) = (wedding(&card, 310), wedding(&more, 311));
    cluster.ingest("studio", &card, "Smith");
    cluster.until("studio", "Smith is safe", |status| status["verdict"] == "safe");

    for _ in 0..2 {
        until_held_up(&cluster, &disk);
        let status = until_disk_is(&cluster, "studio", "held-up");
        assert_eq!(status["verdict"], "catching-up", "nothing is called safe: {status:#}");
        cluster.ask("studio", &words!["delete", "Smith"]).refused(&["full", "free some space"]);
        let back = cluster.place("back");
        cluster.ask("studio", &words!["restore", "Smith", "--to", back]).done();
        assert_same(&went, &back);
        fs::remove_dir_all(back).expect("ours");
        cluster.kill("studio");
        cluster.start("studio");
    }
    until_held_up(&cluster, &disk);

    cluster.ask("studio", &words!["ingest", more, "--shoot", "Jones"]).refused(&["full"]);
    disk.clear();
    assert_eq!(not_backed_up(&until_disk_is(&cluster, "studio", "ok")), ["more"]);
    cluster.ingest("studio", &more, "Jones");
    assert_eq!(cluster.status("studio")["not_backed_up"]["files"], 0);
    cluster.kill("studio");
    cluster.start("studio");
    let back = cluster.restore_all("studio", "all", &[]);
    assert_same(&went, &back.join("Smith"));
    assert_same(&came, &back.join("Jones"));
}

/// A safe card that needs the drive of the vault "friend".
fn card_at_a_friend(cluster: &mut Cluster) {
    cluster.found("studio", &["hdd"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    cluster.ask("studio", &words!["rule", "set", "2-1-1"]).done();
    handful(&cluster.place("card"), 320);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until_safe("studio", "Smith");
}

#[test]
fn a_vault_that_cannot_report_a_lost_drive_counts_for_no_card() {
    let mut cluster = Cluster::new();
    let Some(disk) = small_disk(&cluster, "friend") else { return };
    card_at_a_friend(&mut cluster);
    disk.fill(0);
    File::create(disk.0.join(RESERVE)).expect("emptied");
    let mut rules = ["2-2-1", "2-1-1"].into_iter().cycle();
    eventually(|| {
        disk.fill(0);
        for rule in rules.by_ref().take(10) {
            cluster.ask("studio", &words!["rule", "set", rule]).json();
        }
        let home = &cluster.status("friend")["home"];
        if home["state"] == "held-up" { Ok(()) } else { Err(home.to_string()) }
    });
    let (drive, drawer) = (cluster.volume("friend", "nas"), cluster.place("drawer"));
    fs::rename(&drive, &drawer).expect("unplugged");
    let again = words!["ingest", cluster.place("card"), "--shoot", "Smith", "--wait", "safe"];
    assert_eq!(cluster.ask("studio", &again).exit(3)["safe_to_format"], false);
    cluster.until("studio", "it is named", |status| warns(status, "friend cannot report on its drives"));

    fs::rename(&drawer, &drive).expect("plugged in");
    disk.clear();
    eventually(|| {
        let taken = cluster.ask("studio", &again).json();
        if taken["safe_to_format"] == true { Ok(()) } else { Err(taken.to_string()) }
    });
    cluster.until("studio", "the warning ends", |status| !warns(status, "cannot report"));
}

#[test]
fn a_card_waits_for_a_vault_that_is_slow_to_report() {
    let mut cluster = Cluster::new();
    card_at_a_friend(&mut cluster);
    cluster.process("friend").set_frozen(true);
    let again = words!["ingest", cluster.place("card"), "--shoot", "Smith", "--wait", "safe"];
    let mut waiting = cluster.begin("studio", &again);
    // Long enough for it to count as silent, and for a hopeless card to be given up.
    std::thread::sleep(Duration::from_secs(15));
    let has_ended = waiting.has_ended();
    cluster.process("friend").set_frozen(false);
    let taken = waiting.finish().done();
    assert!(!has_ended && taken["safe_to_format"] == true, "{taken}");
}
