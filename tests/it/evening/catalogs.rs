//! A Lightroom catalog that stays open.

use std::path::Path;
use std::time::{Duration, SystemTime};

use safelight_platform::fs::file::open_to_change_metadata;

use crate::support::folders::not_backed_up;
use crate::support::photos::write;
use crate::support::{Cluster, fs, warns};
use crate::words;

fn lock(folder: &Path, hours_ago: u64) {
    write(folder, "Main.lrcat.lock", b"");
    let time = SystemTime::now() - Duration::from_secs(hours_ago * 3600);
    open_to_change_metadata(&folder.join("Main.lrcat.lock"))
        .and_then(|lock| lock.set_modified(time))
        .expect("dated");
}

#[test]
fn a_new_lock_does_not_make_old_changes_safe() {
    let mut cluster = Cluster::easily_safe();
    let folder = cluster.place("Lightroom");
    lock(&folder, 13);
    write(&folder, "Main.lrcat", b"days of work");
    cluster.ask("studio", &words!["watch", "add", folder]).done();
    cluster.until("studio", "it is overdue", |status| not_backed_up(status) == ["Main.lrcat"]);

    cluster.stop("studio");
    lock(&folder, 0);
    cluster.start("studio");
    cluster.until("studio", "it is scanned, and still overdue", |status| {
        not_backed_up(status) == ["Main.lrcat"]
    });

    fs::remove_file(folder.join("Main.lrcat.lock")).expect("closed");
    cluster.until("studio", "it is stored", |status| status["verdict"] == "safe");
    lock(&folder, 0);
    write(&folder, "Main.lrcat", b"the next day's work");
    let status = cluster.until("studio", "it is open again", |status| warns(status, "is open"));
    assert!(not_backed_up(&status).is_empty(), "{status:#}");
}

#[test]
fn a_studio_that_quits_tells_the_others_of_its_open_catalog() {
    let mut cluster = Cluster::easily_safe();
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until_online("studio", 2);
    let folder = cluster.place("Lightroom");
    lock(&folder, 0);
    write(&folder, "Main.lrcat", b"a day of work");
    cluster.ask("laptop", &words!["watch", "add", folder]).done();
    cluster.until("laptop", "the catalog waits", |status| warns(status, "is open"));
    cluster.stop("laptop");
    cluster.until("studio", "it was told", |status| warns(status, "laptop had 1 file not backed up"));
}
