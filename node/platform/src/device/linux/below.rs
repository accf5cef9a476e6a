//! What a folder lies on: from its file system through encryption, LVM, RAID and images down to whole disks, or to a
//! server.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use rustix::fs::{major, minor};
use safelight_proto::drive_identity;

use super::mounts::{Mount, Mounts};

/// Deepest stack of devices that is followed: an image on a thin volume on encryption on RAID is eight.
const MAX_STACK: usize = 16;
/// Types of file systems that are on another machine.
pub(super) const NETWORK: [&str; 15] = [
    "afs",
    "ceph",
    "cifs",
    "davfs",
    "nfs",
    "nfs4",
    "smb3",
    "smbfs",
    "fuse.ceph-fuse",
    "fuse.curlftpfs",
    "fuse.davfs",
    "fuse.glusterfs",
    "fuse.rclone",
    "fuse.s3fs",
    "fuse.sshfs",
];

/// What Linux tells of itself.
pub(super) struct System<'a> {
    /// The folder that has `sys`, `dev` and `run` in it.
    pub root: PathBuf,
    pub mounts: Mounts,
    /// Size in bytes of the file system that is mounted at a path.
    pub size_of: &'a dyn Fn(&Path) -> Option<u64>,
}

/// What was found below a folder.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Below {
    /// Whole disks, by their folders in sysfs.
    pub disks: BTreeSet<PathBuf>,
    /// Names of what has no disk here: servers, pools, the memory. And of what is not seen, so far as it has a name.
    pub names: BTreeSet<String>,
    /// Some of it is on another machine.
    pub remote: bool,
    /// Of some of it nothing tells the disk.
    pub unseen: bool,
}

