//! Paths as bytes, paths without links, and where a user's things are.

use std::borrow::Cow;
use std::ffi::{OsStr, OsString};
use std::path::{MAIN_SEPARATOR, Path, PathBuf};
use std::{env, io};

/// The name with these bytes; the inverse of [`OsStr::as_encoded_bytes`].
#[cfg(unix)]
pub fn from_bytes(bytes: &[u8]) -> &OsStr {
    std::os::unix::ffi::OsStrExt::from_bytes(bytes)
}

/// The name with these bytes; the inverse of [`OsStr::as_encoded_bytes`]. What is no text becomes a name that no file has.
#[cfg(windows)]
pub fn from_bytes(bytes: &[u8]) -> &OsStr {
    OsStr::new(str::from_utf8(bytes).unwrap_or("\0"))
}

pub fn from_vec(bytes: Vec<u8>) -> OsString {
    from_bytes(&bytes).to_owned()
}

/// The bytes of `path` as catalogs and histories have them on every system: with `/` between names.
pub fn portable(path: &Path) -> Cow<'_, [u8]> {
    with_slashes(path.as_os_str().as_encoded_bytes(), MAIN_SEPARATOR as u8)
}

fn with_slashes(path: &[u8], separator: u8) -> Cow<'_, [u8]> {
    match separator {
        b'/' => path.into(),
        _ => path.iter().map(|byte| if *byte == separator { b'/' } else { *byte }).collect(),
    }
}

/// Returns `path`, or its nearest ancestor that exists.
pub fn existing(path: &Path) -> &Path {
    let above = path.ancestors().find(|above| above.exists());
    above.unwrap_or(Path::new("."))
}

/// The absolute path of something that exists, without links, as people write it.
pub fn canonical(path: &Path) -> io::Result<PathBuf> {
    match path.canonicalize() {
        Ok(real) => Ok(real.to_str().and_then(without_verbatim_prefix).map_or(real, PathBuf::from)),
        // Some drivers, as of RAM disks and cloud drives, cannot tell the final name.
        Err(_) if cfg!(windows) && path.exists() => std::path::absolute(path),
        Err(error) => Err(error),
    }
}

/// `C:\a` for `\\?\C:\a`, which is how Windows gives a canonical path. The standard library adds that again to long paths.
fn without_verbatim_prefix(path: &str) -> Option<String> {
    let rest = path.strip_prefix(r"\\?\")?;
    match rest.strip_prefix(r"UNC\") {
        Some(share) => Some(format!(r"\\{share}")),
        None => (rest.get(1..3) == Some(r":\")).then(|| rest.to_owned()),
    }
}

/// `path` without links, as far as it exists.
pub fn real(path: &Path) -> PathBuf {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let there = existing(&path);
    match (canonical(there), path.strip_prefix(there)) {
        (Ok(real), Ok(rest)) if !rest.as_os_str().is_empty() => real.join(rest),
        (Ok(real), _) => real,
        _ => path.clone(),
    }
}

/// The folder in which programs keep this user's state. It stays on this computer, whatever else is synced.
pub fn state_folder() -> Option<PathBuf> {
    let (variable, below_home) = match env::consts::OS {
        "windows" => ("LOCALAPPDATA", r"AppData\Local"),
        "macos" => ("XDG_STATE_HOME", "Library/Application Support"),
        _ => ("XDG_STATE_HOME", ".local/state"),
    };
    let told = env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute());
    let is_usable = |home: &PathBuf| home.is_absolute() && home.is_dir();
    told.or_else(|| Some(env::home_dir().filter(is_usable)?.join(below_home)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_separator_becomes_a_slash() {
        assert_eq!(*with_slashes(br"DCIM\100\a.NEF", b'\\'), *b"DCIM/100/a.NEF");
        assert_eq!(*with_slashes(br"DCIM/back\slash", b'/'), *br"DCIM/back\slash");
        assert_eq!(*portable(&Path::new("DCIM").join("a.NEF")), *b"DCIM/a.NEF");
    }

    #[test]
    fn canonical_paths_of_windows_are_written_as_people_write_them() {
        for (given, written) in [
            (r"\\?\E:\", Some(r"E:\")),
            (r"\\?\C:\Users\Zoë", Some(r"C:\Users\Zoë")),
            (r"\\?\UNC\nas\photos\2026", Some(r"\\nas\photos\2026")),
            (r"\\?\Volume{26a21bda}\a", None),
            ("/home/anna", None),
        ] {
            assert_eq!(without_verbatim_prefix(given).as_deref(), written);
        }
    }
}
