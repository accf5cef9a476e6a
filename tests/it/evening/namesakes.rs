//! Two clients of one name.

use std::time::{Duration, SystemTime};

use safelight_platform::fs::file::open_to_change_metadata;

use super::protect;
use crate::support::folders::{until_files, until_recorded};
use crate::support::photos::one;
use crate::support::{Cluster, fs, tree};
use crate::words;

#[test]
fn two_clients_of_one_name_are_two_shoots() {
    let cluster = Cluster::easily_safe();
    let red = cluster.place("Red");
    let blue = cluster.place("Blue");
    protect(&cluster, &red);
    (7..=9).for_each(|at| drop(one(&blue, &format!("2026/Adams/{at}.CR3"), at, 300_000)));
    // One photo in common may be the studio's logo.
    one(&blue, "2026/Adams/1.CR3", 1, 300_000);
    cluster.ask("studio", &words!["watch", "add", blue, "--shoot-per-folder"]).done();
    until_files(&cluster, "2026 Adams", 4);
    one(&blue, "2026/Adams/Final/9.jpg", 10, 1000);
    until_files(&cluster, "2026 Adams", 5);

    let deleted = cluster.ask("studio", &words!["delete", "Adams", "--with-copies"]).done();
    assert_eq!(deleted["files"], 3);
    assert_eq!(tree(&blue).len(), 5);
}

#[test]
fn a_new_client_at_the_path_of_a_job_that_was_renamed_or_removed_gets_a_new_shoot() {
    let cluster = Cluster::easily_safe();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    fs::rename(jobs.join("Adams"), jobs.join("Clark")).expect("renamed");
    until_files(&cluster, "Clark", 3);
    one(&jobs, "Adams/1.CR3", 11, 300_000);
    until_files(&cluster, "Adams", 1);

    fs::remove_dir_all(jobs.join("Adams")).expect("removed");
    one(&jobs, "Clark/4.CR3", 4, 300_000);
    until_recorded(&cluster, "studio", &jobs, "Clark/4.CR3");
    one(&jobs, "Adams/1.CR3", 21, 300_000);
    until_files(&cluster, "Adams (2)", 1);
    until_files(&cluster, "Clark", 4);
}

