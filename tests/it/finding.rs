//! Looking through a library: by names, dates and cameras, and by thumbnails that outlive the studio.

use std::fs;

use crate::support::camera::{jpeg, shoot};
use crate::support::photos::write;
#[cfg(unix)]
use crate::support::terminal::Terminal;
use crate::support::{Cluster, assert_same, column, disk, tree};
use crate::words;

fn two_shoots() -> Cluster {
    let cluster = Cluster::easily_safe();
    let (a, b) = (cluster.place("a"), cluster.place("b"));
    shoot(&a, "IMG_1", "Nikon Z8", "2021:11:21 14:30:05");
    write(&a, "123456789.txt", b"123456789");
    write(&b, "Jo\u{308}rg.JPG", &jpeg("Canon EOS R6", "2019:05:11 09:00:00"));
    cluster.ingest("studio", &a, "Müller wedding");
    cluster.ingest("studio", &b, "Müller portraits");
    cluster
}

#[test]
fn files_are_found_by_what_people_remember() {
    let cluster = two_shoots();
    let find = |typed: &str| {
        let words: Vec<_> = ["find"].into_iter().chain(typed.split(' ')).map(Into::into).collect();
        column(&cluster.ask("studio", &words).done()["files"], "path").join(" ")
    };
    for typed in [
        "JÖRG",
        "joerg",
        "mueller jorg",
        "--date 2019",
        "--date ..2021-11-20",
        "--camera r6",
        "--shoot PORTR",
    ] {
        assert_eq!(find(typed), "Jo\u{308}rg.JPG", "{typed}");
    }
    assert_eq!(find("--date 2021-11-21 --kind raw,sidecar"), "DCIM/IMG_1.NEF DCIM/IMG_1.xmp");
    assert_eq!(find("wedding jorg"), "");
    cluster.ask("studio", &words!["delete", "Müller wedding", "*.JPG"]).done();
    assert_eq!(find("img_1"), "DCIM/IMG_1.NEF DCIM/IMG_1.xmp");
    // A power cut has emptied what was kept at hand.
    for file in disk::files(&cluster.home("studio").join("cache")) {
        fs::write(file, "").expect("emptied");
    }
    let shoots = cluster.ask("studio", &words!["shoots"]).done();
    assert_eq!(column(&shoots["shoots"], "last_taken"), ["2019-05-11T09:00:00", "2021-11-21T14:30:05"]);
    assert_eq!(column(&shoots["shoots"], "cover"), ["Jo\u{308}rg.JPG", "DCIM/IMG_1.NEF"]);
    let files = cluster.ask("studio", &words!["files", "WEDD"]).done();
    let text = &files["files"][0];
    assert_eq!(
        (&text["crc32"], &text["guessed"]),
        (&"cbf43926".into(), &true.into()),
        "CRC-32's check value"
    );
    assert_eq!(files["files"][2]["group"], "DCIM/IMG_1.NEF");
}

#[cfg(unix)]
#[test]
fn a_name_that_may_mean_another_shoot_is_asked_about() {
    let cluster = two_shoots();
    cluster.ask("studio", &words!["files", "muller"]).refused(&["'Müller portraits' or 'Müller wedding'"]);
    cluster.ask("studio", &words!["delete", "wedding"]).refused(&["Did you mean 'Müller wedding'"]);
    let mut terminal = Terminal::start(&cluster.home("studio"), &words!["files", "muller"]);
    terminal.until("Which shoot");
    terminal.enter("2");
    let (code, screen) = terminal.finish();
    assert!(code == Some(0) && screen.contains("IMG_1.NEF"), "{screen}");
}

#[test]
fn a_recovered_studio_shows_thumbnails_while_all_others_are_off() {
    let mut cluster = Cluster::three_sites();
    let [card, before, large, after] = ["card", "before", "large", "after"].map(|name| cluster.place(name));
    shoot(&card, "IMG_1", "Nikon Z8 of Lena", "2021:11:21 14:30:05");
    cluster.ingest("studio", &card, "Smith");
    cluster.until_safe("studio", "Smith");
    let shown = cluster.ask("studio", &words!["previews", "Smith", "--to", before]).done();
    assert_eq!((&shown["files"], &shown["without"]), (&2.into(), &1.into()));
    let thumbnail = fs::read(before.join("DCIM/IMG_1.NEF.jpg")).expect("there");
    assert_eq!(mozjpeg::Decompress::new_mem(&thumbnail).expect("a JPEG").size(), (320, 240));
    cluster.ask("studio", &words!["previews", "Smith", "--large", "--to", large]).done();
    assert!(fs::read(large.join("DCIM/IMG_1.NEF.jpg")).ok() == fs::read(card.join("DCIM/IMG_1.JPG")).ok());

    let recover =
        [cluster.recover_words("new", &cluster.address("cloud")), cluster.volume_words("new", &["ssd"])]
            .concat();
    cluster.burn("studio");
    cluster.ask("new", &recover).done();
    cluster.start("new");
    let cache = cluster.home("new").join("cache");
    // Names are tags in the cache's database; this one says that all thumbnails of a shoot are there.
    let is_whole = |database: Vec<u8>| database.windows(6).any(|name| name == b"-whole");
    cluster.until("new", "the thumbnails came", |_| fs::read(cache.join("blobs.db")).is_ok_and(is_whole));
    cluster.stop("friend");
    cluster.stop("cloud");
    cluster.ask("new", &words!["previews", "Smith", "--to", after]).done();
    assert_same(&tree(&before), &after);
    let needles = [
        ("a thumbnail".to_owned(), thumbnail[..64].to_vec()),
        ("the camera".to_owned(), b"Z8 of Lena".to_vec()),
    ];
    assert_eq!(
        disk::find(&[cache, cluster.home("cloud"), cluster.volume("cloud", "cloud")], &needles),
        [""; 0]
    );
}
