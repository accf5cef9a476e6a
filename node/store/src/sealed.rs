//! Secrets in the database. They are sealed with keys that lie outside of it, and are as safe as those.

use std::sync::Arc;

use data_encoding::BASE64;
use safelight_common::SecretKey;
use safelight_proto::id::NodeId;
use zeroize::Zeroizing;

use crate::{Store, StoreError};

/// The slot of the certificate authority that phones trust. Its purpose is empty.
pub const AUTHORITY: &str = "sealed.web.authority";
/// The setting with the id of the node that founded it, if that was another: its name never changes.
pub const AUTHORITY_FOUNDER: &str = "known.web.founder";

/// The keys of certificates, among the settings. They are sealed with the node's own key, so `rekey` ends them.
#[derive(Clone)]
pub struct Sealed {
    store: Arc<Store>,
    key: Arc<SecretKey>,
}

impl Sealed {
    /// Blocks.
    pub fn open(store: &Arc<Store>) -> Result<Self, StoreError> {
        let key = SecretKey::derive("safelight web keys v1", &store.identity()?.secret);
        Ok(Self { store: Arc::clone(store), key: Arc::new(key) })
    }

    /// What was put into `slot` for this very `purpose`.
    pub fn get(&self, slot: &str, purpose: &str) -> Option<Zeroizing<String>> {
        let text =
            self.key.open(purpose.as_bytes(), &BASE64.decode(self.store.setting(slot)?.as_bytes()).ok()?)?;
        Some(Zeroizing::new(str::from_utf8(&text).ok()?.to_owned()))
    }

    /// Replaces what is in `slot`, durably. Blocks.
    pub fn put(&self, slot: &str, purpose: &str, text: &str) -> Result<(), StoreError> {
        self.store.set(slot, &BASE64.encode(&self.key.seal(purpose.as_bytes(), text.as_bytes())))
    }
}

impl Store {
    /// The node after which this computer's certificate authority is named.
    pub fn authority_founder(&self, me: NodeId) -> NodeId {
        self.setting(AUTHORITY_FOUNDER).and_then(|id| id.parse().ok()).unwrap_or(me)
    }

    /// The key for links and for the set-up in the journal. Every studio of the library has the same. Blocks the first time.
    pub fn studio_key(&self) -> Result<&SecretKey, StoreError> {
        if let Some(key) = self.studio_key.get() {
            return Ok(key);
        }
        let identity = self.identity()?;
        let key = SecretKey::derive(
            "safelight studio secrets v1",
            &identity.reading_key.unwrap_or(identity.secret),
        );
        Ok(self.studio_key.get_or_init(|| key))
    }
}
