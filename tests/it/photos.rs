//! Real photographs: a card of every maker's RAW, JPEG, HEIC and video, and a folder of broken files.
//!
//! They lie outside the repository. Where they are not, this says so, and the main job is played with made files.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::skip::skip;
use crate::support::photos::{bytes, wedding, write};
use crate::support::{Cluster, Tree, assert_same, camera, column, eventually, tree};
use crate::words;

/// The collection, if it is here.
pub fn collection() -> Option<PathBuf> {
    let told = std::env::var_os("SAFELIGHT_PHOTOS").filter(|path| !path.is_empty()).map(PathBuf::from);
    let beside = || Path::new(env!("CARGO_MANIFEST_DIR")).join("../../shared/photos");
    let folder = told.unwrap_or_else(beside);
    if folder.join("card").is_dir() {
        return Some(folder);
    }
    skip(&["photos"], "no real photos; SAFELIGHT_PHOTOS names a folder");
    None
}

/// Destroys the studio and recovers on a new computer; gives the folder with all shoots, and the answer.
fn after_a_fire(cluster: &mut Cluster) -> (PathBuf, Value) {
    let peer = cluster.address("cloud");
    cluster.burn("studio");
    let back = cluster.place("back");
    let name = "studio-2";
    let mut args = cluster.recover_words(name, &peer);
    args.extend(words!["--to", back]);
    args.extend(cluster.volume_words(name, &["ssd"]));
    let recovered = cluster.ask(name, &args).done();
    (back, recovered)
}

/// The real card, or one that also has loose, empty and equal files.
pub fn card(cluster: &Cluster) -> PathBuf {
    collection().map(|folder| folder.join("card")).unwrap_or_else(|| {
        let card = cluster.place("card");
        wedding(&card, 220);
        camera::shoot(&card, "102NIKON/DSC_0001", "Z8", "2021:11:21 14:30:05");
        write(&card, "notes.txt", b"a loose file");
        card
    })
}

/// A copy of [`card`] for folders, where an empty photo counts as not backed up.
pub fn card_without_empty_photos(cluster: &Cluster) -> PathBuf {
    let card = card(cluster);
    let copy = cluster.place("sound card");
    for (path, (bytes, _)) in tree(&card) {
        if bytes > 0 || path.extension().is_none_or(|ending| ending != "JPG") {
            write(&copy, path.to_str().expect("UTF-8"), &fs::read(card.join(&path)).expect("readable"));
        }
    }
    copy
}

/// Waits until `status` has nothing to complain of.
fn until_all_is_safe(cluster: &Cluster) {
    eventually(|| {
        let status = cluster.ask("studio", &words!["status"]);
        if status.code == Some(0) { Ok(()) } else { Err(status.out) }
    });
}

// Each way in has a library of its own, so that none passes by what another one stored.

#[test]
fn a_card_that_is_safe_to_format_survives_the_studio() {
    let mut cluster = Cluster::three_sites();
    let card = card(&cluster);
    let ingest = words!["ingest", card, "--shoot", "Smith", "--wait", "safe"];
    let mut taken = cluster.ask("studio", &ingest).done();
    let damaged = column(&taken["files_damaged"], "path");
    if !damaged.is_empty() {
        // Most RAW files of the collection are only heads, and one JPEG is empty. No other file may hold the card up.
        let heads =
            ["CR2", "CR3", "IMG_0009.DNG", "DSC_0004.NEF", "nef", "ARW", "RAF", "RW2", "PEF", "IMG_0010.JPG"];
        assert!(damaged.iter().all(|path| heads.iter().any(|end| path.ends_with(end))), "{damaged:?}");
        cluster.ask("studio", &words!["watch", "leave-out", card]).done();
        taken = cluster.ask("studio", &ingest).done();
    }
    assert_eq!(taken["safe_to_format"], true, "{taken}");
    assert_same(&tree(&card), &after_a_fire(&mut cluster).0.join("Smith"));
}

#[test]
fn a_card_taken_in_as_an_archive_survives_the_studio() {
    let mut cluster = Cluster::three_sites();
    let card = card(&cluster);
    cluster.ask("studio", &words!["ingest", card, "--shoot-per-folder", "--wait", "safe"]).done();
    // Folders became shoots, and loose files got one too.
    let by_name = |tree: Tree| {
        let mut files: Vec<_> =
            tree.into_iter().map(|(path, file)| (path.file_name().map(PathBuf::from), file)).collect();
        files.sort();
        files
    };
    let (went, came) = (by_name(tree(&card)), by_name(tree(&after_a_fire(&mut cluster).0)));
    let lacking: Vec<_> = went.iter().filter(|file| !came.contains(file)).map(|(name, _)| name).collect();
    assert!(went == came, "{} of {} files came back; not {lacking:?}", came.len(), went.len());
}

#[test]
fn a_card_copied_into_the_working_folder_survives_the_studio() {
    let mut cluster = Cluster::three_sites();
    let card = card_without_empty_photos(&cluster);
    let work = cluster.place("work");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    let went = tree(&card);
    for path in went.keys() {
        write(
            &work.join("Smith"),
            path.to_str().expect("UTF-8"),
            &fs::read(card.join(path)).expect("readable"),
        );
    }
    eventually(|| {
        let found = cluster.ask("studio", &words!["find", "--limit", "10000"]).json();
        let listed = column(&found["files"], "path");
        let lacking: Vec<_> =
            went.keys().filter(|path| !listed.iter().any(|one| path.ends_with(one))).collect();
        if lacking.is_empty() { Ok(()) } else { Err(format!("not taken in: {lacking:?}")) }
    });
    until_all_is_safe(&cluster);
    assert_same(&went, &after_a_fire(&mut cluster).0.join("Smith"));
}

#[test]
fn real_photographs_and_broken_ones_come_back_byte_for_byte() {
    let Some(collection) = collection() else { return };
    let mut cluster = Cluster::three_sites();
    let shoots = [("card", "A card"), ("malformed", "Broken files")];
    let shoots = shoots.map(|(folder, shoot)| (collection.join(folder), shoot));
    let shoots: Vec<_> = shoots.into_iter().filter(|(folder, _)| folder.is_dir()).collect();
    let mut went = Vec::new();
    for (folder, shoot) in &shoots {
        let before = tree(folder);
        assert!(!before.is_empty(), "{} has files", folder.display());
        cluster.ingest("studio", folder, shoot);
        went.push((shoot, before));
    }
    for (_, shoot) in &shoots {
        cluster.until_safe("studio", shoot);
    }
    let near = cluster.ask("studio", &words!["find", "--near", "-33.857,151.215", "--shoot", "card"]).done();
    assert_eq!(column(&near["files"], "path"), ["DCIM/110MISC/sydney_opera_house.jpg"]);
    let (back, recovered) = after_a_fire(&mut cluster);
    let total: u64 = went.iter().map(|(_, tree)| bytes(tree)).sum();
    assert_eq!(recovered["bytes"].as_u64(), Some(total), "{recovered}");
    for (shoot, before) in &went {
        assert_same(before, &back.join(shoot));
    }
}
