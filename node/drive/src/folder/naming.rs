//! The names of drives, which tell apart what the system cannot. Its own proof that two volumes are on one drive is
//! stronger than any name.

use std::path::{Path, PathBuf};

use safelight_platform::device::{Device, DriveName};

use super::marker::Marker;

/// A drive cannot have two names.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{} is on the same drive as {}, so it cannot be on '{name}' while the other is on '{other_name}'",
    path.display(),
    other.display()
)]
/// Error: two folders on one drive were given different drive names.
pub struct TwoNames {
    path: PathBuf,
    name: String,
    other: PathBuf,
    other_name: String,
}

/// A folder that is a volume or becomes one, and the name of its drive.
pub type Named = (PathBuf, Option<DriveName>);

/// Returns `dir` with the drive name in its marker.
pub fn as_marked(dir: &Path) -> Named {
    (dir.to_owned(), Marker::read(dir).ok().flatten().and_then(|marker| marker.drive))
}

/// Checks that no folder in `others` gives the drive below `path` a name other than `name`. The folders need not exist.
pub fn check(path: &Path, name: &DriveName, others: impl IntoIterator<Item = Named>) -> Result<(), TwoNames> {
    let own = device(path);
    for (other, other_name) in others {
        let Some(other_name) = other_name.filter(|other_name| other_name != name) else { continue };
        let is_itself = path.canonicalize().is_ok_and(|path| other.canonicalize().is_ok_and(|it| it == path));
        let one_drive =
            own.as_ref().zip(device(&other)).is_some_and(|(own, other)| own.shares_a_drive(&other));
        if one_drive && !is_itself {
            let (path, name, other_name) =
                (path.to_owned(), name.name().to_owned(), other_name.name().to_owned());
            return Err(TwoNames { path, name, other, other_name });
        }
    }
    Ok(())
}

/// The device that a folder is on, or will be on once it is made.
fn device(path: &Path) -> Option<Device> {
    let path = std::path::absolute(path).ok()?;
    path.ancestors().find(|folder| folder.exists()).and_then(|folder| Device::of(folder).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folders_of_one_file_system_have_one_name() {
        let dir = tempfile::tempdir().unwrap();
        let (one, other) = (dir.path().join("one"), dir.path().join("not/there/yet"));
        let (red, blue) = (DriveName::new("Red").unwrap(), DriveName::new("blue").unwrap());
        let named = |name: &DriveName| [(one.clone(), Some(name.clone()))];
        assert!(check(&other, &blue, named(&DriveName::new("B lue").unwrap())).is_ok());
        assert!(check(&other, &blue, [(one.clone(), None)]).is_ok(), "without a name it is on the same");
        let said = check(&other, &blue, named(&red)).unwrap_err().to_string();
        assert!(said.contains("'blue'") && said.contains("'Red'") && said.contains("same drive"), "{said}");
        std::fs::create_dir(&one).unwrap();
        assert!(check(&one, &blue, named(&red)).is_ok(), "its own name may change");
    }
}
