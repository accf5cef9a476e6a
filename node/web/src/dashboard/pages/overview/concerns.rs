//! What there is to do, each thing with its button.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use maud::{Markup, html};
use safelight_commands::overview::document::{SilentDoc, SilentKind};
use safelight_commands::watch::WatchLeaveOut;
use safelight_common::units::{counted, moment, number, short};
use safelight_common::{Notice, Verdict};
use safelight_library::backlog::BacklogDoc;

use crate::dashboard::glance::{Glance, Shoot};
use crate::dashboard::page::Page;
use crate::dashboard::task::{Asked, Task};
use crate::fields::Fields;
use crate::notice::{advised, details, paragraph, sentence};
use crate::widgets::{Tone, item, list};

/// Different remedies that are shown.
const MAX_REMEDIES: usize = 5;
/// Files and folders that are named as not backed up.
const MAX_GAPS: usize = 10;

pub const ACCEPT: &str = "/recover/history/accept";
pub const LEAVE_OUT: &str = "/settings/folders/leave-out";

pub fn to_do(page: &Page, glance: &Glance) -> Markup {
    let status = &glance.status;
    let mut troubled: BTreeMap<_, Vec<&Shoot>> = BTreeMap::new();
    for shoot in glance.shoots.iter().filter(|shoot| shoot.doc.verdict >= Verdict::AtRisk && !page.is_vault())
    {
        troubled.entry((Reverse(shoot.doc.verdict), shoot.doc.remedy.as_deref())).or_default().push(shoot);
    }
    let warnings = Vec::from_iter(status.warnings.iter().filter(|notice| !super::moving::is_step(notice)));
    let failed: Vec<_> = status.drills.iter().filter(|drill| !drill.passed && !page.is_vault()).collect();
    let is_weaker = |shoot: &&Shoot| shoot.doc.verdict.is_safe() && !shoot.doc.safe_without_silent;
    let weaker = if page.is_vault() { 0 } else { glance.shoots.iter().filter(is_weaker).count() as u64 };
    html! {
        (unreadable(page, &status.unreadable))
        (not_backed_up(page, &status.not_backed_up))
        @for alike in troubled.values().take(MAX_REMEDIES) {
            section.card.stack.risk {
                h2 { (alike[0].name()) @if alike.len() > 1 { " and " (number(alike.len() as u64 - 1)) " more" } }
                (why_and_remedy(page, &alike[0].doc.reason, &alike[0].doc.remedy))
            }
        }
        @for drill in failed {
            section.card.stack.risk {
                h2 { "The last rehearsal without " (drill.without) " failed" }
                p.soft { (counted(drill.failed, "file or piece was", "files or pieces were")) " bad. Another rehearsal shows whether that is repaired." }
                @if page.is_owner() { (page.button("Rehearse again", "/recover/drill", &[("place", &drill.without)])) }
            }
        }
        @if !status.silent.is_empty() {
            section.card.stack.hint {
                ul.list { @for one in &status.silent { li { (silent(page, one)) } } }
                @if weaker > 0 { p { "If that lasts, " (counted(weaker, "shoot is", "shoots are")) " no longer safe." } }
            }
        }
        (list("Needs your attention", &warnings, |warning| advised(warning, page.may_decide(), false)))
    }
}

pub fn unreadable(page: &Page, all: &[Notice]) -> Markup {
    html! {
        @if !all.is_empty() {
            section.card.stack.risk {
                h2 { "Could not be read" }
                ul.list { @for what in all { li { (paragraph(what)) } } }
                @if page.is_owner() { (page.button("I have checked the settings: go on", ACCEPT, &[("unreadable", "on")])) }
            }
        }
    }
}

fn not_backed_up(page: &Page, backlog: &BacklogDoc) -> Markup {
    let told = &backlog.named[..backlog.named.len().min(MAX_GAPS)];
    let more = backlog.files - told.iter().map(|gap| gap.files).sum::<u64>();
    html! {
        @if backlog.files > 0 {
            section.card.stack.(if backlog.files > backlog.under_way { Tone::Risk } else { Tone::Busy }) {
                h2 { "Not backed up" }
                ul.list {
                    @for gap in told {
                        li {
                            (item(&gap.path, html! { @if gap.files > 1 { (number(gap.files)) " files. " } (sentence(&gap.reason)) }))
                            (details(&gap.reason, false))
                            @if page.is_owner() && gap.reason.code() == "original-damaged" { a.button.main href="/recover/history" { "Repair it" } }
                            @if page.is_owner() { (page.button("Leave out", LEAVE_OUT, &[("path", &gap.path)])) }
                        }
                    }
                    @if more > 0 { li.soft { "and " (number(more)) " more" } }
                }
                @if page.is_owner() && backlog.named.len() > 1 { (page.button("Leave all of these out", LEAVE_OUT, &[])) }
            }
        }
        @if backlog.left_out > 0 { small { (counted(backlog.left_out, "file or folder is", "files or folders are")) " not backed up, as you chose." } }
    }
}

pub fn leave_out(fields: &Fields) -> Asked {
    let paths = fields.has("path").then(|| fields.exact("path").to_owned()).into_iter().collect();
    let card_import = fields.exact("import").parse().ok();
    Ok(Task::new("Leaving files out", "/", WatchLeaveOut { paths, card_import }))
}

pub fn why_and_remedy(page: &Page, reason: &Option<String>, remedy: &Option<Notice>) -> Markup {
    html! {
        @if let Some(reason) = reason { p.soft { (sentence(reason)) } }
        @if let Some(remedy) = remedy { (advised(remedy, page.may_decide(), true)) }
    }
}

fn silent(page: &Page, silent: &SilentDoc) -> Markup {
    let (kind, advice) = match silent.kind {
        SilentKind::Node => ("computer", "Check that it is on and connected."),
        SilentKind::Volume => ("drive", "Check that it is plugged in."),
    };
    let since =
        silent.since.as_deref().map(|at| format!("No answer since {}. ", moment(at))).unwrap_or_default();
    // One that has never run has no name but its id.
    let name = if silent.name == short(&silent.id) {
        format!("The computer at {}", silent.site)
    } else {
        silent.name.clone()
    };
    html! {
        (item(format!("{name} does not answer"), since + advice))
        @if page.may_decide() { a.button href={ "/places/" (kind) "/" (silent.id) } { "What can I do?" } }
    }
}

#[cfg(test)]
mod tests {
    use safelight_common::Step;

    use crate::steps::page_of;

    #[test]
    fn every_button_leads_to_a_page() {
        let routes = format!("{:?}", crate::dashboard::pages::routes());
        for (_, address) in Step::examples("x").iter().filter_map(page_of) {
            let (path, fold) = address.split_once('#').unwrap_or((address, ""));
            assert!(routes.contains(&format!("{path:?}")), "{address} is not in {routes}");
            assert!(
                fold.is_empty() || include_str!("places/mod.rs").contains(&format!("fold({fold:?}")),
                "{address}"
            );
        }
    }
}
