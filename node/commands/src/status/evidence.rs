//! Gathers the evidence that the assessment of the library rests on. Nothing is judged here.

use std::sync::Arc;

use safelight_common::{Failure, timing, wall_millis};
use safelight_core::safety::{Computer, History, Unstored};
use safelight_engine::workers::drives::origin;
use safelight_library::folders::alarm::Alarm;
use safelight_library::journal::mending;
use safelight_library::moments;
use safelight_library::originals::evidence::Folders;
use safelight_library::workers::restored;

use super::shared_drives::shared_drives;
use crate::app::App;
use crate::guests::document::GuestsDoc;
use crate::guests::evidence::guests_as_evidence;
use crate::overview::buckets::LiveBuckets;
use crate::overview::evidence::Gathered;
use crate::overview::orphans;
use crate::takeover::handover;
use crate::takeover::unlisted;
use crate::unreadable;

/// Call this before looking at the shoots. A file moves from an upload or the backlog into a shoot, and its path from the store into
/// the journal; reading in that order finds it on at least one side.
pub async fn gather(app: &Arc<App>) -> Result<Gathered, Failure> {
    let App { engine, library, .. } = &**app;
    // The worker that does this may not have run since the proof of a restore arrived.
    restored::mark_folders(library).await?;
    let waiting_uploads = library.landing.waiting(|_| true);
    let are_uploads_stuck = library.landing.trouble().is_some();
    let unread_drives = origin::unread(engine);
    let has_new_files = library.watches.new_files() > 0;
    let backlog = library.backlog.document(None);
    let folders = Folders::gather(library).await?;
    let history_problem = library.watches.unwritten.lock().clone();
    let history = History {
        is_unwritable: history_problem.is_some(),
        has_unwritten_changes: mending::is_due_for_a_folder(engine).await?
            || moments::has_unwritten(library).await?,
        recent_pages: moments::recent_pages(engine).await?,
        overdue_before_ms: wall_millis().saturating_sub(timing().file_overdue.as_millis() as u64),
    };
    let mut alarms = Alarm::all(&engine.store);
    alarms.retain(|alarm| !alarm.is_accepted);
    let guests = GuestsDoc::of(&app.hosting).await;
    let unlisted_guests = unlisted::search(app).await?;
    let buckets = LiveBuckets::of(engine).await;
    let orphaned_buckets = orphans::warnings(engine).await?;
    // Damage to a setting shows when it is read, so this comes after everything that reads one.
    let unreadable = unreadable::all(app);
    let computer = Computer {
        health: engine.health(),
        has_unreadable_settings: !unreadable.is_empty(),
        backlog: backlog.unstored(),
        has_new_files,
        uploads: Unstored {
            files: waiting_uploads,
            under_way: if are_uploads_stuck { 0 } else { waiting_uploads },
        },
        folders: folders.evidence.clone(),
        has_damaged_folder: !alarms.is_empty(),
        history,
        unread_drives: unread_drives.keys().copied().collect(),
        unknown_bucket_bytes: buckets.unknown_bytes(),
        has_orphaned_bucket: !orphaned_buckets.is_empty(),
        guests: guests_as_evidence(engine, &app.hosting, &guests).await?,
        has_unlisted_guest: !unlisted_guests.is_empty(),
        shared_drives: shared_drives(
            engine,
            &app.hosting,
            &folders.paths,
            &backlog,
            &library.backlog.suspects(),
        )
        .await?,
        is_handed_over: engine.store.document::<Option<[u8; 32]>>(handover::KEY).is_some(),
    };
    Ok(Gathered {
        computer,
        folders,
        backlog,
        guest_names: guests.guests.iter().map(|guest| guest.name.clone()).collect(),
        guest_warnings: guests
            .warnings()
            .chain(unlisted_guests.iter().map(|folder| unlisted::warning(folder)))
            .collect(),
        buckets,
        orphaned_buckets,
        alarms,
        unreadable,
        history_problem,
        unread_drives,
    })
}
