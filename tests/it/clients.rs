//! A file that the library knows never pulls a folder of the working folder into another client's shoot.

use std::path::PathBuf;

use crate::support::folders::until_files;
use crate::support::photos::write;
use crate::support::{Cluster, fs};
use crate::words;

const OLD: [&str; 4] = ["1.jpg", "2.jpg", "3.jpg", "logo.png"];

/// A studio with the shoot "Acme", whose files hold their names, and an empty working folder.
fn studio() -> (Cluster, PathBuf) {
    let cluster = Cluster::easily_safe();
    let (card, work) = (cluster.place("card"), cluster.place("work"));
    OLD.iter().for_each(|name| write(&card, name, name.as_bytes()));
    cluster.ingest("studio", &card, "Acme");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    cluster.ask("studio", &words!["naming", "set", "{shoot}/{stem}{ext}"]).done();
    (cluster, work)
}

#[test]
fn leftover_frames_claim_no_folder_even_if_they_arrive_first() {
    let (cluster, work) = studio();
    OLD[..3].iter().for_each(|name| write(&work.join("Jones/DCIM"), name, name.as_bytes()));
    write(&work, "Brown/logo.png", b"logo.png");
    write(&work, "Brown/RAW/1.NEF", b"of the Browns");
    until_files(&cluster, "Brown", 1);
    write(&work, "Jones/DCIM/4.jpg", b"of the Joneses");
    until_files(&cluster, "Jones", 1);
    until_files(&cluster, "Acme", 4);
}

#[test]
fn a_photo_that_is_moved_or_shared_takes_no_folder_along() {
    let (cluster, work) = studio();
    cluster.ask("studio", &words!["working", "restore", "Acme"]).done();
    write(&work, "Jones/4.jpg", b"of the Joneses");
    fs::rename(work.join("Acme/3.jpg"), work.join("Jones/3.jpg")).expect("moved");
    write(&work, "Brown/logo.png", b"logo.png");
    write(&work, "Brown/a.jpg", b"of the Browns");
    until_files(&cluster, "Jones", 2);
    until_files(&cluster, "Brown", 2);
    // Of that folder the library now has the logo alone, in the other client's shoot.
    cluster.ask("studio", &words!["delete", "Brown"]).done();
    write(&work, "Brown/b.jpg", b"one more");
    until_files(&cluster, "Brown", 1);
    until_files(&cluster, "Acme", 3);
}

#[test]
fn a_restored_folder_with_the_name_of_its_shoot_belongs_to_it() {
    let (cluster, work) = studio();
    let folder = work.join("Clients/2026-03-01 Acme");
    cluster.ask("studio", &words!["restore", "Acme", "--to", folder]).done();
    write(&folder, "Exports/best.jpg", b"an export");
    until_files(&cluster, "Acme", 5);
}

#[test]
fn a_shoot_whose_name_begins_with_a_dot_gets_a_visible_folder() {
    let (cluster, work) = studio();
    write(&cluster.place("talks"), "1.NEF", b"a talk");
    cluster.ingest("studio", &cluster.place("talks"), ".NET Conf");
    fs::write(work.join("_NET Conf/1.xmp"), "an edit").expect("the folder is there");
    until_files(&cluster, ".NET Conf", 2);
}
