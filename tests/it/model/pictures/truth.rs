//! What the photographer made, and so what the law asks for.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::support::tree;

pub type Content = [u8; 32];
pub type Folder = BTreeMap<PathBuf, Content>;

#[derive(Default)]
pub struct Truth {
    names: BTreeMap<Content, String>,
    /// The save that may stand in for a content.
    edits: BTreeMap<Content, Content>,
    /// Exports that she has saved others over.
    pub overwritten: BTreeSet<Content>,
    /// Made since all was last called safe.
    pending: BTreeSet<Content>,
    safe: BTreeSet<Content>,
    /// The working folder when all was last called safe, but for what she has moved or written over since.
    pub folder: Folder,
}

pub fn content(path: &Path) -> Content {
    blake3::hash(&std::fs::read(path).expect("readable")).into()
}

pub fn folder(root: &Path) -> Folder {
    let files = tree(root).into_iter().filter(|(path, _)| !path.to_string_lossy().starts_with(".safelight"));
    files.map(|(path, (_, content))| (path, content)).collect()
}

impl Truth {
    pub fn made(&mut self, path: &Path, step: usize, edit_of: Option<Content>) {
        let new = content(path);
        self.names.insert(new, format!("{} of step {step}", path.file_name().expect("a file").display()));
        self.edits.extend(edit_of.map(|old| (old, new)));
        self.pending.insert(new);
    }

    pub fn all_is_safe(&mut self, folder: Folder) {
        self.safe.append(&mut self.pending);
        self.folder = folder;
    }

    fn with_edits(&self, content: Content) -> impl Iterator<Item = Content> {
        std::iter::successors(Some(content), |content| self.edits.get(content).copied())
    }

    pub fn name(&self, content: &Content) -> &str {
        self.names.get(content).map_or("a file that nobody made", String::as_str)
    }

    /// What is due and not among the files that came `back`.
    pub fn lacking(&self, back: &BTreeSet<Content>, edits_stand_in: bool) -> Vec<Content> {
        let most = if edits_stand_in { usize::MAX } else { 1 };
        let is_back = |due: Content| self.with_edits(due).take(most).any(|one| back.contains(&one));
        self.safe.iter().copied().filter(|due| !is_back(*due)).collect()
    }

    /// A loss is told once, so that it does not hide the next.
    pub fn write_off(&mut self, lost: &[Content]) {
        self.safe.retain(|content| !lost.contains(content));
    }

    /// The paths that have neither their own bytes nor a later save of them.
    pub fn wrong_in(&self, found: &Folder) -> Vec<String> {
        let judge = |(path, own): (&PathBuf, &Content)| match found.get(path) {
            Some(has) if self.with_edits(*own).any(|one| one == *has) => None,
            Some(has) => Some(format!("{} has {}, not {}", path.display(), self.name(has), self.name(own))),
            None => self.safe.contains(own).then(|| format!("{} is missing", path.display())),
        };
        self.folder.iter().filter_map(judge).collect()
    }
}
