//! Screen-sized JPEGs that were made lately.

use std::sync::Arc;

use bytes::Bytes;
use safelight_proto::id::Hash;
use tokio::sync::Semaphore;

use super::recent::Recent;

const KEPT_BYTES: usize = 16 << 20;
/// Child processes that decode at once.
const DECODERS: usize = 2;

pub struct Previews {
    /// By the hash of the file and the longer side. `None` records that it could not be decoded.
    pub kept: Recent<(Hash, u16), Option<Bytes>, KEPT_BYTES>,
    pub making: Arc<Semaphore>,
}

impl Default for Previews {
    fn default() -> Self {
        Self { kept: Recent::default(), making: Arc::new(Semaphore::new(DECODERS)) }
    }
}
