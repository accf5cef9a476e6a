//! Writes the recorded changes of this computer's folders into the journal, as moments.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use safelight_common::{Failure, Signal, timing, wall_millis};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_folders::history::{History, changes, order};
use safelight_folders::tree::{Edits, Tree, published};
use safelight_proto::id::HistoryId;
use safelight_proto::journal::{Change, Moment, Subject};
use safelight_store::Store;

use crate::checkout::folder::Folder;
use crate::checkout::origins::{history_path, own_history};
use crate::context::Library;
use crate::journal::{self, PAGE_BYTES, WRITING, time_after};
use crate::store::with_store;
use crate::watches::WatchSettings;

/// A folder that is being scanned or written is waited for so long. Its drive may hang, and must hold up no other.
const LOCK_PATIENCE: Duration = Duration::from_millis(500);

/// A snapshot with more changes is written in several steps, so that they are not all in memory.
pub(crate) const CHANGES_AT_A_TIME: usize = 10_000;

pub struct Publisher(pub Arc<Library>);

impl Worker for Publisher {
    const JOB: Job = Job { name: "moments", activity: "writing the history of folders" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.0.watches.recorded, self.0.engine.store.journal_changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let (mut is_all, mut problem) = (true, None);
        for state in with_store(&self.0.engine, Store::folders).await? {
            match publish(&Folder::at(&self.0, state.path.as_path())).await {
                Ok(is_done) => is_all &= is_done,
                Err(failure) => problem = Some(failure.message),
            }
        }
        let next = if problem.is_some() { Next::After(timing().folder_rescan) } else { Next::unless(is_all) };
        // This is reported at once, and not only when it lasts.
        *self.0.watches.unwritten.lock() = problem;
        Ok(next)
    }

    fn pause(_cost: Duration) -> Duration {
        Duration::ZERO
    }
}

/// What is to be written of one folder.
struct Draft {
    history: History,
    moments: Vec<Moment>,
    /// The folder's head after those.
    head: u64,
    unpublished: Vec<Change>,
    pin_ms: Option<u64>,
    /// The snapshot goes on in the next draft.
    has_more: bool,
}

/// Returns whether the folder was free.
async fn publish(folder: &Folder) -> Result<bool, Failure> {
    if folder.is_snapshot_deferred() {
        return Ok(true);
    }
    let urgent = folder.shared.urgent_changes.load(Ordering::Relaxed);
    let is_done = !folder.with(is_due).await? || write_snapshot(folder).await?;
    if is_done {
        folder.shared.published_changes.store(urgent, Ordering::Relaxed);
    }
    Ok(is_done)
}

/// Returns whether the folder was free.
async fn write_snapshot(folder: &Folder) -> Result<bool, Failure> {
    let (engine, _alone) = (&folder.library.engine, WRITING.lock().await);
    engine.home.take_photos()?;
    journal::read_own(engine).await?;
    loop {
        let Some(Draft { history, moments, head, unpublished, pin_ms, has_more }) =
            folder.with(draft).await?
        else {
            return Ok(false);
        };
        journal::write(engine, &history, moments).await?;
        let id = folder.id;
        with_store(engine, move |store| {
            store.note_published(id, &unpublished, |state| {
                state.head = (head != 0).then_some((history.id.0, head));
                state.merged.retain(|other| *other != head);
                state.pin_ms.take_if(|time| Some(*time) == pin_ms);
            })
        })
        .await?;
        if !has_more {
            return Ok(true);
        }
    }
}

/// Blocks.
fn is_due(folder: &Folder) -> Result<bool, Failure> {
    let state = folder.state()?;
    if state.pin_ms.is_some() || folder.store().has_unpublished_in(folder.id)? {
        return Ok(true);
    }
    let Some((history, (id, head))) =
        own_history(folder.store(), folder.library.engine.me, &folder.path)?.zip(state.head)
    else {
        return Ok(false);
    };
    let has_other_role = role(folder).is_some_and(|role| role != (history.subject, history.has_jobs));
    Ok(has_other_role
        || history.id.0 != id
        || history.at(u64::MAX).is_some_and(|last| last.id != head)
        || !branches(&history, &[&state.merged[..], &[head]].concat()).is_empty())
}

