//! What was released keeps working: a library that a release left behind opens whole, and every command, flag, exit code,
//! key and HTTP request of it is still there. `tests/testdata/released/freeze` makes the files that this is held against.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::buckets::server::Server;
use crate::support::cluster::DEADLINE;
use crate::support::photos::{noise, write};
use crate::support::process::{Job, command};
use crate::support::{Cluster, assert_same, disk, tree};
use crate::words;

/// One folder for each release.
pub const RELEASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/testdata/released");

/// Pause before something is asked again.
const PAUSE: Duration = Duration::from_millis(200);

/// The folders of all releases.
pub fn releases() -> Vec<PathBuf> {
    let entries = fs::read_dir(RELEASES).expect("releases").map(|entry| entry.expect("readable").path());
    let releases: Vec<_> = entries.filter(|path| path.is_dir()).collect();
    assert!(!releases.is_empty(), "no release in {RELEASES}");
    releases
}

// --- the library ---

/// Puts the library that a release left behind into a cluster's folder.
pub fn unpack(release: &Path, cluster: &Cluster) {
    let archive = release.join("library.tar.gz");
    let tar = Command::new("tar").arg("-xzf").arg(&archive).arg("-C").arg(cluster.place(".")).status();
    assert!(tar.expect("tar is installed").success(), "{}", archive.display());
}

/// Starts a node of a library that was kept, and tells it where its drives are now.
fn open(cluster: &mut Cluster, node: &str, media: &[&str]) {
    cluster.start(node);
    for medium in media {
        cluster.ask(node, &words!["volume", "add", cluster.volume(node, medium)]).done();
    }
}

#[cfg(unix)]
#[test]
fn a_library_of_a_release_opens_whole() {
    for release in releases() {
        let mut cluster = Cluster::new();
        unpack(&release, &cluster);
        let photos = tree(&cluster.place("photos"));
        let deleted = tree(&cluster.place("deleted"));
        let all = photos.clone().into_iter().chain(deleted.clone()).collect();
        assert!(!photos.is_empty() && !deleted.is_empty());

        // Bare shard files know nothing of deletions. The studio's drives have everything, and so have the others.
        for (to, drives) in [
            ("salvaged", [("studio", "ssd"), ("studio", "hdd")]),
            ("salvaged-elsewhere", [("friend", "nas"), ("cloud", "cloud")]),
        ] {
            let to = cluster.place(to);
            let mut salvage = words!["salvage", "--phrase-file", cluster.phrase(), "--to", to].to_vec();
            salvage.extend(drives.map(|(node, medium)| cluster.volume(node, medium).into()));
            cluster.homeless(&salvage).done();
            assert_same(&all, &to);
        }

        open(&mut cluster, "studio", &["ssd", "hdd"]);
        assert_same(&photos, &cluster.restore_all("studio", "restored", &[]));
        let trash = cluster.ask("studio", &words!["trash"]).done();
        let path = trash["trash"][0]["path"].as_str().expect("a deleted file").to_owned();
        let shoot = trash["trash"][0]["shoot"].as_str().expect("its shoot").to_owned();
        assert!(deleted.contains_key(&Path::new(&shoot).join(&path)), "{trash}");
        cluster.ask("studio", &words!["undelete", shoot, path]).done();
        assert_same(&all, &cluster.restore_all("studio", "undeleted", &[]));
        cluster.burn("studio");

        // The two that are left never heard of the undelete.
        open(&mut cluster, "friend", &["nas"]);
        open(&mut cluster, "cloud", &["cloud"]);
        let (friend, cloud) = (cluster.address("friend"), cluster.address("cloud"));
        let to = cluster.place("recovered");
        let mut recover = words!["recover", "--phrase-file", cluster.phrase(), "--to", to].to_vec();
        recover.extend(words!["--peer", friend, "--peer", cloud, "--name", "new", "--site", "new"]);
        recover.extend(cluster.volume_words("new", &["ssd"]));
        cluster.ask("new", &recover).done();
        assert_same(&photos, &to);
    }
}

// --- commands and answers ---

fn answers_of(release: &Path) -> Value {
    let text = fs::read_to_string(release.join("answers.json")).expect("answers");
    serde_json::from_str(&text).expect("JSON")
}

fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

fn text(value: &Value) -> &str {
    value.as_str().expect("text")
}

