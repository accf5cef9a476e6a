//! A *guest* is a file of one shoot that was carried to the folder of another job.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::Rank;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::names::{is_default_name, is_named_after, is_year_or_month};
use super::shoots::Shoots;
use crate::scan::Scan;
use crate::settling::{Reading, Settling};
use crate::snapshot::Snapshot;
use crate::tree::{Path, Tree, ancestors, files, last_name, on_disk, parent, path_of};

/// A file of one shoot in the folder of another job.
pub struct Guest {
    /// Its path in the working or watched folder.
    pub path: Vec<u8>,
    pub file: FileItem,
}

/// The readings of the moved files that another folder has under the same path, with their labels there. A computer that
/// finds a drive sorted cannot tell the single steps any longer, but the one that saw them has recorded the result.
pub async fn labelled_elsewhere<E>(
    scan: &Scan,
    settling: &Settling,
    next: &Snapshot,
    library: &dyn Shoots<E>,
) -> Result<Vec<(Path, Reading)>, E> {
    let mut moved = Vec::new();
    for (from, to) in &next.moved {
        let read = settling.reading(to).filter(|read| read.is_known && !read.is_stored);
        moved.extend(scan.record(from).zip(read).map(|(before, read)| (to, before, read)));
    }
    // Photos come first and decide for their sidecars, many of which are equal.
    moved.sort_by_key(|(path, ..)| Rank::of(path));
    if moved.is_empty() {
        return Ok(Vec::new());
    }
    let contents = BTreeSet::from_iter(moved.iter().map(|(.., read)| read.file.hash));
    let histories = library.keys_with(contents).await?;
    let mut may_adopt = BTreeMap::new();
    let mut labelled = Vec::new();
    for (path, before, read) in moved {
        let mut latest = histories.values().filter_map(|keys| keys.get(path)?.last()?.1.as_ref()?.file());
        let theirs = latest.find(|file| file.hash == read.file.hash && file.presence == Presence::There);
        let Some(FileItem { shoot, name, is_guest, .. }) = theirs.cloned() else { continue };
        let shoots = (before.shoot.clone(), shoot.clone());
        if !may_adopt.contains_key(&shoots) {
            // If the old shoot still has the photo, the other studio took the job for a new one. The move has to be judged here.
            let mut is_doubled = false;
            for holder in library.holding(&read.file).await? {
                let names =
                    library.named(&holder.shoot).await?.map(|holder| holder.names).unwrap_or_default();
                is_doubled |= names.contains(&before.shoot) && !names.contains(&shoot);
            }
            may_adopt.insert(shoots.clone(), !is_doubled);
        }
        if may_adopt[&shoots] {
            let file = FileItem { shoot, name, is_guest, ..read.file.clone() };
            labelled.push((path.clone(), Reading { file, is_stored: true, ..*read }));
        }
    }
    Ok(labelled)
}

/// Marks the files that were carried to the folder of another job, unless they have their labels already.
pub fn mark_guests(scan: &Scan, settling: &Settling, next: &mut Snapshot) {
    let before = files(&scan.recorded).filter(|(_, file)| on_disk(file).is_some()).map(|(path, _)| &path[..]);
    let mut moves =
        Moves::new(before, scan.found.keys().map(|path| &path[..]).filter(|path| scan.stat(path).is_some()));
    let renamed = renamed_folders(scan, &next.moved);
    // An unchanged file is not stored again, so only `labelled_elsewhere` marks it as stored.
    let is_labelled = |from: &[u8], to: &[u8]| {
        let reading = settling.reading(to).filter(|read| read.is_stored && read.is_known);
        reading.zip(scan.record(from)).is_some_and(|(now, before)| now.file.hash == before.hash)
    };
    for (from, to) in &next.moved {
        if let Some(Some(Item::File(file))) = next.edits.get_mut(to)
            && file.presence == Presence::There
            && !is_labelled(from, to)
            && !ancestors(from).any(|folder| renamed.contains(folder))
        {
            file.is_guest |= !moves.stays_home(from, to);
        }
    }
}

