//! Sending photos to a client: which files of each go out, and which picture is the cover.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use maud::{Markup, html};
use safelight_common::units::{counted, number};
use safelight_library::cache::albums::AlbumFile;
use safelight_library::listing::kind::Kind;

use super::actions::Choice;
use super::sheet::stars;
use super::{Group, file_url};
use crate::dashboard::page::Page;
use crate::dashboard::pages::links;
use crate::dashboard::task::Asked;
use crate::fields::wrong;
use crate::forms::Form;
use crate::text::in_url;

const MAX_COVERS: usize = 24;
/// Files of one ending that the form lists by name. The rest is counted.
const MAX_NAMED: usize = 12;

/// The forms of a picture, the most finished first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Finished,
    /// A print file or a master with layers: its name does not tell.
    Tiff,
    Raw,
    Layered,
}

fn stage(file: &AlbumFile) -> Option<Stage> {
    match (kind(file), ending(file).as_str()) {
        (Kind::Photo, "PSD" | "PSB") => Some(Stage::Layered),
        (Kind::Photo, "TIF" | "TIFF") => Some(Stage::Tiff),
        (Kind::Photo, _) => Some(Stage::Finished),
        (Kind::Raw, _) => Some(Stage::Raw),
        _ => None,
    }
}

fn ending(file: &AlbumFile) -> String {
    file.short_name().rsplit_once('.').map_or_else(|| "other".into(), |(_, ending)| ending.to_uppercase())
}

fn kind(file: &AlbumFile) -> Kind {
    Kind::of(file.name.as_bytes())
}

fn chosen(choice: &Choice) -> Vec<Group<'_>> {
    choice
        .shoot
        .groups()
        .into_iter()
        .filter(|group| choice.includes(group.files[0]) && !(choice.is_all() && group.is_culled()))
        .collect()
}

/// A picture's name without its ending, and when it was taken, in seconds. Exports keep both, in whatever folder.
type Capture = (String, i64);

fn capture(file: &AlbumFile) -> Option<Capture> {
    Some((
        file.short_name().rsplit_once('.')?.0.to_lowercase(),
        file.entry.details.taken.as_ref()?.clock_ms / 1000,
    ))
}

