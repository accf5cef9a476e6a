//! Edits are gathered, and a version costs what changed.

use std::fs;

use super::{brought, hashes, listed, save, stored, until};
use crate::support::folders::not_backed_up;
use crate::support::http::Http;
use crate::support::moments::{state, studio_and_friend};
use crate::support::photos::{noise, raw, write};
use crate::support::{Cluster, eventually, tree};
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
    assert_eq!(brought(&cluster, &words!["restore", "Job", "--latest"]), hashes([next]));
}

#[test]
fn gathered_edits_are_told_of_and_survive_a_power_cut_and_the_next_save() {
    let (mut cluster, work) = studio_and_friend();
    raw(&cluster.place("card"), 3, 1, 50_000);
    cluster.ingest("studio", &cluster.place("card"), "Job");
    let sidecar =
        state(&work).into_keys().find(|path| path.extension().is_some_and(|ending| ending == "xmp"));
    let sidecar = work.join(sidecar.expect("a working copy"));
    let (before, notes) = (listed(&cluster), sidecar.with_extension("txt"));

    // While another file is being saved again and again, editing has not paused.
    fs::write(&sidecar, "brighter").expect("saved");
    let status = eventually(|| {
        fs::write(&notes, format!("{:?}", std::time::Instant::now())).expect("saved");
        let status = cluster.status("studio");
        if status.to_string().contains("only on this computer") {
            Ok(status)
        } else {
            Err(status.to_string())
        }
    });
    assert_eq!(not_backed_up(&status), ["IMG_0001.xmp"]);
    assert_eq!(listed(&cluster), before);

    cluster.kill("studio");
    fs::remove_file(notes).and_then(|()| fs::write(&sidecar, "darker again")).expect("saved");
    cluster.start("studio");
    let all = &before | &hashes(["brighter", "darker again"]);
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
