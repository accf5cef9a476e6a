//! Any earlier day, and what is recorded of files: their versions, their shoots' names, their cards.

use std::time::{Duration, SystemTime};

use crate::support::camera::{jpeg, shoot};
use crate::support::process::{Job, command};

use crate::support::folders::{text, until_files};
use crate::support::moments::{fire, fire_destroying, state, studio_and_friend, until_moment};
use crate::support::photos::{noise, write};
use crate::support::{Cluster, assert_same, column, eventually, fs, tree, warns};
use crate::web::client::{Client, send};
use crate::words;

const DAY: &str = "2021/2021-11-21 Smith";

fn now() -> String {
    std::thread::sleep(Duration::from_millis(5));
    humantime::format_rfc3339_millis(SystemTime::now()).to_string()
}

#[test]
fn going_back_is_shown_first_replaces_only_what_the_library_has_and_can_be_undone() {
    let cluster = Cluster::easily_safe();
    let (work, card) = (cluster.place("work"), cluster.place("card"));
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    shoot(&card, "IMG_1", "Z8", "2021:11:21 14:30:05");
    cluster.ingest("studio", &card, "Smith");
    let (day, first) = (work.join(DAY), state(&work));
    let monday = until_moment(&cluster, "studio", &work, &first);
    write(&day, "IMG_1.xmp", b"brighter");
    write(&day, "Exports/best.jpg", b"an export");
    fs::remove_file(day.join("IMG_1.JPG")).expect("removed");
    let second = state(&work);
    let tuesday = until_moment(&cluster, "studio", &work, &second);

    let listed = cluster.ask("studio", &words!["files", "Smith", "--as-of", monday]).done();
    assert_eq!(column(&listed["files"], "path"), ["DCIM/IMG_1.JPG", "DCIM/IMG_1.NEF", "DCIM/IMG_1.xmp"]);
    assert_same(&tree(&card), &cluster.restore_all("studio", "monday", &["--as-of", &monday]).join("Smith"));
    let counts = [&["--latest"][..], &[]]
        .map(|flag| tree(&cluster.restore_all("studio", &format!("all{}", flag.len()), flag)).len());
    assert_eq!(counts, [4, 5], "only without a flag the earlier version comes, too");
    cluster
        .ask("studio", &words!["working", "restore", "--as-of", "2020-01-01"])
        .refused(&["folder begins on"]);

    let changes = cluster.ask("studio", &words!["working", "restore", "--as-of", monday, "--dry-run"]).done()
        ["changes"]
        .clone();
    let paths = ["added", "replaced", "removed"]
        .map(|key| changes[key][0].as_str().and_then(|path| path.strip_prefix(DAY)));
    assert_eq!(
        (paths, state(&work)),
        (["/IMG_1.JPG", "/IMG_1.xmp", "/Exports/best.jpg"].map(Some), second.clone())
    );
    write(&day, "just saved.txt", b"not in the library");
    cluster.ask("studio", &words!["working", "restore", "--as-of", monday]).done();
    assert_eq!(state(&work), first);
    assert_eq!(
        tree(&work.join(".safelight-set-aside")).into_values().map(|(bytes, _)| bytes).collect::<Vec<_>>(),
        [18]
    );
    cluster
        .until("studio", "people hear of what was set aside", |status| warns(status, ".safelight-set-aside"));
    eventually(|| {
        let versions = cluster.ask("studio", &words!["versions", "Smith", "xmp"]).done();
        if versions["files"][0]["bytes"] == b"as shot".len() {
            Ok(())
        } else {
            Err(format!("the shoot goes back, too: {versions}"))
        }
    });

    cluster.ask("studio", &words!["working", "restore", "--as-of", tuesday]).done();
    assert_eq!(state(&work), second);
    let deleted = cluster.ask("studio", &words!["delete", "Smith", "*.JPG"]);
    assert!(deleted.err.contains("also in the history of"), "{}", deleted.err);
    let back = cluster.ask("studio", &words!["working", "restore", "--as-of", monday]).exit(3);
    assert_eq!(back["changes"]["unavailable"][0], format!("{DAY}/IMG_1.JPG"));
}

