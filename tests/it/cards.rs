//! "Safe to format" is about the card's files, wherever they belong by now.

use serde_json::Value;

use crate::deletion::{configure, ingested};
use crate::hours::another_hour;
use crate::notify::webhook;
use crate::places::run_comparing;
use crate::support::cluster::shoot_of;
use crate::support::http::Http;
use crate::support::photos::{noise, one, write};
use crate::support::web::WebServer;
use crate::support::{Cluster, assert_same, eventually, tree};
use crate::trees::Plugged;
use crate::words;

/// A card with so many photos, named like it.
fn card(cluster: &Cluster, name: &str, files: u64) -> std::path::PathBuf {
    let card = cluster.place(name);
    (0..files).for_each(|n| write(&card, &format!("{name}{n}.NEF"), &noise(740 + files, n, 20_000)));
    card
}

#[test]
fn a_waiting_card_follows_its_files() {
    let cluster = Cluster::three_sites();
    ingested(&cluster, "Smith", |card| one(card, "A.CR3", 740, 20_000));
    configure(&cluster, "limit.hours", &another_hour());
    let wait = |card| cluster.begin("studio", &words!["ingest", card, "--shoot", "Smith", "--wait", "safe"]);
    let (mut moved, culled) = (wait(card(&cluster, "moved", 2)), wait(card(&cluster, "culled", 3)));
    cluster.until("studio", "both cards are in", |status| {
        shoot_of(status, "Smith").is_some_and(|shoot| shoot["files"] == 6)
    });
    let known = wait(cluster.place("card of Smith")).finish().done();
    assert_eq!(known["safe_to_format"], true, "other cards of its shoot do not hold it up");

    cluster.ask("studio", &words!["shoot", "split", "Smith", "*.NEF", "--into", "Jnoes"]).done();
    cluster.ask("studio", &words!["shoot", "rename", "Jnoes", "Jones"]).done();
    cluster.ask("studio", &words!["delete", "Jones", "culled0.NEF"]).done();
    assert_eq!(culled.finish().exit(3)["safe_to_format"], false);
    assert!(!moved.has_ended(), "its photos have not left the studio");
    configure(&cluster, "limit.hours", "none");
    assert_eq!(moved.finish().done()["safe_to_format"], true);
    let back = cluster.restore_all("studio", "back", &["--without", "studio", "--exclude", "culled*"]);
    assert_same(&tree(&cluster.place("moved")), &back.join("Jones"));
}

#[test]
fn the_page_turns_green_by_itself_after_a_rename() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    let (owner, card) = (Http::of(&cluster, "studio"), card(&cluster, "card", 2));
    let job = owner.post("/add/card", &[("folder", card.to_str().expect("UTF-8")), ("shoot", "Smiht")]);
    let until = |words: &str| {
        eventually(|| {
            let page = owner.get(job.header("location")).text();
            if page.contains(words) { Ok(()) } else { Err(page) }
        });
    };
    until("Not safe yet");
    until("<noscript><meta http-equiv=\"refresh\" content=\"60\">");
    cluster.ask("studio", &words!["shoot", "rename", "Smiht", "Smith"]).done();
    cluster.join("friend", &["nas"]);
    until("Fully backed up: yes");
    cluster.ask("studio", &words!["delete", "Smith", "card0.NEF"]).done();
    until("1 file of this card was deleted");
}

