//! Who may read and write a file: taken when it comes in, given back when it comes out.
//!
//! Rights are Unix modes. Windows has none: its files count as their owner's alone, and get the access of the folder that they
//! come into.

use std::fs::{File, Metadata, Permissions};
use std::path::Path;
use std::{fs, io};

use safelight_proto::catalog::RIGHTS;

use crate::device::keeps_rights;

/// What a file that comes back gives its owner in any case: who cannot read a photo does not have it back.
const OWNER_READS: u32 = 0o400;

/// The Unix permission bits of a file or folder.
pub fn mode(file: &Metadata) -> u32 {
    #[cfg(unix)]
    return std::os::unix::fs::PermissionsExt::mode(&file.permissions());
    #[cfg(windows)]
    return if file.is_dir() { 0o700 } else { 0o600 };
}

#[cfg(unix)]
fn permissions(mode: u32) -> Option<Permissions> {
    Some(std::os::unix::fs::PermissionsExt::from_mode(mode))
}

#[cfg(windows)]
fn permissions(_mode: u32) -> Option<Permissions> {
    None
}

pub fn set_mode(path: &Path, mode: u32) -> io::Result<()> {
    permissions(mode).map_or(Ok(()), |permissions| fs::set_permissions(path, permissions))
}

/// The rights of an open file; nothing where nobody chose them, as on a memory card.
pub fn of(file: &File) -> Option<u32> {
    let meta = file.metadata().ok()?;
    keeps_rights(file).ok()?.then(|| mode(&meta) & RIGHTS)
}

/// Gives a file the rights that it had. One that had none stays as it was made.
pub fn give(file: &File, rights: Option<u32>) {
    let Some(rights) = rights.and_then(|rights| permissions((rights & RIGHTS) | OWNER_READS)) else { return };
    // Many a drive and share takes none; that is not worth a photograph.
    if let Err(error) = file.set_permissions(rights) {
        tracing::debug!(%error, "the rights of a restored file were not set");
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    #[test]
    fn rights_are_given_as_they_were_taken_and_never_more_than_rights() {
        let file = tempfile::tempfile().expect("a file");
        let mode = || mode(&file.metadata().expect("open")) & 0o7777;
        give(&file, Some(0o640));
        assert_eq!(mode(), 0o640);
        if keeps_rights(&file).expect("open") {
            assert_eq!(of(&file), Some(0o640));
        }
        give(&file, None);
        assert_eq!(mode(), 0o640);
        give(&file, Some(0o6044));
        assert_eq!(mode(), 0o444, "its owner can read it, and nobody runs it as another");
    }
}
