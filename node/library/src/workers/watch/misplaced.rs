//! Files that were saved at a folder's path while its drive was away. They lie on another drive, and its return hides them.

use std::sync::atomic::Ordering;

use safelight_drive::volumes::mounts::drive_of;
use safelight_platform::fs::times::modified_ns;
use safelight_platform::path::real;
use safelight_store::db::backlog::{Gap, Inlet};

use super::other_drives;
use crate::backlog::{Gaps, file_gap};
use crate::checkout::folder::Folder;
use crate::checkout::place::{describe, is_at};
use crate::ingest::survey::{Found, sources};

/// Further files are counted by the folder that they are in.
const MAX_NAMED: usize = 1000;
const MISPLACED: &str = "it was saved while this folder's drive was unplugged, so it is on another drive. Unplug \
 the folder's drive, and move the file somewhere else. Then plug the drive in and move the file back. If the \
 folder is meant to be here now, choose it again";
const STRANGER: &str = "a new folder has taken this path, and its files are not backed up. With its drive plugged in, choose it as your \
    working folder again, or watch it";

/// Puts those that can be seen into the backlog, and takes out those that are protected or gone. Hidden ones stay.
pub async fn report(folder: &Folder) {
    let backlog = &folder.library.backlog;
    let is_at_its_path = folder.shared.is_here.load(Ordering::Relaxed) && folder.now_at() == folder.path;
    if is_at_its_path && !backlog.inlets().iter().any(|inlet| matches!(inlet, Inlet::Drive(_))) {
        return;
    }
    let found = folder.with(move |folder| {
        let is_exposed = !is_at_its_path && folder.is_beneath_its_drive()?;
        let beneath = (inlet(folder), if is_exposed { files(folder) } else { Gaps::new() });
        // A drive that was plugged in meanwhile has had its own files listed. They would count as hidden for as long as it stays.
        if is_exposed && !folder.is_beneath_its_drive()? {
            return Ok(Vec::new());
        }
        let is_refused = !is_exposed && !folder.is_here() && folder.is_gone();
        Ok([beneath].into_iter().chain(is_refused.then(|| in_stranger(folder)).flatten()).collect())
    });
    backlog.report(found.await.unwrap_or_default()).await;
}

/// The files in an unknown folder at its path, as on a new drive of the old name. They count until that drive's folder is protected.
/// Blocks.
fn in_stranger(folder: &Folder) -> Option<(Inlet, Gaps)> {
    let top = real(&folder.path);
    let place = describe(&top);
    let files = files(folder).values().map(|gap| gap.files).sum();
    let gaps = Gaps::from([(folder.path.display().to_string(), Gap { files, ..file_gap(STRANGER, None) })]);
    (files > 0 && is_at(&place)).then(|| (other_drives::inlet_or_by_path(&place), gaps))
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
