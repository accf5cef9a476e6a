//! What there is to take in: totals first, then one source after the other.
//!
//! The folders are walked twice, so that a card with a million files takes no more memory than one with ten.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use safelight_common::notice::public;
use safelight_common::{Notice, notice};
use safelight_platform::path::portable;
use safelight_proto::limit::{PATH_MAX, THUMBNAIL_BYTES};

use crate::walk::{Entry, Kind, Skip, walk, walk_except};

/// Files and bytes, as of now.
#[derive(Debug, Clone, Copy, Default)]
pub struct Totals {
    pub files: u64,
    pub bytes: u64,
    /// Room that their thumbnails are expected to take at most.
    pub thumbnail_bytes: u64,
}

impl Totals {
    /// Counts one more file.
    pub fn add(&mut self, len: u64) {
        self.files += 1;
        self.bytes += len;
        self.thumbnail_bytes += len.min(THUMBNAIL_BYTES);
    }
}

/// The totals of `paths`, and the number of files under each, with those that will fail; ends early when `ended` says so.
pub fn totals(paths: &[PathBuf], except: &BTreeSet<PathBuf>, ended: impl Fn() -> bool) -> (Totals, Vec<u64>) {
    let (mut totals, mut files) = (Totals::default(), vec![0; paths.len()]);
    for entry in walk_except(paths, except).take_while(|_| !ended()) {
        match entry.kind {
            Kind::File { len } => totals.add(len),
            Kind::Failed(_) | Kind::Skipped(Skip::Link) if !entry.is_root => {}
            _ => continue,
        }
        files[entry.root] += 1;
    }
    (totals, files)
}

/// A file to take in, with the name it is kept under.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Source {
    /// Which of the named paths it belongs to, by its place among them.
    pub root: usize,
    /// Where it lies.
    pub path: PathBuf,
    /// Its name in the shoot.
    pub name: String,
    /// The bytes of that name, where they are not UTF-8.
    pub raw_name: Option<Vec<u8>>,
    /// Bytes, as of the walk.
    pub len: u64,
}

/// One thing that the walk found.
#[derive(Debug)]
pub enum Found {
    /// A file to take in.
    File(Source),
    /// To be listed as failed: path and reason.
    Failed(String, Notice),
    /// Left out by a rule: path and reason.
    LeftOut(String, Skip),
    /// One of the named paths gives nothing at all, and why.
    Nothing(Notice),
}

/// Everything under `paths`, in order, each with the place of the named path that it belongs to.
pub fn sources(paths: &[PathBuf]) -> impl Iterator<Item = (usize, Found)> {
    walk(paths).map(|entry| (entry.root, found(entry)))
}

/// Like [`sources`], but skips some folders.
pub fn sources_except(paths: &[PathBuf], except: &BTreeSet<PathBuf>) -> impl Iterator<Item = (usize, Found)> {
    walk_except(paths, except).map(|entry| (entry.root, found(entry)))
}

pub(crate) fn found(entry: Entry) -> Found {
    let shown = entry.path.display().to_string();
    match entry.kind {
        Kind::Failed(error) if entry.is_root => Found::Nothing(error),
        Kind::Skipped(skip @ Skip::Special) if entry.is_root => Found::Nothing(Notice::of_error(&skip)),
        Kind::Failed(error) => Found::Failed(shown, error),
        Kind::Skipped(skip @ Skip::Link) => Found::Failed(shown, Notice::of_error(&skip)),
        Kind::Skipped(skip) => Found::LeftOut(shown, skip),
        Kind::File { len } => match named(&entry.name) {
            Some((name, raw_name)) => {
                Found::File(Source { root: entry.root, path: entry.path, name, raw_name, len })
            }
            None => Found::Failed(shown, notice!("its path is longer than {} bytes", public(&PATH_MAX))),
        },
    }
}

/// The name as text, with its own bytes where those are no UTF-8; `None` when it is too long for a catalog.
fn named(name: &Path) -> Option<(String, Option<Vec<u8>>)> {
    let bytes = portable(name);
    let text = String::from_utf8_lossy(&bytes);
    let raw = (*text.as_bytes() != *bytes).then(|| bytes.to_vec());
    (bytes.len() <= PATH_MAX && text.len() <= PATH_MAX).then(|| (text.into_owned(), raw))
}

impl Source {
    /// A file of a folder, under its `name` in the shoot.
    pub fn new(path: PathBuf, name: &[u8], len: u64) -> Self {
        let text = String::from_utf8_lossy(name).into_owned();
        Self { root: 0, path, raw_name: (text.as_bytes() != name).then(|| name.to_vec()), name: text, len }
    }

    /// Its name in the shoot, as the file system has it.
    pub fn name_bytes(&self) -> &[u8] {
        self.raw_name.as_deref().unwrap_or(self.name.as_bytes())
    }

    /// The same file under another name, where a catalog takes that.
    pub fn called(self, name: &Path) -> Self {
        match named(name) {
            Some((name, raw_name)) => Self { name, raw_name, ..self },
            None => self,
        }
    }

    /// Most bytes that its entry takes in a catalog, extents left aside.
    pub fn entry_bytes(&self) -> u64 {
        // Its identity may repeat the name.
        (self.name.len() + self.name_bytes().len() + self.raw_name.as_ref().map_or(0, Vec::len) + 208) as u64
    }
}
