//! Where each protected folder is on its drive. Another computer may mount that drive under any name, so the path does not tell.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use safelight_library::watches::WatchSettings;
use safelight_platform::device::file_system_id;
use safelight_store::db::folders::FolderId;
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

/// The key of the set-up part that maps each folder's path to its [`OnDrive`].
pub(super) const KEY: &str = "folders-on-drives";

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct OnDrive {
    /// The folder names from the top of the drive down. Empty for a whole drive.
    pub below: Vec<String>,
    /// The id of its file system. Another operating system may report a different one.
    pub id: Option<String>,
}

impl OnDrive {
    /// Leaves out the folders on the `system_drive`, which no other computer gets. Blocks.
    pub(super) fn all(store: &Store, system_drive: &Path) -> Result<BTreeMap<String, Self>, StoreError> {
        let mut all = BTreeMap::new();
        for path in WatchSettings::protected(store) {
            let Some(place) = store.folder(FolderId::of(&path))?.and_then(|state| state.place) else {
                continue;
            };
            let drive = place.drive.as_path();
            let Ok(below) = place.top.as_path().strip_prefix(drive) else { continue };
            if drive != system_drive && drive != Path::new("/") {
                let below = below.iter().map(|name| name.to_string_lossy().into_owned()).collect();
                let id = place.drive_id.as_ref().and_then(|id| id.as_text()).map(str::to_owned);
                all.insert(path.display().to_string(), Self { below, id });
            }
        }
        Ok(all)
    }

    /// Where the folder would be if its drive were the one at `mount`.
    pub(super) fn below(&self, mount: &Path) -> PathBuf {
        self.below.iter().fold(mount.to_owned(), |above, name| above.join(name))
    }

    /// Whether the drive at `mount` has its id. Blocks.
    pub(crate) fn is_at(&self, mount: &Path) -> bool {
        self.id.is_some() && self.id == file_system_id(mount)
    }
}
