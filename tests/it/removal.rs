//! A stolen machine is shut out: what it took in stays, its shards stop counting, and nothing it says has any effect.

use std::fs;

use serde_json::Value;

use crate::support::Cluster;
use crate::support::assert_same;
use crate::support::photos::{Tree, handful};
#[cfg(unix)]
use crate::support::terminal::Terminal;
use crate::words;

fn names(document: &Value) -> Vec<&str> {
    let nodes = document["nodes"].as_array().expect("nodes");
    nodes.iter().filter_map(|node| node["name"].as_str()).collect()
}

fn knows_that_it_was_removed(status: &Value) -> bool {
    let warnings = status["warnings"].as_array().expect("warnings");
    warnings
        .iter()
        .any(|warning| warning.as_str().is_some_and(|text| text.contains("This computer was removed")))
}

/// Neither the removed node nor any volume of its is known at `node`.
#[track_caller]
fn shut_out(cluster: &Cluster, node: &str, removed: &str, id: &Value) {
    let status = cluster.until(node, "it knows of the removal", |status| !names(status).contains(&removed));
    let volumes = status["volumes"].as_array().expect("volumes");
    assert!(volumes.iter().all(|volume| volume["node"] != *id), "{status:#}");
}

fn studio_and_laptop() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster
}

#[test]
fn a_stolen_vault_stays_shut_out_after_a_fire() {
    let mut cluster = Cluster::three_sites();
    cluster.join("attic", &["usb"]);
    cluster.until_online("studio", 4);
    let id = cluster.ask("studio", &words!["remove", "attic"]).done()["removed"]["id"].clone();
    let card = cluster.place("card");
    let went = handful(&card, 19);
    cluster.ingest("studio", &card, "Smith");
    cluster.until_safe("studio", "Smith");
    shut_out(&cluster, "friend", "attic", &id);

    let peer = cluster.address("friend");
    cluster.burn("studio");
    let back = cluster.place("back");
    let mut args = cluster.recover_words("new", &peer);
    args.extend(cluster.volume_words("new", &["hdd"]));
    args.extend(words!["--to", back]);
    cluster.ask("new", &args).done();
    assert_same(&went, &back.join("Smith"));
    cluster.start("new");
    let nodes = cluster.ask("new", &words!["nodes"]).done();
    assert!(nodes["nodes"].as_array().expect("nodes").iter().all(|node| node["id"] != id), "{nodes:#}");
}

#[test]
fn a_removed_vault_is_made_up_for_and_cannot_come_back() {
    let mut cluster = Cluster::three_sites();
    cluster.join("attic", &["usb"]);
    cluster.until_online("studio", 4);
    cluster.until_online("cloud", 4);
    let card = cluster.place("card");
    let went = handful(&card, 11);
    cluster.ingest("studio", &card, "Smith");
    cluster.until_safe("studio", "Smith");
    let theirs = cluster.place("their card");
    let theirs_went = handful(&theirs, 12);
    cluster.ingest("friend", &theirs, "Their day");
    cluster.until_safe("studio", "Their day");

    // It is off, so that it does not hear of it.
    cluster.stop("friend");
    cluster.ask("cloud", &words!["remove", "friend"]).refused(&["a vault may not remove", "studio"]);
    let removed = cluster.ask("studio", &words!["remove", "friend"]).done();
    let id = removed["removed"]["id"].clone();
    assert_eq!(removed["removed"]["state"], "removed", "{removed:#}");
    assert!(removed["shards"].as_u64().is_some_and(|shards| shards > 0), "{removed:#}");
    // The roll and how it was coded. Where it wanted the shards may have been known to it alone.
    assert!(
        removed["adopted"].as_u64().is_some_and(|adopted| adopted >= 2),
        "its own roll stays: {removed:#}"
    );
    assert!(removed["can"][0].as_str().is_some_and(|what| what.contains("not read them")), "{removed:#}");
    assert!(removed["cannot"].as_array().is_some_and(|what| what.len() >= 2), "{removed:#}");
    shut_out(&cluster, "studio", "friend", &id);
    let digits: String = id.as_str().expect("an id").chars().take(12).collect();
    cluster.ask("studio", &words!["remove", digits]).refused(&["already removed"]);
    cluster.ask("studio", &words!["remove", "studio"]).refused(&["cannot remove itself"]);
    for shoot in ["Smith", "Their day"] {
        cluster.until_safe("studio", shoot);
    }

    // It starts again, takes itself for a member, and is told.
    cluster.start("friend");
    cluster.until("friend", "it knows that it was removed", knows_that_it_was_removed);
    let more = cluster.place("more");
    handful(&more, 13);
    cluster.ask("friend", &words!["ingest", more, "--shoot", "Too late"]).refused(&["was removed"]);
    for node in ["studio", "cloud", "friend"] {
        cluster.stop(node);
    }
    for node in ["friend", "studio", "cloud"] {
        cluster.start(node);
    }
    cluster.until_online("studio", 3);
    for node in ["studio", "cloud", "attic"] {
        shut_out(&cluster, node, "friend", &id);
    }
    assert!(knows_that_it_was_removed(&cluster.status("friend")));
    for shoot in ["Smith", "Their day"] {
        cluster.until_safe("studio", shoot);
    }
    let back = cluster.restore_all("studio", "back", &[]);
    assert_same(&went, &back.join("Smith"));
    assert_same(&theirs_went, &back.join("Their day"));
}

