//! A recovery tells what it has left undone, and replaces the right studio.

use std::path::PathBuf;

use serde_json::Value;

use crate::support::moments::{fire, state, studio_and_friend, until_friend_has_all, until_moment};
use crate::support::photos::{noise, one, write};
use crate::support::ports::{own_ports, start_at};
use crate::support::{Cluster, assert_same, column, disk, eventually, fs, tree, warns};
use crate::words;

/// The studio takes in "Smith" while its friend is off, and is lost but for one drive. Gives that drive.
fn lost_out_of_touch() -> (Cluster, PathBuf) {
    let (mut cluster, _) = studio_and_friend();
    cluster.stop("friend");
    one(&cluster.place("card"), "A.CR3", 750, 20_000);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    let drive = lose_all_but_the_drive(&mut cluster);
    (cluster, drive)
}

fn lose_all_but_the_drive(cluster: &mut Cluster) -> PathBuf {
    cluster.stop("studio");
    // The new computer would find the working folder at the same path, and take in what it has.
    fs::remove_dir_all(cluster.place("work")).expect("lost");
    let drive = cluster.volume("new", "hdd");
    fs::rename(cluster.volume("studio", "hdd"), &drive).expect("moved");
    cluster.start("friend");
    drive
}

fn has_drive(status: &Value, state: &str) -> bool {
    column(&status["volumes"], "state").iter().any(|one| one == state)
}

#[test]
fn a_shoot_that_only_a_surviving_drive_has_outlives_that_drive() {
    let (mut cluster, drive) = lost_out_of_touch();
    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(cluster.volume_words("new", &["hdd", "ssd", "usb"]));
    let recovered = cluster.ask("new", &recover);
    assert!(recovered.err.contains("only on your drives: 1 file of 'Smith'"), "{recovered:#?}");
    cluster.start("new");
    cluster.ask("new", &words!["lost", "studio"]).done();
    cluster.ask("new", &words!["volume", "retire", drive]).done();
    cluster.until("new", "the drive can go", |status| {
        status["not_backed_up"]["files"] == 0 && has_drive(status, "retired")
    });
    cluster.ask("new", &words!["volume", "eject", drive]).done();
    assert_same(&tree(&cluster.place("card")), &cluster.restore_all("new", "back", &[]).join("Smith"));
}

#[test]
fn sorting_and_edits_without_new_bytes_come_back_if_only_a_surviving_drive_has_them() {
    let (mut cluster, work) = studio_and_friend();
    for name in ["1.jpg", "2.jpg", "3.jpg", "4.jpg"] {
        write(&work.join("Smith"), name, name.as_bytes());
    }
    for text in ["3 stars", "rejected"] {
        write(&work, "Smith/1.xmp", text.as_bytes());
        until_moment(&cluster, "studio", &work, &state(&work));
    }
    until_friend_has_all(&cluster);
    cluster.stop("friend");
    write(&work, "Smith/1.xmp", b"3 stars");
    fs::rename(work.join("Smith/2.jpg"), work.join("Smith/best.jpg")).expect("renamed");
    fs::remove_file(work.join("Smith/3.jpg")).expect("culled");
    until_moment(&cluster, "studio", &work, &state(&work));
    let last = tree(&work.join("Smith"));
    lose_all_but_the_drive(&mut cluster);

    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(cluster.volume_words("new", &["hdd"]));
    recover.push("--yes".into());
    cluster.ask("new", &recover).json();
    assert_same(&last, &work.join("Smith"));
    cluster.start("new");
    cluster.until("new", "nothing is left on the drive", |status| status["not_backed_up"]["files"] == 0);
}

