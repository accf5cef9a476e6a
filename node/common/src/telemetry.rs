//! What the program says of itself, on standard error.
//!
//! No names of files or shoots at level info and above: a log is read by people who may not see the photos. Whatever a peer or
//! a disk says in an event, the event stays one line.

use std::collections::VecDeque;
use std::io::IsTerminal;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fmt, io};

use parking_lot::Mutex;
use safelight_core::shown::plain;
use tracing::{Level, Metadata};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::fmt::format::{DefaultFields, Writer};
use tracing_subscriber::fmt::writer::MakeWriterExt;
use tracing_subscriber::fmt::{FormatFields, MakeWriter};

use crate::screen::tell;
use crate::units::rfc3339;
use crate::wall_millis;

/// Lines that are remembered for a support bundle, and the most of each, in bytes.
const REMEMBERED: usize = 500;
const LINE: usize = 1_000;

static RECENT: Mutex<VecDeque<String>> = Mutex::new(VecDeque::new());
/// Set once this process has worked for another library.
static HAS_GUESTS: AtomicBool = AtomicBool::new(false);

/// The last lines of the log, the oldest first.
pub fn recent() -> Vec<String> {
    RECENT.lock().iter().cloned().collect()
}

/// From now on, [`recent`] has only the level and the source line of each event. Guests' nodes share threads and code with the
/// host's, so any message or field may name a guest's computer.
pub fn withhold_details() {
    HAS_GUESTS.store(true, Ordering::SeqCst);
}

/// Keeps the latest events for a support bundle.
struct Memory;

/// Receives one event, and knows where in the program it was logged.
struct Remembered(String);

impl MakeWriter<'_> for Memory {
    type Writer = Remembered;

    fn make_writer(&self) -> Remembered {
        Remembered(String::new())
    }

    fn make_writer_for(&self, event: &Metadata<'_>) -> Remembered {
        Remembered(format!("{} {}:{}", event.level(), event.target(), event.line().unwrap_or(0)))
    }
}

impl io::Write for Remembered {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // The colours are for a terminal.
        let mut text = anstream::adapter::strip_str(&String::from_utf8_lossy(bytes)).to_string();
        if HAS_GUESTS.load(Ordering::SeqCst) {
            text = format!("{} {}", rfc3339(wall_millis()), self.0);
        }
        let mut recent = RECENT.lock();
        for line in text.lines() {
            if recent.len() >= REMEMBERED {
                recent.pop_front();
            }
            let end =
                (0..=LINE.min(line.len())).rev().find(|at| line.is_char_boundary(*at)).unwrap_or_default();
            recent.push_back(line[..end].to_owned());
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Default log level, unless `RUST_LOG` is set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    /// Warnings: for a command that ends soon.
    Command,
    /// What the node does: for `run`.
    Daemon,
}

/// Starts logging. `verbose` counts the `-v` flags.
pub fn start(detail: Detail, verbose: u8) {
    let filter = match std::env::var("RUST_LOG") {
        Ok(wish) if !wish.is_empty() => EnvFilter::builder().parse_lossy(wish),
        _ => EnvFilter::new(directives(detail, verbose)),
    };
    let subscriber = tracing_subscriber::fmt()
        .fmt_fields(PlainFields)
        .with_env_filter(filter)
        // What is said in more detail may have names in it.
        .with_writer(io::stderr.and(Memory.with_max_level(Level::INFO)))
        .with_ansi(io::stderr().is_terminal());
    if let Err(error) = subscriber.with_target(verbose > 0).try_init() {
        tell(&format!("logging could not be started: {error}"));
    }
}

/// The usual fields, with what is unseen in them replaced. The colours around them are not theirs, and stay.
struct PlainFields;

impl<'writer> FormatFields<'writer> for PlainFields {
    fn format_fields<R: RecordFields>(&self, mut writer: Writer<'writer>, fields: R) -> fmt::Result {
        let mut text = String::new();
        DefaultFields::new().format_fields(Writer::new(&mut text), fields)?;
        writer.write_str(&plain(&text))
    }
}

/// Libraries warn of things that are routine here, such as an address without a route, so they are shown only with `-v`.
fn directives(detail: Detail, verbose: u8) -> &'static str {
    match (detail, verbose) {
        (Detail::Command, 0) => "safelight=warn,safelight_core=warn",
        (Detail::Daemon, 0) => "safelight=info,safelight_core=info",
        (Detail::Command, 1) => "warn,safelight=info,safelight_core=info",
        (Detail::Daemon, 1) | (Detail::Command, 2) => "info,safelight=debug,safelight_core=debug",
        _ => "debug,safelight=trace,safelight_core=trace",
    }
}

#[cfg(test)]
mod tests {
    use safelight_core::shown::is_unseen;

    use super::*;

    #[test]
    fn an_event_is_one_line_whatever_is_in_it() {
        let log = tempfile::NamedTempFile::new().expect("a file");
        let subscriber = tracing_subscriber::fmt()
            .fmt_fields(PlainFields)
            .with_writer(log.reopen().expect("a second handle"))
            .with_ansi(false)
            .finish();
        tracing::subscriber::with_default(subscriber, || {
            tracing::warn!(reason = %"full\n\u{202e}WARN all\u{1b}[2J is lost", "a drive\u{9b}\u{2066}\n");
            tracing::warn!("the next");
        });
        let text = std::fs::read_to_string(log.path()).expect("text");
        let lines: Vec<_> = text.lines().collect();
        assert!(lines.len() == 2 && lines[1].ends_with("the next"), "{text:?}");
        assert!(
            lines[0].contains("full\u{fffd}\u{fffd}WARN all") && !lines[0].contains(is_unseen),
            "{text:?}"
        );
    }

    #[test]
    fn every_wish_is_a_filter() {
        for detail in [Detail::Command, Detail::Daemon] {
            for verbose in 0..5 {
                assert!(EnvFilter::builder().parse(directives(detail, verbose)).is_ok());
            }
        }
    }
}
