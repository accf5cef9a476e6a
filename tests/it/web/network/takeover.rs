//! The set-up after a fire or a theft: links, people, phones, alerts, folders and names.

use serde_json::Value;

use super::super::client::{Client, send};
use super::{Port, set, until, web};
use crate::notify::webhook;
use crate::support::camera::shoot;
use crate::support::disk::find;
use crate::support::http::Http;
use crate::support::moments::{fire, studio_and_friend};
use crate::support::web::WebServer;
use crate::support::{Cluster, column, fs};
use crate::words;

/// A studio with all that can be set up, and a link of it.
fn studio(server: &WebServer) -> (Cluster, Value) {
    let (cluster, _) = studio_and_friend();
    let [password, stays, goes] = ["password", "stays", "goes"].map(|name| cluster.place(name));
    fs::write(&password, "a long password\n")
        .and_then(|()| fs::create_dir(&stays))
        .and_then(|()| fs::create_dir(&goes))
        .expect("made");
    cluster.ask("studio", &words!["naming", "set", "{shoot}/Mine_{seq}{ext}"]).done();
    cluster
        .ask("studio", &words!["people", "add", "Ada", "--role", "assistant", "--password-file", password])
        .done();
    cluster.ask("studio", &words!["landing", "add", "pocket", "--shoot", "Phone"]).done();
    for folder in [&stays, &goes] {
        cluster.ask("studio", &words!["watch", "add", folder]).done();
    }
    webhook(&cluster, "studio", server);
    let front = set(&cluster, "friend", "gateway.listen", "127.0.0.1:0")["gateway"].clone();
    set(&cluster, "studio", "web.gateway", "friend");
    set(&cluster, "studio", "web.listen", "127.0.0.1:0");
    until("the studio is taken on", || (web(&cluster, "studio")["gateway"] == front).then_some(()));
    shoot(&cluster.place("card"), "IMG_1", "Z8", "2021:11:21 14:30:05");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    let link = send(&cluster, &["Smith"]);

    (cluster, link)
}

fn client_of_new(cluster: &Cluster, link: &Value) -> (Client, u16) {
    let (path, url) = (
        format!("/g/{}", link["id"].as_str().expect("an id")),
        link["url"].as_str().expect("an address").to_owned(),
    );
    let mut client = Client { http: Http::of(cluster, "new").anonymous(), path, url, cookie: String::new() };
    let status = client.knock("").status;
    (client, status)
}

#[test]
fn after_a_fire_the_link_and_the_phone_work_again_until_a_lockout() {
    let server = WebServer::start();
    let (mut cluster, link) = studio(&server);
    let (fingerprint, url) =
        (web(&cluster, "studio")["fingerprint"].clone(), link["url"].as_str().expect("an address"));
    let (address, secret) = url.split_once('#').expect("a secret");
    let needles = |words: &[&str]| {
        words.iter().map(|word| (word.to_string(), word.as_bytes().to_vec())).collect::<Vec<_>>()
    };
    assert_eq!(find(&[cluster.home("studio")], &needles(&[secret])), [""; 0]);
    let recovered = fire(&mut cluster, &[]);
    let private = [secret, "Mine_{seq}", "IMG_1.NEF", "/stays\",", "shared key"];
    assert_eq!(find(&[cluster.home("friend"), cluster.volume("friend", "nas")], &needles(&private)), [""; 0]);

    let told = recovered["takeover"].to_string();
    for part in [
        "naming rules",
        "stays",
        "pocket",
        "Ada",
        "alerts by webhook",
        "1 client link",
        "gateway",
        "phones trust",
    ] {
        assert!(told.contains(part), "{part}: {told}");
    }
    assert!(cluster.ask("new", &words!["naming"]).done().to_string().contains("Mine_"));
    assert_eq!(column(&cluster.ask("new", &words!["people"]).done()["people"], "name"), ["Ada"]);
    assert_eq!(
        until("the pages listen", || Some(web(&cluster, "new")["fingerprint"].clone())
            .filter(|own| !own.is_null())),
        fingerprint
    );
    let (door, path) =
        (Port::of(&web(&cluster, "friend")["gateway"]), &address[address.find("/g/").expect("a path")..]);
    until("the old link leads to the new studio", || {
        (!door.plain().get(path).header("location").is_empty()).then_some(())
    });
    let (client, _) = client_of_new(&cluster, &link);
    assert_eq!(client.get("/zip").status, 200);
    assert!(
        Http::of(&cluster, "new").get("/recover/photos").text().contains("Settings from your old computer")
    );

    assert_eq!(cluster.ask("new", &words!["lockout"]).done()["links"], 1);
    for removal in [
        words!["people", "remove", "Ada"],
        words!["notify", "remove", "webhook"],
        words!["landing", "remove", "pocket"],
        words!["watch", "remove", cluster.place("goes")],
    ] {
        cluster.ask("new", &removal).done();
    }
    let again = cluster.ask("new", &words!["takeover", "studio"]).done();
    for part in ["Ada", "webhook", "pocket", "goes", "client link"] {
        assert!(
            again["to_do"].to_string().contains(part) && !again["taken"].to_string().contains(part),
            "{again}"
        );
    }
    assert_ne!(client.get("/zip").status, 200);
    assert_ne!(web(&cluster, "new")["fingerprint"], fingerprint);
}

#[test]
fn after_a_theft_no_secret_is_taken_over_and_a_missing_path_is_named() {
    let server = WebServer::start();
    let (mut cluster, link) = studio(&server);

    let recovered = fire(&mut cluster, &["--stolen"]);
    let to_do = recovered["takeover"]["to_do"].to_string();
    for part in
        ["1 client link has ended", "Ada cannot sign in", "alerts are off", "old Safelight certificate"]
    {
        assert!(to_do.contains(part), "{part}: {to_do}");
    }
    // The theft is remembered.
    cluster.ask("new", &words!["takeover", "studio"]).done();
    assert_eq!(client_of_new(&cluster, &link).1, 404);
    assert_eq!(cluster.ask("new", &words!["people"]).done()["people"].to_string(), "[]");
    cluster.ask("new", &words!["watch", "remove", cluster.place("goes")]).done();
    fs::remove_dir(cluster.place("goes")).expect("removed");
    let again = cluster.ask("new", &words!["takeover", "studio", "--stolen"]).done();
    assert!(again["to_do"].to_string().contains("goes was not found here"), "{again}");
    assert!(cluster.status("new")["warnings"].to_string().contains("goes was not found here"));
    cluster.ask("new", &words!["takeover", "nobody"]).refused(&["no settings"]);
}
