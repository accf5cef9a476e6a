//! All other pages and forms.

use std::fs;

use serde_json::json;

use super::driver::{Browser, DESKTOP, PHONE};
use super::{card, opened};
use crate::support::cluster::shoot_of;
use crate::support::{Cluster, eventually, photos, tree};
use crate::web::access::{PASSWORD, between};
use crate::words;

const TAB: &str = "\u{e004}";
const ENTER: &str = "\u{e007}";
const RIGHT: &str = "\u{e014}";

fn library() -> Cluster {
    let cluster = Cluster::three_sites();
    for (day, shoot) in [(18, "Miller family"), (21, "Smith wedding")] {
        cluster.ingest("studio", &card(&cluster, day), shoot);
        cluster.until_safe("studio", shoot);
    }
    cluster
}

fn smith(browser: &Browser) -> &Browser {
    browser.click("Shoots").click("Smith wedding")
}

fn choose<'a>(browser: &'a Browser, photo: &str) -> &'a Browser {
    smith(browser).click("Choose").tap(photo)
}

#[test]
#[ignore = "needs Chromium"]
fn shoots_are_looked_through_sent_restored_moved_and_deleted() {
    let cluster = library();
    photos::write(&cluster.place("edit"), "DCIM/DSC_1.xmp", b"brighter");
    cluster.ingest("studio", &cluster.place("edit"), "Smith wedding");
    let browser = opened(&cluster, PHONE);
    browser
        .see("Every shoot is safe")
        .click("Recover")
        .tap("Rehearse")
        .look("recover")
        .click("Start the drill")
        .see("The drill passed");
    browser
        .click("Overview")
        .click("Recover")
        .click("I need a folder as it was")
        .see("Go back to")
        .look("history");
    browser
        .click("Overview")
        .see("Last proven")
        .tap("studio")
        .see("Every file comes back from")
        .look("overview");
    browser
        .click("Shoots")
        .look("shoots")
        .fill("Shoot or file", "smith 3.nef")
        .click("Search")
        .see("Files: 1 of 1");
    smith(&browser)
        .tap("Where it is kept")
        .look("shoot")
        .click("DSC_1")
        .see("Earlier versions")
        .look("photo");
    choose(&browser, "DSC_2").look("shoot-choose").click("Restore these").look("shoot-restore");
    browser.fill("Into the folder", cluster.place("back")).click("Restore").see("Your photos are back");
    assert_eq!(tree(&cluster.place("back")).len(), 3);

    smith(&browser)
        .click("Send to client")
        .fill("Password", PASSWORD)
        .look("shoot-send")
        .click("Make the link");
    let (link, dashboard) =
        (browser.see("The link is ready").look("link").text("code"), browser.run("return origin"));
    browser
        .go(&link)
        .fill("Password", PASSWORD)
        .look("client-password")
        .click("Open")
        .see("7 photos")
        .look("client");
    browser.click("DSC_2").look("client-photo").go(dashboard.as_str().unwrap());
    browser.click("Client links").look("links").click("End this link").see("There is none");
    organize(&browser);
}

fn organize(browser: &Browser) {
    choose(browser, "DSC_3")
        .click("Move or delete")
        .tap("Delete")
        .click("Move to the trash")
        .see("DSC_3.NEF")
        .look("trash");
    browser.click("Take back all").see("3 files are back");
    choose(browser, "DSC_4")
        .click("Move or delete")
        .tap("Move to another")
        .fill("The other shoot", "Party")
        .click("Move")
        .see("3 shoots");
    browser
        .click("Party")
        .click("More")
        .tap("Rename")
        .look("shoot-more")
        .fill("New name", "Dance")
        .click("Save the name");
    browser
        .click("Dance")
        .click("More")
        .tap("Merge into")
        .fill("The other shoot", "Smith wedding")
        .click("Merge")
        .see("2 shoots");
    browser.click("Activity").see("Renaming Party: done").look("activity");
}

