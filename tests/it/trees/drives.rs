//! Absent is not empty, and the same path is not the same folder.

use super::{Plugged, studio};
use crate::reused::{recorded, work_in};
use crate::support::folders::{not_backed_up, until_files};
use crate::support::photos::write;
use crate::support::{Cluster, assert_same, fs, tree, warns};
use crate::words;

#[cfg(target_os = "linux")]
#[test]
fn an_unplugged_drive_is_safe_is_found_under_another_name_and_is_not_replaced_by_a_namesake() {
    let cluster = Cluster::easily_safe();
    let [first, second, image] = ["media/T7", "media/T7 1", "image"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&first, &image, "ext4") else { return };
    write(&first, "Adams/1.jpg", b"a photo");
    cluster.ask("studio", &words!["watch", "add", first, "--shoot-per-folder"]).done();
    let listed = || cluster.ask("studio", &words!["watch", "list"]).done()["folders"][0].clone();
    cluster.until("studio", "it is in", |_| listed()["tally"]["known"] == 1);
    drop(drive);
    cluster.until("studio", "it is safe as last seen", |status| {
        listed()["last_seen"].is_string() && status["verdict"] == "safe"
    });

    let drive = Plugged::at(&second, &image, "ext4");
    write(&second, "Adams/1.xmp", b"an edit");
    cluster.until("studio", "the edit is in", |_| listed()["tally"]["known"] == 2);
    assert_eq!(cluster.ask("studio", &words!["working", "--folder", second]).done()["files"], 2);
    let job = tree(&second.join("Adams"));
    drop(drive);

    let _other = Plugged::at(&first, &cluster.place("other"), "ext4");
    write(&first, "Leaflet.pdf", b"thank you");
    cluster.until("studio", "she is asked", |status| {
        warns(status, "2 files are missing") && warns(status, "If you use both")
    });
    cluster.ask("studio", &words!["working", "restore", "--folder", "T7"]).done();
    assert_same(&job, &first.join("Adams"));
}

