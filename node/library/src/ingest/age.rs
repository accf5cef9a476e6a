//! Tells earlier work from cards and edits, which cross the line before it.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::UNIX_EPOCH;

use safelight_engine::Engine;

use super::{Ingest, Wait};

/// Cameras write into these. Their clocks may be years off.
const CARD_FOLDERS: [&str; 4] = ["DCIM", "PRIVATE", "XDROOT", "CONTENTS"];
/// In place of a month, and later than all.
const NEW: u32 = u32::MAX;
const MONTH_MS: u64 = 30 * 86_400_000;
/// The document with the rank of each month that this studio has met.
const RANKS: &str = "archive-ranks";
/// Between the ranks of neighbours, which leaves room for months that are met later.
const RANK_GAP: u32 = 1 << 22;

pub struct Age {
    is_import: bool,
    may_be_a_card: bool,
    is_awaited: bool,
    /// The months of the file at hand, and of the newest in its roll.
    current: u32,
    newest: u32,
    ranks: BTreeMap<u32, u32>,
}

impl Age {
    pub fn new(request: &Ingest) -> Self {
        let (is_import, may_be_a_card) = (request.options.is_archive, !request.by_listing);
        Self {
            is_import,
            may_be_a_card,
            is_awaited: request.wait == Wait::Safe,
            current: 0,
            newest: 0,
            ranks: BTreeMap::new(),
        }
    }

    /// Notes the next file, and returns the `archive_rank` of its roll. Blocks.
    pub fn note(&mut self, engine: &Engine, path: &Path, now_ms: u64) -> u32 {
        self.current = self.month(path, now_ms);
        self.newest = self.newest.max(self.current);
        // A vault writes down nothing about photos.
        if self.newest == NEW || !engine.has_reading_key() {
            return (self.newest != NEW).into();
        }
        if !self.ranks.contains_key(&self.newest) {
            self.ranks = engine.store.document(RANKS);
        }
        if !self.ranks.contains_key(&self.newest) {
            self.ranks.insert(self.newest, rank_among(&self.ranks, self.newest));
            if let Err(error) = engine.store.keep_document(RANKS, &self.ranks) {
                tracing::debug!(%error, "the archive may go up in another order");
            }
        }
        self.ranks[&self.newest]
    }

    fn month(&self, path: &Path, now_ms: u64) -> u32 {
        let is_on_a_card = || path.iter().any(|part| CARD_FOLDERS.iter().any(|name| part == *name));
        if self.may_be_a_card && (self.is_awaited || is_on_a_card()) {
            NEW
        } else {
            let modified = path.metadata().and_then(|meta| meta.modified());
            let date_ms = modified
                .map_or(now_ms, |at| at.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64);
            let is_old = self.is_import || now_ms.saturating_sub(date_ms) > MONTH_MS;
            if is_old { (date_ms.min(now_ms) / MONTH_MS) as u32 } else { NEW }
        }
    }

    pub fn begin_roll(&mut self) {
        self.newest = self.current;
    }
}

/// Vaults read the rank, and must not learn when photos were taken. So it follows from the order of the months alone.
fn rank_among(ranks: &BTreeMap<u32, u32>, month: u32) -> u32 {
    match (ranks.range(..month).next_back(), ranks.range(month..).next()) {
        (Some((_, earlier)), Some((_, later))) => earlier.midpoint(*later),
        (Some((_, earlier)), None) => earlier.saturating_add(RANK_GAP),
        (None, Some((_, later))) => later.saturating_sub(RANK_GAP).max(1),
        (None, None) => u32::MAX / 2,
    }
}

#[cfg(test)]
mod tests {
    use safelight_common::wall_millis;

    use super::*;

    #[test]
    fn ranks_tell_the_order_of_months_and_nothing_else() {
        let ranks_of = |months: [u32; 4]| {
            let mut ranks = BTreeMap::new();
            for month in months {
                ranks.insert(month, rank_among(&ranks, month));
            }
            Vec::from_iter(ranks.into_values())
        };
        assert!(ranks_of([5, 9, 1, 7]).is_sorted_by(|earlier, later| earlier < later));
        assert_eq!(ranks_of([5, 9, 1, 7]), ranks_of([600, 690, 400, 601]));
    }

    #[test]
    fn old_files_are_archive_unless_they_are_on_a_card() {
        let folder = tempfile::tempdir().expect("a folder");
        let (file, card, now_ms) = (folder.path(), folder.path().join("DCIM"), wall_millis());
        std::fs::create_dir(&card).expect("made");
        let is_archive = |request: &Ingest, path: &Path, months: u64| {
            Age::new(request).month(path, now_ms + months * MONTH_MS) != NEW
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
