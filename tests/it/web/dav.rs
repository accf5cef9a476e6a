//! WebDAV: the library, and landing folders.

use std::ffi::OsString;
use std::process::Command;

use super::phones::{PASSWORD, begin, cut, person, power_cut, staged, status_of, studio, taken_in};
use crate::support::http::Http;
use crate::support::photos::{ODD_NAMES, noise, odd, wedding, write};
use crate::support::process::Job;
use crate::support::{Cluster, assert_same, tree};
use crate::words;

const LOCK: &[u8] =
    br#"<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>"#;

fn at(name: &str) -> String {
    format!("/dav/drop/anna/{name}")
}

/// The addresses of what is in a folder.
#[track_caller]
fn listed(http: &Http, folder: &str) -> Vec<String> {
    let answer = http.with("depth", "1").send("PROPFIND", folder, b"");
    assert_eq!(answer.status, 207, "{folder}: {}", answer.text());
    answer
        .text()
        .split("<D:href>")
        .skip(2)
        .filter_map(|rest| Some(rest.split_once('<')?.0.to_owned()))
        .collect()
}

fn rename(http: &Http, from: &str, to: &str) -> u16 {
    http.with("destination", &format!("{}{to}", http.base)).send("MOVE", from, b"").status
}

#[test]
fn whatever_finder_and_sync_apps_do_no_photo_is_lost_and_no_clutter_kept() {
    let (mut cluster, http) = studio();
    let send = |method: &str, name: &str, body: &[u8]| http.send(method, &at(name), body).status;
    // Explorer asks the root first.
    for path in ["/", "/dav"] {
        assert_eq!(http.send("OPTIONS", path, b"").header("dav"), "1, 2");
    }
    assert_eq!(
        [send("MKCOL", "", b""), send("MKCOL", "May", b""), send("MKCOL", "no/way", b"")],
        [405, 201, 409]
    );
    let lock = http.send("LOCK", &at("May/a.jpg"), LOCK);
    assert_eq!(
        [lock.status, send("PUT", "May/a.jpg", b""), send("PUT", "May/a.jpg", b"photo a")],
        [201, 204, 204]
    );
    let date = br#"<propertyupdate xmlns="DAV:" xmlns:Z="urn:schemas-microsoft-com:"><set><prop>
        <Z:Win32LastModifiedTime>Sun, 21 Nov 2021 14:30:05 GMT</Z:Win32LastModifiedTime></prop></set></propertyupdate>"#;
    assert!(http.send("PROPPATCH", &at("May/a.jpg"), date).text().contains("200 OK"));
    assert_eq!(
        http.with("lock-token", lock.header("lock-token")).send("UNLOCK", &at("May/a.jpg"), b"").status,
        204
    );
    assert_eq!([send("PUT", "May/._a.jpg", b"clutter"), send("PUT", "May/.DS_Store", b"clutter")], [201; 2]);

    assert_eq!(send("PUT", "b.jpg.tacitpart", b"photo b"), 201);
    assert_eq!(http.with("range", "bytes=2-4").get(&at("b.jpg.tacitpart")).body, b"oto");
    assert_eq!(rename(&http.with("overwrite", "F"), &at("b.jpg.tacitpart"), &at("May/a.jpg")), 412);
    assert_eq!(rename(&http, &at("b.jpg.tacitpart"), &at("b.jpg")), 201);
    assert_eq!([send("PUT", "c.NEF", b"first"), send("PUT", "c.NEF", b"second")], [201, 204]);
    assert_eq!(http.with("if-none-match", "*").send("PUT", &at("c.NEF"), b"third").status, 412);
    assert_eq!([send("PUT", "d.jpg", b"photo d"), send("DELETE", "d.jpg", b"")], [201, 204]);

    let http = power_cut(&mut cluster);
    let all = ["May/a.jpg", "b.jpg", "c (2).NEF", "c.NEF", "d.jpg"];
    assert_eq!(taken_in(&cluster), all);
    assert_eq!(listed(&http, &at("")), ["May/", "b.jpg", "c.NEF"].map(at));
    assert_eq!(rename(&http, &at("May"), &at("June")), 201);
    assert_eq!(http.get(&at("June/a.jpg")).body, b"photo a");
    let in_library = listed(&http, "/dav/library").remove(0) + "May/a.jpg";
    for path in [at("June/a.jpg"), in_library] {
        assert_eq!(http.get(&path).header("last-modified"), "Sun, 21 Nov 2021 14:30:05 GMT", "{path}");
    }
    assert_eq!(http.send("DELETE", &at("June"), b"").status, 204);
    assert_eq!((listed(&http, &at("")).len(), staged(&cluster)), (2, vec![]));
    assert_eq!(taken_in(&cluster), all);

    cluster.ask("studio", &words!["delete", "Phone", "b.jpg"]).done();
    assert_eq!((http.get(&at("b.jpg")).status, listed(&http, &at("")).len()), (410, 2));
    cluster.ask("studio", &words!["shoot", "rename", "Phone", "Old phone"]).done();
    cluster.until("studio", "it is found in its new shoot", |_| http.get(&at("c.NEF")).body == b"second");
}

