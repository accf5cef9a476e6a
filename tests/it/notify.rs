//! People are told unasked, and once. Real nodes speak to servers that the tests start on this machine.

use std::ffi::OsString;
use std::fs;
#[cfg(unix)]
use std::os::unix::fs::PermissionsExt;
use std::thread;
use std::time::Duration;

use hmac::{Hmac, KeyInit, Mac};
use safelight_common::Timing;
use serde_json::Value;
use sha2::Sha256;
use tokio::net::TcpSocket;

use crate::skip::skip;
#[cfg(target_os = "linux")]
use crate::support::drive::MortalDrive;
use crate::support::mail::{self, MailServer};
use crate::support::photos::handful;
use crate::support::web::{Arrived, WebServer};
use crate::support::{Cluster, disk, warns};
use crate::words;

/// Longer than a computer leaves it to the one before: who repeats another would have spoken.
const ALL_TURNS: Duration = Timing::QUICK.alert_turn.saturating_mul(2).saturating_add(Duration::from_secs(2));

/// What is told of a drive that is to be replaced.
const OLD_DRIVE: &str = "old drives fail more often";

/// Has a node tell people after seconds, not days. What lasts is repeated after ten minutes, so not within a test.
fn hurry(cluster: &Cluster, node: &str) {
    for (key, value) in [("notify.at-risk", "2s"), ("notify.silent", "2s"), ("notify.repeat", "10m")] {
        cluster.ask(node, &words!["config", key, value]).done();
    }
}

/// A file with a secret.
pub fn secret(cluster: &Cluster, name: &str, text: &str) -> std::path::PathBuf {
    let path = cluster.place(name);
    fs::write(&path, text).expect("written");
    path
}

fn ntfy(cluster: &Cluster, node: &str, server: &WebServer) {
    let topic = secret(cluster, "topic", "annas-phone\ntk_secret\n");
    cluster.ask(node, &words!["notify", "add", "ntfy", server.url("/"), "--secret-file", topic]).done();
    hurry(cluster, node);
}

pub fn webhook(cluster: &Cluster, node: &str, server: &WebServer) {
    let key = secret(cluster, "key", "shared key\n");
    cluster.ask(node, &words!["notify", "add", "webhook", server.url("/hook"), "--secret-file", key]).done();
    hurry(cluster, node);
}

/// How often messages spoke of an event in this phase.
fn told(server: &WebServer, event: &str, phase: &str) -> usize {
    let is_it = |line: &Value| line["event"] == event && line["phase"] == phase;
    let count = |arrived: &Arrived| {
        arrived.json()["events"].as_array().expect("events").iter().filter(|line| is_it(line)).count()
    };
    server.arrived().iter().map(count).sum()
}

#[track_caller]
pub fn until_told(server: &WebServer, event: &str, phase: &str) {
    server.until(&format!("{event} {phase}"), |_| told(server, event, phase) > 0);
}

fn says(arrived: &Arrived, words: &str) -> bool {
    arrived.json()["message"].as_str().is_some_and(|message| message.contains(words))
}

#[test]
fn three_computers_that_reach_one_person_tell_them_once() {
    let (mut cluster, phone) = (Cluster::three_sites(), WebServer::start());
    cluster.join("attic", &["usb"]);
    for node in ["studio", "friend", "cloud"] {
        cluster.until_online(node, 4);
        ntfy(&cluster, node, &phone);
    }
    let count = |words: &str| phone.arrived().iter().filter(|arrived| says(arrived, words)).count();
    cluster.stop("attic");
    let told =
        phone.until("the attic is silent", |arrived| says(arrived, "No computer at attic has been online"));
    assert_eq!(told.headers["authorization"], "Bearer tk_secret");
    assert_eq!(told.json()["topic"], "annas-phone");
    assert!(says(&told, "(sent by studio)"), "the studio comes first: {told:?}");
    thread::sleep(ALL_TURNS);
    assert_eq!(count("No computer at attic"), 1, "{:#?}", phone.arrived());

    // The one that spoke goes silent itself: of the two that are left one tells that, and goes on in its place.
    cluster.kill("studio");
    phone.until("the studio is silent", |arrived| says(arrived, "No computer at studio has been online"));
    cluster.start("attic");
    phone.until("the attic is back", |arrived| says(arrived, "attic is online again"));
    thread::sleep(ALL_TURNS);
    for words in ["No computer at attic", "No computer at studio", "attic is online again"] {
        assert_eq!(count(words), 1, "{words}: {:#?}", phone.arrived());
    }
}

