//! Folders as they were: going back in the working folder, bringing any folder back, and what a recovery took over.

use axum::Router;
use axum::response::Redirect;
use axum::routing::{get, post};
use maud::{Markup, html};
use safelight_commands::history::{FolderHistory, HistoryDoc};
use safelight_commands::serving::facts;
use safelight_commands::watch::WatchAccept;
use safelight_commands::watch::WatchList;
use safelight_commands::working::{Working, WorkingDoc, WorkingRestore, WorkingStep};
use safelight_common::Step;
use safelight_common::units::counted;
use safelight_library::folders::FolderChoice;
use safelight_library::folders::alarm::Alarm;
use safelight_library::folders::export::RestoreFolders;
use safelight_library::restore::document::EARLIER_VERSIONS;

use super::to_do::{ACCEPT, unreadable};
use super::{job, recover, working};
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::forms::Form;
use crate::frame::Refusal;
use crate::notice::{advised, paragraph, sentence};
use crate::picker;
use crate::widgets::{Tone, answer, files_and_bytes, heading, list, setback};

const HERE: &str = "/recover/history";
const BACK: &str = "/recover/history/back";
const REFILL: &str = "/recover/history/refill";
const RESTORE: &str = "/recover/history/restore";

pub fn routes() -> Routes {
    let accept = act(|fields| {
        Ok(Task::new(
            "Accepting the changes",
            "/",
            WatchAccept { folder: fields.text("folder"), unreadable: fields.has("unreadable") },
        ))
    });
    Router::new()
        .route(HERE, get(folders))
        .route(BACK, act(go_back))
        .route(REFILL, post(refill))
        .route(RESTORE, act(restore))
        .route(ACCEPT, accept)
}

async fn folders(page: Page) -> Shown {
    let all = page.ask(FolderHistory::default()).await?.folders;
    let glance = page.glance().await?;
    let alarms = &glance.status.damaged_folders;
    let working = page.ask(Working::default()).await.ok();
    let watched = page.ask(WatchList {}).await?.folders;
    let about = match all.is_empty() {
        true => {
            "No folder has a history yet. The working folder, watched folders and imported archives get one by themselves."
        }
        false => "Each time a folder has changed, the library remembers what lay where.",
    };
    let body = html! {
        (heading("Go back to…", about))
        (job::running(&page))
        (unreadable(&page, &glance.status.unreadable))
        @for one in alarms { (alarm(&page, one)) }
        @if let Some(state) = working.as_ref().filter(|state| state.missing > 0 && alarms.is_empty()) {
            section.card.stack.hint {
                p { (counted(state.missing, "file is", "files are")) " missing in the working folder. Your library still has them." }
                (page.button("Put them back", REFILL, &[]))
            }
        }
        @for one in watched.iter().filter(|one| one.missing > 0) {
            @let path = one.now_at.clone();
            section.card.stack.hint {
                p { (counted(one.missing, "file is", "files are")) " missing in " (path) ". Your library still has them." }
                div.row {
                    (page.button("Put them back", REFILL, &[("watched", &path)]))
                    (page.button("I removed them myself", REFILL, &[("watched", &path), ("forget", "yes")]))
                }
            }
        }
        @for (number, one) in all.iter().enumerate() { (folder(&page, number, one, working.is_some())) }
    };
    page.show("Go back to…", body)
}

fn alarm(page: &Page, alarm: &Alarm) -> Markup {
    html! {
        section.card.stack.risk {
            h2 { "Photos in " (alarm.folder) " were damaged" }
            p { "That looks like ransomware. Disconnect the computer that did it. The library has the folder as it was on " (alarm.last_good.local()) "." }
            div.row {
                (page.button("Bring the good photos back", REFILL, &[("watched", &alarm.folder)]))
                (page.button("Accept the changes", ACCEPT, &[("folder", &alarm.folder)]))
            }
        }
    }
}

fn folder(page: &Page, number: usize, history: &HistoryDoc, has_working_folder: bool) -> Markup {
    let words = |moment: &safelight_commands::history::MomentDoc| {
        let pin = if moment.pinned { ", the last good one before an alarm" } else { "" };
        (
            moment.time.to_string(),
            format!("{}: {}{pin}", moment.time.local(), counted(moment.changes, "change", "changes")),
        )
    };
    let moments: Vec<_> = history.moments.iter().map(words).collect();
    let latest = [(String::new(), "As it last was, with any missing files".to_owned())];
    let with_latest = [&latest[..], &moments].concat();
    let when = |form: &Form, moments: &[(String, String)]| {
        html! {
            (form.hidden("from", &history.node))
            div.row { (form.select("Moment", "time", moments, "")) (form.input("Or the end of any day", "day").kind("date").optional()) }
        }
    };
    html! {
        section.card.stack {
            h2 { (history.folder) }
            small { (sentence(format!("{} folder of {}, remembered since {}", history.kind, history.computer, history.since.local()))) }
            @if history.kind == "working" && has_working_folder {
                (page.form(BACK, &|form| html! { (when(form, &moments)) button.button.main { "Show what would change" } }))
            }
            (page.fold(&format!("copy-{number}"), "Restore it into another folder", &|| page.form(RESTORE, &|form| html! {
                (form.hidden("of", &history.folder)) (when(form, &with_latest))
                (picker::folder(form.input("Into the folder", "folder").hint("On the studio computer. Nothing there is written over.")))
                button.button.main { "Restore it" }
            })))
        }
    }
}