#[test]
fn the_last_edit_of_a_large_file_is_salvaged_together_with_the_new_drives() {
    let (mut cluster, work) = studio_and_friend();
    let mut album = noise(756, 0, 3_000_000);
    write(&work, "Smith/album.psd", &album);
    until_moment(&cluster, "studio", &work, &state(&work));
    until_friend_has_all(&cluster);
    let earlier = disk::shards(&cluster.volume("studio", "hdd"));
    cluster.stop("friend");
    album.extend(b"another page");
    write(&work, "Smith/album.psd", &album);
    until_moment(&cluster, "studio", &work, &state(&work));
    cluster.stop("studio");
    // Among more drives, this one would have too few pieces of the earlier version.
    earlier.iter().try_for_each(fs::remove_file).expect("removed");
    cluster.start("friend");

    let (drive, back) = (cluster.volume("studio", "hdd"), cluster.place("back"));
    let mut salvage = words!["salvage", "--phrase-file", cluster.phrase(), "--to", back, drive].to_vec();
    let is_back = || disk::files(&back).iter().any(|file| fs::read(file).is_ok_and(|bytes| bytes == album));
    cluster.homeless(&salvage).json();
    assert!(!is_back());

    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(cluster.volume_words("new", &["ssd"]));
    cluster.ask("new", &recover).done();
    cluster.start("new");
    cluster.ask("new", &words!["lost", "studio"]).json();
    cluster.until("new", "the repairs are done", |status| status["shoots"][0]["verdict"] == "safe");
    salvage.extend(words![cluster.volume("new", "ssd")]);
    let salvaged = cluster.ask("new", &salvage);
    assert!(is_back(), "{salvaged:#?}");
}

#[test]
fn unknown_work_on_a_damaged_drive_that_is_added_later_can_be_left_out() {
    let (mut cluster, drive) = lost_out_of_touch();
    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(cluster.volume_words("new", &["ssd"]));
    cluster.ask("new", &recover).done();
    cluster.start("new");
    for shard in disk::shards(&drive) {
        let mut headless = fs::read(&shard).expect("there");
        headless[..4096].fill(0);
        fs::remove_file(&shard).and_then(|()| fs::write(&shard, headless)).expect("damaged");
    }
    cluster.ask("new", &words!["volume", "add", drive]).done();
    cluster.ask("new", &words!["volume", "retire", drive]).done();
    assert_eq!(cluster.status("new")["not_backed_up"]["files"], 1);
    cluster.until("friend", "it knows that the drive is needed", |status| has_drive(status, "leaving"));
    cluster.ask("new", &words!["watch", "leave-out", drive]).done();
    cluster.until("friend", "the drive can go", |status| has_drive(status, "retired"));
}

/// The studio's drive is back from a laptop, which put a card on it and is off. Gives that drive.
fn back_from_the_road() -> (Cluster, PathBuf) {
    let (mut cluster, port) = (Cluster::easily_safe(), own_ports());
    cluster.stop("studio");
    start_at(&mut cluster, "studio", port);
    cluster.join_studio("laptop", &["ssd"]);
    cluster.stop("studio");
    cluster.start("laptop");
    let drive = cluster.volume("studio", "hdd");
    cluster.ask("laptop", &words!["volume", "eject", cluster.volume("laptop", "ssd")]).done();
    cluster.ask("laptop", &words!["volume", "add", drive]).done();
    one(&cluster.place("card"), "A.CR3", 752, 20_000);
    cluster.ingest("laptop", &cluster.place("card"), "Road");
    cluster.stop("laptop");
    start_at(&mut cluster, "studio", port);
    cluster.until("studio", "the work is named", |status| {
        status["not_backed_up"].to_string().contains("'Road'")
    });
    (cluster, drive)
}

#[test]
fn work_on_a_drive_that_left_again_counts_until_the_library_hears_of_it() {
    let (mut cluster, drive) = back_from_the_road();
    cluster.ask("studio", &words!["volume", "eject", drive]).done();
    assert_eq!(cluster.status("studio")["not_backed_up"]["files"], 1);
    cluster.start("laptop");
    cluster.until("studio", "it knows the work", |status| status["not_backed_up"]["files"] == 0);
}

#[test]
fn leaving_out_the_work_on_a_drive_does_not_cover_its_next_card() {
    let (mut cluster, drive) = back_from_the_road();
    cluster.ask("studio", &words!["volume", "eject", drive]).done();
    cluster.ask("studio", &words!["watch", "leave-out"]).done();
    cluster.stop("studio");
    cluster.start("laptop");
    cluster.ask("laptop", &words!["volume", "add", drive]).done();
    one(&cluster.place("next card"), "B.CR3", 755, 20_000);
    cluster.ingest("laptop", &cluster.place("next card"), "Road");
    cluster.stop("laptop");
    cluster.start("studio");
    cluster.ask("studio", &words!["volume", "add", drive]).done();
    assert_eq!(cluster.status("studio")["not_backed_up"]["files"], 1);
}

