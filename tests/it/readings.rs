//! A card cannot edit, and a placeholder is not a photo.

use std::path::Path;
use std::time::{Duration, SystemTime};

use serde_json::Value;

use crate::notify::webhook;
use crate::reused::{contents, recorded, work_in};
use crate::support::camera::{jpeg, raw};
use crate::support::folders::not_backed_up;
use crate::support::http::Http;
use crate::support::photos::write;
use crate::support::web::WebServer;
use crate::support::{Cluster, assert_same, eventually, fs, tree, warns};
use crate::words;

fn photo(second: u8) -> Vec<u8> {
    jpeg("Z8", &format!("2021:11:21 14:30:{second:02}"))
}

/// Writes a file as a reader gives it: the date stays, whatever the bytes are.
fn give(folder: &Path, name: &str, bytes: &[u8]) {
    write(folder, name, bytes);
    let file = std::fs::File::options().write(true).open(folder.join(name)).expect("opens");
    file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(1_637_505_000)).expect("dated");
}

fn damaged(document: &Value) -> Vec<&str> {
    let files = document["files_damaged"].as_array().expect("a list");
    files.iter().filter_map(|file| Path::new(file["path"].as_str()?).file_name()?.to_str()).collect()
}

#[test]
fn damaged_files_hold_their_card_until_they_are_read_whole_or_accepted() {
    let mut cluster = Cluster::easily_safe();
    let [work, card] = ["work", "card"].map(|name| cluster.place(name));
    work_in(&cluster, "studio", &work);
    let ingest = words!["ingest", card, "--shoot", "Smith", "--wait", "safe"];
    let mut zeroed = photo(2);
    let half = zeroed.len() / 2;
    zeroed[half..].fill(0);
    give(&card, "1.JPG", &photo(1)[..half]);
    give(&card, "2.JPG", &zeroed);
    give(&card, "3.JPG", b"");
    give(&card, "4.JPG", photo(4).strip_suffix(b"\xff\xd9").expect("its end marker"));
    for new in [4, 0] {
        let taken = cluster.ask("studio", &ingest).done();
        assert_eq!(taken["files_new"], new);
        assert_eq!(damaged(&taken), ["1.JPG", "2.JPG", "3.JPG"]);
        assert_eq!(taken["safe_to_format"], false);
        assert_eq!(taken["sources"][0]["safe_to_format"], false);
    }

    assert!(cluster.status("studio")["warnings"].to_string().contains("3 files looked damaged"));

    give(&card, "1.JPG", &photo(1));
    give(&card, "2.JPG", &photo(2));
    cluster.ask("studio", &words!["watch", "leave-out"]).done();
    assert_eq!(damaged(&cluster.ask("studio", &ingest).done()), ["3.JPG"]);
    assert_eq!(contents(&work), contents(&card), "the whole files replace the damaged copies");

    assert_eq!(cluster.ask("studio", &words!["watch", "leave-out", card]).done()["accepted"], 1);
    cluster.kill("studio");
    cluster.start("studio");
    assert_eq!(cluster.ask("studio", &ingest).done()["safe_to_format"], true);
}

#[test]
fn accepting_a_damaged_card_does_not_accept_an_earlier_card_at_the_same_path() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    let is_safe_to_format = |number: u8| {
        let _ = fs::remove_dir_all(&card);
        let whole = photo(number);
        give(&card, &format!("{number}.JPG"), &whole[..whole.len() / 2]);
        let taken =
            cluster.ask("studio", &words!["ingest", card, "--shoot", "Smith", "--wait", "safe"]).done();
        taken["safe_to_format"] == true
    };
    assert_eq!([1, 2].map(is_safe_to_format), [false, false]);
    assert_eq!(cluster.ask("studio", &words!["watch", "leave-out", card]).done()["accepted"], 1);
    assert_eq!([2, 1].map(is_safe_to_format), [true, false]);
}

#[test]
fn the_page_of_an_earlier_card_accepts_that_card_and_not_the_last_one() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    let path = card.to_str().expect("UTF-8");
    let owner = Http::of(&cluster, "studio");
    let page_with = |job: &str, words: &str| {
        eventually(|| {
            let page = owner.get(job).text();
            if page.contains(words) { Ok(page) } else { Err(page) }
        })
    };
    let [first, second] = [1, 2].map(|number| {
        let _ = fs::remove_dir_all(&card);
        let whole = photo(number);
        give(&card, &format!("{number}.JPG"), &whole[..whole.len() / 2]);
        let job =
            owner.post("/add/card", &[("folder", path), ("shoot", "Smith")]).header("location").to_owned();
        page_with(&job, "Accept the damaged files");
        job
    });

    let page = page_with(&first, "Accept the damaged files");
    let (_, field) = page.split_once(r#"name="import" value=""#).expect("the button names the card");
    let (import, _) = field.split_once('"').expect("an attribute");
    owner.post("/settings/folders/leave-out", &[("path", path), ("import", import)]);
    page_with(&first, "Fully backed up: yes");
    page_with(&second, "Accept the damaged files");
}

