//! Names that a drive can hold, for files from another system or drive. No two of them become one.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::{split, with_mark};
use safelight_proto::journal::{Item, Presence};
use unicode_normalization::UnicodeNormalization;

use crate::tree::{Path, Tree, is_tombstone};

/// Longest name of one file or folder, in bytes, as all common file systems have it.
pub const MAX_NAME: usize = 255;
/// Longest ending that is kept when a name is cut, dot included.
const MAX_ENDING: usize = 16;

/// An old path and the new one.
pub type Renamed = (Path, Path);

/// Normalizes a shoot's name for comparison: NFC, trimmed.
pub fn normal_name(name: &str) -> String {
    name.trim().nfc().collect()
}

/// What a drive makes of names.
#[derive(Debug, Clone, Copy, Default)]
pub struct NameRules {
    pub are_windows: bool,
    /// Names that differ in case or Unicode form alone are one.
    pub folds: bool,
}

impl NameRules {
    /// Drives that fold names keep them as text, and count its UTF-16 units.
    fn holds(self, name: &[u8]) -> bool {
        match str::from_utf8(name) {
            _ if !self.folds => name.len() <= MAX_NAME,
            Ok(text) => text.encode_utf16().count() <= MAX_NAME && !(self.are_windows && tame(name) != name),
            Err(_) => false,
        }
    }

    fn holds_path(self, path: &[u8]) -> bool {
        path.split(|byte| *byte == b'/').all(|name| self.holds(name))
    }

    /// `name`, or the nearest one that is held.
    fn held(self, name: &[u8]) -> Vec<u8> {
        if self.holds(name) { name.to_vec() } else { fit(tame(name)) }
    }

    pub fn key(self, path: &[u8]) -> Vec<u8> {
        if self.folds { caseless(path).into() } else { path.to_vec() }
    }

    /// `path`, or the nearest one that is held.
    pub fn held_path(self, path: &[u8]) -> Path {
        Vec::from_iter(path.split(|byte| *byte == b'/').map(|name| self.held(name))).join(&b'/')
    }

    /// The tree for this drive, and the files that have other paths in it.
    pub fn fit(self, tree: Tree) -> (Tree, Vec<Renamed>) {
        if !self.folds && tree.keys().all(|path| is_tombstone(path) || self.holds_path(path)) {
            return (tree, Vec::new());
        }
        let presence =
            |item: &Item| if let Item::File(file) = item { file.presence } else { Presence::There };
        // What lay there under a name that can stay has the first right to it.
        let mut items: Vec<_> = tree.into_iter().collect();
        items.sort_by_cached_key(|(path, item)| (!self.holds_path(path), presence(item) != Presence::There));
        let (mut given, mut renamed) =
            (Given { rules: self, paths: BTreeMap::new(), taken: BTreeSet::new() }, Vec::new());
        let fit = |(path, item): (Vec<u8>, Item)| {
            let new = if is_tombstone(&path) { path.clone() } else { given.path(&path) };
            if new != path
                && matches!(item, Item::File(_))
                && matches!(presence(&item), Presence::There | Presence::Missing)
            {
                renamed.push((path, new.clone()));
            }
            (new, item)
        };
        (items.into_iter().map(fit).collect(), renamed)
    }
}

/// The new paths that were given out.
struct Given {
    rules: NameRules,
    /// By the old ones.
    paths: BTreeMap<Vec<u8>, Vec<u8>>,
    /// By their keys.
    taken: BTreeSet<Vec<u8>>,
}

impl Given {
    fn path(&mut self, old: &[u8]) -> Vec<u8> {
        let (mut new, mut end) = (Vec::new(), 0);
        for name in old.split(|byte| *byte == b'/') {
            let so_far = &old[..end + name.len()];
            new = match self.paths.get(so_far) {
                Some(known) => known.clone(),
                None => self.claim(if end == 0 { new } else { [&new[..], b"/"].concat() }, name),
            };
            self.paths.entry(so_far.to_vec()).or_insert_with(|| new.clone());
            end += name.len() + 1;
        }
        new
    }

    fn claim(&mut self, folder: Vec<u8>, name: &[u8]) -> Vec<u8> {
        let (stem, ending) = split(name);
        let numbered = (2_u64..).map(|number| [stem, format!(" ({number})").as_bytes(), ending].concat());
        let mut paths = std::iter::once(name.to_vec())
            .chain(numbered)
            .map(|name| [&folder[..], &self.rules.held(&name)].concat());
        paths.find(|path| self.taken.insert(self.rules.key(path))).expect("numbers do not run out")
    }
}

/// `path`, and then the paths beside it: `a (other 2).jpg` and so on. Gives the first that `is_free`.
pub fn beside(path: &[u8], mut is_free: impl FnMut(&[u8]) -> bool) -> Path {
    let (stem, ending) = split(path);
    let marked = (2_u64..).map(|number| [&with_mark(stem, &format!(" (other {number})")), ending].concat());
    [path.to_vec()].into_iter().chain(marked).find(|path| is_free(path)).expect("numbers do not run out")
}

/// The same for names that differ in case or Unicode form alone.
pub fn caseless(name: &[u8]) -> String {
    match String::from_utf8_lossy(name).to_lowercase() {
        lower if lower.is_ascii() => lower,
        lower => lower.nfc().collect(),
    }
}

