//! What pages say, read as a browser without a script gets them.

use crate::support::moments::{state, until_moment};
use std::collections::BTreeMap;

use super::access::between;
use crate::support::http::Http;
use crate::support::{Cluster, camera, eventually, photos};
use crate::words;

const HOSTILE: &str = "=1+1\"'><marquee>&amp; #?%2e";
const HOSTILE_FILE: &str = if cfg!(windows) { "=1+1'&amp; #%2e" } else { HOSTILE };

/// Every page and picture that links lead to from the first page.
pub fn crawl(http: &Http) -> BTreeMap<String, String> {
    let (mut pages, mut waiting) = (BTreeMap::new(), vec!["/".to_owned()]);
    while let Some(path) = waiting.pop() {
        if pages.contains_key(&path) {
            continue;
        }
        let answer = http.get(&path);
        assert!([200, 303].contains(&answer.status), "{path}: {}", answer.text());
        let text = if answer.header("content-type").starts_with("text/html") {
            answer.text()
        } else {
            String::new()
        };
        let links = ["href=\"/", "src=\"/"].into_iter().flat_map(|mark| text.split(mark).skip(1));
        waiting.extend(
            links.map(|rest| format!("/{}", rest.split(['"', '#']).next().unwrap().replace("&amp;", "&"))),
        );
        pages.insert(path, text);
    }
    pages
}

#[track_caller]
fn until_it_says(http: &Http, path: &str, words: &str) {
    eventually(|| Some(http.get(path).text()).filter(|text| !text.contains(words)).map_or(Ok(()), Err));
}

/// Sends a form and waits for its job to end; gives the page that follows.
#[track_caller]
fn submit(http: &Http, path: &str, fields: &[(&str, &str)]) -> String {
    let mut answer = http.post(path, fields);
    if answer.header("location").starts_with("/jobs/") {
        http.get(&format!("/api/v1{}/events", answer.header("location")));
    }
    while answer.status == 303 {
        answer = http.get(answer.header("location"));
    }
    answer.text()
}

#[test]
fn going_back_shows_what_would_change_before_it_does() {
    let cluster = Cluster::easily_safe();
    let (http, work) = (Http::of(&cluster, "studio"), cluster.place("work"));
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    camera::shoot(&cluster.place("card"), "IMG_1", "Z8", "2021:11:21 14:30:05");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    let before = state(&work);
    let time = until_moment(&cluster, "studio", &work, &before);
    assert!(http.get("/recover/history").text().contains(&time));
    photos::write(&work, &format!("{HOSTILE_FILE}.txt"), b"later");
    let preview = submit(&http, "/recover/history/back", &[("time", &time)]);
    assert!(
        preview.contains("Nothing has changed yet")
            && preview.contains(if cfg!(windows) { "&amp;amp;" } else { "&lt;marquee" })
            && state(&work) != before,
        "{preview}"
    );
    assert!(submit(&http, "/recover/history/back", &[("time", &time), ("agreed", "yes")]).contains("ready"));
    assert_eq!(state(&work), before);
}

#[test]
fn every_link_leads_somewhere_names_stay_text_and_a_vault_shows_no_shoot() {
    let mut cluster = Cluster::easily_safe();
    let join = words!["join", cluster.invite("studio"), "--name", HOSTILE, "--site", HOSTILE];
    cluster.ask("friend", &[&join[..], &cluster.volume_words("friend", &["nas"])].concat()).done();
    cluster.start("friend");
    cluster.until_online("studio", 2);
    camera::shoot(&cluster.place("card"), HOSTILE_FILE, HOSTILE, "2026:11:21 14:30:05");
    cluster.ingest("studio", &cluster.place("card"), &format!("../Smith {HOSTILE}"));
    let (owner, id) = (
        Http::of(&cluster, "studio"),
        cluster.status("studio")["shoots"][0]["id"].as_str().unwrap().to_owned(),
    );
    submit(&owner, &format!("/shoots/{id}/do/send"), &[("days", "7")]);
    let state =
        || ["config", "trash", "links", "people"].map(|verb| cluster.ask("studio", &words![verb]).done());
    let (before, pages) = (state(), crawl(&owner));
    assert_eq!(state(), before, "looking changes nothing");
    assert!(
        pages.values().filter(|text| text.contains("&lt;marquee&gt;")).count() > 15,
        "{:?}",
        pages.keys()
    );
    pages.iter().for_each(|(path, text)| assert!(!text.contains("<marquee"), "{path}"));
    let table = owner.get(&format!("/shoots/{id}/files.csv")).text();
    assert!(table.contains(",\"'=1+1\"\"'><marquee>"), "{table}");

    cluster.until("friend", "it knows of the shoot", |status| status["shoots"][0]["id"] == *id);
    let vault = Http::of(&cluster, "friend");
    until_it_says(&vault, "/", "This computer is healthy");
    for (path, text) in crawl(&vault) {
        assert!(!["Smith", &id[..8], "/shoots", "<marquee"].iter().any(|word| text.contains(word)), "{path}");
    }
    assert_eq!(["/shoots", "/activity", "/trash", "/add"].map(|path| vault.get(path).status), [403; 4]);
}

