//! Folders: private ones, and an open one, [`Dir`]. Its operations on a single name follow no link, so they stay inside it.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod sys;

use std::io;
use std::path::Path;

pub use self::sys::{
    Dir, check_writable, close_to_others, create_for_photos, create_private, is_bad_name, rename_new,
};

/// Like [`create_private`], with all folders above it that are missing. One that is there stays as it is.
pub fn create_all_private(folder: &Path) -> io::Result<()> {
    let missing = folder.ancestors().take_while(|above| !above.as_os_str().is_empty() && !above.is_dir());
    for folder in missing.collect::<Vec<_>>().into_iter().rev() {
        // Another thread may have been quicker.
        create_private(folder).or_else(|error| if folder.is_dir() { Ok(()) } else { Err(error) })?;
    }
    Ok(())
}
