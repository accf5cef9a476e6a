//! Paths as text. Files are chosen by that text, so no two of a shoot may have the same.

use std::collections::HashMap;

/// How a shoot shows bytes that are not UTF-8: as U+FFFD, or as `%E9` where two names would look alike otherwise.
#[derive(Debug, Default)]
pub struct Escape {
    /// Percent signs before the digits; 0 for U+FFFD. More than one where a file is really called `caf%E9.jpg`.
    signs: usize,
}

impl Escape {
    /// The simplest one that tells all these files and their folders apart.
    pub fn for_paths<'a>(paths: impl Iterator<Item = &'a [u8]> + Clone) -> Self {
        let mut escape = Self::default();
        if paths.clone().any(|path| str::from_utf8(path).is_err()) {
            // This ends at the latest with more signs in a row than any name has.
            while !escape.tells_apart(paths.clone()) {
                escape.signs = (2 * escape.signs).max(1);
            }
        }
        escape
    }

    fn tells_apart<'a>(&self, paths: impl Iterator<Item = &'a [u8]>) -> bool {
        let mut seen = HashMap::new();
        let with_folders =
            |path: &'a [u8]| memchr::memchr_iter(b'/', path).map(|end| &path[..end]).chain([path]);
        paths.flat_map(with_folders).all(|path| *seen.entry(self.text(path)).or_insert(path) == path)
    }

    pub fn text(&self, path: &[u8]) -> String {
        if self.signs == 0 {
            return String::from_utf8_lossy(path).into_owned();
        }
        let (mut text, signs) = (String::new(), "%".repeat(self.signs));
        for chunk in path.utf8_chunks() {
            text.push_str(chunk.valid());
            text.extend(chunk.invalid().iter().map(|byte| format!("{signs}{byte:02X}")));
        }
        text
    }
}
