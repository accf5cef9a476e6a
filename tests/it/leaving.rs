//! Drives and nodes that come and go in order: added, filled, emptied, moved, lost and found.

use serde_json::Value;

use crate::places::run_comparing;
use crate::support::cluster::shoot_of;
use crate::support::photos::{handful, wedding, write};
use crate::support::{Cluster, assert_same, column, disk, fs, warns};
use crate::words;

fn volume_state<'a>(status: &'a Value, path_or_node: &str) -> Option<&'a str> {
    let volumes = status["volumes"].as_array()?;
    let of = |v: &&Value| {
        v["path"].as_str().is_some_and(|path| path.ends_with(path_or_node)) || v["node"] == *path_or_node
    };
    volumes.iter().find(of)?["state"].as_str()
}

fn node_id(status: &Value, name: &str) -> String {
    let nodes = status["nodes"].as_array().expect("nodes");
    let found = nodes.iter().find(|node| node["name"] == name).expect("the node");
    found["id"].as_str().expect("an id").to_owned()
}

#[test]
fn a_drive_is_added_and_an_old_one_leaves() {
    let mut cluster = Cluster::three_sites();
    let card = cluster.place("card");
    let went = wedding(&card, 60);
    cluster.ingest("studio", &card, "Wedding");
    cluster.until_safe("studio", "Wedding");
    let new = cluster.place("volume-studio-new");
    let typed = format!("{},media=hdd", new.display());
    let added = cluster.ask("studio", &words!["volume", "add", typed]).done();
    assert_eq!(added["volumes"][0]["state"], "ok", "{added}");
    let old = cluster.volume("studio", "hdd");
    let leaving = cluster.ask("studio", &words!["volume", "retire", old]).done();
    assert!(["leaving", "retired"].contains(&leaving["volumes"][0]["state"].as_str().unwrap_or_default()));
    cluster.until("studio", "the old drive is emptied", |status| {
        assert_eq!(status["verdict"], "safe", "never below the rule on the way: {status:#}");
        volume_state(status, "volume-studio-hdd") == Some("retired")
    });
    cluster.stop("studio");
    fs::remove_dir_all(&old).expect("it goes into the drawer");
    cluster.start("studio");
    cluster.until_safe("studio", "Wedding");
    let back = cluster.place("back");
    cluster.ask("studio", &words!["restore", "Wedding", "--to", back]).done();
    assert_same(&went, &back);
    cluster.ask("studio", &words!["volume", "retire", "no such drive"]).failed(1);
}

#[test]
fn a_node_leaves_in_order() {
    let mut cluster = Cluster::three_sites();
    cluster.join("office", &["usb"]);
    cluster.until_online("studio", 4);
    let card = cluster.place("card");
    handful(&card, 61);
    cluster.ingest("studio", &card, "Portraits");
    cluster.until_safe("studio", "Portraits");
    cluster.ask("friend", &words!["retire", "office"]).failed(1);
    cluster.ask("studio", &words!["retire", "friend"]).done();
    let friend = node_id(&cluster.status("studio"), "friend");
    let status = cluster.until("studio", "the friend's drive is emptied", |status| {
        volume_state(status, &friend) == Some("retired")
    });
    let state = status["nodes"].as_array().expect("nodes").iter().find(|node| node["name"] == "friend");
    assert_eq!(state.expect("it is not forgotten")["state"], "retired", "{status:#}");
    cluster.burn("friend");
    cluster.ask("studio", &words!["lost", "friend"]).done();
    cluster.until_safe("studio", "Portraits");
}

#[test]
fn what_was_filled_in_the_studio_is_off_site_once_it_has_moved() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    let code = cluster.invite("studio");
    let typed = cluster.volume_words("friend", &["nas"]);
    let mut args = words!["join", code, "--name", "friend", "--site", "friend", "--seeding"].to_vec();
    args.extend(typed);
    cluster.ask("friend", &args).done();
    cluster.start("friend");
    cluster.until_online("studio", 2);
    cluster.until("studio", "its volume and its name are known", |status| {
        let (volumes, nodes) = (status["volumes"].as_array(), status["nodes"].as_array());
        volumes.is_some_and(|volumes| volumes.len() == 3)
            && nodes.is_some_and(|nodes| nodes.iter().any(|node| node["name"] == "friend"))
    });
    let card = cluster.place("card");
    handful(&card, 62);
    let taken = cluster.ask("studio", &words!["ingest", card, "--shoot", "Seeds", "--wait", "safe"]).exit(3);
    assert_ne!(taken["verdict"], "safe", "it is not off-site yet: {taken}");
    let remedy = cluster.ask("studio", &words!["status"]).exit(3)["shoots"][0]["remedy"].clone();
    assert_eq!(remedy, "take friend to friend, then confirm that it has arrived: safelight moved friend");
    let moved = cluster.ask("studio", &words!["moved", "friend"]).done();
    assert_eq!(moved["nodes"][0]["name"], "friend", "{moved}");
    cluster.until_safe("studio", "Seeds");
    cluster.ask("studio", &words!["moved", "friend"]).failed(1);
}

