//! Making room: jobs leave their folders, and old versions the backup.

use std::collections::BTreeSet;

use axum::Router;
use axum::response::Redirect;
use axum::routing::{get, post};
use futures::future::join_all;
use maud::html;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::summary::Urgency;
use safelight_commands::serving::folders::{self, Protected};
use safelight_commands::thin::{Thin, ThinDoc};
use safelight_commands::working::{Working, WorkingDoc, WorkingStep};
use safelight_common::units::{bytes, counted, listed};
use safelight_library::remedy::drive_label;
use safelight_platform::device::{Space, label};

use super::overview::top::Entry;
use super::places;
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::frame::Refusal;
use crate::picker::probe::probe;
use crate::widgets::{Tone, answer, files_and_bytes, heading, item, list};

const HERE: &str = "/settings/room";
const FREE: &str = "/settings/room/free";
const THIN: &str = "/settings/room/thin";
/// A disk is nearly full with less than this part of it free.
const TIGHT: u64 = 10;
const DAY_SECONDS: u64 = 86_400;

pub fn routes() -> Routes {
    Router::new().route(HERE, get(room)).route(FREE, post(free)).route(THIN, act(thin))
}

fn present(page: &Page) -> Vec<Protected> {
    folders::protected(page.app())
        .into_iter()
        .filter(|one| one.state.unplugged_since_ms.is_none() && one.state.problem.is_none())
        .collect()
}

/// The connected folders whose drives are nearly full.
async fn on_full_drives(page: &Page) -> Vec<Protected> {
    let folders = present(page);
    let probes = folders.iter().map(|one| {
        probe(&one.now_at, |path| Space::of(path).is_ok_and(|space| space.free < space.total / TIGHT))
    });
    let are_full = join_all(probes).await;
    folders
        .into_iter()
        .zip(are_full)
        .filter(|(_, is_full)| *is_full == Some(true))
        .map(|(folder, _)| folder)
        .collect()
}

fn full_backup_drives(status: &StatusDoc) -> Vec<String> {
    let full = places::drives_in_use(status)
        .filter(|drive| drive.used_bytes > drive.capacity_bytes - drive.capacity_bytes / TIGHT);
    full.map(places::drive_name).collect()
}

fn folder_drive(folder: &Protected) -> String {
    drive_label(&folder.now_at).unwrap_or_else(|| format!("the drive with {}", label(&folder.now_at)))
}

/// For the overview, while a drive with a protected folder or with the backup is nearly full.
pub async fn offer(page: &Page, status: &StatusDoc) -> Option<Entry> {
    let mut full = Vec::from_iter(on_full_drives(page).await.iter().map(folder_drive));
    // A backup drive that refuses data has its own warning.
    if status.warnings.iter().all(|warning| !["drive-full", "bucket-full"].contains(&warning.code())) {
        full.extend(full_backup_drives(status));
    }
    full.dedup();
    (page.may_decide() && !full.is_empty()).then(|| Entry {
        urgency: Urgency::Advice,
        line: format!("Nearly full: {}.", listed(&full)),
        hint: None,
        action: html! { a.button href=(HERE) { "Make room" } },
        more: html! {},
    })
}