#[test]
fn alerts_follow_the_files_over_a_power_cut() {
    let (mut cluster, hook) = (Cluster::new(), WebServer::start());
    cluster.found("studio", &["hdd"]);
    webhook(&cluster, "studio", &hook);
    for (shoot, files) in [("old", 2), ("culled", 3), ("moved", 4)] {
        cluster.ingest("studio", &card(&cluster, shoot, files), shoot);
    }
    cluster.kill("studio");
    // An earlier version noted only the shoot of a card.
    let file = cluster.home("studio").join("notified.json");
    let mut notes: Value = serde_json::from_slice(&std::fs::read(&file).expect("written")).expect("JSON");
    notes["cards"][0].as_object_mut().expect("a card").remove("places").expect("its files");
    std::fs::write(file, notes.to_string()).expect("written");
    cluster.start("studio");
    for shoot in ["old", "moved"] {
        cluster.ask("studio", &words!["shoot", "merge", shoot, "--into", "culled"]).done();
    }
    cluster.ask("studio", &words!["delete", "culled", "culled0.NEF"]).done();
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).json();
    for told in ["(2 files) is SAFE", "(4 files) is SAFE"] {
        hook.until(told, |arrived| arrived.body.contains(told));
    }
    assert!(!hook.arrived().iter().any(|arrived| arrived.body.contains("(3 files) is SAFE")));
}

#[test]
fn a_part_of_a_card_does_not_make_the_card_safe_to_format() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    one(&card, "DCIM/101CANON/IMG_1.CR3", 1, 50_000);
    one(&card, "DCIM/102CANON/IMG_2.CR3", 2, 50_000);
    one(&card, "PRIVATE/M4ROOT/CLIP/C1.MP4", 3, 50_000);
    let take = |part: &str, shoot: &str| {
        cluster.ask("studio", &words!["ingest", card.join(part), "--shoot", shoot, "--wait", "safe"]).done()
    };
    for (part, shoot, other) in [("DCIM/101CANON", "Adams", "C1.MP4"), ("PRIVATE", "Film", "IMG_2.CR3")] {
        let taken = take(part, shoot);
        assert_eq!(taken["safe_to_format"], false, "{taken:#}");
        assert!(taken["sources"][0]["problem"].to_string().contains(other), "{taken:#}");
    }
    assert_eq!(take("DCIM/102CANON/IMG_2.CR3", "Baker")["safe_to_format"], true);
}

#[test]
fn a_damaged_file_in_another_part_of_the_card_holds_it_until_it_is_accepted() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    write(&card, "DCIM/100CANON/KISS.JPG", &[0; 4096]);
    one(&card, "DCIM/101CANON/IMG_2.CR3", 2, 20_000);
    let take = |part: &str, shoot: &str| {
        cluster.ask("studio", &words!["ingest", card.join(part), "--shoot", shoot, "--wait", "safe"]).done()
    };
    take("DCIM/100CANON", "Adams");
    let taken = take("DCIM/101CANON", "Baker");
    assert_eq!(taken["safe_to_format"], false, "{taken:#}");
    assert!(taken["sources"][0]["problem"].to_string().contains("KISS.JPG looks damaged"), "{taken:#}");
    cluster.ask("studio", &words!["watch", "leave-out", card]).done();
    assert_eq!(take("DCIM/101CANON", "Baker")["safe_to_format"], true);
}

#[test]
fn a_part_of_a_drive_without_signs_of_a_camera_does_not_clear_it() {
    let mut cluster = Cluster::easily_safe();
    let stick = cluster.place("Stick");
    let Some(_plugged) = Plugged::of_size(&stick, &cluster.place("image"), "ext4", "16M") else { return };
    cluster.stop("studio");
    let _studio = run_comparing(&cluster, &[]);
    let take = |path: &std::path::Path| {
        cluster.ask("studio", &words!["ingest", path, "--shoot", "Smith", "--wait", "safe"]).done()
    };
    one(&stick, "Smith/1.CR3", 1, 20_000);
    assert_eq!(take(&stick.join("Smith"))["safe_to_format"], true, "it has nothing else");
    one(&stick, "Jones/2.CR3", 2, 20_000);
    let taken = take(&stick.join("Smith"));
    assert_eq!(taken["safe_to_format"], false, "{taken:#}");
    assert!(taken["sources"][0]["problem"].to_string().contains("were not checked"), "{taken:#}");
    assert_eq!(take(&stick)["safe_to_format"], true);
}

