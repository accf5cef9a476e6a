//! A copy of the backlog in the set-up, so that a data folder which is restored from a backup learns what it has forgotten.
//!
//! No scan finds an interrupted ingest again, or new work on a drive that is unplugged. Each change of the copy costs a page of the
//! journal, so ingests that are under way are copied only once they have run for a while, and their progress is not.

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Signal, timing};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_store::db::backlog::{Gap, Inlet};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::backlog::{Row, file_gap};
use crate::context::Library;
use crate::store::with_store;

/// The key of the [`BacklogCopy`] in the store and in the set-up.
pub const KEY: &str = "backlog-copy";

/// Each list names at most this many gaps. One more row counts the rest.
const MAX_ROWS: usize = 100;
/// An ingest is copied once it has been under way for this long.
const LONG_INGEST: Duration = Duration::from_secs(60);

/// The path and inlet name of the row that counts the rest.
const FURTHER_FILES: &str = "Further files";
const WERE_NOT_BACKED_UP: &str = "they were not backed up before Safelight's data folder was restored from a \
 backup, and their names are unknown. Import your latest cards and folders again, then exclude this entry to \
 end the warning";
const WAS_WAITING: &str = "it was received, but had not been stored when Safelight's data folder was restored from a backup. \
    Send it again";

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct BacklogCopy {
    /// Gaps that need the owner.
    lasting: Vec<Row>,
    /// The cards and folders of ingests that are under way.
    under_way: Vec<Row>,
}

impl BacklogCopy {
    fn of(library: &Library) -> Self {
        // A protected folder is scanned again after a restore, or its drive is asked for. A card with suspect files is read again.
        let is_found_again = |inlet: &Inlet| {
            matches!(inlet, Inlet::Folder(_) | Inlet::Working | Inlet::Withdrawals | Inlet::Suspect(_))
        };
        let is_ingest = |inlet: &Inlet| matches!(inlet, Inlet::Card(_) | Inlet::Import(_));
        let first_rows = |is_wanted: &dyn Fn(&Inlet, &Gap) -> bool| {
            let (mut rows, further_files) = library.backlog.first_open(MAX_ROWS, is_wanted);
            rows.extend((further_files > 0).then(|| further_row(further_files)));
            rows
        };
        Self {
            lasting: first_rows(&|inlet, gap| !gap.is_under_way && !is_found_again(inlet)),
            under_way: first_rows(&|inlet, gap| gap.is_under_way && is_ingest(inlet)),
        }
    }

    /// Whether the copy accounts for each of these ingests.
    fn covers(&self, ingests: &[Row]) -> bool {
        let has = |wanted: &Inlet| self.under_way.iter().any(|(inlet, ..)| inlet == wanted);
        self.under_way.len() > MAX_ROWS || ingests.iter().all(|(inlet, ..)| has(inlet))
    }

    /// Puts the gaps that a restored data folder lacks back into its backlog, where they close in the usual ways.
    pub async fn reinstate(self, library: &Library) {
        let waiting = library.backlog.gaps(&Inlet::Uploads);
        let rows =
            self.lasting.into_iter().chain(self.under_way).filter_map(|(inlet, path, gap)| match inlet {
                Inlet::Uploads if waiting.contains_key(&path) => None,
                // The received file itself is gone with the data folder.
                Inlet::Uploads => Some((
                    Inlet::DamagedUpload(path.clone()),
                    path,
                    Gap { reason: WAS_WAITING.into(), ..gap },
                )),
                _ => Some((inlet, path, Gap { is_under_way: false, ..gap })),
            });
        library.backlog.reopen(rows.collect()).await;
    }
}

fn further_row(files: u64) -> Row {
    (
        Inlet::Import(FURTHER_FILES.into()),
        FURTHER_FILES.into(),
        Gap { files, ..file_gap(WERE_NOT_BACKED_UP, None) },
    )
}

/// Keeps the store's [`BacklogCopy`] up to date.
pub(crate) struct BacklogCopier {
    library: Arc<Library>,
    /// Since when an ingest has been under way that the copy lacks.
    uncovered_since: Option<Instant>,
}

impl BacklogCopier {
    pub(crate) fn new(library: &Arc<Library>) -> Self {
        Self { library: Arc::clone(library), uncovered_since: None }
    }
}

impl Worker for BacklogCopier {
    const JOB: Job = Job { name: "backlog-copy", activity: "recording what is not backed up" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.library.backlog.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.library.engine;
        if engine.home.is_full() {
            return Ok(Next::soon());
        }
        let stored: BacklogCopy = engine.store.document(KEY);
        let mut current = BacklogCopy::of(&self.library);
        let since = self.uncovered_since.unwrap_or_else(Instant::now);
        let is_covered = stored.covers(&current.under_way);
        let wait = LONG_INGEST.saturating_sub(since.elapsed());
        let is_due = !is_covered && wait.is_zero();
        self.uncovered_since = (!is_covered && !is_due).then_some(since);
        if !is_due && !current.under_way.is_empty() {
            current.under_way.clone_from(&stored.under_way);
        }
        // A notice loses its typed parts in JSON, so only the JSON can be compared.
        if json!(current) != json!(stored) {
            with_store(engine, move |store| store.keep_document(KEY, &current)).await?;
        }
        Ok(if self.uncovered_since.is_some() { Next::Within(wait) } else { Next::OnChange })
    }

    fn pause(_cost: Duration) -> Duration {
        timing().debounce
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ingests(numbers: std::ops::Range<usize>) -> Vec<Row> {
        let row = |number: usize| {
            (Inlet::Import(number.to_string()), number.to_string(), file_gap("unfinished", None))
        };
        numbers.map(row).collect()
    }

    #[test]
    fn progress_needs_no_new_copy_but_a_new_ingest_does() {
        let copy = BacklogCopy { lasting: Vec::new(), under_way: ingests(0..3) };
        assert!(copy.covers(&ingests(2..3)));
        assert!(!copy.covers(&ingests(2..4)));

        let long = BacklogCopy { under_way: [ingests(0..MAX_ROWS), vec![further_row(7)]].concat(), ..copy };
        assert!(long.covers(&ingests(MAX_ROWS..MAX_ROWS + 7)));
    }
}
