//! Questions to a person at a terminal.

use std::io;
use std::io::{BufRead, IsTerminal, Read, Write};

use safelight_common::Failure;
use safelight_core::shown::lines;
use safelight_platform::terminal::discard_input;

use super::args::GlobalArgs;

/// Longest answer to a question, in bytes.
const MAX_ANSWER: u64 = 4096;

impl GlobalArgs {
    /// Whether there is a person to ask: nothing is asked where standard input is no terminal, and nothing with `--json`.
    pub fn asks(&self) -> bool {
        !self.json && io::stdin().is_terminal()
    }
}

/// Asks for a yes; anything else is no.
pub fn ask(situation: &str, question: &str) -> Result<bool, Failure> {
    // What was typed before the question was there is no answer to it. Where it cannot be thrown away it is one.
    let _ = discard_input();
    put(&format!("\n{situation}\n{question} [y/N] "))?;
    Ok(is_yes(&answer()?))
}

/// Asks for a value until `read` takes it. An empty answer is `otherwise`, where there is one.
pub fn ask_for<T>(
    question: &str,
    otherwise: Option<&str>,
    read: impl Fn(&str) -> Result<T, String>,
) -> Result<T, Failure> {
    let offer = otherwise.map_or_else(String::new, |value| format!(" [{value}]"));
    loop {
        put(&format!("{question}{offer} "))?;
        let typed = answer()?;
        let typed = match typed.trim() {
            "" => otherwise.unwrap_or_default(),
            typed => typed,
        };
        match read(typed) {
            Ok(value) => return Ok(value),
            Err(why) => say(&format!("{why}."))?,
        }
    }
}

fn answer() -> Result<String, Failure> {
    let mut answer = String::new();
    let read = io::stdin().lock().take(MAX_ANSWER).read_line(&mut answer);
    match read {
        Ok(0) => Err(Failure::new("no answer was given; nothing was changed")),
        Ok(_) => Ok(answer),
        Err(error) => Err(Failure::new(format!("the answer cannot be read: {error}; nothing was changed"))),
    }
}

fn is_yes(answer: &str) -> bool {
    matches!(answer.trim().to_lowercase().as_str(), "y" | "yes")
}

/// Tells a person something.
pub fn say(text: &str) -> Result<(), Failure> {
    put(&format!("{text}\n"))
}

/// Where the person looks.
pub fn screen() -> Box<dyn Write> {
    let output = io::stdout();
    if output.is_terminal() { Box::new(output.lock()) } else { Box::new(io::stderr().lock()) }
}

fn put(text: &str) -> Result<(), Failure> {
    let mut screen = screen();
    let written = screen.write_all(lines(text).as_bytes()).and_then(|()| screen.flush());
    written.map_err(|error| Failure::new(format!("the screen cannot be written to: {error}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_yes_is_yes() {
        for (answer, yes) in
            [("y\n", true), (" Yes \n", true), ("", false), ("\n", false), ("n\n", false), ("yn\n", false)]
        {
            assert_eq!(is_yes(answer), yes, "{answer:?}");
        }
    }
}
