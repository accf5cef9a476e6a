//! Finds the protected folders that a data folder has forgotten, because it was restored from a backup made before they were added.
//!
//! The library has this computer's latest set-up. A folder that is only there was either removed by the owner just now, or never
//! known to this data folder. The store tells the two apart by the paths that it has seen.

use std::collections::BTreeSet;

use safelight_engine::settings::list::WORKING_FOLDER;
use safelight_folders::tree::Tree;
use safelight_library::watches;
use safelight_store::{Store, StoreError};

use super::copy::Parts;
use super::folders::{self, FormerFolder};
use super::on_drive;
use crate::withdrawn::change_document;

/// The store's key for the paths in the last two set-ups that were compared.
pub(crate) const KEY: &str = "folders-in-setup";

/// Keeps each forgotten folder as a former one, which counts as not backed up until it is protected again. `recorded` is the
/// library's set-up, and `current` is about to replace it. Returns whether any was found. Blocks.
pub(super) fn remember(store: &Store, recorded: &Tree, current: &Tree) -> Result<bool, StoreError> {
    let recorded = folders_in(store, recorded)?;
    let mut paths = BTreeSet::from_iter(folders_in(store, current)?.into_iter().map(|folder| folder.path));
    let seen: BTreeSet<String> = store.document(KEY);
    let mut has_found = false;
    for folder in recorded {
        if paths.insert(folder.path.clone()) && !seen.contains(&folder.path) {
            FormerFolder { was_away: true, was_forgotten: true, ..folder }.keep(store)?;
            has_found = true;
        }
    }
    change_document(store, KEY, |seen| *seen = paths)?;
    Ok(has_found)
}

fn folders_in(store: &Store, setup: &Tree) -> Result<Vec<FormerFolder>, StoreError> {
    let keys = [WORKING_FOLDER, watches::KEY, on_drive::KEY, folders::KEY];
    let parts =
        keys.iter().filter_map(|key| Some((key.as_bytes().to_vec(), setup.get(key.as_bytes())?.clone())));
    Ok(FormerFolder::in_setup(&Parts::open(store, parts.collect())?))
}
