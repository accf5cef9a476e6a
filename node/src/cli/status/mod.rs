//! `status`: is everything safe, and what is there to do? The rest is behind `--details`.

pub(crate) mod backlog;
mod details;
pub(crate) mod risk;
mod silence;

use std::time::Duration;

use clap::Args;
use safelight_commands::overview::concerns;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::status::Status;
use safelight_common::units::{about, bytes, counted, plain};
use safelight_common::{Failure, Verdict};
use safelight_library::shoots::ShootDoc;

use super::args::GlobalArgs;
use super::output::Shown;
use super::shoots::{name_or_sealed, verdict_words};
use super::{bucket, complete, drill, values};

/// Shoots in trouble that are told in full.
const MAX_TOLD: usize = 20;

/// `status`
#[derive(Debug, Args)]
pub struct StatusArgs {
    /// One shoot only, by name or id
    #[arg(value_name = "SHOOT", value_parser = values::shoot, add = complete::shoots())]
    shoot: Option<String>,
    /// Show also places, computers, drives, what is being copied, and the chance of a loss
    #[arg(long)]
    details: bool,
}

pub fn status(args: StatusArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let page = if args.details || global.verbose > 0 { in_full } else { page };
    global.ask(Status { shoot: args.shoot }, page)
}

/// One sentence, who is silent, and what needs attention.
pub(super) fn page(document: &StatusDoc) -> String {
    let mut text = backlog::not_backed_up(&document.not_backed_up);
    text.extend(document.not_backed_up_elsewhere.iter().map(backlog::elsewhere));
    text += &match &document.last_answer {
        Some(last) if !document.shoots.is_empty() => silence::alone(document, last),
        _ => sentence(document),
    };
    text.push('\n');
    if let Some(pause) = &document.paused {
        text += &format!(
            "PAUSED {}: new photos stay on this computer. To go on: safelight config pause off\n",
            plain(&pause.text)
        );
    }
    text.push_str(&silence::silent(document));
    text.push_str(&silence::reliance(document));
    let mut troubled: Vec<_> = document.shoots.iter().filter(|shoot| !shoot.verdict.is_safe()).collect();
    // What one remedy helps stands together, and it is said once.
    troubled
        .sort_by_key(|shoot| (std::cmp::Reverse(shoot.verdict), shoot.remedy.as_deref(), shoot.eta_seconds));
    let told = &troubled[..troubled.len().min(MAX_TOLD)];
    for alike in told.chunk_by(|one, next| one.remedy == next.remedy) {
        alike.iter().for_each(|shoot| text.push_str(&trouble(shoot)));
        text.extend(alike[0].remedy.iter().map(|remedy| format!("  Next: {}\n", plain(remedy))));
    }
    if troubled.len() > MAX_TOLD {
        text.push_str(&format!("  and {} more: safelight shoots\n", troubled.len() - MAX_TOLD));
    }
    text.extend(document.buckets.iter().map(bucket::in_short));
    text.push_str(&drill::alarms(document));
    document.warnings.iter().for_each(|warning| text.push_str(&format!("- {}\n", plain(warning))));
    text.extend(StatusDoc::without_originals(document.shoots.iter()).map(|files| format!("- {files}\n")));
    text.extend(document.exclusions().map(|patterns| format!("- {patterns}\n")));
    text.extend(backlog::left_out(&document.not_backed_up));
    if document.trust_declared {
        text += "- This is a demonstration: places and drives are taken as declared, and prove nothing\n";
    }
    text
}

/// All that is known.
pub(super) fn in_full(document: &StatusDoc) -> String {
    page(document) + &details::details(document)
}

fn sentence(document: &StatusDoc) -> String {
    let all = document.shoots.len() as u64;
    let count = |verdict| document.shoots.iter().filter(|shoot| shoot.verdict == verdict).count() as u64;
    let safe = document.shoots.iter().filter(|shoot| shoot.verdict.is_safe()).count() as u64;
    let lost = count(Verdict::Lost);
    let risk = count(Verdict::AtRisk);
    let files: u64 = document.shoots.iter().map(|shoot| shoot.files).sum();
    let size: u64 = document.shoots.iter().map(|shoot| shoot.bytes).sum();
    let what = format!("{}, {}", counted(files, "file", "files"), bytes(size));
    let shoots = counted(all, "shoot", "shoots");
    // Files that are not backed up have their own lines above the headline.
    let concern = document.concerns.iter().find(|concern| !concern.is_backlog());
    if let Some(concern) = concern.filter(|concern| concern.cause != concerns::SHOOTS) {
        let label = if concern.verdict >= Verdict::AtRisk { "AT RISK" } else { "NOT SAFE YET" };
        let stored = if all > 0 { format!(" Safe: {safe} of {shoots}.") } else { String::new() };
        return format!("{label}: {}.{stored}", plain(&concern.summary));
    }
    match (all, lost, risk) {
        // A node of an earlier version lists no concerns.
        _ if safe == all && !document.verdict.is_safe() && !document.has_backlog() => {
            "NOT SAFE: see the warnings below.".into()
        }
        (0, _, _) => "No photos yet. Take some in: safelight ingest CARD --shoot NAME".into(),
        _ if safe == all && document.has_backlog() => {
            format!("What the library has is protected ({shoots}, {what}).")
        }
        (1, 0, 0) if safe == 1 => format!("Your shoot is safe ({what})."),
        (_, 0, 0) if safe == all => format!("All {shoots} are safe ({what})."),
        (_, 1.., _) => format!("LOST: photos of {lost} of {shoots} are on no known drive."),
        (_, _, 1..) => {
            let unreadable = document.shoots.iter().filter(|shoot| !shoot.readable_now).count() as u64;
            let now = match unreadable {
                0 => "All photos can still be read".to_owned(),
                _ => format!("{} cannot be read right now", counted(unreadable, "shoot", "shoots")),
            };
            format!("AT RISK: {risk} of {shoots}. {now}.")
        }
        _ if document.paused.is_some() => {
            format!("{safe} of {shoots} safe, the rest waits. Keep the cards until all are safe.")
        }
        _ => format!("{safe} of {shoots} safe, the rest is being copied. Keep the cards until all are safe."),
    }
}

fn trouble(shoot: &ShootDoc) -> String {
    let mut text = format!("  {}: {}", name_or_sealed(shoot.name.as_deref()), verdict_words(shoot.verdict));
    if shoot.pending_bytes > 0 {
        text.push_str(&format!(", {} to go", bytes(shoot.pending_bytes)));
    }
    text.extend(
        shoot.eta_seconds.map(|seconds| format!(", sent in {}", about(Duration::from_secs(seconds)))),
    );
    text.push('\n');
    text.extend(shoot.reason.iter().map(|reason| format!("    {}\n", plain(reason))));
    text
}