#[test]
fn the_overview_says_safe_only_when_it_is() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    let (owner, card) = (Http::of(&cluster, "studio"), cluster.place("card"));
    until_it_says(&owner, "/", "No photos yet");
    photos::write(&card, "A.JPG", b"a photo");
    let lights = submit(&owner, "/add/card", &[("folder", card.to_str().unwrap()), ("shoot", "Smith")]);
    assert!(lights.contains("verified here: yes") && lights.contains("Fully backed up: not yet"), "{lights}");
    for words in
        ["Your backup is not complete yet", "Photos of 1 shoot would be missing", "Add an off-site copy"]
    {
        until_it_says(&owner, "/", words);
    }
    cluster.join("friend", &["nas"]);
    until_it_says(&owner, "/", "Every shoot is safe");
    let job = between(&lights, "name=\"job\" value=\"", "\"");
    let again = owner.post("/add/again", &[("job", job)]);
    until_it_says(&owner, again.header("location"), "Fully backed up: yes");
    cluster.stop("friend");
    until_it_says(&owner, "/", "No other computer is online");
    until_it_says(&owner, "/", "friend is offline");
}

#[test]
fn the_green_light_goes_out_when_a_file_of_the_card_is_deleted() {
    let cluster = Cluster::easily_safe();
    let (owner, card) = (Http::of(&cluster, "studio"), cluster.place("card"));
    camera::shoot(&card, "A", "Z 9", "2026:11:21 14:30:05");
    let job = owner.post("/add/card", &[("folder", card.to_str().unwrap()), ("shoot", "Smith")]);
    until_it_says(&owner, job.header("location"), "Fully backed up: yes");
    until_it_says(&owner, "/", "does not protect against losing a whole place");
    cluster.ask("studio", &words!["delete", "Smith", "*.NEF"]).done();
    assert!(owner.get(job.header("location")).text().contains("Fully backed up: not yet"));
}

#[test]
fn a_wrong_field_is_named_and_a_failed_job_says_why() {
    let cluster = Cluster::easily_safe();
    let owner = Http::of(&cluster, "studio");
    let says = |path, fields: &[(&str, &str)], words| {
        let page = submit(&owner, path, fields);
        assert!(page.contains(words), "{page}");
    };
    says("/add/card", &[("folder", "Pictures"), ("shoot", "Smith")], "Please check the folder");
    says(
        "/add/card",
        &[("folder", cluster.place("no card").to_str().unwrap()), ("shoot", "Smith")],
        "Keep the card",
    );
    says("/settings", &[("key", "limit.up"), ("value", "fast")], "did not work");
    says(
        "/settings/access",
        &[("name", "Ada"), ("role", "owner"), ("password", "short")],
        "10 characters or more",
    );
    says("/settings/kit", &[("phrase", "not my words")], "did not work");
    assert_eq!(
        ["/jobs/0", "/shoots/Nobody", "/places/drive/0", "/nowhere"].map(|path| owner.get(path).status),
        [404; 4]
    );
}

#[test]
fn pages_say_what_a_theft_costs() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.join("friend", &["nas"]);
    photos::write(&cluster.place("card"), "A.JPG", b"a photo");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until_safe("studio", "Smith");
    let (owner, nodes) = (Http::of(&cluster, "studio"), cluster.status("studio")["nodes"].take());
    let friend = nodes.as_array().unwrap().iter().find(|node| node["site"] == "friend").unwrap();
    until_it_says(&owner, &format!("/places/stolen?computer={}", friend["id"].as_str().unwrap()), "at risk");
    cluster.ask("studio", &words!["delete", "Smith"]).done();
    until_it_says(&owner, "/recover/photos", "1 deleted file is not among them");
}

#[test]
fn an_upload_that_waits_is_not_called_safe_and_its_folder_follows_the_shoot() {
    let cluster = Cluster::easily_safe();
    photos::write(&cluster.place("card"), "A.JPG", b"a photo");
    cluster.ingest("studio", &cluster.place("card"), "Phone");
    let owner = Http::of(&cluster, "studio");
    submit(&owner, "/settings/folders/landing", &[("name", "ada"), ("shoot", "Phone")]);
    submit(&owner, "/shoots/Phone/do/move", &[("how", "rename"), ("name", "Everyday")]);
    until_it_says(&owner, "/settings/folders", "Goes to Everyday");
    // Under such a name it waits ten minutes for its real one.
    assert_eq!(owner.send("PUT", "/dav/drop/ada/B.JPG.filepart", b"another").status, 201);
    until_it_says(&owner, "/", "1 file from a phone or browser is received, but not in the library yet");
}

#[test]
fn one_wrong_clock_does_not_date_a_shoot() {
    let cluster = Cluster::easily_safe();
    for (stem, day) in [("A", "2001:01:01"), ("B", "2026:11:21"), ("C", "2026:11:21")] {
        camera::shoot(&cluster.place("card"), stem, stem, &format!("{day} 14:30:05"));
    }
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    until_it_says(&Http::of(&cluster, "studio"), "/shoots?year=2026", "21 Nov 2026");
    until_it_says(&Http::of(&cluster, "studio"), "/shoots/Smith", "21 November 2026");
}
