//! A recovery downloads once, and goes on after kills and outages.

use std::ffi::OsString;

use super::{archive, large_shards, set, two_places, until_all_safe};
use crate::support::process::Job;
use crate::support::{Cluster, Tree, assert_same, column, eventually, fs, photos, warns};
use crate::words;

/// A recovery that has brought the newest of three shoots back, over a line that is slow from then on.
fn under_way(more: &[&str]) -> (Cluster, Tree, Vec<OsString>, Job) {
    let mut cluster = two_places();
    let went = archive(&cluster, 3, 1_500_000);
    until_all_safe(&cluster, "studio");
    cluster.burn("studio");
    set(&cluster, "friend", "limit.up", "250kB");
    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(cluster.volume_words("new", &["ssd", "hdd"]));
    recover.extend(words!["--to", cluster.place("back")].into_iter().chain(more.iter().map(OsString::from)));
    let job = cluster.begin("new", &recover);
    eventually(|| if cluster.place("back/Job 2/IMG.CR3").exists() { Ok(()) } else { Err(job.said()) });
    assert!(job.said().contains("have to be downloaded") && !cluster.place("back/Job 0/IMG.CR3").exists());
    (cluster, went, recover, job)
}

#[test]
fn the_same_command_goes_on_and_its_download_serves_the_repair() {
    let (mut cluster, went, recover, job) = under_way(&[]);
    job.kill();
    set(&cluster, "friend", "limit.up", "none");
    assert_ne!(cluster.ask("new", &recover).done()["files_kept"], 0);
    assert_same(&went, &cluster.place("back"));
    cluster.start("new");
    cluster.until_online("new", 2);
    cluster.ask("new", &words!["lost", "studio"]).json();
    until_all_safe(&cluster, "new");
    assert_eq!(["ssd", "hdd"].map(|drive| large_shards(&cluster.volume("new", drive))), [3, 3]);
    assert_eq!(column(&cluster.status("new")["nodes"], "name").len(), 3);
}

#[test]
fn the_node_goes_on_by_itself_once_the_folder_is_there() {
    let (mut cluster, went, _, job) = under_way(&[]);
    job.kill();
    set(&cluster, "friend", "limit.up", "none");
    let (back, away) = (cluster.place("back"), cluster.place("away"));
    fs::rename(&back, &away).expect("unplugged");
    cluster.start("new");
    cluster.until("new", "it waits", |status| warns(status, "waiting for that folder"));
    fs::rename(&away, &back).expect("plugged in");
    let status = cluster.until("new", "it is done", |status| warns(status, "recovery has finished: 3 files"));
    assert!(!warns(&status, "was interrupted"), "{status:#}");
    assert_same(&went, &back);
    cluster.kill("friend");
    assert_same(&went, &cluster.restore_all("new", "again", &[]));
}

#[test]
fn a_timeout_bounds_the_wait_and_nothing_is_called_damaged() {
    let (mut cluster, _, _, job) = under_way(&["--timeout", "10s"]);
    cluster.kill("friend");
    let failed = job.finish().exit(3)["files_failed"].to_string();
    assert!(failed.contains("not within reach") && !failed.contains("damaged"), "{failed}");
    cluster.start("friend");
    cluster.start("new");
    cluster.introduce("new", "friend");
    set(&cluster, "friend", "limit.up", "none");
    assert!(warns(&cluster.status("new"), "did not come back"));
    cluster.restore_all("new", "back", &[]);
    assert!(!warns(&cluster.status("new"), "did not come back"));
}

#[test]
fn a_folder_goes_on_filling_after_an_outage_and_a_kill() {
    let mut cluster = two_places();
    let (old, new) = (cluster.place("old edits"), cluster.place("new edits"));
    photos::write(&old, "Smith/A.CR3", &photos::noise(44, 0, 1_500_000));
    cluster.ask("studio", &words!["config", "working.folder", old]).done();
    cluster.until_safe("studio", "Smith");
    until_all_safe(&cluster, "studio");
    cluster.burn("studio");
    fs::remove_dir_all(&old).expect("burnt");
    let recover =
        [cluster.recover_words("new", &cluster.address("friend")), cluster.volume_words("new", &["ssd"])];
    cluster.ask("new", &recover.concat()).done();
    cluster.kill("friend");
    cluster.start("new");
    fs::create_dir(&new).expect("made");
    cluster.ask("new", &words!["config", "working.folder", new]).done();
    cluster.ask("new", &words!["working", "restore", "--timeout", "1s"]).exit(3);
    cluster.until("new", "it waits", |status| warns(status, "is running"));
    cluster.kill("new");
    assert!(!new.join("Smith/A.CR3").exists());
    let away = cluster.place("away");
    fs::rename(&new, &away).expect("unplugged");
    cluster.start("friend");
    cluster.start("new");
    cluster.introduce("new", "friend");
    cluster.until("new", "it waits", |status| warns(status, "waiting for that folder"));
    fs::rename(&away, &new).expect("plugged in");
    let back = eventually(|| fs::read(new.join("Smith/A.CR3")).map_err(|error| error.to_string()));
    assert!(back == photos::noise(44, 0, 1_500_000));
    cluster.until("new", "it is done", |status| !warns(status, "is running"));
}

#[test]
#[cfg(target_os = "linux")]
fn a_folder_is_awaited_for_90_days_and_that_it_never_came_is_told_for_30() {
    let (cluster, _, _, job) = under_way(&[]);
    job.kill();
    fs::rename(cluster.place("back"), cluster.place("away")).expect("unplugged");
    for (days, wanted) in
        [(89, [true, false]), (91, [false, true]), (120, [false, true]), (122, [false, false])]
    {
        let Some(node) = crate::support::clock::start_days_ahead(&cluster, "new", days) else { return };
        eventually(|| {
            let status = cluster.ask("new", &words!["status"]).out;
            let said =
                ["waiting for that folder", "that folder is not there"].map(|words| status.contains(words));
            if status.contains("verdict") && said == wanted {
                Ok(())
            } else {
                Err(format!("day {days}: {status}"))
            }
        });
        node.kill();
    }
}
