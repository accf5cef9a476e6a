//! `GET /metrics`: what `status` says, in numbers for Prometheus. No name of a shoot or file is among them.

use std::fmt::{Display, Write};

use chrono::DateTime;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::NodeState;
use safelight_commands::overview::volumes::{VolumeDoc, VolumeState};
use safelight_engine::tasks::WorkerState;

/// The media type of Prometheus' text format.
pub const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

/// Writes one metric after the other.
struct Page(String);

impl Page {
    /// Begins a metric: all its values follow.
    fn metric(&mut self, name: &str, about: &str) -> Metric<'_> {
        // A text takes all that has room in it.
        let _ = writeln!(self.0, "# HELP {name} {about}\n# TYPE {name} gauge");
        Metric { page: &mut self.0, name: name.to_owned() }
    }
}

struct Metric<'a> {
    page: &'a mut String,
    name: String,
}

impl Metric<'_> {
    fn value(&mut self, labels: &[(&str, &str)], value: impl Display) {
        let labels: Vec<String> =
            labels.iter().map(|(label, text)| format!("{label}=\"{}\"", escaped(text))).collect();
        let labels = if labels.is_empty() { String::new() } else { format!("{{{}}}", labels.join(",")) };
        let _ = writeln!(self.page, "{}{labels} {value}", self.name);
    }
}

/// Quotes and line ends would end a label early.
fn escaped(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}

/// All metrics.
pub fn page(status: &StatusDoc) -> String {
    let mut page = Page(String::new());
    page.metric("safelight_info", "The program that answers.")
        .value(&[("version", env!("CARGO_PKG_VERSION"))], 1);
    page.metric("safelight_all_safe", "1 while every shoot is safe and no file waits to be backed up.")
        .value(&[], u8::from(status.verdict.is_safe()));
    let about = "Files that were handed to this computer and are not in the library.";
    page.metric("safelight_files_not_backed_up", about).value(&[], status.not_backed_up.files);
    shoots(&mut page, status);
    nodes(&mut page, status);
    drives(&mut page, &status.volumes);
    drills(&mut page, status);
    let mut workers =
        page.metric("safelight_worker_ok", "0 while background work keeps failing, or a bug has ended it.");
    for worker in &status.workers {
        workers.value(&[("worker", &worker.name)], u8::from(worker.state == WorkerState::Ok));
    }
    let left: u64 = status.transfers.iter().map(|transfer| transfer.bytes_total - transfer.bytes_done).sum();
    page.metric("safelight_transfer_left_bytes", "Bytes that are still to go to other computers.")
        .value(&[], left);
    page.metric("safelight_warnings", "Sentences that `safelight status` warns with.")
        .value(&[], status.warnings.len());
    if let Some(risk) = &status.risk {
        page.metric("safelight_yearly_loss_chance", "Chance that any shoot is lost within a year, 0 to 1.")
            .value(&[], risk.total);
    }
    if let Some(home) = &status.home {
        page.metric("safelight_home_free_bytes", "Free bytes on the disk of Safelight's data folder.")
            .value(&[], home.free_bytes);
    }
    page.0
}

fn shoots(page: &mut Page, status: &StatusDoc) {
    let mut shoots = page.metric("safelight_shoots", "Shoots by what their rule comes to.");
    for word in ["safe", "catching-up", "at-risk", "lost"] {
        let count = status.shoots.iter().filter(|shoot| shoot.verdict.word() == word).count();
        shoots.value(&[("verdict", word)], count);
    }
    let files: u64 = status.shoots.iter().map(|shoot| shoot.files).sum();
    let bytes: u64 = status.shoots.iter().map(|shoot| shoot.bytes).sum();
    page.metric("safelight_files", "Files in the library.").value(&[], files);
    page.metric("safelight_bytes", "Bytes of these files.").value(&[], bytes);
}

fn nodes(page: &mut Page, status: &StatusDoc) {
    let mut online = page.metric("safelight_node_online", "1 while a computer of the library answers.");
    let here = |state| !matches!(state, NodeState::Lost | NodeState::Retired | NodeState::Removed);
    for node in status.nodes.iter().filter(|node| here(node.state)) {
        let labels = [("node", node.name.as_str()), ("site", &node.site), ("id", &node.id)];
        online.value(&labels, u8::from(node.state == NodeState::Online));
    }
}

/// One metric of drives: its name, what it is, and its value for each drive that has one.
type OfDrive = (&'static str, &'static str, fn(&VolumeDoc) -> Option<u64>);

const OF_DRIVES: [OfDrive; 5] = [
    ("safelight_drive_ok", "1 while a drive takes photos.", |drive| {
        Some(u64::from(drive.state == VolumeState::Ok))
    }),
    ("safelight_drive_capacity_bytes", "Bytes that Safelight may use on a drive.", |drive| {
        Some(drive.capacity_bytes)
    }),
    ("safelight_drive_used_bytes", "Bytes that it uses there.", |drive| Some(drive.used_bytes)),
    ("safelight_drive_age_days", "Days since a drive was added.", |drive| drive.age_days),
    (
        "safelight_drive_checked_timestamp_seconds",
        "When all of a drive was last read and checked.",
        |drive| {
            let checked = DateTime::parse_from_rfc3339(drive.scrubbed.as_deref()?).ok()?;
            checked.timestamp().try_into().ok()
        },
    ),
];

