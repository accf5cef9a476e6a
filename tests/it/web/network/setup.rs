//! A NAS that is set up from a browser on another computer.

use std::io::{Read, Write};
use std::process::Command;

use serde_json::Value;

use super::{Port, status, until, web};
use crate::skip::skip;
#[cfg(target_os = "linux")]
use crate::support::drive::system;
use crate::support::process::{Job, command};
use crate::support::{Cluster, eventually};
use crate::web::access::{PASSWORD, between};
use crate::words;

const HOST: &str = "diskstation";

/// A container without a library, and a browser that has given its code.
struct Nas {
    container: Job,
    port: Port,
    cookie: String,
}

fn container(cluster: &Cluster) -> Command {
    let mut run = command(
        Some(&cluster.home("nas")),
        &["run", "--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"],
    );
    run.envs([
        ("SAFELIGHT_CONTAINER", "1"),
        ("SAFELIGHT_SETUP", "127.0.0.1:0"),
        ("SAFELIGHT_PLACE", "friend"),
    ]);
    run.env("SAFELIGHT_NAME", "toms-nas");
    run
}

impl Nas {
    fn start(cluster: &Cluster, run: Command) -> Self {
        let container = Job::spawn(&cluster.place("logs"), run);
        let log = eventually(|| {
            Some(container.said())
                .filter(|log| log.contains("changes when Safelight restarts"))
                .ok_or(container.said())
        });
        let port = Port::of(&between(&log, "THIS-MACHINE", "\n").into());
        let mut nas = Self { container, port, cookie: String::new() };
        let entered = nas.ask("/enter", &[("code", between(&log, "One-time code: ", " "))]);
        nas.cookie = between(&entered, "set-cookie: ", ";").to_owned();
        nas
    }

    /// Loads a page, or sends a form. Empty while nobody listens.
    fn ask(&self, path: &str, fields: &[(&str, &str)]) -> String {
        let form = form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
        let request = format!(
            "{} {path} HTTP/1.1\r\nHost: {HOST}\r\nCookie: {}\r\nContent-Type: application/x-www-form-urlencoded\r\n\
             Content-Length: {}\r\nConnection: close\r\n\r\n{form}",
            if fields.is_empty() { "GET" } else { "POST" },
            self.cookie,
            form.len()
        );
        let mut answer = String::new();
        let _ = self.port.secure(HOST, None).and_then(|mut line| {
            line.write_all(request.as_bytes())?;
            line.read_to_string(&mut answer)
        });
        answer
    }

    /// Sends the form of a page with its inputs as they are proposed, but for those that are `typed`.
    fn submit(&self, path: &str, typed: &[(&str, &str)]) -> String {
        let page = self.ask(path, &[]);
        let inputs = page.split("<input").skip(1).map(|rest| between(rest, "", ">"));
        let sent = inputs.filter(|input| !input.contains("checkbox") || input.contains(" checked"));
        let mut fields = [typed, &[("owner", "Tom"), ("password", PASSWORD)]].concat();
        fields.extend(sent.map(|input| (between(input, "name=\"", "\""), between(input, "value=\"", "\""))));
        self.ask(path, &fields)
    }

    /// Waits for the dashboard, and gives kind and limit of the drives of the NAS.
    fn until_set_up(&self, cluster: &Cluster, count: usize) -> Vec<String> {
        eventually(|| {
            let (working, page) = (self.ask("/setup/working", &[]), self.ask("/", &[]));
            page.contains("Sign out").then_some(()).ok_or(working)
        });
        drives(cluster, count)
    }
}

fn drives(cluster: &Cluster, count: usize) -> Vec<String> {
    until("the drives are listed", || {
        let all = cluster.ask("nas", &words!["volumes"]).json();
        let own = all["volumes"].as_array()?.iter().filter(|drive| drive["node_name"] == "toms-nas");
        let terms =
            |drive: &Value| format!("{} {}", drive["media"].as_str().unwrap(), drive["capacity_bytes"]);
        let mut drives: Vec<_> = own.map(terms).collect();
        drives.sort();
        (drives.len() == count).then_some(drives)
    })
}

fn drive(cluster: &Cluster, name: &str, options: &str) -> String {
    format!("{},{options}", cluster.place(name).display())
}

