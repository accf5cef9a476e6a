use safelight_proto::id::LibraryId;
use serde_json::{Value, json};

use super::*;
use crate::alerts::book::{Due, Phase};
use safelight_common::units::rfc3339;

const NOW: u64 = 1_800_000_000_000;
const DAY: u64 = 86_400_000;
const PACE: Pace = Pace { at_risk: DAY, silent: 2 * DAY, repeat: DAY };

/// A library with trouble of every kind.
fn status() -> StatusDoc {
    let ago = |days: u64| rfc3339(NOW - days * DAY);
    let node = |name: &str, state: &str| json!({"id": name, "name": name, "site": name, "role": "vault", "state": state});
    let volume = |id: &str, node: &str, state: &str, replace: bool| {
        json!({
            "id": id, "name": format!("{node}'s hdd drive"), "node": node, "site": node, "media": "hdd", "capacity_bytes": 1, "used_bytes": 1, "state": state,
            "replace": replace, "age_days": 1500,
        })
    };
    let shoot = |name: &str, verdict: &str| {
        json!({
            "id": name, "name": name, "files": 1, "bytes": 1, "stored_bytes": 1, "verdict": verdict, "sites": [],
            "rule": {"copies": {"met": false, "survives_volumes": 0}, "media": {"met": true}, "offsite": {"met": true}},
            "pending_bytes": 0, "reason": "Lose studio and 1 file of Smith is gone", "remedy": "add a drive", "readable_now": true,
        })
    };
    let silent = |kind: &str, id: &str, days: u64| json!({"kind": kind, "id": id, "name": id, "site": id, "since": ago(days), "answered_ever": true});
    let document: Value = json!({
        "library": "l", "rule": "3-2-1", "verdict": "at-risk", "transfers": [],
        "shoots": [shoot("Smith", "at-risk"), shoot("Jones", "safe")],
        "nodes": [node("Studio", "online"), node("Friend", "away"), node("Cloud", "online")],
        "volumes": [
            volume("full", "Studio", "full", false), volume("old", "Cloud", "ok", true),
            volume("lost", "Studio", "lost", true), volume("gone", "Cloud", "unavailable", false),
        ],
        "silent": [silent("node", "Friend", 3), silent("volume", "gone", 3)],
        "drills": [{
            "without": "Cloud", "passed": false, "at": ago(1), "age_seconds": 1, "files_tested": 1, "files": 1, "bytes": 1,
            "failed": 1, "covers_all": true, "outdated": false, "by": "Studio",
        }],
    });
    serde_json::from_value(document).expect("a status")
}

fn with<T>(status: &StatusDoc, is_studio: bool, look: impl FnOnce(&Picture<'_>) -> T) -> T {
    let marker = Marker::new(&LibraryId([1; 32]), is_studio.then_some(&[2; 32]));
    let card = Card { number: 9, files: 12, taken_in: NOW, safe_since: Some(NOW), ..Card::default() };
    look(&Picture {
        status,
        marker: &marker,
        me: if is_studio { "Studio" } else { "Cloud" },
        is_studio,
        failing: &[],
        cards: &[card],
        phrase_is_due: true,
        now: NOW,
    })
}

fn kinds(status: &StatusDoc, is_studio: bool) -> Vec<(Kind, String)> {
    let standing = with(status, is_studio, |picture| picture.standing(&PACE));
    standing.into_iter().map(|standing| (standing.id.kind, standing.id.about)).collect()
}

#[test]
fn every_trouble_in_a_status_is_found_and_a_vault_speaks_of_places_and_its_own_drives() {
    let found = kinds(&status(), true);
    let expected = [
        (Kind::PlaceSilent, "friend"),
        (Kind::DriveFull, "full"),
        (Kind::DriveOld, "old"),
        (Kind::DriveFailing, "gone"),
        (Kind::CardSafe, "9"),
        (Kind::DrillFailed, "Cloud"),
        (Kind::PhraseUnchecked, ""),
        (Kind::ShootAtRisk, ""),
    ];
    assert_eq!(found, expected.map(|(kind, about)| (kind, about.to_owned())));
    let found = kinds(&status(), false);
    let expected = [
        (Kind::PlaceSilent, "friend"),
        (Kind::DriveOld, "old"),
        (Kind::DriveFailing, "gone"),
        (Kind::CardSafe, "9"),
    ];
    assert_eq!(found, expected.map(|(kind, about)| (kind, about.to_owned())));
}

#[test]
fn a_place_is_silent_only_while_none_of_its_computers_answers() {
    let mut status = status();
    status.nodes[2].site = "friend".into();
    assert!(!kinds(&status, true).iter().any(|(kind, _)| *kind == Kind::PlaceSilent));
}

#[test]
fn every_line_says_what_happened_whether_photos_are_safe_and_what_to_do() {
    let status = status();
    let lines = with(&status, true, |picture| {
        let due = |standing: Standing| Due { id: standing.id, phase: Phase::Begins, since: NOW - 3 * DAY };
        picture
            .standing(&PACE)
            .into_iter()
            .map(|standing| picture.line(&due(standing)).text)
            .collect::<Vec<_>>()
    });
    for (line, words) in lines.iter().zip([
        ["No computer at Friend has been online since", "No photo is lost", "safelight lost"],
        ["is full", "No photo is lost", "safelight volume add"],
        ["is 4 years old", "No photo is lost", "safelight volume retire"],
        ["cannot be", "No photo is lost", "safelight volume lost"],
        ["12 files", "SAFE TO FORMAT", "backed up"],
        ["The restore test without Cloud failed", "No photo is lost", "safelight drill --without"],
        ["24 words", "photos are safe", "safelight phrase check"],
        ["Smith is at risk. Lose studio and 1 file of Smith is gone.", "can still be read", "add a drive."],
    ]) {
        assert!(words.iter().all(|word| line.contains(word)), "{words:?} in {line}");
    }
    let over = with(&status, true, |picture| {
        let due = |standing: Standing| Due { id: standing.id, phase: Phase::Over, since: NOW };
        picture
            .standing(&PACE)
            .into_iter()
            .map(|standing| picture.line(&due(standing)).text)
            .collect::<Vec<_>>()
    });
    assert!(
        over.iter().zip(&lines).all(|(over, line)| over != line || over.contains("SAFE TO FORMAT")),
        "{over:#?}"
    );
}
