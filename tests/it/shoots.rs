//! Shoots are renamed, merged and split, and every photo stays what and as safe as it was.

use crate::support::camera::shoot;
use crate::support::photos::write;
use crate::support::{Cluster, assert_same, column, tree};
use crate::words;

#[test]
fn a_renamed_shoot_keeps_its_versions_and_outlives_quarantine_and_studio() {
    let mut cluster = Cluster::three_sites();
    let (card, other) = (cluster.place("card"), cluster.place("other"));
    shoot(&card, "IMG_1", "Z8", "2021:11:21 14:30:05");
    for edit in ["first", "second", "first"] {
        write(&card, "DCIM/IMG_1.xmp", edit.as_bytes());
        cluster.ingest("studio", &card, "Smiht");
    }
    write(&other, "test.txt", b"shows when a quarantine is over");
    cluster.ingest("studio", &other, "Test");
    cluster.until_safe("studio", "Smiht");
    let before = tree(&cluster.restore_all("studio", "before", &[]).join("Smiht"));
    cluster.ask("studio", &words!["shoot", "rename", "Smiht", "Test"]).refused(&["already", "merge"]);
    cluster.ask("studio", &words!["shoot", "rename", "Smiht", "Smit"]).done();
    cluster.ask("studio", &words!["shoot", "rename", "Smit", "Smith"]).done();
    assert_eq!(cluster.ingest("studio", &card, "Smith")["files_new"], 0, "the card is still known");
    cluster.ask("studio", &words!["delete", "Test"]).done();
    for node in ["studio", "friend", "cloud"] {
        cluster.ask(node, &words!["config", "brake", "0%"]).done();
        cluster.ask(node, &words!["config", "quarantine", "1s"]).done();
    }
    cluster.until("studio", "the trash is empty", |_| {
        column(&cluster.ask("studio", &words!["trash"]).done()["trash"], "shoot").is_empty()
    });
    cluster.until_safe("studio", "Smith");
    let smith = &cluster.status("studio")["shoots"][0];
    assert!(smith["stored_bytes"].as_u64() > smith["bytes"].as_u64(), "{smith}");
    assert_same(&before, &cluster.restore_all("studio", "after", &["--without", "studio"]).join("Smith"));

    let mut recover = cluster.recover_words("new", &cluster.address("cloud"));
    recover.extend(
        cluster.volume_words("new", &["ssd"]).into_iter().chain(words!["--to", cluster.place("recovered")]),
    );
    cluster.burn("studio");
    cluster.ask("new", &recover).done();
    assert_same(&before, &cluster.place("recovered/Smith"));
    let (nas, cloud, to) =
        (cluster.volume("friend", "nas"), cluster.volume("cloud", "cloud"), cluster.place("salvaged"));
    cluster.homeless(&words!["salvage", nas, cloud, "--phrase-file", cluster.phrase(), "--to", to]).json();
    assert_same(&before, &to.join("Smith"));
    assert!(!to.join("Smiht").exists());
}

#[test]
fn a_split_takes_whole_groups_and_a_merge_keeps_the_stricter_rule() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    shoot(&card, "IMG_1", "Z8", "2021:11:21 14:30:05");
    shoot(&card, "IMG_2", "Z8", "2021:11:22 10:00:00");
    cluster.ingest("studio", &card, "Weekend");
    let files = |shoot: &str| column(&cluster.ask("studio", &words!["files", shoot]).done()["files"], "path");
    cluster
        .ask("studio", &words!["shoot", "split", "Weekend", "--date", "2020", "--into", "Sunday"])
        .refused(&["nothing was changed"]);
    cluster
        .ask("studio", &words!["shoot", "split", "Weekend", "--date", "2021-11-22", "--into", "Sunday"])
        .done();
    assert_eq!(files("Sunday"), ["DCIM/IMG_2.JPG", "DCIM/IMG_2.NEF", "DCIM/IMG_2.xmp"]);
    assert_eq!(files("Weekend"), ["DCIM/IMG_1.JPG", "DCIM/IMG_1.NEF", "DCIM/IMG_1.xmp"]);
    assert_eq!(cluster.ask("studio", &words!["trash"]).done()["trash"].to_string(), "[]");
    assert_eq!(
        cluster.ask("studio", &words!["previews", "Sunday", "--to", cluster.place("look")]).done()["files"],
        2
    );

    cluster.ask("studio", &words!["rule", "set", "2-1-0", "--shoot", "Sunday"]).json();
    cluster.ask("studio", &words!["shoot", "merge", "Sunday", "--into", "Weekend"]).done();
    assert_eq!(column(&cluster.status("studio")["shoots"], "name"), ["Weekend"]);
    assert_eq!(cluster.ask("studio", &words!["rule", "show", "--shoot", "Weekend"]).json()["rule"], "2-1-0");
    assert_same(&tree(&card), &cluster.restore_all("studio", "back", &[]).join("Weekend"));
}

#[test]
fn edits_follow_their_photo_to_its_new_name() {
    let cluster = Cluster::easily_safe();
    for camera in ["Z8", "Z6"] {
        let (card, edit) = (cluster.place(camera), cluster.place(&format!("edit {camera}")));
        shoot(&card, "IMG_1", camera, "2021:11:21 14:30:05");
        write(&edit, "DCIM/IMG_1.xmp", camera.as_bytes());
        // With the very date of the card's sidecar, it would be another reading of that and no edit.
        let saved = std::fs::File::options().write(true).open(edit.join("DCIM/IMG_1.xmp"));
        let later = std::time::SystemTime::now() + std::time::Duration::from_secs(5);
        saved.and_then(|file| file.set_modified(later)).expect("dated");
        cluster.ingest("studio", &card, camera);
        cluster.ingest("studio", &edit, camera);
    }
    let before = tree(&cluster.restore_all("studio", "before", &["--exclude", "*earlier*"]));
    cluster.ask("studio", &words!["shoot", "merge", "Z6", "--into", "Z8"]).done();
    let merged = cluster.restore_all("studio", "merged", &[]).join("Z8/DCIM");
    assert_eq!(
        ["IMG_1.xmp", "IMG_1 (2).xmp"].map(|name| std::fs::read(merged.join(name)).expect(name)),
        [b"Z8", b"Z6"]
    );
    cluster.ask("studio", &words!["shoot", "split", "Z8", "--camera", "z6", "--into", "Z6"]).done();
    assert_same(&before, &cluster.restore_all("studio", "split", &["--exclude", "*earlier*"]));
    assert_eq!(tree(&cluster.restore_all("studio", "all", &[])).len(), 8, "with both earlier edits");
    cluster.ask("studio", &words!["delete", "Z8", "*.JPG"]).done();
    assert_eq!(
        cluster.ask("studio", &words!["undelete", "Z8"]).done()["files"],
        1,
        "not what was moved away"
    );
}
