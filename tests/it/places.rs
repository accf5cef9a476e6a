//! Homes, volumes and ports that are full, gone, taken or broken: said so, and nothing on them is given up.

use std::net::{TcpListener, UdpSocket};
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use crate::skip::skip;
use crate::support::cluster::DEADLINE;
use crate::support::photos::{self, handful, noise, write};
use crate::support::process::{Job, NodeProcess, command};
use crate::support::{Cluster, assert_same, fs, tree, warns};
use crate::words;

/// One node with one volume.
fn alone() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster
}

#[test]
fn a_full_volume_stops_an_ingest_cleanly() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd,capacity=4MB"]);
    let small = cluster.place("small");
    let went = handful(&small, 61);
    cluster.ingest("studio", &small, "fits");
    photos::one(&cluster.place("large"), "large.NEF", 62, 9_000_000);
    let reply = cluster.ask("studio", &words!["ingest", cluster.place("large"), "--shoot", "does not"]);
    assert!(matches!(reply.code, Some(1 | 3)), "{reply:#?}");
    let document = reply.json();
    assert_ne!(document["stored"], true, "{document}");
    let said = document.to_string().to_lowercase();
    assert!(said.contains("full") || said.contains("room"), "{document}");
    // Nothing of it counts, and nothing else is harmed.
    let status = cluster.status("studio");
    let used = status["volumes"][0]["used_bytes"].as_u64().expect("a number");
    assert!(used <= 4_000_000, "{status}");
    let back = cluster.restore_all("studio", "back", &[]);
    assert_same(&went, &back.join("fits"));
    let more = cluster.place("more");
    photos::one(&more, "more.jpg", 63, 100_000);
    cluster.ingest("studio", &more, "fits, too");
}

#[test]
fn a_full_volume_is_passed_over_for_one_with_room() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd,capacity=1MB", "hdd"]);
    let card = cluster.place("card");
    let went = photos::one(&card, "large.NEF", 64, 6_000_000);
    cluster.ingest("studio", &card, "large");
    let back = cluster.restore_all("studio", "back", &[]);
    assert_same(&went, &back.join("large"));
}

#[test]
fn a_volume_that_is_not_there_is_unavailable_and_never_deleted() {
    let mut cluster = alone();
    let card = cluster.place("card");
    let went = handful(&card, 65);
    cluster.ingest("studio", &card, "Smith");
    let (path, aside) = (cluster.volume("studio", "hdd"), cluster.place("unmounted"));
    let other = cluster.place("other phrase");
    let mut args = words!["init", "--name", "b", "--site", "b", "--phrase-out", other].to_vec();
    args.extend(cluster.volume_words("b", &["hdd"]));
    cluster.ask("b", &args).done();

    let stranger = cluster.volume("b", "hdd");
    let put = |what: &str| match what {
        "an empty folder" => fs::create_dir(&path).expect("made"),
        "another volume" => fs::rename(&stranger, &path).expect("renamed"),
        "a file" => fs::write(&path, b"no folder").expect("a file"),
        _ => {}
    };
    let take = |what: &str| match what {
        "an empty folder" => fs::remove_dir_all(&path).expect("removed"),
        "another volume" => fs::rename(&path, &stranger).expect("renamed"),
        "a file" => fs::remove_file(&path).expect("removed"),
        _ => {}
    };
    for what in ["nothing", "an empty folder", "a file", "another volume"] {
        cluster.stop("studio");
        fs::rename(&path, &aside).expect("unmounted");
        put(what);
        cluster.start("studio");
        let status = cluster.status("studio");
        assert_eq!(status["volumes"][0]["state"], "unavailable", "{what}: {status:#}");
        assert_eq!(status["shoots"][0]["files"].as_u64(), Some(went.len() as u64), "{what}: {status:#}");
        assert_ne!(status["verdict"], "lost", "absence is no loss: {what}: {status:#}");
        let more = cluster.place("more");
        write(&more, "more.jpg", &noise(66, 0, 1_000));
        let reply = cluster.ask("studio", &words!["ingest", more, "--shoot", "more"]);
        assert!(matches!(reply.code, Some(1 | 3)), "{what}: {reply:#?}");
        assert_ne!(reply.json()["stored"], true, "{what}: {reply:#?}");
        cluster.stop("studio");
        take(what);
        fs::rename(&aside, &path).expect("mounted again");
        cluster.start("studio");
        let back = cluster.place(&format!("back after {what}"));
        cluster.ask("studio", &words!["restore", "Smith", "--to", back]).done();
        assert_same(&went, &back);
    }
}

