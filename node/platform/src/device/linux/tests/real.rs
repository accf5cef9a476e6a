//! Real file systems on images, where this machine lets us make and mount them.

use std::fs;
use std::fs::File;
use std::path::Path;
use std::process::Command;

use crate::device::{Device, file_system_id};
use crate::fs::file::is_mount;

/// Size of an image: btrfs takes no less than 109 MiB.
const IMAGE_BYTES: u64 = 128 << 20;

/// Runs a command and says whether it did its work.
fn run(program: &str, args: &[&str]) -> bool {
    Command::new(program).args(args).output().is_ok_and(|output| output.status.success())
}

/// A mounted image. Unmounted when dropped.
struct Mounted<'a>(&'a Path);

impl<'a> Mounted<'a> {
    fn new(image: &Path, point: &'a Path) -> Option<Self> {
        File::create(image).and_then(|file| file.set_len(IMAGE_BYTES)).expect("an image");
        fs::create_dir(point).expect("a folder");
        let (image, at) = (image.to_str()?, point.to_str()?);
        (run("mkfs.btrfs", &["-q", image]) && run("mount", &["-o", "loop", image, at])).then_some(Self(point))
    }
}

impl Drop for Mounted<'_> {
    fn drop(&mut self) {
        run("umount", &[&self.0.to_string_lossy()]);
    }
}

#[test]
fn subvolumes_of_a_real_btrfs_are_on_the_drive_of_its_image() {
    let dir = tempfile::tempdir().unwrap();
    let point = dir.path().join("mounted");
    let Some(_mounted) = Mounted::new(&dir.path().join("image"), &point) else {
        crate::skip::skip(&["btrfs"], "no btrfs image can be mounted");
        return;
    };
    let subvolumes = ["one", "two"].map(|name| point.join(name));
    for subvolume in &subvolumes {
        assert!(run("btrfs", &["subvolume", "create", &subvolume.to_string_lossy()]));
    }
    assert!(is_mount(&point) && !is_mount(&subvolumes[0]), "a subvolume cannot be unplugged");
    let id = file_system_id(&point);
    assert!(id.is_some() && id == file_system_id(&subvolumes[0]) && id != file_system_id(dir.path()));
    let [one, two] = subvolumes.map(|subvolume| Device::of(&subvolume).unwrap());
    let outside = Device::of(dir.path()).unwrap();
    assert_ne!(one.filesystem, two.filesystem, "each subvolume has a number of its own");
    assert_eq!(one.identity(None), two.identity(None));
    assert_eq!(one.identity(None), outside.identity(None));
    assert!(one.shares_a_drive(&two) && one.shares_a_drive(&outside));
}
