//! Every file has one name of its own, whatever others were called on their cards: the same in lists and restores, for what is
//! deleted and taken back, on another node, and when nothing but drives is left. On a screen no name is more than text.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs;
#[cfg(unix)]
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use crate::deletion::{paths, trash};
use crate::support::cluster::{failures, no_failures, shoot_of};
use crate::support::http::Http;
use crate::support::photos::write;
use crate::support::process::{Job, command};
#[cfg(unix)]
use crate::support::terminal::Terminal;
use crate::support::{Cluster, column};
use crate::words;

type Names = BTreeMap<String, String>;

/// What these files are called, each with its content.
fn names(files: &[(&str, &str)]) -> Names {
    files.iter().map(|(name, content)| ((*name).to_owned(), (*content).to_owned())).collect()
}

/// The files in a folder.
#[track_caller]
fn there(folder: &Path) -> Names {
    let entries = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("readable").path());
    let name = |path: &Path| path.file_name().expect("a name").to_string_lossy().into_owned();
    entries.map(|path| (name(&path), fs::read_to_string(&path).expect("text"))).collect()
}

/// Takes in a card with these files.
#[track_caller]
fn take_in(cluster: &Cluster, card: &str, files: &[(&str, &str)]) {
    let folder = cluster.place(card);
    files.iter().for_each(|(name, content)| write(&folder, name, content.as_bytes()));
    cluster.ingest("studio", &folder, "w");
}

#[test]
fn two_cameras_and_an_edit_keep_their_names_everywhere() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    let same = ("2.XMP", "as always");
    take_in(&cluster, "A", &[("1.CR3", "raw A"), ("1.XMP", "edit A"), ("2.CR3", "raw A 2"), same]);
    take_in(&cluster, "B", &[("1.CR3", "raw B"), ("1.XMP", "edit B"), ("1.CR3.xmp", "more B")]);
    take_in(&cluster, "B", &[("2.CR3", "raw B 2"), same]);
    // The folders hold what was taken in before, too: by it an edit is known to be the second camera's.
    take_in(&cluster, "A", &[("1.XMP", "last edit A")]);
    take_in(&cluster, "B", &[("1.XMP", "last edit B")]);
    let all = names(&[
        ("1.CR3", "raw A"),
        ("1.XMP", "last edit A"),
        ("1 (earlier 1).XMP", "edit A"),
        ("1 (2).CR3", "raw B"),
        ("1 (2).XMP", "last edit B"),
        ("1 (2) (earlier 1).XMP", "edit B"),
        ("1 (2).CR3.xmp", "more B"),
        ("2.CR3", "raw A 2"),
        ("2.XMP", "as always"),
        ("2 (2).CR3", "raw B 2"),
        ("2 (2).XMP", "as always"),
    ]);
    let listed = || paths(&cluster, "w");
    assert_eq!(listed(), all.keys().cloned().collect::<Vec<_>>());

    // A second restore finds what the first one wrote, and each name brings its file alone.
    let back = cluster.place("back");
    let restore = words!["restore", "w", "--to", back];
    assert_eq!(cluster.ask("studio", &restore).done()["files_kept"], 0);
    assert_eq!(cluster.ask("studio", &restore).done()["files_kept"], all.len());
    assert_eq!(there(&back), all);
    for (name, content) in &all {
        let one = cluster.place(&format!("only {name}"));
        cluster.ask("studio", &words!["restore", "w", "--to", one, "--include", name]).done();
        assert_eq!(there(&one), names(&[(name, content)]));
    }

    // One of the two goes, and no other changes its name.
    for name in ["1.CR3", "2 (2).XMP"] {
        assert_eq!(cluster.ask("studio", &words!["delete", "w", name]).done()["files"], 1);
        let rest: Vec<String> = all.keys().filter(|other| *other != name).cloned().collect();
        assert_eq!(listed(), rest);
        let told = trash(&cluster, "studio");
        assert!(told.len() == 1 && told[0]["path"] == name, "{told:?}");
        assert_eq!(cluster.ask("studio", &words!["undelete", "w", name]).done()["files"], 1);
    }

    // Another computer, and bare drives.
    cluster.until("studio", "the friend has all of it", |status| {
        let sites = shoot_of(status, "w").and_then(|shoot| shoot["sites"].as_array());
        sites.is_some_and(|sites| sites.len() == 2 && sites.iter().all(|site| site["survives"] == true))
    });
    cluster.kill("studio");
    let to = cluster.place("recovered");
    let mut recover = cluster.recover_words("new", &cluster.address("friend"));
    recover.extend(words!["--to", to]);
    recover.extend(cluster.volume_words("new", &["ssd"]));
    assert!(no_failures(&cluster.ask("new", &recover).done()));
    assert_eq!(there(&to.join("w")), all);
    let (drive, to) = (cluster.volume("studio", "hdd"), cluster.place("salvaged"));
    cluster.homeless(&words!["salvage", drive, "--phrase-file", cluster.phrase(), "--to", to]).done();
    assert_eq!(there(&to.join("w")), all);
}

