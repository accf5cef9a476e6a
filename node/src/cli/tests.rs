use safelight_common::Outcome;
use safelight_common::screen::json_line;
use safelight_core::shown::{is_unseen, lines, quoted};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::output::Shown;
use super::*;

/// The page of a document, as it is printed.
fn shown<T: DeserializeOwned>(page: fn(&T) -> String, document: &Value) -> String {
    lines(&page(&T::deserialize(document).expect("a document of this command")))
}

fn status_of(shoots: Value) -> String {
    let document = json!({
        "library": "11", "rule": "3-2-1", "verdict": "safe", "shoots": shoots,
        "nodes": [
            {"id": "aaaaaaaa11", "name": "lena", "site": "studio", "role": "studio", "state": "online"},
            {"id": "bbbbbbbb22", "name": "tom", "site": "friend", "role": "vault", "state": "away"},
        ],
        "volumes": [{"id": "cccccccc33", "node": "aaaaaaaa11", "node_name": "lena", "site": "studio", "media": "ssd",
                     "capacity_bytes": 4_000_000_000_000u64, "used_bytes": 1_000, "state": "ok"}],
        "transfers": [{"peer": "tom", "bytes_done": 5_000_000, "bytes_total": 9_000_000, "eta_seconds": 2460}],
    });
    shown(status::in_full, &document)
}

fn shoot(name: Option<&str>, verdict: &str, survives: bool) -> Value {
    json!({
        "id": "5a", "name": name, "files": 2412, "bytes": 61_200_000_000u64, "stored_bytes": 122_400_000_000u64,
        "verdict": verdict,
        "rule": {"copies": {"met": true, "survives_volumes": 2}, "media": {"met": true}, "offsite": {"met": survives}},
        "sites": [{"site": "studio", "survives": survives}], "pending_bytes": 0, "readable_now": verdict != "lost",
        "reason": (!survives).then_some("Lose studio and 214 files are gone."),
        "remedy": (!survives).then_some("Add one drive of 180 GB at another place."),
    })
}

#[test]
fn all_is_well_in_one_sentence() {
    let text = status_of(json!([shoot(Some("Smith wedding"), "safe", true), shoot(None, "safe", true)]));
    assert!(
        text.starts_with("Every shoot is safe.\n") && text.contains("2 shoots, 4,824 files, 122 GB."),
        "{text}"
    );
    assert!(!text.contains("Smith wedding"), "what is safe needs no attention\n{text}");
    assert!(text.contains("everything survives its loss") && text.contains("about 41 min"), "{text}");
    assert!(text.contains("4.0 TB") && text.contains("lena"), "{text}");
}

#[test]
fn what_is_not_well_comes_first_with_its_remedy() {
    let text = status_of(json!([
        shoot(Some("Safe one"), "safe", true),
        shoot(Some("Smith wedding"), "at-risk", false)
    ]));
    let lines: Vec<_> = text.lines().collect();
    assert_eq!(lines[0], "1 shoot is at risk.");
    assert!(
        lines[1].contains("2,412 files of Smith wedding") && lines[1].ends_with("180 GB at another place."),
        "{text}"
    );
    assert!(text.contains("  Smith wedding: AT RISK\n    Lose studio and 214 files are gone."), "{text}");
    assert!(text.contains("losing it would lose photos of 1 shoot"), "{text}");
    let text = status_of(json!([shoot(Some("a"), "at-risk", false), shoot(Some("b"), "at-risk", false)]));
    assert_eq!(text.matches("Add one drive").count(), 1, "what helps both is said once\n{text}");
    let text = status_of(json!([shoot(None, "lost", false), shoot(Some("b"), "at-risk", false)]));
    assert!(text.starts_with("1 shoot is partly lost.") && text.contains("(encrypted): LOST"), "{text}");
    assert!(
        status_of(json!([shoot(Some("b"), "catching-up", false)])).starts_with("1 shoot is being backed up.")
    );
    assert!(status_of(json!([])).starts_with("No photos yet."));
}

