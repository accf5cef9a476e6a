//! Which edits of a folder are gathered, and how they are taken in when they are due.

use std::collections::{BTreeSet, HashSet};
use std::time::Instant;

use safelight_common::notice::public;
use safelight_common::units::about;
use safelight_common::{Failure, Notice, blocking, notice, timing};
use safelight_core::files::split;
use safelight_engine::settings::gather;
use safelight_folders::disk::Found;
use safelight_folders::scan::Scan;
use safelight_folders::settling::Settling;
use safelight_folders::tree::{Path, files, is_frame, on_disk, package, parent};
use safelight_proto::journal::Presence;

use super::gathered::{MAX_FILE_BYTES, MAX_SAVES, Seen};
use super::watcher::Watcher;
use crate::checkout::drive::{Drive, stat};
use crate::checkout::folder::Folder;
use crate::ingest::survey::Source;
use crate::sqlite::is_database;
use crate::watches::WatchState;

/// The code of the gap of an edit that waits here.
pub const ONLY_HERE: &str = "only-here";

impl Watcher {
    fn is_settling(&self) -> bool {
        self.settling.0.values().any(|pending| !pending.is_settled)
    }

    pub fn gathered_due(&self) -> Option<Instant> {
        self.gathered.due(gather(self.folder.store()), self.is_settling())
    }

    /// Whether nothing goes on but edits, and new files beside their photos.
    fn is_editing(&self, scan: &Scan) -> bool {
        let there = files(&scan.recorded).filter(|(_, file)| file.presence == Presence::There);
        let stems: HashSet<&[u8]> = there.map(|(path, _)| split(path).0).collect();
        let is_edit = |path: &Path| {
            scan.stat(path).is_some_and(|stat| {
                let is_simple = scan.record(path).map_or(stems.contains(split(path).0), |before| {
                    before.presence == Presence::There
                        && before.modified_ns <= stat.modified_ns
                        && !stat.matches(before)
                });
                is_simple
                    && !is_frame(path)
                    && (stat.bytes <= MAX_FILE_BYTES || self.gathered.of(path).is_none())
            })
        };
        scan.changed.len() <= MAX_SAVES
            && scan.changed.iter().all(|path| package(path).is_some() || is_edit(path))
    }

    /// Keeps the small ones of the `due` files while editing goes on. Gives those that are to be taken in now.
    pub async fn gather(&mut self, drive: &Drive, scan: &Scan, mut due: Vec<Path>) -> Vec<Path> {
        due.retain(|path| self.gathered.of(path).map(|save| save.stat) != scan.stat(path));
        let longest = gather(self.folder.store());
        if longest.is_zero() || !self.is_editing(scan) {
            // What is gathered is in before the other changes have settled.
            if self.unsent.is_none() {
                self.gathered.force(Instant::now());
            }
            return due;
        }
        if due.is_empty()
            || !(self.gathered.note_editing(Instant::now(), longest)
                || self.is_settling()
                || !self.gathered.saves().is_empty())
        {
            return due;
        }
        let seen = |path: &Path| {
            scan.stat(path).map(|stat| Seen { source: Source::new(drive.at(path), path, stat.bytes), stat })
        };
        let mut small = Vec::from_iter(due.iter().filter(|path| package(path).is_none()).filter_map(seen));
        let small = blocking(move || {
            small.retain(|file| file.stat.bytes <= MAX_FILE_BYTES && !is_database(&file.source.path));
            small
        });
        self.gathered.keep(small.await).await;
        self.publish();
        due.retain(|path| self.gathered.of(path).map(|save| save.stat) != scan.stat(path));
        due
    }

    fn publish(&self) {
        self.folder.library.watches.gathering.send_modify(|folders| match self.gathered.saves() {
            [] => _ = folders.remove(&self.folder.path),
            _ => _ = folders.insert(self.folder.path.clone()),
        });
    }

