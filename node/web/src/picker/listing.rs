//! What the picker's dialog lists: folders, never files.

use std::path::{MAIN_SEPARATOR, Path, PathBuf};

use axum::Json;
use safelight_platform::device::label;
use safelight_platform::path::{existing, usual_folder};
use serde::Serialize;

use super::mounts::{mounts, name_of};
use super::probe::probe;
use crate::fields::Fields;

/// Entries of a folder that are read, and folders among them that are listed.
const MAX_ENTRIES: usize = 50_000;
const MAX_FOLDERS: usize = 1_000;
/// Folders in the user's own that the dialog starts with, where they exist.
const USUAL: [&str; 3] = ["Pictures", "Desktop", "Documents"];
const OF_THE_SYSTEM: [&str; 3] = ["system volume information", "$recycle.bin", "lost+found"];

#[derive(Default, Serialize)]
pub struct Listing {
    /// Empty for the places to start from.
    path: String,
    /// Empty where those places are above it.
    parent: String,
    separator: char,
    folders: Vec<Folder>,
    note: Option<&'static str>,
}

#[derive(Serialize)]
struct Folder {
    name: String,
    path: String,
}

impl Folder {
    /// A form cannot carry a path that is not text.
    fn new(name: String, path: &Path) -> Option<Self> {
        Some(Self { name, path: path.to_str()?.to_owned() })
    }
}

/// Lists the folder `path` of the query, or the nearest above it that exists; without one, the places to start from.
pub async fn list(query: Fields) -> Json<Listing> {
    let listing = match query.path("path") {
        Ok(path) => probe(path.as_path(), below).await.unwrap_or_else(|| Listing {
            note: Some("This drive is not responding. Check that it is connected."),
            ..Listing::default()
        }),
        Err(_) => Listing { folders: places().await, ..Listing::default() },
    };
    Json(Listing { separator: MAIN_SEPARATOR, ..listing })
}

async fn places() -> Vec<Folder> {
    let own = std::env::home_dir().unwrap_or_default();
    let usual = probe(&own, |own| {
        let below = USUAL.map(|name| (name, usual_folder(own, name)));
        let all = below.into_iter().chain([("Home", own.to_owned())]).filter(|(_, path)| path.is_dir());
        all.filter_map(|(name, path)| Folder::new(name.into(), &path)).collect::<Vec<_>>()
    });
    let (usual, mounts) = (usual.await.unwrap_or_default(), mounts().await);
    usual.into_iter().chain(mounts.iter().filter_map(|mount| Folder::new(name_of(mount), mount))).collect()
}

fn below(asked: &Path) -> Listing {
    let path = existing(asked);
    if path.is_relative() {
        return Listing { note: Some("This drive is not connected."), ..Listing::default() };
    }
    let text = |path: &Path| path.display().to_string();
    let here = Listing {
        path: text(path),
        parent: path.parent().map(text).unwrap_or_default(),
        ..Listing::default()
    };
    let Ok(entries) = path.read_dir() else {
        return Listing { note: Some("Safelight cannot open this folder."), ..here };
    };
    let entries: Vec<_> = entries.take(MAX_ENTRIES).flatten().collect();
    // Only links are followed: asking a mount point what it is would wait for its drive.
    let is_folder = |entry: &&std::fs::DirEntry| {
        entry.file_type().is_ok_and(|kind| kind.is_dir() || (kind.is_symlink() && entry.path().is_dir()))
    };
    let paths: Vec<PathBuf> = entries.iter().filter(is_folder).map(|entry| entry.path()).collect();
    let mut folders: Vec<_> = paths.iter().filter_map(|path| Folder::new(label(path), path)).collect();
    folders.retain(|folder| {
        !folder.name.starts_with('.') && !OF_THE_SYSTEM.contains(&&*folder.name.to_lowercase())
    });
    folders.sort_by_cached_key(|folder| folder.name.to_lowercase());
    let is_cut = entries.len() == MAX_ENTRIES || folders.len() > MAX_FOLDERS;
    folders.truncate(MAX_FOLDERS);
    Listing {
        folders,
        note: is_cut.then_some("Not all folders are shown. Type the name of another below."),
        ..here
    }
}
