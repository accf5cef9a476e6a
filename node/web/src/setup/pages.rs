//! What the first pages show.

use std::sync::Arc;

use axum::Extension;
use axum::extract::State;
use maud::{Markup, html};
use safelight_commands::people::MIN_PASSWORD_CHARS;
use safelight_common::container;
use safelight_library::proposals::Proposal;

use super::choices::{DriveChoice, offered};
use super::mistake::form_with;
use super::{OFF_SITE, OFF_SITE_CHOICES, RELOAD_SECONDS, REPLACE, Setup, WORKING, drives, protect, salvage};
use crate::caller::{Caller, Via};
use crate::error::WebError;
use crate::fields::Fields;
use crate::forms::{Form, bucket_access};
use crate::frame::{Refusal, failure_page, plain, plain_with};
use crate::notice::{details, sentence};
use crate::picker::proposals::proposals;
use crate::widgets::{self, heading, how_far, reloading};

/// The place that is proposed for a computer that takes over from a studio.
const STUDIO: &str = "studio";

pub async fn first(State(setup): State<Arc<Setup>>) -> Markup {
    let salvage = if setup.course().is_salvaging() { "salvaging" } else { "salvage" };
    let ways = [
        ("create", "Create a library", "This is your first computer with Safelight."),
        ("join", "Join a library", "You have a code from a computer of that library."),
        ("replace", "This replaces my old computer", "The old one still works, and you have your 24 words."),
        ("recover", "Recover a library", "Your computer is gone, and you have your 24 words."),
        (salvage, "Rescue photos from drives", "You have only backup drives and your 24 words."),
    ];
    let body = html! {
        section.verdict.large {
            h1 { "Keep every shoot " em { "safe" } "." }
            p { "Safelight backs your photos up to several places, so that they survive a fire, a theft or a dead drive." }
        }
        section.cards { @for (way, title, about) in ways { a.card.stack href={ "/setup/" (way) } { h2 { (title) } small { (about) } } } }
    };
    plain("Welcome", body)
}

pub fn step(title: &str, about: &str, body: Markup) -> Markup {
    plain(title, html! { div.parts.narrow { (heading(title, about)) section.card.stack { (body) } } })
}

/// The questions of a computer that joins or recovers a library.
fn this_computer(form: &Form, setup: &Setup, offered: &[DriveChoice], caller: Caller, place: &str) -> Markup {
    let typed = setup.course().typed.clone();
    // A studio starts with its built-in drive, as in the first set-up. A computer that joins may be a server that has better ones.
    let ticked = Vec::from_iter(offered.iter().filter(|drive| place == STUDIO && drive.is_built_in()));
    let drives = drives::Offer::new(&setup.dir, offered, &ticked, &typed);
    html! {
        (name_and_place(form, &typed, place))
        fieldset.stack { legend { "Where should this computer store new backups?" } (drives.checkboxes(form)) (drives.folder(form)) }
        (start_at_login(form, setup))
        (owner(form, &typed, caller))
    }
}

fn name_and_place(form: &Form, typed: &Fields, place: &str) -> Markup {
    let preset = |variable, usual: &str| {
        std::env::var(variable)
            .ok()
            .filter(|value| !value.trim().is_empty())
            .unwrap_or_else(|| usual.to_owned())
    };
    let name = preset(container::NAME, &safelight_platform::host::name());
    html! {
        (form.input("Name of this computer", "name").value(name).typed(typed))
        (form.input("Place", "place").value(preset(container::PLACE, place)).typed(typed)
            .hint("The building that it is in, such as studio, home or a friend's name."))
    }
}

fn start_at_login(form: &Form, setup: &Setup) -> Markup {
    html! { @if setup.can_start { (form.checkbox("Start Safelight whenever I log in", "start", "yes", true)) } }
}

/// Somebody who sets up from another computer needs a password to sign in afterwards.
fn owner(form: &Form, typed: &Fields, caller: Caller) -> Markup {
    html! {
        @if caller.via != Via::Loopback {
            (form.input("Your name, to sign in with", "owner").typed(typed))
            (form.input("Your password", "password").kind("password").hint(&format!("{MIN_PASSWORD_CHARS} characters or more.")))
        }
    }
}

/// The built-in drive, and the external one with the most room among those without photos. `offered` is sorted by room.
fn usual_drives<'a>(offered: &'a [DriveChoice], photos: &[Proposal]) -> Vec<&'a DriveChoice> {
    let has_photos = |drive: &DriveChoice| {
        photos.iter().any(|one| drive.folder.parent().is_some_and(|top| one.path.starts_with(top)))
    };
    let built_in = offered.iter().find(|drive| drive.is_built_in());
    let external = offered.iter().find(|drive| !drive.is_built_in() && !has_photos(drive));
    built_in.into_iter().chain(external).collect()
}

