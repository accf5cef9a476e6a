//! Where nodes are found, and the two names of a node: [`NodeId`] here, `PeerId` inside libp2p.

use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::str::FromStr;

use libp2p::identity::{PublicKey, ed25519};
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId};
use safelight_proto::id::NodeId;

/// Why a text is no address of a node.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    /// It is no multiaddr.
    #[error("'{0}' is not an address like /ip4/192.0.2.7/tcp/3210/p2p/ID")]
    Malformed(String),
    /// It does not say which node is there.
    #[error("the address '{0}' does not end in /p2p/ID")]
    NoNode(String),
    /// The node's id is not an ed25519 public key.
    #[error("'{0}' is not the id of a Safelight node (no ed25519 key)")]
    ForeignKey(String),
}

/// A place where one node is found: a multiaddr that ends in `/p2p/ID`.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Address {
    node: NodeId,
    /// Without the last `/p2p/ID`.
    place: Multiaddr,
}

impl Address {
    /// The node that is found there.
    pub fn node(&self) -> NodeId {
        self.node
    }

    /// Whether the way leads through another node.
    pub fn is_relayed(&self) -> bool {
        is_relayed(&self.place)
    }

    /// Whether it leads to this very machine.
    pub fn is_loopback(&self) -> bool {
        match self.place.iter().next() {
            Some(Protocol::Ip4(ip)) => ip.is_loopback(),
            Some(Protocol::Ip6(ip)) => ip.is_loopback(),
            Some(Protocol::Dns(name)) => name == "localhost",
            _ => false,
        }
    }

    /// The way through this node to another one.
    pub fn through_to(&self, node: NodeId) -> Option<Self> {
        let relay = peer_id(&self.node).ok()?;
        Some(Self { node, place: reservation(relay, &self.place) })
    }

    /// Whether it is within this home or office, as far as it shows.
    pub(super) fn is_near(&self) -> bool {
        ip_of(&self.place).is_some_and(is_local_network)
    }

    /// `place`, with or without a last `/p2p/ID`, as an address of `node`.
    pub(super) fn new(node: NodeId, mut place: Multiaddr) -> Self {
        if matches!(place.iter().last(), Some(Protocol::P2p(_))) {
            place.pop();
        }
        Self { node, place }
    }

    /// The multiaddr without the node's own id, as transports want it.
    pub(super) fn place(&self) -> &Multiaddr {
        &self.place
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let peer = peer_id(&self.node).map_err(|_| fmt::Error)?;
        write!(f, "{}/p2p/{peer}", self.place)
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Address({}, {})", self.place, self.node.short())
    }
}

impl FromStr for Address {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        let mut place: Multiaddr = text.parse().map_err(|_| AddressError::Malformed(text.to_owned()))?;
        let Some(Protocol::P2p(peer)) = place.pop() else {
            return Err(AddressError::NoNode(text.to_owned()));
        };
        if place.is_empty() {
            return Err(AddressError::Malformed(text.to_owned()));
        }
        Ok(Self { node: node_id(&peer)?, place })
    }
}

/// libp2p's name of a node. Fails for 32 bytes that are no ed25519 public key.
pub fn peer_id(node: &NodeId) -> Result<PeerId, AddressError> {
    let key = ed25519::PublicKey::try_from_bytes(node.as_bytes())
        .map_err(|_| AddressError::ForeignKey(node.to_string()))?;
    Ok(PublicKey::from(key).to_peer_id())
}

/// The node that libp2p calls `peer`. Fails for peers with keys of another kind.
pub fn node_id(peer: &PeerId) -> Result<NodeId, AddressError> {
    // The id of an ed25519 key is the key itself, in an identity "hash".
    const IDENTITY: u64 = 0;
    let foreign = || AddressError::ForeignKey(peer.to_base58());
    let hash = peer.as_ref();
    if hash.code() != IDENTITY {
        return Err(foreign());
    }
    let key = PublicKey::try_decode_protobuf(hash.digest()).map_err(|_| foreign())?;
    let key = key.try_into_ed25519().map_err(|_| foreign())?;
    Ok(NodeId(key.to_bytes()))
}

/// A machine by its name or IP address, and the port if one is named: `HOST[:PORT]`, as people type it. A name is resolved at
/// each dial, so it may lead elsewhere tomorrow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endpoint {
    host: Multiaddr,
    port: Option<u16>,
}

