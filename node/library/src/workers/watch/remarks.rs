//! Warnings about what people may take for backed up with a folder, and is not.

use std::path::{Path, PathBuf};

use safelight_common::clutter::{SET_ASIDE, is_clutter};
use safelight_common::notice::public;
use safelight_common::units::{plain, quoted, sample};
use safelight_common::{Notice, Step, blocking, notice, wall_millis};
use safelight_folders::scan::Scan;
use safelight_folders::tree::{files, is_frame, is_missing, looks_damaged};

use super::watcher::Watcher;
use crate::checkout::account::text;
use crate::checkout::drive::Drive;
use crate::checkout::folder::Folder;
use crate::listing::as_of::AsOf;

/// The code of the note about files that a checkout has set aside.
pub const WAS_SET_ASIDE: &str = "set-aside";
/// People are reminded of a drive that has been unplugged for 30 days.
const REMINDER_MS: u64 = 30 * 24 * 3600 * 1000;

impl Watcher {
    /// `unwatched` is where the folder lies on its former drive, if another has taken its path.
    pub async fn remarks(&self, drive: &Drive, scan: &Scan, unwatched: Option<PathBuf>) -> Vec<Notice> {
        let folder = self.folder.clone();
        let top = drive.top.clone();
        let has_missing = self.missing_files() > 0 || scan.recorded.values().any(is_missing);
        let others = blocking(move || {
            let namesake = unwatched
                .as_ref()
                .map(|top| displaced(&folder, top))
                .or_else(|| passed_over(&folder))
                .or_else(|| swapped(&folder).filter(|_| has_missing));
            [namesake, set_aside(&top)]
        })
        .await;
        let mounts = scan.closed.iter().filter(|(_, why)| why.is_none());
        let notes = mounts.map(|(path, _)| unmounted(&drive.at(path))).chain(others.into_iter().flatten());
        notes.chain(self.damaged_saves(scan).await).collect()
    }

    /// Where originals count as a copy, the verdict tells of these.
    async fn damaged_saves(&self, scan: &Scan) -> Option<Notice> {
        let damaged = files(&scan.recorded).filter(|(path, file)| is_frame(path) && looks_damaged(file));
        let paths = Vec::from_iter(damaged.map(|(path, _)| text(path)));
        let first = paths.first()?;
        let counts_originals =
            self.folder.library.engine.core.ask(|node| node.manifest().rule(None).originals);
        let folder = quoted(&self.folder.path);
        (!counts_originals.await.unwrap_or(false)).then(|| {
            notice!(
                "photo-looks-damaged",
                "The last save of {} in {} looks damaged. Your backup also has the previous version. If the \
                 photo does not open, restore that version: {}. If it is fine: {}",
                sample(&paths),
                &self.folder.path,
                Step::RefillFile { path: folder.clone(), file: first.clone() },
                Step::ForgetInFolder { path: folder }
            )
        })
    }
}

fn unmounted(path: &Path) -> Notice {
    notice!(
        "folder-unmounted",
        "No drive is connected at {}. The library has that folder as it was last seen",
        path
    )
}

fn displaced(folder: &Folder, top: &Path) -> Notice {
    notice!(
        "folder-displaced",
        "The drive that was at {} is now at {}, and is not backed up there. Another drive has its old name. \
         Watch it in its new location too",
        folder.path,
        top
    )
}

/// The folder was followed to its drive's new name, and something else has the old one. Blocks.
fn passed_over(folder: &Folder) -> Option<Notice> {
    let top = Some(folder.now_at()).filter(|top| *top != folder.path)?;
    folder.path.read_dir().ok()?.flatten().find(|entry| !is_clutter(&entry.file_name()))?;
    Some(notice!(
        "folder-passed-over",
        "The drive that was at {} is now backed up at {}. Another drive has its old name, and is not backed up. \
         Rename that drive, and watch it",
        folder.path,
        top
    ))
}

/// Nothing tells a new drive in place of a dead one from two drives that take turns. Blocks.
fn swapped(folder: &Folder) -> Option<Notice> {
    folder.has_changed_drive().then(|| {
        notice!(
            "folder-swapped",
            "{} is on another drive than before. If you use both drives, do not put the missing files back. Give \
             each drive its own name, and watch both",
            folder.path
        )
    })
}

/// Blocks.
fn set_aside(top: &Path) -> Option<Notice> {
    let aside = Some(top.join(SET_ASIDE)).filter(|aside| aside.exists())?;
    let note = notice!(
        "A restore set files aside in {}. That folder is not backed up, and may hold the only copy of your \
         latest work. Take out what you need, then delete it",
        aside
    );
    Some(note.coded(WAS_SET_ASIDE))
}

/// For a folder whose drive is unplugged.
pub fn reminder(path: &str, seen_ms: u64) -> Option<Notice> {
    (wall_millis().saturating_sub(seen_ms) > REMINDER_MS).then(|| {
        notice!(
            "folder-away",
            "{} is backed up as last seen on {}. Plug its drive in, in case it has changed. To see your folders: {}",
            plain(path),
            public(&AsOf(seen_ms).local()),
            Step::Watches
        )
    })
}

/// Warns that a folder's share is mounted only on a `studio` that does not answer.
pub fn unwatched_share(path: &str, studio: &str) -> Notice {
    notice!(
        "share-unwatched",
        "{} is backed up as last seen. Its share is not connected here, and {}, which also protects it, is offline",
        plain(path),
        public(&plain(studio))
    )
}
