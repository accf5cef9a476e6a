//! Damage does not become the latest, and what was called safe lies at its path after a fire.

use std::path::Path;

use super::{studio, take_card};
use crate::reused::{contents, recorded, work_in};
use crate::support::disk::copy_all;
use crate::support::folders::{not_backed_up, until_files};
use crate::support::moments::{
    fire, fire_destroying, state, studio_and_friend, until_friend_has_all, until_moment,
};
use crate::support::photos::{one, write};
use crate::support::{Cluster, assert_same, fs, tree, warns};
use crate::words;

#[test]
fn photos_that_are_cut_short_stay_out_while_new_work_comes_in_and_that_survives_a_fire() {
    let (mut cluster, work) = studio_and_friend();
    take_card(&cluster, &work);
    let good = tree(&work.join("Smith"));
    good.keys().for_each(|name| fs::write(work.join("Smith").join(name), "").expect("cut"));
    cluster.until("studio", "the alarm", |status| warns(status, "ransomware"));
    write(&work, "Jones/1.jpg", b"new work");
    until_files(&cluster, "Jones", 1);
    cluster.ask("studio", &words!["watch", "leave-out"]).done();
    fire(&mut cluster, &[]);
    let again = cluster.place("again");
    work_in(&cluster, "new", &again);
    cluster.until("new", "the alarm", |status| warns(status, "ransomware"));
    cluster.ask("new", &words!["working", "restore"]).done();
    assert_same(&good, &again.join("Smith"));
    assert!(again.join("Jones/1.jpg").exists());
}

#[test]
fn one_photo_that_was_cut_short_is_named_by_restores_after_a_fire() {
    cut_photo_is_named(false);
}

#[test]
fn one_photo_that_was_cut_short_is_named_where_the_old_folder_survived() {
    cut_photo_is_named(true);
}

fn cut_photo_is_named(folder_survives: bool) {
    let (mut cluster, work) = studio_and_friend();
    take_card(&cluster, &work);
    write(&work, "Smith/IMG_2.NEF", b"cut");
    recorded(&cluster, &work);
    if folder_survives {
        fire(&mut cluster, &[]);
        cluster.until("new", "the folder is read", |_| {
            cluster.ask("new", &words!["working"]).json()["files"] != 0
        });
    } else {
        fire_destroying(&mut cluster, &[&work], &[]);
    }
    let copied = cluster.ask("new", &words!["restore", "--folder", work, "--to", cluster.place("copy")]);
    work_in(&cluster, "new", &cluster.place("again"));
    for said in [copied, cluster.ask("new", &words!["working", "restore"])] {
        assert!(said.err.contains("'Smith/IMG_2.NEF' looks damaged"), "{said:#?}");
    }
}

#[test]
fn one_photo_that_was_cut_short_is_put_right_in_its_folder_and_in_its_shoot() {
    let (cluster, work) = studio();
    let photo = work.join("Smith/IMG_2.NEF");
    let good = fs::read(&photo).expect("read");
    fs::write(&photo, "cut").expect("cut");
    recorded(&cluster, &work);
    cluster.ask("studio", &words!["working", "restore", "--only", "Smith"]).done();
    assert_eq!(fs::read(&photo).expect("read"), b"cut", "only a file that is named loses its last save");
    cluster.ask("studio", &words!["working", "restore", "--only", photo]).done();
    let back = cluster.restore_all("studio", "back", &["--latest"]);
    let name = tree(&back).into_keys().find(|path| path.ends_with("IMG_2.NEF")).expect("its plain name");
    assert!([photo, back.join(name)].iter().all(|path| fs::read(path).expect("read") == good));
}

#[test]
fn work_that_turns_up_after_a_recovery_comes_into_the_restored_folder() {
    late_work_comes(true);
}

#[test]
fn work_that_turns_up_before_the_restore_takes_the_place_of_the_older() {
    late_work_comes(false);
}

