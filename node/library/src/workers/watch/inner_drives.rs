//! Records the drives that are mounted inside a folder. Originals and unstored work count on the drive that they really lie on.

use std::collections::BTreeSet;

use safelight_common::{Failure, wall_millis};
use safelight_folders::tree::{Edits, Path};
use safelight_platform::fs::file::is_mount;
use safelight_store::db::folders::{InnerDrive, Place};

use super::watcher::Watcher;
use crate::checkout::drive::Drive;
use crate::checkout::folder::{Folder, SEEN_MS};
use crate::checkout::place;

impl Watcher {
    /// Call it after a scan, and before files that it found are recorded.
    pub async fn record_inner_drives(&self, drive: &Drive) -> Result<(), Failure> {
        let points = BTreeSet::from_iter(self.counts.values().flat_map(|count| &count.mounts));
        let points = Vec::from_iter(points.into_iter().map(|point| (point.clone(), drive.at(point))));
        let record = move |folder: &Folder| {
            let before = folder.state()?.inner_drives;
            let now = Vec::from_iter(points.into_iter().map(|(point, top)| {
                let last = before.iter().find(|inner| inner.point == point);
                observe(folder, point, &top, last)
            }));
            // A full disk under the data folder is a concern of its own.
            if now != before && !folder.library.engine.home.is_full() {
                folder
                    .store()
                    .change_folder(folder.id, &Edits::new(), |state| state.inner_drives.clone_from(&now))?;
                folder.library.watches.recorded.raise();
            }
            Ok(())
        };
        self.folder.with(record).await
    }
}

/// Describes the drive at the mount point `top`. Searching it for backup folders is slow, so a recent description is kept. Blocks.
fn observe(folder: &Folder, point: Path, top: &std::path::Path, last: Option<&InnerDrive>) -> InnerDrive {
    let is_mounted = is_mount(top);
    let is_current = |last: &InnerDrive| {
        last.is_mounted
            && last.place.top.as_path() == top
            && last.place.seen_ms.abs_diff(wall_millis()) < SEEN_MS
            && place::is_at(&last.place)
    };
    let place = match last {
        Some(last) if !is_mounted || is_current(last) => last.place.clone(),
        // An earlier version did not record the drive, so it may be any.
        None if !is_mounted => {
            Place { drive_id: None, device: None, drive: top.to_owned().into(), ..place::describe(top) }
        }
        _ => {
            let place = place::describe(top);
            Place { volumes: place::volumes_beside(&place, folder.library.engine.home.mount()), ..place }
        }
    };
    InnerDrive { point, place, is_mounted }
}
