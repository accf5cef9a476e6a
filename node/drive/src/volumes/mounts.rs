//! Search for a volume in the system's usual mount points.

use std::fs;
use std::path::{Path, PathBuf};

use safelight_platform::device::MOUNT_FOLDERS;
use safelight_proto::id::VolumeId;

use crate::folder::marker::Marker;

/// Folders that are looked at in one place at most.
const MAX_FOLDERS: usize = 256;

/// Searches the usual mount points for `volume`, which was in `home` before. Reads only markers. Blocks.
pub fn find(volume: VolumeId, home: &Path) -> Option<PathBuf> {
    MOUNT_FOLDERS.iter().find_map(|(place, depth)| find_in(Path::new(place), *depth, volume, home))
}

fn find_in(place: &Path, depth: usize, volume: VolumeId, home: &Path) -> Option<PathBuf> {
    let folders = fs::read_dir(place).into_iter().flatten().flatten().take(MAX_FOLDERS);
    for folder in folders.map(|entry| entry.path()).filter(|path| path.is_dir()) {
        // The drive may have another name now, and the volume is in the same folder on it.
        let inside = tails(home).map(|tail| folder.join(tail));
        let found = std::iter::once(folder.clone())
            .chain(inside)
            .find(|folder| matches!(Marker::read(folder), Ok(Some(marker)) if marker.volume == volume));
        let deeper = || (depth > 1).then(|| find_in(&folder, depth - 1, volume, home)).flatten();
        if let Some(found) = found.or_else(deeper) {
            return Some(found);
        }
    }
    None
}

/// The ends of a path, from its last name on.
fn tails(path: &Path) -> impl Iterator<Item = PathBuf> {
    let names: Vec<_> = path.iter().skip(1).collect();
    (0..names.len()).rev().map(move |from| names[from..].iter().collect())
}

#[cfg(test)]
mod tests {
    use safelight_proto::id::LibraryId;

    use super::*;
    use crate::folder::volume::FsVolume;
    use crate::folder::volume::VolumeSpec;

    #[tokio::test]
    async fn a_drive_is_found_under_another_name_and_no_other_for_it() {
        let media = tempfile::tempdir().expect("a temporary folder");
        let spec = VolumeSpec { library: LibraryId([1; 32]), media: None, capacity: None, site: None };
        let mut made = Vec::new();
        for folder in ["anna/PHOTOS1/shards", "anna/OTHER"] {
            let folder = media.path().join(folder);
            fs::create_dir_all(&folder).expect("a folder");
            let volume = FsVolume::create(&folder, spec.clone()).await.expect("made");
            volume.shutdown().await;
            made.push((volume.id(), folder));
        }
        let find = |volume, home: &str| find_in(media.path(), 2, volume, Path::new(home));
        assert_eq!(find(made[0].0, "/media/anna/PHOTOS/shards"), Some(made[0].1.clone()));
        assert_eq!(find(made[1].0, "/srv/photos"), Some(made[1].1.clone()));
        assert_eq!(find(made[0].0, "/media/anna/PHOTOS"), None, "another folder is not searched through");
        assert_eq!(find(VolumeId([7; 16]), "/media/anna/OTHER"), None);
    }
}
