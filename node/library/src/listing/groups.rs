//! Which files belong to one press of the shutter: RAW, JPEG, sidecars, voice memo, the film of a Live Photo.

use std::collections::BTreeMap;

use safelight_core::restore::names::split;

use super::Listed;
use super::date::Date;
use super::kind::Kind;

/// The numbers of the files, group by group; in each the photo comes first. Groups are ordered by ingest and then by when they
/// were taken, so that another card changes the number of none.
pub fn groups(files: &[Listed<'_>]) -> Vec<Vec<usize>> {
    let mut by_stem: BTreeMap<&[u8], Vec<usize>> = BTreeMap::new();
    for (at, file) in files.iter().enumerate() {
        by_stem.entry(split(file.path).0).or_default().push(at);
    }
    let mut groups: Vec<Vec<usize>> =
        by_stem.into_values().flat_map(|alike| by_moment(files, alike)).collect();
    groups.sort_by_cached_key(|group| {
        let photo = &files[group[0]];
        (photo.is_earlier, photo.places.last().map(|first| first.ingested_ms), Date::of(photo.entry()).clock)
    });
    groups
}

/// Files of one stem: those that tell different moments are different photos.
fn by_moment(files: &[Listed<'_>], mut alike: Vec<usize>) -> Vec<Vec<usize>> {
    let ending = |at: usize| split(files[at].path).1.to_ascii_lowercase();
    let is_sidecar = |at: usize| Kind::of(files[at].path) >= Kind::Sidecar;
    let taken = |at: usize| files[at].entry().details.taken;
    alike.sort_by_cached_key(|at| (taken(*at).is_none(), Kind::of(files[*at].path)));
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for at in alike {
        let fits = |group: &Vec<usize>| {
            let agrees = taken(at).zip(taken(group[0])).is_none_or(|(own, theirs)| own.agrees_with(&theirs));
            (agrees || is_sidecar(at)) && group.iter().all(|other| ending(*other) != ending(at))
        };
        // IMG_1.JPG.xmp says whose it is.
        let is_named = |group: &Vec<usize>| group.iter().any(|photo| ending(at).starts_with(&ending(*photo)));
        match groups
            .iter()
            .position(|group| fits(group) && is_named(group))
            .or_else(|| groups.iter().position(fits))
        {
            Some(group) => groups[group].push(at),
            None => groups.push(vec![at]),
        }
    }
    groups
}
