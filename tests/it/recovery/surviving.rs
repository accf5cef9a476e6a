//! The working folder has survived the computer, with changes that were never backed up.

use safelight_platform::fs::file::open_to_change_metadata;

use super::{recover_words, work_at_the_studio};
use crate::lines::until_all_safe;
use crate::reused::recorded;
use crate::support::camera::jpeg;
use crate::support::folders::not_backed_up;
use crate::support::photos::write;
use crate::support::{Cluster, assert_same, eventually, fs, tree, warns};
use crate::trees::Plugged;
use crate::words;

#[test]
fn a_recovery_replaces_no_suspect_photo_and_mixes_no_catalog() {
    let mut cluster = Cluster::three_sites();
    let (work, _) = work_at_the_studio(&cluster, 20_000);
    let stored = [("", "imported"), ("-data/a.sst", "a mask"), ("-data/b.sst", "an old mask")];
    stored.iter().for_each(|(part, text)| write(&work, &format!("c.lrcat{part}"), text.as_bytes()));
    recorded(&cluster, &work);
    until_all_safe(&cluster, "studio");
    cluster.burn("studio");

    write(&work, "c.lrcat", b"developed since");
    fs::remove_file(work.join("c.lrcat-data/b.sst")).expect("dropped");
    let photo = work.join("Adams/A.CR3");
    let date = photo.metadata().and_then(|meta| meta.modified()).expect("dated");
    let mut bytes = fs::read(&photo).expect("readable");
    bytes[19_000] ^= 1;
    fs::write(&photo, bytes)
        .and_then(|()| open_to_change_metadata(&photo)?.set_modified(date))
        .expect("changed");
    let as_it_survived = tree(&work);

    cluster.ask("new", &recover_words(&cluster, "new", &["--yes"])).exit(3);
    cluster.start("new");
    cluster.until("new", "it asks about the photo", |status| not_backed_up(status) == ["A.CR3"]);
    eventually(|| {
        let is_back = |(part, text): &(&str, &str)| {
            fs::read(work.join(format!("c (other 2).lrcat{part}"))).is_ok_and(|back| back == text.as_bytes())
        };
        stored.iter().all(is_back).then_some(()).ok_or_else(|| format!("{:?}", tree(&work).keys()))
    });
    let mut now = tree(&work);
    now.retain(|path, _| !path.to_string_lossy().contains("(other 2)"));
    assert_eq!(now, as_it_survived);
}

#[test]
fn on_a_drive_that_survived_moved_photos_stay_and_damaged_ones_are_mended_or_named() {
    let mut cluster = Cluster::three_sites();
    let top = cluster.place("media/T7");
    let Some(_drive) = Plugged::at(&top, &cluster.place("image"), "ext4") else { return };
    let jobs = top.join("Jobs");
    let photo = |at: u8| jpeg("Z8", &format!("2021:11:21 14:3{at}:00"));
    let cut_short = |path: &str, at| write(&jobs, path, &photo(at)[..photo(at).len() / 2]);
    for (at, path) in (1..).zip(["Smith/1.JPG", "Smith/2.JPG", "Adams/3.JPG", "Adams/4.JPG"]) {
        write(&jobs, path, &photo(at));
    }
    cluster.ask("studio", &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
    recorded(&cluster, &jobs);
    cut_short("Adams/4.JPG", 4);
    recorded(&cluster, &jobs);
    until_all_safe(&cluster, "studio");
    cluster.until("studio", "it names the photo", |status| warns(status, "4.JPG"));
    until_all_safe(&cluster, "studio");
    cluster.burn("studio");

    fs::rename(jobs.join("Smith"), jobs.join("Smith John")).expect("renamed");
    write(&jobs, "Smith/1.JPG", &photo(5));
    let wanted = tree(&jobs);
    cut_short("Adams/3.JPG", 3);
    cluster.ask("new", &recover_words(&cluster, "new", &["--yes"]));
    cluster.start("new");
    cluster.until("new", "it still names the photo", |status| warns(status, "4.JPG"));
    assert_same(&wanted, &jobs);
}