fn choice(fields: &Fields) -> Result<FolderChoice, Refusal> {
    let as_of = fields.optional("day")?.or(fields.optional("time")?);
    Ok(FolderChoice { folder: fields.text("of"), from: fields.text("from"), as_of })
}

fn restore(fields: &Fields) -> Asked {
    let request = RestoreFolders {
        choice: choice(fields)?,
        to: fields.path("folder")?,
        include: Vec::new(),
        exclude: Vec::new(),
    };
    Ok(recover::restoring_into(
        request.to.as_path().display().to_string(),
        "Restoring a folder".into(),
        HERE,
        request,
    ))
}

/// Shows what would change, unless that was agreed to.
fn go_back(fields: &Fields) -> Asked {
    let (FolderChoice { from, as_of, .. }, dry_run) = (choice(fields)?, !fields.has("agreed"));
    let request = Working {
        folder: None,
        first: Some(WorkingStep::Restore(WorkingRestore {
            first: Vec::new(),
            only: Vec::new(),
            as_of,
            from: from.clone(),
            dry_run,
        })),
    };
    Ok(match dry_run {
        true => Task::shown("Comparing the working folder", HERE, request, move |done, page| {
            preview(done, page, from.as_deref().unwrap_or_default())
        }),
        false => Task::shown("Going back in the working folder", HERE, request, filled),
    })
}

fn preview(done: &WorkingDoc, page: &Page, from: &str) -> Markup {
    let Some((changes, moment)) = done.changes.as_ref().and_then(|changes| Some((changes, changes.moment?)))
    else {
        return html! {};
    };
    let paths = |title: &str, paths: &[String]| {
        list(&format!("{title} ({})", paths.len()), paths, |path| html! { p { (path) } })
    };
    let about = "Nothing has changed yet. What the folder has now stays in the library, or is set aside in the folder.";
    html! {
        (heading(format!("Go back to {}?", moment.local()), about))
        @if [&changes.added, &changes.replaced, &changes.removed, &changes.set_aside].iter().all(|list| list.is_empty()) {
            p.card { "No file would change." }
        }
        (paths("Come back", &changes.added))
        (paths("Become as they were", &changes.replaced))
        (paths("Are taken out of the folder", &changes.removed))
        (paths("Are set aside, since the library does not have them", &changes.set_aside))
        (paths("Cannot come back, since they were deleted from the library", &changes.unavailable))
        (page.button("Go back", BACK, &[("time", &moment.to_string()), ("from", from), ("agreed", "yes")]))
    }
}

async fn refill(page: Page, fields: Fields) -> Result<Redirect, Refusal> {
    working::set(&page, &fields).await?;
    let restore = WorkingRestore { first: fields.all("begin"), ..WorkingRestore::default() };
    Task::shown(
        "Restoring the working folder",
        "/",
        Working {
            folder: fields.text("watched"),
            first: Some(if fields.has("forget") {
                WorkingStep::ForgetMissing
            } else {
                WorkingStep::Restore(restore)
            }),
        },
        filled,
    )
    .begin(&page)
    .await
}

pub fn filled(done: &WorkingDoc, _: &Page) -> Markup {
    let about = format!("{} has {}.", done.folder, files_and_bytes(done.files, done.bytes));
    let title = if done.is_watched { "The folder" } else { "The working folder" };
    let unavailable = done.changes.as_ref().map(|changes| changes.unavailable.as_slice()).unwrap_or_default();
    html! {
        @match done.copied.iter().find_map(|copy| copy.problem.as_ref()).or(done.problem.as_ref()) {
            Some(problem) => (setback(title, "needs you", problem)),
            None => (answer(Tone::Safe, &format!("{title} is"), "ready", about)),
        }
        (list("Not back, since they were deleted from the library", unavailable, |path| html! { p { (path) } }))
        @for copy in &done.copied { (earlier_versions(&copy.earlier_versions)) (list("Not done", &copy.not_done, |path| html! { p { (path) } })) }
        (list("Written under another name, since this drive cannot hold theirs", &done.renamed, |path| html! { p { (path) } }))
        (never_kept(&done.left_out))
    }
}

pub fn earlier_versions(paths: &[String]) -> Markup {
    list(EARLIER_VERSIONS, paths, |path| html! { p { (path) } })
}

pub fn never_kept(paths: &[String]) -> Markup {
    list("Left out as caches or litter, or by your patterns", paths, |path| html! { p { (path) } })
}

/// What this computer took over from the studio that it replaces, and the way to its working folder.
pub fn taken_over(page: &Page) -> Markup {
    let Some(mut done) = facts::last_takeover(page.app().engine()).filter(|_| page.may_decide()) else {
        return html! {};
    };
    let folder = facts::working_folder(page.app().engine())
        .map(|own| own.display().to_string())
        .or(done.working_folder.clone());
    // The form asks for that path.
    done.to_do.retain(|advice| {
        done.working_folder.is_none() || advice.steps().all(|step| *step != Step::RestoreWorking)
    });
    html! {
        @if let Some(folder) = folder.filter(|_| facts::awaits_refill(page.app().library())) {
            section.card { (page.form(REFILL, &|form| html! {
                h2 { "Your working folder, as it last was" }
                p.soft { "Every photo, edit and catalog at its old path, so that your editing program finds them." }
                (picker::folder(form.input("Where it is to be", "working").value(&folder)))
                (form.input("Begin with this shoot", "begin").of_shoots().optional())
                button.button.main { "Restore the working folder" }
            })) }
        }
        (list(&format!("Taken over from {}", done.studio), &done.taken, |part| paragraph(part)))
        (list("Not taken over", &done.to_do, |advice| advised(advice, true, false)))
    }
}
