//! Decides how shoots follow their folders after the owner has moved photos: a job that was renamed gives its shoot the new name, and
//! photos in another job's folder join that job's shoot. The shoot commands carry it out.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::Failure;
use safelight_folders::names::caseless;
use safelight_folders::scan::Scan;
use safelight_folders::tree::{
    Edits, Path, Tree, ancestors, files, is_frame, is_within, last_name, on_disk, parent,
};
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::other_jobs::{in_other_jobs, is_named_like, is_year_or_month, part_in};
use crate::checkout::account::text;
use crate::checkout::folder::Folder;
use crate::layout::Members;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Regrouping {
    /// All of the shoot lies in this folder, which no longer has its name.
    Rename { job: Path },
    /// These photos of the shoot lie in the folder of another job, and not in their own.
    Split { job: Path, photos: BTreeSet<Hash> },
}

/// The shoots whose own photos have moved to another folder, each with whether they came from one that was named like it.
pub(crate) fn disturbed(scan: &Scan, moved: &[(Path, Path)]) -> BTreeMap<String, bool> {
    let mut shoots = BTreeMap::new();
    for (from, _) in moved.iter().filter(|(from, to)| is_frame(from) && parent(from) != parent(to)) {
        if let Some(file) = scan.record(from).and_then(on_disk).filter(|file| !file.is_guest) {
            let was_named = ancestors(from).any(|folder| is_named_like(folder, &file.shoot));
            *shoots.entry(file.shoot.clone()).or_default() |= was_named;
        }
    }
    shoots
}

/// The rename or split that makes `shoot` match `folder`. A rename requires `has_folders_name`. Blocks.
pub fn regroupings(
    folder: &Folder,
    shoot: &Members,
    has_folders_name: bool,
) -> Result<Vec<Regrouping>, Failure> {
    Ok(decide(&part_in(folder, shoot)?, &shoot.names, has_folders_name))
}

fn decide(part: &Tree, names: &BTreeSet<String>, has_folders_name: bool) -> Vec<Regrouping> {
    let photos = || files(part).filter(|(path, file)| is_frame(path) && file.presence != Presence::Removed);
    let guests = BTreeSet::from_iter(in_other_jobs(part, names).into_iter().map(|guest| guest.path));
    let at_home = || photos().filter(|(path, _)| !guests.contains(*path));
    let homes = BTreeSet::from_iter(at_home().flat_map(|(path, _)| ancestors(path)));
    let kept = BTreeSet::from_iter(at_home().map(|(_, file)| file.hash));

    let mut away = BTreeMap::<&[u8], BTreeSet<Hash>>::new();
    for (path, file) in photos().filter(|(path, file)| guests.contains(*path) && !kept.contains(&file.hash)) {
        // "Smith selects" beside "Smith" is a part of that job.
        let is_of_own_job = |job: &[u8]| {
            names.iter().any(|name| caseless(last_name(job)).contains(&caseless(name.as_bytes())))
        };
        let job = ancestors(path).rfind(|folder| !is_year_or_month(folder) && !homes.contains(folder));
        if let Some(job) = job.filter(|job| !is_of_own_job(job)) {
            away.entry(job).or_default().insert(file.hash);
        }
    }
    if away.len() > 1 || (away.len() == 1 && !kept.is_empty()) {
        return away
            .into_iter()
            .map(|(job, photos)| Regrouping::Split { job: job.to_vec(), photos })
            .collect();
    }

    // The job has moved as a whole.
    let named_from = |(path, file): (&Path, &FileItem)| {
        Some(path.strip_suffix(file.name.as_slice())?.strip_suffix(b"/")?.to_vec())
    };
    let job = photos().find_map(named_from).or_else(|| Some(away.keys().next()?.to_vec()));
    let is_renamed = |job: &Path| {
        let is_named = |folder: &[u8]| names.iter().any(|name| is_named_like(folder, name));
        !is_year_or_month(job)
            && !ancestors(job).chain([&job[..]]).any(is_named)
            && photos().all(|(path, _)| is_within(path, job))
    };
    Vec::from_iter(
        job.filter(|job| has_folders_name && is_renamed(job)).map(|job| Regrouping::Rename { job }),
    )
}

