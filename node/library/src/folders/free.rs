//! Removes working copies that the library has, to free their room. Their records stay, so they come back to the same paths.

use std::collections::HashSet;
use std::path::Path;
use std::sync::Arc;

use safelight_common::{Content, Failure, Reporter, blocking};
use safelight_engine::settings::working_folder;
use safelight_platform::fs::file;
use safelight_platform::fs::times::Times;
use safelight_proto::id::Hash;
use safelight_store::db::working::{Presence, WorkingFile};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::contents::rebuildable;
use crate::context::Library;
use crate::restore::target::Target;
use crate::restore::work::Work;
use crate::sqlite::is_database;
use crate::store::with_store;
use crate::working::staging::is_marked;
use crate::working::{WorkingError, as_path};

/// So many files are compared, noted and removed at a time.
const AT_A_TIME: usize = 256;

/// What freeing space has removed from the working folder, or would.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FreedDoc {
    /// Files removed.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Files that stay, each with the reason.
    pub kept: Vec<String>,
    /// How many of those could not be rebuilt from their pieces.
    #[serde(default)]
    pub not_rebuilt: u64,
    /// Nothing was removed.
    pub dry_run: bool,
}

/// Removes those of the `files` that are, byte for byte, what the library rebuilds from its pieces now.
pub async fn free(
    library: &Arc<Library>,
    files: Vec<WorkingFile>,
    dry_run: bool,
    reporter: &Reporter,
) -> Result<FreedDoc, Failure> {
    let folder: Arc<Path> =
        working_folder(&library.engine.store).ok_or(WorkingError::NoWorkingFolder)?.into();
    let top = Arc::clone(&folder);
    if !blocking(move || is_marked(&top)).await {
        return Err(WorkingError::FolderGone { path: folder.display().to_string() }.into());
    }
    let _reading = library.engine.volumes.begin("freeing up space");
    let mut freed = FreedDoc { dry_run, ..FreedDoc::default() };
    let mut work = Work::new(&library.engine, Target::Nowhere, Vec::new(), reporter, "comparing");
    work.tally.expect(files.len() as u64, files.iter().map(|file| file.content.bytes).sum());
    for files in files.chunks(AT_A_TIME).take_while(|_| !reporter.is_cancelled()) {
        let rebuilt =
            match rebuildable(&library.engine, &mut work, files.iter().map(|file| file.content).collect())
                .await
            {
                Err(_) if reporter.is_cancelled() => break,
                rebuilt => rebuilt?,
            };
        freed.not_rebuilt += files.iter().filter(|file| !rebuilt.contains(&file.content.hash)).count() as u64;
        let files = files.to_vec();
        let top = Arc::clone(&folder);
        let compared = blocking(move || {
            Vec::from_iter(files.into_iter().map(|file| {
                let times = compare(&top, &file, &rebuilt);
                (file, times)
            }))
        });
        let mut outcomes = compared.await;
        if !dry_run {
            outcomes = remove(library, Arc::clone(&folder), outcomes).await?;
        }
        for (file, outcome) in outcomes {
            match outcome {
                Ok(_) => (freed.files, freed.bytes) = (freed.files + 1, freed.bytes + file.content.bytes),
                Err(why) => freed.kept.push(format!("{}: {why}", as_path(&file.path).display())),
            }
        }
    }
    Ok(freed)
}

/// A file with the times that it had when it was found equal, or why it stays.
type Compared = (WorkingFile, Result<Times, String>);

const NOT_REBUILT: &str = "the library cannot rebuild it now, so this may be its only good copy";
const CHANGED: &str = "it has changed since it was backed up";

/// Blocks.
fn compare(folder: &Path, file: &WorkingFile, rebuilt: &HashSet<Hash>) -> Result<Times, String> {
    let path = folder.join(as_path(&file.path));
    let times = Times::at(&path, &path.symlink_metadata().map_err(|error| error.to_string())?);
    if !rebuilt.contains(&file.content.hash) {
        Err(NOT_REBUILT.into())
    } else if is_database(&path) {
        Err("it is a catalog, which its program needs".into())
    } else if Content::read(&path).map_err(|error| error.to_string())? != file.content {
        Err(CHANGED.into())
    } else {
        Ok(times)
    }
}

/// A file is noted as freed before it goes, so that no crash makes it look missing. One that stays is noted anew by the watcher.
async fn remove(
    library: &Library,
    folder: Arc<Path>,
    mut files: Vec<Compared>,
) -> Result<Vec<Compared>, Failure> {
    let _no_round = library.watches.working_round.lock().await;
    let mut fillings = library.working.lock().await;
    *fillings += 1;
    with_store(&library.engine, move |store| {
        let path_of = |file: &WorkingFile| folder.join(as_path(&file.path));
        let check = |file: &WorkingFile, times: Times| match path_of(file)
            .symlink_metadata()
            .is_ok_and(|now| Times::at(&path_of(file), &now) == times)
        {
            true => Ok(times),
            false => Err(CHANGED.to_owned()),
        };
        files
            .iter_mut()
            .for_each(|(file, outcome)| *outcome = outcome.clone().and_then(|times| check(file, times)));
        let going = files.iter().filter(|(_, outcome)| outcome.is_ok());
        store.note_working_files(
            &Vec::from_iter(going.map(|(file, _)| WorkingFile { presence: Presence::Freed, ..file.clone() })),
            &[],
        )?;
        for (file, outcome) in &mut files {
            let remove =
                |times| file::remove(path_of(file)).map(|()| times).map_err(|error| error.to_string());
            *outcome = outcome.clone().and_then(|times| check(file, times)).and_then(remove);
        }
        Ok(files)
    })
    .await
}
