//! The stored files that looked damaged, and their acceptance by the owner.

use std::path::Path;
use std::sync::Arc;

use safelight_common::ReadingId;
use safelight_store::StoreError;
use safelight_store::db::backlog::{Gap, Inlet};

use super::{Backlog, is_suspect};

impl Backlog {
    /// The sorted paths of the stored files that looked damaged, and that the owner has not accepted.
    pub fn suspects(&self) -> Vec<String> {
        let state = self.state.lock();
        let gaps = state.inlets.iter().filter(|(inlet, _)| is_suspect(inlet)).flat_map(|(_, gaps)| gaps);
        let mut paths: Vec<_> =
            gaps.filter(|(_, gap)| !gap.is_left_out).map(|(path, _)| path.clone()).collect();
        paths.sort();
        paths
    }

    /// Accepts the suspect files whose paths are `chosen` as they were read, durably. Returns their number.
    /// Cards of one camera are all mounted at the same path, so only one card is meant: that of `import`, or else the last one.
    pub async fn accept_suspects(
        self: &Arc<Self>,
        import: Option<u64>,
        chosen: impl Fn(&Path) -> bool,
    ) -> Result<u64, StoreError> {
        let import = import.or_else(|| self.last_card_import(|path, gap| !gap.is_left_out && chosen(path)));
        let is_meant = |gap: &Gap| gap.card_import.is_none() || gap.card_import == import;
        self.dismiss(|inlet, path, gap| is_suspect(inlet) && chosen(path) && is_meant(gap)).await
    }

    /// The [`Gap::card_import`] of the `readings` that the owner has not accepted yet.
    pub fn card_import_of(&self, readings: &[ReadingId]) -> Option<u64> {
        let gaps = readings.iter().flat_map(|reading| self.gaps(&Inlet::Suspect(reading.file)).into_values());
        gaps.filter(|gap| !gap.is_left_out).filter_map(|gap| gap.card_import).max()
    }

    /// The highest [`Gap::card_import`] among the `chosen` gaps.
    pub fn last_card_import(&self, chosen: impl Fn(&Path, &Gap) -> bool) -> Option<u64> {
        let state = self.state.lock();
        let gaps = state.inlets.values().flatten().filter(|(path, gap)| chosen(Path::new(path), gap));
        gaps.filter_map(|(_, gap)| gap.card_import).max()
    }
}
