//! The moments of the former studio's folders that those here go on from. Later ones, and a later set-up, can turn up after the
//! takeover, for example on a vault that was off.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, Signal, timing};
use safelight_engine::Engine;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_folders::history::{History, Mark, folders_at};
use safelight_library::Library;
use safelight_library::checkout::drive::as_path;
use safelight_library::checkout::folder::Folder;
use safelight_library::checkout::origins::Bequest;
use safelight_library::journal::checked_histories;
use safelight_library::store::with_store;
use safelight_proto::id::NodeId;
use safelight_proto::journal::Subject;
use serde::{Deserialize, Serialize};

use super::apply;
use super::folders::FormerFolder;
use super::taken::Taken;
use super::{KEY, Kept, TAKEN, TakeoverDoc, setup_moment, setup_of};
use crate::withdrawn::change_document;

/// The pause after a run is so many times as long as the run.
const PAUSE_FACTOR: u32 = 20;

/// What a takeover of the latest state has passed on.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Passed {
    studio: [u8; 32],
    /// Each by its history and id.
    moments: BTreeSet<([u8; 16], u64)>,
    /// The same for the set-up, or zeros if there was none. Earlier versions did not record it.
    #[serde(default)]
    setup: Option<([u8; 16], u64)>,
}

impl Passed {
    pub(super) fn new(studio: NodeId, folders: &[(&History, Mark)], all: &[History]) -> Self {
        let moments = folders.iter().map(|(history, mark)| (history.id.0, mark.id)).collect();
        let setup = setup_moment(all, studio, None).map(|(history, moment)| (history.0, moment));
        Self { studio: studio.0, moments, setup: Some(setup.unwrap_or_default()) }
    }
}

/// Leaves these moments, the latest first, to the folders that will stand for theirs.
pub(super) async fn bequeath(engine: &Engine, folders: &[(&History, Mark)]) -> Result<(), Failure> {
    // The latest comes last, and counts.
    for (history, mark) in folders.iter().rev().filter(|(history, _)| history.subject != Subject::Imported) {
        let watched = (history.subject == Subject::Watched).then(|| as_path(&history.folder).to_owned());
        let bequest = Bequest::new(history.id, mark.id);
        with_store(engine, move |store| Bequest::keep(store, watched.as_deref(), Some(bequest))).await?;
    }
    Ok(())
}

/// Passes on the later moments of a studio that is gone. What they add counts as missing, so the owner is asked.
pub(crate) struct LateMoments(pub Arc<Library>);

impl Worker for LateMoments {
    const JOB: Job = Job { name: "late-moments", activity: "looking for your old computer's last work" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.0.engine.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.0.engine;
        let Some(before) = Kept::recent(&engine.store).and_then(|kept| kept.passed) else {
            return Ok(Next::OnChange);
        };
        let studio = NodeId(before.studio);
        // One that answers is moved from, and the last moments of a removed one may be a thief's.
        let is_gone = engine.core.ask(move |node| {
            let is_silent = !node.has_answered(&studio) || node.manifest().is_lost(&studio);
            is_silent && !node.manifest().members().is_removed(&studio)
        });
        if !is_gone.await? || engine.home.is_full() {
            return Ok(Next::OnChange);
        }
        let (all, is_whole) = checked_histories(engine, move |history| history.studio == studio).await?;
        let mut folders = folders_at(&all, u64::MAX);
        let now = Passed::new(studio, &folders, &all);
        folders.retain(|(history, mark)| !before.moments.contains(&(history.id.0, mark.id)));
        let has_later_setup = before.setup.is_some() && before.setup != now.setup;
        if is_whole && (has_later_setup || !folders.is_empty()) {
            bequeath(engine, &folders).await?;
            if has_later_setup {
                apply_later_setup(&self.0, studio, &all).await?;
            }
            with_store(engine, move |store| {
                FormerFolder::all(store).iter().try_for_each(|former| former.pass_bequest_on(store))?;
                change_document(store, KEY, |kept: &mut Option<Kept>| {
                    let same = kept.as_mut().filter(|kept| kept.passed.as_ref() == Some(&before));
                    same.into_iter().for_each(|kept| kept.passed = Some(now.clone()));
                })
            })
            .await?;
            Folder::all(&self.0).iter().for_each(|folder| _ = folder.shared.rescan());
        }
        Ok(Next::unless(is_whole))
    }

    fn pause(cost: Duration) -> Duration {
        timing().pause(timing().debounce, cost * PAUSE_FACTOR)
    }
}

/// Takes over the folders and settings of a set-up that arrived late, so that no folder of that studio stays unknown here.
async fn apply_later_setup(library: &Arc<Library>, studio: NodeId, all: &[History]) -> Result<(), Failure> {
    let engine = &library.engine;
    let parts = setup_of(engine, all, studio, None).await?;
    let mut by_studio: BTreeMap<String, Taken> = engine.store.document(TAKEN);
    let mut taken = by_studio.remove(&studio.to_string()).unwrap_or_default();
    let mut late = TakeoverDoc::default();
    apply::settings(library, &parts, &mut taken, &mut late).await?;
    library.watches.changed.raise();
    with_store(engine, move |store| {
        change_document(store, TAKEN, |all: &mut BTreeMap<String, Taken>| {
            _ = all.insert(studio.to_string(), taken)
        })?;
        let Some(mut done) = TakeoverDoc::last(store) else { return Ok(()) };
        late.taken.retain(|part| !done.taken.contains(part));
        late.to_do.retain(|advice| !done.to_do.contains(advice));
        done.taken.append(&mut late.taken);
        done.to_do.append(&mut late.to_do);
        done.working_folder = late.working_folder.or(done.working_folder);
        change_document(store, KEY, |kept: &mut Option<Kept>| {
            *kept = kept.take().map(|before| Kept::new(before.at_ms, done, before.passed));
        })
    })
    .await
}
