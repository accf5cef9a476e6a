//! The recovery plan: one form that shows what will happen, and one button that confirms it.

use axum::Router;
use maud::{Markup, html};
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::{NodeDoc, NodeState};
use safelight_commands::recovery_plan::RecoveryPlan;
use safelight_commands::recovery_plan::document::{FolderDoc, FolderState, RecoveryDoc};
use safelight_commands::serving::folders::may_need_recovery;

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::forms::Form;
use crate::notice::{advised, paragraph};
use crate::picker;
use crate::text::in_url;
use crate::widgets::{Tone, answer, item, list};

const CONFIRM: &str = "/recover/folders";

pub fn routes() -> Routes {
    Router::new().route(CONFIRM, act(confirm))
}

/// Leads to the plan for replacing a studio.
pub fn link(id: &str, name: &str) -> Markup {
    html! { a.button href={ "/recover/photos?replaces=" (in_url(id)) } { "This replaces " (name) } }
}

/// Offers the plan on a studio that has survived. It is not shown unasked, because the other may be a closed laptop.
pub fn silent_studios(page: &Page, status: &StatusDoc) -> Markup {
    let is_silent =
        |node: &&NodeDoc| node.role == "studio" && matches!(node.state, NodeState::Away | NodeState::Unseen);
    let silent = Vec::from_iter(status.nodes.iter().filter(|_| page.may_decide()).filter(is_silent));
    list("Is another computer gone for good?", &silent, |node| {
        html! {
            (item(&node.name, "It does not answer. This computer can take over its folders. You see the plan first."))
            (link(&node.id, &node.name))
        }
    })
}

/// Empty if there is nothing to confirm.
pub async fn form(page: &Page) -> Shown {
    let replaces = page.query.text("replaces");
    if !page.may_decide() || (replaces.is_none() && !may_need_recovery(page.app()).await?) {
        return Ok(html! {});
    }
    let plan = page.ask(RecoveryPlan { replaces, ..RecoveryPlan::default() }).await?;
    Ok(html! {
        (list("Which computer does this one replace?", &plan.candidates, |one| html! {
            (item(&one.name, one.describe())) (link(&one.id, &one.name))
        }))
        @if plan.has_work() { section #folders .card { (page.form(CONFIRM, &|form| fields(form, &plan))) } }
    })
}

fn fields(form: &Form, plan: &RecoveryDoc) -> Markup {
    let open = Vec::from_iter(plan.folders.iter().filter(|folder| folder.state != FolderState::Back));
    html! {
        h2 { "Your recovery plan" }
        @if let Some(old) = &plan.replaces { (form.hidden("replaces", &old.id)) }
        @for sentence in plan.summary() { p { (sentence) } }
        @for one in &plan.waits_for { (form.checkbox(format!("{} is gone for good, too", one.describe()), "gone", &one.id, false)) }
        @for (at, folder) in open.iter().enumerate() { (folder_field(form, folder, at)) }
        @for caution in &plan.cautions { (paragraph(caution)) }
        @if open.is_empty() {
            button.button.main { "Rebuild my backup" }
        } @else {
            small { "Nothing that is there is written over. Empty a field to leave that folder for later." }
            button.button.main { "Put all my folders back" }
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
            @if is_planned { (form.hidden("proposed", &folder.path)) }
            (picker::folder(form.input(&folder.path, &field(at)).value(to).optional().hint(&folder.describe())))
        }
    }
}

fn field(at: usize) -> String {
    format!("folder_{}", at + 1)
}

fn confirm(fields: &Fields) -> Asked {
    let mut request = RecoveryPlan {
        replaces: fields.text("replaces"),
        gone: fields.all("gone"),
        confirm: true,
        wait: true,
        ..RecoveryPlan::default()
    };
    for (at, was) in fields.all("was").into_iter().enumerate() {
        if fields.has(&field(at)) {
            request.folders.push((was, fields.path(&field(at))?));
        } else if fields.contains("proposed", &was) {
            request.skip.push(was);
        }
    }
    Ok(Task::shown("Bringing your studio back", "/", request, outcome))
}

fn outcome(done: &RecoveryDoc, page: &Page) -> Markup {
    let backup = if done.verdict.is_safe() {
        "Your library is safe again."
    } else {
        "Your backup needs one more step."
    };
    let tone = if done.verdict.is_safe() { Tone::Safe } else { Tone::Risk };
    html! {
        @if !done.has_all_folders() {
            (answer(Tone::Risk, "Some files are", "not back yet", backup))
        } @else if done.folders.is_empty() {
            (answer(tone, "This computer", "has taken over", backup))
        } @else {
            (answer(tone, "Your folders are", "back", format!("You can open your editor. {backup}")))
        }
        (list("Next", done.next.as_slice(), |next| advised(next, page.may_decide(), true)))
        (list("Your folders", &done.folders, |one| item(one.to.as_deref().unwrap_or(&one.path), one.describe())))
        small { "Shoots that you had freed, or that lay in no folder, are under " a href="/recover/photos" { "Everything" } "." }
    }
}
