//! Takes received files in, many at a time, and clears away what has expired.

pub mod account;

use std::collections::{BTreeMap, HashMap, HashSet};
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Notice, Signal, blocking, notice, timing, wall_millis};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_proto::id::Hash;
use safelight_store::db::backlog::Inlet;
use safelight_store::db::landing::{Arrival, Change, Origin, Route, Stage};

use crate::backlog::Gaps;
use crate::context::Library;
use crate::ingest::document::IngestDoc;
use crate::ingest::ingest_files;
use crate::ingest::options::Options;
use crate::ingest::survey::Source;
use crate::landing::uploads::EXPIRY;
use crate::landing::{Landing, Staged, State};
use crate::naming::template::Template;

/// Files are taken in in a lull, when one has waited so long, or when they are so many.
pub(super) const LONGEST_WAIT: Duration = Duration::from_secs(120);
const BATCH_FILES: usize = 2000;
const BATCH_BYTES: u64 = 2 << 30;
/// Explorer sends the date of a file after its bytes, within this time.
const DATING: Duration = Duration::from_secs(2);
/// A file under a temporary name waits so long for its real one.
pub(super) const RENAMING: Duration = Duration::from_secs(600);
/// Clutter can be read back for so long.
const CLUTTER_KEPT: Duration = Duration::from_secs(120);
/// A file that failed waits as long again as it has waited so far, within these.
const SHORTEST_RETRY: Duration = Duration::from_secs(5);
const LONGEST_RETRY: Duration = Duration::from_secs(600);

/// Files of one route by their names, no two of which are the same.
struct Batch {
    route: Route,
    files: BTreeMap<String, (u128, Arrival)>,
}

impl Batch {
    fn next_try(&self) -> Instant {
        let waited = self.files.values().map(|(_, arrival)| age(arrival, wall_millis())).max();
        Instant::now() + waited.unwrap_or_default().clamp(SHORTEST_RETRY, LONGEST_RETRY)
    }
}

/// Takes in one batch in each run. A file that fails is retried by itself, and is in the backlog meanwhile.
pub(super) struct Uploads(pub Arc<Library>);

impl Worker for Uploads {
    const JOB: Job = Job { name: "uploads", activity: "storing photos from phones and browsers" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.0.landing.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let landing = &self.0.landing;
        if landing.state.lock().arrivals.is_empty() {
            return Ok(Next::OnChange);
        }
        let expired = landing.alone(|landing| landing.expire(wall_millis())).await;
        let Some(batch) = landing.state.lock().due(wall_millis()) else {
            return expired.map(|()| Next::After(timing().due_check.active));
        };
        take_in(&self.0, Arc::new(batch)).await;
        Ok(Next::Now)
    }
}

/// A clock that was set back holds nothing up.
pub(super) fn age(arrival: &Arrival, now_ms: u64) -> Duration {
    Duration::from_millis(now_ms.abs_diff(arrival.received_ms))
}

impl State {
    /// What is to be taken in now. Of several files under one name the first goes first, so that the last has the name.
    fn due(&self, now_ms: u64) -> Option<Batch> {
        let is_whole = |arrival: &Arrival| {
            (arrival.stage == Stage::Whole && age(arrival, now_ms) >= DATING)
                || (arrival.stage == Stage::Unnamed && age(arrival, now_ms) >= RENAMING)
        };
        let mut ready: Vec<_> =
            self.arrivals.iter().filter(|(_, staged)| is_whole(&staged.arrival)).collect();
        ready.sort_by_key(|(_, staged)| staged.arrival.received_ms);
        let mut names = HashSet::new();
        ready.retain(|&(_, Staged { arrival, failed, .. })| {
            names.insert((&arrival.route.shoot, &arrival.name))
                && failed.as_ref().is_none_or(|(_, again)| *again <= Instant::now())
        });
        let oldest = &ready.first()?.1.arrival;
        let (mut batch, mut bytes) = (Batch { route: oldest.route.clone(), files: BTreeMap::new() }, 0);
        for (id, Staged { arrival, .. }) in
            ready.iter().filter(|(_, staged)| staged.arrival.route == oldest.route)
        {
            batch.files.insert(arrival.name.clone(), (**id, arrival.clone()));
            bytes += arrival.bytes;
            if batch.files.len() >= BATCH_FILES || bytes >= BATCH_BYTES {
                return Some(batch);
            }
        }
        let is_quiet = self.last_heard.is_none_or(|heard| heard.elapsed() >= timing().upload_lull);
        (is_quiet || age(oldest, now_ms) >= LONGEST_WAIT).then_some(batch)
    }
}

async fn take_in(library: &Arc<Library>, batch: Arc<Batch>) {
    if let Err(failure) = try_taking_in(library, Arc::clone(&batch)).await {
        let again = batch.next_try();
        batch.files.values().for_each(|(id, _)| library.landing.postpone(*id, &failure.message, again));
    }
    account::report(library).await;
}

