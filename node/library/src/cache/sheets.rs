//! Sheets of thumbnails that were opened lately.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use safelight_proto::id::RollId;
use tokio::sync::{Mutex, Semaphore};

use super::recent::Recent;

/// Bytes of thumbnails that are kept in memory.
const OPEN_BYTES: usize = 13 << 20;

/// Sheets that are being opened at once.
const OPENING: usize = 2;

/// The sheets that were looked at last, each with its JPEGs by where they begin.
pub struct OpenSheets {
    pub(crate) kept: Recent<(RollId, u64), BTreeMap<u64, Bytes>, OPEN_BYTES>,
    pub(crate) opening: Semaphore,
}

impl Default for OpenSheets {
    fn default() -> Self {
        Self { kept: Recent::default(), opening: Semaphore::new(OPENING) }
    }
}

/// Thumbnails that lie near each other in one roll.
pub struct Sheet {
    pub(crate) roll: RollId,
    pub(crate) number: u64,
    /// Where each lies, with the path of its photo.
    pub thumbnails: Vec<(Range<u64>, Vec<u8>)>,
    /// It is opened once for all who wait for it.
    pub(crate) opening: Mutex<()>,
}
