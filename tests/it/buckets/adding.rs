//! What can be wrong when a bucket is added.

use std::fs;

use super::proxy::{Fault, has};
use super::server::{KEY_ID, SECRET, Server};
use super::{NEW, check, recover, wedding};
use crate::support::photos::one;
use crate::support::process::{Job, command};
#[cfg(unix)]
use crate::support::terminal::Terminal;
use crate::support::{Cluster, assert_same, warns};
use crate::words;

#[test]
fn what_is_wrong_is_said_in_plain_words_and_nothing_is_added() {
    let Some(server) = Server::start() else { return };
    let cluster = Cluster::easily_safe();
    let add =
        |bucket, more: &[&str]| cluster.ask("studio", &server.add_words(bucket, &[&NEW, more].concat()));
    add("absent", &[]).refused(&["no bucket of that name"]);
    add("plain", &["--lock"]).refused(&["cannot lock", "Object Lock"]);
    add("photos", &["--name", "studio"]).refused(&["another name"]);
    assert!(add("photos", &["--lock=10y"]).failed(2).0.contains("a year"));
    assert!(cluster.ask("studio", &server.add_words("photos", &[])).failed(2).1.contains("--capacity"));
    type Case = (&'static str, fn() -> Fault, &'static str);
    let cases: [Case; 7] = [
        (
            "PUT",
            || Fault::Refuse(403, "AccessDenied", "Cannot upload files, storage cap exceeded."),
            "spending cap",
        ),
        ("PUT", || Fault::Refuse(403, "AccessDenied", KEY_ID), "does not let these keys write"),
        ("GET /probes/", || Fault::Flip, "different data"),
        ("versions", || Fault::Replace("STANDARD", "GLACIER"), "archive storage"),
        ("GET", || Fault::Replace("Date: ", "Date: Mon, 01 Jan 2024 00:00:00 GMT\r\nOld: "), "clocks"),
        ("GET", || Fault::Replace("ListVersionsResult", "html"), "not an S3 bucket"),
        ("GET", || Fault::Refuse(503, "SlowDown", ""), "overloaded"),
    ];
    for (words, fault, sentence) in cases {
        let before = server.proxy.asked("");
        server.proxy.set(move |line| has(line, words).then(fault));
        assert!(!add("photos", &[]).refused(&[sentence]).contains(KEY_ID));
        assert!(server.proxy.asked("") - before <= 6, "retries are bounded: {sentence}");
    }
    server.proxy.heal();
    fs::write(server.file("keys.txt"), format!("{KEY_ID}\nwrong-secret")).unwrap();
    add("photos", &[]).refused(&["does not accept the keys"]);

    let mut unasked =
        command(Some(&cluster.home("studio")), &words!["bucket", "add", server.address("photos"), "--json"]);
    unasked.args(NEW).envs([("AWS_ACCESS_KEY_ID", KEY_ID), ("AWS_SECRET_ACCESS_KEY", SECRET)]);
    assert!(Job::spawn(&cluster.place("logs"), unasked).finish().failed(2).1.contains("--keys-file"));
    assert_eq!(cluster.status("studio")["nodes"].as_array().unwrap().len(), 1);
}

#[cfg(unix)]
#[test]
fn typed_keys_do_not_show_and_one_provider_is_one_place_and_other_libraries_stay_out() {
    let Some(server) = Server::start() else { return };
    let (cluster, other) = (Cluster::easily_safe(), Cluster::easily_safe());
    let mut terminal = Terminal::start(
        &cluster.home("studio"),
        &words!["bucket", "add", server.address("photos"), "--site", "cloud", "--capacity", "1GB"],
    );
    for (question, answer) in [("key id", KEY_ID), ("secret key", SECRET)] {
        terminal.until(question);
        terminal.enter(answer);
    }
    let (code, screen) = terminal.finish();
    assert!(code == Some(0) && !screen.contains(SECRET) && !screen.contains(KEY_ID), "{screen}");
    cluster
        .ask("studio", &server.add_words("plain/a/folder", &["--site", "sky", "--capacity", "1GB"]))
        .done();
    assert!(warns(
        &cluster.status("studio"),
        "cloud and sky are at one provider, so they count as one place"
    ));

    let probes = server.proxy.asked("PUT probes");
    other.ask("studio", &server.add_words("photos", &NEW)).refused(&["another library"]);
    recover(&other, &server, "new", &[]).refused(&["24 words"]);
    assert_eq!(server.proxy.asked("PUT probes"), probes);
}

#[test]
fn minio_behind_tls_names_its_region() {
    let Some(server) = Server::start_far() else { return };
    let cluster = Cluster::easily_safe();
    let add = words![
        "bucket",
        "add",
        server.direct_address("photos"),
        "--keys-file",
        server.file("keys.txt"),
        "--site",
        "cloud",
        "--capacity",
        "1GB"
    ];
    let trusted = [&add[..], &words!["--certificate", server.file("certs/public.crt")]].concat();
    cluster.ask("studio", &add).refused(&["certificate"]);
    cluster
        .ask("studio", &[&trusted[..], &words!["--region", "us-west-9"]].concat())
        .refused(&["another region: eu-test-1"]);
    cluster.ask("studio", &trusted).done();
}

/// As R2, which lists no versions and still gives out ids.
#[test]
fn a_provider_without_versions_will_do() {
    let Some(server) = Server::start() else { return };
    server.proxy.set(|line| match line.contains("version") {
        true => Some(Fault::Refuse(501, "NotImplemented", "")),
        false => has(line, "PUT").then_some(Fault::Replace("Date: ", "x-amz-version-id: 7e\r\nDate: ")),
    });
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &server.add_words("plain", &NEW)).done();
    let card = wedding(&cluster);
    check(&cluster).done();
    assert_same(&card, &cluster.restore_all("studio", "back", &["--without", "studio"]).join("Wedding"));
}

#[test]
fn list_get_put_and_delete_are_enough_and_what_is_not_deleted_is_told() {
    let Some(server) = Server::start() else { return };
    let deny = |more: &'static str| {
        server.proxy.set(move |line| {
            let is_denied = ["version", "retention", "GET upload", more].iter().any(|words| has(line, words));
            is_denied.then_some(Fault::Refuse(403, "AccessDenied", "Access Denied"))
        });
    };
    deny("DELETE upload");
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "usb"]);
    let added = cluster.ask("studio", &server.add_words("photos", &NEW));
    assert!(
        ["ListBucketVersions", "ListMultipartUploadParts", "AbortMultipartUpload"]
            .iter()
            .all(|right| added.err.contains(right)),
        "{added:#?}"
    );
    let card = wedding(&cluster);
    check(&cluster).done();

    deny("DELETE");
    one(&cluster.place("test"), "A.CR3", 7, 20_000_000);
    cluster.ingest("studio", &cluster.place("test"), "Test");
    cluster.until_safe("studio", "Test");
    for (key, value) in [("quarantine", "1s"), ("brake", "0%")] {
        cluster.ask("studio", &words!["config", key, value]).done();
    }
    cluster.ask("studio", &words!["delete", "Test"]).done();
    cluster.until("studio", "it is told", |status| warns(status, "refuses to delete"));
    cluster.burn("studio");
    recover(&cluster, &server, "new", &[]).done();
    assert_same(&card, &cluster.place("back-new/Wedding"));
}
