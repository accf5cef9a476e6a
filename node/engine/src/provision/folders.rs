//! Whether folders can become a home and volumes: asked before a phrase is shown or an invite used. Nothing stays behind.

use std::fs::File;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::{fs, io};

use safelight_common::clutter::is_clutter;
use safelight_common::notice::{public, terminal};
use safelight_common::units::{bytes, quoted};
use safelight_common::{Failure, Notice, Step, notice};
use safelight_drive::arg::VolumeArg;
use safelight_drive::folder::marker::Marker;
use safelight_drive::folder::naming;
use safelight_platform::device::Space;
use safelight_platform::fs::access::{explain_unreadable, is_closed_for_privacy, user};
use safelight_platform::fs::file::{FileId, is_locked};
use safelight_platform::path::{existing, real};
use safelight_proto::id::LibraryId;
use safelight_store::home::Home;

use super::error::NewNodeError;
use super::make::NodePlan;

/// A drive with less room than this does not even hold the databases of a home or a volume for long.
const LEAST_ROOM: u64 = 16 << 20;

/// A folder of this name is made and removed to see whether a place can be written. Should it stay behind in a folder that
/// is to be a home, its name tells that it is ours.
const PROBE: &str = "node.redb.probe";

/// The volumes that a new node may take over.
#[derive(Debug, Clone)]
pub enum Reusable {
    /// Those of libraries whose founding was begun, as long as nothing is stored on them.
    Begun(Vec<LibraryId>),
    /// Those of the library that it joins, with all they hold: drives of a computer that is gone.
    Joined(LibraryId),
}

/// Whether the home and the volumes of `plan` can be made.
pub fn check(home: &Path, plan: &NodePlan, own: &Reusable) -> Result<(), Failure> {
    Home::check_vacant(home)?;
    check_writable(home)?;
    let real_home = real(home);
    let mut before: Vec<Place> = Vec::new();
    for (at, volume) in plan.volumes.iter().enumerate() {
        let shown = volume.path.display();
        if real(&volume.path).starts_with(&real_home) {
            return Err(refused(format!("{shown} is inside Safelight's data folder {}", home.display()))
                .next(notice!(
                    "keep them separate by choosing another folder{}",
                    terminal(" with --volume, or another home with --home", "")
                )));
        }
        let place = Place::of(&volume.path)?;
        if before.iter().any(|other| other.is(&place)) {
            return Err(refused(format!("the folder {shown} is named twice"))
                .next("list each drive once. Two folders on one drive add no protection"));
        }
        check_marker(&volume.path, own)?;
        check_writable(&volume.path)?;
        check_capacity(volume)?;
        check_drive(volume, &plan.volumes[..at])?;
        before.push(place);
    }
    Ok(())
}

/// Whether the drive under a volume is as large as the capacity that was typed for it. The folder itself may be missing yet.
fn check_capacity(volume: &VolumeArg) -> Result<(), Failure> {
    let Some(capacity) = volume.capacity else { return Ok(()) };
    let shown = volume.path.display();
    let space = Space::of(existing(&volume.path)).map_err(|error| unusable(&volume.path, &error))?;
    // Some shares do not say how large they are. And a drive sold as 4 TB has a little less once it is formatted.
    if space.total == 0 || capacity <= space.total + space.total / 20 {
        return Ok(());
    }
    let (wanted, there) = (bytes(capacity), bytes(space.total));
    Err(refused(format!("the limit for {shown} is {wanted}, but its drive holds only {there}")).next(
        "set a smaller capacity=, or leave it out. If the limit is right, check that the drive is mounted there",
    ))
}

/// That the volumes on one drive do not say different names for it.
fn check_drive(volume: &VolumeArg, before: &[VolumeArg]) -> Result<(), Failure> {
    let Some(Some(drive)) = &volume.drive else { return Ok(()) };
    let path = std::path::absolute(&volume.path).unwrap_or_else(|_| volume.path.clone());
    let before = before.iter().map(|other| (other.path.clone(), other.drive.clone().flatten()));
    naming::check(&path, drive, before).map_err(|error| {
        Failure::caused(error, |what| NewNodeError::Folder { what })
            .next("give both the same name, or leave drive= out")
    })
}

/// Whether files can be written below `path`, which may have to be made.
pub fn check_target(path: &Path) -> Result<(), Failure> {
    match existing(path).is_dir() {
        true => check_writable(path),
        false => Err(refused(format!("{} is a file, not a folder", existing(path).display()))
            .next(notice!("name a folder{}", terminal(" with --to", "")))),
    }
}