#[test]
fn a_studio_tells_of_shoots_drives_and_cards_once_and_remembers_it() {
    let (mut cluster, hook) = (Cluster::new(), WebServer::start());
    cluster.found("studio", &["ssd", "hdd"]);
    webhook(&cluster, "studio", &hook);
    let card = cluster.place("card");
    handful(&card, 600);
    cluster.ingest("studio", &card, "Smith wedding");
    until_told(&hook, "shoot-at-risk", "begins");
    let arrived = hook.until("the shoot", |arrived| arrived.body.contains("Smith wedding is at risk"));

    // Whoever has the key can tell by it who sent this, with nothing of ours.
    let mut expected = Hmac::<Sha256>::new_from_slice(b"shared key").expect("any length");
    expected.update(format!("{}.{}", arrived.headers["safelight-time"], arrived.body).as_bytes());
    let expected = data_encoding::HEXLOWER.encode(&expected.finalize().into_bytes());
    assert_eq!(arrived.headers["safelight-signature"], format!("v1={expected}"));

    cluster.ask("studio", &words!["config", "volume.age", "1s"]).done();
    until_told(&hook, "drive-old", "begins");
    cluster.until("studio", "it knows that it arrived", |_| {
        cluster.ask("studio", &words!["notify", "list"]).done()["ways"][0]["waiting"] == 0
    });
    // What was told survives a restart.
    cluster.stop("studio");
    cluster.start("studio");
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    until_told(&hook, "card-safe", "begins");
    until_told(&hook, "shoot-at-risk", "over");
    let begun = ["shoot-at-risk", "card-safe", "drive-old"].map(|event| told(&hook, event, "begins"));
    assert_eq!(begun, [1, 1, 2], "two drives: {:#?}", hook.arrived());
    assert_eq!(told(&hook, "shoot-at-risk", "lasts") + told(&hook, "drive-old", "lasts"), 0);
}

#[test]
fn a_late_message_calls_no_card_safe_whose_photos_were_deleted_meanwhile() {
    let mut cluster = Cluster::new();
    let hook = WebServer::start();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    webhook(&cluster, "studio", &hook);
    hook.answer(500);
    handful(&cluster.place("card"), 610);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until("studio", "the first attempt fails", |_| cluster.said("studio").contains("did not arrive"));

    cluster.ask("studio", &words!["delete", "Smith"]).done();
    cluster.ask("studio", &words!["config", "volume.age", "1s"]).done();
    hook.answer(200);
    let late = hook.until("a later attempt", |arrived| arrived.body.contains("drive-old"));
    assert!(!late.body.contains("card-safe"), "{}", late.body);
}

#[test]
fn a_failed_rehearsal_and_a_full_drive_are_told_and_when_they_are_over() {
    let (cluster, hook) = (Cluster::three_sites(), WebServer::start());
    let card = cluster.place("card");
    handful(&card, 601);
    cluster.ingest("studio", &card, "Portraits");
    cluster.until_safe("studio", "Portraits");
    let shard = disk::shards(&cluster.volume("friend", "nas").join("safelight/shards")).remove(0);
    let sound = fs::read(&shard).expect("read");
    webhook(&cluster, "studio", &hook);
    disk::flip(&shard);
    cluster.ask("studio", &words!["drill", "--without", "studio", "--all"]).exit(3);
    until_told(&hook, "drill-failed", "begins");
    cluster.until("friend", "the piece is there again", |_| fs::read(&shard).is_ok_and(|now| now == sound));
    cluster.until_safe("studio", "Portraits");
    cluster.ask("studio", &words!["drill", "--without", "studio", "--all"]).done();
    until_told(&hook, "drill-failed", "over");
    let small = cluster.place("small");
    cluster
        .ask("studio", &words!["volume", "add", format!("{},media=usb,capacity=8MB", small.display())])
        .done();
    // A piece that was begun and that nobody finishes takes all the room.
    let begun = small.join("safelight/drafts").join(format!("{}.part", "7".repeat(64)));
    fs::File::create(begun).expect("a file").set_len(8_000_000).expect("a long one");
    until_told(&hook, "drive-full", "begins");
    let counts = [("drill-failed", "begins"), ("drill-failed", "over"), ("drive-full", "begins")];
    assert_eq!(counts.map(|(event, phase)| told(&hook, event, phase)), [1, 1, 1], "{:#?}", hook.arrived());
}

