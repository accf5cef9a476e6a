//! Who may see what: photos come back with the rights they had, and what is secret is closed to others or pointed out.

use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

use rustix::process::geteuid;

use crate::released::{RELEASES, unpack};
use crate::support::Cluster;
use crate::support::disk::files;
use crate::support::photos::{noise, write};
use crate::support::process::{Job, command};
use crate::support::terminal::Terminal;
use crate::words;

fn rights(path: &Path) -> u32 {
    fs::metadata(path).expect("there").permissions().mode() & 0o7777
}

fn set_rights(path: &Path, rights: u32) {
    fs::set_permissions(path, fs::Permissions::from_mode(rights)).expect("ours");
}

#[test]
fn files_come_back_with_the_rights_they_had() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let card = cluster.place("card");
    let photos = [("all.NEF", 0o644), ("team.NEF", 0o660), ("mine.NEF", 0o600), ("locked.NEF", 0o440)];
    for (number, (name, rights)) in (0..).zip(photos) {
        write(&card, &format!("DCIM/{name}"), &noise(400, number, 10_000));
        set_rights(&card.join("DCIM").join(name), rights);
    }
    write(&card, "DCIM/rename.sh", b"#!/bin/sh\n");
    set_rights(&card.join("DCIM/rename.sh"), 0o4755);
    cluster.ingest("studio", &card, "Smith");

    let restored = cluster.restore_all("studio", "restored", &[]).join("Smith");
    cluster.stop("studio");
    let to = cluster.place("salvaged");
    let drive = cluster.volume("studio", "hdd");
    cluster.homeless(&words!["salvage", drive, "--phrase-file", cluster.phrase(), "--to", to]).done();
    for back in [restored, to.join("Smith")] {
        for (name, had) in photos {
            assert_eq!(rights(&back.join("DCIM").join(name)), had, "{name}");
        }
        assert_eq!(rights(&back.join("DCIM/rename.sh")), 0o755, "it runs as whoever starts it");
        // All may read one of the files, so all get to it.
        assert_eq!((rights(&back), rights(&back.join("DCIM"))), (0o755, 0o755));
    }
}

#[test]
fn files_whose_rights_nobody_knows_are_private() {
    // The first release took no rights in.
    let cluster = Cluster::new();
    unpack(&Path::new(RELEASES).join("0c50036"), &cluster);
    let (to, phrase) = (cluster.place("salvaged"), cluster.phrase());
    let drives = [("studio", "ssd"), ("studio", "hdd"), ("friend", "nas"), ("cloud", "cloud")];
    let mut salvage = words!["salvage", "--phrase-file", phrase, "--to", to].to_vec();
    salvage.extend(drives.map(|(node, medium)| cluster.volume(node, medium).into_os_string()));
    salvage.push("--json".into());
    // Whoever calls `sudo` is not whom the files belong to.
    let mut command = command(None, &salvage);
    command.env("SUDO_UID", "4000000002");
    let salvaged = Job::spawn(&cluster.place("logs"), command).finish().done();
    let advice = format!("To hand them over: sudo chown -R 4000000002: {}", to.display());
    assert!(salvaged["hand_over"].as_str().is_some_and(|said| said.ends_with(&advice)), "{salvaged}");
    let back = files(&to);
    assert!(!back.is_empty());
    for file in back {
        assert_eq!(rights(&file), 0o600, "{}", file.display());
        assert_eq!(rights(file.parent().expect("a folder")), 0o700, "{}", file.display());
    }
}

#[test]
fn a_phrase_that_others_may_come_to_is_pointed_out() {
    let cluster = Cluster::new();
    cluster.init("studio", &["hdd"]).done();
    let said_by = |kit: &[OsString]| {
        let reply = cluster.homeless(kit);
        reply.done();
        reply.err
    };
    let said = |phrase: &Path| said_by(&words!["kit", "--phrase-file", phrase]);
    let phrase = cluster.phrase();
    assert_eq!(said(&phrase), "");
    set_rights(&phrase, 0o644);
    let told = said(&phrase);
    assert!(told.contains(&format!("chmod 600 {}", phrase.display())) && told.lines().count() == 1, "{told}");
    set_rights(&phrase, 0o600);
    let cloud = cluster.place("Dropbox");
    fs::create_dir(&cloud).expect("made");
    fs::copy(&phrase, cloud.join("phrase.txt")).expect("copied");
    let read = said(&cloud.join("phrase.txt"));
    let written = said_by(&words!["kit", "--phrase-file", phrase, "--out", cloud.join("page.txt")]);
    for told in [read, written] {
        assert!(told.contains("that Dropbox copies") && told.lines().count() == 1, "{told}");
    }
}

#[test]
fn a_phrase_is_shown_to_a_person_and_to_no_log() {
    let cluster = Cluster::new();
    let home = cluster.home("a");
    let mut init = words!["init", "--name", "a", "--site", "a"].to_vec();
    init.extend(cluster.volume_words("a", &["hdd"]));
    let reply = Job::spawn(&cluster.place("logs"), command(Some(&home), &init)).finish();
    assert_eq!(reply.code, Some(2), "{reply:#?}");
    assert!(reply.out.is_empty() && reply.err.contains("--phrase-out FILE"), "{reply:#?}");
    assert!(!home.exists() && !cluster.volume("a", "hdd").exists());
    let terminal = Terminal::start(&home, &init);
    terminal.until("write them on paper");
    drop(terminal);
    assert!(!home.exists(), "nothing is made before the words were checked back");
}

#[cfg(target_os = "linux")]
#[test]
fn nobody_else_gets_at_the_memory_of_a_node() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let process = cluster.process("studio").id();
    let limits = fs::read_to_string(format!("/proc/{process}/limits")).expect("it runs");
    let core = limits.lines().find_map(|line| line.strip_prefix("Max core file size")).expect("a limit");
    assert_eq!(core.split_whitespace().take(2).collect::<Vec<_>>(), ["0", "0"], "{limits}");
    // The system takes what it tells of such a process away from whoever runs it; root has it anyway.
    let owner = fs::metadata(format!("/proc/{process}/status")).expect("it runs").uid();
    assert!(geteuid().is_root() || owner != geteuid().as_raw(), "it belongs to {owner}");
}