#[test]
fn status_has_at_most_ten_lines_and_counts_what_it_leaves_out() {
    for (warnings, last) in [(9, "- Warning 8."), (10, "And 2 more: safelight status --details")] {
        let warnings = Vec::from_iter((0..warnings).map(|number| format!("warning {number}")));
        let document = json!({"library": "11", "rule": "3-2-1", "verdict": "safe", "shoots": [shoot(Some("a"), "safe", true)],
            "nodes": [], "volumes": [], "transfers": [], "warnings": warnings});
        let text = shown(status::page, &document);
        assert_eq!((text.lines().count(), text.lines().last()), (10, Some(last)), "{text}");
        assert_eq!(shown(status::in_full, &document).matches("- Warning").count(), warnings.len());
    }
}

#[test]
fn columns_line_up_in_any_script() {
    let document = json!({"nodes": [
        {"id": "aaaaaaaa11", "name": "żółć", "site": "studio", "role": "studio", "state": "online"},
        {"id": "bbbbbbbb22", "name": "写真館", "site": "friend", "role": "vault", "state": "away"},
        {"id": "cccccccc33", "name": "a\u{1b}[31mb", "site": "x", "role": "vault", "state": "lost"},
    ]});
    let text = shown(nodes::page, &document);
    let place = |line: &str, word: &str| {
        use unicode_width::UnicodeWidthStr;
        line.find(word).map(|at| line[..at].width())
    };
    let lines: Vec<_> = text.lines().collect();
    assert_eq!(place(lines[1], "aaaaaaaa"), place(lines[2], "bbbbbbbb"), "{text}");
    assert!(!text.contains('\u{1b}'), "{text:?}");
}

#[test]
fn an_ingest_never_says_format_too_early() {
    let document = |stored, verdict, safe, failed: Value| {
        let document = json!({"shoot": "a", "files_new": 2, "files_known": 1, "files_failed": failed, "bytes": 10,
            "rolls": [], "stored": stored, "verdict": verdict, "safe_to_format": safe});
        shown(ingest::text::page, &document)
    };
    assert!(document(true, "safe", true, json!([])).contains("SAFE TO FORMAT"));
    let failed = json!([{"path": "DCIM/a.JPG", "error": "bad sector"}]);
    for text in [
        document(true, "catching-up", false, json!([])),
        document(true, "at-risk", false, json!([])),
        document(true, "safe", false, failed.clone()),
        document(false, "safe", true, json!([])),
    ] {
        assert!(!text.contains("SAFE TO FORMAT"), "{text}");
    }
    assert!(document(true, "safe", false, failed).contains("DCIM/a.JPG: bad sector"));
}

#[test]
fn an_ingest_says_which_card_to_keep() {
    let document = |problem: Value| {
        let document = json!({"shoot": "a", "files_new": 2, "files_known": 0, "files_failed": [], "bytes": 10,
            "rolls": [], "stored": true, "verdict": "safe", "safe_to_format": problem.is_null(), "sources": [
                {"path": "/card1", "files": 2, "problem": null}, {"path": "/card2", "files": 0, "problem": problem}]});
        shown(ingest::text::page, &document)
    };
    let text = document(json!("it contains no files"));
    assert!(text.contains("KEEP /card2: it contains no files") && !text.contains("KEEP /card1"), "{text}");
    assert!(!document(json!(null)).contains("KEEP"));
}