/// The words that add a way over a mail server, named as the person that it reaches.
fn mail_words(
    cluster: &Cluster,
    server: &MailServer,
    encryption: &str,
    name: &str,
    password: &str,
) -> Vec<OsString> {
    let (password, certificate) =
        (secret(cluster, "password", password), secret(cluster, "certificate", &server.certificate));
    let (to, address) = (format!("{name}@example.com"), server.address.to_string());
    let mut words = words!["notify", "add", "mail", "--name", name, "--to", to, "--server", address].to_vec();
    words.extend(words!["--encryption", encryption, "--user", mail::USER]);
    words.extend(words!["--secret-file", password, "--certificate", certificate]);
    words
}

#[test]
fn mail_comes_encrypted_and_a_wrong_password_is_told_without_being_shown() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    hurry(&cluster, "studio");
    cluster.ask("studio", &words!["config", "volume.age", "1s"]).done();
    for (encrypted, word) in [(false, "starttls"), (true, "tls")] {
        let server = MailServer::start(encrypted);
        let add = |name: &str, password: &str| mail_words(&cluster, &server, word, name, password);
        cluster.ask("studio", &add("wrong", "hunter2")).done();
        let tested = cluster.ask("studio", &words!["notify", "test", "wrong"]).exit(3);
        let reason = tested["tests"][0]["reason"].as_str().expect("a reason");
        assert!(reason.contains("user name or the password"), "{reason}");
        cluster.ask("studio", &add("anna", mail::PASSWORD)).done();
        cluster.ask("studio", &words!["notify", "test", "anna"]).done();
        let came = server.until("this is a test");
        assert!(
            came.contains("To: anna@example.com") && came.contains("Alerts from studio reach you here"),
            "{came}"
        );

        // Only the right password gets a message through, and the other is told of.
        server.until(OLD_DRIVE);
        let status =
            cluster.until("studio", "the failure is told", |status| warns(status, "Alerts by wrong"));
        let listed = cluster.ask("studio", &words!["notify", "list"]).done();
        let wrong = listed["ways"]
            .as_array()
            .expect("ways")
            .iter()
            .find(|way| way["name"] == "wrong")
            .expect("there");
        assert!(wrong["failing_since"].is_string() && wrong["waiting"].as_u64() > Some(0), "{wrong}");
        for shown in [status.to_string(), listed.to_string(), cluster.said("studio")] {
            assert!(!shown.contains("hunter2") && !shown.contains(mail::PASSWORD), "{shown}");
        }
        #[cfg(unix)]
        assert_eq!(
            fs::metadata(cluster.home("studio").join("notify.json")).expect("kept").permissions().mode()
                & 0o777,
            0o600
        );
        for name in ["wrong", "anna"] {
            cluster.ask("studio", &words!["notify", "remove", name]).done();
        }
        assert_eq!(server.mails().iter().filter(|mail| mail.contains(OLD_DRIVE)).count(), 1);
    }
    cluster.ask("studio", &words!["notify", "test"]).refused(&["no alerts", "notify add"]);
}

#[cfg(target_os = "linux")]
#[test]
fn a_drive_that_died_is_told_and_the_photos_are_said_to_be_there() {
    let (mut cluster, hook) = (Cluster::new(), WebServer::start());
    let at = cluster.volume("studio", "hdd");
    let drive = match MortalDrive::mount(&cluster.place("sectors"), 256 << 20, at.clone()) {
        Ok(drive) => drive,
        Err(why) => return skip(&["loop"], format!("no drive can be made that dies: {why}")),
    };
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    webhook(&cluster, "studio", &hook);
    let card = cluster.place("card");
    handful(&card, 603);
    cluster.ask("studio", &words!["ingest", card, "--shoot", "Smith", "--wait", "safe"]).done();
    // It is to be told that it fails, not only that it is not found.
    cluster.ask("studio", &words!["config", "notify.silent", "1h"]).done();
    drive.die();
    // Whoever reads the drive finds out.
    cluster.ask("studio", &words!["verify", "--volume", at, "--timeout", "5s"]);
    until_told(&hook, "drive-failing", "begins");
    let told = hook.until("the drive", |arrived| arrived.body.contains("drive-failing"));
    assert!(
        told.body.contains("No photo is lost") && told.body.contains("safelight volume lost"),
        "{told:?}"
    );
    assert_eq!(self::told(&hook, "drive-failing", "begins"), 1);
}

