//! The overview and `status` in each state of a library. `audit.js` checks the limits on words, buttons and colours.

use std::cell::Cell;

use super::driver::{Browser, DESKTOP};
use super::{card, library};
use crate::support::http::Http;
use crate::support::process::command;
use crate::support::{Cluster, assert_same, disk, eventually, fs, photos, tree};
use crate::words;

const MAX_STATUS_LINES: usize = 10;

thread_local! {
    static IS_REPLAY: Cell<bool> = const { Cell::new(false) };
}

pub fn show_overview(cluster: &Cluster, node: &str, name: &str) {
    if IS_REPLAY.get() {
        open(cluster, node).look_in_every_theme(&format!("state-{name}"));
        status(cluster, node);
    }
}

fn open(cluster: &Cluster, node: &str) -> Browser {
    let browser = Browser::start(cluster, DESKTOP, true);
    browser.go(cluster.ask(node, &words!["open"]).done()["url"].as_str().unwrap()).see("Overview");
    browser
}

fn status(cluster: &Cluster, node: &str) -> String {
    let output = command(Some(&cluster.home(node)), &["status"]).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.lines().count() <= MAX_STATUS_LINES, "{text}");
    text
}

/// Waits until the overview and `status` both have these sentences in this order, and the overview has this colour.
#[track_caller]
fn expect(cluster: &Cluster, node: &str, browser: &Browser, name: &str, tone: &str, sentences: &[&str]) {
    eventually(|| {
        let top = browser.click("Overview").text("#top");
        let has_tone = browser.run(&format!("return !!document.querySelector('#top.{tone}')")) == true;
        let terminal = status(cluster, node);
        let has_all = |text: &str| {
            let positions: Option<Vec<_>> = sentences.iter().map(|sentence| text.find(sentence)).collect();
            positions.is_some_and(|positions| positions.is_sorted())
        };
        (has_tone && has_all(&top) && has_all(&terminal)).then_some(()).ok_or(format!("{top}\n\n{terminal}"))
    });
    browser.look_in_every_theme(&format!("state-{name}"));
}

#[test]
#[ignore = "needs Chromium"]
fn from_the_first_day_through_a_fire() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    let usb = cluster.place("My Passport");
    fs::create_dir(&usb).unwrap();
    cluster.ask("studio", &words!["volume", "add", format!("{}/Safelight,media=usb", usb.display())]).done();
    cluster.ask("studio", &words!["rule", "set", "3-2-1", "--originals"]).done();
    let browser = open(&cluster, "studio");
    expect(&cluster, "studio", &browser, "empty", "quiet", &["No photos yet."]);

    let jobs = cluster.place("Jobs");
    for number in 0..24 {
        photos::one(
            &jobs,
            &format!("{}/{number}.CR3", ["Adams", "Brown"][number as usize % 2]),
            number,
            50_000,
        );
    }
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    let just_set_up =
        ["Your backup is not complete yet.", "All 24 files are in one building.", "Add an off-site copy"];
    expect(&cluster, "studio", &browser, "just-set-up", "busy", &just_set_up);

    cluster.join("friend", &["nas"]);
    expect(&cluster, "studio", &browser, "all-is-well", "safe", &["Every shoot is safe.", "Last backed up "]);

    let drawer = cluster.place("drawer");
    cluster.stop("studio");
    fs::rename(&usb, &drawer).unwrap();
    cluster.start("studio");
    let browser = open(&cluster, "studio");
    let unplugged = ["Every shoot is safe.", "My Passport is unplugged. Plug it in by "];
    expect(&cluster, "studio", &browser, "unplugged", "safe", &unplugged);
    assert_eq!(browser.run("return document.querySelectorAll('main .risk:not(p), main .hint').length"), 0);
    fs::rename(&drawer, &usb).unwrap();

    let went = tree(&jobs);
    fs::remove_dir_all(jobs.join("Adams")).unwrap();
    expect(
        &cluster,
        "studio",
        &browser,
        "originals-missing",
        "risk",
        &["12 files are missing in ", "still in your backup"],
    );
    browser.click("Put 12 files back");
    expect(&cluster, "studio", &browser, "files-back", "safe", &["Every shoot is safe."]);

    crate::reused::recorded(&cluster, &jobs);
    crate::lines::until_all_safe(&cluster, "studio");
    cluster.burn("studio");
    fs::remove_dir_all(&jobs).unwrap();
    let recover = cluster.recover_words("new", &cluster.address("friend"));
    cluster.ask("new", &[recover, cluster.volume_words("new", &["ssd", "usb"])].concat()).done();
    cluster.start("new");
    let browser = open(&cluster, "new");
    let after_the_fire = ["Your recovery is not finished.", "The folders of studio are not back yet."];
    expect(&cluster, "new", &browser, "after-a-fire", "stack", &after_the_fire);
    assert_eq!(browser.run("return document.querySelectorAll('#top.safe').length"), 0);

    browser.click("Open your recovery").see("Your recovery plan").look_in_every_theme("state-recovery-plan");
    let page = browser.run("return location.pathname");
    crate::lines::set(&cluster, "friend", "limit.up", "20kB");
    browser.click("Bring my folders back").see("being restored").see(" left");
    browser.look_in_every_theme("state-recovery-running");
    crate::lines::set(&cluster, "friend", "limit.up", "none");
    browser
        .see("Your folders are back")
        .see("Your library is safe again")
        .look_in_every_theme("state-recovery-done");
    assert_eq!(browser.run("return location.pathname"), page);
    assert_same(&went, &jobs);
    expect(&cluster, "new", &browser, "recovered", "safe", &["Every shoot is safe."]);
}

