//! One folder, looked through again and again. One that looks as it did when all of it was in costs no more than that look.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::events::Events;
use super::look::{Look, SETTLED, Seen, Settling, look};
use super::{Course, Subject, Watched, edits};
use crate::blobs::blocking;
use crate::commands::failure::Failure;
use crate::commands::ingest::listed::{Listed, Looks};
use crate::commands::ingest::{Options, ingest_files};
use crate::commands::working::WorkingError;
use crate::disk::paths::real;
use crate::settings::working_folder;
use crate::shell::Shell;
use crate::working::staging;

/// Between two looks when the system tells of no change: this, or so many times as long as a look takes.
const RESCAN: Duration = Duration::from_secs(10);
const RESCAN_FACTOR: u32 = 100;
/// The same when it does.
const REST: Duration = Duration::from_secs(1);
const REST_FACTOR: u32 = 5;
/// No pause is longer. Those after failures double up to it, and a look that takes longer is told of.
const LONGEST: Duration = Duration::from_secs(600);

/// Takes in what appears in a folder that is `watched`, or else in the working folder.
pub async fn keep(shell: &Arc<Shell>, subject: Subject, folder: &Path, watched: Option<&Watched>) {
    let (events, mut settling, mut passed) = (Arc::new(Events::new()), Settling::default(), HashMap::new());
    // How the folder looked when all was done, and when to try again where that failed.
    let (mut done, mut again, mut backoff) = (None, None, RESCAN);
    loop {
        if again.take_if(|again| *again <= Instant::now()).is_some() {
            done = None;
            settling.try_again();
        }
        // Files may have been put there and removed again between two looks.
        let fillings = if watched.is_none() { *shell.working.lock().await } else { 0 };
        let begun = Instant::now();
        let look = look_at(shell, &subject, folder, &events).await;
        let cost = begun.elapsed();
        match look {
            Err(why) => {
                done = None;
                shell.watches.note(subject.clone(), Course::troubled(why));
            }
            Ok(look) if done == Some((look.mark, fillings)) => {}
            Ok(Look { files, mark, problem }) => {
                let course = match watched {
                    Some(watched) => take_in(shell, watched, files, &mut settling, &mut passed).await,
                    None => edits::take_in(shell, folder, files, &mut settling).await,
                };
                let mut course = course.unwrap_or_else(|failure| Course::troubled(failure.message));
                let before = shell.watches.course(&subject).problem.filter(|_| settling.has_failures);
                course.problem = course.problem.or(before).or(problem);
                done = (!settling.waits()).then_some((mark, fillings));
                if course.problem.is_none() && !settling.has_failures {
                    (again, backoff) = (None, RESCAN);
                } else if again.is_none() {
                    (again, backoff) = (Some(Instant::now() + backoff), LONGEST.min(2 * backoff));
                }
                shell.watches.note(subject.clone(), course);
            }
        }
        let pause =
            if settling.waits() { SETTLED - REST } else { (cost * RESCAN_FACTOR).clamp(RESCAN, LONGEST) };
        tokio::select! {
            () = tokio::time::sleep(pause) => {}
            () = events.changed() => {}
        }
        tokio::time::sleep((cost * REST_FACTOR).clamp(REST, LONGEST)).await;
    }
}

async fn look_at(
    shell: &Shell,
    subject: &Subject,
    folder: &Path,
    events: &Arc<Events>,
) -> Result<Look, String> {
    let (folder, events, is_working) = (folder.to_owned(), Arc::clone(events), *subject == Subject::Working);
    let working = working_folder(&shell.store).filter(|_| !is_working);
    let mut looking = std::pin::pin!(blocking(move || {
        if is_working && !staging::is_marked(&folder) {
            return Err(WorkingError::FolderGone { path: folder.display().to_string() }.to_string());
        }
        let folder = folder.canonicalize().ok().filter(|folder| folder.is_dir()).ok_or("it is not there")?;
        let mut look = look(&folder);
        // Else copies of its files would come in as new ones, and be copied again.
        if let Some(working) = working.as_deref().map(real) {
            look.files.retain(|file| !file.source.path.starts_with(&working));
        }
        events.listen(&folder, &look.files);
        Ok(look)
    }));
    if let Ok(look) = tokio::time::timeout(LONGEST, &mut looking).await {
        return look;
    }
    shell.watches.note(subject.clone(), Course::troubled("its drive does not answer"));
    looking.await
}

/// Takes in what is new in a watched folder. `passed` are the marks that files had when the shoot last had them.
async fn take_in(
    shell: &Arc<Shell>,
    watched: &Watched,
    mut files: Vec<Seen>,
    settling: &mut Settling,
    passed: &mut HashMap<PathBuf, u64>,
) -> Result<Course, Failure> {
    let listed = Listed::of(shell, &watched.shoot).await?;
    let mut before = std::mem::take(passed);
    files.retain(|file| {
        let by_looks =
            || listed.has(&Looks::dated(&file.source, file.times.modified_ns)).then_some(file.mark);
        let mark = before.remove(&file.source.path).or_else(by_looks);
        passed.extend(mark.map(|mark| (file.source.path.clone(), mark)));
        mark != Some(file.mark)
    });
    let (files, mut course) = (settling.settled(files), Course::default());
    if !files.is_empty() {
        let name_template = watched.name_template.clone();
        let options =
            Options { no_working_copy: name_template.is_none(), name_template, ..Options::default() };
        let sources = files.iter().map(|file| file.source.clone()).collect();
        let is_in =
            course.count(ingest_files(shell, watched.path.as_path(), &watched.shoot, sources, options).await);
        passed.extend(
            files.iter().filter(|file| is_in(&file.source)).map(|file| (file.source.path.clone(), file.mark)),
        );
    }
    Ok(course)
}