#[test]
fn an_edit_that_is_taken_in_again_has_its_name_back() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    take_in(&cluster, "card", &[("1.CR3", "raw"), ("1.XMP", "first"), ("2.CR3", "raw 2")]);
    take_in(&cluster, "card", &[("1.XMP", "second")]);
    take_in(&cluster, "card", &[("1.XMP", "first")]);
    let back = cluster.place("back");
    cluster.ask("studio", &words!["restore", "w", "--to", back]).done();
    let all =
        names(&[("1.CR3", "raw"), ("1.XMP", "first"), ("1 (earlier 2).XMP", "second"), ("2.CR3", "raw 2")]);
    assert_eq!(there(&back), all);
    // It is no further file.
    let status = cluster.status("studio");
    assert_eq!(shoot_of(&status, "w").expect("the shoot")["files"], all.len());
    // Nothing is new, so nothing is written.
    let again = cluster.ask("studio", &words!["ingest", cluster.place("card"), "--shoot", "w"]).done();
    assert_eq!((&again["files_new"], &again["rolls"]), (&0.into(), &serde_json::json!([])));
}

#[test]
fn a_name_is_taken_literally_first_and_what_is_not_there_is_named() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    take_in(&cluster, "card", &[("1 [final].JPG", "final"), ("1 f.JPG", "draft"), ("2.JPG", "two")]);
    let restore = |to: &str, more: &[&str]| {
        let mut args = words!["restore", "w", "--to", cluster.place(to)].to_vec();
        args.extend(more.iter().map(|word| word.into()));
        cluster.ask("studio", &args)
    };
    restore("one", &["--include", "1 [final].JPG"]).done();
    assert_eq!(there(&cluster.place("one")), names(&[("1 [final].JPG", "final")]));
    restore("rest", &["--exclude", "1 [final].JPG"]).done();
    assert_eq!(there(&cluster.place("rest")), names(&[("1 f.JPG", "draft"), ("2.JPG", "two")]));

    restore("none", &["--include", "no-such.JPG"]).refused(&["no-such.JPG", "nothing was restored"]);
    assert!(!cluster.place("none").exists());
    let some = restore("some", &["--include", "2.JPG", "--include", "3.JPG"]).exit(3);
    assert_eq!(failures(&some).iter().map(|(path, _)| path.as_str()).collect::<Vec<_>>(), ["3.JPG"]);
    assert_eq!(there(&cluster.place("some")), names(&[("2.JPG", "two")]));

    let delete = |paths: &[&str]| {
        let mut args = words!["delete", "w"].to_vec();
        args.extend(paths.iter().map(|path| path.into()));
        cluster.ask("studio", &args)
    };
    delete(&["no-such.JPG"]).refused(&["no-such.JPG", "nothing was changed"]);
    let reply = delete(&["1 [final].JPG", "no-such.JPG"]);
    assert!(reply.exit(3)["files"] == 1 && reply.err.contains("no-such.JPG"), "{reply:#?}");
    assert_eq!(paths(&cluster, "w"), ["1 f.JPG", "2.JPG"]);
}

