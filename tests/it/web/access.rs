//! Who gets in, and what each of them may do.

use data_encoding::BASE64;
use serde_json::{Value, json};

use crate::support::http::{Answer, Http};
use crate::support::{Cluster, camera, column};
use crate::words;

pub const PASSWORD: &str = "grey heron at dawn";

pub fn between<'a>(text: &'a str, before: &str, behind: &str) -> &'a str {
    let rest = text.split_once(before).unwrap_or_else(|| panic!("no {before} in {text}")).1;
    rest.split_once(behind).map_or(rest, |(part, _)| part)
}

/// A person who is called like their role.
pub fn add_person(cluster: &Cluster, role: &str) {
    std::fs::write(cluster.place("password"), PASSWORD).unwrap();
    cluster
        .ask(
            "studio",
            &words!["people", "add", role, "--role", role, "--password-file", cluster.place("password")],
        )
        .done();
}

fn with_cookie(stranger: &Http, signed_in: &Answer) -> Http {
    assert!(signed_in.header("set-cookie").contains("HttpOnly"), "{}", signed_in.text());
    stranger.with("cookie", between(signed_in.header("set-cookie"), "", ";"))
}

pub fn signed_in(cluster: &Cluster, role: &str) -> Http {
    add_person(cluster, role);
    let stranger = Http::of(cluster, "studio").anonymous();
    let browser =
        with_cookie(&stranger, &stranger.post("/sign-in", &[("name", role), ("password", PASSWORD)]));
    browser.with("x-csrf-token", between(&browser.get("/").text(), "name=\"csrf\" content=\"", "\""))
}

fn library() -> Cluster {
    let cluster = Cluster::easily_safe();
    camera::shoot(&cluster.place("card"), "A", "Z 9", "2026:11:21 14:30:05");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster
}

fn start_job(http: &Http, command: Value) -> Answer {
    http.send("POST", "/api/v1/jobs", command.to_string().as_bytes())
}

