//! Decides which volumes count as being on one drive.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::drive_identity::{ANY_SERVER, digits};
use safelight_proto::vocabulary::{Media, Role};

use super::VolumeView;

/// How [`VolumeView::domain`] names a drive of which nothing is known.
const UNSEEN: &str = "?";

/// For every volume the first one that it fails together with, itself perhaps. Volumes join when machine and place are
/// the same and they have a drive in common; so do those that are joined by a third, such as a RAID over both drives.
/// Volumes of different machines join when they were found on one drive, or are on one file server of their place.
pub(super) fn group_by_drive(volumes: &[VolumeView], place_of: &[usize], with_unclear: bool) -> Vec<usize> {
    let mut on_drive: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    let mut on_machine: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    let mut on_server: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    let mut found_together = Vec::new();
    // Drives that cannot be told apart, and of which some volume has no name to do it by.
    let mut unnamed = BTreeSet::new();
    for (at, volume) in volumes.iter().enumerate().filter(|(_, volume)| !volume.trust_declared) {
        let machine = (volume.host.as_ref().ok_or(volume.node), place_of[at]);
        let drives = volume.domain.as_deref().map(drives_of).unwrap_or_default();
        let is_named = drives.iter().any(|drive| drive.starts_with('='));
        if !drives.is_empty() {
            on_machine.entry(machine).or_default().push(at);
        }
        let others =
            volume.same_drive_as.iter().chain(volume.maybe_same_drive_as.iter().filter(|_| with_unclear));
        let others = others.filter_map(|id| volumes.binary_search_by_key(id, |other| other.id).ok());
        found_together.extend(others.map(|other| [at, other]));
        for drive in drives {
            // At another place, the same name or address belongs to another server.
            if volume.media == Media::Nas && !drive.starts_with('?') {
                on_server.entry((place_of[at], drive)).or_default().push(at);
            }
            on_drive.entry((machine, drive)).or_default().push(at);
            if !is_named {
                unnamed.insert((machine, drive));
            }
        }
    }
    let mut group: Vec<usize> = (0..volumes.len()).collect();
    let mut join_all = |together: &[usize]| together.iter().for_each(|at| join(&mut group, together[0], *at));
    on_server.values().for_each(|together| join_all(together));
    if with_unclear {
        unclear_shares(volumes, place_of).for_each(|together| join_all(&together));
    }
    found_together.iter().for_each(|pair| join_all(pair));
    for (key @ (machine, drive), together) in &on_drive {
        match *drive {
            drive if !drive.starts_with('?') => join_all(together),
            _ if !with_unclear || !unnamed.contains(key) => {}
            // It may be on any drive, also on one that others are seen to be on.
            UNSEEN => join_all(&on_machine[machine]),
            _ => join_all(together),
        }
    }
    group
}

/// The studios' shares at each place where one may be on any server, unless the owner has named the drives of all of them.
fn unclear_shares(volumes: &[VolumeView], place_of: &[usize]) -> impl Iterator<Item = Vec<usize>> {
    let mut by_place: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for (at, volume) in volumes.iter().enumerate() {
        if volume.media == Media::Nas && volume.role == Role::Studio && !volume.trust_declared {
            by_place.entry(place_of[at]).or_default().push(at);
        }
    }
    by_place.into_values().filter(|shares| shares.len() > 1).filter(|shares| {
        let drives = |at: &usize| volumes[*at].domain.as_deref().map(drives_of).unwrap_or_default();
        let any_server = format!("?{}", digits(ANY_SERVER));
        shares.iter().any(|at| drives(at).contains(&any_server.as_str()))
            && !shares.iter().all(|at| drives(at).iter().any(|drive| drive.starts_with('=')))
    })
}

/// The drives that a volume's domain names.
pub(crate) fn drives_of(domain: &str) -> Vec<&str> {
    domain.strip_prefix("disk ").map_or_else(|| vec![domain], |drives| drives.split('+').collect())
}

/// Makes one group of those of `one` and `other`, named by its lowest member.
pub(super) fn join(group: &mut [usize], one: usize, other: usize) {
    let into = group[one].min(group[other]);
    let from = group[one].max(group[other]);
    if into != from {
        group.iter_mut().filter(|g| **g == from).for_each(|g| *g = into);
    }
}
