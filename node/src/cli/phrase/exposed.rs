//! Who else may come to a file with the recovery phrase: other people on this computer, and those of a cloud.

use std::fs;
use std::fs::File;
use std::path::Path;

use safelight_common::screen::tell;
use safelight_common::synced::{Synced, synced};
use safelight_common::units::quoted;
use safelight_core::shown::plain;
use safelight_platform::device::keeps_rights;
use safelight_platform::fs::rights::mode;

/// Rights of anybody but the owner to read a file.
const OTHERS_READ: u32 = 0o044;
/// The right of everybody to get through a folder.
const ALL_PASS: u32 = 0o001;

/// Tells a person who else may come to the phrase in `file`, which was opened at `path`, and what to do.
pub(super) fn point_out(path: &Path, file: &File) {
    for warning in warnings(path, file) {
        tell(&format!("Careful: {}", plain(&warning)));
    }
}

/// A sentence for each way to the phrase.
fn warnings(path: &Path, file: &File) -> Vec<String> {
    let cloud = synced(path).map(|Synced { folder, service }| {
        format!(
            "{} is in a folder that {service} copies to other computers, which exposes the recovery phrase. Move \
             it out of {}, and delete it from the trash of {service} too",
            path.display(),
            folder.display()
        )
    });
    open_to_others(path, file).into_iter().chain(cloud).collect()
}

fn open_to_others(path: &Path, file: &File) -> Option<String> {
    let meta = file.metadata().ok()?;
    if !meta.is_file() || mode(&meta) & OTHERS_READ == 0 {
        return None;
    }
    if keeps_rights(file).unwrap_or(true) {
        return Some(format!(
            "other users of this computer can read the recovery phrase in {}. To make it private: chmod 600 {}",
            path.display(),
            quoted(path)
        ));
    }
    // These rights are those of the whole drive, and no file on it can have others.
    is_in_reach(path).then(|| {
        format!(
            "other users of this computer can read the recovery phrase in {}, and this drive has no file \
             permissions. Move it to a private folder",
            path.display()
        )
    })
}

/// Whether everybody on this computer gets to `path`. A drive that a desktop has mounted is for one person.
fn is_in_reach(path: &Path) -> bool {
    let lets_pass = |folder: &Path| fs::metadata(folder).is_ok_and(|meta| mode(&meta) & ALL_PASS != 0);
    path.canonicalize().is_ok_and(|real| real.ancestors().skip(1).all(lets_pass))
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    fn told(path: &Path) -> String {
        warnings(path, &File::open(path).expect("there")).join("\n")
    }

    fn set_rights(path: &Path, mode: u32) {
        fs::set_permissions(path, fs::Permissions::from_mode(mode)).expect("ours");
    }

    #[test]
    fn a_file_that_others_may_read_is_told_of() {
        let temp = tempfile::tempdir().expect("temp");
        let file = temp.path().join("my phrase.txt");
        fs::write(&file, "words").expect("written");
        let told_with = |mode| {
            set_rights(&file, mode);
            told(&file)
        };
        assert_eq!([0o600, 0o400].map(told_with), ["", ""]);
        for mode in [0o644, 0o640, 0o604] {
            let told = told_with(mode);
            assert!(told.ends_with(&format!("chmod 600 {}", quoted(&file))), "{mode:o}: {told}");
        }
    }

    #[test]
    fn what_lies_in_a_closed_folder_is_out_of_reach() {
        let temp = tempfile::tempdir().expect("temp");
        set_rights(temp.path(), 0o700);
        fs::create_dir(temp.path().join("open")).expect("made");
        assert!(!is_in_reach(&temp.path().join("open")));
        assert!(is_in_reach(Path::new("/usr/bin")));
    }

    #[test]
    fn a_file_that_a_cloud_copies_is_told_of() {
        let temp = tempfile::tempdir().expect("temp");
        let file = temp.path().join("Dropbox (Anna)/papers/phrase.txt");
        fs::create_dir_all(file.parent().expect("a folder")).expect("made");
        fs::write(&file, "words").expect("written");
        set_rights(&file, 0o600);
        let told = told(&file);
        assert!(told.contains("that Dropbox copies") && !told.contains("chmod"), "{told}");
    }
}
