//! Tells whether a stray save of a file is older than the one that a protected folder has stored since.

use std::collections::HashMap;
use std::ops::ControlFlow;

use safelight_proto::catalog::Entry;
use safelight_store::Store;
use safelight_store::db::folders::FolderId;

use crate::watches::WatchSettings;

/// The modification time of each recorded file, by its shoot and its name there.
pub(super) struct LatestSaves(HashMap<(String, Vec<u8>), i64>);

impl LatestSaves {
    /// A folder whose records cannot be read supersedes nothing. Blocks.
    pub(super) fn of(store: &Store) -> Self {
        let mut saves = HashMap::new();
        for folder in WatchSettings::protected(store) {
            let read = store.each_record(FolderId::of(&folder), |_, item| {
                saves.extend(
                    item.file().map(|file| ((file.shoot.clone(), file.name.clone()), file.modified_ns)),
                );
                ControlFlow::Continue(())
            });
            if let Err(error) = read {
                tracing::debug!(%error, "a folder's records are not compared with the strays");
            }
        }
        Self(saves)
    }

    pub(super) fn supersede(&self, shoot: &str, entry: &Entry) -> bool {
        let latest = self.0.get(&(shoot.to_owned(), entry.path_bytes().to_vec()));
        latest.zip(entry.modified_ns).is_some_and(|(latest, stray)| *latest > stray)
    }
}
