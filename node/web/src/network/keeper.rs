//! Makes the settings come true, again and again: ports, certificates, the place at a gateway.

use safelight_store::sealed::{AUTHORITY, Sealed};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use safelight_common::{blocking, units};
use safelight_engine::settings::web::{GATEWAY_LISTEN, LISTEN, WebSettings};
use safelight_net::Endpoint;

use super::acme::{Order, Wish};
use super::certificate::{self, Certificate, Pem};
use super::error::{Reason, Trouble};
use super::port::Port;

use super::state::{Behind, Dashboard, Gateway, Origin, State};
use super::{Network, authority, dashboard, gateway, studio};

/// Slots in the store. Servers' certificates are kept too: whoever went past a browser's warning is not asked again.
const OWN: &str = "sealed.web.own";
const FOR_CLIENTS: &str = "sealed.web.clients";
/// What the public certificate is remembered as, in memory.
const PUBLIC: &str = "public";

/// Addresses of this machine in its certificate.
const MAX_ADDRESSES: usize = 16;

#[derive(Default)]
pub struct Keeper {
    dashboard: Port,
    gateway: Port,
    order: Option<Order>,
    sealed: Option<Sealed>,
    /// So that a look at which nothing has changed costs nothing.
    parsed: BTreeMap<&'static str, (Pem, Certificate)>,
}

impl Keeper {
    pub async fn look(&mut self, network: &Arc<Network>) {
        let (settings, before) = (WebSettings::of(&network.engine.store), network.state());
        let mut state = State { domain: settings.domain(), ..State::default() };
        let public = self.keep_public(network, &settings, &mut state).await;
        let dashboard = self.keep_dashboard(network, &settings, &mut state).await;
        let gateway = self.keep_gateway(network, &settings, &mut state).await;
        let behind = self.keep_behind(network, &settings, &mut state).await;
        let is_reached = match state.behind {
            Some(_) => behind.is_ok(),
            None => state.dashboard.is_some() || state.gateway.is_some(),
        };
        let wish = wish(&settings).filter(|_| state.public.as_ref().is_none_or(Certificate::is_due));
        self.order.take_if(|order| Some(&order.wish) != wish.as_ref());
        state.troubles.extend([dashboard, gateway, behind, public].into_iter().filter_map(Result::err));
        state.troubles.extend(self.order.as_ref().and_then(|order| order.trouble.borrow().clone()));
        for trouble in state.troubles.iter().filter(|trouble| !before.troubles.contains(trouble)) {
            tracing::warn!("{}", units::plain(&trouble.told()));
        }
        network.state.send_replace(Arc::new(state));
        if is_reached && let Some((wish, sealed)) = wish.zip(self.sealed.clone()) {
            self.order.get_or_insert_with(|| Order::place(Arc::clone(network), sealed, wish));
        }
    }

    pub async fn close(&mut self) {
        self.order = None;
        self.dashboard.close().await;
        self.gateway.close().await;
    }

    async fn keep_public(
        &mut self,
        network: &Network,
        settings: &WebSettings,
        state: &mut State,
    ) -> Result<(), Trouble> {
        if settings.certificate.is_none() && settings.acme.is_none() {
            return Ok(());
        }
        let name = settings.domain().ok_or(Trouble::NoName)?;
        // Files are replaced one after the other. Meanwhile the certificate from before does.
        state.public = network.state().public.clone().filter(|before| before.covers(&name));
        if let Some(wish) = wish(settings) {
            let issued = wish.issued(&self.sealed(network).await.map_err(no_certificate)?);
            state.public = issued.and_then(|pem| self.parse(PUBLIC, pem).ok());
            return Ok(());
        }
        let bad = |reason: Reason| Trouble::BadCertificate { name: name.clone(), reason: reason.to_string() };
        let files = [settings.certificate.clone(), settings.key.clone()];
        let pem = blocking(move || certificate::read(files.iter().flatten())).await.map_err(bad)?;
        let found = self.parse(PUBLIC, pem).map_err(bad)?;
        if !found.covers(&name) {
            return Err(bad("it is for another name".into()));
        }
        if state.public.insert(found).has_expired() { Err(bad("it has expired".into())) } else { Ok(()) }
    }