#[test]
fn a_file_that_is_cut_off_or_too_large_leaves_nothing() {
    let (mut cluster, http) = studio();
    let put = |headers: &[&str], body: &[u8]| begin(&cluster, &format!("PUT {}", at("a.jpg")), headers, body);
    let (half, chunked) = (noise(1, 1, 600_000), "Transfer-Encoding: chunked");
    cut(put(&["Content-Length: 1200000"], &half));
    cut(put(&[chunked], b"4\r\nhalf\r\n"));
    assert_eq!(status_of(put(&[chunked, "X-Expected-Entity-Length: 8"], b"4\r\nhalf\r\n0\r\n\r\n")), "408");
    assert_eq!(status_of(put(&["Content-Length: 4", "Content-Range: bytes 0-3/8"], b"half")), "400");
    assert_eq!(status_of(put(&["Content-Length: 9000000000000"], b"")), "413");
    cluster.until("studio", "nothing is left", |_| staged(&cluster).is_empty());

    let _under_way = put(&["Content-Length: 1200000"], &half);
    cluster.until("studio", "some of it is written", |_| staged(&cluster).iter().any(|bytes| *bytes > 0));
    assert_eq!(listed(&http, &at("")), [""; 0]);
    let http = power_cut(&mut cluster);
    assert_eq!((staged(&cluster), listed(&http, &at("")), taken_in(&cluster)), (vec![], vec![], vec![]));
}

#[test]
fn no_path_leads_out_and_no_xml_does_harm() {
    let (cluster, http) = studio();
    assert_eq!(
        [http.send("PUT", &at("a.jpg"), b"a").status, http.send("MKCOL", &at("b"), b"").status],
        [201; 2]
    );
    for trick in [
        "../x",
        "%2e%2e/%2E%2E/api.json",
        "..%2f..%2fapi.json",
        "a%00",
        "%ff",
        &"x".repeat(1100),
        &"x/".repeat(40),
    ] {
        for method in ["GET", "PUT", "MKCOL", "PROPFIND", "DELETE"] {
            assert_eq!(http.send(method, &at(trick), b"").status, 400, "{method} {trick}");
        }
        assert_eq!(rename(&http, &at("a.jpg"), &at(trick)), 400, "{trick}");
    }
    for to in ["/dav/library/Phone/b", "/dav/drop", &at(""), &at("b"), &at("b/c")] {
        assert_eq!(rename(&http, &at("b"), to), 403, "{to}");
    }
    assert_eq!(http.with("depth", "infinity").send("PROPFIND", "/dav/", b"").status, 403);
    for xml in ["<a>".repeat(5000), "<a>".repeat(128), r#"<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>"#.into()] {
        assert_eq!(http.send("PROPFIND", "/dav/", xml.as_bytes()).status, 400);
    }
    assert_eq!(taken_in(&cluster), ["a.jpg"]);
    for method in ["PUT", "MKCOL", "DELETE", "MOVE", "COPY", "LOCK", "PROPPATCH"] {
        assert_eq!(http.send(method, "/dav/library/Phone/a.jpg", b"").status, 403, "{method}");
    }
}

