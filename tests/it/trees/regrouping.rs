//! Shoots follow their folders, and a card's jobs stay apart.

use std::fs::{File, FileTimes};
use std::path::Path;
use std::time::{Duration, SystemTime};

use super::{Plugged, studio};
use crate::lines::until_all_safe;
use crate::reused::{recorded, work_in};
use crate::support::cluster::shoot_of;
use crate::support::folders::until_files;
use crate::support::http::Http;
use crate::support::moments::{state, until_moment};
use crate::support::photos::{noise, write};
use crate::support::{Cluster, assert_same, column, eventually, fs, tree};
use crate::words;

#[test]
fn photos_dragged_to_another_job_become_a_shoot_that_outlasts_the_first() {
    let (cluster, work) = studio();
    recorded(&cluster, &work);
    let other = work.join("Jones");
    fs::create_dir_all(&other).expect("a folder");
    for name in ["IMG_3.NEF", "IMG_3.JPG", "IMG_3.xmp"] {
        fs::rename(work.join("Smith").join(name), other.join(name)).expect("dragged");
    }
    until_files(&cluster, "Jones", 3);
    until_files(&cluster, "Smith", 6);
    write(&other, "Web/best.jpg", b"an export");
    until_files(&cluster, "Jones", 4);
    recorded(&cluster, &work);
    let dragged = tree(&other);

    assert_eq!(cluster.ask("studio", &words!["send", "Smith"]).done()["files"], 6);
    until_all_safe(&cluster, "studio");
    cluster.ask("studio", &words!["working", "free", "Smith", "--fewer-copies"]).done();
    cluster.ask("studio", &words!["delete", "Smith", "--with-copies"]).done();
    assert_same(&dragged, &other);
    until_all_safe(&cluster, "studio");
    cluster.ask("studio", &words!["working", "free", "Jones", "--fewer-copies"]).done();
    cluster.ask("studio", &words!["working", "restore", "Jones"]).done();
    assert_same(&dragged, &other);
}

#[test]
fn photos_that_return_by_going_back_join_their_shoot_again() {
    let (cluster, work) = studio();
    (0..3).for_each(|at| write(&work, &format!("Jones/{at}.CR3"), &noise(1, at, 2_000)));
    let then = until_moment(&cluster, "studio", &work, &state(&work));
    fs::create_dir_all(work.join("Miller")).expect("a folder");
    for (number, job) in [(2, "Jones"), (3, "Miller")] {
        for name in ["NEF", "JPG", "xmp"].map(|ending| format!("IMG_{number}.{ending}")) {
            fs::rename(work.join("Smith").join(&name), work.join(job).join(name)).expect("dragged");
        }
    }
    until_files(&cluster, "Jones", 6);
    until_files(&cluster, "Miller", 3);
    until_files(&cluster, "Smith", 3);
    recorded(&cluster, &work);
    cluster.ask("studio", &words!["working", "restore", "--as-of", then]).done();
    until_files(&cluster, "Jones", 3);
    until_files(&cluster, "Smith", 9);
    assert_eq!(cluster.ask("studio", &words!["send", "Jones"]).done()["files"], 3);
}

#[test]
fn a_shoot_is_renamed_with_the_folder_that_gave_it_its_name() {
    let (cluster, work) = studio();
    for (seed, client) in [(1, "Adams"), (2, "Baker")] {
        (0..3).for_each(|at| write(&work, &format!("untitled folder/{at}.CR3"), &noise(seed, at, 2_000)));
        recorded(&cluster, &work);
        fs::rename(work.join("untitled folder"), work.join(client)).expect("named");
        until_files(&cluster, client, 3);
    }
    fs::rename(work.join("Smith"), work.join("Wedding")).expect("renamed");
    fs::rename(work.join("Adams"), work.join("Clark")).expect("renamed");
    until_files(&cluster, "Clark", 3);
    let mut names = column(&cluster.status("studio")["shoots"], "name");
    names.sort();
    assert_eq!(names, ["Baker", "Clark", "Smith"], "the name that she typed for a card stays");
}

#[test]
fn a_card_that_still_has_the_last_job_names_its_shoot_or_leaves_it_out() {
    let (cluster, work) = studio();
    let card = cluster.place("card");
    write(&card, "DCIM/IMG_9.NEF", b"the next client");
    write(&card, "DCIM/IMG_9.xmp", b"as shot");
    let only_new =
        cluster.ask("studio", &words!["ingest", card, "--shoot", "Jones", "--only-new", "--wait", "safe"]);
    assert!(only_new.err.contains("9 files are already in 'Smith'"), "{only_new:#?}");
    assert_eq!(only_new.done()["safe_to_format"], true);
    assert_eq!(tree(&work.join("Jones")).len(), 2);
    until_files(&cluster, "Jones", 2);

    let nothing_new = words!["ingest", card, "--shoot", "Clark", "--only-new", "--wait", "safe"];
    assert_eq!(cluster.ask("studio", &nothing_new).done()["safe_to_format"], true);
    assert!(shoot_of(&cluster.status("studio"), "Clark").is_none());
    assert!(
        cluster.ask("studio", &words!["ingest", card, "--shoot", "All"]).err.contains("already in 'Jones'")
    );
    until_files(&cluster, "All", 11);
}

