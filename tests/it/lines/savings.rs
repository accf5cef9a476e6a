//! Bytes that need not cross the studio's line. Where it is paused, none can.

use super::{archive, large_shards, set, two_places, until_all_safe};
use crate::support::cluster::shoot_of;
use crate::support::photos::one;
use crate::support::{Cluster, assert_same, column, disk, eventually, fs, warns};
use crate::words;

#[test]
fn a_vault_makes_its_copy_from_that_of_another() {
    let cluster = Cluster::three_sites();
    cluster.ask("studio", &words!["rule", "set", "3-2-2"]).done();
    set(&cluster, "friend", "pause", "on");
    cluster.until("studio", "it knows why nothing goes there", |status| warns(status, "friend is paused"));
    let went = archive(&cluster, 1, 2_000_000);
    cluster.until("studio", "the cloud has its copy", |status| {
        shoot_of(status, "Job 0").is_some_and(|shoot| {
            shoot["sites"].as_array().is_some_and(|all| all.iter().all(|site| site["survives"] == true))
        })
    });
    set(&cluster, "studio", "pause", "on");
    set(&cluster, "friend", "pause", "off");
    cluster.until_safe("studio", "Job 0");
    assert_same(
        &went,
        &cluster.restore_all("studio", "back", &["--without", "studio", "--without", "cloud"]),
    );
}

#[test]
fn a_drive_carries_the_archive_to_a_friend_and_back_after_a_fire() {
    let mut cluster = two_places();
    set(&cluster, "studio", "pause", "30d");
    let (went, usb) = (archive(&cluster, 3, 2_000_000), cluster.volume("new", "usb"));
    let fill = |cluster: &Cluster, node: &str, drive: &std::path::Path, site: &str| {
        fs::create_dir_all(drive).expect("made");
        cluster
            .ask(node, &words!["volume", "add", format!("{},media=usb,site={site}", drive.display())])
            .done();
        cluster.until(node, "the drive is full", |status| warns(status, "is ready with"));
        cluster.ask(node, &words!["volume", "eject", drive]).done();
    };
    let carrier = cluster.place("carrier");
    // It has room for two of the three.
    for delivered in [2, 3] {
        fill(&cluster, "studio", &carrier, "friend,capacity=5MB");
        let verdicts = column(&cluster.status("studio")["shoots"], "verdict");
        assert!(
            verdicts.iter().filter(|verdict| *verdict == "safe").count() < delivered,
            "it may still lie on the desk"
        );
        cluster.ask("friend", &words!["volume", "add", carrier]).done();
        eventually(|| {
            (large_shards(&cluster.volume("friend", "nas")) == delivered)
                .then_some(())
                .ok_or("not unloaded".into())
        });
        cluster.until("friend", "it says so", |status| warns(status, "has been unloaded"));
        cluster.ask("friend", &words!["volume", "eject", carrier]).done();
    }
    set(&cluster, "studio", "pause", "off");
    until_all_safe(&cluster, "studio");

    cluster.burn("studio");
    fill(&cluster, "friend", &usb, "studio");
    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(cluster.volume_words("new", &["ssd", "usb"]));
    recover.extend(words!["--to", cluster.place("back")]);
    let recovered = cluster.ask("new", &recover);
    assert!(recovered.err.contains("Nothing has to be downloaded"), "{recovered:#?}");
    assert_same(&went, &cluster.place("back"));
}

fn with_a_carrier_on_its_way() -> (Cluster, std::path::PathBuf) {
    let cluster = two_places();
    set(&cluster, "studio", "pause", "30d");
    archive(&cluster, 1, 2_000_000);
    let carrier = cluster.place("carrier");
    fs::create_dir_all(&carrier).expect("made");
    let mistyped = cluster
        .ask("studio", &words!["volume", "add", format!("{},media=usb,site=freind", carrier.display())]);
    assert!(mistyped.err.contains("one of these places: friend"), "{mistyped:#?}");
    cluster
        .ask("studio", &words!["volume", "add", format!("{},media=usb,site=friend", carrier.display())])
        .done();
    cluster
        .until("studio", "it is full", |status| warns(status, "is ready with") && large_shards(&carrier) > 0);
    cluster.ask("studio", &words!["volume", "eject", carrier]).done();
    (cluster, carrier)
}

