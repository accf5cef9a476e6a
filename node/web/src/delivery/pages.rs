//! The pages that clients see.

use bytes::Bytes;
use maud::{Markup, html};
use safelight_commands::serving::deliveries::Link;
use safelight_common::units::{bytes, counted, listed, moment, number, plain, rfc3339};

use super::Guest;
use super::listing::{Item, Listing};
use crate::frame;

/// Before a link is opened, not even the name of its shoot is told.
const UNNAMED: &str = "Your photos";

fn page(title: &str, body: Markup) -> Markup {
    let body = html! {
        link rel="stylesheet" href="/g/gallery.css";
        (body)
        script src="/g/gallery.js" {}
    };
    frame::plain(title, body)
}

pub fn notice(what: &str, next: &str) -> Markup {
    page(what, html! { section.door { h1 { (what) } p.soft { (next) } } })
}

/// The script fills this in and sends it.
pub fn door(id: &str) -> Markup {
    let form = html! {
        form.door id="door" method="post" action={ "/g/" (id) } {
            h1 { (UNNAMED) }
            label.field {
                "Paste the whole link that you were sent"
                input type="text" name="link" required autocomplete="off" autocapitalize="none" spellcheck="false";
            }
            button.button.main { "Open" }
        }
    };
    page(UNNAMED, form)
}

pub fn password(link: &Link, was_wrong: bool) -> Markup {
    let form = html! {
        form.door method="post" action={ "/g/" (link.id) } {
            h1 { (UNNAMED) }
            @if was_wrong {
                p.wrong role="alert" { "That is not the password. Try again, or ask your photographer." }
            } @else {
                p.soft { "Your photographer has given you a password for them." }
            }
            input type="hidden" name="link" value=(link.secret);
            label.field { "Password" input type="password" name="password" required autofocus; }
            button.button.main { "Open" }
        }
    };
    page(UNNAMED, form)
}

/// Made once for all visitors, however slowly they take it. Blocks.
pub(super) fn gallery(guest: &Guest) -> Bytes {
    let page = &guest.gallery.pages[usize::from(guest.may_download())];
    page.get_or_init(|| sheet(guest).into_string().into()).clone()
}

fn sheet(guest: &Guest) -> Markup {
    let (Listing { files, photos, others, cover, zip_bytes, .. }, link) =
        (&guest.gallery.listing, &guest.link);
    let title = plain(&link.title);
    let body = html! {
        header.welcome {
            @if let Some(cover) = cover { (banner(link, &files[*cover])) }
            @if let Some(from) = &link.from { p.from dir="auto" { (plain(from)) } }
            h1 dir="auto" { (title) }
            @if let Some(message) = &link.message {
                p.message dir="auto" { @for line in message.lines() { (plain(line)) "\n" } }
            }
            p.soft { span { (contents(&guest.gallery.listing)) "," } " " span { "here until " (moment(&rfc3339(link.expires_ms))) } }
            @if guest.may_download() {
                a.button.main href={ "/g/" (link.id) "/zip" } { "Download all · " (bytes(*zip_bytes)) }
                @if let Some(most) = link.max_downloads {
                    small { "This link allows " (counted(most, "download", "downloads")) ". Everything that you save on one device counts as one download." }
                }
            } @else {
                p { "This link has no downloads left. Ask your photographer for a new one." }
            }
        }
        @if !photos.is_empty() {
            section.prints aria-label="Photos" {
                @for file in photos.iter().map(|photo| &files[photo[0]]) {
                    a id=(file.id) href=(address(link, "view", file)) {
                        @if file.has_thumbnail { img loading="lazy" src=(address(link, "small", file)) alt=(plain(&file.name)); }
                        @if file.film_type().is_some() { span { "Film: " bdi { (plain(&file.name)) } } }
                    }
                }
            }
        }
        @if !others.is_empty() {
            section {
                h2 { @if photos.is_empty() { "Files" } @else { "Other files" } }
                (downloads(guest, others))
            }
        }
    };
    page(&title, body)
}

/// Such as "30 photos and 1 film".
fn contents(Listing { files, photos, others, .. }: &Listing) -> String {
    let films = photos.iter().filter(|photo| files[photo[0]].film_type().is_some()).count();
    let other = if photos.is_empty() { ["file", "files"] } else { ["other file", "other files"] };
    let kinds =
        [(photos.len() - films, ["photo", "photos"]), (films, ["film", "films"]), (others.len(), other)];
    let present = kinds.iter().filter(|(count, _)| *count > 0);
    listed(&Vec::from_iter(present.map(|(count, [one, many])| counted(*count as u64, one, many))))
}

/// The small picture is there at once, and the large one covers it as it comes.
fn banner(link: &Link, file: &Item) -> Markup {
    html! {
        figure.banner {
            img src=(address(link, "small", file)) alt="";
            @if file.has_preview {
                picture {
                    source media="(max-width: 40rem)" srcset=(address(link, "medium", file));
                    img src=(address(link, "large", file)) alt="";
                }
            }
        }
    }
}

/// One photo or film, large, with its files and the way to its neighbours.
pub(super) fn photo(guest: &Guest, at: usize) -> Markup {
    let (Listing { files, photos, .. }, link) = (&guest.gallery.listing, &guest.link);
    let neighbour = |step| Some(address(link, "view", &files[photos.get(at.checked_add_signed(step)?)?[0]]));
    let file = &files[photos[at][0]];
    let (name, is_film) = (plain(&file.name), file.film_type().is_some());
    let body = html! {
        article.enlarged {
            header {
                a.button id="all" href={ "/g/" (link.id) "#" (file.id) } { "All photos" }
                h1 { (if is_film { "Film " } else { "Photo " }) (number(at as u64 + 1)) " of " (number(photos.len() as u64)) }
            }
            figure {
                @if is_film && guest.may_play() {
                    video src=(address(link, "film", file)) controls playsinline preload="metadata" aria-label=(name) {}
                } @else {
                    @if file.has_thumbnail { img src=(address(link, "small", file)) alt=(name); }
                    @if file.has_preview { img src=(address(link, "large", file)) alt=""; }
                }
            }
            nav aria-label="Photos" {
                @if let Some(before) = neighbour(-1) { a.button rel="prev" href=(before) { "Previous" } }
                @if let Some(after) = neighbour(1) { a.button rel="next" href=(after) { "Next" } }
            }
            @if is_film {
                small { @if guest.may_play() { "If the film does not play here, download it." } @else { "Download the film to see it." } }
            } @else if !file.has_preview {
                small { "This is a small preview. The download has the full quality." }
            }
            (downloads(guest, &photos[at]))
        }
    };
    page(&name, body)
}

fn downloads(guest: &Guest, files: &[usize]) -> Markup {
    let may_download = guest.may_download();
    html! {
        ul.downloads {
            @for file in files.iter().map(|at| &guest.gallery.listing.files[*at]) {
                @let name = plain(&file.name);
                li {
                    bdi { (name) }
                    small { (bytes(file.bytes)) }
                    @if may_download {
                        a href=(address(&guest.link, "file", file)) aria-label={ "Download " (name) } { "Download" }
                    }
                }
            }
        }
    }
}

fn address(link: &Link, what: &str, file: &Item) -> String {
    format!("/g/{}/{what}/{}", link.id, file.id)
}
