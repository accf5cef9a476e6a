//! Passwords and other secrets: from a file or standard input, never from the command line, where others would see them.

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::os::fd::AsFd;
use std::path::Path;

use zeroize::Zeroizing;

use crate::cli::phrase::{INTERRUPT, Silence};
use crate::commands::failure::Failure;
use crate::commands::typed::PhraseText;
use crate::notify::ways::Secret;
use crate::screen::tell;

/// Longest file that is read for a secret, in bytes.
const MAX_FILE: u64 = 16 << 10;
/// Longest line that a terminal gives, in bytes.
const LINE: usize = 4096;

/// The first line of `source`.
pub fn password(source: &Path) -> Result<PhraseText, Failure> {
    Ok(PhraseText::new(read(source, "the password")?[0].as_str()))
}

/// The lines of `source`, or of standard input where that is `-`; a person at a terminal is asked for `what`.
pub fn read(source: &Path, what: &str) -> Result<Vec<Secret>, Failure> {
    let wrong = |error: io::Error| {
        Failure::new(format!("{what} cannot be read from {}: {error}", source.display()))
            .next("write it into a text file, and name that file")
    };
    let input = io::stdin();
    let mut bytes = Zeroizing::new(Vec::with_capacity(2 * MAX_FILE as usize));
    match source.as_os_str() == "-" {
        true if input.is_terminal() => ask(what, &mut bytes).map_err(wrong)?,
        // Past the buffer of the standard library, which is never wiped.
        true => {
            let input = input.as_fd().try_clone_to_owned().map(File::from).map_err(wrong)?;
            input.take(MAX_FILE).read_to_end(&mut bytes).map(drop).map_err(wrong)?;
        }
        false => {
            let file = File::open(source).map_err(wrong)?;
            file.take(MAX_FILE).read_to_end(&mut bytes).map(drop).map_err(wrong)?;
        }
    }
    if bytes.contains(&INTERRUPT) {
        return Err(Failure::new("nothing was changed"));
    }
    let text = std::str::from_utf8(&bytes).map_err(|_| Failure::usage(format!("{what} is no text")))?;
    let lines: Vec<Secret> =
        text.lines().map(str::trim).filter(|line| !line.is_empty()).map(Secret::new).collect();
    match lines.is_empty() {
        true => Err(Failure::usage(format!("{what} is missing"))),
        false => Ok(lines),
    }
}

/// One line that does not show on the screen.
fn ask(what: &str, bytes: &mut Vec<u8>) -> io::Result<()> {
    tell(&format!("Type or paste {what}. It does not show on the screen."));
    let _silence = Silence::begin()?;
    let mut line = Zeroizing::new([0; LINE]);
    let read = rustix::io::read(io::stdin(), &mut line[..])?;
    bytes.extend_from_slice(&line[..read]);
    Ok(())
}
