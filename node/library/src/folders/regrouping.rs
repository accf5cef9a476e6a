//! Notes which shoots may no longer match a folder, until the `shoot` commands have made them follow it.

use std::sync::atomic::Ordering;

use safelight_common::Failure;
use safelight_folders::jobs::regrouping::Disturbed;
use safelight_folders::jobs::reunion::LastPhotos;
use safelight_folders::jobs::shoots::Members;
use safelight_folders::tree::{Edits, Tree};

use crate::checkout::folder::Folder;
use crate::checkout::origins::history_path;
use crate::layout::read_layout;

impl Folder {
    /// Records `edits`, and in the same transaction the shoots that they disturb. Blocks.
    pub(crate) fn record_disturbing(&self, edits: &Edits, disturbed: &Disturbed) -> Result<(), Failure> {
        if disturbed.is_empty() || !self.has_jobs() {
            return self.record(edits);
        }
        self.change(edits, |state| state.disturbed_shoots.add(disturbed))?;
        self.library.watches.regrouped.raise();
        Ok(())
    }

    /// Blocks.
    pub fn disturbed_shoots(&self) -> Result<Disturbed, Failure> {
        Ok(self.store().folder(self.id)?.map(|state| state.disturbed_shoots).unwrap_or_default())
    }

    /// Notes that all shoots match the folder, unless its records have changed since `revision`. Returns whether it did. Blocks.
    pub fn note_regrouped(&self, revision: u64) -> Result<bool, Failure> {
        let _alone = self.lock();
        if self.revision() != revision {
            return Ok(false);
        }
        self.store()
            .change_folder(self.id, &Edits::new(), |state| state.disturbed_shoots = Disturbed::default())?;
        Ok(true)
    }

    /// The records of a shoot, at a cost that grows with that shoot alone. Blocks.
    pub fn part_of(&self, members: &Members) -> Result<Tree, Failure> {
        let mut part = self.recorded_with(&members.contents.keys().copied().collect())?;
        part.retain(|_, item| item.file().is_some_and(|file| members.has(file)));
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
