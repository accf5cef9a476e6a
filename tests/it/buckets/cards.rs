//! A card's green light rests on what the bucket lists.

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
        assert!(!may_format(&cluster), "{folder}");
        server.proxy.heal();
        eventually(|| may_format(&cluster).then_some(()).ok_or(format!("{folder} is to be written again")));
        assert!(!server.list(folder).is_empty(), "{folder}");
    }
}

#[test]
fn each_question_about_a_card_costs_one_listing() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    wedding(&cluster);
    let before = server.proxy.asked("GET versions");
    for _ in 0..3 {
        assert!(may_format(&cluster));
    }
    assert_eq!(server.proxy.asked("GET versions") - before, 3);
}
