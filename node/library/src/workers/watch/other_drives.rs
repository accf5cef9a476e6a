//! Unstored work on a drive whose name another drive has taken.
//!
//! Such gaps are filed under the drive's id. They last while the drive is unplugged, and end only when some protected folder is
//! found on that very drive, or the owner leaves them out.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_platform::path::real;
use safelight_store::db::backlog::Inlet;
use safelight_store::db::folders::Place;

use crate::backlog::{Backlog, Gaps, file_gap};
use crate::checkout::folder::Folder;

const PREFIX: &str = "left on ";
const DISPLACED: &str = "new work in this whole folder is not backed up, since another folder has taken its old path. With its drive \
    plugged in, watch it here, too";

/// The inlet of the folder at `place`. `None` if its drive has no id.
pub fn inlet(place: &Place) -> Option<Inlet> {
    Some(inlet_at(&path_on_drive(place)?))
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
pub async fn forget_within(backlog: &Arc<Backlog>, place: &Place) {
    let top = path_on_drive(place).unwrap_or_else(|| place.top.as_path().to_owned());
    let is_within = |inlet: &Inlet| {
        let Inlet::Drive(name) = inlet else { return false };
        name.strip_prefix(PREFIX).is_some_and(|path| Path::new(path).starts_with(&top))
    };
    if backlog.inlets().iter().any(is_within) {
        backlog.close(is_within).await;
    }
}

/// Looks for `folder` on its former drive. If that is plugged in under another name, and no protected folder covers it, it may get
/// work at any time: this reports a gap and returns the path.
pub async fn report_displaced(folder: &Folder) -> Option<PathBuf> {
    let found = folder.with(|folder| {
        let is_protected = |top: &PathBuf| {
            Folder::all(&folder.library).iter().any(|other| top.starts_with(real(&other.now_at())))
        };
        Ok(folder.displaced().filter(|top| !is_protected(top)).zip(folder.state()?.displaced))
    });
    let (top, place) = found.await.ok()??;
    let gaps = Gaps::from([(top.display().to_string(), file_gap(DISPLACED, None))]);
    folder.library.backlog.report(vec![(inlet(&place).unwrap_or_else(|| inlet_at(&top)), gaps)]).await;
    Some(top)
}
