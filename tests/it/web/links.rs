//! Links for clients: who sees what, for how long and how often.

use std::fs;
use std::io::Read;

use super::client::{Client, listed, send};
use crate::support::Cluster;
use crate::support::camera::{jpeg, shoot};
use crate::support::http::Http;
use crate::support::photos::{one, write};
use crate::support::process::command;
use crate::words;

const SHOOT: &str = "Smith <b>wedding";
const TIME: &str = "2021:11:21 14:30:05";

fn studio() -> Cluster {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    shoot(&card, "IMG_1", "Nikon Z8", TIME);
    shoot(&card, "IMG_2", "Nikon Z8", "2021:11:21 15:00:00");
    write(&card, if cfg!(windows) { "_i__é__.html" } else { "<i>\"é\r\n.html" }, b"0123456789");
    cluster.ingest("studio", &card, SHOOT);
    cluster
}

#[test]
fn a_client_looks_and_downloads() {
    let cluster = studio();
    let client = Client::open(&cluster, &send(&cluster, &[SHOOT]));
    let page = client.get("").text();
    assert!(
        page.contains("2 photos and 1 other file") && !page.contains("<b>") && !page.contains("<i>"),
        "{page}"
    );
    assert!(client.get(&client.addresses("", "/small")[1]).body.starts_with(b"\xff\xd8"));
    let view = &client.addresses("", "/view")[0];
    let files = client.addresses(view, "/file");
    assert_eq!(files.len(), 3, "JPEG, RAW and sidecar");
    for file in &files[..2] {
        let large = client.get(&file.replace("file", "large")).body;
        assert_eq!(mozjpeg::Decompress::new_mem(&large).unwrap().size(), (640, 480));
        assert!(large != jpeg("Nikon Z8", TIME), "looking does not hand out the original");
    }
    assert_eq!(client.ask("HEAD", "/zip").status, 200);
    assert_eq!(listed(&cluster)["downloads"], 0, "looking is not counted");

    let text = &client.addresses("", "/file")[0];
    let whole = client.get(text);
    assert_eq!(
        (whole.text().as_str(), whole.header("content-type")),
        ("0123456789", "application/octet-stream")
    );
    let saved = "attachment; filename=\"_i_____.html\"; filename*=UTF-8''_i__%C3%A9__.html";
    assert_eq!(whole.header("content-disposition"), saved);
    for (range, status, body) in [
        ("2-4", 206, "234"),
        ("-3", 206, "789"),
        ("8-18446744073709551615", 206, "89"),
        ("10-", 416, ""),
        ("5-2", 416, ""),
        ("0-1,3-4", 200, "0123456789"),
    ] {
        let part = client.with("if-range", whole.header("etag")).part(text, range);
        assert_eq!((part.status, part.text().as_str()), (status, body), "{range}");
    }
    assert_eq!(client.with("if-range", "\"another\"").part(text, "2-").status, 200);
    assert_eq!(client.with("if-match", "\"another\"").part(text, "2-").status, 412);
    assert_eq!(listed(&cluster)["downloads"], 1);
}

#[test]
fn a_gallery_has_the_studios_name_a_cover_and_a_message_as_text() {
    let cluster = studio();
    let first = Client::open(
        &cluster,
        &send(&cluster, &[SHOOT, "--from", "<i>Lena</i>", "--message", "Dear <b>\nAnn"]),
    );
    let page = first.get("").text();
    assert!(
        page.contains("&lt;i&gt;Lena") && page.contains("Dear &lt;b&gt;\nAnn") && !page.contains("<b>"),
        "{page}"
    );
    let tiles = first.addresses("", "/view");
    assert_eq!(first.addresses("", "/large"), [tiles[0].replace("view", "large")]);
    let second = Client::open(&cluster, &send(&cluster, &[SHOOT, "*.JPG", "--cover", "DCIM/IMG_2.NEF"]));
    assert_eq!(second.addresses("", "/large"), [tiles[1].replace("view", "large")]);
    let page = second.get("").text();
    assert!(page.contains("Lena") && !page.contains("Dear"), "only the name is remembered");
    cluster
        .ask("studio", &words!["send", SHOOT, "*1.JPG", "--cover", "DCIM/IMG_2.JPG"])
        .refused(&["not among"]);
    cluster.ask("studio", &words!["send", SHOOT, "--message", "x".repeat(2001)]).failed(2);
}

