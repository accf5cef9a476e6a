//! The wanted trees. Restoring, going back, freeing, copying a card and fetching a job differ only in these.

mod back;
mod follow;
mod job;
mod records;
mod takeover;

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::journal::{FileItem, Item, Presence};

pub use self::back::go_back;
pub use self::follow::follow;
pub use self::job::{Job, Offer, Source};
pub use self::records::{accept, inherit, on_another_drive, revive, undo_damage};
pub use self::takeover::take_over;
use crate::checkout::{Facts, Refusal, Wanted, Wish};
use crate::disk::Found;
use crate::exclude::BY_THE_OWNER;
use crate::names::{NameRules, beside};
use crate::scan::Scan;
use crate::tree::{Path, ancestors, bare, files, on_disk, package};
use crate::view::new_work;

/// Says which records a person means.
pub type Chosen<'a> = &'a dyn Fn(&[u8], &Item) -> bool;

/// Puts the chosen missing and freed files back. The `held` files are damage, and are set aside.
pub fn restore(
    scan: &Scan,
    chosen: Chosen<'_>,
    held: &BTreeSet<Path>,
    rules: NameRules,
    facts: &dyn Facts,
) -> Wanted {
    let mut wanted = Wanted::default();
    let mut paths = FreePaths::new(scan, rules);
    let mut owners: BTreeMap<Path, &Path> = scan.found.keys().map(|path| (rules.key(path), path)).collect();
    let no_folders =
        scan.found.iter().filter(|(_, found)| !matches!(found, Found::Folder(_))).map(|(path, _)| path);
    let links = scan
        .recorded
        .iter()
        .filter(|(_, item)| matches!(item, Item::Awaited(inner) if matches!(**inner, Item::Link(_))));
    let to_come = files(&scan.recorded)
        .map(|(path, _)| path)
        .chain(links.map(|(path, _)| path))
        .filter(|path| !owners.contains_key(&rules.key(path)));
    let mut no_folders: BTreeSet<Path> = no_folders.chain(to_come).map(|path| rules.key(path)).collect();
    let absent = files(&scan.recorded)
        .filter(|(_, file)| matches!(file.presence, Presence::Missing | Presence::Freed));
    for (path, file) in absent.filter(|(path, _)| chosen(path, &scan.recorded[*path])) {
        let is_outdated = scan.unchanged(path).is_some() && new_work(file).is_none();
        let is_fit = rules.held_path(path) == *path && *owners.entry(rules.key(path)).or_insert(path) == path;
        let is_free = !scan.found.contains_key(path)
            || scan.stat(path).is_some_and(|stat| facts.holds(path, stat, file));
        let mut to = path.clone();
        if ancestors(path).any(|folder| matches!(scan.found.get(folder), Some(Found::LeftOut(BY_THE_OWNER))))
        {
            wanted.refused.insert(path.clone(), Refusal::Excluded);
            continue;
        } else if is_outdated || held.contains(path) {
            wanted.forced.insert(path.clone());
        } else if let Some(folder) = ancestors(path).rfind(|folder| no_folders.contains(&rules.key(folder))) {
            let home = beside(folder, |other| !no_folders.contains(&rules.key(other)));
            paths.taken.insert(rules.key(&home));
            to = paths.relocate(path, &[&home, &path[folder.len()..]].concat(), file, &mut wanted);
            wanted.beside.push((path.clone(), to.clone()));
        } else if !is_fit {
            to = paths.relocate(path, path, file, &mut wanted);
            wanted.renamed.push((path.clone(), to.clone()));
        } else if !is_free && scan.unchanged(path).is_some() && package(path).is_none() {
            to = paths.relocate(path, path, file, &mut wanted);
            wanted.beside.push((path.clone(), to.clone()));
        } else if !is_free {
            wanted.refused.insert(path.clone(), Refusal::Taken);
            continue;
        }
        no_folders.insert(rules.key(&to));
        wanted.wishes.insert(to, Wish::Put(Item::File(bare(file, Presence::There))));
    }
    let above: BTreeSet<Path> =
        wanted.wishes.keys().flat_map(|path| ancestors(path)).map(<[u8]>::to_vec).collect();
    for (path, item) in
        scan.recorded.iter().filter(|(path, item)| above.contains(*path) || chosen(path, item))
    {
        let is_taken = owners.contains_key(&rules.key(path))
            || ancestors(path).any(|folder| no_folders.contains(&rules.key(folder)));
        match item {
            Item::Awaited(inner) if **inner == Item::LeftOut || is_taken => {
                _ = wanted.edits.insert(path.clone(), None)
            }
            Item::Awaited(inner) => _ = wanted.wishes.insert(path.clone(), Wish::Put((**inner).clone())),
            _ => {}
        }
    }
    for path in held.iter().filter(|path| {
        scan.record(path).is_none() && scan.stat(path).is_some() && chosen(path, &Item::LeftOut)
    }) {
        wanted.wishes.insert(path.clone(), Wish::Remove);
        wanted.forced.insert(path.clone());
    }
    wanted
}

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
}

impl FreePaths {
    fn new(scan: &Scan, rules: NameRules) -> Self {
        Self {
            rules,
            taken: scan.found.keys().chain(scan.recorded.keys()).map(|path| rules.key(path)).collect(),
        }
    }

    fn claim(&mut self, path: &[u8]) -> Path {
        beside(&self.rules.held_path(path), |path| self.taken.insert(self.rules.key(path)))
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
