//! Search for a volume in the system's usual mount points.

use std::collections::{BTreeMap, VecDeque};
use std::fs;
use std::path::{Component, Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

use safelight_common::clutter::{bin, is_system_folder};
use safelight_platform::device::mount_folders;
use safelight_platform::fs::file::is_mount;
use safelight_proto::id::VolumeId;

use crate::folder::marker::Marker;

/// The most subfolders that are searched in one folder, and the most entries that are listed to find them.
const MAX_FOLDERS: usize = 1024;
const MAX_ENTRIES: usize = 20_000;

/// The limits for one search of a drive, which may hold years of photos, or be a slow share.
const MAX_SEARCHED_FOLDERS: usize = 2048;
const MAX_SEARCH_TIME: Duration = Duration::from_secs(3);

/// Deep enough for a backup folder such as `Backups/Friends/Anna/Safelight`.
pub const BACKUP_SEARCH_DEPTH: usize = 4;
/// How often [`MountedVolumes`] searches a drive that deep while it stays mounted.
const DEEP_SEARCH_PERIOD: Duration = Duration::from_secs(600);

/// Where the drive that has `path` is mounted.
pub fn drive_of(path: &Path) -> &Path {
    path.ancestors().find(|above| is_mount(above)).unwrap_or(path)
}

/// Whether `folder` lies in its drive's bin or in a snapshot. A volume there is no backup. Blocks.
pub fn is_put_aside(folder: &Path) -> bool {
    let mut names = folder.strip_prefix(drive_of(folder)).unwrap_or(folder).iter();
    names.any(|name| is_system_folder(name) || bin(name).is_some())
}

/// Whether `path` is on a drive that would be mounted in one of the system's usual places, and is not. Blocks.
pub fn is_on_absent_drive(path: &Path) -> bool {
    is_absent_below(path, &mount_folders())
}

fn is_absent_below(path: &Path, places: &[(PathBuf, usize)]) -> bool {
    // On Windows the places are the drive letters that exist.
    let has_no_root = path.ancestors().last().is_some_and(|root| !root.exists());
    let lacks_mount = |(place, depth): &(PathBuf, usize)| {
        let mut below = path.ancestors().take_while(|above| above != place);
        *depth > 0 && path.starts_with(place) && !below.any(is_mount)
    };
    has_no_root || places.iter().any(lacks_mount)
}

/// Searches the usual mount points for `volume`, which was in `home` before. Reads only markers. Blocks.
pub fn find(volume: VolumeId, home: &Path) -> Option<PathBuf> {
    let search = |(place, depth): (PathBuf, usize)| match depth {
        0 => find_on(&place, volume, home),
        _ => find_in(&place, depth, volume, home),
    };
    mount_folders().into_iter().find_map(search)
}

fn find_in(place: &Path, depth: usize, volume: VolumeId, home: &Path) -> Option<PathBuf> {
    subfolders(place).find_map(|folder| {
        let deeper = || (depth > 1).then(|| find_in(&folder, depth - 1, volume, home)).flatten();
        find_on(&folder, volume, home).or_else(deeper)
    })
}

/// The drive may have another name or letter now, and the volume is in the same folder on it.
pub fn find_on(drive: &Path, volume: VolumeId, home: &Path) -> Option<PathBuf> {
    std::iter::once(drive.to_owned())
        .chain(tails(home).map(|tail| drive.join(tail)))
        .find(|folder| matches!(Marker::read(folder), Ok(Some(marker)) if marker.volume == volume))
}

/// Lists the volumes on the drives in the usual places, again and again. The top of each drive is read every time, and the folders
/// below it only when the drive is new, its top folder has changed, or the last search is old.
#[derive(Default)]
pub struct MountedVolumes {
    searches: BTreeMap<PathBuf, DeepSearch>,
}

struct DeepSearch {
    begun: Instant,
    top_modified: Option<SystemTime>,
    found: BTreeMap<VolumeId, PathBuf>,
}

impl MountedVolumes {
    /// Reads only markers. Blocks.
    pub fn list(&mut self) -> BTreeMap<VolumeId, PathBuf> {
        let mut places = mount_folders();
        let mut drives = Vec::new();
        while let Some((place, depth)) = places.pop() {
            if depth > 0 {
                places.extend(subfolders(&place).map(|folder| (folder, depth - 1)));
            }
            if is_mount(&place) {
                drives.push(place);
            }
        }
        self.list_on(&drives)
    }

    fn list_on(&mut self, drives: &[PathBuf]) -> BTreeMap<VolumeId, PathBuf> {
        self.searches.retain(|drive, search| {
            drives.contains(drive)
                && search.begun.elapsed() < DEEP_SEARCH_PERIOD
                && search.top_modified == modified(drive)
        });
        let mut volumes = BTreeMap::new();
        for drive in drives {
            let search = self.searches.entry(drive.clone()).or_insert_with(|| DeepSearch {
                begun: Instant::now(),
                top_modified: modified(drive),
                found: volumes_on(drive, BACKUP_SEARCH_DEPTH),
            });
            for folder in search.found.values() {
                volumes.extend(
                    Marker::read(folder).ok().flatten().map(|marker| (marker.volume, folder.clone())),
                );
            }
            volumes.extend(volumes_on(drive, 1));
        }
        volumes
    }
}

fn modified(folder: &Path) -> Option<SystemTime> {
    fs::metadata(folder).and_then(|metadata| metadata.modified()).ok()
}

/// The volumes at the top of `drive`, or up to `depth` folders below it. The search is breadth-first. Blocks.
pub fn volumes_on(drive: &Path, depth: usize) -> BTreeMap<VolumeId, PathBuf> {
    let mut volumes = BTreeMap::new();
    let mut queue = VecDeque::from([(drive.to_owned(), 0)]);
    let deadline = Instant::now() + MAX_SEARCH_TIME;
    for _ in 0..MAX_SEARCHED_FOLDERS {
        let Some((folder, level)) = queue.pop_front() else { break };
        if level > 1 && Instant::now() > deadline {
            break;
        }
        let marker = Marker::read(&folder).ok().flatten();
        // A volume's subfolders hold only shards, unless the volume is the whole drive.
        if level < depth && (marker.is_none() || level == 0) && queue.len() < MAX_SEARCHED_FOLDERS {
            queue.extend(subfolders(&folder).map(|below| (below, level + 1)));
        }
        volumes.extend(marker.map(|marker| (marker.volume, folder)));
    }
    volumes
}

fn subfolders(place: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(place).into_iter().flatten().flatten().take(MAX_ENTRIES);
    let candidates = entries.filter(|entry| !entry.file_type().is_ok_and(|kind| kind.is_file()));
    candidates.map(|entry| entry.path()).filter(|path| path.is_dir()).take(MAX_FOLDERS)
}

/// The ends of a path, from its last name on.
fn tails(path: &Path) -> impl Iterator<Item = PathBuf> {
    let names: Vec<_> = path.components().filter(|part| matches!(part, Component::Normal(_))).collect();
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

    #[tokio::test]
    async fn a_volume_deep_in_a_mounted_drive_is_listed_for_as_long_as_it_is_there() {
        let drive = tempfile::tempdir().expect("a temporary folder");
        let drives = [drive.path().to_owned()];
        let folder = drive.path().join("shares/backups/anna/Safelight");
        fs::create_dir_all(&folder).expect("a folder");
        let spec = VolumeSpec { library: LibraryId([1; 32]), media: None, capacity: None, site: None };
        let volume = FsVolume::create(&folder, spec).await.expect("made");
        volume.shutdown().await;

        let mut mounted = MountedVolumes::default();
        assert_eq!(mounted.list_on(&drives), BTreeMap::from([(volume.id(), folder.clone())]));
        assert_eq!(mounted.list_on(&drives), BTreeMap::from([(volume.id(), folder.clone())]));
        fs::remove_dir_all(&folder).expect("removed");
        assert_eq!(mounted.list_on(&drives), BTreeMap::new());
    }

    #[test]
    fn loose_files_do_not_hide_a_folder_from_the_search() {
        let drive = tempfile::tempdir().expect("a temporary folder");
        for number in 0..2 * MAX_FOLDERS {
            fs::write(drive.path().join(format!("{number}.jpg")), "").expect("written");
            if number % 100 == 0 {
                fs::create_dir(drive.path().join(number.to_string())).expect("a folder");
            }
        }
        assert_eq!(subfolders(drive.path()).count(), (2 * MAX_FOLDERS).div_ceil(100));
    }

    #[test]
    fn a_missing_path_is_on_an_absent_drive_only_where_drives_are_mounted() {
        let root = tempfile::tempdir().expect("a temporary folder");
        let places = [(root.path().join("media"), 2)];
        assert!(is_absent_below(&root.path().join("media/anna/T7/Jobs"), &places));
        assert!(!is_absent_below(&root.path().join("home/anna/Jobs"), &places));
    }
}