/// The files to send of each photo. A RAW stays back where its export is chosen, too.
fn all_finished<'a>(choice: &Choice, groups: &'a [Group<'_>]) -> Vec<Vec<&'a AlbumFile>> {
    let exports = groups
        .iter()
        .flat_map(Group::current)
        .filter(|file| stage(file).is_some_and(|stage| stage < Stage::Raw));
    let exported = exports.filter_map(capture).collect();
    groups.iter().map(|group| finished(choice, group, &exported)).collect()
}

/// The files of a photo that a client wants: its most finished form, and films. A layered file or a document goes out only
/// if it was ticked and stands alone.
fn finished<'a>(choice: &Choice, group: &'a Group<'_>, exported: &BTreeSet<Capture>) -> Vec<&'a AlbumFile> {
    let is_exported = |best: &Stage| {
        *best >= Stage::Raw && group.current().filter_map(capture).any(|own| exported.contains(&own))
    };
    let best = group
        .current()
        .filter_map(stage)
        .min()
        .filter(|best| !is_exported(best))
        .filter(|best| *best != Stage::Layered || !choice.is_all());
    let is_ticked_document = !choice.is_all() && !group.current().any(|file| kind(file).is_frame());
    let is_wanted = |file: &&AlbumFile| match kind(file) {
        Kind::Video => true,
        Kind::Photo | Kind::Raw => stage(file) == best,
        Kind::Sidecar | Kind::Other => is_ticked_document,
    };
    group.current().filter(is_wanted).collect()
}

pub(super) fn form(page: &Page, choice: &Choice) -> Markup {
    let groups = chosen(choice);
    let wanted = all_finished(choice, &groups);
    let all: Vec<&AlbumFile> = groups.iter().flat_map(Group::current).collect();
    let kept = wanted.concat();
    let is_kept: BTreeSet<&str> = kept.iter().map(|file| file.name.as_str()).collect();
    let rest: Vec<&AlbumFile> =
        all.iter().copied().filter(|file| !is_kept.contains(file.name.as_str())).collect();
    let raws = wanted.iter().filter(|files| files.iter().any(|file| kind(file) == Kind::Raw)).count();
    let mut covers: Vec<(u8, &AlbumFile)> = groups
        .iter()
        .zip(&wanted)
        .filter_map(|(group, files)| Some((group.stars(), *files.iter().find(|file| file.has_thumbnail())?)))
        .collect();
    covers.sort_by_key(|(stars, _)| Reverse(*stars));
    covers.truncate(MAX_COVERS);
    let body = |form: &Form| {
        html! {
            (form.hidden("named", &(fingerprint(&kept) + &fingerprint(&all))))
            p { "Your client gets " (named(if kept.is_empty() { &all } else { &kept })) "." }
            @if !kept.is_empty() && !rest.is_empty() {
                (form.checkbox(html! { "Leave out the working files" small { (named(&rest)) "." } }, "finished", "yes", true))
            }
            @if raws > 0 {
                p.soft { (counted(raws as u64, "photo exists", "photos exist")) " only as RAW. Your client gets the RAW file." }
            }
            @if !covers.is_empty() { (form.fold("cover", "Cover picture", &|| cover_field(form, choice, &covers))) }
            (links::terms_fields(form, page))
        }
    };
    choice.form(page, "send", &body)
}

/// Every ending with its count, so that no kind of file hides among many others.
fn named(files: &[&AlbumFile]) -> String {
    let mut by_ending: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for file in files {
        by_ending.entry(ending(file)).or_default().push(file.short_name());
    }
    let told = by_ending.iter().map(|(ending, names)| {
        let (listed, more) = names.split_at(names.len().min(MAX_NAMED));
        let more =
            if more.is_empty() { String::new() } else { format!(" and {} more", number(more.len() as u64)) };
        let count = counted(names.len() as u64, &format!("{ending} file"), &format!("{ending} files"));
        format!("{count} ({}{more})", listed.join(", "))
    });
    told.collect::<Vec<_>>().join(", ")
}

/// Tells whether the files are still those that a form has named.
fn fingerprint(files: &[&AlbumFile]) -> String {
    let names: BTreeSet<String> =
        files.iter().map(|file| format!("{} {}", file.entry.hash, file.name)).collect();
    blake3::hash(Vec::from_iter(names).join("\0").as_bytes()).to_hex()[..16].to_owned()
}

fn cover_field(form: &Form, choice: &Choice, covers: &[(u8, &AlbumFile)]) -> Markup {
    html! {
        div.sheet role="radiogroup" aria-label="Cover picture" {
            @for (at, (rating, file)) in covers.iter().enumerate() {
                label {
                    img loading="lazy" src=(file_url(&choice.shoot.id, "thumbnail", &file.name)) alt=(file.short_name());
                    (stars(*rating))
                    input type="radio" name="cover" value=(in_url(&file.name)) checked[form.is_ticked("cover", &in_url(&file.name), at == 0)];
                }
            }
        }
    }
}

pub(super) fn send(choice @ Choice { fields, shoot, .. }: &Choice) -> Asked {
    let groups = chosen(choice);
    let files = if fields.has("finished") {
        all_finished(choice, &groups).concat()
    } else {
        groups.iter().flat_map(Group::current).collect()
    };
    if files.is_empty() {
        return Err(wrong("choice", "it has no file to send"));
    }
    if fields.has("named") && !fields.exact("named").contains(&fingerprint(&files)) {
        return Err(wrong(
            "choice",
            "its files have changed since you opened the form. Review them again; no link was created",
        ));
    }
    let files = files.iter().map(|file| file.name.clone()).collect();
    links::making(choice.title("Making a link to"), &shoot.url(), &shoot.name, files, fields)
}
