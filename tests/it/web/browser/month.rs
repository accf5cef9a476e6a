//! A photographer's first month by clicks: from an empty computer to a client's download after a fire.
//!
//! Commands are given only on the cloud server, as its cloud-init file gives them, and to make the test's authority trusted.

use std::path::{Path, PathBuf};

use super::driver::{Browser, DESKTOP, PHONE, PUBLIC_IP};
use super::jobs::{choose, describe, give_up_the_old_studio, new_computer, write_the_words_down};
use super::readme::{SHOOTS, landscape};
use crate::support::process::Job;
use crate::support::web::WebServer;
use crate::support::{Cluster, camera, disk, eventually, fs, photos};
use crate::web::access::PASSWORD;
use crate::web::client::send;
use crate::web::network::acme::Pebble;
use crate::web::network::{Port, set, until, web};

const CLOUD_INIT: &str = include_str!("../../../../deploy/cloud-init.yaml");
const STUDIO: &str = "Light & Day Studio";
const MESSAGE: &str = "Here is your day. Thank you for having us <3";

#[test]
#[ignore = "needs Chromium, WebKit and Pebble"]
fn from_an_empty_computer_to_a_clients_download_after_a_fire() {
    let mut cluster = Cluster::new();
    let (browser, alerts) = (Browser::start(&cluster, DESKTOP, true), WebServer::start());
    let studio = new_computer(&cluster, &browser, "studio");
    describe(&cluster, browser.click("Create a library"), "studio", "SSD");
    let phrase = write_the_words_down(&browser);
    browser.see("0 of 6 done").look("month-checklist");
    let (_friend, address) = drives_and_friend(&cluster, &browser);
    let (_pebble, root) = cloud_server(&mut cluster, &browser);
    alert_and_kit(&browser, &alerts, &phrase);
    wedding(&cluster, &browser);

    browser
        .click("Client links")
        .see("It can then see the photos")
        .look("month-gateway")
        .click("Reach clients through vm");
    let link = send_the_best(&browser, true);
    browser.click("Client links").see("also while this computer is off").look("month-links");
    cluster.until_safe("studio", "Smith wedding");
    studio.kill();
    cluster.burn("studio");
    client_downloads(&cluster, &link, &root, "left");

    let _attic = new_computer(&cluster, &browser, "attic");
    browser.click("Recover a library").fill("Your 24 words", &phrase).fill("Address of a computer", address);
    describe(&cluster, &browser, "attic", "SSD");
    browser.click("Find my library").see("Your recovery plan");
    give_up_the_old_studio(browser.click("Overview"));
    browser.click("Client links").see("2 downloads so far").see("also while this computer is off");
    client_downloads(&cluster, &send_the_best(&browser, false), &root, "relayed");
}

/// Returns the friend's node, and the address that its page tells.
fn drives_and_friend(cluster: &Cluster, browser: &Browser) -> (Job, String) {
    choose(browser.unfold().click("Choose a working folder"), "Working folder", &cluster.place("edits"))
        .click("Save the working folder");
    browser.click("Overview").unfold().click("Add a drive");
    choose(browser, "A folder on it", &cluster.volume("studio", "hdd"))
        .fill("Type of drive", "Hard")
        .click("Add the drive");
    browser
        .see("Hard disk of studio")
        .click("Overview")
        .see("2 of 6 done")
        .click("Add an off-site copy")
        .click("Invite a friend");
    let (code, invite) = (browser.see("Waiting for").text("code"), browser.run("return location.href"));
    let friend = new_computer(cluster, browser, "friend");
    describe(cluster, browser.click("Join a library").fill("Code", code), "friend", "NAS");
    let address =
        browser.click("Join").see("If the studio is ever gone").see("127.0.0.1:").text("#address strong");
    browser.go(invite.as_str().unwrap()).see("friend has joined");
    (friend, address)
}

