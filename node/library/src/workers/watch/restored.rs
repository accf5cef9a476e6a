//! Asks for the unplugged photo drives once the data folder turns out to be restored from a backup.
//!
//! Only the data folder knows which drive left with unstored work, so after a restore any absent drive may have some. The core
//! notices a restore when the library has a roll by this computer that the store lacks. To make sure that there is one, the set-up
//! changes whenever a drive leaves with unstored work.

use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, Signal, timing};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_folders::tree::Edits;
use safelight_store::Store;

use super::other_drives;
use super::unplugged::UNPLUGGED;
use crate::backlog::{Gaps, file_gap};
use crate::checkout::folder::Folder;
use crate::context::Library;
use crate::store::with_store;

/// A setting that is part of the set-up: when a drive last left with unstored work, in milliseconds since 1970.
pub const LAST_LEFT_EARLY: &str = "drive-left-early-at";

pub(super) const WAS_RESTORED: &str = "Safelight's data folder was restored from a backup, so it cannot tell whether the latest \
    work on this drive is backed up. Plug the drive in";

pub(crate) struct RestoreCheck(pub Arc<Library>);

impl Worker for RestoreCheck {
    const JOB: Job = Job { name: "restore-check", activity: "checking whether the data folder was restored" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.0.engine.core.changed(), &self.0.backlog.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        mark_folders(&self.0).await?;
        note_early_departure(&self.0).await?;
        Ok(Next::OnChange)
    }

    fn pause(_cost: Duration) -> Duration {
        timing().debounce
    }
}

/// After a restore, counts each protected folder as unscanned, and has its watcher ask for the drives that are away.
pub async fn mark_folders(library: &Arc<Library>) -> Result<(), Failure> {
    // A full disk under the data folder is a concern of its own, and the flag outlasts it.
    if library.engine.home.is_full() || !with_store(&library.engine, Store::was_restored).await? {
        return Ok(());
    }
    for folder in Folder::all(library) {
        let displaced = folder.with(|folder| {
            folder.set_outdated(true)?;
            Ok(folder.state()?.displaced.filter(|_| folder.has_changed_drive()))
        });
        // No watcher scans a drive whose name another has taken.
        if let Some(place) = displaced.await? {
            let inlet = other_drives::inlet_or_by_path(&place);
            let gaps =
                Gaps::from([(place.top.as_path().display().to_string(), file_gap(WAS_RESTORED, None))]);
            library.backlog.report(vec![(inlet, gaps)]).await;
        }
        library.backlog.add_unscanned(&folder.path);
        folder.shared.rescan();
    }
    with_store(&library.engine, Store::clear_restored).await
}

async fn note_early_departure(library: &Library) -> Result<(), Failure> {
    // The mark of such a gap is the time at which it arose.
    let Some(latest) = library.backlog.highest_mark(UNPLUGGED) else { return Ok(()) };
    if library.engine.home.is_full() || library.engine.store.document::<u64>(LAST_LEFT_EARLY) == latest {
        return Ok(());
    }
    with_store(&library.engine, move |store| store.keep_document(LAST_LEFT_EARLY, &latest)).await
}

impl Folder {
    /// Blocks.
    pub(super) fn set_outdated(&self, is_outdated: bool) -> Result<(), Failure> {
        // The store has no state of a folder that was only just added, until it is first asked for.
        self.state()?;
        Ok(self.store().change_folder(self.id, &Edits::new(), |state| state.is_outdated = is_outdated)?)
    }
}
