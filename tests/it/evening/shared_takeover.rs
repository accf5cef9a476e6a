//! A studio takes over from a lost one with which it shared a folder.

use super::protect;
use crate::support::folders::until_recorded;
use crate::support::photos::{one, write};
use crate::support::{Cluster, fs, tree, warns};
use crate::words;

#[test]
fn a_job_that_was_renamed_and_replaced_during_a_trip_comes_back_as_it_was() {
    let mut cluster = Cluster::easily_safe();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.ask("laptop", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    until_recorded(&cluster, "laptop", &jobs, "Adams/3.CR3");
    cluster.stop("laptop");

    fs::rename(jobs.join("Adams"), jobs.join("Baker")).expect("renamed");
    until_recorded(&cluster, "studio", &jobs, "Baker/3.CR3");
    write(&jobs, "Adams/1.xmp", b"five stars");
    (1..=4).for_each(|at| drop(one(&jobs, &format!("Adams/{at}.CR3"), 100 + at, 200_000)));
    until_recorded(&cluster, "studio", &jobs, "Adams/4.CR3");
    let latest = ["Adams", "Baker"].map(|job| tree(&jobs.join(job)));

    fs::rename(&jobs, cluster.place("burnt")).expect("gone");
    cluster.start("laptop");
    cluster.introduce("studio", "laptop");
    cluster.until("laptop", "it has the studio's history", |_| {
        let listed = cluster.ask("laptop", &words!["files", "--folder", "Jobs", "--from", "studio"]);
        listed.out.contains("Adams/4.CR3")
    });
    cluster.ask("laptop", &words!["takeover", "studio"]).done();
    cluster.ask("studio", &words!["watch", "remove", jobs]).done();
    fs::create_dir_all(&jobs).expect("a folder");
    cluster.ask("laptop", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    cluster.until("laptop", "she is asked", |status| warns(status, "missing"));
    cluster.ask("laptop", &words!["working", "restore", "--folder", jobs]).done();
    assert_eq!(["Adams", "Baker"].map(|job| tree(&jobs.join(job))), latest);
}