/// Longest name of a machine.
const NAME_BYTES: usize = 253;

impl Endpoint {
    pub fn at(ip: IpAddr, port: u16) -> Self {
        Self { host: ip.into(), port: Some(port) }
    }

    /// By TCP and by QUIC, where no port is named on `port`.
    pub fn places(&self, port: u16) -> [Multiaddr; 2] {
        let port = self.port.unwrap_or(port);
        [Protocol::Tcp(port).into(), Multiaddr::from(Protocol::Udp(port)).with(Protocol::QuicV1)]
            .map(|way: Multiaddr| way.iter().fold(self.host.clone(), Multiaddr::with))
    }

    /// Its name, where it is not named by an IP address.
    pub fn name(&self) -> Option<String> {
        match self.host.iter().next() {
            Some(Protocol::Dns(name)) => Some(name.into_owned()),
            _ => None,
        }
    }

    /// Its name in small letters, or its IP address.
    pub fn host(&self) -> String {
        let name = || self.name().unwrap_or_default().trim_end_matches('.').to_ascii_lowercase();
        ip_of(&self.host).map_or_else(name, |ip| ip.to_string())
    }

    pub fn port(&self) -> Option<u16> {
        self.port
    }

    pub fn with_port(&self, port: u16) -> Self {
        Self { host: self.host.clone(), port: Some(port) }
    }

    /// The same, as addresses of a node.
    pub fn addresses(&self, node: NodeId) -> [Address; 2] {
        self.places(DEFAULT_PORT).map(|place| Address::new(node, place))
    }
}

impl FromStr for Endpoint {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || {
            format!(
                "'{text}' is not a valid address. Write HOST or HOST:PORT, such as studio.example.org:3210"
            )
        };
        let (host, port) = match text.rsplit_once(':') {
            // An IPv6 address without brackets has no port behind it.
            Some((host, port)) if host.ends_with(']') || !host.contains(':') => {
                (host, Some(port.parse::<u16>().ok().filter(|port| *port > 0).ok_or_else(wrong)?))
            }
            _ => (text, None),
        };
        let bare = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host);
        let is_name = |name: &str| {
            let fits = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte));
            fits && (1..=NAME_BYTES).contains(&name.len())
                && name.bytes().any(|byte| byte.is_ascii_alphabetic())
        };
        let host = match bare.parse::<IpAddr>() {
            Ok(ip) if !ip.is_unspecified() => ip.into(),
            Err(_) if is_name(host) => Protocol::Dns(host.into()).into(),
            _ => return Err(wrong()),
        };
        Ok(Self { host, port })
    }
}

/// The TCP and the QUIC multiaddr of a socket address.
pub(super) fn multiaddrs(at: SocketAddr) -> [Multiaddr; 2] {
    let ip = Multiaddr::from(at.ip());
    [ip.clone().with(Protocol::Tcp(at.port())), ip.with(Protocol::Udp(at.port())).with(Protocol::QuicV1)]
}

/// Where the node that answers at `quic` takes TCP: as it says among `listens`, or else on the same port, as a router forwards it.
pub(super) fn tcp_beside(quic: &Multiaddr, listens: &[Multiaddr]) -> Option<Multiaddr> {
    let (host, Protocol::Udp(port)) = (quic.iter().next()?, quic.iter().nth(1)?) else { return None };
    let said = listens.iter().find(|place| {
        AddressKind::of(place) == AddressKind::FarTcp && place.iter().next().as_ref() == Some(&host)
    });
    Some(said.cloned().unwrap_or_else(|| Multiaddr::from(host).with(Protocol::Tcp(port))))
}

/// The address's IP, where it starts with one.
pub(super) fn ip_of(place: &Multiaddr) -> Option<IpAddr> {
    match place.iter().next()? {
        Protocol::Ip4(ip) => Some(ip.into()),
        Protocol::Ip6(ip) => Some(ip.into()),
        _ => None,
    }
}

/// Whether the way leads through another node.
pub(super) fn is_relayed(place: &Multiaddr) -> bool {
    place.iter().any(|part| part == Protocol::P2pCircuit)
}

/// The relay that a way leads through, with its own address.
pub(super) fn relay_of(place: &Multiaddr) -> Option<Address> {
    let before = place.iter().take_while(|part| *part != Protocol::P2pCircuit).collect::<Multiaddr>();
    (is_relayed(place) && !before.is_empty()).then(|| before.to_string().parse().ok()).flatten()
}

