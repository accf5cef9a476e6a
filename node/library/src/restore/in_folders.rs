//! Files that come back at their paths in folders, in the turn of their shoots.

use std::collections::HashMap;

use safelight_folders::tree::{is_frame, package};
use safelight_proto::id::Hash;

use super::files::{Folders, WantedFile, sort_for_reading};

#[derive(Default)]
pub struct InFolders {
    /// The names that the folders have in the target.
    pub names: Folders,
    /// By shoot and content. The shoot is empty where none has the recorded name any more.
    pub files: HashMap<(String, Hash), Vec<WantedFile>>,
}

impl InFolders {
    /// The files of a shoot, where those that lay in folders have the paths that they had there.
    pub(super) fn exchange(&mut self, shoot: &str, files: Vec<WantedFile>) -> Vec<WantedFile> {
        let mut exchanged = Vec::new();
        for file in files {
            let keys = [shoot, ""].map(|shoot| (shoot.to_owned(), file.wanted.hash));
            let key = keys.into_iter().find(|key| self.files.contains_key(key));
            match key.and_then(|key| self.files.get_mut(&key)) {
                Some(copies) => exchanged.append(copies),
                None => exchanged.push(file),
            }
        }
        sort_for_reading(&mut exchanged);
        exchanged
    }

    /// Takes out the editors' catalogs, so that work can go on while the photos come.
    pub(super) fn catalogs(&mut self) -> Vec<WantedFile> {
        let mut catalogs = Vec::from_iter(
            self.files
                .values_mut()
                .flat_map(|copies| copies.extract_if(.., |file| is_of_catalog(&file.path))),
        );
        sort_for_reading(&mut catalogs);
        catalogs
    }

    /// What no shoot has asked for, such as an earlier version that a folder still had.
    pub(super) fn rest(self) -> Vec<WantedFile> {
        let mut rest: Vec<WantedFile> = self.files.into_values().flatten().collect();
        sort_for_reading(&mut rest);
        rest
    }
}

pub(super) fn is_of_catalog(path: &[u8]) -> bool {
    package(path).is_some() && !is_frame(path)
}
