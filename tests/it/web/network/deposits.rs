//! Delivery without a domain: through a gateway that has a certificate for its IP address, and from what is left there.

use std::fs;

use serde_json::json;

use super::super::access::between;
use super::super::client::{Client, listed, send};
use super::*;
use crate::support::camera::{jpeg, shoot};
use crate::support::disk::{files, find, flip};
use crate::support::moments::{fire, studio_and_friend};
use crate::support::photos::{noise, write};
use crate::support::ports::own_ports;

const IP: &str = "127.0.0.1";
const TIME: &str = "2026:06:13 14:30:05";

/// A studio with the shoot "Smith", behind the gateway "friend".
pub struct Scene {
    pub cluster: Cluster,
    port: Port,
    root: Root,
}

/// A client's browser, which trusts only the gateway's certificate.
#[derive(Clone)]
struct Browser {
    port: Port,
    root: Root,
    path: String,
    cookies: String,
}

struct Answer {
    status: u16,
    head: String,
    body: Vec<u8>,
}

impl Scene {
    pub fn new() -> Self {
        let (cluster, _) = studio_and_friend();
        shoot(&cluster.place("card"), "IMG_1", "Z8", TIME);
        write(&cluster.place("card"), "Vows.mp4", &noise(3, 0, 13_000_000));
        cluster.ingest("studio", &cluster.place("card"), "Smith");
        let root = certify(&cluster, IP);
        // Fixed, so that the gateway has the same port after a restart.
        let address = format!("{IP}:{}", own_ports());
        let port = Port::of(&set(&cluster, "friend", "gateway.listen", &address)["gateway"]);
        assert_eq!(port.0.to_string(), address);
        set(&cluster, "friend", "web.key", cluster.place("127.0.0.1.key"));
        set(&cluster, "friend", "web.certificate", cluster.place("127.0.0.1.pem"));
        set(&cluster, "friend", "gateway.room", "30MB");
        set(&cluster, "studio", "web.acme.trust", cluster.place("127.0.0.1.pem"));
        set(&cluster, "studio", "web.gateway", "friend");
        until("the studio is taken on", || {
            (web(&cluster, "studio")["gateway"] == format!("https://{}", port.0)).then_some(())
        });
        Self { cluster, port, root }
    }

    fn browser(&self, link: &Value) -> Browser {
        let path = format!("/g/{}", link["id"].as_str().expect("an id"));
        Browser { port: self.port, root: self.root.clone(), path, cookies: String::new() }
    }

    #[track_caller]
    fn open(&self, link: &Value, password: &str) -> Browser {
        let mut browser = self.browser(link);
        assert_eq!(browser.knock(link["url"].as_str().expect("an address"), password), 303);
        browser
    }

    #[track_caller]
    pub fn until_left(&self) {
        until("it is left, and was opened there", || {
            let link = listed(&self.cluster);
            (link["left"]["state"] == "done" && link["opened"] == true).then_some(())
        });
    }

    fn deposited_files(&self) -> Vec<std::path::PathBuf> {
        let folder = self.cluster.home("friend").join("deposits");
        if folder.exists() { files(&folder) } else { Vec::new() }
    }
}

impl Browser {
    fn send(&self, method: &str, rest: &str, headers: &str, body: &str) -> Answer {
        let (mut secure, Self { path, cookies, .. }) =
            (self.port.secure(IP, Some(&self.root)).expect("no warning"), self);
        let head = format!(
            "Host: {0}\r\nOrigin: https://{0}\r\nCookie: {cookies}\r\n{headers}Connection: close",
            self.port.0
        );
        write!(
            secure,
            "{method} {path}{rest} HTTP/1.1\r\n{head}\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        )
        .expect("sent");
        let mut all = Vec::new();
        // A download that breaks off is told by its length.
        drop(secure.read_to_end(&mut all));
        let end = all.windows(4).position(|bytes| bytes == b"\r\n\r\n").expect("a head");
        let head = String::from_utf8_lossy(&all[..end]).into_owned();
        Answer { status: status(&head).parse().expect("a number"), head, body: all.split_off(end + 4) }
    }

    fn get(&self, rest: &str) -> Answer {
        self.send("GET", rest, "", "")
    }

    fn knock(&mut self, link: &str, password: &str) -> u16 {
        let form = form_urlencoded::Serializer::new(String::new())
            .extend_pairs([("link", link), ("password", password)])
            .finish();
        let answer = self.send("POST", "", "", &form);
        let cookies =
            answer.head.lines().filter_map(|line| line.strip_prefix("set-cookie: ")?.split(';').next());
        self.cookies = cookies.collect::<Vec<_>>().join("; ");
        answer.status
    }

    /// The addresses of one kind that a page has.
    fn addresses(&self, page: &str, kind: &str) -> Vec<String> {
        let page = self.get(page).text();
        let all = page.split('"').filter_map(|word| word.strip_prefix(&self.path));
        all.filter(|rest| rest.starts_with(kind)).map(str::to_owned).collect()
    }
}

impl Answer {
    fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }
}

