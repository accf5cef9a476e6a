//! A recovery tells what it has left undone, and replaces the right studio.

use std::fs;

use crate::support::moments::{fire, studio_and_friend};
use crate::support::photos::one;
use crate::support::{assert_same, eventually, warns};
use crate::words;

#[test]
fn a_shoot_that_only_a_surviving_drive_has_is_told_and_can_be_salvaged() {
    let (mut cluster, _) = studio_and_friend();
    cluster.stop("friend");
    let went = one(&cluster.place("card"), "A.CR3", 750, 20_000);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.stop("studio");
    let drive = cluster.volume("new", "hdd");
    fs::rename(cluster.volume("studio", "hdd"), &drive).expect("moved");
    cluster.start("friend");
    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(cluster.volume_words("new", &["hdd"]));
    cluster.ask("new", &recover).done();
    cluster.start("new");
    let status =
        cluster.until("new", "the drive is named", |status| warns(status, "your library does not know"));
    assert!(warns(&status, "salvage") && !warns(&status, "was interrupted"), "{status:#}");
    let back = cluster.place("back");
    cluster.ask("new", &words!["salvage", drive, "--phrase-file", cluster.phrase(), "--to", back]).json();
    assert_same(&went, &back.join("Smith"));
}

#[test]
fn the_studio_that_burnt_is_replaced_though_a_stolen_one_once_stood_in_for_it() {
    let (mut cluster, _) = studio_and_friend();
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until("laptop", "it has taken over", |_| {
        cluster.ask("laptop", &words!["takeover", "studio"]).code == Some(0)
    });
    cluster.ask("laptop", &words!["naming", "set", "road/{stem}{ext}"]).done();
    cluster.until("studio", "it has the laptop's set-up", |_| {
        cluster.ask("studio", &words!["takeover", "laptop"]).out.contains("naming")
    });
    cluster.stop("laptop");
    cluster.ask("studio", &words!["remove", "laptop", "--phrase-file", cluster.phrase()]).json();
    assert_eq!(fire(&mut cluster, &[])["takeover"]["studio"], "studio");
}

#[test]
fn an_interrupted_recovery_is_told_until_the_set_up_is_taken_over() {
    let (mut cluster, _) = studio_and_friend();
    one(&cluster.place("card"), "A.CR3", 751, 20_000);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    fire(&mut cluster, &[]);
    let back = cluster.place("back");
    let mut recover = cluster.recover_words("second", &cluster.address("friend"));
    recover.extend(cluster.volume_words("second", &["hdd"]));
    recover.extend(words!["--to", back]);
    // After the restore it waits some seconds for the silent studio.
    let job = cluster.begin("second", &recover);
    eventually(|| if back.join("Smith").exists() { Ok(()) } else { Err(job.said()) });
    job.kill();
    cluster.start("second");
    assert!(warns(&cluster.status("second"), "recovery was interrupted"));
    cluster.ask("second", &words!["takeover", "studio"]).done();
    assert!(!warns(&cluster.status("second"), "recovery was interrupted"));
}
