//! Whole disks as Windows and macOS describe them, and the device that they make.

use std::collections::BTreeSet;

use safelight_proto::drive_identity::{ANY_SERVER, server};
use safelight_proto::vocabulary::Media;

use super::{Device, Identity, weakest};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Disk {
    /// The system's name for it while it is plugged in.
    pub name: String,
    pub link: Link,
    pub model: String,
    /// The serial number, or else the place in the computer.
    pub serial: Option<String>,
    /// An id that was written on it when it was partitioned.
    pub medium: Option<String>,
    pub spins: Option<bool>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Link {
    BuiltIn,
    /// By USB or in a card reader.
    Plugged,
    /// An image, a pool or a disk on the network. It may lie on any real one.
    #[default]
    Virtual,
}

impl Disk {
    fn identity(&self) -> Option<Identity> {
        let Self { model, serial, medium, .. } = self;
        let text = |part: &Option<String>| part.clone().unwrap_or_default();
        match self.link {
            Link::BuiltIn => {
                serial.as_ref().map(|serial| Identity { text: format!("{model} {serial}"), unique: true })
            }
            // Docks and card readers tell their own number, whatever is in them, and some makers give all the same.
            Link::Plugged => Some(Identity {
                text: [model.clone(), text(serial), text(medium)].join("/"),
                unique: medium.is_some(),
            }),
            Link::Virtual => None,
        }
    }

    fn media(&self) -> Option<Media> {
        match self.link {
            Link::BuiltIn => self.spins.map(|spins| if spins { Media::Hdd } else { Media::Ssd }),
            Link::Plugged => Some(Media::Usb),
            Link::Virtual => None,
        }
    }
}

impl Device {
    /// A file system on `disks`; on unknown ones, if there are none.
    pub(super) fn on_disks(filesystem: u64, disks: &[Disk]) -> Self {
        Self {
            media: weakest(disks.iter().filter_map(Disk::media)),
            volatile: false,
            filesystem,
            disks: disks.iter().map(|disk| disk.name.clone().into()).collect(),
            drives: disks.iter().filter_map(Disk::identity).collect(),
            unseen: disks.is_empty() || disks.iter().any(|disk| disk.identity().is_none()),
            has_distant_server: false,
        }
    }

    /// A share: `\\nas\photos`, `//anna@nas._smb._tcp.local/photos` or `nas:/export`.
    pub(super) fn on_server(filesystem: u64, share: &str) -> Self {
        let address = share.split_once("://").map_or(share, |(_, rest)| rest).trim_start_matches(['/', '\\']);
        let host =
            address.split(['/', '\\']).next().unwrap_or_default().rsplit('@').next().unwrap_or_default();
        let host = host.trim_end_matches(':').to_lowercase();
        // One server may be reached by its name and by its address, and nothing here tells that. So shares count as one.
        let shares = Identity { text: ANY_SERVER.to_owned(), unique: false };
        Self {
            media: Some(Media::Nas),
            volatile: false,
            filesystem,
            disks: BTreeSet::new(),
            drives: [Identity { text: server(&host), unique: true }, shares].into(),
            unseen: false,
            has_distant_server: false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk(name: &str, link: Link, serial: Option<&str>, medium: Option<&str>) -> Disk {
        let (serial, medium) = (serial.map(str::to_owned), medium.map(str::to_owned));
        Disk { name: name.to_owned(), link, model: "model".to_owned(), serial, medium, spins: Some(false) }
    }

    fn drives(device: &Device) -> BTreeSet<String> {
        device.identity(None).trim_start_matches("disk ").split('+').map(str::to_owned).collect()
    }

    #[test]
    fn volumes_of_one_disk_are_one_drive_whatever_the_system_calls_it_today() {
        let [one, other] =
            [("0", "S1"), ("1", "S2")].map(|(name, serial)| disk(name, Link::BuiltIn, Some(serial), None));
        let on = |filesystem, disks: &[&Disk]| {
            Device::on_disks(filesystem, &disks.iter().copied().cloned().collect::<Vec<_>>())
        };
        let (c, d, e, mirror) = (on(1, &[&one]), on(2, &[&one]), on(3, &[&other]), on(4, &[&one, &other]));
        assert!(c.shares_a_drive(&d) && !c.shares_a_drive(&e) && mirror.shares_a_drive(&e));
        assert!(
            drives(&c) == drives(&d) && drives(&c).is_disjoint(&drives(&e)) && drives(&mirror).len() == 2
        );
        assert_eq!(drives(&on(9, &[&Disk { name: "7".to_owned(), ..one }])), drives(&c));
        assert!(c.is_known() && !c.is_unseen() && c.media == Some(Media::Ssd));
    }

    #[test]
    fn drives_in_one_dock_differ_by_what_is_written_on_them() {
        let docked = |medium| Device::on_disks(1, &[disk("2", Link::Plugged, Some("0000"), medium)]);
        assert_ne!(drives(&docked(Some("a"))), drives(&docked(Some("b"))));
        assert!(docked(Some("a")).is_known() && !docked(None).is_known());
        assert_eq!(docked(None).media, Some(Media::Usb));
    }

    #[test]
    fn what_cannot_be_seen_may_be_on_any_drive() {
        for disks in [
            vec![],
            vec![disk("3", Link::Virtual, Some("S"), Some("m"))],
            vec![disk("0", Link::BuiltIn, None, None)],
        ] {
            let device = Device::on_disks(1, &disks);
            assert!(device.identity(None) == "disk ?" && device.is_unseen(), "{disks:?}");
        }
    }

    #[test]
    fn shares_of_one_server_are_certain_to_be_one_and_others_may_be() {
        let shares = [r"\\NAS\photos", "//anna@nas/backup", "nas:/export", r"\\192.168.1.5\photos"];
        let [a, b, c, address] = [0, 1, 2, 3].map(|at| Device::on_server(at as u64, shares[at]));
        assert!(a.shares_a_drive(&b) && a.shares_a_drive(&c) && !a.shares_a_drive(&address));
        assert!(drives(&a).intersection(&drives(&address)).all(|drive| drive.starts_with('?')));
        assert!(!drives(&a).is_disjoint(&drives(&address)) && a.media == Some(Media::Nas));
    }
}
