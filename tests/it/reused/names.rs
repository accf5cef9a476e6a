//! Different files under one name.

use std::collections::BTreeSet;
use std::path::PathBuf;

use super::{contents, recorded, thin_all, work_in};
use crate::support::camera::{jpeg, shoot};
use crate::support::clock::start_days_ahead;
use crate::support::http::Http;
use crate::support::moments::{fire, fire_destroying, state, studio_and_friend, until_moment};
use crate::support::photos::{noise, write};
use crate::support::{Cluster, assert_same, eventually, fs, tree};
use crate::web::forms::send;
use crate::{photos, words};

const TAKEN: &str = "2021:11:21 14:30:05";

/// The same capture at the same size, in another look.
fn export(look: &str) -> Vec<u8> {
    [jpeg("Z8", TAKEN), look.into()].concat()
}

#[test]
fn a_card_is_edited_exported_twice_thinned_and_freed_and_every_picture_is_back_after_a_fire() {
    let (mut cluster, work) = studio_and_friend();
    work_in(&cluster, "studio", &work);
    let card = photos::card_without_empty_photos(&cluster);
    cluster.ingest("studio", &card, "Smith");
    let job = work.join("Smith");
    let is_nikon = |path: &PathBuf| path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("nef"));
    let raws: Vec<PathBuf> = tree(&job).into_keys().filter(is_nikon).collect();
    assert!(!raws.is_empty());
    let save = |ending: &str, bytes: &dyn Fn(&str) -> Vec<u8>| {
        for raw in &raws {
            fs::write(job.join(raw.with_extension(ending)), bytes(&raw.to_string_lossy())).expect("saved");
        }
    };
    for look in ["Print", "Web"] {
        save("xmp", &|raw| format!("{raw} for {look}").into());
        save("jpeg", &|raw| export(&format!("{raw} for {look}")));
        recorded(&cluster, &work);
        fs::create_dir(job.join(look)).expect("made");
        for name in raws.iter().map(|raw| raw.with_extension("jpeg")) {
            fs::rename(job.join(&name), job.join(look).join(&name)).expect("moved");
        }
        recorded(&cluster, &work);
    }
    let finished = tree(&job);
    assert_eq!(thin_all(&cluster)["versions"], raws.len(), "the first edit of each sidecar");
    let free = || cluster.ask("studio", &words!["working", "free", "Smith"]).done()["freed"]["files"].clone();
    assert_eq!(free(), finished.len());
    cluster.ask("studio", &words!["working", "restore", "Smith"]).done();
    assert_same(&finished, &job);
    free();
    recorded(&cluster, &work);
    shoot(&cluster.place("other"), "IMG_1", "Z6", TAKEN);
    cluster
        .ask("studio", &words!["ingest", cluster.place("other"), "--shoot", "Jones", "--no-working-copy"])
        .done();

    fire(&mut cluster, &[]);
    let back = cluster.place("back");
    let (_, page) = send(
        &Http::of(&cluster, "new"),
        "/recover/photos",
        "/recover/restore",
        &[("folder", &back.to_string_lossy())],
    );
    assert!(page.contains("Your photos are"), "{page}");
    assert_same(&finished, &back.join("work/Smith"));
    assert_same(&tree(&cluster.place("other")), &back.join("Jones"));
    let came = contents(&back);
    for (path, (_, hash)) in tree(&card) {
        let was_edited = raws.iter().any(|raw| path.ends_with(raw.with_extension("xmp")));
        assert!(was_edited || came.contains(&hash), "{path:?}");
    }

    assert!(page.contains("Make it my working folder"), "{page}");
    let restored = back.join("work");
    let folder = [("working", &*restored.to_string_lossy())];
    send(&Http::of(&cluster, "new"), "/", "/settings/folders/working", &folder);
    fs::write(restored.join("Smith").join(raws[0].with_extension("xmp")), "after the fire").expect("saved");
    until_moment(&cluster, "new", &restored, &state(&restored));
}

