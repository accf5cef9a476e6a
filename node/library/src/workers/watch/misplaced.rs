//! Files that were saved at a folder's path while its drive was away. They lie on another drive, and its return hides them.

use std::path::Path;
use std::sync::atomic::Ordering;

use safelight_drive::volumes::mounts::drive_of;
use safelight_platform::fs::file::is_mount;
use safelight_platform::fs::times::modified_ns;
use safelight_platform::path::real;
use safelight_store::db::backlog::{Gap, Inlet};
use safelight_store::db::folders::Place;

use crate::backlog::{Gaps, file_gap};
use crate::checkout::folder::Folder;
use crate::ingest::survey::{Found, sources};

/// Further files share one gap, under the folder's name.
const MAX_NAMED: usize = 1000;
const MISPLACED: &str = "it was saved here while this folder's drive was not at this path, so it lies on another drive. \
    With the folder's drive unplugged, move it somewhere else. Then plug the drive in and move it back";

/// Puts those that can be seen into the backlog, and takes out those that are protected or gone. Hidden ones stay.
pub async fn report(folder: &Folder) {
    let backlog = &folder.library.backlog;
    let is_at_its_path = folder.shared.is_here.load(Ordering::Relaxed) && folder.now_at() == folder.path;
    if is_at_its_path && !backlog.inlets().iter().any(|inlet| matches!(inlet, Inlet::Drive(_))) {
        return;
    }
    let found = folder.with(move |folder| {
        let is_exposed =
            !is_at_its_path && folder.state()?.place.is_some_and(|place| lacks_mount(&folder.path, &place));
        Ok((inlet(folder), if is_exposed { files(folder) } else { Gaps::new() }))
    });
    backlog.report(Vec::from_iter(found.await)).await;
}

/// Whether nothing is mounted where the folder's drive would have to be for `path` to lead to it. Blocks.
fn lacks_mount(path: &Path, place: &Place) -> bool {
    let depth = place.top.as_path().ancestors().position(|above| above == place.drive.as_path());
    depth.is_some_and(|depth| real(path).ancestors().nth(depth).is_some_and(|point| !is_mount(point)))
}

/// Each drive that the path may lead to has its own, so that a look at one clears nothing of another. Blocks.
fn inlet(folder: &Folder) -> Inlet {
    Inlet::Drive(format!("{} on {}", folder.path.display(), drive_of(&real(&folder.path)).display()))
}

/// Blocks.
fn files(folder: &Folder) -> Gaps {
    let mut gaps = sources(std::slice::from_ref(&folder.path)).filter_map(|(_, found)| match found {
        Found::File(file) => {
            let mark = file.path.metadata().ok().map(|meta| modified_ns(&meta) as u64);
            Some((file.path.display().to_string(), Gap { mark, ..file_gap(MISPLACED, None) }))
        }
        _ => None,
    });
    let mut named: Gaps = gaps.by_ref().take(MAX_NAMED).collect();
    let rest = gaps.map(|(_, gap)| gap).reduce(|rest, gap| {
        let mark = rest.mark.unwrap_or(0).wrapping_add(gap.mark.unwrap_or(0));
        Gap { files: rest.files + gap.files, mark: Some(mark), ..rest }
    });
    named.extend(rest.map(|rest| (folder.path.display().to_string(), rest)));
    named
}
