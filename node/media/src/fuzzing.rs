//! Entry points for `tests/fuzz`, which needs the parsers in its own process to see their coverage.

use crate::span::{Memory, Span};
use crate::{Examined, Want, formats, thumbnail};

/// Parses a file as the child does, but without its limits and without the parent's checks.
pub fn examine(file: &[u8], want: Want) -> Examined {
    let source = Memory(file);
    let found = formats::read(Span::new(&source, file.len() as u64));
    let thumbnail =
        if want == Want::FactsAndThumbnail { thumbnail::make(&found, thumbnail::THUMBNAIL) } else { None };
    Examined { thumbnail, ..found.facts() }
}

/// Makes the screen-sized preview, which also reads a JPEG's colour profile.
pub fn preview(file: &[u8]) -> Option<Vec<u8>> {
    let source = Memory(file);
    thumbnail::make(&formats::read(Span::new(&source, file.len() as u64)), thumbnail::PREVIEW)
}
