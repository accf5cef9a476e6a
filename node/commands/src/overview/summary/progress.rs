//! How much of a running backup is left, and how long it will take.

use std::time::Duration;

use safelight_common::units::{about, bytes, counted, listed};
use safelight_common::{Notice, Verdict, notice};

use super::{Item, Urgency};
use crate::overview::concerns::SHOOTS;
use crate::overview::document::StatusDoc;
use crate::overview::nodes::NodeState;

const PROGRESS: &str = "backup-under-way";

/// Speeds in bytes a second, for as long as none was measured: 20 Mbit/s to other places, and a slow USB drive.
const ASSUMED_UPLOAD_SPEED: u64 = 2_500_000;
const ASSUMED_DRIVE_SPEED: u64 = 30_000_000;
/// The size of a file that has not been read yet, until the library has an average.
const ASSUMED_FILE_BYTES: u64 = 25_000_000;

pub(super) fn item(status: &StatusDoc, others: &[Item]) -> Option<Item> {
    let copying = || status.shoots.iter().filter(|shoot| shoot.verdict == Verdict::CatchingUp);
    let pending: u64 = copying().map(|shoot| shoot.pending_bytes).sum();
    let unread = status.not_backed_up.under_way;
    let left = match (pending, unread) {
        (0, 0) => return without_figures(status, others),
        (_, 0) => bytes(pending),
        (0, _) => counted(unread, "file", "files"),
        _ => format!("{} and {}", bytes(pending), counted(unread, "more file", "more files")),
    };
    let offline = offline_peers(status);
    let line = if status.paused.is_some() {
        format!("{left} left to back up.")
    } else if let Some(begins) = status.hours.as_ref().and_then(|hours| hours.begins.as_ref()) {
        format!("{left} left. Copying is scheduled to start at {begins}.")
    } else if !offline.is_empty() {
        format!("{left} left. Copying continues when {} can be reached.", listed(&offline))
    } else {
        let measured = copying().filter_map(|shoot| shoot.eta_seconds).max();
        let measured =
            measured.max(status.transfers.iter().filter_map(|transfer| transfer.eta_seconds).max());
        format!("{left} left, {}.", about(time_left(status, pending, unread, measured)))
    };
    // An edit that is being collected is under way too, and its reason says for how long.
    let backlog = &status.not_backed_up;
    let reason = backlog.named.first().filter(|_| backlog.files == unread);
    let mut item = Item::new(PROGRESS, Urgency::Progress, line, &Notice::default());
    item.related.extend(reason.map(|gap| notice!("{}: {}", gap.path, gap.reason)));
    Some(item)
}

fn without_figures(status: &StatusDoc, others: &[Item]) -> Option<Item> {
    let is_explained =
        status.last_answer.is_some() || others.iter().any(|item| item.urgency <= Urgency::Progress);
    let concern =
        status.concerns.first().filter(|_| status.verdict == Verdict::CatchingUp && !is_explained)?;
    let line = match concern.cause.as_str() {
        SHOOTS => "Safelight is checking the new copies",
        _ => &concern.summary,
    };
    Some(Item::of_notice(PROGRESS, Urgency::Progress, &line.into()))
}

fn offline_peers(status: &StatusDoc) -> Vec<String> {
    let offline = status.nodes.iter().filter(|node| node.state != NodeState::Online);
    let awaited = offline.filter(|node| status.transfers.iter().any(|transfer| transfer.peer == node.id));
    awaited.map(|node| node.name.clone()).collect()
}

/// `measured_seconds` covers the `pending` bytes only.
fn time_left(status: &StatusDoc, pending: u64, unread_files: u64, measured_seconds: Option<u64>) -> Duration {
    let is_upload = status.volumes.iter().any(|volume| volume.path.is_none());
    let assumed = if is_upload { ASSUMED_UPLOAD_SPEED } else { ASSUMED_DRIVE_SPEED };
    let speed = measured_seconds
        .and_then(|seconds| pending.checked_div(seconds))
        .filter(|speed| *speed > 0)
        .unwrap_or(assumed);

    let stored_files: u64 = status.shoots.iter().map(|shoot| shoot.files).sum();
    let stored_bytes: u64 = status.shoots.iter().map(|shoot| shoot.bytes).sum();
    let file_bytes = stored_bytes.checked_div(stored_files).unwrap_or(ASSUMED_FILE_BYTES);
    let unread_seconds = unread_files.saturating_mul(file_bytes) / speed;
    Duration::from_secs(measured_seconds.unwrap_or(pending / speed).saturating_add(unread_seconds))
}