/// Which kind of way an address is. Ways of lower rank are tried first: TCP costs half the CPU of
/// QUIC where the network is near, QUIC gets through more walls where it is far.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum AddressKind {
    NearTcp,
    FarQuic,
    NearQuic,
    FarTcp,
    Relayed,
}

impl AddressKind {
    pub(super) fn of(place: &Multiaddr) -> Self {
        let near = ip_of(place).is_some_and(is_local_network);
        let quic = place.iter().any(|part| part == Protocol::QuicV1);
        match (is_relayed(place), near, quic) {
            (true, _, _) => Self::Relayed,
            (_, true, false) => Self::NearTcp,
            (_, true, true) => Self::NearQuic,
            (_, false, true) => Self::FarQuic,
            (_, false, false) => Self::FarTcp,
        }
    }

    /// Whether a dial should come from the listening port. For QUIC it keeps the hole in a NAT. For
    /// TCP, two nodes that dial each other from their listening ports at the same time make one
    /// connection on which both believe to be the dialler, and neither gets through.
    pub(super) fn dials_from_listening_port(self) -> bool {
        matches!(self, Self::NearQuic | Self::FarQuic)
    }
}

/// Whether an address means something in one home or office only.
pub fn is_local_network(ip: IpAddr) -> bool {
    match ip {
        _ if is_link_local(ip) => true,
        IpAddr::V4(ip) => ip.is_loopback() || ip.is_private(),
        IpAddr::V6(ip) => ip.is_loopback() || ip.is_unique_local(),
    }
}

/// Whether others can dial this address from anywhere, as far as it shows. A name stands for a public address: nobody needs one
/// at home.
pub(super) fn is_public(place: &Multiaddr) -> bool {
    let is_name =
        || matches!(place.iter().next(), Some(Protocol::Dns(_) | Protocol::Dns4(_) | Protocol::Dns6(_)));
    !is_relayed(place) && ip_of(place).map_or_else(is_name, is_public_ip)
}

/// Whether packets find the address from anywhere.
pub(super) fn is_public_ip(ip: IpAddr) -> bool {
    !is_local_network(ip) && !ip.is_unspecified() && !is_shared(ip)
}

/// Whether carriers, and networks like Tailscale's, use the address behind a router of theirs: 100.64.0.0/10.
fn is_shared(ip: IpAddr) -> bool {
    matches!(ip, IpAddr::V4(ip) if ip.octets()[0] == 100 && ip.octets()[1] & 0xc0 == 64)
}

/// Whether an address belongs to the same home or office as one of `own`: its machines share 64 bits of an IPv6 address, or a
/// router's one IPv4 address.
pub(super) fn is_same_network(ip: IpAddr, own: IpAddr) -> bool {
    match (ip, own) {
        (IpAddr::V6(ip), IpAddr::V6(own)) => ip.octets()[..8] == own.octets()[..8],
        _ => ip == own,
    }
}

/// Whether the address means something on one cable only. Machines give themselves such addresses.
pub(super) fn is_link_local(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    }
}

/// The port where nothing else is said.
pub const DEFAULT_PORT: u16 = 3210;

/// The address to ask a relay for a reservation at.
pub fn reservation(relay: PeerId, place: &Multiaddr) -> Multiaddr {
    place.clone().with(Protocol::P2p(relay)).with(Protocol::P2pCircuit)
}

#[cfg(test)]
mod tests {
    use libp2p::identity::Keypair;

    use super::*;

    fn some_node() -> NodeId {
        let pair = Keypair::ed25519_from_bytes([9; 32]).expect("a seed of 32 bytes");
        node_id(&pair.public().to_peer_id()).expect("an ed25519 key")
    }

    #[test]
    fn both_names_there_and_back() {
        let node = some_node();
        assert_eq!(peer_id(&node).and_then(|peer| node_id(&peer)), Ok(node));
        // Measured once for seed 09 09 …; the same key as iroh's.
        assert!(node.to_string().starts_with("fd172438"));
        assert!(peer_id(&node).is_ok_and(|p| p.to_base58().starts_with("12D3KooWSrKn")));
        // Half of all byte strings are no point on the curve.
        assert!((0..32).any(|n| peer_id(&NodeId([n; 32])).is_err()));
        // A hashed id, as RSA keys have.
        assert!(matches!(node_id(&PeerId::random()), Err(AddressError::ForeignKey(_))));
    }

