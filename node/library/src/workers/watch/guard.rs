//! Keeps the history of one folder, and raises its alarm.

use std::collections::HashSet;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::Failure;
use safelight_core::files::history::Mark;
use safelight_proto::id::HistoryId;
use safelight_proto::journal::Subject;
use safelight_store::db::working::WorkingFile;

use crate::context::Library;
use crate::folders::alarm::{self, Alarm, damaged, threshold};
use crate::folders::look::{Look, Seen};
use crate::folders::record::{log_of, record};
use crate::folders::refill::Goal;
use crate::journal::Log;
use crate::listing::as_of::AsOf;

/// Damaged photos add up for so long after the first.
const MEMORY: Duration = Duration::from_secs(24 * 3600);

pub struct Guard<'a> {
    library: &'a Arc<Library>,
    folder: &'a Path,
    log: Log,
    suspicion: Option<Suspicion>,
    /// That of the whole folder, when it was last seen.
    threshold: usize,
}

struct Suspicion {
    since: Instant,
    last_good: Mark,
    photos: HashSet<Vec<u8>>,
}

impl<'a> Guard<'a> {
    pub fn new(library: &'a Arc<Library>, folder: &'a Path, subject: Subject) -> Self {
        Self { library, folder, log: log_of(subject, folder), suspicion: None, threshold: usize::MAX }
    }

    /// Whether changes are held back. An alarm that cannot be read may be this folder's.
    pub fn holds(&self) -> bool {
        Alarm::of(&self.library.engine.store, self.folder).is_some_and(|alarm| !alarm.is_accepted)
            || self.library.engine.store.is_unreadable(alarm::KEY)
    }

    /// Looks at files before they are taken in, and raises the alarm if they make too many damaged photos.
    pub async fn inspect(
        &mut self,
        look: &Look,
        known: &[WorkingFile],
        settled: &[Seen],
    ) -> Result<(), Failure> {
        if look.within.is_none() {
            self.threshold = threshold(known);
        }
        if settled.is_empty() || Alarm::of(&self.library.engine.store, self.folder).is_some() {
            return Ok(());
        }
        let photos = damaged(&self.library.engine, look, known, settled).await?;
        self.suspicion.take_if(|suspicion| suspicion.since.elapsed() > MEMORY);
        if self.suspicion.is_none() && !photos.is_empty() {
            // The records have nothing of the damage yet.
            record(&self.library.engine, &self.log, look, known.to_vec()).await?;
            let begin =
                |(_, last_good)| Suspicion { since: Instant::now(), last_good, photos: HashSet::new() };
            self.suspicion = self.last_moment().await?.map(begin);
        }
        let Some(suspicion) = &mut self.suspicion else { return Ok(()) };
        suspicion.photos.extend(photos);
        if suspicion.photos.len() >= self.threshold {
            let Suspicion { last_good, ref photos, .. } = *suspicion;
            let alarm = Alarm {
                folder: self.folder.display().to_string(),
                is_working: self.log.subject == Subject::Working,
                photos: photos.len() as u64,
                last_good: AsOf(last_good.time_ms),
                is_accepted: false,
            };
            Alarm::change(&self.library.engine, |all| all.push(alarm)).await?;
            self.suspicion = None;
            self.log.pin(&self.library.engine, last_good.number).await?;
        }
        Ok(())
    }

    /// Writes down a folder that has come to rest. `has_new_missing` says that files have just gone from it, many at once.
    pub async fn at_rest(
        &self,
        look: &Look,
        records: Vec<WorkingFile>,
        has_new_missing: bool,
    ) -> Result<(), Failure> {
        if has_new_missing && let Some((history, mark)) = self.last_moment().await? {
            Goal::keep(self.library, Some(Goal::new(history, mark.number, false))).await?;
        }
        if Alarm::of(&self.library.engine.store, self.folder).is_some() {
            Alarm::end(&self.library.engine, self.folder).await?;
        }
        // A drive that is not mounted looks empty.
        if self.log.subject == Subject::Watched && look.files.is_empty() {
            return Ok(());
        }
        record(&self.library.engine, &self.log, look, records).await
    }

    async fn last_moment(&self) -> Result<Option<(HistoryId, Mark)>, Failure> {
        Ok(self
            .log
            .history(&self.library.engine)
            .await?
            .and_then(|history| Some((history.id, *history.moments.last()?))))
    }
}
