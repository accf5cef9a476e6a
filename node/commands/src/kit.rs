//! `kit`: what the page for the drawer answers with.

use std::net::IpAddr;

use safelight_net::is_local_network;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// `kit`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct KitDoc {
    /// Library id.
    pub library: String,
    /// The page; null when it was written to a file.
    pub text: Option<String>,
    /// Where it was written.
    pub out: Option<String>,
}

/// What must be left for the photos to come back. Kits, help and pages all say it in these words; the lines fit on paper.
pub const WHAT_MUST_SURVIVE: &str = "\
One computer's address is the way in. The photos are rebuilt from pieces on all
computers that survive, so turn them all on. Under the usual rule, 3-2-1, any one
place may be lost, but one place alone may not be enough. With three places, rule
3-2-2 makes each enough by itself. It takes 3 times the space of the photos and
must be set before the loss.";

/// It need not be typed.
const USUAL_PORT: &str = "3210";

/// An address as people type it, with the port where it is not the usual one, and whether it means something near by only.
pub fn typable_address(address: &str) -> Option<(String, bool)> {
    let parts: Vec<&str> = address.split('/').collect();
    let [_, _, host, "tcp" | "udp", port, ..] = parts[..] else { return None };
    if address.contains("/p2p-circuit") {
        return None;
    }
    let (host, is_near) = match host.parse::<IpAddr>() {
        Ok(ip) => {
            let host = if ip.is_ipv6() { format!("[{ip}]") } else { ip.to_string() };
            (host, is_local_network(ip))
        }
        Err(_) => (host.to_owned(), false),
    };
    Some((if port == USUAL_PORT { host } else { format!("{host}:{port}") }, is_near))
}