#[test]
fn scans_with_the_same_numbers_all_stay_with_their_sidecars() {
    let cluster = Cluster::easily_safe();
    let [work, scans] = ["work", "scans"].map(|name| cluster.place(name));
    work_in(&cluster, "studio", &work);
    let mut all = BTreeSet::new();
    for film in 0..3 {
        // They share a colour profile.
        write(&scans, "scan1.tif", &[noise(0, 0, 100_000), noise(1, film, 100_000)].concat());
        write(&scans, "scan1.xmp", format!("film {film}").as_bytes());
        write(&scans, "contact sheet.pdf", &noise(2, film, 1_000));
        write(&scans, "CaptureOne/Settings/scan1.cos", &noise(3, film, 1_000));
        write(&scans, "Session.cosessiondb", &noise(4, film, 1_000));
        all.extend(contents(&scans));
        cluster.ingest("studio", &scans, "Negatives");
    }
    assert_eq!(contents(&work.join("Negatives")), all);
    fs::remove_dir_all(work.join("Negatives")).expect("removed");
    recorded(&cluster, &work);
    cluster.ask("studio", &words!["working", "forget"]).done();
    assert_eq!(thin_all(&cluster)["versions"], 0);
    assert_eq!(contents(&cluster.restore_all("studio", "latest", &["--latest"])), all);
    cluster.ask("studio", &words!["working", "restore", "Negatives"]).done();
    assert_eq!(contents(&work.join("Negatives")), all);
}

#[test]
fn the_sidecars_of_two_cameras_that_share_a_download_folder_all_stay() {
    let cluster = Cluster::easily_safe();
    let downloads = cluster.place("downloads");
    let take_in = |name: &str, bytes: &[u8]| {
        write(&downloads, name, bytes);
        cluster.ingest("studio", &downloads, "Smith");
        let came = contents(&downloads);
        fs::remove_file(downloads.join(name)).expect("cleared");
        came
    };
    let mut all = take_in("IMG_1.JPG", &jpeg("Z8", TAKEN));
    all.extend(take_in("IMG_1.JPG", &jpeg("Z6", "2021:11:21 16:00:00")));
    for edit in ["Z8 as shot", "Z8 finished", "Z6 finished"] {
        all.extend(take_in("IMG_1.xmp", edit.as_bytes()));
    }
    assert_eq!(thin_all(&cluster)["versions"], 0);
    assert_eq!(contents(&cluster.restore_all("studio", "latest", &["--latest"])), all);
}

#[test]
fn a_scan_that_another_was_saved_over_keeps_its_sidecar() {
    let cluster = Cluster::easily_safe();
    let work = cluster.place("work");
    work_in(&cluster, "studio", &work);
    for film in 0..2 {
        write(&work, "Negatives/scan.tif", &noise(6, film, 1_000));
        write(&work, "Negatives/scan.xmp", format!("film {film}").as_bytes());
        recorded(&cluster, &work);
    }
    assert_eq!(thin_all(&cluster)["versions"], 0);
}

#[test]
fn covers_from_one_template_that_pass_through_a_watched_folder_are_different_files() {
    let cluster = Cluster::easily_safe();
    let exports = cluster.place("exports");
    write(&exports, "notes.txt", b"stays");
    cluster.ask("studio", &words!["watch", "add", exports, "--shoot", "Covers"]).done();
    let mut all = BTreeSet::new();
    for client in ["Smith", "Jones"] {
        write(&exports, "cover.tif", &[noise(5, 0, 1_000_000), client.into()].concat());
        all.extend(contents(&exports));
        recorded(&cluster, &exports);
        fs::remove_file(exports.join("cover.tif")).expect("cleared");
        recorded(&cluster, &exports);
    }
    assert_eq!(contents(&cluster.restore_all("studio", "latest", &["--latest"])), all);
}

