//! Accounts for every file of one look: in the library, left out by a rule, waiting, or a gap in the backlog.

use std::collections::HashMap;
use std::path::Path;
use std::time::Instant;

use safelight_proto::id::Hash;
use safelight_store::db::backlog::Gap;
use safelight_store::db::working::{Presence, WorkingFile};

use super::look::{Lock, Look, Seen};
use super::round::record_of;
use super::settling::{Delay, Settling};
use crate::backlog::{Gaps, file_gap};
use crate::lookup::custody::Custody;
use crate::tally::{Fate, FileTally};
use crate::working::as_path;

const DELETED: &str = "it still lies here, but it was deleted from the library. Take the delete back, add it to a shoot again, or remove it here";
const STALE_LOCK: &str = "this catalog has been locked for more than 12 hours. Close Lightroom; if that is not running, delete the .lock file beside the catalog";
const RESTLESS: &str = "it keeps changing. It is taken in once the program that writes it has finished";
const QUEUED: &str = "new files in this folder are still being taken in";

pub struct Account<'a> {
    look: &'a Look,
    /// The shoot of a watched folder.
    shoot: Option<&'a str>,
    /// The shoots of the folders in the working folder.
    shoots: HashMap<&'a Path, &'a str>,
    /// Neither of these two has the files that are settling.
    pub tally: FileTally,
    gaps: Gaps,
    /// A catalog whose changes wait until its program is closed.
    pub open_catalog: Option<String>,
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
        let mut account =
            Self { look, shoot, shoots, tally: look.left_out.clone(), gaps: Gaps::new(), open_catalog: None };
        let mut gaps: Gaps =
            look.failed.iter().map(|(path, why)| account.gap(Path::new(path), why)).collect();
        let mut changed = Vec::new();
        for file in &look.files {
            let recorded = record_of(known, &file.source).filter(|known| {
                (known.presence, known.content.bytes, known.times)
                    == (Presence::There, file.source.len, file.times)
            });
            let custody = recorded.map(|known| *lacking.get(&known.content.hash).unwrap_or(&Custody::Kept));
            match (custody, file.lock) {
                (Some(Custody::Kept), _) => account.tally.count(Fate::Known, 1),
                (Some(Custody::Deleted | Custody::Absent), _) => {
                    gaps.extend([account.gap(&file.source.path, DELETED)])
                }
                (_, Some(Lock::Stale)) => gaps.extend([account.gap(&file.source.path, STALE_LOCK)]),
                (_, Some(Lock::Fresh)) => {
                    account.tally.count(Fate::Waiting, 1);
                    account.open_catalog.get_or_insert_with(|| file.source.path.display().to_string());
                }
                (_, None) => changed.push(file),
            }
        }
        (Self { gaps, ..account }, changed)
    }

    /// The gaps as of now, and the tally of all other files. What was a gap `before` stays one until it is in.
    pub fn with(&self, settling: &Settling, mut before: Gaps) -> (Gaps, FileTally) {
        let (mut gaps, mut tally, mut queued) = (self.gaps.clone(), self.tally.clone(), 0);
        let under_way = |(path, gap), files| (path, Gap { files, is_under_way: true, ..gap });
        let queue = self.gap(&self.look.folder, QUEUED);
        let was_late = before.get(&queue.0).is_some_and(|gap| gap.reason == QUEUED);
        for (path, delay) in settling.delays(Instant::now()) {
            match (delay, before.remove_entry(&path.display().to_string())) {
                (Delay::Failed(why), _) => gaps.extend([self.gap(path, why)]),
                (Delay::Restless, _) => gaps.extend([under_way(self.gap(path, RESTLESS), 1)]),
                (_, Some(earlier)) => gaps.extend([earlier]),
                (Delay::Usual, None) if !was_late => tally.count(Fate::Waiting, 1),
                (Delay::Usual | Delay::Queued, None) => queued += 1,
            }
        }
        gaps.extend((queued > 0).then(|| under_way(queue, queued)));
        (gaps, tally)
    }

    fn gap(&self, path: &Path, reason: &str) -> (String, Gap) {
        let around = || {
            let mut folders = path.strip_prefix(&self.look.folder).ok()?.ancestors();
            folders.find_map(|folder| self.shoots.get(folder).copied())
        };
        (path.display().to_string(), file_gap(reason, self.shoot.or_else(around)))
    }
}
