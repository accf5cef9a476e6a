//! The one model of files and folders. Lists, restores, salvage, links and pages all read it.
//!
//! - A **file** has an id, a name in its shoot, and **versions**. Files that were taken together are one **photo** and share a number.
//! - All that is decided once, from evidence, when a file is taken in (`decide`) or moved (`moving`), and recorded in its entry.
//!   A [`Shelf`] puts these records together again, and `naming` lists them.
//! - Entries of earlier releases have no such record, and `released` guesses as those did.
//! - A folder at any moment follows from its history, which is the job of `safelight-folders`.
//!
//! The laws, which `tests` holds it to:
//!
//! 1. A folder comes back as it was at any kept moment.
//! 2. No later ingest, edit, merge or delete changes another file's name, number or versions.
//! 3. A version needs evidence: the same path of the same source, the same capture, or the sidecar of the same photo. In doubt
//!    there are two files.
//! 4. Moving files between shoots loses no version.
//! 5. Two edits of one version are both kept.
//! 6. "Version" is only a label. Nothing is overwritten, left out or thinned without a [`proof`].
//! 7. A card cannot edit: another reading of a file never replaces a sound one (`readings`).

pub mod arrivals;
pub mod clips;
pub mod clutter;
mod decide;
mod endings;
mod evidence;
mod guessed;
mod loading;
mod moving;
mod naming;
mod parallel;
pub mod proof;
mod readings;
mod released;
mod sameness;
pub mod sections;
mod shelf;
pub mod structure;
#[cfg(test)]
mod tests;
pub mod thinning;
mod traits;
mod versions;

use std::collections::{BTreeMap, BTreeSet};

pub use endings::{Rank, database_of, is_among, is_film, is_litter, is_photo, is_raw, split, with_mark};
pub use evidence::{Evidence, NoEvidence};
pub use naming::NamedFile;
pub use readings::Mismatch;
use safelight_proto::catalog::{Catalog, Entry};
use safelight_proto::id::{RollId, ShootId};
use safelight_proto::record::Hlc;
pub use shelf::Shelf;
pub use versions::{MIN_SHARING_BYTES, Stored};

/// The list of files of one roll, with what its record tells.
#[derive(Debug, Clone, Copy)]
pub struct FileList<'a> {
    pub roll: RollId,
    /// The list, deleted files included.
    pub catalog: &'a Catalog,
    /// When the roll was recorded; for one that was packed anew, when the first of its line was.
    pub taken_in: Hlc,
    /// When all of its files were deleted, if they are.
    pub deleted: Option<Hlc>,
    /// The entries that it does not show.
    pub hidden: Option<&'a BTreeSet<u32>>,
}

/// A place in one of the lists: its number among them, and the number of the entry.
pub type Place = (usize, u32);

/// Gives the time by which a photo is sorted among others, in milliseconds. That may need the time zone, which the core does not know.
pub type Clock<'a> = &'a dyn Fn(&Entry) -> i64;

/// The lists by ingest, in the order in which they were recorded. One ingest may have made several rolls.
fn ingests(lists: &[FileList<'_>]) -> Vec<Vec<usize>> {
    let order = |list: &usize| {
        let list = &lists[*list];
        (list.taken_in, list.catalog.ingested_ms, list.roll)
    };
    let mut by_ingest: BTreeMap<(ShootId, u64), Vec<usize>> = BTreeMap::new();
    for (number, list) in lists.iter().enumerate() {
        by_ingest.entry((list.catalog.shoot, list.catalog.ingested_ms)).or_default().push(number);
    }
    let mut ingests: Vec<Vec<usize>> = by_ingest.into_values().collect();
    ingests.iter_mut().for_each(|ingest| ingest.sort_by_key(order));
    ingests.sort_by_key(|ingest| ingest.first().map(order));
    ingests
}
