//! Recognises a job that was never in the library, as when a card was copied beside the protected folder instead of into it.

use std::path::{Path, PathBuf};

use safelight_core::files::{is_raw, split};
use safelight_platform::fs::times::Times;

use super::super::fingerprint::{RECENT, age};

/// Fewer are samples from the web rather than a job.
const MIN_RAWS: usize = 3;

/// Whether `folder` has RAW files and was filled recently. Other formats may be downloads, and older folders an archive that the
/// owner has chosen not to protect. Copied files keep their dates, so this goes by the folder's.
pub fn has_new_raws(folder: &Path, files: &[PathBuf]) -> bool {
    let raws = files.iter().filter(|path| is_raw(split(path.as_os_str().as_encoded_bytes()).1));
    raws.count() >= MIN_RAWS
        && folder.symlink_metadata().is_ok_and(|meta| age(Times::at(folder, &meta).modified_ns) < RECENT)
}
