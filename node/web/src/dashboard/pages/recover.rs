//! Recover: a guide from what happened to the photos being back, and tests of a restore.

use axum::Router;
use axum::response::Redirect;
use axum::routing::{get, post};
use maud::{Markup, html};
use safelight_commands::kit::WHAT_MUST_SURVIVE;
use safelight_commands::overview::summary::RECOVERY;
use safelight_commands::{Action, Command};
use safelight_common::container;
use safelight_common::units::{counted, number};
use safelight_library::drill::document::DrillDoc;
use safelight_library::drill::{Drill, Extent};
use safelight_library::folders::everything::RestoreEverything;
use safelight_library::restore::Restore;
use safelight_library::restore::document::RestoreDoc;
use safelight_library::restore::files::Folders;

use super::card::failed_files;
use super::{history, job, places, recovery_plan, settings, shoots, way_back, working};
use crate::dashboard::Routes;
use crate::dashboard::glance::{Glance, Shoot};
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::forms::Form;
use crate::frame::Refusal;
use crate::notice::{noted, sentence};
use crate::picker;
use crate::widgets::{Tone, answer, files_and_bytes, fold, heading, item, list};

pub fn routes() -> Routes {
    Router::new()
        .route("/recover", get(what_happened))
        .route("/recover/restore", post(bring_back))
        .route("/recover/drill", act(drill))
}

async fn what_happened(page: Page) -> Shown {
    let glance = page.glance().await?;
    let places: Vec<_> = places::names(&glance.status).into_iter().map(|place| (place, place)).collect();
    let search = way_back::search(&page).await?;
    let cases = [
        (
            "/recover/history",
            "A whole folder",
            "Restore a folder as it was on any earlier day, for example after ransomware.",
        ),
        (recovery_plan::HERE, "Everything", "Restore your whole library, starting with what you need most."),
        ("/trash", "What I deleted in Safelight", "Restore it from the trash."),
        ("/places", "A drive, computer or place is gone", "Report it as lost or stolen."),
    ];
    let body = html! {
        (heading("What do you need back?", "Keep your cards and drives as they are. Restoring never loses a file."))
        (job::running(&page))
        @if let Some(open) = glance.summary.item(RECOVERY) {
            section.card.stack { p { (sentence(&open.line)) } a.button.main href=(recovery_plan::HERE) { "Open your recovery" } }
        }
        (search)
        section.cards { @for (path, case, next) in cases { a.card.stack href=(path) { h2 { (case) } small { (next) } } } }
        @if glance.summary.item(RECOVERY).is_none() { (recovery_plan::silent_studios(&page, &glance.status)) }
        section.card {
            (fold("studio", "If this computer is ever gone", html! {
                p.soft {
                    "Open Safelight on a new computer and start a recovery. You need your 24 words and the address of "
                    "a surviving computer or bucket. The recovery kit has both."
                }
                p.soft { (WHAT_MUST_SURVIVE) }
                a.button href="/settings/phrase" { "Make the recovery kit" }
            }))
            (page.fold("drill", "Test a restore without one place", &|| page.form("/recover/drill", &|form| html! {
                p.soft { "Safelight rebuilds photos without that place, and checks that they are identical to the originals." }
                (form.select("Without", "place", &places, ""))
                (form.checkbox("Every file, not a sample of 100", "all", "yes", false))
                button.button.main { "Start the test" }
            })))
        }
    };
    page.show("Recover", body)
}

/// A headline that says whether all shoots can be restored now, and a list of those that cannot.
pub fn what_survives(glance: &Glance) -> Markup {
    let (readable, waiting): (Vec<&Shoot>, Vec<_>) =
        glance.shoots.iter().partition(|shoot| shoot.doc.readable_now);
    let docs = || readable.iter().map(|shoot| &shoot.doc);
    let size = files_and_bytes(docs().map(|doc| doc.files).sum(), docs().map(|doc| doc.bytes).sum());
    let about = format!("Ready to restore: {}, {size}.", counted(readable.len() as u64, "shoot", "shoots"));
    html! {
        @match (readable.len(), waiting.len() as u64) {
            (0, 0) => (answer(Tone::Quiet, "No shoots were found", "yet", "Turn on the other computers of your library.")),
            (_, 0) => (answer(Tone::Busy, "Every shoot", "can come back", about)),
            (_, count) => (answer(Tone::Risk, &counted(count, "shoot is", "shoots are"), "out of reach for now", about)),
        }
        (list("Out of reach", &waiting, |shoot| item(shoot.name(), shoot.doc.remedy.as_ref().map(sentence).unwrap_or_default())))
    }
}