/// Windows' rules: no `<>:"|?*\` or control characters, no trailing dot or space, no device names, text only.
pub fn tame(part: &[u8]) -> Vec<u8> {
    let mut text: String = String::from_utf8_lossy(part)
        .chars()
        .map(|c| if c.is_control() || r#"<>:"|?*\"#.contains(c) { '_' } else { c })
        .collect();
    if text.ends_with(['.', ' ']) {
        text.pop();
        text.push('_');
    }
    let stem = text.split('.').next().unwrap_or_default().trim_end().to_ascii_uppercase();
    let numbered = |device: &str| {
        stem.strip_prefix(device)
            .and_then(|n| n.parse().ok())
            .is_some_and(|n| "0123456789¹²³".contains::<char>(n))
    };
    let device = ["CON", "PRN", "AUX", "NUL", "CONIN$", "CONOUT$"].contains(&stem.as_str())
        || numbered("COM")
        || numbered("LPT");
    if device { format!("_{text}").into_bytes() } else { text.into_bytes() }
}

/// Cuts an over-long name, keeping its ending, with a mark from its hash so that two long names stay two.
pub fn fit(part: Vec<u8>) -> Vec<u8> {
    if part.len() <= MAX_NAME {
        return part;
    }
    let mark = format!("~{}", &blake3::hash(&part).to_hex()[..8]);
    let (stem, ending) = split_ending(&part);
    [cut(stem, MAX_NAME - mark.len() - ending.len()), mark.as_bytes(), ending].concat()
}

/// The stem and the ending with its dot; a leading dot starts no ending.
fn split_ending(name: &[u8]) -> (&[u8], &[u8]) {
    match name.iter().rposition(|b| *b == b'.') {
        Some(at) if at > 0 && name.len() - at <= MAX_ENDING => name.split_at(at),
        _ => (name, &[]),
    }
}

/// At most `room` bytes from the start, never inside a UTF-8 character.
pub fn cut(stem: &[u8], room: usize) -> &[u8] {
    if stem.len() <= room {
        return stem;
    }
    let inside = |at: usize| stem[at] & 0xc0 == 0x80;
    let end = (room.saturating_sub(3)..=room).rev().find(|at| !inside(*at)).unwrap_or(room);
    &stem[..end]
}

/// Stems that were given out. Upper and lower case do not tell two apart: on a Mac they would be one.
#[derive(Default)]
pub struct Stems {
    given: BTreeSet<String>,
    /// How many were tried for each that was wanted.
    tried: BTreeMap<String, u64>,
}

impl Stems {
    /// The stem that is `wanted`, or the first with a number behind it that is free.
    pub fn claim(&mut self, wanted: &[u8], mut is_free: impl FnMut(&[u8]) -> bool) -> Vec<u8> {
        let tried = self.tried.entry(caseless(wanted)).or_default();
        loop {
            *tried += 1;
            let stem = if *tried == 1 { wanted.to_vec() } else { with_mark(wanted, &format!(" ({tried})")) };
            if is_free(&stem) && self.given.insert(caseless(&stem)) {
                return stem;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use safelight_proto::journal::FileItem;

    use super::*;

    const LINUX: NameRules = NameRules { are_windows: false, folds: false };
    const MAC: NameRules = NameRules { are_windows: false, folds: true };
    const WINDOWS: NameRules = NameRules { are_windows: true, folds: true };

    fn tree<'a>(paths: impl IntoIterator<Item = &'a str>) -> Tree {
        paths.into_iter().map(|path| (path.into(), Item::File(FileItem::default()))).collect()
    }

    #[test]
    fn only_names_that_the_drive_cannot_hold_change_and_each_is_told() {
        let paths =
            ["NUL", r"..\up", "a:b", "a_b", "Inc./1.CR3", "Sel/1.jpg", "sel/1.jpg", "Zoe\u{308}", "Zo\u{eb}"];
        let told = |(old, new): Renamed| String::from_utf8([old, new].join(&b" as "[..])).unwrap();
        let renamed = |rules: NameRules| Vec::from_iter(rules.fit(tree(paths)).1.into_iter().map(told));
        assert_eq!(renamed(LINUX), [""; 0]);
        let twins = ["Zo\u{eb} as Zo\u{eb} (2)", "sel/1.jpg as sel (2)/1.jpg"];
        assert_eq!(renamed(MAC), twins);
        let tamed = [r"..\up as .._up", "Inc./1.CR3 as Inc_/1.CR3", "NUL as _NUL", "a:b as a_b (2)"];
        assert_eq!(renamed(WINDOWS), [&twins[..], &tamed].concat());
        let long = "写".repeat(100) + ".CR3";
        assert_eq!([LINUX, MAC, WINDOWS].map(|rules| rules.fit(tree([&*long])).1.len()), [1, 0, 0]);
    }

    proptest! {
        #[test]
        fn no_file_is_lost_and_a_second_pass_changes_nothing(
            paths in prop::collection::btree_set(r"([aA:_\\.]{1,2}/){0,2}([aA:_]{1,2}( \(2\))?\.?|x{300})", 1..30),
        ) {
            for rules in [LINUX, MAC, WINDOWS] {
                let (fitted, _) = rules.fit(tree(paths.iter().map(String::as_str)));
                prop_assert_eq!(fitted.keys().map(|path| rules.key(path)).collect::<BTreeSet<_>>().len(), paths.len());
                prop_assert!(rules.fit(fitted).1.is_empty());
            }
        }
    }
}
