//! The ways bytes travel: TCP and QUIC, directly or through another node.

use std::error::Error;

use libp2p::core::ConnectedPoint;
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::Boxed;
use libp2p::core::transport::timeout::TransportTimeout;
use libp2p::core::upgrade::Version;
use libp2p::identity::Keypair;
use libp2p::{PeerId, Transport, noise, quic, relay, tcp, yamux};

use crate::address::node_id;
use crate::limits;
use crate::lookup::Lookup;
use crate::secure::Security;
use crate::signs::HeardPeers;
use crate::silence::{Multiplexer, Watch};

/// Every way to connect: it proves who is at the other end, and carries many streams.
pub(super) type Transports = Boxed<(PeerId, StreamMuxerBox)>;

/// All ways, and the half of the relay client that the swarm needs.
pub(super) fn transport(
    keypair: &Keypair,
    watch: &Watch,
    signs: &HeardPeers,
) -> Result<(Transports, relay::client::Behaviour), Box<dyn Error + Send + Sync>> {
    let multiplexer = {
        let (watch, signs) = (watch.clone(), signs.clone());
        move |peer: &PeerId, _: &ConnectedPoint| {
            let mut yamux = yamux::Config::default();
            yamux.set_max_num_streams(limits::STREAMS_PER_CONNECTION);
            // Peers with keys of another kind are turned away at the door.
            let sign = node_id(peer).ok().map(|node| signs.of(&node));
            Multiplexer { yamux, watch, sign }
        }
    };
    let (relay, relay_client) = relay::client::new(keypair.public().to_peer_id());
    let relay = relay
        .upgrade(Version::V1Lazy)
        .authenticate(noise::Config::new(keypair)?)
        .multiplex_ext(multiplexer.clone())
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    let tcp = tcp::tokio::Transport::new(tcp::Config::new().nodelay(true))
        .upgrade(Version::V1Lazy)
        .authenticate(Security::new(keypair)?)
        .multiplex_ext(multiplexer)
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    // QUIC needs no watch: it ends a connection by itself when nothing comes for 10 s.
    let mut config = quic::Config::new(keypair);
    config.max_concurrent_stream_limit = limits::STREAMS_PER_CONNECTION as u32;
    let quic = quic::tokio::Transport::new(config).map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    let direct = Lookup::new(tcp.or_transport(quic).map(|way, _| way.into_inner()).boxed());
    let all = relay.or_transport(direct).map(|way, _| way.into_inner());
    Ok((TransportTimeout::new(all, limits::HANDSHAKE).boxed(), relay_client))
}
