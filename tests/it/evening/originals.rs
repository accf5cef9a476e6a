//! The textbook 3-2-1: the files that she works on, a USB drive, and another place.

use std::path::Path;

use serde_json::Value;

use super::{laptop, protect, until_advised};
use crate::buckets::NEW;
use crate::buckets::server::Server;
use crate::reused::work_in;
use crate::support::clock::start_days_ahead;
use crate::support::disk::write_at;
use crate::support::folders::{not_backed_up, text};
use crate::support::photos::one;
use crate::support::{Cluster, assert_same, column, disk, eventually, fs, tree, warns};
use crate::trees::Plugged;
use crate::words;

#[test]
fn the_laptop_keeps_nothing_of_the_archive_and_a_further_drive_gets_the_third_copy() {
    let cluster = laptop();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    let (status, went) = (cluster.status("studio"), tree(&jobs));
    assert_eq!(
        (&status["rule"], &status["shoots"][0]["files_without_original"]),
        (&"3-2-1 originals".into(), &0.into())
    );
    assert!(disk::shards(&cluster.volume("studio", "ssd")).is_empty());
    for place in ["studio", "friend"] {
        assert_same(&went, &cluster.restore_all("studio", place, &["--without", place]));
    }
    let free = words!["working", "free", "Adams", "--folder", jobs];
    assert!(cluster.ask("studio", &free).failed(1).1.contains("--fewer-copies"));
    let accepted = [&free[..], &words!["--fewer-copies", "--dry-run"]].concat();
    assert_eq!(cluster.ask("studio", &accepted).done()["freed"]["files"], 3);
    cluster
        .ask(
            "studio",
            &words!["volume", "add", format!("{},media=hdd", cluster.volume("studio", "hdd").display())],
        )
        .done();
    cluster.until("studio", "pieces meet the whole rule", |status| {
        status["shoots"][0]["rule"]["copies"]["survives_volumes"] == 2
    });
    assert_eq!(cluster.ask("studio", &free).done()["freed"]["files"], 3);
}

#[test]
fn a_drive_is_not_retired_while_it_stands_in_for_originals() {
    let cluster = laptop();
    let [jobs, bin] = ["Jobs", "bin"].map(|name| cluster.place(name));
    protect(&cluster, &jobs);
    let is_retired =
        |status: &Value| column(&status["volumes"], "state").iter().any(|state| *state == "retired");
    cluster.ask("studio", &words!["volume", "retire", cluster.volume("studio", "usb")]).done();
    cluster.until("studio", "the laptop has the pieces", is_retired);
    fs::rename(&jobs, &bin).expect("moved");
    cluster.until("studio", "it is kept", |status| warns(status, "Put those originals back"));
    assert!(!is_retired(&cluster.ask("studio", &words!["volumes"]).done()));
    fs::rename(&bin, &jobs).expect("moved");
    cluster.until("studio", "it may go", is_retired);
}

#[cfg(target_os = "linux")]
#[test]
fn originals_on_a_drive_that_was_given_up_count_no_longer() {
    let cluster = laptop();
    let big = cluster.place("media/Big");
    let Some(drive) = Plugged::at(&big, &cluster.place("image"), "ext4") else { return };
    let backup = big.join("Safelight");
    protect(&cluster, &big.join("Jobs"));
    cluster
        .ask("studio", &words!["volume", "add", format!("{},media=usb,capacity=1MB", backup.display())])
        .done();
    cluster.ask("studio", &words!["volume", "eject", backup]).done();
    drop(drive);
    cluster.until("studio", "it is taken for unplugged", |status| {
        cluster.ask("studio", &words!["watch", "list"]).json()["folders"][0]["last_seen"].is_string()
            && status["verdict"] == "safe"
    });
    assert_ne!(cluster.ask("studio", &words!["volume", "lost", backup]).json()["verdict"], "safe");
    until_advised(&cluster, "put its files back");
}

