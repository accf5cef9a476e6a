//! The ZIP of a link, as other programs read it.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::File;
use std::io::Read;
#[cfg(unix)]
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::client::{Client, send};
use crate::released::{releases, unpack};
use crate::support::disk::write_at;
use crate::support::photos::{odd, one, wedding, write};
use crate::support::{Cluster, assert_same, disk, fs, tree};
use crate::words;

#[track_caller]
fn run(command: &mut Command) {
    let done = command.output().expect("it is installed");
    assert!(done.status.success(), "{done:?}");
}

/// Has `unzip` test a ZIP and Python unpack it; gives the folder.
fn unpacked(cluster: &Cluster, zip: &[u8]) -> PathBuf {
    let (file, folder) = (cluster.place("all.zip"), cluster.place("unpacked"));
    fs::write(&file, zip).expect("written");
    run(Command::new("unzip").arg("-t").arg(&file));
    run(Command::new("python3").args(["-X", "utf8", "-m", "zipfile", "-e"]).arg(&file).arg(&folder));
    folder
}

fn client_of(cluster: &Cluster, card: &Path) -> Client {
    cluster.ingest("studio", card, "Wedding");
    Client::open(cluster, &send(cluster, &["Wedding"]))
}

fn length(client: &Client) -> usize {
    client.ask("HEAD", "/zip").header("content-length").parse().expect("known beforehand")
}

/// The ZIP out of ranges of `step` bytes, the last of them asked for first.
fn in_ranges(client: &Client, step: usize) -> Vec<u8> {
    let part = |at: usize| client.part("/zip", &format!("{at}-{}", at + step - 1)).body;
    let mut parts: Vec<_> = (0..length(client)).step_by(step).rev().map(part).collect();
    parts.reverse();
    parts.concat()
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs unzip and python3"]
fn every_file_is_unpacked_under_a_safe_name_of_its_own() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    wedding(&card, 1);
    odd(&card, 2);
    for name in ["..\\..\\up.jpg", "C:\\x.jpg", "NUL.jpg", "dcim", "dot.", "dot_", "a\u{202e}gpj.exe"] {
        write(&card, name, name.as_bytes());
    }
    for name in [b"caf\xe9.jpg", b"caf\xe8.jpg"] {
        fs::write(card.join(OsStr::from_bytes(name)), name).expect("written");
    }
    let came = tree(&unpacked(&cluster, &client_of(&cluster, &card).get("/zip").body));
    let names: BTreeSet<_> = came.keys().map(|name| name.to_str().expect("text").to_lowercase()).collect();
    assert_eq!(names.len(), tree(&card).len(), "{names:?}");
    assert_eq!(BTreeSet::from_iter(came.values()), BTreeSet::from_iter(tree(&card).values()));
    for name in
        [".._.._up.jpg", "c__x.jpg", "_nul.jpg", "dcim (2)", "dot_ (2)", "a_gpj.exe", "dcim/étude (2).jpg"]
    {
        assert!(names.contains(name), "{name}: {names:?}");
    }
}

#[test]
#[ignore = "needs unzip and python3"]
fn what_a_release_took_in_is_delivered_whole_and_in_ranges() {
    for release in releases() {
        let mut cluster = Cluster::new();
        unpack(&release, &cluster);
        cluster.start("studio");
        for medium in ["ssd", "hdd"] {
            cluster.ask("studio", &words!["volume", "add", cluster.volume("studio", medium)]).done();
        }
        let client = Client::open(&cluster, &send(&cluster, &["Wedding"]));
        // Before any CRC is known, while they become known, and after.
        let zip = in_ranges(&client, 53);
        assert!(zip == client.get("/zip").body && zip == in_ranges(&client, 997));
        assert_same(&tree(&cluster.place("photos/Wedding")), &unpacked(&cluster, &zip));
    }
}

#[test]
#[ignore = "needs unzip and python3"]
fn a_file_beyond_4_gib_is_found() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    write(&card, "last.txt", b"the end");
    // The same bytes are stored once, and holes take no room.
    File::create(card.join("0.bin")).and_then(|file| file.set_len(16 << 20)).expect("made");
    cluster.ingest("studio", &card, "Wedding");
    for number in 1..=256 {
        fs::hard_link(card.join("0.bin"), card.join(format!("{number}.bin"))).expect("linked");
    }
    let client = client_of(&cluster, &card);
    let (from, zip) = (length(&client) - 100_000, cluster.place("holes.zip"));
    assert!(from > 4 << 30);
    let end = client.part("/zip", &format!("{from}-")).body;
    write_at(&zip, from as u64, &end);
    run(Command::new("unzip").arg("-t").arg(&zip).arg("last.txt"));
    let read = "import sys, zipfile; assert zipfile.ZipFile(sys.argv[1]).read('last.txt') == b'the end'";
    run(Command::new("python3").args(["-c", read]).arg(&zip));
}

#[test]
fn it_is_the_same_with_a_place_and_a_drive_away() {
    let mut cluster = Cluster::three_sites();
    wedding(&cluster.place("card"), 3);
    let client = client_of(&cluster, &cluster.place("card"));
    cluster.until_safe("studio", "Wedding");
    let whole = client.get("/zip");
    assert_eq!(whole.status, 200);
    cluster.kill("friend");
    fs::rename(cluster.volume("studio", "ssd"), cluster.place("unplugged")).expect("moved");
    assert!(client.get("/zip").body == whole.body && in_ranges(&client, 700_001) == whole.body);
}

#[test]
fn it_comes_from_other_places_when_the_studio_has_lost_its_drives() {
    let cluster = Cluster::three_sites();
    wedding(&cluster.place("card"), 5);
    let client = client_of(&cluster, &cluster.place("card"));
    cluster.until_safe("studio", "Wedding");
    let whole = client.get("/zip");
    for medium in ["ssd", "hdd"] {
        fs::rename(cluster.volume("studio", medium), cluster.place(medium)).expect("moved");
        disk::shards(&cluster.place(medium)).into_iter().for_each(|shard| drop(fs::remove_file(shard)));
    }
    assert!(whole.status == 200 && client.get("/zip").body == whole.body);
}

#[cfg(target_os = "linux")]
#[test]
fn clients_that_stand_still_take_little_memory_and_hold_nobody_up() {
    let mut cluster = Cluster::easily_safe();
    one(&cluster.place("card"), "film.mov", 4, 32 << 20);
    let client = client_of(&cluster, &cluster.place("card"));
    let status = format!("/proc/{}/status", cluster.process("studio").id());
    let mut lines: Vec<_> = (0..60).map(|_| client.stand_still()).collect();
    let whole = client.get("/zip").body;
    assert!(whole.len() > 32 << 20);
    // Without the program's own code, which is several times as large in tests.
    let status = fs::read_to_string(status).expect("the node runs");
    let held = status.split_whitespace().skip_while(|word| *word != "RssAnon:").nth(1).expect("told");
    assert!(held.parse::<u64>().expect("KiB") < 130 << 10, "{status}");
    // What was read for this one has made room for others since.
    let mut late = Vec::new();
    lines[40].read_to_end(&mut late).expect("it goes on");
    assert!(late == whole);
}
