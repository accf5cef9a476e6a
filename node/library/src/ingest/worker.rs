//! The thread of an ingest that reads the card: takes file after file, and decides where rolls begin and end.

use std::collections::{BTreeSet, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;

use rand_chacha::ChaCha20Rng;
use safelight_common::notice::public;
use safelight_common::{Failure, Notice, Progress, Reporter, notice, wall_millis};
use safelight_proto::id::VolumeId;
use tokio::runtime::Handle;

use super::age::Age;
use super::ahead::read_ahead;
use super::batch::{Batch, Tally};
use super::beside::NamedTogether;
use super::describe::Describer;
use super::error::IngestError;
use super::identify::{Identifier, source_mark};
use super::known::KnownFiles;
use super::listed::DELETED;
use super::named::{Named, conclude};
use super::options::Options;
use super::rolls::StopReason;
use super::survey::{Found, Source, Totals, sources_except, totals};
use super::suspects;
use super::{Ingest, Settings, Shoot, gaps};
use crate::checkout::copier::Copier;
use crate::checkout::staging::Staging;
use crate::context::Library;
use crate::lookup::custody::Custody;
use crate::tally::Fate;
use crate::walk::Skip;

/// See the module's documentation. Blocks.
pub struct Worker {
    pub(super) age: Age,
    pub(super) library: Arc<Library>,
    pub(super) shoot: Shoot,
    pub(super) settings: Settings,
    pub(super) reporter: Reporter,
    pub(super) runtime: Handle,
    pub(super) random: ChaCha20Rng,
    pub(super) known: KnownFiles,
    pub(super) beside: NamedTogether,
    pub(super) identifier: Identifier,
    pub(super) paths: Vec<PathBuf>,
    pub(super) batch: Batch,
    pub(super) total: Tally,
    pub(super) expected: Totals,
    pub(super) done: Totals,
    /// Volumes that failed: for good, or until a batch was stored without them, where they were only full.
    pub(super) broken: BTreeSet<VolumeId>,
    pub(super) crowded: BTreeSet<VolumeId>,
    /// How often a batch has lost its room to another writer since one was last stored.
    pub(super) lost_races: u32,
    /// What the last of them said.
    pub(super) last_fault: Notice,
    pub(super) ingested_ms: u64,
    pub(super) first: Vec<u8>,
    /// Several paths were named, and may have equal names.
    pub(super) several: bool,
    pub(super) options: Options,
    pub(super) describer: Describer,
    /// Writes what is read for the working folder.
    pub(super) copier: Copier,
    /// From then on rolls are planned with room for thumbnails.
    pub(super) has_met_photos: bool,
    /// Room was waited for and did not come, so the next files do not wait for it.
    pub(super) has_waited_in_vain: bool,
    /// Whether every studio reads compressed files, once that was asked.
    pub(super) may_compress: Option<bool>,
}

impl Worker {
    /// A worker that has done nothing. Made on a thread of the runtime.
    pub fn new(
        library: Arc<Library>,
        shoot: Shoot,
        request: &Ingest,
        settings: Settings,
        reporter: Reporter,
        random: ChaCha20Rng,
    ) -> Self {
        let runtime = Handle::current();
        let known = KnownFiles::new(
            Arc::clone(&library.engine),
            runtime.clone(),
            &shoot.name,
            request.options.are_edits,
        );
        Self {
            library,
            shoot,
            settings,
            reporter,
            runtime,
            random,
            known,
            beside: NamedTogether::default(),
            identifier: Identifier::default(),
            paths: request.paths(),
            batch: Batch::default(),
            total: Tally::default(),
            expected: Totals::default(),
            done: Totals::default(),
            broken: BTreeSet::new(),
            crowded: BTreeSet::new(),
            lost_races: 0,
            last_fault: Notice::default(),
            ingested_ms: wall_millis(),
            first: Vec::new(),
            several: false,
            describer: Describer::new(&request.options, &request.paths()),
            options: request.options.clone(),
            copier: Copier::default(),
            has_met_photos: false,
            has_waited_in_vain: false,
            may_compress: None,
            age: Age::new(request),
        }
    }

    /// Takes in everything under `paths`, with a copy in `staging`.
    pub fn run(&mut self, paths: &[PathBuf], staging: Option<Arc<Staging>>) -> Result<Tally, Failure> {
        let except = self.settings.except.clone();
        self.describer.marks = paths
            .iter()
            .map(|path| self.options.drive_mark.unwrap_or_else(|| source_mark(path, self.ingested_ms)))
            .collect();
        let mut cards = None;
        let walk: Box<dyn Iterator<Item = (usize, Found)>> = match self.settings.files.clone() {
            Some(files) => {
                files.iter().for_each(|file| self.expected.add(file.len));
                Box::new(files.into_iter().map(|file| (file.root, Found::File(file))))
            }
            None => {
                let files;
                (self.expected, files) = totals(paths, &except, || self.reporter.is_cancelled());
                if self.settings.listed.is_some() {
                    Box::new(sources_except(paths, &except))
                } else {
                    let named = paths.iter().cloned().zip(files).collect();
                    cards = Some(self.runtime.block_on(gaps::open(&self.library, named, &self.shoot.name)));
                    Box::new(read_ahead(sources_except(paths, &except)))
                }
            }
        };
        self.copier = staging.map(|staging| Copier::start(staging, self.expected.bytes)).unwrap_or_default();
        let taken = self.take_all(paths, walk);
        // Before the card leaves the backlog, so that a crash cannot lose both.
        if let Ok(taken) = &taken {
            self.runtime.block_on(suspects::report(&self.library, taken, &self.shoot.name));
        }
        match (cards, &taken) {
            (Some(cards), Ok(taken)) => {
                self.runtime.block_on(gaps::conclude(&self.library, cards, taken, &self.shoot.name))
            }
            (Some(cards), Err(_)) => self.runtime.block_on(gaps::abandon(&self.library, cards)),
            (None, _) => {}
        }
        let taken = taken?;
        self.copier.finish();
        if taken.other_copies > 0 {
            self.reporter.notice(suspects::other_copies(taken.other_copies));
        }
        self.describer.unused_clocks().for_each(|sentence| self.reporter.notice(sentence));
        Ok(taken)
    }

    fn take_all(
        &mut self,
        paths: &[PathBuf],
        mut walk: impl Iterator<Item = (usize, Found)>,
    ) -> Result<Tally, Failure> {
        // Later than all that was taken in before, whatever this machine's clock says.
        let before = self
            .runtime
            .block_on(self.library.engine.core.ask(|node| node.last_timestamp()))
            .map_err(Failure::from)?;
        self.ingested_ms = self.ingested_ms.max(before.millis() + 1);
        self.several = paths.len() > 1;
        let mut named: Vec<Named> = paths.iter().map(|path| Named::new(path)).collect();
        let mut again = VecDeque::new();
        loop {
            let next = again.pop_front().map(Found::File).or_else(|| {
                let (root, found) = walk.next()?;
                named[root].note(&found);
                Some(found)
            });
            let (current, outcome) = match next {
                Some(Found::File(source)) if self.pass_over(&source) => continue,
                Some(Found::File(source)) => {
                    self.shoot.archive_rank =
                        self.age.note(&self.library.engine, &source.path, wall_millis());
                    let outcome = self.take(&source);
                    (Some(source), outcome)
                }
                None => (None, self.commit()),
                Some(other) => {
                    self.leave_out(other);
                    continue;
                }
            };
            match outcome {
                Ok(()) if current.is_none() => return conclude(&named, std::mem::take(&mut self.total)),
                Ok(()) => {}
                Err(StopReason::Volume(fault)) => {
                    let sources = self.give_up(fault)?;
                    current.into_iter().for_each(|source| again.push_front(source));
                    sources.into_iter().rev().for_each(|source| again.push_front(source));
                }
                Err(StopReason::Room(no_room)) => {
                    self.batch.sources.iter().for_each(|source| self.total.lack(source.root));
                    self.out_of_room(&no_room);
                }
                Err(StopReason::Stop(failure)) => return Err(self.stop(failure)),
            }
        }
    }

    /// Counts a file that need not be taken in, if it is one.
    fn pass_over(&mut self, source: &Source) -> bool {
        let listed = self.settings.listed.as_ref().and_then(|listed| listed.passes_over(source));
        let elsewhere = || Some((*self.settings.of_other_shoots.get(&source.path)?, Custody::Kept));
        let Some((content, custody)) = listed.map(|file| (file.content, file.custody)).or_else(elsewhere)
        else {
            return false;
        };
        self.expected.files = self.expected.files.saturating_sub(1);
        self.expected.bytes = self.expected.bytes.saturating_sub(source.len);
        if custody == Custody::Deleted {
            self.total.by_rule.count(Fate::LeftOut(DELETED), 1);
        } else {
            self.total.known += 1;
            self.total.took(source.root);
            self.total.passed_over.push(content);
        }
        true
    }

    /// What the walk found and is no file to take in.
    fn leave_out(&mut self, found: Found) {
        match found {
            Found::Failed(path, error) => self.total.fail(path, error),
            Found::LeftOut(path, skip) => {
                self.total.by_rule.count(Fate::LeftOut(skip.rule()), skip.files());
                match skip {
                    Skip::Litter(name, _) => drop(self.total.left_out.insert(name)),
                    Skip::Home => self.reporter.notice(format!("Skipped in {path}: {skip}")),
                    _ => self.reporter.notice(format!("{path} is left out: {skip}")),
                }
            }
            // Told at the end, with the path's other files.
            Found::File(_) | Found::Nothing(_) => {}
        }
    }

    fn stop(&mut self, failure: Failure) -> Failure {
        self.drop_pieces();
        self.batch = Batch::default();
        let stored = self.total.new + self.total.known;
        match stored {
            0 => failure,
            _ => Failure {
                message: notice!("{} ({} files were stored before)", failure.message, public(&stored)),
                ..failure
            },
        }
    }

    pub(super) fn check_cancelled(&self) -> Result<(), Failure> {
        match self.reporter.is_cancelled() {
            true => Err(IngestError::Interrupted.into()),
            false => Ok(()),
        }
    }

    /// Tells how far it is, with `more` bytes of the file in work.
    pub(super) fn report(&self, more: u64) {
        self.report_with(more, None);
    }

    pub(super) fn report_with(&self, more: u64, note: Option<String>) {
        let bytes_done = self.done.bytes + more;
        self.reporter.progress(Progress {
            seconds_left: None,
            phase: "reading".into(),
            bytes_done,
            bytes_total: Some(self.expected.bytes.max(bytes_done)),
            files_done: self.done.files,
            files_total: Some(self.expected.files.max(self.done.files)),
            note,
        });
    }
}
