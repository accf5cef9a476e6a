//! What vaults take in: others keep only so much of it before a studio accepts it.

use std::thread;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::support::cluster::{DEADLINE, shoot_of};
use crate::support::photos::{handful, one, wedding};
use crate::support::{Cluster, assert_same};
use crate::words;

/// What `inbox` lists at a node.
#[track_caller]
fn inbox(cluster: &Cluster, node: &str) -> Vec<Value> {
    let document = cluster.ask(node, &words!["inbox"]).done();
    assert_eq!(document["may_decide"], node == "studio", "{document}");
    document["inbox"].as_array().expect("a list").clone()
}

/// Waits until the studio's inbox has something that a vault took into that shoot, and gives the line.
#[track_caller]
fn until_listed(cluster: &Cluster, shoot: &str, vault: &str) -> Value {
    let deadline = Instant::now() + DEADLINE;
    loop {
        let lines = inbox(cluster, "studio");
        if let Some(line) = lines.iter().find(|line| line["shoot"] == shoot && line["taken_in_by"] == vault) {
            return line.clone();
        }
        assert!(Instant::now() < deadline, "nothing of {shoot} is in the inbox: {lines:#?}");
        thread::sleep(Duration::from_millis(200));
    }
}

/// Who took in each file of a shoot, by path.
#[track_caller]
fn takers(cluster: &Cluster, shoot: &str) -> Vec<(String, String)> {
    let document = cluster.ask("studio", &words!["files", shoot]).done();
    let text = |value: &Value| value.as_str().expect("text").to_owned();
    let files = document["files"].as_array().expect("files").iter();
    files.map(|file| (text(&file["path"]), text(&file["taken_in_by"]))).collect()
}

