//! Makes the settings come true, again and again: ports, certificates, the place at a gateway.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use safelight_commands::serving::secrets::{Secrets, Slot};
use safelight_commands::serving::{facts, gateways, secrets};
use safelight_common::{Notice, blocking, units};
use safelight_engine::settings::web::{GATEWAY_LISTEN, LISTEN, WebSettings};
use safelight_net::Endpoint;

use super::certificate::{Certificate, Pem};
use super::error::{Reason, Trouble};
use super::port::Port;
use super::public::Public;
use super::state::{Behind, Dashboard, Gateway, Origin, State};
use super::{Network, authority, dashboard, deposits, gateway, proxy, studio};

/// Addresses of this machine in its certificate.
const MAX_ADDRESSES: usize = 16;

#[derive(Default)]
pub struct Keeper {
    dashboard: Port,
    gateway: Port,
    public: Public,
    sealed: Option<Secrets>,
    /// So that a look at which nothing has changed costs nothing.
    parsed: BTreeMap<Slot, (Pem, Certificate)>,
}

impl Keeper {
    pub async fn look(&mut self, network: &Arc<Network>) {
        let (settings, before) = (facts::web_settings(&network.engine), network.state());
        let mut state = State { proxy: settings.proxy.clone(), ..State::default() };
        let door = self.open_gateway(network, &settings).await;
        // A gateway without a name is certified under its IP address.
        let address = || door.as_ref().ok()?.as_ref()?.address(&settings);
        state.name = settings.domain().or_else(address);
        let public = self.keep_public(network, &settings, &mut state).await;
        let dashboard = self.keep_dashboard(network, &settings, &mut state).await;
        let gateway = door.and_then(|door| door.map(|door| door.gateway(&settings, &state)).transpose());
        let gateway = gateway.map(|gateway| state.gateway = gateway);
        let behind = self.keep_behind(network, &settings, &mut state).await;
        let is_reached = match state.behind {
            Some(_) => behind.is_ok(),
            None => state.dashboard.is_some() || state.gateway.is_some(),
        };
        state.troubles.extend([dashboard, gateway, behind, public].into_iter().filter_map(Result::err));
        let welcome = state.welcome().filter(|welcome| welcome.certificate_fails);
        state.troubles.extend(welcome.map(|_| Trouble::GatewayCertificate));
        for trouble in state.troubles.iter().filter(|trouble| !before.troubles.contains(trouble)) {
            tracing::warn!("{}", units::plain(&trouble.told()));
        }
        deposits::sweep(network, &settings).await;
        network.state.send_replace(Arc::new(state));
        if is_reached {
            self.public.order(network);
        }
    }

    pub async fn close(&mut self) {
        self.public = Public::default();
        self.dashboard.close().await;
        self.gateway.close().await;
    }

    async fn keep_public(
        &mut self,
        network: &Network,
        settings: &WebSettings,
        state: &mut State,
    ) -> Result<(), Trouble> {
        let is_wanted = settings.certificate.is_some() || settings.acme.is_some();
        let Some(name) = state.name.clone().filter(|_| is_wanted) else {
            self.public = Public::default();
            // A gateway says itself that it does not know its address.
            return if is_wanted && settings.gateway_listen.is_none() {
                Err(Trouble::NoName)
            } else {
                Ok(())
            };
        };
        let sealed = self.sealed(network).await.map_err(no_certificate)?;
        let (certificate, trouble) = self.public.look(settings, name, sealed).await;
        state.public = certificate;
        trouble.map_or(Ok(()), Err)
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
        let (shared, asked) = (Arc::clone(network), Arc::clone(network));
        let is_proxy = move |ip| asked.state().proxy.as_ref().is_some_and(|proxy| proxy.is_at(ip));
        let bound = self
            .dashboard
            .listen(wanted, is_proxy, move |visit| dashboard::receive(Arc::clone(&shared), visit))
            .await;
        let bound = bound.map_err(|error| cannot_listen(LISTEN, wanted, &error))?;
        let mut hosts = blocking(move || hosts_of(bound.ip())).await;
        // Behind a gateway the name leads there, and not to the dashboard.
        let name = settings
            .name
            .as_ref()
            .filter(|name| settings.gateway.is_none() || outside_name(settings) != Some(name.host()));
        let is_certified = name.is_some_and(|name| name.name().is_some()) && state.public.is_some();
        let is_public = is_certified || settings.proxy.is_some();
        let origin = match name.filter(|name| is_certified || authority::is_private(&name.host())) {
            Some(name) => {
                Origin { is_secure: true, host: name.host(), port: name.port().unwrap_or(bound.port()) }
            }
            None => Origin { is_secure: true, host: hosts[0].clone(), port: bound.port() },
        };
        let origin = settings.proxy.as_ref().map_or(origin, proxy::origin);
        hosts.extend(name.map(Endpoint::host));
        hosts.extend(settings.setup_host.clone());
        let certified: Vec<_> = hosts.iter().filter(|host| authority::is_private(host)).cloned().collect();
        let me = secrets::authority_founder(&network.engine);
        let named = certified.clone();
        let (pem, authority) = self
            .kept(network, Slot::Authority, String::new(), |_| true, move || authority::found(me))
            .await?;
        let fits = |own: &Certificate| !own.is_due() && certified.iter().all(|host| own.covers(host));
        let issue = move || authority::issue(me, &pem, &named);
        let (_, own) = self.kept(network, Slot::Own, authority.fingerprint(), fits, issue).await?;
        state.dashboard = Some(Dashboard { origin, is_public, hosts, authority, own });
        Ok(())
    }

