//! Paths to what may have to be made yet.

use std::path::{Path, PathBuf};

/// What is at `path`, or the nearest folder above it that is there.
pub fn existing(path: &Path) -> &Path {
    let above = path.ancestors().find(|above| above.exists());
    above.unwrap_or(Path::new("."))
}

/// `path` without links, as far as it exists.
pub fn real(path: &Path) -> PathBuf {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let there = existing(&path);
    match (there.canonicalize(), path.strip_prefix(there)) {
        (Ok(real), Ok(rest)) if !rest.as_os_str().is_empty() => real.join(rest),
        (Ok(real), _) => real,
        _ => path.clone(),
    }
}
