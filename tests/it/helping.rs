//! What helps people and those who help them: numbers for Prometheus, a bundle without names, and the sheet with the 24 words.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
#[cfg(unix)]
use std::os::unix::fs::PermissionsExt;
use std::thread;
use std::time::{Duration, Instant};

use crate::support::cluster::DEADLINE;
use crate::support::photos::wedding;
#[cfg(unix)]
use crate::support::terminal::Terminal;
use crate::support::web::WebServer;
use crate::support::{Cluster, warns};
use crate::words;

const SHOOT: &str = "Anneliese and Bartholomew";

/// A studio with photos at risk, so that `status` has a lot to say of them. Gives the names of the files, too.
fn with_photos_at_risk() -> (Cluster, Vec<String>) {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let card = cluster.place("card");
    let went = wedding(&card, 700);
    cluster.ingest("studio", &card, SHOOT);
    let names = went.keys().map(|path| path.file_name().expect("a name").to_string_lossy().into_owned());
    (cluster, names.collect())
}

/// What the API answers to a GET.
fn get(cluster: &Cluster, path: &str, token: &str) -> String {
    let api = fs::read_to_string(cluster.home("studio").join("api.json")).expect("the node runs");
    let api: serde_json::Value = serde_json::from_str(&api).expect("JSON");
    let address = api["address"].as_str().expect("an address");
    let mut stream = TcpStream::connect(address).expect("it listens");
    let head = format!("GET {path} HTTP/1.1\r\nHost: {address}\r\nAuthorization: Bearer {token}\r\n");
    stream.write_all(format!("{head}Connection: close\r\n\r\n").as_bytes()).expect("sent");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("an answer");
    answer
}

#[test]
fn prometheus_gets_numbers_with_the_token_and_no_names() {
    let (cluster, names) = with_photos_at_risk();
    let token = fs::read_to_string(cluster.home("studio").join("api.token")).expect("for Prometheus");
    let page = get(&cluster, "/metrics", &token);
    assert!(page.starts_with("HTTP/1.1 200") && page.contains("text/plain; version=0.0.4"), "{page}");
    for line in ["safelight_all_safe 0", "safelight_shoots{verdict=\"at-risk\"} 1"] {
        assert!(page.lines().any(|found| found == line), "no {line} in\n{page}");
    }
    assert!(page.contains(&format!("safelight_files {}\n", names.len())), "{page}");
    assert!(!page.contains(SHOOT) && !names.iter().any(|name| page.contains(name)), "{page}");
    assert!(get(&cluster, "/metrics", "00").starts_with("HTTP/1.1 401"));
}

#[test]
fn a_support_bundle_has_no_name_of_a_shoot_or_photo_and_nothing_secret() {
    let (mut cluster, names) = with_photos_at_risk();
    let (server, key) = (WebServer::start(), cluster.place("key"));
    fs::write(&key, "a secret key").expect("written");
    cluster
        .ask("studio", &words!["notify", "add", "webhook", server.url("/path"), "--secret-file", key])
        .done();
    let file = cluster.place("bundle.json");
    let written = cluster.ask("studio", &words!["support-bundle", file]).done();
    assert!(written["contents"].as_array().is_some_and(|contents| contents.len() > 5), "{written}");
    #[cfg(unix)]
    assert_eq!(fs::metadata(&file).expect("there").permissions().mode() & 0o777, 0o600);
    let text = fs::read_to_string(&file).expect("text");
    let bundle: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    assert_eq!(bundle["status"]["shoots"][0]["verdict"], "at-risk", "{bundle:#}");
    assert!(bundle["settings"].as_array().is_some_and(|settings| !settings.is_empty()), "{bundle:#}");
    assert!(bundle["log"].as_array().is_some_and(|lines| !lines.is_empty()), "{bundle:#}");
    assert!(cluster.status("studio").to_string().contains(SHOOT), "the search itself works");
    let phrase = fs::read_to_string(cluster.phrase()).expect("written by init");
    let secrets = [SHOOT, "a secret key", "/path", phrase.trim()];
    let found: Vec<&str> = secrets
        .into_iter()
        .chain(names.iter().map(String::as_str))
        .filter(|name| text.contains(name))
        .collect();
    assert!(found.is_empty(), "{found:?} in {bundle:#}");
    cluster.ask("studio", &words!["support-bundle", file]).refused(&["not overwritten"]);

    // It can be made when nothing else works.
    cluster.stop("studio");
    let other = cluster.place("other.json");
    let written = cluster.ask("studio", &words!["support-bundle", other, "--timeout", "1s"]).done();
    assert!(written["problem"].as_str().is_some_and(|problem| problem.contains("not running")), "{written}");
}

/// Answers the questions for words from the sheet; gives which were asked for, too.
#[cfg(unix)]
fn answer(cluster: &Cluster, sheet: &[&str], wrong: bool) -> (Option<i32>, String, Vec<usize>) {
    let mut terminal = Terminal::start(&cluster.home("studio"), &words!["phrase", "check"]);
    let asked = |screen: &str| -> Vec<usize> {
        screen.split("Word ").skip(1).filter_map(|rest| rest.split_once(':')?.0.parse().ok()).collect()
    };
    for answered in 0..3 {
        let deadline = Instant::now() + DEADLINE;
        while asked(&terminal.screen()).len() <= answered {
            assert!(Instant::now() < deadline, "no question on {}", terminal.screen());
            thread::sleep(Duration::from_millis(20));
        }
        let number = asked(&terminal.screen())[answered];
        terminal.enter(if wrong { "zoo" } else { sheet[number - 1] });
    }
    let (exit, screen) = terminal.finish();
    let places = asked(&screen);
    (exit, screen, places)
}

#[cfg(unix)]
#[test]
fn a_studio_asks_for_three_words_in_time_and_is_content_when_they_are_right() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let text = fs::read_to_string(cluster.phrase()).expect("written by init");
    let sheet: Vec<&str> = text.split_whitespace().collect();
    assert_eq!(cluster.status("studio")["phrase"]["due"], false);
    cluster.ask("studio", &words!["config", "phrase.period", "1s"]).done();
    cluster.until("studio", "it asks", |status| warns(status, "safelight phrase check"));
    cluster.ask("studio", &words!["config", "phrase.period", "1h"]).done();
    cluster.ask("studio", &words!["phrase", "check"]).failed(2);

    let (exit, screen, _) = answer(&cluster, &sheet, true);
    assert!(exit == Some(1) && screen.contains("do not match"), "{screen}");
    assert!(cluster.status("studio")["phrase"]["checked"].is_null());
    let (exit, screen, first) = answer(&cluster, &sheet, false);
    assert!(exit == Some(0) && screen.contains("a different building"), "{screen}");
    assert!(cluster.status("studio")["phrase"]["checked"].is_string());
    let (exit, screen, second) = answer(&cluster, &sheet, false);
    assert!(exit == Some(0) && first.iter().all(|place| !second.contains(place)), "others in turn: {screen}");
    let all = words!["phrase", "check", "--phrase-file", cluster.phrase()];
    cluster.ask("studio", &all).done();
    // The words are nowhere on this computer.
    let kept = fs::read(cluster.home("studio").join("node.redb")).expect("the database");
    assert!(!String::from_utf8_lossy(&kept).contains(&sheet[..3].join(" ")));
}
