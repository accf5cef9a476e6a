//! What is named to an ingest and is no card full of photos: nothing is told as stored that is not.

#[cfg(unix)]
use std::os::unix::fs::symlink;
use std::path::Path;

use serde_json::Value;

use crate::skip::skip;
use crate::support::cluster::failures;
use crate::support::photos::{handful, noise, one, write};
use crate::support::{Cluster, assert_same, fs, tree};
use crate::words;

/// What the document says of a named path.
fn source(document: &Value, path: &Path) -> (u64, Option<String>) {
    let sources = document["sources"].as_array().expect("sources");
    let own = sources.iter().find(|source| source["path"].as_str() == path.to_str()).expect("named");
    (own["files"].as_u64().expect("a count"), own["problem"].as_str().map(str::to_owned))
}

#[cfg(target_os = "linux")]
#[test]
fn a_file_is_read_to_its_end_whatever_its_told_size() {
    let cluster = Cluster::easily_safe();
    // The kernel's own files are told as empty, and are not.
    let told_empty = Path::new("/proc/version");
    let content = fs::read(told_empty).expect("Linux");
    assert!(fs::metadata(told_empty).expect("there").len() == 0 && !content.is_empty());
    let taken = cluster.ingest("studio", told_empty, "odd");
    assert_eq!(taken["bytes"].as_u64(), Some(content.len() as u64), "{taken}");
    let to = cluster.place("back");
    cluster.ask("studio", &words!["restore", "odd", "--to", to]).done();
    assert_eq!(fs::read(to.join("version")).expect("came back"), content);
    // It is known from then on, like any file.
    let again = cluster.ingest("studio", told_empty, "odd");
    assert_eq!((again["files_new"].as_u64(), again["files_known"].as_u64()), (Some(0), Some(1)), "{again}");
}

#[cfg(target_os = "linux")]
#[test]
fn a_file_that_ends_before_its_told_size_is_not_taken_for_whole() {
    let told_long = Path::new("/sys/kernel/uevent_seqnum");
    let (Ok(meta), Ok(content)) = (fs::metadata(told_long), fs::read(told_long)) else {
        return skip(&["sysfs"], format!("there is no {}", told_long.display()));
    };
    assert!(meta.len() > content.len() as u64, "the kernel tells a page");
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    handful(&card, 80);
    let taken = cluster.ask("studio", &words!["ingest", card, told_long, "--shoot", "odd"]).exit(3);
    let failed = failures(&taken);
    assert!(failed.len() == 1 && failed[0].1.contains(&format!("of its {} bytes", meta.len())), "{taken}");
    assert_eq!(taken["safe_to_format"], false, "{taken}");
}

#[test]
fn a_card_that_gives_nothing_is_named_beside_one_that_does() {
    let cluster = Cluster::easily_safe();
    let (card, empty, missing) = (cluster.place("card"), cluster.place("empty"), cluster.place("missing"));
    let went = handful(&card, 81);
    // A card that is not mounted, or was formatted: folders, and no file.
    fs::create_dir_all(empty.join("DCIM/100NIKON")).expect("made");
    for (number, nothing) in [&empty, &missing].into_iter().enumerate() {
        let shoot = format!("shoot {number}");
        let args = words!["ingest", card, nothing, "--shoot", shoot, "--wait", "safe"];
        let taken = cluster.ask("studio", &args).exit(3);
        assert_eq!((&taken["stored"], &taken["safe_to_format"]), (&true.into(), &false.into()), "{taken}");
        let failed = failures(&taken);
        assert!(failed.len() == 1 && Path::new(&failed[0].0) == nothing, "{taken}");
        assert_eq!(source(&taken, &card), (went.len() as u64, None), "{taken}");
        assert!(matches!(source(&taken, nothing), (0, Some(_))), "{taken}");
    }
    let all = cluster.ask("studio", &words!["ingest", card, "--shoot", "shoot 0", "--wait", "safe"]).done();
    assert_eq!(all["safe_to_format"], true, "{all}");
}

#[test]
fn an_ingest_that_finds_nothing_has_failed() {
    let cluster = Cluster::easily_safe();
    let (empty, missing) = (cluster.place("empty"), cluster.place("missing"));
    fs::create_dir(&empty).expect("made");
    for paths in [vec![&empty], vec![&missing], vec![&empty, &missing]] {
        let mut args = words!["ingest", "--shoot", "none"].to_vec();
        args.extend(paths.iter().map(|path| path.as_os_str().to_owned()));
        let said = cluster.ask("studio", &args).refused(&["nothing was stored", "keep the card"]);
        assert!(paths.iter().all(|path| said.contains(&path.display().to_string())), "{said}");
    }
    let shoots = cluster.ask("studio", &words!["shoots"]).done();
    assert_eq!(shoots["shoots"].as_array().map(Vec::len), Some(0), "{shoots}");
}

