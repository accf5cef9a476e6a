//! The settings of who reaches this node's pages from other devices, and how.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::str::FromStr;

use safelight_drive::arg::parse_size;
use safelight_net::Endpoint;
use safelight_proto::id::NodeId;
use safelight_store::{Store, StoreError};

use super::list::{NONE, OFF, ON};

pub const LISTEN: &str = "web.listen";
pub const NAME: &str = "web.name";
pub(crate) const CERTIFICATE: &str = "web.certificate";
pub const KEY: &str = "web.key";
pub(crate) const ACME: &str = "web.acme";
pub(crate) const ACME_TRUST: &str = "web.acme.trust";
pub const GATEWAY: &str = "web.gateway";
pub const GATEWAY_LISTEN: &str = "gateway.listen";
/// In the store: the last gateway and its welcome, so that links can be made while it is away.
pub const WELCOME: &str = "known.web.gateway";
pub(crate) const GATEWAY_ADDRESS: &str = "gateway.address";
pub const GATEWAY_ROOM: &str = "gateway.room";
pub const PROXY: &str = "web.proxy";
/// In the store: the studio's name in the last link, which the next one gets, too.
pub const SENDER: &str = "known.web.sender";
/// Where a reverse proxy finds the pages unless `web.listen` names another port.
const PROXY_PORT: u16 = 3212;
/// Apart from `web.name`, so that it still works when the owner sets that. `config` does not list it.
const SETUP_HOST: &str = "web.setup-host";

/// The current web settings. [`super::list`] says what each means.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WebSettings {
    pub listen: Option<SocketAddr>,
    pub name: Option<Endpoint>,
    /// The name or address under which a browser set this computer up.
    pub setup_host: Option<String>,
    pub certificate: Option<PathBuf>,
    pub key: Option<PathBuf>,
    /// The address of the authority's directory.
    pub acme: Option<String>,
    pub acme_trust: Option<PathBuf>,
    pub gateway: Option<NodeId>,
    pub gateway_listen: Option<SocketAddr>,
    pub gateway_address: Option<Endpoint>,
    /// Bytes that studios may leave at this gateway.
    pub gateway_room: u64,
    pub proxy: Option<Proxy>,
}

/// A reverse proxy in front of the pages: `photos.example.org[:PORT][,from=IP]`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proxy {
    /// What browsers call it, over HTTPS.
    pub name: Endpoint,
    /// The address that it connects from; nothing for this computer.
    pub from: Option<IpAddr>,
}

impl Proxy {
    pub fn is_at(&self, ip: IpAddr) -> bool {
        self.from.map_or(ip.is_loopback(), |from| from == ip)
    }

    fn listen(&self) -> SocketAddr {
        let ip: IpAddr = match self.from {
            None => Ipv4Addr::LOCALHOST.into(),
            Some(from) if from.is_loopback() => from,
            Some(IpAddr::V4(_)) => Ipv4Addr::UNSPECIFIED.into(),
            Some(IpAddr::V6(_)) => Ipv6Addr::UNSPECIFIED.into(),
        };
        (ip, PROXY_PORT).into()
    }
}

impl FromStr for Proxy {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || {
            format!(
                "'{text}' is not a proxy. Write its HTTPS name, such as photos.example.org, and if it runs on \
                 another computer add that one's address: photos.example.org,from=192.168.1.5"
            )
        };
        let (name, from) = text.split_once(',').map_or((text, None), |(name, from)| (name, Some(from)));
        let name = name.trim().trim_start_matches("https://").trim_end_matches('/');
        let from = from
            .map(|from| from.trim().strip_prefix("from=").and_then(|ip| ip.parse().ok()).ok_or_else(wrong));
        Ok(Self { name: name.parse().map_err(|_| wrong())?, from: from.transpose()? })
    }
}

impl WebSettings {
    pub fn of(store: &Store) -> Self {
        let proxy: Option<Proxy> = parsed(store, PROXY);
        Self {
            listen: parsed(store, LISTEN).or(proxy.as_ref().map(Proxy::listen)),
            name: parsed(store, NAME),
            setup_host: store.setting(SETUP_HOST),
            certificate: parsed(store, CERTIFICATE),
            key: parsed(store, KEY),
            acme: store.setting(ACME).and_then(|value| directory(&value).ok()?),
            acme_trust: parsed(store, ACME_TRUST),
            gateway: parsed(store, GATEWAY),
            gateway_listen: parsed(store, GATEWAY_LISTEN),
            gateway_address: parsed(store, GATEWAY_ADDRESS),
            gateway_room: store.setting(GATEWAY_ROOM).and_then(|value| room(&value).ok()).unwrap_or(0),
            proxy,
        }
    }

    /// The name as browsers send it, unless it is an IP address.
    pub fn domain(&self) -> Option<String> {
        self.name.as_ref().filter(|name| name.name().is_some()).map(Endpoint::host)
    }
}

/// Makes the dashboard answer where the setup did, and under the same name. Blocks.
pub fn keep_setup(store: &Store, listen: SocketAddr, host: Option<&str>) -> Result<(), StoreError> {
    host.map_or(Ok(()), |host| store.set(SETUP_HOST, host))?;
    store.set(LISTEN, &listen.to_string())
}

/// Whether a setting is one of these.
pub fn has(key: &str) -> bool {
    key.starts_with("web.") || key.starts_with("gateway.")
}

fn parsed<T: FromStr>(store: &Store, key: &str) -> Option<T> {
    store.setting(key).filter(|value| value != NONE)?.parse().ok()
}

/// In bytes.
pub fn room(value: &str) -> Result<u64, String> {
    match value {
        OFF => Ok(0),
        size => parse_size(size)
            .map_err(|_| format!("'{value}' is not a valid size. Write one such as 20GB, or {OFF}")),
    }
}

/// Where certificates are ordered; nothing for nowhere.
pub(super) fn directory(value: &str) -> Result<Option<String>, String> {
    match value {
        OFF => Ok(None),
        ON => Ok(Some(instant_acme::LetsEncrypt::Production.url().to_owned())),
        url if url.starts_with("https://") && url.parse::<http::Uri>().is_ok() => Ok(Some(url.to_owned())),
        _ => Err(format!("'{value}' is neither {ON}, {OFF} nor the https:// address of an ACME directory")),
    }
}
