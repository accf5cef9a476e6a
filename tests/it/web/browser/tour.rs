//! All other pages and forms.

use std::fs;
use std::net::{TcpListener, TcpStream};
use std::process::Command;

use serde_json::json;

use super::driver::{Browser, DESKTOP, PHONE};
use super::{library, opened};
use crate::support::cluster::shoot_of;
use crate::support::http::Http;
use crate::support::process::Job;
use crate::support::{Cluster, eventually, photos, tree};
use crate::web::access::{PASSWORD, add_person};
use crate::words;

const TAB: &str = "\u{e004}";
const ENTER: &str = "\u{e007}";
const RIGHT: &str = "\u{e014}";

pub fn other_settings(cluster: &Cluster, browser: &Browser) {
    let subject = |title| browser.click("Settings").click(title);
    subject("Alerts")
        .tap("On this computer")
        .click("Add this alert")
        .see("Your alerts")
        .tap("By e-mail")
        .look("settings-alerts");
    browser.click("Remove").see("Removing an alert: done");
    subject("All settings")
        .look("settings-all")
        .fill("Upload speed limit", "2MB")
        .click("Save Upload speed limit")
        .see("“Upload speed limit”: done");
    subject("Protection")
        .look("settings-rule")
        .fill("Drives that may", "1")
        .click("Save the rule")
        .see("not complete yet");
    assert_eq!(cluster.status("studio")["rule"], "2-1-0");
    let phrase = fs::read_to_string(cluster.phrase()).unwrap();
    subject("Recovery phrase")
        .look("settings-phrase")
        .fill("Words", phrase.replace('\n', " "))
        .click("Check the words");
    browser
        .see("words: done")
        .fill("Your 24 words", phrase)
        .click("Make the recovery kit")
        .see("Your computers")
        .look("kit");
    subject("People").click("install the certificate").look("certificate");
    browser.go(cluster.ask("studio", &words!["open"]).done()["network"].as_str().unwrap()).look("sign-in");
    browser.fill("Name", "Ada").fill("Password", PASSWORD).click("Sign in").click("Add photos");
    assert!(!browser.text("body").contains("Settings"));
}

#[test]
#[ignore = "needs Chromium"]
fn an_upload_goes_on_after_a_cut_and_its_only_drive_is_to_be_kept() {
    let cluster = Cluster::easily_safe();
    photos::write(&cluster.place("phone"), "film.MOV", &photos::noise(1, 0, 20_000_000));
    let browser = opened(&cluster, PHONE);
    let line = |offline: bool, bytes_a_second: i32| {
        let conditions = json!({"offline": offline, "latency": 0, "downloadThroughput": -1, "uploadThroughput": bytes_a_second});
        browser.devtools("Network.emulateNetworkConditions", conditions)
    };
    browser
        .click("Add photos")
        .fill("Shoot", "Phone")
        .fill("Photos and films", cluster.place("phone/film.MOV"));
    browser.devtools("Network.enable", json!({}));
    line(false, 100_000);
    browser.tap("Upload").see("Cancel the rest").look("upload");
    line(true, -1);
    browser.see("cannot be reached");
    line(false, -1);
    browser.click("Add photos");
    cluster.until("studio", "it is taken in", |status| shoot_of(status, "Phone").is_some());
    assert!(tree(&cluster.restore_all("studio", "back", &[]).join("Phone")) == tree(&cluster.place("phone")));
    let drive = cluster.status("studio")["volumes"][0]["id"].take();
    let page = browser.run(&format!("return origin + '/places/drive/' + {drive}"));
    browser.go(page.as_str().unwrap()).click("Get it ready").see("You can unplug it, but keep it");
}

/// Starts nginx in front of the studio with the directive `limit`; returns it with its address.
fn nginx(cluster: &Cluster, limit: &str) -> (Job, String) {
    let (folder, studio) = (cluster.place("nginx"), Http::of(cluster, "studio").base);
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        .map(|kind| format!("{kind}_temp_path {kind};"))
        .concat();
    let config = format!(
        "daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {temporary} {limit}
        server {{ listen {address}; location / {{ proxy_pass {studio}; proxy_set_header Host $http_host; }} }} }}"
    );
    photos::write(&folder, "nginx.conf", config.as_bytes());
    let mut command = Command::new("nginx");
    command.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(folder);
    let nginx = Job::spawn(&cluster.place("logs"), command);
    eventually(|| TcpStream::connect(address).map_err(|_| nginx.said()));
    (nginx, format!("http://{address}"))
}