/// The flags that a help text lists; one that takes a value has a `=` after it.
fn flags(help: &str) -> BTreeSet<String> {
    let flag = |line: &str| {
        let said = &line[line.find("--")?..];
        let end = said.find(|c: char| c != '-' && !c.is_ascii_lowercase()).unwrap_or(said.len());
        Some(format!("{}{}", &said[..end], if said[end..].starts_with(" <") { "=" } else { "" }))
    };
    // Explanations are indented further.
    let listed =
        help.lines().filter(|line| line.trim_start().starts_with('-') && !line.starts_with("       "));
    listed.filter_map(flag).collect()
}

#[test]
fn every_command_and_flag_of_a_release_is_still_there() {
    let cluster = Cluster::new();
    for release in releases() {
        for known in list(&answers_of(&release)["words"]) {
            let name = text(&known["command"]);
            let args: Vec<_> = name.split_whitespace().chain(["--help"]).collect();
            let help = Job::spawn(&cluster.place("logs"), command(None, &args)).finish();
            let flags = flags(&help.out);
            let gone: Vec<_> =
                list(&known["flags"]).iter().filter(|flag| !flags.contains(text(flag))).collect();
            assert!(gone.is_empty(), "`safelight {name}` has no more {gone:?}: {help:#?}");
        }
    }
}

/// What later steps refer to: see `tests/testdata/released/commands`.
type Known = BTreeMap<&'static str, String>;

#[test]
fn a_release_and_this_version_answer_alike() {
    // Side by side, since they mostly wait.
    thread::scope(|scope| {
        for release in releases() {
            scope.spawn(move || answers_like(&release));
        }
    });
}

