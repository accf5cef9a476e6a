//! Finds the files of a shoot that lie in the folder of another job. Freeing or deleting the shoot must not take them.

use std::collections::BTreeSet;

use safelight_common::Failure;
use safelight_folders::names::caseless;
use safelight_folders::tree::{Tree, ancestors, file_at, files, is_frame, last_name, parent, path_of};
use safelight_proto::journal::{FileItem, Presence};
use safelight_store::Store;

use crate::checkout::account::text;
use crate::checkout::folder::Folder;
use crate::context::Library;
use crate::layout::{Layout, Members};
use crate::store::with_store;
use crate::watches::WatchSettings;

/// The default names of new folders in file managers, in lower case and without spaces.
const DEFAULT_FOLDER_NAMES: [&str; 2] = ["untitledfolder", "newfolder"];

/// A file of one shoot in the folder of another job.
pub struct Guest {
    /// Its path in the working or watched folder.
    pub path: Vec<u8>,
    pub file: FileItem,
}

/// Returns the guests from `shoot` in one of this computer's folders.
pub async fn guests_in(folder: &Folder, shoot: &Members) -> Result<Vec<Guest>, Failure> {
    let shoot = shoot.clone();
    folder.with(move |folder| Ok(in_other_jobs(&part_in(folder, &shoot)?, &shoot.names))).await
}

/// The records of `shoot` in a folder of jobs. A folder that goes to one shoot has no jobs. Blocks.
pub(super) fn part_in(folder: &Folder, shoot: &Members) -> Result<Tree, Failure> {
    let watched = WatchSettings::of(folder.store()).folders;
    let is_one_shoot = watched.iter().any(|one| one.path.as_path() == folder.path && !one.shoot_per_folder);
    if is_one_shoot && !folder.is_working() {
        return Ok(Tree::new());
    }
    folder.recorded(|_, item| item.file().is_some_and(|file| shoot.has(file)))
}

/// Returns the guests from `shoot` in the folders of other studios, as the journal has them.
pub async fn guests_elsewhere(library: &Library, shoot: &Members) -> Result<Vec<Guest>, Failure> {
    let me = library.engine.me;
    let shoot = shoot.clone();
    let find = move |store: &_| {
        let trees =
            Layout::read(store, &shoot)?.trees.into_iter().filter(|(history, _)| history.studio != me);
        Ok(trees.flat_map(|(_, tree)| in_other_jobs(&tree, &shoot.names)).collect())
    };
    with_store(&library.engine, find).await
}

/// Returns the folders of `shoot` that another studio has recorded as a different shoot. That happens if a job on a drive or share
/// of both was renamed before the second one saw it. The owner takes one of the shoots for a spare, but each may have work of its own.
pub async fn folders_of_two_shoots(library: &Library, shoot: &Members) -> Result<BTreeSet<String>, Failure> {
    let shoot = shoot.clone();
    let find = move |store: &Store| {
        let histories = store.histories(|history| history.has_jobs, 0)?;
        let mut folders = BTreeSet::new();
        for (own, tree) in Layout::read(store, &shoot)?.trees {
            let photos = files(&tree).filter(|(key, file)| is_frame(key) && file.presence == Presence::There);
            let paths = Vec::from_iter(photos.map(|(key, _)| key.clone()));
            for other in histories.iter().filter(|other| other.studio != own.studio) {
                for (path, file) in files(&store.items(other.id, &paths)?) {
                    let is_same = file_at(&tree, path).is_some_and(|ours| ours.hash == file.hash);
                    if is_same && file.presence == Presence::There && !shoot.has(file) {
                        folders.insert(text(parent(path)));
                    }
                }
            }
        }
        Ok(folders)
    };
    with_store(&library.engine, find).await
}

/// Returns the files in `tree` that lie in another job's folder. `tree` is one shoot's part of a folder of jobs, and `names` are
/// the names that this shoot has or had.
///
/// A file is marked as a guest when it is moved anywhere but into a subfolder, which includes sorting within its own job. So a
/// guest is still at home in a folder that has the shoot's name, or in which the shoot has files that were never moved out.
pub(super) fn in_other_jobs(tree: &Tree, names: &BTreeSet<String>) -> Vec<Guest> {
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

/// Also with a year before it, or a number after it.
fn is_default_name(shoot: &str) -> bool {
    let letters =
        String::from_iter(caseless(shoot.as_bytes()).chars().filter(|letter| letter.is_alphabetic()));
    DEFAULT_FOLDER_NAMES.contains(&letters.as_str())
}

/// The folder from which the file's name in its shoot starts, or else the one that it is in.
fn job_folder<'a>(path: &'a [u8], file: &FileItem) -> &'a [u8] {
    path.strip_suffix(file.name.as_slice()).and_then(|top| top.strip_suffix(b"/")).unwrap_or(parent(path))
}

/// Whether a folder is called as a shoot is: `Smith` and `2021-11-21 Smith` for "Smith", `2019/Wedding` for "2019 Wedding".
pub(crate) fn is_named_after(folder: &[u8], shoot: &str) -> bool {
    let letters =
        |text: &[u8]| caseless(text).chars().filter(|letter| letter.is_alphanumeric()).collect::<String>();
    let name = letters(last_name(folder));
    let shoot = letters(shoot.as_bytes());
    let is_dated =
        name.strip_suffix(&shoot).is_some_and(|date| date.bytes().all(|byte| byte.is_ascii_digit()));
    !shoot.is_empty() && (is_dated || letters(folder) == shoot)
}

/// Whether the names are equal apart from dates and numbers, as `2026-06-13 Smith` and "Smith (2)" are.
pub(crate) fn is_named_like(folder: &[u8], shoot: &str) -> bool {
    let letters =
        |text: &[u8]| String::from_iter(caseless(text).chars().filter(|letter| letter.is_alphabetic()));
    let own = letters(last_name(folder));
    is_named_after(folder, shoot) || !own.is_empty() && own == letters(shoot.as_bytes())
}

/// Whether a folder is a year or a month, which holds jobs and is not one itself.
pub(crate) fn is_year_or_month(folder: &[u8]) -> bool {
    let name = last_name(folder);
    name.len() <= "2026-11".len() && name.iter().all(|byte| byte.is_ascii_digit() || b"-_ ".contains(byte))
}

/// The outermost folder above a file that has a name of its own.
pub(crate) fn job_of(path: &[u8]) -> &[u8] {
    ancestors(path).rfind(|folder| !is_year_or_month(folder)).unwrap_or(parent(path))
}

#[cfg(test)]
mod tests {
    use safelight_proto::id::Hash;
    use safelight_proto::journal::Item;

    use super::*;

    fn file(name: &str, is_guest: bool, presence: Presence) -> Item {
        Item::File(FileItem {
            bytes: 1,
            head: [0; 16],
            hash: Hash::of(name.as_bytes()),
            modified_ns: 0,
            rights: None,
            shoot: "Smith".into(),
            name: name.into(),
            presence,
            is_guest,
            lineage: Vec::new(),
            tags: Default::default(),
            doubt: None,
            other: None,
            changed_ns: None,
            saved_in: 0,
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
