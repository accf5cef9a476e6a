//! Files that the library has lost are stored again from their folder.

use std::time::Duration;

use crate::support::folders::{lose_the_drive, until_recorded};
use crate::support::photos::one;
use crate::support::{Cluster, assert_same, eventually, fs, tree};
use crate::words;

#[test]
fn a_file_that_is_stored_again_is_not_deleted_along_with_its_lost_copy() {
    let mut cluster = Cluster::easily_safe();
    let [jobs, away, card, back] = ["Jobs", "away", "card", "back"].map(|name| cluster.place(name));
    (1..=2).for_each(|at| drop(one(&jobs, &format!("Smith/{at}.CR3"), at, 50_000)));
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    until_recorded(&cluster, "studio", &jobs, "Smith/2.CR3");
    fs::rename(&jobs, &away).expect("unplugged");
    lose_the_drive(&mut cluster);
    // With one photo back, the shoot's list is written to the new drive, and still points to the other's lost pieces.
    one(&card, "1.CR3", 1, 50_000);
    cluster.ingest("studio", &card, "Portfolio");
    eventually(|| {
        if cluster.said("studio").contains("written anew") { Ok(()) } else { Err("not mended".into()) }
    });

    fs::rename(&away, &jobs).expect("plugged in");
    cluster.until("studio", "the lost copy is dropped", |status| {
        status["verdict"] == "safe" && cluster.ask("studio", &words!["trash"]).done()["trash"][0].is_object()
    });
    // Nothing reports that the doubles were reviewed.
    std::thread::sleep(Duration::from_secs(5));
    cluster.ask("studio", &words!["restore", "Smith", "--to", back]).done();
    assert_same(&tree(&jobs.join("Smith")), &back);
}
