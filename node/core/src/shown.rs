//! Texts that others wrote, as people are shown them and can type them.
//!
//! Names of files, shoots, machines and places can hold anything, and so can the reasons that a peer gives. None of it may
//! move the cursor of a terminal, or hide or reorder what stands around it.

/// What stands in for a character that is not shown; it is as wide as a letter.
const INSTEAD: &str = "\u{fffd}";

/// PowerShell ends a quoted word at any of these. Macs and phones type the curly ones.
const POWERSHELL_APOSTROPHES: &str = "'‘’‚‛";

/// Whether `c` moves, hides or reorders text instead of being a part of it, or cannot be seen at all.
///
/// Some scripts and emoji are written with joiners (U+034F, U+200C, U+200D), variation selectors, old Korean fillers or
/// Mongolian separators: these are part of the text.
pub fn is_unseen(c: char) -> bool {
    c.is_control()
        || matches!(
            c,
            '\u{ad}'
                | '\u{61c}'
                | '\u{17b4}'..='\u{17b5}'
                | '\u{200b}'
                | '\u{200e}'..='\u{200f}'
                | '\u{2028}'..='\u{202e}'
                | '\u{2060}'..='\u{206f}'
                | '\u{3164}'
                | '\u{feff}'
                | '\u{ffa0}'
                | '\u{fff0}'..='\u{fffb}'
                | '\u{1bca0}'..='\u{1bca3}'
                | '\u{1d173}'..='\u{1d17a}'
                | '\u{e0000}'..='\u{e007f}'
        )
}

/// `text` within a line: what is unseen in it is replaced, line breaks too.
pub fn plain(text: &str) -> String {
    text.replace(is_unseen, INSTEAD)
}

/// Escapes a text of several lines, keeping its line breaks.
pub fn lines(text: &str) -> String {
    text.replace(|c: char| c != '\n' && is_unseen(c), INSTEAD)
}

/// `text` as one word for this system's command line, to be copied. What is unseen in it is written as numbers.
pub fn quoted(text: impl AsRef<[u8]>) -> String {
    match cfg!(windows) {
        true => for_powershell(&String::from_utf8_lossy(text.as_ref())),
        false => for_bash_and_zsh(text.as_ref()),
    }
}

fn for_powershell(text: &str) -> String {
    if text.contains(is_unseen) {
        let spelt = |unit: u16| match char::from_u32(unit.into()) {
            Some(c) if c.is_ascii_alphanumeric() || " ./".contains(c) => c.to_string(),
            _ => format!("$([char]{unit})"),
        };
        return format!("\"{}\"", text.encode_utf16().map(spelt).collect::<String>());
    }
    // A bare word with a leading dash is split at its first dot.
    if is_bare(text, r"/\._-+:") && !text.starts_with('-') {
        return text.to_owned();
    }
    let doubled = |c| std::iter::repeat_n(c, if POWERSHELL_APOSTROPHES.contains(c) { 2 } else { 1 });
    format!("'{}'", text.chars().flat_map(doubled).collect::<String>())
}

fn for_bash_and_zsh(bytes: &[u8]) -> String {
    // Some unseen characters count as letters.
    match str::from_utf8(bytes).ok().filter(|text| !text.contains(is_unseen)) {
        Some(text) if is_bare(text, "/._-+:@%,") => text.to_owned(),
        Some(text) => format!("'{}'", text.replace('\'', r"'\''")),
        None => numbered(bytes),
    }
}

/// Whether `text` needs no quotes in a shell to which these `signs` mean nothing.
fn is_bare(text: &str, signs: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || signs.contains(c))
}

fn numbered(bytes: &[u8]) -> String {
    let spelt = |byte: &u8| match byte {
        b'\'' | b'\\' => format!("\\{}", char::from(*byte)),
        b' '..=b'~' => char::from(*byte).to_string(),
        _ => format!("\\{byte:03o}"),
    };
    format!("$'{}'", bytes.iter().map(spelt).collect::<String>())
}