/// The card becomes safe at the friend's, whose node then stops.
fn lose_the_laptop_after_a_card(cluster: &mut Cluster) -> Tree {
    let card = cluster.place("card");
    let went = handful(&card, 22);
    cluster.ingest("laptop", &card, "Smith");
    cluster.until_safe("laptop", "Smith");
    cluster.burn("laptop");
    cluster.stop("friend");
    went
}

#[test]
fn a_card_that_only_a_vault_knew_outlasts_the_removal_of_its_laptop() {
    let mut cluster = studio_and_laptop();
    cluster.join("friend", &["nas", "usb"]);
    for node in ["studio", "laptop", "friend"] {
        cluster.until_online(node, 3);
    }
    cluster.stop("studio");
    cluster.until_away("laptop", "studio");
    let went = lose_the_laptop_after_a_card(&mut cluster);

    cluster.start("studio");
    let removed =
        cluster.ask("studio", &words!["remove", "laptop", "--phrase-file", cluster.phrase()]).done();
    assert_eq!(removed["may_miss_changes"], true);
    // The friend hears of the removal while its drives are unplugged.
    let drives = ["nas", "usb"].map(|media| (cluster.volume("friend", media), cluster.place(media)));
    drives.iter().for_each(|(drive, away)| fs::rename(drive, away).expect("unplugged"));
    cluster.start("friend");
    cluster.introduce("studio", "friend");
    shut_out(&cluster, "friend", "laptop", &removed["removed"]["id"]);
    drives.iter().for_each(|(drive, away)| fs::rename(away, drive).expect("plugged in"));
    cluster.until_safe("studio", "Smith");
    assert_same(&went, &cluster.restore_all("studio", "back", &[]).join("Smith"));
}

