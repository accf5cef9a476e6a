//! One shoot: its contact sheet, with one picture for each photo and all that belongs to it.

mod actions;
mod choosing;
mod photo;
pub mod search;
mod send;
pub mod sheet;
mod whereabouts;

use std::sync::Arc;

use axum::Router;
use axum::extract::Path;
use axum::routing::{get, post};
use maud::{Markup, html};
use safelight_commands::accounts::Role;
use safelight_commands::status::Status;
use safelight_common::units::{counted, number};
use safelight_library::browse::album;
use safelight_library::browse::index::summaries;
use safelight_library::browse::search::marks_of;
use safelight_library::cache::albums::{Album, AlbumFile};
use safelight_library::listing::date::{Date, clock};
use safelight_library::listing::kind::Kind;
use safelight_library::shoots::ShootDoc;
use safelight_proto::catalog::Marks;

use self::search::Search;
use self::sheet::{PHOTOS_ON_A_PAGE, sheet};
use super::overview::concerns::why_and_remedy;
use super::shoots::paged;
use crate::assets::{CSS, SCRIPT, asset};
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::error::WebError;
use crate::forms::Form;
use crate::frame::Refusal;
use crate::text::in_url;
use crate::widgets::{badge, files_and_bytes, fold, verdict_words};

pub fn routes() -> Routes {
    Router::new()
        .route("/assets/shoots.css", asset(CSS, include_str!("shoots.css")))
        .route("/assets/choosing.js", asset(SCRIPT, include_str!("choosing.js")))
        .route("/shoots/{id}", get(shoot))
        .route("/shoots/{id}/choose", post(choosing::choose))
        .merge(photo::routes())
        .merge(actions::routes())
}

/// For the head of a page with photos.
pub fn style() -> Markup {
    html! { link rel="stylesheet" href="/assets/shoots.css"; }
}

/// The name goes into the query, where no browser takes its dots and slashes for folders.
pub fn file_url(shoot_id: &str, view: &str, name: &str) -> String {
    format!("/shoots/{shoot_id}/{view}?file={}", in_url(name))
}

/// A shoot with its files.
struct Opened {
    id: String,
    name: String,
    album: Arc<Album>,
}

impl Opened {
    async fn of(page: &Page, id: &str) -> Result<Self, Refusal> {
        let album = album::open(page.app().library(), id).await?;
        let id = album.shoot.ids.first().map(ToString::to_string).unwrap_or_default();
        Ok(Self { id, name: album.shoot.name.clone().unwrap_or_default(), album })
    }

    fn url(&self) -> String {
        format!("/shoots/{}", self.id)
    }

    /// In the order in which they were taken.
    fn groups(&self) -> Vec<Group<'_>> {
        let files = &self.album.files;
        let mut groups: Vec<Group<'_>> =
            files.iter().map(|photo| Group { at: 0, photo, files: Vec::new() }).collect();
        files.iter().for_each(|file| groups[file.photo].files.push(file));
        groups.retain(|group| !group.files.is_empty());
        groups.sort_by_cached_key(|group| Date::of(&group.photo.entry).clock);
        groups.iter_mut().enumerate().for_each(|(at, group)| group.at = at);
        groups
    }
}

/// A photo with its RAW, JPEG, sidecars and versions.
struct Group<'a> {
    /// Its place among the shoot's photos.
    at: usize,
    photo: &'a AlbumFile,
    files: Vec<&'a AlbumFile>,
}

impl Group<'_> {
    fn pictured(&self) -> Option<&AlbumFile> {
        self.files.iter().copied().filter(|file| file.has_thumbnail()).min_by_key(|file| file.is_earlier)
    }

    fn current(&self) -> impl Iterator<Item = &AlbumFile> {
        let is_culled = self.is_culled();
        self.files.iter().copied().filter(move |file| !file.is_earlier && (is_culled || !file.is_culled))
    }

    /// A sidecar that was left behind does not keep its photo.
    fn is_culled(&self) -> bool {
        self.photo.is_culled
            && self.files.iter().all(|file| {
                file.is_culled
                    || (file.is_earlier && file.today.is_none())
                    || Kind::of(file.name.as_bytes()) == Kind::Sidecar
            })
            && self.files.iter().filter(|file| file.file == self.photo.file).all(|file| file.today.is_none())
    }

    fn marks(&self) -> Option<&Marks> {
        marks_of(self.current().map(|file| (&file.entry, file.ingested_ms)))
    }

    fn stars(&self) -> u8 {
        self.marks().map_or(0, |marks| marks.stars)
    }
}

