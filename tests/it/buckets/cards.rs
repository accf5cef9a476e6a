//! A card's green light rests on what the bucket lists.

use std::time::Instant;

use safelight_common::Timing;

use super::proxy::{Fault, has};
use super::server::Server;
use super::{first_evening, wedding};
use crate::support::{Cluster, eventually};
use crate::words;

fn may_format(cluster: &Cluster) -> bool {
    let again = cluster.ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "Wedding"]);
    again.json()["safe_to_format"] == true
}

#[test]
fn a_card_is_green_only_once_the_bucket_has_back_what_was_deleted() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    wedding(&cluster);
    for folder in ["records/", "shards/"] {
        server.proxy.set(|line| has(line, "PUT").then_some(Fault::Refuse(403, "AccessDenied", "")));
        assert!(server.erase(folder) > 0);
        std::thread::sleep(Timing::QUICK.bucket_freshness);
        assert!(!may_format(&cluster), "{folder}");
        server.proxy.heal();
        eventually(|| may_format(&cluster).then_some(()).ok_or(format!("{folder} is to be written again")));
        assert!(!server.list(folder).is_empty(), "{folder}");
    }
}

#[test]
fn cards_share_a_listing() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    wedding(&cluster);
    let (before, begun) = (server.proxy.asked("GET versions"), Instant::now());
    while begun.elapsed() < 2 * Timing::QUICK.bucket_freshness {
        assert!(may_format(&cluster));
    }
    let most = 1 + begun.elapsed().as_secs() / Timing::QUICK.bucket_freshness.as_secs();
    let listings = (server.proxy.asked("GET versions") - before) as u64;
    assert!((1..=most).contains(&listings), "{listings}");
}
