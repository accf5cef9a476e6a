//! The one page of a recovery: the plan to confirm, then its progress, then the result.

use std::path::PathBuf;
use std::time::Duration;

use axum::Router;
use axum::response::Redirect;
use axum::routing::{get, post};
use maud::{Markup, html};
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::{NodeDoc, NodeState};
use safelight_commands::overview::summary::{RECOVERY, Urgency};
use safelight_commands::recover::former::former_studios;
use safelight_commands::recover::{much_deleted, notes};
use safelight_commands::recovery_plan::RecoveryPlan;
use safelight_commands::recovery_plan::document::{FolderDoc, FolderState, RecoveryDoc};
use safelight_commands::serving::folders::{RecoveryProgress, may_need_recovery, recovery_progress};
use safelight_common::units::{about, bytes, counted};
use safelight_common::{Notice, Step, Verdict};

use super::{history, job, recover};
use crate::dashboard::Routes;
use crate::dashboard::glance::Glance;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::Task;
use crate::fields::{DONE, Fields};
use crate::forms::Form;
use crate::frame::Refusal;
use crate::notice::{advised, paragraph, sentence};
use crate::picker;
use crate::text::in_url;
use crate::widgets::{Tone, answer, bar, fold, item, list, reloading};

pub const HERE: &str = "/recover/photos";
const CONFIRM: &str = "/recover/folders";
/// A confirmation that ends within this time leads straight back to this page.
const CONFIRM_WAIT: Duration = Duration::from_secs(20);

pub fn routes() -> Routes {
    Router::new().route(HERE, get(recovery)).route(CONFIRM, post(confirm))
}

/// Leads to the plan for replacing a studio.
pub fn link(id: &str, name: &str) -> Markup {
    html! { a.button href={ (HERE) "?replaces=" (in_url(id)) } { "This replaces " (name) } }
}

/// Offers the plan on a studio that has survived. It is not shown unasked, because the other may be a closed laptop.
pub fn silent_studios(page: &Page, status: &StatusDoc) -> Markup {
    let is_silent =
        |node: &&NodeDoc| node.role == "studio" && matches!(node.state, NodeState::Away | NodeState::Unseen);
    let silent = Vec::from_iter(status.nodes.iter().filter(|_| page.may_decide()).filter(is_silent));
    list("Is another computer gone for good?", &silent, |node| {
        html! {
            (item(&node.name, "It is offline. This computer can take over its folders. You see the plan first."))
            (link(&node.id, &node.name))
        }
    })
}

async fn recovery(mut page: Page) -> Shown {
    // The page shows the outcome of its own form, so it needs no line that says "done".
    page.query.remove(DONE);
    let glance = page.glance().await?;
    let replaces = page.query.text("replaces");
    let plan = if page.may_decide() && (replaces.is_some() || may_need_recovery(page.app()).await?) {
        Some(page.ask(RecoveryPlan { replaces, ..RecoveryPlan::default() }).await?)
    } else {
        None
    };
    let Some(plan) = plan.filter(|plan| plan.replaces.is_some() || !plan.candidates.is_empty()) else {
        return without_plan(&page, &glance).await;
    };
    let restoring = plan.folders.iter().filter(|folder| folder.state == FolderState::Restoring);
    let progress = recovery_progress(page.app(), restoring.map(|folder| folder.missing_bytes).sum());
    let has_begun =
        progress.is_confirmed || is_restoring(&plan) || (!plan.has_work() && plan.candidates.is_empty());
    let has_files = plan.folders.iter().any(|folder| folder.files > 0);
    let copy = || recover::copy_form(&page, &glance, !has_files && has_begun);
    let deleted = deleted_files(&page).await?;
    let notes = [notes::recent(page.app().engine()), progress.notices.clone()].concat();
    let body = html! {
        // The script reloads the page when the live part gets another id, which also replaces the forms outside that part.
        @if has_begun {
            div.parts id=(if is_waiting(&plan) { "recovery-waiting" } else { "recovery" }) data-live {
                (under_way(&page, &glance, &plan, &progress)) (deleted) (job::running(&page))
            }
        } @else {
            div #survives .parts data-live { (recover::what_survives(&glance)) (deleted) (job::running(&page)) }
            @for bucket in plan.cautions.iter().filter(|caution| asks_for_bucket(caution)) {
                section.card.stack { h2 { "What to do first" } (advised(bucket, true, true)) }
            }
            (list("Which computer does this one replace?", &plan.candidates, |one| html! {
                (item(&one.name, one.describe())) (link(&one.id, &one.name))
            }))
            @if plan.has_work() { section #folders .card { (page.form(CONFIRM, &|form| fields(form, &plan))) } }
        }
        @if !has_files { section.card { (copy()) } }
        section.card {
            @if has_begun && is_waiting(&plan) {
                (page.fold("folders", "Choose other destinations", &|| page.form(CONFIRM, &|form| fields(form, &plan))))
            }
            @if has_files { (page.fold("copy", "Also copy every shoot into one folder", &copy)) }
            (history::taken_over(&page))
            (fold("notes", "Notes from the recovery", html! {
                @for note in &notes { (paragraph(note)) }
                p { "You can " a href="/shoots" { "browse your shoots" } " at any time." }
            }))
        }
    };
    page.show_with(
        "Recover",
        html! { @if has_begun && !is_waiting(&plan) && has_files { (reloading(15)) } },
        body,
    )
}

/// There is no old computer to replace, so the page offers a copy of everything.
async fn without_plan(page: &Page, glance: &Glance) -> Shown {
    let deleted = deleted_files(page).await?;
    let open = glance.summary.item(RECOVERY).filter(|_| silent_former(page, &glance.status).is_none());
    let body = html! {
        div #survives .parts data-live {
            (recover::what_survives(glance))
            (deleted)
            (old_studio(page, &glance.status))
            @if let Some(open) = open { section.card.stack { (paragraph(open.text())) } }
            (job::running(page))
        }
        section.card { (recover::copy_form(page, glance, true)) (history::taken_over(page)) }
        (list("Notes from the recovery", &notes::recent(page.app().engine()), |note| paragraph(note)))
    };
    page.show("Recover", body)
}

