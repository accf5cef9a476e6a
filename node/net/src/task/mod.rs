//! The network task: owns the swarm, does what it is asked, tells what happens.

mod bulk;
mod calls;
mod commands;
mod happenings;
mod reachability;
mod visits;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::error::Error;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use libp2p::identity::Keypair;
use libp2p::request_response::{self, InboundRequestId, OutboundRequestId};
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::{self, ConnectionId};
use libp2p::{PeerId, Swarm};
use safelight_proto::id::{LibraryId, NodeId};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;

use self::reachability::Reachability;
use crate::address::{Address, node_id, peer_id};
use crate::behaviour::{self, Behaviour, ECHO_PROTOCOL, SHARD_PROTOCOL};
use crate::config::{NetConfig, NetError};
use crate::connection::Connection;
use crate::dialer::{Dial, Dialer};
use crate::gate::Members;
use crate::handle::event::{Channel, NetEvent};
use crate::handle::stream::{self, Streams};
use crate::handle::{Answer, Command, DialError, NetHandle, Views};
use crate::limits::{self, Patience};
use crate::listen::{Listening, listen};
use crate::outbox::Outbox;
use crate::own::OwnPlace;
use crate::peers::{Link, Peers};
use crate::signs::HeardPeers;
use crate::silence::Watch;
use crate::{codec, echo};

/// How long a shutdown waits for connections to close.
const SHUTDOWN: Duration = Duration::from_secs(2);

/// Starts the task. See [`super::Net::start`].
pub(super) async fn start(
    mut config: NetConfig,
    patience: Patience,
) -> Result<(NetHandle, mpsc::Receiver<NetEvent>), NetError> {
    // This wipes the seed.
    let keypair = Keypair::ed25519_from_bytes(&mut config.secret);
    let keypair = keypair.map_err(|error| NetError::Setup(error.to_string()))?;
    let own = keypair.public().to_peer_id();
    let node = node_id(&own).map_err(|error| NetError::Setup(error.to_string()))?;
    let members = Members::default();
    let asks_router = config.asks_router;
    let (silence, signs) = (Watch::new(patience), HeardPeers::new(patience));
    let watching = (patience, &silence, &signs);
    let mut swarm = behaviour::swarm(&keypair, config.library, members.clone(), config.mdns, watching)
        .map_err(|error| NetError::Setup(error.to_string()))?;
    let mut control = swarm.behaviour_mut().gate.inner().streams.new_control();
    let incoming = control.accept(SHARD_PROTOCOL).map_err(|error| NetError::Setup(error.to_string()))?;
    let echoes = control.accept(ECHO_PROTOCOL).map_err(|error| NetError::Setup(error.to_string()))?;
    tokio::spawn(echo::answer(echoes));
    let Listening { places, missed } = listen(&mut swarm, &config.listen).await?;

    let (events, receiver) = mpsc::channel(limits::EVENT_QUEUE);
    let (commands, orders) = mpsc::unbounded_channel();
    let (addresses, addresses_view) = watch::channel(Vec::new());
    let (own, own_view) = watch::channel(Vec::new());
    let (connected, connected_view) = watch::channel(BTreeMap::new());
    let (member_set, members_view) = watch::channel(Arc::new(BTreeSet::new()));
    let acceptor =
        tokio::spawn(stream::accept(incoming, members_view.clone(), signs.clone(), events.clone()));
    let views = Views {
        addresses: addresses_view,
        own: own_view,
        connected: connected_view,
        members: members_view,
        signs: signs.clone(),
    };
    let handle = NetHandle { node, commands: commands.clone(), views, streams: Streams(control) };
    let mut task = Task {
        node,
        library: config.library,
        wanted: config.listen,
        swarm,
        reachability: Reachability::new(places.clone(), config.called, asks_router),
        members,
        patience,
        watch: silence,
        signs,
        peers: Peers::default(),
        dialer: Dialer::default(),
        outbox: Outbox::default(),
        exchanges: Exchanges::default(),
        calls: Vec::new(),
        tcp_dials: BTreeMap::new(),
        commands,
        orders,
        addresses,
        own,
        connected,
        member_set,
        acceptor,
    };
    for place in places {
        task.outbox.push(NetEvent::Listening { address: Address::new(node, place) });
    }
    missed.into_iter().for_each(|event| task.on_swarm_event(event));
    task.announce(&[]);
    tokio::spawn(task.run(events));
    Ok((handle, receiver))
}

