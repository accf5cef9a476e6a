//! A new computer takes the place of an old one: the question on each of the two, and one button for all folders.

use std::path::{Path, PathBuf};

use axum::Router;
use axum::response::Redirect;
use axum::routing::post;
use maud::{Markup, html};
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::{NodeDoc, NodeState};
use safelight_commands::retire::Retire;
use safelight_commands::serving::{facts, folders};
use safelight_commands::status::MAY_WIPE;
use safelight_commands::takeover::Takeover;
use safelight_commands::takeover::folders::{FormerFolder, in_own_folder, on_its_drive};
use safelight_commands::working::all_back::{FoldersBack, FoldersBackDoc};
use safelight_common::Notice;
use safelight_common::units::bytes;
use safelight_platform::device::Space;
use safelight_platform::path::existing;

use super::history;
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::{Fields, wrong};
use crate::frame::Refusal;
use crate::notice::{advised, paragraph};
use crate::picker;
use crate::picker::mounts::mounts;
use crate::picker::probe::probe;
use crate::picker::proposals::own_folder;
use crate::widgets::{Tone, answer, files_and_bytes, item, list};

const REPLACE: &str = "/recover/replace";
const HAND_OVER: &str = "/recover/hand-over";
const ALL_BACK: &str = "/recover/folders";

pub fn routes() -> Routes {
    let replace = act(|fields| {
        Ok(Task::new(
            "Taking over the set-up",
            "/",
            Takeover { studio: Some(fields.required("computer")?), ..Takeover::default() },
        ))
    });
    Router::new().route(REPLACE, replace).route(HAND_OVER, post(hand_over)).route(ALL_BACK, act(all_back))
}

pub fn replace_button(page: &Page, old: &NodeDoc) -> Markup {
    page.button(&format!("This replaces {}", old.name), REPLACE, &[("computer", &old.id)])
}

pub fn is_step(notice: &Notice) -> bool {
    ["moving", "hand-over", MAY_WIPE].contains(&notice.code())
}

/// The next steps of a move. A studio without folders is asked whether it makes one.
pub fn steps(page: &Page, status: &StatusDoc) -> Markup {
    let (app, steps) = (page.app(), Vec::from_iter(status.warnings.iter().filter(|notice| is_step(notice))));
    let is_new =
        steps.is_empty() && facts::lineage(app.engine()).len() == 1 && folders::protected(app).is_empty();
    let is_old = |node: &&NodeDoc| {
        node.role == "studio"
            && node.id != app.me().to_string()
            && matches!(node.state, NodeState::Online | NodeState::Retired)
    };
    let old = Vec::from_iter(status.nodes.iter().filter(|_| is_new).filter(is_old));
    html! {
        @if page.may_decide() {
            (list("Does this computer replace another?", &old, |node| html! {
                (item(&node.name, "Take over its folders, drives, buckets, alerts and links.")) (replace_button(page, node))
            }))
            (list("Your move to a new computer", &steps, |step| match step.code() {
                "hand-over" => html! { (paragraph(*step)) (page.button("Hand over", HAND_OVER, &[])) },
                _ => advised(step, true, false),
            }))
        }
    }
}

async fn hand_over(page: Page, _fields: Fields) -> Result<Redirect, Refusal> {
    Task::new("Handing over", "/", Retire { node: page.app().me().to_string() }).begin(&page).await
}

/// The form that brings back the folders of the old computer; nothing once they are here.
pub async fn folders_form(page: &Page) -> Shown {
    let mut rows = Vec::new();
    for (former, here) in folders::awaited(page.app()) {
        let proposed = if here.is_none() { proposed(page, &former).await? } else { Default::default() };
        rows.push((former.path, here, proposed));
    }
    Ok(html! {
        @if !rows.is_empty() {
            section #folders .card { (page.form(ALL_BACK, &|form| html! {
                h2 { "Your folders, as they last were" }
                p.soft { "Every photo, edit and catalog comes back, and is protected again. Nothing that is there is written over." }
                @for (at, (was, here, (to, hint))) in rows.iter().enumerate() {
                    (form.hidden("was", was))
                    @match here {
                        Some(here) => { (form.hidden(&field(at), &here.display().to_string())) p { (here.display()) } }
                        None => (picker::folder(form.input(was, &field(at)).value(to.display()).optional().hint(hint))),
                    }
                }
                button.button.main { "Put all my folders back" }
            })) }
        }
    })
}

fn field(at: usize) -> String {
    format!("folder_{}", at + 1)
}

/// Where a folder is to be, and a hint. None is made in place of a drive that is not plugged in.
async fn proposed(page: &Page, former: &FormerFolder) -> Result<(PathBuf, String), Refusal> {
    let (size, own) = (folders::former_bytes(page.app(), former.clone()).await?, own_folder());
    let name = former.path.rsplit(['/', '\\', ':']).find(|name| !name.is_empty()).unwrap_or_default();
    let known = own
        .as_ref()
        .and_then(|own| in_own_folder(&former.path, own))
        .or(on_its_drive(&former.path, &mounts().await));
    let to = known.clone().or(own.map(|own| own.join(name))).unwrap_or_default();
    let fits = probe(&to, move |to: &Path| {
        to.read_dir().is_ok_and(|mut names| names.nth(1).is_some())
            || Space::of(existing(to)).is_ok_and(|space| space.free > size)
    });
    Ok(match (fits.await.unwrap_or(false), known) {
        (true, Some(_)) => (to, format!("{}.", bytes(size))),
        (true, None) => (
            to,
            format!(
                "{}. Its drive is not here. Your catalog finds the photos by itself only on a drive of the same name: plug one in and reload this page, or empty this field to do it later.",
                bytes(size)
            ),
        ),
        (false, _) => (
            PathBuf::new(),
            format!(
                "{}. Choose a drive with that much room, or leave this empty to do it later.",
                bytes(size)
            ),
        ),
    })
}

fn all_back(fields: &Fields) -> Asked {
    let (mut folders, mut later) = (Vec::new(), Vec::new());
    for (at, was) in fields.all("was").into_iter().enumerate() {
        if fields.has(&field(at)) { folders.push((was, fields.path(&field(at))?)) } else { later.push(was) }
    }
    if folders.is_empty() {
        return Err(wrong(&field(0), "it is empty"));
    }
    Ok(Task::shown(
        "Bringing your folders back",
        "/",
        FoldersBack { folders },
        move |done: &FoldersBackDoc, _| {
            html! {
                @if later.is_empty() && done.folders.iter().all(|one| one.missing == 0 && history::problem(one).is_none()) {
                    (answer(Tone::Safe, "Your folders are", "back", "They are protected again, and you can open your editor."))
                } @else {
                    (answer(Tone::Risk, "Some files are", "not back yet", html! { a href="/recover" { "Recover" } " goes on with the rest." }))
                }
                (list("Left for later", &later, |path| html! { p { (path) } }))
                (list("Your folders", &done.folders, |one| html! {
                    (item(&one.folder, files_and_bytes(one.files, one.bytes))) @if let Some(why) = history::problem(one) { (paragraph(why)) }
                }))
                @for one in &done.folders { (history::exceptions(one)) }
                small { "Shoots that you had freed, or that lay in no folder, are under " a href="/recover/photos" { "Everything" } "." }
            }
        },
    ))
}
