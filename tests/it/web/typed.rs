//! What people type or save in a file is taken as they meant it, or the answer says how it was taken.

use std::ffi::OsString;
use std::fs;

use super::client::{Client, send};
use crate::support::Cluster;
use crate::support::http::Http;
use crate::support::photos::write;
use crate::support::process::{Job, command};
use crate::support::web::WebServer;
use crate::words;

fn with_shoot() -> Cluster {
    let cluster = Cluster::easily_safe();
    write(&cluster.place("card"), "a.jpg", b"photo");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster
}

/// The command works and says `meaning`. It warns with `warning`, or not at all where that is empty.
#[track_caller]
fn assert_says(cluster: &Cluster, args: &[OsString], meaning: &str, warning: &str) {
    let reply = Job::spawn(&cluster.place("logs"), command(Some(&cluster.home("studio")), args)).finish();
    assert!(
        reply.code == Some(0) && reply.err.contains(meaning) && reply.err.contains(warning),
        "{reply:#?}"
    );
    assert_eq!(reply.err.contains("Warning"), !warning.is_empty(), "{reply:#?}");
}

#[test]
fn times_sizes_and_rates_are_answered_in_words() {
    let cluster = with_shoot();
    for (key, value, meaning, warning) in [
        ("quarantine", "6months", "6 months", ""),
        ("quarantine", "1y", "1 year", ""),
        ("quarantine", "0", "0 seconds", "erased for good"),
        ("quarantine", "6m", "6 minutes", "write 6months"),
        ("notify.silent", "30M", "30 months", "write 30min"),
        ("notify.silent", "90min", "1 hour 30 minutes", ""),
        ("limit.up", "5", "5 bytes a second", "5MB"),
        ("limit.up", "20Mb", "20 MB a second, or 160 Mbit/s", "write 2.5MB"),
        ("limit.down", "5MB/s", "5.0 MB a second", ""),
        ("limit.inbox", "300", "300 bytes", "500GB"),
    ] {
        assert_says(&cluster, &words!["config", key, value], meaning, warning);
    }
    assert_eq!(cluster.ask("studio", &words!["trash"]).done()["quarantine_seconds"], 360);
    let page = Http::of(&cluster, "studio").get("/settings/all").text();
    assert!(page.contains("Now: 6 minutes.") && page.contains("write 6months"), "{page}");
    assert_says(&cluster, &words!["send", "Smith", "--expires", "3m"], "3 minutes", "write 3months");
    assert_says(&cluster, &words!["send", "Smith"], "30 days", "");
    assert_says(&cluster, &words!["invite", "--expires", "30m"], "30 minutes", "");
    let drive = format!("{},capacity=500", cluster.place("drive").display());
    assert_says(&cluster, &words!["volume", "add", drive], "500 bytes", "500GB");
}

#[test]
fn a_template_is_answered_with_an_example() {
    let cluster = with_shoot();
    for (template, example, warning) in [
        ("{date:YYYY-MM-DD}/{stem}{ext}", "YYYY-MM-DD/IMG_0001.CR3", "{date:%Y-%m-%d}"),
        ("YYYY/{stem}{ext}", "YYYY/IMG_0001.CR3", "{date:%Y-%m-%d}"),
        ("{date:%Y-%M-%d}/{stem}{ext}", "2026-30-21/IMG_0001.CR3", "write %m"),
        ("{shoot}{ext}", "Smith wedding.CR3", "Add {stem}"),
        ("{date:%Y%m%d_%H%M%S}{ext:lower}", "20261121_143005.cr3", ""),
    ] {
        assert_says(&cluster, &words!["naming", "set", template], example, warning);
    }
    cluster.ask("studio", &words!["config", "working.folder", cluster.place("work")]).done();
    for args in [
        &words!["landing", "add", "phone"][..],
        &words!["restore", "Smith", "--to", cluster.place("back")],
        &words!["ingest", cluster.place("card"), "--shoot", "Smith"],
        &words!["watch", "add", cluster.place("card")],
    ] {
        let args = [args, &words!["--name-template", "{date}/{seq}{ext}"]].concat();
        assert_says(&cluster, &args, "2026-11-21/0001.CR3", "");
    }
}

#[test]
fn secrets_are_read_as_editors_save_them() {
    // In UTF-16 a Greek letter has the byte of Ctrl-C.
    const PASSWORD: &str = "garden café Ω seven";
    let (cluster, text) = (with_shoot(), format!("\u{feff}{PASSWORD}\r\n"));
    let file = cluster.place("password.txt");
    let add = words!["people", "add", "ada", "--role", "viewer", "--password-file", file];
    for bytes in [
        text.clone().into_bytes(),
        text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        text.encode_utf16().skip(1).flat_map(u16::to_be_bytes).collect(),
        PASSWORD.replace('é', "e\u{301}").into_bytes(),
    ] {
        fs::write(&file, &bytes).unwrap();
        let mut client =
            Client::new(&cluster, &send(&cluster, &["Smith", "--password-file", file.to_str().unwrap()]));
        // A script may send the file as it is.
        assert_eq!(
            [PASSWORD, &text, "garden"].map(|typed| client.knock(typed).status),
            [303, 303, 403],
            "{bytes:?}"
        );
        cluster.ask("studio", &add).done();
        assert_eq!(
            client.http.post("/sign-in", &[("name", "ada"), ("password", PASSWORD)]).status,
            303,
            "{bytes:?}"
        );
    }
    for bytes in [&b"garden caf\xe9 seven"[..], b"{\\rtf1\\ansi\\ansicpg1252\ngarden lantern seven}"] {
        fs::write(&file, bytes).unwrap();
        assert!(cluster.ask("studio", &add).failed(2).1.contains("plain text"));
    }
}

#[test]
fn pages_say_so_until_an_alert_is_set() {
    let (cluster, server) = (Cluster::easily_safe(), WebServer::start());
    let http = Http::of(&cluster, "studio");
    let saying = |words| ["/settings", "/settings/alerts"].map(|path| http.get(path).text().contains(words));
    let overview_asks = || http.get("/").text().contains("Set up alerts");
    let add = |how: &[OsString], secret: &str| {
        let saved: Vec<u8> =
            format!("\u{feff}{secret}\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
        fs::write(cluster.place("secret"), saved).unwrap();
        cluster
            .ask(
                "studio",
                &[&words!["notify", "add"], how, &words!["--secret-file", cluster.place("secret")]].concat(),
            )
            .done();
    };
    assert_eq!((saying("No alerts are set"), saying("tells you when")), ([true; 2], [false; 2]));
    assert!(overview_asks());
    add(&words!["ping"], &server.url("/ping"));
    assert_eq!((saying("sends no alerts"), saying("tells you when")), ([true; 2], [false; 2]));
    assert!(overview_asks());
    add(&words!["ntfy", server.url("/")], "annas-phone");
    assert_eq!((saying("o alerts"), saying("tells you when")), ([false; 2], [false, true]));
    assert!(!overview_asks());
}
