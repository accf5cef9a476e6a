//! A drive with many jobs is backed up, and put back.

use std::path::{Path, PathBuf};

use crate::support::moments::{state, until_moment};
use crate::support::photos::{noise, write};
use crate::support::{Cluster, fs};
use crate::words;

const JOBS: u8 = 16;

fn job(number: u8) -> String {
    format!("Client {}", char::from(b'a' + number))
}

fn protect_jobs(cluster: &Cluster, bytes: usize) -> PathBuf {
    let jobs = cluster.place("Jobs");
    for number in 0..JOBS {
        write(&jobs, &format!("{}/1.CR3", job(number)), &noise(number.into(), 0, bytes));
    }
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    jobs
}

fn snapshots(cluster: &Cluster, folder: &Path) -> usize {
    let history = cluster.ask("studio", &words!["history", folder]).json();
    history["folders"][0]["moments"].as_array().expect("a list").len()
}

#[test]
fn a_first_backup_goes_on_after_a_kill_and_notices_what_changed_meanwhile() {
    let mut cluster = Cluster::easily_safe();
    let jobs = protect_jobs(&cluster, 2_000_000);
    let count = |status: &serde_json::Value| status["shoots"].as_array().map_or(0, Vec::len);
    cluster.until("studio", "some jobs are stored", |status| count(status) >= 3);
    cluster.kill("studio");
    // The newest job was stored first.
    write(&jobs, &format!("{}/2.CR3", job(JOBS - 1)), &noise(99, 0, 1000));
    cluster.start("studio");
    until_moment(&cluster, "studio", &jobs, &state(&jobs));
    let status = cluster.until("studio", "it is backed up", |status| status["verdict"] == "safe");
    assert_eq!(count(&status), usize::from(JOBS), "{status:#}");
}

#[test]
fn putting_many_jobs_back_does_not_write_a_snapshot_for_each() {
    let mut cluster = Cluster::easily_safe();
    let jobs = protect_jobs(&cluster, 1000);
    write(&jobs, "Contents.txt", b"this stays");
    let whole = state(&jobs);
    until_moment(&cluster, "studio", &jobs, &whole);
    let away = cluster.place("Away");
    fs::create_dir(&away).expect("made");
    // All have to leave between two scans, or the first few would count as culled.
    cluster.stop("studio");
    (0..JOBS).for_each(|number| fs::rename(jobs.join(job(number)), away.join(job(number))).expect("moved"));
    cluster.start("studio");
    until_moment(&cluster, "studio", &jobs, &state(&jobs));
    let before = snapshots(&cluster, &jobs);
    cluster.ask("studio", &words!["working", "restore", "--folder", jobs]).done();
    until_moment(&cluster, "studio", &jobs, &whole);
    let added = snapshots(&cluster, &jobs) - before;
    assert!((1..usize::from(JOBS) / 4).contains(&added), "{added} snapshots");
}