#[test]
fn a_gateway_with_a_certificate_for_its_address_relays_links_and_nothing_else() {
    let mut scene = Scene::new();
    let link = send(&scene.cluster, &["Smith"]);
    assert_eq!(
        json!([link["opened"], link["caveat"], link["gateway_sees"], link["left"]]),
        json!([true, null, true, null])
    );
    let browser = scene.open(&link, "");
    assert!(browser.get("/zip").body == Client::open(&scene.cluster, &link).get("/zip").body);
    for path in ["/", "/sign-in", "/links", "/dav/", "/api/v1/command", "/g/../links", "/g/0123456789ab"] {
        assert_eq!(status(&scene.port.get(IP, Some(&scene.root), path).expect("an answer")), "404", "{path}");
    }
    let plain = scene.port.plain().get(&browser.path);
    assert_eq!(plain.header("location"), format!("https://{}{}", scene.port.0, browser.path));

    set(&scene.cluster, "studio", "web.acme.trust", "none");
    assert_eq!(send(&scene.cluster, &["Smith"])["opened"], false, "a browser would show a warning");
    scene.cluster.stop("studio");
    until("the door says so", || browser.get("").text().contains("The studio is off").then_some(()));
    assert_eq!(scene.deposited_files().len(), 0);
}

#[test]
fn a_delivery_that_cannot_be_left_is_refused_with_the_cause_that_applies() {
    let mut cluster = Scene::new().cluster;
    let is_refused = |cluster: &Cluster, cause, next| {
        cluster.ask("studio", &words!["send", "Smith", "--leave"]).refused(&[cause, "no link", next]);
    };
    set(&cluster, "friend", "gateway.room", "off");
    is_refused(&cluster, "the gateway does not store deliveries", "gateway.room");
    set(&cluster, "friend", "gateway.room", "30MB");
    set(&cluster, "friend", "web.certificate", "none");
    is_refused(&cluster, "no certificate that browsers trust", "its certificate");
    set(&cluster, "friend", "gateway.listen", "none");
    is_refused(&cluster, "does not forward clients to this computer", "safelight open");
    cluster.stop("friend");
    is_refused(&cluster, "the gateway does not answer", "nodes");
    set(&cluster, "studio", "web.gateway", "none");
    is_refused(&cluster, "this computer has no gateway", "web.gateway");
}

#[test]
fn a_left_delivery_is_served_while_the_studio_is_off_with_its_password_count_and_resuming() {
    let mut scene = Scene::new();
    fs::write(scene.cluster.place("password"), "rose garden").expect("written");
    let password = scene.cluster.place("password").display().to_string();
    let whole = Client::open(&scene.cluster, &send(&scene.cluster, &["Smith"])).get("/zip");
    set(&scene.cluster, "studio", "limit.up", "100kB");
    let link = send(
        &scene.cluster,
        &["Smith", "--leave", "--password-file", &password, "--max-downloads", "2", "--from", "Lena Light"],
    );
    let first = scene.open(&link, "rose garden");
    let start = first.send("GET", "/zip", "Range: bytes=0-99999\r\n", "");
    assert_eq!(listed(&scene.cluster)["left"]["state"], "copying", "the studio serves it meanwhile");
    scene.cluster.kill("studio");
    scene.cluster.start("studio");
    set(&scene.cluster, "studio", "limit.up", "none");
    scene.until_left();
    let mut direct = Client::new(&scene.cluster, &link);
    direct.knock("rose garden");
    assert_eq!(direct.get("/zip").status, 410, "the studio cannot be asked for more");
    scene.cluster.kill("studio");
    scene.cluster.kill("friend");
    scene.cluster.start("friend");

    let url = link["url"].as_str().expect("an address");
    let mut stranger = scene.browser(&link);
    assert_eq!(
        [
            stranger.knock(&format!("{url}x"), "rose garden"),
            stranger.knock(url, "no"),
            stranger.get("/zip").status
        ],
        [404, 403, 403]
    );
    stranger.cookies = format!("gallery-secret={}", url.split_once('#').expect("a secret").1);
    assert_eq!(stranger.get("/zip").status, 403, "the secret alone is not enough");
    let rest = first.send(
        "GET",
        "/zip",
        &format!("Range: bytes=100000-\r\nIf-Range: {}\r\n", whole.header("etag")),
        "",
    );
    assert!(rest.status == 206 && [start.body, rest.body].concat() == whole.body);
    let second = scene.open(&link, "rose garden");
    assert!(second.get("").text().contains("Lena Light"));
    for picture in ["/small", "/medium", "/large"].map(|size| second.addresses("", size).remove(0)) {
        assert!(second.get(&picture).body.starts_with(b"\xff\xd8"));
    }
    assert!(second.get(&second.addresses("", "/small")[0].replace("small", "file")).body == jpeg("Z8", TIME));
    scene.cluster.kill("friend");
    scene.cluster.start("friend");
    assert_eq!(scene.open(&link, "rose garden").get("/zip").status, 410, "a third download");

    let secrets = [
        url.split_once('#').expect("a secret").1.as_bytes(),
        b"Lena Light",
        b"IMG_1.NEF",
        b"$argon2id$v=",
        &noise(3, 0, 64),
    ];
    let needles: Vec<_> = secrets.iter().map(|bytes| (format!("{bytes:?}"), bytes.to_vec())).collect();
    assert_eq!(find(&[scene.cluster.home("friend")], &needles), [""; 0]);
    scene.cluster.start("studio");
    // Both have started on new ports.
    let address = format!("{IP}:{}", between(&scene.cluster.address("friend"), "/tcp/", "/"));
    scene.cluster.ask("studio", &words!["nodes", "address", "friend", address]).done();
    until("the studio hears the count", || (listed(&scene.cluster)["downloads"] == 2).then_some(()));
    scene.cluster.ask("studio", &words!["links", "end", link["id"].as_str().expect("an id")]).done();
    assert_eq!(scene.deposited_files().len(), 0);
    // The gateway says that the studio is off until that has asked for its clients again.
    assert_eq!(
        until("the studio answers", || Some(first.get("/zip").status).filter(|status| *status != 503)),
        404
    );
}

