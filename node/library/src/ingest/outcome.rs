//! The end of an ingest: the evidence about its cards, and the document that renders the decisions.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use safelight_common::{CardContents, Failure, Outcome, Places, Sources, blocking};
use safelight_core::safety::{Clearance, Intake};
use safelight_platform::path::real;
use safelight_proto::id::RollId;

use super::batch::Tally;
use super::card::intake;
use super::document::IngestDoc;
use super::protect::Protection;
use super::suspects;
use crate::checkout::account::CopiedDoc;
use crate::context::Library;
use crate::restore::document::FailedFileDoc;

const DELETED_ELSEWHERE: &str = "some of these files were deleted on another computer, and are in the trash. To keep them, take them in again";

/// An ingest that has stored its files and has waited for them. Its cards are not decided yet.
pub struct Ingested {
    pub(super) shoot: String,
    pub(super) taken: Tally,
    pub(super) card: CardContents,
    pub(super) is_card: bool,
    pub(super) working_copy: Option<CopiedDoc>,
    pub(super) protection: Protection,
    pub(super) has_lost_files: bool,
}

/// Resolves links, since protected folders are recorded without them.
pub(super) async fn sources(paths: Vec<PathBuf>) -> Sources {
    blocking(move || Sources::new(paths.iter().map(|path| real(path)))).await
}

/// The evidence about all named paths together. Only an ingest that read every file can have a whole card.
pub(super) fn contents(taken: &Tally, places: Places, sources: Sources, is_card: bool) -> CardContents {
    let has_all = taken.failed.is_empty() && taken.sources.iter().all(|source| source.problem.is_none());
    CardContents {
        places,
        sources,
        is_complete: is_card && has_all && taken.new + taken.known > 0,
        suspects: taken.suspects.iter().map(|suspect| suspect.id).collect(),
    }
}

impl Ingested {
    /// The rolls that this ingest wrote, if they are protected well enough for a card to be cleared.
    pub fn protected_rolls(&self) -> Option<BTreeSet<RollId>> {
        let rolls = self.taken.rolls.iter().filter_map(|roll| roll.id.parse().ok());
        (self.is_card && self.protection.stored.may_format()).then(|| rolls.collect())
    }

    /// Notes that a deletion on another computer has reached some of the new files.
    pub fn note_deleted_elsewhere(&mut self) {
        self.has_lost_files = true;
        self.card.is_complete = false;
        for source in &mut self.taken.sources {
            source.problem.get_or_insert_with(|| DELETED_ELSEWHERE.into());
        }
    }

    /// Asks whether each card, and all of them together, may be formatted.
    pub async fn conclude(self, library: &Library) -> Result<Outcome<IngestDoc>, Failure> {
        let Self { shoot, mut taken, card, is_card, working_copy, protection, has_lost_files } = self;
        taken.suspects.retain(|suspect| !suspects::is_accepted(suspect.id, &library.backlog));
        let mut intakes: Vec<Intake> = taken
            .sources
            .iter()
            .map(|source| Intake { is_complete: is_card && source.problem.is_none(), damaged_files: 0 })
            .collect();
        for suspect in &taken.suspects {
            intakes[suspect.root].damaged_files += 1;
        }
        let overall = intake(&card, &library.backlog);
        // Thousands of single files can be named, and nearly all have the same evidence.
        let mut clearances: BTreeMap<Intake, Clearance> = BTreeMap::new();
        for intake in intakes.iter().copied().chain([overall]).collect::<BTreeSet<_>>() {
            let clearance = protection.stored.clear_for(&library.engine, &card.places, intake).await?;
            clearances.extend(clearance.map(|clearance| (intake, clearance)));
        }
        for (source, intake) in taken.sources.iter_mut().zip(&intakes) {
            if intake.damaged_files > 0 {
                source.problem.get_or_insert_with(|| suspects::advice(intake.damaged_files, &source.path));
            }
            source.safe_to_format = clearances.contains_key(intake);
        }

        let is_copied = working_copy.as_ref().is_none_or(|copy| copy.problem.is_none());
        let is_done = taken.failed.is_empty() && protection.reached && is_copied && !has_lost_files;
        let tally = taken.of_files();
        let damaged = taken.suspects.into_iter();
        let document = IngestDoc {
            tally,
            left_out: taken.left_out.into_iter().map(str::to_owned).collect(),
            working_copy,
            shoot,
            files_new: taken.new,
            files_known: taken.known,
            bytes: taken.bytes,
            rolls: taken.rolls,
            stored: taken.new + taken.known > 0,
            verdict: protection.verdict,
            sources: taken.sources,
            safe_to_format: clearances.contains_key(&overall),
            files_damaged: damaged
                .map(|file| FailedFileDoc { path: file.path, error: file.suspicion.reason() })
                .collect(),
            files_failed: taken.failed,
        };
        Ok(Outcome::judged(is_done, document))
    }
}