#[test]
fn a_laptop_that_reaches_nobody_still_judges_its_originals() {
    let mut cluster = laptop();
    let [jobs, bin] = ["Jobs", "bin"].map(|name| cluster.place(name));
    protect(&cluster, &jobs);
    fs::rename(&jobs, &bin).expect("moved");
    until_advised(&cluster, "plug in the drive with");
    cluster.stop("friend");
    let status = cluster.until("studio", "it is alone", |status| status["last_answer"].is_object());
    assert!(status["last_answer"]["safe"] == 0 && status["shoots"][0]["verdict"] == "at-risk", "{status:#}");
    fs::rename(&bin, &jobs).expect("moved");
    cluster.until("studio", "they count again", |status| status["last_answer"]["safe"] == 1);
}

#[test]
fn a_card_needs_its_originals_and_goes_to_the_backup_drive_once_that_is_back() {
    let (cluster, card) = (laptop(), "card");
    one(&cluster.place(card), "DCIM/A.CR3", 1, 300_000);
    let usb = cluster.volume("studio", "usb");
    cluster.ask("studio", &words!["volume", "eject", usb]).done();
    let ingest = words!["ingest", cluster.place(card), "--shoot", "Hotel", "--wait", "safe"];
    let without = cluster.ask("studio", &ingest);
    assert!(
        without.exit(3)["safe_to_format"] == false && without.err.contains("only 2 copies"),
        "{without:#?}"
    );
    assert_eq!(cluster.status("studio")["shoots"][0]["files_without_original"], 1);
    let told = text(&cluster, &words!["status"]);
    assert!(told.contains("No originals of 'Hotel' are on this computer"), "{told}");
    work_in(&cluster, "studio", &cluster.place("work"));
    assert_eq!(cluster.ask("studio", &ingest).done()["safe_to_format"], true);
    cluster.ask("studio", &words!["config", "quarantine", "2s"]).done();
    cluster.ask("studio", &words!["volume", "add", usb]).done();
    cluster.until("studio", "the laptop is empty again", |status| {
        status["verdict"] == "safe" && disk::shards(&cluster.volume("studio", "ssd")).is_empty()
    });
    cluster.restore_all("studio", "back", &["--without", "friend"]);
}

#[test]
fn last_weeks_job_on_an_unplugged_drive_does_not_hide_that_new_photos_lack_their_originals() {
    let cluster = laptop();
    let card = cluster.place("card");
    let work = cluster.place("work");
    one(&card, "DCIM/A.CR3", 1, 300_000);
    work_in(&cluster, "studio", &work);
    let first = cluster.ask("studio", &words!["ingest", card, "--shoot", "Last week", "--wait", "safe"]);
    assert_eq!(first.done()["safe_to_format"], true);
    cluster.ask("studio", &words!["volume", "eject", cluster.volume("studio", "usb")]).done();
    one(&card, "DCIM/B.CR3", 2, 300_000);
    let ingest = words!["ingest", card, "--shoot", "Hotel", "--wait", "safe"];
    let without = cluster.ask("studio", &[&ingest[..], &words!["--no-working-copy"]].concat());
    assert!(without.exit(3)["verdict"] == "at-risk" && without.err.contains("only 2 copies"), "{without:#?}");
    let with = cluster.ask("studio", &ingest).done();
    assert!(with["verdict"] == "safe" && with["safe_to_format"] == false, "{with:#}");
}

