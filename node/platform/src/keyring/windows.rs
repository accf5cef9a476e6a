//! Windows: DPAPI, whose keys follow from the user's password.

#![expect(unsafe_code, reason = "calls the Windows API")]

use std::ptr::{null, null_mut};
use std::{io, slice};

use windows_sys::Win32::Foundation::LocalFree;
use windows_sys::Win32::Security::Cryptography::{
    CRYPT_INTEGER_BLOB as Blob, CRYPTPROTECT_UI_FORBIDDEN, CryptProtectData, CryptUnprotectData,
};
use zeroize::{Zeroize, Zeroizing};

use crate::win32::check;

pub fn seal(plain: &[u8]) -> io::Result<Zeroizing<Vec<u8>>> {
    // SAFETY: both blobs are valid, and null is allowed for the rest.
    transform(plain, |from, to| unsafe {
        CryptProtectData(from, null(), null(), null(), null(), CRYPTPROTECT_UI_FORBIDDEN, to)
    })
}

pub fn open(sealed: &[u8]) -> io::Result<Zeroizing<Vec<u8>>> {
    // SAFETY: both blobs are valid, and null is allowed for the rest.
    transform(sealed, |from, to| unsafe {
        CryptUnprotectData(from, null_mut(), null(), null(), null(), CRYPTPROTECT_UI_FORBIDDEN, to)
    })
}

fn transform(bytes: &[u8], call: impl FnOnce(&Blob, &mut Blob) -> i32) -> io::Result<Zeroizing<Vec<u8>>> {
    let len = u32::try_from(bytes.len()).map_err(io::Error::other)?;
    let mut made = Blob::default();
    check(call(&Blob { cbData: len, pbData: bytes.as_ptr().cast_mut() }, &mut made))?;
    // SAFETY: the call has allocated so many bytes for us. They are copied and wiped before they are freed.
    unsafe {
        let theirs = slice::from_raw_parts_mut(made.pbData, made.cbData as usize);
        let ours = Zeroizing::new(theirs.to_vec());
        theirs.zeroize();
        LocalFree(made.pbData.cast());
        Ok(ours)
    }
}
