//! The three jobs without a terminal: a new library, a place for it, a card, a fire, and every photo back.

use std::path::Path;

use super::card;
use super::driver::{Browser, DESKTOP, PHONE};
use crate::buckets::server::{KEY_ID, SECRET, Server};
use crate::support::process::{Job, command};
use crate::support::{Cluster, assert_same, eventually, tree};
use crate::web::access::{PASSWORD, between};

const LOOPBACK: [&str; 4] = ["--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"];

pub(super) fn said(job: &Job, words: &str) -> String {
    eventually(|| {
        Some(job.said()).filter(|said| said.contains(words) && said.ends_with('\n')).ok_or(job.said())
    })
}

/// `safelight open` on a new computer, and the browser at its first page.
pub(super) fn new_computer(cluster: &Cluster, browser: &Browser, name: &str) -> Job {
    open(cluster, browser, command(Some(&cluster.home(name)), &[""; 0]))
}

pub(super) fn open(cluster: &Cluster, browser: &Browser, mut program: std::process::Command) -> Job {
    program.args(["open", "--print"]).args(LOOPBACK);
    let job = Job::spawn(&cluster.place("logs"), program);
    let said = said(&job, "/enter?code=");
    browser
        .go(between(&said, ":\n  ", "?"))
        .fill("One-time code", between(&said, "code=", "\n"))
        .click("Continue");
    job
}

/// Gives the field `label` a folder by clicks in its picker, and names what does not exist yet. Without a script it is typed.
pub(super) fn choose<'a>(browser: &'a Browser, label: &str, folder: &Path) -> &'a Browser {
    if browser.run("return document.documentElement.classList.contains('scripted')") == false {
        return browser.fill(label, folder);
    }
    // The tests' folders are below no usual place, so the picker is opened one level above.
    let known = folder.ancestors().find(|above| above.is_dir()).unwrap();
    let fresh = folder.strip_prefix(known).unwrap();
    if fresh.components().count() > 1 {
        std::fs::create_dir_all(folder.parent().unwrap()).unwrap();
        return choose(browser, label, folder);
    }
    let (above, name) = (known.parent().unwrap(), known.file_name().unwrap().to_str().unwrap());
    browser.fill(label, above).press("\u{e004}\u{e007}").see("Use this folder");
    let is_at = |path: &Path| {
        eventually(|| Some(browser.text("dialog p")).filter(|at| Path::new(at) != path).map_or(Ok(()), Err))
    };
    is_at(above);
    let row = format!(
        "[...document.querySelectorAll('dialog li button')].find((one) => one.innerText === {name:?})"
    );
    browser.run(&format!("{row}.click()"));
    is_at(known);
    browser.fill("New folder", fresh).tap("Use this folder")
}

/// In the form of a new library, clears the proposed drives, leaves the off-site copy for later, and shows the advanced options.
pub(super) fn without_proposals(browser: &Browser) -> &Browser {
    browser.run(
        "document.querySelectorAll('[name=drive]').forEach((one) => one.checked = false);
        document.querySelectorAll('[value=later]').forEach((one) => one.checked = true)",
    );
    browser.unfold()
}

pub(super) fn describe(cluster: &Cluster, browser: &Browser, name: &str, kind: &str) {
    without_proposals(browser).fill("Name of this computer", name).fill("Place", name);
    choose(browser, "A folder of your choice", &cluster.volume(name, kind)).fill("Type of drive", kind);
}

/// Gives the recovery phrase.
pub(super) fn write_the_words_down(browser: &Browser) -> String {
    let phrase = browser.click("Continue").look("setup-words").text("ol");
    let asked = browser.click("I have them on paper").look("setup-check").text("form");
    for (at, word) in phrase.split_whitespace().enumerate() {
        if let Some(label) = asked.lines().find(|line| line.trim() == format!("Word {}", at + 1)) {
            browser.fill(label.trim(), word);
        }
    }
    browser.click("Create the library").see("Overview");
    phrase
}

