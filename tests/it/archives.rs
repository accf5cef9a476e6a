//! Every file of an archive is accounted for, and an import counts in the verdict until all of it is in.

#[cfg(unix)]
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use crate::support::cluster::failures;
use crate::support::folders::{
    chmod, edit_keeping_date, lose_the_drive, not_backed_up, run_unprivileged, tally, text,
};
use crate::support::photos::write;
use crate::support::{Cluster, Reply, column, fs, tree};
use crate::words;

/// Each file holds its own name.
fn archive(cluster: &Cluster, files: &[&str]) -> PathBuf {
    let archive = cluster.place("archive");
    files.iter().for_each(|name| write(&archive, name, name.as_bytes()));
    archive
}

/// It takes no room, and longer to read than a test waits.
fn endless_film(folder: &Path) -> fs::File {
    let film = fs::File::create(folder.join("film.MOV")).expect("made");
    film.set_len(8 << 30).expect("sparse");
    film
}

fn import(cluster: &Cluster) -> Reply {
    cluster.ask("studio", &words!["ingest", cluster.place("archive"), "--shoot-per-folder", "--wait", "safe"])
}

#[test]
fn photos_at_every_level_become_shoots_and_the_rest_is_left_out_by_a_rule() {
    let cluster = Cluster::easily_safe();
    let photos = [
        "a.NEF",
        "2019/b.NEF",
        "2019/05/11/c.NEF",
        "2019/05/14 Jones/d.NEF",
        "2018/2018-06/e.NEF",
        ".NET Conf/f.NEF",
    ];
    archive(&cluster, &photos);
    let archive = archive(
        &cluster,
        &["$RECYCLE.BIN/g.NEF", "2019/.DS_Store", ".NET Conf/@eaDir/1.jpg", ".NET Conf/@eaDir/2.jpg"],
    );
    let reply = import(&cluster);
    assert!(reply.err.contains("$RECYCLE.BIN is left out"), "{}", reply.err);
    let taken = reply.done();
    assert_eq!(tally(&taken), [6, 0, 4, 0]);
    assert_eq!(column(&taken["shoots"], "shoot")[2..], ["14 Jones", "2019-05-11", "2019", "2018-06"]);
    let back = cluster.restore_all("studio", "back", &[]);
    assert_eq!(tree(&back).len(), photos.len());
    assert!(back.join("archive/a.NEF").exists() && back.join("2019-05-11/c.NEF").exists());

    // Neither a rename nor a delete is undone, and an edit is found although size and date are the same.
    cluster.ask("studio", &words!["shoot", "rename", "2018-06", "June"]).done();
    cluster.ask("studio", &words!["delete", "14 Jones"]).done();
    edit_keeping_date(&archive.join("a.NEF"), "rated");
    let said = text(&cluster, &words!["ingest", archive, "--shoot-per-folder"]);
    let sum = "10 files found: 1 stored, 4 in the library already, 5 left out (1 that you deleted from the library; 4 used by the operating system)";
    assert!(said.contains(sum), "{said}");
    let as_one = cluster.ask("studio", &words!["ingest", archive, "--shoot", "All"]).done();
    assert_eq!(tally(&as_one), [2, 5, 3, 0], "of a card the bin is taken, too");
}

#[cfg(unix)]
#[test]
fn what_cannot_be_read_is_named_until_it_is_in() {
    let mut cluster = Cluster::easily_safe();
    let archive =
        archive(&cluster, &["2018/Adams/a.NEF", "2019/Brown/b.NEF", "2019/Clark/c.NEF", "2019/Clark/d.NEF"]);
    let closed = ["2018", "2019/Brown", "2019/Clark/d.NEF"].map(|name| archive.join(name));
    closed.iter().for_each(|path| chmod(path, 0));
    symlink("elsewhere", archive.join("2017")).expect("a link");
    let studio = run_unprivileged(&mut cluster);
    assert_eq!(tally(&import(&cluster).exit(3)), [1, 0, 0, 4]);
    let again = import(&cluster).exit(3);
    assert_eq!((tally(&again), failures(&again).len()), ([0, 1, 0, 4], 4));
    drop(studio);
    cluster.start("studio");
    assert_eq!(not_backed_up(&cluster.status("studio")), ["2017", "2018", "Brown", "d.NEF"]);

    closed.iter().for_each(|path| chmod(path, 0o700));
    cluster.ingest("studio", &closed[1], "Brown");
    assert_eq!(not_backed_up(&cluster.status("studio")), ["2017", "2018", "d.NEF"]);
    fs::remove_file(archive.join("2017")).expect("removed");
    assert_eq!(tally(&import(&cluster).done()), [2, 2, 0, 0]);
    assert_eq!(cluster.status("studio")["verdict"], "safe");
}