#[cfg(target_os = "linux")]
#[test]
fn an_original_that_rots_is_reported_and_mended_and_never_becomes_the_latest() {
    let mut cluster = laptop();
    let [silver, image] = ["media/Silver", "image"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&silver, &image, "ext4") else { return };
    protect(&cluster, &silver);
    let went = tree(&silver.join("Adams"));
    cluster.stop("studio");
    let _drive = rot(drive, &silver, &image, "Adams/2.CR3");
    cluster.start("studio");
    cluster.ask("studio", &words!["config", "scrub.period", "5s"]).done();
    cluster.until("studio", "it is reported", |status| {
        not_backed_up(status) == ["2.CR3"] && status["shoots"][0]["verdict"] == "at-risk"
    });
    cluster.ask("studio", &words!["verify"]).exit(3);
    cluster.ask("studio", &words!["working", "forget", "--folder", silver]).json();
    assert_same(&went, &cluster.restore_all("studio", "latest", &["--latest"]).join("Adams"));
    cluster.ask("studio", &words!["working", "restore", "--folder", silver]).done();
    assert_same(&went, &silver.join("Adams"));
    cluster.until("studio", "it is safe", |status| {
        status["verdict"] == "safe" && status["shoots"][0]["files"] == 3
    });
}

#[cfg(target_os = "linux")]
#[test]
fn originals_in_a_drawer_count_for_half_a_year() {
    let mut cluster = laptop();
    let [silver, image] = ["media/Silver", "image"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&silver, &image, "ext4") else { return };
    protect(&cluster, &silver);
    cluster.stop("studio");
    drop(drive);
    let Some(studio) = start_days_ahead(&cluster, "studio", 181) else { return };
    eventually(|| {
        (cluster.ask("studio", &words!["nodes"]).code == Some(0)).then_some(()).ok_or(studio.said())
    });
    until_advised(&cluster, "leave it connected until Safelight has checked it");
    assert_eq!(
        cluster.ask("studio", &words!["plan", "lose", cluster.volume("studio", "ssd")]).done()["after"],
        "at-risk"
    );
    let _drive = Plugged::at(&silver, &image, "ext4");
    cluster.until_safe("studio", "Adams");
}

#[cfg(target_os = "linux")]
#[test]
fn a_new_backup_drive_is_filled_from_the_originals_that_are_sound() {
    let (Some(server), mut cluster) = (Server::start(), Cluster::new()) else { return };
    let [silver, image] = ["media/Silver", "image"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&silver, &image, "ext4") else { return };
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &words!["rule", "set", "3-2-1", "--originals"]).done();
    cluster.ask("studio", &server.add_words("photos", &NEW)).done();
    (1..=7).for_each(|at| drop(one(&silver, &format!("Baker/{at}.CR3"), 10 + at, 3_000_000)));
    protect(&cluster, &silver);
    let went = tree(&silver.join("Baker"));
    cluster.stop("studio");
    let _drive = rot(drive, &silver, &image, "Baker/4.CR3");
    cluster.start("studio");
    let downloaded = |status: &Value| {
        let [all, checks] = ["downloaded_bytes", "checked_bytes"]
            .map(|key| status["buckets"][0][key].as_u64().expect("a count"));
        all.saturating_sub(checks)
    };
    cluster.until_safe("studio", "Baker");
    let (before, dead, new) = (
        downloaded(&cluster.status("studio")),
        cluster.volume("studio", "usb"),
        cluster.volume("studio", "hdd"),
    );
    cluster.ask("studio", &words!["volume", "eject", dead]).done();
    cluster.ask("studio", &words!["volume", "add", format!("{},media=hdd", new.display())]).done();
    cluster.ask("studio", &words!["volume", "lost", dead]).done();
    let fetched =
        downloaded(&cluster.until("studio", "it is mended", |status| status["verdict"] == "safe")) - before;
    assert!((3_000_000..12_000_000).contains(&fetched), "{fetched} of 22 MB");
    assert_same(&went, &cluster.restore_all("studio", "back", &["--without", "cloud"]).join("Baker"));
}

