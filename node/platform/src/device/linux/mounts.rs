//! The table of mounts, `/proc/self/mountinfo`: what is mounted where, and from what.

use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

/// File systems that people keep files on, though no device is below them: by the beginnings of their names.
const SHARES: [&str; 6] = ["nfs", "cifs", "smb", "zfs", "btrfs", "fuse.sshfs"];
/// File systems that nothing is written to.
const FIXED: [&str; 4] = ["squashfs", "iso9660", "udf", "erofs"];
/// Folders of the system, on whatever drives.
const SYSTEM: [&str; 7] = ["/boot", "/efi", "/etc", "/snap", "/proc", "/sys", "/var/lib"];

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Mount {
    pub id: String,
    parent: String,
    /// Device number of the file system, such as `8:1`. Those with a made-up one begin with `0:`.
    pub number: String,
    /// The folder of the file system that is mounted: `/`, except for bind mounts and subvolumes.
    pub root: String,
    pub point: PathBuf,
    /// Type of the file system.
    pub kind: String,
    /// What it was mounted from: a device, a server's share, a pool.
    pub source: String,
    /// Options of the file system.
    options: String,
}

impl Mount {
    /// The value of an option of the file system.
    pub fn option(&self, name: &str) -> Option<&str> {
        self.options.split(',').find_map(|option| option.strip_prefix(name)?.strip_prefix('='))
    }

    /// Reads a line: `ID PARENT NUMBER ROOT POINT OPTIONS [TAG…] - KIND SOURCE OPTIONS`.
    fn parse(line: &str) -> Option<Self> {
        let (mount, filesystem) = line.split_once(" - ")?;
        let mount: Vec<&str> = mount.split(' ').collect();
        let mut filesystem = filesystem.split(' ');
        let [id, parent, number, root, point, ..] = mount[..] else { return None };
        Some(Self {
            id: id.to_owned(),
            parent: parent.to_owned(),
            number: number.to_owned(),
            root: root.to_owned(),
            point: PathBuf::from(std::ffi::OsString::from_vec(unescape(point))),
            kind: filesystem.next()?.to_owned(),
            source: String::from_utf8_lossy(&unescape(filesystem.next()?)).into_owned(),
            options: String::from_utf8_lossy(&unescape(filesystem.next().unwrap_or_default())).into_owned(),
        })
    }
}

/// All mounts that this process sees.
#[derive(Debug, Default)]
pub(super) struct Mounts(Vec<Mount>);

impl Mounts {
    /// Reads the table.
    pub fn parse(table: &str) -> Self {
        Self(table.lines().filter_map(Mount::parse).collect())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether something is mounted exactly at `point`.
    pub fn has(&self, point: &Path) -> bool {
        self.0.iter().any(|mount| mount.point == point)
    }

    /// The mount that a path without symbolic links is on.
    pub fn of(&self, path: &Path) -> Option<&Mount> {
        let mut found: Option<&Mount> = None;
        // Mount by mount, as the path leads through them: one may cover others that were mounted below it before.
        for _ in &self.0 {
            let next = self.0.iter().filter(|mount| match found {
                Some(found) => mount.parent == found.id && mount.id != found.id,
                None => !self.0.iter().any(|other| other.id == mount.parent && other.id != mount.id),
            });
            let next = next.filter(|mount| path.starts_with(&mount.point));
            match next.min_by_key(|mount| mount.point.components().count()) {
                Some(mount) => found = Some(mount),
                None => break,
            }
        }
        found
    }

    /// Where people's drives and shares are mounted: one folder for each file system, the highest.
    pub fn of_people(&self) -> Vec<&Path> {
        let is_kept = |mount: &&Mount| {
            let is_share = SHARES.iter().any(|kind| mount.kind.starts_with(kind));
            (is_share || mount.source.starts_with("/dev/"))
                && !FIXED.contains(&mount.kind.as_str())
                && !SYSTEM.iter().any(|folder| mount.point.starts_with(folder))
        };
        let mut mounts: Vec<&Mount> = self.0.iter().filter(is_kept).collect();
        mounts.sort_by_key(|mount| (&mount.number, mount.point.components().count()));
        mounts.dedup_by_key(|mount| &mount.number);
        mounts.into_iter().map(|mount| mount.point.as_path()).collect()
    }

    pub fn of_kinds(&self, kinds: &[&str]) -> impl Iterator<Item = &Mount> {
        self.0.iter().filter(|mount| kinds.contains(&mount.kind.as_str()))
    }

    /// Those that a memory card may be: on a device of this computer, and not the system's own.
    pub fn removable(&self) -> impl Iterator<Item = &Mount> {
        let is_local = |mount: &&Mount| mount.source.starts_with("/dev/") || mount.kind.ends_with("fat");
        let is_system =
            |point: &Path| point.parent().is_none() || SYSTEM.iter().any(|folder| point.starts_with(folder));
        let mut met = std::collections::BTreeSet::new();
        self.0
            .iter()
            .filter(is_local)
            .filter(move |mount| !is_system(&mount.point) && met.insert(&mount.number))
    }

    /// One mount of each file system that lies on block devices.
    pub fn on_devices(&self) -> Vec<&Mount> {
        let on_device = |mount: &&Mount| !mount.number.starts_with("0:") || mount.source.starts_with("/dev/");
        let mut mounts: Vec<&Mount> = self.0.iter().filter(on_device).collect();
        mounts.sort_by_key(|mount| &mount.number);
        mounts.dedup_by_key(|mount| &mount.number);
        mounts
    }
}

/// Spaces and the like are written as a backslash and three octal digits.
fn unescape(text: &str) -> Vec<u8> {
    let (bytes, mut plain, mut at) = (text.as_bytes(), Vec::new(), 0);
    while let Some(byte) = bytes.get(at) {
        let code = bytes.get(at + 1..at + 4).and_then(|digits| std::str::from_utf8(digits).ok());
        match code.and_then(|digits| u8::from_str_radix(digits, 8).ok()).filter(|_| *byte == b'\\') {
            Some(byte) => {
                plain.push(byte);
                at += 4;
            }
            None => {
                plain.push(*byte);
                at += 1;
            }
        }
    }
    plain
}
