//! Standard output and the exit code: one JSON document for scripts, a page for people.

use std::io;
use std::io::Write;

use anstream::{AutoStream, ColorChoice};
use anstyle::{AnsiColor, Style};
use safelight_common::screen::{json_line, tell};
use safelight_common::{Exit, Failure, Outcome};
use safelight_core::shown::lines;
use safelight_web::http::line::ErrorBody;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// What a command came to, and how people are shown it.
pub struct Shown {
    outcome: Outcome,
    page: Page,
}

type Writer = Box<dyn FnOnce(&Value) -> Result<String, serde_json::Error>>;

enum Page {
    /// The document, written for people.
    Written(Writer),
    /// The same for people and scripts: a manual, a completion script.
    Same(String),
}

impl Shown {
    /// A document that `page` writes for people.
    pub fn new<T: DeserializeOwned + 'static>(outcome: Outcome, page: fn(&T) -> String) -> Self {
        let page = Page::Written(Box::new(move |document| Ok(page(&T::deserialize(document)?))));
        Self { outcome, page }
    }

    /// The same for a command that this process has done itself.
    pub fn done<T: Serialize + DeserializeOwned + 'static>(document: T, page: fn(&T) -> String) -> Self {
        Self::new(Outcome::done(document).encode(), page)
    }

    /// The same with something added to the document.
    pub fn with(mut self, add: impl FnOnce(&mut Value)) -> Self {
        add(&mut self.outcome.document);
        self
    }

    /// A text that is the same for people and scripts.
    pub fn same(text: String) -> Self {
        Self { outcome: Outcome::done(Value::Null), page: Page::Same(text) }
    }
}

/// Prints what a command came to.
pub fn show(shown: Shown, json: bool) -> Result<Exit, Failure> {
    let text = match shown.page {
        // No name is in it, and a script's tabs mean something.
        Page::Same(text) => text,
        Page::Written(_) if json => json_line(&shown.outcome.document),
        Page::Written(page) => {
            let page = page(&shown.outcome.document).map_err(|error| not_understood(&error))?;
            paint(&lines(&page), AutoStream::choice(&io::stdout()) != ColorChoice::Never)
        }
    };
    print(&text)?;
    Ok(shown.outcome.exit)
}

/// What this program does not understand was written by another version of it.
pub fn not_understood(error: &serde_json::Error) -> Failure {
    Failure::new(format!("Unexpected reply from the running Safelight: {error}"))
        .next("restart it with the same version as this command")
}

/// Words that are to be seen at once, wherever they stand.
const MARKED: [(&str, AnsiColor); 10] = [
    ("SAFE TO FORMAT", AnsiColor::Green),
    ("AT RISK", AnsiColor::Red),
    ("LOST", AnsiColor::Red),
    ("FAILED", AnsiColor::Red),
    ("NOT STORED", AnsiColor::Red),
    ("NOBODY ANSWERS", AnsiColor::Red),
    ("NOT", AnsiColor::Yellow),
    ("KEEP", AnsiColor::Yellow),
    ("WAITS", AnsiColor::Yellow),
    ("FULL", AnsiColor::Yellow),
];

fn paint(text: &str, coloured: bool) -> String {
    if !coloured {
        return text.to_owned();
    }
    let mut painted = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((at, word, colour)) = next_marked(rest) {
        let style = Style::new().bold().fg_color(Some(colour.into()));
        painted.push_str(&format!("{}{style}{word}{style:#}", &rest[..at]));
        rest = &rest[at + word.len()..];
    }
    painted + rest
}

/// The first marked word that stands by itself; of several at one place the longest.
fn next_marked(text: &str) -> Option<(usize, &'static str, AnsiColor)> {
    let alone = |at: usize, word: &str| {
        let letter = |c: Option<char>| c.is_some_and(char::is_alphanumeric);
        !letter(text[..at].chars().next_back()) && !letter(text[at + word.len()..].chars().next())
    };
    let first = |(word, colour): (&'static str, AnsiColor)| {
        let mut found = text.match_indices(word).map(|(at, _)| at);
        found.find(|at| alone(*at, word)).map(|at| (at, word, colour))
    };
    MARKED.into_iter().filter_map(first).min_by_key(|(at, word, _)| (*at, std::cmp::Reverse(word.len())))
}

/// Prints why a command failed, and gives its exit code.
pub fn fail(failure: &Failure, json: bool) -> Exit {
    if json {
        let body = serde_json::json!({"error": ErrorBody::from(failure.clone())});
        if let Err(error) = print(&json_line(&body)) {
            tell(&error.message);
        }
    } else {
        tell(&failure.told());
    }
    failure.exit
}

/// Prints a text that is an answer in itself.
pub fn text(text: &str) -> Exit {
    print(text).map_or_else(|failure| fail(&failure, false), |()| Exit::Done)
}

fn print(text: &str) -> Result<(), Failure> {
    let mut out = io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        // Whoever read on has read enough (`safelight files X | head`).
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        result => result.map_err(|error| Failure::new(format!("standard output cannot be written: {error}"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_that_matter_are_seen_at_once() {
        let text = "AT RISK: 1 of 2 shoots. Do NOT format. NOTHING is SAFE TO FORMAT.\n";
        assert_eq!(paint(text, false), text);
        let painted = paint(text, true);
        assert_eq!(painted.matches("\u{1b}[0m").count(), 3, "{painted:?}");
        assert!(painted.contains("NOTHING") && anstream::adapter::strip_str(&painted).to_string() == text);
    }
}