#[test]
fn one_home_has_one_node() {
    let mut cluster = alone();
    let pid = cluster.process("studio").id().to_string();
    let second = Job::spawn(
        &cluster.place("logs"),
        command(Some(&cluster.home("studio")), &["run", "--listen", "127.0.0.1:0", "--json"]),
    );
    second.finish().refused(&["already runs", &pid]);
    cluster.ask("studio", &words!["nodes"]).done();

    let before = tree(&cluster.home("studio"));
    fs::remove_file(cluster.phrase()).expect("kept elsewhere");
    cluster.init("studio", &["hdd"]).refused(&["already belongs to a library"]);
    assert!(!cluster.phrase().exists(), "no phrase for a library that was not made");
    assert_eq!(before.len(), tree(&cluster.home("studio")).len());
    let code = cluster.invite("studio");
    cluster.join_with("studio", &code, &["nas"]).refused(&["already belongs to a library"]);
    cluster.kill("studio");
    cluster.init("studio", &["hdd"]).refused(&["already belongs to a library"]);
    cluster.start("studio");
}

#[test]
fn a_volume_belongs_to_one_library() {
    let cluster = alone();
    let stolen = cluster.volume("studio", "hdd");
    let before = tree(&stolen).len();
    let phrase = cluster.place("other phrase");
    let words = words!["init", "--name", "b", "--site", "b", "--phrase-out", phrase, "--volume", stolen];
    cluster.ask("b", &words).refused(&["volume"]);
    assert!(!cluster.home("b").join("node.redb").exists());
    assert_eq!(before, tree(&stolen).len());

    let file = cluster.place("a file");
    fs::write(&file, b"x").expect("a file");
    let phrase = cluster.place("third phrase");
    let words = words!["init", "--name", "c", "--site", "c", "--phrase-out", phrase, "--volume", file];
    cluster.ask("c", &words).failed(1);
    let volume = format!("{},media=papyrus", cluster.place("v").display());
    let phrase = cluster.place("fourth phrase");
    let words = words!["init", "--name", "d", "--site", "d", "--phrase-out", phrase, "--volume", volume];
    let reply = cluster.ask("d", &words);
    assert!(matches!(reply.code, Some(1 | 2)) && reply.out.contains("papyrus"), "{reply:#?}");
}

#[test]
fn a_port_in_use_is_said() {
    let mut cluster = alone();
    cluster.stop("studio");
    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = taken.local_addr().expect("bound");
    let _same = UdpSocket::bind(address);
    let home = cluster.home("studio");
    for (mine, other) in [("--listen", "--dashboard"), ("--dashboard", "--listen")] {
        let address = address.to_string();
        let args = ["run", mine, &address, other, "127.0.0.1:0", "--json"];
        let job = Job::spawn(&cluster.place("logs"), command(Some(&home), &args));
        job.finish().refused(&[&address]);
    }
    cluster.start("studio");
}

#[test]
fn a_node_that_ends_by_itself_is_noticed() {
    // Guards the tests themselves: a node on a broken home ends with a sentence, it does not linger.
    let cluster = Cluster::new();
    let home = cluster.home("broken");
    write(&home, "node.redb", b"this is no database");
    let log = cluster.place("logs").join("run-broken.log");
    let mut process = NodeProcess::start(&home, &log, &[]);
    let deadline = Instant::now() + Duration::from_secs(60);
    while process.ended().is_none() {
        assert!(Instant::now() < deadline, "it lingers");
        thread::sleep(Duration::from_millis(20));
    }
    assert_eq!(process.ended().and_then(|status| status.code()), Some(1));
    let said = cluster.said("broken");
    assert!(said.contains("safelight:") && !said.contains("panicked"), "{said}");
    assert!(home.join("node.redb").exists(), "what is broken is kept for whoever can mend it");
}