fn answers_like(release: &Path) {
    // The answers were recorded with them.
    crate::support::process::use_real_delays();
    let kept = answers_of(release);
    let server = LazyCell::new(Server::start);
    let mut cluster = Cluster::new();
    let here = cluster.place("here");
    for (number, (path, bytes)) in kept["files"].as_object().expect("files").iter().enumerate() {
        let bytes = bytes.as_u64().expect("a length") as usize;
        write(&here, path, &noise(70, number as u64, bytes));
    }
    let mut known = Known::from([("$here", here.display().to_string().replace('\\', "/"))]);
    if cfg!(windows) {
        // The requests were recorded on Linux, where this is an absolute path.
        known.insert(r#""/friend""#, r#""C:/friend""#.into());
    }
    let (mut running, mut wrong) = (0, Vec::new());
    for step in list(&kept["answers"]) {
        let node = text(&step["node"]);
        let filled =
            |word| known.iter().fold(text(word).to_owned(), |word, (name, value)| word.replace(name, value));
        let said: Vec<String> = list(&step["words"]).iter().map(filled).collect();
        match said[0].as_str() {
            "damage" => disk::flip(&disk::shards(Path::new(&said[1]))[0]),
            "write" => write(&here, &said[1], said[2].as_bytes()),
            "s3" => {
                let Some(server) = &*server else { break };
                known.insert("$bucket", server.address("photos"));
                known.insert("$keys", server.file("keys.txt").display().to_string());
            }
            "start" => cluster.start(node),
            "stop" => cluster.kill(node),
            "run" => {
                cluster.start(node);
                running += 1;
                cluster.until_online("studio", running);
            }
            _ => {
                let (ends, document) = answer(&cluster, node, &said, step["until"].as_str());
                learn(&mut known, node, &said[0], &document);
                if document["error"].is_object() && is_corrected(step) {
                    continue;
                }
                let said = said.join(" ");
                if step["ends"] != ends {
                    wrong.push(format!("{said}: ends with {ends}, not {}: {document}", step["ends"]));
                }
                let mut lacking = lacks(&step["document"], &document, &format!("{said}: "));
                // A removal lists the shoots that are not safe without the node: none, if the repair was quicker.
                if document["removed"].is_object() && document["verdict"] == "safe" {
                    lacking.remove(&format!("{said}: .shoots is empty"));
                }
                wrong.extend(lacking);
            }
        }
    }
    assert!(wrong.is_empty(), "not as in {}:\n{}", release.display(), wrong.join("\n"));
}

/// Whether the release answered it wrongly.
fn is_corrected(step: &Value) -> bool {
    let words = list(&step["words"]).iter().map(text);
    let line: Vec<&str> = std::iter::once(text(&step["node"])).chain(words).collect();
    include_str!("../testdata/released/corrected").lines().any(|corrected| corrected == line.join(" "))
}

fn learn(known: &mut Known, node: &str, verb: &str, document: &Value) {
    for (by, key, name) in [("invite", "code", "$code"), ("send", "id", "$link"), ("open", "local", "$web")] {
        if verb == by
            && let Some(value) = document[key].as_str()
        {
            known.insert(name, value.trim_start_matches("http://").to_owned());
        }
    }
    let own = document["nodes"].as_array().and_then(|nodes| nodes.iter().find(|other| other["name"] == node));
    if verb == "nodes"
        && let Some(address) = own.and_then(|own| own["addresses"][0].as_str())
    {
        known.insert("$peer", address.to_owned());
        known.insert("$port", address.split('/').nth(4).expect("a port").to_owned());
    }
}

/// How a step ends, and its document: at once, or once it is as it should be.
fn answer(cluster: &Cluster, node: &str, said: &[String], until: Option<&str>) -> (i64, Value) {
    let deadline = Instant::now() + DEADLINE;
    loop {
        let (ends, document) = match said {
            [http, method, path, body @ ..] if http == "http" => {
                request(&cluster.home(node), method, path, &body.concat())
            }
            _ => {
                let args: Vec<_> = said.iter().map(Into::into).collect();
                let reply = if node == "-" { cluster.homeless(&args) } else { cluster.ask(node, &args) };
                let document = serde_json::from_str(&reply.out).unwrap_or_else(|_| reply.out.into());
                (reply.code.expect("an exit code").into(), document)
            }
        };
        let is_reached = match until {
            None => true,
            Some("done") => ends == 0,
            Some(key) => document[key].as_array().is_some_and(|list| !list.is_empty()),
        };
        if is_reached {
            return (ends, document);
        }
        assert!(Instant::now() < deadline, "`{}` is never {until:?}: {document:#}", said.join(" "));
        thread::sleep(PAUSE);
    }
}

/// Status and last line of an answer of a node's HTTP API.
fn request(home: &Path, method: &str, path: &str, body: &str) -> (i64, Value) {
    let api: Value =
        serde_json::from_slice(&fs::read(home.join("api.json")).expect("a node runs")).expect("JSON");
    let (address, token, length) = (text(&api["address"]), text(&api["token"]), body.len());
    let mut stream = TcpStream::connect(address).expect("a node listens");
    let head = format!("Host: {address}\r\nAuthorization: Bearer {token}\r\nContent-Length: {length}");
    write!(stream, "{method} {path} HTTP/1.0\r\n{head}\r\n\r\n{body}").expect("sent");
    let mut reply = String::new();
    stream.read_to_string(&mut reply).expect("an answer");
    let status = reply.split(' ').nth(1).and_then(|status| status.parse().ok()).expect("a status");
    let last = reply.trim_end().lines().last().unwrap_or_default();
    (status, serde_json::from_str(last).unwrap_or_else(|_| last.into()))
}

/// What a document lacks of a shape, which has the kinds of values in their place. Of a list, what all of its entries lack.
fn lacks(shape: &Value, document: &Value, at: &str) -> BTreeSet<String> {
    let kind = match document {
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "text",
        _ => "",
    };
    match (shape, document) {
        (Value::Object(fields), Value::Object(found)) => {
            let lacks = |(key, inner): (&String, &Value)| match found.get(key) {
                Some(value) => lacks(inner, value, &format!("{at}.{key}")),
                None => [format!("{at}.{key} is gone")].into(),
            };
            fields.iter().flat_map(lacks).collect()
        }
        (Value::Array(inner), Value::Array(entries)) => {
            let Some(inner) = inner.first() else { return BTreeSet::new() };
            let lacks = entries.iter().map(|entry| lacks(inner, entry, &format!("{at}[]")));
            lacks.reduce(|one, other| &one & &other).unwrap_or_else(|| [format!("{at} is empty")].into())
        }
        _ if shape.is_null() || shape == kind || shape == document => BTreeSet::new(),
        _ => [format!("{at} is not {shape}")].into(),
    }
}

#[test]
fn what_is_missing_is_found() {
    let shape = json!({"exit": 0, "a": [{"b": "text", "c": null}], "d": []});
    let lacks = |document| lacks(&shape, &document, "").into_iter().collect::<Vec<_>>();
    assert!(
        lacks(json!({"exit": 0, "a": [{"b": null, "c": 1}, {"b": "x", "c": 1}], "d": [7], "more": 1}))
            .is_empty()
    );
    assert_eq!(lacks(json!({"exit": 0, "a": [{"b": 1, "c": 1}], "d": []})), [".a[].b is not \"text\""]);
    assert_eq!(lacks(json!({"exit": 0, "a": [], "d": []})), [".a is empty"]);
    assert_eq!(lacks(json!({"exit": 3, "a": [{"b": "x", "c": 1}]})), [".d is gone", ".exit is not 0"]);
}
