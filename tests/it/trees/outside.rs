//! A job that has left the protected folders is not safe once it has new work.

use std::path::{Path, PathBuf};

use safelight_common::QUICK_VARIABLE;
use serde_json::Value;

use super::Plugged;
use crate::places::run_comparing;
use crate::support::folders::open_catalog;
use crate::support::photos::write;
use crate::support::process::Job;
use crate::support::{Cluster, fs};
use crate::words;

pub fn named(status: &Value) -> Vec<&str> {
    let gaps = status["not_backed_up"]["named"].as_array().into_iter().flatten();
    let outside = gaps.filter(|gap| gap["reason"].as_str().is_some_and(|why| why.contains("is outside")));
    outside.filter_map(|gap| gap["path"].as_str()?.rsplit("Finished/Jobs/").next()).collect()
}

/// Mounts a drive that is not protected, and returns its mount point.
pub fn photo_drive(cluster: &Cluster) -> Option<(PathBuf, Plugged)> {
    let point = cluster.place("media/Finished");
    let drive = Plugged::of_size(&point, &cluster.place("image"), "ext4", "64M")?;
    Some((point, drive))
}

/// Restarts the studio so that it searches real drives, and protects `folder`.
pub fn protect_with_search(cluster: &mut Cluster, folder: &Path) -> Job {
    cluster.stop("studio");
    let studio = run_comparing(cluster, &["env", &format!("{QUICK_VARIABLE}=1")]);
    cluster.ask("studio", &words!["watch", "add", folder, "--shoot-per-folder"]).done();
    studio
}

#[test]
fn a_job_on_an_unprotected_drive_counts_from_its_first_edit_until_it_is_protected() {
    let mut cluster = Cluster::easily_safe();
    let Some((point, drive)) = photo_drive(&cluster) else { return };
    cluster.stop("studio");
    let _studio = run_comparing(&cluster, &["env", &format!("{QUICK_VARIABLE}=1")]);
    let jobs = cluster.place("Jobs");
    let photo = |number: u8| format!("the photo with the number {number}").repeat(40).into_bytes();
    let mut master = photo(0).repeat(1500);
    let copies =
        ["2026 Okafor", "Rated", "Retouched", "Trip", "Clone"].map(|name| point.join("Jobs").join(name));
    for top in copies.into_iter().chain([jobs.join("Okafor")]) {
        write(&top, "RAW/1.tif", &master);
        write(&top, "RAW/1.jpg", &photo(1));
        write(&top, "RAW/2.jpg", &photo(2));
        write(&top, "RAW/1.xmp", b"3 stars");
    }
    // A search that ran while this folder was being created would name its parent instead.
    write(&point, "Jobs/Tagged/Okafor/1.jpg", &photo(1));
    write(&point, "DCIM/100CANON/1.jpg", &photo(1));
    write(&point, "DCIM/100CANON/9.jpg", &photo(9));
    write(&point, "Downloads/1.jpg", &photo(1));
    (2..5).for_each(|number| write(&point, &format!("Downloads/{number}.jpg"), &[number; 5000]));
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    cluster.until("studio", "copies raise no alarm", |status| status["verdict"] == "safe");
    fs::remove_dir_all(jobs.join("Okafor")).expect("moved");

    write(&point, "Jobs/2026 Okafor/Catalog/Okafor.lrcat", b"a catalog");
    write(&point, "Jobs/Rated/RAW/1.xmp", b"5 stars");
    write(&point, "Jobs/Trip/Exports/1.jpg", b"an export");
    write(&point, "Jobs/Tagged/Okafor/1.jpg", &[photo(1), b"a keyword".to_vec()].concat());
    *master.last_mut().expect("not empty") ^= 1;
    write(&point, "Jobs/Retouched/RAW/1.tif", &master);
    let status = cluster.until("studio", "all are named", |status| {
        named(status).len() >= 5 && status["not_backed_up"]["under_way"] == 0
    });
    assert_eq!(
        named(&status),
        ["2026 Okafor", "Rated/RAW", "Retouched/RAW", "Tagged/Okafor", "Trip/Exports"],
        "{status:#}"
    );
    assert_eq!(status["verdict"], "at-risk");

    drop(drive);
    write(&jobs, "Next/3.jpg", &photo(3));
    let status =
        cluster.until("studio", "time has passed", |status| status["shoots"].to_string().contains("Next"));
    assert_eq!(named(&status).len(), 5, "the work is still on the unplugged drive: {status:#}");

    let _drive = Plugged::of_size(&point, &cluster.place("image"), "ext4", "64M");
    cluster.ask("studio", &words!["watch", "leave-out"]).done();
    write(&point, "Jobs/Rated/RAW/2.xmp", b"1 star");
    cluster.until("studio", "later work counts anew", |status| named(status) == ["Rated/RAW"]);
    write(&point, "Jobs/Clone/RAW/2.xmp", b"3 stars");
    cluster.until("studio", "a rating counts although another photo has the same", |status| {
        named(status) == ["Clone/RAW", "Rated/RAW"]
    });
    cluster.ask("studio", &words!["watch", "add", point, "--shoot-per-folder"]).done();
    cluster.until("studio", "it is backed up", |status| status["verdict"] == "safe");
}

