//! Sending photos to a client: which files of each go out, and which picture is the cover.

use std::cmp::Reverse;

use maud::{Markup, html};
use safelight_common::units::counted;
use safelight_library::cache::albums::AlbumFile;
use safelight_library::listing::kind::Kind;

use super::actions::Choice;
use super::sheet::stars;
use super::{Group, file_url};
use crate::dashboard::page::Page;
use crate::dashboard::pages::links;
use crate::dashboard::task::Asked;
use crate::fields::wrong;
use crate::forms::checkbox;
use crate::text::in_url;
use crate::widgets::fold;

const MAX_COVERS: usize = 24;

fn kind(file: &AlbumFile) -> Kind {
    Kind::of(file.name.as_bytes())
}

fn chosen(choice: &Choice) -> Vec<Group<'_>> {
    choice.shoot.groups().into_iter().filter(|group| choice.includes(group.files[0])).collect()
}

/// The files of a photo that a client wants. A RAW without a finished picture goes out itself, and so does a document
/// that was ticked.
fn finished<'a>(choice: &Choice, group: &'a Group<'_>) -> Vec<&'a AlbumFile> {
    let has_picture = group.current().any(|file| kind(file) == Kind::Photo);
    let is_ticked_document = !choice.is_all() && !group.current().any(|file| kind(file).is_frame());
    let is_wanted = |file: &&AlbumFile| match kind(file) {
        Kind::Photo | Kind::Video => true,
        Kind::Raw => !has_picture,
        Kind::Sidecar | Kind::Other => is_ticked_document,
    };
    group.current().filter(is_wanted).collect()
}

pub(super) fn form(page: &Page, choice: &Choice) -> Markup {
    let groups = chosen(choice);
    let wanted: Vec<Vec<&AlbumFile>> = groups.iter().map(|group| finished(choice, group)).collect();
    let (all, kept) = (groups.iter().flat_map(Group::current).count(), wanted.iter().flatten().count());
    let raws = wanted.iter().filter(|files| files.iter().any(|file| kind(file) == Kind::Raw)).count();
    let mut covers: Vec<(u8, &AlbumFile)> = groups
        .iter()
        .zip(&wanted)
        .filter_map(|(group, files)| Some((group.stars(), *files.iter().find(|file| file.has_thumbnail())?)))
        .collect();
    covers.sort_by_key(|(stars, _)| Reverse(*stars));
    covers.truncate(MAX_COVERS);
    let body = html! {
        @if 0 < kept && kept < all {
            (checkbox("Leave out sidecars, documents, and RAW files that have a finished picture", "finished", "yes", true))
        }
        @if raws > 0 {
            p.soft { (counted(raws as u64, "photo exists", "photos exist")) " only as RAW. Your client gets the RAW file." }
        }
        @if !covers.is_empty() { (fold("cover", "Cover picture", cover_field(choice, &covers))) }
        (links::terms_fields(page))
    };
    choice.form(page, "send", body)
}

fn cover_field(choice: &Choice, covers: &[(u8, &AlbumFile)]) -> Markup {
    html! {
        div.sheet role="radiogroup" aria-label="Cover picture" {
            @for (at, (rating, file)) in covers.iter().enumerate() {
                label {
                    img loading="lazy" src=(file_url(&choice.shoot.id, "thumbnail", &file.name)) alt=(file.short_name());
                    (stars(*rating))
                    input type="radio" name="cover" value=(in_url(&file.name)) checked[at == 0];
                }
            }
        }
    }
}

pub(super) fn send(choice @ Choice { fields, shoot, .. }: &Choice) -> Asked {
    let (groups, mut files) = (chosen(choice), Vec::new());
    for group in &groups {
        let wanted = if fields.has("finished") { finished(choice, group) } else { group.current().collect() };
        files.extend(wanted.iter().map(|file| file.name.clone()));
    }
    if files.is_empty() {
        return Err(wrong("choice", "it has no file to send"));
    }
    let files = if choice.is_all() && !fields.has("finished") { Vec::new() } else { files };
    links::making(choice.title("Making a link to"), &shoot.url(), &shoot.name, files, fields)
}
