//! Keeps what is said of received files true: late ones are in the backlog, and lost ones are listed no more.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Content, Failure, Signal, notice, timing, wall_millis};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_store::db::backlog::{Gap, Inlet};
use safelight_store::db::landing::{Arrival, Change, Stage};

use super::{LONGEST_WAIT, RENAMING, age};
use crate::backlog::{Gaps, file_gap};
use crate::catalogs::local_catalogs;
use crate::context::Library;
use crate::landing::{Landing, Staged, Swept};
use crate::lookup::custody::{Custody, custody, is_recoverable};
use crate::tally::{Fate, FileTally};
use crate::walk::SYSTEM;

pub(crate) struct UploadAccount(pub Arc<Library>);

impl Worker for UploadAccount {
    const JOB: Job = Job { name: "upload-account", activity: "keeping track of received files" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.0.landing.changed, self.0.engine.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let is_empty = self.0.landing.state.lock().arrivals.is_empty();
        report(&self.0).await;
        unlist_lost(&self.0).await?;
        Ok(Next::unless(is_empty))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().batch
    }
}

/// Puts the received files that have failed or are overdue into the backlog.
pub(super) async fn report(library: &Library) {
    let (now_ms, before) = (wall_millis(), library.backlog.gaps(&Inlet::Uploads));
    let gap = |Staged { arrival, failed, .. }: &Staged| {
        let usual = match arrival.stage {
            Stage::Whole => LONGEST_WAIT + timing().file_overdue,
            Stage::Unnamed => RENAMING + timing().file_overdue,
            Stage::Partial(_) | Stage::Clutter => return None,
        };
        let (path, shoot) = (shown(arrival), Some(arrival.route.shoot.as_str()));
        let gap = match (failed, before.get(&path)) {
            (Some((why, _)), _) => file_gap(notice!("it was received, but cannot be stored: {}", why), shoot),
            (None, Some(earlier)) => earlier.clone(),
            (None, None) if age(arrival, now_ms) < usual => return None,
            (None, None) => {
                Gap { is_under_way: true, ..file_gap("it was received, and is waiting to be stored", shoot) }
            }
        };
        Some((path, gap))
    };
    let gaps = library.landing.state.lock().arrivals.values().filter_map(gap).collect();
    library.backlog.report(vec![(Inlet::Uploads, gaps)]).await;
}

/// The news for the backlog that a received file was damaged here, or that one of its name is stored now.
pub(super) fn news_of(arrival: &Arrival, is_damaged: bool) -> (Inlet, Gaps) {
    let reason = "it was damaged or removed on this computer before it was stored. Send it again";
    // With a new mark, the choice to leave out an earlier file of this name does not hold.
    let gap = Gap { mark: Some(wall_millis()), ..file_gap(reason, Some(&arrival.route.shoot)) };
    let gap = is_damaged.then(|| (shown(arrival), gap));
    (Inlet::DamagedUpload(shown(arrival)), gap.into_iter().collect())
}

fn shown(arrival: &Arrival) -> String {
    format!("{}/{}", arrival.route.shoot, arrival.name)
}

/// Takes files that the library has lost off the lists of landing folders, so that sync apps send them again.
pub async fn unlist_lost(library: &Arc<Library>) -> Result<(), Failure> {
    if library.landing.folders().is_empty() {
        return Ok(());
    }
    let mut swept = library.landing.swept.lock().await;
    let seen = swept.version;
    let news = library.engine.core.ask(move |node| {
        let version = Some(node.manifest().version()).filter(|version| Some(*version) != seen)?;
        let (damaged, lost): (Vec<_>, Vec<_>) = node.broken_lists().into_iter().unzip();
        let lost = lost.into_iter().flatten().collect();
        Some((Swept { version: Some(version), lost }, damaged))
    });
    let Some((now, damaged)) = news.await? else { return Ok(()) };
    if !now.lost.is_subset(&swept.lost) {
        let mut lost = HashSet::new();
        for roll in damaged.chunks(1) {
            let catalog = local_catalogs(&library.engine, roll).await?;
            let contents =
                catalog.iter().flat_map(|(_, catalog)| &catalog.entries).map(Content::of).collect();
            let found = custody(&library.engine, contents, is_recoverable).await?.into_iter();
            lost.extend(found.filter(|(_, custody)| *custody == Custody::Lost).map(|(hash, _)| hash));
        }
        let unlist = move |landing: &Landing| {
            let changes = landing.store.fold_dropped(|changes: &mut Vec<_>, path, file| {
                if lost.contains(&file.hash) && landing.arrival(file.id).is_none() {
                    changes.push(Change::Unlist(path));
                }
            });
            landing.apply(changes?)
        };
        library.landing.alone(unlist).await?;
    }
    *swept = now;
    Ok(())
}

impl Landing {
    /// What became of the files that the landing folders list. Blocks.
    pub fn tally(&self) -> Result<FileTally, Failure> {
        Ok(self.store.fold_dropped(|tally: &mut FileTally, _, file| {
            let fate = match self.state.lock().arrivals.get(&file.id) {
                Some(staged) if staged.failed.is_some() => Fate::Failed,
                Some(staged) if staged.arrival.stage != Stage::Clutter => Fate::Waiting,
                _ if file.bytes == 0 => Fate::LeftOut("empty"),
                Some(_) => Fate::LeftOut(SYSTEM),
                None => Fate::Stored,
            };
            tally.count(fate, 1);
        })?)
    }
}
