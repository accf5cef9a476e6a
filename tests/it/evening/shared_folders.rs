//! A folder that two studios protect, on a share or on a drive that goes between them.

use std::path::{Path, PathBuf};
use std::sync::mpsc::Sender;

use serde_json::Value;

use super::protect;
use crate::support::drive::{Share, system};
use crate::support::folders::{keep_saving, keep_writing, not_backed_up, until_recorded};
use crate::support::photos::{one, write};
use crate::support::{Cluster, fs, tree, warns};
use crate::trees::Plugged;
use crate::words;

/// The studio protects a folder on a share, and the laptop has that share mounted.
struct Office {
    // Dropped before the cluster: a node cannot be killed while it waits for an answer from a share that hangs.
    studio_mount: Option<Share>,
    laptop_mount: Option<Share>,
    cluster: Cluster,
    /// The folder as the server has it.
    served: PathBuf,
    on_laptop: PathBuf,
}

impl Office {
    fn new() -> Option<Self> {
        let mut cluster = Cluster::easily_safe();
        let server = cluster.place("server");
        let served = server.join("Jobs");
        (1..=3).for_each(|at| drop(one(&served, &format!("Adams/{at}.CR3"), at, 300_000)));
        let studio_mount = Share::serving(&server, cluster.place("desk/NAS"))?;
        protect_on(&cluster, "studio", &cluster.place("desk/NAS/Jobs"));
        add_laptop(&mut cluster);
        let laptop_mount = Share::serving(&server, cluster.place("road/Photos"))?;
        let on_laptop = cluster.place("road/Photos/Jobs");
        Some(Self {
            cluster,
            served,
            on_laptop,
            studio_mount: Some(studio_mount),
            laptop_mount: Some(laptop_mount),
        })
    }

    fn protected_by_both() -> Option<Self> {
        let office = Self::new()?;
        protect_on(&office.cluster, "laptop", &office.on_laptop);
        Some(office)
    }

    /// Turns the studio off, and takes the share from the laptop while a file in `job` is still being written.
    fn leave_during_a_save(&mut self, job: &str, save: fn(&Path) -> Sender<()>) {
        self.cluster.stop("studio");
        let recording = save(&self.served.join(job));
        self.cluster.until("laptop", "it has seen the file", |_| {
            folder_on_laptop(&self.cluster)["tally"]["waiting"] == 1
        });
        self.laptop_mount = None;
        drop(recording);
        until_told(&self.cluster, "laptop", "before the latest changes were backed up");
    }
}

fn protect_on(cluster: &Cluster, node: &str, folder: &Path) {
    cluster.ask(node, &words!["watch", "add", folder, "--shoot-per-folder"]).done();
    until_safe(cluster, node);
}

fn add_laptop(cluster: &mut Cluster) {
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until("laptop", "it has the history", |status| {
        cluster.ask("laptop", &words!["history"]).done()["folders"][0].is_object()
            && status["verdict"] == "safe"
    });
}

#[track_caller]
fn until_safe(cluster: &Cluster, node: &str) {
    cluster.until(node, "all is safe", |status| status["verdict"] == "safe");
}

#[track_caller]
fn until_told(cluster: &Cluster, node: &str, text: &str) -> Value {
    let status = cluster.until(node, text, |status| status["not_backed_up"].to_string().contains(text));
    assert_ne!(status["verdict"], "safe");
    status
}

#[track_caller]
fn until_unplugged(cluster: &Cluster) {
    cluster.until("laptop", "its folder counts as unplugged", |_| {
        folder_on_laptop(cluster)["last_seen"].is_string()
    });
}

fn folder_on_laptop(cluster: &Cluster) -> Value {
    cluster.ask("laptop", &words!["watch", "list"]).json()["folders"][0].clone()
}

#[test]
fn a_share_that_only_another_studio_protects_is_named_while_that_studio_is_on() {
    let Some(office) = Office::new() else { return };
    until_told(&office.cluster, "laptop", "only studio backs up");
    protect_on(&office.cluster, "laptop", &office.on_laptop);
}

#[test]
fn a_share_that_another_studio_has_mounted_raises_no_alarm_on_a_trip() {
    let Some(mut office) = Office::protected_by_both() else { return };
    office.laptop_mount = None;
    until_unplugged(&office.cluster);
    until_safe(&office.cluster, "laptop");
    until_safe(&office.cluster, "studio");

    office.cluster.stop("laptop");
    office.cluster.stop("studio");
    office.cluster.start("laptop");
    let status = office.cluster.until("laptop", "it names the studio", |status| {
        warns(status, "studio, which also protects it, is off")
    });
    assert!(not_backed_up(&status).is_empty(), "{status:#}");
}

