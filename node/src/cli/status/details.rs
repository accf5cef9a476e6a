//! `status --details`: what moves, and where everything is.

use std::cmp::Reverse;
use std::time::Duration;

use safelight_commands::overview::document::{StatusDoc, TransferDoc};
use safelight_commands::overview::nodes::{NodeDoc, NodeState};
use safelight_common::units::{about, bytes, counted, moment, plain};
use safelight_library::shoots;

use super::{backlog, risk};
use crate::cli::nodes::nodes_table;
use crate::cli::plan::links;
use crate::cli::shoots::{name_or_sealed, verdict_words};
use crate::cli::table::Align::{Left, Right};
use crate::cli::table::table;
use crate::cli::volumes::volumes_table;
use crate::cli::{bucket, drill};

/// The most shoots that are listed as not safe.
const MAX_SHOOTS: usize = 20;

pub fn details(document: &StatusDoc) -> String {
    let files = counted(document.shoots.iter().map(|shoot| shoot.files).sum(), "file", "files");
    let size = bytes(document.shoots.iter().map(|shoot| shoot.bytes).sum());
    let all = counted(document.shoots.len() as u64, "shoot", "shoots");
    let mut text = format!("\n{all}, {files}, {size}. Rule {}\n", plain(&document.rule));
    text += &backlog::not_backed_up(&document.not_backed_up);
    text += &unsafe_shoots(document);
    text.extend(document.buckets.iter().map(bucket::in_short));
    if !document.transfers.is_empty() {
        let begins = document.hours.as_ref().and_then(|hours| hours.begins.as_deref());
        text += &format!("\nBeing copied\n{}", transfers(&document.transfers, &document.nodes, begins));
    }
    if let Some(hours) = document.hours.as_ref().filter(|hours| !hours.within && !document.work.is_empty()) {
        text += &format!(
            "  Copying is scheduled for {}. Restores and photos in danger do not wait.\n",
            plain(&hours.limit)
        );
    }
    if !document.work.is_empty() {
        text.push_str(&format!("\nTo be done\n{}", links(&document.work)));
    }
    text.push_str(&format!("\nPlaces\n{}", places(document)));
    text.push_str(&drill::drills(document));
    text.extend(document.risk.as_ref().map(|of| risk::risk(of, document.verdict.is_safe())));
    text.extend(document.phrase.as_ref().map(|phrase| match &phrase.checked {
        Some(at) => format!("\nYour 24 words were last checked {}.\n", moment(at)),
        None => "\nYour 24 words were never checked. To check them: safelight phrase check\n".to_owned(),
    }));
    text.push_str(&format!("\nComputers\n{}", nodes_table(&document.nodes)));
    text.push_str(&format!("\nDrives\n{}", volumes_table(&document.volumes)));
    text
}

fn unsafe_shoots(document: &StatusDoc) -> String {
    let mut all = Vec::from_iter(document.shoots.iter().filter(|shoot| !shoot.verdict.is_safe()));
    all.sort_by_key(|shoot| (Reverse(shoot.verdict), shoot.eta_seconds));
    let mut text = String::new();
    for shoot in all.iter().take(MAX_SHOOTS) {
        text += &format!("  {}: {}", name_or_sealed(shoot.name.as_deref()), verdict_words(shoot.verdict));
        if shoot.pending_bytes > 0 {
            text += &format!(", {} to go", bytes(shoot.pending_bytes));
        }
        text.extend(
            shoot.eta_seconds.map(|seconds| format!(", sent in {}", about(Duration::from_secs(seconds)))),
        );
        text.push('\n');
        text.extend(shoot.reason.iter().map(|reason| format!("    {}\n", plain(reason))));
    }
    if all.len() > MAX_SHOOTS {
        text += &format!("  and {} more: safelight shoots\n", all.len() - MAX_SHOOTS);
    }
    text
}

/// `begins` is when copying goes on, outside of its hours.
fn transfers(transfers: &[TransferDoc], nodes: &[NodeDoc], begins: Option<&str>) -> String {
    let row = |transfer: &TransferDoc| {
        let left = transfer.eta_seconds.map(|seconds| about(Duration::from_secs(seconds)));
        let node = nodes.iter().find(|node| node.id == transfer.peer);
        let name = node.map_or_else(|| transfer.peer.clone(), |node| node.name.clone());
        let waits = || begins.map(|begins| format!("after {}", plain(begins)));
        let left = left.or_else(waits).unwrap_or_else(|| "no estimate yet".into());
        vec![name, bytes(transfer.bytes_done), bytes(transfer.bytes_total), left]
    };
    table(&[("with", Left), ("done", Right), ("of", Right), ("left", Left)], transfers.iter().map(row))
}

/// Each place, what stands there, and whether everything survives its loss.
fn places(document: &StatusDoc) -> String {
    let mut names: Vec<&str> = Vec::new();
    let of_nodes = document.nodes.iter().map(|node| node.site.as_str());
    for site in of_nodes.chain(document.volumes.iter().map(|volume| volume.site.as_str())) {
        if !names.contains(&site) {
            names.push(site);
        }
    }
    let row = |site: &&str| {
        let nodes = document.nodes.iter().filter(|node| node.site == *site);
        let here = nodes.clone().count() as u64;
        let online = nodes.filter(|node| node.state == NodeState::Online).count();
        let drives = document.volumes.iter().filter(|volume| volume.site == *site).count() as u64;
        let falls = |shoot: &shoots::ShootDoc| {
            shoot.sites.iter().any(|survival| survival.site == *site && !survival.survives)
        };
        let gone = document.shoots.iter().filter(|shoot| falls(shoot)).count();
        let loss = match (document.shoots.is_empty(), gone as u64) {
            (true, _) => String::new(),
            (false, 0) => "everything survives its loss".into(),
            (false, gone) => format!("losing it would lose photos of {}", counted(gone, "shoot", "shoots")),
        };
        let online = format!("{online} of {} online", counted(here, "computer", "computers"));
        vec![(*site).to_owned(), online, counted(drives, "drive", "drives"), loss]
    };
    table(&[("place", Left), ("computers", Left), ("drives", Left), ("", Left)], names.iter().map(row))
}
