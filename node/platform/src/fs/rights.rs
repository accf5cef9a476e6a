//! Who may read and write a file: taken when it comes in, given back when it comes out.

use std::fs::{File, Metadata, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::{fs, io};

use safelight_proto::catalog::RIGHTS;

use crate::device::keeps_rights;

/// What a file that comes back gives its owner in any case: who cannot read a photo does not have it back.
const OWNER_READS: u32 = 0o400;

/// The Unix permission bits of a file or folder.
pub fn mode(file: &Metadata) -> u32 {
    file.permissions().mode()
}

pub fn set_mode(path: &Path, mode: u32) -> io::Result<()> {
    fs::set_permissions(path, Permissions::from_mode(mode))
}

/// The rights of an open file; nothing where nobody chose them, as on a memory card.
pub fn of(file: &File) -> Option<u32> {
    let meta = file.metadata().ok()?;
    keeps_rights(file).ok()?.then(|| meta.permissions().mode() & RIGHTS)
}

/// Gives a file the rights that it had. One that had none stays as it was made.
pub fn give(file: &File, rights: Option<u32>) {
    let Some(rights) = rights else { return };
    let rights = Permissions::from_mode((rights & RIGHTS) | OWNER_READS);
    // Many a drive and share takes none; that is not worth a photograph.
    if let Err(error) = file.set_permissions(rights) {
        tracing::debug!(%error, "the rights of a restored file were not set");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rights_are_given_as_they_were_taken_and_never_more_than_rights() {
        let file = tempfile::tempfile().expect("a file");
        let mode = || file.metadata().expect("open").permissions().mode() & 0o7777;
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
