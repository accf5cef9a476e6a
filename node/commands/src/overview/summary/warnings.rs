//! Ranks the warnings, and merges those that describe the same cause.

use safelight_common::units::short;
use safelight_common::{Notice, Step, Verdict, notice};
use safelight_library::originals::evidence::ORIGINALS_MISSING;

use super::{Circumstances, Item, Urgency, shoots};
use crate::overview::concerns::BACKLOG;
use crate::overview::document::StatusDoc;
use crate::overview::moves::MAY_WIPE;
use crate::overview::nodes::NodeState;

/// The cause of the item for a recovery that is not finished.
pub const RECOVERY: &str = "recovery";
pub(super) const RECOVERY_RUNS: &str = "recovery-goes-on";

/// A recovery is unfinished while one of these is present. Those that need the owner come first.
const OPEN_RECOVERY: &[&str] = &[
    "recovery-undecided",
    "recovery-unconfirmed",
    "recovery-needs-drive",
    "recovery-needs-room",
    "recovery-folder-waits",
    "recovery-incomplete",
    "recovery-interrupted",
    RECOVERY_RUNS,
];
const MOVE_STEPS: &[&str] = &["hand-over", "moving", MAY_WIPE];
const BUCKET_UNREAD: &str = "bucket-unread";
const MISSING_FILES: &[&str] = &["folder-files-missing", "working-files-missing"];

/// Warnings that can be the reason why the library is at risk. They are more specific than the shoots' own remedy.
const RISKS: &[&str] = &[
    "backlog-elsewhere",
    "backlog-last-heard",
    "bucket-full",
    "bucket-orphaned",
    "bucket-problem",
    "bucket-unknown-work",
    "bucket-unread",
    "carried-unknown-work",
    "drive-denied",
    "drive-displaced",
    "drive-erased",
    "drive-failed",
    "drive-full",
    "folder-files-missing",
    "history-unwritten",
    "home-full",
    "inbox-full",
    "journal-at-risk",
    "maybe-replaced",
    "member-cut-off",
    "pieces-unreadable",
    "ransomware",
    "same-network",
    "same-place-name",
    "unreadable",
    "worker-stopped",
    "working-files-missing",
];
/// Warnings that need the owner whatever the verdict is.
const ALWAYS_URGENT: &[&str] = &["removed", "reported-lost", "stranger"];
const NEXT_STEPS: &[&str] = &[
    "brake",
    "bucket-out-of-reach",
    "card-not-taken",
    "damaged-files",
    "delivery-still-open",
    "folders-left",
    "home-copied",
    "host-gave-notice",
    "links-known-to-thief",
    "newcomer-waiting",
    "old-backup-drive",
    "photo-looks-damaged",
    "recovery-predecessor-silent",
    "worker-failing",
];
const PROGRESS: &[&str] = &[
    "backlog-under-way",
    "drive-being-read",
    "drive-unread",
    "journal-catching-up",
    "lists-missing",
    "uploads-waiting",
];
const NOTES: &[&str] = &[
    "catalog-open",
    "folder-away",
    "folder-unmounted",
    "hours-elsewhere",
    "paused-elsewhere",
    "recovery-done",
    "repair-waiting",
    "room-reserved",
];

/// Each entry names the causes that explain a problem best, and the causes that only repeat it.
const DUPLICATES: [(&[&str], &[&str]); 6] = [
    (
        &[RECOVERY],
        &[
            "folder-unwatched",
            "room-reserved",
            "recovery-predecessor-silent",
            ORIGINALS_MISSING,
            shoots::NO_ORIGINALS,
        ],
    ),
    (&[BUCKET_UNREAD], &["bucket-out-of-reach"]),
    (MISSING_FILES, &[ORIGINALS_MISSING]),
    (&["ransomware"], &["folder-files-missing", "working-files-missing", ORIGINALS_MISSING, BACKLOG]),
    (&[BACKLOG], &["watched-folder", "working-folder", "uploads-waiting"]),
    (&[shoots::UNREADABLE], &["pieces-missing", "repair-waiting"]),
];

