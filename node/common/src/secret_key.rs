//! Symmetric encryption of secrets at rest.

use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use zeroize::Zeroizing;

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
        let hash = self.keyed_hash(purpose, plain);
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

    /// A short name for `plain` that only holders of this key can compute.
    pub fn fingerprint(&self, purpose: &[u8], plain: &[u8]) -> u64 {
        let hash = self.keyed_hash(purpose, plain);
        u64::from_le_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
    }

    fn keyed_hash(&self, purpose: &[u8], plain: &[u8]) -> blake3::Hash {
        blake3::Hasher::new_keyed(&self.nonces)
            .update(blake3::hash(purpose).as_bytes())
            .update(plain)
            .finalize()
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