#[test]
fn an_import_that_was_killed_is_not_safe_until_it_is_finished() {
    let mut cluster = Cluster::easily_safe();
    let archive = archive(&cluster, &["2019/New/a.NEF", "2018/Long/film.MOV", "2017/Old/b.NEF"]);
    let film = endless_film(&archive.join("2018/Long"));
    let _import = cluster.begin("studio", &words!["ingest", archive, "--shoot-per-folder"]);
    let running =
        cluster.until("studio", "the first is in", |status| not_backed_up(status) == ["Long", "Old"]);
    assert_eq!(running["verdict"], "catching-up");
    cluster.kill("studio");
    cluster.start("studio");
    let status = cluster.status("studio");
    assert!(status["verdict"] == "at-risk" && not_backed_up(&status).contains(&"Old".into()), "{status}");
    film.set_len(10).expect("short");
    assert_eq!(tally(&import(&cluster).done()), [2, 1, 0, 0]);
    assert_eq!(cluster.status("studio")["verdict"], "safe");
}

#[test]
fn a_card_that_was_stopped_is_not_made_up_for_by_the_next_card() {
    let cluster = Cluster::easily_safe();
    let (card, aside) = (archive(&cluster, &["DCIM/a.NEF"]), cluster.place("aside"));
    let film = endless_film(&card.join("DCIM"));
    let ingest = cluster.begin("studio", &words!["ingest", card, "--shoot", "Smith"]);
    cluster.until("studio", "it has begun", |status| status["not_backed_up"]["under_way"] == 2);
    ingest.kill();
    cluster.until("studio", "it has stopped", |status| status["verdict"] == "at-risk");
    fs::rename(&card, &aside).expect("pulled out");
    cluster.ingest("studio", &archive(&cluster, &["DCIM/b.NEF"]), "Smith");
    assert_eq!(not_backed_up(&cluster.ask("studio", &words!["status", "Smith"]).exit(3)), ["archive"]);
    film.set_len(10).expect("short");
    cluster.ingest("studio", &aside, "Smith");
    assert_eq!(cluster.status("studio")["verdict"], "safe");
}

#[cfg(unix)]
#[test]
fn what_failed_of_a_card_is_named_until_any_later_ingest_has_it() {
    let mut cluster = Cluster::easily_safe();
    let _studio = run_unprivileged(&mut cluster);
    for later in ["same", "around", "archive"] {
        let around = cluster.place(later);
        let (card, closed) = (around.join("Smith"), around.join("Smith/100"));
        ["100/a.NEF", "101/b.NEF"]
            .iter()
            .for_each(|name| write(&card, name, format!("{later}{name}").as_bytes()));
        chmod(&closed, 0);
        for _ in 0..2 {
            cluster.ask("studio", &words!["ingest", card, "--shoot", later]).exit(3);
            assert_eq!(not_backed_up(&cluster.ask("studio", &words!["status", later]).exit(3)), ["100"]);
        }
        cluster.ask("studio", &words!["ingest", card.join("101/b.NEF"), "--shoot", later]).done();
        cluster.ask("studio", &words!["ingest", card.join("101"), "--shoot", later]).done();
        assert_eq!(not_backed_up(&cluster.status("studio")), ["100"], "a part makes up for nothing");
        chmod(&closed, 0o700);
        let again = match later {
            "same" => words!["ingest", card, "--shoot", later].to_vec(),
            "around" => words!["ingest", around, "--shoot", later].to_vec(),
            _ => words!["ingest", around, "--shoot-per-folder"].to_vec(),
        };
        cluster.ask("studio", &again).done();
        assert_eq!(not_backed_up(&cluster.status("studio")), [""; 0], "{later}");
    }
}