#[test]
fn a_restore_says_what_did_not_come_back() {
    let document = json!({"files": 3, "bytes": 10, "files_failed": [{"path": "x", "error": "too few shards"}],
        "sources": [{"site": "cloud", "bytes": 20}], "seconds": 1.25, "library": "11", "node": "0a", "hand_over": "sudo it",
        "silent": [{"id": "bb", "name": "tom's nas", "site": "friend", "role": "vault", "state": "away"}]});
    let text = shown(restore::page, &document);
    assert!(
        !text.contains("All 3") && text.contains("x: too few shards") && text.contains("20 B from cloud"),
        "{text}"
    );
    let text = shown(recover::page, &document);
    assert!(text.contains(&format!("safelight lost {}", quoted("tom's nas"))), "{text}");
    for text in [shown(restore::page, &document), shown(recover::page, &document)] {
        assert!(text.ends_with("\nsudo it\n") && text.matches("sudo it").count() == 1, "{text}");
    }
}

#[test]
fn an_invite_says_what_to_type() {
    let document = json!({"code": "SAFELIGHT-X", "role": "vault", "expires": "2026-11-22T10:00:00Z"});
    let text = shown(invite::page, &document);
    assert!(text.contains("safelight join SAFELIGHT-X") && text.contains("cannot see"), "{text}");
}

#[test]
fn who_waits_to_become_a_studio_is_told_with_what_to_type() {
    let newcomer = |state, admitted| {
        json!({"node": "0a", "name": "mac", "site": "attic", "short_code": "482 913", "admitted": admitted,
            "state": state, "invite": "0b"})
    };
    for (state, words) in [
        ("waiting", "waits for your answer"),
        ("confirmed", "mac at attic is approved"),
        ("admitted", "is a studio of this library now"),
        ("refused", "was refused"),
    ] {
        let document = json!({"newcomers": [newcomer(state, state == "admitted")]});
        let text = shown(invite_answer::page, &document);
        assert!(text.contains(words) && text.contains("--no") == (state == "waiting"), "{text}");
        // The code has to come from the other screen.
        assert!(!text.contains("482 913"), "{text}");
    }
    let text = shown(invite_answer::page, &json!({"newcomers": []}));
    assert!(text.contains("No computer is waiting"), "{text}");
}

#[test]
fn a_new_key_says_what_it_means_and_what_comes_next() {
    let document = json!({"library": "0a", "node": "0b", "former": "0c0c0c0c0c0c"});
    let text = shown(rekey::page, &document);
    for words in ["(0c0c0c0c)", "photos are unchanged", "can still read", "safelight run", "safelight kit"] {
        assert!(text.contains(words), "no {words} in {text}");
    }
}

#[test]
fn a_document_of_another_kind_is_an_error() {
    let other = || Outcome::done(json!({"other": 1}));
    for shown in [
        Shown::new(other(), status::page),
        Shown::new(other(), ingest::text::page),
        Shown::new(other(), demo::page),
    ] {
        let failure = output::show(shown, false).expect_err("not of this command");
        assert!(failure.message.starts_with("Unexpected reply"), "{failure}");
    }
}

#[test]
fn deleting_says_how_to_take_it_back_and_when_room_is_freed() {
    let mut document = json!({"shoot": "tom's", "files": 3, "bytes": 10, "frees_bytes": 20_000,
        "quarantine_seconds": 30 * 86_400, "braked": false});
    let text = shown(trash::deleted, &document);
    for words in [
        "3 files",
        &format!("safelight undelete {}", quoted("tom's")),
        "about 30 days",
        "20 kB",
        "Nothing is erased yet",
    ] {
        assert!(text.contains(words), "no {words} in {text}");
    }
    assert!(!text.contains("confirm"), "{text}");
    document["taken_in_by"] = "anna".into();
    let refused = shown(trash::deleted, &document);
    assert!(
        refused.contains("3 files (10 B) that anna imported into") && refused.contains("safelight undelete")
    );
    document["braked"] = true.into();
    document["frees_bytes"] = 0.into();
    let text = shown(trash::deleted, &document);
    assert!(text.contains("config brake release") && text.contains("freed later"), "{text}");
    let line = json!({"shoot": null, "id": "5a", "files": 2, "bytes": 5, "stored_bytes": 10,
        "deleted": "2026-11-22T10:00:00Z", "running_seconds_left": 3_600, "stays": null});
    let document = json!({"trash": [line], "quarantine_seconds": 5, "braked": false});
    let text = shown(trash::page, &document);
    assert!(text.contains("(encrypted)") && text.contains("in about 60 min"), "{text}");
    let document = json!({"shoot": "a", "files": 1, "bytes": 10, "gone_files": 2});
    assert!(shown(trash::undeleted, &document).contains("2 more are erased for good"));
}

