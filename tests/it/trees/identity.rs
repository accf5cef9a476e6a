//! Drives are known by their ids, and work that waits on one is remembered.

use std::time::{Duration, SystemTime};

use safelight_common::QUICK_VARIABLE;
use serde_json::Value;

use super::Plugged;
use crate::places::run_comparing;
use crate::reused::recorded;
use crate::support::folders::open_catalog;
use crate::support::photos::write;
use crate::support::{Cluster, assert_same, fs, tree, warns};
use crate::words;

fn lacks(status: &Value, text: &str) -> bool {
    status["not_backed_up"].to_string().contains(text)
}

fn until_safe(cluster: &Cluster) {
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
}

#[test]
fn an_exfat_clone_is_not_taken_for_the_unplugged_drive_which_is_followed() {
    let cluster = Cluster::easily_safe();
    let [point, renamed, clone] = ["media/T7", "media/T7 1", "media/Clone"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&point, &cluster.place("image"), "exfat") else { return };
    let clone_drive = Plugged::at(&clone, &cluster.place("clone"), "exfat");
    for top in [&point, &clone] {
        write(top, "Adams/1.jpg", b"a photo");
        let date = SystemTime::UNIX_EPOCH + Duration::from_secs(1_700_000_000);
        fs::File::open(top.join("Adams/1.jpg")).and_then(|file| file.set_modified(date)).expect("dated");
    }
    cluster.ask("studio", &words!["watch", "add", point]).done();
    until_safe(&cluster);
    let listed = || cluster.ask("studio", &words!["watch", "list"]).done()["folders"][0].clone();
    assert_eq!(listed()["tally"]["known"], 1, "a new folder is safe only once it is stored");
    drop(drive);
    cluster.until("studio", "it is unplugged", |status| {
        listed()["last_seen"].is_string() && status["verdict"] == "safe"
    });
    let drive = Plugged::at(&renamed, &cluster.place("image"), "exfat");
    cluster.until("studio", "it is followed", |_| listed()["now_at"] == renamed.display().to_string());
    drop((drive, clone_drive));
    let _clone_drive = Plugged::at(&renamed, &cluster.place("clone"), "exfat");
    cluster.until("studio", "the clone at the new name is reported", |status| {
        status["verdict"] != "safe" && status.to_string().contains("is not there")
    });
}

#[test]
fn an_earlier_image_of_the_drive_makes_no_edits() {
    let cluster = Cluster::easily_safe();
    let [point, image, copy] = ["media/T7", "image", "copy"].map(|name| cluster.place(name));
    let plug = |image| Plugged::of_size(&point, image, "ext4", "16M");
    let Some(drive) = plug(&image) else { return };
    write(&point, "1.xmp", b"3 stars");
    let date = SystemTime::now() - Duration::from_secs(7 * 86_400);
    fs::File::open(point.join("1.xmp")).and_then(|file| file.set_modified(date)).expect("dated");
    assert!(std::process::Command::new("sync").arg("-f").arg(&point).status().expect("runs").success());
    fs::copy(&image, &copy).expect("copied");
    write(&point, "1.xmp", b"5 stars");
    cluster.ask("studio", &words!["watch", "add", point]).done();
    until_safe(&cluster);
    drop(drive);
    cluster.until("studio", "it is unplugged", |_| {
        cluster.ask("studio", &words!["watch", "list"]).done()["folders"][0]["last_seen"].is_string()
    });
    let _copy = plug(&copy);
    cluster.until("studio", "she is asked", |status| warns(status, "1 file is missing"));
}

#[test]
fn an_open_catalog_is_remembered_through_a_restart_and_an_export_beneath_its_drive() {
    let mut cluster = Cluster::easily_safe();
    let [point, image] = ["media/T7", "image"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&point, &image, "ext4") else { return };
    let jobs = point.join("Jobs");
    write(&jobs, "Adams/1.jpg", b"a photo");
    cluster.ask("studio", &words!["watch", "add", jobs]).done();
    recorded(&cluster, &jobs);
    open_catalog(&cluster, "studio", &jobs, "Main.lrcat");
    cluster.kill("studio");
    drop(drive);
    cluster.start("studio");
    assert_ne!(cluster.status("studio")["verdict"], "safe");
    cluster.until("studio", "she is told", |status| lacks(status, "unplugged before"));

    write(&jobs, "Adams/final.jpg", b"an export");
    cluster.until("studio", "the export is named", |status| lacks(status, "final.jpg"));
    assert!(!warns(&cluster.status("studio"), "missing in"));
    cluster.ask("studio", &words!["watch", "leave-out"]).done();
    until_safe(&cluster);
}

