//! The files of each press of the shutter: RAW, JPEG, sidecars, voice memo, the film of a Live Photo.

use std::collections::BTreeMap;

use safelight_core::files::split;

use super::Listed;
use super::kind::Kind;

/// The numbers of the files, group by group; in each the photo comes first. Groups are in the order of their numbers, and those of
/// other versions come last.
pub fn groups(files: &[Listed<'_>]) -> Vec<Vec<usize>> {
    let mut groups: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (at, file) in files.iter().enumerate() {
        groups
            .entry((file.version_of.is_some(), file.number == 0, file.number, split(file.path).0, file.photo))
            .or_default()
            .push(at);
    }
    let mut groups: Vec<Vec<usize>> = groups.into_values().collect();
    for group in &mut groups {
        group
            .sort_by_cached_key(|at| (files[*at].entry().details.taken.is_none(), Kind::of(files[*at].path)));
    }
    groups
}
