//! Folders as they were: going back in the working folder, bringing any folder back, and what a recovery took over.

use std::path::Path;

use axum::Router;
use axum::response::Redirect;
use axum::routing::{get, post};
use maud::{Markup, html};
use safelight_commands::history::{FolderHistory, HistoryDoc, MomentDoc};
use safelight_commands::serving::facts;
use safelight_commands::serving::folders::{census, protected};
use safelight_commands::watch::WatchAccept;
use safelight_commands::watch::WatchList;
use safelight_commands::working::{Working, WorkingDoc, WorkingRestore, WorkingStep};
use safelight_common::units::counted;
use safelight_common::{Notice, Step};
use safelight_library::folders::FolderChoice;
use safelight_library::folders::alarm::Alarm;
use safelight_library::folders::export::RestoreFolders;
use safelight_library::restore::document::EARLIER_VERSIONS;

use super::overview::concerns::{ACCEPT, unreadable};
use super::{job, recover, working};
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;

use crate::frame::Refusal;
use crate::notice::{advised, paragraph, sentence};
use crate::picker;
use crate::widgets::{Tone, answer, files_and_bytes, fold, heading, list, setback};

const HERE: &str = "/recover/history";
const BACK: &str = "/recover/history/back";
pub const REFILL: &str = "/recover/history/refill";
const RESTORE: &str = "/recover/history/restore";

