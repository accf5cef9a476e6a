//! Who is connected, and what of it the engine was told.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use libp2p::Multiaddr;
use libp2p::swarm::ConnectionId;
use safelight_proto::id::NodeId;
use tokio::time::Instant;

use crate::address::{Address, relay_of};
use crate::connection::Connection;
use crate::discovered::Discovered;
use crate::handle::event::{Direction, NetEvent};
use crate::signs::HeardPeer;

/// One connection.
pub(super) struct Link {
    pub address: Address,
    pub direction: Direction,
    /// Whether it carries the member protocols.
    pub open: bool,
    pub since: Instant,
    /// When a ping on it was answered last.
    pub answered: Instant,
    /// What is heard of the node, on this connection and others.
    pub sign: Arc<HeardPeer>,
    /// When it is to end at the latest, beside the general limits.
    pub until: Option<Instant>,
    /// Whether it was told to close already.
    pub closing: bool,
    /// The process at the other end, as far as it said.
    pub agent: Option<String>,
    /// Both sides dialled at once, to open the way through their routers.
    pub punched: bool,
}

/// A connected node.
struct Peer {
    links: BTreeMap<ConnectionId, Link>,
    /// Differs between two stretches of being connected in the same way.
    stretch: u64,
    last_join: Option<Instant>,
}

/// The connected nodes.
#[derive(Default)]
pub(super) struct Peers {
    nodes: BTreeMap<NodeId, Peer>,
    stretches: u64,
    /// The stretch that the engine knows of, and whether it knows the node as a member.
    told: BTreeMap<NodeId, (u64, bool)>,
    /// The signs of the nodes in `told`. They outlive the connections, to tell how long those had been silent.
    signs: BTreeMap<NodeId, Arc<HeardPeer>>,
    /// Nodes about which the engine may have to be told something.
    changed: BTreeSet<NodeId>,
    discovered: Discovered,
    /// Members that the engine knows to be on the local network.
    neighbours: BTreeSet<NodeId>,
}

impl Peers {
    pub fn contains(&self, node: &NodeId) -> bool {
        self.nodes.contains_key(node)
    }

    pub fn link(&self, node: &NodeId, id: ConnectionId) -> Option<&Link> {
        self.nodes.get(node)?.links.get(&id)
    }

    /// Whether a connection carries the member protocols.
    pub fn is_open(&self, node: &NodeId) -> bool {
        self.nodes.get(node).is_some_and(Peer::is_open)
    }

    pub fn add(&mut self, node: NodeId, id: ConnectionId, link: Link) {
        let stretches = &mut self.stretches;
        let peer = self.nodes.entry(node).or_insert_with(|| {
            *stretches += 1;
            Peer { links: BTreeMap::new(), stretch: *stretches, last_join: None }
        });
        peer.links.insert(id, link);
        self.changed.insert(node);
    }

    /// Removes a connection; whether it was the node's last.
    pub fn remove(&mut self, node: NodeId, id: ConnectionId) -> bool {
        let Some(peer) = self.nodes.get_mut(&node) else { return false };
        let was_open = peer.is_open();
        peer.links.remove(&id);
        let gone = peer.links.is_empty();
        if gone {
            self.nodes.remove(&node);
        } else if was_open && !peer.is_open() {
            self.stretches += 1;
            peer.stretch = self.stretches;
        }
        self.changed.insert(node);
        gone
    }

    /// A connection leads to the process that calls itself `agent`. Returns the older connections, which lead to
    /// another one: that one is gone, whether or not their ends were heard of.
    pub fn on_agent(&mut self, node: &NodeId, id: ConnectionId, agent: String) -> Vec<ConnectionId> {
        let Some(peer) = self.nodes.get_mut(node) else { return Vec::new() };
        let Some(since) = peer.links.get(&id).map(|link| link.since) else { return Vec::new() };
        let is_dead = |link: &Link| {
            link.since <= since && !link.closing && link.agent.as_ref().is_some_and(|other| *other != agent)
        };
        let dead = peer.links.iter().filter(|(other, link)| **other != id && is_dead(link));
        let dead: Vec<ConnectionId> = dead.map(|(id, _)| *id).collect();
        if let Some(link) = peer.links.get_mut(&id) {
            link.agent = Some(agent);
        }
        if !dead.is_empty() {
            self.stretches += 1;
            peer.stretch = self.stretches;
            self.changed.insert(*node);
        }
        dead
    }

