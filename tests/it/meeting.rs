//! How computers find each other: by a code that can be read out, by a bare address, and by a person's word. Routers and
//! firewalls are played in `tests/net`.

use serde_json::Value;

use crate::support::Cluster;
use crate::support::assert_same;
use crate::support::cluster::no_failures;
use crate::support::photos::handful;
use crate::words;

/// Where a node of the cluster listens: `127.0.0.1:PORT`.
fn endpoint(cluster: &Cluster, node: &str) -> String {
    let address = cluster.address(node);
    let port = address.split('/').nth(4).expect("/ip4/127.0.0.1/tcp/PORT/…");
    format!("127.0.0.1:{port}")
}

fn first_finding(cluster: &Cluster, node: &str) -> Value {
    cluster.ask(node, &words!["doctor"]).done()["findings"][0].clone()
}

#[test]
fn a_short_code_can_be_read_out_and_a_bare_address_brings_a_library_back() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    let invite = cluster.ask("studio", &words!["invite"]).done();
    let code = invite["short_code"].as_str().expect("a short code");
    assert!(code.len() <= 120, "{code}");
    let spoken =
        code.to_lowercase().as_bytes().chunks(4).map(String::from_utf8_lossy).collect::<Vec<_>>().join(" ");
    cluster.join_with("friend", &spoken, &["nas"]).done();
    cluster.start("friend");
    cluster.until_online("studio", 2);
    let again = cluster.join_with("thief", &spoken, &["hdd"]);
    again.refused(&["used already"]);

    let card = cluster.place("card");
    let went = handful(&card, 1401);
    cluster.ingest("studio", &card, "Smith");
    cluster.until("friend", "all of it is there, too", |status| {
        status["transfers"].as_array().is_some_and(Vec::is_empty)
            && status["volumes"]
                .as_array()
                .is_some_and(|all| all.iter().all(|v| v["used_bytes"].as_u64() > Some(0)))
    });
    let peer = endpoint(&cluster, "friend");
    cluster.burn("studio");
    let mut recover = cluster.recover_words("new", &peer);
    recover.extend(cluster.volume_words("new", &["hdd"]));
    recover.extend(words!["--to", cluster.place("back")]);
    let back = cluster.ask("new", &recover).done();
    assert!(no_failures(&back), "{back}");
    assert_same(&went, &cluster.place("back").join("Smith"));
}

#[test]
fn two_that_lost_each_other_are_brought_together_by_a_persons_word() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    let found = first_finding(&cluster, "studio");
    assert_eq!(found["code"], "only-here", "nobody outside gets through to loopback: {found}");
    // Both have another port after a start, and there is nobody else who could tell them.
    for node in ["studio", "friend"] {
        cluster.stop(node);
    }
    for node in ["studio", "friend"] {
        cluster.start(node);
    }
    cluster.until("studio", "it knows that the friend is away", |_| {
        first_finding(&cluster, "studio")["code"] == "not-connected"
    });
    let found = first_finding(&cluster, "studio");
    assert!(found["next"].as_str().is_some_and(|next| next.contains("nodes address friend")), "{found}");
    cluster.ask("studio", &words!["nodes", "address", "friend", "no such place"]).failed(2);
    cluster.ask("studio", &words!["nodes", "address", "studio", "127.0.0.1"]).failed(2);
    cluster.ask("studio", &words!["nodes", "address", "friend", endpoint(&cluster, "friend")]).done();
    cluster.until_online("studio", 2);
    cluster.until("studio", "its version is known", |status| {
        (0..2).all(|at| status["nodes"][at]["version"].is_string())
    });
    let nodes = cluster.ask("studio", &words!["nodes"]).done();
    let friend =
        nodes["nodes"].as_array().expect("nodes").iter().find(|node| node["name"] == "friend").cloned();
    let friend = friend.expect("a member");
    assert_eq!(
        (&friend["way"], &friend["version"]),
        (&"near".into(), &env!("CARGO_PKG_VERSION").into()),
        "{friend}"
    );
}

#[test]
fn what_is_announced_stands_in_invites() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    assert_eq!(cluster.ask("studio", &words!["invite"]).done()["only_near"], true);
    cluster.ask("studio", &words!["config", "announce", "http://studio"]).failed(2);
    cluster.ask("studio", &words!["config", "announce", "studio.example.org:4000"]).done();
    cluster.until("studio", "others are told", |status| {
        status["nodes"][0]["addresses"].to_string().contains("/dns/studio.example.org/tcp/4000/p2p/")
    });
    assert_eq!(cluster.ask("studio", &words!["invite"]).done()["only_near"], false);
}
