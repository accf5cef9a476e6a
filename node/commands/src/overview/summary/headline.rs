//! Chooses the headline and its colour.

use chrono::DateTime;
use safelight_common::Verdict;
use safelight_common::units::{ago, counted, moment, number};
use safelight_library::remedy::ADD_STORAGE;

use super::warnings::is_recovery_running;
use super::{Circumstances, Item, RECOVERY, TEST_FAILED, Tone, Urgency};
use crate::overview::concerns::{self, ConcernDoc};
use crate::overview::document::StatusDoc;
use crate::overview::nodes::NodeState;
use crate::overview::volumes::VolumeState;

/// For this long, a library that only lacks drives or places is still being set up.
const SET_UP_DAYS: u64 = 7;

/// The tone, the subject and the state.
type Headline = (Tone, String, &'static str);

pub(super) fn choose(status: &StatusDoc, circumstances: &Circumstances, items: &[Item]) -> Headline {
    let urgent = Vec::from_iter(items.iter().filter(|item| item.urgency == Urgency::Urgent));
    let first = urgent.first().map_or("", |item| item.cause.as_str());
    let worst_shoot = status.shoots.iter().map(|shoot| shoot.verdict).max();
    if worst_shoot == Some(Verdict::Lost) {
        return of_shoots(status, Verdict::Lost);
    }
    if first == RECOVERY {
        return of_recovery(status);
    }
    if let Some(last) = status.last_answer.as_ref().filter(|_| !status.shoots.is_empty())
        && urgent.iter().all(|item| item.is_about_shoots())
        && last.safe == status.shoots.len() as u64
    {
        return (Tone::Quiet, "No other computer is".into(), "online");
    }
    if is_being_set_up(status, &urgent) {
        return (Tone::Busy, "Your backup is".into(), "not complete yet");
    }
    match (status.concerns.first(), worst_shoot) {
        (Some(worst), _) if worst.verdict >= Verdict::AtRisk => of_concern(status, worst),
        // Nodes of earlier versions list no concerns.
        (None, Some(worst)) if !worst.is_safe() => of_shoots(status, worst),
        _ if first == TEST_FAILED => (Tone::Risk, "A restore test".into(), "failed"),
        _ if !urgent.is_empty() => (Tone::Risk, "This computer".into(), "needs you"),
        (Some(worst), _) => {
            // While everything is being copied, files that are not in the library at all matter most.
            let unstored =
                status.concerns.iter().find(|one| one.is_backlog() || one.cause == concerns::UPLOADS);
            of_concern(status, unstored.unwrap_or(worst))
        }
        _ if !status.verdict.is_safe() => (Tone::Risk, "Your library is".into(), "not safe"),
        (None, None) => (Tone::Quiet, "No photos".into(), "yet"),
        (None, Some(_)) => match &status.shoots[0].name {
            Some(name) if circumstances.is_one_shoot => (Tone::Safe, format!("{name} is"), "safe"),
            _ => (Tone::Safe, "Every shoot is".into(), "safe"),
        },
    }
}

fn of_recovery(status: &StatusDoc) -> Headline {
    let subject = "Your recovery is".into();
    let has_other_risk =
        status.concerns.iter().any(|one| one.verdict >= Verdict::AtRisk && one.cause != concerns::SHOOTS);
    if is_recovery_running(status) && !has_other_risk {
        (Tone::Busy, subject, "under way")
    } else if status.verdict >= Verdict::AtRisk {
        (Tone::Risk, subject, "not finished")
    } else {
        (Tone::Quiet, subject, "not finished")
    }
}

/// Whether a new library lacks nothing but further drives or places.
fn is_being_set_up(status: &StatusDoc, urgent: &[&Item]) -> bool {
    let is_new = status.volumes.iter().all(|volume| {
        volume.state == VolumeState::Ok && volume.age_days.is_some_and(|days| days < SET_UP_DAYS)
    });
    let has_lost_nothing = status.nodes.iter().all(|node| node.state == NodeState::Online);
    is_new && has_lost_nothing && !urgent.is_empty() && urgent.iter().all(|item| item.cause == ADD_STORAGE)
}

fn of_shoots(status: &StatusDoc, verdict: Verdict) -> Headline {
    let count = status.shoots.iter().filter(|shoot| shoot.verdict == verdict).count() as u64;
    let subject = counted(count, "shoot is", "shoots are");
    match verdict {
        Verdict::Lost => (Tone::Risk, subject, "partly lost"),
        Verdict::AtRisk => (Tone::Risk, subject, "at risk"),
        _ if status.paused.is_some() || status.last_answer.is_some() => (Tone::Busy, subject, "not safe yet"),
        _ => (Tone::Busy, subject, "being backed up"),
    }
}

pub fn of_concern(status: &StatusDoc, concern: &ConcernDoc) -> Headline {
    let is_risk = concern.verdict >= Verdict::AtRisk;
    let files_state = if is_risk { "not backed up" } else { "not backed up yet" };
    let other = status.not_backed_up_elsewhere.iter().max_by_key(|other| other.needs_owner());
    let (subject, state) = match (concern.cause.as_str(), other) {
        (concerns::SHOOTS, _) => return of_shoots(status, concern.verdict),
        (concerns::BACKLOG, _) => (counted(status.not_backed_up.files, "file is", "files are"), files_state),
        (concerns::BACKLOG_ELSEWHERE, Some(other)) => {
            let has = if other.online { "has" } else { "last had" };
            let subject = format!("{} {has} {}", other.name, counted(other.files, "file", "files"));
            if !other.online && !is_risk {
                // Nothing is under way while that computer is off.
                return (Tone::Quiet, subject, files_state);
            }
            (subject, files_state)
        }
        (concerns::UPLOADS, _) => ("Some uploads are".into(), "not stored yet"),
        (concerns::UNREADABLE, _) => ("This computer".into(), "needs you"),
        (concerns::WORK_IN_BUCKET, _) => ("Some work is".into(), "only in a bucket"),
        (concerns::WORK_ON_CARRIER, _) => ("Some work is".into(), "only on a carried drive"),
        (concerns::CUT_OFF_VAULT, _) => ("Some work may be".into(), "only on a removed computer"),
        _ if is_risk => ("Your library is".into(), "at risk"),
        _ => ("Your latest changes are".into(), "being backed up"),
    };
    (if is_risk { Tone::Risk } else { Tone::Busy }, subject, state)
}

/// "Backed up" is said only of a safe library. Otherwise the newest files may be on this computer alone.
pub(super) fn last_backup(status: &StatusDoc, circumstances: &Circumstances) -> String {
    // A computer that was just recovered has never seen another one.
    let last_answer = status.last_answer.as_ref().filter(|last| last.at.is_some() || last.safe > 0);
    if let Some(last) = last_answer.filter(|_| !status.shoots.is_empty()) {
        let when = last.at.as_deref().map(|at| format!(" ({})", moment(at))).unwrap_or_default();
        let all = counted(status.shoots.len() as u64, "shoot", "shoots");
        return format!("Safe when another computer was last online{when}: {} of {all}.", number(last.safe));
    }
    let Some(time) = status.last_backup.as_deref().and_then(|at| DateTime::parse_from_rfc3339(at).ok())
    else {
        return if status.shoots.is_empty() {
            "Nothing has been backed up yet.".into()
        } else {
            String::new()
        };
    };
    let ago = ago((circumstances.now_ms / 1000).saturating_sub(time.timestamp().max(0) as u64));
    if status.verdict.is_safe() {
        format!("Last backed up {ago}.")
    } else {
        format!("Last backup started {ago}.")
    }
}
