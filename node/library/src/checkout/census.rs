//! Counts a folder's recorded files by shoot. The count is made once, and then follows each change.

use std::sync::Arc;

use safelight_common::Failure;
use safelight_folders::tree::{Edits, is_frame, looks_damaged};
use safelight_proto::journal::{Item, Presence};
use safelight_store::db::folders::FolderState;

use super::folder::Folder;
use crate::watches::Census;

impl Folder {
    /// Blocks.
    pub fn census(&self) -> Result<Arc<Census>, Failure> {
        let state = self.state()?;
        let mut kept = self.shared.census.lock();
        if let Some((census, counted_with)) = &*kept
            && has_same_inner_drives(counted_with, &state)
        {
            return Ok(Arc::clone(census));
        }
        let mut census = Census::new();
        self.store().recorded(self.id, |path, item| {
            count(&mut census, &state, path, item, 1);
            false
        })?;
        Ok(Arc::clone(&kept.insert((census.into(), state)).0))
    }

    /// Calls `write`, which applies `edits` to the records, and updates the census. Blocks.
    pub(super) fn recounting(
        &self,
        edits: &Edits,
        write: impl FnOnce() -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let mut kept = self.shared.census.lock();
        // After a failure it is not known whether the records have changed, so the census stays taken.
        let Some((mut census, state)) = kept.take() else { return write() };
        let before = self.store().recorded_at(self.id, &Vec::from_iter(edits.keys().map(Vec::as_slice)))?;
        write()?;
        let counts = Arc::make_mut(&mut census);
        for (path, item) in &before {
            count(counts, &state, path, item, -1);
        }
        for (path, item) in edits.iter().filter_map(|(path, item)| Some((path, item.as_ref()?))) {
            count(counts, &state, path, item, 1);
        }
        *kept = Some((census, state));
        Ok(())
    }
}

fn has_same_inner_drives(one: &FolderState, other: &FolderState) -> bool {
    one.inner_drives.iter().map(|drive| &drive.point).eq(other.inner_drives.iter().map(|drive| &drive.point))
}

/// Adds a record if `sign` is 1, and takes it away if that is -1.
fn count(census: &mut Census, state: &FolderState, path: &[u8], item: &Item, sign: i64) {
    let Some(file) = item.file().filter(|file| matches!(file.presence, Presence::There | Presence::Missing))
    else {
        return;
    };
    let add = |total: &mut u64, amount: u64| {
        *total = if sign > 0 { total.saturating_add(amount) } else { total.saturating_sub(amount) }
    };
    let share = census.entry(file.shoot.clone()).or_default();
    if file.presence == Presence::Missing {
        add(&mut share.missing, 1);
    } else {
        add(&mut share.files, 1);
        add(&mut share.bytes, file.bytes);
        add(&mut share.photos, is_frame(path).into());
        if let Some(at) = state.inner_drive_of(path) {
            add(share.on_inner_drives.entry(state.inner_drives[at].point.clone()).or_default(), 1);
            share.on_inner_drives.retain(|_, files| *files > 0);
        }
        if sign < 0 {
            share.damaged.remove(path);
        } else if is_frame(path) && looks_damaged(file) {
            share.damaged.insert(path.to_vec());
        }
    }
    if share.files == 0 && share.missing == 0 {
        census.remove(&file.shoot);
    }
}