struct Task {
    node: NodeId,
    library: LibraryId,
    /// Where the owner wants it to listen.
    wanted: Vec<std::net::SocketAddr>,
    swarm: Swarm<Behaviour>,
    reachability: Reachability,
    members: Members,
    patience: Patience,
    watch: Watch,
    signs: HeardPeers,
    peers: Peers,
    dialer: Dialer,
    outbox: Outbox,
    exchanges: Exchanges,
    calls: Vec<calls::Call>,
    /// When members were dialled by TCP beside QUIC, while that may still be under way.
    tcp_dials: BTreeMap<NodeId, Instant>,
    commands: mpsc::UnboundedSender<Command>,
    orders: mpsc::UnboundedReceiver<Command>,
    addresses: watch::Sender<Vec<Address>>,
    own: watch::Sender<Vec<OwnPlace>>,
    connected: watch::Sender<BTreeMap<NodeId, Connection>>,
    member_set: watch::Sender<Arc<BTreeSet<NodeId>>>,
    acceptor: JoinHandle<()>,
}

/// Requests that wait for an answer.
#[derive(Default)]
struct Exchanges {
    asked: HashMap<(Channel, OutboundRequestId), (NodeId, Answer)>,
    joining: HashMap<InboundRequestId, NodeId>,
}

impl Exchanges {
    fn asked_of(&self, node: &NodeId) -> usize {
        self.asked.values().filter(|(asked, _)| asked == node).count()
    }

    /// Whether a join request of or to the node is under way.
    fn is_joining(&self, node: &NodeId) -> bool {
        let asked =
            self.asked.iter().any(|((channel, _), (asked, _))| *channel == Channel::Join && asked == node);
        asked || self.joining.values().any(|joining| joining == node)
    }
}

impl Task {
    async fn run(mut self, events: mpsc::Sender<NetEvent>) {
        let done = loop {
            let wake = self.next_wake().unwrap_or_else(|| Instant::now() + Duration::from_secs(3600));
            tokio::select! {
                // What the engine said before an event happened holds when it is handled: above all
                // who is a member. Only the last branch can be ready without end.
                biased;
                order = self.orders.recv() => {
                    // The task holds a sender itself, so there is always a next one.
                    if let Some(ControlFlow::Break(done)) = order.map(|order| self.on_command(order)) {
                        break Some(done);
                    }
                }
                () = tokio::time::sleep_until(wake) => self.on_wake(),
                room = events.reserve(), if self.peers.has_news() || !self.outbox.is_empty() => {
                    let Ok(room) = room else { break None };
                    if let Some(event) = self.peers.news().or_else(|| self.outbox.pop()) {
                        room.send(event);
                    }
                }
                () = events.closed() => break None,
                () = Reachability::router_changed(&mut self.reachability.router) => self.on_addresses_changed(),
                event = self.swarm.select_next_some() => self.on_swarm_event(event),
            }
        };
        self.stop().await;
        if let Some(done) = done {
            // Whoever asked may have stopped waiting.
            let _ = done.send(());
        }
    }

    async fn stop(mut self) {
        self.acceptor.abort();
        let peers: Vec<PeerId> = self.swarm.connected_peers().copied().collect();
        for peer in peers {
            // An error means that it is gone already.
            let _ = self.swarm.disconnect_peer_id(peer);
        }
        let closed = async {
            while self.swarm.connected_peers().next().is_some() {
                self.swarm.select_next_some().await;
            }
        };
        if tokio::time::timeout(SHUTDOWN, closed).await.is_err() {
            tracing::debug!("some connections did not close in time");
        }
        self.connected.send_replace(BTreeMap::new());
    }

    // What time brings.

    fn next_wake(&self) -> Option<Instant> {
        let dial = self.dialer.next(|node| self.peers.contains(node));
        let close = self.peers.links().filter_map(|(node, join, _, link)| self.overdue(node, join, link));
        let care = self.next_address_care(Instant::now());
        dial.into_iter().chain(close.map(|(when, _)| when)).chain(care).min()
    }

