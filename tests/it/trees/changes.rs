//! Edits of a photo's metadata are told from damage, whatever else happens to the file.

use std::path::Path;

use safelight_platform::fs::file::open_to_change_metadata;

use super::{Plugged, studio};
use crate::reused::recorded;
use crate::support::folders::{not_backed_up, until_files};
use crate::support::photos::write;
use crate::support::{Cluster, eventually, fs, tree, warns};
use crate::words;

/// Changes a file as `exiftool -P` does, or a bad cable: its date stays.
fn change_keeping_date(path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let date = path.metadata().and_then(|meta| meta.modified()).expect("dated");
    let mut bytes = fs::read(path).expect("readable");
    change(&mut bytes);
    fs::write(path, bytes).and_then(|()| open_to_change_metadata(path)?.set_modified(date)).expect("changed");
}

fn correct_the_hour(photo: &mut [u8]) {
    let at = photo.windows(4).position(|text| text == b" 14:").expect("its time");
    photo[at + 2] = b'5';
}

fn latest(cluster: &Cluster, name: &str) -> Vec<u8> {
    let back = tempfile::tempdir().expect("a folder");
    cluster.ask("studio", &words!["restore", "Smith", "--latest", "--to", back.path()]).done();
    fs::read(back.path().join("DCIM").join(name)).expect(name)
}

#[test]
fn a_corrected_time_is_an_edit_and_a_flipped_bit_is_damage() {
    let (cluster, work) = studio();
    recorded(&cluster, &work);
    for name in ["IMG_1.NEF", "IMG_1.JPG"] {
        change_keeping_date(&work.join("Smith").join(name), |photo| correct_the_hour(photo));
    }
    recorded(&cluster, &work);
    for name in ["IMG_1.NEF", "IMG_1.JPG"] {
        assert!(latest(&cluster, name) == fs::read(work.join("Smith").join(name)).expect(name), "{name}");
    }

    let good = tree(&work);
    fs::rename(work.join("Smith/IMG_3.JPG"), work.join("Smith/best.JPG")).expect("renamed");
    for name in ["IMG_2.NEF", "best.JPG"] {
        change_keeping_date(&work.join("Smith").join(name), |photo| {
            let at = photo.len() - 100;
            photo[at] ^= 2;
        });
    }
    cluster.until("studio", "both are held", |status| not_backed_up(status) == ["IMG_2.NEF", "best.JPG"]);
    cluster.ask("studio", &words!["working", "restore"]).done();
    assert_eq!(tree(&work)[Path::new("Smith/best.JPG")], good[Path::new("Smith/IMG_3.JPG")]);
}

#[test]
fn photos_that_are_captioned_and_renamed_at_once_have_moved() {
    let (cluster, work) = studio();
    recorded(&cluster, &work);
    for at in 1..=3 {
        let old = work.join(format!("Smith/IMG_{at}.JPG"));
        let photo = fs::read(&old).expect("readable");
        fs::remove_file(old).expect("renamed");
        write(
            &work,
            &format!("Smith/Smith-{at}.jpg"),
            &[&photo[..2], b"\xff\xfe\0\x07Smith", &photo[2..]].concat(),
        );
    }
    recorded(&cluster, &work);
    assert!(latest(&cluster, "IMG_2.JPG") == fs::read(work.join("Smith/Smith-2.jpg")).expect("captioned"));
    assert_eq!(cluster.ask("studio", &words!["send", "Smith"]).done()["files"], 9);
}

#[test]
fn a_damaged_photo_that_is_deleted_comes_back_as_the_latest() {
    let (cluster, work) = studio();
    recorded(&cluster, &work);
    let photo = work.join("Smith/IMG_1.NEF");
    let good = fs::read(&photo).expect("readable");
    fs::write(&photo, &good[..2000]).expect("cut short");
    recorded(&cluster, &work);
    fs::remove_file(&photo).expect("deleted");
    recorded(&cluster, &work);
    cluster.ask("studio", &words!["working", "restore", "--only", "Smith/IMG_1.NEF"]).done();
    assert!(fs::read(&photo).expect("back") == good && latest(&cluster, "IMG_1.NEF") == good);
}

