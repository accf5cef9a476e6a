//! Reads rolls, pass by pass, until every file is back or cannot come back.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::FutureExt;
use parking_lot::Mutex;
use safelight_common::notice::public;
use safelight_common::{Failure, NodeError, Reporter, blocking, notice};
use safelight_engine::Engine;
use safelight_engine::fetch::{Obstacle, RollSources, Source, SourceFailures, roll_sources};
use safelight_proto::id::{CodingId, Hash, RollId};
use safelight_proto::vocabulary::Site;

use super::Restore;
use super::document::{RestoreDoc, SourceDoc};
use super::error::RestoringError;
use super::files::{WantedFile, named_files};
use super::filter::Filter;
use super::in_folders::{InFolders, is_of_catalog};
use super::passes::{Job, next_roll, ready, runs};
use super::rehearsal::Rehearsal;
use super::spread::Spread;
use super::tally::Tally;
use super::target::Target;
use super::together::find_places;
use super::writer::{Results, Writer};
use crate::listing::as_of::AsOf;
use crate::listing::{Listing, shown};
use crate::shoots::{self, ShootView};

/// How often what is waited for is looked for.
const GLANCE: Duration = Duration::from_millis(250);

/// What came of an attempt to read a roll.
pub enum Attempt {
    /// All that was asked for was read.
    Read,
    /// It broke off, and why is known now: ask again.
    Moved,
    Not(Obstacle),
}

/// One restore: its target, what it learnt about sources, and what came of it.
pub struct Work<'a> {
    pub(super) engine: &'a Arc<Engine>,
    pub(super) reporter: &'a Reporter,
    pub(super) target: Arc<Target>,
    pub(super) troubles: SourceFailures,
    pub tally: Arc<Tally>,
    pub doc: RestoreDoc,
    /// Contents whose pieces could not be had.
    pub(crate) unreadable: HashSet<Hash>,
    pub(super) taken: BTreeMap<String, u64>,
    pub(super) wrong_codings: BTreeSet<CodingId>,
    /// A seal has failed, so their shards are hashed to find the damaged one.
    pub(super) suspect_codings: BTreeSet<CodingId>,
    /// Rolls may be kept on this computer's drives, and which were.
    pub(super) may_inherit: bool,
    pub(super) inherited: BTreeSet<RollId>,
    pub(super) library_bytes: Option<u64>,
    /// It waits while others work with the drives, and keeps to the limit of what comes in.
    pub polite: bool,
    /// It does not wait for other nodes' hours.
    pub urgent: bool,
    /// What a rehearsal takes note of; nothing when this is no rehearsal.
    pub rehearsal: Option<Rehearsal>,
    /// How long the caller was kept waiting so far, in all.
    waited: Duration,
}

impl<'a> Work<'a> {
    /// Nothing is back yet. `phase` is what it is called meanwhile.
    pub fn new(
        engine: &'a Arc<Engine>,
        target: Target,
        without: Vec<Site>,
        reporter: &'a Reporter,
        phase: &str,
    ) -> Self {
        Self {
            engine,
            reporter,
            may_inherit: target.dir().is_some() && without.is_empty(),
            inherited: BTreeSet::new(),
            library_bytes: None,
            target: Arc::new(target),
            troubles: SourceFailures::new(Arc::clone(engine), without, reporter.outlasts_outages_since),
            tally: Arc::new(Tally::new(reporter.clone(), phase)),
            doc: RestoreDoc::default(),
            unreadable: HashSet::new(),
            taken: BTreeMap::new(),
            wrong_codings: BTreeSet::new(),
            suspect_codings: BTreeSet::new(),
            polite: false,
            urgent: true,
            rehearsal: None,
            waited: Duration::ZERO,
        }
    }

    /// Makes the names durable and gives the document.
    pub async fn finish(mut self, began: Instant) -> Result<RestoreDoc, Failure> {
        let target = Arc::clone(&self.target);
        blocking(move || target.finish())
            .await
            .map_err(|error| Failure::caused(error, |reason| RestoringError::NotDurable { reason }))?;
        self.doc.files_failed.sort_by(|a, b| a.path.cmp(&b.path));
        self.doc.renamed.sort_by(|a, b| a.path.cmp(&b.path));
        let source = |(site, bytes)| SourceDoc { site, bytes };
        self.doc.sources = self.taken.into_iter().map(source).collect();
        self.doc.seconds = began.elapsed().as_secs_f64();
        Ok(self.doc)
    }

    /// Shows the names of a shoot's files to a filter, as far as its lists are here.
    pub(super) async fn look(
        &self,
        shoot: &ShootView,
        as_of: Option<AsOf>,
        filter: &mut Filter,
    ) -> Result<(), Failure> {
        let (lists, _) = self.catalogs_here(shoot.rolls.clone()).await?;
        let listing = Listing::as_of(self.engine, shoot, lists, as_of).await?;
        listing.files(shown(shoot)).for_each(|file| filter.look(&file.name));
        Ok(())
    }