#[test]
fn a_lost_node_that_comes_back_counts_again() {
    let mut cluster = Cluster::three_sites();
    let card = cluster.place("card");
    handful(&card, 63);
    cluster.ingest("studio", &card, "Found again");
    cluster.until_safe("studio", "Found again");
    cluster.kill("friend");
    cluster.until("studio", "the friend is silent", |status| {
        status["nodes"].as_array().is_some_and(|nodes| nodes.iter().any(|node| node["state"] == "away"))
    });
    cluster.ask("studio", &words!["lost", "friend"]).done();
    cluster.start("friend");
    cluster.until_online("studio", 3);
    cluster.until_safe("studio", "Found again");
}

#[test]
fn a_drive_in_a_bank_box_is_off_site_while_it_is_there() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    let drive = cluster.place("stick");
    cluster
        .ask("studio", &words!["volume", "add", format!("{},media=usb,site=Bank", drive.display())])
        .done();
    let card = cluster.place("card");
    let went = handful(&card, 66);
    let taken = cluster.ask("studio", &words!["ingest", card, "--shoot", "Box", "--wait", "safe"]).exit(3);
    assert_eq!(taken["verdict"], "at-risk", "plugged in it burns with the studio: {taken}");
    cluster.until("studio", "the drive has its part", |status| {
        let volumes = status["volumes"].as_array().cloned().unwrap_or_default();
        volumes
            .iter()
            .any(|v| v["media"] == "usb" && v["site"] == "studio" && v["used_bytes"].as_u64() > Some(0))
    });
    let away = cluster.place("in the box");
    fs::rename(&drive, &away).expect("unplugged");
    cluster.until_safe("studio", "Box");
    let status = cluster.status("studio");
    let volumes = status["volumes"].as_array().cloned().unwrap_or_default();
    assert!(volumes.iter().any(|v| v["media"] == "usb" && v["site"] == "Bank"), "{status:#}");
    fs::rename(&away, &drive).expect("plugged in");
    cluster.until("studio", "it is at the studio again, and no longer off-site", |status| {
        shoot_of(status, "Box").is_some_and(|shoot| shoot["verdict"] == "at-risk")
    });
    let back = cluster.place("back");
    cluster.ask("studio", &words!["restore", "Box", "--to", back]).done();
    assert_same(&went, &back);
    cluster
        .until("studio", "it says where to take it", |status| status.to_string().contains("take it to Bank"));
    cluster.ask("studio", &words!["volume", "eject", drive]).done();
    cluster.until_safe("studio", "Box");
}

#[test]
fn a_drive_that_travels_brings_its_shards_along() {
    let mut cluster = Cluster::three_sites();
    cluster.join("office", &["usb"]);
    cluster.until_online("studio", 4);
    let card = cluster.place("card");
    let went = handful(&card, 64);
    cluster.ask("studio", &words!["rule", "set", "4-2-1"]).done();
    cluster.ingest("studio", &card, "Travels");
    cluster.until_safe("studio", "Travels");
    cluster.stop("office");
    let drive = cluster.volume("office", "usb");
    let added = cluster.ask("cloud", &words!["volume", "add", drive]).done();
    assert_eq!(added["volumes"][0]["state"], "ok", "{added}");
    let cloud = node_id(&cluster.status("studio"), "cloud");
    cluster.until("studio", "the drive hangs on the cloud now, with what it holds", |status| {
        let volumes = status["volumes"].as_array().cloned().unwrap_or_default();
        volumes
            .iter()
            .any(|v| v["node"] == *cloud && v["media"] == "usb" && v["used_bytes"].as_u64() > Some(0))
    });
    let back = cluster.place("back");
    cluster.ask("studio", &words!["restore", "Travels", "--to", back, "--without", "studio"]).done();
    assert_same(&went, &back);
    let foreign = cluster.place("not a drive");
    fs::write(&foreign, b"a file").expect("written");
    cluster.ask("cloud", &words!["volume", "add", foreign]).failed(1);
}