#[test]
fn work_in_a_job_that_this_computer_had_not_heard_of_counts_after_the_drive_has_left() {
    let mut cluster = Cluster::easily_safe();
    let point = cluster.place("media/Trip");
    let plug = |cluster: &Cluster| Plugged::of_size(&point, &cluster.place("image"), "ext4", "64M");
    let Some(drive) = plug(&cluster) else { return };
    let photo = |name: &str| format!("a photo of {name}").repeat(40).into_bytes();
    cluster.join_studio("desk", &["ssd"]);
    cluster.start("desk");
    cluster.until_online("studio", 2);
    write(&cluster.place("first card"), "1.jpg", &photo("Adams"));
    cluster.ingest("studio", &cluster.place("first card"), "Adams");
    cluster.stop("studio");
    write(&cluster.place("second card"), "1.jpg", &photo("Jones"));
    cluster.ingest("desk", &cluster.place("second card"), "Jones");
    cluster.stop("desk");

    // The warning about Adams shows that the drive was searched.
    for (job, name) in [("Finished/Jobs/Adams", "Adams"), ("Current/Jones", "Jones")] {
        write(&point.join(job), "1.jpg", &photo(name));
        write(&point.join(job), "1.xmp", format!("five stars for {name}").as_bytes());
    }
    write(&point, "Private/notes.txt", b"a drive with more than jobs on it");
    let _studio = run_comparing(&cluster, &["env", &format!("{QUICK_VARIABLE}=1")]);
    cluster.until("studio", "only the known job is named", |status| named(status) == ["Adams"]);
    drop(drive);
    cluster.ask("studio", &words!["watch", "leave-out"]).done();

    cluster.start("desk");
    cluster.introduce("studio", "desk");
    let asks_for_drive = |status: &Value| status["not_backed_up"].to_string().contains("Plug it in again");
    let status = cluster.until("studio", "it asks for the drive", asks_for_drive);
    assert!(status["verdict"] == "at-risk" && status["not_backed_up"]["files"] == 1, "{status:#}");
    let _drive = plug(&cluster);
    cluster.until("studio", "the job is named instead", |status| {
        !asks_for_drive(status) && named(status).iter().any(|job| job.ends_with("Current/Jones"))
    });
}

#[test]
fn a_named_job_counts_on_when_it_is_moved_out_of_sight_until_a_protected_folder_has_it() {
    let mut cluster = Cluster::easily_safe();
    let home = cluster.place("owner");
    let jobs = cluster.place("Jobs");
    let photo = "a photo of the wedding".repeat(40).into_bytes();
    write(&jobs, "Okafor/1.jpg", &photo);
    for job in ["Filed", "Returned"] {
        write(&home.join(job), "1.jpg", &photo);
        write(&home.join(job), "1.xmp", job.as_bytes());
    }
    cluster.stop("studio");
    let variables = ["env", &format!("{QUICK_VARIABLE}=1"), &format!("HOME={}", home.display())];
    let _studio = run_comparing(&cluster, &variables);
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    cluster.until("studio", "both are named", |status| {
        named(status).len() == 2 && status["not_backed_up"]["under_way"] == 0
    });

    let drawer = cluster.place("drawer");
    fs::rename(home.join("Filed"), &drawer).expect("moved");
    fs::rename(home.join("Returned"), jobs.join("Returned")).expect("moved");
    let status = cluster.until("studio", "only the filed job counts", |status| {
        let gaps = &status["not_backed_up"];
        gaps["files"] == 1
            && gaps["named"][0]["path"].as_str().is_some_and(|path| path.ends_with("Filed"))
            && gaps.to_string().contains("moved or deleted")
    });
    assert_eq!(status["verdict"], "at-risk");
    fs::rename(drawer, jobs.join("Filed")).expect("moved");
    cluster.until("studio", "it is backed up", |status| status["verdict"] == "safe");
}

