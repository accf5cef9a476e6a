//! Any path that a catalog may name, made into one that is safe to create below a folder.
//!
//! A catalog is written by a member, and a member may be hostile or broken. What would leave the folder or
//! cannot exist (`..`, an absolute path, NUL, an empty or over-long name) is always made safe. What only some
//! file systems refuse (`CON`, `a:b`, a trailing dot) is kept as it was wherever the target can hold it: the
//! photographer's own names come back byte for byte. Names that differ only in case or Unicode form are no
//! matter of this page: [`crate::restore`] never replaces a file, whatever the file system takes for the same
//! name.

use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use safelight_core::files::split;
use safelight_folders::names::{MAX_NAME, cut, fit, tame};
use safelight_platform::path::{from_vec, portable};

/// Most folders above a file; the ones between the first and the last few are folded into one.
const MAX_FOLDERS: usize = 128;
/// A path of plain names: no root, no `.`, no `..`, nothing empty, at least a file name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SafePath {
    /// Folders from the outside in.
    pub folders: Vec<OsString>,
    /// The file's name.
    pub name: OsString,
    /// Whether anything had to be changed.
    pub changed: bool,
}

impl SafePath {
    /// Makes `path` safe. With `windows`, also by the rules of FAT, NTFS and SMB.
    pub fn new(path: &[u8], windows: bool) -> Self {
        let given: Vec<&[u8]> = path.split(|b| *b == b'/').collect();
        let mut parts: Vec<Vec<u8>> =
            given.iter().filter(|part| !part.is_empty() && **part != b".").map(|part| plain(part)).collect();
        if parts.is_empty() {
            parts.push(b"unnamed".to_vec());
        }
        fold_deep(&mut parts);
        let mut parts: Vec<OsString> =
            parts.into_iter().map(|part| from_vec(fit(if windows { tame(&part) } else { part }))).collect();
        let changed =
            parts.len() != given.len() || parts.iter().zip(&given).any(|(p, g)| p.as_encoded_bytes() != *g);
        let name = parts.pop().unwrap_or_else(|| OsString::from("unnamed"));
        Self { folders: parts, name, changed }
    }

    /// The path with `/` between its names, on every system.
    pub fn to_bytes(&self) -> Vec<u8> {
        portable(&self.to_path()).into_owned()
    }

    /// The path as one piece, relative.
    pub fn to_path(&self) -> PathBuf {
        self.folders.iter().chain([&self.name]).collect()
    }
}

/// `name` as the `attempt`-th name beside a file that is in the way: `DSC1 (restored).NEF`, `DSC1 (restored
/// 2).NEF`.
pub fn beside(name: &OsStr, attempt: u32) -> OsString {
    let mark = match attempt {
        0 => return name.to_owned(),
        1 => " (restored)".to_owned(),
        n => format!(" (restored {n})"),
    };
    let (stem, ending) = split(name.as_encoded_bytes());
    let room = MAX_NAME - mark.len() - ending.len();
    from_vec([cut(stem, room), mark.as_bytes(), ending].concat())
}

/// A name as the strictest file systems take it.
pub fn tame_name(name: &OsStr) -> OsString {
    from_vec(fit(tame(name.as_encoded_bytes())))
}

/// One component without what no file system can hold, and without a way up.
fn plain(part: &[u8]) -> Vec<u8> {
    if part == b".." {
        return b"(up)".to_vec();
    }
    part.iter().map(|b| if *b == 0 { b'_' } else { *b }).collect()
}

