//! Where the dashboard is found.

use std::net::SocketAddr;
use std::sync::OnceLock;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::network::Network;

/// Where the dashboard is found.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct WebDoc {
    /// On this computer.
    pub local: String,
    /// From other devices.
    pub network: Option<String>,
    /// The page from which devices install the library's certificate.
    pub certificate_page: Option<String>,
    /// SHA-256 of that certificate, to compare with what a device shows.
    pub fingerprint: Option<String>,
    /// The front door for clients: that of this studio's gateway, or this computer's own.
    pub gateway: Option<String>,
    /// Every browser trusts it as it is.
    pub public_certificate: bool,
    /// What keeps other devices out.
    pub trouble: Option<String>,
}

/// From where a link can be opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reach {
    ThisComputer,
    ThisNetwork,
    Anywhere,
}

#[derive(Default)]
pub struct Addresses {
    local: OnceLock<String>,
    pub(super) network: Network,
}

impl Addresses {
    pub fn set_local(&self, address: SocketAddr) {
        self.local.get_or_init(|| format!("http://{address}"));
    }

    pub fn now(&self) -> WebDoc {
        let state = self.network.state();
        let dashboard = state.dashboard.as_ref();
        let to_install = dashboard.filter(|dashboard| !dashboard.is_public);
        let welcome = state.behind.as_ref().and_then(|behind| behind.welcome.as_ref());
        let front = welcome.map(|welcome| &welcome.front).or(state.gateway.as_ref().map(|own| &own.front));
        WebDoc {
            local: self.local.get().cloned().unwrap_or_default(),
            network: dashboard.map(|dashboard| dashboard.origin.to_string()),
            certificate_page: to_install.map(|dashboard| format!("{}/certificate", dashboard.origin.plain())),
            fingerprint: to_install.map(|dashboard| dashboard.authority.fingerprint()),
            gateway: front.map(ToString::to_string),
            public_certificate: dashboard.is_some_and(|dashboard| dashboard.is_public),
            trouble: state.troubles.first().map(|trouble| trouble.told()),
        }
    }

    /// What keeps the way to such a link from being secure.
    pub fn caveat(&self, url: &str, reach: Reach) -> Option<String> {
        let lack = match (reach, self.network.state().public.is_some()) {
            (Reach::ThisComputer, _) => return None,
            (_, false) => "This computer has no public certificate, so browsers show a warning",
            _ if url.starts_with("http:") => "The gateway has no public certificate",
            _ => return None,
        };
        Some(format!("{lack}. Somebody who tampers with your client's connection could see the photos."))
    }

    /// The link to `path` that reaches the furthest.
    pub fn for_clients(&self, path: &str) -> (String, Reach) {
        self.network.state().link(path).unwrap_or_else(|| (self.now().local + path, Reach::ThisComputer))
    }
}