#[test]
fn a_renamed_job_with_nested_photos_is_noticed_and_protected_as_a_whole() {
    let mut cluster = Cluster::easily_safe();
    let Some((point, _drive)) = photo_drive(&cluster) else { return };
    let jobs = cluster.place("Jobs");
    let photo = "a photo of the wedding".repeat(40).into_bytes();
    write(&jobs, "Okafor/1.jpg", &photo);
    write(&point, "Jobs/Castle/Card A/DCIM/100CANON/1.jpg", &photo);
    write(&point, "Jobs/Castle/Export/1.jpg", b"an export");
    write(&point, "Jobs/Lake/RAW/Camera A/1.jpg", &photo);
    write(&point, "Jobs/Lake/RAW/Camera A/1.xmp", b"5 stars");
    write(&point, "Jobs/Lake/RAW/Camera B/1.jpg", &photo);
    let _studio = protect_with_search(&mut cluster, &jobs);

    let status = cluster
        .until("studio", "both are named", |status| named(status) == ["Castle/Export", "Lake/RAW/Camera A"]);
    let advice = |at: usize| status["not_backed_up"]["named"][at]["reason"].as_str().expect("a reason");
    assert!(advice(0).ends_with("Jobs/Castle`") && advice(1).ends_with("Finished/Jobs`"), "{status:#}");
}

#[test]
fn a_job_is_found_however_deep_it_lies() {
    let mut cluster = Cluster::easily_safe();
    let Some((point, _drive)) = photo_drive(&cluster) else { return };
    let jobs = cluster.place("Jobs");
    let photo = "a photo of the wedding".repeat(40).into_bytes();
    let deep = "Photos/Work/Weddings/2027/01/Okafor";
    write(&jobs, "Okafor/1.jpg", &photo);
    write(&point.join("Jobs").join(deep), "1.jpg", &photo);
    write(&point.join("Jobs").join(deep), "1.xmp", b"5 stars");
    let _studio = protect_with_search(&mut cluster, &jobs);
    cluster.until("studio", "it is named", |status| named(status) == [deep]);
}

#[test]
fn a_catalog_that_was_moved_out_counts_from_its_next_edit() {
    let mut cluster = Cluster::easily_safe();
    let Some((point, _drive)) = photo_drive(&cluster) else { return };
    let pictures = cluster.place("Pictures");
    write(&pictures, "Lightroom/Main.lrcat", b"Monday");
    write(&point, "Jobs/Of a colleague/Other.lrcat", b"never protected");
    let _studio = protect_with_search(&mut cluster, &pictures);
    cluster
        .until("studio", "it is in", |status| status["verdict"] == "safe" && status["shoots"][0].is_object());

    fs::remove_dir_all(pictures.join("Lightroom")).expect("moved");
    write(&point, "Jobs/Catalog/Main.lrcat", b"Tuesday");
    cluster.until("studio", "it is named", |status| named(status) == ["Catalog/Main.lrcat"]);
    // With a protected folder, the drive is the owner's, and so is the other catalog.
    cluster.ask("studio", &words!["watch", "add", point.join("Jobs/Catalog"), "--shoot-per-folder"]).done();
    cluster.until("studio", "the other is named", |status| named(status) == ["Of a colleague/Other.lrcat"]);
    cluster.ask("studio", &words!["watch", "leave-out"]).done();
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
}

