//! Finds the files of a shoot that lie in the folder of another job. Freeing or deleting the shoot must not take them.

use std::collections::BTreeSet;

use safelight_common::Failure;
use safelight_folders::jobs::guests::{Guest, in_other_jobs};
use safelight_folders::jobs::shoots::Members;
use safelight_folders::tree::{Tree, file_at, files, is_frame, parent};
use safelight_proto::journal::Presence;
use safelight_store::Store;

use crate::checkout::account::text;
use crate::checkout::folder::Folder;
use crate::context::Library;
use crate::layout::read_layout;
use crate::store::with_store;

/// Returns the guests from `shoot` in one of this computer's folders.
pub async fn guests_in(folder: &Folder, shoot: &Members) -> Result<Vec<Guest>, Failure> {
    let shoot = shoot.clone();
    folder.with(move |folder| Ok(in_other_jobs(&part_in(folder, &shoot)?, &shoot.names))).await
}

/// The records of `shoot` in a folder of jobs. A folder that goes to one shoot has no jobs. Blocks.
pub(super) fn part_in(folder: &Folder, shoot: &Members) -> Result<Tree, Failure> {
    if !folder.has_jobs() {
        return Ok(Tree::new());
    }
    folder.recorded(|_, item| item.file().is_some_and(|file| shoot.has(file)))
}

/// Returns the guests from `shoot` in the folders of other studios, as the journal has them.
pub async fn guests_elsewhere(library: &Library, shoot: &Members) -> Result<Vec<Guest>, Failure> {
    let me = library.engine.me;
    let shoot = shoot.clone();
    let find = move |store: &_| {
        let trees = read_layout(store, &shoot)?.trees.into_iter().filter(|(history, _)| history.studio != me);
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
        for (own, tree) in read_layout(store, &shoot)?.trees {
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