    #[test]
    fn addresses_there_and_back() {
        let id = peer_id(&some_node()).expect("a key").to_base58();
        let text = format!("/ip4/192.0.2.7/udp/3210/quic-v1/p2p/{id}");
        let address: Address = text.parse().expect("an address");
        assert_eq!((address.to_string(), address.node()), (text, some_node()));
        for bad in ["", "/", "192.0.2.7:3210", "/ip4/192.0.2.7/tcp/3210", &format!("/p2p/{id}")] {
            assert!(bad.parse::<Address>().is_err(), "{bad}");
        }
    }

    #[test]
    fn endpoints_are_read_as_people_type_them() {
        let places =
            |text: &str| text.parse::<Endpoint>().map(|endpoint| endpoint.places(7).map(|p| p.to_string()));
        assert_eq!(
            places("studio.example.org:99"),
            Ok(["/dns/studio.example.org/tcp/99", "/dns/studio.example.org/udp/99/quic-v1"].map(Into::into))
        );
        for (text, tcp) in [
            ("nas", "/dns/nas/tcp/7"),
            ("192.0.2.7", "/ip4/192.0.2.7/tcp/7"),
            ("192.0.2.7:8", "/ip4/192.0.2.7/tcp/8"),
            ("2001:db8::1", "/ip6/2001:db8::1/tcp/7"),
            ("[2001:db8::1]:8", "/ip6/2001:db8::1/tcp/8"),
            ("[2001:db8::1]", "/ip6/2001:db8::1/tcp/7"),
        ] {
            assert_eq!(places(text).expect("an endpoint")[0], tcp);
        }
        for bad in [
            "",
            ":8",
            "nas:",
            "nas:0",
            "nas:99999",
            "https://nas",
            "a b",
            "0.0.0.0",
            "1234",
            "[nas]:8",
            "ü.example",
        ] {
            assert!(places(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn public_is_what_can_be_dialled_from_anywhere() {
        let public = |text: &str| is_public(&text.parse().expect("a multiaddr"));
        assert!(public("/ip4/198.51.100.7/tcp/3210") && public("/dns/studio.example/tcp/3210"));
        assert!(public("/ip4/100.63.0.1/tcp/1") && public("/ip4/100.128.0.1/tcp/1"));
        for local in [
            "/ip4/127.0.0.1/tcp/1",
            "/ip4/10.0.0.1/tcp/1",
            "/ip4/0.0.0.0/tcp/1",
            "/ip4/100.64.0.1/tcp/1",
            "/ip4/100.127.9.9/tcp/1",
            "/ip6/fe80::1/tcp/1",
        ] {
            assert!(!public(local), "{local}");
        }
    }

    #[test]
    fn tcp_is_dialled_on_the_host_that_has_answered() {
        let place = |text: &str| text.parse::<Multiaddr>().expect("a multiaddr");
        let listens =
            ["/ip4/10.0.0.2/tcp/7", "/ip4/192.0.2.7/udp/8/quic-v1", "/ip4/192.0.2.7/tcp/9"].map(place);
        assert_eq!(tcp_beside(&listens[1], &listens).as_ref(), Some(&listens[2]));
        assert_eq!(
            tcp_beside(&place("/dns/nas.example/udp/5/quic-v1"), &listens),
            Some(place("/dns/nas.example/tcp/5"))
        );
    }

    #[test]
    fn near_ways_are_tcp_first() {
        let way = |text: &str| AddressKind::of(&text.parse().expect("a multiaddr"));
        assert_eq!(way("/ip4/127.0.0.1/tcp/1"), AddressKind::NearTcp);
        assert_eq!(way("/ip4/192.168.1.9/udp/1/quic-v1"), AddressKind::NearQuic);
        assert_eq!(way("/ip6/2001:db8::1/udp/1/quic-v1"), AddressKind::FarQuic);
        assert_eq!(way("/dns4/studio.example/tcp/1"), AddressKind::FarTcp);
        assert!(AddressKind::NearTcp < AddressKind::NearQuic && AddressKind::FarQuic < AddressKind::FarTcp);
    }
}
