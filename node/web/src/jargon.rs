//! Rewords messages that were written for a terminal: commands, keys of settings, network addresses, error numbers.
//!
//! Notices and reasons are plain text, also from other computers and versions, so this reads the text. The commands and
//! keys that it knows come from the tables of [`Step`] and [`crate::labels`].

use std::sync::LazyLock;

use safelight_common::Step;

use crate::labels::label;
use crate::steps::words_of;

const PROGRAM: &str = "safelight ";
const PEER_ID: &str = "12D3KooW";
const UNKNOWN_COMMAND: &str = "the command under Details";

/// Each step, with its command line after the program's name.
static COMMANDS: LazyLock<Vec<(Step, String)>> = LazyLock::new(|| {
    let line = |step: &Step| step.to_string().split_off(PROGRAM.len());
    Step::examples("X").into_iter().map(|step| (step.clone(), line(&step))).collect()
});

/// The text for a page. It is unchanged where it has nothing technical.
pub fn reworded(text: &str) -> String {
    let text = without_commands(&without_error_numbers(without_dial_errors(text)));
    text.split_inclusive(char::is_whitespace).map(word).collect()
}

/// Cuts off a reason that lists the addresses that were tried.
fn without_dial_errors(text: &str) -> &str {
    let before = text.find("/p2p").or_else(|| text.find(PEER_ID)).map_or("", |at| &text[..at]);
    let sentence = before.rfind(". ").unwrap_or(0);
    before[sentence..].find(": ").map_or(text, |colon| &text[..sentence + colon])
}

fn without_error_numbers(text: &str) -> String {
    let mut parts = text.split(" (os error ");
    let first = parts.next().into_iter();
    first.chain(parts.map(|part| part.split_once(')').map_or(part, |(_, rest)| rest))).collect()
}

fn without_commands(text: &str) -> String {
    let parts = text.split('`').enumerate().map(|(at, part)| match at % 2 {
        0 => without_bare_commands(part),
        _ => match (command(part.strip_prefix(PROGRAM).unwrap_or(part)), part.starts_with(PROGRAM)) {
            (Some(words), _) => words,
            (None, true) => UNKNOWN_COMMAND.to_owned(),
            (None, false) if part.starts_with("--") || label(part).is_some() => part.to_owned(),
            // An odd backtick opens nothing.
            (None, false) if at == text.matches('`').count() => format!("`{part}"),
            (None, false) => format!("`{part}`"),
        },
    });
    parts.collect()
}

/// Without backticks, a command lasts to the end of its clause.
fn without_bare_commands(text: &str) -> String {
    let (mut plain, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once(PROGRAM) {
        let end = [". ", ", ", "; ", " (", "\n"].iter().filter_map(|mark| after.find(mark)).min();
        let line = after[..end.unwrap_or(after.len())].trim_end_matches('.');
        // As the end of a path or a name, the word is no command.
        let words = command(line).filter(|_| before.is_empty() || before.ends_with([' ', '\n', '(']));
        rest = if words.is_some() { &after[line.len()..] } else { after };
        plain.extend([before, words.as_deref().unwrap_or(PROGRAM)]);
    }
    plain + rest
}

/// Words for the step that shares the most leading words with `line`.
fn command(line: &str) -> Option<String> {
    let key = line.strip_prefix("config ").and_then(|rest| rest.split(' ').next());
    if let Some(key) = key.filter(|key| label(key).is_some() && !line.ends_with(" release")) {
        return Some(words_of(&Step::Setting { key: key.into() }));
    }
    let shared =
        |known: &str| known.split(' ').zip(line.split(' ')).take_while(|(one, other)| one == other).count();
    let (step, known) = COMMANDS.iter().rev().max_by_key(|(_, known)| shared(known))?;
    (shared(known) > 0).then(|| words_of(step))
}

/// Rewords one word, and keeps the punctuation around it.
fn word(word: &str) -> String {
    let core = word.trim_matches(|letter: char| letter.is_whitespace() || "()[],;:.'\"".contains(letter));
    let parts: Vec<_> = core.split('/').take(5).collect();
    let plain = match parts[..] {
        ["", "ip6", host, "tcp" | "udp", port] => format!("[{host}]:{port}"),
        ["", "ip4" | "dns" | "dns4" | "dns6", host, "tcp" | "udp", port] => format!("{host}:{port}"),
        _ if core.contains(PEER_ID) => "another computer".to_owned(),
        _ if core
            .strip_prefix("--")
            .is_some_and(|flag| flag.starts_with(|letter: char| letter.is_ascii_lowercase())) =>
        {
            "an option (see Details)".to_owned()
        }
        // Keys without a dot are ordinary words.
        _ => match label(core).filter(|_| core.contains('.')) {
            Some(label) => format!("“{label}”"),
            None => return word.to_owned(),
        },
    };
    word.replacen(core, &plain, 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_step_has_words_with_and_without_backticks() {
        for step in Step::examples("x") {
            for text in [format!("do `{step}`, then wait"), format!("do {step}, then wait")] {
                let plain = reworded(&text);
                assert!(
                    !plain.contains(PROGRAM) && !plain.contains("--") && plain.ends_with(", then wait"),
                    "{plain}"
                );
            }
        }
    }

    #[test]
    fn technical_parts_are_reworded_and_names_are_not() {
        for (text, plain) in [
            (
                "it cannot be read: Permission denied (os error 13). Wait",
                "it cannot be read: Permission denied. Wait",
            ),
            (
                "nas is not connected: failed: [(/ip4/10.0.0.1/tcp/1/p2p/12D3KooWabc: refused)]",
                "nas is not connected",
            ),
            ("reached at /ip4/10.0.0.1/udp/3210/quic-v1.", "reached at 10.0.0.1:3210."),
            (
                "set web.name, or `safelight config limit.up 2MB`",
                "set “Domain name”, or the setting “Upload speed limit”",
            ),
            ("say: safelight config brake release", "say: “Confirm it”"),
        ] {
            assert_eq!(reworded(text), plain);
        }
        for text in
            ["/mnt/safelight files is full", "Anna`s web.name.jpg", "a `b` -- c", "the safelight is red"]
        {
            assert_eq!(reworded(text), text);
        }
    }
}