/// Returns the authority, and the file with its root.
fn cloud_server(cluster: &mut Cluster, browser: &Browser) -> (Pebble, PathBuf) {
    let code =
        browser.click("Places").click("Add a place").click("Invite a friend").see("Waiting for").text("code");
    cluster.join_with("vm", &code, &["cloud"]).done();
    cluster.start("vm");
    let pebble = Pebble::start(cluster, Port(format!("{PUBLIC_IP}:443").parse().unwrap()));
    let ((directory, server), root) = (pebble.settings(cluster), cluster.place("root.pem"));
    fs::write(&root, &pebble.root_text).unwrap();
    set(cluster, "studio", "web.acme.trust", &root);
    set(cluster, "vm", "web.acme.trust", server);
    for (key, value) in
        CLOUD_INIT.lines().filter_map(|line| line.trim().strip_prefix("config ")?.split_once(' '))
    {
        let value = if key == "web.acme" { directory.clone() } else { value.replace("0.0.0.0", PUBLIC_IP) };
        set(cluster, "vm", key, value);
    }
    until("it has its certificate", || {
        (web(cluster, "vm")["gateway"] == format!("https://{PUBLIC_IP}")).then_some(())
    });
    browser.see("vm has joined");
    (pebble, root)
}

fn alert_and_kit(browser: &Browser, alerts: &WebServer, phrase: &str) {
    browser
        .click("Overview")
        .see("3 of 5 done")
        .unfold()
        .click("Set up alerts")
        .tap("To a program of your own");
    browser.fill("Its address", alerts.url("/hook")).fill("Key that signs", PASSWORD).click("Add this alert");
    browser.click("Overview").unfold().see("Check that your alerts reach you").click("Send a test");
    alerts.until("the test", |_| true);
    browser.click("Overview").see("4 of 5 done").click("Make the recovery kit");
    browser.fill("Your 24 words", phrase).click("Make the recovery kit").see("Your computers");
    assert!(!browser.click("Overview").text("main").contains("Finish setting up"));
}

/// Seven drawn landscapes, each as RAW, JPEG and sidecar.
fn card(cluster: &Cluster) -> PathBuf {
    let card = cluster.place("card");
    for number in 1..=7u8 {
        let (time, colours) =
            (format!("2026:11:21 14:30:0{number}"), SHOOTS[usize::from(4 - number % 4) % 4].2);
        camera::shoot(&card, &format!("DSC_{number}"), "Nikon Z 9", &time);
        let jpeg = camera::encode("Nikon Z 9", &time, &landscape(colours, number.into()));
        photos::write(&card, &format!("DCIM/DSC_{number}.JPG"), &jpeg);
    }
    card
}

/// Takes a card in. An editor then gives three photos five stars, in the working folder.
fn wedding(cluster: &Cluster, browser: &Browser) {
    browser
        .click("Settings")
        .click("All settings")
        .tap("Settings that few")
        .fill("Collect small", "Send each")
        .click("Save Collect small");
    browser.click("Add photos").tap("A folder on the studio computer");
    choose(browser, "Folder", &card(cluster))
        .fill("Into the shoot", "Smith wedding")
        .click("Add this folder")
        .see("This folder is safe")
        .look("month-card");
    let sidecars = disk::files(&cluster.place("edits"))
        .into_iter()
        .filter(|file| file.extension().is_some_and(|end| end == "xmp"));
    let mut sidecars: Vec<_> = sidecars.collect();
    sidecars.sort();
    assert_eq!(sidecars.len(), 7, "the first card gives files for the editor");
    for file in &sidecars[..3] {
        photos::write(
            file.parent().unwrap(),
            file.file_name().unwrap().to_str().unwrap(),
            &camera::xmp(5, "Red", &["best"]),
        );
    }
}

