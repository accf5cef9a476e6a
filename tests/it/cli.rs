//! The command line as a contract: help for everything, exit codes, and one JSON document for scripts.

use std::fs;

use serde_json::json;

use crate::support::process::{Job, command};
#[cfg(unix)]
use crate::support::terminal::Terminal;
use crate::support::{Cluster, Reply, photos};
use crate::words;

/// A command as it is typed, without `--json`.
fn plain(cluster: &Cluster, args: &[&str]) -> Reply {
    Job::spawn(&cluster.place("logs"), command(None, args)).finish()
}

/// The commands that `--help` lists.
fn verbs(cluster: &Cluster) -> Vec<String> {
    let help = plain(cluster, &["--help"]);
    let list = help.out.split("Every day:").nth(1).and_then(|rest| rest.split("Options:").next());
    let verbs = list.expect("a list of commands").lines().filter_map(|line| {
        let indented = line.strip_prefix("  ").filter(|line| !line.starts_with(' '))?;
        indented.split_whitespace().next().map(str::to_owned)
    });
    verbs.filter(|verb| verb != "help").collect()
}

#[test]
fn every_command_explains_itself() {
    let cluster = Cluster::new();
    let verbs = verbs(&cluster);
    for promised in [
        "demo",
        "init",
        "run",
        "invite",
        "join",
        "ingest",
        "status",
        "shoots",
        "files",
        "nodes",
        "volumes",
        "restore",
        "recover",
        "lost",
        "retire",
        "remove",
        "moved",
        "plan",
        "volume",
        "verify",
        "delete",
        "trash",
        "undelete",
        "salvage",
        "rule",
        "kit",
        "config",
        "completions",
        "man",
    ] {
        assert!(verbs.iter().any(|verb| verb == promised), "no {promised} in {verbs:?}");
    }
    for verb in &verbs {
        let help = plain(&cluster, &[verb, "--help"]);
        assert_eq!(help.code, Some(0), "{help:#?}");
        assert!(help.out.contains("Usage: safelight") && help.out.contains("--home"), "{help:#?}");
        assert!(help.err.is_empty(), "{help:#?}");
    }
    let version = plain(&cluster, &["--version"]);
    assert!(version.code == Some(0) && version.out.starts_with("safelight "), "{version:#?}");
}

#[test]
fn misuse_is_exit_code_2_and_json_when_asked_for() {
    let cluster = Cluster::new();
    for args in [
        &["frobnicate"][..],
        &["ingest"],
        &["ingest", "x"],
        &["restore", "x"],
        &["restore", "--to", "x"],
        &["restore", "x", "--all", "--to", "y"],
        &["init", "--name", "a"],
        &["init", "--name", "a", "--site", "s"],
        &["join", "--name", "a"],
        &[
            "recover",
            "--peer",
            "not an address",
            "--phrase-file",
            "p",
            "--name",
            "a",
            "--site",
            "s",
            "--volume",
            "v",
        ],
        &["recover", "--name", "a", "--site", "s", "--volume", "v", "--peer", "nas"],
        &["invite", "--role", "owner"],
        &["invite", "--role", "studio"],
        &["invite", "--expires", "48h"],
        &["invite", "--expires", "soon"],
        &["rule", "set", "3-2"],
        &["rule", "set", "0-0-0"],
        &["rule", "set", "lots"],
        &["rule", "set", "3-2-1", "half"],
        &["rule", "set", "3-2-1", "--spend", "0.5x"],
        &["run", "--listen", "nowhere"],
        &["lost"],
        &["lost", "a", "--site", "s"],
        &["remove"],
        &["files"],
        &["files", ""],
        &["completions", "cobol"],
        &["status", "--timeout", "soon"],
    ] {
        let bare = plain(&cluster, args);
        assert_eq!(bare.code, Some(2), "{bare:#?}");
        assert!(bare.out.is_empty() && !bare.err.is_empty(), "{bare:#?}");
        let json =
            Job::start(&cluster.place("logs"), None, &args.iter().map(|a| a.into()).collect::<Vec<_>>());
        let (message, next) = json.finish().failed(2);
        assert!(!message.contains('\n') && !next.is_empty(), "{message} | {next}");
    }
}

#[test]
fn a_dashboard_that_other_computers_reach_is_refused() {
    let cluster = Cluster::new();
    for (address, port) in [("0.0.0.0:4101", 4101), ("[::]:0", 3211)] {
        // Without a home, too: nothing is looked for or opened before the address is known to be good.
        let (message, next) = cluster.homeless(&words!["run", "--dashboard", address]).failed(2);
        assert!(message.contains(address) && message.contains("photos are not affected"), "{message}");
        assert!(next.contains(&format!("ssh -L {port}:127.0.0.1:{port} ")), "{next}");
    }
}

