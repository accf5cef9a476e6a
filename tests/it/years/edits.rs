//! Edits are gathered, and a version costs what changed.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use serde_json::Value;

use super::{brought, hashes, listed, save, stored, until};
use crate::support::folders::not_backed_up;
use crate::support::http::Http;
use crate::support::moments::{state, studio_and_friend};
use crate::support::photos::{noise, raw, write};
use crate::support::{Cluster, tree, warns};
use crate::words;

#[test]
fn a_version_costs_what_changed_and_comes_back_from_bare_drives() {
    let cluster = Cluster::easily_safe();
    let drive = cluster.volume("studio", "hdd");
    let (mut picture, mut versions) = (noise(1, 0, 3_000_000), Vec::new());
    // Each save changes another place, so the last would lie in all the rolls before it.
    for number in 0..11 {
        picture.splice(number * 250_000..number * 250_000, *b"keyword;");
        save(&cluster, "cover.tif", &picture);
        versions.push(picture.clone());
    }
    assert!(stored(&drive) < 5_000_000, "{} bytes for one picture of 3 MB", stored(&drive));
    let before = stored(&drive);
    let rows = (0..100_000).flat_map(|row| format!("photo {row} has {} stars\n", row % 5).into_bytes());
    let mut catalog = Vec::from_iter(b"SQLite format 3\0".iter().copied().chain(rows));
    for number in 1..=3 {
        catalog[number * 500_000] = b'!';
        save(&cluster, "catalog.db", &catalog);
        versions.push(catalog.clone());
    }
    assert!(stored(&drive) - before < catalog.len() as u64 / 2, "it is compressed");

    let all = hashes(&versions);
    assert_eq!(brought(&cluster, &words!["restore", "Job"]), all);
    assert_eq!(brought(&cluster, &words!["salvage", drive, "--phrase-file", cluster.phrase()]), all);
    let http = Http::of(&cluster, "studio").with("range", "bytes=999990-1200000");
    assert!(http.get("/dav/library/Job/catalog.db").body == catalog[999_990..=1_200_000]);
    assert!(http.get("/dav/library/Job/cover.tif").body == picture[999_990..=1_200_000]);
}

#[test]
fn a_version_is_lost_with_the_roll_that_it_shares() {
    let cluster = Cluster::easily_safe();
    let picture = noise(2, 0, 1_000_000);
    save(&cluster, "cover.tif", &picture);
    let first = crate::support::disk::shards(&cluster.volume("studio", "hdd"));
    save(&cluster, "cover.tif", &[b"keyword", &picture[..]].concat());
    cluster.ask("studio", &words!["delete", "Job", "cover (earlier 1).tif"]).done();
    first.iter().for_each(|shard| fs::remove_file(shard).expect("ours"));
    cluster.ask("studio", &words!["verify", "--timeout", "1s"]).exit(3);
    assert_eq!(cluster.status("studio")["verdict"], "lost");
    // The next save does not build on what is gone.
    let next = [b"two keywords", &picture[..]].concat();
    write(&cluster.place("job"), "cover.tif", &next);
    cluster.ingest("studio", &cluster.place("job"), "Job");
    assert_eq!(brought(&cluster, &words!["restore", "Job", "--include", "cover.tif"]), hashes([next]));
}

/// A photo of "Job" is being edited: its sidecar's last save is gathered, and another file is saved again and again.
struct Editing {
    sidecar: PathBuf,
    /// The versions from before that save.
    before: BTreeSet<String>,
    busy: PathBuf,
    saver: Option<(mpsc::Sender<()>, JoinHandle<()>)>,
}

impl Editing {
    fn begin(cluster: &Cluster, work: &Path) -> Self {
        raw(&cluster.place("card"), 3, 1, 50_000);
        cluster.ingest("studio", &cluster.place("card"), "Job");
        let sidecar =
            state(work).into_keys().find(|path| path.extension().is_some_and(|ending| ending == "xmp"));
        let sidecar = work.join(sidecar.expect("a working copy"));
        let (before, busy) = (listed(cluster), sidecar.with_extension("txt"));
        let ((stop, stopped), notes) = (mpsc::channel(), busy.clone());
        let save = move || fs::write(&notes, format!("{:?}", Instant::now())).expect("saved");
        save();
        let saver = thread::spawn(move || {
            while stopped.recv_timeout(Duration::from_millis(100)) == Err(RecvTimeoutError::Timeout) {
                save();
            }
        });
        fs::write(&sidecar, "brighter").expect("saved");
        Self { sidecar, before, busy, saver: Some((stop, saver)) }
    }

    fn until_gathered(&self, cluster: &Cluster) {
        let is_told = |status: &Value| status.to_string().contains("only on this computer");
        assert_eq!(
            not_backed_up(&cluster.until("studio", "the edit is gathered", is_told)),
            ["IMG_0001.xmp"]
        );
        assert_eq!(listed(cluster), self.before);
    }

