//! Accounts for every file of a folder: in the library, left out by a rule, waiting, or a gap in the backlog.

use std::collections::{BTreeSet, HashMap};

use safelight_common::units::quoted;
use safelight_common::{Notice, Step, notice, timing};
use safelight_folders::disk::Found;
use safelight_folders::scan::Scan;
use safelight_folders::tree::{Path, ancestors, files, package, parent};
use safelight_store::db::backlog::Gap;

use super::catalogs::{open_catalog, open_note};
use super::gathering::ONLY_HERE;
use super::other_drives;
use super::unplugged::{STILL_AWAY, UNIDENTIFIED, UNPLUGGED, unmounted};
use super::watcher::Watcher;
use crate::backlog::{Gaps, UNSCANNED, file_gap};
use crate::checkout::drive::Drive;
use crate::checkout::folder::Folder;
use crate::folders::alarm::Alarm;
use crate::tally::Fate;
use crate::walk::{VANISHED, why_unreadable};
use crate::watches::WatchState;

pub const DELETED: &str = "it is still in this folder, but was deleted from the library. Restore it from the trash, add it to a shoot again, or remove it here";
const EMPTY: &str =
    "it is empty. If it is stored only in a cloud, download it. Otherwise replace or delete it";
const RESTLESS: &str = "it keeps changing. It will be backed up once its program has finished writing it";
const HELD: &str = "many files here may be damaged, so these are not backed up until you decide";
const IN_PACKAGE: &str =
    "it will be backed up with the rest of its catalog, once that can be read and has stopped changing";
/// The code of the gap that stands for all files in the queue.
pub const QUEUED: &str = "queued";
/// The code of the gap of a folder that cannot be scanned.
pub const STUCK: &str = "folder-stuck";

impl Watcher {
    pub fn shoot(&self) -> Option<&str> {
        self.watched
            .as_ref()
            .filter(|watched| !watched.shoot_per_folder)
            .map(|watched| watched.shoot.as_str())
    }

    pub fn missing_files(&self) -> u64 {
        self.counts.values().map(|count| count.missing as u64).sum()
    }

    fn queue(&self, files: u64) -> Gap {
        Gap {
            files,
            is_under_way: true,
            ..file_gap(
                notice!("new files in this folder are still being backed up").coded(QUEUED),
                self.shoot(),
            )
        }
    }

    fn why_rotten(&self) -> Notice {
        let path = quoted(&self.folder.path);
        notice!(
            "original-damaged",
            "it is blank, or has changed although its date has not. Its drive may be failing. To restore the \
             earlier file: {}. If you or one of your programs changed it: {}",
            Step::RefillFolder { path: path.clone() },
            Step::AcceptInFolder { path }
        )
    }

    /// `done` are the changes of the scan that are recorded by now.
    pub async fn report(&self, drive: &Drive, scan: &Scan, done: &BTreeSet<Path>, mut course: WatchState) {
        let (library, shown) = (&self.folder.library, |path: &[u8]| drive.at(path).display().to_string());
        let shoots: HashMap<_, _> = files(&scan.recorded)
            .filter(|(_, file)| !file.is_guest)
            .map(|(path, file)| (parent(path), file.shoot.as_str()))
            .collect();
        let gap = |path: &[u8], why: Notice| {
            file_gap(
                why,
                self.shoot().or_else(|| ancestors(path).find_map(|folder| shoots.get(folder).copied())),
            )
        };
        let mut gaps: Gaps = troubles(scan).map(|(path, why)| (shown(path), gap(path, why))).collect();
        for count in self.counts.values() {
            course.tally.count(Fate::Known, count.known);
            count.left_out.iter().for_each(|(rule, files)| course.tally.count(Fate::LeftOut(rule), *files));
        }
        course.tally.count(Fate::Known, done.iter().filter(|path| scan.stat(path).is_some()).count() as u64);
        course.missing = self.missing_files();

        // What was a gap before stays one until it is in.
        let (mut before, held) =
            (library.backlog.gaps(&self.folder.inlet()), self.folder.shared.held.lock().clone());
        for point in unmounted(scan).map(|path| shown(path)) {
            let left_early = before.remove(&point).filter(|gap| gap.reason.code() == UNPLUGGED);
            gaps.extend(left_early.map(|gap| (point, gap)));
        }
        let own = self.folder.path.display().to_string();
        let was_late = [&shown(b""), &own]
            .into_iter()
            .filter_map(|top| before.get(top))
            .any(|gap| [QUEUED, UNPLUGGED, STUCK, UNSCANNED, UNIDENTIFIED].contains(&gap.reason.code()));
        let may_be_another = course.missing > 0 || scan.gone().next().is_some();
        let away = before.get(&own).filter(|gap| may_be_another && gap.reason.code() == UNPLUGGED);
        let away =
            away.map(|gap| (own, Gap { reason: Notice::from(STILL_AWAY).coded(UNPLUGGED), ..gap.clone() }));
        let mut queued = 0;
        let mut catalog_note = None;
        for (path, pending) in self.settling.0.iter().filter(|(path, _)| !held.contains(*path)) {
            let Some(stat) = scan.stat(path) else { continue };
            let is_overdue =
                self.now_ms() - pending.first_seen_ms >= timing().file_overdue.as_millis() as u64;
            let under_way = |why: &str| Gap { is_under_way: true, ..gap(path, why.to_owned().into()) };
            let own = if let Some(why) = self.failed.get(path) {
                Some(Gap { mark: Some(pending.mark), ..gap(path, why.clone()) })
            } else if pending
                .reading
                .as_ref()
                .is_some_and(|read| read.is_blank && stat.bytes == 0 && !read.is_stored)
            {
                Some(Gap { mark: Some(pending.mark), ..gap(path, EMPTY.into()) })
            } else if let Some(catalog) = open_catalog(scan, path) {
                // Hours of editing are normal, so these files are never overdue. They keep the computer catching up.
                if !self.failed.contains_key(catalog) {
                    catalog_note.get_or_insert_with(|| open_note(&drive.at(catalog), scan.record(catalog)));
                }
                course.tally.count(Fate::Waiting, 1);
                course.new_files += 1;
                continue;
            } else if self.gathered.of(path).is_some_and(|save| save.stat == stat) {
                continue;
            } else if is_overdue && pending.reading.is_some() && package(path).is_some() {
                Some(under_way(IN_PACKAGE))
            } else if is_overdue && pending.last_changed_ms > pending.first_seen_ms {
                Some(under_way(RESTLESS))
            } else {
                before.remove(&shown(path)).filter(|gap| gap.reason.code() != ONLY_HERE)
            };
            match own {
                Some(gap) => _ = gaps.insert(shown(path), gap),
                None if is_overdue || was_late => queued += 1,
                None => {
                    course.tally.count(Fate::Waiting, 1);
                    course.new_files += 1;
                }
            }
        }
        for path in self.gathered.saves().iter().map(|save| save.source.name_bytes()) {
            gaps.insert(
                shown(path),
                Gap { is_under_way: self.unsent.is_none(), ..gap(path, self.why_only_here()) },
            );
        }
        gaps.extend((queued > 0).then(|| (shown(b""), self.queue(queued))));
        gaps.extend(away);
        if Alarm::of(self.folder.store(), &self.folder.path).is_none() {
            gaps.extend(held.iter().map(|path| (shown(path), gap(path, self.why_rotten()))));
        } else if !held.is_empty() {
            gaps.insert(
                shown(b""),
                Gap { files: held.len() as u64 + queued, ..file_gap(HELD, self.shoot()) },
            );
        }
        let (links, link_warning) = self.links_leading_out(drive).await;
        gaps.extend(links);
        course.notes.extend(catalog_note.into_iter().chain(link_warning));
        let displaced = other_drives::report_displaced(&self.folder).await;
        course.notes.extend(self.remarks(drive, scan, displaced).await);
        // Pending files are written down before they are shown, and struck off only after their gaps are written.
        self.keep_samples(drive).await;
        let waiting = course.tally.waiting;
        if waiting > 0 {
            self.keep_pending(waiting).await;
        }
        // In this order, a new file that has become a gap is never missing from both.
        library.backlog.report(vec![(self.folder.inlet(), gaps)]).await;
        library.watches.note(self.subject.clone(), course);
        if waiting == 0 {
            self.keep_pending(0).await;
        }
    }