fn three_jobs(width: u32, has_script: bool) {
    let mut cluster = Cluster::new();
    let browser = Browser::start(&cluster, width, has_script);
    let studio = new_computer(&cluster, &browser, "studio");
    browser.look("setup").click("Create a library").look("setup-create");
    describe(&cluster, &browser, "studio", "SSD");
    let phrase = write_the_words_down(&browser);
    browser.look("overview-empty").click("Places").tap("Add a drive to this computer");
    choose(browser.look("places-drive"), "A folder on it", &cluster.volume("studio", "hdd"))
        .fill("Type of drive", "Hard")
        .click("Add the drive");
    let add = |day, shoot| {
        browser.click("Add photos").tap("A folder on the studio computer");
        choose(&browser, "Folder", &card(&cluster, day))
            .fill("Into the shoot", shoot)
            .click("Add this folder")
    };
    browser.see("Hard disk of studio");
    add(18, "Miller family").see("Not safe yet").look("card-keep");
    browser
        .click("Overview")
        .see("Your backup is not complete yet")
        .tap("studio")
        .see("would be missing")
        .look("overview-risk");

    browser
        .click("Add an off-site copy")
        .look("place-add")
        .click("Invite a friend")
        .see("Waiting for")
        .look("place-invite");
    let (code, invite) = (browser.text("code"), browser.run("return location.href"));
    let _friend = new_computer(&cluster, &browser, "friend");
    browser.click("Join a library").fill("Code", code).look("setup-join");
    describe(&cluster, &browser, "friend", "NAS");
    browser.click("Join").see("This computer");
    cluster.until_safe("studio", "Miller family");
    browser.click("Overview").see("is healthy").look("vault");
    browser.go(invite.as_str().unwrap()).see("friend has joined");
    add(21, "Smith wedding").see("This folder is safe").look("card-safe");

    studio.kill();
    if has_script {
        assert!(!browser.see("Safelight does not answer").text("body").contains("is safe"));
    }
    cluster.burn("studio");
    recover(&cluster, &browser, &phrase);
}

pub(super) fn recover(cluster: &Cluster, browser: &Browser, phrase: &str) {
    let _new = new_computer(cluster, browser, "attic");
    browser.click("Recover a library").look("setup-recover").fill("Your 24 words", "a slip of the pen");
    browser.fill("Address of a computer", cluster.address("friend"));
    describe(cluster, browser, "attic", "SSD");
    browser.click("Find my library");
    eventually(|| {
        (browser.run("return !!document.querySelector('#form-error')") == true)
            .then_some(())
            .ok_or(browser.text("main"))
    });
    browser.look("setup-mistake");
    assert_eq!(browser.run("return document.querySelector('[aria-invalid]').name"), "phrase");
    assert_eq!(
        browser.run("return document.forms[0].phrase.value"),
        "a slip of the pen",
        "nothing is typed twice"
    );
    browser.fill("Your 24 words", phrase).click("Find my library").see("What do you need first?");
    cluster.until("attic", "the friend answers", |status| {
        (0..2).all(|at| status["shoots"][at]["readable_now"] == true)
    });
    browser.click("Shoots").click("Smith wedding").look("shoot-before-it-is-back");
    browser.click("Recover").click("Everything").see("Every shoot can come back").look("recover-photos");
    choose(browser.fill("First", "Miller family"), "Into the folder", &cluster.place("back"))
        .click("Bring everything back");
    let told = browser.see("Your photos are back").look("recover-done").text("main");
    assert!(between(&told, "Miller family is back", "Close").contains("Smith wedding is back"), "{told}");
    assert_same(&tree(&card(cluster, 21)), &cluster.place("back/Smith wedding"));
    browser.click("Overview").see("Your recovery is not finished").look("overview-recovered");
    give_up_the_old_studio(browser);
    assert!(!browser.click("Overview").text("main").contains("Your recovery"));
}

/// From the overview. A studio that had set something up is replaced by a plan, and any other by one question.
pub(super) fn give_up_the_old_studio(browser: &Browser) {
    let page = browser.click("Open your recovery").text("main");
    if page.contains("gone for good?") {
        browser.click("Yes, start the repair").see("No longer in use");
    } else if page.contains("Bring my folders back") {
        browser.click("Bring my folders back").see("Your folders are back");
    } else {
        browser.click("Rebuild my backup").see("has taken over");
    }
}

#[test]
#[ignore = "needs Chromium"]
fn the_three_jobs_on_a_phone() {
    three_jobs(PHONE, true);
}

#[test]
#[ignore = "needs Chromium"]
fn the_three_jobs_on_a_desktop_without_a_script() {
    three_jobs(DESKTOP, false);
}