async fn shoot(page: Page, Path(id): Path<String>) -> Shown {
    let shoot = Opened::of(&page, &id).await?;
    let status = page.ask(Status { shoot: Some(shoot.name.clone()) }).await?;
    let doc = status.shoots.first().ok_or(WebError::NoSuchPage)?;
    let drawing = whereabouts::drawing(&page, &shoot.album.shoot, doc, &status).await?;
    let (groups, url, search) = (shoot.groups(), shoot.url(), Search::of(&page.query));
    let summary = summaries(page.app().library(), vec![shoot.album.shoot.clone()]).await?.pop();
    let date = summary.and_then(|(_, summary)| summary.middle_ms).map(clock);
    let is_choosing = page.is_owner() && page.query.has("choose");
    let body = html! {
        section.verdict {
            h1 { (shoot.name) }
            p {
                (badge(verdict_words(doc.verdict))) " "
                @if let Some(date) = date { (date.format("%-d %B %Y")) " · " }
                (files_and_bytes(doc.files, doc.bytes)) (survives(doc))
            }
            @if !doc.verdict.is_safe() { div.card.stack { (why_and_remedy(&page, &doc.reason, &doc.remedy)) (super::line::turn(&page, doc)) } }
            // These mean the whole shoot, whatever is ticked.
            div.row hidden[is_choosing] {
                @if page.is_owner() {
                    @if search.is_empty() { a.button.main href={ (url) "/send" } { "Send to client" } }
                    @else { a.button href={ (url) "/send" } { "Send the whole shoot" } }
                    a.button href={ (url) "/restore" } { "Restore" }
                    a.button href={ "?" (search.query("choose=yes")) } { "Choose" }
                }
                @if page.visitor.role >= Role::Assistant { a.button href={ "/add?shoot=" (in_url(&shoot.name)) } { "Add photos" } }
                @if page.is_owner() { a.button href={ (url) "/change" } { "More" } }
            }
        }
        section.card { (fold("kept", "Where it is kept", drawing)) }
        section.stack aria-label="Photos" {
            @if is_choosing { (choosing::form(&page, &shoot, &groups, &search)) }
            @else { (looking(&page, &shoot, &groups, &search)) }
        }
    };
    let script = html! { @if is_choosing { script src="/assets/choosing.js" defer {} } };
    page.show_with(&shoot.name, html! { (style()) (script) }, body)
}

fn survives(shoot: &ShootDoc) -> String {
    let drives = shoot.rule.copies.survives_volumes;
    match shoot.readable_now && drives > 0 && shoot.sites.iter().all(|site| site.survives) {
        true => format!(" · survives losing one place or {}", counted(drives, "drive", "drives")),
        false => String::new(),
    }
}

fn looking(page: &Page, shoot: &Opened, groups: &[Group<'_>], search: &Search) -> Markup {
    let found: Vec<&Group<'_>> = groups.iter().filter(|group| search.fits(group)).collect();
    let (shown, pager) = paged(page, &found, PHOTOS_ON_A_PAGE);
    let (query, culled) = (search.query(""), groups.iter().filter(|group| group.is_culled()).count() as u64);
    let tile = |group: &Group<'_>, picture: Markup| {
        html! { a id={ "p" (group.at) } href=(photo::url(shoot, group, &query)) { (picture) } }
    };
    html! {
        form.row.search role="search" action=(shoot.url()) { (search.fields(&Form::default())) }
        @if search.culled { p { "You removed these from your folders. " a href=(shoot.url()) { "Show the shoot as it is now" } } }
        @else if culled > 0 { p.soft { a href="?culled=yes" { "Show " (counted(culled, "culled photo", "culled photos")) } } }
        @if found.is_empty() { p.soft { "No photos match." } } @else if !search.is_empty() {
            div.row {
                p { "Found " (number(found.len() as u64)) " of " (counted(groups.len() as u64, "photo", "photos")) "." }
                @if page.is_owner() { (send_results(&shoot.id, search)) }
            }
        }
        (sheet(shoot, shown, tile))
        (pager)
    }
}

fn send_results(shoot_id: &str, search: &Search) -> Markup {
    html! { a.button.main href={ "/shoots/" (shoot_id) "/send?" (search.query("results=yes")) } { "Send these results" } }
}
