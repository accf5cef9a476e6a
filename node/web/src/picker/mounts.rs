//! The mounted drives, and what people call them.

use std::path::{Path, PathBuf};

use safelight_common::blocking;
use safelight_library::remedy::BUILT_IN_DRIVE;
use safelight_platform::device::{label, mounted};

/// Mounted drives that pages look at.
const MAX_MOUNTS: usize = 64;

/// What people call the drive at `mount`.
pub fn name_of(mount: &Path) -> String {
    Some(label(mount)).filter(|name| !name.is_empty()).unwrap_or_else(|| BUILT_IN_DRIVE.into())
}

pub async fn mounts() -> Vec<PathBuf> {
    blocking(mounted).await.into_iter().take(MAX_MOUNTS).collect()
}

/// The drive that has `path`: the mount that leads the furthest to it.
pub fn mount_of<'a>(mounts: &'a [PathBuf], path: &Path) -> Option<&'a PathBuf> {
    mounts.iter().filter(|mount| path.starts_with(mount)).max_by_key(|mount| mount.components().count())
}
