//! Silent volumes that may have been replaced. Cached, because repair asks about every holding.

use std::collections::BTreeMap;

use safelight_proto::id::VolumeId;

use crate::time::Now;

/// Without news of volumes or peers, only time and a member's head can change the result.
const REFRESH_INTERVAL_MS: u64 = 5_000;

/// A volume that was added while another was silent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Replacement {
    pub added: VolumeId,
    /// This node repairs without the silent volume, and does not wait for the owner's answer.
    pub repairs: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Replacements {
    by_silent_volume: BTreeMap<VolumeId, Replacement>,
    /// The manifest's volumes version that the cache is for; `None` once a peer has come or gone.
    volumes_version: Option<u64>,
    refreshed_at: u64,
}

impl Replacements {
    pub(crate) fn all(&self) -> &BTreeMap<VolumeId, Replacement> {
        &self.by_silent_volume
    }

    pub(crate) fn is_current(&self, volumes_version: u64, now: Now) -> bool {
        self.volumes_version == Some(volumes_version)
            && now.steady.saturating_sub(self.refreshed_at) < REFRESH_INTERVAL_MS
    }

    pub(crate) fn invalidate(&mut self) {
        self.volumes_version = None;
    }

    pub(crate) fn set(&mut self, found: BTreeMap<VolumeId, Replacement>, volumes_version: u64, now: Now) {
        *self = Self {
            by_silent_volume: found,
            volumes_version: Some(volumes_version),
            refreshed_at: now.steady,
        };
    }
}
