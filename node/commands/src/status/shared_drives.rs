//! Lists what else lies on the external drive or share of a leaving volume. Another computer may have used the same drive.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use safelight_common::Failure;
use safelight_common::clutter::is_clutter;
use safelight_core::safety::SharedDrive;
use safelight_drive::volumes::mounts::{BACKUP_SEARCH_DEPTH, drive_of, volumes_on};
use safelight_engine::Engine;
use safelight_engine::hosting::Hosting;
use safelight_library::backlog::BacklogDoc;
use safelight_platform::path::real;
use safelight_proto::id::VolumeId;
use safelight_proto::record::Leaver;
use safelight_proto::vocabulary::Media;

/// Folders that file systems, or Safelight itself, put at the top of a drive.
const NOT_THE_OWNERS: [&str; 3] = ["lost+found", "$RECYCLE.BIN", "safelight"];

/// `protected` are this computer's working and watched folders. `suspects` are stored, but were perhaps misread.
pub async fn shared_drives(
    engine: &Engine,
    hosting: &Hosting,
    protected: &[PathBuf],
    backlog: &BacklogDoc,
    suspects: &[String],
) -> Result<BTreeMap<VolumeId, SharedDrive>, Failure> {
    let mut open = engine.volumes.open();
    open.retain(|volume| engine.has_reading_key() && volume.marker().media != Media::Cloud);
    let mut all = BTreeMap::new();
    for volume in open {
        let id = volume.id();
        if !engine.core.ask(move |node| node.manifest().is_retired(&Leaver::Volume(id))).await? {
            continue;
        }
        let system_drive = engine.home.mount().to_owned();
        let protected = protected.to_vec();
        let unstored =
            Vec::from_iter(backlog.named.iter().map(|gap| &gap.path).chain(suspects).map(PathBuf::from));
        let listed = engine.volumes.ask(&id, move || {
            let folder = real(volume.dir());
            let drive = drive_of(&folder);
            (drive != system_drive && drive != Path::new("/"))
                .then(|| list(drive, &folder, &protected, &unstored))
        });
        let unknown = SharedDrive { volumes: BTreeSet::new(), has_other_files: true, has_backlog: false };
        let Some(mut drive) = listed.await.unwrap_or(Some(unknown)) else { continue };
        // Guests are evidence of their own, which also knows whether they are still needed.
        for guest in hosting.guests().into_values().flatten() {
            drive.volumes.retain(|volume| !guest.volumes.ids().contains(volume));
        }
        all.insert(id, drive);
    }
    Ok(all)
}

/// Blocks.
fn list(drive: &Path, own_volume: &Path, protected: &[PathBuf], unstored: &[PathBuf]) -> SharedDrive {
    let volumes = volumes_on(drive, BACKUP_SEARCH_DEPTH);
    let is_protected = |path: &Path| protected.iter().any(|top| path.starts_with(top));
    let is_accounted_for = |path: &Path| {
        let name = path.file_name().unwrap_or_default();
        is_clutter(name)
            || name.as_encoded_bytes().starts_with(b".")
            || NOT_THE_OWNERS.iter().any(|known| name == *known)
            || own_volume.starts_with(path)
            || volumes.values().any(|folder| folder == path)
            || is_protected(path)
    };
    // Another studio's jobs may be beside the backup folder at any depth.
    let has_other_files =
        own_volume.ancestors().take_while(|folder| folder.starts_with(drive)).any(|folder| {
            !folder.read_dir().is_ok_and(|mut entries| {
                entries.all(|entry| entry.is_ok_and(|entry| is_accounted_for(&entry.path())))
            })
        });
    // A link that is not backed up may lead to this drive.
    let targets = unstored.iter().filter(|path| path.is_symlink()).map(|link| real(link));
    let mut paths = unstored.iter().cloned().chain(targets);
    let has_backlog = paths.any(|path| path.starts_with(drive) && !is_protected(&path));
    SharedDrive { volumes: volumes.into_keys().collect(), has_other_files, has_backlog }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn other_files_are_found_beside_the_backup_folder_at_any_depth() {
        for other in ["Jobs", "Studio/Jobs", "Studio/Backup/Jobs"] {
            let drive = tempfile::tempdir().unwrap();
            let volume = drive.path().join("Studio/Backup");
            fs::create_dir_all(volume.join("safelight")).unwrap();
            assert!(!list(drive.path(), &volume, &[], &[]).has_other_files);
            let jobs = drive.path().join(other);
            fs::create_dir(&jobs).unwrap();
            assert!(list(drive.path(), &volume, &[], &[]).has_other_files, "{other}");
            assert!(!list(drive.path(), &volume, &[jobs], &[]).has_other_files, "{other} is protected");
        }
    }
}
