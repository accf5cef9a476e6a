//! A made-up `/sys`, `/run` and table of mounts in a temporary folder.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use rustix::fs::makedev;
use tempfile::TempDir;

use crate::device::Device;
use crate::device::sys::below::System;
use crate::device::sys::mounts::Mounts;
use crate::device::sys::seen;

/// Where disks inside the machine are.
pub const SATA: &str = "pci0/ata1";
/// Where disks on its USB port are.
pub const USB: &str = "pci0/port1/host6";

/// What Linux would tell of itself.
pub struct Tree {
    folder: TempDir,
    table: String,
    /// Points in the order they were mounted.
    points: Vec<PathBuf>,
    numbers: BTreeMap<PathBuf, String>,
    sizes: BTreeMap<PathBuf, u64>,
}

impl Tree {
    /// No disk and no mount.
    pub fn new() -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        Self {
            folder,
            table: String::new(),
            points: Vec::new(),
            numbers: BTreeMap::new(),
            sizes: BTreeMap::new(),
        }
    }

    /// `sda` (8:0) and `sdb` (8:16), which tell who they are.
    pub fn with_two_disks() -> Self {
        let mut tree = Self::new();
        for (name, number, wwid) in [("sda", "8:0", "one"), ("sdb", "8:16", "two")] {
            tree.disk(name, number, SATA, &[("device/wwid", wwid)]);
        }
        tree
    }

    fn root(&self) -> PathBuf {
        self.folder.path().canonicalize().expect("there")
    }

    pub fn file(&mut self, name: &str, text: &str) -> &mut Self {
        let path = self.root().join(name);
        fs::create_dir_all(path.parent().expect("below the root")).expect("made");
        fs::write(path, text).expect("written");
        self
    }

    pub fn link(&mut self, name: &str, to: &str) -> &mut Self {
        let path = self.root().join(name);
        fs::create_dir_all(path.parent().expect("below the root")).expect("made");
        symlink(self.root().join(to), path).expect("linked");
        self
    }

    fn block(&mut self, place: &str, name: &str, number: &str) {
        self.file(&format!("{place}/dev"), &format!("{number}\n"));
        self.link(&format!("sys/dev/block/{number}"), place).link(&format!("sys/class/block/{name}"), place);
    }

    /// A whole disk at a place below `sys/devices`, with these attributes.
    pub fn disk(&mut self, name: &str, number: &str, place: &str, attributes: &[(&str, &str)]) -> &mut Self {
        let place = format!("sys/devices/{place}/{name}");
        self.block(&place, name, number);
        for (attribute, value) in attributes {
            self.file(&format!("{place}/{attribute}"), &format!("{value}\n"));
        }
        self
    }

    pub fn partition(&mut self, disk: &str, name: &str, number: &str) -> &mut Self {
        let disk = self.root().join("sys/class/block").join(disk).canonicalize().expect("the disk first");
        let place = disk.strip_prefix(self.root()).expect("below the root").join(name).display().to_string();
        self.block(&place, name, number);
        self.file(&format!("{place}/partition"), "1\n")
    }

    /// A device that is made of others.
    pub fn mapped(&mut self, name: &str, number: &str, parts: &[&str]) -> &mut Self {
        let place = format!("sys/devices/virtual/block/{name}");
        self.block(&place, name, number);
        for part in parts {
            self.link(&format!("{place}/slaves/{part}"), &format!("sys/class/block/{part}"));
        }
        self
    }

    /// The USB device on the port.
    pub fn usb(&mut self, serial: &str) -> &mut Self {
        self.file("sys/devices/pci0/port1/idVendor", "152d\n").file("sys/devices/pci0/port1/serial", serial)
    }

    /// Mounts `TYPE SOURCE [OPTIONS]`.
    pub fn mount(&mut self, number: &str, point: &str, what: &str) -> &mut Self {
        let below = |(_, other): &(usize, &PathBuf)| Path::new(point).starts_with(other);
        let on =
            self.points.iter().enumerate().filter(below).max_by_key(|(_, other)| other.components().count());
        let (parent, id) = (on.map_or(1, |(at, _)| at + 20), self.points.len() + 20);
        let escaped = point.replace(' ', "\\040");
        let options = if what.split(' ').count() < 3 { " rw" } else { "" };
        self.table.push_str(&format!(
            "{id} {parent} {number} / {escaped} rw,relatime shared:1 - {what}{options}\n"
        ));
        self.points.push(point.into());
        self.numbers.insert(point.into(), number.to_owned());
        self
    }

    /// The size of the file system at a mount.
    pub fn size(&mut self, point: &str, bytes: u64) -> &mut Self {
        self.sizes.insert(point.into(), bytes);
        self
    }

    /// Looks at a path, whose number is that of the mount.
    pub fn look(&self, path: &str) -> Device {
        let number = Path::new(path).ancestors().find_map(|point| self.numbers.get(point)).expect("mounted");
        self.look_at(number, path)
    }

    /// Looks at a path on a file system with this number.
    pub fn look_at(&self, number: &str, path: &str) -> Device {
        let (major, minor) = number.split_once(':').expect("a number");
        let number = makedev(major.parse().expect("digits"), minor.parse().expect("digits"));
        let size_of = |path: &Path| self.sizes.get(path).copied();
        let system = System { root: self.root(), mounts: Mounts::parse(&self.table), size_of: &size_of };
        seen(&system, number, Path::new(path))
    }
}