fn drives(page: &mut Page, drives: &[VolumeDoc]) {
    for (name, about, value) in OF_DRIVES {
        let mut metric = page.metric(name, about);
        for drive in drives {
            let node = drive.node_name.as_deref().unwrap_or(&drive.node);
            let VolumeDoc { id, site, media, .. } = drive;
            let labels = [("drive", id.as_str()), ("node", node), ("site", site), ("media", media)];
            if let Some(value) = value(drive) {
                metric.value(&labels, value);
            }
        }
    }
}

fn drills(page: &mut Page, status: &StatusDoc) {
    let mut passed =
        page.metric("safelight_drill_passed", "1 if the last rehearsed loss of a place went well.");
    for drill in &status.drills {
        passed.value(&[("without", &drill.without)], u8::from(drill.passed));
    }
    let mut age = page.metric("safelight_drill_age_seconds", "Seconds since that rehearsal.");
    for drill in &status.drills {
        age.value(&[("without", &drill.without)], drill.age_seconds);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::json;

    use super::*;

    const DASHBOARD: &str = include_str!("../../../../deploy/grafana.json");
    const ALERTS: &str = include_str!("../../../../deploy/alerts.yaml");

    fn status() -> StatusDoc {
        serde_json::from_value(json!({
            "library": "l", "rule": "3-2-1", "verdict": "at-risk", "warnings": ["a", "b"],
            "transfers": [{"peer": "n", "bytes_done": 3, "bytes_total": 10, "eta_seconds": null}],
            "shoots": [{
                "id": "5a", "name": "Smith wedding", "files": 3, "bytes": 7, "stored_bytes": 1, "verdict": "at-risk", "sites": [],
                "rule": {"copies": {"met": false, "survives_volumes": 0}, "media": {"met": true}, "offsite": {"met": true}},
                "pending_bytes": 0, "reason": "Lose studio and Smith wedding is gone", "remedy": null,
            }],
            "nodes": [{"id": "0a", "name": "to\"m\\", "site": "friend", "role": "vault", "state": "away"}],
            "volumes": [{
                "id": "0b", "node": "0a", "site": "friend", "media": "nas", "capacity_bytes": 9, "used_bytes": 8, "state": "ok",
                "scrubbed": "1970-01-01T00:01:00Z", "age_days": 4,
            }],
            "drills": [{
                "without": "friend", "passed": true, "at": "1970-01-01T00:00:00Z", "age_seconds": 5, "files_tested": 1,
                "files": 1, "bytes": 1, "failed": 0, "covers_all": true, "outdated": false, "by": "x",
            }],
            "risk": {"hardware_and_sites": 0.25, "departure": 0.5, "total": 0.75, "amber": true},
            "home": {"path": "/h", "free_bytes": 11, "total_bytes": 12, "state": "ok"},
        }))
        .expect("a status")
    }

    #[test]
    fn numbers_and_no_names_of_shoots() {
        let page = page(&status());
        for line in [
            "safelight_all_safe 0",
            "safelight_shoots{verdict=\"at-risk\"} 1",
            "safelight_node_online{node=\"to\\\"m\\\\\",site=\"friend\",id=\"0a\"} 0",
            "safelight_drive_checked_timestamp_seconds{drive=\"0b\",node=\"0a\",site=\"friend\",media=\"nas\"} 60",
            "safelight_transfer_left_bytes 7",
            "safelight_yearly_loss_chance 0.75",
        ] {
            assert!(page.lines().any(|found| found == line), "no {line} in\n{page}");
        }
        assert!(!page.contains("Smith"), "{page}");
    }

    /// Whatever begins like one of our metrics.
    fn named(text: &str) -> BTreeSet<&str> {
        let word = |c: char| !(c.is_ascii_alphanumeric() || c == '_');
        text.split(word).filter(|word| word.starts_with("safelight_")).collect()
    }

    #[test]
    fn the_dashboard_and_the_alerts_ask_for_metrics_that_there_are() {
        let page = page(&status());
        let there: BTreeSet<&str> =
            page.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split(' ').next()).collect();
        for (file, text) in [("grafana.json", DASHBOARD), ("alerts.yaml", ALERTS)] {
            let asked = named(text);
            assert!(asked.len() > 5, "{file} asks for {asked:?}");
            let missing: Vec<_> = asked.difference(&there).collect();
            assert!(missing.is_empty(), "{file} asks for {missing:?}");
        }
        let dashboard: serde_json::Value = serde_json::from_str(DASHBOARD).expect("JSON");
        let panels = dashboard["panels"].as_array().expect("panels");
        assert!(
            panels.iter().all(|panel| panel["targets"][0]["expr"].is_string()),
            "each panel shows something"
        );
    }
}
