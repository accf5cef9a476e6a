//! One photo: large, with its facts, its files and their versions.

use axum::Router;
use axum::extract::Path;
use axum::http::HeaderMap;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use maud::{Markup, html};
use safelight_common::units::{bytes, moment, rfc3339};
use safelight_library::cache::albums::AlbumFile;
use safelight_library::listing::date::{Date, format_clock};

use super::{Opened, file_url};
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::error::WebError;
use crate::files;
use crate::frame::Refusal;
use crate::text::in_csv;
use crate::widgets::{item, list};

pub fn routes() -> Routes {
    Router::new().route("/shoots/{id}/files.csv", get(table)).route("/shoots/{id}/{view}", get(file))
}

async fn file(
    page: Page,
    Path((id, view)): Path<(String, String)>,
    headers: HeaderMap,
) -> Result<Response, Refusal> {
    let shoot = Opened::of(&page, &id).await?;
    let file = shoot.album.file(page.query.exact("file")).ok_or(WebError::NoSuchPage)?;
    match view.as_str() {
        "photo" => Ok(photo(&page, &shoot, file)?.into_response()),
        "thumbnail" => files::thumbnail(page.app(), &shoot.album, file).await,
        "preview" => files::preview(page.app(), &shoot.album, file).await,
        "download" => files::download(page.app(), file, &headers).await,
        _ => Err(WebError::NoSuchPage.into()),
    }
}

fn photo(page: &Page, shoot: &Opened, file: &AlbumFile) -> Shown {
    let groups = shoot.groups();
    let at =
        groups.iter().position(|group| group.files[0].photo == file.photo).ok_or(WebError::NoSuchPage)?;
    let url = |view, file: &AlbumFile| file_url(&shoot.id, view, &file.name);
    let (earlier, latest): (Vec<&AlbumFile>, Vec<_>) =
        groups[at].files.iter().partition(|file| file.is_earlier);
    let line = |file: &&AlbumFile| {
        let about = format!("{} · added {}", bytes(file.entry.bytes), moment(&rfc3339(file.ingested_ms)));
        html! { (item(&file.name, about)) a.button href=(url("download", file)) { "Download" } }
    };
    let body = html! {
        section.stack {
            div.row {
                a href=(shoot.url()) { (shoot.name) }
                small.end { (at + 1) " of " (groups.len()) }
                @if at > 0 { a.button rel="prev" href=(url("photo", groups[at - 1].photo)) { "Previous" } }
                @if let Some(next) = groups.get(at + 1) { a.button rel="next" href=(url("photo", next.photo)) { "Next" } }
            }
            @if let Some(pictured) = groups[at].pictured() { img.photo src=(url("preview", pictured)) alt="The photo"; }
            h1 { (file.short_name()) }
            (facts(groups[at].photo))
        }
        (list("Files", &latest, line))
        (list("Earlier versions", &earlier, line))
    };
    page.show(file.short_name(), body)
}

fn facts(photo: &AlbumFile) -> Markup {
    let (date, details) = (Date::of(&photo.entry), &photo.entry.details);
    html! {
        dl {
            dt { @if date.is_guessed { "Changed" } @else { "Taken" } } dd { (date.clock.format("%-d %B %Y, %H:%M:%S")) }
            @if !details.camera.is_empty() { dt { "Camera" } dd { (details.camera) } }
            @if !details.lens.is_empty() { dt { "Lens" } dd { (details.lens) } }
            @if let Some((width, height)) = details.pixels { dt { "Pixels" } dd { (width) " × " (height) } }
        }
    }
}

/// The list of files, for a spreadsheet. Excel needs the mark at its start to read it as UTF-8.
async fn table(page: Page, Path(id): Path<String>) -> Result<Response, Refusal> {
    let shoot = Opened::of(&page, &id).await?;
    let mut text = "\u{feff}file,bytes,taken,camera,blake3\r\n".to_owned();
    for AlbumFile { name, entry, .. } in &shoot.album.files {
        let (taken, camera) = (format_clock(Date::of(entry).clock), in_csv(&entry.details.camera));
        text += &format!("{},{},{taken},{camera},{}\r\n", in_csv(name), entry.bytes, entry.hash);
    }
    let name = [(CONTENT_DISPOSITION, files::attachment(&format!("{}.csv", shoot.name)))];
    Ok(([(CONTENT_TYPE, "text/csv; charset=utf-8")], name, text).into_response())
}
