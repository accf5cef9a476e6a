//! Shoots: their covers, and the search through all photos.

use std::collections::{BTreeMap, BTreeSet};

use chrono::Datelike;
use maud::{Markup, html};
use safelight_commands::find::{Find, FoundDoc};
use safelight_common::units::{counted, number};
use safelight_library::browse::index::summaries;
use safelight_library::listing::date::clock;
use safelight_library::shoots::shoot_called;
use safelight_library::spelling::contains_loosely;

use super::shoot::search::Search;
use super::shoot::sheet::stars;
use super::shoot::{file_url, style};
use crate::dashboard::glance::{Glance, Shoot};
use crate::dashboard::page::{Page, Shown};
use crate::fields::Fields;
use crate::forms::Form;
use crate::widgets::{badge, heading, verdict_words};

const SHOOTS_ON_A_PAGE: usize = 48;
const MAX_FOUND: u32 = 84;
/// Names that a field suggests: the latest.
const MAX_SUGGESTED: usize = 300;

pub async fn shoots(page: Page) -> Shown {
    let glance = page.glance().await?;
    let fitting: Vec<&Shoot> = glance.shoots.iter().filter(|shoot| fits(shoot, &page.query)).collect();
    let (shown, pager) = paged(&page, &fitting, SHOOTS_ON_A_PAGE);
    let (covers, found) = (covers(&page, shown).await?, found_files(&page, &glance).await?);
    let all = counted(glance.shoots.len() as u64, "shoot", "shoots");
    let about = match fitting.len() == glance.shoots.len() {
        true => format!("{all}, the latest first."),
        false if fitting.is_empty() && !Search::of(&page.query).is_empty() => format!("Photos from {all}."),
        false => format!("Found {} of {all}.", number(fitting.len() as u64)),
    };
    let body = html! { (heading("Shoots", about)) (filters(&page.query, &glance)) (covers) (pager) (found) };
    page.show_with("Shoots", style(), body)
}

fn year(shoot: &Shoot) -> String {
    clock(shoot.date_ms()).year().to_string()
}

fn cameras(shoot: &Shoot) -> impl Iterator<Item = &String> {
    shoot.summary.iter().flat_map(|summary| &summary.cameras).filter(|camera| !camera.is_empty())
}

fn fits(shoot: &Shoot, query: &Fields) -> bool {
    query.exact("q").split_whitespace().all(|word| contains_loosely(shoot.name(), word))
        && !query.has("stars")
        && (!query.has("year") || year(shoot) == query.exact("year"))
        && (!query.has("camera") || cameras(shoot).any(|camera| camera == query.exact("camera")))
        && (!query.has("unsafe") || !shoot.doc.verdict.is_safe())
}

fn filters(query: &Fields, glance: &Glance) -> Markup {
    let form = &Form::default();
    let choice = |label, name, values: BTreeSet<String>| {
        let values = values.iter().map(|value| (value.as_str(), value.as_str()));
        form.select(
            label,
            name,
            &[("", "All")].into_iter().chain(values).collect::<Vec<_>>(),
            query.exact(name),
        )
    };
    html! {
        form.row.filters role="search" action="/shoots" {
            (form.input("Shoot, file, keyword or date", "q").kind("search").value(query.exact("q")).optional())
            (Search::of(query).stars_field(form))
            (choice("Year", "year", glance.shoots.iter().map(year).collect()))
            (choice("Camera", "camera", glance.shoots.iter().flat_map(cameras).cloned().collect()))
            (form.select("Safety", "unsafe", &[("", "All"), ("yes", "Not safe yet")], query.exact("unsafe")))
            button.button { "Search" }
        }
    }
}

