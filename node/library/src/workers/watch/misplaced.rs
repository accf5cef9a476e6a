//! Files that were saved at a folder's path while its drive was away. They lie on another drive, and its return hides them.

use safelight_common::Failure;
use safelight_platform::path::real;
use safelight_store::db::backlog::Inlet;

use crate::backlog::{Gaps, file_gap};
use crate::checkout::folder::Folder;
use crate::checkout::place::drive_of;
use crate::ingest::survey::{Found, sources};

/// No more are counted, since they are listed again at every look.
const MAX_FILES: usize = 1000;
const MISPLACED: &str = "it was saved here while this folder's drive was unplugged, so it lies on another drive. \
    With the folder's drive unplugged, move it somewhere else. Then plug the drive in and move it back";

/// Puts them into the backlog, for a folder whose drive is unplugged.
pub async fn count(folder: &Folder) {
    let found = folder.with(|folder| Ok((inlet(folder), files(folder)))).await;
    folder.library.backlog.report(Vec::from_iter(found)).await;
}

/// Takes out those that are protected or gone, for a folder that was just scanned. Hidden ones stay.
pub async fn settle(folder: &Folder) -> Result<(), Failure> {
    let backlog = &folder.library.backlog;
    if backlog.inlets().iter().any(|inlet| matches!(inlet, Inlet::Drive(_))) {
        let left = folder.with(|folder| {
            let inlet = inlet(folder);
            let are_unwatched =
                folder.now_at() != folder.path && !folder.library.backlog.gaps(&inlet).is_empty();
            Ok((inlet, if are_unwatched { files(folder) } else { Gaps::new() }))
        });
        backlog.report(vec![left.await?]).await;
    }
    Ok(())
}

/// Each drive that the path may lead to has its own, so that a look at one clears nothing of another. Blocks.
fn inlet(folder: &Folder) -> Inlet {
    Inlet::Drive(format!("{} on {}", folder.path.display(), drive_of(&real(&folder.path)).display()))
}

/// Blocks.
fn files(folder: &Folder) -> Gaps {
    let gaps = sources(std::slice::from_ref(&folder.path)).filter_map(|(_, found)| match found {
        Found::File(file) => Some((file.path.display().to_string(), file_gap(MISPLACED, None))),
        _ => None,
    });
    gaps.take(MAX_FILES).collect()
}
