//! What each folder of an archive holds, and how much of it the library has.

use std::path::PathBuf;
use std::sync::Arc;

use safelight_common::units::{counted, rfc3339};
use safelight_common::{Failure, Progress, RawPath, Reporter, blocking};
use safelight_engine::Engine;
use safelight_library::ingest::error::IngestError;
use safelight_library::ingest::listed::{DELETED, Listed};
use safelight_library::ingest::survey::{Found, sources_except};
use safelight_library::lookup::custody::Custody;
use safelight_library::restore::document::FailedFileDoc;
use safelight_library::tally::{Fate, FileTally};
use safelight_library::walk::SYSTEM;
use safelight_platform::fs::times::modified_ns;

use super::FolderDoc;
use safelight_library::archive::{Folder, Role, digits, folders};

pub struct Surveyed {
    pub folder: Folder,
    /// Files that the library lacks count as waiting.
    pub tally: FileTally,
    pub failed: Vec<FailedFileDoc>,
    /// Of the known and the waiting files.
    bytes: u64,
    newest_ns: i64,
}

/// The folders that hold anything, newest first.
pub async fn survey(
    engine: &Arc<Engine>,
    archives: &[RawPath],
    reporter: &Reporter,
) -> Result<Vec<Surveyed>, Failure> {
    let archives: Vec<PathBuf> = archives.iter().map(|path| path.as_path().to_owned()).collect();
    let (folders, mut all) = (blocking(move || folders(&archives)).await, Vec::new());
    let phase = format!("looking through {}", counted(folders.len() as u64, "folder", "folders"));
    for (files_done, folder) in (0..).zip(folders) {
        reporter.progress(Progress { phase: phase.clone(), files_done, ..Progress::default() });
        let (listed, asking) = (Listed::of(engine, &folder.shoot).await?, reporter.clone());
        all.push(blocking(move || Surveyed::of(folder, &listed, &asking)).await);
        if reporter.is_cancelled() {
            return Err(IngestError::Interrupted.into());
        }
    }
    all.retain(|one| one.tally.found > 0);
    all.sort_by_cached_key(|one| {
        let by_files = || digits(&rfc3339(one.newest_ns as u64 / 1_000_000));
        (std::cmp::Reverse(one.folder.date().unwrap_or_else(by_files)), one.folder.shoot.clone())
    });
    Ok(all)
}

impl Surveyed {
    /// Blocks.
    fn of(folder: Folder, listed: &Listed, reporter: &Reporter) -> Self {
        let (mut tally, mut failed, mut bytes, mut newest_ns) = (FileTally::default(), Vec::new(), 0, 0);
        let walk = sources_except(std::slice::from_ref(&folder.path), &folder.except);
        for (_, found) in walk.take_while(|_| !reporter.is_cancelled()) {
            match found {
                Found::LeftOut(_, skip) => tally.count(Fate::LeftOut(skip.rule()), skip.files()),
                _ if folder.role == Role::System => tally.count(Fate::LeftOut(SYSTEM), 1),
                Found::Failed(path, error) => failed.push(FailedFileDoc { path, error }),
                Found::Nothing(error) => {
                    failed.push(FailedFileDoc { path: folder.path.display().to_string(), error })
                }
                Found::File(file) => match listed.passes_over(&file).map(|known| known.custody) {
                    Some(Custody::Deleted) => tally.count(Fate::LeftOut(DELETED), 1),
                    known => {
                        tally.count(if known.is_some() { Fate::Known } else { Fate::Waiting }, 1);
                        bytes += file.len;
                        newest_ns = newest_ns.max(file.path.metadata().map_or(0, |meta| modified_ns(&meta)));
                    }
                },
            }
        }
        tally.count(Fate::Failed, failed.len() as u64);
        Self { folder, tally, failed, bytes, newest_ns }
    }

    /// Whether there is more in it than what systems leave on an empty drive.
    pub fn holds_anything(&self) -> bool {
        self.tally.found > self.tally.left_out || self.tally.rules.contains_key(DELETED)
    }

    /// Nothing unless it has files for a shoot.
    pub fn document(&self) -> Option<FolderDoc> {
        let files = self.tally.known + self.tally.waiting;
        (files > 0).then(|| FolderDoc {
            path: self.folder.path.clone().into(),
            shoot: self.folder.shoot.clone(),
            files,
            bytes: self.bytes,
            taken_in: self.tally.waiting + self.tally.failed == 0,
        })
    }
}
