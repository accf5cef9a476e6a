//! Tells earlier work from cards and edits, which cross the line before it.

use std::path::Path;
use std::time::UNIX_EPOCH;

use safelight_proto::limit::MONTH_MS;

use super::{Ingest, Wait};

/// Cameras write into these. Their clocks may be years off.
const CARD_FOLDERS: [&str; 4] = ["DCIM", "PRIVATE", "XDROOT", "CONTENTS"];
/// In place of a month, and later than all.
const NEW: u32 = u32::MAX;

pub struct Age {
    is_import: bool,
    may_be_a_card: bool,
    is_awaited: bool,
    /// The months of the file at hand, and of the newest in its roll.
    current: u32,
    newest: u32,
}

impl Age {
    pub fn new(request: &Ingest) -> Self {
        let (is_import, may_be_a_card) = (request.options.is_archive, !request.by_listing);
        Self { is_import, may_be_a_card, is_awaited: request.wait == Wait::Safe, current: 0, newest: 0 }
    }

    /// Notes the next file, and returns the `archive_month` of its roll. Blocks.
    pub fn note(&mut self, path: &Path, now_ms: u64) -> u32 {
        let is_on_a_card = || path.iter().any(|part| CARD_FOLDERS.iter().any(|name| part == *name));
        self.current = if self.may_be_a_card && (self.is_awaited || is_on_a_card()) {
            NEW
        } else {
            let modified = path.metadata().and_then(|meta| meta.modified());
            let date_ms = modified
                .map_or(now_ms, |at| at.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64);
            let is_old = self.is_import || now_ms.saturating_sub(date_ms) > MONTH_MS;
            if is_old { (date_ms.min(now_ms) / MONTH_MS).max(1) as u32 } else { NEW }
        };
        self.newest = self.newest.max(self.current);
        if self.newest == NEW { 0 } else { self.newest }
    }

    pub fn begin_roll(&mut self) {
        self.newest = self.current;
    }
}

#[cfg(test)]
mod tests {
    use safelight_common::wall_millis;

    use super::*;

    #[test]
    fn old_files_are_archive_unless_they_are_on_a_card() {
        let folder = tempfile::tempdir().expect("a folder");
        let (file, card, now_ms) = (folder.path(), folder.path().join("DCIM"), wall_millis());
        std::fs::create_dir(&card).expect("made");
        let is_archive = |request: &Ingest, path: &Path, months: u64| {
            Age::new(request).note(path, now_ms + months * MONTH_MS) > 0
        };
        let mut request = Ingest::default();
        assert!(
            is_archive(&request, file, 2)
                && !is_archive(&request, file, 0)
                && !is_archive(&request, &card, 2)
        );
        (request.by_listing, request.options.is_archive) = (true, true);
        assert!(is_archive(&request, file, 0) && is_archive(&request, &card, 2));
    }
}