#[test]
fn a_catalog_that_was_exported_with_its_job_counts() {
    let mut cluster = Cluster::easily_safe();
    let Some((point, _drive)) = photo_drive(&cluster) else { return };
    let jobs = cluster.place("Jobs");
    let photo = "a photo of the wedding".repeat(40).into_bytes();
    write(&jobs, "Okafor/1.jpg", &photo);
    write(&point, "Jobs/Travel/Okafor/1.jpg", &photo);
    write(&point, "Jobs/Travel/Travel.lrcat", b"edits on the road");
    let _studio = protect_with_search(&mut cluster, &jobs);
    cluster.until("studio", "it is named", |status| named(status) == ["Travel/Travel.lrcat"]);
}

#[test]
fn a_job_counts_also_in_a_backup_folder_or_under_a_hidden_name() {
    let mut cluster = Cluster::easily_safe();
    let Some((point, _drive)) = photo_drive(&cluster) else { return };
    let backup = point.join("Jobs/Safelight");
    fs::create_dir_all(&backup).expect("made");
    cluster.ask("studio", &words!["volume", "add", backup]).done();
    let jobs = cluster.place("Jobs");
    let photo = "a photo of the wedding".repeat(40).into_bytes();
    write(&jobs, "Okafor/1.jpg", &photo);
    for copy in ["Jobs/Safelight/Okafor", "Jobs/.Okafor"] {
        write(&point.join(copy), "1.jpg", &photo);
        write(&point.join(copy), "1.xmp", b"5 stars");
    }
    let _studio = protect_with_search(&mut cluster, &jobs);
    cluster.until("studio", "both are named", |status| {
        let mut all = named(status);
        all.sort_unstable();
        all == [".Okafor", "Safelight/Okafor"] && status["not_backed_up"].to_string().contains("Move them")
    });
}

#[test]
fn a_photo_that_was_moved_out_before_it_was_stored_is_found() {
    let mut cluster = Cluster::easily_safe();
    let Some((point, _drive)) = photo_drive(&cluster) else { return };
    let jobs = cluster.place("Jobs");
    write(&jobs, "Okafor/1.jpg", b"a photo");
    let _studio = protect_with_search(&mut cluster, &jobs);
    // The files of an open catalog stay pending for as long as the test needs.
    open_catalog(&cluster, "studio", &jobs, "Okafor/Main.lrcat");
    let pending = "Okafor/Main.lrcat-data/pick.jpg";
    write(&jobs, pending, b"the best photo");
    cluster.until("studio", "it waits", |_| {
        cluster.ask("studio", &words!["watch", "list"]).done()["folders"][0]["tally"]["waiting"] == 2
    });

    write(&point, "Jobs/Picks/pick.jpg", b"the best photo");
    fs::remove_file(jobs.join(pending)).expect("moved");
    cluster.until("studio", "it is named", |status| named(status) == ["Picks"]);
}

#[test]
fn a_job_counts_also_if_it_lies_loose_on_a_drive_or_in_the_home_folder() {
    let mut cluster = Cluster::easily_safe();
    let point = cluster.place("media/Client");
    let Some(_drive) = Plugged::of_size(&point, &cluster.place("image"), "ext4", "64M") else { return };
    let home = cluster.place("owner");
    let jobs = cluster.place("Jobs");
    let photo = "a photo of the wedding".repeat(40).into_bytes();
    for top in [&point, &home, &jobs.join("Okafor")] {
        write(top, "1.jpg", &photo);
    }
    write(&home, "notes.txt", b"no work of a job");
    write(&home, "Documents/1.jpg", b"a scan");
    cluster.stop("studio");
    let variables = ["env", &format!("{QUICK_VARIABLE}=1"), &format!("HOME={}", home.display())];
    let _studio = run_comparing(&cluster, &variables);
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    cluster.until("studio", "copies raise no alarm", |status| status["verdict"] == "safe");

    write(&point, "1.xmp", b"5 stars");
    write(&point, "Exports/1.jpg", b"an export");
    write(&home, "1.xmp", b"2 stars");
    let status = cluster.until("studio", "both are named", |status| {
        status["not_backed_up"]["files"].as_u64() >= Some(3) && status["not_backed_up"]["under_way"] == 0
    });
    let mut tops = Vec::from_iter(named(&status).into_iter().map(Path::new));
    tops.sort_unstable();
    assert_eq!(tops, [&point, &home], "{status:#}");
    assert_eq!(status["not_backed_up"]["files"], 3);

    fs::rename(home.join("1.xmp"), jobs.join("Okafor/1.xmp")).expect("moved");
    cluster.ask("studio", &words!["watch", "add", point, "--shoot-per-folder"]).done();
    cluster.until("studio", "it is backed up", |status| status["verdict"] == "safe");

    write(&home, ".config/darktable/library.db", b"a catalog in a hidden folder");
    cluster.until("studio", "it is named", |status| {
        named(status).iter().any(|path| path.ends_with("library.db"))
    });
}

