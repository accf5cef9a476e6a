//! Photos from bare drives, on a computer that has no library and gets none.

use std::path::PathBuf;
use std::sync::Arc;

use axum::extract::State;
use axum::response::Redirect;
use futures::future::join_all;
use maud::{Markup, html};
use safelight_commands::phrase::parse_phrase;
use safelight_common::{DEFAULT_TIMEOUT, Document, blocking, container};
use safelight_library::cards::may_be_card;
use safelight_library::restore::document::RestoreDoc;
use safelight_library::salvage::{Wanted, salvage};

use super::Setup;
use super::pages::step;
use crate::error::WebError;
use crate::fields::{Fields, wrong};
use crate::forms::Form;
use crate::frame::{Refusal, plain_with};
use crate::job::Job;
use crate::notice::{noted, paragraph};
use crate::picker::mounts::{mount_of, mounts, name_of};
use crate::picker::{self, probe::probe};
use crate::widgets::{Tone, answer, files_and_bytes, heading, how_far, item, list, reloading};

pub const FORM: &str = "/setup/salvage";
pub const PROGRESS: &str = "/setup/salvaging";

/// The latest salvage.
#[derive(Clone)]
pub struct Salvaging {
    pub job: Job,
    target: PathBuf,
}

/// The mounted drives but for cards and the computer's own, which would take hours to search.
async fn drives() -> Vec<PathBuf> {
    let mounts = mounts().await;
    let own = mount_of(&mounts, &std::env::home_dir().unwrap_or_default());
    let others = mounts.iter().filter(|mount| Some(*mount) != own);
    let looks = others.map(|mount| probe(mount, |mount| (!may_be_card(mount)).then(|| mount.to_owned())));
    join_all(looks).await.into_iter().flatten().flatten().collect()
}

pub async fn page(State(setup): State<Arc<Setup>>) -> Markup {
    let (drives, typed) = (drives().await, setup.course().typed.clone());
    let usual = if container::is_container() { "" } else { "~/Restored" };
    let fields = |form: &Form| {
        html! {
            fieldset.stack {
                legend { "Drives that kept the photos" }
                @for drive in &drives {
                    @let path = drive.display().to_string();
                    (form.checkbox(item(name_of(drive), &path), "source", &path, typed.all("source").contains(&path)))
                }
                small { "Plug in all backup drives that you have, then " a href=(FORM) { "look again" } ". Nothing on them is changed." }
                (picker::folder(form.input("Or a folder with copies of them", "copies").typed(&typed).optional()))
            }
            (form.phrase(typed.exact("phrase")))
            (picker::folder(form.input("Into the folder", "target").value(usual).typed(&typed).hint("Existing files are not overwritten.")))
            button.button.main { "Bring the photos back" }
        }
    };
    let about =
        "With your 24 words and enough backup drives, you can restore photos without any other computer.";
    step("Rescue photos from drives", about, setup.form(FORM, &fields))
}

pub async fn begin(State(setup): State<Arc<Setup>>, fields: Fields) -> Result<Redirect, Refusal> {
    setup.course().typed = fields.clone();
    let mut sources: Vec<PathBuf> = fields.all("source").into_iter().map(Into::into).collect();
    if fields.has("copies") {
        sources.push(fields.path("copies")?.as_path().to_owned());
    }
    if sources.is_empty() {
        return Err(wrong("copies", "tick a drive, or choose a folder"));
    }
    let (phrase, target) =
        (parse_phrase(&fields.secret("phrase"))?, fields.path("target")?.as_path().to_owned());
    let mut course = setup.course();
    if !course.is_salvaging() {
        let to = target.clone();
        let job = Job::start(&setup.stop, DEFAULT_TIMEOUT, |reporter| {
            blocking(move || {
                salvage(&sources, &phrase, &to, &Wanted::Shoots(None, None), &reporter)
                    .map(|done| done.map(Document::new))
            })
        });
        course.salvaging = Some(Salvaging { job, target });
    }
    Ok(Redirect::to(PROGRESS))
}

pub async fn stop(State(setup): State<Arc<Setup>>) -> Redirect {
    setup.course().salvaging.iter().for_each(|one| one.job.stop());
    Redirect::to(PROGRESS)
}

pub async fn progress(State(setup): State<Arc<Setup>>) -> Result<Markup, Refusal> {
    let Salvaging { job, target } = setup.course().salvaging.clone().ok_or(WebError::NoSuchPage)?;
    let now = job.now();
    if let Some(failure) = now.failure() {
        setup.note_mistake(FORM, &failure);
        return Ok(page(State(setup)).await);
    }
    let done = now.done.as_ref().and_then(|done| done.document.get::<RestoreDoc>());
    let body = html! {
        div #salvaging .parts.narrow data-live[done.is_none()] data-events="" {
            @if let Some(done) = &done { (result(done, &target.display().to_string())) } @else {
                (heading("Reading the drives", "Leave them plugged in. This continues if you close the page."))
                section.card.stack { (how_far(&now)) }
                (setup.form(PROGRESS, &|_| html! { button.button { "Stop" } }))
            }
            (list("Along the way", &now.notices, |notice| html! { div.soft { (paragraph(notice)) } }))
        }
    };
    Ok(plain_with("Rescuing photos", html! { @if done.is_none() { (reloading(3)) } }, body))
}

/// Drives know nothing of shoots that had no piece on them, so it never says that all is back.
fn result(done: &RestoreDoc, target: &str) -> Markup {
    let size = files_and_bytes(done.files, done.bytes);
    let about = format!(
        "{size}, checked against the originals, in {target}. Shoots that were only on other drives are not among them."
    );
    html! {
        @match (done.files_failed.is_empty(), done.files) {
            (true, 0) => (answer(Tone::Risk, "These drives gave", "no photos", "Try again with more of your drives.")),
            (true, _) => (answer(Tone::Safe, "The photos on these drives are", "back", about)),
            (false, _) => (answer(Tone::Risk, "Some photos are", "still missing", format!("Back so far: {about}"))),
        }
        (list("Try again with more drives to get these", &done.files_failed, |file| noted(&file.path, &file.error)))
        (list("Written under another name", &done.renamed, |file| item(&file.written_as, format!("for {}", file.path))))
        p { "Keep the drives as they are until the photos are safe in a new library." }
        div.row { a.button href=(FORM) { "Try more drives" } a.button href="/" { "Back to the first page" } }
    }
}
