//! The keys of certificates in the store, sealed with the node's own key: they are as safe as that one, wherever it is kept.

use std::sync::Arc;

use data_encoding::BASE64;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use safelight_store::Store;
use zeroize::Zeroizing;

use super::error::Reason;

#[derive(Clone)]
pub struct Sealed {
    store: Arc<Store>,
    key: Arc<LessSafeKey>,
}

impl Sealed {
    /// Blocks.
    pub fn open(store: &Arc<Store>) -> Result<Self, Reason> {
        let key = Zeroizing::new(blake3::derive_key("safelight web keys v1", &store.identity()?.secret));
        let key = UnboundKey::new(&CHACHA20_POLY1305, &*key).expect("a key of 32 bytes");
        Ok(Self { store: Arc::clone(store), key: Arc::new(LessSafeKey::new(key)) })
    }

    /// What was put into `slot` for this very `purpose`.
    pub fn get(&self, slot: &str, purpose: &str) -> Option<Zeroizing<String>> {
        let mut bytes = Zeroizing::new(BASE64.decode(self.store.setting(slot)?.as_bytes()).ok()?);
        let (nonce, sealed) = bytes.split_first_chunk_mut::<NONCE_LEN>()?;
        let text =
            self.key.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(purpose), sealed).ok()?;
        Some(Zeroizing::new(str::from_utf8(text).ok()?.to_owned()))
    }

    /// Replaces what is in `slot`, durably. Blocks.
    pub fn put(&self, slot: &str, purpose: &str, text: &str) -> Result<(), Reason> {
        let (mut nonce, mut bytes) = ([0; NONCE_LEN], text.as_bytes().to_vec());
        getrandom::fill(&mut nonce).map_err(|error| error.to_string())?;
        self.key
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(purpose), &mut bytes)
            .expect("far less than can be sealed at once");
        Ok(self.store.set(slot, &BASE64.encode(&[&nonce, bytes.as_slice()].concat()))?)
    }
}