/// The form that restores the whole library into one folder.
pub fn copy_form(page: &Page, glance: &Glance, is_main: bool) -> Markup {
    let fields = |form: &Form| {
        html! {
            h2 { "A copy of everything, in one folder" }
            p.soft { "What do you need first?" }
            div.row { @for label in ["First", "Second", "Third"] { (form.input(label, "first").of_shoots().optional()) } }
            small {
                "All other shoots follow, newest first. Your folders are restored as they last were, so that your editor finds its "
                "photos. Photos that were in no folder get one folder for each shoot."
            }
            (target(form, None))
            button.button.main[is_main] { "Bring everything back" }
        }
    };
    html! { (page.form("/recover/restore", &fields)) (shoots::suggestions(glance)) }
}

/// The fields that say where photos go; read by [`everything`].
pub fn target(form: &Form, shoot: Option<&str>) -> Markup {
    let below = shoot.map(|name| format!("/{}", Folders::default().name(name))).unwrap_or_default();
    // Not in Pictures, where they would be backed up as new work. In a container `~` is the data folder.
    let usual = if container::is_container() { String::new() } else { format!("~/Restored{below}") };
    let hint =
        "A folder on the studio computer. Every file is checked, and existing files are not overwritten.";
    html! {
        (picker::folder(form.input("Into the folder", "folder").value(usual).hint(hint)))
        (form.fold("names", "Rename the files", &|| html! {
            (form.input("Naming rule", "naming_rule").optional().hint(settings::NAMING_HINT))
        }))
    }
}

pub fn everything(fields: &Fields) -> Result<Restore, Refusal> {
    Ok(Restore {
        latest: true,
        name_template: fields.optional("naming_rule")?,
        ..Restore::all(fields.path("folder")?)
    })
}

async fn bring_back(page: Page, fields: Fields) -> Result<Redirect, Refusal> {
    let glance = page.glance().await?;
    // What is out of reach comes last, so that nothing waits behind it.
    let readable = glance.shoots.iter().filter(|shoot| shoot.doc.readable_now);
    let latest = readable.filter_map(|shoot| shoot.doc.name.clone());
    let request =
        Restore { first: fields.all("first").into_iter().chain(latest).collect(), ..everything(&fields)? };
    let title = "Bringing every shoot back".into();
    let task = match request {
        Restore { name_template: None, to, first, .. } => {
            restoring_into(to.as_path().display().to_string(), title, "/", RestoreEverything { to, first })
        }
        renaming => restoring(title, "/", renaming),
    };
    task.begin(&page).await
}

pub fn restoring(title: String, back: &str, request: Restore) -> Task {
    restoring_into(request.to.as_path().display().to_string(), title, back, request)
}

pub fn restoring_into(
    folder: String,
    title: String,
    back: &str,
    request: impl Action<Document = RestoreDoc> + Into<Command>,
) -> Task {
    Task::shown(title, back, request, move |done: &RestoreDoc, page: &Page| {
        let size = files_and_bytes(done.files, done.bytes);
        let about = format!("{size}, checked against the originals, in {folder}.");
        html! {
            @if done.files_failed.is_empty() { (answer(Tone::Safe, "Your photos are", "back", about)) } @else {
                (answer(Tone::Risk, "Some photos are", "still missing", format!("Back so far: {about}")))
                (failed_files("These were not restored. Turn on offline computers or make room, then restore again", &done.files_failed))
            }
            @if let Some(folder) = &done.working_copy { (working::adopt(page, folder)) }
            (history::earlier_versions(&done.earlier_versions))
            (list("Written under another name", &done.renamed, |file| item(&file.written_as, format!("for {}", file.path))))
            (history::never_kept(&done.left_out))
        }
    })
}

fn drill(fields: &Fields) -> Asked {
    let extent = if fields.has("all") { Extent::All } else { Extent::default() };
    let request = Drill { without: fields.required("place")?, extent };
    Ok(Task::shown(format!("Testing a restore without {}", request.without), "/", request, drilled))
}

fn drilled(DrillDoc { result: drill, .. }: &DrillDoc, _: &Page) -> Markup {
    let (tone, end) = if drill.passed { (Tone::Safe, "passed") } else { (Tone::Risk, "failed") };
    let tested = counted(drill.files_tested, "file", "files");
    html! {
        (answer(tone, "The restore test", end, format!("{} of {tested} came back without {}.", number(drill.files_passed), drill.without)))
        (list("What went wrong", &drill.failed, |failed| {
            noted(failed.path.as_deref().or(failed.node.as_deref()).unwrap_or("A piece"), &failed.error)
        }))
    }
}
