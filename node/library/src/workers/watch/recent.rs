//! `keep.local`: shoots of the last months are whole in the working folder, wherever they were taken in.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{DEFAULT_TIMEOUT, Failure, Reporter, wall_millis};

use crate::browse::index;
use crate::context::Library;
use crate::naming::Rules;
use crate::shoots::{ShootView, list_shoots, title};
use crate::watches::{WatchState, WatchTarget};
use crate::working::WorkingError;
use crate::working::fill::WorkingCopy;
use crate::working::plan::WorkingCopyOptions;

/// Between two looks whether the library has changed, and after a failure; the latter doubles up to the third.
const ROUND: Duration = Duration::from_secs(5);
const AGAIN: Duration = Duration::from_secs(60);
const LONGEST: Duration = Duration::from_secs(3600);

/// Fetches the shoots with a photo that was taken within `span`.
pub async fn keep(library: &Arc<Library>, span: Duration) {
    let (mut done, mut seen, mut backoff) = (HashSet::new(), None, AGAIN);
    while let Ok(version) = library.core.ask(|node| node.manifest().version()).await {
        let version = version + library.names.version();
        // An ingest makes its own copy, with the names that it was asked for.
        if seen != Some(version) && !library.scrubs.is_busy() {
            let outcome = round(library, span, &mut done).await;
            seen = (outcome == Ok(true)).then_some(version);
            let problem = outcome.as_ref().err().map(|failure| failure.message.clone());
            library.watches.note(WatchTarget::Recent, WatchState { problem, ..WatchState::default() });
            if outcome.is_err() {
                tokio::time::sleep(backoff).await;
            }
            backoff = if outcome.is_err() { LONGEST.min(2 * backoff) } else { AGAIN };
        }
        tokio::time::sleep(ROUND).await;
    }
}

/// Whether all shoots are `done`, each by the name of its index.
async fn round(library: &Arc<Library>, span: Duration, done: &mut HashSet<String>) -> Result<bool, Failure> {
    let shoots = list_shoots(&library.engine).await?;
    // What a vault took in beyond its limit fills no drive before a studio has accepted it.
    let accepted = library.core.ask(move |node| {
        let is_accepted = |shoot: &ShootView| !shoot.rolls.iter().any(|roll| node.waits_in_inbox(&roll.roll));
        shoots.into_iter().filter(is_accepted).collect::<Vec<_>>()
    });
    let mut shoots = accepted.await?;
    let all = shoots.len();
    *done = shoots
        .extract_if(.., |shoot| done.contains(&index::name(shoot)))
        .map(|shoot| index::name(&shoot))
        .collect();
    let (since, mut problem) = (wall_millis() as i64 - span.as_millis() as i64, None);
    for (shoot, summary) in index::summaries(library, shoots).await? {
        if summary.taken_ms.is_some_and(|(_, last)| last >= since) {
            let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
            let mut copy = WorkingCopy::begin(library, &[]).await.ok_or(WorkingError::NoWorkingFolder)?;
            copy.is_polite = true;
            let wish =
                WorkingCopyOptions { rules: Rules::of(&library.store, None), only: None, again: false };
            if let Some(why) = copy.finish(library, &title(&shoot), wish, &reporter).await.problem {
                problem = Some(Failure::new(format!("{}: {why}", title(&shoot))));
                continue;
            }
        }
        done.insert(index::name(&shoot));
    }
    problem.map_or(Ok(done.len() == all), Err)
}
