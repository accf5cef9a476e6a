//! The working folder: filled by the ingest, a source of edits, and never what counts.

use std::path::{Path, PathBuf};

use crate::support::camera::{jpeg, shoot};
use crate::support::cluster::shoot_of;
use crate::support::folders::{edit_keeping_date, until_files};
use crate::support::moments::{fire_destroying, state, studio_and_friend, until_moment};
use crate::support::photos::write;
use crate::support::{Cluster, assert_same, column, fs, tree, warns};
use crate::words;

const DAY: &str = "2021/2021-11-21 Smith";

/// A studio that has taken in an `IMG_1` of each of two cameras, and the folder of their working copies.
fn two_cameras() -> (Cluster, PathBuf) {
    let cluster = Cluster::easily_safe();
    let work = cluster.place("work");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    for (camera, time) in [("Z8", "2021:11:21 14:30:05"), ("Z6", "2021:11:21 15:00:00")] {
        shoot(&cluster.place(camera), "IMG_1", camera, time);
        let taken = cluster.ingest("studio", &cluster.place(camera), "Smith");
        assert_eq!(taken["working_copy"]["files"], 3, "{taken}");
    }
    (cluster, work.join(DAY))
}

fn names(folder: &Path) -> Vec<String> {
    tree(folder).keys().map(|path| path.display().to_string()).collect()
}

#[test]
fn edits_come_back_as_versions_of_the_right_photo() {
    crate::support::process::use_real_delays();
    let (cluster, day) = two_cameras();
    assert_eq!(
        names(&day),
        ["IMG_1 (2).JPG", "IMG_1 (2).NEF", "IMG_1 (2).xmp", "IMG_1.JPG", "IMG_1.NEF", "IMG_1.xmp"]
    );
    let again = cluster.ingest("studio", &cluster.place("Z6"), "Smith");
    assert_eq!((&again["working_copy"]["files"], again["rolls"].to_string()), (&0.into(), "[]".into()));

    // The shoot and its folder get other names, and the work goes on.
    cluster.ask("studio", &words!["shoot", "rename", "Smith", "Smith wedding"]).done();
    let moved = day.with_file_name("The Smiths");
    fs::rename(&day, &moved).expect("renamed");
    write(&moved, "IMG_1.xmp", b"as shot");
    write(&moved, "IMG_1 (2).xmp", b"brighter");
    write(&moved, "Exports/best.jpg", b"an export");
    until_files(&cluster, "Smith wedding", 8);
    let versions = cluster.ask("studio", &words!["versions", "smith", "xmp"]).done();
    assert_eq!(
        column(&versions["files"], "path"),
        ["DCIM/IMG_1 (2).xmp", "DCIM/IMG_1 (2) (earlier 1).xmp", "DCIM/IMG_1.xmp"]
    );
    let back = cluster.restore_all("studio", "back", &[]);
    assert_eq!(tree(&back).len(), 8, "nothing went to another shoot");
    for (path, text) in
        [("DCIM/IMG_1 (2).xmp", "brighter"), ("DCIM/IMG_1.xmp", "as shot"), ("Exports/best.jpg", "an export")]
    {
        assert_eq!(fs::read_to_string(back.join("Smith wedding").join(path)).expect("back"), text);
    }
    let is_noted = |_: &_| cluster.ask("studio", &words!["working"]).done()["files"] == 7;
    cluster.until("studio", "the move is noted, and nothing is missed", is_noted);
}

