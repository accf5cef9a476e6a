//! Tells a new version of a file from another file of its name.

use super::decide::is_frame;
use super::endings::{is_among, is_film, is_raw, split};
use super::evidence::Evidence;
use super::shelf::{Arrival, File};
use super::traits::Traits;

/// Whether other content under the name of `file` is a version of it. It `belongs` if it came with a photo of that set, or is a sidecar of one.
pub(super) fn is_version(file: &File, arrival: &Arrival<'_>, belongs: bool, evidence: &dyn Evidence) -> bool {
    let latest = file.latest();
    let ending = split(&file.name).1;
    let old = &latest.traits;
    let new = &arrival.traits;
    let is_from = |old: &Traits| match old.source.zip(new.source) {
        Some((old, new)) => old == new,
        None => !old.card.is_empty() && old.card == new.card,
    };
    let is_same_path = arrival.is_explicit || file.versions.iter().any(|version| is_from(&version.traits));
    let has_grown =
        || old.bytes < new.bytes && evidence.continues(new.source, arrival.path, (old.bytes, latest.hash));
    let completes = || is_same_path && ((old.taken.is_none() && new.taken.is_some()) || has_grown());
    match old.is_same_capture(new) {
        _ if evidence.is_retagged(arrival.path) => true,
        Some(false) => false,
        _ if file.is_repaired_by(arrival) => true,
        _ if file.is_protected_from(arrival) => is_frame(&file.name) && !new.is_damaged && has_grown(),
        // The other slot of a camera may have a damaged copy.
        Some(true) => is_same_path || !is_raw(ending),
        None if is_raw(ending) => completes(),
        // Recorders count from 1 on every card.
        None if is_film(ending) || is_among(&["wav", "nev"], ending) => new.is_edit || belongs || completes(),
        None => is_same_path || belongs,
    }
}