    /// When the first of the node's direct connections with the member protocols began.
    pub fn direct_since(&self, node: &NodeId) -> Option<Instant> {
        let links = self.nodes.get(node)?.links.values();
        links.filter(|link| link.open && !link.address.is_relayed()).map(|link| link.since).min()
    }

    /// When the next connection after this one through another member began, where nothing but such ones lead to the node.
    pub fn relayed_anew_since(&self, node: &NodeId, link: &Link) -> Option<Instant> {
        let links = self.nodes.get(node)?.links.values();
        let relayed = links.filter(|other| other.open && other.address.is_relayed());
        relayed.map(|other| other.since).filter(|since| *since > link.since).min()
    }

    /// Whether this node is connected to others through `relay`.
    pub fn passes_others_on(&self, relay: &NodeId) -> bool {
        self.links().filter_map(|(.., link)| relay_of(link.address.place())).any(|way| way.node() == *relay)
    }

    /// A ping was answered on a connection.
    pub fn on_answer(&mut self, node: &NodeId, id: ConnectionId, round_trip: Duration, now: Instant) {
        if let Some(link) = self.nodes.get_mut(node).and_then(|peer| peer.links.get_mut(&id)) {
            link.answered = now;
            link.sign.answered(round_trip);
        }
    }

    /// Whether the node got a newer connection since it last answered on this one.
    pub fn is_overtaken(&self, node: &NodeId, link: &Link) -> bool {
        let links = self.nodes.get(node).into_iter().flat_map(|peer| peer.links.values());
        links.filter(|other| other.open && !other.closing).any(|other| other.since > link.answered)
    }

    /// The stranger's connections are to end by then.
    pub fn limit(&mut self, node: &NodeId, until: Instant) {
        for link in self.nodes.get_mut(node).into_iter().flat_map(|peer| peer.links.values_mut()) {
            link.until = Some(link.until.map_or(until, |before| before.min(until)));
        }
    }

    /// A connection came of both sides dialling at once.
    pub fn on_punched(&mut self, node: &NodeId, id: ConnectionId) {
        if let Some(link) = self.nodes.get_mut(node).and_then(|peer| peer.links.get_mut(&id)) {
            link.punched = true;
        }
    }

    /// A connection was told to close.
    pub fn on_closing(&mut self, node: NodeId, id: ConnectionId) {
        if let Some(link) = self.nodes.get_mut(&node).and_then(|peer| peer.links.get_mut(&id)) {
            link.closing = true;
        }
    }

    /// A join exchange with the node happened.
    pub fn on_join(&mut self, node: &NodeId, now: Instant) {
        if let Some(peer) = self.nodes.get_mut(node) {
            peer.last_join = Some(now);
        }
    }

    pub fn on_discovered(&mut self, node: NodeId, address: Multiaddr) {
        self.discovered.add(node, address);
        self.changed.extend(self.contains(&node).then_some(node));
    }

    pub fn on_discovery_expired(&mut self, node: NodeId, address: &Multiaddr) {
        self.discovered.expire(&node, address);
        self.changed.extend(self.contains(&node).then_some(node));
    }

    /// All connections: node, its last join exchange, id, connection.
    pub fn links(&self) -> impl Iterator<Item = (NodeId, Option<Instant>, ConnectionId, &Link)> {
        self.nodes
            .iter()
            .flat_map(|(node, peer)| peer.links.iter().map(|(id, link)| (*node, peer.last_join, *id, link)))
    }

    /// What everyone may see.
    pub fn view(&self) -> BTreeMap<NodeId, Connection> {
        self.nodes.iter().filter_map(|(node, peer)| Some((*node, peer.summary()?))).collect()
    }

    /// Whether [`Self::news`] may have something to tell.
    pub fn has_news(&self) -> bool {
        !self.changed.is_empty()
    }

