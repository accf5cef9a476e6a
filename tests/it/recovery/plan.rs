//! What the plan decides, and that one confirmation carries it out.

use super::{
    after_a_fire, confirm, recover_words, start_and_wait_until_safe, state_of, stored_bytes,
    work_at_the_studio,
};
use crate::lines::{archive, set, until_all_safe};
use crate::reused::recorded;
use crate::support::moments::{state, until_moment};
use crate::support::photos::one;
use crate::support::{Cluster, assert_same, column, fs, tree, warns};
use crate::words;

#[test]
fn one_command_restores_the_folder_protects_it_and_rebuilds_the_backup() {
    let (mut cluster, work, files) = after_a_fire(100_000);
    let plan = cluster.ask("new", &recover_words(&cluster, "new", &["--yes"])).done()["plan"].clone();
    assert_eq!(plan["replaces"]["name"], "studio", "{plan:#}");
    assert_eq!(column(&plan["folders"], "state"), ["back"]);
    assert_eq!(plan["verdict"], "safe");
    assert_same(&files, &work);

    let status = start_and_wait_until_safe(&mut cluster, "new");
    assert_eq!(state_of(&status, "studio"), "lost");
    one(&work, "Baker/E.CR3", 1, 20_000);
    until_moment(&cluster, "new", &work, &state(&work));
}

#[test]
#[cfg(unix)]
fn the_size_of_the_download_does_not_count_on_the_drives_that_burned() {
    use crate::support::terminal::Terminal;

    let (mut cluster, _, _) = after_a_fire(100_000);
    cluster.stop("cloud");
    let mut recover = recover_words(&cluster, "new", &[]);
    let site = recover.iter().position(|word| word == "--site").expect("a place") + 1;
    recover[site] = "studio".into();
    let terminal = Terminal::start(&cluster.home("new"), &recover);
    terminal.until("Go ahead?");
    assert!(terminal.screen().contains("will be downloaded"), "{}", terminal.screen());
}

#[test]
#[cfg(unix)]
fn in_a_terminal_nothing_is_given_up_before_the_owner_agrees() {
    use crate::support::terminal::Terminal;

    let (mut cluster, work, files) = after_a_fire(20_000);
    let mut terminal = Terminal::start(&cluster.home("new"), &recover_words(&cluster, "new", &[]));
    terminal.until("Go ahead?");
    assert!(terminal.screen().contains("This computer replaces studio"), "{}", terminal.screen());
    terminal.enter("n");
    assert_eq!(terminal.finish().0, Some(0));
    cluster.start("new");
    let status = cluster.until("new", "it points to the plan", |status| warns(status, "are not back yet"));
    assert!(state_of(&status, "studio") != "lost" && !work.exists(), "{status:#}");

    let mut terminal = Terminal::start(&cluster.home("new"), &words!["takeover"]);
    terminal.until("Go ahead?");
    terminal.enter("y");
    let (code, screen) = terminal.finish();
    assert!(code == Some(0) && screen.contains("Your library is safe again"), "{screen}");
    assert_same(&files, &work);
}

#[test]
fn new_work_in_a_folder_whose_restore_was_put_off_is_not_called_safe() {
    let (mut cluster, work, _) = after_a_fire(20_000);
    cluster.ask("new", &recover_words(&cluster, "new", &[])).done();
    cluster.start("new");
    cluster.ask("new", &words!["lost", "studio"]).done();
    until_all_safe(&cluster, "new");

    one(&work, "Clark/E.CR3", 10, 20_000);
    one(&work, "Clark/F.CR3", 12, 20_000);
    cluster.until("new", "it misses the new work", |status| status["not_backed_up"]["files"] == 2);
    cluster.ask("new", &words!["status"]).exit(3);
    assert_eq!(confirm(&cluster, "new")["verdict"], "safe");
    assert!(work.join("Adams/A.CR3").exists());
    cluster.until_safe("new", "Clark");
}

#[test]
fn a_closed_laptop_is_neither_replaced_nor_given_up() {
    let mut cluster = Cluster::three_sites();
    let (work, files) = work_at_the_studio(&cluster, 20_000);
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until_online("friend", 4);
    cluster.stop("laptop");
    cluster.burn("studio");
    fs::remove_dir_all(&work).expect("burnt");

    let plan = cluster.ask("new", &recover_words(&cluster, "new", &["--yes"])).json()["plan"].clone();
    assert_eq!(plan["replaces"]["name"], "studio", "{plan:#}");
    assert_eq!(column(&plan["waits_for"], "name"), ["laptop"]);
    assert_same(&files, &work);
}