#[test]
fn a_vault_fills_nobodys_drives_before_a_studio_accepts_it() {
    let cluster = Cluster::three_sites();
    for node in ["studio", "cloud"] {
        let config = cluster.ask(node, &words!["config", "limit.inbox", "400KB"]).done();
        assert_eq!(config["settings"][0]["value"], "400KB", "{config}");
    }
    let [small, own, large, strange] = ["small", "own", "large", "strange"].map(|name| cluster.place(name));
    handful(&small, 310);
    let mut went = handful(&own, 311);
    went.extend(wedding(&large, 312));
    one(&strange, "strange.jpg", 313, 50_000);

    // Below the limit all goes as ever.
    cluster.ingest("friend", &small, "Small");
    cluster.until_safe("studio", "Small");
    assert_eq!(until_listed(&cluster, "Small", "friend")["waits"], false);
    cluster.ingest("studio", &own, "Smith");
    cluster.until_safe("studio", "Smith");

    let taken = cluster.ask("friend", &words!["ingest", large, "--shoot", "Smith"]);
    let document = taken.done();
    assert_eq!(
        (&document["stored"], &document["safe_to_format"]),
        (&true.into(), &false.into()),
        "{document}"
    );
    assert!(taken.err.contains("Keep the card") && taken.err.contains("safelight inbox"), "{taken:#?}");
    let status = cluster.until("studio", "it is said what waits, and what to do", |status| {
        let mut warnings = status["warnings"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let told = |text: &str| text.contains("imported on friend at friend are not protected");
        let stuck = |shoot: &Value| {
            let remedy = shoot["remedy"].as_str().unwrap_or_default();
            shoot["verdict"] == "at-risk" && remedy.contains("safelight inbox")
        };
        warnings.any(told) && shoot_of(status, "Smith").is_some_and(stuck)
    });
    let mut volumes = status["volumes"].as_array().expect("volumes").iter();
    let cloud = volumes.find(|volume| volume["media"] == "cloud").expect("the cloud's");
    assert!(cloud["used_bytes"].as_u64() < Some(900_000), "nothing more has come there: {cloud}");
    let line = until_listed(&cluster, "Smith", "friend");
    assert_eq!(line["waits"], true, "{line}");
    assert!(inbox(&cluster, "friend").iter().all(|line| line["shoot"].is_null()));
    cluster.ask("friend", &words!["inbox", "accept", "--all"]).refused(&["a vault may not accept", "studio"]);

    let accepted = cluster.ask("studio", &words!["inbox", "accept", "Smith"]).done();
    assert_eq!(
        (&accepted["accepted"][0]["shoot"], &accepted["inbox"][0]["shoot"]),
        (&"Smith".into(), &"Small".into())
    );
    cluster.until_safe("studio", "Smith");
    for (path, taker) in takers(&cluster, "Smith") {
        assert_eq!(taker, if path.contains("NIKON") { "studio" } else { "friend" }, "{path}");
    }

    // What nobody knows is thrown away, and nothing else of the shoot with it.
    cluster.ingest("friend", &strange, "Smith");
    until_listed(&cluster, "Smith", "friend");
    let refused = cluster.ask("studio", &words!["inbox", "refuse", "Smith"]).done();
    assert_eq!(refused["files"], 1, "{refused}");
    cluster
        .ask("studio", &words!["inbox", "refuse", "Smith"])
        .refused(&["no photos of 'smith'", "safelight inbox"]);
    cluster.until_safe("studio", "Smith");
    let back = cluster.place("back");
    cluster.ask("studio", &words!["restore", "Smith", "--to", back, "--without", "friend"]).done();
    assert_same(&went, &back);
    cluster.ask("studio", &words!["inbox", "accept", "--all"]).done();
    assert!(inbox(&cluster, "studio").is_empty());
}

#[test]
fn a_friends_stray_file_is_refused_without_the_wedding() {
    let cluster = Cluster::three_sites();
    let [wedding, stray] = ["wedding", "stray"].map(|name| cluster.place(name));
    let went = handful(&wedding, 320);
    one(&stray, "stray.jpg", 321, 50_000);
    cluster.ingest("friend", &wedding, "Smith");
    cluster.ingest("cloud", &stray, "Smith");
    ["friend", "cloud"].into_iter().for_each(|vault| drop(until_listed(&cluster, "Smith", vault)));
    for verb in ["accept", "refuse"] {
        let (message, next) = cluster.ask("studio", &words!["inbox", verb, "Smith"]).failed(2);
        for vault in ["friend", "cloud"] {
            assert!(message.contains(vault), "{message}");
            assert!(next.contains(&format!("safelight inbox {verb} --from {vault} Smith")), "{next}");
        }
    }
    cluster
        .ask("studio", &words!["inbox", "refuse", "Smith", "--from", "studio"])
        .refused(&["'studio'", "safelight inbox"]);
    let refused = cluster.ask("studio", &words!["inbox", "refuse", "Smith", "--from", "cloud"]).done();
    assert_eq!((&refused["files"], &refused["taken_in_by"]), (&1.into(), &"cloud".into()), "{refused}");
    let accepted = cluster.ask("studio", &words!["inbox", "accept", "Smith"]).done();
    assert_eq!(
        (&accepted["accepted"][0]["taken_in_by"], &accepted["inbox"]),
        (&"friend".into(), &Value::Array(vec![]))
    );
    let back = cluster.place("back");
    cluster.ask("studio", &words!["restore", "Smith", "--to", back]).done();
    assert_same(&went, &back);
}

#[test]
fn what_a_full_drive_does_not_take_unasked_goes_to_others() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.join("friend", &["nas"]);
    // It has room for half of the wedding, and takes a quarter of itself unasked, which is less.
    cluster.join("cloud", &["cloud,capacity=4MB"]);
    cluster.until_online("friend", 3);
    let card = cluster.place("card");
    wedding(&card, 322);
    cluster.ingest("friend", &card, "Smith");
    cluster.until_safe("studio", "Smith");
    assert_eq!(until_listed(&cluster, "Smith", "friend")["waits"], false);
}
