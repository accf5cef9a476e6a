//! No page shows a command, a setting's key, a peer id or an error number outside a folded "Details".

use std::collections::{BTreeMap, BTreeSet};

use safelight_engine::settings::list::SETTINGS;

use super::access::{PASSWORD, between, signed_in};
use super::forms::send;
use super::pages::crawl;
use crate::support::http::Http;
use crate::support::{Cluster, camera, fs};
use crate::words;

/// Forms that are not sent, since they would end the visit or take the library apart.
const DRASTIC: [&str; 8] =
    ["lockout", "/sign-out", "delete", "remove", "retire", "lost", "stolen", "/upload"];

/// The keys that are no ordinary words.
pub fn setting_keys() -> Vec<&'static str> {
    SETTINGS.iter().map(|setting| setting.key).filter(|key| key.contains('.')).collect()
}

/// The text of a page, without its folded "Details".
fn shown(page: &str) -> String {
    let (mut text, mut folds) = (String::new(), Vec::new());
    let parts: Vec<_> = page.split('<').filter_map(|part| part.split_once('>')).collect();
    for (at, (tag, words)) in parts.iter().enumerate() {
        if tag.starts_with("details") {
            folds.push(parts[at + 1] == ("summary", "Details") && !tag.contains(" open"));
        } else if *tag == "/details" {
            folds.pop();
        }
        if !folds.contains(&true) {
            text.extend([" ", *words]);
        }
    }
    text
}

fn jargon(page: &str) -> Vec<String> {
    let text = shown(page);
    let marks = [" safelight ", " --", "/p2p", "/ip4/", "/ip6/", "12D3KooW", "os error"];
    let found = marks.into_iter().chain(setting_keys()).flat_map(|mark| text.match_indices(mark));
    found
        .map(|(at, _)| text[text.floor_char_boundary(at.saturating_sub(40))..].chars().take(110).collect())
        .collect()
}

/// The action and the fields of each POST form: hidden ones as they are, `wrong` in all that are typed.
fn forms(page: &str, wrong: &str) -> Vec<(String, Vec<(String, String)>)> {
    let attribute = |tag: &str, name: &str| {
        let value = tag.split_once(&format!(" {name}=\"")).map_or("", |(_, rest)| between(rest, "", "\""));
        value.replace("&quot;", "\"").replace("&amp;", "&")
    };
    let all = page.split("<form").skip(1).map(|form| between(form, "", "</form>"));
    let posted = all.filter(|form| attribute(form, "method") == "post").map(|form| {
        let fields = form.split('<').filter_map(|tag| {
            let value = match (tag.split(' ').next()?, &*attribute(tag, "type")) {
                ("input", "hidden" | "radio") => attribute(tag, "value"),
                ("input", "checkbox") => return None,
                ("input" | "textarea", _) => wrong.to_owned(),
                ("select", _) => attribute(form.split_once(tag)?.1, "value"),
                _ => return None,
            };
            Some((attribute(tag, "name"), value))
        });
        (attribute(form, "action"), fields.collect())
    });
    posted.collect()
}

/// Reads every view and sends every form; returns the jargon with where it was seen.
fn audit(http: &Http) -> BTreeMap<String, String> {
    let (mut found, mut sent) = (BTreeMap::new(), BTreeSet::new());
    let mut read =
        |place: &str, page: &str| found.extend(jargon(page).into_iter().map(|text| (text, place.to_owned())));
    for (path, page) in crawl(http) {
        read(&path, &page);
        for (action, fields) in ["?", "/dev/null/none"].iter().flat_map(|wrong| forms(&page, wrong)) {
            // Choices have no wrong value, and a setting that is saved would change the scene.
            let is_saved = action == "/settings" && fields.iter().all(|(_, value)| value != "?");
            if is_saved
                || DRASTIC.iter().any(|word| action.contains(word))
                || !sent.insert((action.clone(), fields.clone()))
            {
                continue;
            }
            let fields: Vec<_> = fields.iter().map(|(name, value)| (&**name, &**value)).collect();
            let (_, answer) = send(http, &path, &action, &fields);
            read(&format!("POST {action}"), &answer);
            let is_filled = fields.contains(&("has_fields", "yes"));
            assert!(
                !is_filled || !answer.contains("data-back"),
                "{action} fails on a page of its own: {}",
                shown(&answer)
            );
        }
    }
    for path in ["/nowhere", "/jobs/0", "/shoots/Nobody", "/trash", "/settings", "/sign-in", "/enter"] {
        read(path, &http.get(path).text());
    }
    found
}

#[test]
fn the_audit_finds_jargon_unless_it_is_folded_into_details() {
    let fold = |title| {
        format!(
            "<details><summary>{title}</summary><code>safelight run</code> limit.up (os error 2)</details>"
        )
    };
    assert_eq!(["Details", "More"].map(|title| jargon(&fold(title)).len()), [0, 3]);
}

#[test]
fn no_view_and_no_error_of_a_troubled_library_shows_jargon() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "hdd"]);
    cluster.join("friend", &["nas"]);
    camera::shoot(&cluster.place("card"), "A", "Z 9", "2026:11:21 14:30:05");
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    cluster.until_safe("studio", "Smith");
    let people = ["viewer", "assistant", "owner"];
    cluster.stop("friend");
    cluster.stop("studio");
    fs::rename(cluster.volume("studio", "hdd"), cluster.place("unplugged")).unwrap();
    cluster.start("studio");
    let mut found: BTreeMap<_, _> =
        people.iter().flat_map(|role| audit(&signed_in(&cluster, role))).collect();

    cluster.stop("studio");
    cluster.start("friend");
    for role in people {
        cluster
            .ask(
                "friend",
                &words!["people", "add", role, "--role", role, "--password-file", cluster.place("password")],
            )
            .done();
        let stranger = Http::of(&cluster, "friend").anonymous();
        let answer = stranger.post("/sign-in", &[("name", role), ("password", PASSWORD)]);
        found.extend(audit(&stranger.with("cookie", between(answer.header("set-cookie"), "", ";"))));
    }
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn a_name_that_looks_like_jargon_is_shown_as_it_is_and_stays_out_of_the_bundle() {
    let cluster = Cluster::easily_safe();
    let names = ["Exports --final", "my safelight status", "a `b` limit.up (os error 2)"];
    for name in names {
        fs::create_dir(cluster.place(name)).unwrap();
        cluster.ask("studio", &words!["watch", "add", cluster.place(name), "--shoot", "Smith"]).done();
        // Under Wine, a deleted folder stays for as long as it is watched.
        fs::rename(cluster.place(name), cluster.place(&format!("moved {name}"))).unwrap();
    }
    cluster.until("studio", "the folders are missed", |status| {
        names.iter().all(|name| status["warnings"].to_string().contains(name))
    });
    let owner = signed_in(&cluster, "owner");
    let overview = shown(&owner.get("/").text());
    let bundle = owner.get("/settings/support").text();
    for name in names {
        assert!(
            overview.contains(&format!("The watched folder {}: ", cluster.place(name).display())),
            "{overview}"
        );
        assert!(bundle.contains("watched-folder") && !bundle.contains(name), "{bundle}");
    }
}