async fn found_files(page: &Page, glance: &Glance) -> Shown {
    let search = Search::of(&page.query);
    if search.is_empty() {
        return Ok(html! {});
    }
    let request = Find {
        words: search.words.clone(),
        stars: search.stars,
        date: page.query.optional("year")?,
        camera: page.query.text("camera"),
        per_photo: true,
        limit: Some(MAX_FOUND),
        ..Find::default()
    };
    let found = page.ask(request).await?;
    let ids: BTreeMap<&str, &str> =
        glance.shoots.iter().map(|shoot| (shoot.name(), shoot.doc.id.as_str())).collect();
    Ok(html! {
        @if found.total == 0 { p.soft { "No photos match." } } @else {
            h2 { "Photos: " (found.files.len()) " of " (number(found.total)) }
        }
        @for files in found.files.chunk_by(|one, next| one.shoot == next.shoot) {
            (found_in_shoot(ids.get(files[0].shoot.as_str()).unwrap_or(&""), files, &search))
        }
        @if !found.not_searched.is_empty() {
            p.soft { (counted(found.not_searched.len() as u64, "shoot", "shoots")) " cannot be searched on this computer yet." }
        }
    })
}

fn found_in_shoot(id: &str, files: &[FoundDoc], search: &Search) -> Markup {
    let shoot = &files[0].shoot;
    let words = search.words.iter().filter(|word| !contains_loosely(shoot, word));
    let within = Search::new(words.cloned().collect(), search.stars).query("");
    html! {
        section.stack {
            h3 { a href={ "/shoots/" (id) "?" (within) } { (shoot) } }
            div.sheet {
                @for file in files {
                    a href={ (file_url(id, "photo", &file.path)) "&" (within) } {
                        @if file.thumbnail { img loading="lazy" src=(file_url(id, "thumbnail", &file.path)) alt=(file.path); }
                        @else { (file.path) }
                        (stars(file.stars))
                    }
                }
            }
        }
    }
}

/// The part of `all` that the query asks for, and links to the parts beside it.
pub fn paged<'a, T>(page: &Page, all: &'a [T], on_a_page: usize) -> (&'a [T], Markup) {
    let pages = all.len().div_ceil(on_a_page).max(1);
    let at = page.query.exact("page").parse().unwrap_or(1).clamp(1, pages);
    let link = |to: usize| page.query.with("page", &to.to_string());
    let pager = html! {
        @if pages > 1 {
            nav.row aria-label="Pages" {
                @if at > 1 { a.button href=(link(at - 1)) { "Previous" } }
                small { "Page " (at) " of " (pages) }
                @if at < pages { a.button href=(link(at + 1)) { "Next" } }
            }
        }
    };
    (all.chunks(on_a_page).nth(at - 1).unwrap_or_default(), pager)
}

pub async fn covers(page: &Page, shoots: &[&Shoot]) -> Shown {
    let mut new = Vec::new();
    for shoot in shoots.iter().filter(|shoot| shoot.summary.is_none()) {
        new.extend(shoot_called(page.app().engine(), shoot.name()).await?);
    }
    let made = summaries(page.app().library(), new).await?;
    Ok(html! {
        div.shoots {
            @for shoot in shoots {
                @let made = made.iter().find(|(view, _)| view.name == shoot.doc.name).map(|(_, summary)| summary);
                @let summary = shoot.summary.as_deref().or(made);
                @let date_ms = summary.and_then(|summary| summary.middle_ms).unwrap_or(shoot.date_ms());
                a.shoot href={ "/shoots/" (shoot.doc.id) } {
                    @match summary.and_then(|summary| summary.cover.as_ref()) {
                        Some(cover) => { img.cover src=(file_url(&shoot.doc.id, "thumbnail", cover)) alt="" loading="lazy"; }
                        None => { span.cover {} }
                    }
                    strong { (shoot.name()) }
                    small {
                        (clock(date_ms).format("%-d %b %Y")) " · " (counted(shoot.doc.files, "file", "files")) " "
                        (badge(verdict_words(shoot.doc.verdict)))
                    }
                }
            }
        }
    })
}

/// What fields for a shoot suggest.
pub fn suggestions(glance: &Glance) -> Markup {
    html! { datalist #shoots { @for shoot in glance.shoots.iter().take(MAX_SUGGESTED) { option value=(shoot.name()) {} } } }
}