#[test]
#[ignore = "needs Chromium"]
fn a_container_is_set_up_with_the_code_from_its_log() {
    let cluster = Cluster::new();
    let mut run = command(Some(&cluster.home("nas")), &[&["run"], &LOOPBACK[..]].concat());
    run.env("SAFELIGHT_CONTAINER", "1")
        .env("SAFELIGHT_SETUP", "127.0.0.1:0")
        .env("PUID", "0")
        .env("PGID", "0");
    let (container, browser) =
        (Job::spawn(&cluster.place("logs"), run), Browser::start(&cluster, PHONE, false));
    let log = said(&container, "One-time code");
    let url = format!("https://127.0.0.1:{}", between(&log, "THIS-MACHINE:", "\n"));
    let enter = |browser: &Browser, code, answer| {
        browser.go(&format!("{url}/enter")).fill("One-time code", code).click("Continue").see(answer);
    };
    let code = between(&log, "One-time code: ", " ");
    browser.go(&format!("{url}/setup/create")).see("One-time code");
    enter(&browser, "0123456789abcdef", "This code is wrong");
    enter(&browser, code, "Create a library");
    // The code is for one browser, which may come again.
    enter(&Browser::start(&cluster, PHONE, false), code, "This code is wrong");
    enter(&browser, code, "Create a library");
    describe(&cluster, browser.go(&url).click("Create a library"), "nas", "NAS");
    write_the_words_down(browser.fill("Your name", "Ada").fill("Your password", PASSWORD));
    browser
        .click("Sign out")
        .fill("Name", "ada")
        .fill("Password", PASSWORD)
        .click("Sign in")
        .see("No photos yet");
}

#[test]
#[ignore = "needs Chromium"]
fn a_bucket_is_added_and_recovered_from() {
    let Some(server) = Server::start() else { return };
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ingest("studio", &card(&cluster, 21), "Smith wedding");
    let browser = super::opened(&cluster, DESKTOP);
    let give_bucket = || {
        browser
            .fill("Address of the bucket", server.address("photos"))
            .fill("Key id", KEY_ID)
            .fill("Secret key", SECRET)
    };
    browser.click("Add an off-site copy").click("Add a bucket").look("bucket-add");
    give_bucket().fill("Storage limit", "2TB").run("document.querySelector('[name=lock]').click()");
    browser.click("Test and add the bucket").see("is now your off-site copy").look("bucket-added");
    cluster.until_safe("studio", "Smith wedding");
    browser
        .click("Places")
        .see("This bucket alone can restore everything. It cannot be erased before")
        .look("bucket-places");
    let page = browser.run("return document.querySelector('[href*=\"/bucket/\"]').href");
    browser.go(page.as_str().unwrap()).see("Downloaded in").see("Requests in").look("bucket");
    browser.fill("Storage limit", "3TB").click("Save").see("of 3");
    browser
        .go(page.as_str().unwrap())
        .see("It cannot be erased before")
        .click("Check it now")
        .see("found nothing wrong");

    cluster.burn("studio");
    let _new = new_computer(&cluster, &browser, "attic");
    browser.click("Recover a library").tap("My backup is in cloud storage").look("bucket-recover");
    give_bucket().fill("Your 24 words", std::fs::read_to_string(cluster.phrase()).unwrap());
    describe(&cluster, &browser, "attic", "SSD");
    browser.click("Find my library").see("What do you need first?");
    cluster.until("attic", "the bucket answers", |status| status["shoots"][0]["readable_now"] == true);
    browser.click("Recover").click("Everything").fill("Into the folder", cluster.place("back"));
    browser.click("Bring everything back").see("Your photos are back");
    assert_same(&tree(&card(&cluster, 21)), &cluster.place("back/Smith wedding"));
}

#[test]
#[ignore = "needs Chromium"]
fn photos_are_rescued_from_bare_drives() {
    let mut cluster = Cluster::easily_safe();
    cluster.ingest("studio", &card(&cluster, 21), "Smith wedding");
    cluster.stop("studio");
    let (browser, back) = (Browser::start(&cluster, PHONE, true), cluster.place("back"));
    let _new = new_computer(&cluster, &browser, "attic");
    browser.click("Rescue photos from drives").look("salvage");
    browser.fill("Your 24 words", std::fs::read_to_string(cluster.phrase()).unwrap());
    choose(&browser, "Into the folder", &back).click("Bring the photos back").see("ick a drive, or choose");
    choose(&browser, "Or a folder", &cluster.place("logs"))
        .click("Bring the photos back")
        .see("no Safelight photos");
    browser
        .fill("Or a folder", cluster.place(""))
        .tap("Choose a folder")
        .see("logs")
        .look("picker")
        .tap("Cancel");
    choose(&browser, "Or a folder", &cluster.volume("studio", "hdd")).click("Bring the photos back");
    browser.see("The photos on these drives are back").look("salvage-done");
    assert_same(&tree(&card(&cluster, 21)), &back.join("Smith wedding"));
}