#[test]
#[ignore = "needs Chromium"]
fn places_are_checked_added_retired_and_shut_out() {
    let mut cluster = library();
    let browser = opened(&cluster, DESKTOP);
    browser.click("Places").see("Connected").look("places");
    browser.tap("Check drives").click("Read and check").see("The drives are sound");
    browser
        .click("Close")
        .tap("Check drives")
        .click("Check the connections")
        .see("Findings")
        .look("connections");
    let status = cluster.status("studio");
    let manage = |kind: &str, list: &str, key: &str, value: &str| {
        let id = &status[list].as_array().unwrap().iter().find(|one| one[key] == value).unwrap()["id"];
        browser.go(&format!(
            "{}/places/{kind}/{}",
            browser.run("return origin").as_str().unwrap(),
            id.as_str().unwrap()
        ))
    };
    manage("computer", "nodes", "name", "cloud").look("computer").click("Retire it").look("plan");
    browser.click("Yes, retire it").see("No longer in use");

    browser
        .click("Add a place")
        .fill("Your 24 words", fs::read_to_string(cluster.phrase()).unwrap())
        .click("Invite a studio");
    let join = words![
        "join",
        browser.see("Waiting for").text("code"),
        "--name",
        "attic",
        "--site",
        "attic",
        "--seeding"
    ];
    let joining = cluster.begin("attic", &[&join[..], &cluster.volume_words("attic", &["ssd"])].concat());
    let said =
        eventually(|| Some(joining.said()).filter(|said| said.contains("Tell it")).ok_or(joining.said()));
    browser
        .fill("The six digits", between(&said, "joining is ", "."))
        .look("place-studio")
        .click("Let it in")
        .see("studio in: done");
    joining.finish().done();

    cluster.stop("friend");
    browser.click("Overview").see("friend does not answer").look("overview-silent");
    manage("computer", "nodes", "name", "friend")
        .click("Report it stolen")
        .look("stolen")
        .click("Shut it out")
        .see("friend is shut out");
    manage("drive", "volumes", "media", "hdd").look("drive");
}

#[test]
#[ignore = "needs Chromium"]
fn settings_are_changed_and_an_archive_is_added() {
    let cluster = Cluster::easily_safe();
    cluster.ask("studio", &words!["config", "web.listen", "127.0.0.1:0"]).done();
    let browser = opened(&cluster, DESKTOP);
    let folders = [card(&cluster, 11), card(&cluster, 12)];
    browser
        .click("Add photos")
        .look("add")
        .tap("An old archive")
        .fill("The archive's", cluster.place("cards"))
        .click("See what");
    browser.see("Found 2 shoots").look("archive").click("Add these shoots").see("2 shoots are stored here");
    let subject = |title| browser.click("Settings").click(title);
    browser
        .click("Settings")
        .look("settings")
        .click("People")
        .fill("Name", "Ada")
        .fill("Password", PASSWORD)
        .fill("Role", "Ass");
    browser.click("Save this person").see("Saving Ada: done").tap("Reach clients").look("settings-access");
    subject("Folders")
        .tap("New landing")
        .fill("Its name", "phone")
        .fill("Shoot", "Phone")
        .click("Make the folder");
    browser
        .see("/dav/drop/phone")
        .tap("Watch a folder")
        .fill("Folder", &folders[0])
        .fill("Shoot", "Tethered")
        .click("Watch it");
    fs::create_dir(cluster.place("edits")).unwrap();
    browser
        .see("Goes to Tethered")
        .fill("Working folder", cluster.place("edits"))
        .click("Save Working folder");
    browser
        .see("working.folder: done")
        .look("settings-folders")
        .click("Stop watching")
        .see("Removing a watched folder: done");
    other_settings(&cluster, &browser);
}

fn other_settings(cluster: &Cluster, browser: &Browser) {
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
        .fill("limit.up", "2MB")
        .click("Save limit.up")
        .see("limit.up: done");
    subject("Protection")
        .look("settings-rule")
        .fill("Drives that may", "1")
        .click("Save the rule")
        .see("at risk");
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
        .press(&format!("{ENTER}{TAB}{}{TAB}Film{ENTER}", cluster.place("film").display()));
    browser.see("verified here: yes").see("format the card: not yet").look("card-waiting");
    for (wish, animations) in [("no-preference", 1), ("reduce", 0)] {
        browser.prefer("prefers-reduced-motion", wish);
        assert_eq!(browser.run("return document.getAnimations().length"), animations);
    }
    browser.click("Overview").see("1 shoot is being copied").look("overview-copying");
    browser.click("Adding photos to Film").click("Stop").see("This did not finish");
}
