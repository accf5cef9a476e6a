//! The addresses of a share's server. One server can be mounted under several names, and members are known by their addresses.

use std::net::{IpAddr, ToSocketAddrs};

use safelight_proto::drive_identity::{ANY_SERVER, server};

use super::{Device, Identity};

/// Most addresses of one server that are kept. A volume's record has room for only a few identities.
const MAX_ADDRESSES: usize = 4;

impl Device {
    /// Returns a copy in which a share that is mounted by name is also known by its server's addresses. Blocks on name lookups.
    pub fn with_server_addresses(&self) -> Self {
        self.with_addresses_from(look_up)
    }

    fn with_addresses_from(&self, look_up: impl Fn(&str) -> Vec<IpAddr>) -> Self {
        let prefix = server("");
        let hosts = Vec::from_iter(self.drives.iter().filter_map(|drive| drive.text.strip_prefix(&prefix)));
        let mut device = self.clone();
        if hosts.is_empty() || hosts.iter().any(|host| host.parse::<IpAddr>().is_ok()) {
            return device;
        }
        // macOS mounts a share by the name of its Bonjour service, which has no address.
        let mut addresses =
            Vec::from_iter(hosts.iter().flat_map(|host| look_up(&host.replace("._smb._tcp", ""))));
        // IPv4 sorts first, and is what most other mounts and members use.
        addresses.sort_unstable();
        addresses.dedup();
        if addresses.is_empty() {
            device.drives.insert(Identity { text: ANY_SERVER.to_owned(), unique: false });
        }
        for address in addresses.iter().take(MAX_ADDRESSES) {
            device.drives.insert(Identity { text: server(&address.to_string()), unique: true });
        }
        device
    }
}

fn look_up(host: &str) -> Vec<IpAddr> {
    (host, 0).to_socket_addrs().into_iter().flatten().map(|address| address.ip()).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn share(filesystem: u64, host: &str) -> Device {
        let drives = [Identity { text: server(host), unique: true }].into();
        let device = Device {
            media: None,
            volatile: false,
            filesystem,
            disks: BTreeSet::new(),
            drives,
            unseen: false,
        };
        device.with_addresses_from(|host| match host {
            "nas" | "nas.local" => vec![[10, 0, 0, 5].into()],
            "other" => vec![[10, 0, 0, 6].into()],
            _ => Vec::new(),
        })
    }

    #[test]
    fn one_server_is_recognised_under_all_its_names() {
        let by_address = share(1, "10.0.0.5");
        for host in ["nas", "nas.local", "nas._smb._tcp.local"] {
            assert!(share(2, host).shares_a_drive(&by_address), "{host}");
        }
        assert!(!share(2, "other").shares_a_drive(&by_address));
    }

    #[test]
    fn a_server_without_an_address_is_unknown() {
        assert!(!share(1, "alias").is_known());
        assert!(share(1, "nas").is_known());
    }
}