    async fn keep_dashboard(
        &mut self,
        network: &Arc<Network>,
        settings: &WebSettings,
        state: &mut State,
    ) -> Result<(), Trouble> {
        let Some(wanted) = settings.listen else {
            self.dashboard.close().await;
            return Ok(());
        };
        let shared = Arc::clone(network);
        let bound =
            self.dashboard.listen(wanted, move |visit| dashboard::receive(Arc::clone(&shared), visit)).await;
        let bound = bound.map_err(|error| cannot_listen(LISTEN, wanted, &error))?;
        let mut hosts = blocking(move || hosts_of(bound.ip())).await;
        // Behind a gateway the name leads there, and not to the dashboard.
        let name = settings
            .name
            .as_ref()
            .filter(|name| settings.gateway.is_none() || outside_name(settings) != Some(name.host()));
        let is_public = name.is_some() && state.public.is_some();
        let origin = match name.filter(|name| is_public || authority::is_private(&name.host())) {
            Some(name) => {
                Origin { is_secure: true, host: name.host(), port: name.port().unwrap_or(bound.port()) }
            }
            None => Origin { is_secure: true, host: hosts[0].clone(), port: bound.port() },
        };
        hosts.extend(name.map(Endpoint::host));
        hosts.extend(settings.setup_host.clone());
        let certified: Vec<_> = hosts.iter().filter(|host| authority::is_private(host)).cloned().collect();
        let (me, named) = (network.engine.store.authority_founder(network.engine.me), certified.clone());
        let (pem, authority) =
            self.kept(network, AUTHORITY, String::new(), |_| true, move || authority::found(me)).await?;
        let fits = |own: &Certificate| !own.is_due() && certified.iter().all(|host| own.covers(host));
        let issue = move || authority::issue(me, &pem, &named);
        let (_, own) = self.kept(network, OWN, authority.fingerprint(), fits, issue).await?;
        state.dashboard = Some(Dashboard { origin, is_public, hosts, authority, own });
        Ok(())
    }

    async fn keep_gateway(
        &mut self,
        network: &Arc<Network>,
        settings: &WebSettings,
        state: &mut State,
    ) -> Result<(), Trouble> {
        let Some(wanted) = settings.gateway_listen else {
            self.gateway.close().await;
            return Ok(());
        };
        let shared = Arc::clone(network);
        let bound =
            self.gateway.listen(wanted, move |visit| gateway::receive(Arc::clone(&shared), visit)).await;
        let bound = bound.map_err(|error| cannot_listen(GATEWAY_LISTEN, wanted, &error))?;
        let places = network.engine.net.own_places();
        let public =
            places.iter().filter(|own| own.is_public() && own.is_reachable()).filter_map(|own| own.ip());
        let ip = public.filter(|ip| ip.is_ipv4() || bound.is_ipv6()).min();
        let ip = ip.or(Some(bound.ip()).filter(|ip| !ip.is_unspecified()));
        let said = settings.gateway_address.as_ref();
        let hosts = [said.map(Endpoint::host), outside_name(settings), ip.map(|ip| ip.to_string())];
        let certified = state.public.as_ref().and(outside_name(settings));
        let bare_host = hosts.into_iter().flatten().find(|host| Some(host) != certified.as_ref());
        let front = Origin {
            is_secure: certified.is_some(),
            host: certified.or(bare_host.clone()).ok_or(Trouble::NoGatewayAddress)?,
            port: said.and_then(Endpoint::port).unwrap_or(bound.port()),
        };
        state.gateway = Some(Gateway { front, bare_host });
        Ok(())
    }

    async fn keep_behind(
        &mut self,
        network: &Network,
        settings: &WebSettings,
        state: &mut State,
    ) -> Result<(), Trouble> {
        let before = network.state();
        let mut left = Default::default();
        match &before.behind {
            Some(behind) if Some(behind.gateway) == settings.gateway => left = behind.left.clone(),
            Some(behind) => studio::leave(network, behind).await,
            None => {}
        }
        let Some(gateway) = settings.gateway else { return Ok(()) };
        let (welcome, offered) = studio::offer(network, gateway, outside_name(settings)).await;
        let (label, certificate) =
            (gateway::label(network.engine.me), outside_name(settings).and(state.public.clone()));
        let behind = state.behind.insert(Behind { gateway, label, welcome, certificate, left });
        if behind.certificate.is_none() {
            // Not the dashboard's, which would tell everybody this computer's name and addresses.
            let host = outside_name(settings).unwrap_or_else(|| "studio.invalid".into());
            let (purpose, make) = (host.clone(), move || authority::self_signed(&[host]));
            behind.certificate =
                Some(self.kept(network, FOR_CLIENTS, purpose, |own| !own.is_due(), make).await?.1);
        }
        offered
    }

