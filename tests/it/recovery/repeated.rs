//! Recoveries that are interrupted or repeated, and cards that are taken in again.

use std::fs::File;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use super::{after_a_fire, confirm, recover_words, start_and_wait_until_safe, work_at_the_studio};
use crate::lines::{set, until_all_safe};
use crate::support::cluster::shoot_of;
use crate::support::photos::{self, one};
use crate::support::{Cluster, Tree, assert_same, disk, eventually, fs, tree, warns};
use crate::words;

fn until_back(files: &Tree, work: &Path) {
    eventually(|| {
        files.keys().all(|path| work.join(path).exists()).then_some(()).ok_or("not all back".into())
    });
}

#[test]
fn the_plan_continues_after_a_kill_and_the_owners_work_stays() {
    let mut cluster = Cluster::three_sites();
    // Repair downloads all jobs side by side. The oldest is restored last, and is too large to arrive along with the first.
    let work = cluster.place("Photos");
    one(&work, "Abbot/Z.CR3", 13, 12_000_000);
    let oldest = File::open(work.join("Abbot/Z.CR3")).expect("written");
    oldest.set_modified(UNIX_EPOCH + Duration::from_secs(1_000_000_000)).expect("dated");
    let (_, mut files) = work_at_the_studio(&cluster, 200_000);
    cluster.burn("studio");
    fs::remove_dir_all(&work).expect("burnt");
    ["friend", "cloud"].into_iter().for_each(|vault| set(&cluster, vault, "limit.up", "100kB"));
    let job = cluster.begin("new", &recover_words(&cluster, "new", &["--yes"]));
    let restored = || files.keys().find(|path| work.join(path).exists()).cloned();
    let edited = eventually(|| restored().ok_or_else(|| job.said()));
    job.kill();
    assert!(files.keys().any(|path| !work.join(path).exists()), "the recovery was not interrupted");
    fs::write(work.join(&edited), photos::noise(72, 9, 600_000)).expect("edited");
    files.insert(edited.clone(), tree(&work)[&edited]);

    cluster.start("new");
    let status = cluster.until("new", "it goes on", |status| warns(status, "is running"));
    assert!(!warns(&status, "working forget"), "{status:#}");
    ["friend", "cloud"].into_iter().for_each(|vault| set(&cluster, vault, "limit.up", "none"));
    until_back(&files, &work);
    until_all_safe(&cluster, "new");
    // If the kill came before the restored file was recorded, its edit looks like another file, and both are kept.
    let stem = edited.file_stem().expect("a name").to_string_lossy();
    let second = work.join(edited.with_file_name(format!("{stem} (other 2).CR3")));
    if second.exists() {
        fs::remove_file(second).expect("removed");
    }
    assert_same(&files, &work);
}

#[test]
fn a_photo_that_is_culled_while_the_folder_fills_stays_culled() {
    let (mut cluster, work, mut files) = after_a_fire(600_000);
    cluster.ask("new", &recover_words(&cluster, "new", &[])).done();
    cluster.start("new");
    cluster.until_online("new", 3);
    cluster.ask("new", &words!["config", "working.folder", work]).done();
    cluster.ask("new", &words!["working", "restore", "--only", "Baker"]);

    let culled = Path::new("Baker/C.CR3");
    fs::remove_file(work.join(culled)).expect("culled");
    files.remove(culled);
    one(&work, "Baker/E.CR3", 11, 20_000);
    files.extend(tree(&work));
    cluster.until("new", "the later save is stored", |status| {
        shoot_of(status, "Baker").is_some_and(|shoot| shoot["files"] == 3)
    });
    assert_eq!(confirm(&cluster, "new")["verdict"], "safe");
    assert_same(&files, &work);
}

#[test]
fn a_second_fire_is_recovered_in_the_same_way() {
    let (mut cluster, work, _) = after_a_fire(20_000);
    cluster.ask("new", &recover_words(&cluster, "new", &["--yes"])).done();
    start_and_wait_until_safe(&mut cluster, "new");
    one(&work, "Clark/E.CR3", 4, 20_000);
    cluster.until_safe("new", "Clark");
    until_all_safe(&cluster, "new");
    let files = tree(&work);
    cluster.burn("new");
    fs::remove_dir_all(&work).expect("burnt");

    let plan = cluster.ask("third", &recover_words(&cluster, "third", &["--yes"])).done()["plan"].clone();
    assert_eq!(plan["replaces"]["name"], "new", "{plan:#}");
    assert_same(&files, &work);
}

