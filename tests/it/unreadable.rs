//! What cannot be read is not empty: it is told, counts in the verdict, and nothing is dropped because of it.

use std::fs;

use safelight_engine::startup::{Loaded, Running};
use safelight_library::ingest::{Shoot, find_or_name, new_rng};
use safelight_library::rewrite::store_list;
use safelight_proto::catalog::Catalog;
use safelight_proto::journal::HISTORY_SHOOT;
use safelight_store::Store;
use safelight_store::home::Home;

use crate::notify::{secret, until_told, webhook};
use crate::ransomware::{encrypt, studio};
use crate::support::folders::{text, until_files};
use crate::support::http::Http;
use crate::support::moments::{state, studio_and_friend, until_moment};
use crate::support::photos::write;
use crate::support::web::WebServer;
use crate::support::{Cluster, column, eventually, tree, warns};
use crate::words;

const GARBAGE: &str = "[{\"torn";

fn store(cluster: &Cluster) -> Store {
    Store::open(&cluster.home("studio").join("node.redb")).expect("nobody else has it open")
}

fn damage(cluster: &mut Cluster, keys: &[&str]) {
    cluster.stop("studio");
    keys.iter().for_each(|key| store(cluster).set(key, GARBAGE).expect("written"));
    cluster.start("studio");
}

/// How many settings of the stopped studio have the damaged text.
fn kept_garbage(cluster: &Cluster) -> usize {
    use redb::{ReadableDatabase, ReadableTable, TableDefinition};
    let database = redb::Database::open(cluster.home("studio").join("node.redb")).unwrap();
    let table =
        database.begin_read().unwrap().open_table(TableDefinition::<&str, &str>::new("settings")).unwrap();
    table.iter().unwrap().flatten().filter(|(_, text)| text.value() == GARBAGE).count()
}

#[track_caller]
fn assert_told(cluster: &Cluster, what: &[&str]) {
    let status = cluster.status("studio");
    assert!(status["verdict"] == "at-risk" && what.iter().all(|what| warns(&status, what)), "{status:#}");
    cluster.ask("studio", &words!["thin", "--apply"]).refused(&["cannot read"]);
}

fn restart(cluster: &mut Cluster) {
    cluster.kill("studio");
    cluster.start("studio");
}

/// Changes the set-up, and waits until the library's copy of it has all that was changed so far.
fn until_copied(cluster: &mut Cluster, landing: &str) {
    cluster.ask("studio", &words!["landing", "add", landing, "--shoot", "Phone"]).done();
    eventually(|| {
        cluster.stop("studio");
        let store = store(cluster);
        let histories = store.histories(|_| true, 0).unwrap();
        let now = store.setting("landings").expect("just set");
        let sealed = safelight_proto::journal::Item::Value(
            store.studio_key().unwrap().seal(b"landings", now.as_bytes()),
        );
        let has_it = histories
            .iter()
            .any(|one| store.tree(one.id, u64::MAX).unwrap().values().any(|item| *item == sealed));
        drop(store);
        cluster.start("studio");
        has_it.then_some(()).ok_or("the set-up is not copied".into())
    });
}

#[test]
pub fn damaged_settings_are_told_mended_from_the_library_and_kept() {
    let mut cluster = Cluster::easily_safe();
    let server = WebServer::start();
    let exports = cluster.place("Exports");
    write(&exports, "one.jpg", b"one");
    webhook(&cluster, "studio", &server);
    cluster.ask("studio", &words!["watch", "add", exports]).done();
    until_copied(&mut cluster, "phone");

    let keys = ["watching", "landings", "thinning", "quarantine", "sealed.buckets", "pending-moves"];
    let told = [
        "watched folders",
        "landing folders",
        "old versions to keep",
        "quarantine",
        "buckets",
        "pending-moves",
    ];
    damage(&mut cluster, &keys);
    assert_told(&cluster, &told);
    assert!(text(&cluster, &words!["status"]).starts_with("This computer needs you."));
    crate::web::show_overview(&cluster, "studio", "unreadable");
    until_told(&server, "records-unreadable", "begins");
    write(&exports, "two.jpg", b"two");
    until_files(&cluster, "Exports", 2);
    cluster.ask("studio", &words!["thin", "--off"]).done();
    restart(&mut cluster);
    assert_told(&cluster, &told);

    let pages = Http::of(&cluster, "studio");
    let overview = pages.get("/").text();
    assert!(overview.contains("needs you") && overview.contains("/recover/history/accept"), "{overview}");
    pages.post("/recover/history/accept", &[("unreadable", "on")]);
    cluster.until("studio", "all is well", |status| status["verdict"] == "safe");
    restart(&mut cluster);
    assert!(cluster.status("studio")["unreadable"].is_null());
    cluster.stop("studio");
    assert_eq!(kept_garbage(&cluster), keys.len());
}

