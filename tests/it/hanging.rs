//! A node that hangs holds nobody up: its machine still answers, its program does not.

use crate::support::photos::handful;
use crate::support::{Cluster, assert_same};
use crate::words;

#[test]
fn a_node_that_hangs_is_gone_around_then_away_and_back_when_it_wakes() {
    let mut cluster = Cluster::three_sites();
    cluster.ask("studio", &words!["rule", "set", "3-2-1", "full"]).done();
    let card = cluster.place("card");
    let went = handful(&card, 90);
    cluster.ingest("studio", &card, "Smith");
    cluster.until_safe("studio", "Smith");
    let state = |cluster: &Cluster, node: &str| {
        let status = cluster.status("studio");
        let nodes = status["nodes"].as_array().cloned().unwrap_or_default();
        let node = nodes.into_iter().find(|found| found["name"] == node).expect("a known node");
        node["state"].as_str().expect("a state").to_owned()
    };
    // Each of the two has all of it; whichever is asked first, one restore meets the one that hangs.
    for vault in ["friend", "cloud"] {
        cluster.process(vault).set_frozen(true);
        let back = cluster.place(&format!("back without {vault}"));
        cluster.ask("studio", &words!["restore", "Smith", "--to", back, "--without", "studio"]).done();
        assert_same(&went, &back);
        assert_eq!(state(&cluster, vault), "online", "the restore did not wait until it counted as away");
        if vault == "friend" {
            cluster.process(vault).set_frozen(false);
        }
    }
    cluster.until("studio", "who hangs is away", |status| {
        status["nodes"].as_array().is_some_and(|nodes| nodes.iter().any(|node| node["state"] == "away"))
    });
    let more = cluster.place("more");
    handful(&more, 91);
    cluster.ingest("studio", &more, "Jones");
    cluster.process("cloud").set_frozen(false);
    cluster.until_online("studio", 3);
    cluster.until_safe("studio", "Jones");
}
