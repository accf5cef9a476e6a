//! A card on its way in, with its two lights: copied and verified here, and safe to format.

use std::path::Path;
use std::time::Duration;

use maud::{Markup, html};
use safelight_common::Notice;
use safelight_common::units::{about, bytes, counted, moment, number, rfc3339};
use safelight_library::ingest::card::{CardVerdict, judge};
use safelight_library::ingest::document::{IngestDoc, IngestSourceDoc};
use safelight_library::ingest::protect::NOT_SAFE_YET;
use safelight_library::ingest::{COPIED, PROTECTING};
use safelight_library::restore::document::FailedFileDoc;

use super::overview::concerns::LEAVE_OUT;
use super::working;
use crate::dashboard::jobs::Begun;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::reader::Card;
use crate::frame::explained;
use crate::job::JobDoc;
use crate::notice::{advised, details, noted, paragraph, sentence};
use crate::text::in_url;
use crate::widgets::{Tone, answer, how_far, item, list};

#[derive(Clone, Copy, PartialEq)]
enum Light {
    Off,
    Waiting,
    On,
}

fn is_first_light(notice: &Notice) -> bool {
    notice.code() == COPIED
}

/// Whether a notice of the import describes the card's state at that time. The page shows its current state instead.
pub fn is_superseded(notice: &Notice, has_ended: bool) -> bool {
    let codes = [NOT_SAFE_YET, "card-lacks-originals", "relies-on-silent", "card-damaged"];
    is_first_light(notice) || (has_ended && codes.contains(&notice.code()))
}

pub async fn story(page: &Page, begun: &Begun, card: &Card, now: &JobDoc) -> Shown {
    let request = &card.request;
    let paths: Vec<_> = request.paths.iter().map(|path| path.as_path().display().to_string()).collect();
    let which = format!(
        "From {} into {}, started {}.",
        paths.join(", "),
        request.shoot,
        moment(&rfc3339(begun.at_ms))
    );
    if !now.has_ended() {
        return Ok(under_way(&which, card, now));
    }
    if card.was_swapped().await {
        let about = html! { "This page was about the previous card. " a href="/add" { "Add the card in the reader" } "." };
        return Ok(answer(Tone::Risk, "Another card was inserted.", "Keep it", about));
    }
    let again = page.button("Read it again", "/add/again", &[("job", &begun.id)]);
    let Some(done) = now.done.as_ref().and_then(|done| done.document.get::<IngestDoc>()) else {
        return Ok(html! {
            (answer(Tone::Risk, "This did not finish.", "Keep the card", which))
            section.card.stack { @if let Some(failure) = now.failure() { (explained(&failure, page.may_decide())) } (again) }
        });
    };
    let new_files = card.new_files().await;
    if new_files > 0 {
        let subject = format!("The card has {}.", counted(new_files, "new file", "new files"));
        let about =
            "The card has changed since this import began. Read it again to back up everything on it.";
        return Ok(
            html! { (answer(Tone::Risk, &subject, "Keep the card", about)) section.card.stack { (again) } },
        );
    }
    let which = if card.was_pulled().await {
        format!(
            "The card is no longer in the reader, so this covers only the photos that were imported. {which}"
        )
    } else {
        which
    };
    // People format a card long after its job has ended, so it is judged whenever it is shown.
    let contents = begun.card.get().cloned().unwrap_or_default();
    let import = page.app().library().backlog.card_import_of(&contents.suspects);
    let judged = judge(page.app().library(), contents).await?;
    Ok(html! {
        (ended(page, &which, card, done, &judged, accept(page, begun, done, import), again))
        @if done.stored && working::is_lacking(page) {
            (page.button("Get plain files for editing", working::HERE, &[("shoot", &done.shoot)]))
        }
    })
}

fn under_way(which: &str, card: &Card, now: &JobDoc) -> Markup {
    let is_copied = now.notices.iter().any(is_first_light);
    let is_read = now.progress.as_ref().is_some_and(|progress| progress.phase == PROTECTING);
    let left = now.seconds_left.filter(|_| is_read).map(|seconds| about(Duration::from_secs(seconds)));
    let (tone, state, first, second) = match (is_copied, is_read) {
        (true, _) => {
            let state = left.map_or("Copying to other places".into(), |left| format!("Wait {left}"));
            (Tone::Busy, state, Light::On, Light::Waiting)
        }
        (false, true) => (Tone::Risk, "Some files could not be read".into(), Light::Off, Light::Off),
        (false, false) => (Tone::Busy, "It is being imported".into(), Light::Waiting, Light::Off),
    };
    html! { (answer(tone, "Keep the card.", &state, which)) section.card.stack { (lights(card, first, second)) (how_far(now)) } }
}