#[cfg(target_os = "linux")]
#[test]
fn rot_is_still_rot_after_its_job_is_renamed() {
    let mut cluster = laptop();
    let [silver, image] = ["media/Silver", "image"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&silver, &image, "ext4") else { return };
    protect(&cluster, &silver);
    let went = tree(&silver.join("Adams"));
    cluster.stop("studio");
    let _drive = rot(drive, &silver, &image, "Adams/2.CR3");
    cluster.start("studio");
    for (old, new) in [("Adams", "Adams edited"), ("Adams edited", "Adams done")] {
        fs::rename(silver.join(old), silver.join(new)).expect("renamed");
        cluster.until("studio", "it is reported there", |status| {
            status["shoots"][0]["verdict"] == "at-risk"
                && status.to_string().contains(&format!("{new}/2.CR3"))
        });
    }
    cluster.ask("studio", &words!["working", "restore", "--folder", silver]).done();
    assert_same(&went, &silver.join("Adams done"));
    assert!(!silver.join("Adams").exists() && !silver.join("Adams edited").exists());
}

#[test]
fn originals_that_were_cut_short_or_removed_are_no_copy() {
    let cluster = laptop();
    let [work, card] = ["work", "card"].map(|name| cluster.place(name));
    one(&card, "DCIM/A.CR3", 1, 300_000);
    work_in(&cluster, "studio", &work);
    let ingest = words!["ingest", card, "--shoot", "Hotel", "--wait", "safe"];
    assert_eq!(cluster.ask("studio", &ingest).done()["safe_to_format"], true);
    let photo = work.join(tree(&work).into_keys().next().expect("its copy"));
    fs::write(&photo, "cut").expect("cut short");
    until_advised(&cluster, "restore the previous version");
    cluster.ask("studio", &words!["verify"]).exit(3);
    fs::remove_file(&photo).expect("removed");
    cluster.until("studio", "that is recorded", |_| {
        cluster.ask("studio", &words!["working"]).json()["files"] == 0
    });
    assert_eq!(cluster.ask("studio", &ingest).exit(3)["safe_to_format"], false);
    cluster.ask("studio", &words!["working", "restore", "--only", photo]).done();
    assert_eq!(cluster.ask("studio", &ingest).done()["safe_to_format"], true);
}

#[test]
fn going_back_to_a_time_after_a_loss_leaves_the_files_missing() {
    let cluster = laptop();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    fs::rename(&jobs, cluster.place("dead")).and_then(|()| fs::create_dir(&jobs)).expect("replaced");
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).json();
    assert_eq!(
        cluster.ask("studio", &words!["working", "restore", "--folder", jobs, "--as-of", "today"]).exit(3)["missing"],
        3
    );
    cluster.ask("studio", &words!["working", "restore", "--folder", jobs]).json();
    assert_same(&tree(&cluster.place("dead")), &jobs);
}

#[test]
fn a_job_is_not_freed_while_one_of_its_two_backups_is_damaged() {
    let cluster = laptop();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    let shard = disk::shards(&cluster.volume("studio", "usb"))
        .into_iter()
        .max_by_key(|path| path.metadata().expect("there").len())
        .expect("a piece");
    write_at(&shard, 100_000, b"rot");
    cluster.ask("studio", &words!["config", "limit.down", "100kB"]).done();
    cluster
        .ask("studio", &words!["working", "free", "Adams", "--folder", jobs, "--fewer-copies"])
        .refused(&["not safe"]);
    assert_eq!(tree(&jobs).len(), 3);
}

/// Changes three bytes of `file` behind the file system's back, and plugs its drive in again.
fn rot(drive: Plugged, mount: &Path, image: &Path, file: &str) -> Option<Plugged> {
    let photo = fs::read(mount.join(file)).expect("there");
    drop(drive);
    let block = fs::read(image)
        .expect("there")
        .chunks(1024)
        .position(|block| block == &photo[8192..][..1024])
        .expect("on the drive");
    write_at(image, block as u64 * 1024, b"rot");
    Plugged::at(mount, image, "ext4")
}

