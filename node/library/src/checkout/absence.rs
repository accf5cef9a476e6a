//! The state of a folder that is not found, or whose path another has taken. The methods block unless they say otherwise.

use std::path::PathBuf;
use std::sync::atomic::Ordering;

use safelight_common::Failure;
use safelight_engine::workers::drives::is_blank;
use safelight_folders::tree::Edits;
use safelight_folders::whereabouts::Sameness;
use safelight_store::db::folders::Place;

use super::error::WorkingError;
use super::folder::Folder;
use super::place::{self, Absence};

/// A folder whose drive is not mounted.
pub struct Away {
    pub seen_ms: u64,
    /// Whether its drive would be recognised under another name. Otherwise it may be in use right now.
    pub is_identified: bool,
}

impl Folder {
    /// Where the folder is whose path another has taken, if that is plugged in.
    pub fn displaced(&self) -> Option<PathBuf> {
        place::find_by_drive(&self.state().ok()?.displaced?)
    }

    /// Whether it is on another drive than before, under the same name, and no person has said so.
    pub fn has_changed_drive(&self) -> bool {
        let places = self.state().ok().and_then(|state| state.displaced.zip(state.place));
        places.is_some_and(|(before, now)| place::compare_places(&before, &now) != Sameness::Same)
    }

    pub fn away(&self) -> Result<Option<Away>, Failure> {
        let state = self.state()?;
        Ok(state.place.filter(|_| !state.is_deleted).and_then(|place| {
            let absence = place::absence(&self.path, &place);
            matches!(absence, Absence::Unplugged | Absence::Unidentified)
                .then_some(Away { seen_ms: place.seen_ms, is_identified: absence == Absence::Unplugged })
        }))
    }

    /// Whether it is on a share that is not mounted under any name, or that no longer works.
    pub fn lacks_its_share(&self) -> Result<bool, Failure> {
        let place = self.state()?.place.filter(|place| place.is_share && !self.is_here());
        Ok(place.is_some_and(|place| !place::is_drive_mounted(&place)))
    }

    /// Whether its path leads to the drive below the mount point, since nothing is mounted there.
    pub fn is_beneath_its_drive(&self) -> Result<bool, Failure> {
        Ok(self.state()?.place.is_some_and(|place| place::lacks_mount(&self.path, &place)))
    }

    /// The drives that it was last seen on.
    pub fn device(&self) -> Result<String, Failure> {
        Ok(self.state()?.place.and_then(|place| place.device).unwrap_or(place::UNKNOWN_DEVICE.into()))
    }

    /// Whether the last scan found it. Never blocks.
    pub fn is_here(&self) -> bool {
        self.shared.is_here.load(Ordering::Relaxed)
    }

    /// Whether it was deleted or moved, or its drive was replaced. Never blocks.
    pub fn is_gone(&self) -> bool {
        self.shared.is_gone.load(Ordering::Relaxed)
    }

    /// Makes a folder that is gone again, with all its files missing.
    pub fn make_anew(&self) -> Result<(), Failure> {
        if self.mount(false).is_err() && self.is_gone() && !self.is_beneath_its_drive()? {
            std::fs::create_dir_all(&self.path).map_err(|_| self.gone())?;
            self.mount(true)?;
        }
        Ok(())
    }

    /// Returns whether a drive is mounted that should have the folder. If it is the folder's own, or seems to replace that, this is remembered.
    fn note_if_gone(&self, place: Option<&Place>) -> bool {
        let Some(place) = place.filter(|place| place::absence(&self.path, place) == Absence::Gone) else {
            return false;
        };
        let point = place.drive.as_path();
        // Windows gives a letter, which has no parent, to any drive.
        let is_replaced = point.parent().is_some() && (is_blank(point) || place.top.as_path().is_dir());
        // The drive may have been plugged in just after the folder was missed.
        if (is_replaced || place::is_drive_mounted(place))
            && place::find_by_drive(place).is_none()
            && let Err(error) =
                self.store().change_folder(self.id, &Edits::new(), |state| state.is_deleted = true)
        {
            tracing::debug!(%error, "a deleted folder is written down at its next scan");
        }
        true
    }

    /// Notes that the folder was not found, and returns the failure that says so.
    pub(super) fn gone(&self) -> Failure {
        let is_gone =
            self.state().is_ok_and(|state| state.is_deleted || self.note_if_gone(state.place.as_ref()));
        self.shared.is_gone.store(is_gone, Ordering::Relaxed);
        self.shared.is_here.store(false, Ordering::Relaxed);
        *self.shared.moved_to.lock() = None;
        let path = self.path.display().to_string();
        if self.is_working() {
            WorkingError::FolderGone { path }
        } else {
            WorkingError::WatchedFolderGone { path }
        }
        .into()
    }
}
