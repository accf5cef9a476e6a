//! The web server's certificates and their keys, sealed in the store.

use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_engine::Engine;
use safelight_proto::id::NodeId;
use safelight_store::sealed::{AUTHORITY, Sealed};
use zeroize::Zeroizing;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Slot {
    /// The certificate authority that phones trust.
    Authority,
    /// The certificate that it issued for the dashboard.
    Own,
    /// The certificate for clients while there is no public one.
    ForClients,
    /// The ACME account.
    Account,
    /// The certificate that was issued to that account.
    Issued,
}

impl Slot {
    fn key(self) -> &'static str {
        match self {
            Self::Authority => AUTHORITY,
            Self::Own => "sealed.web.own",
            Self::ForClients => "sealed.web.clients",
            Self::Account => "sealed.web.account",
            Self::Issued => "sealed.web.issued",
        }
    }
}

#[derive(Clone)]
pub struct Secrets(Sealed);

impl Secrets {
    pub async fn open(engine: &Engine) -> Result<Self, Failure> {
        let store = Arc::clone(&engine.store);
        Ok(Self(blocking(move || Sealed::open(&store)).await?))
    }

    /// What is in the slot, if it was put there for this purpose.
    pub fn get(&self, slot: Slot, purpose: &str) -> Option<Zeroizing<String>> {
        self.0.get(slot.key(), purpose)
    }

    /// Blocks on the disk.
    pub fn put(&self, slot: Slot, purpose: &str, text: &str) -> Result<(), Failure> {
        Ok(self.0.put(slot.key(), purpose, text)?)
    }
}

/// The node that the certificate authority is named after.
pub fn authority_founder(engine: &Engine) -> NodeId {
    engine.store.authority_founder(engine.me)
}
