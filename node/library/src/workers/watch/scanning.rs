//! Scans as much of a folder as its changes need, and keeps the system's watches on its subfolders.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use safelight_common::Failure;
use safelight_folders::scan::{Keep, Scan};
use safelight_folders::tree::{Edits, Path, join};
use safelight_folders::whereabouts::rolled_back;
use safelight_platform::path::portable;
use safelight_platform::watch::{ChangeHints, Changed};

use super::other_drives;
use super::watcher::Watcher;
use crate::checkout::drive::{Drive, as_path};
use crate::checkout::folder::{Mounted, Within};

pub struct Scanned {
    pub drive: Drive,
    pub scan: Scan,
    pub is_whole: bool,
    /// The system reports every change from now on.
    pub hears_all: bool,
    /// The folders that a partial scan was to cover, and that no longer exist.
    pub gone: BTreeSet<Path>,
}

impl Watcher {
    /// Has the next scan cover what has `changed`.
    pub fn widen(&mut self, changed: &Changed) {
        self.within.take_if(|_| changed.is_anywhere());
        let Some(within) = &mut self.within else { return };
        within.extend(changed.folders.iter().map(|folder| portable(folder).into_owned()));
        for tree in &changed.trees {
            let top = portable(tree).into_owned();
            // A scan finds new and removed subfolders by itself, but not those that were replaced under their names.
            let start = join(&top, b"");
            let known = self.counts.range(start.clone()..).map(|(folder, _)| folder);
            within.extend(known.take_while(|folder| folder.starts_with(&start)).cloned());
            within.insert(top);
        }
    }

    pub async fn mount_and_scan(&self) -> Result<Scanned, Failure> {
        super::renamed::report(&self.folder).await;
        let mounted = self.folder.with(|folder| folder.mount(false)).await?;
        if self.folder.shared.was_replaced.load(Ordering::Relaxed) {
            super::renamed::report(&self.folder).await;
        }
        let has_returned = self.folder.shared.needs_whole_scan.swap(false, Ordering::Relaxed);
        if has_returned {
            self.report_return().await;
        }
        other_drives::forget_within(&self.folder, &mounted.place).await;
        let mut within = self.within.clone().filter(|_| !has_returned);
        let hints = Arc::clone(&self.hints);
        let heard_all = self.pace.hears_all;
        let known: BTreeSet<Path> = self.settling.0.keys().cloned().collect();
        let lacking = self.counts.iter().filter(|(_, count)| count.missing > 0);
        let lacking = Vec::from_iter(lacking.map(|(folder, _)| folder.clone()));
        let is_restoring = self.folder.shared.restores.load(Ordering::Relaxed) > 0;
        let may_be_quiet = is_restoring && known.is_empty() && !has_returned;
        let scanning = self.folder.with(move |folder| {
            let _alone = folder.lock();
            let touched = std::mem::take(&mut *folder.shared.touched.lock());
            within.iter_mut().for_each(|within| within.extend(touched.iter().cloned()));
            // A restore wakes the watcher after each shoot. The files that it has yet to bring matter only if something else has changed.
            if may_be_quiet {
                let scan = mounted.scan(&within, Keep::Changed)?;
                if scan.changed.is_empty() {
                    return Ok(listen(&hints, mounted, scan, within, heard_all));
                }
            }
            within.iter_mut().for_each(|within| within.extend(lacking.iter().cloned()));
            let mut scan = mounted.scan(&within, Keep::Undecided)?;
            // A file that is gone may have moved to a folder that the system does not report on.
            if !heard_all && scan.gone().any(|(path, _)| !known.contains(path)) && within.take().is_some() {
                scan = mounted.scan(&None, Keep::Undecided)?;
            }
            let outdated = if has_returned { rolled_back(&scan, mounted.is_share()) } else { Edits::new() };
            if !outdated.is_empty() {
                folder.record(&outdated)?;
                scan = mounted.scan(&None, Keep::Undecided)?;
            }
            Ok(listen(&hints, mounted, scan, within, heard_all))
        });
        scanning.await.inspect_err(|_| {
            self.folder.shared.needs_whole_scan.fetch_or(has_returned, Ordering::Relaxed);
        })
    }
}

/// Puts watches on the folders that `scan` has found. Blocks.
fn listen(hints: &ChangeHints, mounted: Mounted, scan: Scan, within: Within, heard_all: bool) -> Scanned {
    let top = &mounted.drive.top;
    let found = scan.counts.iter().filter(|(_, count)| count.exists).map(|(path, _)| as_path(path));
    let is_local = !mounted.is_share() && scan.counts.values().all(|count| count.mounts.is_empty());
    let is_whole = within.is_none();
    let mut gone = BTreeSet::from_iter(within.into_iter().flatten().chain(scan.counts.keys().cloned()));
    gone.retain(|folder| scan.counts.get(folder).is_none_or(|count| !count.exists));
    let hears_all = if is_whole {
        hints.listen(top, found)
    } else {
        hints.update(top, &Vec::from_iter(found), &gone.iter().map(|folder| as_path(folder)).collect())
            && heard_all
    };
    Scanned { hears_all: hears_all && is_local, drive: mounted.drive, scan, is_whole, gone }
}
