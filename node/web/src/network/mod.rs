//! The pages for other devices: all that is not the loopback listener. `node/docs/remote.md` is the manual.
//!
//! ```text
//! phone ─── port ─ room ─ wire ─ dashboard ───────────────────────────────────▶ router
//! proxy ─── port ─ room ─ wire ─ dashboard ─ proxy ───────────────────────────▶ router
//! client ── port ─ room ─ gateway ══ passage (libp2p) ══ studio ─ room ─ wire ─▶ router, /g/ and /assets/ alone
//!                         └─ front door ─ relay ══ the same, with the gateway's certificate; or a deposit
//!
//! settings ─▶ keeper (ports; certificates from authority, acme, files; kept sealed) ─▶ State, which connections go by
//! ```

mod acme;
mod addresses;
mod authority;
mod certificate;
mod dashboard;
mod deposits;
mod error;
mod gateway;
mod keeper;
mod messages;
mod pages;
mod port;
mod probe;
mod proxy;
mod public;
mod relay;
mod room;
mod state;
mod studio;
mod wire;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
use axum::response::Response;
use hyper::service::Service;
use hyper_util::service::TowerToHyperService;
use safelight_commands::serving::facts;
use safelight_commands::{GatewayOffer, LeftDoc};
use safelight_common::{Failure, Notice, Signal, timing};
use safelight_engine::Engine;
use safelight_engine::tasks::{Job, Next, Worker};
use tokio::net::TcpListener;
use tokio::sync::{Mutex, SetOnce, watch};
use tokio_util::sync::CancellationToken;

use self::certificate::Certificate;
use self::error::Trouble;
use self::keeper::Keeper;
use self::port::Visit;
use self::state::State;
use crate::caller::{Caller, Via};
use crate::deposit::shelf::Shelf;

pub(crate) use self::deposits::request as ask_gateway;
pub(crate) use self::pages::asked;
pub(crate) use self::probe::try_again;

/// The listeners for other devices, with their certificates.
pub struct Network {
    engine: Arc<Engine>,
    /// The loopback listener.
    local: SocketAddr,
    keeper: Mutex<Keeper>,
    state: watch::Sender<Arc<State>>,
    /// What a public authority is to be shown, while it checks the name.
    proof: watch::Sender<Option<Certificate>>,
    studios: gateway::Studios,
    /// What studios have left at this gateway.
    pub(crate) shelf: Arc<Shelf>,
    /// How far this studio's links are left at its gateway, by their ids.
    pub(crate) left: parking_lot::Mutex<BTreeMap<String, LeftDoc>>,
    /// Orders the request that begins a deposit and the one that withdraws it. Otherwise a link that has just ended could be
    /// announced again after its removal.
    pub(crate) deposit_order: Mutex<()>,
    probes: probe::Probes,
    offers: parking_lot::Mutex<Vec<GatewayOffer>>,
    router: SetOnce<Router>,
}

impl Network {
    /// `deposits` is the folder for what studios leave here.
    pub fn new(engine: &Arc<Engine>, local: SocketAddr, deposits: PathBuf) -> Arc<Self> {
        Arc::new(Self {
            engine: Arc::clone(engine),
            local,
            keeper: Mutex::default(),
            state: watch::Sender::default(),
            proof: watch::Sender::default(),
            studios: gateway::Studios::default(),
            shelf: Arc::new(Shelf::new(deposits)),
            left: parking_lot::Mutex::default(),
            deposit_order: Mutex::default(),
            probes: probe::Probes::default(),
            offers: parking_lot::Mutex::default(),
            router: SetOnce::new(),
        })
    }

    pub fn state(&self) -> Arc<State> {
        self.state.borrow().clone()
    }

    fn proof(&self) -> Option<Certificate> {
        self.proof.borrow().clone()
    }

    async fn route(&self, request: Request, caller: Caller) -> Response {
        route(self.router.wait().await.clone(), request, caller).await
    }
}

/// Puts the settings to work. What stands in their way is in [`Network::state`] afterwards.
pub async fn apply(network: &Arc<Network>) {
    Box::pin(network.keeper.lock().await.look(network)).await;
}

/// Serves `router` to other devices as the settings say, until `stop`.
pub async fn serve(network: Arc<Network>, router: Router, stop: CancellationToken) {
    assert!(network.router.set(router).is_ok(), "a node is served once");
    let keep = facts::run_worker(&network.engine, Listeners(Arc::clone(&network)));
    stop.run_until_cancelled(futures::future::join(keep, messages::answer(&network))).await;
    network.keeper.lock().await.close().await;
}

/// Follows the settings, and what changes without them: addresses, files, dates, the gateway.
struct Listeners(Arc<Network>);

impl Worker for Listeners {
    const JOB: Job = Job { name: "web", activity: "serving other devices" };

    fn signals(&self) -> Vec<&Signal> {
        vec![facts::library_changed(&self.0.engine), facts::settings_changed(&self.0.engine)]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        apply(&self.0).await;
        let state = self.0.state();
        let waits_for_others = state.behind.is_some() || !state.troubles.is_empty();
        let serves = state.dashboard.is_some() || state.gateway.is_some() || !self.0.shelf.is_empty();
        Ok(if waits_for_others {
            Next::Within(timing().web_check.active)
        } else if serves {
            Next::Within(self.0.engine.period(timing().web_check))
        } else {
            Next::OnChange
        })
    }

    fn pause(_cost: Duration) -> Duration {
        timing().web_check.active
    }
}

/// Serves `router` under any name, with a certificate that lasts as long as this process. Gives its fingerprint, and the work.
pub(crate) fn serve_setup(
    listener: TcpListener,
    router: Router,
    stop: CancellationToken,
) -> Result<(String, impl Future<Output = ()>), Failure> {
    let certificate = authority::self_signed(&["localhost".into()])
        .and_then(|pem| Certificate::parse(&pem))
        .map_err(|reason| Trouble::NoCertificate { reason: Notice::of_error(&*reason) })?;
    let fingerprint = certificate.fingerprint();
    // Each connection holds a sender, so that the last answer, "set up", is out before the work ends.
    let (under_way, mut ended) = tokio::sync::mpsc::channel::<()>(1);
    let receive = move |Visit { wire, ip, stop }| {
        let (certificate, router, under_way) = (certificate.clone(), router.clone(), under_way.clone());
        async move {
            let _under_way = under_way;
            let page = |request| route(router.clone(), request, Caller { ip, via: Via::Network });
            match wire::peek(wire).await? {
                (Some(_), wire) => wire::answer_securely(wire, Some(certificate), &stop, page).await,
                (None, wire) => {
                    wire::answer(wire, &stop, |request| async move { pages::to_https(&request) }).await
                }
            }
        }
    };
    Ok((fingerprint, async move {
        port::accept(listener, stop, |_| false, receive).await;
        ended.recv().await;
    }))
}

async fn route(router: Router, mut request: Request, caller: Caller) -> Response {
    request.extensions_mut().insert(caller);
    let Ok(response) = TowerToHyperService::new(router).call(request).await;
    response
}
