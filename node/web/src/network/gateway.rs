//! The port of `gateway.listen`: TLS for a studio is passed on unopened, and all else meets the front door.
//!
//! Links lead to the front door, because under the studio's name only the studio can speak, and so nobody could say there that
//! it is off. A link names its studio, so the gateway has nothing to remember. The door serves deposits itself, and with a
//! certificate for its IP address it [relays](super::relay) for the studio that has no name.

use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::Request;
use axum::response::Response;
use parking_lot::{Mutex, MutexGuard};
use safelight_commands::serving::{facts, gateways};
use safelight_net::limits::PASSAGES_PER_PEER;
use safelight_proto::id::NodeId;
use safelight_proto::vocabulary::Role;

use super::error::Trouble;
use super::messages::{Answer, Question, ask};
use super::port::Visit;
use super::relay::Relay;
use super::room::Room;
use super::state::{Origin, Welcome};
use super::wire::Wire;
use super::{Network, deposits, pages, wire};
use crate::caller::{Caller, Via};

/// The parameter of a link that names its studio.
pub const STUDIO: &str = "at";
/// How long a studio's offer holds.
const OFFER_TIME: Duration = Duration::from_secs(60);
/// Connections to one studio. Some passages are left for offers, and for those that are still closing.
const MAX_CLIENTS: usize = PASSAGES_PER_PEER - 4;
/// Of those from one address: three browsers.
const MAX_EACH: usize = 18;
/// Earlier studios whose links lead to one.
pub const MAX_FORMER: usize = 16;

/// The studios that want clients passed on: no more than the library has.
#[derive(Default)]
pub struct Studios(Mutex<BTreeMap<NodeId, Studio>>);

#[derive(Clone)]
pub struct Studio {
    node: NodeId,
    /// The labels of the studios that it replaces.
    former: Vec<String>,
    pub through: Origin,
    offered: Instant,
    clients: Arc<Room>,
}

impl Studios {
    pub fn forget(&self, node: NodeId) {
        self.current().remove(&node);
    }

    fn current(&self) -> MutexGuard<'_, BTreeMap<NodeId, Studio>> {
        let mut studios = self.0.lock();
        studios.retain(|_, studio| studio.offered.elapsed() < OFFER_TIME);
        studios
    }

    fn find(&self, wanted: impl Fn(&Studio) -> bool) -> Option<Studio> {
        self.current().values().find(|studio| wanted(studio)).cloned()
    }
}

impl Studio {
    /// Carries a client's connection to the studio and back, until one of them ends it.
    pub async fn pass_on(&self, network: &Network, wire: Wire, ip: IpAddr) {
        let Some(seat) = self.clients.enter(ip, MAX_EACH).await else { return };
        let carry = |wire| async {
            match ask(network, self.node, Question::Client { ip }).await.map_err(io::Error::other)? {
                (Answer::Yes, passage) => passage.carry(wire).await,
                _ => Ok(()),
            }
        };
        seat.hold(wire, carry).await;
    }
}

/// What links call a studio.
pub fn label(studio: NodeId) -> String {
    format!("{:.8}", studio.to_string())
}

/// Answers a member's offer.
pub async fn take_on(
    network: &Network,
    node: NodeId,
    name: Option<String>,
    mut former: Vec<String>,
) -> Answer {
    former.truncate(MAX_FORMER);
    let state = network.state();
    let Some(gateway) = &state.gateway else {
        return if state.troubles.contains(&Trouble::NoGatewayAddress) {
            Answer::NoAddress
        } else {
            Answer::No
        };
    };
    let is_gateways_name = name.is_some() && name == state.name;
    let Some(host) = name.or(gateway.bare_host.clone()) else { return Answer::NoAddress };
    let through = Origin { is_secure: true, host, port: gateway.front.port };
    if !is_studio(network, node).await || !through.is_sound() {
        return Answer::No;
    }
    let mut studios = network.studios.current();
    let known = studios.remove(&node);
    studios.retain(|other, _| {
        !former.contains(&label(*other)) || gateways::is_connected(&network.engine, other)
    });
    if is_gateways_name || studios.values().any(|other| other.through.host == through.host) {
        return Answer::NameTaken;
    }
    let clients = known.map_or_else(|| Arc::new(Room::new(MAX_CLIENTS)), |known| known.clients);
    studios.insert(node, Studio { node, former, through: through.clone(), offered: Instant::now(), clients });
    drop(studios);
    welcome(network, Some(through)).map_or(Answer::No, Answer::Welcome)
}

