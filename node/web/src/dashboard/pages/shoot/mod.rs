//! One shoot: its contact sheet, with one picture for each photo and all that belongs to it.

mod actions;
mod photo;
mod whereabouts;

use std::sync::Arc;

use axum::Router;
use axum::extract::Path;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::accounts::Role;
use safelight_commands::status::Status;
use safelight_common::Verdict;
use safelight_common::units::counted;
use safelight_library::browse::album;
use safelight_library::browse::index::summaries;
use safelight_library::cache::albums::{Album, AlbumFile};
use safelight_library::listing::date::{Date, clock};
use safelight_library::shoots::ShootDoc;
use safelight_library::spelling::contains_loosely;

use super::shoots::paged;
use super::to_do::why_and_remedy;
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::error::WebError;
use crate::forms::{hidden, input};
use crate::frame::Refusal;
use crate::text::in_url;
use crate::widgets::{badge, files_and_bytes, fold, verdict_words};

const PHOTOS_ON_A_PAGE: usize = 4200;
/// Browsers lay out only the blocks in sight. With so many, the rows of a block are full for one to seven columns.
const PHOTOS_IN_A_BLOCK: usize = 420;
/// These pictures are asked for while the rest of the page still comes.
const FIRST_PHOTOS: usize = 14;

pub fn routes() -> Routes {
    Router::new().route("/shoots/{id}", get(shoot)).merge(photo::routes()).merge(actions::routes())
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
        let album = album::open(&page.app().library, id).await?;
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
            files.iter().map(|photo| Group { photo, files: Vec::new() }).collect();
        files.iter().for_each(|file| groups[file.photo].files.push(file));
        groups.retain(|group| !group.files.is_empty());
        groups.sort_by_cached_key(|group| Date::of(&group.photo.entry).clock);
        groups
    }
}

/// A photo with its RAW, JPEG, sidecars and versions.
struct Group<'a> {
    photo: &'a AlbumFile,
    files: Vec<&'a AlbumFile>,
}

impl Group<'_> {
    fn pictured(&self) -> Option<&AlbumFile> {
        self.files.iter().copied().filter(|file| file.has_thumbnail()).min_by_key(|file| file.is_earlier)
    }

    fn fits(&self, word: &str) -> bool {
        self.files.iter().any(|file| contains_loosely(&file.name, word))
            || contains_loosely(&self.photo.entry.details.camera, word)
            || Date::of(&self.photo.entry).clock.to_string().contains(word)
    }
}

async fn shoot(page: Page, Path(id): Path<String>) -> Shown {
    let shoot = Opened::of(&page, &id).await?;
    let status = page.ask(Status { shoot: Some(shoot.name.clone()) }).await?;
    let doc = status.shoots.first().ok_or(WebError::NoSuchPage)?;
    let drawing = whereabouts::drawing(&page, &shoot.album.shoot, doc, &status).await?;
    let (mut groups, url) = (shoot.groups(), shoot.url());
    let summary = summaries(&page.app().library, vec![shoot.album.shoot.clone()]).await?.pop();
    let date = summary.and_then(|(_, summary)| summary.middle_ms).map(clock);
    groups.retain(|group| page.query.exact("q").split_whitespace().all(|word| group.fits(word)));
    let (shown, pager) = paged(&page, &groups, PHOTOS_ON_A_PAGE);
    let is_choosing = page.is_owner() && page.query.has("choose");
    let body = html! {
        section.verdict {
            h1 { (shoot.name) }
            p {
                (badge(verdict_words(doc.verdict))) " "
                @if let Some(date) = date { (date.format("%-d %B %Y")) " · " }
                (files_and_bytes(doc.files, doc.bytes)) (survives(doc))
            }
            @if doc.verdict != Verdict::Safe { div.card.stack { (why_and_remedy(&page, &doc.reason, &doc.remedy)) } }
            // These mean the whole shoot, whatever is ticked.
            div.row hidden[is_choosing] {
                @if page.is_owner() {
                    a.button.main href={ (url) "/send" } { "Send to client" }
                    a.button href={ (url) "/restore" } { "Restore" }
                    a.button href=(page.query.with("choose", "yes")) { "Choose" }
                }
                @if page.visitor.role >= Role::Assistant { a.button href={ "/add?shoot=" (in_url(&shoot.name)) } { "Add photos" } }
                @if page.is_owner() { a.button href={ (url) "/change" } { "More" } }
            }
        }
        section.card { (fold("kept", "Where it is kept", drawing)) }
        section.stack aria-label="Photos" {
            form.row.narrow role="search" {
                (input("Name, date or camera", "q").kind("search").value(page.query.exact("q")).optional())
                (hidden("choose", page.query.exact("choose")))
                button.button { "Search" }
            }
            @if shown.is_empty() { p.soft { "No photo fits that." } }
            @if is_choosing { (choosing(&page, &shoot, shown)) } @else {
                (sheet(&shoot, shown, |photo, tile| html! { a href=(file_url(&shoot.id, "photo", &photo.name)) { (tile) } }))
            }
            (pager)
        }
    };
    page.show(&shoot.name, body)
}

fn survives(shoot: &ShootDoc) -> String {
    let drives = shoot.rule.copies.survives_volumes;
    match shoot.readable_now && drives > 0 && shoot.sites.iter().all(|site| site.survives) {
        true => format!(" · any place, or any {} can be lost", counted(drives, "drive", "drives")),
        false => String::new(),
    }
}

fn sheet(shoot: &Opened, groups: &[Group<'_>], around: impl Fn(&AlbumFile, Markup) -> Markup) -> Markup {
    html! {
        div {
            @for (number, block) in groups.chunks(PHOTOS_IN_A_BLOCK).enumerate() {
                div.sheet {
                    @for (at, group) in block.iter().enumerate() {
                        (around(group.photo, tile(shoot, group, number > 0 || at >= FIRST_PHOTOS)))
                    }
                }
            }
        }
    }
}

fn tile(shoot: &Opened, group: &Group<'_>, is_lazy: bool) -> Markup {
    html! {
        @match group.pictured() {
            Some(file) => {
                img loading=[is_lazy.then_some("lazy")] src=(file_url(&shoot.id, "thumbnail", &file.name)) alt=(group.photo.short_name());
            }
            None => { (group.photo.short_name()) }
        }
        @if group.files.len() > 1 { b { (group.files.len()) " files" } }
    }
}

fn choosing(page: &Page, shoot: &Opened, groups: &[Group<'_>]) -> Markup {
    let url = shoot.url();
    let body = html! {
        (hidden("chosen", "yes"))
        (sheet(shoot, groups, |photo, tile| html! { label { (tile) input type="checkbox" name="photo" value=(in_url(&photo.name)); } }))
        div.card.row.chosen {
            button.button.main { "Send these" }
            button.button formaction={ (url) "/restore" } { "Restore these" }
            button.button formaction={ (url) "/change" } { "Move or delete" }
            a.end href=(url) { "Cancel" }
        }
    };
    page.form(&format!("{url}/send"), body)
}