#[test]
fn a_card_is_kept_while_the_shoot_of_its_earlier_photos_is_not_safe() {
    let (cluster, _) = studio();
    cluster.ask("studio", &words!["rule", "set", "3-2-1", "--shoot", "Smith"]);
    write(&cluster.place("card"), "DCIM/IMG_9.NEF", b"the next client");
    let ingest = words!["ingest", cluster.place("card"), "--shoot", "Jones", "--only-new", "--wait", "safe"];
    assert_eq!(cluster.ask("studio", &ingest).exit(3)["safe_to_format"], false);
}

/// Mounts a card with two photos of a wedding, and one of the next morning.
fn card_of_two_jobs(cluster: &Cluster, card: &Path) -> Option<Plugged> {
    let plugged = Plugged::at(card, &cluster.place("image"), "ext4")?;
    let _ = fs::remove_dir(card.join("lost+found"));
    for (number, hour) in [(1, 0), (2, 3), (3, 20)] {
        let name = format!("DCIM/100NZ6/DSC_{number}.NEF");
        write(card, &name, &noise(73, number, 2_000));
        let time = SystemTime::UNIX_EPOCH + Duration::from_secs(1_781_344_800 + hour * 3600);
        let times = FileTimes::new().set_modified(time);
        File::open(card.join(name)).and_then(|file| file.set_times(times)).expect("dated");
    }
    write(card, "DCIM/100NZ6/DSC_1.WAV", b"a memo, recorded days later");
    Some(plugged)
}

#[cfg(target_os = "linux")]
#[test]
fn the_terminal_offers_to_split_a_card_at_a_gap_of_hours() {
    let cluster = Cluster::easily_safe();
    let work = cluster.place("work");
    work_in(&cluster, "studio", &work);
    let card = cluster.place("media/NIKON");
    let Some(_card) = card_of_two_jobs(&cluster, &card) else { return };
    let mut terminal = crate::support::terminal::Terminal::start(
        &cluster.home("studio"),
        &words!["ingest", card, "--wait", "safe"],
    );
    terminal.until("separate shoots?");
    terminal.enter("y");
    terminal.until("(2 photos) called?");
    terminal.enter("Smith");
    terminal.until("(1 photo) called?");
    terminal.enter("Jones");
    let (exit, screen) = terminal.finish();
    assert!(exit == Some(0) && screen.contains("SAFE TO FORMAT"), "{screen}");
    assert_eq!(["Smith", "Jones"].map(|job| tree(&work.join(job)).len()), [3, 1]);
    cluster.until("studio", "nothing of the card is open", |status| status["verdict"] == "safe");
}

#[cfg(target_os = "linux")]
#[test]
fn the_page_offers_to_split_a_card_at_a_gap_of_hours() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("media/NIKON");
    let Some(_card) = card_of_two_jobs(&cluster, &card) else { return };
    let owner = Http::of(&cluster, "studio");
    let until_ms = ((1_781_344_800_u64 + 3 * 3600) * 1000).to_string();
    let field = format!("shoot-until-{until_ms}");
    assert!(owner.get("/add").text().contains(&field));
    let path = serde_json::json!(card).to_string();
    let job = owner
        .post("/add/card", &[("card", &path), ("shoot", "Jones"), ("job", &until_ms), (&field, "Smith")]);
    eventually(|| {
        let page = owner.get(job.header("location")).text();
        if page.contains("<em>safe to format") { Ok(()) } else { Err(page) }
    });
    until_files(&cluster, "Smith", 3);
    until_files(&cluster, "Jones", 1);
}

#[cfg(target_os = "linux")]
#[test]
fn the_page_of_a_card_stops_saying_safe_to_format_when_the_card_gets_new_files() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("media/NIKON");
    let Some(plugged) = card_of_two_jobs(&cluster, &card) else { return };
    let owner = Http::of(&cluster, "studio");
    let path = serde_json::json!(card).to_string();
    let job = owner.post("/add/card", &[("card", &path), ("shoot", "Jones")]);
    let page = || owner.get(job.header("location")).text();
    eventually(|| Some(page()).filter(|page| page.contains("<em>safe to format")).ok_or_else(page));

    write(&card, "DCIM/101NIKON/later.NEF", b"written after the import");
    let expect_warning = |words: &str| {
        let page = page();
        assert!(page.contains(words) && !page.contains("<em>safe to format"), "{page}");
    };
    expect_warning("The card has 1 new file");
    write(&card, "DCIM/100NZ6/DSC_1.NEF", &noise(75, 1, 2_000));
    expect_warning("The card has 2 new files");
    drop(plugged);
    expect_warning("The card has 2 new files");
}