/// The subject of a folder that is watched, and whether each job in it is a shoot.
fn role(folder: &Folder) -> Option<(Subject, bool)> {
    let watched =
        WatchSettings::of(folder.store()).folders.into_iter().find(|one| one.path.as_path() == folder.path);
    if folder.is_working() {
        Some((Subject::Working, true))
    } else {
        watched.map(|one| (Subject::Watched, one.shoot_per_folder))
    }
}

/// What this computer wrote before its data folder was put back from a backup. The migration has the moments of earlier versions.
fn branches(history: &History, known: &[u64]) -> Vec<u64> {
    history.tips_beside(known).into_iter().filter(|id| order(*id).0 != *id).collect()
}

/// Blocks.
fn draft(folder: &Folder) -> Result<Option<Draft>, Failure> {
    let Some(_alone) = folder.shared.lock.try_lock_for(LOCK_PATIENCE) else { return Ok(None) };
    let (store, me, state) = (folder.store(), folder.library.engine.me, folder.state()?);
    let last = own_history(store, me, &folder.path)?;
    let known = Vec::from_iter(state.merged.iter().copied().chain(state.head.map(|(_, head)| head)));
    for (history, tip) in
        last.iter().flat_map(|last| branches(last, &known).into_iter().map(|tip| (last.id, tip)))
    {
        folder.inherit(history, tip, |state| state.merged.push(tip))?;
    }
    let (subject, has_jobs) = role(folder)
        .or(last.as_ref().map(|last| (last.subject, last.has_jobs)))
        .unwrap_or((Subject::Imported, true));
    let mut history = match last {
        Some(last) if (last.subject, last.has_jobs) == (subject, has_jobs) => last,
        last => {
            let follows = last.as_ref().and_then(|last| Some((last.id, last.at(u64::MAX)?.id)));
            History {
                follows,
                has_jobs,
                ..History::begin(
                    me,
                    subject,
                    history_path(&folder.path),
                    last.as_ref().map_or_else(wall_millis, time_after),
                )
            }
        }
    };
    history.follows = history.follows.or(state.follows.map(|(id, moment)| (HistoryId(id), moment)));
    let tip = history.at(u64::MAX).map_or(0, |last| last.id);
    let own_head = state.head.filter(|(id, _)| *id == history.id.0);
    // A key that changes again between two steps is unpublished again, so the last step ends on a state that the folder really had.
    let most = if own_head.is_some() { CHANGES_AT_A_TIME } else { usize::MAX };
    let mut unpublished = store.unpublished(folder.id, most.saturating_add(1))?;
    let has_more = unpublished.len() > most;
    unpublished.truncate(most);
    let (parent, changes) = match own_head {
        Some((_, head)) => (head, unpublished.clone()),
        None => {
            let now: Tree =
                folder.recorded(|_, _| true)?.into_iter().map(|(key, item)| (key, published(item))).collect();
            let mut before = store.tree(history.id, tip)?;
            // Versions before 0.7.0 kept the mode of the folder itself.
            before.remove(&b"."[..]);
            (tip, changes(before, now))
        }
    };
    // A moment that pins has no changes, so it comes in the run after those.
    let pins = state.pin_ms.and_then(|time_ms| history.at(time_ms)).map_or(0, |mark| mark.number());
    let is_pin = pins != 0 && changes.is_empty();
    let pin_ms = state.pin_ms.filter(|_| is_pin || pins == 0);
    let is_news = is_pin || !changes.is_empty() || parent != tip;
    let moments = if has_more {
        history.next_parts(parent, changes, wall_millis(), PAGE_BYTES)
    } else if is_news {
        history.next(parent, changes, wall_millis(), if is_pin { pins } else { 0 }, PAGE_BYTES)
    } else {
        Vec::new()
    };
    let head = moments.last().map_or(parent, Moment::id);
    // After a crash this moment must not pass for a branch. Earlier tries that never came about are forgotten.
    store.change_folder(folder.id, &Edits::new(), |state| {
        state.merged.retain(|id| history.moments.iter().any(|mark| mark.id == *id));
        state.merged.push(head);
    })?;
    Ok(Some(Draft { history, moments, head, unpublished, pin_ms, has_more }))
}
