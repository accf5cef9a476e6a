//! Finds the protected folders that a data folder has forgotten, because it was restored from a backup made before they were added.
//!
//! The library has this computer's latest set-up. A folder that is only there was either removed by the owner just now, or never
//! known to this data folder. The store tells the two apart by the paths that it has seen. A folder's history can reach the library
//! without the set-up that names it, so the histories are searched, too.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use safelight_common::wall_millis;
use safelight_engine::settings::list::WORKING_FOLDER;
use safelight_folders::history::History;
use safelight_folders::tree::Tree;
use safelight_library::checkout::origins::history_path;
use safelight_library::watches;
use safelight_platform::device::label;
use safelight_proto::id::NodeId;
use safelight_proto::journal::Subject;
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use super::copy::Parts;
use super::folders::{self, FormerFolder};
use super::on_drive;
use crate::withdrawn::change_document;

/// The store's key for [`Seen`].
const KEY: &str = "folders-in-setup";

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Seen {
    /// The folders in the last two set-ups that were compared.
    paths: BTreeSet<String>,
    /// The time of the first comparison. The store need not know of a folder whose history is older.
    since_ms: Option<u64>,
}

/// Keeps each forgotten folder as a former one, which counts as not backed up until it is protected again. `recorded` is the
/// library's set-up, and `current` is about to replace it. Returns whether any was found. Blocks.
pub(super) fn remember(
    store: &Store,
    me: NodeId,
    recorded: &Tree,
    current: &Tree,
    is_journal_whole: bool,
) -> Result<bool, StoreError> {
    let seen: Seen = store.document(KEY);
    let since_ms = seen.since_ms.unwrap_or_else(wall_millis);
    let mut paths = BTreeSet::from_iter(folders_in(store, current)?.into_iter().map(|folder| folder.path));
    let mut has_found = false;
    let mut known = folders_in(store, recorded)?;
    known.extend(folders_in(store, &later_setup(store)?)?);
    // A history does not say which drive its folder is on, so a set-up that is still on its way goes first.
    if is_journal_whole {
        known.extend(known_only_by_history(store, me, since_ms)?);
    }
    for folder in known {
        if paths.insert(folder.path.clone()) && !seen.paths.contains(&folder.path) {
            FormerFolder { was_away: true, was_forgotten: true, ..folder }.keep(store)?;
            has_found = true;
        }
    }
    change_document(store, KEY, |seen| *seen = Seen { paths, since_ms: Some(since_ms) })?;
    Ok(has_found)
}

fn folders_in(store: &Store, setup: &Tree) -> Result<Vec<FormerFolder>, StoreError> {
    let keys = [WORKING_FOLDER, watches::KEY, on_drive::KEY, folders::KEY];
    Ok(FormerFolder::in_setup(&Parts::open_only(store, setup, &keys)?))
}

/// The parts of the set-up that were changed since the backup. `recorded` lacks those that the owner has changed here again.
fn later_setup(store: &Store) -> Result<Tree, StoreError> {
    let changes = BTreeMap::from_iter(store.later_setups()?.into_iter().flat_map(|moment| moment.changes));
    Ok(changes.into_iter().filter_map(|(key, item)| Some((key, item?))).collect())
}

/// The store keeps a folder's records when it is no longer protected, so it has them for every history that it has written.
fn known_only_by_history(store: &Store, me: NodeId, since_ms: u64) -> Result<Vec<FormerFolder>, StoreError> {
    let is_candidate = |history: &History| {
        history.studio == me
            && history.began_ms > since_ms
            && matches!(history.subject, Subject::Watched | Subject::Working)
    };
    let mut histories = store.histories(is_candidate, 0)?;
    let known = BTreeSet::from_iter(store.folders()?.iter().map(|state| history_path(state.path.as_path())));
    histories.retain(|history| !known.contains(&history.folder));
    if histories.is_empty() {
        return Ok(Vec::new());
    }
    let folders = histories.into_iter().map(|history| {
        let path = String::from_utf8_lossy(&history.folder).into_owned();
        let shoot = (history.subject == Subject::Watched).then(|| label(Path::new(&path)));
        FormerFolder { path, shoot, shoot_per_folder: history.has_jobs, ..FormerFolder::default() }
    });
    Ok(folders.collect())
}
