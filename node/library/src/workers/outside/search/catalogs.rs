//! Recognises the owner's catalogs outside the protected folders. Each edit changes a catalog's content, so it is known only by its
//! file name, or by its drive.

use std::path::{Path, PathBuf};

use safelight_folders::tree::last_name;
use safelight_platform::path::portable;
use safelight_store::StoreError;

use super::super::fingerprint::{RECENT, age};
use super::{NewWork, Run};
use crate::checkout::drive::stat;

/// darktable's catalog in the home folder. No search enters such a hidden folder.
const DARKTABLE_IN_HOME: &str = ".config/darktable/library.db";

/// Whether it is the database of a Lightroom, Capture One, digiKam or darktable catalog, or of a Capture One session.
pub fn is_catalog(file: &Path) -> bool {
    has_extension(file, "lrcat")
        || has_extension(file, "cocatalogdb")
        || has_extension(file, "cosessiondb")
        || file.ends_with("digikam4.db")
        || file.ends_with("darktable/library.db")
}

fn has_extension(path: &Path, wanted: &str) -> bool {
    path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case(wanted))
}

impl Run<'_> {
    pub(super) fn hidden_catalog(&self) -> Option<PathBuf> {
        let catalog = self.top.join(DARKTABLE_IN_HOME);
        let is_covered =
            catalog.ancestors().any(|above| above != self.top && self.search.covered.contains(above));
        (self.search.is_home && !is_covered).then_some(catalog)
    }

    /// Returns `None` unless the catalog is in use, since archives are full of old copies. It also needs a name that the library has had,
    /// or a drive with the owner's jobs.
    pub(super) fn work_in_catalog(
        &mut self,
        catalog: &Path,
        is_on_owners_drive: bool,
    ) -> Result<Option<NewWork>, StoreError> {
        let Ok(stat) = stat(catalog) else { return Ok(None) };
        let is_recent = age(stat.modified_ns) < RECENT;
        let is_ours = self.search.reported.contains(catalog)
            || is_recent
                && (is_on_owners_drive
                    || self.search.store.has_ever_had_name(last_name(&portable(catalog)))?);
        if !is_ours {
            return Ok(None);
        }
        let mut new_work = NewWork::default();
        self.count_new(catalog, &[catalog.to_owned()], is_catalog, &mut new_work)?;
        // While it is open, its edits are only in its log.
        if stat.has_log {
            new_work.files = 1;
            new_work.mark = stat.modified_ns as u64;
            new_work.is_settled = true;
        }
        let folder = catalog.ancestors().skip(1).find(|above| !has_extension(above, "cocatalog"));
        // The home folder is never protected as a whole.
        new_work.folder_to_protect =
            folder.filter(|folder| *folder != self.top || !self.search.is_home).map(Path::to_owned);
        Ok(Some(new_work))
    }
}
