//! A job lies, and is shown, as it is in her folders now.

use std::path::{Path, PathBuf};

use super::studio;
use crate::reused::{contents, recorded, work_in};
use crate::support::folders::until_files;
use crate::support::http::Http;
use crate::support::moments::{state, until_moment};
use crate::support::photos::write;
use crate::support::{Cluster, assert_same, column, fs, tree};
use crate::web::client::{Client, send};
use crate::words;

/// Renames one photo, culls another, and exports.
pub(super) fn sort(job: &Path) {
    write(job, "Output/Web/best.jpg", b"an export");
    for ending in ["NEF", "JPG", "xmp"] {
        fs::rename(job.join(format!("IMG_1.{ending}")), job.join(format!("Ceremony.{ending}")))
            .expect("renamed");
        fs::remove_file(job.join(format!("IMG_2.{ending}"))).expect("culled");
    }
}

/// Waits until the laptop knows the `desk` as it is now, and all `files` of the job.
pub(super) fn until_known(cluster: &Cluster, desk: &Path, files: u64) {
    until_moment(cluster, "laptop", desk, &state(desk));
    cluster.until("laptop", "it has the shoot", |status| {
        status["verdict"] == "safe" && status["shoots"][0]["files"] == files
    });
}

/// Fetches the job, with one file more than the card had, on a second studio. Returns its working folder.
pub(super) fn take_along(cluster: &mut Cluster, desk: &Path) -> PathBuf {
    let road = cluster.place("road");
    recorded(cluster, desk);
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    work_in(cluster, "laptop", &road);
    until_known(cluster, desk, 10);
    assert!(cluster.ask("laptop", &words!["working", "restore"]).err.contains("safelight takeover"));
    cluster.ask("laptop", &words!["working", "restore", "Smith"]).done();
    assert_same(&tree(desk), &road);
    road
}

#[test]
fn a_catalog_that_was_changed_on_two_studios_comes_once_the_other_is_renamed() {
    let (mut cluster, desk) = studio();
    write(&desk, "Smith/Job.lrcat", b"imported");
    let road = take_along(&mut cluster, &desk);
    let fetch = || cluster.ask("laptop", &words!["working", "restore", "Smith"]);
    let both = || {
        ["Job", "Mine"].map(|name| fs::read_to_string(road.join(format!("Smith/{name}.lrcat"))).expect(name))
    };
    write(&road, "Smith/Job.lrcat", b"rated");
    write(&desk, "Smith/Job.lrcat", b"developed");
    until_known(&cluster, &desk, 12);
    assert!(fetch().out.contains("rename this one"));
    fs::rename(road.join("Smith/Job.lrcat"), road.join("Smith/Mine.lrcat")).expect("renamed");
    fetch().done();
    assert_eq!(both(), ["developed", "rated"]);
    write(&desk, "Smith/Job.lrcat", b"retouched");
    until_known(&cluster, &desk, 13);
    fetch().done();
    assert_eq!(both(), ["retouched", "rated"]);
}

#[test]
fn a_job_is_fetched_as_it_lies_and_edits_of_two_studios_come_together() {
    let (mut cluster, desk) = studio();
    sort(&desk.join("Smith"));
    let road = take_along(&mut cluster, &desk);
    write(&desk, "Smith/Ceremony.xmp", b"developed");
    write(&road, "Smith/Ceremony.xmp", b"five stars");
    write(&road, "Smith/IMG_3.xmp", b"cropped");
    for node in ["studio", "laptop"] {
        cluster.ask(node, &words!["config", "keep.local", "20000d"]).done();
    }
    cluster.until("studio", "both have all", |_| {
        let has = |top: &Path, name: &str, text: &str| {
            fs::read(top.join("Smith").join(name)).is_ok_and(|found| found == text.as_bytes())
        };
        has(&desk, "IMG_3.xmp", "cropped")
            && has(&desk, "Ceremony (other 2).xmp", "five stars")
            && has(&road, "Ceremony (other 2).xmp", "developed")
    });
    assert_eq!(contents(&desk.join("Smith")), contents(&road.join("Smith")));
}

#[test]
fn an_edit_of_another_studio_follows_its_photo_into_a_link_or_out_of_it() {
    let (mut cluster, desk) = studio();
    write(&desk, "Smith/Output/Web/best.jpg", b"an export");
    let road = take_along(&mut cluster, &desk);
    sort(&road.join("Smith"));
    until_moment(&cluster, "laptop", &road, &state(&road));
    write(&desk, "Smith/IMG_1.xmp", b"of the ceremony");
    write(&desk, "Smith/IMG_2.xmp", b"of the reject");
    until_known(&cluster, &desk, 12);
    let found = |name: &str| cluster.ask("laptop", &words!["find", name]).done()["files"].clone();
    assert_eq!(column(&found("IMG_1.xmp"), "today"), ["Ceremony.xmp"]);
    assert_eq!(cluster.ask("laptop", &words!["send", "Smith", "*.xmp"]).done()["files"], 2);
}

