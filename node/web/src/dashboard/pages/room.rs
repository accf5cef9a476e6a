//! Making room: jobs leave their folders, and old versions the backup.

use axum::Router;
use axum::response::Redirect;
use axum::routing::{get, post};
use futures::future::join_all;
use maud::{Markup, html};
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::serving::folders::{self, Protected};
use safelight_commands::thin::{Thin, ThinDoc};
use safelight_commands::working::{Working, WorkingDoc, WorkingStep};
use safelight_common::units::{bytes, counted, listed};
use safelight_platform::device::{Space, label};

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

/// For the overview, while a disk with a protected folder or with the backup is nearly full.
pub async fn offer(page: &Page, status: &StatusDoc) -> Markup {
    let folders = present(page);
    let looks = folders.iter().map(|one| {
        probe(&one.now_at, |path| {
            Space::of(path)
                .ok()
                .filter(|space| space.free < space.total / TIGHT)
                .map(|_| format!("the drive with {}", label(path)))
        })
    });
    let mut tight = Vec::from_iter(join_all(looks).await.into_iter().flatten().flatten());
    let drives = places::drives_in_use(status)
        .filter(|drive| drive.used_bytes > drive.capacity_bytes - drive.capacity_bytes / TIGHT);
    tight.extend(drives.map(places::drive_name));
    html! {
        @if page.may_decide() && !tight.is_empty() {
            section.card.stack.hint { p { "Nearly full: " (listed(&tight)) "." } a.button href=(HERE) { "Make room" } }
        }
    }
}

async fn room(page: Page) -> Shown {
    let (glance, mut jobs) = (page.glance().await?, Vec::new());
    for folder in present(&page) {
        let census = folders::census(page.app(), &folder.path).await?;
        for shoot in glance.shoots.iter().filter(|shoot| shoot.doc.verdict.is_safe()) {
            jobs.extend(
                census
                    .get(shoot.name())
                    .filter(|share| share.photos > 0)
                    .map(|share| (shoot, share.clone(), folder.now_at.display().to_string())),
            );
        }
    }
    jobs.sort_by_key(|(shoot, ..)| shoot.date_ms());
    let body = html! {
        (heading("Make room", "A job leaves its folder only after each file was rebuilt from your backup and compared. Recover brings it back."))
        @if jobs.is_empty() { p.card { "No safe job lies in a folder that is here now." } }
        (list("Safe jobs in your folders, the oldest first", &jobs, |(shoot, share, folder)| {
            let is_a_copy = shoot.doc.files_without_original.is_some();
            html! {
                (item(shoot.name(), html! { (files_and_bytes(share.files, share.bytes)) " in " (folder) "." @if is_a_copy { " These files are one of its copies." } }))
                (page.button(if is_a_copy { "Free up, and keep one copy less" } else { "Free up" }, FREE, &[("shoot", shoot.name()), ("folder", folder), ("fewer", if is_a_copy { "yes" } else { "" })]))
            }
        }))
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
        folder: fields.text("folder"),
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
            (list("These stay", &freed.kept, |why| html! { p { (why) } }))
        }
    });
    task.begin(&page).await
}

fn thin(fields: &Fields) -> Asked {
    let request = Thin { apply: fields.optional("apply")?, ..Thin::default() };
    if request.apply == Some(false) {
        return Ok(Task::new("Keeping all versions", HERE, request));
    }
    Ok(Task::shown("Going through old versions", HERE, request, |done: &ThinDoc, page| {
        let [all, daily, weekly] = [done.keep.all_seconds, done.keep.daily_seconds, done.keep.weekly_seconds]
            .map(|seconds| seconds / DAY_SECONDS);
        let about = format!(
            "That frees {} for each copy once the trash is erased. You keep every version for {all} days, one a day for {daily} days, one a week for {weekly} days, and one a month for good.",
            bytes(done.bytes)
        );
        html! {
            (answer(Tone::Quiet, &counted(done.versions, "old version", "old versions"), if done.applied { "went to the trash" } else { "can go" }, about))
            @if done.is_on { (page.button("Keep all versions from now on", THIN, &[("apply", "false")])) }
            @else { (page.button("Thin them out, now and every day", THIN, &[("apply", "true")])) }
        }
    }))
}