/// The folders that are gone, and whose moved files all have their old paths in one new folder.
fn renamed_folders(scan: &Scan, moved: &[(Path, Path)]) -> BTreeSet<Path> {
    let mut targets = BTreeMap::<_, BTreeSet<_>>::new();
    for (from, to) in moved {
        for old in
            ancestors(from).filter(|old| !scan.found.contains_key(*old) && scan.recorded.contains_key(*old))
        {
            targets.entry(old).or_default().insert(to.strip_suffix(&from[old.len()..]));
        }
    }
    let is_new = |folder: &[u8]| scan.found.contains_key(folder) && !scan.recorded.contains_key(folder);
    targets.retain(|_, new| new.len() == 1 && new.iter().all(|new| new.is_some_and(is_new)));
    targets.into_keys().map(<[u8]>::to_vec).collect()
}

/// The names of the files right in each folder.
type Names<'a> = BTreeMap<&'a [u8], BTreeSet<&'a [u8]>>;

/// Tells a folder that was renamed from single photos that were carried to another job.
struct Moves<'a> {
    before: Names<'a>,
    now: Names<'a>,
    renamed: BTreeMap<(&'a [u8], &'a [u8]), bool>,
}

impl<'a> Moves<'a> {
    /// From the paths of the files before and now.
    fn new(before: impl Iterator<Item = &'a [u8]>, now: impl Iterator<Item = &'a [u8]>) -> Self {
        Self { before: names(before), now: names(now), renamed: BTreeMap::new() }
    }

    /// Whether a file was sorted within its folder, or moved along with it.
    fn stays_home(&mut self, from: &'a [u8], to: &'a [u8]) -> bool {
        let old = parent(from);
        let new = parent(to);
        if old == new || (!is_year_or_month(old) && ancestors(to).any(|folder| folder == old)) {
            return true;
        }
        *self.renamed.entry((old, new)).or_insert_with(|| {
            let (Some(before), Some(now)) = (self.before.get(old), self.now.get(new)) else { return false };
            let along = before.intersection(now).count();
            !self.now.contains_key(old) && along > 1 && 2 * along > before.len() && 2 * along >= now.len()
        })
    }
}

fn names<'a>(paths: impl Iterator<Item = &'a [u8]>) -> Names<'a> {
    let mut names = Names::new();
    for path in paths {
        names.entry(parent(path)).or_default().insert(last_name(path));
    }
    names
}

/// Returns the files in `tree` that lie in another job's folder. `tree` is one shoot's part of a folder of jobs, and `names` are
/// the names that this shoot has or had.
///
/// A file is marked as a guest when it is moved anywhere but into a subfolder, which includes sorting within its own job. So a
/// guest is still at home in a folder that has the shoot's name, or in which the shoot has files that were never moved out.
pub fn in_other_jobs(tree: &Tree, names: &BTreeSet<String>) -> Vec<Guest> {
    let present = || {
        let present = files(tree).filter(|(_, file)| file.presence != Presence::Removed);
        present.map(|(key, file)| (path_of(key), file))
    };
    let mut homes: BTreeSet<&[u8]> =
        present().filter(|(_, file)| !file.is_guest).map(|(path, file)| job_folder(path, file)).collect();
    let is_home = |folder: &[u8]| names.iter().any(|name| is_named_after(folder, name));
    let renamed = renamed_jobs(&homes, names);
    homes.retain(|home| !is_within(home, &renamed));
    let is_in_other_job = |path: &[u8]| {
        // A loose file, such as one right in a year's folder, is in no job at all.
        let mut jobs = ancestors(path).filter(|folder| !is_year_or_month(folder)).peekable();
        jobs.peek().is_some() && !jobs.any(|folder| homes.contains(folder) || is_home(folder))
    };
    let guests = present()
        .filter(|(path, file)| (file.is_guest || is_within(path, &renamed)) && is_in_other_job(path));
    guests.map(|(path, file)| Guest { path: path.to_vec(), file: file.clone() }).collect()
}

