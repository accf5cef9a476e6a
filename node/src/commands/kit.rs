//! `kit`: what the page for the drawer answers with.

use std::net::IpAddr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::net::is_near;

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

/// It need not be typed.
const USUAL_PORT: &str = "3210";

/// An address as people type it, with the port where it is not the usual one, and whether it means something near by only.
pub fn to_type(address: &str) -> Option<(String, bool)> {
    let parts: Vec<&str> = address.split('/').collect();
    let [_, _, host, "tcp" | "udp", port, ..] = parts[..] else { return None };
    if address.contains("/p2p-circuit") {
        return None;
    }
    let (host, is_near) = match host.parse::<IpAddr>() {
        Ok(ip) => {
            let host = if ip.is_ipv6() { format!("[{ip}]") } else { ip.to_string() };
            (host, is_near(ip))
        }
        Err(_) => (host.to_owned(), false),
    };
    Some((if port == USUAL_PORT { host } else { format!("{host}:{port}") }, is_near))
}