#[test]
fn a_film_plays_unless_that_would_get_around_a_limit() {
    let cluster = studio();
    write(&cluster.place("card"), "Vows.mp4", b"0123456789");
    cluster.ingest("studio", &cluster.place("card"), SHOOT);
    let client = Client::open(&cluster, &send(&cluster, &[SHOOT, "*.mp4", "*.html"]));
    assert!(client.get("").text().contains("1 film and 1 other file"));
    let film = &client.addresses(&client.addresses("", "/view")[0], "/film")[0];
    let part = client.part(film, "2-4");
    assert_eq!(
        (part.text().as_str(), part.header("content-type"), part.header("content-disposition")),
        ("234", "video/mp4", "")
    );
    assert_eq!(client.get(&client.addresses("", "/file")[0].replace("file", "film")).status, 404);
    assert_eq!(listed(&cluster)["downloads"], 0);
    let limited = Client::open(&cluster, &send(&cluster, &[SHOOT, "*.mp4", "--max-downloads", "1"]));
    assert_eq!(limited.get(film).status, 404);
    limited.get("/zip");
    assert_eq!(limited.get(film).status, 200);
}

#[test]
fn a_link_that_opens_only_here_says_so_wherever_it_is_shown() {
    let cluster = studio();
    let says = |text: &str| {
        assert!(text.contains("opens only on this computer") && !text.contains(">ready<"), "{text}")
    };
    for words in [&["send", SHOOT][..], &["links"]] {
        let printed = command(Some(&cluster.home("studio")), words).output().expect("it runs");
        says(&String::from_utf8_lossy(&printed.stdout));
    }
    says(&Http::of(&cluster, "studio").get("/links").text());
    assert_eq!(listed(&cluster)["opened"], false);
}

#[test]
fn a_link_shows_what_was_chosen_and_nothing_that_comes_later() {
    let cluster = studio();
    let all = Client::open(&cluster, &send(&cluster, &[SHOOT]));
    let some = Client::open(&cluster, &send(&cluster, &[SHOOT, "*img_1.*"]));
    let other = &all.addresses("", "/view")[1];
    for kind in ["view", "small", "large", "file"] {
        assert_eq!(some.get(&other.replace("view", kind)).status, 404, "{kind}");
        assert_eq!(some.get(&format!("/{kind}/..%2FDCIM%2FIMG_2.JPG")).status, 404);
    }
    assert_eq!(Client { cookie: some.cookie.clone(), ..all.clone() }.get("/zip").status, 403);

    let before = all.get("/zip");
    one(&cluster.place("more"), "private.txt", 1, 100);
    cluster.ingest("studio", &cluster.place("more"), SHOOT);
    cluster.ask("studio", &words!["shoot", "rename", SHOOT, "Late payers"]).done();
    assert!(all.get("/zip").body == before.body && !all.get("").text().contains("Late payers"));
    assert_eq!(listed(&cluster)["shoot"], "Late payers");

    let files = some.addresses(&some.addresses("", "/view")[0], "/file");
    write(&cluster.place("card"), "DCIM/IMG_1.xmp", b"edited");
    cluster.ingest("studio", &cluster.place("card"), "Late payers");
    cluster.ask("studio", &words!["delete", "Late payers", "DCIM/IMG_1.NEF"]).done();
    assert_eq!(files.iter().map(|file| some.get(file).status).collect::<Vec<_>>(), [200, 404, 200]);
    let link = listed(&cluster);
    assert_eq!(
        (&link["files"], &link["outdated"], some.get(&files[2]).text().as_str()),
        (&2.into(), &1.into(), "as shot")
    );
    cluster.ask("studio", &words!["links", "update", link["id"].as_str().expect("an id")]).done();
    let updated = some.addresses(&some.addresses("", "/view")[0], "/file");
    assert_eq!((some.get(&updated[1]).text().as_str(), &listed(&cluster)["outdated"]), ("edited", &0.into()));
    assert_ne!(all.get("/zip").header("etag"), before.header("etag"));
    cluster.ask("studio", &words!["send", "Late payers", "DCIM/IMG_1 (earlier 1).xmp"]).refused(&["no link"]);
    cluster.ask("studio", &words!["send", "payers"]).refused(&["Did you mean"]);
    cluster.ask("studio", &words!["delete", "Late payers"]).done();
    assert_eq!(all.get("").status, 410);
}

#[test]
fn a_link_follows_its_files_when_another_studio_renames_them_and_loses_what_is_split_off() {
    let mut cluster = studio();
    let client = Client::open(&cluster, &send(&cluster, &[SHOOT]));
    let before = client.get("/zip").body;
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    cluster.until("laptop", "it knows the shoot", |status| status["shoots"][0]["name"] == SHOOT);
    cluster.ask("laptop", &words!["shoot", "rename", SHOOT, "Smiths"]).done();
    cluster.until("studio", "it has the new name", |status| status["shoots"][0]["name"] == "Smiths");
    assert!(client.get("/zip").body == before);
    cluster.ask("laptop", &words!["shoot", "split", "Smiths", "*IMG_2*", "--into", "Party"]).done();
    let is_split = |status: &serde_json::Value| {
        crate::support::column(&status["shoots"], "name") == ["Party", "Smiths"]
            && status["shoots"][1]["files"] == 4
    };
    cluster.until("studio", "it has heard of both", is_split);
    assert_eq!((client.addresses("", "/view").len(), &listed(&cluster)["files"]), (1, &4.into()));
}