/// `name` as the last word of a command, where one with a leading dash would be taken for an option.
pub fn last_word(name: &str) -> String {
    let mark = if name.starts_with('-') { "-- " } else { "" };
    format!("{mark}{}", quoted(name))
}

/// An option with its value, whatever that begins with.
pub fn option(option: &str, value: &str) -> String {
    let between = if value.starts_with('-') { '=' } else { ' ' };
    format!("{option}{between}{}", quoted(value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_moves_hides_or_reorders_is_replaced() {
        let unseen = "\0\u{7}\t\n\r\u{1b}\u{7f}\u{80}\u{85}\u{9b}\u{9f}\u{ad}\u{61c}\u{200b}\u{200e}\u{200f}\u{2028}\u{2029}\
                      \u{202a}\u{202b}\u{202c}\u{202d}\u{202e}\u{2060}\u{2066}\u{2067}\u{2068}\u{2069}\u{3164}\u{feff}\
                      \u{e0001}\u{e0041}\u{e007f}";
        for c in unseen.chars() {
            assert_eq!(plain(&format!("a{c}b")), "a\u{fffd}b", "{c:?}");
        }
        assert_eq!(plain("a\u{1b}[2Jb\nc"), "a\u{fffd}[2Jb\u{fffd}c");
        assert_eq!(lines("a\u{1b}[2Jb\r\nc\n"), "a\u{fffd}[2Jb\u{fffd}\nc\n");
    }

    #[test]
    fn names_as_people_write_them_stay() {
        for name in [
            "Zoë & José (final)",
            "e\u{301}tude",
            "می\u{200c}خواهم",
            "क्\u{200d}ष",
            "👩\u{200d}❤\u{fe0f}\u{200d}👩",
            "葛\u{e0100}城",
            "写真 館",
            "ᠮᠣᠩᠭᠣᠯ\u{180e}ᠠ",
        ] {
            assert_eq!((plain(name), lines(name)), (name.to_owned(), name.to_owned()));
        }
    }

    #[cfg(unix)]
    #[test]
    fn a_shell_reads_the_word_that_was_meant() {
        let words: [&[u8]; 13] = [
            b"",
            b"studio",
            b"tom's nas",
            b"$HOME `id` \"x\" !! *",
            b"~",
            b"#1",
            b"-rf",
            b"new\nline",
            b"it's \x1b1\\2",
            b"\xff\xfe.jpg",
            "żółć".as_bytes(),
            "a\u{3164}".as_bytes(),
            "a\u{202e}'b\u{9b}7".as_bytes(),
        ];
        for word in words {
            let typed = quoted(word);
            assert!(!typed.contains(is_unseen), "{typed:?}");
            let said =
                std::process::Command::new("bash").args(["-c", &format!("printf %s {typed}")]).output();
            assert_eq!(said.expect("bash runs").stdout, word, "{typed}");
        }
        assert_eq!([quoted("nas"), quoted("my nas"), quoted("")], ["nas", "'my nas'", "''"]);
    }

    #[test]
    fn powershell_gets_one_word_and_no_code() {
        for (word, typed) in [
            (r"E:\Zoë", r"E:\Zoë"),
            ("tom's $nas", "'tom''s $nas'"),
            ("Tom’s; exit; ‘a‚b‛", "'Tom’’s; exit; ‘‘a‚‚b‛‛'"),
            ("@home", "'@home'"),
            ("a,", "'a,'"),
            ("-a.jpg", "'-a.jpg'"),
            ("a\n$b”", r#""a$([char]10)$([char]36)b$([char]8221)""#),
            ("\u{e0041}", r#""$([char]56128)$([char]56385)""#),
        ] {
            assert_eq!(for_powershell(word), typed);
        }
    }

    #[test]
    fn a_leading_dash_makes_no_option() {
        assert_eq!([last_word("nas"), last_word("-my nas")], ["nas", "-- '-my nas'"]);
        assert_eq!([option("--site", "a b"), option("--site", "-x y")], ["--site 'a b'", "--site='-x y'"]);
    }
}