#[test]
fn a_drive_inside_a_folder_that_leaves_with_pending_work_is_asked_for() {
    for leaves_while_off in [false, true] {
        let mut cluster = Cluster::easily_safe();
        let [top, point] = ["Photos", "Photos/Films"].map(|name| cluster.place(name));
        let Some(drive) = Plugged::at(&point, &cluster.place("image"), "ext4") else { return };
        write(&point, "a.jpg", b"a photo");
        cluster.ask("studio", &words!["watch", "add", top]).done();
        open_catalog(&cluster, "studio", &top, "Films/Main.lrcat");
        if leaves_while_off {
            cluster.kill("studio");
        }
        drop(drive);
        if leaves_while_off {
            cluster.start("studio");
        }
        cluster.until("studio", "she is told", |status| {
            warns(status, "No drive is connected") && lacks(status, "unplugged before")
        });
    }
}

#[test]
fn work_on_a_drive_that_has_lost_its_name_is_remembered_until_that_drive_is_scanned() {
    let mut cluster = Cluster::easily_safe();
    let [point, beside, first, second] =
        ["media/T7", "media/T7_1", "first", "second"].map(|name| cluster.place(name));
    let jobs = point.join("Jobs");
    let Some(drive) = Plugged::at(&point, &first, "ext4") else { return };
    write(&jobs, "Old/1.jpg", b"old");
    cluster.ask("studio", &words!["watch", "add", jobs]).done();
    until_safe(&cluster);
    drop(drive);
    let _second = Plugged::at(&point, &second, "ext4");
    write(&jobs, "Other/2.jpg", b"other");
    cluster.until("studio", "the swap is seen", |status| warns(status, "another drive than before"));
    cluster.ask("studio", &words!["working", "forget", "--folder", jobs]).done();

    let drive = Plugged::at(&beside, &first, "ext4");
    write(&beside, "Jobs/Wedding/3.jpg", b"wedding");
    cluster.until("studio", "she is told", |status| lacks(status, "now has its old path"));
    drop(drive);
    cluster.kill("studio");
    cluster.start("studio");
    recorded(&cluster, &jobs);
    let status = cluster.status("studio");
    assert!(status["verdict"] == "at-risk" && lacks(&status, "now has its old path"), "{status:#}");

    let _drive = Plugged::at(&beside, &first, "ext4");
    cluster.ask("studio", &words!["watch", "add", beside, "--shoot", "First"]).done();
    until_safe(&cluster);
}

#[test]
fn unstored_files_are_remembered_through_a_swap_that_no_scan_saw() {
    let mut cluster = Cluster::easily_safe();
    let [point, first, second] = ["media/T7", "first", "second"].map(|name| cluster.place(name));
    let jobs = point.join("Jobs");
    let Some(drive) = Plugged::at(&point, &first, "ext4") else { return };
    write(&jobs, "Old/1.jpg", b"old");
    write(&jobs, "Old/empty.jpg", b"");
    cluster.ask("studio", &words!["watch", "add", jobs]).done();
    cluster.until("studio", "one is not stored", |status| {
        status["not_backed_up"]["files"] == 1 && lacks(status, "empty.jpg")
    });
    cluster.stop("studio");
    drop(drive);
    let drive = Plugged::at(&point, &second, "ext4");
    write(&jobs, "Other/2.jpg", b"other");
    cluster.start("studio");
    cluster.until("studio", "she is told", |status| lacks(status, "another drive has taken its name"));
    cluster.ask("studio", &words!["working", "forget", "--folder", jobs]).done();
    recorded(&cluster, &jobs);
    cluster.until("studio", "the second drive is stored", |_| {
        let listed = cluster.ask("studio", &words!["watch", "list"]).done();
        listed["folders"][0]["tally"]["waiting"] == 0
    });
    assert!(lacks(&cluster.status("studio"), "taken its name"), "the answer was about other files");

    drop(drive);
    let _drive = Plugged::at(&point, &first, "ext4");
    write(&jobs, "Old/empty.jpg", b"downloaded");
    until_safe(&cluster);
}