#[test]
fn a_nas_that_joins_keeps_its_drives_limits_and_name() {
    let mut cluster = Cluster::easily_safe();
    let mut run = container(&cluster);
    run.env("SAFELIGHT_DRIVE", drive(&cluster, "one", "media=nas,capacity=500MB"));
    run.env("SAFELIGHT_DRIVE_2", drive(&cluster, "two", "media=usb,capacity=300MB"));
    let nas = Nas::start(&cluster, run);
    assert_eq!(status(&nas.submit("/setup/join", &[("code", &cluster.invite("studio"))])), "303");
    assert_eq!(nas.until_set_up(&cluster, 2), ["nas 500000000", "usb 300000000"]);

    cluster.ask("nas", &words!["volume", "add", drive(&cluster, "one", "capacity=700MB")]).done();
    cluster.ask("nas", &words!["config", "web.listen", "127.0.0.1:0"]).done();
    nas.container.kill();
    cluster.start("nas");
    let port = Port::of(&web(&cluster, "nas")["network"]);
    assert!(port.serves(HOST, None) && !port.serves("other.example", None));
    assert!(port.serves("localhost", Some(&port.authority())), "the name does not spoil the certificate");
    until("the new limit applies", || (drives(&cluster, 2)[0] == "nas 700000000").then_some(()));
}

#[test]
fn a_recovery_onto_an_old_drive_takes_the_limit_and_kind_given_now() {
    let cluster = Cluster::easily_safe();
    cluster.join_with("old", &cluster.invite("studio"), &["usb"]).done();
    let mut run = container(&cluster);
    run.env(
        "SAFELIGHT_DRIVE",
        format!("{},media=nas,capacity=500MB", cluster.volume("old", "usb").display()),
    );
    let (nas, phrase) = (Nas::start(&cluster, run), std::fs::read_to_string(cluster.phrase()).unwrap());
    nas.submit(
        "/setup/recover",
        &[("phrase", &phrase), ("address", &cluster.address("studio")), ("capacity", "")],
    );
    assert_eq!(nas.until_set_up(&cluster, 1), ["nas 500000000"]);
}

#[test]
fn a_limit_with_a_mistake_is_refused_until_it_is_corrected() {
    let cluster = Cluster::new();
    let mut run = container(&cluster);
    run.env("SAFELIGHT_DRIVE", drive(&cluster, "one", "media=nas,capacity=half"));
    let nas = Nas::start(&cluster, run);
    assert!(nas.submit("/setup/create", &[]).contains("is not a valid size"));
    assert_eq!(status(&nas.submit("/setup/create", &[("capacity", "0.4G")])), "303");
    assert!(nas.ask("/setup/check", &[]).contains("Safelight may use 400 MB."));
}

#[cfg(target_os = "linux")]
#[test]
fn drives_are_offered_but_no_camera_card_and_none_in_use() {
    const MOUNT: &str = r#"for top in disk/Weddings stills/DCIM sony/PRIVATE/M4ROOT red/A001.RDM EOS_DIGITAL/MISC; do
        at=$0/${top%%/*}; mkdir -p "$at"; mkfs.ext4 -qF -O ^has_journal -N 100 "$at.image" 1200M
        mount -o loop "$at.image" "$at"; mkdir -p "$0/$top"
    done; exec "$@""#;
    let cluster = Cluster::new();
    let (trial, media) = (cluster.place("trial"), cluster.place("media"));
    // In a namespace of their own, so that no other test finds these cards.
    let mounting = ["--mount", "sh", "-ec", MOUNT];
    if let Err(why) = system("unshare", &[&mounting[..], &[trial.to_str().unwrap(), "true"]].concat()) {
        return skip(&["loop"], format!("no card can be mounted: {why}"));
    }
    let (inner, mut run) = (container(&cluster), Command::new("unshare"));
    run.args(mounting).arg(&media).arg(inner.get_program()).args(inner.get_args());
    run.envs(inner.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let (mut nas, offer) = (Nas::start(&cluster, run), format!("value=\"{}/", media.display()));
    let offered = |nas: &Nas, path| -> Vec<String> {
        let page = nas.ask(path, &[]);
        page.split(&offer).skip(1).map(|rest| rest.split(['/', '"']).next().unwrap().to_owned()).collect()
    };
    assert_eq!(offered(&nas, "/setup/create"), ["disk"]);
    assert_eq!(offered(&nas, "/setup/salvage"), ["disk"]);
    let cookie = std::mem::take(&mut nas.cookie);
    assert_eq!(status(&nas.ask("/folders", &[])), "303", "folders are for whoever has the code");
    nas.cookie = cookie;

    let mut cluster = cluster;
    cluster.found("studio", &["hdd"]);
    nas.submit(
        "/setup/join",
        &[("code", &cluster.invite("studio")), ("folder", cluster.place("first").to_str().unwrap())],
    );
    nas.until_set_up(&cluster, 1);
    assert_eq!(offered(&nas, "/places"), ["disk"]);
    let csrf = between(&nas.ask("/", &[]), "name=\"csrf\" content=\"", "\"").to_owned();
    nas.ask("/places/drives", &[("csrf", &csrf), ("folder", media.join("disk/Safelight").to_str().unwrap())]);
    drives(&cluster, 2);
    assert!(offered(&nas, "/places").is_empty(), "it is in use now");
}
