//! What is protected on this computer, and what could be.

use std::path::Path;
use std::time::Duration;

use axum::Router;
use axum::response::Redirect;
use axum::routing::post;
use maud::{Markup, html};
use safelight_commands::overview::summary::Urgency;
use safelight_commands::serving::folders::{self, Protected};
use safelight_commands::watch::WatchAdd;
use safelight_common::units::{about, bytes, counted};
use safelight_library::listing::as_of::AsOf;
use safelight_library::proposals::Proposal;
use safelight_library::watches::WatchedFolder;
use safelight_platform::device::label;

use super::history::{REFILL, refill};
use super::overview::top::Entry;
use super::recovery_plan;
use crate::dashboard::Routes;
use crate::dashboard::page::Page;
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::frame::Refusal;
use crate::notice::sentence;
use crate::picker::proposals::{proposals, size_and_path, upload_time};
use crate::widgets::item;

pub const PROTECT: &str = "/settings/folders/protect";
const ANEW: &str = "/settings/folders/anew";
const DECLINE: &str = "/settings/folders/decline";

pub fn routes() -> Routes {
    Router::new().route(PROTECT, act(protect)).route(DECLINE, post(decline)).route(ANEW, post(anew))
}

/// Brings up each photo drive and catalog until the owner has answered.
pub async fn question(page: &Page) -> Result<Option<Entry>, Refusal> {
    if !page.may_decide() {
        return Ok(None);
    }
    let (protected, declined) = (folders::protected(page.app()), folders::declined(page.app()));
    let is_settled = |path: &Path| {
        declined.contains(&path.display().to_string())
            || protected.iter().any(|one| path.starts_with(&one.now_at))
    };
    let found = proposals(is_settled, Vec::from_iter(protected.iter().map(|one| one.now_at.clone()))).await;
    let Some(first) = found.first() else { return Ok(None) };
    let size = found.iter().map(|one| one.bytes).sum();
    let (needs, remedy) = folders::outlook(page.app(), size).await?;
    let time = needs.iter().filter_map(|need| Duration::try_from_secs_f64(need.days? * 86_400.0).ok()).max();
    let protect = |one: &Proposal| {
        page.button(
            &format!("Protect {}", label(&one.path)),
            PROTECT,
            &[("folder", &one.path.display().to_string())],
        )
    };
    let more = html! {
        ul.list {
            @for (index, one) in found.iter().enumerate() {
                li {
                    (item(&one.name, size_and_path(one)))
                    @if index > 0 { (protect(one)) }
                    (page.button("Do not ask again", DECLINE, &[("folder", &one.path.display().to_string())]))
                }
            }
        }
        small {
            @if let Some(remedy) = &remedy { "Your drives are not enough for all of it. " (sentence(remedy)) " " }
            @if !needs.is_empty() && found.iter().all(|one| one.is_exact) { "It fits: " (Vec::from_iter(needs.iter().map(|need| format!("{} on {}", bytes(need.bytes), need.node))).join(", ")) ". " }
            (time.map_or_else(|| upload_time(size), |time| format!("The upload takes {}.", about(time))))
        }
    };
    let name = label(&first.path);
    let line = match found.len() as u64 - 1 {
        0 => format!("New work in {name} is not backed up."),
        others => format!(
            "New work in {name} and {} is not backed up.",
            counted(others, "other folder", "other folders")
        ),
    };
    let hint = Some("Protecting a folder does not move or change anything.".into());
    Ok(Some(Entry { urgency: Urgency::Advice, line, hint, action: protect(first), more }))
}

/// During a recovery, the buttons for folders are on its page.
pub fn folders(page: &Page, is_recovering: bool) -> Markup {
    html! {
        @if page.may_decide() {
            @let all = folders::protected(page.app());
            section #protected .card.stack {
                div.row { h2 { "Protected folders" } a.end.soft href="/settings/folders#watch" { "Protect another" } }
                @if all.is_empty() && !is_recovering { p.soft { "None yet, so your edits and catalogs are not backed up." } }
                ul.list {
                    @for one in &all { li { (line(page, one, is_recovering)) } }
                    @for path in folders::awaited(page.app()) {
                        li { (item(&path, "From your old computer. Not restored yet.")) @if !is_recovering { a.button href=(recovery_plan::HERE) { "Restore it" } } }
                    }
                }
            }
        }
    }
}

fn line(
    page: &Page,
    Protected { now_at, state, holds_damage, is_gone, .. }: &Protected,
    is_recovering: bool,
) -> Markup {
    let path = now_at.display().to_string();
    let seen = match (state.unplugged_since_ms, &state.problem) {
        (Some(ms), _) => format!("Unplugged, last seen on {}", AsOf(ms).local()),
        _ if *is_gone => "Missing. It was moved or deleted, or this is another drive".into(),
        (_, Some(_)) => "Not backed up at present".into(),
        _ => format!("Connected, with {}", counted(state.tally.found, "file", "files")),
    };
    let files = counted(state.missing, "file", "files");
    html! {
        (item(label(now_at), format!("{seen} · {path}")))
        @if *is_gone {
            (put_back(page, &path))
        } @else if state.missing > 0 && state.unplugged_since_ms.is_none() && !is_recovering {
            (page.button(&if *holds_damage { format!("Repair {files}") } else { format!("Put {files} back") }, REFILL, &[("watched", &path)]))
        }
    }
}

fn put_back(page: &Page, folder: &str) -> Markup {
    page.button("Put all its files back here", ANEW, &[("watched", folder)])
}

/// The button that restores `path`, if that is a protected folder which is gone.
pub fn put_back_if_gone(page: &Page, path: &str) -> Option<Markup> {
    let all = folders::protected(page.app());
    all.iter().any(|one| one.is_gone && one.now_at.as_os_str() == path).then(|| put_back(page, path))
}

fn protect(fields: &Fields) -> Asked {
    let folder = WatchedFolder::of_jobs(fields.path("folder")?.as_path());
    Ok(Task::new(format!("Protecting {}", folder.shoot), "/", WatchAdd { folder }))
}

async fn decline(page: Page, fields: Fields) -> Result<Redirect, Refusal> {
    folders::decline(page.app(), fields.all("folder")).await?;
    Ok(Redirect::to("/"))
}

async fn anew(page: Page, fields: Fields) -> Result<Redirect, Refusal> {
    folders::make_anew(page.app(), &fields.required_name("watched")?).await?;
    refill(page, fields).await
}