#[cfg(target_os = "linux")]
#[test]
fn a_card_of_which_only_one_folder_is_mounted_is_not_cleared() {
    let cluster = Cluster::easily_safe();
    let [card, import] = ["Bound", "import"].map(|name| cluster.place(name));
    let Some(_plugged) = Plugged::at(&card, &cluster.place("image"), "exfat") else { return };
    one(&card, "Smith/1.CR3", 1, 20_000);
    std::fs::create_dir(&import).expect("made");
    let mount =
        std::process::Command::new("mount").arg("--bind").arg(card.join("Smith")).arg(&import).status();
    assert!(mount.expect("runs").success());
    let taken = cluster.ask("studio", &words!["ingest", import, "--shoot", "Smith", "--wait", "safe"]);
    std::process::Command::new("umount").arg("--lazy").arg(&import).status().expect("runs");
    let taken = taken.done();
    assert_eq!(taken["safe_to_format"], false, "{taken:#}");
    assert!(taken["sources"][0]["problem"].to_string().contains("only one folder"), "{taken:#}");
}

#[test]
fn the_rest_of_a_card_counts_in_any_format_and_any_folder() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("EOS");
    let Some(_plugged) = Plugged::of_size(&card, &cluster.place("image"), "ext4", "16M") else { return };
    one(&card, "DCIM/100CANON/IMG_1.CR3", 1, 20_000);
    one(&card, "DCIM/CANONMSC/M0100.CTG", 2, 100);
    one(&card, "CRM/REEL_0001/A001C001.CRM", 3, 20_000);
    one(&card, "SOUND/vows.WAV", 4, 20_000);
    let take = |part: &str| {
        cluster.ask("studio", &words!["ingest", card.join(part), "--shoot", "Smith", "--wait", "safe"]).done()
    };
    for (part, other) in [("SOUND", "A001C001.CRM"), ("DCIM/100CANON", "A001C001.CRM")] {
        let taken = take(part);
        assert_eq!(taken["safe_to_format"], false, "{taken:#}");
        assert!(taken["sources"][0]["problem"].to_string().contains(other), "{taken:#}");
    }
    assert_eq!(take("CRM")["safe_to_format"], true, "the camera's index does not hold the card");
}

#[test]
fn a_card_that_relies_on_a_computer_which_has_just_gone_silent_names_it() {
    let mut cluster = Cluster::three_sites();
    let take = words!["ingest", card(&cluster, "card", 1), "--shoot", "Smith", "--wait", "safe"];
    let relies = "depend on 'friend'";
    assert!(!cluster.ask("studio", &take).err.contains(relies));
    cluster.kill("friend");
    cluster.until_away("studio", "friend");
    let again = cluster.ask("studio", &take);
    assert!(again.err.contains(relies), "{again:#?}");
    assert_eq!(again.done()["safe_to_format"], true);
}

#[test]
fn a_card_that_was_swapped_during_the_wait_is_not_safe_to_format() {
    let cluster = Cluster::three_sites();
    configure(&cluster, "limit.hours", &another_hour());
    let wait = |card| cluster.begin("studio", &words!["ingest", card, "--shoot", "Smith", "--wait", "safe"]);
    let swapped = wait(card(&cluster, "swapped", 1));
    let pulled = wait(card(&cluster, "pulled", 2));
    cluster.until("studio", "both cards are in", |status| {
        shoot_of(status, "Smith").is_some_and(|shoot| shoot["files"] == 3)
    });
    std::fs::remove_dir_all(cluster.place("pulled")).expect("pulled");
    one(&cluster.place("swapped"), "other.NEF", 750, 20_000);
    configure(&cluster, "limit.hours", "none");
    assert_eq!(pulled.finish().done()["safe_to_format"], true);
    let ended = swapped.finish().done();
    assert_eq!(ended["safe_to_format"], false, "{ended:#}");
    assert!(ended["sources"][0]["problem"].to_string().contains("is another card"), "{ended:#}");
}