#[test]
fn a_drive_that_was_lent_comes_back_with_unknown_work() {
    let (cluster, drive) = back_from_the_road();
    // Takes the set-up, so that only the unknown work keeps the first drive.
    let spare = cluster.place("spare");
    fs::create_dir(&spare).expect("a folder");
    cluster.ask("studio", &words!["volume", "add", format!("{},media=hdd", spare.display())]).done();
    cluster.ask("studio", &words!["volume", "retire", drive]).done();
    std::thread::sleep(std::time::Duration::from_secs(3));
    let status = cluster.status("studio");
    assert!(has_drive(&status, "leaving"), "{status}");

    cluster.ask("studio", &words!["watch", "leave-out"]).done();
    cluster.until("studio", "the drive can go", |status| has_drive(status, "retired"));
    let added = cluster.ask("studio", &words!["volume", "add", drive]);
    assert!(!added.err.contains("Road"), "the choice lasts: {added:#?}");
}

#[test]
fn a_database_from_a_backup_finds_the_newer_work_on_its_drive() {
    let mut cluster = Cluster::easily_safe();
    let database = cluster.home("studio").join("node.redb");
    cluster.stop("studio");
    let backup = fs::read(&database).expect("there");
    cluster.start("studio");
    one(&cluster.place("card"), "A.CR3", 754, 20_000);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.stop("studio");
    fs::write(&database, backup).expect("put back");
    cluster.start("studio");
    cluster.until("studio", "the work is named", |status| {
        status["not_backed_up"].to_string().contains("'Smith'")
    });
}

#[test]
fn files_that_went_with_a_lost_computer_have_a_way_out() {
    let mut cluster = Cluster::easily_safe();
    cluster.ask("studio", &words!["volume", "retire", cluster.volume("studio", "hdd")]).done();
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    one(&cluster.place("card"), "A.CR3", 753, 20_000);
    cluster.ingest("laptop", &cluster.place("card"), "Road");
    cluster.until("studio", "it has heard of it", |status| status["shoots"][0]["verdict"] == "safe");
    cluster.stop("laptop");
    cluster.until_away("studio", "laptop");
    assert!(!warns(&cluster.status("studio"), "without a lost computer"));
    cluster.ask("studio", &words!["lost", "laptop"]).json();
    cluster.until("studio", "the way out is named", |status| warns(status, "without a lost computer"));
}

#[test]
fn the_studio_that_burnt_is_replaced_though_a_stolen_one_once_stood_in_for_it() {
    let (mut cluster, _) = studio_and_friend();
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until("laptop", "it has taken over", |_| {
        cluster.ask("laptop", &words!["takeover", "studio"]).code == Some(0)
    });
    cluster.ask("laptop", &words!["naming", "set", "road/{stem}{ext}"]).done();
    cluster.until("studio", "it has the laptop's set-up", |_| {
        cluster.ask("studio", &words!["takeover", "laptop"]).out.contains("naming")
    });
    cluster.stop("laptop");
    cluster.ask("studio", &words!["remove", "laptop", "--phrase-file", cluster.phrase()]).json();
    assert_eq!(fire(&mut cluster, &[])["takeover"]["studio"], "studio");
}

#[test]
fn an_interrupted_recovery_is_told_until_the_set_up_is_taken_over() {
    let (mut cluster, _) = studio_and_friend();
    one(&cluster.place("card"), "A.CR3", 751, 20_000);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    fire(&mut cluster, &[]);
    let back = cluster.place("back");
    let mut recover = cluster.recover_words("second", &cluster.address("friend"));
    recover.extend(cluster.volume_words("second", &["hdd"]));
    recover.extend(words!["--to", back]);
    // After the restore it waits some seconds for the silent studio.
    let job = cluster.begin("second", &recover);
    eventually(|| if back.join("Smith").exists() { Ok(()) } else { Err(job.said()) });
    job.kill();
    cluster.start("second");
    // A kill before the end of the restore leaves a job, which takes the set-up over by itself.
    let told = cluster.until("second", "it tells", |status| {
        warns(status, "recovery was interrupted") || warns(status, "recovery has finished")
    });
    if !warns(&told, "recovery has finished") {
        cluster.ask("second", &words!["takeover", "studio"]).done();
    }
    assert!(!warns(&cluster.status("second"), "recovery was interrupted"));
}
