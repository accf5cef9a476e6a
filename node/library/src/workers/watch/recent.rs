//! `keep.local`: shoots of the last months are whole in the working folder, wherever they were taken in.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{DEFAULT_TIMEOUT, Failure, Reporter, Signal, notice, timing, wall_millis};
use safelight_engine::tasks::{Job, Next, Worker};

use crate::browse::index;
use crate::checkout::folder::Folder;
use crate::checkout::job::Part;
use crate::checkout::{Checkout, Manner};
use crate::context::Library;
use crate::layout::Revisions;
use crate::naming::Rules;
use crate::shoots::{ShootView, list_shoots, title};
use crate::store::with_store;
use crate::watches::{WatchState, WatchTarget};

/// A fetch that failed may have downloaded much, so the pause after it doubles up to this.
const MAX_BACKOFF: Duration = Duration::from_secs(3600);

/// Fetches the shoots with a photo that was taken within `span`.
pub struct RecentShoots {
    library: Arc<Library>,
    span: Duration,
    fetched: HashSet<String>,
    /// The version of manifest and names when all were fetched.
    done: Option<u64>,
    backoff: Duration,
}

impl RecentShoots {
    pub fn new(library: Arc<Library>, span: Duration) -> Self {
        Self { library, span, fetched: HashSet::new(), done: None, backoff: Duration::ZERO }
    }
}

impl Worker for RecentShoots {
    const JOB: Job = Job { name: "recent", activity: "fetching recent shoots" };

    fn signals(&self) -> Vec<&Signal> {
        [
            self.library.engine.activity(),
            vec![self.library.engine.names.changed(), self.library.engine.store.journal_changed()],
        ]
        .concat()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.library.engine;
        let revisions = with_store(engine, Revisions::read).await?;
        let version = Some(
            revisions.total()
                + engine.core.ask(|node| node.manifest().version()).await?
                + engine.names.version(),
        );
        // An ingest makes its own copy, with the names that it was asked for.
        if self.done == version || engine.scrubs.is_busy() {
            return Ok(Next::OnChange);
        }
        let outcome = round(&self.library, self.span, &revisions, &mut self.fetched).await;
        let problem = outcome.as_ref().err().map(|failure| failure.message.clone());
        self.library.watches.note(WatchTarget::Recent, WatchState { problem, ..WatchState::default() });
        let Ok(is_whole) = outcome else {
            self.backoff = (2 * self.backoff).clamp(timing().max_retry, MAX_BACKOFF);
            return Ok(Next::After(self.backoff));
        };
        self.backoff = Duration::ZERO;
        self.done = version.filter(|_| is_whole);
        Ok(Next::unless(is_whole))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().batch
    }
}

/// Whether all shoots are `done`, each by its files and how they lie.
async fn round(
    library: &Arc<Library>,
    span: Duration,
    revisions: &Revisions,
    done: &mut HashSet<String>,
) -> Result<bool, Failure> {
    let shoots = list_shoots(&library.engine).await?;
    // What a vault took in beyond its limit fills no drive before a studio has accepted it.
    let accepted = library.engine.core.ask(move |node| {
        let is_accepted = |shoot: &ShootView| !shoot.rolls.iter().any(|roll| node.waits_in_inbox(&roll.roll));
        shoots.into_iter().filter(is_accepted).collect::<Vec<_>>()
    });
    let mut shoots = accepted.await?;
    let all = shoots.len();
    let state =
        |shoot: &ShootView| format!("{} {}", index::name(shoot), revisions.of(&library.engine, shoot));
    *done = shoots.extract_if(.., |shoot| done.contains(&state(shoot))).map(|shoot| state(&shoot)).collect();
    let (since, mut problem) = (wall_millis() as i64 - span.as_millis() as i64, None);
    for (shoot, summary) in index::summaries(library, shoots).await? {
        if summary.taken_ms.is_some_and(|(_, last)| last >= since) {
            let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
            let checkout = Checkout::begin(&Folder::working(library)?, Manner::Background, &reporter).await?;
            if let Some(why) = checkout
                .bring(&title(&shoot), Part::News, Rules::of(&library.engine.store, None))
                .await
                .problem
            {
                problem = Some(Failure::new(notice!("{}: {}", title(&shoot), why)));
                continue;
            }
        }
        done.insert(state(&shoot));
    }
    problem.map_or(Ok(done.len() == all), Err)
}