async fn try_taking_in(library: &Arc<Library>, batch: Arc<Batch>) -> Result<(), Failure> {
    let (landing, looked_at) = (Arc::clone(&library.landing), Arc::clone(&batch));
    let damaged = blocking(move || {
        let is_damaged = |(id, arrival): &&(u128, Arrival)| match landing.path(*id).metadata() {
            Ok(file) => file.len() != arrival.bytes,
            Err(error) => error.kind() == ErrorKind::NotFound,
        };
        looked_at.files.values().filter(is_damaged).cloned().collect::<Vec<_>>()
    });
    let (landing, damaged) = (&library.landing, damaged.await);
    if !damaged.is_empty() {
        library
            .backlog
            .report(damaged.iter().map(|(_, arrival)| account::news_of(arrival, true)).collect())
            .await;
        return landing
            .alone(move |landing| damaged.iter().try_for_each(|file| landing.write_off(file)))
            .await;
    }
    let source = |(id, arrival): &(u128, Arrival)| Source {
        root: 0,
        path: landing.path(*id),
        name: arrival.name.clone(),
        raw_name: None,
        len: arrival.bytes,
    };
    let options = Options { list_files: true, ..Options::default() };
    let (card, options) = match &batch.route.origin {
        Origin::Browser { .. } => ("Upload", options),
        Origin::Folder { folder, naming } => {
            let name_template = naming.clone().map(Template::try_from).transpose().map_err(Failure::new)?;
            (folder.as_str(), Options { no_working_copy: naming.is_none(), name_template, ..options })
        }
    };
    let sources = batch.files.values().map(source).collect();
    let done = ingest_files(library, &landing.dir.join(card), &batch.route.shoot, sources, options).await?;
    let news = landing.alone(move |landing| landing.conclude(&batch, &done)).await?;
    library.backlog.report(news).await;
    Ok(())
}

impl Landing {
    /// Lets go of the files that an ingest lists as stored, and of no others. Gives the news for the backlog.
    fn conclude(&self, batch: &Batch, done: &IngestDoc) -> Result<Vec<(Inlet, Gaps)>, Failure> {
        let taken = done.sources.iter().flat_map(|source| &source.taken);
        let taken: HashMap<_, _> = taken.map(|file| (&file.path, &file.hash)).collect();
        let failed: HashMap<_, _> =
            done.files_failed.iter().map(|file| (&file.path, file.error.clone())).collect();
        let (mut stored, mut news, again) = (Vec::new(), Vec::new(), batch.next_try());
        for (name, file @ (id, arrival)) in &batch.files {
            match (taken.get(name), failed.get(&self.path(*id).display().to_string())) {
                (Some(hash), None) if arrival.hash.is_none_or(|sent| Hash(sent).to_string() == **hash) => {
                    stored.push(Change::Forget(*id));
                    news.push(account::news_of(arrival, false));
                }
                (Some(_), None) => {
                    self.write_off(file)?;
                    news.push(account::news_of(arrival, true));
                }
                (_, why) => self.postpone(
                    *id,
                    &notice!("{}: {}", name, why.map_or_else(|| notice!("it was left out"), Notice::clone)),
                    again,
                ),
            }
        }
        if let Some(why) = done.working_copy.as_ref().and_then(|copy| copy.problem.as_ref()) {
            self.note_mishap(notice!(
                "received files are in the library, but not in the working folder: {}",
                why
            ));
        }
        self.apply(stored).map(|()| news)
    }

    fn postpone(&self, id: u128, why: &Notice, again: Instant) {
        if let Some(staged) = self.state.lock().arrivals.get_mut(&id) {
            staged.failed = Some((why.to_owned(), again));
        }
    }

    /// Gives up a file that is no longer what was received.
    fn write_off(&self, (id, arrival): &(u128, Arrival)) -> Result<(), Failure> {
        tracing::warn!("a received file was damaged or removed before it was stored");
        self.note_mishap(notice!(
            "{} was damaged or removed on this computer before it was stored. Send it again, with everything \
             else that you sent at that time, and check the drive that Safelight's data folder is on",
            arrival.name
        ));
        self.apply(self.discard(*id)?)
    }

    pub(crate) fn note_mishap(&self, what: Notice) {
        self.state.lock().mishap = Some((Instant::now(), what));
    }

    /// Removes old clutter, and uploads that nobody finishes. Whole files never expire.
    fn expire(&self, now_ms: u64) -> Result<(), Failure> {
        let is_old = |Staged { arrival, .. }: &Staged| match arrival.stage {
            Stage::Partial(_) => age(arrival, now_ms) >= EXPIRY,
            Stage::Clutter => age(arrival, now_ms) >= CLUTTER_KEPT,
            Stage::Whole | Stage::Unnamed => false,
        };
        let old: Vec<_> = self
            .state
            .lock()
            .arrivals
            .iter()
            .filter_map(|(id, staged)| is_old(staged).then_some(*id))
            .collect();
        let changes = old.into_iter().map(|id| self.discard(id)).collect::<Result<Vec<_>, _>>()?;
        self.apply(changes.into_iter().flatten().collect())
    }
}
