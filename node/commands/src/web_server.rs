//! The web server, as commands see it.

use std::sync::Arc;

use futures::future::BoxFuture;
use safelight_common::notice::public;
use safelight_common::units::bytes;
use safelight_common::{Notice, notice};
use safelight_proto::id::NodeId;
use safelight_store::db::links::Link;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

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
    pub trouble: Option<Notice>,
}

/// From where a link can be opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reach {
    ThisComputer,
    ThisNetwork,
    Anywhere,
}

/// A computer of the library that passes clients on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GatewayOffer {
    pub node: NodeId,
    pub name: String,
    /// Browsers trust it.
    pub is_secure: bool,
}

/// How a client gets to a link.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct WayDoc {
    /// What the client gets.
    pub url: String,
    /// From where that address can be opened.
    pub reach: Reach,
    /// What keeps the way to the client from being secure.
    pub caveat: Option<String>,
    /// This computer has opened the address as a client's browser will, without a warning.
    #[serde(default)]
    pub opened: bool,
    /// Why it could not.
    #[serde(default)]
    pub problem: Option<Notice>,
    /// A gateway decrypts the connection, and so sees the photos that it passes on or serves.
    #[serde(default)]
    pub gateway_sees: bool,
    /// How far it is left at the gateway; null if that was not asked for.
    #[serde(default)]
    pub left: Option<LeftDoc>,
}

impl WayDoc {
    /// A client anywhere can open it now.
    pub fn is_ready(&self) -> bool {
        self.opened && self.reach == Reach::Anywhere
    }

    /// All that the owner has to know before passing the link on, in sentences.
    pub fn told(&self) -> Vec<Notice> {
        let mut told = vec![match (self.reach, &self.left) {
            (Reach::ThisComputer, _) => {
                "It opens only on this computer, so your client cannot open it.".into()
            }
            (Reach::ThisNetwork, _) => {
                "It opens only on your local network, so a client elsewhere cannot open it.".into()
            }
            _ if !self.opened && self.caveat.is_some() => "Its address is public, but not secure.".into(),
            _ if !self.opened && self.problem.is_none() => "It has not been tested yet.".into(),
            _ if !self.opened => "Safelight tested the link, and it did not open.".into(),
            (_, Some(LeftDoc::Done)) => "It opens anywhere, also while this computer is off.".into(),
            _ => "It opens anywhere, while this computer is on.".into(),
        }];
        told.extend(self.problem.clone().into_iter().chain(self.caveat.as_ref().map(Notice::from)));
        told.extend(match &self.left {
            Some(LeftDoc::Copying { bytes_done, bytes_total }) => Some(notice!(
                "It is being copied to the gateway, {} of {} so far. Keep this computer on until that is \
                 done.",
                public(&bytes(*bytes_done)),
                public(&bytes(*bytes_total))
            )),
            Some(LeftDoc::Waiting { reason }) => {
                Some(notice!("It is not stored on the gateway yet: {}.", reason))
            }
            Some(LeftDoc::Done) | None => None,
        });
        told.extend(self.gateway_sees.then(|| GATEWAY_SEES.into()));
        told
    }
}

/// Said wherever a gateway decrypts a client's connection.
pub const GATEWAY_SEES: &str =
    "The gateway can see these photos while it serves them, and nothing else of your library.";

/// How far a delivery is left at the gateway.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "state", rename_all = "kebab-case")]
pub enum LeftDoc {
    /// It is tried again by itself.
    Waiting { reason: Notice },
    /// The bytes are those of its files; their pictures follow.
    Copying { bytes_done: u64, bytes_total: u64 },
    /// The gateway serves it.
    Done,
}

/// Why nothing can be left at a gateway now.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CannotLeave {
    #[error("this computer has no gateway")]
    NoGateway,
    #[error("the gateway does not answer")]
    Silent,
    #[error("the gateway does not forward clients to this computer")]
    Refused,
    #[error("the gateway has no certificate that browsers trust")]
    Untrusted,
    #[error("the gateway does not store deliveries")]
    KeepsNone,
}

/// The web server, which lives in the layer above.
pub trait WebServer: Send + Sync {
    /// The addresses of the dashboard.
    fn addresses(&self) -> WebDoc;

    /// What is wrong, or soon will be, with the certificate that clients are shown.
    fn certificate_trouble(&self) -> Option<Notice>;

    /// The way to a link that reaches the furthest.
    fn way_to(&self, link: &Link) -> WayDoc;

    /// Opens a link as its client will. [`Self::way_to`] has the result afterwards.
    fn try_link<'a>(&'a self, link: &'a Link) -> BoxFuture<'a, ()>;

    /// Bytes that are free for deliveries at this studio's gateway.
    fn gateway_room(&self) -> Result<u64, CannotLeave>;

    /// Removes a delivery from a gateway; whether it confirmed that.
    fn withdraw<'a>(&'a self, gateway: NodeId, id: &'a str) -> BoxFuture<'a, bool>;

    /// Asks the other computers which of them are gateways, unless this studio has one.
    fn find_gateways(&self) -> BoxFuture<'_, ()>;

    /// Those that were found last.
    fn gateway_offers(&self) -> Vec<GatewayOffer>;

    /// Applies changed settings, and asks this studio's gateway how it stands now.
    fn reload(self: Arc<Self>) -> BoxFuture<'static, ()>;
}
