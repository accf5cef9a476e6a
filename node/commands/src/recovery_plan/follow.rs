//! Waits for a confirmed plan, until the library is safe or the owner is needed.

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Outcome, Progress, Reporter, Verdict, timing};

use super::document::RecoveryDoc;
use super::worker;
use crate::app::App;
use crate::overview::nodes::NodeState;
use crate::status::{Shoots, snapshot};
use crate::takeover::survey::{Answers, Survey};
use crate::working::resume;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(super) async fn until_done(app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<RecoveryDoc>, Failure> {
    let skipped = Answers::confirmed(&app.engine.store).unwrap_or_default().skipped;
    loop {
        let is_stuck = !until_restored(app, reporter).await?;
        if !is_stuck {
            until_settled(app, reporter).await?;
        }
        // A drive that has come meanwhile starts further restores.
        worker::carry_out(app).await?;
        if is_stuck || reporter.is_cancelled() || !resume::is_filling_any(app) {
            break;
        }
    }
    let answers = Answers::confirmed(&app.engine.store).unwrap_or(Answers { skipped, ..Answers::default() });
    let survey = Survey::take(&app.library, &answers).await?;
    let document = RecoveryDoc::of(app, &survey, &answers).await?;
    Ok(Outcome::judged(document.verdict.is_safe() && document.has_all_folders(), document))
}

/// Follows the restores. Returns `false` if they are stuck on a computer that has never answered, which the owner has to turn on.
async fn until_restored(app: &Arc<App>, reporter: &Reporter) -> Result<bool, Failure> {
    let mut bytes_done = 0;
    let mut last_change = Instant::now();
    loop {
        let is_over = !resume::is_filling_any(app) || reporter.is_cancelled();
        app.recovery.lock().notices.drain(..).for_each(|notice| reporter.notice(notice));
        if is_over {
            return Ok(true);
        }
        let progress = app.recovery.lock().progress();
        if progress.bytes_done != bytes_done || progress.note.is_none() {
            bytes_done = progress.bytes_done;
            last_change = Instant::now();
        }
        reporter.progress(progress);
        if last_change.elapsed() > reporter.patience() {
            let status = snapshot(app, Shoots::All).await?;
            if status.nodes.iter().any(|node| node.state == NodeState::Unseen)
                && status.shoots.iter().any(|shoot| !shoot.readable_now)
            {
                return Ok(false);
            }
            last_change = Instant::now();
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Returns once the library is safe, or has stopped getting better.
async fn until_settled(app: &Arc<App>, reporter: &Reporter) -> Result<(), Failure> {
    let mut last_change = (0, Instant::now());
    while !reporter.is_cancelled() {
        let asked = Instant::now();
        let status = snapshot(app, Shoots::All).await?;
        if status.verdict.is_safe() {
            break;
        }
        let safe = status.shoots.iter().filter(|shoot| shoot.verdict.is_safe());
        let bytes_done = safe.map(|shoot| shoot.bytes).sum();
        let bytes_total = Some(status.shoots.iter().map(|shoot| shoot.bytes).sum());
        reporter.progress(Progress {
            phase: "rebuilding your backup".into(),
            bytes_done,
            bytes_total,
            ..Progress::default()
        });

        let held = status.shoots.iter().map(|shoot| shoot.stored_bytes);
        let moved = held.chain(status.transfers.iter().map(|transfer| transfer.bytes_done)).sum::<u64>();
        if moved != last_change.0 || app.engine.transfers.is_remaking() {
            last_change = (moved, Instant::now());
        }
        // A verdict can be red for a moment, for example before the first scan of a restored folder.
        let timeout = match status.verdict {
            Verdict::CatchingUp => reporter.patience(),
            _ => timing().backlog_lasting,
        };
        if last_change.1.elapsed() > timeout {
            break;
        }
        tokio::time::sleep(timing().pause(POLL_INTERVAL, 4 * asked.elapsed())).await;
    }
    Ok(())
}
