//! Work that a restored data folder has forgotten is still on the drives. It is named, and keeps them from being retired.

use serde_json::Value;

use crate::reused::{recorded, work_in};
use crate::support::disk::copy_all;
use crate::support::moments::{studio_and_friend, until_friend_has_all};
use crate::support::photos::one;
use crate::support::{Cluster, column, fs, warns};
use crate::words;

fn lacks(status: &Value, words: &str) -> bool {
    status["verdict"] != "safe" && status["not_backed_up"].to_string().contains(words)
}

#[test]
fn a_job_that_came_through_a_folder_is_named_until_the_folder_has_it_again() {
    let mut cluster = Cluster::easily_safe();
    let [work, parked] = ["work", "parked"].map(|name| cluster.place(name));
    let database = cluster.home("studio").join("node.redb");
    work_in(&cluster, "studio", &work);
    one(&work, "Adams/B.CR3", 760, 20_000);
    recorded(&cluster, &work);
    cluster.stop("studio");
    let backup = fs::read(&database).expect("there");
    one(&work, "Wedding/A.CR3", 761, 20_000);
    let photo = fs::File::options().write(true).open(work.join("Wedding/A.CR3"));
    let last_year = std::time::SystemTime::now() - std::time::Duration::from_secs(365 * 86_400);
    photo.and_then(|photo| photo.set_modified(last_year)).expect("dated");
    cluster.start("studio");
    recorded(&cluster, &work);
    cluster.stop("studio");
    fs::write(&database, backup).expect("put back");
    fs::rename(work.join("Wedding"), &parked).expect("gone");
    cluster.start("studio");
    cluster.until("studio", "the work is named", |status| lacks(status, "'Wedding'"));

    // Another client's photo gets the same path, with a later date.
    one(&work, "Wedding/A.CR3", 763, 20_000);
    recorded(&cluster, &work);
    cluster.stop("studio");
    cluster.start("studio");
    // The drives are searched at the start, and nothing shows when that has ended.
    std::thread::sleep(std::time::Duration::from_secs(5));
    assert!(lacks(&cluster.status("studio"), "'Wedding'"));

    fs::rename(&parked, work.join("Last year")).expect("back");
    cluster.until("studio", "it is in again", |status| status["verdict"] == "safe");
}

#[test]
fn work_that_only_a_restored_vault_has_is_named_and_keeps_its_drive() {
    let (mut cluster, work) = studio_and_friend();
    until_friend_has_all(&cluster);
    cluster.stop("friend");
    copy_all(&cluster.home("friend"), &cluster.place("image"));
    cluster.start("friend");
    cluster.introduce("friend", "studio");
    one(&cluster.place("card"), "A.CR3", 762, 20_000);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    until_friend_has_all(&cluster);
    let [nas, earlier_nas, later_nas] =
        [cluster.volume("friend", "nas"), cluster.place("earlier"), cluster.place("later")];
    cluster.stop("friend");
    copy_all(&nas, &earlier_nas);
    cluster.start("friend");
    cluster.introduce("friend", "studio");
    one(&cluster.place("second card"), "B.CR3", 764, 20_000);
    cluster.ingest("studio", &cluster.place("second card"), "Jones");
    until_friend_has_all(&cluster);
    cluster.burn("studio");
    fs::remove_dir_all(work).expect("burnt");
    cluster.stop("friend");
    fs::remove_dir_all(cluster.home("friend")).expect("gone");
    copy_all(&cluster.place("image"), &cluster.home("friend"));
    fs::rename(&nas, &later_nas).expect("set aside");
    fs::rename(&earlier_nas, &nas).expect("rolled back");
    cluster.start("friend");

    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(cluster.volume_words("new", &["ssd", "hdd"]));
    cluster.ask("new", &recover).done();
    cluster.start("new");
    cluster.until("new", "the work is named", |status| lacks(status, "your library does not know"));
    cluster.ask("new", &words!["watch", "leave-out"]).done();

    // Leaving out that work does not cover work that turns up later.
    cluster.stop("friend");
    fs::remove_dir_all(&nas).expect("gone");
    fs::rename(&later_nas, &nas).expect("back");
    cluster.start("friend");
    cluster.introduce("friend", "new");
    cluster.until("new", "the later work is named", |status| lacks(status, "your library does not know"));
    cluster.ask("new", &words!["watch", "leave-out"]).done();
    cluster.ask("new", &words!["retire", "friend"]);
    let status = cluster.until("new", "the drive stays", |status| warns(status, "does not know about"));
    assert!(!lacks(&status, "your library does not know"), "{status:#}");
    assert!(!column(&status["volumes"], "state").contains(&"retired".into()), "{status:#}");
}