#[test]
fn a_later_version_replaces_a_copy_and_never_an_edit() {
    let (cluster, day) = two_cameras();
    write(&day, "IMG_1 (2).xmp", b"edited here");
    write(&day, "IMG_2.xmp", b"a stranger's");
    // Lightroom keeps writing, so the library has not got it.
    let editing = std::sync::atomic::AtomicBool::new(true);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for _ in (0..1200).take_while(|_| editing.load(std::sync::atomic::Ordering::Relaxed)) {
                fs::File::open(day.join("IMG_1 (2).xmp"))
                    .and_then(|file| file.set_modified(std::time::SystemTime::now()))
                    .expect("there");
                std::thread::sleep(std::time::Duration::from_millis(100));
            }
        });
        shoot(&cluster.place("Z8"), "IMG_2", "Z8", "2021:11:21 16:00:00");
        for camera in ["Z8", "Z6"] {
            write(&cluster.place(camera), "DCIM/IMG_1.xmp", format!("rated in the {camera}").as_bytes());
            cluster.ingest("studio", &cluster.place(camera), "Smith");
        }
        editing.store(false, std::sync::atomic::Ordering::Relaxed);
    });
    let texts = ["IMG_1.xmp", "IMG_1 (2).xmp", "IMG_2.xmp", "IMG_2 (2).xmp"]
        .map(|name| fs::read_to_string(day.join(name)).expect(name));
    assert_eq!(texts, ["rated in the Z8", "edited here", "a stranger's", "as shot"]);
}

#[test]
fn deleting_there_deletes_nothing_and_many_at_once_are_asked_about() {
    let (cluster, day) = two_cameras();
    let all = tree(&day);
    let lose = || {
        fs::rename(&day, cluster.place("bin"))
            .and_then(|()| fs::remove_dir_all(cluster.place("bin")))
            .expect("removed");
        cluster.until("studio", "people are asked", |status| warns(status, "6 files are missing"));
    };
    lose();
    cluster.ask("studio", &words!["working", "restore"]).done();
    assert_same(&all, &day);
    lose();
    assert_eq!(cluster.ask("studio", &words!["working", "forget"]).done()["files"], 0);
    assert!(!warns(&cluster.status("studio"), "missing"));
    cluster.ask("studio", &words!["working", "restore", "Smith"]).done();
    assert_same(&all, &day);
}

#[test]
fn a_working_folder_that_is_not_mounted_holds_up_no_backup() {
    let (cluster, day) = two_cameras();
    let (work, away, card) = (cluster.place("work"), cluster.place("away"), cluster.place("Z8"));
    fs::rename(&work, &away).and_then(|()| fs::create_dir(&work)).expect("unmounted");
    shoot(&card, "IMG_2", "Z8", "2021:11:21 16:00:00");
    let taken = cluster.ask("studio", &words!["ingest", card, "--shoot", "Smith"]).exit(3);
    assert!(
        taken["safe_to_format"] == true && taken["working_copy"]["problem"].to_string().contains("not there"),
        "{taken}"
    );
    fs::remove_dir(&work).expect("nothing was written in its place");
    fs::rename(&away, &work).expect("mounted");
    assert_eq!(
        cluster.ingest("studio", &card, "Smith")["working_copy"]["files"],
        3,
        "the same command goes on"
    );
    assert_eq!(names(&day).len(), 9);
}

#[test]
fn templates_belong_to_cameras_folders_and_restores() {
    let cluster = Cluster::easily_safe();
    let [work, card, tethered] = ["work", "card", "tethered"].map(|name| cluster.place(name));
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    cluster.ask("studio", &words!["naming", "set", "all/{client}_{seq:2}{ext:lower}"]).done();
    cluster.ask("studio", &words!["naming", "set", "all/{date:%d_%H%M}{ext}", "--camera", "z6"]).done();
    write(&card, "a.JPG", &jpeg("Z6", "2021:11:21 23:30:00"));
    write(&card, "b.JPG", &jpeg("Z8", "2021:11:21 23:45:00"));
    let ingest = words!["ingest", card, "--shoot", "Smith", "--client", "Ada", "--clock", "z6=+1h"];
    let preview = cluster.ask("studio", &[&ingest[..], &words!["--dry-run"]].concat()).done();
    assert_eq!(column(&preview["files"], "name"), ["all/22_0030.JPG", "all/Ada_01.jpg"]);
    assert!(shoot_of(&cluster.status("studio"), "Smith").is_none());
    cluster.ask("studio", &ingest).done();
    assert_eq!(names(&work.join("all")), ["22_0030.JPG", "Ada_01.jpg"]);
    assert_same(&tree(&card), &cluster.restore_all("studio", "back", &[]).join("Smith"));
    let named = cluster.restore_all("studio", "named", &["--name-template", "{camera}{ext}"]);
    assert_eq!(names(&named), ["Z6.JPG", "Z8.JPG"]);

    write(&tethered, "c.JPG", &jpeg("Z6", "2021:11:23 10:00:00"));
    cluster.ask("studio", &words!["watch", "add", tethered, "--name-template", "{shoot}/{seq}{ext}"]).done();
    cluster.until("studio", "the tethered photo is copied", |_| work.join("tethered/0001.JPG").exists());
}

