//! Catalogs that stay open.

use std::path::Path;

use rusqlite::Connection;

use crate::support::folders::{not_backed_up, open_catalog, until_recorded};
use crate::support::photos::write;
use crate::support::{Cluster, column, eventually, fs, warns};
use crate::words;

fn add_rows(catalog: &Connection, rows: u32, bytes: u32) {
    let sql = format!(
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {rows})
         INSERT INTO edits SELECT randomblob({bytes}) FROM n"
    );
    catalog.execute_batch(&sql).expect("committed");
}

fn rows_in(path: &Path) -> i64 {
    let catalog = Connection::open(path).expect("opens");
    let check: String = catalog.query_row("PRAGMA integrity_check", [], |row| row.get(0)).expect("checked");
    assert_eq!(check, "ok");
    catalog.query_row("SELECT count(*) FROM edits", [], |row| row.get(0)).expect("counted")
}

#[test]
fn lightroom_is_backed_up_while_it_is_open_with_its_data_folder_from_the_same_moment() {
    let cluster = Cluster::easily_safe();
    let folder = cluster.place("Lightroom");
    write(&folder, "Main.lrcat.lock", b"");
    let lightroom = Connection::open(folder.join("Main.lrcat")).expect("opens");
    let start = "PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; CREATE TABLE edits(settings)";
    lightroom.execute_batch(start).expect("created");
    // Each edit adds a row, and replaces the data folder's file by one that is named after the number of rows.
    let edit = |rows: i64| {
        write(&folder, &format!("Main.lrcat-data/{rows}.sst"), rows.to_string().as_bytes());
        add_rows(&lightroom, 1, 100);
        let _ = fs::remove_file(folder.join(format!("Main.lrcat-data/{}.sst", rows - 1)));
    };
    edit(1);
    cluster.ask("studio", &words!["watch", "add", folder]).done();
    for burst in 0..3 {
        let last = 1 + (burst + 1) * 200;
        (last - 199..=last).for_each(edit);
        until_recorded(&cluster, "studio", &folder, &format!("Main.lrcat-data/{last}.sst"));
    }
    cluster.until("studio", "all is in", |status| status["verdict"] == "safe");

    let history = cluster.ask("studio", &words!["history"]).done();
    let mut states = Vec::new();
    for (number, time) in column(&history["folders"][0]["moments"], "time").into_iter().enumerate() {
        let back = cluster.place(&format!("back {number}"));
        cluster.ask("studio", &words!["restore", "--folder", folder, "--as-of", time, "--to", back]).done();
        if back.join("Main.lrcat").exists() {
            let rows = rows_in(&back.join("Main.lrcat"));
            assert!(back.join(format!("Main.lrcat-data/{rows}.sst")).exists(), "{rows} rows");
            states.push(rows);
        }
    }
    assert_eq!(states.first(), Some(&601));
}

#[test]
fn an_open_catalog_without_a_log_waits_for_its_turn_and_is_not_safe_meanwhile() {
    let cluster = Cluster::easily_safe();
    let folder = cluster.place("darktable");
    write(&folder, "library.db.lock", b"");
    let darktable = Connection::open(folder.join("library.db")).expect("opens");
    darktable.execute_batch("PRAGMA journal_mode = MEMORY; CREATE TABLE edits(settings)").expect("created");
    cluster.ask("studio", &words!["watch", "add", folder]).done();
    until_recorded(&cluster, "studio", &folder, "library.db");

    // With 30 MB, it waits for five minutes. A file that is saved later shows that the watcher has passed it over.
    add_rows(&darktable, 30, 1_000_000);
    write(&folder, "darktablerc", b"saved later");
    until_recorded(&cluster, "studio", &folder, "darktablerc");
    let status = cluster.status("studio");
    assert!(status["verdict"] == "catching-up" && warns(&status, "library.db is open"), "{status:#}");

    drop(darktable);
    fs::remove_file(folder.join("library.db.lock")).expect("closed");
    cluster.until("studio", "it is stored", |status| status["verdict"] == "safe");
    eventually(|| {
        let back = tempfile::tempdir().expect("a folder");
        cluster.ask("studio", &words!["restore", "--folder", folder, "--to", back.path().to_owned()]).done();
        (rows_in(&back.path().join("library.db")) == 30).then_some(()).ok_or("the last rows".to_owned())
    });
}

#[test]
fn a_locked_catalog_that_cannot_be_checked_is_not_backed_up_until_it_is_closed() {
    let cluster = Cluster::easily_safe();
    let folder = cluster.place("Lightroom");
    write(&folder, "Main.lrcat.lock", b"");
    write(&folder, "Main.lrcat", b"no database");
    cluster.ask("studio", &words!["watch", "add", folder]).done();
    cluster.until("studio", "it is named", |status| not_backed_up(status) == ["Main.lrcat"]);
    fs::remove_file(folder.join("Main.lrcat.lock")).expect("closed");
    cluster.until("studio", "it is stored", |status| status["verdict"] == "safe");
}

#[test]
fn the_other_studios_hear_of_a_catalog_that_waits() {
    let mut cluster = Cluster::easily_safe();
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until_online("studio", 2);
    let folder = cluster.place("Lightroom");
    fs::create_dir_all(&folder).expect("a folder");
    cluster.ask("laptop", &words!["watch", "add", folder]).done();
    open_catalog(&cluster, "laptop", &folder, "Main.lrcat");
    cluster.until("studio", "it has heard", |status| status["concerns"].to_string().contains("elsewhere"));
    cluster.kill("laptop");
    cluster.until("studio", "it names the laptop", |status| warns(status, "laptop had 1 file not backed up"));
}