#[test]
fn an_inbox_says_what_waits_and_what_to_do() {
    let line = json!({"shoot": "Smith", "id": "5a", "taken_in_by": "tom", "taken_in": "2026-11-22T10:00:00Z", "files": 2,
        "bytes": 3, "waits": true});
    let listed = |lines: Value, may_decide: bool| {
        let document = json!({"inbox": lines, "accepted": [], "may_decide": may_decide});
        shown(inbox::page, &document)
    };
    let text = listed(json!([line]), true);
    assert!(
        ["Smith", "tom", "WAITS", "keep the cards", "inbox accept"].iter().all(|it| text.contains(it)),
        "{text}"
    );
    let elsewhere = listed(json!([line]), false);
    assert!(
        elsewhere.contains("A studio accepts or refuses them") && !elsewhere.contains("inbox accept"),
        "{elsewhere}"
    );
    assert!(listed(json!([]), true).contains("The inbox is empty"));
    // A vault may have sealed anything as the name.
    let mut nameless = line.clone();
    nameless["shoot"] = Value::Null;
    nameless["id"] = "5a5b5c5d5e5f".into();
    assert!(listed(json!([nameless]), true).contains("  5a5b5c5d  "));
    let document = json!({"inbox": [], "accepted": [line], "may_decide": true});
    let text = shown(inbox::page, &document);
    assert!(
        text.starts_with("Accepted 2 files (3 B) that tom imported into Smith.\nPhotos that arrive"),
        "{text}"
    );
}

#[test]
fn a_plan_says_what_it_takes_and_what_is_weaker() {
    let end = |name: &str| json!({"id": "0a", "name": name, "site": name});
    let link = json!({"from": end("tom"), "to": end("office"), "why": "moved", "rolls": 12, "shards": 12,
        "bytes": 3_000_000_000u64, "bytes_per_second": 10_000, "days": 3.5});
    let mut document = json!({
        "event": "retire", "before": "safe", "after": "safe", "rolls": 12, "bytes": 3_000_000_000u64, "days": 3.5,
        "volumes": [{"id": "0b", "node": "tom", "site": "friend", "media": "nas", "capacity_bytes": 4_000_000_000_000u64}],
        "shoots": [{"id": "5a", "name": "Smith", "files": 3, "before": "safe", "after": "safe", "reason": null, "remedy": null}],
        "links": [link], "heals": true, "unhealable": [],
        "lowest": {"readable": true, "survives_volumes": 2, "survives_any_site": true, "fatal_sites": [], "files_lost": 0},
    });
    let text = shown(plan::page, &document);
    assert!(
        text.starts_with("If you retire tom's nas drive of 4.0 TB (friend), your shoot ends up safe."),
        "{text}"
    );
    for words in [
        "Nothing was changed",
        "To be copied: 3.0 GB",
        "about 4 days",
        "off what leaves",
        "any 2 drives may fail",
        "any one place may be lost",
        "enough space to rebuild after losing any one",
    ] {
        assert!(text.contains(words), "no {words} in {text}");
    }
    document["event"] = "lose".into();
    document["days"] = Value::Null;
    document["links"][0]["days"] = Value::Null;
    document["shoots"][0]["after"] = "at-risk".into();
    document["shoots"][0]["reason"] = "Lose studio and all are gone.".into();
    document["shoots"][0]["remedy"] = "add one drive".into();
    document["lowest"]["survives_volumes"] = 0.into();
    document["lowest"]["fatal_sites"] = json!(["studio"]);
    document["unhealable"] =
        json!([{"site": "studio", "volume": null, "name": "studio", "last_studio": true}]);
    let text = shown(plan::page, &document);
    for words in [
        "0 of 1 shoot end",
        "Smith: safe now, then AT RISK",
        "Lose studio and all",
        "Next: add one drive",
        "not measured yet",
        "no further drive may fail",
        "losing studio would lose photos",
        "all of studio",
        "safelight recover",
    ] {
        assert!(text.contains(words), "no {words} in {text}");
    }
    document["unhealable"] = json!([]);
    document["after"] = "at-risk".into();
    let text = shown(plan::page, &document);
    assert!(text.contains("could not survive another") && !text.contains("there is enough space"), "{text}");
    document["lowest"]["files_lost"] = 7.into();
    assert!(shown(plan::page, &document).contains("LOST FOR GOOD: 7 files"));
}

