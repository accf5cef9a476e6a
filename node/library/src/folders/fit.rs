//! Files from another system or drive, under names that the working folder can hold. No name leads out of it, and no two become one.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use safelight_common::clutter::INCOMING;
use safelight_common::{Failure, blocking};
use safelight_core::files::history::Tree;
use safelight_core::files::split;
use safelight_engine::settings::working_folder;
use safelight_platform::device::has_windows_names;
use safelight_proto::journal::{Item, Presence};
use safelight_store::db::working::WorkingFile;

use crate::context::Library;
use crate::destination::names::{self, MAX_NAME};
use crate::naming::caseless;
use crate::store::with_store;

/// The `tree` for the working folder, and a line for each file that has another path there.
pub async fn fitted(library: &Library, tree: Tree) -> (Tree, Vec<String>) {
    let folder = working_folder(&library.engine.store).unwrap_or_default();
    blocking(move || Rules::of(&folder).fit(tree)).await
}

/// Gives the files that are `coming` back paths that the working folder can hold, and records those: it may have moved to another
/// kind of drive. Also returns a line for each new path.
pub async fn fit_records(
    library: &Library,
    mut coming: Vec<WorkingFile>,
) -> Result<(Vec<WorkingFile>, Vec<String>), Failure> {
    let folder = working_folder(&library.engine.store).unwrap_or_default();
    let rules = blocking(move || Rules::of(&folder)).await;
    if coming.iter().all(|file| !rules.folds && rules.holds_path(&file.path)) {
        return Ok((coming, Vec::new()));
    }
    let mut fillings = library.working.lock().await;
    *fillings += 1;
    with_store(&library.engine, move |store| {
        let (mut noted, mut gone, mut renamed) = (Vec::new(), Vec::new(), Vec::new());
        for (at, path) in rules.new_paths(&coming, &store.working_files(|_| true)?) {
            renamed.push(told(&coming[at].path, &path));
            gone.push(std::mem::replace(&mut coming[at].path, path));
            noted.push(coming[at].clone());
        }
        store.note_working_files(&noted, &gone).map(|()| (coming, renamed))
    })
    .await
}

fn told(old: &[u8], new: &[u8]) -> String {
    format!("{} as {}", String::from_utf8_lossy(old), String::from_utf8_lossy(new))
}

#[derive(Clone, Copy)]
struct Rules {
    are_windows: bool,
    /// Names that differ in case or Unicode form alone are one.
    folds: bool,
}

impl Rules {
    fn of(working: &Path) -> Self {
        let are_windows = has_windows_names(working).unwrap_or(false);
        Self { are_windows, folds: are_windows || working.join(INCOMING.to_uppercase()).exists() }
    }

    /// Drives that fold names keep them as text, and count its UTF-16 units.
    fn holds(self, name: &[u8]) -> bool {
        match str::from_utf8(name) {
            _ if !self.folds => name.len() <= MAX_NAME,
            Ok(text) => {
                text.encode_utf16().count() <= MAX_NAME && !(self.are_windows && names::tame(name) != name)
            }
            Err(_) => false,
        }
    }

    fn holds_path(self, path: &[u8]) -> bool {
        path == super::TOP || path.split(|byte| *byte == b'/').all(|name| self.holds(name))
    }

    /// `name`, or the nearest one that is held.
    fn held(self, name: &[u8]) -> Vec<u8> {
        if self.holds(name) { name.to_vec() } else { names::fit(names::tame(name)) }
    }

    fn key(self, path: &[u8]) -> Vec<u8> {
        if self.folds { caseless(path).into() } else { path.to_vec() }
    }

    /// Paths that no `known` file has, by their index, for the `coming` files whose own are refused or taken by a twin.
    fn new_paths(self, coming: &[WorkingFile], known: &[WorkingFile]) -> Vec<(usize, Vec<u8>)> {
        let there = known.iter().filter(|file| file.presence == Presence::There);
        let mut owners: HashMap<_, _> = there.map(|file| (self.key(&file.path), &file.path)).collect();
        let taken = known.iter().map(|file| self.key(&file.path)).collect();
        let (mut given, mut new) = (Given { rules: self, paths: HashMap::new(), taken }, Vec::new());
        for (at, WorkingFile { path, .. }) in coming.iter().enumerate() {
            if !self.holds_path(path) || *owners.entry(self.key(path)).or_insert(path) != path {
                let mut names = path.split(|byte| *byte == b'/');
                let name = names.next_back().unwrap_or_default();
                let folder = names.flat_map(|name| self.held(name).into_iter().chain(*b"/")).collect();
                new.push((at, given.claim(folder, name)));
            }
        }
        new
    }