#[test]
fn going_back_and_undoing_it_makes_no_conflict() {
    let (mut cluster, desk) = studio();
    let morning = recorded(&cluster, &desk);
    write(&desk, "Smith/IMG_1.xmp", b"developed");
    let noon = recorded(&cluster, &desk);
    let road = take_along(&mut cluster, &desk);
    for time in [morning, noon] {
        cluster.ask("studio", &words!["working", "restore", "--as-of", time]).done();
    }
    write(&desk, "Smith/notes.txt", b"tells that the laptop has heard of it");
    until_known(&cluster, &desk, 13);
    cluster.ask("laptop", &words!["working", "restore", "Smith"]).done();
    write(&road, "Smith/IMG_1.xmp", b"cropped");
    until_moment(&cluster, "studio", &road, &state(&road));
    until_files(&cluster, "Smith", 14);
    cluster.ask("studio", &words!["working", "restore", "Smith"]).done();
    assert_same(&tree(&road), &desk);
}

#[test]
fn search_pages_and_new_links_have_todays_names_and_no_rejects() {
    let (cluster, work) = studio();
    assert_eq!(cluster.ask("studio", &words!["find", "Ceremony"]).json()["total"], 0);
    sort(&work.join("Smith"));
    recorded(&cluster, &work);
    assert_eq!(
        column(&cluster.ask("studio", &words!["find", "Ceremony.NEF"]).done()["files"], "today"),
        ["Ceremony.NEF"]
    );
    let zip = Client::open(&cluster, &send(&cluster, &["Smith", "*.JPG"])).get("/zip").body;
    let zip = String::from_utf8_lossy(&zip);
    assert_eq!(
        ["Ceremony.JPG", "IMG_1.JPG", "IMG_2.JPG", "IMG_3.JPG"].map(|name| zip.contains(name)),
        [true, false, false, true]
    );
    let [now, culled] = ["", "?culled=yes"]
        .map(|query| Http::of(&cluster, "studio").get(&format!("/shoots/Smith{query}")).text());
    assert!(now.contains("Ceremony") && now.contains("1 culled photo") && !now.contains("IMG_2"), "{now}");
    assert!(culled.contains("IMG_2") && !culled.contains("Ceremony"), "{culled}");

    cluster.ask("studio", &words!["working", "restore", "--only", "Smith/IMG_2.NEF"]).done();
    assert!(work.join("Smith/IMG_2.NEF").exists(), "a cull can be undone");
    fs::rename(work.join("Smith"), cluster.place("bin")).expect("removed");
    recorded(&cluster, &work);
    cluster.ask("studio", &words!["working", "forget"]).done();
    assert_eq!(cluster.ask("studio", &words!["send", "Smith"]).done()["files"], 8, "as it last lay");
}

#[test]
fn an_imported_archive_goes_on_as_a_watched_folder_and_its_jobs_are_fetched_as_they_lay() {
    let (cluster, work) = studio();
    let archive = cluster.place("archive");
    write(&archive, "2019/Wedding/RAW/a.CR3", b"an old photo");
    cluster.ask("studio", &words!["ingest", archive, "--shoot-per-folder"]).done();
    cluster.ask("studio", &words!["watch", "add", archive, "--shoot-per-folder"]).done();
    write(&archive, "2019/Wedding/Album/a.jpg", b"for the album");
    write(&archive, "2020/Portraits/b.CR3", b"a new job");
    until_files(&cluster, "Wedding", 2);
    until_files(&cluster, "Portraits", 1);
    recorded(&cluster, &archive);
    cluster.ask("studio", &words!["working", "restore", "Wedding"]).done();
    assert_same(&tree(&archive.join("2019")), &work.join("2019"));
}

#[test]
fn one_file_goes_back_alone() {
    let (cluster, work) = studio();
    let morning = recorded(&cluster, &work);
    ["IMG_1.xmp", "IMG_2.xmp"].iter().for_each(|name| write(&work.join("Smith"), name, b"a preset"));
    recorded(&cluster, &work);
    let back =
        |path: &str| cluster.ask("studio", &words!["working", "restore", "--as-of", morning, "--only", path]);
    back("Smith/IMG_1.xmp").done();
    assert!(back("Smyth").out.contains("did not contain 'Smyth'"));
    assert_eq!(
        ["IMG_1.xmp", "IMG_2.xmp"].map(|name| fs::read_to_string(work.join("Smith").join(name)).expect(name)),
        ["as shot", "a preset"]
    );
}

#[test]
fn a_delete_takes_the_copies_along_when_asked() {
    let (cluster, work) = studio();
    let delete = words!["delete", "Smith", "*IMG_1.*", "--with-copies"];
    fs::rename(&work, cluster.place("away")).expect("moved");
    cluster.ask("studio", &delete).refused(&["nothing was deleted"]);
    fs::rename(cluster.place("away"), &work).expect("moved back");
    cluster.ask("studio", &delete).done();
    assert_eq!(tree(&work).len(), 6);
    recorded(&cluster, &work);
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    assert!(cluster.ask("studio", &words!["delete", "Smith"]).err.contains("6 copies stay"));
    assert_eq!(tree(&work).len(), 6);
    cluster.ask("studio", &words!["undelete", "Smith"]).done();
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    cluster.ask("studio", &words!["working", "restore", "Smith"]).json();
    assert_eq!(tree(&work).len(), 9);
}

#[test]
fn files_that_are_being_written_are_not_called_missing() {
    let (cluster, _) = studio();
    let card = cluster.place("second card");
    (0..300).for_each(|at| write(&card, &format!("{at}.CR3"), at.to_string().as_bytes()));
    let mut ingest = cluster.begin("studio", &words!["ingest", card, "--shoot", "Jones"]);
    while !ingest.has_ended() {
        assert_eq!(cluster.ask("studio", &words!["working"]).done()["missing"], 0);
    }
    assert_eq!(ingest.finish().done()["working_copy"]["files"], 300);
}