/// A shoot keeps its name when its folder is renamed, so a later folder of that name brings a second job into it. Returns those of
/// its `homes` that are probably such earlier jobs.
fn renamed_jobs<'a>(homes: &BTreeSet<&'a [u8]>, names: &BTreeSet<String>) -> BTreeSet<&'a [u8]> {
    let has_name = |folder: &[u8]| names.iter().any(|name| is_named_after(folder, name));
    let is_named = |home: &[u8]| has_name(home) || ancestors(home).any(has_name);
    let jobs = BTreeSet::from_iter(homes.iter().copied().filter(|home| !is_year_or_month(home)));
    let outermost =
        Vec::from_iter(jobs.iter().copied().filter(|job| !ancestors(job).any(|above| jobs.contains(above))));
    // Without this, a name template that leaves out the shoot would make a job of every day or camera.
    let is_name_reused =
        outermost.iter().any(|job| is_named(job)) || names.iter().all(|name| is_default_name(name));
    if outermost.len() < 2 || !is_name_reused {
        return BTreeSet::new();
    }
    outermost.into_iter().filter(|job| !is_named(job)).collect()
}

fn is_within(path: &[u8], folders: &BTreeSet<&[u8]>) -> bool {
    folders.contains(path) || ancestors(path).any(|above| folders.contains(above))
}

/// The folder from which the file's name in its shoot starts, or else the one that it is in.
fn job_folder<'a>(path: &'a [u8], file: &FileItem) -> &'a [u8] {
    path.strip_suffix(file.name.as_slice()).and_then(|top| top.strip_suffix(b"/")).unwrap_or(parent(path))
}

#[cfg(test)]
mod tests {
    use safelight_proto::id::Hash;

    use super::*;

    fn file(name: &str, is_guest: bool, presence: Presence) -> Item {
        Item::File(FileItem {
            hash: Hash::of(name.as_bytes()),
            shoot: "Smith".into(),
            name: name.into(),
            presence,
            is_guest,
            ..FileItem::default()
        })
    }

    #[test]
    fn only_a_guest_outside_the_shoots_own_folders_is_in_another_job() {
        let records = [
            ("Clients/wedding/Raw/1.NEF", file("Raw/1.NEF", false, Presence::There)),
            ("Clients/wedding/Selects/2.NEF", file("Raw/2.NEF", true, Presence::There)),
            ("2026/2026-06-13 Smith/3.NEF", file("3.NEF", true, Presence::There)),
            ("2026/4.NEF", file("4.NEF", true, Presence::There)),
            ("Clients/Jones/5.NEF", file("5.NEF", true, Presence::There)),
            ("Clients/Jones/6.NEF", file("6.NEF", true, Presence::Missing)),
            ("Clients/Jones/7.NEF", file("7.NEF", true, Presence::Removed)),
        ];
        let tree: Tree = records.into_iter().map(|(path, item)| (path.into(), item)).collect();
        let found = in_other_jobs(&tree, &["Smith".to_owned()].into());
        let paths: Vec<_> = found.iter().map(|guest| String::from_utf8_lossy(&guest.path)).collect();
        assert_eq!(paths, ["Clients/Jones/5.NEF", "Clients/Jones/6.NEF"]);
    }

    #[test]
    fn a_folder_that_gave_its_name_to_a_later_one_is_another_job() {
        let found = |shoot: &str, folders: &[&str]| {
            let record =
                |folder| (format!("{folder}/1.NEF").into_bytes(), file("1.NEF", false, Presence::There));
            let guests = in_other_jobs(&folders.iter().map(record).collect(), &[shoot.to_owned()].into());
            Vec::from_iter(
                guests.iter().map(|guest| String::from_utf8_lossy(parent(&guest.path)).into_owned()),
            )
        };
        assert_eq!(found("Grant", &["Grant", "Grant/Selects", "Grant Anna"]), ["Grant Anna"]);
        assert_eq!(
            found("2026 untitled folder", &["2026/Clark", "2026/Davis"]),
            ["2026/Clark", "2026/Davis"]
        );
        assert!(found("New folder", &["Evans", "Evans/Selects"]).is_empty(), "one job was renamed");
        assert!(found("Smith", &["2026/Z 6", "2026/R5"]).is_empty(), "a template without the shoot");
        assert!(found("Smith", &["2026-06-13 Smith", "2026-06-14 Smith"]).is_empty());
    }
}
