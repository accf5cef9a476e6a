//! Unstored work in a folder that no watcher scans: another drive or folder has taken its name, or it is no longer watched.
//!
//! Such gaps are filed under the drive's id. They last while the drive is unplugged, and end only when some protected folder is
//! found on that very drive, or the owner leaves them out.

use std::path::{Path, PathBuf};

use safelight_store::db::backlog::Inlet;
use safelight_store::db::folders::Place;

use crate::backlog::{Gaps, file_gap};
use crate::checkout::folder::Folder;
use crate::watches::WatchSettings;

const PREFIX: &str = "left on ";
const DISPLACED: &str = "new work in this folder is not backed up, because another folder now has its old path. \
 Plug in its drive, and watch it here too";

/// The inlet of the folder at `place`. `None` if its drive has no id.
pub fn inlet(place: &Place) -> Option<Inlet> {
    Some(inlet_at(&path_on_drive(place)?))
}

/// The same, by the folder's path if its drive has no id.
pub fn inlet_or_by_path(place: &Place) -> Inlet {
    inlet(place).unwrap_or_else(|| inlet_at(place.top.as_path()))
}

fn inlet_at(path: &Path) -> Inlet {
    Inlet::Drive(format!("{PREFIX}{}", path.display()))
}

fn path_on_drive(place: &Place) -> Option<PathBuf> {
    let id = place.drive_id.as_ref()?.as_text()?;
    let below = place.top.as_path().strip_prefix(place.drive.as_path()).ok()?;
    Some(Path::new(id).join(below))
}

/// Ends the gaps that the protected folder at `place` accounts for.
pub async fn forget_within(folder: &Folder, place: &Place) {
    let backlog = &folder.library.backlog;
    let top = path_on_drive(place).unwrap_or_else(|| place.top.as_path().to_owned());
    let is_within = |inlet: &Inlet| {
        let Inlet::Drive(name) = inlet else { return false };
        name.strip_prefix(PREFIX).is_some_and(|path| Path::new(path).starts_with(&top))
    };
    // The watcher of a folder that was just removed may still be in its last round.
    if backlog.inlets().iter().any(is_within)
        && WatchSettings::protected(folder.store()).contains(&folder.path)
    {
        backlog.close(is_within).await;
    }
}

/// Looks for `folder` on its former drive. If that is plugged in under another name, and no protected folder covers it, it may get
/// work at any time: this reports a gap and returns the path.
pub async fn report_displaced(folder: &Folder) -> Option<PathBuf> {
    let found = folder.with(|folder| {
        let is_protected = |top: &PathBuf| {
            Folder::all(&folder.library).iter().any(|other| top.starts_with(other.last_top()))
        };
        Ok(folder.displaced().filter(|top| !is_protected(top)).zip(folder.state()?.displaced))
    });
    let (top, place) = found.await.ok()??;
    let gaps = Gaps::from([(top.display().to_string(), file_gap(DISPLACED, None))]);
    folder.library.backlog.report(vec![(inlet(&place).unwrap_or_else(|| inlet_at(&top)), gaps)]).await;
    Some(top)
}
