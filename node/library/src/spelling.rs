//! Names in any spelling: "Müller" is found by "muller", "MUELLER", and by what a Mac makes of the dots.

use safelight_core::files::{split, with_mark};
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

/// A text in lower case and plain letters: without its accents, and with those written out that people write out.
pub fn spellings(text: &str) -> Vec<String> {
    if text.is_ascii() {
        return vec![text.to_ascii_lowercase()];
    }
    let (mut short, mut long) = (String::new(), String::new());
    for letter in text.nfkd().flat_map(char::to_lowercase) {
        let mut own = [0; 4];
        let own = &*letter.encode_utf8(&mut own);
        let (without, written_out) = match letter {
            '\u{308}' if long.ends_with(['a', 'o', 'u']) => ("", "e"),
            '\u{30a}' if long.ends_with('a') => ("", "a"),
            mark if is_combining_mark(mark) => ("", ""),
            'ø' => ("o", "oe"),
            'ß' => ("ss", "ss"),
            'æ' => ("ae", "ae"),
            'œ' => ("oe", "oe"),
            'þ' => ("th", "th"),
            'đ' | 'ð' => ("d", "d"),
            'ł' => ("l", "l"),
            'ı' => ("i", "i"),
            'ς' => ("σ", "σ"),
            '’' => ("'", "'"),
            _ => (own, own),
        };
        short.push_str(without);
        long.push_str(written_out);
    }
    if short == long { vec![short] } else { vec![short, long] }
}

/// Whether `part` stands in `text`.
pub fn contains_loosely(text: &str, part: &str) -> bool {
    let parts = spellings(part);
    spellings(text).iter().any(|text| parts.iter().any(|part| text.contains(part)))
}

/// Whether two texts differ in spelling at most.
pub fn is_same(one: &str, other: &str) -> bool {
    let others = spellings(other);
    spellings(one).iter().any(|one| others.contains(one))
}

/// `path` with a mark before its ending: `a (2).jpg`.
pub fn marked_name(path: &[u8], mark: &str) -> String {
    let (stem, ending) = split(path);
    String::from_utf8_lossy(&[&with_mark(stem, mark), ending].concat()).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_found_however_it_is_typed() {
        for typed in ["müller", "MULLER", "Mueller", "Mu\u{308}ller", "strasse", "zolc", "jolstra"] {
            assert!(contains_loosely("Müller Straße żółć Jølstravatnet", typed), "{typed}");
        }
        assert!(
            is_same("Mueller", "müller")
                && !is_same("Müller 2", "müller")
                && !contains_loosely("Müller", "Miller")
        );
    }
}
