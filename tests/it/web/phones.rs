//! What the tests of uploads and of WebDAV share, and what holds for both.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};

use data_encoding::BASE64;
use serde_json::Value;

use super::upload::{create, tus};
#[cfg(target_os = "linux")]
use crate::homefull::small_disk;
use crate::support::cluster::{DEADLINE, shoot_of};
use crate::support::http::Http;
use crate::support::photos::noise;
use crate::support::{Cluster, column, fs, warns};
use crate::words;

pub const PASSWORD: &str = "correct horse battery";

/// A studio with the landing folder `anna` for the shoot `Phone`.
pub fn studio() -> (Cluster, Http) {
    let cluster = Cluster::easily_safe();
    cluster.ask("studio", &words!["landing", "add", "anna", "--shoot", "Phone"]).done();
    let http = Http::of(&cluster, "studio");
    (cluster, http)
}

/// Somebody who is called like their role.
pub fn person(cluster: &Cluster, role: &str) -> Http {
    let file = cluster.place("password");
    fs::write(&file, PASSWORD).expect("written");
    cluster.ask("studio", &words!["people", "add", role, "--role", role, "--password-file", file]).done();
    let basic = BASE64.encode(format!("{role}:{PASSWORD}").as_bytes());
    Http::of(cluster, "studio").with("authorization", &format!("Basic {basic}"))
}

pub fn power_cut(cluster: &mut Cluster) -> Http {
    cluster.kill("studio");
    cluster.start("studio");
    Http::of(cluster, "studio")
}

/// The names in the shoot `Phone`, once nothing waits.
#[track_caller]
pub fn taken_in(cluster: &Cluster) -> Vec<String> {
    cluster.until("studio", "nothing waits", |status| !warns(status, "not in the library yet"));
    if shoot_of(&cluster.status("studio"), "Phone").is_none() {
        return Vec::new();
    }
    let mut names = column(&cluster.ask("studio", &words!["files", "Phone"]).done()["files"], "path");
    names.sort();
    names
}

/// The lengths of the files in the place where they wait.
pub fn staged(cluster: &Cluster) -> Vec<u64> {
    let files = fs::read_dir(cluster.home("studio").join("landing")).into_iter().flatten().flatten();
    files.filter_map(|file| Some(file.metadata().ok()?.len())).collect()
}

/// Sends the beginning of a request of the owner's, whatever its headers promise.
pub fn begin(cluster: &Cluster, request: &str, headers: &[&str], body: &[u8]) -> TcpStream {
    let api = fs::read(cluster.home("studio").join("api.json")).expect("the node runs");
    let api: Value = serde_json::from_slice(&api).expect("JSON");
    let [address, token] = ["address", "token"].map(|key| api[key].as_str().expect("text"));
    let own = format!("Host: {address}\r\nAuthorization: Bearer {token}");
    let head = format!("{request} HTTP/1.1\r\n{own}\r\n{}\r\n\r\n", headers.join("\r\n"));
    let mut stream = TcpStream::connect(address).expect("connected");
    stream.set_read_timeout(Some(DEADLINE)).expect("set");
    stream.write_all(&[head.as_bytes(), body].concat()).expect("sent");
    stream
}

/// Sends no more, and waits until the node has noticed.
pub fn cut(mut stream: TcpStream) {
    stream.shutdown(Shutdown::Write).expect("closed");
    let _ = stream.read_to_end(&mut Vec::new());
}

pub fn status_of(mut stream: TcpStream) -> String {
    let mut line = [0; 12];
    stream.read_exact(&mut line).expect("an answer");
    String::from_utf8_lossy(&line[9..]).into_owned()
}

#[test]
fn only_assistants_and_owners_add_and_not_on_a_vault() {
    let (mut cluster, owner) = studio();
    cluster.join("friend", &["nas"]);
    let (viewer, assistant, vault) =
        (person(&cluster, "viewer"), person(&cluster, "assistant"), Http::of(&cluster, "friend"));
    assert_eq!(assistant.send("PUT", "/dav/drop/anna/a.jpg", b"photo").status, 201);
    for (who, status) in [(&viewer, 403), (&vault, 403), (&owner.anonymous(), 401)] {
        for method in ["PUT", "MKCOL", "DELETE", "MOVE", "LOCK", "PROPPATCH", "PROPFIND", "GET"] {
            assert_eq!(who.send(method, "/dav/drop/anna/a.jpg", b"").status, status, "{method}");
        }
        assert_eq!(create(who, "b.jpg", 5).status, status);
    }
    assert_eq!(vault.send("POST", "/upload", b"").status, 403);
    let upload = create(&owner, "b.jpg", 5);
    assert_eq!(tus(&assistant).send("DELETE", upload.header("location"), b"").status, 404, "it is another's");
    assert_eq!(taken_in(&cluster), ["a.jpg"]);
    assert_eq!(viewer.get("/dav/library/Phone/a.jpg").body, b"photo");
    assert_eq!(vault.send("PROPFIND", "/dav/library", b"").status, 403);
    cluster.ask("friend", &words!["landing", "add", "anna"]).refused(&["vault"]);
}

