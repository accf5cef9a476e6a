//! One photo: large, with its facts, its files and their versions.

use axum::Router;
use axum::extract::Path;
use axum::http::HeaderMap;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use maud::{Markup, html};
use safelight_common::units::{bytes, moment, rfc3339};
use safelight_library::browse::preview::has_preview;
use safelight_library::cache::albums::AlbumFile;
use safelight_library::listing::date::{Date, format_clock};

use super::choosing::Pick;
use super::search::Search;
use super::sheet::{PHOTOS_ON_A_PAGE, stars};
use super::{Group, Opened, file_url, style};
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
        "thumbnail" => files::thumbnail(page.app(), &shoot.album, pictured(&shoot, file)).await,
        "film" => files::film(page.app(), file, &headers).await,
        "preview" => files::preview(page.app(), &shoot.album, file).await,
        "download" => files::download(page.app(), file, &headers).await,
        _ => Err(WebError::NoSuchPage.into()),
    }
}

/// The file, or where it has no thumbnail another of its photo that has one.
fn pictured<'a>(shoot: &'a Opened, file: &'a AlbumFile) -> &'a AlbumFile {
    let mut others = shoot.album.files.iter().filter(|other| other.photo == file.photo && !other.is_earlier);
    if file.has_thumbnail() { file } else { others.find(|other| other.has_thumbnail()).unwrap_or(file) }
}

/// The page of a photo. `query` has the search and the choice that it was reached with.
pub(super) fn url(shoot: &Opened, group: &Group<'_>, query: &str) -> String {
    let url = file_url(&shoot.id, "photo", &group.photo.name);
    if query.is_empty() { url } else { format!("{url}&{query}") }
}

/// The way back to the same place on the sheet, and to the neighbours among the results.
fn navigation(page: &Page, shoot: &Opened, groups: &[Group<'_>], group: &Group<'_>) -> Markup {
    let search = Search::of(&page.query);
    let found: Vec<_> = groups.iter().filter(|other| other.at == group.at || search.fits(other)).collect();
    let at = found.partition_point(|other| other.at < group.at);
    let pick = page.query.has("choose").then(|| Pick::parse(page.query.exact("pick"), groups));
    let query = search.query(&pick.as_ref().map(Pick::query).unwrap_or_default());
    let toggle = pick.map(|mut pick| {
        let was_chosen = pick.chosen.remove(&group.at);
        pick.chosen.extend((!was_chosen).then_some(group.at));
        (
            url(shoot, group, &search.query(&pick.query())),
            if was_chosen { "Remove from the selection" } else { "Add to the selection" },
        )
    });
    let sheet_query = format!("{query}&page={}", at / PHOTOS_ON_A_PAGE + 1);
    html! {
        div.row {
            a href={ (shoot.url()) "?" (sheet_query.trim_start_matches('&')) "#p" (group.at) } { "Back to " (shoot.name) }
            small.end { (at + 1) " of " (found.len()) }
            @if let Some((url, label)) = toggle { a.button href=(url) { (label) } }
            @if at > 0 { a.button rel="prev" href=(url(shoot, found[at - 1], &query)) { "Previous" } }
            @if let Some(next) = found.get(at + 1) { a.button rel="next" href=(url(shoot, next, &query)) { "Next" } }
        }
    }
}

/// The film or the largest picture. The film of a Live Photo comes below its picture.
fn large(shoot: &Opened, group: &Group<'_>) -> Markup {
    let url = |view, file: &AlbumFile| file_url(&shoot.id, view, &file.name);
    // A finished picture goes before the preview in its RAW.
    let best = group
        .current()
        .filter(|file| has_preview(file))
        .min_by_key(|file| file.entry.details.embedded.is_some());
    let is_film = files::film_type(&group.photo.name).is_some();
    html! {
        @if let Some(file) = best.or(group.pictured()).filter(|_| !is_film) { img.large-view src=(url("preview", file)) alt="The photo"; }
        @if let Some(film) = group.current().find(|file| files::film_type(&file.name).is_some()) {
            video.large-view controls playsinline preload="metadata" src=(url("film", film)) {}
            small { "If this browser cannot play the film, download it below." }
        }
    }
}

fn photo(page: &Page, shoot: &Opened, file: &AlbumFile) -> Shown {
    let groups = shoot.groups();
    let group = groups.iter().find(|group| group.files[0].photo == file.photo).ok_or(WebError::NoSuchPage)?;
    let url = |view, file: &AlbumFile| file_url(&shoot.id, view, &file.name);
    let (earlier, latest): (Vec<&AlbumFile>, Vec<_>) = group.files.iter().partition(|file| file.is_earlier);
    let line = |file: &&AlbumFile| {
        let about = format!("{} · added {}", bytes(file.entry.bytes), moment(&rfc3339(file.ingested_ms)));
        html! { (item(&file.name, about)) a.button href=(url("download", file)) { "Download" } }
    };
    let body = html! {
        section.stack {
            (navigation(page, shoot, &groups, group))
            (large(shoot, group))
            h1 { (file.short_name()) }
            (facts(group))
        }
        (list("Files", &latest, line))
        (list("Earlier versions", &earlier, line))
    };
    page.show_with(file.short_name(), style(), body)
}

fn facts(group: &Group<'_>) -> Markup {
    let (date, details) = (Date::of(&group.photo.entry), &group.photo.entry.details);
    html! {
        dl {
            dt { @if date.is_guessed { "Changed" } @else { "Taken" } } dd { (date.clock.format("%-d %B %Y, %H:%M:%S")) }
            @if let Some(marks) = group.marks() {
                @if marks.stars > 0 { dt { "Stars" } dd { (stars(marks.stars)) } }
                @if !marks.label.is_empty() { dt { "Label" } dd { (marks.label) } }
                @if !marks.keywords.is_empty() { dt { "Keywords" } dd { (marks.keywords.join(", ")) } }
            }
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
