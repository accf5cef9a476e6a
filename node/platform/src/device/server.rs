//! The addresses of a share's server. One server can be mounted under several names, and members are known by their addresses.

use std::net::{IpAddr, ToSocketAddrs};

use if_addrs::IfAddr;
use safelight_proto::drive_identity::{ANY_SERVER, server};

use super::{Device, Identity};

/// Most addresses of one server that are kept. A volume's record has room for only a few identities.
const MAX_ADDRESSES: usize = 4;

impl Device {
    /// Returns a copy in which a share is also known by its server's addresses. Blocks on name lookups.
    pub fn with_server_addresses(&self) -> Self {
        self.with_addresses_from(look_up, is_on_local_network)
    }

    /// Whether this is a share whose server was not found on a local network, and so may be at another place.
    pub fn has_distant_server(&self) -> bool {
        self.has_distant_server
    }

    fn with_addresses_from(&self, look_up: fn(&str) -> Vec<IpAddr>, is_local: fn(IpAddr) -> bool) -> Self {
        let prefix = server("");
        let hosts = Vec::from_iter(self.drives.iter().filter_map(|drive| drive.text.strip_prefix(&prefix)));
        let mut device = self.clone();
        if hosts.is_empty() {
            return device;
        }
        let mut addresses: Vec<IpAddr> = hosts.iter().filter_map(|host| host.parse().ok()).collect();
        if addresses.is_empty() {
            // macOS mounts a share by the name of its Bonjour service, which has no address.
            addresses.extend(hosts.iter().flat_map(|host| look_up(&host.replace("._smb._tcp", ""))));
        }
        // IPv4 sorts first, and is what most other mounts and members use.
        addresses.sort_unstable();
        addresses.dedup();
        if addresses.is_empty() {
            device.drives.insert(Identity { text: ANY_SERVER.to_owned(), unique: false });
        }
        for address in addresses.iter().take(MAX_ADDRESSES) {
            device.drives.insert(Identity { text: server(&address.to_string()), unique: true });
        }
        // Only multicast DNS answers for such a name, and that does not cross routers.
        let has_local_name = hosts.iter().any(|host| host.ends_with(".local"));
        device.has_distant_server =
            if addresses.is_empty() { !has_local_name } else { !addresses.into_iter().any(is_local) };
        device
    }
}

fn look_up(host: &str) -> Vec<IpAddr> {
    (host, 0).to_socket_addrs().into_iter().flatten().map(|address| address.ip()).collect()
}

/// Whether `address` is reached without a router or a tunnel. WireGuard's and OpenVPN's interfaces are point-to-point.
fn is_on_local_network(address: IpAddr) -> bool {
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    // The list leaves out most link-local addresses.
    let is_link_local = match address {
        IpAddr::V4(address) => address.is_link_local(),
        IpAddr::V6(address) => address.is_unicast_link_local(),
    };
    is_link_local || interfaces.iter().any(|own| !own.is_p2p() && is_in_subnet(address, &own.addr))
}

fn is_in_subnet(address: IpAddr, subnet: &IfAddr) -> bool {
    match (address, subnet) {
        (IpAddr::V4(address), IfAddr::V4(own)) => address & own.netmask == own.ip & own.netmask,
        (IpAddr::V6(address), IfAddr::V6(own)) => address & own.netmask == own.ip & own.netmask,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use if_addrs::Ifv4Addr;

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
            has_distant_server: false,
        };
        device.with_addresses_from(mock_look_up, is_in_mock_subnet)
    }

    fn mock_look_up(host: &str) -> Vec<IpAddr> {
        match host {
            "nas" | "nas.local" => vec![[10, 0, 0, 5].into()],
            "other" => vec![[10, 0, 0, 6].into()],
            "at-a-friends" => vec![[10, 0, 1, 5].into()],
            _ => Vec::new(),
        }
    }

    fn is_in_mock_subnet(address: IpAddr) -> bool {
        let netmask = [255, 255, 255, 0].into();
        let own = Ifv4Addr { ip: [10, 0, 0, 2].into(), netmask, prefixlen: 24, broadcast: None };
        is_in_subnet(address, &IfAddr::V4(own))
    }

    #[test]
    fn a_server_is_distant_unless_it_is_found_on_a_local_network() {
        for host in ["10.0.0.5", "nas", "nas.local", "my nas._smb._tcp.local"] {
            assert!(!share(1, host).has_distant_server(), "{host}");
        }
        for host in ["10.0.1.5", "fd00::5", "at-a-friends", "alias"] {
            assert!(share(1, host).has_distant_server(), "{host}");
        }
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