#[test]
fn a_copy_on_another_studio_is_replaced_only_by_what_was_saved_over_it() {
    let mut cluster = Cluster::easily_safe();
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    let [desk, road] = ["desk", "road"].map(|name| cluster.place(name));
    work_in(&cluster, "studio", &desk);
    work_in(&cluster, "laptop", &road);
    shoot(&cluster.place("card"), "IMG_1", "Z8", TAKEN);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    let follow = || {
        recorded(&cluster, &desk);
        eventually(|| {
            let reply = cluster.ask("laptop", &words!["working", "restore", "Smith"]);
            if contents(&road).is_superset(&contents(&desk.join("Smith"))) { Ok(()) } else { Err(reply.out) }
        });
    };
    write(&desk, "Smith/IMG_1.tif", &export("colour"));
    write(&desk, "Smith/cover.jpg", &export("approved"));
    follow();
    fs::rename(road.join("Smith/cover.jpg"), road.join("Smith/approved.jpg")).expect("renamed");
    until_moment(&cluster, "laptop", &road, &state(&road));
    write(&desk, "Smith/cover.jpg", &export("changed later"));
    let whole = fs::read(desk.join("Smith/IMG_1.NEF")).expect("there");
    fs::rename(desk.join("Smith/IMG_1.tif"), desk.join("Smith/colour.tif")).expect("renamed");
    recorded(&cluster, &desk);
    write(&desk, "Smith/IMG_1.tif", &export("mono"));
    write(&desk, "Smith/IMG_1.JPG", &export("retouched"));
    write(&desk, "Smith/IMG_1.xmp", b"brighter");
    write(&desk, "Smith/IMG_1.NEF", &whole[..whole.len() - 100]);
    follow();
    for (name, wanted) in [
        ("IMG_1.JPG", export("retouched")),
        ("IMG_1.xmp", b"brighter".to_vec()),
        ("IMG_1.NEF", whole),
        ("approved.jpg", export("approved")),
        ("colour.tif", export("colour")),
        ("IMG_1.tif", export("mono")),
    ] {
        assert!(fs::read(road.join("Smith").join(name)).expect(name) == wanted, "{name}");
    }
}

#[test]
fn an_open_catalog_is_not_replaced_under_its_editor() {
    let cluster = Cluster::easily_safe();
    let work = cluster.place("work");
    let drive = cluster.place("drive");
    work_in(&cluster, "studio", &work);
    let edit = |folder: &PathBuf, statements: &str| {
        let editor = rusqlite::Connection::open(folder.join("Job.cosessiondb")).expect("opened");
        editor.execute_batch(statements).expect("saved");
        editor
    };
    fs::create_dir(&drive).expect("made");
    edit(&drive, "PRAGMA journal_mode = wal; CREATE TABLE edits AS SELECT randomblob(600000)");
    cluster.ingest("studio", &drive, "Job");
    let catalog = work.join("Job/Job.cosessiondb");
    let before = fs::read(&catalog).expect("copied");
    let editor = edit(&work.join("Job"), "SELECT count(*) FROM edits");
    edit(&drive, "CREATE TABLE more(settings)");
    let again = cluster.ask("studio", &words!["ingest", drive, "--shoot", "Job"]);
    assert!(again.out.contains("this catalog is open"), "{again:#?}");
    assert!(fs::read(&catalog).expect("there") == before);
    drop(editor);
    cluster.ask("studio", &words!["working", "restore", "Job"]).done();
    assert_eq!(contents(&work.join("Job")), contents(&drive));
}

#[test]
fn a_save_straight_after_going_back_is_no_edit_of_the_work_that_was_undone() {
    let cluster = Cluster::easily_safe();
    let work = cluster.place("work");
    work_in(&cluster, "studio", &work);
    write(&cluster.place("card"), "IMG_1.xmp", b"as shot");
    cluster.ingest("studio", &cluster.place("card"), "Job");
    let first = recorded(&cluster, &work);
    write(&work, "Job/IMG_1.xmp", b"finished");
    recorded(&cluster, &work);
    let finished = contents(&work.join("Job"));
    cluster.ask("studio", &words!["working", "restore", "--as-of", first]).done();
    write(&work, "Job/IMG_1.xmp", b"another try");
    recorded(&cluster, &work);
    thin_all(&cluster);
    cluster.ask("studio", &words!["restore", "Job", "--to", cluster.place("back")]).done();
    assert!(contents(&cluster.place("back")).is_superset(&finished));
}

