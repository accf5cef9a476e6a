//! Passwords and other secrets: from a file or standard input, never from the command line, where others would see them.

use std::fs::File;
use std::io;
use std::io::{IsTerminal, Read};
use std::path::Path;

use safelight_commands::alerts::ways::Secret;
use safelight_common::screen::tell;
use safelight_common::{Failure, PhraseText};
use safelight_core::shown::is_unseen;
use safelight_platform::secrets::decode_text;
use safelight_platform::terminal::{HiddenInput, INTERRUPT, unbuffered_stdin};
use zeroize::Zeroizing;

/// Longest file that is read for a secret, in bytes.
pub const MAX_FILE: u64 = 64 << 10;

/// Longest line that a terminal gives, in bytes.
pub const LINE: usize = 4096;

const SAVE_AS_TEXT: &str = "save it as plain text (UTF-8), and name that file";

/// The first line of `source`.
pub fn password(source: &Path) -> Result<PhraseText, Failure> {
    let lines = read(source, "the password")?;
    if lines.len() > 1 {
        tell("Warning: the password file has several lines. Only the first is the password.");
    }
    Ok(PhraseText::new(lines[0].as_str()))
}

/// The lines of `source`, or of standard input where that is `-`; a person at a terminal is asked for `what`.
pub fn read(source: &Path, what: &str) -> Result<Vec<Secret>, Failure> {
    let text = if is_typed(source) { ask(what)? } else { text(source, what, |_| {})? };
    let lines =
        text.split(['\n', '\r']).map(|line| line.trim_matches(|c: char| c.is_whitespace() || is_unseen(c)));
    let lines: Vec<Secret> = lines.filter(|line| !line.is_empty()).map(Secret::new).collect();
    // Unlike the phrase, these have no checksum that would show a wrong guess at the encoding.
    let is_garbled = |c: char| c == char::REPLACEMENT_CHARACTER || (c.is_control() && !c.is_whitespace());
    if text.starts_with("{\\rtf") || lines.iter().any(|line| line.as_str().contains(is_garbled)) {
        return Err(Failure::usage(format!("{what} is not plain text in UTF-8 or UTF-16")).next(SAVE_AS_TEXT));
    }
    match lines.is_empty() {
        true => Err(Failure::usage(format!("{what} is missing"))),
        false => Ok(lines),
    }
}

/// Whether `source` means a person at a terminal.
pub fn is_typed(source: &Path) -> bool {
    source.as_os_str() == "-" && io::stdin().is_terminal()
}

/// The text of any secret file, or of standard input where `source` is `-`. `opened` is shown a file before it is read.
pub fn text(source: &Path, what: &str, opened: impl FnOnce(&File)) -> Result<Zeroizing<String>, Failure> {
    let file = match source.as_os_str() == "-" {
        true => unbuffered_stdin(),
        false => File::open(source).inspect(opened),
    };
    // Room for all of it, so that no copy stays behind.
    let mut bytes = Zeroizing::new(Vec::with_capacity(2 * MAX_FILE as usize));
    let reason =
        match (file.and_then(|file| file.take(MAX_FILE).read_to_end(&mut bytes)), no_plain_text(&bytes)) {
            (Ok(_), None) => return Ok(decode_text(&bytes)),
            (Ok(_), Some(kind)) => format!("{} is {kind}, not plain text", source.display()),
            (Err(error), _) => format!("{what} cannot be read from {}: {error}", source.display()),
        };
    Err(Failure::new(reason).next(SAVE_AS_TEXT))
}

/// What people take for a text file, and is none.
fn no_plain_text(bytes: &[u8]) -> Option<&'static str> {
    const KINDS: [(&[u8], &str); 5] = [
        (b"PK\x03\x04", "an office document"),
        (b"\xd0\xcf\x11\xe0", "an office document"),
        (b"%PDF-", "a PDF"),
        (b"\xff\xd8\xff", "a picture"),
        (b"\x89PNG", "a picture"),
    ];
    KINDS.iter().find(|(start, _)| bytes.starts_with(start)).map(|(_, kind)| *kind)
}

/// One line that does not show on the screen.
fn ask(what: &str) -> Result<Zeroizing<String>, Failure> {
    let broke = |error: io::Error| Failure::new(format!("{what} cannot be read: {error}")).next(SAVE_AS_TEXT);
    let _silence = HiddenInput::begin().map_err(broke)?;
    tell(&format!("Type or paste {what}. It is not shown on the screen."));
    let mut line = Zeroizing::new([0; LINE]);
    let read = unbuffered_stdin().and_then(|mut input| input.read(&mut line[..])).map_err(broke)?;
    match line[..read].contains(&INTERRUPT) {
        true => Err(Failure::new("nothing was changed")),
        false => Ok(decode_text(&line[..read])),
    }
}
