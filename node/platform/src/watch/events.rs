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
        let Ok(name) = path.strip_prefix(&self.top) else { return Changed::Anywhere };
        let is_listened_to = |folder: &Path| folder.as_os_str().is_empty() || self.below.contains(folder);
        match name.parent() {
            Some(folder) if !is_listened_to(folder) => Changed::NOWHERE,
            Some(folder) if !is_listened_to(name) && !path.is_dir() => {
                Changed::In([folder.to_owned()].into())
            }
            _ if came_or_went => Changed::Anywhere,
            // A folder is written to whenever a file in it is, which has its own event.
            _ => Changed::NOWHERE,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_costs_a_look_at_its_folder_and_a_folder_a_look_at_all() {
        let top = tempfile::tempdir().expect("a folder");
        std::fs::create_dir(top.path().join("new")).expect("made");
        let folders =
            Folders { top: top.path().to_owned(), below: ["2026", "2026/Smith"].map(PathBuf::from).into() };
        let changed = |name: &str, came_or_went| folders.changed_by(&top.path().join(name), came_or_went);
        assert_eq!(changed("2026/Smith/1.xmp", false), Changed::In(["2026/Smith".into()].into()));
        assert_eq!(changed("notes.txt", true), Changed::In([PathBuf::new()].into()));
        assert_eq!(
            [changed("new", true), changed("2026/Smith", true), changed("", true)],
            [const { Changed::Anywhere }; 3]
        );
        assert_eq!([changed("2026/Smith", false), changed("a.lrdata/1/2", true)], [Changed::NOWHERE; 2]);
    }
}