fn asks_for_bucket(caution: &Notice) -> bool {
    caution.steps().any(|step| matches!(step, Step::TakeBucket { .. }))
}

fn is_restoring(plan: &RecoveryDoc) -> bool {
    plan.folders.iter().any(|folder| folder.state == FolderState::Restoring)
}

/// Whether a folder cannot come back without the owner.
fn is_waiting(plan: &RecoveryDoc) -> bool {
    plan.folders.iter().any(|folder| {
        matches!(folder.state, FolderState::NoDrive | FolderState::NoRoom | FolderState::Skipped)
    })
}

/// Renders a confirmed recovery: its progress, the time left, and the owner's next step.
fn under_way(page: &Page, glance: &Glance, plan: &RecoveryDoc, progress: &RecoveryProgress) -> Markup {
    let total: u64 =
        plan.folders.iter().filter(|one| one.state == FolderState::Restoring).map(|one| one.bytes).sum();
    let (tone, backup) = backup_state(glance, plan.verdict);
    html! {
        @if is_restoring(plan) {
            @let left = match &progress.note {
                Some(note) => format!("{} left. {}", bytes(progress.bytes_left), sentence(note)),
                None => format!("{} left, {}.", bytes(progress.bytes_left), about(progress.time_left)),
            };
            (answer(Tone::Busy, "Your folders are", "being restored", format!("{left} After that, Safelight rebuilds your backup. You can close this page.")))
            (bar("Restored", total.saturating_sub(progress.bytes_left), total))
        } @else if !plan.has_all_folders() {
            (answer(Tone::Quiet, "Some files are", "not back yet", ""))
        } @else if plan.folders.iter().all(|folder| folder.files == 0) {
            (answer(tone, "This computer", "has taken over", backup))
        } @else {
            (answer(tone, "Your folders are", "back", format!("You can open your editor. {backup}")))
        }
        @if let Some(next) = next_step(plan) {
            section.card.stack {
                h2 { "What to do now" }
                // Other destinations are chosen on this page, so a folder's step needs no button.
                (advised(next, !next.code().starts_with("recovery-needs-") && next.code() != "recovery-folder-waits", true))
            }
        }
        (list("Your folders", &plan.folders, |one| item(one.to.as_deref().unwrap_or(&one.path), one.describe())))
        @if plan.has_all_folders() && page.may_decide() { a.button.main[next_step(plan).is_none()] href="/" { "Go to the overview" } }
    }
}

/// The advice on the backup waits until the restore has ended, because missing originals lower the verdict meanwhile.
fn next_step(plan: &RecoveryDoc) -> Option<&Notice> {
    plan.next.as_ref().filter(|next| {
        next.code().starts_with("recovery-")
            || plan.cautions.contains(next)
            || (!is_restoring(plan) && plan.verdict >= Verdict::AtRisk)
    })
}

fn backup_state(glance: &Glance, verdict: Verdict) -> (Tone, String) {
    match verdict {
        Verdict::Safe { .. } => (Tone::Safe, "Your library is safe again.".into()),
        Verdict::CatchingUp => {
            let progress = glance.summary.items.iter().find(|item| item.urgency == Urgency::Progress);
            let left = progress.map(|item| sentence(&item.line)).unwrap_or_default();
            (Tone::Busy, format!("Safelight is rebuilding your backup. {left}"))
        }
        Verdict::AtRisk | Verdict::Lost => (Tone::Quiet, "Your backup is not complete yet.".into()),
    }
}