#[test]
#[ignore = "needs Chromium and nginx"]
fn an_upload_shrinks_its_pieces_to_the_limit_of_a_proxy() {
    for limit in ["", "client_max_body_size 100k; lingering_close off;"] {
        let cluster = Cluster::easily_safe();
        add_person(&cluster, "assistant");
        photos::write(&cluster.place("phone"), "film.MOV", &photos::noise(1, 0, 8_000_000));
        let ((nginx, url), browser) = (nginx(&cluster, limit), Browser::start(&cluster, PHONE, true));
        browser
            .go(&format!("{url}/add"))
            .fill("Name", "assistant")
            .fill("Password", PASSWORD)
            .click("Sign in");
        browser
            .fill("Shoot", "Phone")
            .fill("Photos and films", cluster.place("phone/film.MOV"))
            .tap("Upload");
        cluster.until("studio", "it is taken in", |status| shoot_of(status, "Phone").is_some());
        assert!(
            tree(&cluster.restore_all("studio", "back", &[]).join("Phone")) == tree(&cluster.place("phone"))
        );
        assert!((1..8).contains(&nginx.said().matches("too large body").count()), "{}", nginx.said());
    }
}

#[test]
#[ignore = "needs Chromium"]
fn an_error_stands_beside_its_field_with_and_without_a_script() {
    let cluster = Cluster::easily_safe();
    add_person(&cluster, "owner");
    for has_script in [true, false] {
        let browser = Browser::start(&cluster, PHONE, has_script);
        browser
            .go(&Http::of(&cluster, "studio").base)
            .fill("Name", "owner")
            .fill("Password", PASSWORD)
            .click("Sign in");
        let assert_at = |typed: &str| {
            let focused = "const one = document.activeElement; return one.ariaInvalid && one.value";
            eventually(|| (browser.run(focused) == typed).then_some(()).ok_or(browser.text("main")));
        };
        browser.click("Settings").click("All settings").look("settings-choices");
        browser.fill("Upload speed limit", "fast").click("Save Upload speed limit");
        assert_at("fast");
        browser
            .look("error-setting")
            .fill("Upload speed limit", "2MB")
            .click("Save Upload speed limit")
            .see(": done");
        browser
            .click("Add photos")
            .tap("A folder on")
            .fill("Folder", "/no/such/card")
            .fill("Into the shoot", "Film")
            .click("Add this folder");
        assert_at("/no/such/card");
        browser.look("error-folder");
    }
}

/// Tabs to the control with these words in it, which has to show that it is there.
fn tab_to<'a>(browser: &'a Browser, words: &str) -> &'a Browser {
    let focused = "const one = document.activeElement; return getComputedStyle(one).outlineStyle === 'none' ? '' : one.outerHTML";
    assert!(
        (0..60).any(|_| browser.press(TAB).run(focused).as_str().unwrap().contains(words)),
        "{words} is not reached"
    );
    browser
}

#[test]
#[ignore = "needs Chromium"]
fn the_keyboard_is_enough_and_nothing_moves_for_those_who_ask() {
    let cluster = library();
    let browser = opened(&cluster, DESKTOP);
    tab_to(&browser, "radio").press(RIGHT).see("Every file comes back from");
    tab_to(&browser, "Smith wedding").press(ENTER).see("Where it is kept");
    tab_to(&browser, "DSC_1").press(ENTER).see("1 of 7");
    tab_to(&browser, "Add photos").press(ENTER).see("From this device");
    // So slowly that the second light stays waiting.
    cluster.ask("studio", &words!["config", "limit.up", "1kB"]).done();
    photos::write(&cluster.place("film"), "A.MOV", &photos::noise(2, 0, 20_000_000));
    tab_to(&browser, "A folder on")
        .press(&format!("{ENTER}{TAB}{}{TAB}{TAB}Film{ENTER}", cluster.place("film").display()));
    browser.see("verified here: yes").see("Fully backed up: not yet").look("card-waiting");
    for (wish, animations) in [("no-preference", 1), ("reduce", 0)] {
        browser.prefer("prefers-reduced-motion", wish);
        assert_eq!(browser.run("return document.getAnimations().length"), animations);
    }
    browser.click("Overview").see("1 shoot is being backed up").look("overview-copying");
    browser.click("Adding photos to Film").click("Stop").see("This did not finish");
}

#[test]
#[ignore = "needs Chromium"]
fn an_upload_is_paused_and_resumed() {
    let cluster = Cluster::three_sites();
    add_person(&cluster, "owner");
    crate::lines::set(&cluster, "studio", "limit.up", "20kB");
    crate::lines::archive(&cluster, 2, 4_000_000);
    let browser = Browser::start(&cluster, PHONE, true);
    browser
        .go(&Http::of(&cluster, "studio").base)
        .fill("Name", "owner")
        .fill("Password", PASSWORD)
        .click("Sign in");
    browser.see("Pause for an hour").look("uploading").click("Pause for an hour");
    browser.see("Copying is paused").look("paused").click("Resume").see("Pause for a day");
}