#[cfg(unix)]
#[test]
fn a_card_is_not_made_up_for_by_its_twin_in_one_ingest_and_a_choice_outlasts_the_next_try() {
    let cluster = Cluster::easily_safe();
    let cards = ["slot 1", "slot 2"].map(|name| cluster.place(name));
    write(&cards[0], "a.NEF", b"on both");
    fs::create_dir_all(&cards[1])
        .and_then(|()| fs::hard_link(cards[0].join("a.NEF"), cards[1].join("a.NEF")))
        .expect("made");
    symlink("elsewhere", cards[0].join("link")).expect("a link");
    let ingest = || cluster.ask("studio", &words!["ingest", cards[0], cards[1], "--shoot", "Smith"]).exit(3);
    ingest();
    assert_eq!(not_backed_up(&cluster.status("studio")), ["link"]);
    cluster.ask("studio", &words!["watch", "leave-out"]).done();
    ingest();
    assert_eq!(cluster.ask("studio", &words!["status"]).done()["not_backed_up"]["left_out"], 1);
}

#[test]
fn what_the_library_has_lost_is_imported_again() {
    let mut cluster = Cluster::easily_safe();
    let archive = archive(&cluster, &["Smith/a.NEF", "Jones/b.NEF"]);
    import(&cluster).done();
    lose_the_drive(&mut cluster);
    // People delete a lost shoot to be rid of the warning.
    cluster.ask("studio", &words!["delete", "Jones"]).json();
    assert_eq!(tally(&import(&cluster).done()), [2, 0, 0, 0]);
    assert_eq!(tree(&cluster.restore_all("studio", "back", &[])), tree(&archive));
    cluster.until("studio", "all is safe again", |status| status["verdict"] == "safe");
}

#[test]
fn out_of_touch_neither_an_import_nor_a_watched_folder_undoes_a_delete() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    let others = [("friend", "nas"), ("cloud", "cloud"), ("parents", "hdd")];
    others.iter().for_each(|(node, drive)| cluster.join(node, &[drive]));
    cluster.until("studio", "all drives are known", |status| status["volumes"][3].is_object());
    let archive = archive(&cluster, &["Smith/a.NEF", "Smith/copied.NEF", "Smith/twice.NEF", "Jones/b.NEF"]);
    write(&archive, "Best/twice.NEF", b"Smith/twice.NEF");
    import(&cluster).done();
    cluster.ask("studio", &words!["delete", "Smith"]).done();
    cluster.ask("studio", &words!["delete", "Jones"]).done();
    // The same content with a new date.
    write(&archive, "Smith/copied.NEF", b"Smith/copied.NEF");
    for (node, _) in others {
        cluster.stop(node);
        cluster.until_away("studio", node);
    }
    let again = cluster.ask("studio", &words!["ingest", archive, "--shoot-per-folder"]).json();
    assert!(tally(&again)[2] >= 3, "{again}");
    cluster.ask("studio", &words!["watch", "add", archive.join("Jones"), "--shoot", "Jones"]).done();
    let status =
        cluster.until("studio", "the deleted photo is named", |status| not_backed_up(status) == ["b.NEF"]);
    assert_eq!(column(&status["shoots"], "name"), ["Best"]);
}

#[test]
fn waiting_for_safety_includes_what_was_imported_before() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let archive = archive(&cluster, &["Smith/a.NEF"]);
    cluster.ask("studio", &words!["ingest", archive, "--shoot-per-folder"]).done();
    cluster.ask("studio", &words!["shoot", "rename", "Smith", "Smiths"]).done();
    assert_eq!(import(&cluster).exit(3)["not_safe"][0], "Smith");
}