#[test]
fn a_flipped_bit_in_a_setting_does_not_stop_the_node() {
    let mut cluster = Cluster::easily_safe();
    cluster.ask("studio", &words!["config", "quarantine", "4711days"]).done();
    cluster.stop("studio");
    let path = cluster.home("studio").join("node.redb");
    // Only a database that was closed in order is opened without a look at its checksums.
    drop(redb::Database::open(&path).unwrap());
    let mut bytes = fs::read(&path).unwrap();
    for at in 0..bytes.len() {
        if bytes[at..].starts_with(b"4711days") {
            bytes[at] ^= 0x80;
        }
    }
    fs::write(&path, bytes).unwrap();
    cluster.start("studio");
    assert_told(&cluster, &["quarantine"]);
    assert_eq!(cluster.ask("studio", &words!["trash"]).done()["quarantine_seconds"], 365 * 86_400);
}

#[test]
fn no_damage_ends_an_alarm() {
    let (mut cluster, work) = studio(12);
    let good = state(&work);
    let has_alarm = |status: &serde_json::Value| status["damaged_folders"][0].is_object();
    encrypt(&work, |path, _| path.to_owned());
    cluster.until("studio", "the alarm", has_alarm);

    damage(&mut cluster, &["working.folder"]);
    assert_told(&cluster, &["working.folder"]);
    cluster.ask("studio", &words!["watch", "accept"]).done();
    assert!(has_alarm(&cluster.status("studio")));

    damage(&mut cluster, &["damaged-folders"]);
    assert_told(&cluster, &["ransomware alarms"]);
    cluster.ask("studio", &words!["watch", "accept"]).done();
    let status = cluster.until("studio", "the alarm again", has_alarm);
    assert_eq!(status["shoots"][0]["files"], 12, "no noise came in");
    cluster.ask("studio", &words!["working", "restore"]).done();
    assert_eq!(state(&work), good);
}

#[test]
fn damage_does_not_reach_the_copy_of_the_set_up() {
    let (mut cluster, _) = studio_and_friend();
    let server = WebServer::start();
    webhook(&cluster, "studio", &server);
    let password = secret(&cluster, "password", "a long enough secret");
    cluster
        .ask("studio", &words!["people", "add", "anna", "--role", "assistant", "--password-file", password])
        .done();
    until_copied(&mut cluster, "phone");
    write(&cluster.home("studio"), "notify.json", GARBAGE.as_bytes());
    damage(&mut cluster, &["people"]);
    assert_told(&cluster, &["people", "alerts"]);
    until_copied(&mut cluster, "tablet");

    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    let taken = eventually(|| {
        let reply = cluster.ask("laptop", &words!["takeover", "studio"]);
        if reply.out.contains("tablet") && !reply.out.contains("missing here") {
            Ok(reply.out)
        } else {
            Err(reply.out)
        }
    });
    assert!(taken.contains("alerts by"), "{taken}");
    assert_eq!(column(&cluster.ask("laptop", &words!["people"]).done()["people"], "name"), ["anna"]);

    webhook(&cluster, "studio", &server);
    cluster.stop("studio");
    let garbage: [u8; 32] = blake3::hash(GARBAGE.as_bytes()).into();
    assert!(tree(&cluster.home("studio")).values().any(|(_, hash)| *hash == garbage), "the file is kept");
}

/// Has the stopped studio write a page that no version can decode.
async fn write_bad_page(cluster: &Cluster) {
    let loaded = Loaded::load(&Home::open(&cluster.home("studio")).unwrap()).await.unwrap();
    let listen = vec!["127.0.0.1:0".parse().unwrap()];
    let running = Running::start(loaded, listen, None, Box::new(Vec::new)).await.unwrap();
    let named = find_or_name(&running.engine, "records", &mut new_rng().unwrap()).await.unwrap();
    let list = Catalog {
        shoot: HISTORY_SHOOT,
        shoot_name: named.name.clone(),
        ingested_ms: 1,
        entries: Vec::new(),
        repeats: Vec::new(),
        journal: GARBAGE.into(),
    };
    store_list(&running.engine, &Shoot { id: HISTORY_SHOOT, ..named }, list, None).await.unwrap();
    running.stop(|| ()).await;
}

#[test]
fn a_page_that_cannot_be_decoded_is_not_taken_for_read() {
    let (mut cluster, work) = studio(2);
    until_moment(&cluster, "studio", &work, &state(&work));
    cluster.stop("studio");
    tokio::runtime::Runtime::new().unwrap().block_on(write_bad_page(&cluster));
    eventually(|| {
        Store::open(&cluster.home("studio").join("node.redb")).map(drop).map_err(|error| error.to_string())
    });
    cluster.start("studio");
    cluster.until("studio", "it is told", |status| warns(status, "1 part of the history"));
    write(&work, "notes.txt", b"the history goes on");
    until_moment(&cluster, "studio", &work, &state(&work));
    restart(&mut cluster);
    assert_told(&cluster, &["1 part of the history"]);
    let restored = cluster.ask("studio", &words!["restore", "--folder", work, "--to", cluster.place("back")]);
    assert!(restored.err.contains("history is missing"), "{restored:#?}");

    cluster.ask("studio", &words!["watch", "accept"]).done();
    restart(&mut cluster);
    cluster.until("studio", "all is well", |status| status["verdict"] == "safe");
    cluster.ask("studio", &words!["thin"]).done();
}