    fn end(&mut self) {
        let (stop, saver) = self.saver.take().expect("it goes on");
        drop(stop);
        saver.join().expect("every save worked");
        fs::remove_file(&self.busy).expect("ours");
    }
}

#[test]
fn gathered_edits_leave_for_who_waits_and_in_the_stated_time_though_editing_goes_on() {
    let (cluster, work) = studio_and_friend();
    let mut editing = Editing::begin(&cluster, &work);
    editing.until_gathered(&cluster);
    write(&cluster.place("other"), "IMG_2.CR3", b"another card");
    cluster
        .ask("studio", &words!["ingest", cluster.place("other"), "--shoot", "Other", "--wait", "safe"])
        .done();
    assert_eq!(listed(&cluster), &editing.before | &hashes(["brighter"]));

    cluster.ask("studio", &words!["config", "edits.gather", "6s"]).done();
    fs::write(&editing.sidecar, "darker").expect("saved");
    until("the edit is in", || listed(&cluster).is_superset(&hashes(["darker"])));
    editing.end();
}

#[cfg(target_os = "linux")]
#[test]
fn gathered_edits_leave_when_their_drive_is_unplugged() {
    let (cluster, _) = studio_and_friend();
    let point = cluster.place("media/T7");
    let Some(drive) = crate::trees::Plugged::at(&point, &cluster.place("image"), "ext4") else { return };
    let work = point.join("Work");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    let mut editing = Editing::begin(&cluster, &work);
    editing.until_gathered(&cluster);
    editing.end();
    drop(drive);
    cluster
        .until("studio", "the edit has left", |status| !status.to_string().contains("only on this computer"));
    assert_eq!(listed(&cluster), &editing.before | &hashes(["brighter"]));
}

#[test]
fn a_gathered_edit_that_cannot_be_read_is_told_of() {
    let (mut cluster, work) = studio_and_friend();
    let mut editing = Editing::begin(&cluster, &work);
    editing.until_gathered(&cluster);
    cluster.kill("studio");
    editing.end();
    let gathered = cluster.home("studio").join("gathered");
    tree(&gathered).keys().for_each(|file| fs::write(gathered.join(file), "").expect("damaged"));
    cluster.start("studio");
    cluster.until("studio", "it is told of", |status| warns(status, "A pending edit"));
    until("the file is in as it is", || listed(&cluster) == &editing.before | &hashes(["brighter"]));
}

#[test]
fn gathered_edits_are_told_of_and_survive_a_power_cut_and_the_next_save() {
    let (mut cluster, work) = studio_and_friend();
    let mut editing = Editing::begin(&cluster, &work);
    editing.until_gathered(&cluster);
    cluster.kill("studio");
    editing.end();
    fs::write(&editing.sidecar, "darker again").expect("saved");
    cluster.start("studio");
    let all = &editing.before | &hashes(["brighter", "darker again"]);
    until("both edits are in", || listed(&cluster) == all);
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    let latest = brought(&cluster, &words!["restore", "Job", "--latest", "--without", "studio"]);
    assert!(latest.is_superset(&hashes(["darker again"])) && latest.len() == 2);
    assert!(tree(&cluster.home("studio").join("gathered")).is_empty());
}

#[test]
fn freed_working_copies_come_back_to_the_same_paths() {
    let (mut cluster, work) = studio_and_friend();
    (1..=3).for_each(|number| raw(&cluster.place("card"), 4, number, 50_000));
    cluster.stop("friend");
    cluster.ingest("studio", &cluster.place("card"), "Job");
    cluster.ask("studio", &words!["working", "free", "Job"]).refused(&["Job", "safe"]);
    cluster.start("friend");
    cluster.until_safe("studio", "Job");

    let before = state(&work);
    let shown = cluster.ask("studio", &words!["working", "free", "Job", "--dry-run"]).done();
    assert_eq!((&shown["freed"]["files"], &state(&work)), (&6.into(), &before));
    let edited = before.keys().find(|path| path.ends_with("IMG_0002.xmp")).expect("a sidecar");
    write(&work, &edited.to_string_lossy(), b"edited a moment ago");
    let before = state(&work);
    let freed = cluster.ask("studio", &words!["working", "free", "Job"]).json();
    assert_eq!(freed["freed"]["files"], 5, "{freed}");
    assert!(work.join(edited).exists() && freed["missing"] == 0, "{freed}");

    cluster.stop("studio");
    cluster.start("studio");
    cluster.until("studio", "nothing is missed", |status| status["verdict"] == "safe");
    cluster.ask("studio", &words!["working", "restore", "Job"]).done();
    assert_eq!(state(&work), before);
}
