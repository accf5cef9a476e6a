//! Two studios have worked on one job. A fetch or a takeover merges their work.

use std::path::Path;

use super::jobs::{sort, take_along, until_known};
use super::studio;
use crate::reused::recorded;
use crate::support::moments::{state, until_moment};
use crate::support::photos::write;
use crate::support::{assert_same, eventually, fs, tree, warns};
use crate::words;

#[test]
fn culls_and_renames_from_the_road_come_home_and_edits_follow_their_photos() {
    let (mut cluster, desk) = studio();
    write(&desk, "Smith/notes.txt", b"bring a ladder");
    let road = take_along(&mut cluster, &desk);
    sort(&road.join("Smith"));
    write(&desk, "Smith/IMG_1.xmp", b"developed at the desk");
    recorded(&cluster, &desk);
    until_moment(&cluster, "studio", &road, &state(&road));
    until_known(&cluster, &desk, 12);

    let fetched = cluster.ask("studio", &words!["working", "restore", "Smith"]);
    assert!(
        fetched.err.contains("IMG_1.NEF as Smith/Ceremony.NEF") && fetched.err.contains("IMG_2.NEF"),
        "{fetched:#?}"
    );
    until_moment(&cluster, "laptop", &desk, &state(&desk));
    cluster.ask("laptop", &words!["working", "restore", "Smith"]).done();
    assert_same(&tree(&road), &desk);
    assert_eq!(fs::read(desk.join("Smith/Ceremony.xmp")).expect("renamed"), b"developed at the desk");

    cluster.ask("studio", &words!["working", "restore", "--only", "Smith/IMG_2.NEF"]).done();
    cluster.ask("studio", &words!["working", "restore", "Smith"]).done();
    assert!(desk.join("Smith/IMG_2.NEF").exists(), "a photo that she has brought back stays");
}

#[test]
fn a_takeover_brings_the_desks_sorting_and_keeps_two_catalogs_apart() {
    let (mut cluster, desk) = studio();
    write(&desk, "Smith/c.lrcat", b"imported");
    let road = take_along(&mut cluster, &desk);
    write(&road, "Smith/c.lrcat", b"rated on the train");
    write(&road, "Smith/c.lrcat-data/road.sst", b"a mask");
    until_moment(&cluster, "laptop", &road, &state(&road));
    let on_the_road = tree(&road);
    // She does not answer the question about the missing files.
    fs::remove_dir_all(road.join("Smith")).expect("cleared");
    sort(&desk.join("Smith"));
    write(&desk, "Smith/c.lrcat", b"developed at the desk");
    write(&desk, "Smith/c.lrcat-data/desk.sst", b"another mask");
    until_known(&cluster, &desk, 15);
    cluster.until("laptop", "it asks", |status| warns(status, "missing"));

    cluster.ask("laptop", &words!["takeover", "studio", "--yes"]);
    let beside = |path: &Path| path.to_string_lossy().replace("c.lrcat", "c (other 2).lrcat").into();
    let mut wanted: crate::support::photos::Tree =
        tree(&desk).into_iter().map(|(path, file)| (beside(&path), file)).collect();
    wanted.extend(on_the_road.into_iter().filter(|(path, _)| path.to_string_lossy().contains("c.lrcat")));
    assert_same(&wanted, &road);
}

#[test]
fn work_from_the_road_comes_home_after_the_laptop_was_cleared() {
    let (mut cluster, desk) = studio();
    let job = Path::new("Smith");
    write(&desk.join(job), "notes.txt", b"bring a ladder");
    let road = take_along(&mut cluster, &desk);
    write(&road.join(job), "IMG_1.xmp", b"developed on the train");
    write(&road.join(job), "Final/best.jpg", b"an export");
    until_moment(&cluster, "studio", &road, &state(&road));
    let files = tree(&road);
    for path in files.keys().filter(|path| !path.ends_with("notes.txt")) {
        fs::remove_file(road.join(path)).expect("cleared");
    }
    cluster.until("laptop", "it asks", |status| warns(status, "missing"));
    cluster.ask("laptop", &words!["working", "forget"]).done();
    until_moment(&cluster, "studio", &road, &state(&road));

    eventually(|| {
        cluster.ask("studio", &words!["working", "restore", "Smith"]);
        (tree(&desk) == files).then_some(()).ok_or_else(|| format!("{:?}", tree(&desk).keys()))
    });
}

