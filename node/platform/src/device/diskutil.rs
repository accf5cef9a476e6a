//! The answers of macOS' `diskutil`: from a volume through its APFS container down to whole disks.

use plist::{Dictionary, Value};

use super::disk::{Disk, Link};

/// Runs `diskutil VERB -plist DEVICE`.
pub type Ask<'a> = &'a dyn Fn(&str, &str) -> Option<String>;

/// The disks under a volume such as `/dev/disk3s5`; nothing if any of them is not told.
pub fn disks_under(volume: &str, ask: Ask<'_>) -> Option<Vec<Disk>> {
    let info = answer(ask, "info", volume)?;
    // All volumes of an APFS container share its stores, which are partitions of real disks.
    let partitions = match info.get("APFSPhysicalStores").and_then(Value::as_array) {
        Some(stores) => {
            let store =
                |store: &Value| answer(ask, "info", text(store.as_dictionary()?, "APFSPhysicalStore")?);
            stores.iter().map(store).collect::<Option<_>>()?
        }
        None => vec![info],
    };
    partitions.iter().map(|partition| disk(text(partition, "ParentWholeDisk")?, ask)).collect()
}

fn disk(name: &str, ask: Ask<'_>) -> Option<Disk> {
    let info = answer(ask, "info", name)?;
    let flag = |key| info.get(key).and_then(Value::as_boolean);
    let is_virtual = text(&info, "VirtualOrPhysical") == Some("Virtual")
        || text(&info, "BusProtocol") == Some("Disk Image")
        || flag("RAIDMaster") == Some(true);
    let link = match flag("Internal")? && flag("RemovableMedia") != Some(true) {
        _ if is_virtual => Link::Virtual,
        true => Link::BuiltIn,
        false => Link::Plugged,
    };
    Some(Disk {
        name: name.to_owned(),
        link,
        model: text(&info, "MediaName").unwrap_or_default().to_owned(),
        // It tells no serial numbers, and the port of a drive that is plugged in changes.
        serial: text(&info, "DeviceTreePath").filter(|_| link == Link::BuiltIn).map(str::to_owned),
        medium: answer(ask, "list", name).and_then(|list| first_id(&list)),
        spins: flag("SolidState").map(|is_solid| !is_solid),
    })
}

/// The id of a disk's first partition that has one.
fn first_id(list: &Dictionary) -> Option<String> {
    let disk = list.get("AllDisksAndPartitions")?.as_array()?.first()?.as_dictionary()?;
    let partitions = disk.get("Partitions").and_then(Value::as_array).into_iter().flatten();
    let mut all = partitions.filter_map(Value::as_dictionary).chain([disk]);
    all.find_map(|part| text(part, "DiskUUID").or(text(part, "VolumeUUID"))).map(str::to_owned)
}

fn answer(ask: Ask<'_>, verb: &str, device: &str) -> Option<Dictionary> {
    Value::from_reader_xml(ask(verb, device)?.as_bytes()).ok()?.into_dictionary()
}

fn text<'a>(dictionary: &'a Dictionary, key: &str) -> Option<&'a str> {
    dictionary.get(key)?.as_string().filter(|text| !text.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::device::Device;

    /// A Mac with two APFS volumes on its own SSD, a USB drive of two partitions and a disk image.
    fn mac(verb: &str, device: &str) -> Option<String> {
        let string = |key: &str, value: &str| format!("<key>{key}</key><string>{value}</string>");
        let list = |key: &str, item: String| format!("<key>{key}</key><array><dict>{item}</dict></array>");
        let whole = |is_internal: bool, bus: &str| {
            let texts =
                string("BusProtocol", bus) + &string("DeviceTreePath", &format!("IODeviceTree:/{device}"));
            format!("<key>Internal</key><{is_internal}/><key>SolidState</key><true/>{texts}")
        };
        let entries = match (verb, device) {
            ("info", "/dev/disk3s1" | "/dev/disk3s5") => {
                string("ParentWholeDisk", "disk3")
                    + &list("APFSPhysicalStores", string("APFSPhysicalStore", "disk0s2"))
            }
            ("info", "disk0s2" | "/dev/disk0s4") => string("ParentWholeDisk", "disk0"),
            ("info", "/dev/disk4s1" | "/dev/disk4s2") => string("ParentWholeDisk", "disk4"),
            ("info", "/dev/disk5s1") => string("ParentWholeDisk", "disk5"),
            ("info", "disk0") => whole(true, "Apple Fabric"),
            ("info", "disk4") => whole(false, "USB"),
            ("info", "disk5") => whole(false, "Disk Image"),
            ("list", "disk4") => {
                list("AllDisksAndPartitions", list("Partitions", string("DiskUUID", "6F1E")))
            }
            _ => return None,
        };
        Some(format!(
            r#"<?xml version="1.0" encoding="UTF-8"?><plist version="1.0"><dict>{entries}</dict></plist>"#
        ))
    }

    fn identity(volume: &str) -> String {
        Device::on_disks(0, &disks_under(&format!("/dev/{volume}"), &mac).unwrap_or_default()).identity(None)
    }

    #[test]
    fn apfs_volumes_and_partitions_are_on_their_disk() {
        let [system, data, beside, first, second] =
            ["disk3s1", "disk3s5", "disk0s4", "disk4s1", "disk4s2"].map(identity);
        assert!(system == data && data == beside && first == second && data != first);
        assert!(!data.contains('?') && !first.contains('?'), "{data}, {first}");
    }

    #[test]
    fn an_image_or_what_is_not_told_may_be_on_any_disk() {
        assert_eq!(["disk5s1", "disk9s1"].map(identity), ["disk ?"; 2]);
        assert_eq!(disks_under("/dev/disk1", &|_, _| Some("Could not find disk".to_owned())), None);
    }
}
