//! What people read after an ingest.

use safelight_common::Verdict;
use safelight_common::units::{bytes, counted, number, plain};
use safelight_library::ingest::document::{IngestDoc, IngestSourceDoc};
use safelight_library::ingest::preview::IngestPreviewDoc;

use crate::cli::restore::failed;
use crate::cli::table::{Align, table, untold};
use crate::cli::working::copied;

/// Cards and names that are told one by one; all of them are in the JSON.
const MAX_TOLD: usize = 50;

pub fn page(document: &IngestDoc) -> String {
    let files = counted(document.files_new, "new file", "new files");
    let mut text = format!("{files} stored in {} ({})", plain(&document.shoot), bytes(document.bytes));
    if document.files_known > 0 {
        text.push_str(&format!("; {} in the library already", counted(document.files_known, "was", "were")));
    }
    text.push_str(".\n");
    if document.tally.left_out + document.tally.failed > 0 {
        text.push_str(&format!("{}\n", document.tally));
    }
    if !document.left_out.is_empty() {
        text.push_str(&format!("System files left out: {}\n", plain(&document.left_out.join(", "))));
    }
    text.extend(document.working_copy.as_ref().map(copied));
    // Whole folders may be among them.
    text.push_str(&failed(&document.files_failed, |count| format!("Not imported, {} in all", number(count))));
    text.push_str(&failed(&document.files_damaged, damaged_heading));
    text.push_str(&sources(document));
    let has_card_to_keep = document.sources.iter().any(|source| source.problem.is_some());
    text.push_str(match (document.stored, document.verdict) {
        (false, _) => "NOT STORED. Keep the cards.\n",
        (true, _) if document.safe_to_format => "SAFE TO FORMAT: everything is backed up. You can format the cards.\n",
        (true, Verdict::Safe { .. }) if has_card_to_keep => "The stored files are safe.\n",
        (true, Verdict::Safe { .. }) => {
            "Stored on this computer. Do NOT format yet: a drive or computer with some of these files is \
             offline.\nNext: see which one with `safelight status`. Once it is back, import the card again\n"
        }
        (true, Verdict::CatchingUp) => {
            "Stored on this computer. Do NOT format yet: it is still being copied to other places.\n"
        }
        (true, Verdict::AtRisk) => {
            "Stored on this computer. Do NOT format: it does not have enough backups yet.\nNext: safelight status\n"
        }
        (true, Verdict::Lost) => "Do NOT format: parts of this shoot are lost.\nNext: safelight status\n",
    });
    if has_card_to_keep {
        text.push_str("Do NOT format cards that are marked KEEP, even when the shoot is safe.\n");
    }
    text
}

pub fn damaged_heading(files: u64) -> String {
    format!("Stored, but {} damaged", counted(files, "file looks", "files look"))
}

/// The two lights of each card; those that have to be kept whatever the verdict come first.
fn sources(document: &IngestDoc) -> String {
    let sources = &document.sources;
    let line = |source: &IngestSourceDoc| {
        let path = plain(&source.path);
        let mut line = match &source.problem {
            Some(problem) => format!("  KEEP {path}: {}\n", plain(problem)),
            None => {
                // A node of version 0.1.0 has one light for all cards.
                let is_safe = source.safe_to_format || document.safe_to_format;
                let second = if is_safe { "[x] safe to format" } else { "[ ] not safe yet" };
                let files = counted(source.files, "file", "files");
                format!("  {path}: {files}  [x] copied and verified here  {second}\n")
            }
        };
        let alone =
            source.only_here.filter(|frames| *frames > 0).map(|frames| counted(frames, "frame", "frames"));
        line.extend(alone.map(|frames| format!("    {frames} only on {path}\n")));
        line
    };
    let (keep, whole): (Vec<_>, Vec<_>) = sources.iter().partition(|source| source.problem.is_some());
    let mut text: String = keep.into_iter().chain(whole).take(MAX_TOLD).map(line).collect();
    text.extend(untold(sources.len(), MAX_TOLD));
    text
}

/// `ingest --dry-run`.
pub fn preview(document: &IngestPreviewDoc) -> String {
    // From all over the card, so that every camera shows.
    let some = document.files.iter().step_by(document.files.len().div_ceil(MAX_TOLD).max(1));
    let note = |guessed| if guessed { "tells no date" } else { "" }.to_owned();
    let rows: Vec<_> =
        some.map(|file| vec![file.path.clone(), file.name.clone(), note(file.guessed)]).collect();
    let table = table(&[("on the card", Align::Left), ("would be", Align::Left), ("", Align::Left)], &rows);
    let files = counted(document.files.len() as u64, "file", "files");
    let more = if rows.len() < document.files.len() { " --json lists them all." } else { "" };
    match document.folder.as_deref().map(plain) {
        Some(folder) => {
            format!("{table}Nothing was stored. {files} would be imported, and copied to {folder}.{more}\n")
        }
        None => format!(
            "{table}Nothing was stored. {files} would be imported.{more}\nFor copies with these names: safelight \
             config working.folder FOLDER\n"
        ),
    }
}

#[cfg(test)]
mod tests {
    use safelight_common::notice;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_card_to_keep_has_the_last_line_whatever_the_verdict() {
        for verdict in ["safe", "catching-up", "at-risk", "lost"] {
            let fields = json!({
                "shoot": "Smith", "files_new": 1, "files_known": 0, "files_failed": [], "bytes": 9, "rolls": [],
                "stored": true, "verdict": verdict, "safe_to_format": false,
            });
            let mut document: IngestDoc = serde_json::from_value(fields).unwrap();
            document.sources.push(IngestSourceDoc::default());
            assert!(!page(&document).contains("KEEP"));
            document.sources[0].problem = Some(notice!("2 files were not taken in"));
            assert!(page(&document).ends_with("marked KEEP, even when the shoot is safe.\n"));
        }
    }
}
