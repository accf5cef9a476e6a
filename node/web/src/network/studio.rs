//! A studio behind a gateway. It trusts the gateway with nothing: what comes through is a stranger, who gets links alone.

use super::gateway::{MAX_FORMER, label};
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::Request;
use axum::response::Response;
use futures::future::join_all;
use safelight_commands::GatewayOffer;
use safelight_commands::serving::{facts, gateways};
use safelight_net::{OpenError, Passage};
use safelight_proto::id::NodeId;
use tokio::time::timeout;

use super::error::Trouble;
use super::messages::{Answer, Question, ask};
use super::room::Seat;
use super::state::{Behind, Welcome};
use super::wire::{self, Wire};
use super::{Network, pages};
use crate::caller::{Caller, Via};

/// Bytes between TLS and the passage, each way.
pub const BUFFER: usize = 64 << 10;
/// How long a page waits to hear whether a member is a gateway.
const OFFER_WAIT: Duration = Duration::from_secs(2);

/// Tells the gateway that this studio is on. Gives its latest welcome, and how it went this time.
pub async fn offer(
    network: &Network,
    gateway: NodeId,
    name: Option<String>,
) -> (Option<Welcome>, Result<(), Trouble>) {
    let known: Option<Welcome> = gateways::last_welcome(&network.engine, gateway);
    let former = facts::lineage(&network.engine).into_iter().skip(1).take(MAX_FORMER).map(label).collect();
    let welcome =
        match ask(network, gateway, Question::Offer { name, former }).await.map(|(answer, _)| answer) {
            Ok(Answer::Welcome(welcome)) if welcome.front.is_sound() && welcome.through.is_sound() => welcome,
            Ok(Answer::NameTaken) => return (None, Err(Trouble::NameTaken)),
            Ok(Answer::NoAddress) => return (known, Err(Trouble::NoGatewayAddress)),
            Ok(_) | Err(OpenError::NotAccepted) => return (None, Err(Trouble::NoGateway)),
            Err(_) => {
                // No link may lead to a computer that was removed.
                let is_member =
                    facts::members(&network.engine).await.map(|members| members.contains_key(&gateway));
                return if is_member.unwrap_or(true) {
                    (known, Err(Trouble::GatewayAway))
                } else {
                    (None, Err(Trouble::NoGateway))
                };
            }
        };
    // The rest holds only while the gateway answers.
    let lasting = Welcome { certificate_fails: false, room: None, ..welcome.clone() };
    if known.as_ref() != Some(&lasting)
        && let Err(error) = gateways::keep_welcome(&network.engine, gateway, lasting).await
    {
        tracing::debug!(%error, "the gateway's address is not remembered yet");
    }
    (Some(welcome), Ok(()))
}

/// The connected members that are gateways. One that is slow to say so is left out.
pub async fn find_gateways(network: &Network) -> Vec<GatewayOffer> {
    let offer = async |node| {
        let asked = timeout(OFFER_WAIT, ask(network, node, Question::Describe)).await;
        let Ok(Ok((Answer::Welcome(welcome), _))) = asked else { return None };
        let name = facts::name_of(&network.engine, node).await.ok()?;
        Some(GatewayOffer { node, name, is_secure: welcome.front.is_secure && !welcome.certificate_fails })
    };
    join_all(gateways::connected_members(&network.engine).into_iter().map(offer))
        .await
        .into_iter()
        .flatten()
        .collect()
}

/// Cuts off the clients that came through a gateway, and tells it. If it does not hear, it misses the offers.
pub async fn leave(network: &Network, behind: &Behind) {
    behind.left.cancel();
    let _ = ask(network, behind.gateway, Question::Leave).await;
}

/// Answers the client at the other end of a passage.
pub async fn receive(network: &Arc<Network>, behind: &Behind, passage: Passage, ip: IpAddr, seat: Seat) {
    let (inner, outer) = tokio::io::duplex(BUFFER);
    let work = |wire| async {
        let (answered, carried) = tokio::join!(answer(network, behind, wire, ip), passage.carry(outer));
        answered.and(carried)
    };
    behind.left.run_until_cancelled(seat.hold(wire::watched(inner), work)).await;
}

async fn answer(network: &Arc<Network>, behind: &Behind, wire: Wire, ip: IpAddr) -> io::Result<()> {
    let (Some(hello), wire) = wire::peek(wire).await? else { return Ok(()) };
    let certificate = if hello.is_challenge { network.proof() } else { behind.certificate.clone() };
    wire::answer_securely(wire, certificate, &behind.left, |request| page(Arc::clone(network), request, ip))
        .await
}

async fn page(network: Arc<Network>, request: Request, ip: IpAddr) -> Response {
    let state = network.state();
    let own = state.welcome().map(|welcome| &welcome.through.host);
    if pages::asked(&request).is_none_or(|asked| Some(&asked.host) != own) {
        return pages::other_host();
    }
    if ![pages::LINKS, pages::ASSETS].iter().any(|open| request.uri().path().starts_with(open)) {
        return pages::not_found();
    }
    network.route(request, Caller { ip, via: Via::Gateway }).await
}