#[test]
fn strangers_and_other_sites_see_nothing_and_change_nothing() {
    let cluster = library();
    let owner = signed_in(&cluster, "owner");
    let files = ["photo", "thumbnail", "preview", "download"]
        .map(|view| format!("/shoots/Smith/{view}?file=DCIM/A.JPG"));
    for path in ["/", "/shoots", "/shoots/Smith/files.csv", "/activity"]
        .into_iter()
        .chain(files.iter().map(|path| &**path))
    {
        assert_eq!(owner.get(path).status, 200, "{path}");
        assert!(owner.anonymous().get(path).header("location").starts_with("/sign-in"), "{path}");
        assert_eq!(owner.with("host", "photos.example").get(path).status, 403, "{path}");
    }
    assert!(owner.get("/").header("content-security-policy").contains("frame-ancestors 'none'"));
    let delete = "/shoots/Smith/do/delete";
    assert_eq!(owner.anonymous().post(delete, &[]).status, 401);
    assert_eq!(owner.with("x-csrf-token", "").post(delete, &[("csrf", "guessed")]).status, 403);
    assert_eq!(owner.with("origin", "http://127.0.0.1:1").post(delete, &[]).status, 403);
    assert_eq!(owner.get(delete).status, 405);
    assert_eq!(owner.post(delete, &[("photo", "gone.JPG")]).status, 400, "no choice is not the whole shoot");
    let refused = start_job(&owner.anonymous(), json!({"command": "shoots"}));
    assert!(refused.status == 401 && refused.text().contains(r#""code":"not-signed-in""#));
    assert_eq!(column(&cluster.status("studio")["shoots"], "name"), ["Smith"]);
}

#[test]
fn each_role_does_what_it_may_and_no_more() {
    let cluster = library();
    let people = ["viewer", "assistant", "owner"].map(|role| signed_in(&cluster, role));
    let statuses = |ask: &dyn Fn(&Http) -> Answer| people.each_ref().map(|person| ask(person).status);
    assert_eq!(statuses(&|person| person.get("/shoots/Smith")), [200; 3]);
    assert_eq!(statuses(&|person| person.get("/add")), [403, 200, 200]);
    for path in
        ["/settings/access", "/settings/support", "/links", "/trash", "/places/add", "/shoots/Smith/send"]
    {
        assert_eq!(statuses(&|person| person.get(path)), [403, 403, 200], "{path}");
    }
    assert_eq!(statuses(&|person| person.post("/places/add", &[])), [403, 403, 303]);
    // An assistant who could name any folder could take the computer's keys in, and download them.
    for command in [
        json!({"command": "open"}),
        json!({"command": "ingest", "paths": [cluster.place("card")], "shoot": "B", "wait": "stored"}),
    ] {
        assert_eq!(statuses(&|person| start_job(person, command.clone())), [403, 403, 201], "{command}");
    }
    let owners = start_job(&people[2], json!({"command": "open"}));
    assert_eq!(statuses(&|person| person.get(owners.header("location"))), [404, 404, 200]);

    cluster.ask("studio", &words!["people", "remove", "Viewer"]).done();
    add_person(&cluster, "assistant");
    people[2].post("/sign-out", &[]);
    assert_eq!(statuses(&|person| person.get("/")), [303; 3], "removed, with a new password, signed out");
}

#[test]
fn the_link_of_open_works_once_and_the_browser_stays_in_after_a_crash() {
    let mut cluster = Cluster::easily_safe();
    let (opened, stranger) =
        (cluster.ask("studio", &words!["open"]).done(), Http::of(&cluster, "studio").anonymous());
    let code = between(opened["url"].as_str().unwrap(), "code=", "&");
    assert_eq!(stranger.get(&format!("/enter?code={code}")).header("set-cookie"), "");
    let mut browser = with_cookie(&stranger, &stranger.post("/enter", &[("code", code)]));
    assert_eq!(stranger.post("/enter", &[("code", code)]).status, 403);
    cluster.kill("studio");
    cluster.start("studio");
    browser.base = Http::of(&cluster, "studio").base;
    assert_eq!(browser.with("host", between(&stranger.base, "//", "/")).get("/settings").status, 200);
}

#[test]
fn guessing_passwords_is_stopped_and_nobody_is_led_to_another_site() {
    let cluster = Cluster::easily_safe();
    add_person(&cluster, "owner");
    let stranger = Http::of(&cluster, "studio").anonymous();
    let sign_in = |password, then| {
        stranger.post("/sign-in", &[("name", "Owner"), ("password", password), ("then", then)])
    };
    for (then, led) in
        [("/trash", "/trash"), ("//a.example", "/"), ("/\\a.example", "/"), ("/\t/a.example", "/")]
    {
        assert_eq!(sign_in(PASSWORD, then).header("location"), led);
    }
    let statuses: Vec<u16> = (0..20).map(|_| sign_in("a guess", "").status).collect();
    assert!(statuses[..10] == [401; 10] && statuses.contains(&429), "{statuses:?}");
}

#[test]
fn a_program_begins_a_job_and_follows_its_events() {
    let cluster = library();
    cluster.ingest("studio", &cluster.place("card"), "Adams");
    add_person(&cluster, "owner");
    let basic = format!("Basic {}", BASE64.encode(format!("owner:{PASSWORD}").as_bytes()));
    let program = Http::of(&cluster, "studio").with("authorization", &basic);
    let job = start_job(
        &program,
        json!({"command": "restore", "what": "all", "first": ["smi"], "to": cluster.place("back")}),
    );
    let events = program.get(&format!("{}/events", job.header("location"))).text();
    let last: Value =
        serde_json::from_str(events.lines().rev().find_map(|line| line.strip_prefix("data: ")).unwrap())
            .unwrap();
    assert_eq!(last["notices"], json!(["Smith is back.", "Adams is back."]));
    assert_eq!([&last["done"]["document"]["files"], &last["progress"]["files_total"]], [6, 6]);
    assert_eq!(start_job(&program, json!({"command": "dance"})).status, 400);
    assert!(program.anonymous().get("/api/v1/openapi.json").text().contains("/api/v1/jobs/{id}/events"));
}
