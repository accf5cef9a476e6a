//! Accounts for every file of one look: in the library, left out by a rule, waiting, or a gap in the backlog.

use std::collections::HashMap;
use std::path::Path;
use std::time::Instant;

use safelight_common::{Notice, notice};
use safelight_proto::id::Hash;
use safelight_store::db::backlog::Gap;
use safelight_store::db::working::WorkingFile;

use super::catalogs::{is_paused, open_note};
use super::settling::{Delay, Settling};
use crate::backlog::{Gaps, file_gap};
use crate::folders::look::{Lock, Look, Seen, record_of};
use crate::lookup::custody::Custody;
use crate::tally::{Fate, FileTally};
use crate::working::as_path;

const DELETED: &str = "it still lies here, but it was deleted from the library. Take the delete back, add it to a shoot again, or remove it here";
const STALE_LOCK: &str = "this catalog has been locked for more than 12 hours. Close Lightroom; if that is not running, delete the .lock file beside the catalog";
const RESTLESS: &str = "it keeps changing. It is taken in once the program that writes it has finished";
const HELD: &str =
    "many photos here may be damaged, so no change in this folder is taken in until you decide";
/// The code of the gap that stands for all files in the queue.
const QUEUED: &str = "queued";

pub struct Account<'a> {
    look: &'a Look,
    /// The shoot of a watched folder.
    shoot: Option<&'a str>,
    /// The shoots of the folders in the working folder.
    shoots: HashMap<&'a Path, &'a str>,
    /// Neither of these two has the files that are settling.
    pub tally: FileTally,
    gaps: Gaps,
    /// Of a catalog whose changes wait.
    pub open_catalog: Option<Notice>,
    /// One of those is due after a time, also if nothing changes.
    pub is_paused: bool,
}

impl<'a> Account<'a> {
    /// Also gives the files that are to be taken in.
    pub fn of(
        look: &'a Look,
        shoot: Option<&'a str>,
        known: &'a [WorkingFile],
        lacking: &HashMap<Hash, Custody>,
    ) -> (Self, Vec<&'a Seen>) {
        let at_home = known.iter().filter(|file| !file.is_guest);
        let shoots =
            at_home.filter_map(|file| Some((as_path(&file.path).parent()?, file.shoot.as_str()))).collect();
        let mut account = Self {
            look,
            shoot,
            shoots,
            tally: look.left_out.clone(),
            gaps: Gaps::new(),
            open_catalog: None,
            is_paused: false,
        };
        let mut gaps: Gaps =
            look.failed.iter().map(|(path, why)| account.gap(Path::new(path), why)).collect();
        let mut changed = Vec::new();
        for file in &look.files {
            let before = record_of(known, file.source.name_bytes());
            let recorded = before.filter(|known| file.matches(known));
            let custody = recorded.map(|known| *lacking.get(&known.content.hash).unwrap_or(&Custody::Kept));
            match (custody, file.lock) {
                (Some(Custody::Kept), _) => account.tally.count(Fate::Known, 1),
                (Some(Custody::Deleted | Custody::Absent), _) => {
                    gaps.extend([account.gap(&file.source.path, DELETED)])
                }
                (_, Some(Lock::Stale)) => gaps.extend([account.gap(&file.source.path, STALE_LOCK)]),
                (_, lock) if lock.is_some() || is_paused(file, before) => {
                    account.tally.count(Fate::Waiting, 1);
                    account.is_paused |= lock.is_none();
                    account.open_catalog.get_or_insert_with(|| open_note(file, before));
                }
                _ => changed.push(file),
            }
        }
        let busy = changed.iter().find(|file| file.has_log);
        account.open_catalog = account
            .open_catalog
            .or_else(|| busy.map(|file| open_note(file, record_of(known, file.source.name_bytes()))));
        (Self { gaps, ..account }, changed)
    }

    pub fn folder(&self) -> &Path {
        &self.look.folder
    }

    /// Whether every file is in the library, left out, or about to be taken in.
    pub fn is_plain(&self) -> bool {
        self.gaps.is_empty() && self.open_catalog.is_none()
    }

    /// Counts so many changed files as not backed up because of an alarm.
    pub fn hold(&mut self, files: u64) {
        let (path, gap) = self.gap(&self.look.folder, HELD);
        self.gaps.insert(path, Gap { files: files.max(1), ..gap });
    }

    /// The gaps as of now, and the tally of all other files. What was a gap `before` stays one until it is in.
    pub fn with(&self, settling: &Settling, mut before: Gaps) -> (Gaps, FileTally) {
        let (mut gaps, mut tally, mut queued) = (self.gaps.clone(), self.tally.clone(), 0);
        let under_way = |(path, gap), files| (path, Gap { files, is_under_way: true, ..gap });
        let queue = self.gap(
            &self.look.folder,
            notice!("new files in this folder are still being taken in").coded(QUEUED),
        );
        let was_late = before.get(&queue.0).is_some_and(|gap| gap.reason.code() == QUEUED);
        for (path, delay) in settling.delays(Instant::now()) {
            match (delay, before.remove_entry(&path.display().to_string())) {
                (Delay::Failed(why), _) => {
                    let (shown, gap) = self.gap(path, why);
                    gaps.insert(shown, Gap { mark: settling.mark(path), ..gap });
                }
                (Delay::Restless, _) => gaps.extend([under_way(self.gap(path, RESTLESS), 1)]),
                (_, Some(earlier)) => gaps.extend([earlier]),
                (Delay::Usual, None) if !was_late => tally.count(Fate::Waiting, 1),
                (Delay::Usual | Delay::Queued, None) => queued += 1,
            }
        }
        gaps.extend((queued > 0).then(|| under_way(queue, queued)));
        (gaps, tally)
    }

    pub fn gap(&self, path: &Path, reason: impl Into<Notice>) -> (String, Gap) {
        let around = || {
            let mut folders = path.strip_prefix(&self.look.folder).ok()?.ancestors();
            folders.find_map(|folder| self.shoots.get(folder).copied())
        };
        (path.display().to_string(), file_gap(reason, self.shoot.or_else(around)))
    }
}
