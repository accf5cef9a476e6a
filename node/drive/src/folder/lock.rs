//! Keeps other processes off a volume. No system ejects a drive with an open file, so the lock lies elsewhere where it can.

use std::fs::{File, TryLockError};
use std::path::Path;

use safelight_common::container::is_container;
use safelight_platform::device::Device;
use safelight_platform::fs::dir::create_all_private;
use safelight_platform::fs::file::{open_private, try_lock};
use safelight_platform::path::{existing, real, state_folder};
use safelight_proto::id::Hash;
use safelight_proto::vocabulary::Media;

use super::marker::{Folders, why};
use crate::error::Unavailable;

/// The lock on the drive is always tried, since versions before 0.8.0 know no other. Blocks.
pub(super) fn lock(dir: &Path, device: &Device, is_writable: bool) -> Result<File, Unavailable> {
    let on_drive = File::options()
        .read(true)
        .write(is_writable)
        .create(is_writable)
        .truncate(false)
        .open(Folders::of(dir).lock());
    let on_drive = take(on_drive.map_err(|error| why(dir, &error))?, dir)?;
    off_drive(dir, device).map_or(Ok(on_drive), |file| take(file, dir))
}

/// A file in the user's own folder. Other computers on a share, and other containers, would not see it.
fn off_drive(dir: &Path, device: &Device) -> Option<File> {
    let folder = state_folder()?.join("safelight");
    if device.media == Some(Media::Nas)
        || is_container()
        || Device::of(existing(&folder)).ok()?.is_one_file_system(device)
    {
        return None;
    }
    create_all_private(&folder).ok()?;
    open_private(
        &folder.join(format!("drive-{}.lock", Hash::of(real(dir).as_os_str().as_encoded_bytes()).short())),
    )
    .ok()
}

fn take(file: File, dir: &Path) -> Result<File, Unavailable> {
    match try_lock(&file) {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(Unavailable::InUse(dir.to_owned())),
        Err(TryLockError::Error(error)) => {
            // Some network file systems have no locks.
            tracing::warn!(%error, "the volume cannot be locked against other processes");
            Ok(file)
        }
    }
}
