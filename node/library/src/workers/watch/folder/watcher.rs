//! What is done after a look at a folder: take in what has settled, write down the moment, and report the rest.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash as _, Hasher};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::clutter::SET_ASIDE;
use safelight_common::units::plain;
use safelight_common::{Failure, Notice, blocking, notice, timing};
use safelight_core::node::Node;
use safelight_proto::id::Hash;
use safelight_proto::journal::Subject;
use safelight_store::db::backlog::Inlet;
use safelight_store::db::working::{Presence, WorkingFile};

use super::super::account::Account;
use super::super::catalogs::{Snapshots, last_kept};
use super::super::edits;
use super::super::gathered::Gathered;
use super::super::guard::Guard;
use super::super::round::{Round, adopt};
use super::super::settling::Settling;
use super::LONGEST;
use super::gathering::{ONLY_HERE, simple};
use crate::backlog::file_gap;
use crate::context::Library;
use crate::folders::look::{Look, Seen, Within, record_of};
use crate::folders::refill::inherit;
use crate::lookup::custody::{Custody, custody, is_recoverable};
use crate::store::with_store;
use crate::tally::Fate;
use crate::watches::{WatchState, WatchTarget, WatchedFolder};

/// Between two checks against the library: so many times as long as one takes.
const CHECK_FACTOR: u32 = 30;
/// The catalog of a move or a packing is waited for so long.
const CATALOG_TIMEOUT: Duration = Duration::from_secs(10);

pub struct Watcher<'a> {
    pub library: &'a Arc<Library>,
    pub(super) subject: WatchTarget,
    inlet: Inlet,
    pub folder: &'a Path,
    /// `None` for the working folder.
    pub watched: Option<&'a WatchedFolder>,
    pub settling: Settling,
    pub gathered: Gathered,
    /// Why the gathered edits were not taken in.
    pub(super) unsent: Option<Notice>,
    guard: Guard<'a>,
    displaced: Vec<WorkingFile>,
    /// Contents of recorded files that the library no longer has.
    pub(super) lacking: HashMap<Hash, Custody>,
    /// The library's [`losses`] when it had all of them.
    checked: Option<u64>,
    /// A version of the manifest, and its losses.
    losses: Option<(u64, u64)>,
    next_check: Instant,
    /// The state of the whole folder, if nothing was amiss. Only then a look at a part of it will do.
    pub(super) plain: Option<WatchState>,
}

impl<'a> Watcher<'a> {
    pub async fn new(
        library: &'a Arc<Library>,
        subject: WatchTarget,
        folder: &'a Path,
        watched: Option<&'a WatchedFolder>,
    ) -> Self {
        let guard =
            Guard::new(library, folder, if watched.is_some() { Subject::Watched } else { Subject::Working });
        let (settling, displaced, lacking, checked, losses, plain) = Default::default();
        Self {
            library,
            inlet: subject.inlet(),
            subject,
            folder,
            watched,
            settling,
            gathered: Gathered::open(library, folder).await,
            unsent: None,
            guard,
            displaced,
            lacking,
            checked,
            losses,
            next_check: Instant::now(),
            plain,
        }
    }

    /// The losses of the library, if the records are to be checked against them.
    pub async fn due_check(&mut self) -> Result<Option<u64>, Failure> {
        let (before, is_due) = (self.losses, self.next_check <= Instant::now());
        let now = self.library.engine.core.ask(move |node| {
            let version = node.manifest().version();
            before
                .filter(|(known, _)| *known == version || !is_due)
                .unwrap_or_else(|| (version, losses(node)))
        });
        let (_, losses) = *self.losses.insert(now.await?);
        Ok((self.checked != Some(losses) && is_due).then_some(losses))
    }

    pub async fn fillings(&self) -> u64 {
        if self.watched.is_some() {
            return 0;
        }
        if let Err(failure) = inherit(self.library).await {
            tracing::debug!(%failure, "the working folder of the former studio is noted later");
        }
        *self.library.working.lock().await
    }

    pub fn is_done(&self) -> bool {
        !self.settling.waits()
    }

    /// Deals with a look at the whole folder; whether all is done. Before that, checks the records against the library's losses.
    pub async fn round(&mut self, look: &Look, check: Option<u64>) -> bool {
        let _alone = self.working_round().await;
        self.plain = None;
        let round = async {
            let mut known = self.records(None).await?;
            if let Some(watched) = self.watched.filter(|_| known.is_empty() && !look.files.is_empty()) {
                adopt(&self.library.engine, watched, look).await?;
                (known, self.checked) = (self.records(None).await?, None);
            }
            if let Some(losses) = check {
                self.check(&known).await?;
                self.checked = self.lacking.is_empty().then_some(losses);
            }
            let (account, changed) = Account::of(look, self.shoot(), &known, &self.lacking);
            self.take(look, &known, account, changed).await
        };
        match round.await {
            Ok(is_done) => is_done,
            Err(failure) => {
                self.settling.try_again();
                self.report_trouble(failure.message).await;
                false
            }
        }
    }

