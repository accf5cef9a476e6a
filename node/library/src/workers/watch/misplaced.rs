//! Files that were saved at a folder's path while its drive was away. They lie on another drive, and its return hides them.

use std::sync::atomic::Ordering;

use safelight_drive::volumes::mounts::drive_of;
use safelight_platform::fs::times::modified_ns;
use safelight_platform::path::real;
use safelight_store::db::backlog::{Gap, Inlet};

use crate::backlog::{Gaps, file_gap};
use crate::checkout::folder::Folder;
use crate::ingest::survey::{Found, sources};

/// Further files are counted by the folder that they are in.
const MAX_NAMED: usize = 1000;
const MISPLACED: &str = "it was saved here while this folder's drive was not at this path, so it lies on another drive. \
    With the folder's drive unplugged, move it somewhere else. Then plug the drive in and move it back. If the folder is meant to be here now, choose it again";

/// Puts those that can be seen into the backlog, and takes out those that are protected or gone. Hidden ones stay.
pub async fn report(folder: &Folder) {
    let backlog = &folder.library.backlog;
    let is_at_its_path = folder.shared.is_here.load(Ordering::Relaxed) && folder.now_at() == folder.path;
    if is_at_its_path && !backlog.inlets().iter().any(|inlet| matches!(inlet, Inlet::Drive(_))) {
        return;
    }
    let found = folder.with(move |folder| {
        let is_exposed = !is_at_its_path && folder.is_beneath_its_drive()?;
        Ok((inlet(folder), if is_exposed { files(folder) } else { Gaps::new() }))
    });
    backlog.report(Vec::from_iter(found.await)).await;
}

/// Each drive that the path may lead to has its own, so that a look at one clears nothing of another. Blocks.
fn inlet(folder: &Folder) -> Inlet {
    Inlet::Drive(format!("{} on {}", folder.path.display(), drive_of(&real(&folder.path)).display()))
}

/// Blocks.
fn files(folder: &Folder) -> Gaps {
    let mut gaps = Gaps::new();
    for (_, found) in sources(std::slice::from_ref(&folder.path)) {
        let Found::File(file) = found else { continue };
        let named = file.path.parent().filter(|_| gaps.len() >= MAX_NAMED).unwrap_or(&file.path);
        let gap = gaps
            .entry(named.display().to_string())
            .or_insert_with(|| Gap { files: 0, ..file_gap(MISPLACED, None) });
        let modified = file.path.metadata().map_or(0, |meta| modified_ns(&meta) as u64);
        gap.files += 1;
        gap.mark = Some(modified.wrapping_add(gap.mark.unwrap_or(0)));
    }
    gaps
}