/// Where a volume is to be.
struct Place {
    /// Its path without links.
    real: PathBuf,
    /// The folder, where there is one.
    folder: Option<FileId>,
}

impl Place {
    /// The folder of a volume, which is there or can be made in one that is.
    fn of(path: &Path) -> Result<Self, Failure> {
        let folder = match fs::metadata(path) {
            Ok(meta) if !meta.is_dir() => {
                return Err(refused(format!("{} is a file, not a folder", path.display()))
                    .next(notice!("name a folder{}", terminal(" with --volume", ""))));
            }
            Ok(_) => FileId::at(path).ok(),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                let parent = std::path::absolute(path).ok().and_then(|path| Some(path.parent()?.to_owned()));
                // A link is there, and what it leads to is not.
                let missing = match fs::symlink_metadata(path) {
                    Ok(_) => Some(path.to_owned()),
                    Err(_) => parent.filter(|parent| !parent.is_dir()),
                };
                if let Some(missing) = missing {
                    return Err(refused(format!("{} does not exist", missing.display()))
                        .next("mount the drive or create the folder, then try again"));
                }
                None
            }
            Err(error) => return Err(unusable(path, &error)),
        };
        Ok(Self { real: real(path), folder })
    }

    /// Whether both are one folder, by whatever names or mounts.
    fn is(&self, other: &Self) -> bool {
        self.real == other.real || (self.folder.is_some() && self.folder == other.folder)
    }
}

/// That no volume is there, or one that may be taken over and that nobody uses.
fn check_marker(path: &Path, own: &Reusable) -> Result<(), Failure> {
    if !path.exists() {
        return Ok(());
    }
    let Some(marker) =
        Marker::read(path).map_err(|error| Failure::caused(error, |what| NewNodeError::Folder { what }))?
    else {
        return Ok(());
    };
    let inside = path.join("safelight");
    let is_shard = |entry: io::Result<fs::DirEntry>| !entry.is_ok_and(|entry| is_clutter(&entry.file_name()));
    let has_shards = || fs::read_dir(inside.join("shards")).is_ok_and(|mut shards| shards.any(is_shard));
    let is_used = || File::open(inside.join("lock")).and_then(|lock| is_locked(&lock)).unwrap_or(false);
    let shown = path.display();
    let is_own = match own {
        Reusable::Begun(libraries) => libraries.contains(&marker.library) && !has_shards(),
        Reusable::Joined(library) => *library == marker.library,
    };
    match is_own {
        true if is_used() => {
            return Err(refused(format!("Safelight already uses {shown} on this computer"))
                .next("stop it first, or choose another folder"));
        }
        true => return Ok(()),
        false => {}
    }
    Err(refused(format!("{shown} already belongs to a library, and may contain photos")).next(notice!(
        "choose a new folder, which may be on the same drive. If it belongs to the same library, add it once \
         Safelight runs: {}",
        Step::AddFolder { path: quoted(path) }
    )))
}

/// That `path`, or the folder it is to be made in, can be written and has some room.
fn check_writable(path: &Path) -> Result<(), Failure> {
    let folder = existing(path);
    let probe = folder.join(PROBE);
    match fs::create_dir(&probe) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => return Err(unusable(folder, &error)),
        // Another command that looks at this moment may have removed it.
        _ => drop(fs::remove_dir(&probe)),
    }
    let space = Space::of(folder).map_err(|error| unusable(folder, &error))?;
    match space.free < LEAST_ROOM {
        false => Ok(()),
        true => {
            let (free, total) = (bytes(space.free), bytes(space.total));
            Err(refused(format!(
                "the drive of {} is full or too small: {free} of {total} are free",
                path.display()
            ))
            .next("make room there, or choose a folder on another drive"))
        }
    }
}

fn unusable(path: &Path, error: &io::Error) -> Failure {
    let shown = path.display();
    match error.kind() {
        _ if is_closed_for_privacy(error) => {
            refused(format!("{shown} is closed")).next(explain_unreadable(error))
        }
        ErrorKind::PermissionDenied => {
            let user = user();
            refused(format!(
                "Permission denied: you are running this command as user {user}, who may not write to {shown}"
            ))
            .next("give that user permission to write there, or choose another folder")
        }
        ErrorKind::ReadOnlyFilesystem => refused(format!("{shown} is read-only"))
            .next("mount its drive with write access, or choose another folder"),
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => refused(format!("the drive of {shown} is full"))
            .next("make room there, or choose a folder on another drive"),
        _ => refused(notice!("{} cannot be written: {}", public(&shown), error)).next("name another folder"),
    }
}

fn refused(what: impl Into<Notice>) -> Failure {
    Failure::caused(what.into(), |what| NewNodeError::Folder { what })
}

