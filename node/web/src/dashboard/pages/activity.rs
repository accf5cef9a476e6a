//! Activity: what is happening, and what has happened. It is read from the library's records, so it tells of all computers.

use std::collections::BTreeMap;

use maud::{Markup, html};
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::trash::ListTrash;
use safelight_common::Exit;
use safelight_common::units::{counted, moment, rfc3339};

use super::shoots::paged;
use super::{job, line, places};
use crate::dashboard::page::{Page, Shown};
use crate::widgets::{files_and_bytes, heading};

const LINES_ON_A_PAGE: usize = 50;

/// When, in RFC 3339, and what.
type Happening = (String, Markup);

pub async fn activity(page: Page) -> Shown {
    let glance = page.glance().await?;
    let mut all = [of_jobs(&page), of_places(&glance.status)].concat();
    for shoot in &glance.shoots {
        let size = files_and_bytes(shoot.doc.files, shoot.doc.bytes);
        let what = html! { "Photos were stored in " a href={ "/shoots/" (shoot.doc.id) } { (shoot.name()) } ". It has " (size) "." };
        all.push((rfc3339(shoot.added_ms), what));
    }
    let mut deletions = BTreeMap::<_, u64>::new();
    if page.is_owner() {
        for deleted in page.ask(ListTrash {}).await?.trash {
            *deletions.entry((deleted.deleted, deleted.shoot.unwrap_or_default())).or_default() +=
                deleted.files;
        }
    }
    for ((at, shoot), files) in deletions {
        all.push((at, html! { (counted(files, "file", "files")) " of " (shoot) " went to the " a href="/trash" { "trash" } "." }));
    }
    all.sort_by(|one, other| other.0.cmp(&one.0));
    let (shown, pager) = paged(&page, &all, LINES_ON_A_PAGE);
    let body = html! {
        (heading("Activity", "Recent events in your library, newest first."))
        div #activity .parts data-live {
            (job::running(&page))
            (line::transfers(&page, &glance.status))
            section.card { ul.list { @for (at, what) in shown { li { p { (what) } small { (moment(at)) } } } } }
            (pager)
        }
    };
    page.show("Activity", body)
}

fn of_jobs(page: &Page) -> Vec<Happening> {
    let ended = page.jobs().into_iter().filter_map(|begun| {
        let end = match begun.job.exit()? {
            Exit::Done => "done",
            Exit::Attention => "done, but needs your attention",
            _ => "did not work",
        };
        let what = html! {
            a href=(begun.url()) { (begun.title) } @if !begun.by.name.is_empty() { ", by " (begun.by.name) } ": " (end) "."
        };
        Some((rfc3339(begun.at_ms), what))
    });
    ended.collect()
}

fn of_places(status: &StatusDoc) -> Vec<Happening> {
    let mut all = Vec::new();
    let mut note =
        |at: Option<&String>, what: String| all.extend(at.map(|at| (at.clone(), html! { (what) })));
    for drill in &status.drills {
        let (files, end) =
            (counted(drill.files_tested, "file", "files"), if drill.passed { "passed" } else { "failed" });
        note(Some(&drill.at), format!("A restore test of {files} without {} {end}.", drill.without));
    }
    for silent in &status.silent {
        note(silent.since.as_ref(), format!("{} stopped answering.", silent.name));
    }
    for drive in &status.volumes {
        let (name, bad) =
            (places::drive_name(drive), counted(drive.scrubbed_bad, "damaged piece", "damaged pieces"));
        note(drive.scrubbed.as_ref(), format!("{name} was read and checked: {bad}."));
        note(drive.since.as_ref(), format!("{name} was added."));
    }
    all
}
