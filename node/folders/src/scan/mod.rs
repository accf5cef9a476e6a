//! Compares the listings of a drive with the recorded tree, one folder at a time. Only folders that need a decision stay in memory.

mod omitted;
mod part;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

use safelight_core::files::Rank;
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item};

pub use self::omitted::Omitted;
use self::omitted::{Remainder, omit_unchanged};
use self::part::Part;
use crate::disk::{Disk, Found, Stat};
use crate::exclude::Exclusions;
use crate::tree::{Edits, Path, Tree, ancestors, file_at, has_ending, on_disk, package};

/// Doubts about single saves add up for a day.
pub(crate) const DOUBT_MS: u64 = 24 * 3600 * 1000;

/// The records right in a folder, and the paths of the folders in it that have any.
pub type Recorded = (Tree, BTreeSet<Path>);

/// Chooses records by their keys and items.
pub type Filter<'a> = &'a dyn Fn(&[u8], &Item) -> bool;

type Listing = Vec<(Vec<u8>, Found)>;

/// Which folders stay in the scan.
#[derive(Clone, Copy)]
pub enum Keep<'a> {
    /// Folders that need a decision, or that have missing files.
    Undecided,
    /// Folders that need a decision. Missing files alone do not keep a folder.
    Changed,
    /// All scanned folders, as a checkout needs them.
    All,
    /// All scanned folders. A large folder keeps only the unchanged files that pass this filter; the others are [`Scan::omitted`].
    Needed(&'a dyn Fn(&[u8], &FileItem) -> bool),
}

pub struct Scope<'a> {
    /// These folders, those above them, and whatever came or went in them; `None` for all.
    pub folders: Option<&'a BTreeSet<Path>>,
    pub keep: Keep<'a>,
    /// A folder with more entries is large.
    pub large_folder: usize,
    pub exclusions: &'a Exclusions,
    /// Contents that the library has lost. They are stored again.
    pub lost: &'a BTreeSet<Hash>,
    /// Contents that a person deleted from the library. They are not.
    pub deleted: &'a BTreeSet<Hash>,
    pub now_ms: u64,
}

/// The files right in one folder.
#[derive(Debug, Clone, Default)]
pub struct Count {
    /// Recorded as there or missing.
    pub files: usize,
    /// The photos and films among those.
    pub frames: usize,
    pub missing: usize,
    /// There as they were recorded.
    pub known: u64,
    /// By rule. A folder that is left out counts as one.
    pub left_out: BTreeMap<&'static str, u64>,
    pub links: Vec<Path>,
    pub exists: bool,
    /// The folders right in it at which another drive or a share is mounted.
    pub mounts: Vec<Path>,
}

#[derive(Debug, Clone, Default)]
pub struct Scan {
    /// The folders that were kept. The next scan has to cover them.
    pub open: BTreeSet<Path>,
    /// The records of the kept folders.
    pub recorded: Tree,
    /// The directory entries of the kept folders.
    pub found: BTreeMap<Path, Found>,
    /// Where the two differ.
    pub changed: BTreeSet<Path>,
    /// Folders that cannot be listed, and why. Without a reason, its drive is not mounted.
    pub closed: BTreeMap<Path, Option<Arc<io::Error>>>,
    /// Files that lie there, and were deleted from the library.
    pub deleted: Vec<Path>,
    /// The catalogs that Lightroom has open.
    pub locks: BTreeSet<Path>,
    /// Caches and litter that came or went. That is no reason for a moment.
    pub litter: Edits,
    /// For every folder that was covered.
    pub counts: BTreeMap<Path, Count>,
    /// See [`Keep::Needed`].
    pub omitted: Omitted,
}