/// Runs a node that compares drives, as every node does outside of rehearsals. `wrapper` is what starts the program.
pub fn run_comparing(cluster: &Cluster, wrapper: &[&str]) -> Job {
    let home = cluster.home("studio");
    let plain = command(Some(&home), &["run", "--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"]);
    let mut wrapped = Command::new(wrapper.first().map_or(plain.get_program(), |first| first.as_ref()));
    if !wrapper.is_empty() {
        wrapped.args(&wrapper[1..]).arg(plain.get_program());
    }
    wrapped.args(plain.get_args()).env_remove("SAFELIGHT_TRUST_DECLARED").env("HOME", "/nonexistent");
    let job = Job::spawn(&cluster.place("logs"), wrapped);
    let deadline = Instant::now() + DEADLINE;
    while cluster.ask("studio", &words!["nodes"]).code != Some(0) {
        assert!(Instant::now() < deadline, "it does not answer: {:#?}", job.kill());
        thread::sleep(Duration::from_millis(100));
    }
    job
}

#[test]
fn folders_of_one_file_system_count_as_one_whatever_they_are_called() {
    let cluster = Cluster::new();
    let (ssd, hdd) = (cluster.volume("studio", "ssd"), cluster.volume("studio", "hdd"));
    cluster.init("studio", &["ssd,drive=red", "hdd,drive=blue"]).refused(&["same drive", "red", "blue"]);
    assert!(!cluster.home("studio").exists() && !ssd.exists(), "nothing was created");
    assert!(!cluster.phrase().exists(), "a phrase that opens nothing");
    cluster.init("studio", &["ssd", "hdd"]).done();
    let _node = run_comparing(&cluster, &[]);
    // Wine names no disks.
    let one = if cfg!(windows) { "count as one" } else { "are on one drive, so they count as one" };
    cluster.until("studio", "they are one drive", |status| warns(status, one));

    let named = |path: &std::path::Path, name: &str| {
        cluster.ask("studio", &words!["volume", "add", format!("{},drive={name}", path.display())])
    };
    named(&ssd, "red").done();
    named(&hdd, "blue").refused(&["same drive", "red", "blue"]);
    let third = cluster.place("third");
    named(&third, "blue").refused(&["same drive"]);
    assert!(!third.exists(), "nothing was created");
    named(&hdd, "Red").done();
    assert!(warns(&cluster.status("studio"), one));
}

#[cfg(target_os = "linux")]
#[test]
fn drives_that_cannot_be_told_apart_count_as_one_until_they_have_names() {
    let cluster = Cluster::new();
    let [one, other] = ["one", "other"].map(|name| cluster.place(name));
    // Two file systems of their own, and no /sys to say what they lie on, as in a strict container.
    let mut script = String::from("set -e; ");
    for folder in [&one, &other] {
        fs::create_dir(folder).expect("a folder");
        let image = folder.with_extension("image");
        fs::File::create(&image).and_then(|file| file.set_len(64 << 20)).expect("an image");
        script += &format!("mkfs.ext4 -q {0}; mount -o loop {0} {1}; ", image.display(), folder.display());
    }
    script += "mount -t tmpfs none /sys; exec \"$@\"";
    let hidden = ["unshare", "--mount", "sh", "-c", script.as_str(), "sh"];
    if !Command::new(hidden[0]).args(&hidden[1..]).arg("true").output().is_ok_and(|out| out.status.success())
    {
        return skip(&["loop"], "no ext4 image can be mounted");
    }
    cluster.init("studio", &["hdd"]).done();
    let _node = run_comparing(&cluster, &hidden);
    let add = |text: String| cluster.ask("studio", &words!["volume", "add", text]).done();
    let unclear = "may be on one drive, so they count as one";
    add(one.display().to_string());
    add(other.display().to_string());
    assert!(warns(&cluster.status("studio"), unclear));
    add(format!("{},drive=red", one.display()));
    add(format!("{},drive=blue", other.display()));
    assert!(warns(&cluster.status("studio"), unclear), "the first one may be on either drive");
    add(format!("{},drive=internal", cluster.volume("studio", "hdd").display()));
    assert!(!warns(&cluster.status("studio"), "count as one volume"));
    add(format!("{},drive=RED", other.display()));
    assert!(warns(&cluster.status("studio"), "are on one drive, so they count as one"));
    add(format!("{},drive=", other.display()));
    assert!(warns(&cluster.status("studio"), unclear), "without its name it is unclear again");
}