#[cfg(target_os = "linux")]
#[test]
fn a_clock_that_is_a_year_ahead_thins_nothing_early() {
    let mut cluster = Cluster::easily_safe();
    for edit in ["as shot", "second", "third", "latest"] {
        write(&cluster.place("job"), "IMG_1.xmp", edit.as_bytes());
        cluster.ingest("studio", &cluster.place("job"), "Job");
    }
    cluster.stop("studio");
    let Some(_node) = start_days_ahead(&cluster, "studio", 400) else { return };
    let due = |span: &str| {
        eventually(|| {
            let reply =
                cluster.ask("studio", &words!["thin", "--all", span, "--daily", span, "--weekly", span]);
            if reply.code == Some(0) { Ok(reply.done()["versions"].clone()) } else { Err(reply.out) }
        })
    };
    assert_eq!([due("30d"), due("1s")], [0, 2]);
}

#[test]
fn a_save_that_a_crash_left_as_zeros_thins_nothing() {
    let (cluster, work) = studio_and_friend();
    for (sound, crashed) in [(b"one", b"ONE"), (b"two", &[0; 3])] {
        write(&work, "Job/sound.xmp", sound);
        write(&work, "Job/crashed.xmp", crashed);
        recorded(&cluster, &work);
    }
    assert_eq!(thin_all(&cluster)["versions"], 1);
    assert!(contents(&cluster.restore_all("studio", "back", &[])).contains(blake3::hash(b"ONE").as_bytes()));
}

#[test]
fn an_old_copy_in_the_new_working_folder_is_named_and_hides_no_work() {
    let (mut cluster, work) = studio_and_friend();
    write(&work, "Job/untouched.xmp", b"as shot");
    for edit in ["first look", "finished"] {
        write(&work, "Job/IMG_1.xmp", edit.as_bytes());
        recorded(&cluster, &work);
    }
    let finished = contents(&work.join("Job"));
    fire_destroying(&mut cluster, &[&work], &[]);
    let new = cluster.place("from the drawer");
    write(&new, "Job/IMG_1.xmp", b"first look");
    work_in(&cluster, "new", &new);
    eventually(|| {
        let folder = cluster.ask("new", &words!["working"]);
        if folder.code == Some(3) && folder.json()["files"] == 1 { Ok(()) } else { Err(folder.out) }
    });
    let said = cluster.ask("new", &words!["working", "restore"]);
    assert!(said.err.contains("Job/IMG_1.xmp as Job/IMG_1 (other 2).xmp"), "{said:#?}");
    assert!(contents(&cluster.restore_all("new", "latest", &["--latest"])).is_superset(&finished));
}

#[test]
fn exports_that_come_one_by_one_keep_their_folder_in_the_shoot() {
    let cluster = Cluster::easily_safe();
    let work = cluster.place("work");
    work_in(&cluster, "studio", &work);
    for name in ["a", "b"] {
        for look in ["Print", "Web"] {
            write(&work, &format!("Job/{look}/{name}.jpg"), &export(&format!("{look} {name}")));
        }
        recorded(&cluster, &work);
    }
    assert_same(&tree(&work.join("Job")), &cluster.restore_all("studio", "back", &[]).join("Job"));
}

#[test]
fn a_working_folder_that_moved_to_another_disk_comes_back_once() {
    let cluster = Cluster::easily_safe();
    let [small, large, back] = ["small", "large", "back"].map(|name| cluster.place(name));
    for (work, own) in [(&small, "left behind"), (&large, "added")] {
        for name in ["a", "b", own] {
            write(work, &format!("Job/{name}.jpg"), &export(name));
        }
        work_in(&cluster, "studio", work);
        recorded(&cluster, work);
    }
    send(
        &Http::of(&cluster, "studio"),
        "/recover/photos",
        "/recover/restore",
        &[("folder", &back.to_string_lossy())],
    );
    assert_same(&tree(&large.join("Job")), &back.join("large/Job"));
    assert!(back.join("small/Job/left behind.jpg").exists());
    assert_eq!(tree(&back).len(), 4);
}