#[cfg(unix)]
#[test]
fn names_play_no_tricks_on_a_screen_and_come_back_whole_from_json() {
    let tricks = ['\u{202e}', '\u{9b}', '\u{1b}'];
    // What machines, places and shoots are called has no control characters; a file may be called anything.
    let (studio, shoot, file) =
        ("lena\u{202e}san", "Smith\u{202e}gniddew", "1\u{202e}3RC\u{9b}2J\u{1b}[31m.CR3");
    let mut cluster = Cluster::new();
    cluster.found(studio, &["hdd"]);
    let card = cluster.place("card");
    write(&card, file, b"raw");
    cluster.ingest(studio, &card, shoot);
    let page = |args: &[OsString]| {
        let reply = Job::spawn(&cluster.place("logs"), command(Some(&cluster.home(studio)), args)).finish();
        assert!(!reply.out.contains(tricks) && !reply.err.contains(tricks), "{reply:#?}");
        reply
    };
    for (args, place, name) in [
        (words!["shoots"].to_vec(), "/shoots/0/name", shoot),
        (words!["files", shoot].to_vec(), "/files/0/path", file),
        (words!["nodes"].to_vec(), "/nodes/0/name", studio),
        (words!["volumes"].to_vec(), "/volumes/0/site", studio),
        (words!["status", "--details"].to_vec(), "/shoots/0/name", shoot),
    ] {
        let shown = page(&args);
        assert!(shown.out.contains(&name.replace(tricks, "\u{fffd}")), "{shown:#?}");
        let reply = cluster.ask(studio, &args);
        assert!(!reply.out.contains(tricks), "{reply:#?}");
        assert_eq!(reply.json().pointer(place).and_then(|name| name.as_str()), Some(name));
    }

    // A question that fails names what was asked for, and a command to copy means the very shoot.
    let none = page(&words!["files", "no\u{202e}such"]);
    assert!(none.code == Some(1) && none.err.contains("no\u{fffd}such"), "{none:#?}");
    assert!(page(&words!["--no\u{202e}such"]).err.contains("--no\u{fffd}such"));
    let kit = page(&words!["kit", "--phrase-file", cluster.phrase()]);
    assert!(kit.out.contains("   lena\u{fffd}san at lena\u{fffd}san (studio)\n"), "{kit:#?}");
    let deleted = page(&words!["delete", shoot]);
    assert!(deleted.out.contains(r"safelight undelete $'Smith\342\200\256gniddew'"), "{deleted:#?}");
    assert!(!cluster.said(studio).contains(tricks));
}

#[cfg(unix)]
#[test]
fn a_question_shows_a_name_as_text() {
    let vault = "tom\u{202e}san";
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.join(vault, &["nas"]);
    cluster.until_online("studio", 2);
    let mut terminal = Terminal::start(&cluster.home("studio"), &words!["remove", vault]);
    terminal.until("Remove tom\u{fffd}san at tom\u{fffd}san?");
    terminal.enter("n");
    let (exit, screen) = terminal.finish();
    assert!(exit == Some(1) && !screen.contains('\u{202e}'), "{screen:?}");
}

#[cfg(target_os = "linux")]
#[test]
fn names_that_are_not_utf8_and_look_alike_can_each_be_named() {
    let cluster = Cluster::easily_safe();
    let ask = |args: &[OsString]| cluster.ask("studio", args).done();
    let add = |name: &[u8], content: &str| {
        fs::create_dir(cluster.place(content)).expect("made");
        fs::write(cluster.place(content).join(OsStr::from_bytes(name)), content).expect("written");
        cluster.ingest("studio", &cluster.place(content), "w");
    };
    add(b"caf\xe9.jpg", "acute");
    assert_eq!(paths(&cluster, "w"), ["caf\u{fffd}.jpg"]);
    add(b"caf\xe8.jpg", "grave");
    let [grave, acute] = ["caf%E8.jpg", "caf%E9.jpg"];
    assert_eq!(paths(&cluster, "w"), [grave, acute]);
    assert_eq!(column(&ask(&words!["find", acute])["files"], "path"), [acute]);
    assert_eq!(ask(&words!["send", "w", grave])["files"], 1);
    let http = Http::of(&cluster, "studio");
    assert_eq!(http.get("/dav/library/w/caf%25E8.jpg").text(), "grave");
    let found = http.get("/shoots?q=caf%25E9").text();
    let photo = found
        .split('"')
        .find(|link| link.starts_with("/shoots/") && link.contains("/photo"))
        .expect("a link");
    assert_eq!(http.get(&photo.replacen("/photo", "/download", 1)).text(), "acute");
    ask(&words!["restore", "w", "--include", acute, "--to", cluster.place("back")]);
    let back =
        fs::read_dir(cluster.place("back")).expect("made").map(|file| file.expect("listed").file_name());
    assert_eq!(back.collect::<Vec<_>>(), [OsStr::from_bytes(b"caf\xe9.jpg")]);

    cluster.ask("studio", &words!["delete", "w", "caf\u{fffd}.jpg"]).refused(&["nothing was changed"]);
    assert_eq!(ask(&words!["delete", "w", acute])["files"], 1);
    assert_eq!(paths(&cluster, "w"), [grave]);
    assert_eq!(ask(&words!["undelete", "w", acute])["files"], 1);

    add(acute.as_bytes(), "really called so");
    ask(&words!["shoot", "split", "w", "caf%%E9.jpg", "--into", "other"]);
    assert_eq!(paths(&cluster, "w"), ["caf%%E8.jpg", acute]);
}
