//! Paths as bytes, paths without links, and where a user's things are.

use std::borrow::Cow;
use std::ffi::{OsStr, OsString};
use std::path::{MAIN_SEPARATOR, Path, PathBuf};
use std::{env, io};

use percent_encoding::percent_decode_str;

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

/// What a typed or pasted path means: without the quotes of "Copy as path" and the backslashes of a terminal, and with `~` for the
/// user's folder, which PowerShell 5 passes on. A path that exists as it stands is kept.
pub fn as_typed(typed: PathBuf) -> PathBuf {
    let meant = typed.to_str().map(|text| unwrapped(text, env::home_dir().as_deref()));
    let is_literal = || typed.exists() || cfg!(unix) && existing(&typed).to_string_lossy().contains('\\');
    meant.filter(|meant| *meant != typed && !is_literal()).unwrap_or(typed)
}

fn unwrapped(text: &str, own: Option<&Path>) -> PathBuf {
    const QUOTES: [(char, char); 5] = [('"', '"'), ('\'', '\''), ('“', '”'), ('„', '“'), ('‘', '’')];
    // A terminal puts a space behind a folder that is dropped on it.
    let text = Some(text.trim_end()).filter(|rest| !rest.is_empty() && !rest.ends_with('\\')).unwrap_or(text);
    if let Some(encoded) = text.strip_prefix(if cfg!(windows) { "file:///" } else { "file://" }) {
        return from_vec(percent_decode_str(encoded).collect()).into();
    }
    let quoted =
        QUOTES.iter().find_map(|(open, close)| text.trim().strip_prefix(*open)?.strip_suffix(*close));
    let path = PathBuf::from(match quoted.filter(|inner| !inner.is_empty()) {
        Some(inner) if cfg!(windows) => inner.to_owned(),
        Some(inner) => inner.replace(r"'\''", "'"),
        // Windows reads the end of "E:\My photos\" as an escaped quote.
        None if cfg!(windows) => text.trim_end_matches('"').to_owned(),
        None => " &()[]'!,;"
            .chars()
            .fold(text.to_owned(), |text, sign| text.replace(&format!("\\{sign}"), &sign.to_string())),
    });
    own.zip(path.strip_prefix("~").ok()).map(|(own, below)| own.iter().chain(below).collect()).unwrap_or(path)
}

/// Pictures, Documents or Desktop in the user's `own` folder, or where Windows has moved it, as into OneDrive.
pub fn usual_folder(own: &Path, name: &str) -> PathBuf {
    #[cfg(windows)]
    if let Some(moved) = crate::win32::known_folder(name).filter(|_| env::home_dir().as_deref() == Some(own))
    {
        return moved;
    }
    own.join(name).components().collect()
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

    #[test]
    fn a_pasted_path_loses_its_wrapping() {
        let own = Path::new("/home/ada");
        for typed in [
            "~/Tom & Jo ",
            "\"/home/ada/Tom & Jo\" ",
            "“~/Tom & Jo”",
            if cfg!(windows) { "~/Tom & Jo\"" } else { r"~/Tom\ \&\ Jo" },
        ] {
            assert_eq!(unwrapped(typed, Some(own)), own.join("Tom & Jo"), "{typed}");
        }
        assert!(unwrapped("file:///home/Tom%20Jo", None).ends_with("home/Tom Jo"));
        for typed in ["~ada", "/a/~", "'til dawn", r"/back\slash", "-"] {
            assert_eq!(unwrapped(typed, Some(own)), Path::new(typed));
        }
    }

    #[test]
    #[cfg(unix)]
    fn a_folder_with_a_backslash_in_its_name_keeps_it() {
        let top = tempfile::tempdir().unwrap();
        assert_eq!(unwrapped(r"'/Anna'\''s'", None), Path::new("/Anna's"));
        let odd = top.path().join(r"a\ b");
        assert_eq!(as_typed(odd.join("new")), top.path().join("a b/new"));
        std::fs::create_dir(&odd).unwrap();
        assert_eq!(as_typed(odd.join("new")), odd.join("new"));
    }
}
