//! A data folder that is restored from a backup has forgotten the buckets that were added since, and learns from a bucket what else it has forgotten.

use super::server::Server;
use super::{NEW, wedding};
use crate::forgotten::{
    back_up_data_folder, put_back_data_folder, restore_data_folder, until_friend_is_safe,
};
use crate::support::folders::{not_backed_up, until_files};
use crate::support::photos::one;
use crate::support::{Cluster, assert_same, warns};
use crate::words;

#[test]
fn a_forgotten_bucket_is_named_until_it_is_added_again() {
    const WARNING: &str = "restored from before you added the bucket";
    let Some(server) = Server::start() else { return };
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    cluster.join("friend", &["nas"]);
    back_up_data_folder(&mut cluster);
    cluster.introduce("studio", "friend");
    cluster.ask("studio", &server.add_words("photos", &NEW)).done();
    let files = wedding(&cluster);
    assert!(!warns(&until_friend_is_safe(&cluster), WARNING));
    assert!(!warns(&cluster.status("studio"), WARNING));
    cluster.stop("studio");
    restore_data_folder(&mut cluster);

    cluster.until("studio", "the bucket is named", |status| warns(status, WARNING));
    cluster.ask("studio", &server.add_words("photos", &[])).done();
    cluster.until("studio", "the bucket counts", |status| {
        status["verdict"] == "safe" && status["relies_on"].is_null() && !warns(status, WARNING)
    });
    assert_same(&files, &cluster.restore_all("studio", "back", &[]).join("Wedding"));
}

#[test]
fn a_folder_that_was_removed_before_the_backup_and_protected_again_is_named() {
    let Some(server) = Server::start() else { return };
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-1"]).done();
    cluster.ask("studio", &server.add_words("photos", &NEW)).done();
    let tether = cluster.place("Tether");
    one(&tether, "A.CR3", 790, 20_000);
    let protect = |cluster: &Cluster| {
        cluster.ask("studio", &words!["watch", "add", tether, "--shoot", "Tether"]).done();
        until_files(cluster, "Tether", 1);
        // The set-up is written, and copied to the bucket, within a few seconds.
        std::thread::sleep(std::time::Duration::from_secs(5));
        cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    };
    protect(&cluster);
    cluster.ask("studio", &words!["watch", "remove", tether]).done();
    back_up_data_folder(&mut cluster);
    protect(&cluster);
    cluster.stop("studio");
    put_back_data_folder(&mut cluster);

    cluster.until("studio", "the folder is named", |status| not_backed_up(status) == ["Tether"]);
}