#[test]
fn a_computer_that_is_still_needed_is_not_retired_and_no_card_rests_on_it() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    let card = cluster.place("card");
    handful(&card, 67);
    let ingest = words!["ingest", card, "--shoot", "Adams", "--wait", "safe"];
    cluster.ask("studio", &ingest).done();
    cluster.ask("studio", &words!["retire", "friend"]).done();
    let friend = |status: &Value| {
        status["nodes"].as_array().unwrap().iter().find(|node| node["name"] == "friend").unwrap().clone()
    };
    let listed = friend(&cluster.status("studio"));
    assert!(listed["state"] == "online" && listed["leaving"] == true, "{listed}");
    let again = cluster.ask("studio", &ingest);
    assert!(again.exit(3)["safe_to_format"] == false && again.err.contains("being retired"), "{again:#?}");
    cluster.stop("friend");
    cluster.until("studio", "it is missed", |status| {
        friend(status)["state"] == "away" && status["silent"][0]["name"] == "friend"
    });
    cluster.start("friend");
    cluster.join("cloud", &["cloud"]);
    cluster.until("studio", "it can go", |status| friend(status)["state"] == "retired");
    assert_eq!(cluster.ask("studio", &ingest).done()["safe_to_format"], true);
}

#[test]
fn leaving_drives_do_not_stand_in_for_each_other_and_take_nothing_new() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    handful(&cluster.place("card"), 68);
    cluster
        .ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "Old", "--wait", "safe"])
        .done();
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    let drives = ["ssd", "hdd"].map(|media| cluster.volume("studio", media));
    for drive in &drives {
        cluster.ask("studio", &words!["volume", "retire", drive]).done();
    }
    assert_eq!(column(&cluster.status("studio")["volumes"], "state"), ["leaving"; 2]);
    // Its shards could wait on the old drives until the friend has them.
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    let shards = || drives.each_ref().map(|drive| disk::shards(drive).len());
    let before = shards();
    handful(&cluster.place("next"), 69);
    cluster.ask("studio", &words!["ingest", cluster.place("next"), "--shoot", "New"]).refused(&["retired"]);
    cluster.until("studio", "they are emptied", |status| {
        volume_state(status, "volume-studio-hdd") == Some("retired")
    });
    assert_eq!(shards(), before);
}

#[test]
fn a_studio_that_is_away_is_not_retired_before_it_has_answered() {
    let mut cluster = Cluster::easily_safe();
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until("studio", "its drive is known", |status| status["volumes"][1].is_object());
    cluster.stop("laptop");
    cluster.until_away("studio", "laptop");
    cluster.ask("studio", &words!["retire", "laptop"]).done();
    let is_retired =
        |status: &Value| status["nodes"].as_array().unwrap().iter().any(|node| node["state"] == "retired");
    assert!(!is_retired(&cluster.status("studio")), "it may have taken in a card");
    cluster.start("laptop");
    cluster.until("studio", "it has nothing, and can go", is_retired);
    cluster.stop("laptop");
    assert!(is_retired(&cluster.status("studio")));
}

#[test]
fn a_studio_with_files_that_are_not_backed_up_is_not_retired() {
    let mut cluster = Cluster::easily_safe();
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    let exports = cluster.place("exports");
    fs::create_dir(&exports).expect("made");
    cluster.ask("laptop", &words!["watch", "add", exports, "--shoot", "Exports"]).done();
    cluster.until("studio", "its drive is known", |status| status["volumes"][1].is_object());
    cluster.ask("laptop", &words!["volume", "retire", cluster.volume("laptop", "ssd")]).done();
    write(&exports, "cover.jpg", b"the last export");
    cluster.ask("studio", &words!["retire", "laptop"]).done();
    let is_retired =
        |status: &Value| column(&status["nodes"], "state").iter().any(|state| state == "retired");
    cluster.until("laptop", "the export is refused", |status| status["not_backed_up"]["files"] == 1);
    let status = cluster.until("studio", "its drive is emptied", |status| {
        volume_state(status, &node_id(status, "laptop")) == Some("retired")
    });
    assert!(!is_retired(&status) && warns(&status, "laptop cannot be retired yet"), "{status:#}");
    cluster.ask("laptop", &words!["watch", "leave-out"]).done();
    cluster.until("studio", "it can go", is_retired);
    write(&exports, "cover.jpg", b"edited once more");
    cluster.until("studio", "it is needed again", |status| !is_retired(status));
    let added = cluster.ask("laptop", &words!["volume", "add", cluster.volume("laptop", "ssd")]);
    assert!(added.err.contains("no longer being retired"), "{added:#?}");
    assert_eq!(added.done()["volumes"][0]["state"], "ok");
}

#[test]
fn a_drive_is_not_retired_while_a_folder_on_it_has_the_only_copy_of_some_work() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.ask("studio", &words!["rule", "set", "1-1-0"]).done();
    cluster.stop("studio");
    let _node = run_comparing(&cluster, &[]);
    let work = cluster.place("work");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    cluster.ask("studio", &words!["volume", "retire", cluster.volume("studio", "ssd")]).done();
    let is_retired = |status: &Value| volume_state(status, "volume-studio-ssd") == Some("retired");
    for (folder, names) in
        [("Catalog", &["Main.lrcat.lock", "Main.lrcat"][..]), (".safelight-set-aside", &["Jones/1.jpg"])]
    {
        cluster.until("studio", "it may go", is_retired);
        names.iter().for_each(|name| write(&work.join(folder), name, name.as_bytes()));
        let status = cluster.until("studio", "it is kept", |status| warns(status, "it also holds"));
        assert!(!is_retired(&status), "{status:#}");
        fs::remove_dir_all(work.join(folder)).expect("deleted");
    }
}