#[test]
fn two_jobs_that_studios_gave_one_name_while_apart_are_not_deleted_together() {
    let mut cluster = Cluster::easily_safe();
    let jobs = cluster.place("Jobs");
    cluster.join_studio("laptop", &["ssd"]);
    (1..=3).for_each(|at| drop(one(&jobs, &format!("Adams/{at}.CR3"), at, 300_000)));
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    until_recorded(&cluster, "studio", &jobs, "Adams/3.CR3");
    cluster.stop("studio");
    // The laptop's folder has the same path, and another client's photos.
    let aside = cluster.place("aside");
    fs::rename(&jobs, &aside).expect("moved");
    (7..=9).for_each(|at| drop(one(&jobs, &format!("Adams/{at}.CR3"), at, 300_000)));
    cluster.start("laptop");
    cluster.ask("laptop", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    until_recorded(&cluster, "laptop", &jobs, "Adams/9.CR3");
    fs::rename(&jobs, cluster.place("on the laptop")).expect("moved");
    cluster.ask("laptop", &words!["watch", "remove", jobs]).done();
    fs::rename(&aside, &jobs).expect("moved");
    cluster.start("studio");
    cluster.introduce("studio", "laptop");
    until_files(&cluster, "Adams", 6);
    cluster.until("studio", "it has the laptop's history", |_| {
        cluster.ask("studio", &words!["files", "--folder", jobs, "--from", "laptop"]).out.contains("9.CR3")
    });
    cluster.ask("studio", &words!["delete", "Adams"]).refused(&["more than one job"]);
}

#[test]
fn a_job_on_the_photo_drive_is_not_deleted_with_a_later_card_of_its_name() {
    let cluster = Cluster::easily_safe();
    let [work, drive] = ["Pictures", "Photos"].map(|name| cluster.place(name));
    fs::create_dir_all(&drive).expect("a folder");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    cluster.ask("studio", &words!["naming", "set", "{shoot}/{stem}{ext}"]).done();
    cluster.ask("studio", &words!["watch", "add", drive, "--shoot-per-folder"]).done();
    take_in_smith(&cluster, 2);
    fs::rename(work.join("Smith"), drive.join("Smith")).expect("moved");
    until_recorded(&cluster, "studio", &drive, "Smith/2.CR3");
    take_in_smith(&cluster, 1);
    cluster.ask("studio", &words!["delete", "Smith", "--with-copies"]).refused(&["more than one job"]);
}

#[test]
fn deleting_a_shoot_does_not_take_last_years_card_of_its_name_unasked() {
    for old_card_has_working_copy in [true, false] {
        let cluster = Cluster::easily_safe();
        let choose_folder =
            || cluster.ask("studio", &words!["config", "working.folder", cluster.place("Pictures")]).done();
        if old_card_has_working_copy {
            choose_folder();
        }
        take_in_smith(&cluster, 500);
        choose_folder();
        take_in_smith(&cluster, 1);
        cluster.ask("studio", &words!["delete", "Smith", "--with-copies"]).refused(&["more than one job"]);
        let deleted = cluster.ask("studio", &words!["delete", "Smith", "*", "--with-copies"]).done();
        assert_eq!(deleted["files"], 2);
    }
}

/// The job "Adams", whose shoot is called `shoot`, is renamed to "Clark" and first seen by another studio.
fn renamed_unseen(shoot: &str) -> (Cluster, std::path::PathBuf) {
    let mut cluster = Cluster::easily_safe();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    if shoot != "Adams" {
        cluster.ask("studio", &words!["shoot", "rename", "Adams", shoot]).done();
    }
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    // The laptop would keep the job in its shoot if the studio had recorded the new name.
    cluster.stop("studio");
    fs::rename(jobs.join("Adams"), jobs.join("Clark")).expect("renamed");
    cluster.ask("laptop", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    until_recorded(&cluster, "laptop", &jobs, "Clark/3.CR3");
    cluster.start("studio");
    until_recorded(&cluster, "studio", &jobs, "Clark/3.CR3");
    (cluster, jobs)
}

#[test]
fn a_renamed_job_that_another_studio_found_first_is_one_shoot() {
    let (cluster, _) = renamed_unseen("Adams");
    cluster.until("studio", "the two are merged", |status| {
        let names = crate::support::column(&status["shoots"], "name");
        names.contains(&"Clark".to_owned())
            && !names.iter().any(|name| name == "Adams" || name == "Clark (2)")
    });
    assert_eq!(cluster.ask("studio", &words!["send", "Clark"]).done()["files"], 3);
}

#[test]
fn a_renamed_job_that_became_two_shoots_is_not_deleted_as_a_spare() {
    let (cluster, jobs) = renamed_unseen("The wedding");
    until_files(&cluster, "Clark", 3);
    // The check goes by the studio's journal, which has to have the laptop's record.
    cluster.until("studio", "it has the laptop's history", |_| {
        cluster.ask("studio", &words!["files", "--folder", jobs, "--from", "laptop"]).json()["files"][2]
            .is_object()
    });

    cluster
        .ask("studio", &words!["delete", "The wedding", "--with-copies"])
        .refused(&["also backed up as another shoot"]);
    assert!(jobs.join("Clark/1.CR3").exists());
}

fn take_in_smith(cluster: &Cluster, days_ago: u64) {
    let card = cluster.place(&format!("card {days_ago}"));
    let name = format!("DCIM/100CANON/{days_ago}.CR3");
    one(&card, &name, days_ago, 100_000);
    let taken = SystemTime::now() - Duration::from_secs(days_ago * 86_400);
    open_to_change_metadata(&card.join(name)).and_then(|photo| photo.set_modified(taken)).expect("dated");
    cluster.ingest("studio", &card, "Smith");
}