#[test]
fn a_share_that_hangs_counts_as_unplugged_until_it_is_mounted_again() {
    let Some(office) = Office::protected_by_both() else { return };
    office.laptop_mount.iter().for_each(Share::hang);
    until_unplugged(&office.cluster);
    until_safe(&office.cluster, "laptop");

    // The scan is still stuck on the old mount, so it cannot see what she saves through the new one.
    let point = office.cluster.place("road/Photos");
    system("umount", &["--lazy", "--no-canonicalize", &point.to_string_lossy()]).expect("mounted");
    let _again = Share::serving(&office.cluster.place("server"), point);
    until_told(&office.cluster, "laptop", "does not answer");
}

#[test]
fn a_folder_that_is_gone_from_a_mounted_share_does_not_count_as_unplugged() {
    let Some(mut office) = Office::protected_by_both() else { return };
    office.laptop_mount = None;
    until_unplugged(&office.cluster);
    office.cluster.stop("studio");
    office.studio_mount = None;
    fs::remove_dir_all(&office.served).expect("ours");
    office.laptop_mount =
        Share::serving(&office.cluster.place("server"), office.cluster.place("road/Photos"));
    until_told(&office.cluster, "laptop", "nothing new in this folder is backed up");
}

#[test]
fn two_studios_that_both_lack_the_share_do_not_rely_on_each_other() {
    let Some(mut office) = Office::protected_by_both() else { return };
    office.laptop_mount = None;
    until_unplugged(&office.cluster);
    office.studio_mount = None;
    for node in ["studio", "laptop"] {
        until_told(&office.cluster, node, "nothing new in this folder is backed up");
    }
}

#[test]
fn a_studio_that_leaves_out_more_of_a_share_is_not_relied_on() {
    let Some(mut office) = Office::protected_by_both() else { return };
    office.laptop_mount = None;
    until_unplugged(&office.cluster);
    office.cluster.ask("studio", &words!["watch", "exclude", "*.psb"]).done();
    until_told(&office.cluster, "laptop", "nothing new in this folder is backed up");
}

#[test]
fn the_last_saves_on_a_share_count_until_another_studio_has_stored_them() {
    let Some(mut office) = Office::protected_by_both() else { return };
    office.leave_during_a_save("Adams", keep_writing);
    office.cluster.start("studio");
    office.cluster.introduce("studio", "laptop");
    let status =
        office.cluster.until("laptop", "the studio has scanned", |status| not_backed_up(status).is_empty());
    assert_eq!(office.cluster.status("studio")["shoots"][0]["files"], 4, "{status:#}");
    until_safe(&office.cluster, "laptop");
}

#[test]
fn a_job_that_was_moved_away_before_the_other_studio_scanned_stays_not_backed_up() {
    assert_moved_job_needs_the_owner(keep_writing);
}

#[test]
fn a_moved_job_also_stays_not_backed_up_if_its_file_was_still_empty_at_the_last_scan() {
    assert_moved_job_needs_the_owner(|job| keep_saving(job, String::new));
}

fn assert_moved_job_needs_the_owner(save: fn(&Path) -> Sender<()>) {
    let Some(mut office) = Office::protected_by_both() else { return };
    office.leave_during_a_save("Clark", save);
    fs::rename(office.served.join("Clark"), office.served.with_file_name("Done")).expect("moved");
    office.cluster.start("studio");
    office.cluster.introduce("studio", "laptop");
    let has_answered = |_: &Value| office.cluster.said("studio").contains("scanned for another studio");
    office.cluster.until("studio", "it has answered", has_answered);
    // Until the answer arrives, the files count as under way.
    office.cluster.until("laptop", "it needs the owner", |status| {
        status["not_backed_up"]["files"] == 1 && status["not_backed_up"]["under_way"] == 0
    });
}

