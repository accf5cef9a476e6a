//! Gives each item of the status summary its buttons.

use maud::{Markup, html};
use safelight_commands::overview::concerns::{BACKLOG, UNREADABLE};
use safelight_commands::overview::summary::{Item, PAUSED, RECOVERY, split_first};
use safelight_commands::watch::WatchLeaveOut;
use safelight_common::Notice;
use safelight_common::notice::Kind;
use safelight_common::units::number;
use safelight_library::backlog::BacklogDoc;

use super::top::Entry;
use crate::dashboard::glance::Glance;
use crate::dashboard::page::Page;
use crate::dashboard::pages::{line, moving, protect, recovery_plan};
use crate::dashboard::task::{Asked, Task};
use crate::fields::Fields;
use crate::notice::{advised, details, pages_of, paragraph, sentence};
use crate::text::in_url;
use crate::widgets::item;

/// Files and folders that are named as not backed up.
const MAX_GAPS: usize = 10;
/// Messages that are shown for one cause.
const MAX_RELATED: usize = 20;

const DAMAGED_FILES: &str = "damaged-files";

pub const ACCEPT: &str = "/recover/history/accept";
pub const LEAVE_OUT: &str = "/settings/folders/leave-out";

pub fn entries(page: &Page, glance: &Glance) -> Vec<Entry> {
    let items = glance.summary.items.iter().filter(|item| !page.is_vault() || !item.is_about_shoots());
    items.map(|item| entry(page, glance, item)).collect()
}

fn entry(page: &Page, glance: &Glance, item: &Item) -> Entry {
    let text = item.text();
    let mut pages = if page.may_decide() { pages_of(&text) } else { Vec::new() };
    let first_gap = glance.status.not_backed_up.named.first().filter(|_| page.may_decide());
    let put_back = first_gap
        .filter(|_| item.cause == BACKLOG)
        .and_then(|gap| protect::put_back_if_gone(page, &gap.path));
    let action = match item.cause.as_str() {
        RECOVERY if page.may_decide() => {
            pages.clear();
            html! { a.button href=(recovery_plan::HERE) { "Open your recovery" } }
        }
        BACKLOG if put_back.is_some() => put_back.unwrap_or_default(),
        PAUSED if page.may_decide() => line::resume(page),
        UNREADABLE if page.is_owner() => {
            pages.clear();
            html! { a.button href="/settings" { "Review the settings" } }
        }
        moving::HAND_OVER_STEP if page.may_decide() => moving::hand_over_button(page),
        _ if pages.is_empty() => html! {},
        _ => {
            let (label, path) = pages.remove(0);
            html! { a.button href=(path) { (label) } }
        }
    };
    let (hint, rest) = split_hint(&item.advice);
    let more = html! {
        @if item.cause == BACKLOG {
            (not_backed_up(page, &glance.status.not_backed_up))
        } @else {
            @if !rest.is_empty() { p { (sentence(&rest)) } }
            @if item.cause == UNREADABLE && page.is_owner() { (accept_unreadable(page)) }
            @if item.cause == DAMAGED_FILES && page.is_owner() { (damaged_files(page)) }
            (details(&text, page.may_decide()))
            @for (label, path) in pages { a.button href=(path) { (label) } }
        }
        @for related in item.related.iter().take(MAX_RELATED) { (advised(related, page.may_decide() && item.cause != RECOVERY, false)) }
        @if item.related.len() > MAX_RELATED { p.soft { "and " (item.related.len() - MAX_RELATED) " more" } }
    };
    Entry { urgency: item.urgency, line: sentence(&item.line), hint, action, more }
}

/// Splits off the first sentence of the advice, unless it only leads up to a command. The button replaces such a sentence.
fn split_hint(advice: &Notice) -> (Option<String>, Notice) {
    let (first, rest) = split_first(advice);
    let has_command =
        first.parts().iter().any(|(kind, text)| matches!(kind, Kind::Step(_)) && !text.is_empty());
    let is_lead_in = has_command && ["To ", "If "].iter().any(|start| first.starts_with(start));
    if first.is_empty() || is_lead_in { (None, advice.clone()) } else { (Some(sentence(&first)), rest) }
}

