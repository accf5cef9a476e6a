//! Finds other libraries' backups on a computer that is leaving. Guests are recorded only in the data folder, so one that was
//! restored from a backup lacks those that came later.

use std::path::{Path, PathBuf};

use safelight_common::units::plain;
use safelight_common::{Failure, Notice, notice};
use safelight_drive::folder::marker::Marker;
use safelight_drive::volumes::mounts::{BACKUP_SEARCH_DEPTH, volumes_on};
use safelight_library::store::with_store;
use safelight_proto::record::Leaver;
use safelight_store::Store;

use super::handover;
use crate::app::App;

/// The store's key for the result of the last search.
const KEY: &str = "unlisted-guests";

/// The folders that the last search found.
pub fn last_found(store: &Store) -> Vec<PathBuf> {
    store.document::<Vec<String>>(KEY).into_iter().map(PathBuf::from).collect()
}

/// Searches the user's home folder, if this computer is retired or handed over.
pub async fn search(app: &App) -> Result<Vec<PathBuf>, Failure> {
    let engine = &app.engine;
    let is_retired = engine.core.ask(|node| node.manifest().is_retired(&Leaver::Node(node.id()))).await?;
    let is_handed_over = engine.store.document::<Option<[u8; 32]>>(handover::KEY).is_some();
    let Some(home) = std::env::home_dir().filter(|_| is_retired || is_handed_over) else {
        return Ok(Vec::new());
    };
    let guests = app.hosting.guests().into_values().flatten();
    let known = Vec::from_iter(guests.map(|guest| guest.library_id).chain([engine.library_id]));
    let found = engine.volumes.mounts.ask(move || {
        let is_unknown = |folder: &PathBuf| {
            Marker::read(folder).ok().flatten().is_some_and(|marker| !known.contains(&marker.library))
        };
        let folders = volumes_on(&home, BACKUP_SEARCH_DEPTH).into_values().filter(is_unknown);
        Vec::from_iter(folders.map(|folder| folder.display().to_string()))
    });
    if let Some(found) = found.await
        && found != engine.store.document::<Vec<String>>(KEY)
    {
        with_store(engine, move |store| store.keep_document(KEY, &found)).await?;
    }
    Ok(last_found(&engine.store))
}

pub fn warning(folder: &Path) -> Notice {
    notice!(
        "kept-for-guest",
        "{} holds the backup of another library, perhaps a former guest's. Ask its owner whether it is still needed. \
         Once it is not, delete that folder",
        plain(&folder.display().to_string())
    )
}