/// One item for each code. An unfinished recovery comes first.
pub(super) fn items(status: &StatusDoc, circumstances: &Circumstances) -> Vec<Item> {
    let mut items = Vec::from_iter(recovery(status, circumstances));
    for warning in status.warnings.iter().filter(|warning| !OPEN_RECOVERY.contains(&warning.code())) {
        let code = warning.code();
        let item = Item::of_notice(code, urgency(code, status.verdict), warning);
        // Warnings of older nodes have no code.
        match items.iter_mut().find(|other| other.cause == code && !code.is_empty()) {
            Some(first) => first.absorb(item),
            None => items.push(item),
        }
    }
    items
}

/// Whether other items are often mere consequences of this cause: photos look unreadable until an unread bucket is added again,
/// and files are missing until a move to a new computer is finished.
pub(super) fn comes_first(cause: &str) -> bool {
    cause == BUCKET_UNREAD || MOVE_STEPS.contains(&cause)
}

/// A warning that no list names is advice, so that it is shown with its button.
fn urgency(code: &str, verdict: Verdict) -> Urgency {
    if ALWAYS_URGENT.contains(&code) || (RISKS.contains(&code) && verdict >= Verdict::AtRisk) {
        Urgency::Urgent
    } else if [RISKS, NEXT_STEPS, MOVE_STEPS].iter().any(|codes| codes.contains(&code)) {
        Urgency::NextStep
    } else if PROGRESS.contains(&code) {
        Urgency::Progress
    } else if NOTES.contains(&code) {
        Urgency::Note
    } else {
        Urgency::Advice
    }
}

fn recovery(status: &StatusDoc, circumstances: &Circumstances) -> Option<Item> {
    let with_code =
        |code: &'static &str| status.warnings.iter().filter(move |warning| warning.code() == *code);
    let mut open = Vec::from_iter(OPEN_RECOVERY.iter().flat_map(with_code).cloned());
    let is_moving = MOVE_STEPS.iter().flat_map(with_code).next().is_some();
    if open.is_empty() && !is_moving {
        open.extend(unannounced_recovery(status, circumstances));
    }
    let mut open = open.iter().map(|notice| Item::of_notice(RECOVERY, Urgency::Urgent, notice));
    let mut first = open.next()?;
    open.for_each(|other| first.absorb(other));
    Some(first)
}

/// Covers an old studio without folders, and the seconds before the recovery's worker has looked at the folders.
fn unannounced_recovery(status: &StatusDoc, circumstances: &Circumstances) -> Option<Notice> {
    let old = status.nodes.iter().find(|node| {
        matches!(node.state, NodeState::Away | NodeState::Unseen)
            && circumstances.former_studios.contains(&node.id)
    });
    match old {
        Some(old) => Some(notice!(
            "Your backup still counts on your old computer, {}. If it is gone for good, report it as lost: {}",
            old.name,
            Step::LostNode { node: short(&old.id) }
        )),
        None => circumstances
            .may_lack_folders
            .then(|| notice!("Safelight is checking which of your folders are back.")),
    }
}

/// Whether the recovery continues without the owner.
pub(super) fn is_recovery_running(status: &StatusDoc) -> bool {
    let open =
        Vec::from_iter(status.warnings.iter().map(Notice::code).filter(|code| OPEN_RECOVERY.contains(code)));
    !open.is_empty() && open.iter().all(|code| *code == RECOVERY_RUNS)
}

pub(super) fn merge_duplicates(items: &mut Vec<Item>) {
    for (main, repeats) in DUPLICATES {
        let is_main = |item: &Item| main.contains(&item.cause.as_str());
        if !items.iter().any(is_main) {
            continue;
        }
        let repeated = Vec::from_iter(items.extract_if(.., |item| repeats.contains(&item.cause.as_str())));
        if let Some(main) = items.iter_mut().find(|item| is_main(item)) {
            repeated.into_iter().for_each(|item| main.absorb(item));
        }
    }
}
