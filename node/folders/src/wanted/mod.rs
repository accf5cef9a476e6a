//! The wanted trees. Restoring, going back, freeing, copying a card and fetching a job differ only in these.

mod back;
mod follow;
mod job;
mod records;
mod restore;

use std::collections::BTreeSet;

use safelight_proto::journal::{FileItem, Item, Presence};

pub use self::back::go_back;
pub use self::follow::follow;
pub use self::job::{Job, Offer, Source};
pub use self::records::{accept, accept_moves, doubt_again, on_another_drive, revive, undo_damage};
pub use self::restore::restore;
use crate::checkout::{Wanted, Wish};
use crate::names::{NameRules, beside};
use crate::scan::{Omitted, Scan};
use crate::tree::{Path, bare, files, on_disk};

/// Says which records a person means.
pub type Chosen<'a> = &'a dyn Fn(&[u8], &Item) -> bool;

/// Takes the chosen files out of the folder. They keep their paths.
pub fn take_out(scan: &Scan, chosen: Chosen<'_>) -> Wanted {
    let there = files(&scan.recorded)
        .filter(|(path, file)| file.presence == Presence::There && chosen(path, &scan.recorded[*path]));
    Wanted { wishes: there.map(|(path, _)| (path.clone(), Wish::Free)).collect(), ..Wanted::default() }
}

/// Gives out paths at which nothing lies, and to which nothing is to come back.
struct FreePaths {
    rules: NameRules,
    taken: BTreeSet<Path>,
    omitted: Omitted,
}

impl FreePaths {
    fn new(scan: &Scan, rules: NameRules) -> Self {
        Self {
            rules,
            taken: scan.found.keys().chain(scan.recorded.keys()).map(|path| rules.key(path)).collect(),
            omitted: scan.omitted.clone(),
        }
    }

    fn claim(&mut self, path: &[u8]) -> Path {
        beside(&self.rules.held_path(path), |path| {
            !self.omitted.has_path(path) && self.taken.insert(self.rules.key(path))
        })
    }

    /// Gives a missing or freed file another path, and leaves its own to the occupant.
    fn relocate(&mut self, path: &[u8], near: &[u8], file: &FileItem, wanted: &mut Wanted) -> Path {
        let to = self.claim(near);
        wanted.edits.insert(path.to_vec(), occupant(file));
        wanted.edits.insert(to.clone(), Some(Item::File(bare(file, file.presence))));
        to
    }
}

/// What lies at the path of a record, as a record of its own that is in no doubt.
fn occupant(file: &FileItem) -> Option<Item> {
    on_disk(file).map(|here| Item::File(FileItem { doubt: None, other: None, ..here.clone() }))
}