pub fn unreadable(page: &Page, all: &[Notice]) -> Markup {
    html! {
        @if !all.is_empty() {
            section.card.stack.risk {
                h2 { "Could not be read" }
                ul.list { @for what in all { li { (paragraph(what)) } } }
                @if page.is_owner() { (accept_unreadable(page)) }
            }
        }
    }
}

fn accept_unreadable(page: &Page) -> Markup {
    page.button("I have checked the settings", ACCEPT, &[("unreadable", "on")])
}

/// The button accepts only the files that are listed.
fn damaged_files(page: &Page) -> Markup {
    let paths = page.app().library().backlog.suspects();
    let listed = Vec::from_iter(paths.iter().take(MAX_GAPS).map(|path| ("path", path.as_str())));
    html! {
        @if !listed.is_empty() {
            ul.list {
                @for (_, path) in &listed { li { (path) } }
                @if paths.len() > listed.len() { li.soft { "and " (paths.len() - listed.len()) " more" } }
            }
            (page.button("Accept these damaged files", LEAVE_OUT, &[&listed[..], &[("damaged", "yes")]].concat()))
        }
    }
}

fn not_backed_up(page: &Page, backlog: &BacklogDoc) -> Markup {
    let named = &backlog.named[..backlog.named.len().min(MAX_GAPS)];
    let more = backlog.files.saturating_sub(named.iter().map(|gap| gap.files).sum());
    html! {
        p { "Keep the originals until these are backed up." }
        ul.list {
            @for gap in named {
                li {
                    (item(&gap.path, html! { @if gap.files > 1 { (number(gap.files)) " files. " } (sentence(&gap.reason)) }))
                    (details(&gap.reason, false))
                    @if page.is_owner() && gap.reason.code() == "original-damaged" { a.button href="/recover/history" { "Repair it" } }
                    @if page.is_owner() { (page.button("Leave out", LEAVE_OUT, &[("path", &gap.path)])) }
                }
            }
            @if more > 0 { li.soft { "and " (number(more)) " more" } }
        }
        @if page.is_owner() && backlog.named.len() > 1 { (page.button("Leave all of these out", LEAVE_OUT, &[])) }
    }
}

pub fn leave_out(fields: &Fields) -> Asked {
    let paths = fields.all("path");
    let card_import = fields.exact("import").parse().ok();
    let title = if fields.has("damaged") { "Accepting the damaged files" } else { "Leaving files out" };
    let back = fields.text("job").map_or("/".into(), |job| format!("/jobs/{}", in_url(&job)));
    Ok(Task::new(title, &back, WatchLeaveOut { paths, card_import }))
}

pub fn why_and_remedy(page: &Page, reason: &Option<String>, remedy: &Option<Notice>) -> Markup {
    html! {
        @if let Some(reason) = reason { p.soft { (sentence(reason)) } }
        @if let Some(remedy) = remedy { (advised(remedy, page.may_decide(), true)) }
    }
}

#[cfg(test)]
mod tests {
    use safelight_common::Step;

    use crate::steps::page_of;

    #[test]
    fn every_button_leads_to_a_page() {
        let routes = format!("{:?}", crate::dashboard::pages::routes());
        let folds = concat!(include_str!("../places/mod.rs"), include_str!("../recover.rs"));
        for (_, address) in Step::examples("x").iter().filter_map(page_of) {
            let (path, fold) = address.split_once('#').unwrap_or((address, ""));
            assert!(routes.contains(&format!("{path:?}")), "{address} is not in {routes}");
            assert!(fold.is_empty() || folds.contains(&format!("fold({fold:?}")), "{address}");
        }
    }
}
