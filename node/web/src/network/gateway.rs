//! The port of `gateway.listen`: TLS for a studio is passed on unopened, and all else meets the front door.
//!
//! Links lead to the front door, because under the studio's name only the studio can speak, and so nobody could say there that
//! it is off. A link names its studio, so the gateway has nothing to remember.

use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::Request;
use axum::response::Response;
use parking_lot::{Mutex, MutexGuard};
use safelight_net::limits::PASSAGES_PER_PEER;
use safelight_proto::id::NodeId;
use safelight_proto::vocabulary::Role;

use super::error::Trouble;
use super::messages::{Answer, Question, ask};
use super::port::Visit;
use super::room::Room;
use super::state::{Origin, Welcome};
use super::{Network, pages, wire};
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
struct Studio {
    node: NodeId,
    /// The labels of the studios that it replaces.
    former: Vec<String>,
    through: Origin,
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
    let role = network
        .engine
        .core
        .ask(move |core| core.manifest().members().get(&node).map(|member| member.role))
        .await;
    let is_gateways_name = name.is_some() && name == state.domain;
    let Some(host) = name.or(gateway.bare_host.clone()) else { return Answer::NoAddress };
    let through = Origin { is_secure: true, host, port: gateway.front.port };
    if !matches!(role, Ok(Some(Role::Studio))) || !through.is_sound() {
        return Answer::No;
    }
    let mut studios = network.studios.current();
    let known = studios.remove(&node);
    studios.retain(|other, _| {
        !former.contains(&label(*other)) || network.engine.net.connected().contains_key(other)
    });
    if is_gateways_name || studios.values().any(|other| other.through.host == through.host) {
        return Answer::NameTaken;
    }
    let clients = known.map_or_else(|| Arc::new(Room::new(MAX_CLIENTS, MAX_EACH)), |known| known.clients);
    studios.insert(node, Studio { node, former, through: through.clone(), offered: Instant::now(), clients });
    Answer::Welcome(Welcome { front: gateway.front.clone(), through })
}

pub async fn receive(network: Arc<Network>, Visit { wire, ip, stop }: Visit) -> io::Result<()> {
    let (hello, wire) = wire::peek(wire).await?;
    let page = |request| front_door(Arc::clone(&network), request, ip);
    let Some(hello) = hello else { return wire::answer(wire, &stop, page).await };
    let state = network.state();
    if hello.name == state.domain && (hello.is_challenge || state.public.is_some()) {
        let certificate = if hello.is_challenge { network.proof() } else { state.public.clone() };
        return wire::answer_securely(wire, certificate, &stop, page).await;
    }
    let is_meant = |studio: &Studio| match &hello.name {
        Some(name) => *name == studio.through.host,
        None => studio.through.host.parse::<IpAddr>().is_ok(),
    };
    let Some(studio) = network.studios.find(is_meant) else { return Ok(()) };
    let Some(seat) = studio.clients.enter(ip).await else { return Ok(()) };
    let pass_on = |wire| async {
        match ask(&network, studio.node, Question::Client { ip }).await.map_err(io::Error::other)? {
            (Answer::Yes, passage) => passage.carry(wire).await,
            _ => Ok(()),
        }
    };
    seat.hold(wire, pass_on).await;
    Ok(())
}

/// It knows no secret and takes nothing from the Host, so it answers under any.
async fn front_door(network: Arc<Network>, request: Request, ip: IpAddr) -> Response {
    if request.uri().path().starts_with(pages::ASSETS) {
        return network.route(request, Caller { ip, via: Via::Gateway }).await;
    }
    let (path, query) = (request.uri().path(), request.uri().query().unwrap_or_default());
    let named = form_urlencoded::parse(query.as_bytes()).find(|(key, _)| key == STUDIO);
    let Some((_, named)) = named.filter(|_| path.starts_with(pages::LINKS)) else {
        return pages::not_found();
    };
    let is_on = |node| {
        network.engine.net.connected().get(&node).is_some_and(|way| way.member)
            && !network.engine.net.is_silent(&node)
    };
    let heir = || network.studios.find(|studio| studio.former.iter().any(|former| *former == named));
    match network.studios.find(|studio| label(studio.node) == named).or_else(heir) {
        Some(studio) if is_on(studio.node) => pages::redirect(&studio.through, path),
        _ => pages::studio_is_off(),
    }
}