#[test]
fn page_and_alert_wait_until_a_damaged_file_is_accepted() {
    let cluster = Cluster::easily_safe();
    let hook = WebServer::start();
    webhook(&cluster, "studio", &hook);
    let [card, other] = ["card", "other"].map(|name| cluster.place(name));
    give(&card, "1.JPG", &photo(1));
    give(&card, "2.JPG", b"");
    let owner = Http::of(&cluster, "studio");
    let job = owner.post("/add/card", &[("folder", card.to_str().expect("UTF-8")), ("shoot", "Smith")]);
    let until = |words: &str| {
        eventually(|| {
            let page = owner.get(job.header("location")).text();
            if page.contains(words) { Ok(()) } else { Err(page) }
        });
    };
    until("Accept the damaged files");
    until("Fully backed up: not yet");
    (3..=5).for_each(|number| give(&other, &format!("{number}.JPG"), &photo(number)));
    cluster.ingest("studio", &other, "Jones");
    hook.until("the sound card", |arrived| arrived.body.contains("(3 files) is SAFE"));
    assert!(!hook.arrived().iter().any(|arrived| arrived.body.contains("(2 files) is SAFE")));

    cluster.ask("studio", &words!["watch", "leave-out", card]).done();
    until("Fully backed up: yes");
    hook.until("the accepted card", |arrived| arrived.body.contains("(2 files) is SAFE"));
}

#[test]
fn a_second_reading_with_a_wrong_byte_is_kept_beside_the_first() {
    let cluster = Cluster::easily_safe();
    let [work, card] = ["work", "card"].map(|name| cluster.place(name));
    work_in(&cluster, "studio", &work);
    let ingest = words!["ingest", card, "--shoot", "Smith", "--wait", "safe"];
    let sound = raw("Z8", "2021:11:21 14:30:05");
    let mut wrong = sound.clone();
    wrong[150_000] ^= 1;
    give(&card, "1.NEF", &sound);
    cluster.ask("studio", &ingest).done();
    give(&card, "1.NEF", &wrong);
    assert_eq!(damaged(&cluster.ask("studio", &ingest).done()), ["1.NEF"]);
    for folder in [work, cluster.restore_all("studio", "latest", &["--latest"])] {
        assert!(fs::read(folder.join("Smith/1.NEF")).expect("there") == sound);
        assert!(fs::read(folder.join("Smith/1 (2).NEF")).expect("there") == wrong);
    }
    give(&card, "1.NEF", &sound);
    assert_eq!(cluster.ask("studio", &ingest).done()["safe_to_format"], true);
}

#[test]
fn empty_and_zeroed_photos_in_a_folder_are_not_backed_up_and_replace_nothing() {
    let cluster = Cluster::easily_safe();
    let jobs = cluster.place("jobs");
    (1..=3).for_each(|number| give(&jobs, &format!("{number}.JPG"), &photo(number)));
    let good = tree(&jobs);
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot", "Jobs"]).done();
    recorded(&cluster, &jobs);
    write(&jobs, "1.JPG", &vec![0; photo(1).len()]);
    write(&jobs, "2.JPG", b"");
    write(&jobs, "new.JPG", b"");
    cluster.until("studio", "all three are named", |status| {
        let named = not_backed_up(status);
        ["1.JPG", "2.JPG", "new.JPG"].iter().all(|name| named.iter().any(|path| path.ends_with(name)))
    });
    assert_same(&good, &cluster.restore_all("studio", "latest", &["--latest"]).join("Jobs"));
    fs::remove_file(jobs.join("new.JPG")).expect("removed");
    cluster.ask("studio", &words!["working", "restore", "--folder", jobs]).done();
    assert_eq!(
        tree(&jobs).into_iter().filter(|(path, _)| good.contains_key(path)).collect::<Vec<_>>(),
        Vec::from_iter(good)
    );
}

#[test]
fn damaged_files_in_several_folders_are_accepted_on_the_overview() {
    let cluster = Cluster::easily_safe();
    let archive = cluster.place("archive");
    let half = photo(2).len() / 2;
    give(&archive, "Smith/1.JPG", &photo(1));
    give(&archive, "Smith/2.JPG", &photo(2)[..half]);
    give(&archive, "Jones/3.JPG", &photo(3));
    give(&archive, "Jones/4.JPG", &photo(4)[..half]);
    cluster.ask("studio", &words!["ingest", archive, "--shoot-per-folder"]).json();
    assert!(warns(&cluster.status("studio"), "2 files looked damaged"));

    let owner = Http::of(&cluster, "studio");
    let page = eventually(|| {
        let page = owner.get("/").text();
        if page.contains("Accept these damaged files") { Ok(page) } else { Err(page) }
    });
    let (before, _) = page.split_once("Accept these damaged files").expect("the button");
    let (_, form) = before.rsplit_once("<form").expect("its form");
    let values = form.split(r#"name="path" value=""#).skip(1);
    let fields = Vec::from_iter(values.filter_map(|rest| Some(("path", rest.split_once('"')?.0))));
    assert_eq!(fields.len(), 2, "{page}");
    owner.post("/settings/folders/leave-out", &fields);
    cluster.until("studio", "both are accepted", |status| !warns(status, "looked damaged"));
}
