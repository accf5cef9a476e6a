//! Carries out a confirmed plan, reserves room for the folders, and keeps the owner's next steps for `status`.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::units::{bytes, plain};
use safelight_common::{
    DEFAULT_TIMEOUT, Failure, Notice, Report, Reporter, Signal, Step, blocking, notice, timing, wall_millis,
};
use safelight_core::event::Event;
use safelight_core::recovery::{Fit, Predecessor};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_engine::workers::drives::{arrived_carriers, keep_carrier};
use safelight_library::journal::lineage;
use safelight_library::salvage::adopt::adopt_unknown_rolls;
use safelight_library::store::with_store;
use safelight_proto::id::NodeId;
use safelight_proto::record::{Body, Lost};

use super::document::{FolderDoc, FolderState, question_on_silence};
use crate::action::Action;
use crate::app::App;
use crate::recover::is_recovered;
use crate::takeover::bequests::LateMoments;
use crate::takeover::others::recall_stale;
use crate::takeover::survey::{Answers, Survey, last_taken_over};
use crate::takeover::{SHOWN_MS, Takeover};
use crate::working::all_back::protect_again;
use crate::working::resume;

/// Members that can be reached have connected this long after the node started.
const CONNECT_TIME: Duration = Duration::from_secs(5);
/// The pause after a run is this many times as long as the run.
const PAUSE_FACTOR: u32 = 20;

pub(crate) struct RecoveryWorker(pub Arc<App>);

impl Worker for RecoveryWorker {
    const JOB: Job = Job { name: "recovery-plan", activity: "bringing back your old computer's folders" };