#[test]
fn a_carrier_that_leaves_before_it_is_unloaded_counts_no_longer() {
    let (cluster, carrier) = with_a_carrier_on_its_way();
    cluster.ask("friend", &words!["volume", "eject", cluster.volume("friend", "nas")]).done();
    cluster.ask("friend", &words!["volume", "add", carrier]).done();
    cluster.until_safe("studio", "Job 0");
    assert_ne!(cluster.ask("friend", &words!["volume", "eject", carrier]).done()["verdict"], "safe");
    cluster.until("studio", "it is not safe", |status| {
        shoot_of(status, "Job 0").is_some_and(|shoot| shoot["verdict"] != "safe")
    });
}

#[test]
fn a_whole_copy_is_made_on_the_only_drive_that_has_room_for_it() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd,capacity=15MB"]);
    cluster.join("friend", &["nas,capacity=40MB"]);
    cluster.join("cloud", &["cloud,capacity=40MB"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-1", "full"]).done();
    ["studio", "cloud"].into_iter().for_each(|node| set(&cluster, node, "limit.inbox", "none"));
    cluster.until_online("friend", 3);
    cluster.until("friend", "it knows the rule", |status| status["rule"] == "2-1-1 full");
    one(&cluster.place("card"), "A.CR3", 2, 25_000_000);
    cluster.ingest("friend", &cluster.place("card"), "Smith");
    cluster.until_safe("studio", "Smith");
}

#[test]
fn a_carrier_on_its_way_is_named_after_a_fire_and_so_is_its_damage() {
    let (mut cluster, carrier) = with_a_carrier_on_its_way();
    cluster.until("friend", "it knows the drive", |status| {
        column(&status["volumes"], "media").contains(&"usb".into())
    });
    cluster.burn("studio");
    cluster.until("friend", "it asks for the drive", |status| warns(status, "If you have it"));
    disk::shards(&carrier).iter().for_each(|shard| disk::flip(shard));
    let added = cluster.ask("friend", &words!["volume", "add", carrier]);
    assert!(added.err.contains("may be failing"), "{added:#?}");
}

#[test]
pub fn a_carrier_with_work_that_the_friend_has_not_heard_of_is_not_called_empty() {
    let (mut cluster, carrier) = with_a_carrier_on_its_way();
    cluster.kill("friend");
    one(&cluster.place("card"), "A.CR3", 3, 1_000_000);
    cluster.ingest("studio", &cluster.place("card"), "Hotel");
    cluster.ask("studio", &words!["volume", "add", carrier]).done();
    cluster.until("studio", "it has both", |status| {
        warns(status, "is ready with") && large_shards(&carrier) == 2
    });
    cluster.kill("studio");
    cluster.start("friend");
    let there = cluster.place("carrier there");
    fs::rename(&carrier, &there).expect("carried");
    cluster.ask("friend", &words!["volume", "add", there]).done();
    let status = cluster.until("friend", "it warns", |status| warns(status, "may be the only copy"));
    assert!(status["has_unknown_cargo"] == true && !warns(&status, "unloaded"), "{status:#}");
    crate::web::show_overview(&cluster, "friend", "work-on-carried-drive");
    cluster.start("studio");
    cluster.introduce("studio", "friend");
    cluster.until_safe("studio", "Hotel");
    cluster.until("friend", "it is known now", |status| warns(status, "has been unloaded"));
}

#[test]
fn a_shoot_that_is_deleted_during_the_trip_can_be_taken_back_from_the_carrier() {
    let (cluster, carrier) = with_a_carrier_on_its_way();
    cluster.ask("studio", &words!["delete", "Job 0"]).done();
    cluster.until("friend", "it has heard of that", |status| column(&status["shoots"], "id").is_empty());
    cluster.ask("friend", &words!["volume", "add", carrier]).done();
    let status = cluster.until("friend", "it has read the drive", |status| warns(status, "The drive"));
    assert!(!warns(&status, "unloaded"), "{status:#}");
    cluster.ask("studio", &words!["undelete", "Job 0"]).done();
    cluster.until_safe("studio", "Job 0");
}