#[test]
fn after_a_fire_chosen_shoots_and_watched_and_imported_folders_come_back() {
    let (mut cluster, work) = studio_and_friend();
    let [exports, archive, again] = ["exports", "archive", "again"].map(|name| cluster.place(name));
    for (shoot_name, day) in [("Smith", 21), ("Jones", 22)] {
        shoot(&cluster.place(shoot_name), "IMG_1", "Z8", &format!("2021:11:{day} 14:30:05"));
        cluster.ingest("studio", &cluster.place(shoot_name), shoot_name);
    }
    let kept = state(&work);
    write(&work, "Main Previews.lrdata/0/a.lrprev", b"a cache");
    write(&work, "2021/last.txt", b"The latest change");
    write(&exports, "web/a.jpg", b"an export");
    cluster.ask("studio", &words!["watch", "add", exports]).done();
    write(&archive, "2019/Wedding/RAW/a.CR3", b"an old photo");
    write(&archive, "2019/list.txt", b"beside the shoots");
    fs::create_dir(archive.join("2020")).expect("made");
    cluster.ask("studio", &words!["ingest", archive, "--shoot-per-folder"]).done();
    let mut truth = state(&work);
    truth.retain(|path, _| !path.to_string_lossy().contains("lrdata"));
    until_moment(&cluster, "studio", &work, &truth);
    until_moment(&cluster, "studio", &exports, &state(&exports));
    let others = [&exports, &archive].map(|folder| state(folder));

    fire_destroying(&mut cluster, &[&work], &[]);

    cluster.ask("new", &words!["restore", "--folders", "--to", cluster.place("all")]).done();
    assert_eq!(["exports", "archive"].map(|name| state(&cluster.place("all").join(name))), others);
    cluster.ask("new", &words!["config", "working.folder", again]).done();
    assert_eq!(cluster.ask("new", &words!["working", "restore", "Jones"]).done()["missing"], 4);
    assert!(
        state(&again).iter().all(|(path, line)| kept[path] == *line && !path.starts_with(DAY)),
        "a part of it"
    );
    let said = cluster.ask("new", &words!["working", "restore", "--first", "Smith"]).done();
    assert!(said["copied"][0]["folders"][0].to_string().contains("Smith"), "{said}");
    assert_eq!((state(&again), said["left_out"].to_string()), (truth, r#"["Main Previews.lrdata"]"#.into()));
}

#[test]
fn a_rename_is_one_small_roll_that_other_studios_and_salvage_read() {
    let mut cluster = Cluster::easily_safe();
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until_online("studio", 2);
    for number in 0..3 {
        write(&cluster.place("card"), &format!("{number}.NEF"), &noise(1, number, 1000));
        cluster.ingest("studio", &cluster.place("card"), "Smith");
    }
    let drives = [cluster.volume("studio", "hdd"), cluster.volume("laptop", "ssd")];
    let renamed = cluster.ask("studio", &words!["shoot", "rename", "Smith", "Smith wedding"]).done();
    assert_eq!((&renamed["files"], &renamed["pending"]), (&3.into(), &false.into()));
    cluster.until("laptop", "it has the new name", |status| {
        column(&status["shoots"], "name") == ["Smith wedding"]
    });
    assert_eq!(cluster.ask("studio", &words!["trash"]).done()["trash"].to_string(), "[]");
    cluster.kill("studio");
    cluster.start("studio");
    assert_eq!(column(&cluster.status("studio")["shoots"], "name"), ["Smith wedding"]);

    let (phrase, bare) = (cluster.phrase(), cluster.place("bare"));
    cluster.homeless(&words!["salvage", drives[0], drives[1], "--phrase-file", phrase, "--to", bare]).done();
    assert_same(&tree(&cluster.place("card")), &bare.join("Smith wedding"));
}

#[test]
fn two_edits_of_one_version_are_both_kept_and_told() {
    let mut cluster = Cluster::easily_safe();
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    shoot(&cluster.place("card"), "IMG_1", "Z8", "2021:11:21 14:30:05");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until("laptop", "it can read the shoot", |status| status["shoots"][0]["readable_now"] == true);
    for node in ["studio", "laptop"] {
        cluster.ask(node, &words!["config", "working.folder", cluster.place(node)]).done();
        cluster.ask(node, &words!["working", "restore", "Smith"]).done();
    }
    for node in ["studio", "laptop"] {
        write(&cluster.place(node).join(DAY), "IMG_1.xmp", format!("edited on the {node}").as_bytes());
    }
    until_files(&cluster, "Smith", 5);
    cluster.until("studio", "people are told", |status| warns(status, "two conflicting edits"));
    cluster.ask("studio", &words!["support-bundle", cluster.place("bundle")]).done();
    let bundle = fs::read_to_string(cluster.place("bundle")).expect("written");
    assert!(bundle.contains("two conflicting edits") && bundle.contains("edit-conflict"), "{bundle}");
    assert!(!bundle.contains("IMG_1") && !bundle.contains("Smith"), "{bundle}");
    let back = cluster.restore_all("studio", "back", &["--latest"]).join("Smith/DCIM");
    let sidecars = tree(&back).into_keys().filter(|name| name.to_string_lossy().ends_with(".xmp"));
    let mut edits: Vec<_> = sidecars.map(|name| fs::read_to_string(back.join(name)).expect("read")).collect();
    edits.sort();
    assert_eq!(edits, ["edited on the laptop", "edited on the studio"]);
    let client = Client::open(&cluster, &send(&cluster, &["Smith", "*.xmp"]));
    assert!(
        String::from_utf8_lossy(&client.get("/zip").body).contains("IMG_1 (other edit"),
        "a client gets the same names"
    );

    // In the folder, this studio's edit has the plain name, whichever it has in the library.
    let own = tree(&back)
        .into_keys()
        .find(|name| fs::read(back.join(name)).expect("read") == b"edited on the studio");
    let own = format!("DCIM/{}", own.expect("restored").display());
    let delete = command(Some(&cluster.home("studio")), &["delete", "Smith", &own, "--with-copies"]);
    let said = Job::spawn(&cluster.place("logs"), delete).finish().err;
    assert!(said.contains(&format!("'{DAY}/IMG_1.xmp'")), "{said}");
}

#[test]
fn video_cards_keep_their_structure_and_litter_is_no_photo() {
    let cluster = Cluster::easily_safe();
    let (work, before) = (cluster.place("work"), now());
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    for number in 1..=2 {
        let card = cluster.place(&format!("card {number}"));
        write(&card, "PRIVATE/AVCHD/BDMV/STREAM/00000.MTS", &noise(number, 0, 5000));
        write(&card, "PRIVATE/AVCHD/BDMV/INDEX.BDM", b"the same on each card");
        write(&card, &format!("DCIM/IMG_{number}.JPG"), &jpeg("Z8", &format!("2021:11:21 14:3{number}:00")));
        write(&card, &format!("DCIM/._IMG_{number}.JPG"), b"left by a Mac");
        write(&card, ".Trashes/501/IMG_0.JPG", &jpeg("Z8", "2021:11:21 09:00:00"));
        cluster.ingest("studio", &card, "Smith");
    }
    let paths: Vec<String> = tree(&work).keys().map(|path| path.display().to_string()).collect();
    let count = |end: &str| paths.iter().filter(|path| path.ends_with(end)).count();
    assert_eq!(["/BDMV/STREAM/00000.MTS", "/BDMV/INDEX.BDM", ".JPG"].map(count), [2, 2, 2], "{paths:?}");
    assert_eq!(cluster.ask("studio", &words!["send", "Smith", "*.JPG"]).done()["files"], 2);
    cluster
        .ask("studio", &words!["restore", "Smith", "--as-of", before, "--to", cluster.place("none")])
        .refused(&["none of those"]);
    assert!(text(&cluster, &words!["files", "Smith"]).contains("._IMG_1.JPG"), "all of a card is kept");
}

/// `.ci/full` runs it.
#[test]
#[ignore = "needs darktable-cli"]
fn darktable_exports_the_same_picture_before_and_after_the_fire() {
    let (mut cluster, work) = studio_and_friend();
    write(&cluster.place("card"), "IMG_1.JPG", &jpeg("Z8", "2021:11:21 14:30:05"));
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    let (photo, root) = ("Weddings/Smith/Smith-001.JPG", cluster.place(""));
    let export = |folder: &std::path::Path, name: &str| {
        let (to, config) = (root.join(format!("{name}.ppm")), root.join(format!("{name} settings")));
        let mut editor = std::process::Command::new("darktable-cli");
        let output = editor
            .args([&folder.join(photo), &to])
            .args(["--core", "--configdir"])
            .arg(&config)
            .arg("--cachedir")
            .arg(config)
            .output();
        fs::read(to).unwrap_or_else(|_| panic!("darktable exports: {output:?}"))
    };
    fs::create_dir_all(work.join("Weddings/Smith"))
        .and_then(|()| fs::rename(work.join(DAY).join("IMG_1.JPG"), work.join(photo)))
        .expect("sorted");
    let plain = export(&work, "plain");
    // The module "orientation", turned by a quarter.
    let edit = r#"<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#">
        <rdf:Description rdf:about="" xmlns:darktable="http://darktable.sf.net/" darktable:xmp_version="4" darktable:history_end="1">
        <darktable:history><rdf:Seq><rdf:li darktable:num="0" darktable:operation="flip" darktable:enabled="1" darktable:modversion="2"
        darktable:params="06000000" darktable:multi_name="" darktable:multi_priority="0"/></rdf:Seq></darktable:history>
        </rdf:Description></rdf:RDF></x:xmpmeta>"#;
    write(&work, &format!("{photo}.xmp"), edit.as_bytes());
    let edited = export(&work, "edited");
    assert!(edited != plain, "the edit shows in the picture");
    until_moment(&cluster, "studio", &work, &state(&work));
    fire(&mut cluster, &[]);
    cluster.ask("new", &words!["config", "working.folder", cluster.place("again")]).done();
    cluster.ask("new", &words!["working", "restore"]).done();
    assert!(export(&cluster.place("again"), "recovered") == edited);
}