    /// The same for a look at a part. Fails where that is not enough: it does for edits, and for new files beside their photos.
    pub async fn round_within(&mut self, look: &Look) -> Result<bool, ()> {
        let _alone = self.working_round().await;
        let (whole, known) =
            (self.plain.clone().ok_or(())?, self.records(look.within.clone()).await.map_err(drop)?);
        let (mut account, changed) = Account::of(look, self.shoot(), &known, &self.lacking);
        let (is_simple, recorded) =
            (simple(&known), |file: &Seen| record_of(&known, file.source.name_bytes()));
        let has_all = look.files.iter().filter(|file| recorded(file).is_some()).count()
            == known
                .iter()
                .filter(|file| matches!(file.presence, Presence::There | Presence::Missing))
                .count();
        if !(has_all && account.is_plain() && changed.iter().all(|file| is_simple(file))) {
            return Err(());
        }
        let (mut tally, edited) =
            (whole.tally, changed.iter().filter(|file| recorded(file).is_some()).count() as u64);
        (tally.found, tally.known) = (tally.found.saturating_sub(edited), tally.known.saturating_sub(edited));
        account.tally = tally;
        self.take(look, &known, account, changed).await.map_err(|_| self.settling.try_again())
    }

    pub(super) async fn working_round(&self) -> Option<tokio::sync::MutexGuard<'a, ()>> {
        match self.watched {
            Some(_) => None,
            None => Some(self.library.watches.working_round.lock().await),
        }
    }

    /// Takes in the `changed` files that have settled; whether all is done.
    async fn take(
        &mut self,
        look: &Look,
        known: &[WorkingFile],
        mut account: Account<'_>,
        mut changed: Vec<&Seen>,
    ) -> Result<bool, Failure> {
        changed.retain(|file| !self.gathered.has(file));
        let may_gather = self.may_gather(look, known, &changed);
        let (count, settled) = (changed.len() as u64, self.settling.settled(changed, Instant::now()));
        let inspected = self.guard.inspect(look, known, &settled).await;
        if self.guard.holds() {
            (self.settling, self.plain) = Default::default();
            account.hold(count);
            self.report(&account, WatchState::default()).await;
            return Ok(false);
        }
        inspected?;
        let settled = if may_gather { self.gather(known, settled).await } else { settled };
        let is_at_rest = self.settling.is_at_rest(Instant::now()) && self.gathered.saves().is_empty();
        let (mut failed, mut course) =
            self.ingest(look, known, &account, settled.clone(), is_at_rest).await?;
        for file in &settled {
            let (failure, before) =
                (failed.remove(&file.source.path), record_of(known, file.source.name_bytes()));
            account.tally.count(Fate::Known, failure.is_none().into());
            self.plain.iter_mut().for_each(|whole| {
                whole.tally.count(Fate::Known, (failure.is_none() && before.is_none()).into())
            });
            self.settling.conclude(&file.source.path, failure);
        }
        if !settled.is_empty() && look.within.is_none() {
            self.checked = None;
            if !self.lacking.is_empty() {
                self.next_check = Instant::now();
            }
        }
        if let Some(whole) = self.plain.as_ref().filter(|_| look.within.is_some()) {
            (course.missing, course.notes) = (whole.missing, whole.notes.clone());
        } else if look.skipped.contains(Path::new(SET_ASIDE)) {
            let folder = plain(&self.folder.join(SET_ASIDE).display().to_string());
            course.notes.push(notice!(
                "set-aside",
                "going back has put files into {}, which is not backed up and may hold the only copy of \
                 your latest work. Take out what you need before you delete that folder",
                folder
            ));
        }
        let is_recorded = !is_at_rest || self.write_moment(look, known, &mut course).await;
        let is_done = is_recorded && self.is_done() && !account.is_paused;
        if !is_recorded || self.settling.has_failures() {
            self.plain = None;
        } else if look.within.is_none() && is_done && account.is_plain() {
            self.plain = Some(WatchState { tally: account.tally.clone(), ..course.clone() });
        }
        if !self.settling.waits() && !account.is_paused && !look.files.iter().any(|file| file.lock.is_some())
        {
            account.open_catalog = None;
        }
        self.report(&account, course).await;
        Ok(is_done)
    }

    /// Gives why files were not taken in.
    pub(super) async fn ingest(
        &mut self,
        look: &Look,
        known: &[WorkingFile],
        account: &Account<'_>,
        settled: Vec<Seen>,
        is_at_rest: bool,
    ) -> Result<(HashMap<std::path::PathBuf, Notice>, WatchState), Failure> {
        let (library, scratch, mut displaced) =
            (self.library, self.library.scratch.clone(), std::mem::take(&mut self.displaced));
        let (snapshots, ready, unsound) = blocking(move || Snapshots::take(&scratch, settled)).await;
        let mut round = Round {
            library,
            folder: self.folder,
            look,
            known,
            lacking: &self.lacking,
            is_at_rest,
            displaced: &mut displaced,
            failed: HashMap::new(),
            course: WatchState::default(),
        };
        let taking = async {
            match self.watched {
                Some(watched) => round.take_watched(watched, &ready).await,
                None => edits::take_in(&mut round, &ready).await,
            }
        };
        // Files become overdue also while a slow or hanging drive is read.
        let reporting = async {
            loop {
                tokio::time::sleep(timing().folder_rescan).await;
                self.report(account, WatchState { taken: 0, ..library.watches.course(&self.subject) }).await;
            }
        };
        tokio::select! {
            taken = taking => taken?,
            () = reporting => {}
        }
        let mut failed: HashMap<_, _> =
            round.failed.into_iter().map(|(path, why)| (snapshots.original(path), why)).collect();
        for (file, error) in unsound {
            let why = notice!(
                "{}. {}",
                Notice::of_error(&error),
                last_kept(record_of(known, file.source.name_bytes()))
            );
            failed.insert(file.source.path, why);
        }
        let course = round.course;
        self.displaced = if is_at_rest { Vec::new() } else { displaced };
        blocking(move || drop(snapshots)).await;
        Ok((failed, course))
    }

    /// Whether the history has the folder as it is.
    async fn write_moment(&self, look: &Look, before: &[WorkingFile], course: &mut WatchState) -> bool {
        let has_new_missing = look.within.is_none()
            && course.missing > 0
            && before.iter().all(|file| file.presence != Presence::Missing);
        let written = async {
            self.guard.at_rest(look, self.records(look.within.clone()).await?, has_new_missing).await
        };
        let Err(failure) = written.await else { return true };
        course.notes.push(notice!(
            "history-unwritten",
            "where files lie in {} is not backed up at present: {}",
            plain(&self.folder.display().to_string()),
            failure.message
        ));
        false
    }

    /// The files as they were when the library last had them, sorted by path.
    pub async fn records(&self, within: Option<Within>) -> Result<Vec<WorkingFile>, Failure> {
        let watched = self.watched.cloned();
        // What was seen of an ingest's copies is recorded once this is free.
        let _alone = if watched.is_none() { Some(self.library.working.lock().await) } else { None };
        with_store(&self.library.engine, move |store| {
            store.files_within(
                watched.as_ref().map(|one| (one.path.as_path(), one.shoot.as_str())),
                within.as_ref(),
            )
        })
        .await
    }

    /// Finds the recorded files that were deleted from the library, or lost by it.
    async fn check(&mut self, known: &[WorkingFile]) -> Result<(), Failure> {
        let there = || known.iter().filter(|file| file.presence == Presence::There).map(|file| file.content);
        let begun = Instant::now();
        let mut found = custody(&self.library.engine, there().collect(), is_recoverable).await?;
        self.next_check = begun + LONGEST.min(begun.elapsed() * CHECK_FACTOR);
        let is_news = |hash: &Hash| found[hash] != Custody::Kept && !self.lacking.contains_key(hash);
        let doubted: Vec<_> = there().filter(|content| is_news(&content.hash)).collect();
        if !doubted.is_empty() {
            let engine = &self.library.engine;
            engine
                .core
                .until(CATALOG_TIMEOUT, |node| node.has_synced_with_all() && node.missing_catalogs() == 0)
                .await?;
            crate::index::catch_up(engine).await?;
            found.extend(custody(&self.library.engine, doubted, is_recoverable).await?);
        }
        self.lacking = found.into_iter().filter(|(_, custody)| *custody != Custody::Kept).collect();
        Ok(())
    }

    async fn report(&self, account: &Account<'_>, mut course: WatchState) {
        let mut before = self.library.backlog.gaps(&self.inlet);
        before.retain(|_, gap| gap.reason.code() != ONLY_HERE);
        let (mut gaps, tally) = account.with(&self.settling, before);
        gaps.extend(self.gathered_gaps(account));
        course.notes.extend(account.open_catalog.clone().filter(|note| !course.notes.contains(note)));
        self.library.watches.note(self.subject.clone(), WatchState { tally, ..course });
        self.library.backlog.report(vec![(self.inlet.clone(), gaps)]).await;
    }

    /// The folder as a whole cannot be dealt with, so what was missing before still is.
    pub async fn report_trouble(&self, why: Notice) {
        let mut gaps = self.library.backlog.gaps(&self.inlet);
        let reason = notice!("nothing new in this folder is backed up: {}", why);
        gaps.insert(self.folder.display().to_string(), file_gap(reason, self.shoot()));
        self.library
            .watches
            .note(self.subject.clone(), WatchState { problem: Some(why), ..WatchState::default() });
        self.library.backlog.report(vec![(self.inlet.clone(), gaps)]).await;
    }

    pub(super) fn shoot(&self) -> Option<&'a str> {
        self.watched.map(|watched| watched.shoot.as_str())
    }
}

/// A number that changes when files are deleted, moved or lost, and not when some are added.
fn losses(node: &Node) -> u64 {
    let (manifest, mut hasher) = (node.manifest(), DefaultHasher::new());
    for (roll, _) in manifest.rolls() {
        let state = (manifest.is_shown(roll), manifest.hidden(roll), is_recoverable(node, &roll.roll));
        if !(state.0 && state.1.is_empty() && state.2) {
            (roll.roll, state).hash(&mut hasher);
        }
    }
    hasher.finish()
}