#[cfg(unix)]
#[test]
fn what_nodes_keep_for_themselves_is_no_photo() {
    let cluster = Cluster::easily_safe();
    // A person's own folder: photos, the home and the drive of another node, and a link to the home of this one.
    let mine = cluster.place("mine");
    let went = one(&mine, "Pictures/1.NEF", 82, 90_000);
    let (home, volume, phrase) =
        (mine.join(".safelight"), mine.join("volume"), cluster.place("other phrase"));
    let init = words![
        "--home",
        home,
        "init",
        "--name",
        "b",
        "--site",
        "b",
        "--volume",
        volume,
        "--phrase-out",
        phrase
    ];
    cluster.homeless(&init).done();
    let taken = cluster.ask("studio", &words!["ingest", mine, "--shoot", "all", "--wait", "safe"]).done();
    assert_eq!(taken["files_new"], 1, "{taken}");
    assert_eq!(taken["safe_to_format"], false, "a node lives there: {taken}");
    let to = cluster.place("back");
    cluster.ask("studio", &words!["restore", "all", "--to", to]).done();
    assert_same(&went, &to);

    let link = cluster.place("link");
    symlink(cluster.home("studio"), &link).expect("a link");
    for own in [&link, &cluster.home("studio"), &home, &volume, &volume.join("safelight/store")] {
        cluster.ask("studio", &words!["ingest", own, "--shoot", "own"]).refused(&["Safelight's own data"]);
    }
}

#[test]
fn what_only_an_absent_drive_has_is_stored_again() {
    let mut cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    let went = handful(&card, 83);
    let first = cluster.ingest("studio", &card, "Smith");
    assert_eq!(first["files_new"].as_u64(), Some(went.len() as u64), "{first}");

    // The drive is unplugged, and another one is there.
    let (path, drawer) = (cluster.volume("studio", "hdd"), cluster.place("drawer"));
    cluster.stop("studio");
    fs::rename(&path, &drawer).expect("unplugged");
    cluster.start("studio");
    let new = format!("{},media=ssd", cluster.volume("studio", "ssd").display());
    cluster.ask("studio", &words!["volume", "add", new]).done();
    let again = cluster.ingest("studio", &card, "Smith again");
    assert_eq!(again["files_new"].as_u64(), Some(went.len() as u64), "{again}");
    let to = cluster.place("back without the drive");
    cluster.ask("studio", &words!["restore", "Smith again", "--to", to]).done();
    assert_same(&went, &to);
    // Now they are known from a drive that is there.
    let known = cluster.ingest("studio", &card, "Smith again");
    assert_eq!(known["files_known"].as_u64(), Some(went.len() as u64), "{known}");

    // With the old drive back both stand.
    cluster.stop("studio");
    fs::rename(&drawer, &path).expect("plugged in");
    cluster.start("studio");
    let back = cluster.restore_all("studio", "back", &[]);
    assert_same(&went, &back.join("Smith"));
    assert_same(&went, &back.join("Smith again"));
}

#[cfg(target_os = "linux")]
#[test]
fn a_refusal_names_the_file_the_user_and_the_next_step() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    write(&card, "1.NEF", &noise(84, 0, 1_000));
    // Nobody may read this one, not even root.
    let closed = Path::new("/sys/bus/platform/drivers_probe");
    let taken = cluster.ask("studio", &words!["ingest", card, closed, "--shoot", "closed"]).exit(3);
    let failed = failures(&taken);
    assert_eq!((failed.len(), Path::new(&failed[0].0)), (1, closed), "{taken}");
    for part in ["Permission denied", "runs as user", "Give that user permission"] {
        assert!(failed[0].1.contains(part), "no '{part}' in {taken}");
    }
    assert_eq!(tree(&card).len() as u64, taken["files_new"], "{taken}");
}

#[cfg(unix)]
#[test]
fn each_card_has_its_own_lights_and_a_second_slot_is_compared() {
    let cluster = Cluster::easily_safe();
    let [a, b, other] = ["A", "B", "other"].map(|name| cluster.place(name));
    for (card, frames) in [(&a, 0..2), (&b, 0..5), (&other, 7..9)] {
        frames.for_each(|frame| write(card, &format!("DCIM/{frame}.NEF"), &noise(85, frame, 900)));
    }
    write(&a, ".Spotlight-V100/store.db", b"litter");
    write(&a, ".Trashes/501/9.txt", b"may be somebody's work");
    symlink("nowhere", other.join("link")).expect("a link");
    let taken = cluster.ask("studio", &words!["ingest", a, b, other, "--shoot", "slots"]).exit(3);
    let told = |at: usize| {
        ["files", "copied", "safe_to_format", "only_here"]
            .map(|key| taken["sources"][at][key].to_string())
            .join(" ")
    };
    assert_eq!([0, 1, 2].map(told), ["3 true true 0", "5 true true 3", "2 false false null"]);
    assert_eq!(taken["left_out"].to_string(), r#"[".Spotlight-V100"]"#);
}