#[test]
fn work_that_leaves_with_its_folder_before_it_is_stored_counts_until_it_is_protected() {
    let cluster = Cluster::easily_safe();
    let jobs = cluster.place("Jobs");
    let archive = cluster.place("Archive");
    write(&jobs, "Okafor/1.jpg", b"a photo");
    fs::create_dir_all(&archive).expect("made");
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    cluster.until("studio", "it is backed up", |status| status["verdict"] == "safe");

    // A catalog that cannot be checked waits for as long as its lock is there.
    let names = ["Moved", "Renamed", "Culled", "Deleted"];
    for name in names {
        write(&jobs, &format!("{name}/{name}.lrcat.lock"), b"locked");
        write(&jobs, &format!("{name}/{name}.lrcat"), name.as_bytes());
    }
    cluster.until("studio", "the catalogs wait", |status| status["not_backed_up"]["files"] == names.len());
    fs::rename(jobs.join("Moved"), archive.join("Moved (done)")).expect("moved");
    fs::rename(jobs.join("Renamed"), jobs.join("Smith")).expect("renamed");
    fs::remove_file(jobs.join("Culled/Culled.lrcat")).expect("culled");
    fs::remove_dir_all(jobs.join("Deleted")).expect("deleted");
    let status = cluster.until("studio", "two are missed", |status| departed(status).len() >= 2);
    assert_eq!(departed(&status), ["Deleted", "Moved"]);
    assert_eq!(status["verdict"], "at-risk");

    cluster.ask("studio", &words!["watch", "add", archive, "--shoot-per-folder"]).done();
    cluster.until("studio", "the moved one is found", |status| departed(status) == ["Deleted"]);
    for lock in [archive.join("Moved (done)/Moved.lrcat.lock"), jobs.join("Smith/Renamed.lrcat.lock")] {
        fs::remove_file(lock).expect("closed");
    }
    cluster.ask("studio", &words!["watch", "leave-out"]).done();
    cluster.until("studio", "the owner has answered", |status| status["verdict"] == "safe");
}

#[test]
fn a_job_that_leaves_unstored_while_the_node_is_off_is_missed_among_hundreds_with_the_same_file_names() {
    let mut cluster = Cluster::easily_safe();
    let jobs = cluster.place("Jobs");
    write(&jobs, "Okafor/1.jpg", b"a photo");
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    cluster.until("studio", "it is backed up", |status| status["verdict"] == "safe");

    // These catalogs cannot be checked, so they wait. All have one name, and each has a length of its own.
    let count = 300;
    for number in 0..count {
        write(&jobs, &format!("Job {number:03}/Edits.lrcat.lock"), b"locked");
        write(&jobs, &format!("Job {number:03}/Edits.lrcat"), &vec![b'x'; 1 + number]);
    }
    cluster.until("studio", "the catalogs wait", |status| status["not_backed_up"]["files"] == count);
    cluster.kill("studio");
    for name in ["Job 000", "Job 299"] {
        fs::rename(jobs.join(name), cluster.place(name)).expect("moved away");
    }
    fs::rename(jobs.join("Job 150"), jobs.join("Smith")).expect("renamed");
    cluster.start("studio");
    let status = cluster.until("studio", "two are missed", |status| departed(status).len() >= 2);
    assert_eq!(departed(&status), ["Job 000", "Job 299"]);
}

fn departed(status: &Value) -> Vec<&str> {
    let gaps = status["not_backed_up"]["named"].as_array().into_iter().flatten();
    let gone = gaps.filter(|gap| gap["reason"].as_str().is_some_and(|why| why.contains("moved or deleted")));
    let mut names = Vec::from_iter(gone.filter_map(|gap| gap["path"].as_str()?.rsplit(['/', '\\']).next()));
    names.sort_unstable();
    names
}