/// How this gateway stands, for a studio whose clients are sent on to `through`.
pub fn welcome(network: &Network, through: Option<Origin>) -> Option<Welcome> {
    let state = network.state();
    let (front, limit) = (state.gateway.as_ref()?.front.clone(), deposits::limit(network));
    Some(Welcome {
        through: through.unwrap_or_else(|| front.clone()),
        certificate_fails: state.certificate_trouble().is_some(),
        // A link's secret is not sent over plain HTTP.
        room: (front.is_secure && limit.bytes > 0).then(|| network.shelf.free_bytes(limit)),
        front,
    })
}

pub async fn is_studio(network: &Network, node: NodeId) -> bool {
    facts::members(&network.engine).await.is_ok_and(|members| members.get(&node) == Some(&Role::Studio))
}

pub async fn receive(network: Arc<Network>, Visit { wire, ip, stop }: Visit) -> io::Result<()> {
    let (hello, wire) = wire::peek(wire).await?;
    let relay = hello.is_some().then(|| Arc::new(Relay::default()));
    let page = |request| front_door(Arc::clone(&network), request, ip, relay.clone());
    let Some(hello) = hello else { return wire::answer(wire, &stop, page).await };
    let state = network.state();
    if state.name.as_ref().is_some_and(|name| hello.is_for(name))
        && (hello.is_challenge || state.public.is_some())
    {
        let certificate = if hello.is_challenge { network.proof() } else { state.public.clone() };
        return wire::answer_securely(wire, certificate, &stop, page).await;
    }
    if let Some(studio) = network.studios.find(|studio| hello.is_for(&studio.through.host)) {
        studio.pass_on(&network, wire, ip).await;
    }
    Ok(())
}

/// It takes nothing from the Host, so it answers under any. Only a connection with TLS has a `relay`.
async fn front_door(
    network: Arc<Network>,
    request: Request,
    ip: IpAddr,
    relay: Option<Arc<Relay>>,
) -> Response {
    let (state, caller) = (network.state(), Caller { ip, via: Via::Gateway });
    let (path, query) = (request.uri().path(), request.uri().query().unwrap_or_default());
    let link = path.strip_prefix(pages::LINKS).and_then(|rest| rest.split('/').next());
    // A gallery's style sheet and script stand beside the links.
    if path.starts_with(pages::ASSETS) || link.is_some_and(|name| name.starts_with("gallery.")) {
        return network.route(request, caller).await;
    }
    let Some((link, gateway)) = link.zip(state.gateway.as_ref()) else { return pages::not_found() };
    if gateway.front.is_secure && network.shelf.served(link).is_some() {
        return if relay.is_some() {
            network.route(request, caller).await
        } else {
            pages::redirect(&gateway.front, path)
        };
    }
    let studio = match form_urlencoded::parse(query.as_bytes()).find(|(key, _)| key == STUDIO) {
        Some((_, named)) => {
            let heir = || network.studios.find(|studio| studio.former.iter().any(|former| *former == named));
            network.studios.find(|studio| label(studio.node) == named).or_else(heir)
        }
        None if gateway.relays => network.studios.find(|studio| studio.through == gateway.front),
        None => return pages::not_found(),
    };
    let is_on = |studio: &Studio| gateways::answers(&network.engine, &studio.node);
    match (studio.filter(is_on), relay) {
        (Some(studio), Some(relay)) if studio.through == gateway.front => {
            relay.pass(&network, studio, ip, request).await
        }
        (Some(studio), _) => pages::redirect(&studio.through, path),
        (None, _) => pages::studio_is_off(),
    }
}
