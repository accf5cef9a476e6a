//! The web server, as commands see it.

use std::sync::Arc;

use futures::future::BoxFuture;
use safelight_common::Advice;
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
    pub trouble: Option<Advice>,
}

/// From where a link can be opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reach {
    ThisComputer,
    ThisNetwork,
    Anywhere,
}

/// The web server, which lives in the layer above.
pub trait WebServer: Send + Sync {
    /// The addresses of the dashboard.
    fn addresses(&self) -> WebDoc;

    /// The link to `path` that reaches the furthest.
    fn client_link(&self, path: &str) -> (String, Reach);

    /// A warning if the connection to such a link is not secure.
    fn caveat(&self, url: &str, reach: Reach) -> Option<String>;

    /// Applies changed settings.
    fn reload(self: Arc<Self>) -> BoxFuture<'static, ()>;
}
