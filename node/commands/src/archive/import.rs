//! Takes in an archive, folder by folder. Each stays in the backlog until all of it is in.

use safelight_library::folders::import::record_import;
use std::collections::BTreeMap;
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::counted;
use safelight_common::{Exit, Failure, Outcome, RawPath, Reporter, Step, blocking, notice};
use safelight_library::Library;
use safelight_library::backlog::{Gaps, file_gap, gaps_of};
use safelight_library::ingest::document::IngestDoc;
use safelight_library::ingest::gaps::close_earlier;
use safelight_library::ingest::options::Options;
use safelight_library::ingest::suspects::EMPTY;
use safelight_library::ingest::{Ingest, Wait, ingest_except};
use safelight_library::restore::document::FailedFileDoc;
use safelight_library::tally::{Fate, FileTally};
use safelight_library::walk::SYSTEM;
use safelight_store::db::backlog::{Gap, Inlet};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::ArchiveDoc;
use super::outlook::{outlook, told};
use super::survey::{Surveyed, survey};
use crate::action::Action;
use crate::app::App;

const UNFINISHED: &str = "its import is not finished. If it was stopped, start it again to continue";
const NOT_CHOSEN: &str = "in folders that you did not choose";

/// Takes in the folders of past years, each as a shoot, as far as the library lacks their files.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ArchiveImport {
    /// Folders on the node's machine, absolute.
    pub paths: Vec<RawPath>,
    /// Only these of the folders that `archive` lists, each with its shoot; null for all.
    #[serde(default)]
    pub only: Option<Vec<(RawPath, String)>>,
    /// When each folder is done.
    #[serde(default)]
    pub wait: Wait,
    /// What else is wished. An archive gets no working copy.
    #[serde(flatten)]
    pub options: Options,
}

/// `ingest --shoot-per-folder`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ArchiveTakenDoc {
    /// What came of each folder that was taken in now.
    pub shoots: Vec<IngestDoc>,
    /// The shoots of folders whose files the library had and can read, by their names, sizes and dates.
    pub taken_in_before: Vec<String>,
    /// Every file of the archive.
    pub tally: FileTally,
    /// All files and folders that were not taken in.
    pub files_failed: Vec<FailedFileDoc>,
    /// Shoots that were to be waited for, and cannot become safe.
    pub not_safe: Vec<String>,
}

impl Action for ArchiveImport {
    type Document = ArchiveTakenDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<ArchiveTakenDoc>, Failure> {
        let (mut folders, paths) = (survey(&app.engine, &self.paths, reporter).await?, self.paths.clone());
        let is_missing = |path: &RawPath| matches!(path.as_path().try_exists(), Ok(false));
        if !folders.iter().any(Surveyed::holds_anything)
            || blocking(move || paths.iter().all(is_missing)).await
        {
            return Err(Failure::usage("there is no folder with photos in it; nothing was stored")
                .next(Step::IngestFolder));
        }
        let mut taken = ArchiveTakenDoc::default();
        self.options.explain(reporter);
        self.choose(&mut folders);
        let found = ArchiveDoc::of(&app.engine, &folders).await?;
        outlook(&found).into_iter().for_each(|line| reporter.notice(line));
        for bin in folders.iter().map(|one| &one.folder).filter(|folder| folder.is_bin()) {
            reporter.notice(format!("{} is left out: it is {SYSTEM}", bin.path.display()));
        }
        self.announce(&app.library, &folders).await;
        let new = folders.iter().filter(|folder| folder.tally.waiting > 0).count();
        for (at, folder) in folders.iter().enumerate() {
            if let Some(document) = folder.document().filter(|_| folder.tally.waiting > 0) {
                reporter.notice(format!("{} of {new}: {}", taken.shoots.len() + 1, told(&document)));
            }
            if let Err(failure) = self.take_in(&app.library, folder, &mut taken, reporter).await {
                app.library
                    .backlog
                    .report(folders[at..].iter().map(|rest| gaps(rest, false)).collect())
                    .await;
                return Err(broke_off(failure, taken.shoots.len() as u64));
            }
        }
        let shoots: Vec<_> =
            folders.iter().map(|one| (one.folder.path.clone(), one.folder.shoot.clone())).collect();
        for top in &self.paths {
            if let Err(failure) = record_import(&app.library, top.as_path(), shoots.clone()).await {
                reporter.notice(notice!(
                    "The photos are stored, but the folder layout of {} is not: {}",
                    public(&top.as_path().display()),
                    failure.message
                ));
            }
        }
        Ok(Outcome::judged(taken.files_failed.is_empty() && taken.not_safe.is_empty(), taken))
    }
}