#[test]
fn every_shoot_is_a_folder_and_no_file_a_page() {
    let (cluster, http) = studio();
    let mut shoots = ["a/b", "a_b", "a:b", "..", "<b>&100% #1?", &"long/".repeat(51)].map(str::to_owned);
    for shoot in &shoots {
        write(&cluster.place("card"), "page.html", format!("<script>{shoot}").as_bytes());
        cluster.ingest("studio", &cluster.place("card"), shoot);
    }
    let read = |folder: &String| {
        let part = http.with("range", "bytes=8-").get(&listed(&http, folder)[0]);
        assert_eq!((part.status, part.header("content-type")), (206, "application/octet-stream"));
        assert!(part.header("content-disposition").starts_with("attachment"));
        assert!(part.header("content-security-policy").contains("sandbox"));
        part.text()
    };
    let mut found: Vec<_> = listed(&http, "/dav/library").iter().map(read).collect();
    found.sort();
    shoots.sort();
    assert_eq!(found, shoots);

    write(&cluster.place("other"), "page.html/inside.jpg", b"inside");
    cluster.ingest("studio", &cluster.place("other"), "a_b");
    let both = listed(&http, "/dav/library/a_b");
    assert_eq!(
        [&listed(&http, &both[0])[0], &both[1]].map(|url| http.get(url).text()),
        ["inside", "<script>a_b"]
    );
}

#[test]
fn a_folder_of_several_pages_is_listed_and_moved_whole() {
    let (_cluster, http) = studio();
    let names =
        |folder: &str| (0..1001).map(|number| at(&format!("{folder}/{number:04}/"))).collect::<Vec<_>>();
    for folder in [at("a")].into_iter().chain(names("a")) {
        assert_eq!(http.send("MKCOL", &folder, b"").status, 201);
    }
    assert_eq!(rename(&http, &at("a"), &at("b")), 201);
    assert_eq!(listed(&http, &at("b")), names("b"));
}

/// What rclone says, as the assistant.
#[track_caller]
fn rclone(cluster: &Cluster, args: &[OsString]) -> String {
    let password = Command::new("rclone").args(["obscure", PASSWORD]).output().expect("rclone").stdout;
    let mut rclone = Command::new("rclone");
    rclone
        .args(["-v", "--no-unicode-normalization", "--retries", "1", "--config"])
        .arg(cluster.place("rclone.conf"))
        .args(args);
    rclone
        .env("RCLONE_WEBDAV_URL", Http::of(cluster, "studio").base + "/dav")
        .env("RCLONE_WEBDAV_USER", "assistant");
    rclone.env("RCLONE_WEBDAV_PASS", String::from_utf8_lossy(&password).trim());
    let reply = Job::spawn(&cluster.place("logs"), rclone).finish();
    assert_eq!(reply.code, Some(0), "{reply:#?}");
    reply.err
}

#[test]
#[ignore = "needs rclone"]
fn rclone_sends_a_camera_roll_once_and_reads_the_library() {
    let (mut cluster, _) = studio();
    person(&cluster, "assistant");
    let (roll, back) = (cluster.place("roll"), cluster.place("back"));
    odd(&roll, 1);
    rclone(&cluster, &words!["sync", roll, ":webdav:drop/anna"]);
    power_cut(&mut cluster);
    assert_eq!(taken_in(&cluster).len(), ODD_NAMES.len());
    let again = rclone(&cluster, &words!["sync", roll, ":webdav:drop/anna"]);
    assert!(!again.contains("Copied") && !again.contains("Deleted"), "{again}");
    rclone(&cluster, &words!["check", "--download", roll, ":webdav:drop/anna"]);
    rclone(&cluster, &words!["purge", ":webdav:drop/anna/DCIM"]);
    assert_same(&tree(&roll), &cluster.restore_all("studio", "restored", &[]).join("Phone"));

    let card = wedding(&cluster.place("card"), 2);
    cluster.ingest("studio", &cluster.place("card"), "Smith & Müller");
    rclone(&cluster, &words!["copy", ":webdav:library", back]);
    assert_same(&card, &back.join("Smith & Müller"));
    assert_eq!(tree(&back.join("Phone")).len(), ODD_NAMES.len());
}
