//! Windows' answers about volumes and disks, read from their bytes as `winioctl.h` lays them out.

use data_encoding::HEXLOWER;

use super::disk::{Disk, Link};

/// In `VOLUME_DISK_EXTENTS`.
pub const FIRST_EXTENT: usize = 8;
pub const EXTENT_BYTES: usize = 24;
/// In `STORAGE_DEVICE_DESCRIPTOR`. The texts are elsewhere in the answer, and these say where.
pub const REMOVABLE: usize = 10;
pub const VENDOR: usize = 12;
pub const PRODUCT: usize = 16;
pub const SERIAL: usize = 24;
pub const BUS: usize = 28;
/// In `DEVICE_SEEK_PENALTY_DESCRIPTOR`.
pub const SEEK_PENALTY: usize = 8;
/// In `DRIVE_LAYOUT_INFORMATION_EX`: the signature of an MBR, or the id of a GPT.
pub const TABLE_ID: usize = 8;

/// FireWire and USB.
const PLUGGED_BUSES: [u32; 2] = [4, 7];
/// SCSI, ATAPI, ATA, RAID, SAS, SATA, SD, MMC, NVMe, persistent memory and UFS.
const LOCAL_BUSES: [u32; 11] = [1, 2, 3, 8, 10, 11, 12, 13, 17, 18, 19];

/// The numbers of the disks that a volume lies on.
pub fn disk_numbers(extents: &[u8]) -> Option<Vec<u32>> {
    (0..number(extents, 0)? as usize).map(|at| number(extents, FIRST_EXTENT + at * EXTENT_BYTES)).collect()
}

/// A disk by the answers about it. One that was not given is empty.
pub fn disk(name: String, device: &[u8], seek_penalty: &[u8], layout: &[u8]) -> Disk {
    let bus = number(device, BUS).unwrap_or(0);
    let link = match device.get(REMOVABLE) {
        _ if PLUGGED_BUSES.contains(&bus) => Link::Plugged,
        _ if !LOCAL_BUSES.contains(&bus) => Link::Virtual,
        Some(0) => Link::BuiltIn,
        _ => Link::Plugged,
    };
    let id_bytes = match number(layout, 0) {
        Some(0) => 4,
        Some(1) => 16,
        _ => 0,
    };
    let id = layout.get(TABLE_ID..TABLE_ID + id_bytes).filter(|id| id.iter().any(|byte| *byte != 0));
    Disk {
        name,
        link,
        model: [VENDOR, PRODUCT].map(|at| text(device, at).unwrap_or_default()).join(" "),
        serial: text(device, SERIAL),
        medium: id.map(|id| HEXLOWER.encode(id)),
        spins: seek_penalty.get(SEEK_PENALTY).map(|flag| *flag != 0),
    }
}

fn number(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..)?.first_chunk().copied().map(u32::from_le_bytes)
}

/// The text that the number at `at` points to.
fn text(bytes: &[u8], at: usize) -> Option<String> {
    let start = number(bytes, at).filter(|start| *start != 0)? as usize;
    let text = bytes.get(start..)?.split(|byte| *byte == 0).next()?.trim_ascii();
    (!text.is_empty()).then(|| String::from_utf8_lossy(text).into_owned())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn numbers(numbers: &[u32]) -> Vec<u8> {
        numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
    }

    fn device(bus: u32, is_removable: bool) -> Vec<u8> {
        let head = numbers(&[40, 60, u32::from(is_removable) << 16, 0, 40, 0, 48, bus, 0, 0]);
        [&head[..], b"WD40EFX\0  WX12 \0"].concat()
    }

    #[test]
    fn a_spanned_volume_names_all_its_disks() {
        let extents = numbers(&[2, 0, 3, 0, 1, 0, 9, 0, 5, 0, 1, 0, 9, 0]);
        assert_eq!(disk_numbers(&extents), Some(vec![3, 5]));
        assert_eq!(disk_numbers(&extents[..20]), None, "half a list would hide a disk");
    }

    #[test]
    fn disks_are_read_from_their_descriptors() {
        let sata =
            disk("0".into(), &device(11, false), &numbers(&[12, 12, 1]), &numbers(&[1, 3, 1, 2, 3, 4]));
        assert_eq!(
            (sata.link, sata.model.trim(), sata.serial.as_deref()),
            (Link::BuiltIn, "WD40EFX", Some("WX12"))
        );
        assert_eq!((sata.spins, sata.medium.map(|id| id.len())), (Some(true), Some(32)));
        let card = disk("1".into(), &device(12, true), &[], &numbers(&[0, 4, 0, 77]));
        assert_eq!(
            (card.link, card.medium, card.spins),
            (Link::Plugged, None, None),
            "cameras write no signature"
        );
        let link = |bus| disk("2".into(), &device(bus, false), &[], &[]).link;
        // USB, then iSCSI, a VHD and a Storage Space.
        assert_eq!([7, 9, 15, 16].map(link), [Link::Plugged, Link::Virtual, Link::Virtual, Link::Virtual]);
    }

    proptest! {
        #[test]
        fn whatever_a_driver_answers_is_read_within_its_bytes(bytes in prop::collection::vec(any::<u8>(), 0..80)) {
            prop_assert!(disk_numbers(&bytes).is_none_or(|numbers| numbers.len() <= 3));
            let disk = disk(String::new(), &bytes, &bytes, &bytes);
            prop_assert!(bytes.len() >= BUS + 4 || disk.link == Link::Virtual);
        }
    }
}