#[test]
pub fn a_vault_that_only_a_stolen_laptop_knew_is_named_and_its_photos_come_back() {
    let mut cluster = studio_and_laptop();
    cluster.until_online("laptop", 2);
    cluster.until_online("studio", 2);
    cluster.stop("studio");
    cluster.until_away("laptop", "studio");
    cluster.join_with("friend", &cluster.invite("laptop"), &["nas", "usb"]).done();
    cluster.start("friend");
    cluster.until("laptop", "it knows the friend's drives", |status| {
        status["volumes"].as_array().is_some_and(|all| all.len() == 4)
    });
    let went = lose_the_laptop_after_a_card(&mut cluster);

    cluster.start("studio");
    cluster.ask("studio", &words!["remove", "laptop", "--phrase-file", cluster.phrase()]).done();
    cluster.start("friend");
    cluster.introduce("studio", "friend");
    cluster.until("studio", "it names the friend", |status| status["has_cut_off_vault"] == true);
    crate::web::show_overview(&cluster, "studio", "cut-off-vault");
    cluster.stop("friend");
    cluster.stop("studio");
    cluster.start("studio");
    let status = cluster.status("studio");
    assert_eq!(status["verdict"], "at-risk", "{status:#}");
    let mut warnings = status["warnings"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let warning = warnings.find(|text| text.starts_with("friend is locked out")).expect("a warning");
    let (_, id) = warning.rsplit_once("safelight remove ").expect("the next step");

    let ([nas, usb], back) =
        (["nas", "usb"].map(|media| cluster.volume("friend", media)), cluster.place("back"));
    cluster.homeless(&words!["salvage", nas, usb, "--phrase-file", cluster.phrase(), "--to", back]).done();
    assert_same(&went, &back.join("Smith"));
    assert_eq!(cluster.ask("studio", &words!["remove", id]).done()["may_hold_unknown_work"], true);
    assert_eq!(cluster.status("studio")["verdict"], "safe");
    cluster.start("friend");
    cluster.introduce("studio", "friend");
    cluster.until("friend", "it knows that it was removed", knows_that_it_was_removed);

    // It joins anew with a drive whose work the library still lacks.
    cluster.stop("friend");
    let drive = format!("{},media=nas", nas.display());
    let join =
        words!["join", cluster.invite("studio"), "--name", "again", "--site", "friend", "--volume", drive];
    cluster.ask("again", &join).done();
    cluster.start("again");
    cluster.until("studio", "it knows the drive", |status| status["volumes"][1].is_object());
    cluster.ask("studio", &words!["retire", "again"]).done();
    let status = cluster.until("studio", "it warns", |status| {
        status["warnings"].to_string().contains("is still needed. It has older work")
    });
    assert!(!status["nodes"].to_string().contains("retired"), "{status:#}");
}

#[test]
fn a_removed_studios_photos_stay_and_so_do_those_it_let_in() {
    let mut cluster = studio_and_laptop();
    cluster.join("friend", &["nas"]);
    let code = cluster.invite("laptop");
    cluster.join_with("cloud", &code, &["cloud"]).done();
    cluster.start("cloud");
    for node in ["studio", "laptop", "friend", "cloud"] {
        cluster.until_online(node, 4);
    }
    let card = cluster.place("card");
    let went = handful(&card, 21);
    cluster.ingest("laptop", &card, "Smith");
    cluster.until_safe("studio", "Smith");

    let remove = words!["remove", "laptop"];
    let (message, next) = cluster.ask("studio", &remove).failed(2);
    assert!(message.contains("recovery phrase") && next.contains("--phrase-file"), "{message} {next}");
    let other = cluster.place("other phrase");
    let mut args = words!["init", "--name", "b", "--site", "b", "--phrase-out", other].to_vec();
    args.extend(cluster.volume_words("b", &["hdd"]));
    cluster.ask("b", &args).done();
    let with = |phrase| [&remove[..], &words!["--phrase-file", phrase]].concat();
    cluster.ask("studio", &with(other.clone())).refused(&["another library"]);
    let mut phrase = fs::read_to_string(cluster.phrase()).expect("the phrase");
    phrase = phrase.replacen(' ', "x ", 1);
    fs::write(&other, phrase).expect("written");
    cluster.ask("studio", &with(other)).refused(&["nothing was changed"]);
    cluster.ask("friend", &with(cluster.phrase())).refused(&["a vault may not remove"]);
    assert_eq!(names(&cluster.status("studio")).len(), 4, "nothing came of all that");

    let removed = cluster.ask("studio", &with(cluster.phrase())).done();
    let id = removed["removed"]["id"].clone();
    assert_eq!(removed["let_in"], serde_json::json!(["cloud"]), "{removed:#}");
    assert_eq!(removed["studios"], 1, "{removed:#}");
    assert!(removed["can"][0].as_str().is_some_and(|what| what.contains("reading key")), "{removed:#}");
    cluster.until("laptop", "it knows that it was removed", knows_that_it_was_removed);
    cluster.ask("laptop", &words!["invite"]).refused(&["was removed"]);
    for node in ["studio", "friend", "cloud"] {
        cluster.until_online(node, 3);
        shut_out(&cluster, node, "laptop", &id);
    }
    cluster.until_safe("studio", "Smith");
    let files = cluster.ask("studio", &words!["files", "Smith"]).done();
    assert_eq!(files["files"].as_array().map(Vec::len), Some(went.len()), "{files:#}");

    // One after the other: nobody could be found by anybody if all came back with other ports at once.
    for node in ["laptop", "cloud", "friend", "studio"] {
        cluster.stop(node);
        cluster.start(node);
        cluster.until_online("friend", 3);
    }
    assert!(knows_that_it_was_removed(&cluster.status("laptop")));
    for node in ["studio", "friend", "cloud"] {
        cluster.until_online(node, 3);
        shut_out(&cluster, node, "laptop", &id);
    }
    cluster.until_safe("studio", "Smith");
    let back = cluster.restore_all("studio", "back", &[]);
    assert_same(&went, &back.join("Smith"));
}

#[cfg(unix)]
#[test]
fn people_are_shown_what_it_means_and_asked() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    let begin = || Terminal::start(&cluster.home("studio"), &words!["remove", "friend"]);
    let mut terminal = begin();
    terminal.until("Removing friend at friend");
    terminal.until("but not read them");
    terminal.until("Remove friend at friend?");
    terminal.enter("n");
    let (exit, screen) = terminal.finish();
    assert!(exit == Some(1) && screen.contains("nothing was changed"), "{screen}");
    assert_eq!(names(&cluster.status("studio")).len(), 2);
    let mut terminal = begin();
    terminal.until("Remove friend at friend?");
    terminal.enter("y");
    let (exit, screen) = terminal.finish();
    assert!(exit == Some(0) && screen.contains("friend at friend is removed"), "{screen}");
    assert_eq!(names(&cluster.status("studio")), ["studio"]);

    // A studio needs the phrase, too, and a person can type it.
    cluster.join_studio("laptop", &["ssd"]);
    let phrase = fs::read_to_string(cluster.phrase()).expect("the phrase");
    let mut terminal = Terminal::start(&cluster.home("studio"), &words!["remove", laptop(&cluster)]);
    terminal.until("read the photos on its drives");
    terminal.until("[y/N]");
    terminal.enter("y");
    terminal.until("Type your 24 words");
    terminal.enter(phrase.trim());
    let (exit, screen) = terminal.finish();
    assert!(exit == Some(0) && screen.contains("is removed"), "{screen}");
    assert_eq!(names(&cluster.status("studio")), ["studio"]);
}

/// The id of the one other node: it never ran, so that it has no name yet.
fn laptop(cluster: &Cluster) -> String {
    let status = cluster.status("studio");
    let nodes = status["nodes"].as_array().expect("nodes");
    let other = nodes.iter().find(|node| node["name"] != "studio").expect("another node");
    other["id"].as_str().expect("an id").to_owned()
}