#[test]
fn failures_are_json_with_the_next_step() {
    let cluster = Cluster::new();
    let reply = cluster.ask("none", &words!["status"]);
    let document = reply.exit(1);
    let keys: Vec<_> = document.as_object().expect("an object").keys().collect();
    assert_eq!(keys, ["error"], "{document}");
    assert!(document["error"]["message"].is_string() && document["error"]["next"].is_string(), "{document}");
    let bare = plain(&cluster, &["--home", "/nonexistent", "status"]);
    assert_eq!(bare.code, Some(1));
    assert!(bare.out.is_empty() && bare.err.contains("Next:"), "{bare:#?}");
}

#[test]
fn completions_and_the_manual_are_printed() {
    let cluster = Cluster::new();
    for shell in ["bash", "zsh", "fish"] {
        let script = plain(&cluster, &["completions", shell]);
        assert!(script.code == Some(0) && script.out.contains("COMPLETE"), "{script:#?}");
    }
    let page = plain(&cluster, &["man"]);
    assert!(page.code == Some(0) && page.out.contains(".TH"), "{page:#?}");
    assert!(verbs(&cluster).iter().all(|verb| page.out.contains(verb.as_str())));
}

#[test]
fn the_kit_has_the_phrase_the_library_and_the_addresses() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let status = cluster.ask("studio", &words!["status"]).done();
    let library = status["library"].as_str().expect("an id");
    let kit = cluster.ask("studio", &words!["kit", "--phrase-file", cluster.phrase()]).done();
    assert_eq!(kit["library"], library, "{kit}");
    let page = kit["text"].as_str().expect("the page");
    let phrase = fs::read_to_string(cluster.phrase()).expect("written by init");
    assert!(phrase.split_whitespace().all(|word| page.contains(word)), "{page}");
    assert!(page.contains("127.0.0.1") && page.contains("recover") && page.contains("salvage"), "{page}");

    // Without any node it is still worth having; a file is never overwritten.
    let out = cluster.place("kit.txt");
    cluster.homeless(&words!["kit", "--phrase-file", cluster.phrase(), "--out", out]).done();
    assert!(fs::read_to_string(&out).expect("written").contains(library));
    cluster
        .homeless(&words!["kit", "--phrase-file", cluster.phrase(), "--out", out])
        .refused(&["overwritten"]);
}

#[test]
fn settings_take_effect_and_stay() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let all = cluster.ask("studio", &words!["config"]).done();
    let keys: Vec<_> = all["settings"].as_array().expect("a list").iter().map(|s| s["key"].clone()).collect();
    for key in ["limit.up", "limit.down"] {
        assert!(keys.iter().any(|k| k == key), "no {key} in {keys:?}");
    }
    cluster.ask("studio", &words!["config", "limit.up", "5MB"]).done();
    cluster.kill("studio");
    cluster.start("studio");
    let one = cluster.ask("studio", &words!["config", "limit.up"]).done();
    assert_eq!(one["settings"][0]["default"], false, "{one}");
    assert!(one["settings"][0]["value"].as_str().is_some_and(|v| v.contains('5')), "{one}");
    cluster.ask("studio", &words!["config", "limit.up", "fast"]).failed(2);
    cluster.ask("studio", &words!["config", "no.such.key", "1"]).failed(2);
}

#[test]
fn the_lists_have_the_keys_that_scripts_rely_on() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd,capacity=2GB"]);
    let card = cluster.place("card");
    photos::handful(&card, 80);
    let taken = cluster.ingest("studio", &card, "Smith");
    let status = cluster.status("studio");
    let files = cluster.ask("studio", &words!["files", "Smith"]).done();
    let volumes = cluster.ask("studio", &words!["volumes"]).done();
    let nodes = cluster.ask("studio", &words!["nodes"]).done();
    let shoots = cluster.ask("studio", &words!["shoots"]).done();
    let keys = |value: &serde_json::Value, keys: &[&str]| {
        for key in keys {
            assert!(value.get(key).is_some(), "no {key} in {value:#}");
        }
    };
    keys(&status, &["library", "rule", "verdict", "shoots", "nodes", "volumes", "transfers"]);
    keys(
        &taken,
        &[
            "shoot",
            "files_new",
            "files_known",
            "files_failed",
            "bytes",
            "rolls",
            "stored",
            "verdict",
            "safe_to_format",
        ],
    );
    keys(&taken["rolls"][0], &["id", "k", "n"]);
    let shoot = [
        "id",
        "name",
        "files",
        "bytes",
        "stored_bytes",
        "verdict",
        "rule",
        "sites",
        "pending_bytes",
        "reason",
        "remedy",
    ];
    keys(&shoots["shoots"][0], &shoot);
    keys(&files["files"][0], &["path", "bytes", "hash"]);
    keys(&volumes["volumes"][0], &["id", "node", "site", "media", "capacity_bytes", "used_bytes", "state"]);
    keys(&nodes["nodes"][0], &["id", "name", "site", "role", "state", "addresses"]);
    let path = card.join(files["files"][0]["path"].as_str().expect("a path"));
    let hash = blake3::hash(&fs::read(path).expect("readable")).to_hex().to_string();
    assert_eq!(files["files"][0]["hash"], hash);
    let hdd = volumes["volumes"].as_array().expect("a list").iter().find(|v| v["media"] == "hdd");
    let hdd = hdd.expect("the hard disk");
    assert_eq!(hdd["state"], "ok", "{volumes}");
    assert!(hdd["capacity_bytes"].as_u64() <= Some(2_000_000_000), "{volumes}");
    let peer = nodes["nodes"][0]["addresses"][0].as_str().expect("an address").to_owned();
    assert!(peer.starts_with("/ip4/127.0.0.1/") && peer.contains("/p2p/"), "{peer}");
}

