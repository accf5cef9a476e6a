//! Trash: what is deleted, and the way to take it back.

use std::time::Duration;

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::config::ConfigSet;
use safelight_commands::trash::ListTrash;
use safelight_commands::trash::document::{DeletedDoc, UndeletionDoc};
use safelight_commands::trash::undelete::Undelete;
use safelight_common::units::{about, counted, moment};

use super::shoots::paged;
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::text::sentence;
use crate::widgets::{Tone, answer, heading, item};

const LINES_ON_A_PAGE: usize = 100;

pub fn routes() -> Routes {
    let release = act(|_| {
        let request = ConfigSet { key: "brake".into(), value: "release".into() };
        Ok(Task::new("Releasing the brake", "/trash", request))
    });
    Router::new()
        .route("/trash", get(trash))
        .route("/trash/back", act(take_back))
        .route("/trash/release", release)
}

async fn trash(page: Page) -> Shown {
    let trash = page.ask(ListTrash {}).await?;
    let (shown, pager) = paged(&page, &trash.trash, LINES_ON_A_PAGE);
    let title = if shown.is_empty() { "The trash is empty" } else { "Trash" };
    let time = about(Duration::from_secs(trash.quarantine_seconds));
    let body = html! {
        (heading(title, format!("What you delete can be taken back for {time}.")))
        @if trash.braked {
            section.card.stack.risk {
                h2 { "Much was deleted at once" }
                p.soft { "This computer erases nothing until you confirm it. Take back first what you did not mean." }
                (page.button("I meant to delete all this", "/trash/release", &[]))
            }
        }
        @for lines in shown.chunk_by(|one, next| one.shoot == next.shoot && (one.shoot.is_some() || one.id == next.id)) {
            @let shoot = lines[0].shoot.as_ref().unwrap_or(&lines[0].id);
            section.card.stack {
                div.row { h2 { (shoot) } div.end { (page.button("Take back all", "/trash/back", &[("shoot", shoot)])) } }
                ul.list { @for deleted in lines { li { (line(&page, shoot, deleted)) } } }
            }
        }
        (pager)
    };
    page.show("Trash", body)
}

fn line(page: &Page, shoot: &str, deleted: &DeletedDoc) -> Markup {
    let about = html! {
        "Deleted " (moment(&deleted.deleted)) ". "
        @if let Some(seconds) = deleted.running_seconds_left { "Erased here in " (about(Duration::from_secs(seconds))) "." }
        @if let Some(why) = &deleted.stays { (sentence(why)) }
    };
    html! {
        (item(deleted.path.clone().unwrap_or_else(|| counted(deleted.files, "file", "files")), about))
        @if let Some(path) = &deleted.path {
            (page.button("Take back", "/trash/back", &[("shoot", shoot), ("file", path)]))
        }
    }
}

fn take_back(fields: &Fields) -> Asked {
    let request = Undelete { shoot: fields.required("shoot")?, paths: fields.all("file") };
    Ok(Task::shown(format!("Taking back photos of {}", request.shoot), "/trash", request, taken_back))
}

fn taken_back(back: &UndeletionDoc, _: &Page) -> Markup {
    let lead = counted(back.files, "file is", "files are");
    let (tone, about) = match back.gone_files {
        0 => (Tone::Safe, html! { "Find them among your " a href="/shoots" { "shoots" } "." }),
        gone => (Tone::Risk, html! { (counted(gone, "file is", "files are")) " gone for good." }),
    };
    answer(tone, &lead, "back", about)
}
