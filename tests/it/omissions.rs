//! Exclusions and thinning neither outlive the owner's choice nor spread to folders that she did not choose them for.

use std::path::PathBuf;

use crate::forgotten::{back_up_data_folder, put_back_data_folder};
use crate::support::cluster::shoot_of;
use crate::support::folders::{text, until_files};
use crate::support::moments::{fire, studio_and_friend, until_friend_has_all};
use crate::support::photos::one;
use crate::support::{Cluster, column, eventually};
use crate::words;

/// A studio that watches a folder with one photo, leaves out two kinds of files, and thins out old versions.
fn omitting_studio() -> (Cluster, PathBuf) {
    let (cluster, _) = studio_and_friend();
    let jobs = cluster.place("jobs");
    one(&jobs, "A.CR3", 770, 20_000);
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot", "Jobs"]).done();
    cluster.ask("studio", &words!["watch", "exclude", "*.NEF", "*.ARW"]).done();
    until_files(&cluster, "Jobs", 1);
    until_friend_has_all(&cluster);
    cluster.ask("studio", &words!["thin", "--apply"]).done();
    until_friend_has_all(&cluster);
    (cluster, jobs)
}

fn omit_less(cluster: &Cluster) {
    cluster.ask("studio", &words!["watch", "exclude", "--remove", "*.NEF"]).done();
    cluster.ask("studio", &words!["thin", "--off"]).done();
}

fn patterns(cluster: &Cluster, node: &str) -> Vec<String> {
    let listed = cluster.ask(node, &words!["watch", "exclude"]).done();
    column(&listed["excluded"], "pattern")
}

fn is_thinning(cluster: &Cluster, node: &str) -> bool {
    // The command refuses until every studio has said which versions it needs.
    eventually(|| {
        let reply = cluster.ask(node, &words!["thin"]);
        if reply.code == Some(0) { Ok(reply.done()["is_on"] == true) } else { Err(reply.out) }
    })
}

/// Restores the studio's data folder from before [`omit_less`], and calls `meanwhile` while no other computer answers.
fn restore_after_omitting_less(meanwhile: impl FnOnce(&Cluster)) {
    let (mut cluster, jobs) = omitting_studio();
    back_up_data_folder(&mut cluster);
    cluster.introduce("studio", "friend");
    omit_less(&cluster);
    until_friend_has_all(&cluster);
    cluster.stop("studio");
    cluster.stop("friend");
    one(&jobs, "B.NEF", 771, 20_000);
    put_back_data_folder(&mut cluster);
    meanwhile(&cluster);
    cluster.start("friend");
    cluster.introduce("studio", "friend");

    until_files(&cluster, "Jobs", 2);
    until_friend_has_all(&cluster);
    assert_eq!(patterns(&cluster, "studio"), ["*.ARW"]);
    assert!(!is_thinning(&cluster, "studio"));

    // The set-up that a recovery takes over agrees.
    let taken = fire(&mut cluster, &[])["takeover"]["taken"].to_string();
    assert_eq!(patterns(&cluster, "new"), ["*.ARW"]);
    assert!(!taken.contains("thinning"), "{taken}");
}

#[test]
fn those_that_were_ended_since_a_backup_stay_ended() {
    restore_after_omitting_less(|_| {});
}

#[test]
fn those_that_were_ended_since_a_backup_stay_ended_after_changes_made_offline() {
    restore_after_omitting_less(|cluster| {
        // Each change takes the number of one of the forgotten moments.
        for template in ["a/{stem}{ext}", "b/{stem}{ext}"] {
            cluster.ask("studio", &words!["naming", "set", template]).done();
            std::thread::sleep(std::time::Duration::from_secs(2));
        }
    });
}

fn take_over_until(cluster: &Cluster, is_done: impl Fn(&str) -> bool) {
    eventually(|| {
        let told = cluster.ask("new", &words!["takeover", "studio"]).out;
        is_done(&told).then_some(()).ok_or(told)
    });
}

fn join_new(cluster: &mut Cluster) {
    let records = cluster.status("studio")["records"].as_u64();
    cluster.join_studio("new", &["ssd"]);
    cluster.start("new");
    cluster.until("new", "it has the library's records", |status| status["records"].as_u64() >= records);
}

#[test]
fn those_that_the_old_computer_ends_during_a_handover_end_on_the_new_one() {
    let (mut cluster, _) = omitting_studio();
    join_new(&mut cluster);
    take_over_until(&cluster, |_| is_thinning(&cluster, "new"));
    assert_eq!(patterns(&cluster, "new"), ["*.NEF", "*.ARW"]);

    omit_less(&cluster);
    take_over_until(&cluster, |_| patterns(&cluster, "new") == ["*.ARW"] && !is_thinning(&cluster, "new"));
}

#[test]
fn a_takeover_does_not_exclude_files_in_folders_that_are_protected_already() {
    let (mut cluster, _) = omitting_studio();
    join_new(&mut cluster);
    let own = cluster.place("own");
    one(&own, "C.NEF", 772, 20_000);
    cluster.ask("new", &words!["watch", "add", own, "--shoot", "Own"]).done();
    take_over_until(&cluster, |told| told.contains("*.NEF was excluded there"));
    assert!(patterns(&cluster, "new").is_empty());

    one(&own, "D.NEF", 773, 20_000);
    cluster.until("new", "both files are in", |status| {
        shoot_of(status, "Own").is_some_and(|own| own["files"] == 2)
    });
}

#[test]
fn status_names_what_the_verdict_does_not_cover() {
    let (cluster, _) = studio_and_friend();
    assert!(cluster.status("studio")["excluded"].is_null());
    cluster.ask("studio", &words!["watch", "exclude", "Finals/", "!.notes"]).done();
    assert_eq!(cluster.status("studio")["excluded"], serde_json::json!(["Finals/"]));
    let told = text(&cluster, &words!["status"]);
    assert!(told.contains("You excluded these from the backup: 'Finals/'"), "{told}");
}
