//! What became of each file: written, tried elsewhere, or failed.

use std::collections::BTreeMap;
use std::path::PathBuf;

use safelight_common::Notice;
use safelight_engine::fetch::Obstacle;
use safelight_platform::path::portable;
use safelight_proto::id::RollId;

use super::document::{FailedFileDoc, RenamedDoc, RestoreDoc};
use super::files::WantedFile;
use super::passes::Job;
use super::work::Work;
use super::writer::{Results, Writer};
use crate::destination::Restored;

/// Counts a file that is back, and where; nowhere when it was only checked.
pub fn count(doc: &mut RestoreDoc, file: &WantedFile, restored: Option<Restored>) {
    doc.earlier_versions.extend(file.stands_in.clone());
    doc.files += 1;
    doc.bytes += file.wanted.len;
    let text = |path: PathBuf| String::from_utf8_lossy(&portable(&path)).into_owned();
    let written_as = match restored {
        None => return,
        Some(Restored::Kept(_)) => return doc.files_kept += 1,
        Some(Restored::Written(path)) => text(path),
        Some(Restored::Renamed(path)) => {
            let written_as = text(path);
            doc.renamed.push(RenamedDoc { path: file.shown.clone(), written_as: written_as.clone() });
            written_as
        }
    };
    if file.wanted.rights.is_none() {
        doc.private_file.get_or_insert(written_as);
    }
}

impl Work<'_> {
    pub(super) fn settle(&mut self, jobs: &mut [Job], results: Results) {
        for (number, result) in results {
            let Some(job) = jobs.get_mut(number) else { continue };
            job.over = true;
            match result {
                Ok(restored) => {
                    count(&mut self.doc, &job.file, restored);
                    job.came = true;
                }
                Err(error) => self.fail(&job.file.shown, Notice::of_error(&error)),
            }
        }
    }

    pub(crate) fn fail(&mut self, path: &str, error: impl Into<Notice>) {
        self.doc.files_failed.push(FailedFileDoc { path: path.to_owned(), error: error.into() });
    }

    pub(super) fn cannot_read(&mut self, file: &WantedFile, why: &Notice) {
        self.unreadable.insert(file.wanted.hash);
        // The path of a stand-in is among the failed ones already.
        if file.stands_in.is_none() {
            self.fail(&file.shown, why);
        }
    }

    /// Gives up the rolls with such obstacles: files that lie elsewhere too are tried there, the others have failed.
    pub(super) fn give_up(
        &mut self,
        later: &mut BTreeMap<RollId, Obstacle>,
        jobs: &mut [Job],
        writer: &Writer,
        which: impl Fn(&Obstacle) -> bool,
    ) {
        for (number, job) in jobs.iter_mut().enumerate() {
            let roll = job.next().map(|part| part.roll);
            let Some(obstacle) = roll.and_then(|roll| later.get(&roll)).filter(|o| which(o)) else {
                continue;
            };
            let why = obstacle.why.clone();
            self.lose(job, number, writer, &why);
        }
        later.retain(|_, obstacle| !which(obstacle));
    }

    /// A file whose bytes cannot be had from where they are looked for: it is tried elsewhere, or has failed.
    pub(super) fn lose(&mut self, job: &mut Job, number: usize, writer: &Writer, why: &Notice) {
        if job.over {
            return;
        }
        writer.forget(number);
        if !job.try_elsewhere() {
            job.over = true;
            self.cannot_read(&job.file, why);
        }
    }
}