#[test]
#[ignore = "needs Chromium"]
fn a_slow_upload_a_pause_offline_places_and_lost_drives() {
    let mut cluster = library();
    let browser = open(&cluster, "studio");
    crate::lines::set(&cluster, "studio", "limit.up", "10kB");
    photos::write(&card(&cluster, 25), "DCIM/A.MOV", &photos::noise(2, 0, 8_000_000));
    cluster.ingest("studio", &cluster.place("cards/November 25"), "Film");
    expect(
        &cluster,
        "studio",
        &browser,
        "under-way",
        "busy",
        &["1 shoot is being backed up.", " left, about "],
    );
    crate::lines::set(&cluster, "studio", "pause", "on");
    expect(
        &cluster,
        "studio",
        &browser,
        "paused",
        "busy",
        &["1 shoot is not safe yet.", "Copying is paused"],
    );
    crate::lines::set(&cluster, "studio", "limit.up", "none");
    browser.click("Resume");
    crate::lines::until_all_safe(&cluster, "studio");

    cluster.stop("friend");
    let offline = ["Every shoot is safe.", "friend is offline. It needs to be online by "];
    expect(&cluster, "studio", &browser, "offline", "safe", &offline);
    cluster.stop("cloud");
    expect(&cluster, "studio", &browser, "alone", "quiet", &["No other computer is online."]);

    for node in ["friend", "cloud"] {
        cluster.ask("studio", &words!["lost", node]).json();
    }
    expect(
        &cluster,
        "studio",
        &browser,
        "at-risk",
        "risk",
        &["3 shoots are at risk.", "Add an off-site copy"],
    );
    for media in ["ssd", "hdd"] {
        disk::shards(&cluster.volume("studio", media))
            .iter()
            .for_each(|shard| fs::remove_file(shard).unwrap());
    }
    cluster.ask("studio", &words!["verify", "--timeout", "1s"]).json();
    expect(&cluster, "studio", &browser, "lost", "risk", &["3 shoots are ", "Some photos of "]);
}

#[test]
#[ignore = "needs Chromium"]
fn names_with_spaces_line_breaks_and_many_words_survive_the_forms() {
    let cluster = Cluster::easily_safe();
    let jobs = cluster.place(&format!("{}\nlong/Jobs, 2026 ", "very ".repeat(40)));
    (0..12).for_each(|number| drop(photos::one(&jobs, &format!("Smith/{number}.CR3"), number, 20_000)));
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    crate::reused::recorded(&cluster, &jobs);
    let went = tree(&jobs);
    fs::remove_dir_all(jobs.join("Smith")).unwrap();
    let browser = open(&cluster, "studio");
    browser.see("12 files are missing").look_in_every_theme("state-long-name");
    browser.click("Put 12 files back").see("is ready");
    assert_same(&went, &jobs);

    let drive = cluster.place("Backup, old ");
    fs::create_dir(&drive).unwrap();
    Http::of(&cluster, "studio").post("/places/drives", &[("folder", drive.to_str().unwrap())]);
    cluster.until("studio", "the drive is added", |status| {
        status["volumes"].as_array().unwrap().iter().any(|volume| volume["path"] == drive.to_str().unwrap())
    });
}

/// Each of these tests brings about one cause of concern, and calls [`show_overview`] then.
macro_rules! replay {
    ($($name:ident: $test:path,)+) => {
        $(
            #[test]
            #[ignore = "needs Chromium"]
            fn $name() {
                IS_REPLAY.set(true);
                $test();
            }
        )+
    };
}

replay! {
    files_not_backed_up: crate::backlog::unreadable_files_are_told_in_every_way_until_the_owner_leaves_them_out,
    files_not_backed_up_elsewhere: crate::backlog_elsewhere::every_computer_names_the_laptop_and_only_the_laptop_sends_the_alert,
    unreadable_settings: crate::unreadable::damaged_settings_are_told_mended_from_the_library_and_kept,
    damaged_folder: crate::ransomware::encrypted_photos_are_noticed_kept_out_and_undone_in_one_step,
    cut_off_vault: crate::removal::a_vault_that_only_a_stolen_laptop_knew_is_named_and_its_photos_come_back,
    work_on_a_carried_drive: crate::lines::savings::a_carrier_with_work_that_the_friend_has_not_heard_of_is_not_called_empty,
    work_in_a_bucket: crate::buckets::merging::a_vault_tells_of_a_wedding_that_only_the_bucket_knows_and_a_studio_brings_it_back,
    full_data_folder: crate::homefull::a_vault_whose_home_has_no_room_left_still_gives_everything_back,
    failing_worker: crate::workers::a_failing_worker_shows_in_status_doctor_and_metrics,
}