#[test]
fn what_is_missing_is_named_where_nobody_can_be_asked() {
    let cluster = Cluster::new();
    for (args, missing) in [
        (
            words!["init", "--name", "studio", "--phrase-out", cluster.phrase()].to_vec(),
            "--site PLACE --volume FOLDER",
        ),
        (words!["join"].to_vec(), "the code is missing"),
        (words!["recover"].to_vec(), "needs the recovery phrase"),
        (words!["ingest"].to_vec(), "name the cards"),
        (words!["lost"].to_vec(), "which computer or which place"),
    ] {
        let (message, next) = cluster.ask("studio", &args).failed(2);
        assert!(message.contains(missing) && next.contains("safelight"), "{message} | {next}");
    }
    assert!(!cluster.home("studio").exists() && !cluster.phrase().exists(), "nothing was created");
}

#[cfg(unix)]
#[test]
fn on_a_terminal_it_asks_for_what_is_missing() {
    let cluster = Cluster::new();
    let mut terminal =
        Terminal::start(&cluster.home("studio"), &words!["init", "--phrase-out", cluster.phrase()]);
    terminal.until("call this computer?");
    terminal.enter("big mac");
    terminal.until("Where is it?");
    terminal.enter("");
    terminal.until("Which folder");
    // As a terminal writes a folder that was dropped on it.
    terminal.enter(&format!("'{}'", cluster.volume("studio", "hdd").display()));
    let (exit, screen) = terminal.finish();
    assert_eq!(exit, Some(0), "{screen}");
    assert!(cluster.volume("studio", "hdd").join("safelight").exists(), "{screen}");
}

#[test]
fn a_drive_is_a_volume_and_a_place_a_site() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let (drives, volumes) =
        (cluster.ask("studio", &words!["drives"]).done(), cluster.ask("studio", &words!["volumes"]).done());
    assert_eq!(drives["volumes"][0]["id"], volumes["volumes"][0]["id"], "{drives}");
    cluster.ask("studio", &words!["drive", "add", cluster.volume("studio", "ssd")]).done();
    cluster.ask("studio", &words!["lost", "--place", "nowhere"]).refused(&["nowhere"]);
    cluster.ask("studio", &words!["verify", "--drive", cluster.volume("studio", "ssd")]).done();
}

#[test]
fn shoots_are_completed_while_a_person_types() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let card = cluster.place("card");
    photos::handful(&card, 7);
    cluster.ingest("studio", &card, "Smith wedding");
    let mut shell = command::<&str>(None, &["--", "safelight", "status", "smi"]);
    shell.env("COMPLETE", "bash").env("_CLAP_COMPLETE_INDEX", "2").env("_CLAP_COMPLETE_COMP_TYPE", "9");
    shell.env("SAFELIGHT_HOME", cluster.home("studio"));
    let offered = Job::spawn(&cluster.place("logs"), shell).finish();
    assert!(offered.out.contains("Smith wedding"), "{offered:#?}");
}

#[test]
fn failures_have_a_code_for_programs() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    for (args, code, detail) in [
        (words!["status", "Jones"].to_vec(), "no-shoot", json!({"shoot": "Jones"})),
        (words!["lost", "nobody"].to_vec(), "no-node", json!({"node": "nobody"})),
    ] {
        let error = cluster.ask("studio", &args).exit(1)["error"].clone();
        assert_eq!((&error["code"], &error["details"]), (&json!(code), &detail), "{error}");
    }
}