#[cfg(test)]
mod tests {
    #[cfg(target_os = "linux")]
    use std::os::unix::fs::symlink;

    use safelight_proto::vocabulary::Site;

    use super::*;
    use safelight_drive::FsVolume;
    use safelight_drive::VolumeSpec;

    struct Lab(tempfile::TempDir);

    impl Lab {
        fn new() -> Self {
            Self(tempfile::tempdir().expect("temp"))
        }

        fn place(&self, name: &str) -> PathBuf {
            self.0.path().join(name)
        }

        /// What is said of a node with its home in `home` and these volumes.
        fn check(&self, volumes: &[&str], begun: &[LibraryId]) -> Result<(), String> {
            let site = Site::new("studio").expect("a name");
            let typed: Vec<String> =
                volumes.iter().map(|name| self.place(name).display().to_string()).collect();
            let plan = NodePlan::parse("studio", &site, &typed).expect("a plan");
            let own = Reusable::Begun(begun.to_vec());
            check(&self.place("home"), &plan, &own).map_err(|failure| failure.to_string())
        }

        fn names(&self) -> Vec<PathBuf> {
            let entries = fs::read_dir(self.0.path()).expect("readable").flatten();
            let mut names: Vec<_> = entries.map(|entry| entry.path()).collect();
            names.sort();
            names
        }
    }

    #[test]
    fn good_folders_pass_and_nothing_is_left_in_them() {
        let lab = Lab::new();
        fs::create_dir(lab.place("old")).expect("made");
        fs::create_dir(lab.place("home")).expect("made");
        let before = lab.names();
        assert_eq!(lab.check(&["old", "new"], &[]), Ok(()));
        assert_eq!(lab.names(), before);
        assert!(
            [lab.place("old"), lab.place("home")]
                .iter()
                .all(|dir| fs::read_dir(dir).expect("there").count() == 0)
        );
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn what_can_be_no_volume_is_told() {
        let lab = Lab::new();
        fs::create_dir(lab.place("home")).expect("made");
        fs::create_dir(lab.place("there")).expect("made");
        fs::write(lab.place("file"), "x").expect("written");
        symlink(lab.place("there"), lab.place("link")).expect("a link");
        symlink(lab.place("not mounted"), lab.place("loose")).expect("a link");
        symlink(lab.place("home"), lab.place("to home")).expect("a link");
        for (volumes, said) in [
            (&["file"][..], "is a file"),
            (&["no/such"], "does not exist"),
            (&["loose"], "does not exist"),
            (&["there", "link"], "named twice"),
            (&["new", "there/../new"], "named twice"),
            (&["there", "home"], "inside Safelight's data folder"),
            (&["home/volume"], "inside Safelight's data folder"),
            (&["to home/volume"], "inside Safelight's data folder"),
        ] {
            let refused = lab.check(volumes, &[]).expect_err(said);
            assert!(
                refused.contains(said) && refused.ends_with("nothing was created"),
                "{volumes:?}: {refused}"
            );
        }
    }

    #[test]
    fn a_capacity_beyond_the_drive_is_told_with_both_figures() {
        let lab = Lab::new();
        let total = Space::of(lab.0.path()).expect("a drive").total;
        let typed = |capacity: u64| {
            format!("{},capacity={capacity}", lab.place("new").display())
                .parse::<VolumeArg>()
                .expect("a volume")
        };
        assert!(check_capacity(&typed(total)).is_ok());
        let refused = check_capacity(&typed(3 * total)).expect_err("too much").message;
        assert!(refused.contains(&bytes(3 * total)) && refused.contains(&bytes(total)), "{refused}");
    }

    #[tokio::test]
    async fn only_what_was_begun_for_the_same_library_is_taken_over() {
        let lab = Lab::new();
        let library = LibraryId([1; 32]);
        let spec = VolumeSpec { library, media: None, capacity: None, site: None };
        FsVolume::create(&lab.place("begun"), spec).await.expect("made").shutdown().await;
        assert_eq!(lab.check(&["begun"], &[library]), Ok(()));
        assert!(
            lab.check(&["begun"], &[]).expect_err("a stranger's").contains("already belongs to a library")
        );
        let lock = File::open(lab.place("begun/safelight/lock")).expect("there");
        lock.try_lock().expect("free");
        assert!(lab.check(&["begun"], &[library]).expect_err("in use").contains("uses"));
        drop(lock);
        fs::write(lab.place("begun/safelight/shards/1.shard"), "x").expect("written");
        assert!(
            lab.check(&["begun"], &[library])
                .expect_err("not empty")
                .contains("already belongs to a library")
        );
    }
}