#[test]
fn a_left_delivery_follows_deletions_keeps_within_the_limit_and_ends_on_time() {
    let mut scene = Scene::new();
    let link = send(&scene.cluster, &["Smith", "--leave"]);
    scene.until_left();
    let browser = scene.open(&link, "");
    let zip = scene.deposited_files().into_iter().find(|file| file.ends_with("zip")).expect("its ZIP");
    flip(&zip);
    assert!(browser.get("/zip").body.len() < 13_000_000, "damage is never sent");

    set(&scene.cluster, "friend", "gateway.room", "1MB");
    scene.cluster.ask("studio", &words!["send", "Smith", "--leave"]).refused(&["has room for", "no link"]);
    assert_eq!(scene.deposited_files().len(), 0);
    let waits = json!({"state": "waiting", "reason": "the gateway has no room for it"});
    until("the studio says why", || (listed(&scene.cluster)["left"] == waits).then_some(()));
    assert!(browser.get("/zip").body.len() > 13_000_000, "the studio serves it again");
    set(&scene.cluster, "friend", "gateway.room", "30MB");
    scene.until_left();

    scene.cluster.ask("studio", &words!["delete", "Smith", "Vows.mp4"]).done();
    until("the film is gone", || (!browser.get("").text().contains("Vows")).then_some(()));
    until("the rest is left again", || zip.metadata().ok().filter(|found| found.len() < 1_000_000));
    scene.until_left();
    scene.cluster.stop("friend");
    scene
        .cluster
        .ask("studio", &words!["links", "end", link["id"].as_str().expect("an id")])
        .refused(&["can open it there"]);
    scene.cluster.start("friend");
    until("it is removed later", || (!zip.exists()).then_some(()));

    let brief = send(&scene.cluster, &["Smith", "--leave", "--expires", "30s"]);
    until("it is left", || (scene.deposited_files().len() >= 4).then_some(()));
    scene.cluster.kill("studio");
    let folder = scene.cluster.home("friend").join("deposits").join(brief["id"].as_str().expect("an id"));
    until("the gateway removes it by itself", || (!folder.exists()).then_some(()));
}

#[test]
fn a_left_delivery_outlasts_a_fire_and_ends_after_a_theft() {
    for is_stolen in [false, true] {
        let mut scene = Scene::new();
        let link = send(&scene.cluster, &["Smith", "*.JPG", "--leave"]);
        scene.until_left();
        fire(&mut scene.cluster, if is_stolen { &["--stolen"] } else { &[] });
        if !is_stolen {
            assert_eq!(scene.open(&link, "").get("/zip").status, 200);
            until("the new studio has the count", || {
                (scene.cluster.ask("new", &words!["links"]).done()["links"][0]["downloads"] == 1)
                    .then_some(())
            });
            scene.cluster.ask("new", &words!["lockout"]).done();
        }
        let folder = scene.cluster.home("friend").join("deposits").join(link["id"].as_str().expect("an id"));
        until("it is removed", || (!folder.exists()).then_some(()));
    }
}
