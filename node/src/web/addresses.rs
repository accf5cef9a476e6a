//! Where the dashboard is found.

use std::net::SocketAddr;
use std::sync::OnceLock;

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
}

impl Addresses {
    pub fn set_local(&self, address: SocketAddr) {
        self.local.get_or_init(|| format!("http://{address}"));
    }

    pub fn now(&self) -> WebDoc {
        WebDoc { local: self.local.get().cloned().unwrap_or_default(), ..WebDoc::default() }
    }

    /// The link to `path` that reaches the furthest.
    pub fn for_clients(&self, path: &str) -> (String, Reach) {
        (self.now().local + path, Reach::ThisComputer)
    }
}
