//! From the recorded tree, a scan and a wanted tree to writes, each with its precondition.
//!
//! What is to come is recorded as missing before the first write. So after a crash the next scan finds each file as it was or as
//! it was wanted, and a restore does the rest.

mod execute;

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::database_of;
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

pub use self::execute::{Outcome, execute};
use crate::disk::{Found, Stat};
use crate::names::Renamed;
use crate::scan::Scan;
use crate::tree::{Edits, Path, bare, locked_by_capture_one, missing, on_disk, package};

/// What is to become of a path.
#[derive(Debug, Clone)]
#[expect(clippy::large_enum_variant, reason = "most wishes put something")]
pub enum Wish {
    Put(Item),
    Remove,
    /// The file leaves, and keeps its path.
    Free,
}

/// How the wanted tree differs from the recorded one.
#[derive(Debug, Clone, Default)]
pub struct Wanted {
    pub wishes: BTreeMap<Path, Wish>,
    /// Where a person has allowed a file to be set aside that the library cannot give back.
    pub forced: BTreeSet<Path>,
    /// Changes of the records that come first.
    pub edits: Edits,
    /// Files that come under another name, since the drive cannot hold theirs.
    pub renamed: Vec<Renamed>,
    /// Files that come beside another that has their name.
    pub beside: Vec<Renamed>,
    /// Paths that stay as they are.
    pub refused: BTreeMap<Path, Refusal>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Refusal {
    /// Something lies there that is not recorded, or is other work.
    Taken,
    /// The library cannot give back what lies there.
    OnlyCopy,
    /// The wanted content cannot be had.
    Unavailable,
    /// It, or a folder above it, cannot be read.
    Unseen,
    /// It is a catalog that its program has open.
    Open,
    /// Another file of its package has to stay.
    Package,
    /// It is a package that was changed on two studios.
    Conflict,
    /// The owner has left its folder out.
    Excluded,
}

/// What a plan rests on besides the scan.
pub trait Facts {
    /// Whether the library can give this content back.
    fn can_give(&self, file: &FileItem) -> bool;
    /// Whether this content is at hand to be written.
    fn is_staged(&self, file: &FileItem) -> bool;
    /// An earlier version that is at hand instead.
    fn stand_in(&self, file: &FileItem) -> Option<FileItem>;
    /// Whether the unrecorded file at `path` has this content.
    fn holds(&self, path: &[u8], stat: Stat, file: &FileItem) -> bool;
}

/// What becomes of the thing at a path.
#[derive(Debug, Clone)]
pub enum Present {
    Nothing,
    /// It has the wanted content, and stays.
    Equal(Stat),
    /// The library has this file.
    Discard(Box<FileItem>, Stat),
    SetAside,
    Folder,
    Link,
}

#[derive(Debug, Clone)]
pub struct Step {
    pub wish: Wish,
    pub present: Present,
    /// What is written in place of the wanted file.
    pub stand_in: Option<Box<FileItem>>,
    pub is_forced: bool,
    /// The record of the path so far.
    pub before: Option<Item>,
}

impl Step {
    /// The file that has to be written.
    pub fn coming(&self) -> Option<&FileItem> {
        let Wish::Put(Item::File(file)) = &self.wish else { return None };
        (!matches!(self.present, Present::Equal(_))).then(|| self.stand_in.as_deref().unwrap_or(file))
    }