/// How a folder is gone through.
#[derive(Clone, Copy, PartialEq)]
enum Visit {
    Listed,
    /// This rule excludes the folder. Files in it that already have records, as from an import, are still tracked.
    LeftOut(&'static str),
    Gone,
    /// The owner has left it out, so its records end.
    Dropped,
}

/// `records` gives those of one folder that pass a filter.
pub fn scan<E>(
    disk: &dyn Disk,
    mut records: impl FnMut(&[u8], Filter<'_>) -> Result<Recorded, E>,
    scope: &Scope<'_>,
) -> Result<Scan, E> {
    let named = scope.folders.into_iter().flatten();
    let route: BTreeSet<&[u8]> = named.flat_map(|folder| ancestors(folder).chain([&folder[..]])).collect();
    let packages: BTreeSet<&[u8]> = route.iter().filter_map(|folder| package(folder)).collect();
    let is_covered = |folder: &[u8]| {
        scope.folders.is_none()
            || route.contains(folder)
            || package(folder).is_some_and(|own| packages.contains(own) || has_ending(own, ".lrcat"))
    };
    let (mut scan, mut queue) = (Scan::default(), vec![(Path::new(), Visit::Listed)]);
    while let Some((folder, visit)) = queue.pop() {
        let exists = matches!(visit, Visit::Listed | Visit::LeftOut(_));
        let mut listing = match if exists { disk.list(&folder) } else { Ok(Vec::new()) } {
            Ok(listing) => listing,
            Err(error) => {
                if visit == Visit::Listed {
                    scan.close(folder, Some(error.into()));
                }
                continue;
            }
        };
        let is_large = visit == Visit::Listed && listing.len() > scope.large_folder;
        let mut rest = None;
        if is_large && !matches!(scope.keep, Keep::All) {
            rest = Some(omit_unchanged(&folder, &mut listing, &mut records, scope, &mut scan.omitted)?);
        }
        // A decision about one file may depend on all others in its folder.
        let rest = match rest.filter(|rest| scope.keeps_all() || !is_undecided(disk, &folder, rest, scope)) {
            Some(rest) => rest,
            None => Remainder { listing, recorded: records(&folder, &|_, _| true)?, count: Count::default() },
        };
        let part = Part::of(disk, &folder, visit, rest, scope, &mut scan);
        let is_new = |path: &Path, visit| {
            visit == Visit::Listed && !matches!(part.recorded.get(path), Some(Item::Folder(_)))
        };
        let has_gone = |path: &Path, visit| {
            visit == Visit::Gone && matches!(part.recorded.get(path), Some(Item::Folder(_)))
        };
        queue.extend(
            part.next
                .iter()
                .filter(|(path, visit)| is_covered(path) || is_new(path, *visit) || has_gone(path, *visit))
                .cloned(),
        );
        part.finish(folder, &mut scan);
    }
    Ok(scan)
}

impl Scope<'_> {
    fn keeps_all(&self) -> bool {
        matches!(self.keep, Keep::All | Keep::Needed(_))
    }
}

fn is_undecided(disk: &dyn Disk, folder: &[u8], rest: &Remainder, scope: &Scope<'_>) -> bool {
    let mut trial = Scan::default();
    Part::of(disk, folder, Visit::Listed, rest.clone(), scope, &mut trial)
        .finish(folder.to_vec(), &mut trial);
    trial.open.contains(folder)
}

/// Whether its name shows a photo, a film, a sidecar or a part of a catalog.
pub fn is_work(path: &[u8]) -> bool {
    Rank::of(path) <= Rank::Sidecar || package(path).is_some()
}

impl Scan {
    fn close(&mut self, folder: Path, why: Option<Arc<io::Error>>) {
        self.open.insert(folder.clone());
        self.closed.insert(folder, why);
    }

    pub fn stat(&self, path: &[u8]) -> Option<Stat> {
        if let Found::File(stat) = self.found.get(path)? { Some(*stat) } else { None }
    }

    pub fn record(&self, path: &[u8]) -> Option<&FileItem> {
        file_at(&self.recorded, path)
    }

    /// The open Lightroom catalog that `path` is, or belongs to.
    pub fn locked_catalog<'a>(&self, path: &'a [u8]) -> Option<&'a [u8]> {
        package(path).filter(|catalog| self.locks.contains(*catalog))
    }

    /// The record of what lies at `path`, if that has not changed.
    pub fn unchanged(&self, path: &[u8]) -> Option<&FileItem> {
        on_disk(self.record(path)?).filter(|file| self.stat(path).is_some_and(|stat| stat.matches(file)))
    }

    /// The recorded files whose paths have no file now.
    pub fn gone(&self) -> impl Iterator<Item = (&Path, &FileItem)> {
        let is_gone =
            |path: &&Path| matches!(self.found.get(*path), None | Some(Found::Folder(_) | Found::Link(_)));
        self.changed.iter().filter(is_gone).filter_map(|path| Some((path, on_disk(self.record(path)?)?)))
    }

    /// Whether nothing can be said of `path`, since it or a folder above it cannot be read.
    pub fn is_unseen(&self, path: &[u8]) -> bool {
        ancestors(path).chain([path, b""]).any(|part| {
            self.closed.contains_key(part) || matches!(self.found.get(part), Some(Found::Unreadable(_)))
        })
    }
}
