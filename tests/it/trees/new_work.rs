//! New jobs that were never in a protected folder are named if they are on one of the owner's drives.

use super::outside::{named, photo_drive, protect_with_search};
use crate::support::photos::write;
use crate::support::{Cluster, fs};
use crate::words;

#[test]
fn new_raws_and_catalogs_beside_a_protected_folder_count() {
    let mut cluster = Cluster::easily_safe();
    let Some((point, _drive)) = photo_drive(&cluster) else { return };
    let top = point.join("Jobs");
    write(&top, "2026/Okafor/1.jpg", b"a photo");
    for number in 1..=3 {
        write(&top, &format!("2027/Smith/{number}.NEF"), &vec![number; 5000 + usize::from(number)]);
        write(&point, &format!("DCIM/100CANON/{number}.CR3"), &vec![number; 7000 + usize::from(number)]);
        write(&top, &format!("Downloads/{number}.jpg"), &vec![number; 6000 + usize::from(number)]);
    }
    write(&top, "Lightroom/Trip.lrcat", b"never protected");
    write(&top, "Session/S.cosessiondb", b"a session");
    write(&top, "Albums/digikam4.db", b"nor is this one");
    // This catalog is as the library has it, but for its log.
    let catalog = b"SQLite format 3\0 and its pages";
    write(&top, "Open/Main.lrcat", catalog);
    write(&top, "Open/Main.lrcat-wal", b"three edits");
    write(&cluster.place("card"), "Main.lrcat", catalog);
    cluster.ingest("studio", &cluster.place("card"), "Catalog");
    let _studio = protect_with_search(&mut cluster, &top.join("2026"));
    cluster.until("studio", "they are named", |status| {
        let mut all = named(status);
        all.sort_unstable();
        let card_copy = point.join("DCIM/100CANON").display().to_string();
        all == [
            &card_copy,
            "2027/Smith",
            "Albums/digikam4.db",
            "Lightroom/Trip.lrcat",
            "Open/Main.lrcat",
            "Session/S.cosessiondb",
        ]
    });
}

#[test]
fn new_raws_on_a_backup_drive_count() {
    let mut cluster = Cluster::easily_safe();
    let Some((point, _drive)) = photo_drive(&cluster) else { return };
    let jobs = cluster.place("Jobs");
    write(&jobs, "Okafor/1.jpg", b"a photo");
    let backup = point.join("Safelight");
    fs::create_dir_all(&backup).expect("made");
    cluster.ask("studio", &words!["volume", "add", backup]).done();
    for number in 1..=3 {
        write(&point, &format!("Jobs/Smith/{number}.NEF"), &vec![number; 5000 + usize::from(number)]);
    }
    let _studio = protect_with_search(&mut cluster, &jobs);
    let status = cluster.until("studio", "it is named", |status| named(status) == ["Smith"]);
    assert_ne!(status["verdict"], "safe");
}