fn ended(
    page: &Page,
    which: &str,
    card: &Card,
    done: &IngestDoc,
    judged: &CardVerdict,
    accept: Markup,
    again: Markup,
) -> Markup {
    let is_safe = judged.may_format();
    let notices = judged.notices();
    let is_whole = judged.is_complete();
    let is_damaged = judged.damaged() > 0;
    // Since the ingest, the owner may have accepted its damaged files or taken deleted ones back.
    let problems =
        done.sources.iter().filter_map(|source| source.problem.as_ref()).filter(|_| !is_whole || is_damaged);
    let light = |is_on| if is_on { Light::On } else { Light::Off };
    let about = html! {
        (which) " " (counted(done.files_new, "new file", "new files")) ", " (bytes(done.bytes)) "."
        @if done.files_known > 0 { " Already in your library: " (number(done.files_known)) "." }
    };
    html! {
        @match (is_whole, is_safe) {
            (true, true) if !card.is_whole => (answer(Tone::Safe, "This folder is", "safe", html! {
                (about) " " strong { "If it is on a card, format that card only if nothing else is on it." }
            })),
            (true, true) if card.has_seen_another() => (answer(Tone::Quiet, "A card was inserted since.", "Check which one you format", html! {
                "The earlier card was fully backed up. " (about) " If you are unsure, add the card again first."
            })),
            (true, true) => (answer(Tone::Safe, "The card is", "safe to format", html! {
                (about) " If you take more photos on it, add it again first."
            })),
            (true, false) if is_damaged => (answer(Tone::Risk, "Some files look damaged.", "Keep the card", about)),
            (true, false) => (answer(Tone::Risk, "Not safe yet.", "Keep the card", about)),
            (false, _) => (answer(Tone::Risk, "Some files were not imported.", "Keep the card", about)),
        }
        section.card.stack {
            (lights(card, light(is_whole), light(is_safe)))
            @for problem in problems { (paragraph(problem)) }
            @if judged.missing() > 0 {
                p { (counted(judged.missing(), "file of this card was", "files of this card were")) " deleted from the library since." }
            } @else if !notices.is_empty() {
                @for why in &notices { (advised(why, true, false)) }
            } @else if is_whole && !is_safe && !is_damaged {
                p { "The " a href="/" { "overview" } " shows what is missing. This page updates automatically." }
            }
            @if let Some(copy) = &done.working_copy {
                @for folder in &copy.folders { small { "Plain files for editing are in " strong { (folder) } "." } }
                @if let Some(problem) = &copy.problem { p { "The working folder: " (sentence(problem)) } (details(problem, false)) }
            }
            div.row {
                @if !is_safe { (again) }
                @if is_damaged && page.is_owner() { (accept) }
                @if done.stored { a.button.main[is_safe] href={ "/shoots/" (in_url(&done.shoot)) } { "See the shoot" } }
            }
        }
        (failed_files("These were not imported. If they cannot be read, try another card reader", &done.files_failed))
        (failed_files("Stored, but these files look damaged", &done.files_damaged))
    }
}

/// A button for each source that has damaged files.
fn accept(page: &Page, begun: &Begun, done: &IngestDoc, import: Option<u64>) -> Markup {
    let has_damage = |source: &&IngestSourceDoc| {
        done.files_damaged.iter().any(|file| Path::new(&file.path).starts_with(&source.path))
    };
    let import = import.map(|import| import.to_string()).unwrap_or_default();
    html! {
        @for source in done.sources.iter().filter(has_damage) {
            @let fields = [("path", source.path.as_str()), ("import", &import), ("damaged", "yes"), ("job", &begun.id)];
            (page.button("Accept the damaged files", LEAVE_OUT, &fields))
        }
    }
}

pub fn failed_files(title: &str, files: &[FailedFileDoc]) -> Markup {
    list(title, files, |file| noted(&file.path, &file.error))
}

fn lights(card: &Card, first: Light, second: Light) -> Markup {
    let lights = [
        (first, "Copied and verified here", "Safelight reads every file back to check it."),
        (
            second,
            if card.is_whole { "Safe to format the card" } else { "Fully backed up" },
            if second == Light::On {
                "All files have enough backups."
            } else {
                "Every file must be intact and have enough backups."
            },
        ),
    ];
    html! {
        @for (light, name, about) in lights {
            div.light.on[light == Light::On].wait[light == Light::Waiting] {
                i {}
                (item(html! { (name) ": " @if light == Light::On { "yes" } @else { "not yet" } }, about))
            }
        }
    }
}
