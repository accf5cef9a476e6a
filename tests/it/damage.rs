//! Damage on the disks: found by hash before use, read from elsewhere, never passed on.

use crate::drill::a_spread_wedding;
use crate::support::cluster::failures;
use crate::support::photos::wedding;
use crate::support::{Cluster, assert_same, disk, fs, tree};
use crate::words;

const SHOOT: &str = "Smith wedding";

#[test]
fn flipped_and_truncated_shards_are_read_from_elsewhere() {
    let (mut cluster, went) = a_spread_wedding(70);
    let flipped = disk::shards(&cluster.volume("studio", "ssd"));
    let truncated = disk::shards(&cluster.volume("studio", "hdd"));
    assert!(!flipped.is_empty() && !truncated.is_empty());
    // Under the running node, as decay does it.
    flipped.iter().for_each(|shard| disk::flip(shard));
    truncated.iter().for_each(|shard| disk::truncate(shard));
    let back = cluster.restore_all("studio", "while running", &[]);
    assert_same(&went, &back.join(SHOOT));
    // And as a restart finds it.
    cluster.kill("studio");
    cluster.start("studio");
    cluster.until_online("studio", 3);
    let back = cluster.restore_all("studio", "after a restart", &[]);
    assert_same(&went, &back.join(SHOOT));
}

#[test]
fn a_vault_with_bad_shards_does_no_harm() {
    let (cluster, went) = a_spread_wedding(71);
    disk::shards(&cluster.volume("friend", "nas")).iter().for_each(|shard| disk::flip(shard));
    let back = cluster.restore_all("studio", "back", &[]);
    assert_same(&went, &back.join(SHOOT));
    // Where the bad shards are needed, what cannot come back is listed, and nothing wrong is written.
    let to = cluster.place("without the studio");
    let reply = cluster
        .ask("studio", &words!["restore", SHOOT, "--to", to, "--without", "studio", "--timeout", "5s"]);
    let document = reply.json();
    assert!(matches!(reply.code, Some(0 | 3)), "{reply:#?}");
    assert_eq!(reply.code == Some(0), failures(&document).is_empty(), "{document}");
    fs::create_dir_all(&to).expect("a folder");
    for (path, file) in tree(&to) {
        assert_eq!(went.get(&path), Some(&file), "{} is wrong", path.display());
    }
}

#[test]
fn deleted_shards_are_missed_and_never_counted() {
    let (mut cluster, went) = a_spread_wedding(72);
    cluster.stop("studio");
    for shard in disk::shards(&cluster.volume("studio", "ssd")) {
        fs::remove_file(shard).expect("deleted");
    }
    cluster.start("studio");
    cluster.until_online("studio", 3);
    let back = cluster.restore_all("studio", "back", &[]);
    assert_same(&went, &back.join(SHOOT));
    // Until they are made anew, that is said.
    let status = cluster.status("studio");
    if disk::shards(&cluster.volume("studio", "ssd")).is_empty() {
        assert_ne!(status["verdict"], "safe", "{status:#}");
        assert!(status["shoots"][0]["reason"].is_string(), "{status:#}");
    }
}

#[test]
fn lost_outboards_and_unfinished_leftovers_are_no_matter() {
    let (mut cluster, went) = a_spread_wedding(73);
    cluster.kill("studio");
    let volume = cluster.volume("studio", "hdd").join("safelight");
    fs::remove_dir_all(volume.join("store")).expect("outboards, to be made anew");
    fs::create_dir_all(volume.join("drafts")).expect("a folder");
    fs::write(volume.join("drafts/half.draft"), b"half a shard").expect("a file");
    cluster.start("studio");
    let back = cluster.restore_all("studio", "back", &["--without", "friend"]);
    assert_same(&went, &back.join(SHOOT));
}

#[test]
fn what_is_damaged_counts_no_longer_though_the_drive_takes_no_writes() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    let card = cluster.place("card");
    wedding(&card, 74);
    cluster.ingest("studio", &card, SHOOT);
    cluster.until("studio", "it is safe", |status| status["verdict"] == "safe");
    let volume = cluster.volume("studio", "hdd");
    // Nothing can be moved aside to a folder that is a file, whoever asks.
    fs::remove_dir(volume.join("safelight/bad")).expect("empty");
    fs::write(volume.join("safelight/bad"), b"").expect("a file");
    disk::shards(&volume).iter().for_each(|shard| disk::flip(shard));
    let verified = cluster.ask("studio", &words!["verify", "--timeout", "1s"]).exit(3);
    // A regular check of the drive may meet that file first, and close the drive.
    let was_closed = cluster.said("studio").contains("a volume is unavailable");
    assert!(verified["bad"][0].is_object() || was_closed, "{verified}");
    assert_ne!(cluster.status("studio")["verdict"], "safe");
}

#[cfg(unix)]
#[test]
fn shards_without_read_permission_stop_counting_until_it_is_given_back() {
    use crate::support::folders::{chmod, run_unprivileged, text};
    use crate::support::photos::handful;

    let mut cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    let went = handful(&card, 75);
    cluster.ingest("studio", &card, SHOOT);
    let volume = cluster.volume("studio", "hdd");
    let shards = disk::shards(&volume);
    let names_the_cause = |cluster: &Cluster, cause: &str| {
        cluster.until("studio", cause, |status| crate::support::warns(status, cause));
        assert!(text(cluster, &words!["volumes"]).contains(cause));
    };

    let node = run_unprivileged(&mut cluster);
    shards.iter().for_each(|shard| chmod(shard, 0));
    let failed =
        cluster.ask("studio", &words!["restore", SHOOT, "--to", cluster.place("none"), "--timeout", "1s"]);
    assert_ne!(failed.code, Some(0), "{failed:#?}");
    assert_ne!(cluster.status("studio")["verdict"], "safe");
    drop(node);

    // The cause is still known after a restart, and the shards count again even while nothing can be written.
    let drafts = volume.join("safelight/drafts");
    chmod(&drafts, 0o500);
    let _node = run_unprivileged(&mut cluster);
    names_the_cause(&cluster, "permission to read");
    assert_ne!(cluster.status("studio")["verdict"], "safe");
    shards.iter().for_each(|shard| chmod(shard, 0o600));
    cluster.until("studio", "it is safe again", |status| status["verdict"] == "safe");
    names_the_cause(&cluster, "permission to write");
    assert_same(&went, &cluster.restore_all("studio", "back", &[]).join(SHOOT));
    chmod(&drafts, 0o700);
}
