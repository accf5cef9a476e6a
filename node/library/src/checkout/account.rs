//! What came of a checkout, for people. Every path that is not as it was wanted is named.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::notice::public;
use safelight_common::units::{counted, sample};
use safelight_common::{Failure, Notice, Reporter, notice};
use safelight_folders::checkout::{Plan, Refusal, Step, Wanted};
use safelight_folders::names::Renamed;
use safelight_folders::tree::{Path, Tree, file_at, files, looks_damaged, package, parent};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::contents::NOT_IN_LIBRARY;
use super::drive::Drive;
use crate::listing::as_of::AsOf;

/// What came into the working folder.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CopiedDoc {
    /// Files written, and read back.
    pub files: u64,
    /// The folders that they are in.
    pub folders: BTreeSet<String>,
    /// Why some are missing there; the library has them all the same.
    pub problem: Option<Notice>,
    /// Paths that got the newest version that can be read, each with its date.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_versions: Vec<String>,
    /// Every path that is not as it was wanted, each with the reason.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_done: Vec<String>,
}

impl CopiedDoc {
    pub fn failed(failure: Failure) -> Self {
        Self { problem: Some(failure.message), ..Self::default() }
    }

    /// Adds the result of a further part of the same job.
    pub fn append(&mut self, other: Self) {
        self.files += other.files;
        self.folders.extend(other.folders);
        self.problem = self.problem.take().or(other.problem);
        self.earlier_versions.extend(other.earlier_versions);
        self.not_done.extend(other.not_done);
    }
}

#[derive(Debug, Default)]
pub struct Done {
    pub wanted: Wanted,
    pub plan: Plan,
    /// The paths that are not as they were wanted, and why.
    pub troubles: BTreeMap<Path, Notice>,
    /// Those whose tags the drive did not take.
    pub untagged: Vec<Path>,
}

pub fn text(path: &[u8]) -> String {
    String::from_utf8_lossy(path).into_owned()
}

pub fn renamings(all: &[Renamed]) -> Vec<String> {
    all.iter().map(|(old, new)| format!("{} as {}", text(old), text(new))).collect()
}

pub fn tell_of_untagged(paths: &[String], reporter: &Reporter) {
    if !paths.is_empty() {
        reporter
            .notice(notice!("This drive cannot hold the tags of {}. The library keeps them.", sample(paths)));
    }
}

/// Few damaged files raise no alarm, since the guess may be wrong, and come back as they lay. After a recovery only the
/// `inherited` damage tells.
pub fn tell_of_damaged(coming: &Tree, inherited: &Tree, reporter: &Reporter) {
    let damaged = files(coming).filter(|(path, file)| {
        looks_damaged(file) || file_at(inherited, path).is_some_and(|then| then.hash == file.hash)
    });
    let paths = Vec::from_iter(damaged.map(|(path, _)| text(path)));
    if !paths.is_empty() {
        reporter.notice(notice!(
            "The last save of {} looks damaged, and that is the version being restored. The library also has the \
             previous save. To see earlier times: {}",
            sample(&paths),
            safelight_common::Step::History
        ));
    }
}

pub(super) fn reason(refusal: Refusal) -> &'static str {
    match refusal {
        Refusal::Taken => {
            "another file has its name, and was kept because it may be newer work. To restore this one, rename \
             the other file (and its .lrcat-data folder, if it has one) and try again"
        }
        Refusal::OnlyCopy => "the library cannot rebuild it now, so this may be its only good copy",
        Refusal::Unavailable => NOT_IN_LIBRARY,
        Refusal::Unseen => "it or its folder cannot be read",
        Refusal::Open => {
            "this catalog is open. Close its program. If that is not running, delete the .lock, -shm or writelock file beside the catalog"
        }
        Refusal::Excluded => {
            "you excluded its folder from the backup. Include it again, or restore to another folder"
        }
        Refusal::Package => "it can only be restored together with the rest of its catalog",
        Refusal::Conflict => {
            "this catalog was changed on two computers. The library has both. To get the other one here, rename this one, with its .lrcat-data folder if it has one, and fetch the shoot again"
        }
    }
}

impl Done {
    /// The steps that were done.
    pub fn steps(&self) -> impl Iterator<Item = (&Path, &Step)> {
        self.plan
            .steps
            .iter()
            .filter(|(path, step)| !self.troubles.contains_key(*path) || step.stand_in.is_some())
    }

    /// Also tells what the document has no place for.
    pub fn document(&self, drive: &Drive, reporter: &Reporter) -> CopiedDoc {
        let mut copied = CopiedDoc::default();
        for (path, step) in self.steps().filter(|(_, step)| step.coming().is_some()) {
            copied.files += 1;
            copied.folders.insert(drive.at(parent(package(path).unwrap_or(path))).display().to_string());
            let saved =
                step.stand_in.iter().map(|file| AsOf(file.modified_ns.max(0) as u64 / 1_000_000).local());
            copied
                .earlier_versions
                .extend(saved.map(|time| format!("{}, as it was saved on {time}", text(path))));
        }
        let cause = self
            .troubles
            .iter()
            .min_by_key(|(path, _)| self.plan.refused.get(*path) == Some(&Refusal::Package));
        copied.problem = cause.map(|(path, why)| match self.troubles.len() as u64 - 1 {
            0 => notice!("{}: {}", text(path), why),
            more => {
                notice!("{}: {} (and {})", text(path), why, public(&counted(more, "more file", "more files")))
            }
        });
        copied.not_done = self.troubles.iter().map(|(path, why)| format!("{}: {why}", text(path))).collect();
        let beside = Vec::from_iter(
            self.wanted.beside.iter().filter(|(_, to)| !self.troubles.contains_key(to)).cloned(),
        );
        if !beside.is_empty() {
            reporter.notice(notice!(
                "The folder already has different files with some of these names. Nothing was overwritten, and \
                 these were restored beside them: {}.",
                sample(&renamings(&beside))
            ));
        }
        tell_of_untagged(&Vec::from_iter(self.untagged.iter().map(|path| text(path))), reporter);
        copied
    }
}
