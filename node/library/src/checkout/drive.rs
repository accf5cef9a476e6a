//! Listings of a real folder.

use std::collections::BTreeSet;
use std::fs::{self, Metadata};
use std::io;
use std::path::{Path, PathBuf};

use safelight_common::clutter::{INCOMING, litter};
use safelight_core::files::database_of;
use safelight_folders::disk::{Disk, Found, Stat};
use safelight_folders::tree::is_frame;
use safelight_platform::fs::file::{is_icloud_stub, is_mount, is_placeholder, why_not_to_read};
use safelight_platform::fs::times::Times;
use safelight_platform::fs::{rights, tags};
use safelight_platform::path::{from_bytes, portable};
use safelight_proto::catalog::RIGHTS;
use safelight_proto::journal::{FOLDER_MODE, FolderItem};
use safelight_proto::limit::PATH_MAX;
use safelight_store::home::Home;
use walkdir::{DirEntry, WalkDir};

use crate::sqlite;
use crate::walk::{LARGE_VOLUME_FOLDERS, SYSTEM, Skip, is_of_home, is_volume, own_data};

const MAX_SEARCHED_IN_VOLUME: usize = 1000;

/// A path as catalogs and trees have it.
pub fn as_path(bytes: &[u8]) -> &Path {
    Path::new(from_bytes(bytes))
}

#[derive(Clone)]
pub struct Drive {
    /// The folder, without links.
    pub top: PathBuf,
    /// The working folder, if this is another. Else copies would come in as new files, and be copied again.
    pub working: Option<PathBuf>,
    /// Else a catalog and its log are two files, as an import stores them.
    pub joins_logs: bool,
}

impl Disk for Drive {
    fn list(&self, folder: &[u8]) -> io::Result<Vec<(Vec<u8>, Found)>> {
        let dir = self.at(folder);
        let own = folder.is_empty().then(|| dir.ancestors().find_map(own_data)).flatten();
        let (home, mut listing) = (Home::open(&dir).ok(), Vec::new());
        for entry in fs::read_dir(&dir)? {
            let entry = entry?;
            let (path, name) = (entry.path(), entry.file_name());
            let found = match entry.metadata() {
                _ if name == INCOMING => continue,
                _ if litter(&name).is_some() => Ok(Found::LeftOut(SYSTEM)),
                _ if own.is_some() || home.as_ref().is_some_and(|home| is_of_home(home, &path)) => {
                    Ok(Found::LeftOut(Skip::Home.rule()))
                }
                _ if self.working.as_ref().is_some_and(|working| path.starts_with(working)) => {
                    Ok(Found::LeftOut("in the working folder, which is counted separately"))
                }
                _ if folder.len() + name.len() >= PATH_MAX => {
                    Err(io::Error::other(format!("its path is longer than {PATH_MAX} bytes")))
                }
                meta => meta.and_then(|meta| found(&path, &meta)),
            };
            let name = name.into_encoded_bytes();
            match found {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => listing.push((name, Found::Unreadable(error.into()))),
                Ok(stub @ Found::Evicted(None, _)) => {
                    let name = &name[1..name.len() - ".icloud".len()];
                    listing.extend((!dir.join(as_path(name)).exists()).then(|| (name.to_vec(), stub)));
                }
                Ok(found) => listing.push((name, found)),
            }
        }
        if self.joins_logs {
            join_logs(&dir, &mut listing);
        }
        Ok(listing)
    }
}

impl Drive {
    pub fn at(&self, path: &[u8]) -> PathBuf {
        self.top.join(as_path(path)).components().collect()
    }
}

fn found(path: &Path, meta: &Metadata) -> io::Result<Found> {
    Ok(match why_not_to_read(path, meta) {
        _ if meta.is_symlink() => Found::Link(portable(&fs::read_link(path)?).into_owned()),
        _ if meta.is_dir() && is_volume(path) => match photo_among_shards(path) {
            Some(photo) => {
                let why =
                    "this is Safelight's backup folder, and photos in it are not backed up. Move them out";
                return Err(io::Error::other(format!("{why}, such as {}", photo.display())));
            }
            None => Found::LeftOut(Skip::Volume.rule()),
        },
        _ if meta.is_dir() => Found::Folder(folder_item(path, meta)),
        _ if !meta.is_file() => Found::LeftOut(Skip::Special.rule()),
        Some(why) if is_icloud_stub(path) => Found::Evicted(None, why),
        Some(why) if is_placeholder(path, meta) => Found::Evicted(Some(stat_of(path, meta)), why),
        Some(why) => return Err(io::Error::other(why)),
        None => Found::File(stat_of(path, meta)),
    })
}

/// Finds a photo that the owner has put into the folder of a volume. The two folders with many files are not searched.
fn photo_among_shards(volume: &Path) -> Option<PathBuf> {
    let is_searched = |entry: &DirEntry| !LARGE_VOLUME_FOLDERS.iter().any(|name| entry.file_name() == *name);
    let entries = WalkDir::new(volume).into_iter().filter_entry(is_searched).flatten();
    let mut names = entries.take(MAX_SEARCHED_IN_VOLUME);
    names.find(|entry| is_frame(entry.file_name().as_encoded_bytes())).map(DirEntry::into_path)
}

pub fn folder_item(path: &Path, meta: &Metadata) -> FolderItem {
    FolderItem { mode: rights::mode(meta) & FOLDER_MODE, tags: tags::read(path).0, is_mount: is_mount(path) }
}

fn stat_of(path: &Path, meta: &Metadata) -> Stat {
    let Times { modified_ns, changed_ns } = Times::at(path, meta);
    Stat { bytes: meta.len(), modified_ns, changed_ns, rights: rights::mode(meta) & RIGHTS, has_log: false }
}

/// Of a catalog, the times are those of its last write, also to its log.
pub fn stat(path: &Path) -> io::Result<Stat> {
    let (meta, logs) = (path.symlink_metadata()?, sqlite::logs(path));
    if logs.is_empty() || !sqlite::is_database(path) {
        return Ok(stat_of(path, &meta));
    }
    let Times { modified_ns, changed_ns } = sqlite::times(path, &meta, &logs);
    Ok(Stat { modified_ns, changed_ns, has_log: true, ..stat_of(path, &meta) })
}

/// A catalog and its log are one file.
fn join_logs(dir: &Path, listing: &mut [(Vec<u8>, Found)]) {
    let named: BTreeSet<Vec<u8>> =
        listing.iter().filter_map(|(name, _)| Some(database_of(name)?.to_vec())).collect();
    let mut catalogs = BTreeSet::new();
    for (name, found) in
        listing.iter_mut().filter(|(name, found)| named.contains(name) && matches!(found, Found::File(_)))
    {
        let path = dir.join(as_path(name));
        if sqlite::is_database(&path)
            && let Ok(stat) = stat(&path)
        {
            *found = Found::File(stat);
            catalogs.insert(name.clone());
        }
    }
    for (_, log) in
        listing.iter_mut().filter(|(name, _)| database_of(name).is_some_and(|name| catalogs.contains(name)))
    {
        *log = Found::LeftOut("kept as part of a catalog");
    }
}
