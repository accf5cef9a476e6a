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

/// An ingest that has stored its files and has waited for them. Its cards are not decided yet.
pub(super) struct Ingested {
    pub(super) shoot: String,
    pub(super) taken: Tally,
    pub(super) card: CardContents,
    pub(super) is_card: bool,
    pub(super) working_copy: Option<CopiedDoc>,
    pub(super) protection: Protection,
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

/// Those of a card's `files` that lie in rolls of earlier ingests.
pub(super) fn known_before(taken: &Tally, files: &Places) -> Places {
    let written: BTreeSet<RollId> = taken.rolls.iter().filter_map(|roll| roll.id.parse().ok()).collect();
    files.iter().filter(|(roll, _)| !written.contains(roll)).collect()
}

impl Ingested {
    /// Asks whether each card, and all of them together, may be formatted.
    pub(super) async fn conclude(self, library: &Library) -> Result<Outcome<IngestDoc>, Failure> {
        let Self { shoot, mut taken, card, is_card, working_copy, protection } = self;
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
        let is_done = taken.failed.is_empty() && protection.reached && is_copied;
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