#[cfg(target_os = "linux")]
#[test]
fn originals_that_count_are_on_their_drive_when_it_is_pulled() {
    let cluster = laptop();
    let [drive, image, pulled, back] =
        ["Pulled T7", "image", "pulled", "back"].map(|name| cluster.place(name));
    let Some(_drive) = Plugged::of_size(&drive, &image, "ext4", "16M") else { return };
    protect(&cluster, &drive.join("Jobs"));
    // The image lacks what is still in the page cache of the file system on it.
    fs::copy(&image, &pulled).expect("copied");
    let _back = Plugged::at(&back, &pulled, "ext4");
    assert_same(&tree(&drive.join("Jobs")), &back.join("Jobs"));
}

#[cfg(target_os = "linux")]
#[test]
fn originals_that_were_deleted_do_not_count_again_when_their_drive_is_unplugged() {
    let mut cluster = laptop();
    let drive = cluster.place("Emptied");
    let Some(plugged) = Plugged::at(&drive, &cluster.place("image"), "ext4") else { return };
    protect(&cluster, &drive.join("Jobs"));
    fs::remove_dir_all(drive.join("Jobs")).expect("deleted");
    let is_gone = |status: &Value| status["shoots"].to_string().contains("originals is missing");
    cluster.until("studio", "they are missed", is_gone);
    cluster.stop("studio");
    drop(plugged);
    cluster.start("studio");
    let status = cluster.until("studio", "they are still missed", is_gone);
    assert_eq!(status["verdict"], "at-risk");
}

#[test]
fn a_card_is_cleared_after_one_of_its_folders_and_then_all_of_it() {
    let cluster = laptop();
    let [card, work] = ["card", "work"].map(|name| cluster.place(name));
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    one(&card, "DCIM/100CANON/IMG_1.CR3", 1, 20_000);
    one(&card, "DCIM/101CANON/IMG_2.CR3", 2, 20_000);
    let take = |path: &Path| {
        cluster.ask("studio", &words!["ingest", path, "--shoot", "Smith", "--wait", "safe"]).done()
    };
    assert_eq!(take(&card.join("DCIM/100CANON"))["safe_to_format"], false);
    for _ in 0..4 {
        assert_eq!(take(&card)["safe_to_format"], true);
    }
}

#[test]
fn a_card_that_is_protected_is_not_its_own_third_copy() {
    let cluster = laptop();
    let card = cluster.place("card");
    protect(&cluster, &card);
    let ingest = words!["ingest", card, "--shoot", "Adams", "--wait", "safe"];
    let kept = cluster.ask("studio", &ingest).json();
    assert_eq!(kept["safe_to_format"], false, "{kept:#}");
    work_in(&cluster, "studio", &cluster.place("work"));
    assert_eq!(cluster.ask("studio", &ingest).done()["safe_to_format"], true);
}

#[test]
fn a_job_that_left_its_folder_is_not_culled_because_an_older_one_on_its_card_stayed() {
    let cluster = laptop();
    let card = cluster.place("card");
    let work = cluster.place("work");
    work_in(&cluster, "studio", &work);
    let is_cleared = |shoot: &str, more: &[std::ffi::OsString]| {
        let ingest = words!["ingest", card, "--shoot", shoot, "--wait", "safe"];
        cluster.ask("studio", &[&ingest[..], more].concat()).json()["safe_to_format"] == true
    };
    one(&card, "DCIM/A.CR3", 1, 30_000);
    assert!(is_cleared("Last", &[]));
    one(&card, "DCIM/B.CR3", 2, 30_000);
    assert!(is_cleared("Fresh", &[]));
    let fresh = tree(&work).into_keys().find(|path| path.ends_with("B.CR3")).expect("its copy");
    fs::remove_dir_all(work.join(fresh.parent().expect("in a folder"))).expect("moved away");
    cluster.until("studio", "it is recorded", |status| {
        status["shoots"]
            .as_array()
            .into_iter()
            .flatten()
            .any(|shoot| shoot["files_without_original"].as_u64() > Some(0))
    });
    assert!(!is_cleared("Fresh", &words!["--no-working-copy"]));
}
