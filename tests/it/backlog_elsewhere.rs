//! No computer is green while a studio has files that are not backed up.

use std::time::Duration;

use crate::notify::{until_told, webhook};
use crate::reused::recorded;
use crate::support::folders::{keep_writing, text, until_files};
use crate::support::http::Http;
use crate::support::photos::{handful, write};
use crate::support::web::WebServer;
use crate::support::{Cluster, eventually, fs, warns};
use crate::words;

const KEY: &str = "not_backed_up_elsewhere";

/// Two studios and a vault. The laptop watches a folder with a photo, and with one in a hidden folder, which is not backed up.
fn laptop_with_a_gap() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-1"]).done();
    cluster.join("friend", &["nas"]);
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until_online("laptop", 3);
    let folder = cluster.place("Tether");
    write(&folder, "t.jpg", b"tethered");
    cluster.ask("laptop", &words!["watch", "add", folder]).done();
    until_files(&cluster, "Tether", 1);
    cluster.until("laptop", "all is safe", |status| status["verdict"] == "safe");
    write(&folder, ".out/hidden.CR3", b"not taken in");
    until_warned(&cluster, "laptop has 1 file not backed up");
    cluster
}

#[track_caller]
fn until_warned(cluster: &Cluster, warning: &str) {
    for node in ["studio", "friend"] {
        let status = cluster.until(node, warning, |status| warns(status, warning));
        assert!(status["verdict"] == "at-risk" && status[KEY][0]["files"] == 1, "{status:#}");
        assert!(!status.to_string().contains("hidden.CR3"), "{status:#}");
    }
}

#[track_caller]
fn until_over(cluster: &Cluster) {
    for node in ["studio", "friend"] {
        cluster.until(node, "it is safe", |status| status[KEY].is_null() && status["verdict"] == "safe");
    }
}

#[test]
pub fn every_computer_names_the_laptop_and_only_the_laptop_sends_the_alert() {
    let (cluster, of_studio, of_laptop) = (laptop_with_a_gap(), WebServer::start(), WebServer::start());
    webhook(&cluster, "studio", &of_studio);
    let sent = of_studio.arrived().len();
    webhook(&cluster, "laptop", &of_laptop);
    let said = text(&cluster, &words!["status"]);
    assert!(said.starts_with("laptop has 1 file not backed up."), "{said}");
    let page = Http::of(&cluster, "studio").get("/").text();
    assert!(page.contains("laptop has 1 file") && !page.contains("Every shoot is"), "{page}");
    crate::web::show_overview(&cluster, "studio", "not-backed-up-elsewhere");
    until_told(&of_laptop, "files-not-backed-up", "begins");
    assert_eq!(of_studio.arrived().len(), sent);

    handful(&cluster.place("card"), 1);
    let ingest = words!["ingest", cluster.place("card"), "--shoot", "Smith", "--wait", "safe"];
    assert_eq!(cluster.ask("studio", &ingest).done()["safe_to_format"], true);
    cluster.ask("laptop", &words!["watch", "leave-out"]).done();
    until_over(&cluster);
}

#[test]
fn an_absent_laptop_counts_as_last_heard_until_it_is_replaced_or_lost() {
    const LAST_HEARD: &str = "laptop had 1 file not backed up when it was last online";
    let mut cluster = laptop_with_a_gap();
    cluster.stop("laptop");
    until_warned(&cluster, LAST_HEARD);
    // Else the studio would watch the same folder.
    fs::remove_dir_all(cluster.place("Tether")).expect("ours");
    eventually(|| {
        let reply = cluster.ask("studio", &words!["takeover", "laptop"]);
        if reply.code == Some(0) { Ok(()) } else { Err(format!("{reply:?}")) }
    });
    until_over(&cluster);

    cluster.start("laptop");
    for node in ["studio", "friend"] {
        cluster.until(node, "it counts again", |status| status[KEY][0]["online"] == true);
    }
    cluster.until_safe("laptop", "Tether");
    cluster.stop("laptop");
    cluster.until("studio", "it still counts", |status| status[KEY][0]["online"] == false);
    let lost = cluster.ask("studio", &words!["lost", "laptop"]);
    assert!(lost.err.contains("not backed up. If you still have its cards"), "{lost:#?}");
    lost.done();
    until_over(&cluster);
}

#[test]
fn a_laptop_on_a_trip_is_not_replaced_by_the_recovery_of_another_studio() {
    let mut cluster = laptop_with_a_gap();
    // Now the studio has a history, too.
    let work = cluster.place("work");
    write(&work, "Smith/1.jpg", b"a photo");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    recorded(&cluster, &work);
    cluster.until_safe("studio", "Smith");
    cluster.stop("laptop");
    cluster.burn("studio");
    fs::remove_dir_all(cluster.place("Tether")).expect("ours");
    let recover =
        [cluster.recover_words("new", &cluster.address("friend")), cluster.volume_words("new", &["ssd"])];
    let said = cluster.ask("new", &recover.concat());
    assert!(said.err.contains("several studios match"), "{said:#?}");
    cluster.start("new");
    cluster.until_online("new", 2);
    // It has told of its predecessors by then.
    std::thread::sleep(Duration::from_secs(3));
    assert_eq!(cluster.status("new")[KEY][0]["files"], 1);
}

#[test]
fn a_file_that_stays_under_way_has_the_others_catching_up() {
    let cluster = laptop_with_a_gap();
    cluster.ask("laptop", &words!["watch", "leave-out"]).done();
    until_over(&cluster);
    let recording = keep_writing(&cluster.place("Tether"));
    let status =
        cluster.until("studio", "it is told", |status| warns(status, "laptop is still backing up 1 file"));
    assert_eq!(status["verdict"], "catching-up");
    drop(recording);
    until_over(&cluster);
}

#[test]
fn a_laptop_that_quits_tells_of_the_file_that_it_has_just_seen() {
    let mut cluster = laptop_with_a_gap();
    cluster.ask("laptop", &words!["watch", "leave-out"]).done();
    until_over(&cluster);
    let recording = keep_writing(&cluster.place("Tether"));
    cluster.until("laptop", "it has seen the file", |status| status["verdict"] == "catching-up");
    cluster.stop("laptop");
    drop(recording);
    let status =
        cluster.until("studio", "it was told", |status| warns(status, "laptop had 1 file not backed up"));
    assert_ne!(status["verdict"], "safe");
}

#[cfg(target_os = "linux")]
#[test]
fn a_studio_that_quits_scans_its_share_once_more() {
    let mut cluster = Cluster::easily_safe();
    let served = cluster.place("served");
    let point = cluster.place("share");
    write(&served, "Adams/1.jpg", b"a photo");
    let Some(_share) = crate::support::drive::Share::serving(&served, point.clone()) else { return };
    cluster.join_studio("desk", &["ssd"]);
    cluster.start("desk");
    cluster.ask("desk", &words!["watch", "add", point, "--shoot-per-folder"]).done();
    until_files(&cluster, "Adams", 1);
    cluster.until("desk", "all is safe", |status| status["verdict"] == "safe");
    cluster.until("studio", "the desk has no backlog", |status| status[KEY].is_null());

    // The file keeps changing, so that it cannot be stored before the stop.
    write(&served, "stream.MOV", b"its beginning");
    let _recording = keep_writing(&served);
    cluster.stop("desk");
    cluster.until("studio", "it was told", |status| warns(status, "desk had 1 file not backed up"));
}