#[test]
fn renumbered_frames_of_one_length_and_date_are_followed_on_exfat() {
    let cluster = Cluster::easily_safe();
    let point = cluster.place("media/T7");
    let Some(_drive) = Plugged::at(&point, &cluster.place("image"), "exfat") else { return };
    let frame = |number: u8| point.join(format!("Burst/{number}.NEF"));
    let date = SystemTime::UNIX_EPOCH + Duration::from_secs(1_700_000_000);
    for number in 1..=4 {
        write(&point, &format!("Burst/{number}.NEF"), &[number; 1000]);
        let times = std::fs::FileTimes::new().set_accessed(date).set_modified(date);
        fs::File::open(frame(number)).and_then(|file| file.set_times(times)).expect("dated");
    }
    cluster.ask("studio", &words!["watch", "add", point]).done();
    recorded(&cluster, &point);
    fs::remove_file(frame(1)).expect("culled");
    (2..=4).for_each(|number| fs::rename(frame(number), frame(number - 1)).expect("renamed"));
    recorded(&cluster, &point);
    let back = cluster.place("back");
    cluster.ask("studio", &words!["restore", "--folder", point, "--to", back]).done();
    assert_same(&tree(&point.join("Burst")), &back.join("Burst"));
}

#[test]
fn a_file_that_was_just_saved_keeps_the_library_from_safe() {
    let cluster = Cluster::easily_safe();
    let jobs = cluster.place("Jobs");
    write(&jobs, "Smith/0.jpg", b"first");
    cluster.ask("studio", &words!["watch", "add", jobs]).done();
    recorded(&cluster, &jobs);
    until_safe(&cluster);
    let saves = std::cell::Cell::new(0);
    let status = cluster.until("studio", "it has seen a new file", |status| {
        saves.set(saves.get() + 1);
        write(&jobs, &format!("Smith/{}.jpg", saves.get()), b"new");
        status["concerns"].to_string().contains("new-files")
    });
    assert_eq!(status["verdict"], "catching-up");
    until_safe(&cluster);
}

#[test]
fn deleted_photos_on_an_unplugged_drive_count_as_not_backed_up_until_the_delete_is_taken_back() {
    let cluster = Cluster::easily_safe();
    let point = cluster.place("media/Drawer");
    let Some(drive) = Plugged::at(&point, &cluster.place("image"), "ext4") else { return };
    write(&point, "Adams/1.jpg", b"one");
    write(&point, "Baker/2.jpg", b"two");
    cluster.ask("studio", &words!["watch", "add", point, "--shoot-per-folder"]).done();
    recorded(&cluster, &point);
    drop(drive);
    cluster.until("studio", "it is safe as last seen", |status| {
        let listed = cluster.ask("studio", &words!["watch", "list"]).done();
        listed["folders"][0]["last_seen"].is_string() && status["verdict"] == "safe"
    });
    cluster.ask("studio", &words!["delete", "Adams"]).done();
    let status = cluster.status("studio");
    assert!(
        status["verdict"] == "at-risk" && lacks(&status, "1.jpg") && status["not_backed_up"]["files"] == 1,
        "{status:#}"
    );
    cluster.ask("studio", &words!["undelete", "Adams"]).done();
    until_safe(&cluster);
}

#[test]
fn a_renamed_folder_is_not_backed_up_although_a_new_one_has_its_name() {
    for kind in ["ext4", "exfat"] {
        let mut cluster = Cluster::easily_safe();
        let point = cluster.place(&format!("media/Year {kind}"));
        let Some(_drive) = Plugged::at(&point, &cluster.place("image"), kind) else { return };
        cluster.stop("studio");
        let _studio = run_comparing(&cluster, &["env", &format!("{QUICK_VARIABLE}=1")]);
        let [current, renamed] = ["Current/Jobs", "Archive/2026/Jobs"].map(|name| point.join(name));
        write(&current, "Wu/1.jpg", b"a photo");
        cluster.ask("studio", &words!["watch", "add", current, "--shoot-per-folder"]).done();
        until_safe(&cluster);
        fs::create_dir(point.join("Archive"))
            .and_then(|()| fs::rename(point.join("Current"), point.join("Archive/2026")))
            .expect("moved");
        write(&current, "Xu/2.jpg", b"the first job of the year");
        let is_named = |status: &Value| lacks(status, "protected under another name");
        let status = cluster.until("studio", "the new path is named", is_named);
        assert!(status["verdict"] == "at-risk" && lacks(&status, "Archive/2026"), "{status:#}");
        let aside = point.join("Aside");
        fs::rename(&renamed, &aside).expect("moved");
        write(&current, "Yu/3.jpg", b"the second job");
        let status =
            cluster.until("studio", "it was scanned", |status| status["shoots"].to_string().contains("Yu"));
        assert!(is_named(&status), "it may only have moved on: {status:#}");
        fs::rename(&aside, &renamed).expect("moved");
        cluster.ask("studio", &words!["watch", "add", renamed, "--shoot-per-folder"]).done();
        cluster.until("studio", "it is protected again", |status| !is_named(status));
    }
}

