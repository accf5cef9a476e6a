//! Files in watched, working and landing folders count in the verdict while the library does not have them.

use std::path::PathBuf;
use std::time::SystemTime;

use crate::notify::{secret, until_told, webhook};
use crate::support::folders::{
    chmod, edit_keeping_date, lose_the_drive, not_backed_up, open_catalog, run_unprivileged, tally, text,
    until_files,
};
use crate::support::http::Http;
use crate::support::photos::write;
use crate::support::web::WebServer;
use crate::support::{Cluster, eventually, fs, tree, warns};
use crate::words;

/// A studio with the watched folder "Tether" and the folder "Job" in its working folder, each with one photo that is in.
fn studio() -> (Cluster, [PathBuf; 2]) {
    let cluster = Cluster::easily_safe();
    let folders = ["Tether", "work/Job"].map(|name| cluster.place(name));
    write(&folders[0], "t.jpg", b"tethered");
    write(&folders[1], "j.jpg", b"of a job");
    cluster.ask("studio", &words!["watch", "add", folders[0]]).done();
    cluster.ask("studio", &words!["config", "working.folder", cluster.place("work")]).done();
    until_tallies(&cluster, [0, 1, 0, 0]);
    (cluster, folders)
}

#[track_caller]
fn until_tallies(cluster: &Cluster, wanted: [u64; 4]) {
    eventually(|| {
        let watched = tally(&cluster.ask("studio", &words!["watch", "list"]).done()["folders"][0]);
        let both = [watched, tally(&cluster.ask("studio", &words!["working"]).json())];
        if both == [wanted; 2] { Ok(()) } else { Err(format!("{both:?}")) }
    });
}

#[track_caller]
fn until_named(cluster: &Cluster, names: &[&str]) {
    cluster.until("studio", "they are named", |status| not_backed_up(status) == names);
}

#[cfg(unix)]
#[test]
pub fn unreadable_files_are_told_in_every_way_until_the_owner_leaves_them_out() {
    let ((mut cluster, folders), alerts, pings) = (studio(), WebServer::start(), WebServer::start());
    cluster.stop("studio");
    for folder in &folders {
        ["closed.CR3", "x.part", ".DS_Store"].iter().for_each(|name| write(folder, name, name.as_bytes()));
        chmod(&folder.join("closed.CR3"), 0);
    }
    let running = run_unprivileged(&mut cluster);
    until_tallies(&cluster, [0, 1, 2, 1]);
    let said = text(&cluster, &words!["status"]);
    assert!(said.starts_with("2 files are not backed up.") && said.contains("Job/closed.CR3"), "{said}");
    assert_eq!(not_backed_up(&cluster.ask("studio", &words!["status", "Job"]).exit(3)), ["closed.CR3"]);
    let page = Http::of(&cluster, "studio").get("/").text();
    assert!(page.contains("2 files are not backed up") && page.contains("Tether/closed.CR3"), "{page}");
    crate::web::show_overview(&cluster, "studio", "not-backed-up");
    let url = secret(&cluster, "ping", &pings.url("/ping"));
    cluster.ask("studio", &words!["notify", "add", "ping", "--every", "1s", "--secret-file", url]).done();
    webhook(&cluster, "studio", &alerts);
    until_told(&alerts, "files-not-backed-up", "begins");

    cluster.ask("studio", &words!["watch", "leave-out", "nowhere"]).refused(&["nothing was left out"]);
    assert_eq!(cluster.ask("studio", &words!["watch", "leave-out", folders[0]]).done()["files"], 1);
    drop(running);
    let _running = run_unprivileged(&mut cluster);
    assert_eq!(not_backed_up(&cluster.status("studio")), ["closed.CR3"], "both facts outlast a crash");
    assert!(pings.arrived().is_empty());
    Http::of(&cluster, "studio").post("/settings/folders/leave-out", &[]);
    pings.until("all is safe", |_| true);
    until_tallies(&cluster, [0, 1, 3, 0]);
    folders.iter().for_each(|folder| chmod(&folder.join("closed.CR3"), 0o600));
    until_tallies(&cluster, [0, 2, 2, 0]);
}

#[test]
fn restless_locked_and_hidden_files_are_named() {
    let (cluster, [tether, job]) = studio();
    open_catalog(&cluster, "studio", &cluster.place("work"), "Job/Open.lrcat");
    for name in ["Crashed.lrcat.lock", "Crashed.lrcat", "...yes/a.NEF"] {
        write(&job, name, name.as_bytes());
    }
    let lock = job.join("Crashed.lrcat.lock");
    let status = cluster.until("studio", "all three are named", |status| {
        write(&tether, "stream.MOV", format!("{:?}", SystemTime::now()).as_bytes());
        not_backed_up(status) == ["Crashed.lrcat", "a.NEF", "stream.MOV"]
    });
    assert!(warns(&status, "Open.lrcat is open"), "{status}");
    fs::remove_file(lock).and_then(|()| fs::rename(job.join("...yes"), job.join("yes"))).expect("as advised");
    until_files(&cluster, "Job", 4);
    cluster.until("studio", "only the open catalog waits", |status| not_backed_up(status).is_empty());
}

