//! Recalls what a data folder has forgotten because it was restored from a backup: protected folders, and files that were not backed up.
//!
//! The moments of the set-up that the store did not make tell both. Folders are also sought in the library's latest set-up and in
//! their own histories, which can arrive without those moments. A folder that is only there was either removed by the owner just now,
//! or never known to this data folder. The store tells the two apart by the paths that it has seen.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use safelight_common::{Failure, wall_millis};
use safelight_engine::settings::list::WORKING_FOLDER;
use safelight_folders::history::History;
use safelight_folders::tree::Tree;
use safelight_library::Library;
use safelight_library::backlog_copy::{self, BacklogCopy};
use safelight_library::checkout::origins::history_path;
use safelight_library::store::with_store;
use safelight_library::watches::{self, WatchSettings};
use safelight_platform::device::label;
use safelight_proto::id::NodeId;
use safelight_proto::journal::{Moment, Subject};
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use super::copy::Parts;
use super::folders::{self, FormerFolder};
use super::{omissions, on_drive};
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

/// Merges the `later` moments of the set-up, which were made after the backup. Merging them again changes nothing.
pub(super) async fn merge(library: &Arc<Library>, later: &[Moment]) -> Result<(), Failure> {
    if later.is_empty() {
        return Ok(());
    }
    for moment in later {
        omissions::merge_later(library, moment).await?;
    }
    let changes = BTreeMap::from_iter(later.iter().flat_map(|moment| moment.changes.iter().cloned()));
    let latest: Tree = changes.into_iter().filter_map(|(key, item)| Some((key, item?))).collect();
    let backlog = with_store(&library.engine, move |store| {
        let protected = WatchSettings::protected(store);
        let former = FormerFolder::all(store);
        let is_known = |path: &str| {
            protected.iter().any(|own| own == Path::new(path))
                || former.iter().any(|own| own.path == path && own.was_away)
        };
        for folder in folders_in(store, &latest)?.into_iter().filter(|folder| !is_known(&folder.path)) {
            keep_forgotten(store, folder)?;
        }
        Ok(Parts::open_only(store, &latest, &[backlog_copy::KEY])?.get::<BacklogCopy>(backlog_copy::KEY))
    });
    backlog.await?.unwrap_or_default().reinstate(library).await;
    Ok(())
}

fn keep_forgotten(store: &Store, folder: FormerFolder) -> Result<(), StoreError> {
    FormerFolder { was_away: true, was_forgotten: true, ..folder }.keep(store)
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
    // A history does not say which drive its folder is on, so a set-up that is still on its way goes first.
    if is_journal_whole {
        known.extend(known_only_by_history(store, me, since_ms)?);
    }
    for folder in known {
        if paths.insert(folder.path.clone()) && !seen.paths.contains(&folder.path) {
            keep_forgotten(store, folder)?;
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