#[test]
fn a_computer_is_not_retired_while_its_unplugged_drive_is_needed() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    handful(&cluster.place("card"), 70);
    cluster
        .ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "Adams", "--wait", "safe"])
        .done();
    fs::rename(cluster.volume("friend", "nas"), cluster.place("drawer")).expect("unplugged");
    cluster.until("studio", "it is missed", |status| {
        volume_state(status, &node_id(status, "friend")) == Some("unavailable")
    });
    cluster.ask("studio", &words!["retire", "friend"]).done();
    assert_eq!(column(&cluster.status("studio")["nodes"], "state"), ["online"; 2]);
}

#[test]
fn a_drive_that_stays_only_for_the_trash_says_so() {
    let cluster = Cluster::easily_safe();
    for (seed, shoot) in [(1, "Kept"), (2, "Deleted")] {
        handful(&cluster.place(shoot), seed);
        cluster.ingest("studio", &cluster.place(shoot), shoot);
    }
    cluster.ask("studio", &words!["delete", "Deleted"]).done();
    let new = format!("{},media=hdd", cluster.place("volume-studio-new").display());
    cluster.ask("studio", &words!["volume", "add", new]).done();
    cluster.ask("studio", &words!["volume", "retire", cluster.volume("studio", "hdd")]).done();
    let status = cluster.until("studio", "it is told", |status| warns(status, "only for the trash"));
    assert_eq!(volume_state(&status, "volume-studio-hdd"), Some("leaving"));
    cluster.ask("studio", &words!["undelete", "Deleted"]).done();
    assert!(!warns(&cluster.status("studio"), "only for the trash"));
    cluster.until("studio", "it is emptied", |status| {
        volume_state(status, "volume-studio-hdd") == Some("retired")
    });
}

#[test]
fn a_retired_drive_is_needed_again_while_it_has_the_only_readable_copy() {
    let mut cluster = Cluster::easily_safe();
    handful(&cluster.place("card"), 1);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    let new = cluster.place("volume-studio-new");
    cluster.ask("studio", &words!["volume", "add", format!("{},media=hdd", new.display())]).done();
    cluster.ask("studio", &words!["volume", "retire", cluster.volume("studio", "hdd")]).done();
    let old_is = |state| move |status: &Value| volume_state(status, "volume-studio-hdd") == Some(state);
    cluster.until("studio", "it is emptied", old_is("retired"));
    cluster.stop("studio");
    fs::remove_dir_all(new).expect("it dies");
    cluster.start("studio");
    cluster.until("studio", "it is needed again", old_is("leaving"));
}

#[test]
fn a_drive_is_retired_only_once_another_is_found_to_have_its_pieces() {
    let cluster = Cluster::easily_safe();
    handful(&cluster.place("card"), 1);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.ask("studio", &words!["volume", "retire", cluster.volume("studio", "hdd")]).done();
    cluster.until("studio", "it says what it waits for", |status| {
        warns(status, "would not have enough backups")
    });
    let new = cluster.place("volume-studio-new");
    cluster.ask("studio", &words!["volume", "add", format!("{},media=hdd", new.display())]).done();
    let is_retired = |status: &Value| volume_state(status, "volume-studio-hdd") == Some("retired");
    assert!(!warns(&cluster.until("studio", "it is emptied", is_retired), "would not have enough backups"));
    for shard in disk::shards(&new) {
        fs::remove_file(shard).expect("deleted");
    }
    // A check of a drive is shared for a second.
    std::thread::sleep(std::time::Duration::from_secs(1));
    let listed = cluster.ask("studio", &words!["volumes"]).done();
    assert!(!is_retired(&listed) || !disk::shards(&new).is_empty(), "{listed:#}");
}

#[test]
fn a_place_is_declared_lost_by_the_new_computer_that_stands_there() {
    let mut cluster = Cluster::easily_safe();
    let lose = words!["lost", "--site", "studio"];
    cluster.ask("studio", &lose).refused(&["the computer that you are using"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("friend", 2);
    cluster.burn("studio");
    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    *recover.last_mut().expect("its place") = "studio".into();
    cluster.ask("new", &[recover, cluster.volume_words("new", &["ssd"])].concat()).done();
    cluster.start("new");
    assert_eq!(column(&cluster.ask("new", &lose).done()["lost"], "name"), ["studio"]);
}
