//! Addresses of others that are tried from here: see [`super::super::reach`].

use libp2p::request_response::ResponseChannel;
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::{ConnectionId, DialError};
use libp2p::{Multiaddr, PeerId};

use super::{Task, root};
use crate::address::{ip_of, is_public, is_public_ip};
use crate::codec::Incoming;
use crate::limits;
use crate::reach::{Trial, asked};

impl Task {
    pub(super) fn visit(&mut self, peer: PeerId, request: Incoming, channel: ResponseChannel<Incoming>) {
        let place = request.ok().and_then(|bytes| asked(&bytes)).filter(is_public);
        let refused = match &place {
            None => Some("this is no public address"),
            Some(place) if !self.can_try(place) => Some("there is no IPv6 here"),
            Some(_) if self.reachability.visits.len() >= limits::VISITS => Some("too many ask at once"),
            Some(_) if self.reachability.visits.values().any(|(other, _)| *other == peer) => {
                Some("one at a time")
            }
            Some(_) => None,
        };
        if let Some(refused) = refused {
            return self.answer_visit(channel, &Trial::Unknown(refused.to_owned()));
        }
        // Another port than usual: a router lets answers through to one that was written to from inside.
        let options = DialOpts::peer_id(peer)
            .condition(PeerCondition::Always)
            .addresses(place.into_iter().collect())
            .allocate_new_port()
            .build();
        let id = options.connection_id();
        match self.swarm.dial(options) {
            Ok(()) => drop(self.reachability.visits.insert(id, (peer, channel))),
            Err(error) => self.answer_visit(channel, &trial_of(&error)),
        }
    }

    fn can_try(&self, place: &Multiaddr) -> bool {
        let is_global = |ip: std::net::IpAddr| ip.is_ipv6() && is_public_ip(ip);
        !ip_of(place).is_some_and(|ip| ip.is_ipv6())
            || self.reachability.listening.iter().filter_map(ip_of).any(is_global)
    }

    /// A connection that was made to try an address has no other use. Whether it is one.
    pub(super) fn on_visited(&mut self, id: ConnectionId, outcome: Result<(), &DialError>) -> bool {
        let Some((_, channel)) = self.reachability.visits.remove(&id) else { return false };
        let trial = match outcome {
            Ok(()) => {
                self.swarm.close_connection(id);
                Trial::Reached
            }
            Err(error) => trial_of(error),
        };
        self.answer_visit(channel, &trial);
        true
    }

    fn answer_visit(&mut self, channel: ResponseChannel<Incoming>, trial: &Trial) {
        // An error means that the asker is gone.
        let _ = self.swarm.behaviour_mut().gate.inner().reach.send_response(channel, Ok(trial.encode()));
    }
}

/// What a failed dial says of the address.
fn trial_of(error: &DialError) -> Trial {
    match error {
        DialError::Transport(errors) => {
            let reason = errors.first().map(|(_, error)| root(error)).unwrap_or_default();
            Trial::Missed(reason)
        }
        DialError::WrongPeerId { .. } => Trial::Missed("another computer answers there".into()),
        other => Trial::Unknown(root(other)),
    }
}
