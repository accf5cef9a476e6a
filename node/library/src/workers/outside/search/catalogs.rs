//! Recognises the owner's catalogs outside the protected folders. Each edit changes a catalog's content, so it is known only by its
//! file name, or by the jobs beside it.

use std::path::Path;

use safelight_folders::tree::last_name;
use safelight_platform::fs::times::Times;
use safelight_platform::path::portable;
use safelight_store::StoreError;

use super::super::fingerprint::{RECENT, age};
use super::{NewWork, Run};

/// Whether it is the database of a Lightroom or Capture One catalog.
pub fn is_catalog(file: &Path) -> bool {
    has_extension(file, "lrcat") || has_extension(file, "cocatalogdb")
}

fn has_extension(path: &Path, wanted: &str) -> bool {
    path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case(wanted))
}

impl Run<'_> {
    /// Returns `None` unless the catalog is in use, since archives are full of old copies. It also needs a name that the library has had,
    /// or a folder that `has_jobs`, as Lightroom's "Export as Catalog" makes.
    pub(super) fn work_in_catalog(
        &mut self,
        catalog: &Path,
        has_jobs: bool,
    ) -> Result<Option<NewWork>, StoreError> {
        let is_recent =
            catalog.symlink_metadata().is_ok_and(|meta| age(Times::at(catalog, &meta).modified_ns) < RECENT);
        let is_ours = self.search.reported.contains(catalog)
            || is_recent
                && (has_jobs || self.search.store.has_ever_had_name(last_name(&portable(catalog)))?);
        if !is_ours {
            return Ok(None);
        }
        let mut new_work = NewWork::default();
        self.count_new(catalog, &[catalog.to_owned()], is_catalog, &mut new_work)?;
        let folder = catalog.ancestors().skip(1).find(|above| !has_extension(above, "cocatalog"));
        // The home folder is never protected as a whole.
        new_work.folder_to_protect =
            folder.filter(|folder| *folder != self.top || !self.search.is_home).map(Path::to_owned);
        Ok(Some(new_work))
    }
}
