//! Folders that a cloud or a sync program copies to other computers.

use std::fs;
use std::path::{Path, PathBuf};

use safelight_platform::path::real;

/// What services leave in the folder that they sync.
const MARKERS: [(&str, &str); 10] = [
    (".dropbox.cache", "Dropbox"),
    (".849C9593-D756-4E56-8D6E-42412F2A707B", "OneDrive"),
    (".tmp.drivedownload", "Google Drive"),
    (".tmp.driveupload", "Google Drive"),
    (".nextcloudsync.log", "Nextcloud"),
    (".owncloudsync.log", "Nextcloud or ownCloud"),
    (".csync_journal.db", "ownCloud"),
    (".stfolder", "Syncthing"),
    (".sync/ID", "Resilio Sync"),
    (".SyncID", "Resilio Sync"),
];
/// What the folders are called that services sync, unless people name them otherwise.
const NAMES: [(&str, &str); 13] = [
    ("Dropbox", "Dropbox"),
    ("OneDrive", "OneDrive"),
    ("Google Drive", "Google Drive"),
    ("GoogleDrive", "Google Drive"),
    ("iCloud Drive", "iCloud Drive"),
    ("iCloudDrive", "iCloud Drive"),
    ("com~apple~CloudDocs", "iCloud Drive"),
    ("Nextcloud", "Nextcloud"),
    ("ownCloud", "ownCloud"),
    ("Resilio Sync", "Resilio Sync"),
    ("MEGAsync", "MEGA"),
    ("pCloudDrive", "pCloud"),
    ("Seafile", "Seafile"),
];
/// So many entries of a folder are looked at for the one marker whose name is not always the same.
const LOOKED_AT: usize = 10_000;

/// A folder that a service syncs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Synced {
    /// The service, as people know it.
    pub service: &'static str,
    pub folder: PathBuf,
}

/// Detects a cloud service that syncs `path` or one of its ancestors.
pub fn synced(path: &Path) -> Option<Synced> {
    // A link may lead into a synced folder, also to what is not there yet.
    let found = real(path).ancestors().find_map(|folder| Some((service_of(folder)?, folder.to_owned())));
    found.map(|(service, folder)| Synced { service, folder })
}

fn service_of(folder: &Path) -> Option<&'static str> {
    let name = folder.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    // `OneDrive - Smith & Sons`, `Dropbox (Personal)`
    let is = |known: &str| {
        let rest = name.strip_prefix(known);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(" - ") || rest.starts_with(" ("))
    };
    let named = || NAMES.iter().find(|(known, _)| is(known));
    let marked = || MARKERS.iter().find(|(marker, _)| folder.join(marker).exists());
    let found = named().or_else(marked).map(|(_, service)| *service);
    // In a person's own folder the settings of Dropbox have the same name, and are a folder.
    let dropbox = || folder.join(".dropbox").is_file().then_some("Dropbox");
    found.or_else(dropbox).or_else(|| has_journal(folder).then_some("Nextcloud"))
}

/// Whether a Nextcloud client keeps its journal there: `.sync_c6217acc34d7.db`.
fn has_journal(folder: &Path) -> bool {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten().take(LOOKED_AT);
    entries.map(|entry| entry.file_name()).any(|name| {
        let name = name.to_str().unwrap_or_default();
        (name.starts_with(".sync_") || name.starts_with("._sync_")) && name.ends_with(".db")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn synced_folders_are_known_by_name_and_by_marker() {
        let temp = tempfile::tempdir().expect("temp");
        let home = |above: &str| {
            let home = temp.path().join(above).join("deeper/home");
            fs::create_dir_all(&home).expect("made");
            home
        };
        let service = |home: &Path| synced(home).map(|synced| synced.service);
        assert_eq!(service(&home("plain")), None);
        for (above, by) in [
            ("Dropbox (Personal)", "Dropbox"),
            ("OneDrive - Smith & Sons", "OneDrive"),
            ("Nextcloud", "Nextcloud"),
        ] {
            assert_eq!(service(&home(above)), Some(by));
        }
        // A server's folder, and what only begins alike.
        for above in ["server/nextcloud", "Dropbox-Export"] {
            assert_eq!(service(&home(above)), None, "{above}");
        }
        for (number, marker, by) in [
            (1, ".stfolder", "Syncthing"),
            (2, ".sync/ID", "Resilio Sync"),
            (3, ".sync_c6217acc34d7.db", "Nextcloud"),
            (4, ".dropbox", "Dropbox"),
        ] {
            let home = home(&number.to_string());
            let marker = temp.path().join(number.to_string()).join(marker);
            fs::create_dir_all(marker.parent().expect("a folder")).expect("made");
            fs::write(marker, b"x").expect("written");
            assert_eq!(service(&home), Some(by));
            #[cfg(unix)]
            {
                let link = temp.path().join(format!("link {number}"));
                std::os::unix::fs::symlink(&home, &link).expect("a link");
                assert_eq!(service(&link), Some(by), "a link does not hide it");
                assert_eq!(
                    service(&link.join("new/keys")),
                    Some(by),
                    "nor does it hide what is to be made there"
                );
            }
        }
        // The settings of Dropbox in a person's own folder.
        let home = home("anna");
        fs::create_dir(temp.path().join("anna/.dropbox")).expect("made");
        assert_eq!(service(&home), None);
    }
}
