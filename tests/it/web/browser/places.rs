//! Places, drives and folders.

use std::fs;

use super::driver::DESKTOP;
use super::jobs::choose;
use super::tour::other_settings;
use super::{card, library, opened};
use crate::support::{Cluster, eventually};
use crate::web::access::{PASSWORD, between};
use crate::words;

#[test]
#[ignore = "needs Chromium"]
fn places_are_checked_added_retired_and_shut_out() {
    let mut cluster = library();
    let browser = opened(&cluster, DESKTOP);
    browser.click("Places").see("Connected").look("places");
    browser.tap("Check drives").click("Read and check").see("The drives are healthy");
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
    manage("computer", "nodes", "name", "cloud").look("computer").click("Stop using it").look("plan");
    browser.click("Yes, stop using it").see("No longer in use");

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
        .fill("The six digits", between(&said, "code is ", "."))
        .look("place-studio")
        .click("Let it in")
        .see("Approving a studio: done");
    joining.finish().done();

    cluster.stop("friend");
    browser.click("Overview").see("friend is offline").look("overview-silent");
    manage("computer", "nodes", "name", "friend")
        .click("Report it stolen")
        .look("stolen")
        .click("Remove it for good")
        .see("friend was removed");
    manage("drive", "volumes", "media", "hdd").look("drive");
}

#[test]
#[ignore = "needs Chromium"]
fn settings_are_changed_and_an_archive_is_added() {
    let cluster = Cluster::easily_safe();
    cluster.ask("studio", &words!["config", "web.listen", "127.0.0.1:0"]).done();
    let browser = opened(&cluster, DESKTOP);
    let folders = [card(&cluster, 11), card(&cluster, 12)];
    browser.click("Add photos").look("add").tap("An old archive");
    choose(&browser, "The archive's", &cluster.place("cards")).click("See what");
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
        .tap("New phone")
        .fill("Its name", "phone")
        .fill("Shoot", "Phone")
        .click("Make the folder");
    browser.see("/dav/drop/phone").tap("Watch a folder");
    choose(&browser, "Folder", &folders[0])
        .fill("Shoot", "Tethered")
        .click("Watch it")
        .see("Goes to Tethered");
    choose(&browser, "Working folder", &cluster.place("edits")).click("Save the working folder");
    browser.look("working").click("Put it into the working folder").see("The working folder is ready");
    subject("Folders").look("settings-folders").click("Stop watching").see("Removing a watched folder: done");
    other_settings(&cluster, &browser);
}
