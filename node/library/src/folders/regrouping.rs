//! Notes which shoots may no longer match a folder, until the `shoot` commands have made them follow it.

use std::sync::atomic::Ordering;

use safelight_common::Failure;
use safelight_folders::jobs::regrouping::{Disturbed, adopt_split_off};
use safelight_folders::jobs::reunion::LastPhotos;
use safelight_folders::jobs::shoots::{Members, Shoot};
use safelight_folders::tree::{Edits, Tree, apply};

use crate::checkout::folder::Folder;
use crate::checkout::origins::history_path;
use crate::layout::read_layout;

impl Folder {
    /// Records `edits`, and in the same transaction the shoots that they disturb. Blocks.
    pub(crate) fn record_disturbing(&self, edits: &Edits, disturbed: &Disturbed) -> Result<(), Failure> {
        if disturbed.is_empty() || !self.has_jobs() {
            return self.record(edits);
        }
        self.change(edits, |state| {
            for (shoot, was_named) in disturbed {
                *state.disturbed_shoots.entry(shoot.clone()).or_default() |= was_named;
            }
        })?;
        self.library.watches.regrouped.raise();
        Ok(())
    }

    /// Blocks.
    pub fn disturbed_shoots(&self) -> Result<Disturbed, Failure> {
        Ok(self.store().folder(self.id)?.map(|state| state.disturbed_shoots).unwrap_or_default())
    }

    /// Notes that the `done` shoots match the folder, unless its records have changed since `revision`. Returns whether it did. Blocks.
    pub fn note_regrouped(&self, done: &Disturbed, revision: u64) -> Result<bool, Failure> {
        let _alone = self.lock();
        if self.revision() != revision {
            return Ok(false);
        }
        self.store().change_folder(self.id, &Edits::new(), |state| {
            state.disturbed_shoots.retain(|shoot, _| !done.contains_key(shoot))
        })?;
        Ok(true)
    }

    /// The records of `shoot`, after those that another studio has split off into it are put at home. Blocks.
    pub fn part_of(&self, shoot: &Shoot, members: &Members) -> Result<Tree, Failure> {
        let _alone = self.lock();
        let mut part = self.recorded_with(&members.contents.keys().copied().collect())?;
        part.retain(|_, item| item.file().is_some_and(|file| members.has(file)));
        let edits = adopt_split_off(&part, shoot);
        self.record(&edits)?;
        apply(&mut part, edits);
        Ok(part)
    }

    /// The photos of a shoot that left last, if its job has left the folder. Blocks.
    pub fn last_photos(&self, members: &Members) -> Result<Option<LastPhotos>, Failure> {
        let layout = read_layout(self.store(), members)?;
        Ok(layout.put_away_in(self.library.engine.me, &history_path(&self.path)).and_then(LastPhotos::of))
    }

    /// Whether photos are on their way into, out of or through the folder. Never blocks.
    pub fn has_pending_photos(&self) -> bool {
        self.is_here() && self.shared.has_pending_photos.load(Ordering::Relaxed)
    }
}
