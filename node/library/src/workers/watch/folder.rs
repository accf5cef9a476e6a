//! One folder, looked through again and again. While neither it nor the library changes, that costs no more than the look.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, blocking};
use safelight_engine::settings::working_folder;
use safelight_platform::path::real;
use safelight_platform::watch::ChangeHints;
use safelight_proto::id::Hash;
use safelight_store::db::backlog::Inlet;
use safelight_store::db::working::{Presence, WorkingFile};

use super::account::Account;
use super::edits;
use super::look::{Look, Scope, look};
use super::round::{Round, adopt};
use super::settling::{SETTLED, Settling};
use crate::backlog::file_gap;
use crate::context::Library;
use crate::lookup::custody::{Custody, custody, is_recoverable};
use crate::tally::Fate;
use crate::watches::{WatchState, WatchTarget, WatchedFolder};
use crate::working::{WorkingError, staging};

/// Between two looks when the system tells of no change: this, or so many times as long as a look takes.
const RESCAN: Duration = Duration::from_secs(10);
const RESCAN_FACTOR: u32 = 100;
/// The same when it does.
const REST: Duration = Duration::from_secs(1);
const REST_FACTOR: u32 = 5;
/// No pause is longer. Those after failures double up to it, and a first look that takes longer is told of.
const LONGEST: Duration = Duration::from_secs(600);
/// A later look hangs when it takes this, and `RESCAN_FACTOR` times as long as the one before.
const HANGS: Duration = Duration::from_secs(30);
/// Between two checks against the library: so many times as long as one takes.
const CHECK_FACTOR: u32 = 30;
/// The index of known files follows a move or a packing within this time.
const INDEX_LAG: Duration = Duration::from_secs(4);

struct Watcher<'a> {
    library: &'a Arc<Library>,
    subject: WatchTarget,
    inlet: Inlet,
    folder: &'a Path,
    /// `None` for the working folder.
    watched: Option<&'a WatchedFolder>,
    settling: Settling,
    /// Contents of recorded files that the library no longer has.
    lacking: HashMap<Hash, Custody>,
    /// The version of the manifest at which it had all of them.
    checked: Option<u64>,
    next_check: Instant,
}

/// Takes in what appears in a folder that is `watched`, or else in the working folder.
pub async fn keep(
    library: &Arc<Library>,
    subject: WatchTarget,
    folder: &Path,
    watched: Option<&WatchedFolder>,
) {
    let mut watcher = Watcher {
        library,
        inlet: subject.inlet(),
        subject,
        folder,
        watched,
        settling: Settling::default(),
        lacking: HashMap::new(),
        checked: None,
        next_check: Instant::now(),
    };
    let (events, scope) = (
        Arc::new(ChangeHints::default()),
        Scope::with_folders_of(&watcher.records().await.unwrap_or_default()),
    );
    // How the folder looked when all was done, and when to try again where that failed.
    let (mut done, mut again, mut backoff, mut patience) = (None, None, RESCAN, LONGEST);
    while let Ok(version) = library.core.ask(|node| node.manifest().version()).await {
        if again.take_if(|again| *again <= Instant::now()).is_some() {
            done = None;
            watcher.settling.try_again();
        }
        // Files may have been put there and removed again between two looks.
        let fillings = if watched.is_none() { *library.working.lock().await } else { 0 };
        let begun = Instant::now();
        let look = watcher.look(&events, scope.clone(), patience).await;
        let (cost, mark) = (begun.elapsed(), look.as_ref().ok().map(|look| (look.mark, fillings)));
        let check = (watcher.checked != Some(version) && watcher.next_check <= begun).then_some(version);
        let outcome = match look {
            Ok(_) if done == mark && check.is_none() && cost < patience => Ok(()),
            Ok(look) => watcher.round(&look, check).await.map_err(|failure| failure.message),
            Err(why) => Err(why),
        };
        done = mark.filter(|_| outcome.is_ok() && !watcher.settling.waits());
        if !watcher.settling.has_failures() {
            (again, backoff) = (None, RESCAN);
        } else if again.is_none() {
            (again, backoff) = (Some(Instant::now() + backoff), LONGEST.min(2 * backoff));
        }
        if let Err(why) = outcome {
            watcher.report_trouble(why).await;
        }
        let rescan = (cost * RESCAN_FACTOR).clamp(RESCAN, LONGEST);
        patience = rescan.max(HANGS);
        tokio::select! {
            () = tokio::time::sleep(if watcher.settling.waits() { SETTLED - REST } else { rescan }) => {}
            () = events.changed() => {}
        }
        tokio::time::sleep((cost * REST_FACTOR).clamp(REST, LONGEST)).await;
    }
}