#[cfg(target_os = "linux")]
#[test]
fn two_drives_of_one_name_are_told_apart_by_following_the_advice() {
    let cluster = Cluster::easily_safe();
    let plug = |name: &str, image: &str| {
        Plugged::at(&cluster.place("media").join(name), &cluster.place(image), "ext4")
    };
    let [shared, red, blue] =
        ["T7", "Red", "Blue"].map(|name| cluster.place("media").join(name).join("Jobs"));
    let Some(first) = plug("T7", "red") else { return };
    write(&shared, "Wedding/1.jpg", b"of the Adams");
    cluster.ask("studio", &words!["watch", "add", shared]).done();
    recorded(&cluster, &shared);
    drop(first);
    let second = plug("Blue", "blue");
    write(&blue, "Wedding/1.jpg", b"of the Browns");
    drop(second);
    let second = plug("T7", "blue");
    cluster.until("studio", "she is told", |status| warns(status, "If you use both"));
    until_files(&cluster, "Jobs", 2);
    drop(second);

    let (_second, first) = (plug("Blue", "blue"), plug("T7", "red"));
    cluster.until("studio", "she is told", |status| warns(status, "is not backed up"));
    drop(first);
    let _first = plug("Red", "red");
    for (top, back) in [(red, "red back"), (blue, "blue back")] {
        cluster.ask("studio", &words!["watch", "add", top]).done();
        recorded(&cluster, &top);
        cluster.ask("studio", &words!["restore", "--folder", top, "--to", cluster.place(back)]).done();
        assert_same(&tree(&top), &cluster.place(back));
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_drive_that_leaves_right_after_a_copy_is_not_safe() {
    let cluster = Cluster::easily_safe();
    let (point, image) = (cluster.place("media/T7"), cluster.place("image"));
    let Some(drive) = Plugged::at(&point, &image, "ext4") else { return };
    let jobs = point.join("Jobs");
    write(&jobs, "1.jpg", b"a photo");
    cluster.ask("studio", &words!["watch", "add", jobs]).done();
    recorded(&cluster, &jobs);
    write(&jobs, "2.jpg", b"the last one");
    drop(drive);
    cluster.until("studio", "she is told", |status| {
        status["not_backed_up"].to_string().contains("unplugged before")
    });

    let _other = Plugged::at(&point, &cluster.place("other"), "ext4");
    write(&jobs, "3.jpg", b"of another drive");
    until_files(&cluster, "Jobs", 2);
    assert!(cluster.status("studio")["not_backed_up"].to_string().contains("unplugged before"));
    let _first = Plugged::at(&cluster.place("media/T7 1"), &image, "ext4");
    cluster.until("studio", "she is told", |status| {
        warns(status, "Another drive has its old name")
            && status["not_backed_up"].to_string().contains("now has its old path")
    });
}

#[cfg(target_os = "linux")]
#[test]
fn work_on_an_unplugged_drive_still_counts_when_another_working_folder_is_chosen() {
    let mut cluster = Cluster::easily_safe();
    let (point, image) = (cluster.place("media/T7"), cluster.place("image"));
    let Some(drive) = Plugged::at(&point, &image, "ext4") else { return };
    let [jobs, other] = [point.join("Jobs"), cluster.place("other")];
    work_in(&cluster, "studio", &jobs);
    // The library has nothing of this folder yet.
    ["Main.lrcat.lock", "Main.lrcat"].iter().for_each(|name| write(&jobs, name, name.as_bytes()));
    cluster.until("studio", "it is seen", |status| not_backed_up(status) == ["Main.lrcat"]);
    drop(drive);
    let is_told =
        |status: &serde_json::Value| status["not_backed_up"].to_string().contains("unplugged before");
    cluster.until("studio", "she is told", is_told);
    let said = cluster.ask("studio", &words!["config", "working.folder", other]);
    assert!(said.err.contains("watched from now on"), "{said:#?}");
    write(&other, "Jones/1.jpg", b"a photo");
    until_files(&cluster, "Jones", 1);
    cluster.kill("studio");
    cluster.start("studio");
    assert!(is_told(&cluster.status("studio")));

    let _drive = Plugged::at(&point, &image, "ext4");
    fs::remove_file(jobs.join("Main.lrcat.lock")).expect("closed");
    recorded(&cluster, &jobs);
    cluster.until("studio", "it is in", |status| status["verdict"] == "safe");
}

#[test]
fn a_former_working_folder_that_is_not_found_is_named() {
    let (cluster, work) = studio();
    fs::remove_dir_all(&work).expect("deleted");
    let said = cluster.ask("studio", &words!["config", "working.folder", cluster.place("other")]);
    assert!(said.err.contains("was not found, and is no longer backed up"), "{said:#?}");
}

#[cfg(target_os = "linux")]
#[test]
fn a_namesake_does_not_hide_that_a_file_on_the_first_drive_is_not_backed_up() {
    let cluster = Cluster::easily_safe();
    let point = cluster.place("media/T7");
    let Some(drive) = Plugged::at(&point, &cluster.place("image"), "ext4") else { return };
    let jobs = point.join("Jobs");
    ["1.jpg", "Main.lrcat", "Main.lrcat.lock"].iter().for_each(|name| write(&jobs, name, name.as_bytes()));
    cluster.ask("studio", &words!["watch", "add", jobs]).done();
    let told =
        |text| cluster.until("studio", text, |status| status["not_backed_up"].to_string().contains(text));
    until_files(&cluster, "Jobs", 1);
    told("close Lightroom");
    drop(drive);
    told("unplugged before");
    let _other = Plugged::at(&point, &cluster.place("other"), "ext4");
    write(&jobs, "2.jpg", b"of another drive");
    told("another drive has taken its name");
}

#[cfg(target_os = "linux")]
#[test]
fn a_drive_that_is_away_is_not_safe_once_less_is_left_out() {
    let mut cluster = Cluster::easily_safe();
    let (point, image) = (cluster.place("media/T7"), cluster.place("image"));
    let Some(drive) = Plugged::at(&point, &image, "ext4") else { return };
    ["1.jpg", "2.psb"].iter().for_each(|name| write(&point, name, name.as_bytes()));
    cluster.ask("studio", &words!["watch", "exclude", "*.psb"]).done();
    cluster.ask("studio", &words!["watch", "add", point]).done();
    cluster.ask("studio", &words!["working", "restore", "--folder", point]).done();
    drop(drive);
    cluster.until("studio", "it is missed", |_| {
        cluster.ask("studio", &words!["watch", "list"]).done()["folders"][0]["last_seen"].is_string()
    });
    cluster.ask("studio", &words!["watch", "exclude", "--remove", "*.psb"]).done();
    cluster.kill("studio");
    cluster.start("studio");
    cluster.until("studio", "she is told", |status| {
        status["not_backed_up"].to_string().contains("no longer exclude")
    });
    cluster.ask("studio", &words!["watch", "exclude", "*.psb"]).done();
    cluster.ask("studio", &words!["watch", "leave-out"]).done();
    cluster.ask("studio", &words!["watch", "exclude", "--remove", "*.psb"]).done();
    assert_ne!(cluster.status("studio")["verdict"], "safe", "new trouble counts anew");
    let _drive = Plugged::at(&point, &image, "ext4");
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    assert_eq!(cluster.status("studio")["shoots"][0]["files"], 2, "green only once it is in");
}

#[cfg(target_os = "linux")]
#[test]
fn a_working_folder_on_a_share_that_hangs_does_not_hold_up_the_drive_beside_it() {
    let cluster = Cluster::easily_safe();
    let [point, renamed, share_point, served, image] =
        ["media/T7", "media/T7 1", "media/nas", "served", "image"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&point, &image, "ext4") else { return };
    fs::create_dir(&served).expect("made");
    let Some(share) = crate::support::drive::Share::serving(&served, share_point.clone()) else { return };
    cluster.ask("studio", &words!["config", "working.folder", share_point.join("Jobs")]).done();
    write(&point, "Adams/1.jpg", b"a photo");
    cluster.ask("studio", &words!["watch", "add", point, "--shoot-per-folder"]).done();
    until_files(&cluster, "Adams", 1);
    cluster.until("studio", "both folders were scanned", |status| status["verdict"] == "safe");

    share.hang();
    drop(drive);
    let _drive = Plugged::at(&renamed, &image, "ext4");
    write(&renamed, "Adams/2.jpg", b"another photo");
    until_files(&cluster, "Adams", 2);
}

#[cfg(target_os = "linux")]
#[test]
fn an_edit_that_exfat_hides_is_stored_once_freeing_has_found_it() {
    let cluster = Cluster::easily_safe();
    let point = cluster.place("media/T7");
    let Some(_drive) = Plugged::at(&point, &cluster.place("image"), "exfat") else { return };
    save_keeping_date(&point, b"3 stars");
    cluster.ask("studio", &words!["watch", "add", point, "--shoot-per-folder"]).done();
    cluster.ask("studio", &words!["working", "restore", "--folder", point]).done();
    save_keeping_date(&point, b"5 stars");
    cluster.ask("studio", &words!["working", "free", "Adams", "--folder", point]).json();
    until_files(&cluster, "Adams", 2);
}

#[cfg(target_os = "linux")]
#[test]
fn an_edit_that_exfat_hides_is_found_by_the_regular_check_under_any_rule() {
    let mut cluster = Cluster::easily_safe();
    let point = cluster.place("media/T7");
    let Some(_drive) = Plugged::at(&point, &cluster.place("image"), "exfat") else { return };
    assert_hidden_edit_is_found(&mut cluster, &point, &point);
}

#[cfg(target_os = "linux")]
#[test]
fn an_edit_that_a_share_hides_is_found_by_the_regular_check_under_any_rule() {
    let mut cluster = Cluster::easily_safe();
    let served = cluster.place("served");
    let point = cluster.place("share");
    fs::create_dir(&served).expect("made");
    let Some(_share) = crate::support::drive::Share::serving(&served, point.clone()) else { return };
    assert_hidden_edit_is_found(&mut cluster, &point, &served);
}

/// Protects `point`, which shows the files that are `stored_in` a folder, and changes one of them without its size or date.
#[cfg(target_os = "linux")]
fn assert_hidden_edit_is_found(cluster: &mut Cluster, point: &std::path::Path, stored_in: &std::path::Path) {
    save_keeping_date(stored_in, b"3 stars");
    cluster.ask("studio", &words!["watch", "add", point, "--shoot-per-folder"]).done();
    until_files(cluster, "Adams", 1);
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    // A scan in the middle of the save would see another date.
    cluster.stop("studio");
    save_keeping_date(stored_in, b"5 stars");
    cluster.start("studio");
    cluster.ask("studio", &words!["config", "scrub.period", "2s"]).done();
    cluster.until("studio", "she is asked", |status| {
        status["verdict"] == "at-risk" && status["not_backed_up"].to_string().contains("1.xmp")
    });
    cluster.ask("studio", &words!["watch", "accept", point]).done();
    until_files(cluster, "Adams", 2);
}

#[cfg(target_os = "linux")]
fn save_keeping_date(drive: &std::path::Path, text: &[u8]) {
    write(drive, "Adams/1.xmp", text);
    let date = std::time::UNIX_EPOCH + std::time::Duration::from_secs(1_700_000_000);
    // exfat-fuse ignores a call that sets only one of the two times.
    let times = std::fs::FileTimes::new().set_accessed(date).set_modified(date);
    let file = fs::File::open(drive.join("Adams/1.xmp")).expect("opened");
    file.set_times(times).expect("dated");
    assert_eq!(file.metadata().and_then(|meta| meta.modified()).expect("a date"), date);
}

#[cfg(target_os = "linux")]
#[test]
fn a_mount_inside_a_folder_is_not_emptied_by_leaving() {
    let (cluster, work) = studio();
    let Some(drive) = Plugged::at(&work.join("Films"), &cluster.place("image"), "ext4") else { return };
    write(&work, "Films/a.mov", b"a film");
    recorded(&cluster, &work);
    drop(drive);
    cluster.until("studio", "she is told", |status| warns(status, "No drive is connected"));
    write(&work, "Smith/notes.txt", b"later");
    let listed = || cluster.ask("studio", &words!["files", "--folder", work]).out;
    cluster.until("studio", "the next moment", |_| listed().contains("notes.txt"));
    assert!(listed().contains("a.mov"));
}

#[test]
fn a_share_that_is_not_mounted_is_told_at_once() {
    let cluster = Cluster::easily_safe();
    let share = cluster.place("share");
    write(&share, "1.jpg", b"a photo");
    cluster.ask("studio", &words!["watch", "add", share]).done();
    recorded(&cluster, &share);
    fs::rename(&share, cluster.place("server")).and_then(|()| fs::create_dir(&share)).expect("unmounted");
    cluster.until("studio", "she is told", |status| {
        warns(status, "is not there") && status["verdict"] == "at-risk"
    });
}

#[test]
fn the_former_working_folder_stays_protected_and_needs_no_marker() {
    let (cluster, old) = studio();
    let said = cluster.ask("studio", &words!["config", "working.folder", cluster.place("next year")]);
    assert!(said.err.contains("still backed up"), "{said:#?}");
    fs::remove_dir(cluster.place("next year/.safelight-incoming")).expect("tidied away");
    write(&old, "Smith/IMG_1.xmp", b"brighter");
    write(&cluster.place("next year"), "Jones/1.jpg", b"new");
    until_files(&cluster, "Smith", 10);
    until_files(&cluster, "Jones", 1);
    assert!(!warns(&cluster.status("studio"), "missing"));
}

#[test]
fn a_working_folder_that_died_comes_back_in_the_next() {
    let (cluster, old) = studio();
    let (all, new) = (tree(&old), cluster.place("new"));
    fs::rename(&old, cluster.place("dead")).expect("gone");
    cluster.ask("studio", &words!["config", "working.folder", new]).done();
    cluster.ask("studio", &words!["working", "restore"]).done();
    assert_same(&all, &new);
}

#[cfg(target_os = "linux")]
#[test]
fn work_that_is_saved_beneath_an_unplugged_drive_counts_until_it_is_moved_or_protected() {
    let cluster = Cluster::easily_safe();
    let [point, image, aside] = ["media/T7", "image", "aside"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&point, &image, "ext4") else { return };
    let work = point.join("Photos");
    let is_told = |status: &serde_json::Value| status["not_backed_up"].to_string().contains("saved while");
    write(&work, "Adams/1.jpg", b"a photo");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    recorded(&cluster, &work);
    drop(drive);
    write(&work, "Brown/1.jpg", b"an export");
    cluster.until("studio", "she is told", |status| is_told(status) && status["verdict"] == "at-risk");

    let drive = Plugged::at(&point, &image, "ext4");
    write(&work, "Adams/1.xmp", b"an edit");
    recorded(&cluster, &work);
    assert!(is_told(&cluster.status("studio")), "the drive only hides it");
    drop(drive);
    fs::rename(&work, &aside).expect("moved");
    cluster.until("studio", "it is gone", |status| !is_told(status));

    let drive = Plugged::at(&cluster.place("media/T7 1"), &image, "ext4");
    write(&cluster.place("media/T7 1"), "Photos/Adams/2.jpg", b"under another name");
    until_files(&cluster, "Adams", 3);
    fs::rename(&aside, &work).expect("moved");
    cluster.until("studio", "she is told", is_told);
    drop(drive);
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    until_files(&cluster, "Brown", 1);
    cluster.until("studio", "it is protected", |status| !is_told(status));
}

#[cfg(target_os = "linux")]
#[test]
fn every_file_beneath_an_unplugged_drive_counts_however_many_were_left_out() {
    let cluster = Cluster::easily_safe();
    let [point, image] = ["media/T7", "image"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&point, &image, "ext4") else { return };
    let work = point.join("Photos");
    write(&work, "Adams/1.jpg", b"a photo");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    recorded(&cluster, &work);
    drop(drive);
    for number in 0..1002 {
        write(&work, &format!("Brown/{number}.jpg"), b"an export");
    }
    for (files, save) in [(1002, "an edit"), (1003, "another edit")] {
        cluster.until("studio", "all are left out", |status| {
            cluster.ask("studio", &words!["watch", "leave-out"]);
            status["not_backed_up"]["left_out"] == files && status["verdict"] == "safe"
        });
        write(&work, "Young/1.psd", save.as_bytes());
        cluster.until("studio", "she is told", |status| {
            status["verdict"] == "at-risk" && status["not_backed_up"].to_string().contains("Young")
        });
    }
}
