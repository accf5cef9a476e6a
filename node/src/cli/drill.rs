//! `drill`: the loss of a place is rehearsed.

use std::collections::BTreeMap;

use clap::Args;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::volumes::VolumeState;
use safelight_common::units::{ago, bytes, counted, listed, number, plain};
use safelight_common::{Failure, Verdict};
use safelight_core::shown::option;
use safelight_library::drill::document::{CertificateDoc, DrillDoc, DrillFailureDoc};
use safelight_library::drill::{Drill, Extent};
use safelight_proto::vocabulary::Site;

use super::args::GlobalArgs;
use super::output::Shown;
use super::table::untold;
use super::values;
use super::verify::safety;

/// `drill`
#[derive(Debug, Args)]
#[command(after_help = "Example: safelight drill --without studio")]
pub struct DrillArgs {
    /// Test as if this place were gone
    #[arg(long, value_name = "PLACE", value_parser = values::site)]
    without: Site,
    /// Rebuild this many files, picked at random from all shoots [default: 100]
    #[arg(long, value_name = "N", conflicts_with = "all", value_parser = clap::value_parser!(u64).range(1..))]
    sample: Option<u64>,
    /// Rebuild every file
    #[arg(long)]
    all: bool,
}

impl DrillArgs {
    pub fn drill(self, global: &GlobalArgs) -> Result<Shown, Failure> {
        let extent =
            if self.all { Extent::All } else { self.sample.map_or_else(Extent::default, Extent::Sample) };
        global.ask(Drill { without: self.without.name().to_owned(), extent }, page)
    }
}

/// Failures that are told one by one; all of them are in the JSON.
const MAX_TOLD: usize = 50;

/// Whether everything came back, what did not, and whether the photos are safe.
pub(super) fn page(DrillDoc { result: document, verdict }: &DrillDoc) -> String {
    let without = plain(&document.without);
    if document.passed {
        let tested = amount(document.files_tested, document.files);
        let sources: Vec<String> = document.sources.iter().map(|source| plain(&source.site)).collect();
        let from = if sources.is_empty() { String::new() } else { format!(", from {}", listed(&sources)) };
        return format!(
            "Without {without}: {tested} came back intact ({}){from}.\nsafelight status --details shows this result.\n",
            bytes(document.bytes)
        );
    }
    let tested = counted(document.files_tested, "file", "files");
    let mut text = format!(
        "Without {without}: the restore test FAILED. {} of the {tested} tested came back intact ({}).\n",
        number(document.files_passed),
        bytes(document.bytes)
    );
    let lines = failures(&document.failed);
    lines.iter().take(MAX_TOLD).for_each(|line| text.push_str(&format!("  {line}\n")));
    text.extend(untold(lines.len(), MAX_TOLD));
    text.push_str(match *verdict {
        // The verdict goes by records, and the drill has just tried them.
        Verdict::Safe { .. } => {
            "Keep your originals until a test passes.\nNext: turn on offline computers and plug in all drives, \
             run safelight verify, then test again\n"
        }
        verdict => safety(verdict),
    });
    text
}

/// A line for each thing that failed; files that failed for one reason share one.
fn failures(failed: &[DrillFailureDoc]) -> Vec<String> {
    let mut lines = Vec::new();
    let mut files: Vec<(&str, &str, u64)> = Vec::new();
    let mut by_error: BTreeMap<&str, usize> = BTreeMap::new();
    for one in failed {
        let Some(path) = &one.path else {
            lines.push(bad_piece(one));
            continue;
        };
        match by_error.get(one.error.as_str()) {
            Some(&at) => files[at].2 += 1,
            None => {
                by_error.insert(&one.error, files.len());
                files.push((path, &one.error, 0));
            }
        }
    }
    let line = |(path, error, more): (&str, &str, u64)| {
        let more = if more > 0 { format!(" and {} more", number(more)) } else { String::new() };
        format!("{}{more}: {}", plain(path), plain(error))
    };
    lines.extend(files.into_iter().map(line));
    lines
}

fn bad_piece(failed: &DrillFailureDoc) -> String {
    let error = plain(&failed.error);
    let (Some(index), Some(node)) = (failed.index, &failed.node) else { return error };
    let site = failed.site.as_deref().unwrap_or_default();
    let roll: String = failed.roll.iter().flat_map(|roll| roll.chars()).take(8).collect();
    format!("piece {index} of batch {roll} on {} ({}): {error}", plain(node), plain(site))
}

/// In `status --details`: every place and its last drill.
pub(super) fn drills(document: &StatusDoc) -> String {
    let mut sites: Vec<&str> = Vec::new();
    for volume in document.volumes.iter().filter(|volume| volume.state != VolumeState::Lost) {
        let known = |site: &&str| site.to_lowercase() == volume.site.to_lowercase();
        if !volume.site.is_empty() && !sites.iter().any(known) {
            sites.push(&volume.site);
        }
    }
    if document.shoots.is_empty() || sites.len() < 2 {
        return String::new();
    }
    let mut text = String::from("\nRestore tests\n");
    for drill in &document.drills {
        text += &format!("  {}\n", certificate(drill));
    }
    for site in sites {
        let command = format!("safelight drill {}", option("--without", site));
        text.push_str(&format!("  without {}: not tested yet: {command}\n", plain(site)));
    }
    text
}

