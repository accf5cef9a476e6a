//! Trash: what is deleted, and the way to take it back.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::Path;
use axum::response::Response;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::config::ConfigSet;
use safelight_commands::overview::summary::split_first;
use safelight_commands::trash::ListTrash;
use safelight_commands::trash::document::{DeletedDoc, UndeletionDoc};
use safelight_commands::trash::undelete::Undelete;
use safelight_common::Step;
use safelight_common::units::{about, counted, moment};
use safelight_library::browse::album;
use safelight_library::cache::albums::{Album, AlbumFile};

use super::shoot::style;
use super::shoots::paged;
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::error::WebError;
use crate::fields::Fields;
use crate::files;
use crate::frame::Refusal;
use crate::notice::sentence;
use crate::text::in_url;
use crate::widgets::{Tone, answer, heading, item};

const LINES_ON_A_PAGE: usize = 100;
/// Shoots of a page whose pictures are shown. Each costs reading its lists of files.
const MAX_PICTURED_SHOOTS: usize = 24;
/// Pictures of a shoot that was deleted whole.
const MAX_PICTURES: usize = 6;

/// The warning about data in a bucket that is erased only after the owner confirms.
const AWAITS_CONSENT: &str = "bucket-awaits-consent";

pub fn routes() -> Routes {
    let release = act(|_| {
        let request = ConfigSet { key: "brake".into(), value: "release".into() };
        Ok(Task::new("Releasing the brake", "/trash", request))
    });
    Router::new()
        .route("/trash", get(trash))
        .route("/trash/{id}/thumbnail", get(thumbnail))
        .route("/trash/back", act(take_back))
        .route("/trash/release", release)
}

async fn trash(page: Page) -> Shown {
    let trash = page.ask(ListTrash {}).await?;
    let (shown, pager) = paged(&page, &trash.trash, LINES_ON_A_PAGE);
    let mut albums = BTreeMap::new();
    for deleted in shown {
        if albums.len() < MAX_PICTURED_SHOOTS && !albums.contains_key(&deleted.id) {
            // The trash is of use without its pictures too.
            albums.insert(&deleted.id, deleted_files(&page, &deleted.id).await.ok());
        }
    }
    let title = if shown.is_empty() { "The trash is empty" } else { "Trash" };
    let time = about(Duration::from_secs(trash.quarantine_seconds));
    let glance = page.glance().await?;
    let mut awaiting = glance.status.warnings.iter().filter(|warning| warning.code() == AWAITS_CONSENT);
    let awaiting = awaiting.find(|warning| warning.steps().any(|step| *step == Step::ReleaseBrake));
    let body = html! {
        (heading(title, format!("You can restore deleted photos for {time}.")))
        @if trash.braked {
            section.card.stack.risk {
                h2 { "A lot was deleted at once" }
                p.soft { "This computer erases nothing until you confirm. First restore anything that you deleted by mistake." }
                (page.button("I meant to delete all this", "/trash/release", &[]))
            }
        } @else if let Some(warning) = awaiting {
            section.card.stack {
                p { (sentence(split_first(warning).0)) " Safelight never erases a copy that your rule needs." }
                (page.button("Let Safelight erase them", "/trash/release", &[]))
            }
        }
        @for lines in shown.chunk_by(|one, next| one.shoot == next.shoot && (one.shoot.is_some() || one.id == next.id)) {
            @let shoot = lines[0].shoot.as_ref().unwrap_or(&lines[0].id);
            section.card.stack {
                div.row { h2 { (shoot) } div.end { (page.button("Take back all", "/trash/back", &[("shoot", shoot)])) } }
                ul.list {
                    @for deleted in lines {
                        li { (line(&page, shoot, deleted, albums.get(&deleted.id).and_then(Option::as_deref), trash.braked)) }
                    }
                }
            }
        }
        (pager)
    };
    page.show_with("Trash", style(), body)
}

async fn deleted_files(page: &Page, id: &str) -> Result<Arc<Album>, Refusal> {
    let id = id.parse().map_err(|_| WebError::NoSuchPage)?;
    Ok(album::deleted(page.app().library(), id).await?.ok_or(WebError::NoSuchPage)?)
}

async fn thumbnail(page: Page, Path(id): Path<String>) -> Result<Response, Refusal> {
    let album = deleted_files(&page, &id).await?;
    let file = album.file(page.query.exact("file")).ok_or(WebError::NoSuchPage)?;
    files::thumbnail(page.app(), &album, file).await
}

/// The picture of a deleted file, or the first photos of a shoot.
fn pictures<'a>(album: &'a Album, deleted: &DeletedDoc) -> Vec<&'a AlbumFile> {
    let pictured = album.files.iter().filter(|file| file.has_thumbnail());
    let Some(path) = &deleted.path else {
        let mut photos = BTreeSet::new();
        return pictured.filter(|file| photos.insert(file.photo)).take(MAX_PICTURES).collect();
    };
    let photo = album.file(path).map(|file| file.photo);
    pictured.filter(|file| Some(file.photo) == photo).take(1).collect()
}

fn line(page: &Page, shoot: &str, deleted: &DeletedDoc, album: Option<&Album>, is_braked: bool) -> Markup {
    let pictures = html! {
        @for file in album.into_iter().flat_map(|album| pictures(album, deleted)) {
            img.small-picture loading="lazy" alt="" src={ "/trash/" (deleted.id) "/thumbnail?file=" (in_url(&file.name)) };
        }
    };
    let about = html! {
        "Deleted " (moment(&deleted.deleted)) ". "
        @if let Some(seconds) = deleted.running_seconds_left { "Erased here in " (about(Duration::from_secs(seconds))) "." }
        // The reason that the brake gives is a command. The card above says the same with a button.
        @if let Some(why) = deleted.stays.as_ref().filter(|_| !is_braked) { " " (sentence(why)) }
    };
    html! {
        div.with-picture {
            (pictures)
            (item(deleted.path.clone().unwrap_or_else(|| counted(deleted.files, "file", "files")), about))
        }
        @if let Some(path) = &deleted.path {
            (page.button("Take back", "/trash/back", &[("shoot", shoot), ("file", path)]))
        }
    }
}

fn take_back(fields: &Fields) -> Asked {
    let request = Undelete { shoot: fields.required("shoot")?, paths: fields.all("file") };
    Ok(Task::shown(format!("Restoring photos of {}", request.shoot), "/trash", request, taken_back))
}

fn taken_back(back: &UndeletionDoc, _: &Page) -> Markup {
    let lead = counted(back.files, "file is", "files are");
    let (tone, about) = match back.gone_files {
        0 => (Tone::Safe, html! { "Find them among your " a href="/shoots" { "shoots" } "." }),
        gone => (Tone::Risk, html! { (counted(gone, "file is", "files are")) " gone for good." }),
    };
    answer(tone, &lead, "back", about)
}