/// The last work reached only a vault that is off during the recovery.
fn late_work_comes(is_restored: bool) {
    let (mut cluster, work) = studio_and_friend();
    cluster.join("cloud", &["cloud"]);
    cluster.ask("studio", &words!["rule", "set", "3-1-1"]).done();
    write(&work, "Smith/notes.txt", b"of Monday");
    (1..=3).for_each(|at| drop(one(&work, &format!("Smith/{at}.CR3"), at, 20_000)));
    recorded(&cluster, &work);
    until_friend_has_all(&cluster);
    cluster.stop("friend");
    cluster.ask("studio", &words!["rule", "set", "2-1-1"]).done();
    cluster.ask("studio", &words!["lost", "friend"]).json();
    let exports = cluster.place("Exports");
    fs::create_dir_all(&exports).expect("made");
    cluster.ask("studio", &words!["watch", "add", exports, "--shoot", "Exports"]).done();
    write(&work, "Smith/notes.txt", b"of Monday and Tuesday");
    write(&work, "Jones/1.jpg", b"a later job");
    (1..=3).for_each(|at| write(&work, &format!("Smith/{at}.xmp"), format!("of photo {at}").as_bytes()));
    recorded(&cluster, &work);
    cluster.until("studio", "the cloud has it", |status| status["verdict"] == "safe");
    let mut went = tree(&work);
    cluster.stop("cloud");
    cluster.burn("studio");
    fs::remove_dir_all(&work).expect("burnt");
    fs::remove_dir_all(&exports).expect("burnt");

    cluster.start("friend");
    let recover =
        [cluster.recover_words("new", &cluster.address("friend")), cluster.volume_words("new", &["ssd"])];
    cluster.ask("new", &recover.concat()).json();
    cluster.start("new");
    let again = cluster.place("again");
    work_in(&cluster, "new", &again);
    cluster.until("new", "she is asked", |status| warns(status, "4 files are missing"));
    if is_restored {
        cluster.ask("new", &words!["working", "restore"]).done();
        // She culls the first photo, and numbers the others anew.
        let at = |name: &str| Path::new("Smith").join(name);
        fs::remove_file(again.join(at("1.CR3"))).expect("culled");
        until_moment(&cluster, "new", &again, &state(&again));
        for (from, to) in [("2.CR3", "1.CR3"), ("3.CR3", "2.CR3")] {
            fs::rename(again.join(at(from)), again.join(at(to))).expect("renamed");
        }
        for (from, to) in [
            ("2.CR3", "1.CR3"),
            ("3.CR3", "2.CR3"),
            ("1.xmp", "1 (other 2).xmp"),
            ("2.xmp", "1.xmp"),
            ("3.xmp", "2.xmp"),
        ] {
            let file = went.remove(&at(from)).expect("it was there");
            went.insert(at(to), file);
        }
        until_moment(&cluster, "new", &again, &state(&again));
    }
    cluster.start("cloud");
    cluster.introduce("cloud", "new");
    let question = if is_restored { "5 files are missing" } else { "8 files are missing" };
    cluster.until("new", "she is asked again", |status| warns(status, question));
    cluster.until("new", "the later set-up is applied", |status| warns(status, "Exports was not found here"));
    // A moment can arrive before the lists of its files.
    cluster
        .until("new", "all is back", |_| cluster.ask("new", &words!["working", "restore"]).code == Some(0));
    assert_same(&went, &again);
}

#[test]
fn a_restore_after_an_alarm_names_the_files_that_it_cannot_judge() {
    let (cluster, work) = studio();
    let photos = tree(&work);
    write(&work, "Smith/album.afpub", b"scrambled, perhaps");
    recorded(&cluster, &work);
    photos.keys().for_each(|name| fs::write(work.join(name), "").expect("cut"));
    let answer = format!("watch accept {}", work.display());
    cluster.until("studio", "the alarm names its folder", |status| warns(status, &answer));
    let said = cluster.ask("studio", &words!["working", "restore"]);
    assert!(said.err.contains("so it left them alone: 'Smith/album.afpub'."), "{said:#?}");
}

#[test]
fn a_folder_of_jobs_is_watched_as_such_again_after_a_fire() {
    let (mut cluster, _) = studio_and_friend();
    let jobs = cluster.place("Jobs");
    write(&jobs, "Adams/1.jpg", b"a photo");
    let watch = words!["watch", "add", "--shoot-per-folder", jobs];
    cluster.ask("studio", &watch).done();
    recorded(&cluster, &jobs);
    fire_destroying(&mut cluster, &[&jobs], &[]);
    assert!(warns(&cluster.status("new"), "watch add --shoot-per-folder"));
    fs::create_dir(&jobs).expect("made");
    cluster.ask("new", &watch).done();
    assert!(!warns(&cluster.status("new"), "watch add"));
}

