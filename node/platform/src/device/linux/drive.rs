//! One whole disk: what makes it this one and no other, and what kind of medium it is.

use std::fs;
use std::path::Path;

use safelight_proto::vocabulary::Media;

use super::Identity;
use super::below::System;

/// Where drivers show a number that no other drive has: SD and eMMC, NVMe, virtio, SCSI and SATA, NVMe again.
const SERIALS: [&str; 5] = ["device/cid", "device/serial", "serial", "device/wwid", "wwid"];
/// By what udev tells one medium from another.
const UUIDS: [&str; 2] = ["ID_PART_TABLE_UUID", "ID_FS_UUID"];

/// The identity of the disk with this folder in sysfs.
pub(super) fn identity(system: &System<'_>, disk: &Path) -> Identity {
    let serial = SERIALS.iter().find_map(|name| read(&disk.join(name)));
    let place = || disk.strip_prefix(&system.root).unwrap_or(disk).display().to_string();
    let Some(usb) = usb_device(disk) else {
        return match serial {
            Some(serial) => {
                let model = read(&disk.join("device/model")).unwrap_or_default();
                Identity { text: format!("{model} {serial}"), unique: !has_sibling(disk) }
            }
            // A disk without a number is known by its place, so long as nobody changes it there.
            None => Identity { text: place(), unique: !is_removable(disk) },
        };
    };
    // Docks and card readers tell their own number, whatever is in them, and some makers give all the same.
    let number = read(&disk.join("dev")).unwrap_or_default();
    let medium = UUIDS.iter().find_map(|name| system.udev(&number, name));
    let maker = ["idVendor", "idProduct", "serial"].map(|name| read(&usb.join(name)).unwrap_or_default());
    let known = serial.is_some() || medium.is_some() || !maker[2].is_empty();
    let address = disk.join("device").canonicalize().unwrap_or_default();
    let address = address.file_name().unwrap_or_default().to_string_lossy().into_owned();
    // Bays of one dock differ in the last two numbers of `host:channel:target:lun`.
    let bay = address.splitn(3, ':').last().unwrap_or_default();
    let facts = [
        maker.join(" "),
        bay.to_owned(),
        serial.unwrap_or_default(),
        medium.clone().unwrap_or_default(),
        if known { String::new() } else { place() },
    ];
    Identity { text: facts.join("/"), unique: medium.is_some() }
}

pub(super) fn medium(disk: &Path) -> Option<Media> {
    // An SD card is a stick by another shape, eMMC (`MMC`) is soldered in and lasts like a small SSD.
    let is_card = read(&disk.join("device/type")).is_some_and(|kind| kind.starts_with("SD"));
    if is_card || is_removable(disk) || usb_device(disk).is_some() {
        return Some(Media::Usb);
    }
    let spins = read(&disk.join("queue/rotational"))?;
    Some(if spins == "1" { Media::Hdd } else { Media::Ssd })
}

/// Whether there are more disks behind its NVMe controller: parts of one SSD, or at some clouds disks of their own.
fn has_sibling(disk: &Path) -> bool {
    let beside = disk.parent().and_then(|folder| fs::read_dir(folder).ok()).into_iter().flatten().flatten();
    beside.map(|entry| entry.path()).any(|other| other != disk && other.join("wwid").exists())
}

fn is_removable(disk: &Path) -> bool {
    read(&disk.join("removable")).is_some_and(|flag| flag == "1")
}

/// The USB device that a disk is in or behind.
fn usb_device(disk: &Path) -> Option<&Path> {
    disk.ancestors().find(|folder| folder.join("idVendor").exists())
}

fn read(file: &Path) -> Option<String> {
    let text = fs::read(file).ok()?;
    let text =
        String::from_utf8_lossy(&text).trim_matches(|c: char| c.is_whitespace() || c == '\0').to_owned();
    (!text.is_empty()).then_some(text)
}