    /// The next thing to tell the engine. State is compared, so nothing queues up while it is slow.
    pub fn news(&mut self) -> Option<NetEvent> {
        while let Some(node) = self.changed.first().copied() {
            let peer = self.nodes.get(&node);
            match (self.told.get(&node), peer) {
                (Some(told), Some(peer)) if *told == (peer.stretch, peer.is_open()) => {
                    let mut links = peer.links.values().filter(|link| link.open);
                    let present = links.any(|link| self.discovered.is_local(&node, &link.address));
                    let is_news =
                        if present { self.neighbours.insert(node) } else { self.neighbours.remove(&node) };
                    if is_news {
                        self.changed.remove(&node);
                        return Some(NetEvent::Neighbour { node, present });
                    }
                }
                // A connection before the gate that is now behind it, in the same stretch.
                (Some((stretch, false)), Some(peer)) if *stretch == peer.stretch => {
                    return self.tell_connected(node);
                }
                (Some(_), peer) => {
                    if peer.is_none() {
                        self.changed.remove(&node);
                    }
                    self.told.remove(&node);
                    self.neighbours.remove(&node);
                    self.discovered.on_disconnected(&node);
                    let silent_for = self.signs.remove(&node).and_then(|sign| sign.silent_for());
                    return Some(NetEvent::Disconnected { node, silent_for });
                }
                (None, Some(_)) => return self.tell_connected(node),
                (None, None) => {}
            }
            self.changed.remove(&node);
        }
        None
    }

    fn tell_connected(&mut self, node: NodeId) -> Option<NetEvent> {
        let peer = self.nodes.get(&node)?;
        let Connection { address, relayed, member, .. } = peer.summary()?;
        self.told.insert(node, (peer.stretch, member));
        self.signs.extend(peer.links.values().next().map(|link| (node, Arc::clone(&link.sign))));
        // The node stays in `changed`: it may be a neighbour, too.
        Some(NetEvent::Connected { node, address, relayed, member })
    }
}

impl Peer {
    fn is_open(&self) -> bool {
        self.links.values().any(|link| link.open)
    }