#[test]
fn a_folder_comes_back_when_only_its_pieces_got_out_before_the_fire() {
    let (mut cluster, work) = studio_and_friend();
    take_card(&cluster, &work);
    recorded(&cluster, &work);
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    cluster.burn("studio");
    cluster.stop("friend");
    fs::remove_dir_all(cluster.home("friend").join("catalogs")).expect("never fetched");
    cluster.start("friend");
    let recover =
        [cluster.recover_words("new", &cluster.address("friend")), cluster.volume_words("new", &["ssd"])];
    cluster.ask("new", &recover.concat()).done();
    cluster.start("new");
    cluster.ask("new", &words!["restore", "--folder", work, "--to", cluster.place("back")]).done();
    assert_same(&tree(&work), &cluster.place("back"));
}

#[test]
fn last_weeks_clone_is_brought_up_to_date() {
    let (mut cluster, work) = studio();
    copy_all(&work.join("Smith"), &cluster.place("Smith"));
    write(&work, "Smith/IMG_1.xmp", b"this week's edit");
    recorded(&cluster, &work);
    let good = tree(&work);
    cluster.stop("studio");
    fs::remove_dir_all(&work).and_then(|()| fs::create_dir(&work)).expect("swapped");
    copy_all(&cluster.place("Smith"), &work.join("Smith"));
    cluster.start("studio");
    cluster.until("studio", "she is asked", |status| warns(status, "1 file is missing"));
    cluster.ask("studio", &words!["working", "restore"]).done();
    assert_same(&good, &work);
}

#[test]
fn a_data_folder_from_a_backup_makes_a_branch_and_drops_nothing() {
    let (mut cluster, work) = studio_and_friend();
    take_card(&cluster, &work);
    cluster.stop("studio");
    copy_all(&cluster.home("studio"), &cluster.place("image"));
    cluster.start("studio");
    write(&work, "Jones/1.jpg", b"of the lost week");
    recorded(&cluster, &work);
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    let mut all = contents(&work);
    ["studio", "friend"].into_iter().for_each(|node| cluster.stop(node));
    // Safe goes by the pieces. The friend need not have the lists of files yet.
    [cluster.home("studio"), work.join("Jones"), cluster.home("friend").join("catalogs")]
        .iter()
        .for_each(|path| fs::remove_dir_all(path).expect("gone"));
    copy_all(&cluster.place("image"), &cluster.home("studio"));
    cluster.start("studio");
    write(&work, "Smith/notes.txt", b"afterwards");
    recorded(&cluster, &work);
    all.extend(contents(&work));
    cluster.start("friend");
    let port = cluster.address("friend").split('/').nth(4).expect("a port").to_owned();
    cluster.ask("studio", &words!["nodes", "address", "friend", format!("127.0.0.1:{port}")]).done();
    cluster.until("studio", "she is asked", |status| warns(status, "1 file is missing"));
    cluster.ask("studio", &words!["working", "restore"]).done();
    cluster.ask("studio", &words!["restore", "--folder", work, "--to", cluster.place("back")]).done();
    assert_eq!(contents(&cluster.place("back")), all);
}

#[test]
fn a_data_folder_from_a_backup_is_not_safe_until_a_later_folder_is_protected_again() {
    a_forgotten_folder_is_named(|_| ());
}

#[test]
fn a_forgotten_folder_is_named_although_another_was_added_before_any_news_came() {
    a_forgotten_folder_is_named(|cluster| {
        let exports = cluster.place("Exports");
        one(&exports, "1.jpg", 3, 30_000);
        cluster.ask("studio", &words!["watch", "add", exports, "--shoot", "Exports"]).done();
        until_files(cluster, "Exports", 1);
    });
}