impl<'a> Watcher<'a> {
    async fn look(
        &self,
        events: &Arc<ChangeHints>,
        mut scope: Scope,
        patience: Duration,
    ) -> Result<Look, String> {
        let (folder, events, is_working) =
            (self.folder.to_owned(), Arc::clone(events), self.watched.is_none());
        let working = working_folder(&self.library.store).filter(|_| !is_working);
        let mut looking = std::pin::pin!(blocking(move || {
            if is_working && !staging::is_marked(&folder) {
                return Err(WorkingError::FolderGone { path: folder.display().to_string() }.to_string());
            }
            let folder =
                folder.canonicalize().ok().filter(|folder| folder.is_dir()).ok_or("it is not there")?;
            scope.working = working.as_deref().map(real);
            let look = look(&folder, &scope);
            events.listen(&folder, look.files.iter().map(|file| file.source.path.as_path()));
            Ok(look)
        }));
        if let Ok(look) = tokio::time::timeout(patience, &mut looking).await {
            return look;
        }
        self.report_trouble("its drive does not answer".into()).await;
        looking.await
    }

    /// Takes in what has settled and reports the rest; before that, checks the records against a version of the library.
    async fn round(&mut self, look: &Look, check: Option<u64>) -> Result<(), Failure> {
        let mut known = self.records().await?;
        if let Some(watched) = self.watched.filter(|_| known.is_empty() && !look.files.is_empty()) {
            adopt(&self.library.engine, watched, look).await?;
            (known, self.checked) = (self.records().await?, None);
        }
        if let Some(version) = check {
            self.check(&known).await?;
            self.checked = self.lacking.is_empty().then_some(version);
        }
        let (mut account, changed) = Account::of(look, self.shoot(), &known, &self.lacking);
        let settled = self.settling.settled(changed, Instant::now());
        let (mut failed, course) = {
            let (library, folder, lacking) = (self.library, self.folder, &self.lacking);
            let mut round = Round {
                library,
                folder,
                look,
                known: &known,
                lacking,
                failed: HashMap::new(),
                course: WatchState::default(),
            };
            let taking = async {
                match self.watched {
                    Some(watched) => round.take_watched(watched, &settled).await,
                    None => edits::take_in(&mut round, &settled, !self.settling.waits()).await,
                }
            };
            // Files become overdue also while a slow or hanging drive is read.
            let reporting = async {
                loop {
                    tokio::time::sleep(RESCAN).await;
                    self.report(&account, WatchState { taken: 0, ..library.watches.course(&self.subject) })
                        .await;
                }
            };
            tokio::select! {
                taken = taking => taken?,
                () = reporting => {}
            }
            (round.failed, round.course)
        };
        for file in &settled {
            let failure = failed.remove(&file.source.path);
            account.tally.count(Fate::Known, failure.is_none().into());
            self.settling.conclude(&file.source.path, failure);
        }
        if !settled.is_empty() {
            self.checked = None;
            if !self.lacking.is_empty() {
                self.next_check = Instant::now();
            }
        }
        self.report(&account, course).await;
        Ok(())
    }

    /// The files as they were when the library last had them, sorted by path.
    async fn records(&self) -> Result<Vec<WorkingFile>, Failure> {
        let store = Arc::clone(&self.library.store);
        Ok(match self.watched.cloned() {
            Some(WatchedFolder { path, shoot, .. }) => {
                blocking(move || store.watched_files(path.as_path(), &shoot)).await?
            }
            None => {
                // What was seen of an ingest's copies is recorded once this is free.
                let _alone = self.library.working.lock().await;
                blocking(move || store.working_files(|_| true)).await?
            }
        })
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
            tokio::time::sleep(INDEX_LAG).await;
            found.extend(custody(&self.library.engine, doubted, is_recoverable).await?);
        }
        self.lacking = found.into_iter().filter(|(_, custody)| *custody != Custody::Kept).collect();
        Ok(())
    }

    async fn report(&self, account: &Account<'_>, course: WatchState) {
        let (gaps, tally) = account.with(&self.settling, self.library.backlog.gaps(&self.inlet));
        self.library.watches.note(
            self.subject.clone(),
            WatchState { tally, open_catalog: account.open_catalog.clone(), ..course },
        );
        self.library.backlog.report(vec![(self.inlet.clone(), gaps)]).await;
    }

    /// The folder as a whole cannot be dealt with, so what was missing before still is.
    async fn report_trouble(&self, why: String) {
        let mut gaps = self.library.backlog.gaps(&self.inlet);
        let reason = format!("nothing new in this folder is backed up: {why}");
        gaps.insert(self.folder.display().to_string(), file_gap(reason, self.shoot()));
        self.library
            .watches
            .note(self.subject.clone(), WatchState { problem: Some(why), ..WatchState::default() });
        self.library.backlog.report(vec![(self.inlet.clone(), gaps)]).await;
    }

    fn shoot(&self) -> Option<&'a str> {
        self.watched.map(|watched| watched.shoot.as_str())
    }
}