    /// What puts a shoot before others: an editor's catalog in it, and then the date of its newest file.
    pub(super) async fn precedence(&self, shoot: &ShootView) -> Result<(bool, Option<i64>), Failure> {
        let (lists, _) = self.catalogs_here(shoot.rolls.clone()).await?;
        let entries = || lists.iter().flat_map(|(_, catalog)| &catalog.entries);
        Ok((
            entries().any(|entry| is_of_catalog(entry.path.as_bytes())),
            entries().filter_map(|entry| entry.modified_ns).max(),
        ))
    }

    /// Brings the files of one shoot back, those that are wanted.
    pub(super) async fn shoot(
        &mut self,
        shoot: &ShootView,
        folder: Option<&str>,
        request: &Restore,
        filter: &mut Filter,
        in_folders: &mut InFolders,
    ) -> Result<(), Failure> {
        let lists = self.lists(shoot, folder).await?;
        let listing = Listing::as_of(self.engine, shoot, lists, request.as_of).await?;
        let title = shoots::title(shoot);
        let only_latest = request.latest || request.as_of.is_some();
        let naming = (title.as_str(), request.name_template.as_ref());
        let files =
            named_files(&Vec::from_iter(listing.files(shown(shoot))), only_latest, naming, folder, filter);
        let files = in_folders.exchange(&title, files);
        drop(listing);
        self.tally.expect(files.len() as u64, files.iter().map(|file| file.wanted.len).sum());
        if filter.is_empty() {
            self.tally.withdraw(shoot.files(), shoot.bytes());
        }
        self.files(files).await.map(drop)
    }

    /// Brings these files back, each in the newest version that can be read; gives those that came.
    pub async fn files(&mut self, mut files: Vec<WantedFile>) -> Result<Vec<WantedFile>, Failure> {
        let mut came = Vec::new();
        while !files.is_empty() {
            for job in self.attempt(std::mem::take(&mut files)).await? {
                if job.came {
                    came.push(job.file);
                } else if self.unreadable.contains(&job.file.wanted.hash) {
                    files.extend(job.file.stand_in());
                }
            }
        }
        Ok(came)
    }

    async fn attempt(&mut self, mut files: Vec<WantedFile>) -> Result<Vec<Job>, Failure> {
        let (target, reporter, tally) =
            (Arc::clone(&self.target), self.reporter.clone(), Arc::clone(&self.tally));
        let (mut jobs, there) = blocking(move || {
            let mut there = Results::new();
            find_places(
                &mut files,
                |set| target.places(set),
                |number, file, kept| {
                    tally.written(file.wanted.len);
                    tally.file();
                    there.insert(number, Ok(Some(kept)));
                    !reporter.is_cancelled()
                },
            );
            (files.into_iter().map(Job::new).collect::<Vec<Job>>(), there)
        })
        .await;
        self.settle(&mut jobs, there);
        let mut assembled: Vec<Job> =
            jobs.extract_if(.., |job| !job.over && job.file.is_assembled()).collect();
        self.bring_directly(&mut jobs).await?;
        if !assembled.is_empty() {
            let writer = self.writer(&assembled);
            self.assemble(&mut assembled, &writer).await?;
        }
        Ok(jobs.into_iter().chain(assembled).collect())
    }

    fn writer(&self, jobs: &[Job]) -> Writer {
        Writer::start(Arc::clone(&self.target), jobs.iter().map(|job| &job.file), Arc::clone(&self.tally))
    }

    /// Writes files as their rolls are read.
    async fn bring_directly(&mut self, jobs: &mut [Job]) -> Result<(), Failure> {
        let writer = &self.writer(jobs);
        let empty: Vec<usize> = jobs
            .iter()
            .enumerate()
            .filter(|(_, job)| !job.over && job.next().is_none())
            .map(|(n, _)| n)
            .collect();
        let hand = writer.clone();
        blocking(move || empty.into_iter().all(|number| hand.bytes(number, Bytes::new()))).await;
        self.take_results(jobs, writer).await?;
        let mut later: BTreeMap<RollId, Obstacle> = BTreeMap::new();
        loop {
            self.check_cancelled()?;
            self.give_way().await?;
            match next_roll(jobs, |roll| later.contains_key(roll)) {
                Some(roll) => match self.pass(roll, jobs, writer).await? {
                    Attempt::Read | Attempt::Moved => {}
                    Attempt::Not(obstacle) => drop(later.insert(roll, obstacle)),
                },
                None if later.is_empty() => return Ok(()),
                None => {
                    self.give_up(&mut later, jobs, writer, |obstacle| !obstacle.hope);
                    if !later.is_empty() && !self.wait(&mut later).await? {
                        self.give_up(&mut later, jobs, writer, |_| true);
                    }
                }
            }
        }
    }

