//! What an event means, where the system tells of a whole tree by paths.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::Changed;

/// The folders that are listened to. Others, such as those of Lightroom's previews, change all the time.
#[derive(Default)]
pub struct Folders {
    pub top: PathBuf,
    pub below: BTreeSet<PathBuf>,
}

impl Folders {
    /// Where things have changed if something happened to `path`: it came, went or was renamed, or else was only written to.
    pub fn changed_by(&self, path: &Path, came_or_went: bool) -> Changed {
        let Ok(name) = path.strip_prefix(&self.top) else { return Changed::anywhere() };
        let is_listened_to = |folder: &Path| folder.as_os_str().is_empty() || self.below.contains(folder);
        match name.parent() {
            Some(folder) if !is_listened_to(folder) => Changed::default(),
            Some(folder) if !is_listened_to(name) && !path.is_dir() => Changed::right_in(folder),
            _ if came_or_went => Changed::below(name),
            // A folder is written to whenever a file in it is, which has its own event.
            _ => Changed::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_changes_its_folder_and_a_folder_all_below_it() {
        let top = tempfile::tempdir().expect("a folder");
        std::fs::create_dir(top.path().join("new")).expect("made");
        let folders =
            Folders { top: top.path().to_owned(), below: ["2026", "2026/Smith"].map(PathBuf::from).into() };
        let changed = |name: &str, came_or_went| folders.changed_by(&top.path().join(name), came_or_went);
        assert_eq!(changed("2026/Smith/1.xmp", false), Changed::right_in(Path::new("2026/Smith")));
        assert_eq!(changed("notes.txt", true), Changed::right_in(Path::new("")));
        for folder in ["new", "2026/Smith", ""] {
            assert_eq!(changed(folder, true), Changed::below(Path::new(folder)));
        }
        assert!(changed("2026/Smith", false).is_empty() && changed("a.lrdata/1/2", true).is_empty());
    }
}
