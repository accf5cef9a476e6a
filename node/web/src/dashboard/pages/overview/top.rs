//! The top of the overview: the headline, the most important concern with its button, and one line for each other concern.

use maud::{Markup, html};
use safelight_commands::overview::summary::{Summary, Urgency};

use crate::widgets::Tone;

/// The most words that the top shows before anything is unfolded.
const MAX_WORDS: usize = 80;
/// A longer line is cut. Only long names make one, and its fold has the whole text.
const MAX_LINE_WORDS: usize = 24;
const MAX_OTHER_LINES: usize = 4;
/// The words that are set aside for the first concern's button and fold, and for the line that counts the rest.
const CONTROL_WORDS: usize = 10;

pub struct Top {
    pub headline: Headline,
    /// The library is empty, and the visitor may add photos.
    pub offers_import: bool,
    pub entries: Vec<Entry>,
    pub checklist: Option<Checklist>,
}

pub struct Headline {
    pub tone: Tone,
    pub subject: String,
    pub state: String,
    pub about: String,
}

/// One concern.
pub struct Entry {
    pub urgency: Urgency,
    /// Says what happened.
    pub line: String,
    /// One more sentence. It is shown for the most important concern if there is room, and folded away otherwise.
    pub hint: Option<String>,
    /// One button, or nothing.
    pub action: Markup,
    /// The rest of the explanation and any other buttons. It is folded away.
    pub more: Markup,
}

pub struct Checklist {
    pub next_step: String,
    pub action: Markup,
    /// Such as "2 of 5 done".
    pub count: String,
    pub later_steps: Markup,
}

impl Headline {
    pub fn of(summary: &Summary) -> Self {
        Self {
            tone: summary.tone.into(),
            subject: summary.subject.clone(),
            state: summary.state.clone(),
            about: summary.last_backup.clone(),
        }
    }
}

impl Top {
    pub fn render(mut self) -> Markup {
        self.entries.sort_by_key(|entry| entry.urgency);
        let Headline { tone, subject, state, about } = &self.headline;
        // Notes belong to normal life, so none of them gets the large box.
        let first = self.entries.first().filter(|entry| entry.urgency < Urgency::Note);
        let others = &self.entries[first.iter().len()..];

        let mut budget = Budget(MAX_WORDS - CONTROL_WORDS);
        for text in [subject, state, about] {
            budget.take(text);
        }
        if let Some(first) = first {
            budget.take(&clip(&first.line));
        }
        // The checklist waits while something is urgent. A button's label is about as long as the count.
        let checklist = self.checklist.as_ref().filter(|checklist| {
            *tone != Tone::Risk
                && budget
                    .take(&format!("Finish setting up {0} {0} {1}", checklist.count, checklist.next_step))
        });
        let shows_hint = first.and_then(|first| first.hint.as_ref()).is_some_and(|hint| budget.take(hint));
        let shown =
            others.iter().take(MAX_OTHER_LINES).take_while(|entry| budget.take(&clip(&entry.line))).count();
        let (shown, rest) = others.split_at(shown);
        html! {
            section #top .stack.(tone) {
                div.verdict.large {
                    h1 { (subject) " " em { (state) } "." }
                    @if !about.is_empty() { p { (about) } }
                    @if self.offers_import { a.button.main[first.is_none()] href="/add" { "Add photos" } }
                }
                @if let Some(first) = first { (lead(first, shows_hint)) }
                @if !others.is_empty() {
                    div.concerns {
                        @for entry in shown { (one_line(entry)) }
                        @if !rest.is_empty() {
                            details { summary { (rest.len()) " more" } div.concerns { @for entry in rest { (one_line(entry)) } } }
                        }
                    }
                }
                @if let Some(checklist) = checklist {
                    div #checklist .card.stack {
                        div.row { p { strong { "Finish setting up: " } (checklist.next_step) } (checklist.action) }
                        details { summary { (checklist.count) } (checklist.later_steps) }
                    }
                }
            }
        }
    }
}

fn lead(entry: &Entry, shows_hint: bool) -> Markup {
    let folded = entry.folded_text(!shows_hint);
    let has_action = !entry.action.0.is_empty();
    html! {
        div.lead.card.stack {
            p { strong { (clip(&entry.line)) } @if let Some(hint) = entry.hint.as_ref().filter(|_| shows_hint) { " " (hint) } }
            @if has_action { div.action { (entry.action) } }
            @if !folded.0.is_empty() {
                details {
                    summary { @if !has_action && entry.urgency < Urgency::Progress { "What to do" } @else { "More" } }
                    div.stack { (folded) }
                }
            }
        }
    }
}

fn one_line(entry: &Entry) -> Markup {
    let folded = html! { (entry.folded_text(true)) (entry.action) };
    html! {
        @if folded.0.is_empty() { p { (entry.line) } }
        @else { details { summary { (clip(&entry.line)) } div.stack { (folded) } } }
    }
}

impl Entry {
    fn folded_text(&self, has_hint: bool) -> Markup {
        html! {
            @if clip(&self.line) != self.line { p { (self.line) } }
            @if let Some(hint) = self.hint.as_ref().filter(|_| has_hint) { p { (hint) } }
            (self.more)
        }
    }
}

/// The words that may still be shown.
struct Budget(usize);

impl Budget {
    /// Spends the words of `text` if they fit.
    fn take(&mut self, text: &str) -> bool {
        let left = self.0.checked_sub(text.split_whitespace().count());
        self.0 = left.unwrap_or(self.0);
        left.is_some()
    }
}

fn clip(line: &str) -> String {
    let words = Vec::from_iter(line.split_whitespace());
    if words.len() <= MAX_LINE_WORDS { line.to_owned() } else { words[..MAX_LINE_WORDS].join(" ") + "…" }
}
