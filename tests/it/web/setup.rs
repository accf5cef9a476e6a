//! The checklist of a studio, a vault's own page, and the folder picker.

use std::fs;

use serde_json::Value;

use super::access::{between, signed_in};
use crate::support::http::Http;
use crate::support::web::WebServer;
use crate::support::{Cluster, camera, eventually, tree};
use crate::words;

#[track_caller]
fn until_overview(http: &Http, words: &str, is_there: bool) {
    eventually(|| {
        Some(http.get("/").text()).filter(|page| page.contains(words) != is_there).map_or(Ok(()), Err)
    });
}

#[test]
fn the_checklist_stays_until_each_step_is_really_done() {
    let (mut cluster, hook) = (Cluster::easily_safe(), WebServer::start());
    let (http, work, key) = (Http::of(&cluster, "studio"), cluster.place("work"), cluster.place("key"));
    until_overview(&http, "0 of 6 done", true);
    assert!(!signed_in(&cluster, "assistant").get("/").text().contains("Finish setting up"));
    http.post("/settings/folders/working", &[("working", work.to_str().unwrap())]);
    http.post("/places/drives", &[("folder", cluster.place("second").to_str().unwrap())]);
    fs::write(&key, "a key that only this test knows").unwrap();
    cluster.ask("studio", &words!["notify", "add", "webhook", hook.url("/"), "--secret-file", key]).done();
    until_overview(&http, "Check that your alerts reach you", true);
    http.post("/settings/alerts/test", &[]);
    http.post("/settings/kit", &[("phrase", "not the words")]);
    until_overview(&http, "3 of 6 done", true);
    http.post("/settings/kit", &[("phrase", &fs::read_to_string(cluster.phrase()).unwrap())]);
    until_overview(&http, "4 of 6 done", true);

    cluster.join("friend", &["nas"]);
    until_overview(&http, "Your recovery kit is out of date for friend", true);
    cluster.ask("studio", &words!["kit", "--phrase-file", cluster.phrase()]).done();
    until_overview(&http, "Finish setting up", false);
}

#[test]
fn the_first_card_gives_plain_files_when_its_box_is_ticked() {
    let cluster = Cluster::easily_safe();
    let [card, work] = ["card", "work"].map(|name| cluster.place(name));
    camera::shoot(&card, "A", "Z 9", "2026:11:21 14:30:05");
    let form = [
        ("card", &*Value::from(card.to_str()).to_string()),
        ("shoot", "Smith"),
        ("working", work.to_str().unwrap()),
    ];
    Http::of(&cluster, "studio").post("/add/card", &form);
    let is_there = || tree(&card).values().all(|file| tree(&work).values().any(|copy| copy == file));
    eventually(|| is_there().then_some(()).ok_or("files are missing".into()));
}

#[test]
fn a_shoot_from_before_the_working_folder_gets_there() {
    let cluster = Cluster::easily_safe();
    let (http, work) = (Http::of(&cluster, "studio"), cluster.place("work"));
    camera::shoot(&cluster.place("card"), "A", "Z 9", "2026:11:21 14:30:05");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    let asked = http.post("/settings/folders/working", &[("shoot", "Smith")]);
    let page = http.get(asked.header("location")).text();
    assert!(page.contains("Choose a working folder") && page.contains("value=\"Smith\""), "{page}");
    http.post("/settings/folders/working", &[("shoot", "Smith"), ("working", work.to_str().unwrap())]);
    let card = tree(&cluster.place("card"));
    let is_there = || {
        // Copies are renamed while this looks.
        let copies = crate::support::disk::files(&work).into_iter().filter_map(|copy| fs::read(copy).ok());
        let hashes = Vec::from_iter(copies.map(|bytes| blake3::hash(&bytes)));
        card.values().all(|(_, hash)| hashes.iter().any(|copy| copy == hash))
    };
    eventually(|| is_there().then_some(()).ok_or("files are missing".into()));
}

#[test]
fn a_vault_takes_a_new_limit_at_once_and_its_address_leads_to_a_recovery() {
    let mut cluster = Cluster::easily_safe();
    cluster.join("friend", &["nas"]);
    let http = Http::of(&cluster, "friend");
    until_overview(&http, "Change the limit", true);
    let page = http.get("/").text();
    let address = between(&page, "<strong translate=\"no\">", "<");
    assert!(!page.contains("/p2p/"));
    for (limit, bytes) in [("300MB", 300_000_000), ("301MB", 301_000_000)] {
        let folder = between(&page, "name=\"folder\" value=\"", "\"");
        http.post("/places/limit", &[("folder", folder), ("capacity", limit)]);
        cluster.until("studio", "the limit is known", |status| {
            status["volumes"].as_array().unwrap().iter().any(|drive| drive["capacity_bytes"] == bytes)
        });
    }
    cluster.burn("studio");
    let recover = [cluster.recover_words("attic", address), cluster.volume_words("attic", &["ssd"])].concat();
    cluster.ask("attic", &recover).done();
    cluster.start("attic");
    let attic = Http::of(&cluster, "attic");
    until_overview(&attic, "Open your recovery", true);
    let recovery = attic.get("/recover/photos").text();
    assert_eq!(
        recovery.matches("gone for good?").count() + recovery.matches("Your recovery plan").count(),
        1
    );
    attic.post("/recover/folders", &[]);
    until_overview(&attic, "Open your recovery", false);
}

#[test]
fn the_picker_lists_a_bounded_number_of_folders_for_owners_only() {
    let cluster = Cluster::easily_safe();
    let (http, top) = (Http::of(&cluster, "studio"), cluster.place("top"));
    ["b", "A", ".hidden"].iter().for_each(|name| fs::create_dir_all(top.join(name)).unwrap());
    fs::write(top.join("file"), "").unwrap();
    let url = |below| {
        let query = form_urlencoded::Serializer::new(String::new())
            .append_pair("path", top.join(below).to_str().unwrap())
            .finish();
        format!("/folders?{query}")
    };
    let list = |below| serde_json::from_slice::<Value>(&http.get(&url(below)).body).unwrap();
    let nearest = list("not/made/yet");
    let names: Vec<_> = nearest["folders"].as_array().unwrap().iter().map(|folder| &folder["name"]).collect();
    assert_eq!(names, ["A", "b"]);
    (0..1_001).for_each(|number| fs::create_dir(top.join(format!("b/{number}"))).unwrap());
    let many = list("b");
    assert!(many["folders"].as_array().unwrap().len() == 1_000 && many["note"].is_string());
    assert_eq!(signed_in(&cluster, "assistant").get(&url("b")).status, 403);
    assert!(!http.anonymous().get(&url("b")).text().contains("\"folders\""));
}
