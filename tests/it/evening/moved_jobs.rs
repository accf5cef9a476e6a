//! Jobs that move between protected folders.

use std::path::{Path, PathBuf};

use serde_json::Value;

use super::laptop;
use crate::support::camera::jpeg;
use crate::support::folders::{until_files, until_recorded};
use crate::support::moments::{state, until_moment};
use crate::support::photos::{one, write};
use crate::support::{Cluster, column, fs, tree, warns};
use crate::words;

const PHOTOS: u64 = 8;

/// A laptop whose working folder has the card Smith with sidecars, and a protected photo drive.
struct Desk {
    cluster: Cluster,
    work: PathBuf,
    smith: PathBuf,
    drive: PathBuf,
}

impl Desk {
    fn new() -> Self {
        let cluster = laptop();
        let [work, drive, card] = ["work", "Photos", "card"].map(|name| cluster.place(name));
        fs::create_dir_all(&drive).expect("a folder");
        cluster.ask("studio", &words!["config", "working.folder", work]).done();
        cluster.ask("studio", &words!["naming", "set", "2026-06-13 {shoot}/{stem}{ext}"]).done();
        cluster.ask("studio", &words!["watch", "add", drive, "--shoot-per-folder"]).done();
        (1..=PHOTOS).for_each(|at| drop(one(&card, &format!("DCIM/100CANON/{at}.CR3"), at, 50_000)));
        cluster.ingest("studio", &card, "Smith");
        let smith = work.join("2026-06-13 Smith");
        (1..=PHOTOS).for_each(|at| write(&smith, &format!("{at}.xmp"), b"three stars"));
        until_files(&cluster, "Smith", 2 * PHOTOS);
        until_recorded(&cluster, "studio", &work, &format!("2026-06-13 Smith/{PHOTOS}.xmp"));
        Self { cluster, work, smith, drive }
    }

    /// Waits until the job's last file is in the history of the drive, and nothing is asked or at risk.
    fn until_calm(&self, job: &str) -> Value {
        until_recorded(&self.cluster, "studio", &self.drive, &format!("{job}/{PHOTOS}.xmp"));
        self.cluster.until("studio", "all is well", |status| {
            let working = self.cluster.ask("studio", &words!["working"]).json();
            status["verdict"] == "safe" && !warns(status, "missing") && working["files"] == 0
        })
    }
}

fn copy_photo(from: &Path, to: &Path, number: u64) {
    for name in [format!("{number}.CR3"), format!("{number}.xmp")] {
        write(to, &name, &fs::read(from.join(&name)).expect("readable"));
    }
}

#[test]
fn a_job_is_not_missed_when_a_sidecar_is_edited_right_after_its_move() {
    let desk = Desk::new();
    let moved = desk.drive.join("Smith");
    fs::rename(&desk.smith, &moved).expect("moved");
    write(&moved, "1.xmp", b"five stars, given on the photo drive");
    desk.until_calm("Smith");
}

#[test]
fn a_job_that_moves_to_the_photo_drive_stays_one_shoot_and_is_not_missed() {
    for job in ["2026/2026-06-13 Smith", "Clients/Smith"] {
        let desk = Desk::new();
        let moved = desk.drive.join(job);
        fs::create_dir_all(moved.parent().expect("a parent")).expect("a folder");
        fs::rename(&desk.smith, &moved).expect("moved");
        let status = desk.until_calm(job);
        assert_eq!(column(&status["shoots"], "name"), ["Smith"], "{job}");
        assert_eq!(status["shoots"][0]["files"], 2 * PHOTOS, "{job}");
        assert_eq!(status["shoots"][0]["files_without_original"].as_u64().unwrap_or(0), 0, "{job}");
        desk.cluster.ask("studio", &words!["working", "restore"]).done();
        assert!(tree(&desk.work).keys().all(|path| path.to_string_lossy().starts_with('.')), "{job}");

        write(&moved, "Final/print.jpg", b"an export, months later");
        until_files(&desk.cluster, "Smith", 2 * PHOTOS + 1);
    }
}

#[test]
fn a_job_that_is_renamed_and_moved_later_stays_one_shoot() {
    let desk = Desk::new();
    let renamed = desk.work.join("Miller");
    fs::rename(&desk.smith, &renamed).expect("renamed");
    until_recorded(&desk.cluster, "studio", &desk.work, &format!("Miller/{PHOTOS}.xmp"));
    fs::rename(&renamed, desk.drive.join("Miller")).expect("moved");
    let status = desk.until_calm("Miller");
    assert_eq!(column(&status["shoots"], "name"), ["Smith"]);
    assert_eq!(status["shoots"][0]["files_without_original"].as_u64().unwrap_or(0), 0);
}

