//! Joining, thinning and forgetting.

use super::{brought, hashes, listed, save, until};
use crate::deletion::{NODES, configure, shards, trash};
use crate::support::disk::copy_all;
use crate::support::moments::{state, studio_and_friend, until_moment};
use crate::support::photos::{noise, write};
use crate::support::{Cluster, disk, fs, tree, warns};
use crate::{ransomware, words};

const ONLY_THE_LATEST: [&str; 7] = ["thin", "--all", "0s", "--daily", "0s", "--weekly", "0s"];

fn thin(cluster: &Cluster, more: &[&str]) -> crate::support::Reply {
    cluster.ask("studio", &Vec::from_iter(ONLY_THE_LATEST.iter().chain(more).map(Into::into)))
}

#[test]
fn small_rolls_are_joined_and_forgotten_and_a_node_that_returns_revives_none() {
    let mut cluster = Cluster::three_sites();
    save(&cluster, "IMG_1.CR3", &noise(1, 0, 20_000_000));
    (0..12).for_each(|number| drop(save(&cluster, "IMG_1.xmp", format!("edit {number}").as_bytes())));
    let files = cluster.ask("studio", &words!["files", "Job"]).done();
    let records = |cluster: &Cluster, node| cluster.status(node)["records"].as_u64().expect("a count");
    let (all, before) = (listed(&cluster), records(&cluster, "studio"));

    // The friend's computer as it is now will come back from a backup.
    cluster.stop("friend");
    let (home, backup) = (cluster.home("friend"), cluster.place("backup"));
    copy_all(&home, &backup);
    cluster.start("friend");
    configure(&cluster, "brake", "0%");
    configure(&cluster, "quarantine", "2s");
    until("two rolls are left", || shards(&cluster, &["friend"]).len() == 2);
    until("the others are forgotten", || NODES.iter().all(|node| records(&cluster, node) < before / 2));
    assert_eq!(cluster.ask("studio", &words!["files", "Job"]).done(), files);
    assert!(trash(&cluster, "studio").is_empty());

    cluster.stop("friend");
    fs::remove_dir_all(&home).expect("ours");
    copy_all(&backup, &home);
    cluster.start("friend");
    cluster.until_online("friend", 3);
    configure(&cluster, "quarantine", "2s");
    until("they are forgotten again", || NODES.iter().all(|node| records(&cluster, node) < before / 2));
    cluster.until_safe("studio", "Job");
    assert_eq!(cluster.ask("studio", &words!["files", "Job"]).done(), files);
    assert_eq!(brought(&cluster, &words!["restore", "Job", "--without", "studio"]), all);
}

#[test]
fn thinning_shows_its_gain_first_and_keeps_originals_and_what_links_need() {
    let cluster = Cluster::easily_safe();
    let (original, edits) = (noise(2, 0, 300_000), ["as shot", "sent", "third", "fourth", "latest"]);
    save(&cluster, "IMG_1.CR3", &original);
    for edit in edits {
        save(&cluster, "IMG_1.xmp", edit.as_bytes());
        if edit == "sent" {
            cluster.ask("studio", &words!["send", "Job", "IMG_1.xmp"]).done();
        }
    }
    let all = listed(&cluster);
    assert_eq!(cluster.ask("studio", &words!["thin"]).done()["versions"], 0, "all are new");
    let shown = thin(&cluster, &[]).done();
    assert_eq!([&shown["versions"], &shown["bytes"]], [2, 11]);
    assert!(shown["is_on"] == false && listed(&cluster) == all);

    cluster.ask("studio", &words!["config", "brake", "0%"]).done();
    assert_eq!(thin(&cluster, &["--apply"]).done()["versions"], 2);
    assert_eq!(listed(&cluster), &all - &hashes(["third", "fourth"]));
    assert_eq!(cluster.ask("studio", &words!["thin", "--off"]).done()["is_on"], false);
    cluster.ask("studio", &words!["undelete", "Job"]).done();
    assert_eq!(brought(&cluster, &words!["restore", "Job"]), all);
}

#[test]
fn once_chosen_thinning_goes_on_by_itself() {
    let cluster = Cluster::easily_safe();
    cluster.ask("studio", &words!["config", "brake", "0%"]).done();
    assert_eq!(thin(&cluster, &["--apply"]).done()["is_on"], true);
    ["as shot", "second", "latest"]
        .iter()
        .for_each(|edit| drop(save(&cluster, "IMG_1.xmp", edit.as_bytes())));
    // It runs thirty times in a quarantine: daily, by default.
    cluster.ask("studio", &words!["config", "quarantine", "60s"]).done();
    until("the second is thinned out", || listed(&cluster) == hashes(["as shot", "latest"]));
}

