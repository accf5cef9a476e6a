//! `status`: is everything safe, and what is there to do? The rest is behind `--details`.

pub(crate) mod backlog;
mod details;
pub(crate) mod risk;

use clap::Args;
use safelight_commands::overview::concerns::BACKLOG;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::summary::{Circumstances, Item, Summary};
use safelight_commands::status::Status;
use safelight_common::Failure;
use safelight_common::units::plain;

use super::args::GlobalArgs;
use super::output::Shown;
use super::{complete, values};

/// The most lines without `--details`.
const MAX_LINES: usize = 10;

/// `status`
#[derive(Debug, Args)]
pub struct StatusArgs {
    /// One shoot only, by name or id
    #[arg(value_name = "SHOOT", value_parser = values::shoot, add = complete::shoots())]
    shoot: Option<String>,
    /// Show every concern and shoot, and the places, computers, drives, transfers and the chance of a loss
    #[arg(long)]
    details: bool,
}

pub fn status(args: StatusArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let page = if args.details || global.verbose > 0 { in_full } else { page };
    global.ask(Status { shoot: args.shoot }, page)
}

/// The headline, the last backup, and one line for each concern.
pub(super) fn page(document: &StatusDoc) -> String {
    summary(document, MAX_LINES)
}

pub(super) fn in_full(document: &StatusDoc) -> String {
    summary(document, usize::MAX) + &details::details(document)
}

fn summary(document: &StatusDoc, max_lines: usize) -> String {
    // Nodes of earlier versions send no summary.
    let summary = document.summary.clone().unwrap_or_else(|| Summary::of(document, &Circumstances::now()));
    let mut lines = vec![summary.headline()];
    if document.shoots.is_empty() && document.verdict.is_safe() {
        lines.push("To import some: safelight ingest CARD --shoot NAME".into());
    } else if !summary.last_backup.is_empty() {
        lines.push(summary.last_backup.clone());
    }
    let footer = document
        .trust_declared
        .then_some("This is a demonstration: Safelight has not verified the places and drives.");
    let room = max_lines - lines.len() - footer.iter().len();
    let concerns = summary.items.iter().map(|item| (format!("- {}", item.text()), related(document, item)));
    lines.extend(fit(concerns.collect(), room));
    lines.extend(footer.map(String::from));
    lines.iter().map(|line| plain(line) + "\n").collect()
}

fn related(document: &StatusDoc, item: &Item) -> Vec<String> {
    let mut lines = Vec::new();
    if item.cause == BACKLOG {
        let named = &document.not_backed_up.named;
        for gap in named.iter().take(backlog::MAX_NAMED) {
            // The item's own line has the first reason.
            let has_other_reason = gap.reason != named[0].reason;
            lines.push(if has_other_reason {
                format!("  {}: {}", gap.path, gap.reason)
            } else {
                format!("  {}", gap.path)
            });
        }
        lines.push("  If these files need no backup: safelight watch leave-out".into());
    }
    lines.extend(item.related.iter().map(|notice| format!("  {notice}")));
    lines
}

/// Fits the concerns into `room` lines. Each concern's own line goes before any related line, and the last line counts the rest.
fn fit(concerns: Vec<(String, Vec<String>)>, room: usize) -> Vec<String> {
    let total: usize = concerns.iter().map(|(_, related)| 1 + related.len()).sum();
    let room = if total > room { room - 1 } else { room };
    let mut spare = room.saturating_sub(concerns.len());
    let mut lines = Vec::new();
    for (line, related) in concerns.into_iter().take(room) {
        let shown = related.len().min(spare);
        spare -= shown;
        lines.push(line);
        lines.extend(related.into_iter().take(shown));
    }
    if total > lines.len() {
        lines.push(format!("And {} more: safelight status --details", total - lines.len()));
    }
    lines
}