#[test]
fn repeating_the_command_with_a_drive_that_turned_up_finishes_the_plan() {
    let mut cluster = Cluster::three_sites();
    let (work, files) = work_at_the_studio(&cluster, 600_000);
    cluster.kill("studio");
    let found = cluster.place("found");
    fs::rename(cluster.volume("studio", "hdd"), &found).expect("it survives");
    cluster.burn("studio");
    cluster.burn("cloud");
    fs::remove_dir_all(&work).expect("burnt");

    let mut recover = recover_words(&cluster, "new", &["--yes", "--timeout", "5s"]);
    let plan = cluster.ask("new", &recover).exit(3)["plan"].clone();
    assert!(plan["next"].is_string(), "{plan:#}");
    recover.extend(words!["--volume", format!("{},media=hdd", found.display())]);
    cluster.ask("new", &recover);
    assert_same(&files, &work);
}

#[test]
fn a_card_whose_upload_burned_is_counted_once_and_engages_no_brake() {
    let mut cluster = Cluster::three_sites();
    let card = cluster.place("card");
    set(&cluster, "studio", "limit.up", "20kB");
    one(&card, "A.CR3", 5, 3_000_000);
    cluster.ingest("studio", &card, "Baker");
    cluster.until("friend", "it knows the shoot", |status| status["shoots"][0].is_object());
    // Without the list of its files, nothing shows that the lost upload was this card.
    let catalogs = |node: &str| {
        let files = std::fs::read_dir(cluster.home(node).join("catalogs")).into_iter().flatten().flatten();
        Vec::from_iter(files.map(|file| file.file_name()).filter(|name| name.len() == 64))
    };
    let sent = catalogs("studio");
    assert!(!sent.is_empty());
    eventually(|| {
        let arrived = catalogs("friend");
        sent.iter().all(|name| arrived.contains(name)).then_some(()).ok_or(format!("{arrived:?}"))
    });
    cluster.burn("studio");
    cluster.ask("new", &recover_words(&cluster, "new", &["--yes"])).exit(3);
    cluster.start("new");

    cluster.ingest("new", &card, "Baker");
    cluster.until("new", "the photo counts once", |status| {
        shoot_of(status, "Baker").is_some_and(|shoot| shoot["files"] == 1 && shoot["verdict"] == "safe")
    });
    for node in ["new", "friend", "cloud"] {
        assert!(!warns(&cluster.status(node), "brake"), "{node}");
    }
}

#[test]
fn a_vault_stores_a_repeated_card_once_even_after_a_restart() {
    let mut cluster = Cluster::three_sites();
    let card = cluster.place("card");
    one(&card, "A.CR3", 6, 1_000_000);
    cluster.ingest("friend", &card, "Iceland");
    cluster.until_safe("studio", "Iceland");
    let nas = cluster.volume("friend", "nas");
    let stored =
        || disk::shards(&nas).iter().map(|shard| shard.metadata().expect("there").len()).sum::<u64>();
    let before = stored();
    cluster.stop("friend");
    cluster.start("friend");
    cluster.introduce("friend", "studio");
    cluster.until_online("friend", 3);

    let files = one(&card, "B.CR3", 7, 20_000);
    cluster.ingest("friend", &card, "Iceland");
    cluster.until("studio", "each photo counts once", |status| {
        shoot_of(status, "Iceland").is_some_and(|shoot| shoot["files"] == 2 && shoot["verdict"] == "safe")
    });
    assert!(stored() < before * 3 / 2, "{before} bytes have become {}", stored());
    assert_same(&files, &cluster.restore_all("studio", "back", &[]).join("Iceland"));
}

#[test]
fn the_plan_names_a_place_that_is_off_and_continues_when_it_answers() {
    let (mut cluster, work, files) = after_a_fire(600_000);
    cluster.stop("cloud");
    let recover = recover_words(&cluster, "new", &["--yes", "--timeout", "5s"]);
    let plan = cluster.ask("new", &recover).exit(3)["plan"].clone();
    assert!(plan["next"].as_str().is_some_and(|next| next.contains("cloud")), "{plan:#}");

    cluster.start("new");
    cluster.start("cloud");
    cluster.introduce("cloud", "new");
    until_back(&files, &work);
    until_all_safe(&cluster, "new");
    assert_same(&files, &work);
}