fn certificate(drill: &CertificateDoc) -> String {
    let (without, tested) = (plain(&drill.without), amount(drill.files_tested, drill.files));
    let age = ago(drill.age_seconds);
    if !drill.passed {
        let again = format!("safelight drill {}", option("--without", &drill.without));
        let wrong = counted(drill.failed, "file or piece was", "files or pieces were");
        return format!(
            "without {without}, {age}: {wrong} damaged or missing ({tested} tested). To see which: {again}"
        );
    }
    let since = if drill.outdated { "; photos were added since" } else { "" };
    format!("without {without}: all came back {age} ({tested} tested{since})")
}

/// `100 of 2,412 files`, `all 3 files`, `1 file`.
fn amount(some: u64, all: u64) -> String {
    match (some, all) {
        (1, 1) => "the one file".into(),
        (some, all) if some >= all => format!("all {} files", number(some)),
        (some, all) => format!("{} of {}", number(some), counted(all, "file", "files")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use safelight_library::drill::document::DrillResult;
    use safelight_library::restore::document::SourceDoc;

    fn shown(result: DrillResult, verdict: &str) -> String {
        page(&DrillDoc { result, verdict: serde_json::from_value(verdict.into()).expect("a verdict") })
    }

    fn document() -> DrillResult {
        DrillResult {
            without: "studio".into(),
            files_tested: 100,
            files_passed: 100,
            files: 2_412,
            bytes: 3_200_000_000,
            failed: vec![],
            passed: true,
            all: false,
            sources: vec![
                SourceDoc { site: "cloud".into(), bytes: 1 },
                SourceDoc { site: "friend".into(), bytes: 2 },
            ],
            seconds: 3.0,
        }
    }

    #[test]
    fn what_passed_is_one_sentence() {
        let text = shown(document(), "safe");
        let first = "Without studio: 100 of 2,412 files came back intact (3.2 GB), from cloud and friend.";
        assert_eq!(text.lines().next(), Some(first));
        let all = shown(DrillResult { files_tested: 2_412, all: true, ..document() }, "safe");
        assert!(all.starts_with("Without studio: all 2,412 files came back"), "{all}");
    }

    #[test]
    fn what_failed_is_told_with_its_place() {
        let shard = DrillFailureDoc {
            roll: Some("5b".repeat(32)),
            index: Some(2),
            node: Some("nas\u{1b}".into()),
            site: Some("friend".into()),
            error: "it was damaged".into(),
            ..DrillFailureDoc::default()
        };
        let file = DrillFailureDoc {
            path: Some("Smith/a.CR3".into()),
            error: "friend is away".into(),
            ..DrillFailureDoc::default()
        };
        let text = shown(DrillResult { passed: false, failed: vec![shard.clone()], ..document() }, "safe");
        assert!(text.contains("FAILED. 100 of the 100 files tested came back"), "{text}");
        assert!(text.contains("piece 2 of batch 5b5b5b5b on nas\u{fffd} (friend): it was damaged"), "{text}");
        assert!(text.contains("Keep your originals") && !text.contains("are safe"), "{text}");
        let away = DrillFailureDoc { path: Some("Smith/b.CR3".into()), ..file.clone() };
        let late = DrillFailureDoc { error: "another".into(), ..file.clone() };
        let failed = [vec![shard; 60], vec![file, away, late]].concat();
        let text = shown(DrillResult { passed: false, failed, ..document() }, "at-risk");
        for words in ["and 12 more", "AT RISK"] {
            assert!(text.contains(words), "no '{words}' in {text}");
        }
    }

    #[test]
    fn files_that_failed_for_one_reason_share_a_line() {
        let file = |path: &str, error: &str| DrillFailureDoc {
            path: Some(path.into()),
            error: error.into(),
            ..DrillFailureDoc::default()
        };
        let failed = ["a", "b", "c"].map(|path| file(path, "friend is away"));
        let lines = failures(&[&failed[..], &[file("d", "its hash differs")]].concat());
        assert_eq!(lines, ["a and 2 more: friend is away", "d: its hash differs"]);
    }

    #[test]
    fn a_certificate_says_how_old_it_is_and_what_it_covers() {
        let drill = CertificateDoc {
            without: "studio".into(),
            passed: true,
            at: "2026-11-22T10:00:00Z".into(),
            age_seconds: 3 * 86_400 + 5,
            files_tested: 100,
            files: 2_412,
            bytes: 1,
            failed: 0,
            covers_all: false,
            outdated: false,
            by: "lena".into(),
        };
        let text = certificate(&drill);
        assert_eq!(text, "without studio: all came back 3 days ago (100 of 2,412 files tested)");
        assert!(
            certificate(&CertificateDoc { outdated: true, ..drill.clone() })
                .contains("photos were added since")
        );
        let failed = certificate(&CertificateDoc { passed: false, failed: 2, ..drill });
        assert!(failed.contains("3 days ago: 2 files or pieces were damaged or missing"), "{failed}");
    }
}
