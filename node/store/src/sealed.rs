//! Secrets in the database. They are sealed with keys that lie outside of it, and are as safe as those.

use std::sync::Arc;

use data_encoding::BASE64;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use safelight_proto::id::NodeId;
use zeroize::Zeroizing;

use crate::{Store, StoreError};

/// The slot of the certificate authority that phones trust. Its purpose is empty.
pub const AUTHORITY: &str = "sealed.web.authority";
/// The setting with the id of the node that founded it, if that was another: its name never changes.
pub const AUTHORITY_FOUNDER: &str = "known.web.founder";

/// Seals equal bytes alike, so that sealed values can be compared. The nonce is a keyed hash of purpose and bytes.
pub struct SecretKey {
    key: LessSafeKey,
    nonces: Zeroizing<[u8; 32]>,
}

impl std::fmt::Debug for SecretKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SecretKey(…)")
    }
}

impl SecretKey {
    pub fn derive(context: &str, secret: &[u8]) -> Self {
        let key = Zeroizing::new(blake3::derive_key(context, secret));
        let nonces = Zeroizing::new(blake3::derive_key("safelight nonces v1", &*key));
        Self {
            key: LessSafeKey::new(UnboundKey::new(&CHACHA20_POLY1305, &*key).expect("a key of 32 bytes")),
            nonces,
        }
    }

    /// Nonce, ciphertext, tag.
    pub fn seal(&self, purpose: &[u8], plain: &[u8]) -> Vec<u8> {
        let hash = blake3::Hasher::new_keyed(&self.nonces)
            .update(blake3::hash(purpose).as_bytes())
            .update(plain)
            .finalize();
        let (nonce, mut bytes): ([u8; NONCE_LEN], _) =
            (std::array::from_fn(|at| hash.as_bytes()[at]), plain.to_vec());
        self.key
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(purpose), &mut bytes)
            .expect("far less than can be sealed at once");
        [&nonce, bytes.as_slice()].concat()
    }

    pub fn open(&self, purpose: &[u8], sealed: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let (nonce, sealed) = sealed.split_first_chunk()?;
        let mut bytes = Zeroizing::new(sealed.to_vec());
        let len = self
            .key
            .open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(purpose), &mut bytes)
            .ok()?
            .len();
        bytes.truncate(len);
        Some(bytes)
    }
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_same_key_and_purpose_open_a_secret() {
        let (key, other) = (SecretKey::derive("test", b"one"), SecretKey::derive("test", b"two"));
        let sealed = key.seal(b"link", b"secret");
        assert_eq!(key.open(b"link", &sealed).as_deref(), Some(&b"secret".to_vec()));
        assert!(key.open(b"other", &sealed).is_none() && other.open(b"link", &sealed).is_none());
        assert_eq!(key.seal(b"link", b"secret"), sealed);
        assert_ne!(key.seal(b"link", b"secreT")[..NONCE_LEN], sealed[..NONCE_LEN]);
    }
}
