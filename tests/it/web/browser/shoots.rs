//! Shoots: looking, choosing, sending, restoring, moving and deleting.

use super::driver::{Browser, PHONE};
use super::{library, opened};
use crate::support::{camera, photos, tree};
use crate::web::access::PASSWORD;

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
        .tap("Test a restore")
        .look("recover")
        .click("Start the test")
        .see("The restore test passed");
    browser
        .click("Overview")
        .click("Recover")
        .click("A whole folder")
        .see("Restore a folder")
        .look("history");
    browser
        .click("Overview")
        .see("Last tested")
        .tap("studio")
        .see("Every file comes back from")
        .look("overview");
    browser
        .click("Shoots")
        .look("shoots")
        .fill("Shoot, file", "smith 3.nef")
        .click("Search")
        .see("Photos: 1 of 1");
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
        (browser.see("opens only on this computer").look("link").text("code"), browser.run("return origin"));
    browser
        .go(&link)
        .fill("Password", PASSWORD)
        .look("client-password")
        .click("Open")
        .see("7 photos")
        .look("client");
    browser.click("DSC_2").look("client-photo").go(dashboard.as_str().unwrap());
    browser.click("Client links").look("links").click("End this link").see("You have no links yet");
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
        .tap("Move to a new")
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
fn the_best_photos_are_found_chosen_and_sent() {
    let cluster = library();
    for n in 2..=6 {
        let sidecar = camera::xmp(n - 1, "Red", &["ceremony", "first dance"]);
        photos::write(&cluster.place("edit"), &format!("DCIM/DSC_{n}.xmp"), &sidecar);
    }
    cluster.ingest("studio", &cluster.place("edit"), "Smith wedding");
    let browser = opened(&cluster, PHONE);
    browser
        .click("Shoots")
        .fill("Shoot, file", "dance")
        .click("Search")
        .see("Photos: 5 of 5")
        .look("shoots-found");
    choose(&browser, "DSC_1").see("1 chosen");
    browser.run("document.querySelector('#p2 img').dispatchEvent(new MouseEvent('click', {shiftKey: true, bubbles: true, cancelable: true}))");
    browser.see("3 chosen").go(browser.run("return location.href").as_str().unwrap()).see("3 chosen");
    browser.fill("Name, keyword", "ceremony").click("Search").see("1 not shown here").look("shoot-chosen");
    browser
        .click("View")
        .see("1 of 5")
        .see("first dance")
        .look("photo-marks")
        .click("Remove from the selection");
    browser.click("Back to").see("2 chosen").click("Select all 5").see("6 chosen").click("Cancel");
    browser.fill("Stars", "4 stars").click("Search").see("Found 2 of 7").look("shoot-found");
    browser
        .click("Send these results")
        .tap("Cover picture")
        .look("shoot-cover")
        .click("Make the link")
        .see("2 files");
}
