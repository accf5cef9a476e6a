//! Linux and macOS: a nonce of 12 bytes, then the file sealed with AES-256-GCM. The keyring holds the key, under the nonce as its name.

#[cfg_attr(target_os = "linux", path = "linux.rs")]
#[cfg_attr(target_os = "macos", path = "macos.rs")]
mod keyring;

use std::io;

use data_encoding::HEXLOWER;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use zeroize::Zeroizing;

use super::unfit;

/// Seals with a new key, so that no file which is still there loses its own.
pub fn seal(plain: &[u8]) -> io::Result<Zeroizing<Vec<u8>>> {
    let (mut nonce, mut secret) = ([0; NONCE_LEN], Zeroizing::new([0; 32]));
    getrandom::fill(&mut nonce)
        .and(getrandom::fill(&mut *secret))
        .map_err(|error| io::Error::other(error.to_string()))?;
    let secret = Zeroizing::new(HEXLOWER.encode(&*secret));
    keyring::store(&HEXLOWER.encode(&nonce), secret.as_bytes())?;
    let mut sealed = Zeroizing::new(plain.to_vec());
    let tag = key(secret.as_bytes()).seal_in_place_separate_tag(
        Nonce::assume_unique_for_key(nonce),
        Aad::empty(),
        &mut sealed,
    );
    Ok(Zeroizing::new([&nonce[..], &sealed, tag.expect("a few bytes").as_ref()].concat()))
}

pub fn open(file: &[u8]) -> io::Result<Zeroizing<Vec<u8>>> {
    let (nonce, sealed) = file.split_first_chunk::<NONCE_LEN>().ok_or_else(unfit)?;
    let (key, mut sealed) =
        (key(&keyring::look_up(&HEXLOWER.encode(nonce))?), Zeroizing::new(sealed.to_vec()));
    let plain = key.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), &mut sealed);
    Ok(Zeroizing::new(plain.map_err(|_| unfit())?.to_vec()))
}

fn key(secret: &[u8]) -> LessSafeKey {
    let key = Zeroizing::new(blake3::derive_key("safelight keyring v1", secret.trim_ascii()));
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &*key).expect("32 bytes"))
}