#[test]
fn a_dead_and_a_slow_server_keep_nobody_waiting_and_get_it_later() {
    let (mut cluster, slow, well) = (Cluster::new(), WebServer::start(), WebServer::start());
    cluster.found("studio", &["ssd"]);
    slow.answer(0);
    webhook(&cluster, "studio", &slow);
    webhook(&cluster, "studio", &well);
    // Bound and never listening: it refuses everybody, and stays ours, so that nobody else gets what is sent there.
    let dead = TcpSocket::new_v4().expect("a socket");
    dead.bind("127.0.0.1:0".parse().expect("an address")).expect("a free port");
    let key = secret(&cluster, "key", "shared key");
    let url = format!("http://{}/", dead.local_addr().expect("an address"));
    cluster
        .ask("studio", &words!["notify", "add", "webhook", url, "--secret-file", key, "--name", "dead"])
        .done();
    cluster.ask("studio", &words!["config", "volume.age", "1s"]).done();
    until_told(&well, "drive-old", "begins");
    cluster.until("studio", "the dead one is told", |status| warns(status, "Alerts by dead"));
    cluster.until("studio", "the slow one is told", |status| warns(status, "Alerts by webhook "));
    slow.answer(500);
    thread::sleep(Duration::from_secs(1));
    assert_eq!(slow.arrived().len(), 0);
    slow.answer(200);
    until_told(&slow, "drive-old", "begins");
    cluster.until("studio", "all is well with it", |status| !warns(status, "Alerts by webhook "));
    assert_eq!([&slow, &well].map(|server| told(server, "drive-old", "begins")), [1, 1]);
}

#[test]
fn a_ping_comes_only_while_all_is_safe() {
    let (mut cluster, service) = (Cluster::new(), WebServer::start());
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    hurry(&cluster, "studio");
    let url = secret(&cluster, "url", &service.url("/secret-id"));
    cluster.ask("studio", &words!["notify", "add", "ping", "--every", "1s", "--secret-file", url]).done();
    service.until("a ping", |arrived| arrived.path == "/secret-id");
    let card = cluster.place("card");
    handful(&card, 602);
    cluster.ask("studio", &words!["ingest", card, "--shoot", "Smith", "--wait", "safe"]).done();
    cluster.ask("studio", &words!["rule", "set", "3-2-1"]).done();
    assert_eq!(cluster.status("studio")["verdict"], "at-risk");
    // One may have been on its way.
    thread::sleep(Duration::from_secs(3));
    let before = service.arrived().len();
    thread::sleep(Duration::from_secs(4));
    assert_eq!(service.arrived().len(), before);
    let tested = cluster.ask("studio", &words!["notify", "test"]).exit(3);
    assert_eq!(service.arrived().len(), before, "{tested}");
    cluster.ask("studio", &words!["rule", "set", "2-1-0"]).done();
    service.until("another ping", |_| service.arrived().len() > before);
    let listed = cluster.ask("studio", &words!["notify", "list"]).done();
    assert!(!listed.to_string().contains("secret-id"), "{listed}");
}

#[test]
fn a_named_certificate_is_trusted_until_it_expires_and_no_other() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    let mut other = MailServer::start(true);
    other.certificate = MailServer::start(true).certificate;
    for (name, server, is_trusted) in [
        ("plain", MailServer::with_certificate(true, |made| made.is_ca = rcgen::IsCa::NoCa), true),
        ("nameless", MailServer::with_certificate(true, |made| made.subject_alt_names.clear()), true),
        (
            "expired",
            MailServer::with_certificate(true, |made| made.not_after = rcgen::date_time_ymd(2020, 1, 1)),
            false,
        ),
        ("other", other, false),
    ] {
        cluster.ask("studio", &mail_words(&cluster, &server, "tls", name, mail::PASSWORD)).done();
        let tested =
            cluster.ask("studio", &words!["notify", "test", name]).exit(if is_trusted { 0 } else { 3 });
        assert_eq!(
            [tested.to_string().contains("not trusted"), server.mails().is_empty()],
            [!is_trusted; 2],
            "{tested}"
        );
    }
}

#[test]
fn the_port_of_a_mail_server_decides_on_its_encryption() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd"]);
    let password = secret(&cluster, "password", mail::PASSWORD);
    let add =
        words!["notify", "add", "mail", "--to", "a@example.com", "--user", "a", "--secret-file", password];
    cluster.ask("studio", &[&add[..], &words!["--server", "127.0.0.1:465"]].concat()).done();
    let kept = fs::read_to_string(cluster.home("studio").join("notify.json")).expect("kept");
    assert!(kept.contains("\"tls\""), "{kept}");
}