#[test]
fn a_folder_that_was_replaced_and_is_not_found_counts_until_the_owner_answers() {
    let mut cluster = Cluster::easily_safe();
    cluster.stop("studio");
    let _studio = run_comparing(&cluster, &["env", &format!("{QUICK_VARIABLE}=1")]);
    let point = cluster.place("media/Far");
    let Some(_drive) = Plugged::at(&point, &cluster.place("image"), "ext4") else { return };
    let jobs = point.join("Jobs");
    write(&jobs, "Wu/1.jpg", b"a photo");
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    until_safe(&cluster);
    let far_away = point.join("a/b/c/d/e");
    fs::create_dir_all(&far_away).and_then(|()| fs::rename(&jobs, far_away.join("Jobs"))).expect("moved");
    write(&jobs, "Xu/2.jpg", b"the next job");
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    let status = cluster.until("studio", "it asks", |status| warns(status, "missing in"));
    assert!(status["verdict"] == "at-risk" && lacks(&status, "cannot find the one"), "{status:#}");
    cluster.ask("studio", &words!["working", "forget", "--folder", jobs]).done();
    until_safe(&cluster);
}

#[test]
fn unstored_work_counts_after_its_folder_is_no_longer_watched() {
    let cluster = Cluster::easily_safe();
    let jobs = cluster.place("Jobs");
    write(&jobs, "Lee/.hidden/1.jpg", b"a photo");
    cluster.ask("studio", &words!["watch", "add", jobs]).done();
    cluster
        .until("studio", "it is named", |status| lacks(status, "1.jpg") && !lacks(status, "being checked"));
    let removed = cluster.ask("studio", &words!["watch", "remove", jobs]);
    assert!(removed.err.contains("was never backed up"), "{removed:#?}");
    let status = cluster.status("studio");
    assert!(status["verdict"] == "at-risk" && lacks(&status, "no longer watched"), "{status:#}");
    fs::rename(jobs.join("Lee/.hidden"), jobs.join("Lee/shown")).expect("renamed");
    cluster.ask("studio", &words!["watch", "add", jobs]).done();
    until_safe(&cluster);
}

#[test]
fn work_on_a_new_drive_with_the_old_name_counts_after_that_is_unplugged() {
    let cluster = Cluster::easily_safe();
    let point = cluster.place("media/Photos");
    let work = point.join("Work");
    let plug = |image: &str| Plugged::of_size(&point, &cluster.place(image), "ext4", "64M");
    let Some(old) = plug("old") else { return };
    write(&work, "Wu/1.jpg", b"a photo");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    until_safe(&cluster);
    drop(old);
    let new = plug("new");
    write(&work, "Xu/2.jpg", b"the next job");
    let stranger = "a new folder has taken this path";
    cluster.until("studio", "it is named", |status| lacks(status, stranger));
    drop(new);

    let old = plug("old");
    write(&work, "Wu/3.jpg", b"more work on the old drive");
    let status =
        cluster.until("studio", "the old drive is scanned", |status| status["shoots"][0]["files"] == 2);
    assert!(status["verdict"] == "at-risk" && lacks(&status, stranger), "{status:#}");
    recorded(&cluster, &work);
    drop(old);
    let _new = plug("new");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    cluster.until("studio", "it is backed up", |status| {
        status["verdict"] == "safe" && status["shoots"].to_string().contains("Xu")
    });
}

#[test]
fn a_job_that_takes_the_place_of_a_renamed_one_is_read_on_exfat_though_it_looks_the_same() {
    let mut cluster = Cluster::easily_safe();
    let point = cluster.place("media/T7");
    let Some(_drive) = Plugged::at(&point, &cluster.place("image"), "exfat") else { return };
    let copy_card = |content: u8| {
        for number in 1..=3 {
            let name = format!("untitled folder/{number}.NEF");
            write(&point, &name, &[content, number].repeat(2000));
            let photo = fs::File::options().write(true).open(point.join(name));
            let date = SystemTime::UNIX_EPOCH + Duration::from_secs(1_700_000_000);
            photo.and_then(|photo| photo.set_modified(date)).expect("dated");
        }
    };
    copy_card(10);
    cluster.ask("studio", &words!["watch", "add", point, "--shoot-per-folder"]).done();
    recorded(&cluster, &point);
    cluster.stop("studio");
    fs::rename(point.join("untitled folder"), point.join("Adams")).expect("renamed");
    copy_card(20);
    cluster.start("studio");
    cluster.until("studio", "both jobs are in", |_| {
        let back = tempfile::tempdir().expect("a folder");
        cluster.ask("studio", &words!["restore", "--folder", point, "--to", back.path().to_owned()]);
        tree(back.path()) == tree(&point)
    });
}