#[test]
fn a_pinned_moment_outlasts_thinning() {
    let (cluster, work) = ransomware::studio(12);
    let photo = work.join(tree(&work).into_keys().find(|path| path.extension().is_some()).expect("a photo"));
    let edit = |text: &str| {
        fs::write(photo.with_extension("xmp"), text).expect("saved");
        let truth = state(&work);
        (until_moment(&cluster, "studio", &work, &truth), truth)
    };
    let (time, pinned) = edit("before the attack");
    ransomware::encrypt(&work, |path, _| path.to_owned());
    cluster.until("studio", "the alarm", |status| warns(status, "ransomware"));
    cluster.ask("studio", &words!["working", "restore"]).done();
    fs::remove_dir_all(work.join(".safelight-set-aside")).expect("deleted");
    edit("after it");
    edit("latest");
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    cluster.ask("studio", &words!["config", "brake", "0%"]).done();
    assert_eq!(thin(&cluster, &["--apply"]).done()["versions"], 1);
    let to = cluster.place("pinned");
    cluster.ask("studio", &words!["restore", "--folder", work, "--as-of", time, "--to", to]).done();
    assert_eq!(state(&to), pinned);
}

#[test]
fn thinning_leaves_the_brake_quiet_and_is_no_vault_s_to_choose() {
    let (cluster, _) = studio_and_friend();
    // The brake counts all shoots together.
    let take_in = |number| {
        let shoot = format!("Job {}", number % 4);
        write(&cluster.place(&shoot), "cover.xmp", &noise(3, number, 100_000));
        let ingest =
            words!["ingest", cluster.place(&shoot), "--shoot", shoot, "--no-working-copy", "--wait", "safe"];
        cluster.ask("studio", &ingest).done();
    };
    (0..16).for_each(take_in);
    cluster.ask("friend", &words!["thin", "--apply"]).refused(&["studio"]);
    let done = thin(&cluster, &["--apply"]).done();
    assert!(done["versions"] != 0 && done["versions_later"] != 0, "{done}");
    until("the friend has heard of it", || !trash(&cluster, "friend").is_empty());
    for node in ["studio", "friend"] {
        assert_eq!(cluster.ask(node, &words!["trash"]).done()["braked"], false);
    }
}

#[test]
#[ignore = "waits for a minute and more; .ci/full runs it"]
fn the_moments_of_a_folder_outlast_joining_and_the_last_outlasts_thinning() {
    let (cluster, work) = studio_and_friend();
    write(&cluster.place("card"), "IMG_1.CR3", &noise(4, 0, 50_000));
    cluster.ask("studio", &words!["naming", "set", "{shoot}/{stem}{ext}"]).done();
    cluster.ingest("studio", &cluster.place("card"), "Job");
    let edit = |number| {
        write(&work, "Job/IMG_1.xmp", format!("edit {number}").as_bytes());
        let truth = state(&work);
        (until_moment(&cluster, "studio", &work, &truth), truth)
    };
    let moments: Vec<_> = (0..6).map(edit).collect();
    let (drive, all) = (cluster.volume("friend", "nas"), listed(&cluster));
    for node in ["studio", "friend"] {
        cluster.ask(node, &words!["config", "brake", "0%"]).done();
        cluster.ask(node, &words!["config", "quarantine", "2s"]).done();
    }
    until("files and pages are joined", || disk::shards(&drive).len() <= 6);
    for (number, (time, truth)) in moments.iter().enumerate() {
        let to = cluster.place(&format!("bare {number}"));
        let salvage = words!["salvage", drive, "--phrase-file", cluster.phrase(), "--folder", work];
        cluster.homeless(&[&salvage[..], &words!["--as-of", time, "--to", to]].concat()).done();
        assert_eq!(state(&to), *truth, "moment {number} from a bare drive");
        let then = brought(&cluster, &words!["restore", "Job", "--as-of", time]);
        assert!(then.is_superset(&hashes([format!("edit {number}")])), "the shoot at moment {number}");
    }

    cluster.until_safe("studio", "Job");
    assert_eq!(thin(&cluster, &["--apply"]).done()["versions"], 5);
    assert_eq!(listed(&cluster), &all - &hashes((0..5).map(|number| format!("edit {number}"))));
    cluster.ask("studio", &words!["restore", "--folder", work, "--to", cluster.place("last")]).done();
    assert_eq!(state(&cluster.place("last")), moments[5].1);
}
