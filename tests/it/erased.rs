//! A backup drive that is plugged in without its pieces is not merely away.

use std::path::{Path, PathBuf};

use safelight_common::QUICK_VARIABLE;
use serde_json::Value;

use crate::places::run_comparing;
use crate::skip::skip;
use crate::support::drive::{MortalDrive, Share};
use crate::support::photos::handful;
use crate::support::process::Job;
use crate::support::{Cluster, disk, fs, warns};
use crate::words;

/// A shoot that is safe only with the USB drive.
struct Studio {
    node: Job,
    drive: MortalDrive,
    /// Where the drive is mounted.
    usb: PathBuf,
    cluster: Cluster,
}

impl Studio {
    fn new() -> Option<Self> {
        let cluster = Cluster::new();
        let usb = cluster.volume("studio", "usb");
        let drive = MortalDrive::mount(&cluster.place("sectors"), 256 << 20, usb.clone())
            .inspect_err(|why| skip(&["loop"], format!("no drive can be made: {why}")))
            .ok()?;
        cluster.init("studio", &["ssd,drive=inside", "usb,drive=outside"]).done();
        let node = run(&cluster);
        cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
        handful(&cluster.place("card"), 510);
        cluster
            .ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "Smith", "--wait", "safe"])
            .done();
        Some(Self { node, drive, usb, cluster })
    }
}

fn run(cluster: &Cluster) -> Job {
    run_comparing(cluster, &["env", &format!("{QUICK_VARIABLE}=1")])
}

fn is_called_erased(status: &Value) -> bool {
    status["verdict"] == "at-risk" && warns(status, "erased or moved")
}

fn add_and_fill(cluster: &Cluster, folder: &Path) {
    let volume = format!("{},media=usb,drive=outside", folder.display());
    cluster.ask("studio", &words!["volume", "add", volume]).done();
    cluster.until("studio", "the drive is filled again", |status| {
        status["verdict"] == "safe" && !disk::shards(folder).is_empty()
    });
}

#[test]
fn a_folder_that_was_tidied_away_counts_again_once_it_is_put_back() {
    let Some(studio) = Studio::new() else { return };
    let (ours, bin) = (studio.usb.join("safelight"), studio.usb.join("bin"));
    fs::rename(&ours, &bin).expect("moved");
    studio.cluster.until("studio", "it counts no longer", is_called_erased);
    fs::rename(&bin, &ours).expect("moved");
    studio
        .cluster
        .until("studio", "it counts", |status| status["verdict"] == "safe" && !warns(status, "erased"));
}

#[test]
fn a_folder_that_was_moved_on_its_drive_is_followed_but_not_into_a_bin() {
    let Some(mut studio) = Studio::new() else { return };
    let [moved, bin] = ["Backups/Old", ".Trash-1000/files"].map(|name| studio.usb.join(name));
    let until_followed = |cluster: &Cluster| {
        cluster.until("studio", "it is followed", |status| {
            status["verdict"] == "safe" && status["volumes"].to_string().contains("Backups/Old")
        })
    };
    fs::create_dir_all(&moved).and_then(|()| fs::create_dir_all(&bin)).expect("made");
    fs::rename(studio.usb.join("safelight"), moved.join("safelight")).expect("moved");
    until_followed(&studio.cluster);
    studio.node.kill();
    studio.node = run(&studio.cluster);
    until_followed(&studio.cluster);
    fs::rename(moved.join("safelight"), bin.join("safelight")).expect("deleted");
    studio.cluster.until("studio", "it counts no longer", is_called_erased);
}

#[test]
fn a_drive_that_was_formatted_while_the_node_was_off_is_filled_again() {
    let Some(mut studio) = Studio::new() else { return };
    let cluster = &studio.cluster;
    studio.node.kill();
    studio.drive.unmount();
    studio.drive.format(studio.usb.clone());
    let _node = run(cluster);
    let status = cluster.until("studio", "it counts no longer", is_called_erased);
    add_and_fill(cluster, &studio.usb);

    let old = status["volumes"].as_array().expect("drives").iter().find(|drive| drive["media"] == "usb");
    cluster
        .ask("studio", &words!["volume", "lost", old.expect("listed")["id"].as_str().expect("an id")])
        .done();
    assert!(!warns(&cluster.status("studio"), "erased"));
}

#[test]
fn an_unplugged_drive_counts_until_it_is_added_anew_under_another_name() {
    let Some(mut studio) = Studio::new() else { return };
    let (cluster, usb) = (&studio.cluster, studio.usb.to_str().expect("UTF-8"));
    cluster.ask("studio", &words!["volume", "eject", usb]).done();
    studio.drive.unmount();
    let status = cluster.status("studio");
    assert!(status["verdict"] == "safe" && !warns(&status, "erased"), "{status:#}");

    // Another drive in its place, as when a card gets its letter.
    fs::remove_dir(usb).expect("empty");
    let other = Share::mount(&cluster.place("card"), usb.into());
    let Ok(other) = other else { return skip(&["fuse"], "no other drive can be mounted") };
    let status = cluster.until("studio", "the owner is asked", |status| warns(status, "If you have erased"));
    drop(other);
    assert_eq!(status["verdict"], "safe", "{status:#}");

    studio.drive.format(cluster.place("Untitled"));
    add_and_fill(cluster, &cluster.place("Untitled"));
}

#[test]
fn a_blank_drive_under_its_name_ends_the_trust_in_an_unplugged_one() {
    let Some(studio) = Studio::new() else { return };
    let usb = studio.usb.to_str().expect("UTF-8");
    studio.cluster.ask("studio", &words!["volume", "eject", usb]).done();
    studio.drive.unmount();
    fs::remove_dir(usb).expect("empty");
    let blank = studio.cluster.place("blank");
    fs::create_dir(&blank).expect("made");
    let Ok(_other) = Share::mount(&blank, usb.into()) else {
        return skip(&["fuse"], "no other drive can be mounted");
    };
    studio.cluster.until("studio", "it counts no longer", is_called_erased);
}