/// Returns the link.
fn send_the_best(browser: &Browser, is_left: bool) -> String {
    eventually(|| {
        let found =
            browser.click("Shoots").click("Smith wedding").fill("Stars", "5").click("Search").text("main");
        found.contains("Found 3 of 7").then_some(()).ok_or(found)
    });
    browser.click("Send these results").fill("Message", MESSAGE).fill("Password", PASSWORD);
    if is_left {
        browser.fill("Your studio", STUDIO).tap("Keep it open while").look("month-send");
    }
    browser
        .click("Make the link")
        .see("The link is ready")
        .see("The gateway can see these photos")
        .look("month-link")
        .text("code")
}

/// In browsers that stop at a certificate warning.
fn client_downloads(cluster: &Cluster, link: &str, root: &Path, name: &str) {
    assert!(link.starts_with(&format!("https://{PUBLIC_IP}/g/")), "{link}");
    let pictures_load =
        "return Promise.all([...document.images].map((one) => one.decode().then(() => one.naturalWidth > 0)))
        .then((all) => new Promise((painted) => setTimeout(painted, 1000, all)))";
    let look_through = |browser: &Browser, engine: &str| {
        browser.go(link).fill("Password", PASSWORD).click("Open").see("3 photos").see(MESSAGE);
        assert_eq!(browser.run("return document.querySelector('.from').textContent"), STUDIO);
        assert!(!browser.run(pictures_load).to_string().contains("false"));
        browser.screenshot(&format!("month-client-{name}-{engine}"));
        browser.click("DSC_1").click("Next").see("Photo 2 of 3").click("All photos");
    };
    let (chromium, folder) = (Browser::of_client(cluster, root), cluster.place("downloads"));
    look_through(&chromium, "chromium");
    chromium.go(link).look("month-client").run("document.querySelector('a.main').click()");
    let zip = eventually(|| fs::read(folder.join("Smith wedding.zip")).map_err(|error| error.to_string()));
    fs::remove_dir_all(folder).unwrap();
    for number in 1..=7 {
        let photo = fs::read(cluster.place(&format!("card/DCIM/DSC_{number}.JPG"))).unwrap();
        assert_eq!(zip.windows(photo.len()).any(|bytes| bytes == photo), number <= 3, "photo {number}");
    }
    let webkit = Browser::of_client_in_webkit(cluster, root);
    look_through(&webkit, "webkit");
    let saved = "return fetch(document.querySelector('a.main').href).then((answer) => answer.bytes()).then((bytes) => bytes.length)";
    assert_eq!(webkit.run(saved), zip.len());
}

#[test]
#[ignore = "needs Chromium"]
fn the_first_screen_of_a_gallery_on_a_phone_is_under_a_megabyte() {
    let cluster = Cluster::easily_safe();
    for number in 0..300 {
        // This grain gives thumbnails of about 15 kB, as real photos do.
        let pixels: Vec<u8> = photos::noise(5, number, 80 * 60).iter().map(|grey| 96 + grey / 4).collect();
        let rows = pixels
            .chunks(80)
            .flat_map(|row| row.iter().flat_map(|grey| [*grey; 24]).collect::<Vec<_>>().repeat(8));
        let jpeg = camera::encode("Z8", "2026:11:21 14:30:05", &rows.collect::<Vec<_>>());
        photos::write(&cluster.place("card"), &format!("DSC_{number:04}.JPG"), &jpeg);
    }
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    let (link, browser) = (send(&cluster, &["Smith"]), Browser::start(&cluster, PHONE, true));
    browser.go(link["url"].as_str().unwrap()).see("300 photos");
    let loaded = "return new Promise((done) => setTimeout(done, 3000)).then(() => performance.getEntries()
        .reduce((sum, entry) => sum + (entry.transferSize ?? 0), 0))";
    let bytes = browser.run(loaded).as_u64().unwrap();
    browser.screenshot("client-first-screen");
    let asked = browser.run("return performance.getEntries().map((entry) => entry.name)").to_string();
    assert!(asked.contains("/medium/") && !asked.contains("/large/"), "{asked}");
    assert!((400_000..1_000_000).contains(&bytes), "{bytes} bytes");
}