#[test]
fn a_surviving_studio_gets_the_same_plan() {
    let mut cluster = Cluster::three_sites();
    cluster.join_studio("laptop", &["ssd", "usb"]);
    cluster.start("laptop");
    cluster.until_online("studio", 4);
    let (work, files) = work_at_the_studio(&cluster, 20_000);
    cluster.burn("studio");
    fs::remove_dir_all(&work).expect("burnt");
    cluster.until_away("laptop", "studio");

    cluster.ask("laptop", &words!["lost", "studio"]).done();
    cluster.until("laptop", "it names the folders", |status| warns(status, "takeover"));
    assert_eq!(confirm(&cluster, "laptop")["verdict"], "safe");
    assert_same(&files, &work);
}

#[cfg(unix)]
#[test]
fn a_studio_that_has_just_lost_its_power_is_given_up() {
    let mut cluster = Cluster::three_sites();
    cluster.join_studio("laptop", &["ssd", "usb"]);
    cluster.start("laptop");
    cluster.until_online("studio", 4);
    let (work, _) = work_at_the_studio(&cluster, 20_000);
    // Its connections stay open.
    cluster.process("studio").set_frozen(true);
    fs::remove_dir_all(&work).expect("burnt");
    confirm(&cluster, "laptop");
    assert_eq!(state_of(&cluster.status("laptop"), "studio"), "lost");
    cluster.kill("studio");
}

#[test]
fn work_that_only_a_surviving_drive_has_comes_back_with_the_rest() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    let (work, _) = work_at_the_studio(&cluster, 20_000);
    cluster.kill("friend");
    cluster.until_away("studio", "friend");
    one(&work, "Clark/E.CR3", 2, 20_000);
    recorded(&cluster, &work);
    let files = tree(&work);
    cluster.stop("studio");
    fs::rename(cluster.volume("studio", "hdd"), cluster.volume("new", "hdd")).expect("it survives");
    cluster.burn("studio");
    fs::remove_dir_all(&work).expect("burnt");
    cluster.start("friend");

    cluster.ask("new", &recover_words(&cluster, "new", &["--yes"])).done();
    assert_same(&files, &work);
}

#[test]
fn a_drive_that_turns_up_after_a_takeover_brings_its_work_into_the_folder() {
    let mut cluster = Cluster::three_sites();
    cluster.join_studio("laptop", &["ssd", "usb"]);
    cluster.start("laptop");
    cluster.until_online("studio", 4);
    let (work, _) = work_at_the_studio(&cluster, 20_000);
    let others = ["laptop", "friend", "cloud"];
    others.into_iter().for_each(|node| cluster.stop(node));
    one(&work, "Clark/E.CR3", 8, 20_000);
    fs::rename(work.join("Baker"), work.join("Baker wedding")).expect("renamed");
    let files = tree(&work);
    recorded(&cluster, &work);
    cluster.stop("studio");
    let drives = ["ssd", "hdd"].map(|media| (cluster.volume("studio", media), cluster.place(media)));
    drives.iter().for_each(|(old, found)| fs::rename(old, found).expect("it survives"));
    cluster.burn("studio");
    fs::remove_dir_all(&work).expect("burnt");
    others.into_iter().for_each(|node| cluster.start(node));
    ["friend", "cloud"].into_iter().for_each(|vault| cluster.introduce(vault, "laptop"));
    confirm(&cluster, "laptop");
    assert!(!work.join("Clark").exists());

    drives.iter().for_each(|(_, found)| drop(cluster.ask("laptop", &words!["volume", "add", found]).done()));
    cluster.until("laptop", "it has seen the work", |status| status["not_backed_up"]["files"] != 0);
    cluster.ask("laptop", &words!["takeover", "studio", "--yes"]);
    assert_same(&files, &work);
    assert!(!work.join("Baker").exists(), "a job that is renamed leaves no empty twin");
}