#[test]
fn a_job_that_was_cleared_from_the_laptop_comes_with_its_edits_when_it_takes_over() {
    let (mut cluster, desk) = studio();
    write(&desk, "Smith/notes.txt", b"bring a ladder");
    let road = take_along(&mut cluster, &desk);
    let clear = || {
        fs::remove_dir_all(road.join("Smith")).expect("cleared");
        cluster.until("laptop", "it asks", |status| warns(status, "missing"));
        cluster.ask("laptop", &words!["working", "forget"]).done();
    };
    write(&road, "Smith/IMG_1.xmp", b"developed on the train");
    write(&road, "Smith/Final/best.jpg", b"an export");
    until_moment(&cluster, "studio", &road, &state(&road));
    let files = tree(&road);
    clear();
    cluster.ask("laptop", &words!["takeover", "studio", "--yes"]);
    assert_same(&files, &road);

    clear();
    cluster.ask("laptop", &words!["takeover", "studio", "--yes"]);
    assert!(!road.join("Smith").exists(), "what she removes after the takeover stays removed");
}

#[test]
fn a_job_that_was_freed_on_the_laptop_comes_with_the_desks_edits_when_it_takes_over() {
    let (mut cluster, desk) = studio();
    write(&desk, "Smith/notes.txt", b"bring a ladder");
    let road = take_along(&mut cluster, &desk);
    write(&road, "Smith/Final/best.jpg", b"an export");
    until_known(&cluster, &desk, 11);
    let mut files = tree(&road);
    cluster.ask("laptop", &words!["working", "free", "Smith"]).done();
    write(&desk, "Smith/IMG_1.xmp", b"developed at the desk");
    until_known(&cluster, &desk, 12);
    cluster.ask("laptop", &words!["takeover", "studio", "--yes"]);
    files.extend(tree(&desk));
    assert_same(&files, &road);
}

#[test]
fn a_photo_that_was_dragged_into_another_job_comes_alone() {
    let (mut cluster, desk) = studio();
    write(&desk, "Smith/notes.txt", b"bring a ladder");
    let road = take_along(&mut cluster, &desk);
    fs::create_dir_all(road.join("Jones")).expect("a folder");
    for name in ["IMG_3.NEF", "IMG_3.JPG", "IMG_3.xmp"] {
        fs::rename(road.join("Smith").join(name), road.join("Jones").join(name)).expect("dragged");
    }
    crate::support::folders::until_files(&cluster, "Jones", 3);
    until_moment(&cluster, "studio", &road, &state(&road));
    assert_eq!(cluster.ask("studio", &words!["working", "restore", "Jones"]).done()["missing"], 0);
    assert_same(&tree(&road), &desk);
}

#[test]
fn a_catalog_that_is_edited_while_its_job_is_renamed_stays_one_catalog() {
    let (mut cluster, desk) = studio();
    write(&desk, "Smith/c.lrcat", b"imported");
    let road = take_along(&mut cluster, &desk);
    fs::rename(road.join("Smith"), road.join("Smith done")).expect("renamed");
    write(&road, "Smith done/c.lrcat", b"rated on the train");
    write(&road, "Smith done/c.lrcat-data/1.sst", b"a mask");
    until_moment(&cluster, "studio", &road, &state(&road));
    crate::support::folders::until_files(&cluster, "Smith", 12);
    cluster.ask("studio", &words!["working", "restore", "Smith"]).done();
    assert_same(&tree(&road), &desk);

    fs::rename(desk.join("Smith done"), desk.join("Delivered")).expect("renamed");
    recorded(&cluster, &desk);
    write(&road, "Smith done/c.lrcat", b"rated once more");
    until_moment(&cluster, "studio", &road, &state(&road));
    crate::support::folders::until_files(&cluster, "Smith", 13);
    cluster.ask("studio", &words!["working", "restore", "Smith"]).done();
    until_moment(&cluster, "laptop", &desk, &state(&desk));
    cluster.ask("laptop", &words!["takeover", "studio", "--yes"]);
    assert_same(&tree(&desk), &road);
}

#[test]
fn a_culled_photo_whose_name_was_reused_gets_advice_that_works() {
    let (mut cluster, desk) = studio();
    write(&desk, "Smith/notes.txt", b"bring a ladder");
    let road = take_along(&mut cluster, &desk);
    let culled = fs::read(road.join("Smith/IMG_2.NEF")).expect("fetched");
    for ending in ["NEF", "JPG", "xmp"] {
        let photo = |number: u8| road.join(format!("Smith/IMG_{number}.{ending}"));
        fs::rename(photo(3), photo(2)).expect("renumbered");
    }
    until_moment(&cluster, "studio", &road, &state(&road));

    let fetched = cluster.ask("studio", &words!["working", "restore", "Smith"]);
    assert_same(&tree(&road), &desk);
    assert!(
        fetched.err.contains("to another folder") && !fetched.err.contains("--only Smith/IMG_2"),
        "{fetched:#?}"
    );
    let back = cluster.place("back");
    cluster.ask("studio", &words!["restore", "Smith", "--to", &back]).done();
    assert!(tree(&back).keys().any(|path| fs::read(back.join(path)).is_ok_and(|bytes| bytes == culled)));
}