#[test]
fn work_that_left_on_a_drive_counts_until_another_studio_has_stored_it() {
    let mut cluster = Cluster::easily_safe();
    let [image, at_desk, on_road] = ["image", "desk/T7", "road/T7"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&at_desk, &image, "ext4") else { return };
    protect(&cluster, &at_desk.join("Jobs"));
    add_laptop(&mut cluster);
    // Both studios see this machine's mounts, so only the one that has the drive may run.
    cluster.stop("studio");
    drop(drive);

    let drive = Plugged::at(&on_road, &image, "ext4");
    let folder = on_road.join("Jobs");
    cluster.ask("laptop", &words!["watch", "add", folder, "--shoot-per-folder"]).done();
    cluster.until("laptop", "it has scanned", |status| not_backed_up(status).is_empty());
    write(&folder, "Adams/Main.lrcat.lock", b"");
    write(&folder, "Adams/Main.lrcat", b"today's edits");
    cluster.until("laptop", "the catalog waits", |status| warns(status, "Main.lrcat"));
    cluster.stop("laptop");
    fs::remove_file(folder.join("Adams/Main.lrcat.lock")).expect("closed");
    drop(drive);
    cluster.start("laptop");
    until_told(&cluster, "laptop", "before the latest changes were backed up");

    cluster.start("studio");
    cluster.introduce("studio", "laptop");
    cluster.until("studio", "the laptop has told", |status| warns(status, "laptop has"));
    until_told(&cluster, "laptop", "before the latest changes were backed up");

    cluster.stop("laptop");
    let drive = Plugged::at(&at_desk, &image, "ext4");
    cluster.until("studio", "it has answered", |_| {
        cluster.said("studio").contains("scanned for another studio")
    });
    drop(drive);
    cluster.stop("studio");
    cluster.start("studio");
    cluster.start("laptop");
    cluster.introduce("studio", "laptop");
    until_safe(&cluster, "laptop");
    let listed = cluster.ask("laptop", &words!["files", "Adams"]);
    assert!(listed.out.contains("Main.lrcat"), "{listed:#?}");
}

#[test]
fn a_restore_includes_the_work_that_only_the_other_studio_has_recorded() {
    let Some(mut office) = Office::protected_by_both() else { return };
    let on_desk = office.cluster.place("desk/NAS/Jobs");
    write(&office.served, "Adams/1.xmp", b"one star");
    until_recorded(&office.cluster, "studio", &on_desk, "Adams/1.xmp");
    until_recorded(&office.cluster, "laptop", &office.on_laptop, "Adams/1.xmp");
    office.studio_mount = None;
    write(&office.served, "Adams/1.xmp", b"five stars, from the laptop");
    one(&office.served, "Adams/Final/1.jpg", 9, 1000);
    until_recorded(&office.cluster, "laptop", &office.on_laptop, "Adams/Final/1.jpg");
    until_safe(&office.cluster, "laptop");
    office.cluster.until("studio", "it has the laptop's history", |_| {
        let listed = office.cluster.ask("studio", &words!["files", "--folder", "Jobs", "--from", "laptop"]);
        listed.out.contains("Final/1.jpg")
    });
    let latest = tree(&office.served);

    let back = office.cluster.place("back");
    office.cluster.ask("studio", &words!["restore", "--folder", on_desk, "--to", back]).done();
    assert_eq!(tree(&back), latest);

    // A new, empty folder takes the place of the share.
    fs::create_dir_all(&on_desk).expect("a folder");
    office.cluster.ask("studio", &words!["watch", "add", on_desk, "--shoot-per-folder"]).done();
    office.cluster.until("studio", "she is asked", |status| warns(status, "missing"));
    office.cluster.ask("studio", &words!["working", "restore", "--folder", on_desk]).done();
    assert_eq!(tree(&on_desk.join("Adams")), tree(&back.join("Adams")));
}

#[test]
fn a_job_that_one_studio_frees_on_a_share_is_not_missed_on_the_other() {
    let Some(office) = Office::protected_by_both() else { return };
    let Office { cluster, served, on_laptop, .. } = &office;
    let on_desk = cluster.place("desk/NAS/Jobs");
    (11..=16).for_each(|at| drop(one(served, &format!("Baker/{at}.CR3"), at, 30_000)));
    until_recorded(cluster, "studio", &on_desk, "Baker/16.CR3");
    until_recorded(cluster, "laptop", on_laptop, "Baker/16.CR3");
    until_safe(cluster, "studio");
    cluster.ask("studio", &words!["working", "free", "Baker", "--folder", on_desk]).done();
    cluster.until("laptop", "it has followed", |_| {
        let folder = cluster.ask("laptop", &words!["working", "--folder", on_laptop]).json();
        folder["files"] == 3 && folder["missing"] == 0
    });

    // A job that nobody has freed is still missed.
    (21..=26).for_each(|at| drop(one(served, &format!("Clark/{at}.CR3"), at, 30_000)));
    until_recorded(cluster, "studio", &on_desk, "Clark/26.CR3");
    until_recorded(cluster, "laptop", on_laptop, "Clark/26.CR3");
    fs::remove_dir_all(served.join("Clark")).expect("deleted");
    for node in ["studio", "laptop"] {
        cluster.until(node, "she is asked", |status| warns(status, "6 files are missing"));
    }
}

