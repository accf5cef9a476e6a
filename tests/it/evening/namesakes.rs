//! Two clients of one name.

use std::time::{Duration, SystemTime};

use safelight_platform::fs::file::open_to_change_metadata;

use super::protect;
use crate::support::folders::until_files;
use crate::support::photos::one;
use crate::support::{Cluster, eventually, fs};
use crate::words;

#[test]
fn deleting_a_shoot_does_not_take_a_second_client_of_its_name_unasked() {
    let cluster = Cluster::easily_safe();
    let red = cluster.place("Red");
    let blue = cluster.place("Blue");
    protect(&cluster, &red);
    one(&blue, "Adams/9.CR3", 9, 300_000);
    cluster.ask("studio", &words!["watch", "add", blue, "--shoot-per-folder"]).done();
    until_files(&cluster, "Adams", 4);

    cluster.ask("studio", &words!["delete", "Adams", "--with-copies"]).refused(&[
        "more than one job",
        "Red",
        "Blue",
    ]);
    assert!(red.join("Adams/1.CR3").exists() && blue.join("Adams/9.CR3").exists());
    let deleted = cluster.ask("studio", &words!["delete", "Adams", "*", "--with-copies"]).done();
    assert_eq!(deleted["files"], 4);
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
    }
}

#[test]
fn a_renamed_job_that_became_two_shoots_is_not_deleted_as_a_spare() {
    let mut cluster = Cluster::easily_safe();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    fs::rename(jobs.join("Adams"), jobs.join("Clark")).expect("renamed");
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.ask("laptop", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    until_files(&cluster, "Clark", 3);
    cluster.until("studio", "both have recorded it", |status| {
        cluster.ask("studio", &words!["history"]).done()["folders"][1].is_object()
            && status["verdict"] == "safe"
    });
    // The check goes by the journal, which has to have the studio's record of the new name.
    eventually(|| {
        let listed =
            cluster.ask("studio", &words!["restore", "--folder", jobs, "--to", cluster.place("back")]);
        cluster.place("back/Clark").exists().then_some(()).ok_or(listed.err)
    });

    cluster
        .ask("studio", &words!["delete", "Adams", "--with-copies"])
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
