//! What the first pages show.

use std::sync::Arc;

use axum::Extension;
use axum::extract::State;
use maud::{Markup, html};
use safelight_commands::people::MIN_PASSWORD_CHARS;
use safelight_common::container;

use super::choices::{DriveChoice, offered};
use super::mistake::form_with;
use super::{RELOAD_SECONDS, REPLACE, Setup, WORKING, drives, protect, salvage};
use crate::caller::{Caller, Via};
use crate::error::WebError;
use crate::forms::{Form, bucket_access};
use crate::frame::{Refusal, failure_page, plain, plain_with};
use crate::notice::{details, sentence};
use crate::picker::proposals::proposals;
use crate::widgets::{self, heading, how_far, reloading};

pub async fn first(State(setup): State<Arc<Setup>>) -> Markup {
    let salvage = if setup.course().is_salvaging() { "salvaging" } else { "salvage" };
    let ways = [
        ("create", "Create a library", "This is your first computer with Safelight."),
        ("join", "Join a library", "You have a code from a computer of that library."),
        ("replace", "This replaces my old computer", "The old one still works, and you have your 24 words."),
        ("recover", "Recover a library", "The studio is gone, and you have your 24 words."),
        (salvage, "Rescue photos from drives", "No computer is left, but drives and your 24 words are."),
    ];
    let body = html! {
        section.verdict.large {
            h1 { "Keep every shoot " em { "safe" } "." }
            p { "Safelight spreads your photos over several places, so that any one of them can be lost." }
        }
        section.cards { @for (way, title, about) in ways { a.card.stack href={ "/setup/" (way) } { h2 { (title) } small { (about) } } } }
    };
    plain("Welcome", body)
}

pub fn step(title: &str, about: &str, body: Markup) -> Markup {
    plain(title, html! { div.parts.narrow { (heading(title, about)) section.card.stack { (body) } } })
}

/// The questions that all ways ask.
fn this_computer(form: &Form, setup: &Setup, offered: &[DriveChoice], caller: Caller, place: &str) -> Markup {
    let typed = setup.course().typed.clone();

    let preset = |variable, usual: &str| {
        std::env::var(variable)
            .ok()
            .filter(|value| !value.trim().is_empty())
            .unwrap_or_else(|| usual.to_owned())
    };
    let name = preset(container::NAME, &safelight_platform::host::name());
    html! {
        (form.input("Name of this computer", "name").value(name).typed(&typed))
        (form.input("Place", "place").value(preset(container::PLACE, place)).typed(&typed)
            .hint("Such as studio, home or a friend's name. One building is one place."))
        (drives::fieldset(form, &setup.dir, offered, &typed))
        @if setup.can_start { (form.checkbox("Start Safelight whenever I log in", "start", "yes", true)) }
        @if caller.via != Via::Loopback {
            (form.input("Your name, to sign in with", "owner").typed(&typed))
            (form.input("Your password", "password").kind("password").hint(&format!("{MIN_PASSWORD_CHARS} characters or more.")))
        }
    }
}

pub async fn create(State(setup): State<Arc<Setup>>, Extension(caller): Extension<Caller>) -> Markup {
    let (offered, found) = tokio::join!(offered(&[]), proposals(|_| false, Vec::new()));
    let typed = setup.course().typed.clone();
    let fields = |form: &Form| html! { (protect::fieldset(form, &found, &typed)) (this_computer(form, &setup, &offered, caller, "studio")) button.button.main { "Continue" } };
    step(
        "Create a library",
        "Choose your photos, and a drive for their backup. Another place comes next.",
        setup.form("/setup/create", &fields),
    )
}

pub async fn words(State(setup): State<Arc<Setup>>) -> Result<Markup, Refusal> {
    let draft = setup.course().draft.clone().ok_or(WebError::NoSuchPage)?;
    let about = "If this computer is gone, they unlock the photos that your other places keep. Nothing can replace them. Keep them on paper, at another place.";
    let body = html! { (widgets::words(&draft.phrase)) a.button.main href="/setup/check" { "I have them on paper" } };
    Ok(step("Write down these 24 words", about, body))
}

pub async fn check(State(setup): State<Arc<Setup>>) -> Result<Markup, Refusal> {
    let draft = setup.course().draft.clone().ok_or(WebError::NoSuchPage)?;
    let fields = |form: &Form| {
        html! {
            @for at in &draft.asked { (form.input(&format!("Word {}", at + 1), &format!("word_{}", at + 1))) }
            @for note in draft.plan.limits().chain(draft.outlook.clone()) { p.soft { (note) } }
            div.row { button.button.main { "Create the library" } a.button href="/setup/words" { "Show the words again" } }
        }
    };
    Ok(step("Check your sheet", "Type three of the words.", setup.form("/setup/check", &fields)))
}