#[test]
fn a_job_that_arrives_under_another_name_stays_one_shoot() {
    let desk = Desk::new();
    let moved = desk.drive.join("Miller wedding");
    fs::rename(&desk.smith, &moved).expect("moved");
    desk.until_calm("Miller wedding");
    desk.cluster.until("studio", "it is one shoot", |status| column(&status["shoots"], "name") == ["Smith"]);
    write(&moved, "Final/print.jpg", b"an export, months later");
    until_recorded(&desk.cluster, "studio", &desk.drive, "Miller wedding/Final/print.jpg");
    assert_eq!(column(&desk.cluster.status("studio")["shoots"], "name"), ["Smith"]);
    assert_eq!(desk.cluster.ask("studio", &words!["send", "Smith"]).done()["files"], 2 * PHOTOS + 1);
}

#[test]
fn a_job_that_was_edited_and_arrives_under_another_name_has_no_conflict() {
    let desk = Desk::new();
    let job = desk.work.join("Jones");
    (1..=PHOTOS).for_each(|at| drop(one(&job, &format!("{at}.CR3"), 100 + at, 2_000)));
    for rating in ["one star", "five stars"] {
        write(&job, "1.xmp", rating.as_bytes());
        until_moment(&desk.cluster, "studio", &desk.work, &state(&desk.work));
    }
    fs::rename(&job, desk.drive.join("Final")).expect("moved");
    let status = desk.cluster.until("studio", "the shoot has followed", |status| {
        let names = column(&status["shoots"], "name");
        names.len() == 2 && names.contains(&"Final".to_owned()) && !names.contains(&"Jones".to_owned())
    });
    assert!(!warns(&status, "two conflicting edits"), "{status:#}");
    assert_eq!(desk.cluster.ask("studio", &words!["send", "Final"]).done()["files"], PHOTOS + 1);
}

#[test]
fn a_new_client_in_the_folder_of_a_job_that_has_just_moved_gets_a_new_shoot() {
    let desk = Desk::new();
    fs::rename(&desk.smith, desk.drive.join("Smith")).expect("moved");
    for at in 1..=3 {
        write(&desk.smith, &format!("next {at}.jpg"), &jpeg("Z8", &format!("2026:06:20 10:0{at}:00")));
    }
    until_recorded(&desk.cluster, "studio", &desk.work, "2026-06-13 Smith/next 3.jpg");
    until_recorded(&desk.cluster, "studio", &desk.drive, &format!("Smith/{PHOTOS}.xmp"));
    desk.cluster.until("studio", "there are two shoots, and no question", |status| {
        column(&status["shoots"], "name").len() == 2 && !warns(status, "missing")
    });
    assert_eq!(desk.cluster.ask("studio", &words!["send", "Smith"]).done()["files"], 2 * PHOTOS);
}

#[test]
fn copies_that_stay_behind_in_other_folders_take_nothing_from_a_job_that_moves() {
    let desk = Desk::new();
    for (number, folder) in [(1, "Portfolio"), (2, "Contest")] {
        copy_photo(&desk.smith, &desk.work.join(folder), number);
        until_recorded(&desk.cluster, "studio", &desk.work, &format!("{folder}/{number}.xmp"));
    }
    let moved = desk.drive.join("Smith");
    fs::rename(&desk.smith, &moved).expect("moved");
    desk.cluster.until("studio", "the move is accepted", |_| {
        let working = desk.cluster.ask("studio", &words!["working"]).json();
        working["files"] == 4 && working["missing"] == 0
    });
    write(&moved, "Final/print.jpg", b"an export, months later");
    until_recorded(&desk.cluster, "studio", &desk.drive, "Smith/Final/print.jpg");
    let photos = desk.cluster.ask("studio", &words!["send", "Smith", "*.CR3"]).done();
    assert_eq!(photos["files"], PHOTOS);
}

