//! The addresses under which the pages are served, and how links fare under them.

use std::sync::Arc;

use futures::future::BoxFuture;
use safelight_commands::serving::deliveries::Link;
use safelight_commands::{CannotLeave, GatewayOffer, LeftDoc, Reach, WayDoc, WebDoc, WebServer};
use safelight_common::{Notice, notice};
use safelight_proto::id::NodeId;

use super::error::Trouble;
use super::state::State;
use super::{Network, deposits, probe, studio};

impl WebServer for Network {
    fn addresses(&self) -> WebDoc {
        let state = self.state();
        let dashboard = state.dashboard.as_ref();
        let to_install = dashboard.filter(|dashboard| !dashboard.is_public);
        let front =
            state.welcome().map(|welcome| &welcome.front).or(state.gateway.as_ref().map(|own| &own.front));
        WebDoc {
            local: format!("http://{}", self.local),
            network: dashboard.map(|dashboard| dashboard.origin.to_string()),
            certificate_page: to_install.map(|dashboard| format!("{}/certificate", dashboard.origin.plain())),
            fingerprint: to_install.map(|dashboard| dashboard.authority.fingerprint()),
            gateway: front.map(ToString::to_string),
            public_certificate: dashboard.is_some_and(|dashboard| dashboard.is_public),
            trouble: state.troubles.first().map(Trouble::told),
        }
    }

    fn certificate_trouble(&self) -> Option<Notice> {
        self.state().certificate_trouble().map(Trouble::told)
    }

    fn way_to(&self, link: &Link) -> WayDoc {
        let (state, (url, reach)) = (self.state(), url_of(self, link));
        let tried = self.probes.result(link, &url);
        // What was opened a while ago is closed now.
        let closed = state.troubles.iter().find(|trouble| match trouble {
            Trouble::GatewayAway => true,
            Trouble::CannotListen { .. } => state.behind.is_none(),
            other => other.is_of_certificate() && state.public.as_ref().is_some_and(|own| own.has_expired()),
        });
        let failed = tried.clone().and_then(Result::err).filter(|_| reach == Reach::Anywhere);
        let failed =
            failed.map(|reason| notice!("When this computer tested it, {}. It keeps trying.", reason));
        let trouble =
            closed.or(state.certificate_trouble()).map(|trouble| notice!("{}.", Notice::of_error(trouble)));
        let left = match self.left.lock().get(&link.id) {
            _ if link.is_left => LeftDoc::Done,
            Some(LeftDoc::Done) | None => LeftDoc::Copying { bytes_done: 0, bytes_total: link.size.1 },
            Some(known) => known.clone(),
        };
        WayDoc {
            opened: tried == Some(Ok(())) && closed.is_none(),
            problem: trouble.or(failed),
            caveat: caveat(&state, link).filter(|_| reach != Reach::ThisComputer),
            gateway_sees: link.leave
                || state.welcome().is_some_and(|welcome| welcome.front == welcome.through),
            left: link.leave.then_some(left),
            url,
            reach,
        }
    }

    fn try_link<'a>(&'a self, link: &'a Link) -> BoxFuture<'a, ()> {
        Box::pin(probe::try_link(self, link))
    }

    fn gateway_room(&self) -> Result<u64, CannotLeave> {
        let state = self.state();
        let has = |trouble| state.troubles.contains(&trouble);
        match state.welcome() {
            _ if state.behind.is_none() => Err(CannotLeave::NoGateway),
            _ if has(Trouble::GatewayAway) => Err(CannotLeave::Silent),
            Some(welcome) if !has(Trouble::NoGatewayAddress) => welcome
                .room
                .ok_or(if welcome.front.is_secure { CannotLeave::KeepsNone } else { CannotLeave::Untrusted }),
            _ => Err(CannotLeave::Refused),
        }
    }

    fn withdraw<'a>(&'a self, gateway: NodeId, id: &'a str) -> BoxFuture<'a, bool> {
        Box::pin(deposits::withdraw(self, gateway, id))
    }

    fn find_gateways(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            let needs_one = self.engine.has_reading_key() && self.state().welcome().is_none();
            let found = if needs_one { studio::find_gateways(self).await } else { Vec::new() };
            *self.offers.lock() = found;
        })
    }

    fn gateway_offers(&self) -> Vec<GatewayOffer> {
        self.offers.lock().clone()
    }

    fn reload(self: Arc<Self>) -> BoxFuture<'static, ()> {
        Box::pin(async move { super::apply(&self).await })
    }
}

/// The address of a link that reaches the furthest.
pub fn url_of(network: &Network, link: &Link) -> (String, Reach) {
    let path = format!("/g/{}#{}", link.id, link.secret);
    network
        .state()
        .link(&path)
        .unwrap_or_else(|| (format!("http://{}{path}", network.local), Reach::ThisComputer))
}

/// A warning if the client's connection is not secure.
fn caveat(state: &State, link: &Link) -> Option<String> {
    let lack = match state.welcome() {
        Some(welcome) if welcome.front == welcome.through || (welcome.front.is_secure && link.is_left) => {
            return None;
        }
        Some(welcome) if !welcome.front.is_secure && state.public.is_some() => {
            "The gateway has no public certificate"
        }
        Some(welcome) if !welcome.front.is_secure => {
            "The gateway has no public certificate, so browsers show a warning"
        }
        Some(_) if state.public.is_some() => return None,
        None if state.dashboard.as_ref().is_some_and(|dashboard| dashboard.is_public) => return None,
        _ => "This computer has no public certificate, so browsers show a warning",
    };
    Some(format!("{lack}. Somebody who tampers with your client's connection could see the photos."))
}
