//! Shares whose server may be a member, or at a member's place. A NAS often runs a vault and serves files from the same disks, and no computer can see that:
//! the one that mounts the share knows only the server's name or address.

use core::net::IpAddr;
use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::drive_identity::{ANY_SERVER, digits, server};
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::record::VolumeInfo;
use safelight_proto::vocabulary::{Media, Site};

use crate::node::state::State;
use crate::place::drives_of;

/// What systems add to the name of a computer on the local network.
const LOCAL_SUFFIXES: [&str; 3] = ["", ".local", "._smb._tcp.local"];

/// The members that may serve files, with what a share of theirs would be known by.
#[derive(Debug, Default)]
pub(crate) struct Servers(Vec<Server>);

#[derive(Debug)]
struct Server {
    node: NodeId,
    is_vault: bool,
    sites: BTreeSet<Site>,
    /// At another site they belong to another computer: many a NAS is called `nas`.
    names: BTreeSet<String>,
    /// They count at any site. Even a private address may be reached from there, through a VPN.
    addresses: BTreeSet<String>,
    /// With the name that the owner gave to each one's drive.
    volumes: Vec<(VolumeId, Option<String>)>,
}

/// A volume or folder that may be on a share.
pub(crate) struct Mounted<'a> {
    pub on: NodeId,
    pub site: &'a Site,
    pub device: &'a str,
    pub is_known_share: bool,
}

impl Servers {
    /// The volumes of other computers whose drives `mounted` may lie on. A vault at its site is assumed to be its server, since names
    /// and addresses often do not match, as in a container. Drives that the owner has named differently are apart.
    pub(crate) fn volumes_below(&self, mounted: &Mounted<'_>) -> BTreeSet<VolumeId> {
        if self.0.is_empty() {
            return BTreeSet::new();
        }
        let drives = drives_of(mounted.device);
        let has = |names: &BTreeSet<String>| drives.iter().any(|drive| names.contains(*drive));
        let any_server = format!("?{}", digits(ANY_SERVER));
        let is_share = mounted.is_known_share || drives.contains(&any_server.as_str());
        let servers = self.0.iter().filter(|server| server.node != mounted.on).filter(|server| {
            let is_local = server.sites.contains(mounted.site);
            has(&server.addresses) || is_local && (has(&server.names) || is_share && server.is_vault)
        });
        let own_name = drive_name(mounted.device);
        let is_apart = |name: &Option<String>| own_name.is_some() && name.is_some() && *name != own_name;
        servers
            .flat_map(|server| &server.volumes)
            .filter(|(_, name)| !is_apart(name))
            .map(|(id, _)| *id)
            .collect()
    }
}

impl State {
    /// `visited` is [`State::visited_sites`].
    pub(crate) fn servers(&self, visited: &BTreeMap<NodeId, BTreeSet<Site>>) -> Servers {
        let manifest = self.manifest();
        let mut by_host: BTreeMap<NodeId, Vec<_>> = BTreeMap::new();
        for (host, info) in manifest.each_volume() {
            let is_own_drive = info.bucket.is_none() && !self.is_share(&host, info);
            // A drive that is kept at another site is not what its computer serves.
            let is_attached = info.absent == 0 || info.site.is_none();
            if is_own_drive && is_attached && !info.trust_declared && self.volume_counts(&info.volume) {
                by_host.entry(host).or_default().push((info.volume, drive_name(&info.device)));
            }
        }
        let describe = |(node, volumes)| {
            let info = manifest.node(&node);
            let ips = info.iter().flat_map(|info| &info.addresses).filter_map(|text| ip_of(text));
            let addresses = ips.map(|ip| digits(&server(&ip.to_string()))).collect();
            let name = self.name_of(&node).to_lowercase();
            let names = LOCAL_SUFFIXES.map(|suffix| digits(&server(&format!("{name}{suffix}")))).into();
            let mut sites = visited.get(&node).cloned().unwrap_or_default();
            sites.extend(manifest.stands_at(&node));
            Server { node, is_vault: !self.is_studio(&node), sites, names, addresses, volumes }
        };
        Servers(by_host.into_iter().map(describe).collect())
    }

    /// The other sites that the server of this volume's share may be at. Empty unless it is outside its computer's local network:
    /// then a VPN may lead to any place with a computer.
    pub fn possible_server_sites(&self, host: &NodeId, info: &VolumeInfo) -> BTreeSet<Site> {
        if !info.has_distant_server || info.trust_declared || !self.is_share(host, info) {
            return BTreeSet::new();
        }
        let manifest = self.manifest();
        let own = manifest.stands_at(host);
        let on_premises = manifest
            .each_volume()
            .filter(|(_, other)| other.media != Media::Cloud && self.volume_counts(&other.volume));
        let sites = on_premises.filter_map(|(node, _)| manifest.stands_at(&node));
        sites.filter(|site| Some(site) != own.as_ref()).collect()
    }

    /// A vault calls its own disks `nas`. A studio says that of a share.
    pub(crate) fn is_share(&self, host: &NodeId, info: &VolumeInfo) -> bool {
        info.media == Media::Nas && self.is_studio(host)
    }
}

fn drive_name(device: &str) -> Option<String> {
    drives_of(device).into_iter().find(|drive| drive.starts_with('=')).map(str::to_owned)
}

/// The address in `/ip4/10.0.0.2/tcp/4001`. A relay's address is not the member's, and every computer has a loopback address.
fn ip_of(multiaddress: &str) -> Option<IpAddr> {
    let address: IpAddr = multiaddress.split('/').nth(2)?.parse().ok()?;
    (!address.is_loopback() && !multiaddress.contains("/p2p-circuit")).then_some(address)
}