/// Warns of deletions that a thief may have made.
async fn deleted_files(page: &Page) -> Shown {
    let deleted = much_deleted(page.app().engine()).await?;
    Ok(html! {
        @if let Some(files) = deleted {
            section.card.stack.risk {
                h2 { (counted(files, "deleted file is", "deleted files are")) " not among them" }
                p.soft { "If one of your computers was stolen, report it on the Places page. That undoes the thief's deletions." }
                div.row { a.button href="/places" { "See your places" } a.button href="/trash" { "See the trash" } }
            }
        }
    })
}

fn silent_former<'a>(page: &Page, status: &'a StatusDoc) -> Option<&'a NodeDoc> {
    let former = former_studios(page.app().engine());
    status
        .nodes
        .iter()
        .find(|node| matches!(node.state, NodeState::Away | NodeState::Unseen) && former.contains(&node.id))
}

/// Repairs wait for a studio that is only offline, so the owner is asked about the one that this computer replaced.
fn old_studio(page: &Page, status: &StatusDoc) -> Markup {
    html! {
        @if let Some(node) = silent_former(page, status).filter(|_| page.may_decide()) {
            section.card.stack {
                h2 { "Is the old studio gone for good?" }
                p.soft {
                    (node.name) " at " (node.site) " is offline. If it is gone, Safelight rebuilds its backup from your other places. "
                    "If it still exists, turn it on instead."
                }
                div.row {
                    (page.button("Yes, start the repair", "/places/plan", &[("computer", &node.id)]))
                    a.button href={ "/places/stolen?computer=" (node.id) } { "It was stolen" }
                }
            }
        }
    }
}

fn fields(form: &Form, plan: &RecoveryDoc) -> Markup {
    let open = Vec::from_iter(plan.folders.iter().filter(|folder| folder.state != FolderState::Back));
    html! {
        h2 { "Your recovery plan" }
        @if let Some(old) = &plan.replaces { (form.hidden("replaces", &old.id)) }
        @for sentence in plan.summary() { p { (sentence) } }
        @for one in &plan.waits_for { (form.checkbox(format!("{} is gone for good, too", one.describe()), "gone", &one.id, false)) }
        @for (at, folder) in open.iter().enumerate() { (folder_field(form, folder, at)) }
        @for caution in plan.cautions.iter().filter(|caution| !asks_for_bucket(caution)) { (paragraph(caution)) }
        @if open.is_empty() {
            button.button.main { "Rebuild my backup" }
        } @else {
            small { "Existing files are not overwritten. To leave a folder for later, clear its field." }
            button.button.main { "Bring my folders back" }
        }
    }
}

fn folder_field(form: &Form, folder: &FolderDoc, at: usize) -> Markup {
    let is_planned = matches!(folder.state, FolderState::Planned | FolderState::Skipped);
    let to = folder.to.as_deref().filter(|_| is_planned).unwrap_or_default();
    html! {
        (form.hidden("was", &folder.path))
        @if folder.is_protected {
            (item(folder.to.as_deref().unwrap_or(&folder.path), folder.describe()))
        } @else {
            @if is_planned { (form.hidden("proposed", &folder.path)) (form.hidden(&proposal(at), to)) }
            (picker::folder(form.input(&format!("Restore {} to", folder.path), &field(at)).value(to).optional().hint(&folder.describe())))
        }
    }
}

fn field(at: usize) -> String {
    format!("folder_{}", at + 1)
}

fn proposal(at: usize) -> String {
    format!("proposal_{}", at + 1)
}

async fn confirm(page: Page, fields: Fields) -> Result<Redirect, Refusal> {
    let mut request = RecoveryPlan {
        replaces: fields.text("replaces"),
        gone: fields.all("gone"),
        confirm: true,
        ..RecoveryPlan::default()
    };
    for (at, was) in fields.all("was").into_iter().enumerate() {
        if fields.has(&field(at)) {
            // A proposed folder may end in a space and not exist yet. A typed path would lose that space.
            let proposed = fields.name(&proposal(at)).filter(|proposed| proposed == fields.exact(&field(at)));
            let to = match proposed {
                Some(proposed) => PathBuf::from(proposed).into(),
                None => fields.path(&field(at))?,
            };
            request.folders.push((was, to));
        } else if fields.contains("proposed", &was) {
            request.skip.push(was);
        }
    }
    Task::new("Starting the recovery", HERE, request).begin_and_wait(&page, CONFIRM_WAIT).await
}
