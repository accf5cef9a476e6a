//! What `status` says of histories and versions: alarms, two edits of one file, and pages that are not safe.

use safelight_common::notice::public;
use safelight_common::units::{counted, plain};
use safelight_common::{Failure, Notice, Step, Verdict, notice, timing, wall_millis};
use safelight_library::folders::alarm::Alarm;
use safelight_library::journal;
use safelight_library::{Library, moments};

use super::document::StatusDoc;

/// Shoots with two edits of a file that are named.
const MAX_CONFLICTS: usize = 5;

pub async fn tell(
    library: &Library,
    setup_problem: Option<Notice>,
    document: &mut StatusDoc,
) -> Result<(), Failure> {
    document.damaged_folders =
        Alarm::all(&library.engine.store).into_iter().filter(|alarm| !alarm.is_accepted).collect();
    document.warnings.splice(..0, document.damaged_folders.iter().map(Alarm::advice));
    document.warnings.extend(library.conflicts(MAX_CONFLICTS).iter().filter_map(conflict));
    let unwritten = |why: Notice| {
        notice!("setup-unwritten", "the last change of this computer's set-up is not backed up yet: {}", why)
    };
    document.warnings.extend(setup_problem.map(unwritten));
    if let Some(why) = library.watches.unwritten.lock().clone() {
        document.verdict = document.verdict.max(Verdict::AtRisk);
        document.warnings.push(notice!(
            "history-unwritten",
            "where files lie in your folders is not backed up at present: {}",
            why
        ));
    }
    // While shoots are not safe, their remedy is that of the journal, too.
    if document.verdict != Verdict::Safe || document.shoots.is_empty() || !library.engine.has_reading_key() {
        return Ok(());
    }
    let before_ms = wall_millis().saturating_sub(timing().file_overdue.as_millis() as u64);
    let overdue = library.engine.core.ask(move |node| journal::verdict(node, before_ms));
    if moments::are_under_way(library).await? {
        document.verdict = Verdict::CatchingUp;
    }
    match overdue.await?.max(document.verdict) {
        Verdict::Safe => {}
        Verdict::CatchingUp => document.warnings.push(notice!(
            "journal-catching-up",
            "the photos are safe. The latest changes of folders, shoot names or the set-up are still on \
             their way to your other places"
        )),
        _ => document.warnings.push(notice!(
            "journal-at-risk",
            "the photos are safe, but the history of folders, shoot names and the set-up does not meet the \
             library's rule. `{}` shows which drives are full or away",
            Step::Volumes
        )),
    }
    Ok(())
}

fn conflict((shoot, files): (&String, &Vec<String>)) -> Option<Notice> {
    let file = files.first()?;
    let others = if files.len() > 1 {
        format!(" and {}", counted(files.len() as u64 - 1, "other file", "other files"))
    } else {
        String::new()
    };
    Some(notice!(
        "edit-conflict",
        "{}{} of {} had two edits that knew nothing of each other. Neither replaces the other. Your folder may have their names the other way round, so restore both and compare them before you delete one; `{}` lists them",
        plain(file),
        public(&others),
        plain(shoot),
        Step::Versions { shoot: shoot.clone(), file: file.clone() }
    ))
}