#[cfg(test)]
mod tests {
    use safelight_proto::record::{Admit, Body, NodeInfo};
    use safelight_proto::vocabulary::Role;

    use super::*;
    use crate::node::state::testing::{AUTHORITY, Fixture, STUDIO, id, volume, volume_info};
    use crate::place::{Collision, Topology};
    use crate::settings::Settings;

    const OTHER: u8 = 3;

    fn put_on(fixture: &mut Fixture, member: u8, media: Media, device: &str) {
        let Body::Volume(info) = volume_info(member, media) else { unreachable!() };
        let host = member.to_string();
        fixture.receive(
            member,
            VolumeInfo { device: device.into(), host, trust_declared: false, ..*info }.into(),
        );
    }

    fn share_of(name: &str) -> String {
        format!("disk {}", digits(&server(name)))
    }

    /// The studio, and a computer called `diskstation` at `address`.
    fn beside(role: Role, site: &str, address: &str) -> Fixture {
        let mut fixture = Fixture::new(Settings::default());
        let site = Site::new(site).expect("a valid name");
        fixture.receive(AUTHORITY, Body::Admit(Admit { node: id(OTHER), role, site }));
        let addresses = vec![format!("/ip4/{address}/tcp/4001")];
        fixture
            .receive(OTHER, NodeInfo { name: "DiskStation".into(), addresses, ..NodeInfo::default() }.into());
        put_on(&mut fixture, OTHER, Media::Hdd, "disk own");
        fixture
    }

    fn collisions(fixture: &Fixture) -> Vec<Collision> {
        fixture.state.topology_of(|_, _| true).collisions()
    }

    #[test]
    fn a_share_counts_as_one_with_the_drives_of_a_member_that_may_serve_it() {
        for (role, site, address, mounted_from, is_one) in [
            (Role::Vault, "studio", "172.17.0.2", "10.0.0.5", true),
            (Role::Studio, "studio", "10.0.0.5", "10.0.0.5", true),
            (Role::Studio, "studio", "10.0.0.5", "diskstation.local", true),
            (Role::Vault, "office", "100.64.0.5", "100.64.0.5", true),
            (Role::Studio, "studio", "10.0.0.6", "10.0.0.5", false),
            (Role::Vault, "office", "10.0.0.5", "10.0.0.5", true),
            (Role::Vault, "office", "10.0.0.5", "10.0.0.6", false),
            (Role::Vault, "office", "10.0.0.5", "diskstation.local", false),
        ] {
            let mut fixture = beside(role, site, address);
            put_on(&mut fixture, STUDIO, Media::Nas, &share_of(mounted_from));
            let expected = is_one.then(|| Collision::Unclear(vec![volume(STUDIO), volume(OTHER)]));
            assert_eq!(collisions(&fixture), Vec::from_iter(expected), "{role:?} {site} {mounted_from}");
        }
    }

    #[test]
    fn a_share_outside_the_local_network_counts_as_lost_with_any_place_but_a_cloud() {
        for (has_distant_server, media, is_lost_with_office) in
            [(true, Media::Hdd, true), (false, Media::Hdd, false), (true, Media::Cloud, false)]
        {
            let mut fixture = beside(Role::Vault, "office", "10.0.1.6");
            put_on(&mut fixture, OTHER, media, "disk own");
            let Body::Volume(info) = volume_info(STUDIO, Media::Nas) else { unreachable!() };
            let share = VolumeInfo { has_distant_server, trust_declared: false, ..*info };
            fixture.receive(STUDIO, share.into());
            let is_lost = |topology: &Topology| {
                let share = topology.volume(volume(STUDIO)).expect("the share");
                share.sites().any(|site| site.name() == "office")
            };
            let topology = fixture.state.topology_of(|_, _| true);
            assert_eq!(is_lost(&topology), is_lost_with_office, "{has_distant_server} {media}");
            assert!(!is_lost(&topology.with_shares_apart()), "a guess must not make a shard look redundant");
        }
    }

    #[test]
    fn the_owner_tells_a_share_from_a_vault_by_naming_both_drives() {
        let mut fixture = beside(Role::Vault, "studio", "10.0.0.6");
        put_on(&mut fixture, STUDIO, Media::Nas, &format!("{}+=share", share_of("10.0.0.5")));
        assert_eq!(collisions(&fixture).len(), 1);
        put_on(&mut fixture, OTHER, Media::Hdd, "disk =vault+own");
        assert_eq!(collisions(&fixture), []);
    }

    #[test]
    fn originals_on_a_share_are_not_apart_from_the_vault_on_its_server() {
        let mut fixture = beside(Role::Vault, "studio", "10.0.0.5");
        put_on(&mut fixture, STUDIO, Media::Ssd, "disk inside");
        let drives = fixture.state.topology_of(|_, _| true);
        let is_apart = |device: &str| {
            fixture.state.apart_from(&drives, device, &BTreeSet::new()).volume(volume(OTHER)).is_some()
        };
        assert!(!is_apart(&share_of("10.0.0.5")));
        assert!(!is_apart(&format!("{}+?{}", share_of("unknown"), digits(ANY_SERVER))));
        assert!(is_apart("disk photos"));

        let without_own = fixture.state.topology_of(|host, _| *host == id(OTHER));
        let apart = |device: &str, found| fixture.state.apart_from(&without_own, device, &found).drives();
        assert_eq!(apart("disk photos", BTreeSet::new()), 1);
        assert_eq!(apart(&share_of("10.0.0.5"), BTreeSet::new()), 0);
        assert_eq!(apart("disk photos", [volume(OTHER)].into()), 0);
    }
}