impl System<'_> {
    /// What lies below `path`, a path without symbolic links on the file system with this device number.
    pub fn below(&self, filesystem: u64, path: &Path) -> Below {
        let mut below = Below::default();
        match (major(filesystem), self.mounts.of(path)) {
            // btrfs, ZFS, overlays and shares have made-up numbers, btrfs one for each subvolume.
            (0, Some(mount)) => self.follow_mount(mount, MAX_STACK, &mut below),
            (0, None) => below.unseen = true,
            (major, _) => {
                self.follow_number(&format!("{major}:{}", minor(filesystem)), MAX_STACK, &mut below);
            }
        }
        below
    }

    /// What udev has found out about a block device, such as `ID_FS_UUID`.
    pub fn udev(&self, number: &str, property: &str) -> Option<String> {
        let said = fs::read_to_string(self.root.join("run/udev/data").join(format!("b{number}"))).ok()?;
        let value =
            said.lines().find_map(|l| l.strip_prefix("E:")?.strip_prefix(property)?.strip_prefix('='));
        value.filter(|value| !value.is_empty()).map(str::to_owned)
    }

    fn follow_mount(&self, mount: &Mount, depth: usize, below: &mut Below) {
        if !mount.number.starts_with("0:") {
            return self.follow_number(&mount.number, depth, below);
        }
        match mount.kind.as_str() {
            "tmpfs" | "ramfs" => drop(below.names.insert("memory".to_owned())),
            "zfs" => self.follow_pool(&mount.source, depth, below),
            "overlay" => self.follow_overlay(mount, depth, below),
            kind if NETWORK.contains(&kind) => {
                below.remote = true;
                // One server may be mounted by its name and by its address.
                let address = mount.option("addr").map(str::to_lowercase);
                below.names.extend(
                    address
                        .into_iter()
                        .chain([server(&mount.source)])
                        .map(|host| drive_identity::server(&host)),
                );
            }
            _ if mount.source.starts_with("/dev/") => {
                // bcachefs lists its devices.
                for source in mount.source.split(':') {
                    match self.device(Path::new(source)) {
                        Some(device) => {
                            let all = self.btrfs_devices(&device).unwrap_or_else(|| vec![device]);
                            all.iter().for_each(|device| self.follow_device(device, depth, below));
                        }
                        None => below.miss(source),
                    }
                }
            }
            // Encrypted and mirrored folders are mounted from a folder.
            _ => self.follow_file(Path::new(&mount.source), depth, below),
        }
    }

    fn follow_number(&self, number: &str, depth: usize, below: &mut Below) {
        match self.root.join("sys/dev/block").join(number).canonicalize() {
            Ok(device) => self.follow_device(&device, depth, below),
            Err(_) => below.miss(number),
        }
    }

    /// From partitions to their disk, from mapped devices to what they lie on, from an image to where its file is.
    fn follow_device(&self, device: &Path, depth: usize, below: &mut Below) {
        let disk = if device.join("partition").exists() { device.parent().unwrap_or(device) } else { device };
        if depth == 0 {
            return below.miss(&disk.to_string_lossy());
        }
        if let Ok(image) = fs::read_to_string(disk.join("loop/backing_file")) {
            return self.follow_file(Path::new(image.trim_end_matches('\n')), depth - 1, below);
        }
        let parts = links(&disk.join("slaves"));
        parts.iter().for_each(|part| self.follow_device(part, depth - 1, below));
        if parts.is_empty() {
            below.disks.insert(disk.to_owned());
        }
    }

    fn follow_file(&self, file: &Path, depth: usize, below: &mut Below) {
        let real = file.strip_prefix("/").ok().and_then(|file| self.root.join(file).canonicalize().ok());
        let real = real.and_then(|real| Some(Path::new("/").join(real.strip_prefix(&self.root).ok()?)));
        match real.and_then(|real| self.mounts.of(&real)).filter(|_| depth > 0) {
            Some(mount) => self.follow_mount(mount, depth - 1, below),
            None => below.unseen = true,
        }
    }

    /// ZFS keeps its disks to itself; udev knows them by the label of the pool.
    fn follow_pool(&self, dataset: &str, depth: usize, below: &mut Below) {
        let pool = dataset.split('/').next().unwrap_or(dataset);
        let numbers = fs::read_dir(self.root.join("run/udev/data")).into_iter().flatten().flatten();
        let numbers =
            numbers.filter_map(|entry| Some(entry.file_name().to_str()?.strip_prefix('b')?.to_owned()));
        let is_part = |number: &String| {
            self.udev(number, "ID_FS_TYPE").as_deref() == Some("zfs_member")
                && self.udev(number, "ID_FS_LABEL").as_deref() == Some(pool)
        };
        let parts: Vec<String> = numbers.filter(is_part).collect();
        parts.iter().for_each(|number| self.follow_number(number, depth, below));
        if parts.is_empty() {
            below.names.insert(format!("pool {pool}"));
        }
    }

    /// What is written to an overlay lies in its upper folder. In a container that folder is out of sight, but the
    /// overlay is as large as the file system it is on, of which other parts are mostly mounted, too.
    fn follow_overlay(&self, mount: &Mount, depth: usize, below: &mut Below) {
        let mut upper = Below::default();
        if let Some(folder) = mount.option("upperdir") {
            self.follow_file(Path::new(folder), depth, &mut upper);
        }
        if upper.unseen || mount.option("upperdir").is_none() {
            let size = (self.size_of)(&mount.point);
            let mut alike = self.mounts.on_devices();
            alike.retain(|other| size.is_some() && (self.size_of)(&other.point) == size);
            upper = Below { unseen: alike.is_empty(), ..Below::default() };
            alike.iter().for_each(|other| self.follow_mount(other, depth, &mut upper));
        }
        below.disks.extend(upper.disks);
        below.names.extend(upper.names);
        below.remote |= upper.remote;
        below.unseen |= upper.unseen;
    }

    /// The block device that a mount names. `/dev` may be hidden, sysfs knows the names all the same.
    fn device(&self, source: &Path) -> Option<PathBuf> {
        let devices = self.root.join("sys/class/block");
        let real = self.root.join(source.strip_prefix("/").ok()?).canonicalize().ok();
        let names = [real.as_deref().and_then(Path::file_name), source.file_name()];
        let direct = names.into_iter().flatten().find_map(|name| devices.join(name).canonicalize().ok());
        let mapped = |device: &PathBuf| {
            let name = fs::read_to_string(device.join("dm/name")).ok();
            name.is_some_and(|name| source.file_name().is_some_and(|file| *file == *name.trim()))
        };
        direct.or_else(|| links(&devices).into_iter().find(mapped))
    }

    /// All devices of the btrfs file system that has this one.
    fn btrfs_devices(&self, device: &PathBuf) -> Option<Vec<PathBuf>> {
        let filesystems = fs::read_dir(self.root.join("sys/fs/btrfs")).ok()?.flatten();
        let mut devices = filesystems.map(|filesystem| links(&filesystem.path().join("devices")));
        devices.find(|devices| devices.contains(device))
    }
}

impl Below {
    /// Notes something whose disk cannot be seen. Its name still proves what is the same.
    fn miss(&mut self, name: &str) {
        self.unseen = true;
        self.names.insert(format!("device {name}"));
    }
}

/// What the links in a folder lead to.
fn links(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.path().canonicalize().ok()).collect()
}

/// The server in `nas:/export`, `[fd00::2]:/export`, `//nas/share`, `user@nas:folder` or `https://nas/folder`.
fn server(source: &str) -> String {
    let rest = source.split_once("://").map_or(source, |(_, rest)| rest).trim_start_matches('/');
    let rest = rest.split('/').next().unwrap_or_default();
    let rest = rest.rsplit('@').next().unwrap_or_default();
    let name = match rest.strip_prefix('[') {
        Some(address) => address.split(']').next(),
        None => rest.split([':', '=']).next(),
    };
    name.unwrap_or_default().to_lowercase()
}