    /// The certificate in a slot if it `fits`; otherwise a new one, which is kept before anybody sees it.
    async fn kept(
        &mut self,
        network: &Network,
        slot: &'static str,
        purpose: String,
        fits: impl Fn(&Certificate) -> bool,
        make: impl FnOnce() -> Result<Pem, Reason> + Send + 'static,
    ) -> Result<(Pem, Certificate), Trouble> {
        let sealed = self.sealed(network).await.map_err(no_certificate)?;
        let kept = sealed.get(slot, &purpose);
        let pem = match kept.filter(|pem| self.parse(slot, pem.clone()).is_ok_and(|found| fits(&found))) {
            Some(pem) => pem,
            None => {
                let keep =
                    move || make().and_then(|pem| Ok(sealed.put(slot, &purpose, &pem).map(|()| pem)?));
                blocking(keep).await.map_err(no_certificate)?
            }
        };
        Ok((pem.clone(), self.parse(slot, pem).map_err(no_certificate)?))
    }

    fn parse(&mut self, slot: &'static str, pem: Pem) -> Result<Certificate, Reason> {
        if let Some((_, known)) = self.parsed.get(slot).filter(|(known, _)| *known == pem) {
            return Ok(known.clone());
        }
        let certificate = Certificate::parse(&pem)?;
        self.parsed.insert(slot, (pem, certificate.clone()));
        Ok(certificate)
    }

    async fn sealed(&mut self, network: &Network) -> Result<Sealed, Reason> {
        if let Some(sealed) = &self.sealed {
            return Ok(sealed.clone());
        }
        let store = Arc::clone(&network.engine.store);
        Ok(self.sealed.insert(blocking(move || Sealed::open(&store)).await?).clone())
    }
}

/// This node's name, if it means something to a client elsewhere.
fn outside_name(settings: &WebSettings) -> Option<String> {
    settings.domain().filter(|name| !authority::is_private(name))
}

/// What is to be ordered. Files that the owner names come first.
fn wish(settings: &WebSettings) -> Option<Wish> {
    let directory = settings.acme.clone().filter(|_| settings.certificate.is_none())?;
    Some(Wish { name: settings.domain()?, directory, trust: settings.acme_trust.clone() })
}

/// What a listener is found under: one at least, and first what a phone most likely reaches. Blocks.
fn hosts_of(bound: IpAddr) -> Vec<String> {
    let mut hosts = vec![bound.to_string()];
    if bound.is_unspecified() {
        let mut all = if_addrs::get_if_addrs().unwrap_or_default();
        all.retain(|one| !one.is_link_local() && (bound.is_ipv6() || one.ip().is_ipv4()));
        all.sort_by_key(|one| {
            let inner = ["docker", "br-", "virbr", "veth", "lxc", "lxd", "podman", "tun", "wg", "tailscale"];
            let is_inner = inner.iter().any(|kind| one.name.starts_with(kind));
            (
                one.is_loopback(),
                is_inner,
                !one.is_oper_up(),
                !safelight_net::is_local_network(one.ip()),
                one.ip(),
            )
        });
        hosts = all.iter().take(MAX_ADDRESSES).map(|one| one.ip().to_string()).collect();
    }
    let machine = safelight_platform::host::name().to_ascii_lowercase();
    let local = format!("{}.local", machine.split('.').next().unwrap_or_default());
    hosts.extend(Some(local).filter(|name| rustls::pki_types::DnsName::try_from(name.as_str()).is_ok()));
    hosts.push("localhost".into());
    hosts
}

fn cannot_listen(setting: &'static str, address: SocketAddr, error: &std::io::Error) -> Trouble {
    Trouble::CannotListen { setting, address, reason: error.to_string() }
}

fn no_certificate(reason: Reason) -> Trouble {
    Trouble::NoCertificate { reason: reason.to_string() }
}
