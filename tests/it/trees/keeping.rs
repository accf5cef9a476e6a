//! What a moment keeps, and what it leaves out.

use std::path::Path;

use super::studio;
use crate::support::folders::{not_backed_up, text, until_files};
use crate::support::moments::{state, until_moment};
use crate::support::photos::write;
use crate::support::{fs, tree, warns};
use crate::words;
use safelight_platform::fs::tags;

#[cfg(unix)]
#[test]
fn a_link_to_an_unplugged_drive_is_not_backed_up_and_a_broken_one_is_no_alarm() {
    let (cluster, work) = studio();
    std::os::unix::fs::symlink("no/where", work.join("Smith/broken")).expect("linked");
    std::os::unix::fs::symlink("/Volumes/Never plugged in/Smith", work.join("Smith/raws")).expect("linked");
    let status = cluster.until("studio", "the link counts", |status| {
        status["verdict"] == "at-risk" && status["not_backed_up"]["under_way"] == 0
    });
    assert_eq!(status["not_backed_up"]["files"], 1, "{status:#}");
    assert!(status["not_backed_up"].to_string().contains("Never plugged in"), "{status:#}");
}

#[cfg(unix)]
#[test]
fn tags_and_links_come_back_and_no_link_is_followed() {
    let (cluster, work) = studio();
    let (outside, tag) = (cluster.place("outside"), vec![(b"user.xdg.tags".to_vec(), b"Album".to_vec())]);
    write(&outside, "private.jpg", b"not hers to back up");
    let tagged = ["Smith", "Smith/IMG_1.NEF"];
    tagged.iter().for_each(|path| {
        fs::File::open(work.join(path))
            .and_then(|file| tags::write(&file, &tag, &Vec::new()))
            .expect("tagged")
    });
    std::os::unix::fs::symlink(&outside, work.join("Smith/link")).expect("linked");
    let status = cluster
        .until("studio", "the link is named", |status| warns(status, "and its target is not backed up"));
    assert!(status["verdict"] == "at-risk" && status["not_backed_up"]["files"] == 1, "{status:#}");
    cluster.ask("studio", &words!["watch", "leave-out"]).done();
    cluster.ask("studio", &words!["working", "restore"]).done();
    let [copy, bare] = ["copy", "bare"].map(|name| cluster.place(name));
    assert_eq!(cluster.ask("studio", &words!["restore", "--folder", work, "--to", copy]).done()["files"], 9);
    cluster
        .homeless(&words![
            "salvage",
            cluster.volume("studio", "hdd"),
            "--phrase-file",
            cluster.phrase(),
            "--folder",
            work,
            "--to",
            bare
        ])
        .done();
    fs::rename(work.join("Smith"), cluster.place("bin")).expect("removed");
    // If a scan has missed the link meanwhile, it counts as not backed up again, and the exit code says so.
    assert_eq!(cluster.ask("studio", &words!["working", "restore"]).json()["missing"], 0);
    for top in [work, copy, bare] {
        assert!(tagged.iter().all(|path| tags::read(&top.join(path)).0 == tag), "{top:?}");
        assert_eq!(fs::read_link(top.join("Smith/link")).expect("a link"), outside);
    }
    assert_eq!(tree(&outside).len(), 1);
}

#[test]
fn the_owner_leaves_things_out_by_folder_or_pattern_and_takes_that_back() {
    let (cluster, work) = studio();
    let said =
        text(&cluster, &words!["watch", "exclude", work.join("Smith/Try [1]"), "*.psb", "*.NEF", "*.JPG"]);
    assert!(said.contains("*.psb in all folders") && said.contains("CaptureOne/Cache"), "{said}");
    for path in ["Try [1]/a.tif", "big.psb", "CaptureOne/Cache/a.cop", "$RECYCLE.BIN/a.jpg", "kept.tif"] {
        write(&work.join("Smith"), path, path.as_bytes());
    }
    assert_eq!(cluster.ask("studio", &words!["working", "restore"]).done()["files"], 4);
    until_files(&cluster, "Smith", 10);
    assert!(!warns(&cluster.status("studio"), "missing"));
    assert_eq!(
        cluster.ask("studio", &words!["send", "Smith", "*.JPG"]).done()["files"],
        3,
        "they were not culled"
    );
    cluster.ask("studio", &words!["watch", "exclude", "--remove", "*.psb"]).done();
    until_files(&cluster, "Smith", 11);
}

#[test]
fn a_stored_photo_that_a_cloud_has_evicted_is_still_stored() {
    let (cluster, work) = studio();
    ["IMG_1.NEF", "new.NEF"]
        .iter()
        .for_each(|name| write(&work, &format!("Smith/.{name}.icloud"), b"a stub"));
    fs::remove_file(work.join("Smith/IMG_1.NEF")).expect("evicted");
    assert_eq!(cluster.ask("studio", &words!["working", "restore"]).exit(3)["files"], 9);
    assert_eq!(not_backed_up(&cluster.status("studio")), ["new.NEF"]);
}

#[test]
fn a_freed_job_that_is_left_out_keeps_its_path() {
    let (cluster, work) = studio();
    let (all, job) = (tree(&work), work.join("Smith"));
    cluster.ask("studio", &words!["working", "free", "Smith"]).done();
    fs::create_dir_all(&job).expect("made");
    cluster.ask("studio", &words!["watch", "exclude", job]).done();
    let said = cluster.ask("studio", &words!["working", "restore", "Smith"]);
    assert!(said.out.contains("you excluded its folder from") && tree(&work).is_empty(), "{said:#?}");
    cluster.ask("studio", &words!["watch", "exclude", "--remove", job]).done();
    cluster.ask("studio", &words!["working", "restore", "Smith"]).done();
    assert_eq!(tree(&work), all);
}

#[test]
fn an_open_capture_one_catalog_is_backed_up_without_its_lock_and_is_not_written_to() {
    let (cluster, work) = studio();
    ["writelock", "Adjustments/1.comask"]
        .iter()
        .for_each(|name| write(&work.join("M.cocatalog"), name, b"x"));
    let mut without_lock = state(&work);
    without_lock.remove(Path::new("M.cocatalog/writelock")).expect("it is on disk");
    let before = until_moment(&cluster, "studio", &work, &without_lock);
    let mask = "M.cocatalog/Adjustments/1.comask";
    fs::remove_file(work.join(mask)).expect("deleted");
    let said = cluster.ask("studio", &words!["working", "restore", "--as-of", before, "--only", mask]);
    assert!(!work.join(mask).exists() && format!("{said:?}").contains("is open"), "{said:#?}");
}