    pub fn discarded(&self) -> Option<&FileItem> {
        if let Present::Discard(file, _) = &self.present { Some(file) } else { None }
    }
}

#[derive(Debug, Clone, Default)]
pub struct Plan {
    /// To be recorded, durably, before the first step.
    pub intents: Edits,
    pub steps: BTreeMap<Path, Step>,
    pub refused: BTreeMap<Path, Refusal>,
}

impl Plan {
    /// The contents that leave their paths. They need not be fetched for another.
    pub fn recycled(&self) -> BTreeSet<Hash> {
        self.steps.values().filter_map(|step| Some(step.discarded()?.hash)).collect()
    }
}

/// The scan has to keep every folder that has a wish in it.
pub fn checkout(scan: &Scan, wanted: &Wanted, facts: &dyn Facts) -> Plan {
    let mut plan =
        Plan { intents: wanted.edits.clone(), steps: BTreeMap::new(), refused: wanted.refused.clone() };
    let logs = scan.found.keys().filter(|path| path.ends_with(b"-shm")).filter_map(|path| database_of(path));
    // With a log, its program may as well have crashed.
    let open: BTreeSet<&[u8]> = logs
        .filter(|path| scan.stat(path).is_some_and(|stat| !stat.has_log))
        .chain(scan.locks.iter().map(|path| &path[..]))
        .chain(scan.found.keys().filter_map(|path| locked_by_capture_one(path)))
        .collect();
    for (path, wish) in &wanted.wishes {
        let is_forced = wanted.forced.contains(path);
        let before = wanted.edits.get(path).map_or(scan.recorded.get(path), Option::as_ref).cloned();
        match present(scan, path, wish, is_forced, facts) {
            Ok(Present::Nothing) if matches!(wish, Wish::Free) => {}
            _ if open.contains(&path[..]) || package(path).is_some_and(|own| open.contains(own)) => {
                _ = plan.refused.insert(path.clone(), Refusal::Open)
            }
            Ok(present) => {
                _ = plan.steps.insert(
                    path.clone(),
                    Step { wish: wish.clone(), present, stand_in: None, is_forced, before },
                )
            }
            Err(refusal) => _ = plan.refused.insert(path.clone(), refusal),
        }
    }
    while drop_impossible(&mut plan, facts) {}
    for (path, step) in &plan.steps {
        let record = step.before.as_ref().and_then(Item::file);
        let intent = match (&step.wish, step.discarded()) {
            (Wish::Free, Some(file)) => bare(file, Presence::Freed),
            (Wish::Put(Item::File(file)), _) if step.coming().is_some() => {
                let doubt = record
                    .filter(|record| record.presence == Presence::Missing)
                    .and_then(|record| record.doubt);
                FileItem {
                    doubt,
                    ..missing(file, record.and_then(on_disk).filter(|_| scan.stat(path).is_some()))
                }
            }
            _ => continue,
        };
        plan.intents.insert(path.clone(), Some(Item::File(intent)));
    }
    plan
}

fn present(
    scan: &Scan,
    path: &[u8],
    wish: &Wish,
    is_forced: bool,
    facts: &dyn Facts,
) -> Result<Present, Refusal> {
    let stat = match (scan.found.get(path), wish) {
        _ if scan.is_unseen(path) => return Err(Refusal::Unseen),
        (None, _) if scan.omitted.has_path(path) => return Err(Refusal::Taken),
        (None, _) | (Some(Found::Folder(_)), Wish::Put(Item::Folder(_))) => return Ok(Present::Nothing),
        (Some(Found::File(stat)), _) => *stat,
        (Some(Found::Folder(_)), _) if is_forced => return Ok(Present::Folder),
        (Some(Found::Link(_)), _) if is_forced => {
            return Ok(if scan.changed.contains(path) { Present::SetAside } else { Present::Link });
        }
        _ => return Err(Refusal::Taken),
    };
    let recorded = scan.unchanged(path);
    if let Wish::Put(Item::File(file)) = wish
        && !stat.has_log
        && recorded.map_or_else(|| facts.holds(path, stat, file), |here| here.hash == file.hash)
    {
        return Ok(Present::Equal(stat));
    }
    match recorded {
        Some(file) if !stat.has_log && facts.can_give(file) => {
            Ok(Present::Discard(file.clone().into(), stat))
        }
        _ if is_forced => Ok(Present::SetAside),
        Some(_) if stat.has_log => Err(Refusal::Open),
        Some(_) => Err(Refusal::OnlyCopy),
        None => Err(Refusal::Taken),
    }
}

/// Refuses the steps that lack their content, or a part of their package. Returns whether there were any.
fn drop_impossible(plan: &mut Plan, facts: &dyn Facts) -> bool {
    let (recycled, before) = (plan.recycled(), plan.steps.len());
    let mut stuck: BTreeSet<Path> = BTreeSet::new();
    // A package that is not there at all comes as far as it can.
    let replaced = plan.steps.iter().filter(|(_, step)| !matches!(step.present, Present::Nothing));
    let replaced: BTreeSet<_> = replaced.filter_map(|(path, _)| package(path)).collect();
    for (path, refusal) in &plan.refused {
        stuck.extend(
            package(path)
                .filter(|own| *refusal != Refusal::Unavailable || replaced.contains(own))
                .map(<[u8]>::to_vec),
        );
    }
    plan.steps.retain(|path, step| {
        let mut refusal = package(path).is_some_and(|own| stuck.contains(own)).then_some(Refusal::Package);
        if let Some(file) =
            step.coming().filter(|file| !facts.is_staged(file) && !recycled.contains(&file.hash))
        {
            step.stand_in =
                facts.stand_in(file).filter(|_| matches!(step.present, Present::Nothing)).map(Box::new);
            refusal = refusal.or(step.stand_in.is_none().then_some(Refusal::Unavailable));
        }
        plan.refused.extend(refusal.map(|refusal| (path.clone(), refusal)));
        refusal.is_none()
    });
    plan.steps.len() < before
}
