//! What is left out by its name: the owner's patterns, and a fixed list of caches, bins and unfinished files.

use std::ffi::OsStr;

use ignore::gitignore::{Gitignore, GitignoreBuilder};
use safelight_core::files::clutter::{BINS, NAMES, UNFINISHED, bin, is_system_folder, is_unfinished, litter};

use crate::tree::{has_ending, last_name, locked_by_capture_one, package};

pub const SYSTEM: &str = "used by the operating system";
pub const HIDDEN: &str = "hidden";
pub const BY_THE_OWNER: &str = "by your patterns";

/// Folders that editors fill again by themselves: how their paths end, and the rule. Not every `.lrdata` is a cache: Lightroom keeps
/// the originals from phones in `Mobile Downloads.lrdata`.
const CACHES: [(&str, &str); 5] = [
    ("Previews.lrdata", "among Lightroom's previews"),
    ("Helper.lrdata", "among Lightroom's previews"),
    ("Sync.lrdata", "among Lightroom's previews"),
    ("CaptureOne/Cache", "among Capture One's previews"),
    (".cocatalog/Cache", "among Capture One's previews"),
];

/// The owner's patterns for one folder, in the syntax of gitignore.
#[derive(Clone, Default)]
pub struct Exclusions(Option<Gitignore>);

impl Exclusions {
    /// Fails with a sentence about the pattern that is none.
    pub fn new(patterns: &[String]) -> Result<Self, String> {
        let mut builder = GitignoreBuilder::new(".");
        for pattern in patterns {
            builder.add_line(None, pattern).map_err(|error| error.to_string())?;
        }
        Ok(Self(Some(builder.build().map_err(|error| error.to_string())?)))
    }

    /// Whether one of the owner's patterns matches `path`, with or without `!`.
    pub fn matches(&self, path: &[u8], is_folder: bool) -> bool {
        self.0.as_ref().is_some_and(|own| !own.matched(&*String::from_utf8_lossy(path), is_folder).is_none())
    }

    /// The rule that leaves `path` out. A pattern with `!` goes before the fixed list.
    pub fn rule(&self, path: &[u8], is_folder: bool) -> Option<&'static str> {
        match self.0.as_ref().map(|own| own.matched(&*String::from_utf8_lossy(path), is_folder)) {
            Some(ignore::Match::Ignore(_)) => Some(BY_THE_OWNER),
            Some(ignore::Match::Whitelist(_)) => None,
            _ => fixed_rule(path, is_folder),
        }
    }
}

fn fixed_rule(path: &[u8], is_folder: bool) -> Option<&'static str> {
    let text = String::from_utf8_lossy(last_name(path));
    let name = OsStr::new(&*text);
    if litter(name).is_some() || (is_folder && (is_system_folder(name) || bin(name).is_some())) {
        Some(SYSTEM)
    } else if !is_folder && (is_unfinished(&text) || locked_by_capture_one(path).is_some()) {
        Some("temporary, such as .part, .tmp or .lock")
    } else if text.starts_with('.') && !(is_folder && package(path).is_some()) {
        Some(HIDDEN)
    } else {
        CACHES.iter().find(|(ending, _)| is_folder && has_ending(path, ending)).map(|(_, rule)| *rule)
    }
}

/// The fixed list, a line for each kind.
pub fn fixed_list() -> Vec<String> {
    let systems = std::collections::BTreeSet::from_iter(
        NAMES.into_iter().chain(BINS).filter(|name| !name.starts_with('.')),
    );
    vec![
        format!("Editors' caches: {}", CACHES.map(|(ending, _)| format!("*{ending}")).join(", ")),
        format!("System trash and temporary files: {}", Vec::from_iter(systems).join(", ")),
        format!("Unfinished files: {}", UNFINISHED.map(|ending| format!("*{ending}")).join(", ")),
        "Hidden files and folders, such as .Trashes".into(),
    ]
}

/// The pattern for this path alone.
pub fn literal(path: &[u8]) -> String {
    format!("/{}", escape(&String::from_utf8_lossy(path), r"\*?[]{}"))
}

/// The pattern for a path in which only `*` and `?` are wildcards.
pub fn with_wildcards(path: &[u8]) -> String {
    format!("/{}", escape(&String::from_utf8_lossy(path), r"\[]{}"))
}

/// Builds a pattern that matches `typed` at any depth, with brackets taken literally. `None` if `typed` is empty.
pub fn loosely(typed: &str) -> Option<String> {
    let names = typed.trim().trim_start_matches("./").replace('\\', "/");
    let escaped = escape(names.trim_start_matches('/'), "[]{}");
    (!escaped.is_empty()).then(|| format!("**/{escaped}"))
}

fn escape(text: &str, signs: &str) -> String {
    text.chars()
        .flat_map(|letter| signs.contains(letter).then_some('\\').into_iter().chain([letter]))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_owner_adds_to_the_fixed_list_and_takes_from_it() {
        let rules = Exclusions::new(&["/Scratch/", "*.psb", "!.notes"].map(String::from)).unwrap();
        for folder in [
            "Scratch",
            "$RECYCLE.BIN",
            ".Trash-1000",
            "a/#recycle",
            "lost+found",
            "a/CaptureOne/Cache",
            "M Previews.lrdata",
        ] {
            assert!(rules.rule(folder.as_bytes(), true).is_some(), "{folder}");
        }
        for folder in [
            "a/Scratch",
            "Cache",
            "a/CaptureOne/Settings166",
            "M.lrcat-data",
            "Mobile Downloads.lrdata",
            "Lost+Found",
            "Recycler",
        ] {
            assert_eq!(rules.rule(folder.as_bytes(), true), None, "{folder}");
        }
        let files = ["a/b.psb", "a.CR3.part", "._a.CR3", ".notes", "Scratch"];
        assert_eq!(
            files.map(|file| rules.rule(file.as_bytes(), false).is_some()),
            [true, true, true, false, false]
        );
        assert!(rules.rule(b"M.cocatalog/writelock", false).is_some());
        assert_eq!(rules.rule(b"Notes/writelock", false), None);
        assert!(Exclusions::new(&["{a".into()]).is_err());
    }

    #[test]
    fn names_with_signs_of_the_syntax_have_a_pattern() {
        let matches =
            |pattern: String, path: &str| Exclusions::new(&[pattern]).unwrap().matches(path.as_bytes(), true);
        for (typed, path) in [
            ("Export/Web/", "Job/Export/Web"),
            (r"Export\Web", "Job/Export/Web"),
            ("Final [print]/", "Job/Final [print]"),
            ("#1 picks/", "Job/#1 picks"),
            ("./Scratch", "Job/Scratch"),
        ] {
            assert!(!matches(typed.into(), path) && matches(loosely(typed).unwrap(), path), "{typed}");
        }
        assert!(matches(with_wildcards(b"[old]/*.tif"), "[old]/a.tif"));
        assert!(!matches(literal(b"[old]/*.tif"), "[old]/a.tif"));
    }
}
