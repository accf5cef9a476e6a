//! Proposes where another computer's folder goes on this one. All of this blocks.

use std::path::{Path, PathBuf};

use safelight_common::container::is_container;
use safelight_drive::volumes::mounts::drive_of;
use safelight_engine::provision::folders::check_target;
use safelight_platform::device::mounted;
use safelight_platform::path::{existing, real};

use super::folders::{FormerFolder, drive_name, in_own_folder, names, on_its_drive};

/// The places on this computer that folders can go to.
pub(crate) struct Destinations {
    home: Option<PathBuf>,
    mounts: Vec<PathBuf>,
    /// The mount point of the disk with the data folder.
    system_drive: PathBuf,
}

impl Destinations {
    pub fn find(system_drive: PathBuf) -> Self {
        Self { home: home_folder().filter(|home| home.is_dir()), mounts: mounted(), system_drive }
    }

    /// `None` if the folder belongs on a drive that is not here. Catalogs store the paths of their photos, so the proposal is
    /// always the path that is most like the old one.
    pub fn propose(&self, former: &FormerFolder) -> Option<PathBuf> {
        let found = former.find(&self.mounts);
        if was_on_a_drive(former) {
            // An empty mount point must not pass for the drive.
            let all = [found, on_its_drive(&former.path, &self.mounts), Some(former.path.clone().into())];
            return all.into_iter().flatten().find(|path| self.is_on_a_drive(former, path));
        }
        found
            .or_else(|| self.in_home(former))
            .or_else(|| at_same_path(former))
            .or_else(|| Some(self.home.as_ref()?.join(names(&former.path).last()?)))
    }

    fn is_on_a_drive(&self, former: &FormerFolder, path: &Path) -> bool {
        let depth = former.on_drive.as_ref().map_or(usize::MAX, |on_drive| on_drive.below.len());
        let top = real(existing(path));
        let drive = drive_of(&top);
        let is_external = drive != self.system_drive && drive.parent().is_some();
        // `/media` itself may be a mount, on which the drive's own folder is missing.
        let is_its_drive =
            path.strip_prefix(drive).map_or(path.exists(), |below| below.iter().count() <= depth);
        path.is_absolute()
            && (is_external || (cfg!(windows) && path.exists()))
            && is_its_drive
            && (former.on_drive.is_some() || self.mounts.iter().any(|mount| mount == drive))
    }

    /// The same place in this user's home folder.
    fn in_home(&self, former: &FormerFolder) -> Option<PathBuf> {
        let home = self.home.as_ref()?;
        let below = former.home.as_deref().and_then(|old_home| below(&former.path, old_home, home));
        below.or_else(|| in_own_folder(&former.path, home))
    }
}

/// This user's home folder, unless this is a container or a service.
pub(crate) fn home_folder() -> Option<PathBuf> {
    std::env::home_dir().filter(|home| home.is_absolute() && home.parent().is_some() && !is_container())
}

/// Where `path` is once the folder `above`, which contains it, is at `to`. Both paths may be of another operating system.
pub(crate) fn below(path: &str, above: &str, to: &Path) -> Option<PathBuf> {
    let names_of_path = names(path);
    let rest = names_of_path.strip_prefix(&names(above)[..])?;
    Some(rest.iter().fold(to.to_owned(), |folder, name| folder.join(name)))
}

/// Set-ups of earlier versions do not record the drive, so there the path has to tell.
fn was_on_a_drive(former: &FormerFolder) -> bool {
    let has_drive_letter = |first: &&str| first.ends_with(':') && !first.eq_ignore_ascii_case("C:");
    let is_in_home =
        former.home.as_deref().is_some_and(|home| below(&former.path, home, Path::new("")).is_some());
    (former.on_drive.is_some() && !is_in_home)
        || drive_name(&former.path).is_some()
        || names(&former.path).first().is_some_and(has_drive_letter)
}

fn at_same_path(former: &FormerFolder) -> Option<PathBuf> {
    let path = PathBuf::from(&former.path);
    (path.is_absolute() && existing(&path).parent().is_some() && check_target(&path).is_ok()).then_some(path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::takeover::on_drive::OnDrive;

    fn former(path: &str) -> FormerFolder {
        FormerFolder { path: path.into(), shoot: Some("Jobs".into()), ..FormerFolder::default() }
    }

    #[test]
    fn folders_follow_the_user_and_wait_for_their_drive() {
        let home = tempfile::tempdir().unwrap();
        let system_drive = drive_of(home.path()).to_owned();
        let here = Destinations { home: Some(home.path().into()), mounts: Vec::new(), system_drive };
        let in_home = |below: &str| Some(home.path().join(below));

        assert_eq!(here.propose(&former(r"C:\Users\Old\Pictures")), in_home("Pictures"));
        let unusual = FormerFolder { home: Some("/users-7/old".into()), ..former("/users-7/old/Work/Jobs") };
        assert_eq!(here.propose(&unusual), in_home("Work/Jobs"));
        assert_eq!(here.propose(&former("/no-such-top/Jobs")), in_home("Jobs"));

        assert_eq!(here.propose(&former("/Volumes/Silver/Jobs")), None);
        assert_eq!(here.propose(&former(r"E:\Jobs")), None);
        let mount_point = home.path().to_str().unwrap();
        let unplugged = FormerFolder { on_drive: Some(OnDrive::default()), ..former(mount_point) };
        assert_eq!(here.propose(&unplugged), None);
    }
}