#[test]
fn secret_and_password_are_needed_and_guessing_is_slowed_down() {
    let cluster = studio();
    let file = cluster.place("password");
    fs::write(&file, "rosé garden\n").expect("written");
    let link = cluster.ask("studio", &words!["send", SHOOT, "--password-file", file]).done();
    let (mut client, mut stranger) = (Client::new(&cluster, &link), Client::new(&cluster, &link));
    for answer in
        [client.get(""), client.http.post(&client.path, &[("link", &client.url)]), client.knock("no")]
    {
        assert!(answer.header("set-cookie").is_empty() && !answer.text().contains("Smith"));
    }
    assert_eq!(client.knock("rose\u{301} garden ").status, 303);
    stranger.cookie = format!("gallery=1.{}", client.cookie.split_once('.').expect("signed").1);
    for rest in ["/in", "/zip", &client.addresses("", "/small")[0], &client.addresses("", "/file")[0]] {
        assert_eq!(stranger.get(rest).status, 403, "{rest}");
    }
    stranger.url.push('x');
    assert_eq!(stranger.knock("rosé garden").status, 404);
    assert_eq!(stranger.http.get("/g/0123456789ab").status, 404);
    assert!((0..100).any(|_| client.clone().knock("wrong").status == 429));
    assert!((0..100).any(|_| stranger.http.get("/g/0123456789ab").status == 429));
    assert_eq!(client.get("/zip").status, 200, "who is in stays in");

    let bundle = cluster.place("bundle.json");
    cluster.ask("studio", &words!["support-bundle", bundle]).done();
    let told = fs::read_to_string(bundle).expect("a bundle");
    for private in ["Smith", "argon2", client.url.split_once('#').expect("a secret").1] {
        assert!(!told.contains(private), "{private}");
    }
}

#[test]
fn a_link_ends_when_it_is_told_to_or_its_time_is_over() {
    let cluster = Cluster::easily_safe();
    one(&cluster.place("card"), "film.mov", 2, 64 << 20);
    cluster.ingest("studio", &cluster.place("card"), SHOOT);
    let mut late = Client::new(&cluster, &send(&cluster, &[SHOOT, "--expires", "2s"]));
    late.knock("");
    let link = send(&cluster, &[SHOOT]);
    let client = Client::open(&cluster, &link);
    let (mut line, mut came) = (client.stand_still(), Vec::new());
    let end = words!["links", "end", link["id"].as_str().expect("an id")];
    cluster.ask("studio", &end).done();
    drop(line.read_to_end(&mut came));
    assert!(came.len() < 64 << 20, "the download under way ends too");
    cluster.ask("studio", &end).refused(&["no active link"]);
    cluster.until("studio", "the other has expired", |_| listed(&cluster).is_null());
    for mut client in [client, late] {
        assert_eq!(
            (client.get("").status, client.get("/zip").status, client.knock("").status),
            (404, 404, 404)
        );
    }
}

#[test]
fn a_limit_holds_and_lets_a_download_go_on() {
    let mut cluster = studio();
    let link = send(&cluster, &[SHOOT, "--max-downloads", "1"]);
    let (mut first, mut second) = (Client::open(&cluster, &link), Client::open(&cluster, &link));
    let photo = &second.addresses("", "/view")[0];
    assert_eq!(second.get(&photo.replace("view", "large")).status, 200, "looking is free");
    let start = first.part("/zip", "0-999");
    cluster.kill("studio");
    cluster.start("studio");
    first.http = Http::of(&cluster, "studio").anonymous();
    second.http = first.http.clone();
    for rest in ["/zip", &photo.replace("view", "file")] {
        assert_eq!((second.get(rest).status, second.part(rest, "1-").status), (410, 410));
    }
    assert!(second.get("").text().contains("no downloads left"));
    let rest = first.with("if-range", start.header("etag")).part("/zip", "1000-");
    assert_eq!(rest.status, 206);
    assert!([start.body, rest.body].concat() == first.get("/zip").body);
    assert_eq!((first.get("/zip").status, first.part("/zip", "0-").status), (410, 410), "a second download");
    // The answer during which they run out breaks off.
    let is_refused = |_| {
        let (head, mut line) = first.begin_zip("Range: bytes=1-\r\n");
        drop(line.read_to_end(&mut Vec::new()));
        head.starts_with("HTTP/1.1 410")
    };
    assert!((0..300).any(is_refused), "ranges run out too");
    assert_eq!(listed(&cluster)["downloads"], 1);
}
