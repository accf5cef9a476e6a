//! Entry point for `tests/fuzz`, which needs the parsers in its own process to see their coverage.

use crate::span::{Source, Span};
use crate::{Examined, Want, formats, thumbnail};

struct Memory<'a>(&'a [u8]);

impl Source for Memory<'_> {
    fn fill(&self, buffer: &mut [u8], offset: u64) -> Option<()> {
        let rest = self.0.get(usize::try_from(offset).ok()?..)?;
        buffer.copy_from_slice(rest.get(..buffer.len())?);
        Some(())
    }
}

/// Parses a file as the child does, but without its limits and without the parent's checks.
pub fn examine(file: &[u8], want: Want) -> Examined {
    let source = Memory(file);
    let found = formats::read(Span::new(&source, file.len() as u64));
    let thumbnail = if want == Want::FactsAndThumbnail { thumbnail::make(&found) } else { None };
    Examined { thumbnail, ..found.facts() }
}
