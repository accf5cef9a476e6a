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
    // The same name with a later date, in another job.
    one(&work, "Adams/A.CR3", 760, 20_000);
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

    fs::rename(&parked, work.join("Wedding")).expect("back");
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
    cluster.burn("studio");
    fs::remove_dir_all(work).expect("burnt");
    cluster.stop("friend");
    fs::remove_dir_all(cluster.home("friend")).expect("gone");
    copy_all(&cluster.place("image"), &cluster.home("friend"));
    cluster.start("friend");

    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(cluster.volume_words("new", &["ssd", "hdd"]));
    cluster.ask("new", &recover).done();
    cluster.start("new");
    cluster.until("new", "the work is named", |status| lacks(status, "your library does not know"));
    cluster.ask("new", &words!["watch", "leave-out"]).done();
    cluster.ask("new", &words!["retire", "friend"]);
    let status = cluster.until("new", "the drive stays", |status| warns(status, "has not heard of"));
    assert!(!lacks(&status, "your library does not know"), "{status:#}");
    assert!(!column(&status["volumes"], "state").contains(&"retired".into()), "{status:#}");
}