pub async fn join(State(setup): State<Arc<Setup>>, Extension(caller): Extension<Caller>) -> Markup {
    let offered = offered(&[]).await;
    let typed = setup.course().typed.clone();
    let fields = |form: &Form| {
        html! {
            (form.input("Code", "code").typed(&typed).hint("It begins with SAFELIGHT-"))
            (this_computer(form, &setup, &offered, caller, ""))
            (form.checkbox("It is filled at the studio first, and moves to its place later", "seeding", "yes", typed.has("seeding")))
            button.button.main { "Join" }
        }
    };
    step(
        "Join a library",
        "The code comes from “Add a place” on a studio.",
        setup.form("/setup/join", &fields),
    )
}

pub async fn recover(State(setup): State<Arc<Setup>>, Extension(caller): Extension<Caller>) -> Markup {
    let offered = offered(&[]).await;
    let typed = setup.course().typed.clone();
    let fields = |form: &Form| {
        html! {
            (form.phrase(typed.exact("phrase")))
            (form.input("Address of a computer that is left", "address").typed(&typed).optional()
                .hint("It is on your recovery kit, and on your friend's Safelight page. Leave it empty if one is in this home or office."))
            details #bucket open[typed.has("bucket")] {
                summary { "No computer is left, but a storage bucket is" }
                div.stack {
                    (bucket_access(form, &typed, true))
                    (form.input("Region, if it is asked for", "region").typed(&typed).optional())
                    (form.input("After a theft: a time just before it", "time").typed(&typed).optional()
                        .hint("Such as 2026-11-21 14:30. Whatever was written into the bucket later is ignored."))
                }
            }
            (this_computer(form, &setup, &offered, caller, "studio"))
            (form.checkbox("The old studio was stolen: end its client links, passwords and alerts", "stolen", "yes", typed.has("stolen")))
            button.button.main { "Find my library" }
            small { "No computer is left, but drives are? " a href=(salvage::FORM) { "Rescue photos from drives" } "." }
        }
    };
    let about = "Your words and one computer's address, or a bucket's, are the way in. The photos come from all places that survive, so have \
                 those switched on. Next you see the plan, and confirm it.";
    step("Recover a library", about, setup.form("/setup/recover", &fields))
}

pub async fn replace(State(setup): State<Arc<Setup>>, Extension(caller): Extension<Caller>) -> Markup {
    let offered = offered(&[]).await;
    let typed = setup.course().typed.clone();
    let fields = |form: &Form| {
        html! {
            (form.hidden("replaces", "yes"))
            (form.phrase(typed.exact("phrase")))
            (form.input("Address of the old computer", "address").typed(&typed).optional().hint("Leave it empty if both are in the same network."))
            (this_computer(form, &setup, &offered, caller, "studio"))
            button.button.main { "Find my old computer" }
        }
    };
    let about = "Leave the old one on, with its drives. Give this one the same place and another name, and choose its built-in drive.";
    step("This replaces my old computer", about, setup.form(REPLACE, &fields))
}

pub async fn working(
    State(setup): State<Arc<Setup>>,
    Extension(caller): Extension<Caller>,
) -> Result<Markup, Refusal> {
    setup.looked.notify_waiters();
    let now = setup.course().job.as_ref().ok_or(WebError::NoSuchPage)?.now();
    if let Some(failure) = now.failure().filter(|_| !setup.course().wishes.has_made_home) {
        let path = setup.course().form;
        let form = form_with(&failure, path, setup, caller).await;
        return Ok(form.unwrap_or_else(|| failure_page(&failure, false)));
    }
    let body = html! {
        // From another computer a script would not get past the node's new certificate, so the browser reloads.
        div #working .parts.narrow data-live[caller.via == Via::Loopback] data-events="" {
            (heading("Setting this computer up", html! {
                "The dashboard opens when it is done."
                @if caller.via != Via::Loopback { " It has another certificate, so your browser will warn you once more." }
            }))
            section.card.stack { @for notice in &now.notices { p { strong { (sentence(notice)) } } (details(notice, false)) } (how_far(&now)) }
            (setup.form(WORKING, &|_| html! { button.button { "Stop" } }))
        }
    };
    let head = match caller.via {
        Via::Loopback => reloading(RELOAD_SECONDS),
        _ => html! { meta http-equiv="refresh" content=(RELOAD_SECONDS); },
    };
    Ok(plain_with("Setting up", head, body))
}