#[test]
fn a_save_that_only_the_other_studio_saw_on_their_drive_is_no_conflict() {
    let mut cluster = Cluster::easily_safe();
    let top = cluster.place("media/T7");
    let Some(_drive) = Plugged::at(&top, &cluster.place("image"), "ext4") else { return };
    write(&top, "Jobs/Smith/1.CR3", b"a photo");
    write(&top, "Jobs/Smith/1.xmp", b"as shot");
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    let jobs = top.join("Jobs");
    let files_on = |cluster: &Cluster, node, files: u64| {
        cluster.until(node, "it has the saves", |status| {
            status["verdict"] == "safe" && status["shoots"][0]["files"] == files
        })
    };
    for node in ["studio", "laptop"] {
        cluster.ask(node, &words!["watch", "add", jobs, "--shoot-per-folder"]).done();
        files_on(&cluster, "laptop", 2);
    }
    cluster.stop("laptop");
    write(&jobs, "Smith/1.xmp", b"at the desk");
    until_files(&cluster, "Smith", 3);
    cluster.ask("studio", &words!["watch", "remove", jobs]).done();
    fs::rename(&jobs, top.join(".away")).expect("hidden");
    cluster.start("laptop");
    eventually(|| {
        (cluster.status("laptop")["shoots"][0]["files"] == 3)
            .then_some(())
            .ok_or("not heard of yet".to_owned())
    });
    write(&top, ".away/Smith/1.xmp", b"on the road again");
    fs::rename(top.join(".away"), &jobs).expect("back");
    assert!(!warns(&files_on(&cluster, "laptop", 4), "conflicting edits"));
}

#[test]
fn photos_that_are_damaged_on_their_way_to_another_folder_do_not_replace_the_good_ones() {
    let (cluster, work) = studio();
    let drive = cluster.place("drive");
    fs::create_dir_all(&drive).expect("a folder");
    cluster.ask("studio", &words!["watch", "add", drive, "--shoot-per-folder"]).done();
    recorded(&cluster, &work);
    let good = tree(&work);
    let on_the_way = cluster.place("cable");
    fs::rename(work.join("Smith"), &on_the_way).expect("moved");
    change_keeping_date(&on_the_way.join("IMG_1.NEF"), |photo| photo[150_000] ^= 2);
    change_keeping_date(&on_the_way.join("IMG_2.JPG"), |photo| photo.truncate(photo.len() / 2));
    change_keeping_date(&on_the_way.join("IMG_3.JPG"), |photo| correct_the_hour(photo));
    let mut plain_copy = fs::read(on_the_way.join("IMG_2.NEF")).expect("readable");
    plain_copy[150_000] ^= 2;
    fs::write(on_the_way.join("IMG_2.NEF"), plain_copy).expect("copied with a new date");
    let retagged = tree(&on_the_way)[Path::new("IMG_3.JPG")];
    fs::rename(&on_the_way, drive.join("Smith")).expect("moved");

    cluster.until("studio", "all three are named", |status| {
        not_backed_up(status) == ["IMG_1.NEF", "IMG_2.NEF"] && warns(status, "IMG_2.JPG")
    });
    cluster.ask("studio", &words!["working", "restore", "--folder", drive]).done();
    cluster
        .ask("studio", &words!["working", "restore", "--folder", drive, "--only", "Smith/IMG_2.JPG"])
        .done();
    let mut now = tree(&drive);
    now.retain(|path, _| path.starts_with("Smith"));
    assert_eq!(now.insert("Smith/IMG_3.JPG".into(), good[Path::new("Smith/IMG_3.JPG")]), Some(retagged));
    assert_eq!(now, good);
}

#[test]
fn a_link_has_the_good_version_of_a_photo_that_was_cut_short_or_put_back() {
    let (cluster, work) = studio();
    recorded(&cluster, &work);
    let job = work.join("Smith");
    let originals = ["IMG_1.JPG", "IMG_2.JPG"].map(|name| fs::read(job.join(name)).expect(name));
    write(&job, "IMG_1.JPG", &originals[0][..originals[0].len() / 2]);
    fs::rename(job.join("IMG_2.JPG"), job.join("IMG_2.JPG_original")).expect("kept");
    write(&job, "IMG_2.JPG", &[&originals[1][..], b"a wrong caption"].concat());
    recorded(&cluster, &work);
    fs::rename(job.join("IMG_2.JPG_original"), job.join("IMG_2.JPG")).expect("put back");
    recorded(&cluster, &work);

    assert!(latest(&cluster, "IMG_2.JPG") == originals[1]);
    cluster.until("studio", "the cut photo is named", |status| warns(status, "IMG_1.JPG"));
    let sent = cluster.ask("studio", &words!["send", "Smith", "IMG_1.JPG", "IMG_2.JPG"]).done();
    assert_eq!(sent["bytes"], originals.concat().len());
}
