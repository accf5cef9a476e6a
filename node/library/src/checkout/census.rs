//! Counts a folder's recorded files by shoot.

use std::sync::Arc;

use safelight_common::Failure;
use safelight_folders::tree::{is_frame, looks_damaged};
use safelight_proto::journal::Presence;

use super::folder::Folder;
use crate::watches::Census;

impl Folder {
    /// Kept until the records change. Blocks.
    pub fn census(&self) -> Result<Arc<Census>, Failure> {
        let mut kept = self.shared.census.lock();
        if let Some(census) = &*kept {
            return Ok(Arc::clone(census));
        }
        let mut census = Census::new();
        let state = self.state()?;
        self.recorded(|path, item| {
            if let Some(file) =
                item.file().filter(|file| matches!(file.presence, Presence::There | Presence::Missing))
            {
                let share = census.entry(file.shoot.clone()).or_default();
                match file.presence {
                    Presence::There => {
                        if let Some(at) = state.inner_drive_of(path) {
                            *share
                                .on_inner_drives
                                .entry(state.inner_drives[at].point.clone())
                                .or_default() += 1;
                        }
                        share.has_photos |= is_frame(path);
                        if is_frame(path) && looks_damaged(file) {
                            share.damaged = Some(path.to_vec());
                        }
                        (share.files, share.bytes) = (share.files + 1, share.bytes + file.bytes)
                    }
                    _ => share.missing += 1,
                }
            }
            false
        })?;
        Ok(Arc::clone(kept.insert(census.into())))
    }
}
