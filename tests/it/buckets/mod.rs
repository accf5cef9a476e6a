//! A storage bucket is a place: the real program against a real S3 server.

mod adding;
mod cards;
mod contract;
mod faults;
mod forgotten;
mod line;
pub mod merging;
mod places;
pub mod proxy;
pub mod server;
mod story;

use std::ffi::OsString;

use serde_json::Value;

use self::server::Server;
use crate::support::{Cluster, Reply, Tree, photos};
use crate::words;

pub const NEW: [&str; 4] = ["--site", "cloud", "--capacity", "2GB"];

/// One computer with its SSD, one USB drive, and the bucket `photos`.
fn first_evening(server: &Server, terms: &[&str]) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &server.add_words("photos", &[&NEW, terms].concat())).done();
    cluster
}

/// Takes in a small wedding, and waits until it is safe.
fn wedding(cluster: &Cluster) -> Tree {
    let card = photos::wedding(&cluster.place("card"), 1);
    cluster.ingest("studio", &cluster.place("card"), "Wedding");
    cluster.until_safe("studio", "Wedding");
    card
}

#[track_caller]
fn until_bucket(cluster: &Cluster, node: &str, key: &str, value: impl Into<Value>) -> Value {
    let value = value.into();
    cluster.until(node, &format!("the bucket's {key} is {value}"), |status| status["buckets"][0][key] == value)["buckets"][0].clone()
}

/// Recovers from the words and the keys on a new computer, into the folder `back-NODE`.
fn recover(cluster: &Cluster, server: &Server, node: &str, more: &[&str]) -> Reply {
    let way = words![
        "recover",
        "--phrase-file",
        cluster.phrase(),
        "--bucket",
        server.address("photos"),
        "--keys-file",
        server.file("keys.txt")
    ];
    let place = words!["--name", node, "--site", node, "--to", cluster.place(&format!("back-{node}"))];
    let more = more.iter().map(OsString::from).collect();
    cluster.ask(
        node,
        &[way.to_vec(), place.to_vec(), cluster.volume_words(node, &["ssd", "usb"]), more].concat(),
    )
}

fn check(cluster: &Cluster) -> Reply {
    cluster.ask("studio", &words!["bucket", "check"])
}