#[test]
fn names_stay_text_in_every_table_and_in_json() {
    let odd = "a\u{202e}b\u{9b}2Jc\u{1b}[31md\ne";
    let node =
        json!({"id": "aa", "name": odd, "site": odd, "role": "studio", "state": "away", "addresses": [odd]});
    let volume = json!({"id": "cc", "node": "aa", "node_name": odd, "site": odd, "media": odd, "capacity_bytes": 9,
        "used_bytes": 1, "state": "ok", "path": odd});
    let deleted = json!({"shoot": odd, "id": "5a", "path": odd, "files": 1, "bytes": 5, "stored_bytes": 10,
        "deleted": "2026-11-22T10:00:00Z", "running_seconds_left": null, "stays": odd});
    let library = json!({"library": "11", "rule": "3-2-1", "verdict": "at-risk", "nodes": [node], "volumes": [volume],
        "shoots": [shoot(Some(odd), "at-risk", false)], "warnings": [odd],
        "transfers": [{"peer": odd, "bytes_done": 5, "bytes_total": 9, "eta_seconds": null}]});
    let pages = [
        page_of(shoots::page, json!({"shoots": library["shoots"]})),
        page_of(files::page, json!({"files": [{"path": odd, "bytes": 1, "hash": "ab"}]})),
        page_of(nodes::page, json!({"nodes": [node]})),
        page_of(volumes::page, json!({"volumes": [volume]})),
        page_of(trash::page, json!({"trash": [deleted], "quarantine_seconds": 5, "braked": false})),
        page_of(status::in_full, library),
    ];
    for (page, document) in pages {
        assert!(page.contains("a\u{fffd}b\u{fffd}2Jc\u{fffd}[31md\u{fffd}e"), "{page}");
        assert!(page.lines().all(|line| !line.contains(is_unseen)), "{page:?}");
        let line = json_line(&document);
        assert!(line.contains(r"a\u202eb\u009b2Jc\u001b[31md\ne"), "{line}");
        assert!(!line.trim_end().contains(is_unseen), "{line:?}");
        assert_eq!(serde_json::from_str::<Value>(&line).expect("JSON"), document);
    }
}

/// A document with its page.
fn page_of<T: DeserializeOwned>(page: fn(&T) -> String, document: Value) -> (String, Value) {
    (shown(page, &document), document)
}

#[test]
fn a_command_to_copy_means_the_name_as_it_is() {
    let undelete = |shoot: &str| {
        let document = json!({"shoot": shoot, "files": 1, "bytes": 1, "frees_bytes": 0, "quarantine_seconds": 5,
            "braked": false});
        let text = shown(trash::deleted, &document);
        text.lines().last().and_then(|line| line.split_once("safelight ")).expect("a command").1.to_owned()
    };
    assert_eq!(undelete("Smith"), "undelete Smith");
    assert_eq!(undelete("-rf *"), "undelete -- '-rf *'");
    assert_eq!(undelete("a\u{202e}b"), format!("undelete {}", quoted("a\u{202e}b")));
}