impl ArchiveImport {
    /// Leaves out the new files of folders that were not chosen.
    fn choose(&self, folders: &mut [Surveyed]) {
        let Some(only) = &self.only else { return };
        let only: BTreeMap<_, _> = only.iter().map(|(path, shoot)| (path.as_path(), shoot)).collect();
        for Surveyed { folder, tally, .. } in folders {
            match only.get(folder.path.as_path()) {
                Some(shoot) => folder.shoot.clone_from(shoot),
                None => {
                    let files = std::mem::take(&mut tally.waiting);
                    tally.found -= files;
                    tally.count(Fate::LeftOut(NOT_CHOSEN), files);
                }
            }
        }
    }

    /// Puts all that is to do into the backlog, in place of what earlier ingests of these folders left there.
    async fn announce(&self, library: &Library, folders: &[Surveyed]) {
        let news: Vec<_> = folders.iter().map(|folder| gaps(folder, true)).collect();
        let current = news.iter().map(|(inlet, _)| inlet.clone()).collect();
        library.backlog.report(news).await;
        close_earlier(library, self.paths.iter().map(|path| path.as_path().to_owned()).collect(), &current)
            .await;
    }

    async fn take_in(
        &self,
        library: &Arc<Library>,
        surveyed: &Surveyed,
        taken: &mut ArchiveTakenDoc,
        reporter: &Reporter,
    ) -> Result<(), Failure> {
        let Surveyed { folder, tally, failed, .. } = surveyed;
        let was_in = surveyed.document().is_some_and(|folder| folder.taken_in)
            && !tally.rules.contains_key(NOT_CHOSEN);
        taken.taken_in_before.extend(was_in.then(|| folder.shoot.clone()));
        // What an earlier import stored may not be safe yet, so it is waited for, too.
        if tally.waiting == 0 && !(was_in && self.wait == Wait::Safe) {
            taken.tally.add(tally);
            taken.files_failed.extend_from_slice(failed);
            return Ok(());
        }
        let request = Ingest {
            paths: vec![folder.path.clone().into()],
            shoot: folder.shoot.clone(),
            wait: self.wait,
            by_listing: true,
            options: Options { no_working_copy: true, is_archive: true, ..self.options.clone() },
        };
        let Outcome { exit, document } =
            ingest_except(library, request, folder.except.clone(), reporter).await?;
        // An empty photo may be a cloud's placeholder, so its content is not backed up.
        let empty = document.files_damaged.iter().filter(|file| file.error.code() == EMPTY);
        let missing: Vec<_> = document.files_failed.iter().chain(empty).cloned().collect();
        library.backlog.report(vec![(inlet(surveyed), gaps_of(&missing, &folder.shoot))]).await;
        let is_not_safe = exit != Exit::Done && document.files_failed.is_empty();
        taken.not_safe.extend(is_not_safe.then(|| folder.shoot.clone()));
        taken.tally.add(&document.tally);
        taken.files_failed.extend_from_slice(&document.files_failed);
        taken.shoots.extend((!was_in).then_some(document));
        Ok(())
    }
}

fn inlet(surveyed: &Surveyed) -> Inlet {
    Inlet::Import(surveyed.folder.path.display().to_string())
}

/// What the library lacks of a folder before it is taken in.
fn gaps(surveyed: &Surveyed, is_under_way: bool) -> (Inlet, Gaps) {
    let Surveyed { folder, tally, failed, .. } = surveyed;
    let mut gaps = gaps_of(failed, &folder.shoot);
    if tally.waiting > 0 {
        let gap = Gap { files: tally.waiting, is_under_way, ..file_gap(UNFINISHED, Some(&folder.shoot)) };
        gaps.insert(folder.path.display().to_string(), gap);
    }
    (inlet(surveyed), gaps)
}

fn broke_off(failure: Failure, stored: u64) -> Failure {
    if stored == 0 || failure.exit == Exit::Usage {
        return failure;
    }
    let shoots = counted(stored, "shoot is", "shoots are");
    Failure { message: notice!("{}. {} stored", failure.message, public(&shoots)), ..failure }
        .next("run the same command again to continue")
}