    /// When a connection outlives its use, and the reason to tell.
    fn overdue(
        &self,
        node: NodeId,
        join: Option<Instant>,
        link: &Link,
    ) -> Option<(Instant, Option<&'static str>)> {
        if link.closing {
            None
        } else if link.open {
            let better =
                || self.peers.direct_since(&node).or_else(|| self.peers.relayed_anew_since(&node, link));
            let better = link.address.is_relayed().then(better).flatten();
            let direct = better.map(|direct| direct.max(link.since) + limits::RELAYED_BESIDE_DIRECT);
            // A node that connects anew, and says nothing more on this way, has left it.
            let left = self.peers.is_overtaken(&node, link).then(|| link.answered + self.patience.doubt);
            Some((direct.into_iter().chain(left).min()?, None))
        } else if !self.member_set.borrow().contains(&node) {
            let end = link.since + self.patience.stranger;
            Some((link.until.map_or(end, |until| until.min(end)), Some("a stranger's time is over")))
        } else if self.exchanges.is_joining(&node) {
            None
        } else if self.carries_others(&node) {
            // Nobody dials a connected node, so this connection would keep a member's from being made.
            (!self.peers.is_open(&node)).then_some((link.since + self.patience.stranger, None))
        } else {
            Some((join.unwrap_or(link.since).max(link.since) + limits::LINGER, None))
        }
    }

    /// Whether a connection between this node and a relay, whichever of the two it is, may carry others.
    /// A newer connection does not relieve it: libp2p puts every circuit on the oldest.
    fn carries_others(&self, node: &NodeId) -> bool {
        let relay = &self.swarm.behaviour().relay;
        self.peers.passes_others_on(node) || peer_id(node).is_ok_and(|peer| relay.connects(&peer))
    }

    fn on_wake(&mut self) {
        let now = Instant::now();
        let overdue = self.peers.links().filter_map(|(node, join, id, link)| {
            let (when, reason) = self.overdue(node, join, link)?;
            (when <= now).then_some((node, id, reason))
        });
        for (node, id, reason) in overdue.collect::<Vec<_>>() {
            self.peers.on_closing(node, id);
            match (reason, peer_id(&node)) {
                (Some(reason), Ok(peer)) => self.drop_connection(peer, id, reason),
                _ => drop(self.swarm.close_connection(id)),
            }
        }
        for dial in self.dialer.due(now, |node| self.peers.contains(node)) {
            self.start_dial(dial, now);
        }
        self.look_after_addresses(now);
    }

    fn start_dial(&mut self, dial: Dial, now: Instant) {
        let Ok(peer) = peer_id(&dial.node) else {
            return self.dialer.on_failed(dial.node, None, DialError::NoAddress, now);
        };
        let mut options = DialOpts::peer_id(peer).condition(PeerCondition::Always).addresses(dial.places);
        if !dial.from_listening_port {
            options = options.allocate_new_port();
        }
        let options = options.build();
        self.dialer.on_dialling(dial.node, options.connection_id(), now);
        let id = options.connection_id();
        if let Err(error) = self.swarm.dial(options) {
            let error = match explain(&error) {
                // The swarm leaves out its own: two homes may use the same ones.
                DialError::NoAddress => DialError::OwnAddress,
                other => other,
            };
            self.dialer.on_failed(dial.node, Some(id), error, now);
        }
    }

    // Cutting off.

    fn drop_peer(&mut self, peer: PeerId, reason: &str) {
        if self.swarm.disconnect_peer_id(peer).is_ok() {
            self.on_dropped(peer, reason);
        }
    }

    fn drop_connection(&mut self, peer: PeerId, connection: ConnectionId, reason: &str) {
        if self.swarm.close_connection(connection) {
            self.on_dropped(peer, reason);
        }
    }

    fn on_dropped(&mut self, peer: PeerId, reason: &str) {
        let Ok(node) = node_id(&peer) else { return };
        tracing::info!(node = %node.short(), reason, "connection dropped");
        self.outbox.push(NetEvent::Dropped { node, reason: reason.to_owned() });
    }

    fn exchange(&mut self, channel: Channel) -> &mut request_response::Behaviour<codec::FrameCodec> {
        let behaviour = self.swarm.behaviour_mut();
        match channel {
            Channel::Member => &mut behaviour.gate.inner().requests,
            Channel::Join => &mut behaviour.join,
        }
    }
}

fn explain(error: &swarm::DialError) -> DialError {
    match error {
        swarm::DialError::LocalPeerId { .. } => DialError::Ourselves,
        swarm::DialError::NoAddresses => DialError::NoAddress,
        swarm::DialError::WrongPeerId { obtained, address } => {
            DialError::WrongNode { place: address.to_string(), found: obtained.to_base58() }
        }
        swarm::DialError::Transport(errors) => DialError::Unreachable {
            reasons: errors.iter().map(|(place, error)| format!("{place}: {}", root(error))).collect(),
        },
        other => DialError::Unreachable { reasons: vec![root(other)] },
    }
}

/// The innermost cause: libp2p's outer errors say little.
fn root(error: &dyn Error) -> String {
    let mut innermost = error;
    while let Some(source) = innermost.source() {
        innermost = source;
    }
    innermost.to_string()
}