pub async fn create(State(setup): State<Arc<Setup>>, Extension(caller): Extension<Caller>) -> Markup {
    let (offered, found) = tokio::join!(offered(&[]), proposals(|_| false, Vec::new()));
    let typed = setup.course().typed.clone();
    let drives = drives::Offer::new(&setup.dir, &offered, &usual_drives(&offered, &found), &typed);
    let off_site = typed.text(OFF_SITE).unwrap_or_else(|| OFF_SITE_CHOICES[0].value.into());
    let fields = |form: &Form| {
        html! {
            (protect::fieldset(form, &found, &typed))
            fieldset.stack {
                legend { "Where should the copies go?" }
                (drives.checkboxes(form))
                @if drives.needs_folder() { (drives.folder(form)) }
                p.soft { "And off-site, in case of fire or theft:" }
                @for choice in OFF_SITE_CHOICES { (form.radio(choice.label, OFF_SITE, choice.value, choice.value == off_site)) }
            }
            (owner(form, &typed, caller))
            (form.fold("advanced", "Advanced", &|| html! {
                (name_and_place(form, &typed, "studio"))
                @if !drives.needs_folder() { (drives.folder(form)) }
                @if !found.is_empty() { (protect::count_originals(form, &typed)) }
                (start_at_login(form, &setup))
            }))
            button.button.main { "Continue" }
        }
    };
    step("Create a library", "Your photos stay where they are.", setup.form("/setup/create", &fields))
}

pub async fn words(State(setup): State<Arc<Setup>>) -> Result<Markup, Refusal> {
    let draft = setup.course().draft.clone().ok_or(WebError::NoSuchPage)?;
    let about = "You need them to recover your photos if this computer is lost. Nobody can replace them, so keep them on paper in another building.";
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
            (form.checkbox("This computer is at the studio for its first backup, and moves later", "seeding", "yes", typed.has("seeding")))
            button.button.main { "Join" }
        }
    };
    step(
        "Join a library",
        "The library's owner creates the code on their Places page.",
        setup.form("/setup/join", &fields),
    )
}

pub async fn recover(State(setup): State<Arc<Setup>>, Extension(caller): Extension<Caller>) -> Markup {
    let offered = offered(&[]).await;
    let typed = setup.course().typed.clone();
    let fields = |form: &Form| {
        html! {
            (form.phrase(typed.exact("phrase")))
            h2 { "Where is your backup?" }
            details #bucket open[typed.has("bucket")] {
                summary { "My backup is in cloud storage (a bucket)" }
                div.stack {
                    (bucket_access(form, &typed, true))
                    (form.input("Region, if your provider needs one", "region").typed(&typed).optional())
                    (form.input("After a theft: a time just before it", "time").typed(&typed).optional()
                        .hint("Such as 2026-11-21 14:30. Whatever was written into the bucket later is ignored."))
                }
            }
            (form.input("Address of a computer that survived", "address").typed(&typed).optional()
                .hint("It is on your recovery kit, and on your friend's Safelight page. Leave it empty if that computer is on this network, or if your backup is in cloud storage."))
            (this_computer(form, &setup, &offered, caller, STUDIO))
            (form.checkbox("My old computer was stolen: end its client links, passwords and alerts", "stolen", "yes", typed.has("stolen")))
            button.button.main { "Find my library" }
            small { "Do you have only backup drives? " a href=(salvage::FORM) { "Rescue photos from drives" } "." }
        }
    };
    let about = "Enter your 24 words and say where your backup is. Turn on any computers that survived. You will see a plan before \
                 anything is restored.";
    step("Recover a library", about, setup.form("/setup/recover", &fields))
}

pub async fn replace(State(setup): State<Arc<Setup>>, Extension(caller): Extension<Caller>) -> Markup {
    let offered = offered(&[]).await;
    let typed = setup.course().typed.clone();
    let fields = |form: &Form| {
        html! {
            (form.hidden("replaces", "yes"))
            (form.phrase(typed.exact("phrase")))
            (form.input("Address of the old computer", "address").typed(&typed).optional().hint("Leave it empty if both are on the same network."))
            (this_computer(form, &setup, &offered, caller, STUDIO))
            button.button.main { "Find my old computer" }
        }
    };
    let about = "Leave the old one on, with its drives. Give this one the same place and another name.";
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
            (heading("Setting up this computer", html! {
                "The dashboard opens when it is done."
                @if caller.via != Via::Loopback { " It uses a new certificate, so your browser will warn you once more." }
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
