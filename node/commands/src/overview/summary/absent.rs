//! One neutral line for each unplugged drive and offline computer.

use std::path::Path;

use safelight_common::notice::public;
use safelight_common::units::{moment, rfc3339, short};
use safelight_common::{Notice, Step};
use safelight_library::remedy::drive_label;

use super::shoots::UNPROTECTED;
use super::{Circumstances, Item, RECOVERY, Urgency};
use crate::overview::concerns::RelianceKind;
use crate::overview::document::{SilentDoc, SilentKind, StatusDoc};

const ABSENT: &str = "absent";
const DRIVE_FAULTS: [&str; 3] = ["drive-erased", "drive-failed", "drive-full"];

pub(super) fn add(status: &StatusDoc, circumstances: &Circumstances, items: &mut Vec<Item>) {
    let now = rfc3339(circumstances.now_ms);
    let mut absent = Vec::new();
    for silent in &status.silent {
        let step = if silent.kind == SilentKind::Node { Step::Nodes } else { Step::Volumes };
        let item = Item::new(
            ABSENT,
            Urgency::Note,
            public(&line(status, silent, &now)),
            &Notice::default().offering(step),
        );
        let is_former = circumstances.former_studios.contains(&silent.id);
        if is_former && items.iter().any(|other| other.cause == RECOVERY) {
            // The recovery rebuilds these backups. Nobody can turn on the computer that it replaces.
            items.retain(|other| other.cause != UNPROTECTED || !names(&other.advice, &silent.name));
        }
        let explains = |other: &&mut Item| {
            (is_former && other.cause == RECOVERY)
                || (other.urgency <= Urgency::Progress && names(&other.text(), &silent.name))
        };
        match items.iter_mut().find(explains) {
            // A drive that was erased or has failed is silent too, but is not unplugged.
            Some(other) if DRIVE_FAULTS.contains(&other.cause.as_str()) => {}
            Some(other) => {
                // A date in the future would contradict an item that asks for the drive or computer now.
                let counts_until = silent.counts_until.clone().filter(|until| *until <= now);
                let undated = SilentDoc { counts_until, ..silent.clone() };
                other.related.push(public(&line(status, &undated, &now)));
            }
            None => absent.push(item),
        }
    }
    for folder in status.relies_on.iter().filter(|reliance| reliance.kind == RelianceKind::Folder) {
        let name =
            drive_label(Path::new(&folder.name)).unwrap_or_else(|| format!("The drive with {}", folder.name));
        let is_named = absent.iter().any(|item| item.line.starts_with(&format!("{name} is unplugged")));
        if !is_named {
            absent.push(Item::new(
                ABSENT,
                Urgency::Note,
                public(&unplugged(&name, &folder.until)),
                &Notice::default(),
            ));
        }
    }
    // They come before the other notes.
    items.splice(..0, absent);
}

/// Whether `text` has `name` as a whole word.
fn names(text: &str, name: &str) -> bool {
    text.match_indices(name).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + name.len()..].starts_with(char::is_alphanumeric)
    })
}

fn line(status: &StatusDoc, silent: &SilentDoc, now: &str) -> String {
    // A computer that has never run has no name but its id.
    let name = if silent.name == short(&silent.id) {
        format!("The computer at {}", silent.site)
    } else {
        silent.name.clone()
    };
    let is_bucket = status.buckets.iter().any(|bucket| [&bucket.node, &bucket.volume].contains(&&silent.id));
    let is_drive = silent.kind == SilentKind::Volume && !is_bucket;
    let state = if is_drive { "unplugged" } else { "offline" };
    match (&silent.counts_until, &silent.since) {
        _ if !silent.answered_ever => format!("{name} has not connected to this computer yet."),
        // Times in RFC 3339 and UTC sort like their text.
        (Some(until), _) if until.as_str() > now && is_drive => unplugged(&name, until),
        (Some(until), _) if until.as_str() > now => {
            format!("{name} is offline. It needs to be online by {}.", moment(until))
        }
        (Some(_), _) => format!("{name} is {state}, and no longer counts as a backup."),
        (None, Some(since)) => format!("{name} has been {state} since {}.", moment(since)),
        (None, None) => format!("{name} is {state}."),
    }
}

fn unplugged(name: &str, until: &str) -> String {
    format!("{name} is unplugged. Plug it in by {}.", moment(until))
}