    fn fit(self, tree: Tree) -> (Tree, Vec<String>) {
        if !self.folds && tree.keys().all(|path| self.holds_path(path)) {
            return (tree, Vec::new());
        }
        let presence =
            |item: &Item| if let Item::File(file) = item { file.presence } else { Presence::There };
        // What lay there under a name that can stay has the first right to it.
        let mut items: Vec<_> = tree.into_iter().collect();
        items.sort_by_cached_key(|(path, item)| (!self.holds_path(path), presence(item) != Presence::There));
        let (mut given, mut renamed) =
            (Given { rules: self, paths: HashMap::new(), taken: HashSet::new() }, Vec::new());
        let fit = |(path, item): (Vec<u8>, Item)| {
            let new = if path == super::TOP { path.clone() } else { given.path(&path) };
            if new != path
                && matches!(item, Item::File(_))
                && matches!(presence(&item), Presence::There | Presence::Missing)
            {
                renamed.push(told(&path, &new));
            }
            (new, item)
        };
        (items.into_iter().map(fit).collect(), renamed)
    }
}

/// The new paths that were given out.
struct Given {
    rules: Rules,
    /// By the old ones.
    paths: HashMap<Vec<u8>, Vec<u8>>,
    /// By their keys.
    taken: HashSet<Vec<u8>>,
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

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use safelight_proto::id::Hash;
    use safelight_proto::journal::FileItem;

    use super::*;
    use crate::folders::files;
    use crate::folders::record::record_from;

    const LINUX: Rules = Rules { are_windows: false, folds: false };
    const MAC: Rules = Rules { are_windows: false, folds: true };
    const WINDOWS: Rules = Rules { are_windows: true, folds: true };

    fn tree<'a>(paths: impl IntoIterator<Item = &'a str>) -> Tree {
        let file = |path: &str| FileItem {
            bytes: 1,
            head: [0; 16],
            hash: Hash::of(path.as_bytes()),
            modified_ns: 0,
            rights: None,
            shoot: String::new(),
            name: path.into(),
            presence: Presence::There,
            is_guest: false,
        };
        paths.into_iter().map(|path| (path.into(), Item::File(file(path)))).collect()
    }

    #[test]
    fn only_names_that_the_drive_cannot_hold_change_and_each_is_told() {
        let paths =
            ["NUL", r"..\up", "a:b", "a_b", "Inc./1.CR3", "Sel/1.jpg", "sel/1.jpg", "Zoe\u{308}", "Zo\u{eb}"];
        let renamed = |rules: Rules| rules.fit(tree(paths)).1;
        assert_eq!(renamed(LINUX), [""; 0]);
        let twins = ["Zo\u{eb} as Zo\u{eb} (2)", "sel/1.jpg as sel (2)/1.jpg"];
        assert_eq!(renamed(MAC), twins);
        let tamed = [r"..\up as .._up", "Inc./1.CR3 as Inc_/1.CR3", "NUL as _NUL", "a:b as a_b (2)"];
        assert_eq!(renamed(WINDOWS), [&twins[..], &tamed].concat());
        let long = "写".repeat(100) + ".CR3";
        assert_eq!([LINUX, MAC, WINDOWS].map(|rules| rules.fit(tree([&*long])).1.len()), [1, 0, 0]);
    }

    #[test]
    fn a_file_that_comes_back_takes_the_path_of_no_other() {
        let records = |paths: &[&str], presence| -> Vec<_> {
            files(&tree(paths.iter().copied()))
                .map(|(path, file)| WorkingFile { presence, ..record_from(path, file) })
                .collect()
        };
        let coming = records(&["Inc./a:b", "sel/1.jpg", "sel/2.jpg"], Presence::Missing);
        let known = [
            records(&["Sel/1.jpg"], Presence::There),
            records(&["Inc_/a_b"], Presence::Removed),
            coming.clone(),
        ]
        .concat();
        assert_eq!(LINUX.new_paths(&coming, &known), []);
        assert_eq!(
            WINDOWS.new_paths(&coming, &known),
            [(0, "Inc_/a_b (2)".into()), (1, "sel/1 (2).jpg".into())]
        );
    }

    proptest! {
        #[test]
        fn no_file_is_lost_and_a_second_pass_changes_nothing(
            paths in prop::collection::btree_set(r"([aA:_\\.]{1,2}/){0,2}([aA:_]{1,2}( \(2\))?\.?|x{300})", 1..30),
        ) {
            for rules in [LINUX, MAC, WINDOWS] {
                let (fitted, _) = rules.fit(tree(paths.iter().map(String::as_str)));
                prop_assert_eq!(fitted.keys().map(|path| rules.key(path)).collect::<HashSet<_>>().len(), paths.len());
                prop_assert!(rules.fit(fitted).1.is_empty());
            }
        }
    }
}