/// Folds the middle of a path that is nested too deep into one folder named by its hash.
fn fold_deep(parts: &mut Vec<Vec<u8>>) {
    if parts.len() <= MAX_FOLDERS + 1 {
        return;
    }
    let keep = MAX_FOLDERS / 2;
    let middle: Vec<Vec<u8>> = parts.drain(keep..parts.len() - keep).collect();
    let mark = format!("(folded {})", &blake3::hash(&middle.join(&b'/')).to_hex()[..16]);
    parts.insert(keep, mark.into_bytes());
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn safe(path: &[u8], windows: bool) -> (String, bool) {
        let path = SafePath::new(path, windows);
        (String::from_utf8_lossy(&path.to_bytes()).into_owned(), path.changed)
    }

    #[cfg(unix)]
    #[test]
    fn ordinary_names_stay() {
        for path in
            ["DCIM/100/a.NEF", "CON.jpg", "a:b.jpg", "trailing.", "back\\slash", ".hidden", "...", "a b/ c "]
        {
            assert_eq!(safe(path.as_bytes(), false), (path.to_owned(), false), "{path}");
        }
        let latin = SafePath::new(b"caf\xe9.jpg", false);
        assert_eq!((latin.name.as_encoded_bytes(), latin.changed), (&b"caf\xe9.jpg"[..], false));
    }

    #[test]
    fn what_would_leave_is_made_safe() {
        for (path, want) in [
            ("../../etc/passwd", "(up)/(up)/etc/passwd"),
            ("/etc/passwd", "etc/passwd"),
            ("a/./b//c", "a/b/c"),
            ("a/", "a"),
            ("", "unnamed"),
            ("/", "unnamed"),
            ("..", "(up)"),
            (".", "unnamed"),
            ("a\0b", "a_b"),
        ] {
            assert_eq!(safe(path.as_bytes(), false), (want.to_owned(), true), "{path:?}");
        }
    }

    #[test]
    fn strict_targets_get_tame_names() {
        for (path, want) in [
            ("CON", "_CON"),
            ("con.jpg", "_con.jpg"),
            ("nul .txt", "_nul .txt"),
            ("COM1/LPT9.x", "_COM1/_LPT9.x"),
            ("a:b?.jpg", "a_b_.jpg"),
            ("CONIN$/COM¹.jpg", "_CONIN$/_COM¹.jpg"),
            (r"..\up", ".._up"),
            ("end.", "end_"),
            ("end ", "end_"),
            ("tab\tnew\nline", "tab_new_line"),
        ] {
            assert_eq!(safe(path.as_bytes(), true), (want.to_owned(), true), "{path:?}");
        }
        assert_eq!(safe("COM10.console".as_bytes(), true), ("COM10.console".to_owned(), false));
    }

    #[test]
    fn long_names_keep_their_ending_and_stay_two() {
        let (a, b) = (format!("{}1.NEF", "é".repeat(200)), format!("{}2.NEF", "é".repeat(200)));
        let (a, b) = (SafePath::new(a.as_bytes(), false), SafePath::new(b.as_bytes(), false));
        assert!(a.changed && a.name != b.name);
        for name in [&a.name, &b.name, &beside(&a.name, 12)] {
            assert!(name.len() <= MAX_NAME && name.to_str().is_some_and(|n| n.ends_with(".NEF")));
        }
    }

    #[test]
    fn a_suffix_goes_before_the_ending() {
        assert_eq!(beside(OsStr::new("DSC1.NEF"), 0), "DSC1.NEF");
        assert_eq!(beside(OsStr::new("DSC1.NEF"), 1), "DSC1 (restored).NEF");
        assert_eq!(beside(OsStr::new(".hidden"), 2), ".hidden (restored 2)");
    }

    proptest! {
        #[test]
        fn every_path_becomes_plain_names(path in prop::collection::vec(any::<u8>(), 0..2000), windows: bool) {
            let windows = windows || cfg!(windows);
            let safe = SafePath::new(&path, windows);
            for part in safe.folders.iter().chain([&safe.name]) {
                let bytes = part.as_encoded_bytes();
                prop_assert!(!bytes.is_empty() && bytes.len() <= MAX_NAME);
                prop_assert!(bytes != b"." && bytes != b".." && !bytes.contains(&b'/') && !bytes.contains(&0));
            }
            prop_assert!(safe.folders.len() <= MAX_FOLDERS);
            prop_assert_eq!(safe.changed, safe.to_bytes() != path);
            // Safe names are safe: a second pass changes nothing.
            let again = SafePath::new(&safe.to_bytes(), windows);
            prop_assert!(!again.changed);
        }

        #[test]
        fn depth_is_bounded(depth in 0usize..600) {
            let path = "d/".repeat(depth) + "file.jpg";
            let safe = SafePath::new(path.as_bytes(), false);
            prop_assert!(safe.folders.len() <= MAX_FOLDERS);
            prop_assert_eq!(safe.name, "file.jpg");
        }
    }
}