/// While a drive is nearly full, only offers what frees that drive, unless all jobs are asked for.
async fn room(page: Page) -> Shown {
    let glance = page.glance().await?;
    let full_folders = on_full_drives(&page).await;
    let full_backups = full_backup_drives(&glance.status);
    let is_any_full = !full_folders.is_empty() || !full_backups.is_empty();
    let is_narrowed = is_any_full && !page.query.has("all");
    let folders = if is_narrowed { full_folders } else { present(&page) };
    let mut jobs = Vec::new();
    for folder in &folders {
        let census = folders::census(page.app(), &folder.path).await?;
        for shoot in glance.shoots.iter().filter(|shoot| shoot.doc.verdict.is_safe()) {
            let share = census.get(shoot.name()).filter(|share| share.photos > 0);
            jobs.extend(share.map(|share| (shoot, share.clone(), folder.now_at.display().to_string())));
        }
    }
    jobs.sort_by_key(|(shoot, ..)| shoot.date_ms());
    let title = if is_narrowed {
        let drives = BTreeSet::from_iter(folders.iter().map(folder_drive));
        format!("Safe jobs on {}, oldest first", listed(&Vec::from_iter(drives)))
    } else {
        "Safe jobs in your folders, oldest first".into()
    };
    let body = html! {
        (heading("Make room", "Safelight removes a job from its folder only after checking every file against your backup. You can restore it at any time."))
        @if !full_backups.is_empty() {
            section.card.stack {
                h2 { "Nearly full: " (listed(&full_backups)) }
                p.soft { "Removing jobs from your folders does not make the backup smaller. Add a drive, raise the limit, or keep fewer old versions." }
                a.button.main href="/places#drive" { "Add a drive" }
            }
        }
        @if jobs.is_empty() && (!is_narrowed || !folders.is_empty()) {
            p.card { @if is_narrowed { "The full drive has no safe job to remove. Only jobs that are fully backed up can be removed." } @else { "Your connected folders have no safe job to remove." } }
        }
        (list(&title, &jobs, |(shoot, share, folder)| {
            let is_a_copy = shoot.doc.files_without_original.is_some();
            html! {
                (item(shoot.name(), html! { (files_and_bytes(share.files, share.bytes)) " in " (folder) "." @if is_a_copy { " These files are one of its copies." } }))
                (page.button(if is_a_copy { "Free up, and keep one copy less" } else { "Free up" }, FREE, &[("shoot", shoot.name()), ("folder", folder), ("fewer", if is_a_copy { "yes" } else { "" })]))
            }
        }))
        @if is_narrowed { p { a href={ (HERE) "?all=yes" } { "Show the jobs on all drives" } } }
        section.card.stack {
            h2 { "Old versions in your backup" }
            p.soft { "Keeping fewer of your old edits frees room on the backup drives. Originals and the latest versions always stay." }
            div.row { (page.button("See what that would free", THIN, &[])) a.button href="/trash" { "See the trash" } }
        }
    };
    page.show("Make room", body)
}

async fn free(page: Page, fields: Fields) -> Result<Redirect, Refusal> {
    let shoot: String = fields.required("shoot")?;
    let request = Working {
        folder: fields.name("folder"),
        first: Some(WorkingStep::Free {
            shoots: vec![shoot.clone()],
            dry_run: false,
            fewer_copies: fields.has("fewer"),
        }),
    };
    let task = Task::shown(format!("Freeing up {shoot}"), HERE, request, |done: &WorkingDoc, _| {
        let freed = done.freed.clone().unwrap_or_default();
        let tone = if freed.not_rebuilt + freed.failed == 0 { Tone::Safe } else { Tone::Risk };
        html! {
            (answer(tone, &bytes(freed.bytes), "freed", format!("{} left {}.", counted(freed.files, "file has", "files have"), done.folder)))
            (list("These were kept", &freed.kept, |why| html! { p { (why) } }))
        }
    });
    task.begin(&page).await
}

fn thin(fields: &Fields) -> Asked {
    let request = Thin { apply: fields.optional("apply")?, ..Thin::default() };
    if request.apply == Some(false) {
        return Ok(Task::new("Keeping all versions", HERE, request));
    }
    Ok(Task::shown("Checking old versions", HERE, request, |done: &ThinDoc, page| {
        let [all, daily, weekly] = [done.keep.all_seconds, done.keep.daily_seconds, done.keep.weekly_seconds]
            .map(|seconds| seconds / DAY_SECONDS);
        let about = format!(
            "That frees {} for each copy once the trash is erased. You keep every version for {all} days, one a day for {daily} days, one a week for {weekly} days, and one a month for good.",
            bytes(done.bytes)
        );
        html! {
            (answer(Tone::Quiet, &counted(done.versions, "old version", "old versions"), if done.applied { "went to the trash" } else { "can be removed" }, about))
            @if done.is_on { (page.button("Keep all versions from now on", THIN, &[("apply", "false")])) }
            @else { (page.button("Thin them out, now and every day", THIN, &[("apply", "true")])) }
        }
    }))
}