#[cfg(unix)]
#[test]
fn no_photo_is_left_out_for_its_name_or_place_without_a_word() {
    let (cluster, [_, job]) = studio();
    let outside = cluster.place("Downloads");
    write(&outside, "linked.jpg", b"linked");
    std::os::unix::fs::symlink(outside.join("linked.jpg"), job.join("linked.jpg")).expect("linked");
    let stored = ["Mobile Downloads.lrdata/iPad/1.jpg", "Lost+Found/2.jpg", "Recycler/3.jpg"];
    let named = [".NET Conf.jpg", "safelight/volume.json", "safelight/Job/4.jpg"];
    let litter = ["._1.jpg", ".trashed-1.jpg", "Main Smart Previews.lrdata/5.dng"];
    for name in stored.into_iter().chain(named).chain(litter) {
        write(&job, name, name.as_bytes());
    }
    until_files(&cluster, "Job", 4);
    until_named(&cluster, &[".NET Conf.jpg", "linked.jpg", "safelight"]);
}

#[cfg(unix)]
#[test]
fn what_was_deleted_from_the_library_is_named_and_does_not_come_back_by_itself() {
    let (cluster, [tether, job]) = studio();
    cluster.ask("studio", &words!["shoot", "rename", "Tether", "Renamed"]).done();
    cluster.ask("studio", &words!["delete", "Job"]).done();
    until_named(&cluster, &["j.jpg"]);
    cluster.ask("studio", &words!["delete", "Renamed"]).done();
    chmod(&tether.join("t.jpg"), 0o600);
    until_named(&cluster, &["j.jpg", "t.jpg"]);
    assert_eq!(cluster.status("studio")["shoots"].to_string(), "[]");
    cluster.ask("studio", &words!["undelete", "Renamed"]).done();
    fs::remove_file(job.join("j.jpg")).expect("removed");
    until_named(&cluster, &[]);
}

#[test]
fn what_the_library_has_lost_comes_in_again_from_folders_and_phones() {
    let (mut cluster, _) = studio();
    cluster.ask("studio", &words!["landing", "add", "Phone"]).done();
    let photo = "/dav/drop/Phone/p.jpg";
    assert_eq!(Http::of(&cluster, "studio").send("PUT", photo, b"of a phone").status, 201);
    assert_eq!(Http::of(&cluster, "studio").send("PUT", "/dav/drop/Phone/empty", b"").status, 201);
    cluster.until("studio", "it is stored", |_| {
        tally(&cluster.ask("studio", &words!["landing"]).done()) == [1, 0, 1, 0]
    });
    lose_the_drive(&mut cluster);
    let phone = Http::of(&cluster, "studio");
    assert_eq!(phone.send("HEAD", photo, b"").status, 404);
    assert_eq!(phone.send("PUT", photo, b"of a phone").status, 201);
    cluster.until("studio", "all is safe again", |status| status["verdict"] == "safe");
    assert_eq!(tree(&cluster.restore_all("studio", "back", &[])).len(), 3);
    assert_eq!(phone.get(photo).text(), "of a phone");
}

#[test]
fn an_edit_that_keeps_size_and_date_is_found_after_a_restart() {
    let (mut cluster, [tether, job]) = studio();
    let sidecars = [tether.join("t.xmp"), job.join("j.xmp")];
    sidecars.iter().for_each(|path| fs::write(path, "no stars").expect("rated"));
    until_tallies(&cluster, [0, 2, 0, 0]);
    cluster.stop("studio");
    edit_keeping_date(&sidecars[0], "5 stars!");
    edit_keeping_date(&sidecars[1], "4 stars!");
    cluster.start("studio");
    until_files(&cluster, "Tether", 3);
    until_files(&cluster, "Job", 3);
    // Without records, as after an update.
    cluster.ask("studio", &words!["watch", "remove", tether]).done();
    edit_keeping_date(&sidecars[0], "3 stars!");
    cluster.ask("studio", &words!["watch", "add", tether]).done();
    until_files(&cluster, "Tether", 4);
}

#[test]
fn an_upload_that_cannot_be_stored_is_named() {
    let mut cluster = Cluster::easily_safe();
    cluster.ask("studio", &words!["landing", "add", "Phone"]).done();
    cluster.stop("studio");
    fs::remove_dir_all(cluster.volume("studio", "hdd")).expect("gone");
    cluster.start("studio");
    assert_eq!(Http::of(&cluster, "studio").send("PUT", "/dav/drop/Phone/p.jpg", b"photo").status, 201);
    until_named(&cluster, &["p.jpg"]);
    cluster.ask("studio", &words!["volume", "add", cluster.volume("studio", "new")]).done();
    until_files(&cluster, "Phone", 1);
    until_named(&cluster, &[]);
}

#[test]
fn a_job_that_is_moved_away_with_waiting_files_while_safelight_is_off_is_named() {
    let (mut cluster, [_, job]) = studio();
    // A file that keeps changing waits for as long as the test needs.
    cluster.until("studio", "the file waits", |status| {
        write(&job, "Young/a.jpg", format!("{:?}", SystemTime::now()).as_bytes());
        not_backed_up(status) == ["a.jpg"]
    });
    cluster.kill("studio");
    let elsewhere = cluster.place("Young");
    fs::rename(job.join("Young"), &elsewhere).expect("moved");
    cluster.start("studio");
    until_named(&cluster, &["Young"]);

    cluster.ask("studio", &words!["watch", "add", elsewhere]).done();
    until_named(&cluster, &[]);
}
