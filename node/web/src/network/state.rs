//! How this node is reached at the moment.

use std::fmt;
use std::net::IpAddr;

use safelight_commands::Reach;
use safelight_engine::settings::web::Proxy;
use safelight_net::Endpoint;
use safelight_proto::id::NodeId;
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use super::authority::is_private;
use super::certificate::Certificate;
use super::error::Trouble;
use super::gateway::STUDIO;

#[derive(Default)]
pub struct State {
    /// `web.name` unless it is an IP address, else a gateway's own IP address.
    pub name: Option<String>,
    /// The certificate for it that browsers trust.
    pub public: Option<Certificate>,
    pub dashboard: Option<Dashboard>,
    /// Where this node is a gateway.
    pub gateway: Option<Gateway>,
    /// Where this node uses one.
    pub behind: Option<Behind>,
    pub proxy: Option<Proxy>,
    pub troubles: Vec<Trouble>,
}

/// The dashboard on the network.
pub struct Dashboard {
    pub origin: Origin,
    /// Browsers trust the certificate at `origin` as they come.
    pub is_public: bool,
    /// The names and addresses that it answers under. `own` covers the private ones.
    pub hosts: Vec<String>,
    pub authority: Certificate,
    pub own: Certificate,
}

pub struct Gateway {
    /// The front door.
    pub front: Origin,
    /// The host for a studio without a name. Unless it `relays`, that leads to the port and not to the front door.
    pub bare_host: Option<String>,
    /// The front door decrypts for that studio, and passes the requests on.
    pub relays: bool,
}

pub struct Behind {
    pub gateway: NodeId,
    /// What links call this studio.
    pub label: String,
    /// What it said last, perhaps long ago.
    pub welcome: Option<Welcome>,
    pub certificate: Option<Certificate>,
    /// Cancelled when the owner wants this gateway no more.
    pub left: CancellationToken,
}

/// What a gateway tells a studio that it takes on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Welcome {
    pub front: Origin,
    /// Where the front door sends clients.
    pub through: Origin,
    /// The front door's certificate has expired, or none can be had.
    #[serde(default)]
    pub certificate_fails: bool,
    /// Bytes that are free for deposits; nothing where it takes none.
    #[serde(default)]
    pub room: Option<u64>,
}

/// The beginning of a URL.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    pub is_secure: bool,
    pub host: String,
    pub port: u16,
}

impl Origin {
    /// Whether the host is a host and nothing more.
    pub fn is_sound(&self) -> bool {
        self.host.parse::<Endpoint>().is_ok_and(|parsed| parsed.host() == self.host)
    }

    /// As far as the host shows it.
    fn reach(&self) -> Reach {
        match self.host.parse::<IpAddr>() {
            Ok(ip) if ip.is_loopback() => Reach::ThisComputer,
            _ if is_private(&self.host) => Reach::ThisNetwork,
            _ => Reach::Anywhere,
        }
    }

    /// The same port, without TLS.
    pub fn plain(&self) -> Self {
        Self { is_secure: false, ..self.clone() }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (scheme, usual) = if self.is_secure { ("https", 443) } else { ("http", 80) };
        match self.host.contains(':') {
            true => write!(f, "{scheme}://[{}]", self.host)?,
            false => write!(f, "{scheme}://{}", self.host)?,
        }
        if self.port == usual { Ok(()) } else { write!(f, ":{}", self.port) }
    }
}

impl State {
    pub fn welcome(&self) -> Option<&Welcome> {
        self.behind.as_ref()?.welcome.as_ref()
    }

    pub fn certificate_trouble(&self) -> Option<&Trouble> {
        self.troubles.iter().find(|trouble| trouble.is_of_certificate())
    }

    /// The URL of `path` for other devices: by the gateway's front door where there is one.
    pub fn link(&self, path: &str) -> Option<(String, Reach)> {
        if let Some(Behind { welcome: Some(Welcome { front, .. }), label, .. }) = &self.behind {
            let (page, fragment) = path.split_at(path.find('#').unwrap_or(path.len()));
            return Some((format!("{front}{page}?{STUDIO}={label}{fragment}"), front.reach()));
        }
        self.dashboard.as_ref().map(|Dashboard { origin, .. }| (format!("{origin}{path}"), origin.reach()))
    }
}
