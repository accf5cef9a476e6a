//! Four studios by clicks alone, with mounted drives and a card: from an empty computer through a fire to the catalog's paths.
//!
//! Every node sees every mount, so `tests/web/run` plays these one at a time.

use std::path::PathBuf;

use super::driver::{Browser, DESKTOP};
use super::jobs::{open, without_proposals, write_the_words_down};
use crate::buckets::server::{KEY_ID, SECRET, Server};
use crate::support::process::{Job, command};
use crate::support::{Cluster, Tree, assert_same, camera, disk, fs, photos, tree};
use crate::trees::Plugged;

/// Words that a photographer would have to look up.
const JARGON: [&str; 6] = ["vault", "moment", "drill", "retire", "silent", "landing"];

/// A computer, and its owner's browser.
struct Desk<'a> {
    cluster: &'a Cluster,
    name: &'a str,
    own: PathBuf,
    browser: Browser,
    node: Job,
}

impl<'a> Desk<'a> {
    fn new(cluster: &'a Cluster, name: &'a str, user: &str) -> Self {
        Self::beside(cluster, name, user, user)
    }

    /// Its user's folder has the path `user`, as on another computer, and lies at `own`.
    fn beside(cluster: &'a Cluster, name: &'a str, user: &str, own: &str) -> Self {
        let (own, browser) = (cluster.place(own), Browser::start(cluster, DESKTOP, true));
        fs::create_dir_all(own.join("Pictures")).unwrap();
        let mut program = command(Some(&cluster.home(name)), &[""; 0]);
        program.env("HOME", cluster.place(user));
        if own != cluster.place(user) {
            let plain = std::mem::replace(&mut program, std::process::Command::new("unshare"));
            program.args(["--mount", "sh", "-c", r#"mount --bind "$0" "$HOME" && exec "$@""#]).arg(&own);
            program
                .arg(plain.get_program())
                .args(plain.get_args())
                .envs(plain.get_envs().filter_map(|(key, value)| Some((key, value?))));
        }
        let node = open(cluster, &browser, program);
        browser.clicks.take();
        Self { cluster, name, own, browser, node }
    }

    /// With a catalog and a job in Pictures, and the backup in a folder on a drive of this `kind`. Returns the 24 words.
    fn create(&self, kind: &str, backup_drive: Option<&str>) -> String {
        photos::write(&self.own, "Pictures/Lightroom/Main.lrcat", self.name.as_bytes());
        job(&self.own.join("Pictures"), self.name, 3);
        self.browser.click("Create a library").see("Pictures, with your Lightroom catalog");
        self.look("create");
        match backup_drive {
            // With an external drive, the proposals are all that she needs.
            Some(drive) => self.browser.see(drive).unfold().fill("Name of this computer", self.name),
            None => self.describe("studio", kind),
        };
        write_the_words_down(&self.browser)
    }

    fn describe(&self, place: &str, kind: &str) -> &Browser {
        without_proposals(&self.browser)
            .fill("Name of this computer", self.name)
            .fill("Place", place)
            .fill("A folder of your choice", self.cluster.volume(self.name, kind))
            .fill("Type of drive", kind)
    }

    #[track_caller]
    fn look(&self, page: &str) -> &Browser {
        let text = self.browser.text("body").to_lowercase();
        assert!(JARGON.iter().all(|word| !text.contains(word)), "{text}");
        self.browser.look(&format!("studio-{}-{page}", self.name))
    }

    fn invite(&self) -> String {
        self.browser.click("Places").click("Add a place").click("Invite a friend").see("Waiting for");
        self.look("invite").text("code")
    }

    /// Returns the address for a recovery.
    fn host(&self, code: &str, kind: &str) -> String {
        self.browser.click("Join a library").fill("Code", code);
        self.describe(self.name, kind).click("Join").see("If the studio is ever gone").see("127.0.0.1:");
        self.look("host").text("#address strong")
    }

    /// The card has real photos where those are at hand.
    fn take_card(&self) {
        let card = PathBuf::from("/media/NIKON Z 9");
        let _card =
            Plugged::at(&card, &self.cluster.place(&format!("card of {}", self.name)), "ext4").unwrap();
        camera::shoot(&card, "DSC_9", "Nikon Z 9", "2026:11:21 14:30:00");
        let real = crate::photos::collection().map(|real| disk::files(&real.join("card/DCIM/101NIKON")));
        // That one is cut short, so the card would have to be kept.
        for file in real.unwrap_or_default().into_iter().filter(|file| !file.ends_with("DSC_0004.NEF")) {
            fs::copy(&file, card.join("DCIM").join(file.file_name().unwrap())).unwrap();
        }
        self.browser
            .click("Add photos")
            .fill("Into the shoot", "Smith")
            .click("Add this card")
            .see("The card is safe to format");
        self.look("card");
    }

    fn until_safe(&self) -> &Browser {
        self.cluster.until(self.name, "all is safe", |status| status["verdict"] == "safe");
        self.browser.click("Overview").see("Every shoot is safe")
    }

    /// Returns what Pictures had.
    fn burn(self) -> Tree {
        self.until_safe();
        self.look("safe");
        let went = tree(&self.own.join("Pictures"));
        self.node.kill();
        fs::remove_dir_all(&self.own).unwrap();
        went
    }

    fn recover(&self, phrase: &str, way_in: impl Fn(&Browser) -> &Browser, went: &Tree) {
        way_in(self.browser.click("Recover a library").fill("Your 24 words", phrase));
        self.describe("studio", "USB").click("Find my library").see("Every shoot can come back");
        self.look("found").click("Bring my folders back").see("Your folders are back");
        assert!(self.look("back").clicks.take() <= 6);
        assert_same(went, &self.own.join("Pictures"));
    }
}

fn job(folder: &std::path::Path, name: &str, day: u8) {
    camera::shoot(&folder.join("2025").join(name), "DSC_1", name, &format!("2025:06:0{day} 12:00:00"));
}

#[test]
#[ignore = "needs Chromium and loop devices"]
fn one_laptop() {
    let (cluster, server) = (Cluster::new(), Server::start().unwrap());
    let plug = |name: &str, image: &str, size| {
        Plugged::of_size(&cluster.place("media").join(name), &cluster.place(image), "ext4", size).unwrap()
    };
    let address = server.address("photos");
    let bucket = |browser: &Browser| {
        _ = browser.fill("Address of the bucket", &address).fill("Key id", KEY_ID).fill("Secret key", SECRET)
    };
    let (silver, archive) = (plug("Silver", "silver", "256M"), cluster.place("media/Silver"));
    // Drives that were formatted in the same second pass for one.
    std::thread::sleep(std::time::Duration::from_millis(1100));
    let red = plug("Red", "red", "2G");
    job(&archive, "Adams", 1);
    let laptop = Desk::new(&cluster, "laptop", "ada");
    let phrase = laptop.create("USB", Some("Red"));
    laptop.browser.see("Add a bucket");
    bucket(laptop.look("first"));
    laptop
        .browser
        .fill("Storage limit", "2TB")
        .click("Test and add the bucket")
        .see("is now your off-site copy");
    assert!(laptop.until_safe().clicks.take() <= 15);
    laptop.take_card();

    let jobs = tree(&archive);
    fs::remove_file(archive.join("2025/Adams/DCIM/DSC_1.JPG")).unwrap();
    crate::support::eventually(|| {
        let found = laptop.browser.click("Recover").fill("Its name", "dsc_1").click("Find it").text("main");
        found.contains("no longer there").then_some(()).ok_or(found)
    });
    laptop.look("search").click("Get it back");
    laptop
        .look("part")
        .click("Put it back where it was")
        .see("DSC_1.JPG is back")
        .click("Settings")
        .click("Make room");
    laptop.look("room");
    drop(silver);
    let blue = plug("Blue", "blue", "256M");
    job(&cluster.place("media/Blue"), "Borrowed", 2);
    laptop.browser.click("Overview").see("Unplugged, last seen").see("Protect Blue");
    assert!(!laptop.look("proposed").unfold().click("Do not ask again").text("main").contains("Blue"));
    let went = laptop.burn();
    drop((red, blue));

    let _new = plug("Silver", "new silver", "256M");
    Desk::new(&cluster, "phoenix", "ada").recover(
        &phrase,
        |browser| {
            bucket(browser.tap("My backup is in cloud storage"));
            browser
        },
        &went,
    );
    assert_same(&jobs, &archive);
}

#[test]
#[ignore = "needs Chromium and loop devices"]
fn three_places_and_a_new_computer() {
    let cluster = Cluster::new();
    let old = Desk::new(&cluster, "tower", "ada");
    let phrase = old.create("Hard", None);
    let [friend, vm] = ["friend", "vm"].map(|name| Desk::new(&cluster, name, name));
    let address = friend.host(&old.invite(), "NAS");
    vm.host(&old.invite(), "Cloud");
    old.take_card();
    old.until_safe().clicks.take();

    let went = tree(&old.own.join("Pictures"));
    let new = Desk::beside(&cluster, "mini", "ada", "ada on the mini");
    new.browser
        .click("This replaces my old computer")
        .fill("Your 24 words", &phrase)
        .fill("Address of the old", cluster.address("tower"));
    new.describe("studio", "Hard");
    new.look("replace").click("Find my old computer").see("Does this computer replace another?");
    new.look("which").click("This replaces tower").see("confirm it there");
    old.browser.see("mini replaces this computer");
    old.look("hand-over").click("Hand over");
    new.browser.see("fetch your other folders");
    new.look("steps")
        .click("See the recovery plan")
        .click("Bring my folders back")
        .see("Your folders are back")
        .click("Overview")
        .see("You may wipe tower");
    assert!(new.look("moved").clicks.take() + old.browser.clicks.take() <= 8);
    assert_same(&went, &new.own.join("Pictures"));
    fs::remove_dir_all({ old }.own.join("Pictures")).unwrap();
    new.burn();
    Desk::new(&cluster, "attic", "ada").recover(
        &phrase,
        |browser| browser.fill("Address of a computer", &address),
        &went,
    );
}

#[test]
#[ignore = "needs Chromium and loop devices"]
fn desk_and_road() {
    let cluster = Cluster::new();
    let (desk, friend) = (Desk::new(&cluster, "desk", "ada"), Desk::new(&cluster, "sister", "sister"));
    let phrase = desk.create("NAS", None);
    let address = friend.host(&desk.invite(), "Hard");
    desk.take_card();
    let code = desk
        .browser
        .click("Places")
        .click("Add a place")
        .fill("Your 24 words", &phrase)
        .click("Invite a studio")
        .see("Waiting for")
        .text("code");
    let road = Desk::new(&cluster, "road", "ada on the road");
    road.browser.click("Join a library").fill("Code", code);
    let told = road.describe("road", "SSD").click("Join").see("six digits").text("main");
    desk.browser
        .fill("The six digits", crate::web::access::between(&told, "invited you: ", "."))
        .click("Let it in");
    road.browser.see("Smith").unfold().click("Use this working folder");
    road.look("working").click("Put it into the working folder").see("is ready");
    assert!(!tree(&road.own.join("Pictures")).is_empty());
    let went = desk.burn();
    let second = Desk::new(&cluster, "second", "ada");
    second.recover(&phrase, |browser| browser.fill("Address of a computer", &address), &went);

    second.burn();
    cluster.until_away("road", "second");
    road.browser.click("Recover").click("This replaces second").see("Your recovery plan");
    road.look("plan-of-a-survivor");
}

#[test]
#[ignore = "needs Chromium and loop devices"]
fn two_colleagues() {
    let cluster = Cluster::new();
    let [anna, ben] = ["Anna", "Ben"].map(|name| Desk::new(&cluster, name, name));
    let [phrase, _] = [&anna, &ben].map(|desk| desk.create("USB", None));
    for (guest, host) in [(&ben, &anna), (&anna, &ben)] {
        let code = guest.invite();
        host.browser
            .click("Places")
            .click("Room for others")
            .fill("Their code", code)
            .fill("Their name", guest.name)
            .fill("Your name", host.name);
        host.browser
            .fill("A folder for their", host.own.join(guest.name))
            .fill("Limit", "1GB")
            .click("Keep their backup")
            .see("nothing is waiting");
    }
    let address = ben.look("guests").text("#guests strong");
    anna.take_card();
    let went = anna.burn();
    let new = Desk::new(&cluster, "Annas", "Anna");
    new.recover(&phrase, |browser| browser.fill("Address of a computer", &address), &went);
    ben.browser.click("Give notice").see("Please keep the rest");
    new.browser.click("Overview").see("Ben's computer has given notice");
    new.look("notice");
}