    async fn open_gateway(
        &mut self,
        network: &Arc<Network>,
        settings: &WebSettings,
    ) -> Result<Option<Door>, Trouble> {
        let Some(wanted) = settings.gateway_listen else {
            self.gateway.close().await;
            return Ok(None);
        };
        let shared = Arc::clone(network);
        let bound = self
            .gateway
            .listen(wanted, |_| false, move |visit| gateway::receive(Arc::clone(&shared), visit))
            .await;
        let bound = bound.map_err(|error| cannot_listen(GATEWAY_LISTEN, wanted, &error))?;
        let public = gateways::public_ips(&network.engine).into_iter();
        let ip = public.filter(|ip| ip.is_ipv4() || bound.is_ipv6()).min();
        let ip = ip.or(Some(bound.ip()).filter(|ip| !ip.is_unspecified()));
        // Others have to confirm an address behind NAT, and they may all be off.
        let ip = gateways::lasting_ip(&network.engine, ip).await;
        Ok(Some(Door { ip, port: bound.port() }))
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
        let label = gateway::label(facts::node_id(&network.engine));
        let certificate = outside_name(settings).and(state.public.clone());
        let behind = state.behind.insert(Behind { gateway, label, welcome, certificate, left });
        if behind.certificate.is_none() {
            // Not the dashboard's, which would tell everybody this computer's name and addresses.
            let host = outside_name(settings).unwrap_or_else(|| "studio.invalid".into());
            let (purpose, make) = (host.clone(), move || authority::self_signed(&[host]));
            behind.certificate =
                Some(self.kept(network, Slot::ForClients, purpose, |own| !own.is_due(), make).await?.1);
        }
        offered
    }

    /// The certificate in a slot if it `fits`; otherwise a new one, which is kept before anybody sees it.
    async fn kept(
        &mut self,
        network: &Network,
        slot: Slot,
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

    fn parse(&mut self, slot: Slot, pem: Pem) -> Result<Certificate, Reason> {
        if let Some((_, known)) = self.parsed.get(&slot).filter(|(known, _)| *known == pem) {
            return Ok(known.clone());
        }
        let certificate = Certificate::parse(&pem)?;
        self.parsed.insert(slot, (pem, certificate.clone()));
        Ok(certificate)
    }

    async fn sealed(&mut self, network: &Network) -> Result<Secrets, Reason> {
        if let Some(sealed) = &self.sealed {
            return Ok(sealed.clone());
        }
        Ok(self.sealed.insert(Secrets::open(&network.engine).await?).clone())
    }
}

/// The gateway's port.
struct Door {
    /// Its public address, as far as it is known.
    ip: Option<IpAddr>,
    port: u16,
}

impl Door {
    /// The IP address under which clients find it.
    fn address(&self, settings: &WebSettings) -> Option<String> {
        match &settings.gateway_address {
            Some(said) => said.name().is_none().then(|| said.host()),
            None => self.ip.map(|ip| ip.to_string()),
        }
    }

    fn gateway(&self, settings: &WebSettings, state: &State) -> Result<Gateway, Trouble> {
        let said = settings.gateway_address.as_ref();
        let hosts = [said.map(Endpoint::host), outside_name(settings), self.ip.map(|ip| ip.to_string())];
        let name = if settings.domain().is_some() { outside_name(settings) } else { state.name.clone() };
        let certified = state.public.as_ref().and(name);
        // Under an IP address only one computer can answer, so there the gateway answers for the studio.
        let relays = certified.is_some() && settings.domain().is_none();
        let bare_host = hosts.into_iter().flatten().find(|host| relays || Some(host) != certified.as_ref());
        let front = Origin {
            is_secure: certified.is_some(),
            host: certified.or(bare_host.clone()).ok_or(Trouble::NoGatewayAddress)?,
            port: said.and_then(Endpoint::port).unwrap_or(self.port),
        };
        Ok(Gateway { front, bare_host, relays })
    }
}

/// This node's name, if it means something to a client elsewhere.
fn outside_name(settings: &WebSettings) -> Option<String> {
    settings.domain().filter(|name| !authority::is_private(name))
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
    Trouble::CannotListen { setting, address, reason: Notice::of_error(error) }
}

fn no_certificate(reason: Reason) -> Trouble {
    Trouble::NoCertificate { reason: Notice::of_error(&*reason) }
}