#[test]
#[cfg(target_os = "linux")]
fn new_work_in_a_folder_that_does_not_fit_is_backed_up() {
    use crate::support::drive::system;

    let (mut cluster, work, _) = after_a_fire(10_000_000);
    fs::create_dir(&work).expect("made");
    let mount_point = work.to_str().expect("UTF-8");
    if let Err(why) = system("mount", &["-t", "tmpfs", "-o", "size=34M", "none", mount_point]) {
        return crate::skip::skip(&["mount"], why);
    }
    let plan = cluster.ask("new", &recover_words(&cluster, "new", &["--yes"])).exit(3)["plan"].clone();
    assert_eq!(column(&plan["folders"], "state"), ["no-room"]);
    cluster.start("new");
    one(&work, "Clark/E.CR3", 9, 20_000);
    cluster.until_safe("new", "Clark");
    cluster.kill("new");
    system("umount", &["-l", mount_point]).expect("unmounted");
}

#[test]
fn vaults_that_one_drive_has_filled_get_room_back_with_the_second() {
    const CAPACITY_BYTES: u64 = 10_300_000;
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    let vaults = [("friend", "nas"), ("cloud", "cloud")];
    for (node, media) in vaults {
        let volume =
            format!("{},media={media},capacity={CAPACITY_BYTES}", cluster.volume(node, media).display());
        let invite = cluster.invite("studio");
        cluster.ask(node, &words!["join", invite, "--name", node, "--site", node, "--volume", volume]).done();
        cluster.start(node);
        set(&cluster, node, "quarantine", "1s");
    }
    cluster.until_online("studio", 3);
    archive(&cluster, 6, 1_500_000);
    until_all_safe(&cluster, "studio");
    let is_getting_full = |cluster: &Cluster| {
        vaults.map(|(node, media)| stored_bytes(&cluster.volume(node, media)) > CAPACITY_BYTES * 4 / 5)
    };
    assert_eq!(is_getting_full(&cluster), [false; 2]);
    cluster.burn("studio");

    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(cluster.volume_words("new", &["ssd"]));
    recover.push("--yes".into());
    cluster.ask("new", &recover);
    cluster.start("new");
    cluster.until("new", "each vault keeps a whole copy", |_| is_getting_full(&cluster) == [true; 2]);

    let second = format!("{},media=hdd", cluster.volume("new", "hdd").display());
    cluster.ask("new", &words!["volume", "add", second]).done();
    cluster.until("new", "the vaults have room again", |status| {
        status["verdict"] == "safe" && is_getting_full(&cluster) == [false; 2]
    });
}

#[test]
fn a_folder_that_cannot_come_back_holds_up_no_other() {
    let mut cluster = Cluster::three_sites();
    let (work, files) = work_at_the_studio(&cluster, 20_000);
    let exports = cluster.place("second disk/Exports");
    one(&exports, "cover.tif", 3, 20_000);
    cluster.ask("studio", &words!["watch", "add", exports, "--shoot", "Exports"]).done();
    recorded(&cluster, &exports);
    until_all_safe(&cluster, "studio");
    cluster.burn("studio");
    fs::remove_dir_all(&work).expect("burnt");
    fs::remove_dir_all(cluster.place("second disk")).expect("burnt");
    fs::write(cluster.place("second disk"), "no folder can be made here").expect("written");

    let plan = cluster.ask("new", &recover_words(&cluster, "new", &["--yes"])).exit(3)["plan"].clone();
    assert!(plan["next"].as_str().is_some_and(|next| next.contains("Exports")), "{plan:#}");
    assert_same(&files, &work);
}

#[test]
#[cfg(target_os = "linux")]
fn repair_leaves_room_for_the_folder() {
    use crate::support::drive::system;

    let mut cluster = Cluster::three_sites();
    let (work, files) = work_at_the_studio(&cluster, 7_500_000);
    cluster.burn("studio");
    fs::remove_dir_all(&work).expect("burnt");
    fs::create_dir(&work).expect("made");
    let disk = cluster.place("disk");
    fs::create_dir(&disk).expect("made");
    let mount_point = disk.to_str().expect("UTF-8");
    if let Err(why) = system("mount", &["-t", "tmpfs", "-o", "size=50M", "none", mount_point]) {
        return crate::skip::skip(&["mount"], why);
    }
    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(words!["--volume", format!("{mount_point}/backup,media=ssd")]);
    cluster.ask("new", &recover).done();
    cluster.start("new");
    cluster.ask("new", &words!["lost", "studio"]).done();
    cluster.until("new", "room is reserved", |status| warns(status, "free for your folders"));

    cluster.ask("new", &words!["config", "working.folder", disk.join("Photos")]).done();
    cluster.ask("new", &words!["working", "restore"]).done();
    assert_same(&files, &disk.join("Photos"));
    cluster.kill("new");
    system("umount", &["-l", mount_point]).expect("unmounted");
}
