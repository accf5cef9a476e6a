//! The pages that clients see.

use bytes::Bytes;
use maud::{Markup, html};
use safelight_common::units::{bytes, counted, moment, number, plain, rfc3339};
use safelight_library::cache::albums::AlbumFile;
use safelight_store::db::links::Link;

use super::Guest;
use super::gallery::{Gallery, id_of};
use crate::files::is_jpeg;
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
    let (Gallery { album, photos, others, archive, .. }, link) = (&*guest.gallery, &guest.link);
    let title = plain(&link.title);
    let what = match (photos.len() as u64, others.len() as u64) {
        (0, files) => counted(files, "file", "files"),
        (photos, 0) => counted(photos, "photo", "photos"),
        (photos, files) => {
            counted(photos, "photo", "photos") + " and " + &counted(files, "other file", "other files")
        }
    };
    let body = html! {
        header.welcome {
            h1 dir="auto" { (title) }
            p.soft { span { (what) "," } " " span { "here until " (moment(&rfc3339(link.expires_ms))) } }
            @if guest.may_download() {
                a.button.main href={ "/g/" (link.id) "/zip" } { "Download all · " (bytes(archive.bytes)) }
                @if let Some(most) = link.max_downloads {
                    small { "This link allows " (counted(most, "download", "downloads")) ". What you save on one device counts as one." }
                }
            } @else {
                p { "This link has no downloads left. Ask your photographer for a new one." }
            }
        }
        @if !photos.is_empty() {
            section.prints aria-label="Photos" {
                @for file in photos.iter().map(|photo| &album.files[photo[0]]) {
                    a id=(id_of(file)) href=(address(link, "view", file)) {
                        img loading="lazy" src=(address(link, "small", file)) alt=(plain(file.short_name()));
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

/// One photo, large, with its files and the way to its neighbours.
pub(super) fn photo(guest: &Guest, at: usize) -> Markup {
    let (Gallery { album, photos, .. }, link) = (&*guest.gallery, &guest.link);
    let neighbour =
        |step| Some(address(link, "view", &album.files[photos.get(at.checked_add_signed(step)?)?[0]]));
    let file = &album.files[photos[at][0]];
    let name = plain(file.short_name());
    let is_large = if is_jpeg(file) { guest.sees_originals() } else { file.entry.details.embedded.is_some() };
    let body = html! {
        article.enlarged {
            header {
                a.button id="all" href={ "/g/" (link.id) "#" (id_of(file)) } { "All photos" }
                h1 { "Photo " (number(at as u64 + 1)) " of " (number(photos.len() as u64)) }
            }
            figure {
                // The small one is there at once, and the large one covers it as it comes.
                img src=(address(link, "small", file)) alt=(name);
                @if is_large { img src=(address(link, "large", file)) alt=""; }
            }
            nav aria-label="Photos" {
                @if let Some(before) = neighbour(-1) { a.button rel="prev" href=(before) { "Previous" } }
                @if let Some(after) = neighbour(1) { a.button rel="next" href=(after) { "Next" } }
            }
            @if !is_large { small { "This is a small preview. The download has the full quality." } }
            (downloads(guest, &photos[at]))
        }
    };
    page(&name, body)
}

fn downloads(guest: &Guest, files: &[usize]) -> Markup {
    let may_download = guest.may_download();
    html! {
        ul.downloads {
            @for file in files.iter().map(|at| &guest.gallery.album.files[*at]) {
                @let name = plain(file.short_name());
                li {
                    bdi { (name) }
                    small { (bytes(file.entry.bytes)) }
                    @if may_download {
                        a href=(address(&guest.link, "file", file)) aria-label={ "Download " (name) } { "Download" }
                    }
                }
            }
        }
    }
}

fn address(link: &Link, what: &str, file: &AlbumFile) -> String {
    format!("/g/{}/{what}/{}", link.id, id_of(file))
}