    fn summary(&self) -> Option<Connection> {
        let member = self.is_open();
        let of_kind = || self.links.values().filter(|link| link.open == member);
        // Bytes go directly where they can.
        let used = of_kind().find(|link| !link.address.is_relayed()).or_else(|| of_kind().next())?;
        Some(Connection {
            address: used.address.clone(),
            relayed: used.address.is_relayed(),
            punched: used.punched,
            member,
            agent: used.agent.clone(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::limits::TIMEOUTS;
    use super::super::signs::HeardPeers;
    use super::*;

    const NODE: NodeId = NodeId([1; 32]);

    fn link(open: bool) -> Link {
        link_to("/ip4/127.0.0.1/tcp/1", open)
    }

    fn link_to(place: &str, open: bool) -> Link {
        let place = place.parse().expect("a multiaddr");
        let address = Address::new(NODE, place);
        Link {
            address,
            direction: Direction::Inbound,
            open,
            since: Instant::now(),
            answered: Instant::now(),
            sign: HeardPeers::new(TIMEOUTS).of(&NODE),
            until: None,
            closing: false,
            agent: None,
            punched: false,
        }
    }

    fn id(n: usize) -> ConnectionId {
        ConnectionId::new_unchecked(n)
    }

    /// The pending events, one letter each: `c` connected as a stranger, `m` as a member, `d` gone, `+` and `-` on the LAN or not.
    fn told(peers: &mut Peers) -> String {
        let mut told = String::new();
        while let Some(event) = peers.news() {
            told.push(match event {
                NetEvent::Connected { member: false, .. } => 'c',
                NetEvent::Connected { member: true, .. } => 'm',
                NetEvent::Disconnected { .. } => 'd',
                NetEvent::Neighbour { present: true, .. } => '+',
                NetEvent::Neighbour { present: false, .. } => '-',
                other => panic!("{other:?}"),
            });
        }
        assert!(!peers.has_news());
        told
    }

    #[tokio::test]
    async fn first_and_last_connections_are_told() {
        let mut peers = Peers::default();
        peers.add(NODE, id(1), link(true));
        assert_eq!(told(&mut peers), "m");
        peers.add(NODE, id(2), link(true));
        assert!(!peers.remove(NODE, id(1)));
        assert_eq!(told(&mut peers), "");
        assert!(peers.remove(NODE, id(2)));
        assert_eq!(told(&mut peers), "d");
        assert!(peers.nodes.is_empty() && peers.told.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn the_end_of_a_silent_connection_tells_when_the_node_was_last_heard() {
        for (quiet, expected) in [(TIMEOUTS.ping, None), (TIMEOUTS.silence, Some(TIMEOUTS.silence))] {
            let mut peers = Peers::default();
            peers.add(NODE, id(1), link(true));
            assert_eq!(told(&mut peers), "m");
            tokio::time::advance(quiet).await;
            peers.remove(NODE, id(1));
            assert!(
                matches!(peers.news(), Some(NetEvent::Disconnected { silent_for, .. }) if silent_for == expected)
            );
        }
    }

    #[tokio::test]
    async fn a_stranger_becomes_a_member_and_a_stranger_again() {
        let mut peers = Peers::default();
        peers.add(NODE, id(1), link(false));
        assert_eq!(told(&mut peers), "c");
        peers.add(NODE, id(2), link(true));
        assert_eq!(told(&mut peers), "m");
        peers.remove(NODE, id(2));
        assert_eq!(told(&mut peers), "dc");
    }

    #[tokio::test]
    async fn a_node_that_came_back_leaves_its_older_connections_behind() {
        let mut peers = Peers::default();
        let say = |peers: &mut Peers, n, agent: &str| peers.on_agent(&NODE, id(n), agent.to_owned());
        for n in [1, 2] {
            peers.add(NODE, id(n), link(true));
            assert!(say(&mut peers, n, "one").is_empty(), "two ways to one process");
        }
        assert_eq!(told(&mut peers), "m");
        peers.add(NODE, id(3), link(true));
        assert_eq!(told(&mut peers), "", "nothing was said yet");
        assert_eq!(say(&mut peers, 3, "two"), [id(1), id(2)]);
        assert_eq!(told(&mut peers), "dm", "it was away");
        for n in [1, 2] {
            peers.on_closing(NODE, id(n));
        }
        assert!(say(&mut peers, 1, "one").is_empty(), "a late word of the old one closes nothing");
        assert!(say(&mut peers, 3, "two").is_empty(), "nothing is closed twice");
        peers.remove(NODE, id(1));
        peers.remove(NODE, id(2));
        assert_eq!(told(&mut peers), "");
    }

    #[tokio::test]
    async fn only_a_discovered_member_is_a_neighbour() {
        const LOCAL: &str = "/ip4/192.168.1.7/tcp/1";
        let found: Multiaddr = LOCAL.parse().expect("a multiaddr");
        let mut peers = Peers::default();
        peers.add(NODE, id(1), link_to(LOCAL, true));
        assert_eq!(told(&mut peers), "m", "a private address may be a tunnel");
        peers.on_discovered(NODE, found.clone());
        assert_eq!(told(&mut peers), "+");
        peers.remove(NODE, id(1));
        peers.add(NODE, id(2), link_to("/ip4/198.51.100.7/tcp/1", true));
        assert_eq!(told(&mut peers), "dm", "it was carried away before the entry expired");
        peers.remove(NODE, id(2));
        peers.add(NODE, id(3), link_to(LOCAL, true));
        assert_eq!(told(&mut peers), "dm+");
        peers.on_discovery_expired(NODE, &found);
        assert_eq!(told(&mut peers), "-");
    }

    #[tokio::test]
    async fn a_slow_shell_sees_that_there_was_a_break() {
        let mut peers = Peers::default();
        peers.add(NODE, id(1), link(true));
        assert_eq!(told(&mut peers), "m");
        peers.remove(NODE, id(1));
        peers.add(NODE, id(2), link(true));
        assert_eq!(told(&mut peers), "dm");
        // What came and went unseen is not told.
        peers.add(NodeId([2; 32]), id(3), link(false));
        peers.remove(NodeId([2; 32]), id(3));
        assert_eq!(told(&mut peers), "");
    }
}