#[test]
fn recent_shoots_of_other_computers_are_fetched() {
    let cluster = Cluster::three_sites();
    let (work, now) = (cluster.place("work"), chrono::Local::now().format("%Y:%m:%d %H:%M:%S").to_string());
    cluster.ask("studio", &words!["config", "keep.local", "90d"]).refused(&["working folder"]);
    cluster.ask("friend", &words!["config", "working.folder", work]).refused(&["cannot read"]);
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    cluster.ask("studio", &words!["naming", "set", "{shoot}/{stem}{ext}"]).done();
    for (name, time) in [("old", "2019:05:11 12:00:00"), ("recent", &now)] {
        shoot(&cluster.place(name), "IMG_1", "Z8", time);
        cluster.ingest("friend", &cluster.place(name), name);
        cluster.until_safe("studio", name);
    }
    cluster.ask("studio", &words!["config", "keep.local", "90d"]).done();
    cluster.until("studio", "it is here", |_| cluster.ask("studio", &words!["working"]).done()["files"] == 3);
    assert_same(&tree(&cluster.place("recent/DCIM")), &work.join("recent"));
    assert!(!work.join("old").exists());
}

#[test]
fn no_edit_is_missed_undone_or_given_to_another_photo() {
    let cluster = Cluster::easily_safe();
    let (work, day) = (cluster.place("work"), cluster.place("work").join(DAY));
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    for (camera, time) in [("Z8", "2021:11:21 14:30:05"), ("Z6", "2021:11:21 15:00:00")] {
        write(&cluster.place(camera), "1.JPG", &jpeg(camera, time));
        cluster.ingest("studio", &cluster.place(camera), "Smith");
    }
    write(&day, "1 (2).xmp", b"3 stars");
    until_files(&cluster, "Smith", 3);
    edit_keeping_date(&day.join("1 (2).xmp"), "5 stars");
    write(&day, "1.xmp", b"in colour");
    write(&day, "BW/1.JPG", &fs::read(day.join("1.JPG")).expect("there"));
    write(&day, "BW/1.xmp", b"in black and white");
    write(&day, "1 (2).JPG", b"retouched");
    let edited = tree(&day);
    until_files(&cluster, "Smith", 8);
    cluster.ingest("studio", &cluster.place("Z6"), "Smith");
    assert_same(&edited, &day);
    assert_same(&edited, &cluster.restore_all("studio", "back", &["--exclude", "*earlier*"]).join("Smith"));
}

#[test]
fn a_sidecar_that_was_saved_back_is_the_latest_after_a_fire() {
    let (mut cluster, work) = studio_and_friend();
    let day = work.join(DAY);
    write(&cluster.place("card"), "1.JPG", &jpeg("Z8", "2021:11:21 14:30:05"));
    write(&cluster.place("card"), "1.xmp", b"3 stars");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    for text in ["rejected", "3 stars"] {
        write(&day, "1.xmp", text.as_bytes());
        until_moment(&cluster, "studio", &work, &state(&work));
    }
    fire_destroying(&mut cluster, &[&work], &[]);
    let back = cluster.restore_all("new", "back", &["--latest"]);
    assert_eq!(fs::read_to_string(back.join("Smith/1.xmp")).expect("there"), "3 stars");
}

#[test]
fn a_working_folder_that_may_belong_on_an_absent_drive_gets_a_warning() {
    let cluster = Cluster::easily_safe();
    for (folder, is_doubtful) in [("work", false), ("Photos SSD/work", true)] {
        let chosen = cluster.ask("studio", &words!["config", "working.folder", cluster.place(folder)]);
        assert_eq!(chosen.err.contains("not plugged in"), is_doubtful, "{chosen:#?}");
        assert!(cluster.place(folder).is_dir());
    }
}