    /// Reads the pieces of `roll` whose turn it is.
    async fn pass(&mut self, roll: RollId, jobs: &mut [Job], writer: &Writer) -> Result<Attempt, Failure> {
        let pieces = ready(jobs, roll);
        if pieces.is_empty() {
            return Ok(Attempt::Not(Obstacle::new("other files come first", true)));
        }
        if let Some(spread) = self.inherit(roll, &pieces, writer).boxed().await?
            && spread.has_given_any()
        {
            spread.advance(jobs);
            self.take_results(jobs, writer).await?;
            return Ok(Attempt::Moved);
        }
        let hand = writer.clone();
        let mut spread = None;
        let attempt = self
            .read(roll, |reader| {
                let (runs, pieces) = runs(reader, pieces);
                let spread = spread.insert(Arc::new(Mutex::new(Spread::new(pieces))));
                let spread = Arc::clone(spread);
                let sink: Sink = Box::new(move |offset, bytes| spread.lock().write(offset, bytes, &hand));
                (runs, sink)
            })
            .await?;
        let mut beyond = BTreeSet::new();
        if let Some(spread) = spread {
            let spread = spread.lock();
            spread.advance(jobs);
            beyond.extend(spread.incomplete().filter(|_| matches!(attempt, Attempt::Read)));
        }
        self.take_results(jobs, writer).await?;
        for number in beyond {
            let why = notice!("the list of files does not match the stored data ({})", public(&roll.short()));
            self.lose(&mut jobs[number], number, writer, &why);
        }
        Ok(attempt)
    }

    /// Takes in what the writer finished.
    pub(super) async fn take_results(&mut self, jobs: &mut [Job], writer: &Writer) -> Result<(), Failure> {
        let results = writer.results().await.ok_or_else(broken_off)?;
        self.settle(jobs, results);
        if writer.is_full() {
            for job in jobs.iter_mut().filter(|job| !job.over) {
                job.over = true;
                self.fail(&job.file.shown, super::document::TARGET_FULL);
            }
        }
        Ok(())
    }

    /// Waits until one of the rolls can be read; `false` when the caller's patience is at its end.
    async fn wait(&mut self, later: &mut BTreeMap<RollId, Obstacle>) -> Result<bool, Failure> {
        loop {
            if let Some(obstacle) = later.values().find(|obstacle| obstacle.is_cap).or(later.values().next())
            {
                self.tally.waiting(obstacle);
            }
            if !self.pause(later.values().any(|obstacle| obstacle.is_outage)).await? {
                break;
            }
            let rolls: Vec<RollId> = later.keys().copied().collect();
            let known = move |node: &safelight_core::node::Node| -> Vec<_> {
                rolls.iter().map(|roll| (*roll, roll_sources(node, roll))).collect()
            };
            let known = self.engine.core.ask(known).await?;
            // A holder that is declared lost meanwhile is waited for no longer.
            for (roll, known) in &known {
                match known.as_ref().map(|known| self.troubles.obstacle(known)) {
                    Some(now) if now.is_cap => drop(later.insert(*roll, now)),
                    now => {
                        let is_outage = now.is_some_and(|now| now.is_outage);
                        later.entry(*roll).and_modify(|obstacle| obstacle.is_outage = is_outage);
                    }
                }
            }
            let may = |source: &Source| source.within_reach && self.troubles.may(source);
            let readable = |known: &RollSources| known.choose(may).is_some();
            let found = known.into_iter().filter(|(_, known)| known.as_ref().is_some_and(readable));
            let found: Vec<RollId> = found.map(|(roll, _)| roll).collect();
            if !found.is_empty() {
                later.retain(|roll, _| !found.contains(roll));
                self.tally.note(None);
                return Ok(true);
            }
        }
        self.tally.note(None);
        Ok(false)
    }

    /// Waits a moment; `false` when the caller's patience is at its end. An outage uses up none of it.
    pub async fn pause(&mut self, is_outage: bool) -> Result<bool, Failure> {
        if !is_outage {
            if self.waited >= self.reporter.patience() {
                return Ok(false);
            }
            self.waited += GLANCE;
        }
        tokio::select! {
            () = tokio::time::sleep(GLANCE) => {}
            () = self.reporter.cancelled() => self.check_cancelled()?,
        }
        Ok(true)
    }

    pub(crate) fn check_cancelled(&self) -> Result<(), Failure> {
        match self.reporter.is_cancelled() {
            true => Err(RestoringError::Interrupted.into()),
            false => Ok(()),
        }
    }
}

/// Takes plaintext with its offset; says whether to go on.
pub type Sink = Box<dyn FnMut(u64, &[u8]) -> bool + Send>;

fn broken_off() -> Failure {
    Failure::from(NodeError::broke_off("bringing photos back", "a worker ended"))
}