    fn signals(&self) -> Vec<&Signal> {
        let engine = &self.0.engine;
        vec![engine.core.changed(), engine.store.settings_changed(), &engine.volumes.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let app = &self.0;
        if !is_needed(app).await? {
            app.engine.volumes.open().iter().for_each(|volume| volume.set_aside(0));
            app.recovery.lock().set_steps(Vec::new());
            return Ok(Next::OnChange);
        }
        // Room is reserved at once, since repair does not wait for other members.
        crate::takeover::survey::reserve_room(&app.library).await?;
        await_members(app).await?;
        carry_out(app).await?;
        // No signal tells of a drive that is plugged in, or of room that is freed.
        let is_confirmed = Answers::confirmed(&app.engine.store).is_some();
        Ok(if is_confirmed { Next::soon() } else { Next::Within(timing().max_pause) })
    }

    fn pause(cost: Duration) -> Duration {
        timing().pause(timing().batch, cost * PAUSE_FACTOR)
    }
}

/// Whether a studio is being replaced, or was lost lately.
async fn is_needed(app: &App) -> Result<bool, Failure> {
    let store = &app.engine.store;
    let has_no_predecessor = lineage(store, app.engine.me).len() == 1;
    Ok(Answers::confirmed(store).is_some()
        || last_taken_over(&app.library).is_some()
        || (has_no_predecessor && crate::recover::is_recent(store))
        || !lately_lost(app).await?.is_empty())
}

async fn lately_lost(app: &App) -> Result<Vec<NodeId>, Failure> {
    let asked = app.engine.core.ask(|node| {
        let members = node.manifest().members().iter().map(|(id, _)| *id);
        let is_recent = |id: &NodeId| {
            node.manifest().lost_at(id).is_some_and(|at| wall_millis() < at.millis() + SHOWN_MS)
        };
        members.filter(is_recent).collect()
    });
    Ok(asked.await?)
}

/// Just after the start every member seems silent.
pub(super) async fn await_members(app: &App) -> Result<(), Failure> {
    let left = CONNECT_TIME.saturating_sub(app.started.elapsed());
    app.engine.core.until(left, |node| node.silent().next().is_none()).await?;
    Ok(())
}

/// Does all that can be done of the confirmed plan now. Every step can be repeated.
pub(super) async fn carry_out(app: &Arc<App>) -> Result<(), Failure> {
    let _alone = app.recovering.lock().await;
    let confirmed = Answers::confirmed(&app.engine.store);
    if let Some(answers) = &confirmed {
        let (reporter, reports) = Reporter::new(DEFAULT_TIMEOUT);
        let has_adopted = adopt_unknown_rolls(&app.library, &reporter).await?;
        reports.take().into_iter().for_each(|report| {
            if let Report::Notice(notice) = report {
                app.recovery.lock().add_notice(notice);
            }
        });
        take_over(app, answers, &reporter).await?;
        if has_adopted {
            // After an earlier takeover, the folders have yet to hear of the snapshots that were just found.
            LateMoments(Arc::clone(&app.library)).work().await?;
        }
        let survey = Survey::take(&app.library, answers).await?;
        survey.reserve_room();
        give_up(app, &survey, answers).await?;
        start_folders(app, &survey, answers, &reporter).await?;
        protect_crowded_folders(app, &survey, answers, &reporter).await?;
    }
    let answers = Answers::confirmed(&app.engine.store).unwrap_or_default();
    let survey = Survey::take(&app.library, &answers).await?;
    let folders = FolderDoc::all(app, &survey, &answers);
    let mut steps = match confirmed {
        Some(_) => open_steps(&survey, &folders),
        None => Vec::from_iter(invitation(app, &survey, &folders)),
    };
    if steps.is_empty() && last_taken_over(&app.library).is_some() {
        steps.extend(question_on_silence(&survey).filter(|_| !is_recovered(&app.engine.store)));
    }
    if confirmed.is_some() || last_taken_over(&app.library).is_some() {
        let reserved = survey.reserve_room();
        steps.extend(note_on_room(app, reserved).await?);
    }
    steps.extend(orphaned_folders(app, &survey).await?);
    steps.extend(super::old_drives::plugged_in(app).await?);
    let drives = answering_drives(app).await?;
    let is_open = |folder: &FolderDoc| match folder.state {
        FolderState::NoDrive | FolderState::NoRoom | FolderState::Restoring => true,
        FolderState::Planned => {
            !folder.is_protected
                || !survey.plan.waits_for.is_empty()
                || is_due(&answers, &folder.path, folder.missing_files, drives)
        }
        FolderState::Back | FolderState::Skipped => false,
    };
    // A computer that still answers may bring more work, until the move from it is over.
    let is_moving = survey.predecessor().is_some_and(|old| old.answers);
    if confirmed.is_some() && !is_moving && !folders.iter().any(is_open) {
        let done = answers.clone();
        let forget = move |stored: &mut Option<Answers>| drop(stored.take_if(|stored| *stored == done));
        with_store(&app.engine, |store| Answers::change(store, forget)).await?;
    }
    app.recovery.lock().set_steps(steps);
    Ok(())
}

async fn take_over(app: &Arc<App>, answers: &Answers, reporter: &Reporter) -> Result<(), Failure> {
    let Some(studio) = answers.replaces.map(NodeId) else { return Ok(()) };
    let is_taken_over = lineage(&app.engine.store, app.engine.me).contains(&studio);
    // The owner may have worked on the old computer since the first takeover.
    let has_later_work = answers.started.is_empty()
        && !answers.destinations.is_empty()
        && app.engine.core.ask(move |node| node.is_near(&studio)).await?;
    if is_taken_over && !has_later_work {
        return Ok(());
    }
    let takeover = Takeover { studio: Some(studio.to_string()), ..Takeover::default() };
    match Box::pin(takeover.perform(app, reporter)).await {
        Err(failure) if failure.code != "no-set-up" => Err(failure),
        _ => Ok(()),
    }
}

/// Declares the computers lost, once. One that answers by now stays, and is not given up when it is next switched off.
async fn give_up(app: &Arc<App>, survey: &Survey, answers: &Answers) -> Result<(), Failure> {
    if answers.gone.is_empty() {
        return Ok(());
    }
    // Repair needs a drive in place of the old studio's.
    for carrier in app.engine.core.ask(arrived_carriers).await? {
        keep_carrier(&app.engine, carrier).await?;
    }
    let gone = Vec::from_iter(survey.plan.gives_up.iter().copied().filter(|id| answers.gone.contains(&id.0)));
    let records = gone.iter().map(|node| Body::Lost(Lost { node: *node, lost: true })).collect();
    app.engine.core.settle(Event::Say(records)).await?;
    recall_stale(&app.engine, &gone).await?;
    change(app, |answers| answers.gone.clear()).await
}

/// Protects each folder that has a place by now, and starts its restore. The restores run side by side.
async fn start_folders(
    app: &Arc<App>,
    survey: &Survey,
    answers: &Answers,
    reporter: &Reporter,
) -> Result<(), Failure> {
    let drives = answering_drives(app).await?;
    let mut outcome = Ok(());
    for step in survey.plan.folders.iter().filter(|step| step.fit == Fit::Fits) {
        let folder = &survey.folders[step.folder];
        let path = folder.former.path.clone();
        let is_due = is_due(answers, &path, folder.missing_files, drives)
            && folder.destination.as_ref().is_some_and(|to| !resume::is_filling(app, to));
        let Some(to) = folder.destination.clone().filter(|_| is_due) else { continue };
        match Box::pin(protect_again(app, folder.former.clone(), to.into(), reporter)).await {
            Ok(protected) => {
                resume::start(app, &protected).await;
                change(app, move |answers| _ = answers.started.insert(path, drives)).await?;
            }
            Err(failure) => outcome = Err(failure),
        }
    }
    outcome
}

/// Protects each folder that does not fit as soon as its destination has files. The owner may be working there.
async fn protect_crowded_folders(
    app: &Arc<App>,
    survey: &Survey,
    answers: &Answers,
    reporter: &Reporter,
) -> Result<(), Failure> {
    for step in survey.plan.folders.iter().filter(|step| matches!(step.fit, Fit::Lacks(_))) {
        let folder = &survey.folders[step.folder];
        let is_open = !folder.is_linked && !answers.skipped.contains(&folder.former.path);
        let Some(to) = folder.destination.clone().filter(|_| is_open) else { continue };
        let path = to.clone();
        if blocking(move || has_visible_entries(&path)).await {
            Box::pin(protect_again(app, folder.former.clone(), to.into(), reporter)).await?;
        }
    }
    Ok(())
}

/// Blocks.
fn has_visible_entries(folder: &Path) -> bool {
    let mut entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries.any(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."))
}

/// Whether a folder's restore has not begun, or has missed files which a further drive may have.
fn is_due(answers: &Answers, path: &str, missing_files: u64, drives: usize) -> bool {
    !answers.skipped.contains(path)
        && answers.started.get(path).is_none_or(|before| missing_files > 0 && drives > *before)
}

async fn answering_drives(app: &App) -> Result<usize, Failure> {
    let asked = app
        .engine
        .core
        .ask(|node| node.manifest().each_volume().filter(|(_, info)| node.answers(&info.volume)).count());
    Ok(asked.await?)
}

async fn change(app: &App, change: impl FnOnce(&mut Answers) + Send + 'static) -> Result<(), Failure> {
    with_store(&app.engine, |store| Answers::change(store, |stored| stored.as_mut().map_or((), change))).await
}

fn open_steps(survey: &Survey, folders: &[FolderDoc]) -> Vec<Notice> {
    // `status` already asks about the missing files of a protected folder.
    let open = folders.iter().filter(|folder| !folder.is_protected || folder.state == FolderState::NoRoom);
    open.filter_map(|folder| folder.next_step(survey.predecessor())).collect()
}

/// Points to a plan that the owner has not confirmed yet.
fn invitation(app: &App, survey: &Survey, folders: &[FolderDoc]) -> Option<Notice> {
    if matches!(survey.plan.replaces, Predecessor::Unclear(_)) && is_recovered(&app.engine.store) {
        return Some(notice!(
            "recovery-undecided",
            "Your old computer's folders are not back yet. Several computers are offline, so choose the one that \
             this computer replaces: {}",
            Step::Takeover
        ));
    }
    let old =
        survey.predecessor().filter(|old| !old.answers && last_taken_over(&app.library) == Some(old.id))?;
    folders.iter().any(|folder| !folder.is_protected && folder.files > 0).then(|| {
        notice!(
            "recovery-unconfirmed",
            "The folders of {} are not back yet. To restore them all: {}",
            public(&plain(&old.name)),
            Step::Replace { node: old.id.short() }
        )
    })
}

/// Explains why a drive takes no shards although it has free space.
async fn note_on_room(app: &App, reserved: u64) -> Result<Option<Notice>, Failure> {
    let is_short = app.engine.rooms().await?.values().any(|(_, room)| *room < reserved);
    Ok(is_short.then(|| {
        notice!(
            "room-reserved",
            "Safelight keeps {} on this computer free for your folders. That space is not used for the backup.",
            public(&bytes(reserved))
        )
    }))
}

/// One notice for each studio that was lost lately, and whose folders no computer has taken over.
async fn orphaned_folders(app: &App, survey: &Survey) -> Result<Vec<Notice>, Failure> {
    let own = lineage(&app.engine.store, app.engine.me);
    let computers = &survey.situation.computers;
    let has_successor = |id: &NodeId| {
        own.contains(id) || computers.iter().flat_map(|one| &one.replaced).any(|(old, _)| old == id)
    };
    let lost = lately_lost(app).await?.into_iter().filter(|id| !has_successor(id));
    let orphaned = lost.filter_map(|id| survey.computer(id)).filter(|computer| computer.has_folders);
    Ok(orphaned.map(|computer| crate::lost::folders_left(computer.id, &computer.name)).collect())
}
