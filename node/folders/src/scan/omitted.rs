//! A scan of a very large folder omits the unchanged photos and sidecars, so that their records are never all in memory.

use std::cell::Cell;
use std::hash::{DefaultHasher, Hasher};

use safelight_core::files::{Rank, split};
use safelight_proto::journal::{FileItem, Item, Presence};

use super::{Count, Filter, Keep, Listing, Recorded, Scope};
use crate::disk::{Found, Stat};
use crate::names::caseless;
use crate::tree::{is_frame, is_tombstone, join, last_name, package};

/// The names of omitted files. They are taken, although the scan has neither a record nor a listing of them.
#[derive(Debug, Clone, Default)]
pub struct Omitted {
    /// Sorted digests, which ignore case.
    paths: Vec<u64>,
    stems: Vec<u64>,
}

impl Omitted {
    pub fn has_path(&self, path: &[u8]) -> bool {
        !self.paths.is_empty() && self.paths.binary_search(&digest(path)).is_ok()
    }

    pub fn has_stem(&self, stem: &[u8]) -> bool {
        !self.stems.is_empty() && self.stems.binary_search(&digest(stem)).is_ok()
    }

    fn add(&mut self, path: &[u8]) {
        self.paths.push(digest(path));
        self.stems.push(digest(split(path).0));
    }

    fn sort(&mut self) {
        self.paths.sort_unstable();
        self.stems.sort_unstable();
    }
}

fn digest(name: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(caseless(name).as_bytes());
    hasher.finish()
}

/// A folder without its omitted files.
#[derive(Clone)]
pub(super) struct Remainder {
    pub listing: Listing,
    pub recorded: Recorded,
    /// The omitted files alone.
    pub count: Count,
}

/// A checkout gets the names of the omitted files in `omitted`.
pub(super) fn omit_unchanged<E>(
    folder: &[u8],
    listing: &mut Listing,
    records: &mut impl FnMut(&[u8], Filter<'_>) -> Result<Recorded, E>,
    scope: &Scope<'_>,
    omitted: &mut Omitted,
) -> Result<Remainder, E> {
    listing.sort_unstable_by(|one, other| one.0.cmp(&other.0));
    // Marks rather than counts, because a failed read of the records is repeated.
    let is_omitted = vec![Cell::new(false); listing.len()];
    let recorded = records(folder, &|path, item| {
        let Ok(at) = listing.binary_search_by(|(name, _)| name[..].cmp(last_name(path))) else { return true };
        let (Item::File(file), Found::File(stat)) = (item, &listing[at].1) else { return true };
        let can_omit = can_omit(path, file, stat, scope);
        is_omitted[at].set(is_omitted[at].get() || can_omit);
        !can_omit
    })?;
    let mut rest = Remainder { listing: Vec::new(), recorded, count: Count::default() };
    for (entry, is_omitted) in listing.iter().zip(is_omitted) {
        if !is_omitted.get() {
            rest.listing.push(entry.clone());
            continue;
        }
        let path = join(folder, &entry.0);
        rest.count.files += 1;
        rest.count.frames += usize::from(is_frame(&path));
        rest.count.known += 1;
        if matches!(scope.keep, Keep::Needed(_)) {
            omitted.add(&path);
        }
    }
    omitted.sort();
    Ok(rest)
}

fn can_omit(path: &[u8], file: &FileItem, stat: &Stat, scope: &Scope<'_>) -> bool {
    let is_needed = matches!(scope.keep, Keep::Needed(needs) if needs(path, file));
    file.presence == Presence::There
        && file.doubt.is_none()
        && file.other.is_none()
        && stat.matches(file)
        && !is_tombstone(path)
        && Rank::of(path) <= Rank::Sidecar
        && package(path).is_none()
        && !scope.lost.contains(&file.hash)
        && !scope.deleted.contains(&file.hash)
        && scope.exclusions.rule(path, false).is_none()
        && !is_needed
}
