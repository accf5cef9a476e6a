//! The dashboard on the network, with its own certificate or one from files.

use std::net::TcpListener;

use super::*;
use crate::support::{disk, fs};

#[test]
fn a_phone_installs_the_certificate_once() {
    let (mut cluster, port) = listening();
    let (root, found) = (port.authority(), web(&cluster, "studio"));
    assert_eq!(found["certificate_page"], format!("http://{}/certificate", port.0));
    let fingerprint = found["fingerprint"].as_str().expect("a fingerprint");
    let digest = ring::digest::digest(&ring::digest::SHA256, &root);
    assert_eq!(fingerprint.replace(' ', ""), data_encoding::HEXUPPER.encode(digest.as_ref()));
    assert!(port.plain().get("/certificate").text().contains(fingerprint));
    assert!(port.serves("127.0.0.1", Some(&root)));
    let (_, parsed) = x509_parser::parse_x509_certificate(&root).expect("a certificate");
    assert!(parsed.name_constraints().expect("readable").expect("constrained").critical);

    for (name, is_covered) in [("192.168.7.7", true), ("nas.home.arpa", true), ("bank.test", false)] {
        set(&cluster, "studio", "web.name", name);
        assert_eq!(port.serves(name, Some(&root)), is_covered, "{name}");
        assert!(port.serves("127.0.0.1", Some(&root)));
    }
    cluster.kill("studio");
    assert_eq!(disk::find(&[cluster.home("studio")], &[("a key".into(), b"PRIVATE KEY".to_vec())]), [""; 0]);
    cluster.start("studio");
    assert!(Port::of(&web(&cluster, "studio")["network"]).serves("127.0.0.1", Some(&root)));
    cluster.stop("studio");
}

#[test]
fn plain_http_and_foreign_names_get_nothing() {
    let (_cluster, port) = listening();
    for path in ["/sign-in?then=x", "/g/abc", "//other.test/"] {
        let answer = port.plain().get(path);
        assert_eq!((answer.status, answer.header("location")), (307, &*format!("https://{}{path}", port.0)));
    }
    assert_eq!(port.plain().with("host", "other.test").get("/certificate").status, 403);
    for host in ["other.test", "127.0.0.1.other.test", "not-this-one.local", "a@127.0.0.1", ""] {
        let answer = ask(port.secure("127.0.0.1", None).expect("connected"), host, PAGE).expect("an answer");
        assert_eq!(status(&answer), "403", "{host}");
    }
}

#[test]
fn a_port_that_is_taken_is_trouble_until_it_is_free() {
    let (mut cluster, _) = listening();
    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let found = set(&cluster, "studio", "web.listen", taken.local_addr().expect("bound").to_string());
    assert!(troubled(&found, "cannot listen") && found["network"].is_null(), "{found}");
    cluster.stop("studio");
    cluster.start("studio");
    assert!(troubled(&web(&cluster, "studio"), "cannot listen"));
    drop(taken);
    let found = until("it listens", || Some(web(&cluster, "studio")).filter(|web| web["trouble"].is_null()));
    let open = Port::of(&found["network"]).secure("127.0.0.1", None).expect("connected");
    assert!(set(&cluster, "studio", "web.listen", "none")["network"].is_null());
    assert!(!ask(open, "127.0.0.1", PAGE).is_ok_and(|answer| status(&answer) == "200"));
    for (key, wrong) in [
        ("web.listen", "3212"),
        ("web.name", "a/b"),
        ("web.key", "key.pem"),
        ("web.acme", "yes"),
        ("web.gateway", "studio"),
    ] {
        cluster.ask("studio", &words!["config", key, wrong]).failed(2);
    }
}

#[test]
fn certificate_files_are_followed() {
    let (cluster, port) = listening();
    let first = name(&cluster, "studio", "photos.test");
    let found = web(&cluster, "studio");
    assert_eq!(found["network"], format!("https://photos.test:{}", port.0.port()));
    assert_eq!(found["public_certificate"], true);
    assert!(port.serves("photos.test", Some(&first)) && port.serves("127.0.0.1", Some(&port.authority())));

    certify(&cluster, "other.test");
    fs::rename(cluster.place("other.test.key"), cluster.place("photos.test.key")).expect("replaced");
    until("it is noticed", || troubled(&web(&cluster, "studio"), "belongs to another").then_some(()));
    assert!(port.serves("photos.test", Some(&first)));
    let second = certify(&cluster, "photos.test");
    until("the new one is used", || port.serves("photos.test", Some(&second)).then_some(()));
    let found = set(&cluster, "studio", "web.name", "other.test");
    assert!(troubled(&found, "for another name") && found["public_certificate"] == false, "{found}");
}