    /// Files become overdue also while a slow or hanging drive is read. Never returns.
    pub async fn report_delay<T>(&self, drive: &Drive) -> T {
        tokio::time::sleep(timing().file_overdue - timing().file_settled).await;
        let (library, inlet) = (&self.folder.library, self.folder.inlet());
        let (mut course, mut gaps) = (library.watches.course(&self.subject), library.backlog.gaps(&inlet));
        let files = std::mem::take(&mut course.tally.waiting);
        if files > 0 {
            course.tally.found -= files;
            gaps.entry(drive.top.display().to_string()).or_insert(self.queue(0)).files += files;
            library.backlog.report(vec![(inlet, gaps)]).await;
            library.watches.note(self.subject.clone(), WatchState { taken: 0, new_files: 0, ..course });
        }
        std::future::pending().await
    }

    /// What was missing before still is.
    pub async fn report_stuck(&self, why: Notice) {
        let (library, inlet) = (&self.folder.library, self.folder.inlet());
        let (mut gaps, reason) = (
            library.backlog.gaps(&inlet),
            notice!("nothing new in this folder is backed up: {}", why).coded(STUCK),
        );
        // Work that left early has the same path. The owner's choice to leave that out must not hide this trouble.
        gaps.retain(|_, gap| {
            gap.reason.code() != UNSCANNED && !(gap.is_left_out && gap.reason.code() == UNPLUGGED)
        });
        gaps.entry(self.folder.path.display().to_string())
            .and_modify(|gap| gap.is_under_way = false)
            .or_insert(file_gap(reason, self.shoot()));
        library.watches.note(
            self.subject.clone(),
            WatchState { problem: Some(why), taken: 0, ..library.watches.course(&self.subject) },
        );
        library.backlog.report(vec![(inlet, gaps)]).await;
    }
}

impl Folder {
    /// The folder was just added. It is a gap at once, so that no verdict comes before its first scan.
    pub fn expect_scan(&self) {
        self.library.backlog.add_unscanned(&self.path);
        self.shared.rescan();
    }
}

/// The paths that no round can take in, and why.
fn troubles(scan: &Scan) -> impl Iterator<Item = (&Path, Notice)> {
    // What was moved or removed during the scan has not failed.
    let closed = scan
        .closed
        .iter()
        .filter_map(|(path, why)| Some((path, why_unreadable(why.as_ref()?))))
        .filter(|(_, why)| why.code() != VANISHED);
    let closed = closed.map(|(path, why)| (path, notice!("this folder cannot be read. {}", why)));
    let unreadable = scan.found.iter().filter_map(|(path, found)| {
        if let Found::Unreadable(why) = found { Some((path, why_unreadable(why))) } else { None }
    });
    closed.chain(unreadable).chain(scan.deleted.iter().map(|path| (path, DELETED.into())))
}
