//! A folder that is restored into may have files already. What belongs together, a RAW and its edits, stays together all
//! the same: where another photo has the name, all of the set get names beside it.

use std::collections::BTreeMap;

use safelight_common::Wanted;
use safelight_core::files::{is_photo, split};

use super::files::WantedFile;
use crate::destination::{Place, Restored};

/// A path and the file that belongs there.
pub type NamedFile<'a> = (&'a [u8], &'a Wanted);

/// Finds out which files stand in the target already, and tells `there` of them; the others learn their names beside. Ends
/// early when `there` says so.
pub fn find_places(
    files: &mut [WantedFile],
    places: impl Fn(&[NamedFile<'_>]) -> Vec<Place>,
    mut there: impl FnMut(usize, &WantedFile, Restored) -> bool,
) {
    for set in sets(files) {
        let belonging: Vec<NamedFile<'_>> =
            set.iter().map(|at| (files[*at].path.as_slice(), &files[*at].wanted)).collect();
        for (at, place) in set.iter().zip(places(&belonging)) {
            match place {
                Place::There(restored) => {
                    if !there(*at, &files[*at], restored) {
                        return;
                    }
                }
                Place::Beside(number) => files[*at].beside = number,
            }
        }
    }
}

/// The files by number, with those that belong together side by side. Without a photo each stands for itself.
fn sets(files: &[WantedFile]) -> Vec<Vec<usize>> {
    let mut by_stem: BTreeMap<&[u8], Vec<usize>> = BTreeMap::new();
    for (at, file) in files.iter().enumerate() {
        by_stem.entry(split(&file.path).0).or_default().push(at);
    }
    let has_photo = |set: &[usize]| set.iter().any(|at| is_photo(split(&files[*at].path).1));
    let mut sets = Vec::with_capacity(by_stem.len());
    for set in by_stem.into_values() {
        match has_photo(&set) {
            true => sets.push(set),
            false => sets.extend(set.into_iter().map(|at| vec![at])),
        }
    }
    sets
}