    /// Takes in what is gathered, if it is time to. The folder need not be there for that.
    pub async fn send_if_due(&mut self) {
        if self.gathered_due().is_some_and(|due| due <= Instant::now()) {
            self.publish();
            self.unsent = self.send().await.err().map(|failure| failure.message);
            self.gathered.force(Instant::now() + timing().folder_rescan);
            self.publish();
        }
    }

    /// The folder cannot be scanned, so no further edit is worth waiting for. Only a scan renews the gaps of the gathered edits,
    /// so they are ended here.
    pub async fn send_gathered_now(&mut self) {
        if self.unsent.is_none() {
            self.gathered.force(Instant::now());
            self.send_if_due().await;
        }
        let backlog = &self.folder.library.backlog;
        let mut gaps = backlog.gaps(&self.folder.inlet());
        if self.gathered.saves().is_empty()
            && gaps.extract_if(.., |_, gap| gap.reason.code() == ONLY_HERE).count() > 0
        {
            backlog.report(vec![(self.folder.inlet(), gaps)]).await;
        }
    }

    async fn send(&mut self) -> Result<(), Failure> {
        while !self.gathered.saves().is_empty() {
            let (saves, mut settling) = (self.gathered.oldest(), Settling::default());
            let oldest = saves.clone();
            let (drive, scan) = self.folder.with(move |folder| scan_of(folder, &oldest)).await?;
            settling.observe(&scan, 0, 0);
            let due = settling.due(&scan);
            let mut round = self.begin(&drive, scan.into(), settling);
            round.copies = saves
                .iter()
                .map(|save| (save.source.name_bytes().to_vec(), save.source.path.clone()))
                .collect();
            round.take(due).await?;
            let (failed, taken, watches) = (round.failed, round.course.taken, &self.folder.library.watches);
            watches.note(self.subject.clone(), WatchState { taken, ..watches.course(&self.subject) });
            let sent = saves.into_iter().filter(|save| !failed.contains_key(save.source.name_bytes()));
            self.gathered
                .release(sent.map(|save| save.source.path).collect())
                .await
                .map_err(|error| Failure::new(Notice::of_error(&error)))?;
            if let Some(why) = failed.into_values().next() {
                return Err(Failure::new(why));
            }
        }
        Ok(())
    }

    pub fn why_only_here(&self) -> Notice {
        let reason = match &self.unsent {
            Some(why) => notice!("this edit is only on this computer so far: {}", why),
            None => notice!(
                "this edit is only on this computer so far. It is copied to your other places when you pause, or \
                 within {}",
                public(&about(gather(self.folder.store())))
            ),
        };
        reason.coded(ONLY_HERE)
    }
}

/// A scan that has found these saves, and no other change. Blocks.
fn scan_of(folder: &Folder, saves: &[Seen]) -> Result<(Drive, Scan), Failure> {
    let top = folder.state()?.place.map_or(folder.path.clone(), |place| place.top.as_path().to_owned());
    let (drive, mut scan) = (Drive { top, working: None, joins_logs: true }, Scan::default());
    for within in BTreeSet::from_iter(saves.iter().map(|save| parent(save.source.name_bytes()))) {
        scan.recorded.extend(folder.store().recorded_in(folder.id, within)?.0);
    }
    scan.found = scan.recorded.keys().map(|path| (path.clone(), Found::LeftOut("not looked at"))).collect();
    for (path, seen) in saves.iter().map(|save| (save.source.name_bytes(), save.stat)) {
        // After a crash or a failure the library may have this save already, or a later one.
        let record = scan.record(path).and_then(on_disk);
        if !record.is_some_and(|file| {
            file.changed_ns >= Some(seen.changed_ns)
                && stat(&drive.at(path)).is_ok_and(|now| now.matches(file))
        }) {
            scan.found.insert(path.to_vec(), Found::File(seen));
            scan.changed.insert(path.to_vec());
        }
    }
    Ok((drive, scan))
}