/// The names that a new shoot for `job` may get, the best first: `Smith`, `2026 Smith`, `Smith (2)` and so on.
pub fn names_for(job: &[u8]) -> impl Iterator<Item = String> + use<> {
    let name = text(last_name(job));
    let numbered = (2_u64..).map({
        let name = name.clone();
        move |number| format!("{name} ({number})")
    });
    [name, text(job).replace('/', " ")].into_iter().chain(numbered)
}

/// The shoots that the files at home in `job` are recorded under, the most frequent first. Blocks.
pub fn shoots_in(folder: &Folder, job: &[u8]) -> Result<Vec<String>, Failure> {
    let mut counts = BTreeMap::<String, usize>::new();
    for (_, file) in files(&folder.recorded_below(job)?) {
        if !file.is_guest && file.presence != Presence::Removed {
            *counts.entry(file.shoot.clone()).or_default() += 1;
        }
    }
    let mut shoots = Vec::from_iter(counts);
    shoots.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    Ok(shoots.into_iter().map(|(shoot, _)| shoot).collect())
}

/// Records that the files in `job` which were of one of the shoots called `former` are at home there, if `shoot` has them now. Blocks.
pub fn relabel(
    folder: &Folder,
    job: &[u8],
    former: &BTreeSet<String>,
    shoot: &str,
    members: &Members,
) -> Result<(), Failure> {
    let _alone = folder.lock();
    let mut edits = Edits::new();
    for (key, file) in files(&folder.recorded_below(job)?) {
        if former.contains(&file.shoot) && members.contents.contains_key(&file.hash) {
            edits.insert(
                key.clone(),
                Some(Item::File(FileItem { shoot: shoot.to_owned(), is_guest: false, ..file.clone() })),
            );
        }
    }
    folder.record(&edits)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each photo is given by its path, and whether it was carried there.
    fn decided(photos: &[(&str, bool)], shoot: &str) -> Vec<String> {
        let record = |&(path, is_guest): &(&str, bool)| {
            let name = last_name(path.as_bytes()).to_vec();
            let file = FileItem {
                hash: Hash::of(&name),
                shoot: shoot.into(),
                name,
                is_guest,
                ..FileItem::default()
            };
            (path.into(), Item::File(file))
        };
        let told = |regrouping| match regrouping {
            Regrouping::Rename { job } => format!("rename to {}", text(&job)),
            Regrouping::Split { job, photos } => format!("{} to {}", photos.len(), text(&job)),
        };
        decide(&photos.iter().map(record).collect(), &[shoot.to_owned()].into(), true)
            .into_iter()
            .map(told)
            .collect()
    }

    #[test]
    fn dragged_photos_split_off_and_copies_or_selects_do_not() {
        let home = ("Clients/Smith/1.NEF", false);
        assert_eq!(decided(&[home, ("Clients/Jones/RAW/2.NEF", true)], "Smith"), ["1 to Clients/Jones"]);
        assert!(decided(&[home, ("Portfolio/1.NEF", true)], "Smith").is_empty());
        assert!(decided(&[home, ("Clients/Smith selects/2.NEF", true)], "Smith").is_empty());
        assert_eq!(decided(&[("A/1.NEF", true), ("B/2.NEF", true)], "Weekend"), ["1 to A", "1 to B"]);
    }

    #[test]
    fn a_shoot_is_renamed_with_its_folder_but_not_when_that_moves() {
        assert_eq!(decided(&[("2026/Smith/1.NEF", false)], "2026 untitled folder"), ["rename to 2026/Smith"]);
        assert!(decided(&[("Done/Smith/1.NEF", false)], "2026 Smith").is_empty());
        assert!(decided(&[("Smith/Selects/1.NEF", false)], "Smith").is_empty());
    }
}
