//! A protected folder whose jobs were renamed while its drive was on another computer.

use super::Plugged;
use crate::places::run_comparing;
use crate::support::folders::until_recorded;
use crate::support::photos::one;
use crate::support::{Cluster, column, fs, warns};
use crate::words;

#[test]
fn a_folder_on_exfat_stays_itself_when_its_only_job_is_renamed() {
    let mut cluster = Cluster::easily_safe();
    let point = cluster.place("media/T7");
    let Some(_drive) = Plugged::at(&point, &cluster.place("image"), "exfat") else { return };
    let jobs = point.join("Jobs");
    (1..=3).for_each(|at| drop(one(&jobs, &format!("Smith/{at}.CR3"), at, 50_000 + at as usize)));
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    until_recorded(&cluster, "studio", &jobs, "Smith/3.CR3");
    cluster.until("studio", "all is stored", |status| status["verdict"] == "safe");
    cluster.stop("studio");

    fs::rename(jobs.join("Smith"), jobs.join("Miller")).expect("renamed");
    let _studio = run_comparing(&cluster, &[]);
    until_recorded(&cluster, "studio", &jobs, "Miller/3.CR3");
    let status = cluster.status("studio");
    assert!(!status.to_string().contains("this is a new folder") && !warns(&status, "missing"), "{status:#}");
    cluster.until("studio", "the shoot follows", |status| column(&status["shoots"], "name") == ["Miller"]);
}
