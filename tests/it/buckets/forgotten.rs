//! A data folder that is restored from a backup has forgotten the buckets that were added since.

use super::server::Server;
use super::{NEW, wedding};
use crate::forgotten::{back_up_data_folder, restore_data_folder, until_friend_is_safe};
use crate::support::{Cluster, assert_same, warns};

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