#[test]
fn what_cannot_be_stored_waits_and_what_is_damaged_meanwhile_is_asked_for_again() {
    let (mut cluster, _) = studio();
    let (drive, away) = (cluster.volume("studio", "hdd"), cluster.place("away"));
    cluster.stop("studio");
    fs::rename(&drive, &away).expect("unplugged");
    cluster.start("studio");
    for (name, bytes) in [("good", 3000), ("short", 2000)] {
        let put = Http::of(&cluster, "studio").send(
            "PUT",
            &format!("/dav/drop/anna/{name}.jpg"),
            &noise(1, 1, bytes),
        );
        assert_eq!(put.status, 201);
    }
    cluster.until("studio", "it warns", |status| warns(status, "Received files cannot be stored"));
    assert_eq!(cluster.ask("studio", &words!["landing"]).done()["waiting_files"], 2);

    cluster.kill("studio");
    let files = crate::support::disk::files(&cluster.home("studio").join("landing"));
    let short = files.iter().find(|file| file.metadata().is_ok_and(|file| file.len() == 2000));
    crate::support::disk::truncate(short.expect("it waits"));
    fs::rename(&away, &drive).expect("plugged in");
    cluster.start("studio");
    assert_eq!(taken_in(&cluster), ["good.jpg"]);
    let status = cluster.status("studio");
    assert!(warns(&status, "short.jpg was damaged") && !warns(&status, "cannot be stored"), "{status}");
    assert_eq!(Http::of(&cluster, "studio").get("/dav/drop/anna/short.jpg").status, 404);
    assert_eq!(staged(&cluster), [0; 0]);
}

#[test]
fn each_landing_folder_has_its_shoot_and_its_names() {
    let (cluster, http) = studio();
    let add =
        words!["landing", "add", "ben", "--shoot", "Ben", "--name-template", "{shoot}/{card}-{seq:2}{ext}"];
    cluster.ask("studio", &add).refused(&["working folder"]);
    cluster.ask("studio", &words!["config", "working.folder", cluster.place("work")]).done();
    assert_eq!(column(&cluster.ask("studio", &add).done()["landings"], "shoot"), ["Phone", "Ben"]);
    for name in ["..", "a/b", " ", "a:b", &"x".repeat(65)] {
        cluster.ask("studio", &words!["landing", "add", name, "--shoot", "Ben"]).failed(2);
    }
    assert_eq!(http.send("PUT", "/dav/drop/anna/a.jpg", b"of Anna").status, 201);
    assert_eq!(http.send("PUT", "/dav/drop/ben/a.jpg", b"of Ben").status, 201);
    cluster.ask("studio", &words!["landing", "remove", "ben"]).done();
    assert_eq!(http.send("PUT", "/dav/drop/ben/b.jpg", b"").status, 404);
    assert_eq!(taken_in(&cluster), ["a.jpg"]);
    assert_eq!(fs::read(cluster.place("work/Ben/ben-01.jpg")).expect("a copy"), b"of Ben");
    cluster.ask("studio", &add).done();
    assert_eq!(http.get("/dav/drop/ben/a.jpg").status, 404, "a new folder is empty");
}

#[cfg(target_os = "linux")]
#[test]
fn phones_never_fill_the_disk_of_the_home() {
    let mut cluster = Cluster::new();
    let Some(disk) = small_disk(&cluster, "studio") else { return };
    cluster.found("studio", &["hdd"]);
    let http = Http::of(&cluster, "studio");
    let first = create(&http, "a.mov", 70_000_000);
    assert_eq!([first.status, create(&http, "b.mov", 70_000_000).status], [201, 507]);
    assert!(warns(&cluster.status("studio"), "was refused"));

    disk.fill(4_000_000);
    assert_eq!(
        tus(&http).with("upload-offset", "0").send("PATCH", first.header("location"), b"a").status,
        507
    );
    disk.clear();
    assert_eq!(tus(&http).send("DELETE", first.header("location"), b"").status, 204);
    assert_eq!(create(&http, "b.mov", 70_000_000).status, 201);
    assert!(!warns(&cluster.status("studio"), "was refused"));
}
