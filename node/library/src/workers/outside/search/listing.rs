//! Lists the folders and files that a search looks at.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use safelight_common::clutter::is_system_folder;
use safelight_drive::folder::marker::Marker;
use safelight_folders::exclude::HIDDEN;
use safelight_folders::scan::is_work;
use safelight_platform::fs::file::is_mount;
use safelight_platform::path::portable;

use super::Run;
use crate::walk::LARGE_VOLUME_FOLDERS;

#[derive(Default, PartialEq)]
pub(super) struct Listing {
    pub folders: Vec<PathBuf>,
    pub files: Vec<PathBuf>,
}

impl Run<'_> {
    /// Leaves out what a watcher would leave out without a warning, and follows no link.
    pub(super) fn list(&self, folder: &Path) -> Listing {
        let mut listing = Listing::default();
        if folder != self.top && is_mount(folder) {
            return listing;
        }
        let is_volume = is_volume(folder);
        for entry in folder.read_dir().into_iter().flatten().flatten() {
            let Ok(kind) = entry.file_type() else { continue };
            let path = entry.path();
            let name = entry.file_name();
            let rule = self
                .search
                .exclusions
                .rule(&portable(path.strip_prefix(self.top).unwrap_or(&path)), kind.is_dir());
            let is_left_out =
                rule.is_some_and(|rule| !(rule == HIDDEN && kind.is_dir() && self.may_be_hidden_job(&name)));
            if is_left_out || self.search.covered.contains(&path) {
                continue;
            }
            if kind.is_dir() && !(is_volume && LARGE_VOLUME_FOLDERS.iter().any(|own| name == *own)) {
                listing.folders.push(path);
            } else if kind.is_file() && (!is_volume || is_work(name.as_encoded_bytes())) {
                listing.files.push(path);
            }
        }
        listing
    }

    /// The home folder's hidden folders belong to programs.
    fn may_be_hidden_job(&self, name: &OsStr) -> bool {
        !self.search.is_home
            && !is_system_folder(name)
            && self.search.shoots.occur_in(&name.to_string_lossy())
    }

    /// Whether `path` is in a backup folder, which cannot be protected.
    pub(super) fn is_in_volume(&self, path: &Path) -> bool {
        path.ancestors().take_while(|folder| self.is_below_top(folder)).any(is_volume)
    }
}

fn is_volume(folder: &Path) -> bool {
    matches!(Marker::read(folder), Ok(Some(_)))
}
