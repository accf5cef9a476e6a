//! The parts that pages are made of.

use std::time::Duration;

use maud::{Markup, Render, html};
use safelight_commands::overview::summary;
use safelight_common::units::{bytes, counted, number};
use safelight_common::{Notice, PhraseText, Verdict, progress};

use crate::job::JobDoc;
use crate::notice::{paragraph, sentence};

/// Lines of a list that are shown; the rest is counted.
const MAX_LINES: usize = 50;

/// The colour of something.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tone {
    Safe,
    Busy,
    Risk,
    Quiet,
}

impl From<summary::Tone> for Tone {
    fn from(tone: summary::Tone) -> Self {
        match tone {
            summary::Tone::Safe => Self::Safe,
            summary::Tone::Busy => Self::Busy,
            summary::Tone::Risk => Self::Risk,
            summary::Tone::Quiet => Self::Quiet,
        }
    }
}

impl Render for Tone {
    fn render_to(&self, class: &mut String) {
        class.push_str(match self {
            Self::Safe => "safe",
            Self::Busy => "busy",
            Self::Risk => "risk",
            Self::Quiet => "quiet",
        });
    }
}

pub fn verdict_words(verdict: Verdict) -> (Tone, &'static str) {
    match verdict {
        Verdict::Safe { .. } => (Tone::Safe, "safe"),
        Verdict::CatchingUp => (Tone::Busy, "backing up"),
        Verdict::AtRisk => (Tone::Risk, "at risk"),
        Verdict::Lost => (Tone::Risk, "partly lost"),
    }
}

pub fn badge((tone, words): (Tone, &str)) -> Markup {
    html! { span.badge.(tone) { (words) } }
}

/// The top of a page: its title, and a sentence or two.
pub fn heading(title: impl Render, about: impl Render) -> Markup {
    html! { section.verdict { h1 { (title) } p { (about) } } }
}

/// The same for what came of something. The `answer` follows `lead`, in colour.
pub fn answer(tone: Tone, lead: &str, answer: &str, about: impl Render) -> Markup {
    html! { section.verdict.(tone) { h1 { (lead) " " em { (answer) } "." } p { (about) } } }
}

/// The same for what went wrong.
pub fn setback(lead: &str, answer: &str, why: &Notice) -> Markup {
    html! { section.verdict.risk { h1 { (lead) " " em { (answer) } "." } (paragraph(why)) } }
}

pub fn files_and_bytes(files: u64, size: u64) -> String {
    format!("{}, {}", counted(files, "file", "files"), bytes(size))
}

/// A card with a list; nothing where that is empty.
pub fn list<T>(title: &str, items: &[T], line: impl Fn(&T) -> Markup) -> Markup {
    html! {
        @if !items.is_empty() {
            section.card.stack {
                h2 { (title) }
                ul.list {
                    @for item in items.iter().take(MAX_LINES) { li { (line(item)) } }
                    @if items.len() > MAX_LINES { li.soft { "and " (number((items.len() - MAX_LINES) as u64)) " more" } }
                }
            }
        }
    }
}

/// The text of a line in a list.
pub fn item(name: impl Render, about: impl Render) -> Markup {
    html! { div { strong { (name) } small { (about) } } }
}

/// Something that is folded away until it is needed.
pub fn fold(id: &str, title: &str, body: Markup) -> Markup {
    fold_with(id, title, false, body)
}

pub fn fold_with(id: &str, title: &str, is_open: bool, body: Markup) -> Markup {
    html! { details id=[Some(id).filter(|id| !id.is_empty())] open[is_open] { summary { (title) } div.stack { (body) } } }
}

/// A code or link to pass on.
pub fn to_copy(text: &str) -> Markup {
    html! { code.code { (text) } button.button type="button" data-copy=(text) { "Copy" } }
}

/// The recovery phrase, numbered, to copy or print.
pub fn words(phrase: &PhraseText) -> Markup {
    html! { ol.words translate="no" { @for word in phrase.words() { li { (word) } } } button.button data-print { "Print" } }
}

pub fn bar(label: &str, done: u64, total: u64) -> Markup {
    html! { progress aria-label=(label) value=(done.min(total)) max=(total.max(1)) {} }
}

/// How far a job is.
pub fn how_far(job: &JobDoc) -> Markup {
    html! {
        @if let Some(now) = &job.progress {
            @if let Some(total) = now.bytes_total { (bar(&now.phase, now.bytes_done, total)) }
            small { (sentence(progress::line(now, job.seconds_left.map(Duration::from_secs)))) }
        } @else {
            small { "Starting…" }
        }
    }
}

/// For the head of a page that changes: without a script the browser loads it again.
pub fn reloading(seconds: u32) -> Markup {
    html! { noscript { meta http-equiv="refresh" content=(seconds); } }
}