#[test]
fn an_export_keeps_its_name_beside_photos_that_were_sorted_into_a_subfolder() {
    let desk = Desk::new();
    let selects = desk.smith.join("Selects for the album");
    fs::create_dir(&selects).expect("a folder");
    for name in (1..=PHOTOS).flat_map(|at| [format!("{at}.CR3"), format!("{at}.xmp")]) {
        fs::rename(desk.smith.join(&name), selects.join(&name)).expect("sorted");
    }
    let last = format!("2026-06-13 Smith/Selects for the album/{PHOTOS}.xmp");
    until_recorded(&desk.cluster, "studio", &desk.work, &last);
    write(&desk.smith, "Web/1.jpg", b"an export");
    until_files(&desk.cluster, "Smith", 2 * PHOTOS + 1);
    let listed = desk.cluster.ask("studio", &words!["files", "Smith"]).done();
    assert!(column(&listed["files"], "path").contains(&"Web/1.jpg".to_owned()), "{listed:#}");
}

#[test]
fn freeing_a_job_that_was_split_off_leaves_the_equal_sidecars_of_the_first() {
    let desk = Desk::new();
    let jones = desk.work.join("Jones");
    fs::create_dir(&jones).expect("a folder");
    for name in ["1.CR3", "1.xmp", "2.CR3", "2.xmp"] {
        fs::rename(desk.smith.join(name), jones.join(name)).expect("dragged");
    }
    until_files(&desk.cluster, "Smith", 2 * PHOTOS - 4);
    desk.cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    let before = tree(&desk.smith);
    desk.cluster.ask("studio", &words!["working", "free", "Jones", "--fewer-copies"]).done();
    assert!(!jones.join("1.CR3").exists());
    assert_eq!(tree(&desk.smith), before);
}

#[test]
fn a_job_that_is_freed_is_not_missed_in_a_protected_folder_inside_the_first() {
    let cluster = Cluster::easily_safe();
    let drive = cluster.place("Photos");
    let jobs = drive.join("Jobs");
    (1..=PHOTOS).for_each(|at| drop(one(&jobs, &format!("Smith/{at}.CR3"), at, 50_000)));
    write(&jobs, "Okafor/1.jpg", b"a job that stays");
    for (top, job) in [(&jobs, "Smith"), (&drive, "Jobs/Smith")] {
        cluster.ask("studio", &words!["watch", "add", top, "--shoot-per-folder"]).done();
        until_recorded(&cluster, "studio", top, &format!("{job}/{PHOTOS}.CR3"));
    }
    cluster.until("studio", "all is stored", |status| status["verdict"] == "safe");
    let freed = cluster.ask("studio", &words!["working", "free", "Smith", "--folder", drive]).done();
    assert!(!jobs.join("Smith/1.CR3").exists(), "{freed:#}");
    write(&jobs, "Jones/1.jpg", b"a later job");
    until_recorded(&cluster, "studio", &jobs, "Jones/1.jpg");
    let inner = cluster.ask("studio", &words!["working", "--folder", jobs]).json();
    assert!(inner["files"] == 2 && inner["missing"] == 0, "{inner:#}");
}

#[test]
fn a_job_that_is_copied_file_by_file_and_then_deleted_has_moved() {
    let desk = Desk::new();
    let moved = desk.drive.join("Smith");
    copy_photo(&desk.smith, &moved, 1);
    until_recorded(&desk.cluster, "studio", &desk.drive, "Smith/1.xmp");
    (2..=PHOTOS).for_each(|at| copy_photo(&desk.smith, &moved, at));
    until_recorded(&desk.cluster, "studio", &desk.drive, &format!("Smith/{PHOTOS}.xmp"));
    fs::remove_dir_all(&desk.smith).expect("deleted");
    let status = desk.until_calm("Smith");
    assert_eq!(column(&status["shoots"], "name"), ["Smith"]);
    assert_eq!(status["shoots"][0]["files"], 2 * PHOTOS);
}

#[test]
fn a_job_that_was_deleted_by_accident_comes_back_with_the_photos_that_are_in_a_portfolio() {
    let desk = Desk::new();
    let before = tree(&desk.smith);
    (1..=3).for_each(|at| copy_photo(&desk.smith, &desk.drive.join("Portfolio"), at));
    until_files(&desk.cluster, "Portfolio", 6);
    fs::remove_dir_all(&desk.smith).expect("deleted");
    desk.cluster.until("studio", "she is asked", |status| warns(status, "16 files are missing"));
    write(&desk.drive, "Portfolio/later.jpg", b"a later change of the journal");
    until_recorded(&desk.cluster, "studio", &desk.drive, "Portfolio/later.jpg");
    desk.cluster.ask("studio", &words!["working", "restore"]).done();
    assert_eq!(tree(&desk.smith), before);
}