#[test]
fn a_restore_includes_later_work_also_if_the_two_protect_the_share_at_different_levels() {
    let Some(mut office) = Office::new() else { return };
    let on_desk = office.cluster.place("desk/NAS/Jobs");
    let whole_share = office.cluster.place("road/Photos");
    protect_on(&office.cluster, "laptop", &whole_share);
    office.studio_mount = None;
    write(&office.served, "Adams/1.xmp", b"five stars, from the laptop");
    until_recorded(&office.cluster, "laptop", &whole_share, "Jobs/Adams/1.xmp");
    let restored = |office: &Office, node: &str, folder: &Path| {
        let back = tempfile::tempdir().expect("a folder");
        office.cluster.ask(node, &words!["restore", "--folder", folder, "--to", back.path().to_owned()]);
        tree(back.path())
    };
    office.cluster.until("studio", "it has the edit", |_| {
        restored(&office, "studio", &on_desk) == tree(&office.served)
    });

    office.laptop_mount = None;
    office.studio_mount = Share::serving(&office.cluster.place("server"), office.cluster.place("desk/NAS"));
    write(&office.served, "Adams/2.xmp", b"one star, from the desk");
    let latest = tree(&office.cluster.place("server"));
    office
        .cluster
        .until("laptop", "it has the edit", |_| restored(&office, "laptop", &whole_share) == latest);
}

#[test]
fn work_that_left_on_a_drive_still_counts_after_its_studio_is_lost() {
    let mut cluster = Cluster::easily_safe();
    let [point, image] = ["media/T7", "image"].map(|name| cluster.place(name));
    let Some(drive) = Plugged::at(&point, &image, "ext4") else { return };
    let jobs = point.join("Jobs");
    protect(&cluster, &jobs);
    drop(drive);
    add_laptop(&mut cluster);
    cluster.stop("studio");
    let drive = Plugged::at(&point, &image, "ext4");
    cluster.ask("laptop", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    until_recorded(&cluster, "laptop", &jobs, "Adams/3.CR3");
    write(&jobs, "Adams/Main.lrcat.lock", b"");
    write(&jobs, "Adams/Main.lrcat", b"today's edits");
    cluster.until("laptop", "it has failed", |status| not_backed_up(status) == ["Main.lrcat"]);
    drop(drive);
    until_told(&cluster, "laptop", "before the latest changes were backed up");
    cluster.start("studio");
    cluster.introduce("studio", "laptop");
    cluster.until("studio", "it has heard", |status| warns(status, "laptop has"));
    cluster.stop("laptop");
    cluster.until_away("studio", "laptop");
    cluster.ask("studio", &words!["lost", "laptop"]).json();
    until_told(&cluster, "studio", "saw changes in this folder");

    let drive = Plugged::at(&point, &image, "ext4");
    fs::remove_file(jobs.join("Adams/Main.lrcat.lock")).expect("closed");
    until_recorded(&cluster, "studio", &jobs, "Adams/Main.lrcat");
    cluster.until("studio", "it has scanned for the laptop", |_| {
        cluster.said("studio").contains("scanned for another studio")
    });
    drop(drive);
    cluster.until("studio", "the drive is no longer asked for", |status| {
        let watched = cluster.ask("studio", &words!["watch", "list"]).done();
        !watched["folders"][0]["last_seen"].is_null() && not_backed_up(status).is_empty()
    });
}

#[test]
fn a_restore_includes_the_work_in_a_subfolder_that_the_other_studio_mounts_under_another_name() {
    let Some(mut office) = Office::new() else { return };
    let mapped = office.cluster.place("road/Z");
    office.laptop_mount = Share::serving(&office.served.join("Adams"), mapped.clone());
    office.studio_mount = None;
    office.cluster.ask("laptop", &words!["watch", "add", mapped, "--shoot-per-folder"]).done();
    write(&office.served, "Adams/1.xmp", b"five stars, from the laptop");
    office.cluster.until("studio", "it has the edit", |_| {
        let back = tempfile::tempdir().expect("a folder");
        office.cluster.ask("studio", &words!["restore", "--folder", "Jobs", "--to", back.path().to_owned()]);
        tree(back.path()) == tree(&office.served)
    });
}
