use std::sync::Arc;

use safelight_library::originals::evidence::ORIGINALS_MISSING;
use safelight_library::remedy::ADD_STORAGE;
use serde_json::{Value, json};

use super::*;

/// 2027-01-10 12:00 UTC.
const NOW_MS: u64 = 1_799_582_400_000;

fn shoot(name: &str, files: u64, verdict: &str) -> Value {
    let is_safe = verdict == "safe";
    json!({
        "id": name, "name": name, "files": files, "bytes": files * 1_000_000, "stored_bytes": 0, "verdict": verdict,
        "rule": {"copies": {"met": is_safe, "survives_volumes": 0}, "media": {"met": true}, "offsite": {"met": is_safe}},
        "sites": [], "pending_bytes": 0, "reason": null, "remedy": null, "readable_now": true,
    })
}

fn status(verdict: &str, shoots: &[Value]) -> StatusDoc {
    let concerns = Vec::from_iter(
        (verdict != "safe").then(|| json!({"cause": "shoots", "verdict": verdict, "summary": "x"})),
    );
    let drive = json!({"id": "d", "node": "n", "site": "studio", "media": "usb", "capacity_bytes": 9, "used_bytes": 1,
        "state": "ok", "age_days": 0, "path": "/media/My Passport/Safelight"});
    let document = json!({"library": "l", "rule": "3-2-1", "verdict": verdict, "concerns": concerns, "shoots": shoots,
        "nodes": [], "volumes": [drive], "transfers": [], "last_backup": "2027-01-10T11:57:00Z"});
    serde_json::from_value(document).expect("a status")
}

fn with_remedy(mut status: StatusDoc, remedy: Notice) -> StatusDoc {
    status.shoots.iter_mut().for_each(|shoot| Arc::make_mut(shoot).remedy = Some(remedy.clone()));
    status
}

fn summarize(status: &StatusDoc) -> Summary {
    Summary::of(status, &Circumstances { now_ms: NOW_MS, ..Circumstances::now() })
}

fn lines(summary: &Summary) -> Vec<&str> {
    summary.items.iter().map(|item| item.line.as_str()).collect()
}

#[test]
fn a_safe_library_says_when_it_was_last_backed_up() {
    let summary = summarize(&status("safe", &[shoot("Smith", 3, "safe")]));
    assert_eq!((summary.tone, summary.headline()), (Tone::Safe, "Every shoot is safe.".into()));
    assert_eq!((summary.last_backup.as_str(), summary.items.len()), ("Last backed up 3 minutes ago.", 0));
}

#[test]
fn one_cause_counts_all_files_and_turns_red_after_the_first_week() {
    let shoots = [shoot("Adams", 10, "at-risk"), shoot("Brown", 14, "at-risk")];
    let mut status =
        with_remedy(status("at-risk", &shoots), notice!("add an off-site copy").coded(ADD_STORAGE));
    let summary = summarize(&status);
    assert_eq!(lines(&summary), ["All 24 files are in one building. A fire or theft would take them."]);
    assert_eq!((summary.tone, summary.items[0].advice.as_str()), (Tone::Busy, "Add an off-site copy."));

    status.volumes[0].age_days = Some(7);
    let summary = summarize(&status);
    assert_eq!((summary.tone, summary.headline()), (Tone::Risk, "2 shoots are at risk.".into()));
}

#[test]
fn an_unplugged_drive_is_one_neutral_line_with_its_deadline() {
    let mut status = status("safe", &[shoot("Smith", 3, "safe")]);
    let drive = json!({"kind": "volume", "id": "d", "name": "My Passport", "site": "studio", "since": null,
        "answered_ever": true, "counts_until": "2127-07-03T12:00:00Z"});
    status.silent.push(serde_json::from_value(drive).expect("a drive"));
    let summary = summarize(&status);
    assert_eq!((summary.tone, summary.items.len(), summary.items[0].urgency), (Tone::Safe, 1, Urgency::Note));
    assert!(lines(&summary)[0].starts_with("My Passport is unplugged. Plug it in by "), "{summary:?}");

    status.silent[0].counts_until = Some("2027-01-01T00:00:00Z".into());
    assert_eq!(lines(&summarize(&status)), ["My Passport is unplugged, and no longer counts as a backup."]);
}

#[test]
fn missing_files_are_reported_once_for_all_shoots() {
    let shoots = [shoot("Adams", 10, "at-risk"), shoot("Brown", 14, "at-risk")];
    let mut status =
        with_remedy(status("at-risk", &shoots), notice!("put them back").coded(ORIGINALS_MISSING));
    let folder = "St. Anne";
    status.warnings.push(notice!(
        "folder-files-missing",
        "8 files are missing in {}. They are still in your backup",
        folder
    ));
    assert_eq!(lines(&summarize(&status)), ["8 files are missing in St. Anne."]);
}

#[test]
fn an_unfinished_recovery_is_never_green() {
    let mut status = status("safe", &[shoot("Smith", 3, "safe")]);
    status.warnings.push(notice!("folder-unwatched", "the watched folder was not found here"));
    status
        .warnings
        .push(notice!("recovery-unconfirmed", "The folders of laptop are not back yet. Restore them"));
    let summary = summarize(&status);
    assert_eq!((summary.tone, summary.headline()), (Tone::Quiet, "Your recovery is not finished.".into()));
    assert_eq!(lines(&summary), ["The folders of laptop are not back yet."]);
}

#[test]
fn a_running_backup_has_a_size_and_a_time() {
    let mut copying = shoot("Smith", 3, "catching-up");
    copying["pending_bytes"] = json!(12_000_000_000u64);
    copying["eta_seconds"] = json!(2400);
    let summary = summarize(&status("catching-up", &[copying]));
    assert_eq!((summary.tone, lines(&summary)), (Tone::Busy, vec!["12 GB left, about 40 min."]));
}

#[test]
fn every_cause_of_risk_is_red_and_has_an_item() {
    for cause in [
        "not-backed-up",
        "uploads",
        "unreadable",
        "work-in-bucket",
        "bucket-unread",
        "home-full",
        "from-the-future",
    ] {
        let mut status = status("at-risk", &[shoot("Smith", 3, "safe")]);
        status.concerns[0].cause = cause.into();
        let summary = summarize(&status);
        assert_eq!((summary.tone, summary.items[0].urgency), (Tone::Risk, Urgency::Urgent), "{cause}");
    }
}

#[test]
fn a_cause_comes_before_its_consequences() {
    let mut moving = status("safe", &[shoot("Smith", 3, "safe")]);
    moving.warnings.push(notice!("working-files-missing", "4 files are missing. They are in your backup"));
    moving.warnings.push(notice!("moving", "Do not wipe tower yet. Fetch your other folders"));
    assert_eq!(lines(&summarize(&moving)), ["Do not wipe tower yet.", "4 files are missing."]);

    let mut unreadable = shoot("Smith", 3, "at-risk");
    unreadable["readable_now"] = false.into();
    let mut recovering = status("at-risk", &[unreadable]);
    recovering.warnings.push(notice!("bucket-unread", "No computer reads the bucket. Add it again"));
    assert_eq!(lines(&summarize(&recovering))[0], "No computer reads the bucket.");
}
