//! The file of keys, sealed so that only this user on this computer can open it: `SAFELIGHT RING`, then what the system makes of it.

#[cfg_attr(unix, path = "envelope.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod sys;

use std::io;

use zeroize::Zeroizing;

const MAGIC: &[u8; 14] = b"SAFELIGHT RING";

/// Whether keys are sealed unless people say otherwise. Windows asks nobody for that; a keyring may be locked, or ask after an update.
pub const IS_USUAL: bool = cfg!(windows);

pub fn is_sealed(file: &[u8]) -> bool {
    file.starts_with(MAGIC)
}

/// Gives only what opens again.
pub fn seal(plain: &[u8]) -> io::Result<Zeroizing<Vec<u8>>> {
    let file = Zeroizing::new([MAGIC, &sys::seal(plain)?[..]].concat());
    if *open(&file)? == *plain { Ok(file) } else { Err(unfit()) }
}

pub fn open(file: &[u8]) -> io::Result<Zeroizing<Vec<u8>>> {
    sys::open(file.strip_prefix(MAGIC).ok_or_else(unfit)?)
}

fn unfit() -> io::Error {
    io::Error::other("what it holds does not open the file")
}