pub fn routes() -> Routes {
    let accept = act(|fields| {
        Ok(Task::new(
            "Accepting the changes",
            "/",
            WatchAccept { folder: fields.name("folder"), unreadable: fields.has("unreadable") },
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
            "No folder has a history yet. Safelight keeps one for the working folder, watched folders and \
             imported archives."
        }
        false => "Safelight saves a snapshot each time a folder changes.",
    };
    let body = html! {
        (heading("Restore a folder", about))
        (job::running(&page))
        (unreadable(&page, &glance.status.unreadable))
        @for one in alarms { (alarm(&page, one)) }
        @for one in protected(page.app()).iter().filter(|one| one.holds_damage && alarms.is_empty()) {
            section.card.stack.risk {
                p { "Files in " (one.now_at.display()) " are blank, or have changed although their dates have not. Your backup has the earlier versions." }
                div.row {
                    (page.button("Repair them", REFILL, &[("watched", &one.now_at.display().to_string())]))
                    (page.button("I changed them myself", ACCEPT, &[("folder", &one.path.display().to_string())]))
                }
            }
        }
        @for one in protected(page.app()).iter().filter(|_| alarms.is_empty()) {
            @if let Some(file) = census(page.app(), &one.path).await?.values().find_map(|share| share.damaged.last()) {
                @let path = one.now_at.display().to_string();
                section.card.stack.hint {
                    p { (String::from_utf8_lossy(file)) " in " (path) " looks damaged. If it does not open, delete it there and " a href="/recover" { "bring it back" } "." }
                    (page.button("I did that myself", REFILL, &[("watched", &path), ("forget", "yes")]))
                }
            }
        }
        @if let Some(state) = working.as_ref().filter(|state| state.missing > 0 && alarms.is_empty()) {
            section.card.stack.hint {
                p { (counted(state.missing, "file is", "files are")) " missing in the working folder. Your library still has them." }
                div.row { (page.button("Put them back", REFILL, &[])) (page.button("I did that myself", REFILL, &[("forget", "yes")])) }
            }
        }
        @for one in watched.iter().filter(|one| one.missing > 0) {
            @let path = one.now_at.clone();
            section.card.stack.hint {
                p { (counted(one.missing, "file is", "files are")) " missing in " (path) ". Your library still has them." }
                div.row {
                    (page.button("Put them back", REFILL, &[("watched", &path)]))
                    (page.button("I did that myself", REFILL, &[("watched", &path), ("forget", "yes")]))
                }
            }
        }
        @for one in &all {
            section.card.stack {
                h2 { (one.folder) }
                small { (sentence(format!("{} folder on {}, backed up since {}", one.kind, one.computer, one.since.local()))) }
                (when_and_where(&page, one, ""))
            }
        }
    };
    page.show("Restore a folder", body)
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

/// The one form for a folder, or for the `only` path in it.
pub fn when_and_where(page: &Page, history: &HistoryDoc, only: &str) -> Markup {
    let words = |moment: &MomentDoc| {
        let pin = if moment.pinned { ", the last good one before an alarm" } else { "" };
        (
            moment.time.to_string(),
            format!("{}: {}{pin}", moment.time.local(), counted(moment.changes, "change", "changes")),
        )
    };
    let times = Vec::from_iter(
        [(String::new(), "The latest backup".to_owned())]
            .into_iter()
            .chain(history.moments.iter().map(words)),
    );
    let own = protected(page.app())
        .into_iter()
        .find(|one| history.is_own && one.path == Path::new(&history.folder))
        .map(|one| one.now_at);
    let here = own
        .or(facts::working_folder(page.app().engine())
            .filter(|_| history.kind == "working" && only.is_empty()));
    let hint = "A folder on this computer. Existing files are not overwritten.";
    page.form(RESTORE, &|form| html! {
        (form.hidden("of", &history.folder)) (form.hidden("from", &history.node)) (form.hidden("only", only))
        div.row { (form.select("From when", "time", &times, "")) (form.input("Or choose a day", "day").kind("date").optional()) }
        (picker::folder(form.input("Into the folder", "folder").optional().hint(hint)))
        div.row {
            button.button.main[here.is_none()] { "Restore a copy there" }
            @if let Some(here) = &here {
                (form.hidden("watched", &here.display().to_string()))
                (form.hidden("own", if history.is_own { "yes" } else { "" }))
                button.button.main formaction=(BACK) { "Put it back where it was" }
            }
        }
    })
}

fn choice(fields: &Fields) -> Result<FolderChoice, Refusal> {
    let as_of = fields.optional("day")?.or(fields.optional("time")?);
    Ok(FolderChoice { folder: fields.name("of"), from: fields.text("from"), as_of })
}

fn restore(fields: &Fields) -> Asked {
    let request = RestoreFolders {
        choice: choice(fields)?,
        to: fields.path("folder")?,
        include: Vec::new(),
        exclude: Vec::new(),
        only: fields.all("only").pop(),
    };
    Ok(recover::restoring_into(
        request.to.as_path().display().to_string(),
        "Restoring a folder".into(),
        HERE,
        request,
    ))
}

/// Puts back what is gone. For an earlier time it first shows what would change.
fn go_back(fields: &Fields) -> Asked {
    let FolderChoice { from, as_of, .. } = choice(fields)?;
    let from = from.filter(|_| !fields.has("own"));
    let dry_run = !fields.has("agreed") && (as_of.is_some() || from.is_some());
    let restore = WorkingRestore { first: Vec::new(), only: fields.all("only"), as_of, from, dry_run };
    let (request, asked) = (
        Working { folder: fields.name("watched"), first: Some(WorkingStep::Restore(restore)) },
        fields.clone(),
    );
    Ok(match dry_run {
        true => {
            Task::shown("Comparing the folder", HERE, request, move |done, page| preview(done, page, &asked))
        }
        false => Task::shown("Putting files back", "/recover", request, move |done, page| {
            match asked.name("only") {
                Some(path) if problem(done).is_none() && is_complete(done) => restored(&path, done),
                _ => filled(done, page),
            }
        }),
    })
}

fn preview(done: &WorkingDoc, page: &Page, asked: &Fields) -> Markup {
    let [from, own, only, watched] = ["from", "own", "only", "watched"].map(|name| (name, asked.exact(name)));
    let Some((changes, moment)) = done.changes.as_ref().and_then(|changes| Some((changes, changes.moment?)))
    else {
        return html! {};
    };
    let paths = |title: &str, paths: &[String]| {
        list(&format!("{title} ({})", paths.len()), paths, |path| html! { p { (path) } })
    };
    let about =
        "Nothing has changed yet. The current files stay in your backup, or are set aside in the folder.";
    html! {
        (heading(format!("Go back to {}?", moment.local()), about))
        @if [&changes.added, &changes.replaced, &changes.removed, &changes.set_aside].iter().all(|list| list.is_empty()) {
            p.card { "No file would change." }
        }
        (paths("Will be restored", &changes.added))
        (paths("Will be replaced by their earlier versions", &changes.replaced))
        (paths("Will be removed from the folder", &changes.removed))
        (paths("Will be set aside, because they are not backed up", &changes.set_aside))
        (paths("Cannot be restored, because they were deleted from the library", &changes.unavailable))
        (page.button("Go back", BACK, &[("time", &moment.to_string()), from, own, only, watched, ("agreed", "yes")]))
    }
}

pub(super) async fn refill(page: Page, fields: Fields) -> Result<Redirect, Refusal> {
    working::set(&page, &fields).await?;
    let restore = WorkingRestore { first: fields.all("begin"), ..WorkingRestore::default() };
    Task::shown(
        "Putting files back",
        "/",
        Working {
            folder: fields.name("watched"),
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

fn is_complete(done: &WorkingDoc) -> bool {
    done.changes.as_ref().is_none_or(|changes| changes.unavailable.is_empty())
        && done.copied.iter().all(|copy| copy.not_done.is_empty())
}

/// The outcome for one file or job.
fn restored(path: &str, done: &WorkingDoc) -> Markup {
    let (parent, name) = path.rsplit_once('/').unwrap_or(("", path));
    let folder = Path::new(&done.folder).join(parent);
    html! { (answer(Tone::Safe, &format!("{name} is"), "back", format!("It was restored to {}.", folder.display()))) (exceptions(done)) }
}

pub fn filled(done: &WorkingDoc, _: &Page) -> Markup {
    let about = format!("{} has {}.", done.folder, files_and_bytes(done.files, done.bytes));
    let title = if done.is_watched { "The folder" } else { "The working folder" };
    html! {
        @match problem(done) {
            Some(problem) => (setback(title, "needs you", problem)),
            None => (answer(Tone::Safe, &format!("{title} is"), "ready", about)),
        }
        (exceptions(done))
    }
}

pub fn problem(done: &WorkingDoc) -> Option<&Notice> {
    done.copied.iter().find_map(|copy| copy.problem.as_ref()).or(done.problem.as_ref())
}

/// The files that did not come back as they were.
pub fn exceptions(done: &WorkingDoc) -> Markup {
    let unavailable = done.changes.as_ref().map(|changes| changes.unavailable.as_slice()).unwrap_or_default();
    html! {
        (list("Not restored, because they were deleted from the library", unavailable, |path| html! { p { (path) } }))
        @for copy in &done.copied { (earlier_versions(&copy.earlier_versions)) (list("Not restored", &copy.not_done, |path| html! { p { (path) } })) }
        (list("Renamed, because this drive does not allow their names", &done.renamed, |path| html! { p { (path) } }))
        (never_kept(&done.left_out))
    }
}

pub fn earlier_versions(paths: &[String]) -> Markup {
    list(EARLIER_VERSIONS, paths, |path| html! { p { (path) } })
}

pub fn never_kept(paths: &[String]) -> Markup {
    list(
        "Not backed up, because they are caches, system files or excluded by you",
        paths,
        |path| html! { p { (path) } },
    )
}

/// What this computer took over from the studio that it replaces.
pub fn taken_over(page: &Page) -> Markup {
    let Some(mut done) = facts::last_takeover(page.app().engine()).filter(|_| page.may_decide()) else {
        return html! {};
    };
    // The form for all folders asks for their paths.
    done.to_do
        .retain(|advice| advice.steps().all(|step| ![Step::RestoreWorking, Step::History].contains(step)));
    html! {
        @if !done.taken.is_empty() || !done.to_do.is_empty() {
            (fold("taken-over", "Settings from your old computer", html! {
                ul.list { @for part in &done.taken { li { (paragraph(part)) } } }
                @if !done.to_do.is_empty() { h3 { "Not taken over" } }
                ul.list { @for advice in &done.to_do { li { (advised(advice, true, false)) } } }
            }))
        }
    }
}