/// Restores the data folder from before a folder was protected, and runs `while_alone` before the friend is back.
fn a_forgotten_folder_is_named(while_alone: fn(&Cluster)) {
    let (mut cluster, work) = studio_and_friend();
    take_card(&cluster, &work);
    cluster.stop("studio");
    copy_all(&cluster.home("studio"), &cluster.place("image"));
    cluster.start("studio");
    let tethered = cluster.place("Tethered");
    let watch = words!["watch", "add", tethered, "--shoot", "Sessions"];
    one(&tethered, "1.CR3", 1, 30_000);
    cluster.ask("studio", &watch).done();
    until_files(&cluster, "Sessions", 1);
    fs::remove_file(tethered.join("1.CR3")).expect("cleared");
    until_friend_has_all(&cluster);
    ["studio", "friend"].into_iter().for_each(|node| cluster.stop(node));
    fs::remove_dir_all(cluster.home("studio")).expect("gone");
    copy_all(&cluster.place("image"), &cluster.home("studio"));
    cluster.start("studio");
    while_alone(&cluster);
    cluster.start("friend");
    cluster.introduce("studio", "friend");

    cluster.until("studio", "it names the folder", |status| not_backed_up(status) == ["Tethered"]);
    one(&tethered, "2.CR3", 2, 30_000);
    cluster.ask("studio", &watch).done();
    until_files(&cluster, "Sessions", 2);
    cluster.ask("studio", &words!["watch", "remove", tethered]).done();
    until_friend_has_all(&cluster);
    cluster
        .until("studio", "a folder that she has removed is not missed", |status| status["verdict"] == "safe");
}

#[test]
fn a_card_is_sorted_edited_and_exported_without_a_pause_until_the_computer_is_killed() {
    let (mut cluster, work) = studio_and_friend();
    work_in(&cluster, "studio", &work);
    cluster.ask("studio", &words!["config", "edits.gather", "3s"]).done();
    cluster.ingest("studio", &crate::photos::card(&cluster), "Smith");
    let job = work.join("Smith");
    for (number, name) in tree(&job).keys().enumerate().filter(|(number, _)| number % 2 == 0) {
        write(&job, &format!("Sorted/{number}.txt"), format!("edit {number}").as_bytes());
        fs::rename(
            job.join(name),
            job.join(format!("Sorted/{number} {}", name.file_name().expect("a name").display())),
        )
        .expect("sorted");
    }
    let (mut safe, exports) = (tree(&job), std::cell::Cell::new(0));
    let export = || {
        let number = exports.replace(exports.get() + 1);
        write(&job, &format!("Web/{number}.jpg"), format!("export {number}").as_bytes());
    };
    cluster.until("studio", "a moment has the sorted job and an export", |_| {
        export();
        cluster.ask("studio", &words!["files", "--folder", work]).out.contains("Web/3.jpg")
    });
    safe.extend(tree(&job).into_iter().filter(|(path, _)| path.ends_with("Web/3.jpg")));
    cluster.until("studio", "that is safe", |status| {
        write(&job, "render.mov", format!("{:?}", std::time::Instant::now()).as_bytes());
        status["shoots"][0]["verdict"] == "safe"
            && !warns(status, "on their way")
            && (status["verdict"] == "safe" || status["not_backed_up"]["files"] == 1)
    });
    cluster.burn("studio");
    cluster
        .ask(
            "new",
            &[
                cluster.recover_words("new", &cluster.address("friend")),
                cluster.volume_words("new", &["ssd"]),
            ]
            .concat(),
        )
        .json();
    cluster.start("new");
    cluster.until_online("new", 2);
    work_in(&cluster, "new", &cluster.place("again"));
    cluster.ask("new", &words!["working", "restore", "--timeout", "5s"]).json();
    let back = tree(&cluster.place("again/Smith"));
    safe.iter().for_each(|(path, file)| assert_eq!(back.get(path), Some(file), "{path:?}"));
}

#[test]
fn damage_stays_out_when_its_job_is_renamed_or_copied_to_a_new_working_folder() {
    let (cluster, work) = studio();
    let (good, new) = (tree(&work.join("Smith")), cluster.place("new"));
    good.keys().for_each(|name| fs::write(work.join("Smith").join(name), "").expect("cut"));
    cluster.until("studio", "the alarm", |status| status["not_backed_up"]["files"] == 9);
    copy_all(&work, &new);
    fs::rename(work.join("Smith"), work.join("Broken")).expect("renamed");
    work_in(&cluster, "studio", &new);
    cluster.ask("studio", &words!["working", "restore"]).done();
    cluster.ask("studio", &words!["working", "restore", "--folder", work]).done();
    [work, new].iter().for_each(|top| assert_same(&good, &top.join("Smith")));
    assert_eq!(crate::support::column(&cluster.status("studio")["shoots"], "name"), ["Smith"]);
}
