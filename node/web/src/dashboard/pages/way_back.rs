//! The way back for a file or a job: what, from when, and where to.

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::history::FolderHistory;
use safelight_commands::serving::folders::{self, Hit};
use safelight_library::folders::FolderChoice;
use safelight_library::spelling::contains_loosely;

use super::history;
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::forms::Form;
use crate::text::in_url;
use crate::widgets::{Tone, badge, files_and_bytes, heading, item, list};

const PART: &str = "/recover/part";

pub fn routes() -> Routes {
    Router::new().route(PART, get(part))
}

pub async fn search(page: &Page) -> Shown {
    let (words, glance) = (page.query.text("name"), page.glance().await?);
    let hits = match &words {
        Some(words) => folders::search(page.app(), words).await?,
        None => Vec::new(),
    };
    let shoots = Vec::from_iter(
        glance
            .shoots
            .iter()
            .filter(|shoot| words.as_ref().is_some_and(|words| contains_loosely(shoot.name(), words))),
    );
    Ok(html! {
        form.card.stack role="search" action="/recover" {
            h2 { "A file or a job" }
            div.row { (Form::default().input("Its name, or a part of it", "name").typed(&page.query)) button.button.main { "Find it" } }
            small { "This also finds what you deleted in Finder, Explorer or your editor." }
        }
        (list("In your folders", &hits, line))
        (list("Shoots", &shoots, |shoot| html! {
            (item(shoot.name(), files_and_bytes(shoot.doc.files, shoot.doc.bytes))) a.button href={ "/shoots/" (shoot.doc.id) "/restore" } { "Copy this shoot" }
        }))
        @if let Some(words) = &words {
            p.soft {
                @if hits.is_empty() { "No folder has had a file with that name. " }
                a href={ "/shoots?q=" (in_url(words)) } { "Search all photos" } ", or " a href="/trash" { "look in the trash" } "."
            }
        }
    })
}

fn line(hit: &Hit) -> Markup {
    let query = format!("of={}&from={}&only={}", in_url(&hit.folder), hit.node, in_url(&hit.path));
    html! {
        (item(html! { (hit.path) @if hit.is_gone { " " (badge((Tone::Quiet, "no longer there"))) } }, format!("{} in {}", if hit.is_folder { "A folder" } else { "A file" }, hit.folder)))
        a.button href={ (PART) "?" (query) } { "Get it back" }
    }
}

async fn part(page: Page) -> Shown {
    let (query, only) = (&page.query, page.query.exact("only"));
    let choice =
        FolderChoice { folder: Some(query.required_name("of")?), from: query.text("from"), as_of: None };
    let all = page.ask(FolderHistory { choice }).await?.folders;
    let body = html! {
        (heading(only.rsplit('/').next().unwrap_or(only), "Choose the version and the destination. Every version stays in your backup."))
        @for one in all.iter().take(1) { section.card.stack.narrow { (history::when_and_where(&page, one, only)) } }
    };
    page.show("Get it back", body)
}
