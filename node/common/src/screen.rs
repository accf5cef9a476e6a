//! The ways out of this program that people and their logs read. Whatever a name or a peer's reason holds, it moves, hides and
//! reorders nothing there.

use std::io;
use std::io::Write;

use safelight_core::shown::{is_unseen, lines};
use serde::Serialize;
use serde_json::Serializer;
use serde_json::ser::Formatter;

/// Tells a person, or whoever keeps standard error, a line or more.
pub fn tell(text: &str) {
    // It fails when nobody reads on, and then nobody is left to be told.
    let _ = writeln!(io::stderr().lock(), "{}", lines(text));
}

/// A document as one line of JSON, with its line end. What cannot be seen is escaped: a parser gets it back as it was.
pub fn json_line(document: &impl Serialize) -> String {
    let mut line = Vec::new();
    // Documents are plain structs with text keys, so this fails only on one that we wrote wrongly.
    document
        .serialize(&mut Serializer::with_formatter(&mut line, Escaped))
        .expect("a document is plain JSON");
    line.push(b'\n');
    String::from_utf8(line).expect("JSON is text")
}

/// Compact JSON with `\u202e` and its like in place of the characters themselves.
struct Escaped;

impl Formatter for Escaped {
    fn write_string_fragment<W: ?Sized + Write>(&mut self, writer: &mut W, text: &str) -> io::Result<()> {
        if text.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
            return writer.write_all(text.as_bytes());
        }
        let mut seen = 0;
        for (at, unseen) in text.match_indices(is_unseen) {
            writer.write_all(&text.as_bytes()[seen..at])?;
            for unit in unseen.encode_utf16() {
                write!(writer, "\\u{unit:04x}")?;
            }
            seen = at + unseen.len();
        }
        writer.write_all(&text.as_bytes()[seen..])
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn every_character_comes_back_and_none_is_unseen() {
        let all: String = ('\0'..=char::MAX).collect();
        let document = json!({ &all: [&all, 1.5, null] });
        let line = json_line(&document);
        assert!(!line.strip_suffix('\n').expect("a line").contains(is_unseen));
        assert!(serde_json::from_str::<Value>(&line).expect("JSON") == document);
    }

    #[test]
    fn escapes_are_those_of_json() {
        let line = json_line(&"é\u{202e}\u{9b}\u{1b}\u{7f}\n\u{e0041}\u{200d}\"");
        assert_eq!(line, "\"é\\u202e\\u009b\\u001b\\u007f\\n\\udb40\\udc41\u{200d}\\\"\"\n");
    }
}
