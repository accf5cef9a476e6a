//! Requests that come through the reverse proxy which `web.proxy` names. No other address is believed.

use std::net::{IpAddr, SocketAddr};

use axum::extract::Request;
use axum::http::header::HOST;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use safelight_engine::settings::web::Proxy;

use super::Network;
use super::state::Origin;
use crate::caller::{Caller, Via};

const FORWARDED_FOR: &str = "x-forwarded-for";

/// What browsers call the pages.
pub fn origin(proxy: &Proxy) -> Origin {
    Origin { is_secure: true, host: proxy.name.host(), port: proxy.name.port().unwrap_or(443) }
}

/// Whether the proxy has passed this request on. A browser on the proxy's computer comes with TLS and names no client.
pub fn has_passed(proxy: &Proxy, request: &Request, ip: IpAddr, is_secure: bool) -> bool {
    proxy.is_at(ip) && (!is_secure || request.headers().contains_key(FORWARDED_FOR))
}

pub async fn page(network: &Network, proxy: &Proxy, mut request: Request, from: IpAddr) -> Response {
    let ip = client(request.headers()).unwrap_or(from);
    // Many proxies send their own idea of the Host, and forms are checked against the browser's.
    if let Ok(host) = HeaderValue::from_str(origin(proxy).to_string().trim_start_matches("https://")) {
        request.headers_mut().insert(HOST, host);
    }
    let mut response = network.route(request, Caller { ip, via: Via::Network }).await;
    // Else nginx holds events back, and spools downloads to its disk.
    response.headers_mut().insert("x-accel-buffering", HeaderValue::from_static("no"));
    response
}

/// The last address is the one that the proxy saw. Those before it are the client's own claim.
fn client(headers: &HeaderMap) -> Option<IpAddr> {
    let last = headers.get_all(FORWARDED_FOR).iter().next_back()?.to_str().ok()?.rsplit(',').next()?.trim();
    let ip: IpAddr =
        last.parse().or_else(|_| last.parse().map(|with_port: SocketAddr| with_port.ip())).ok()?;
    Some(ip.to_canonical())
}
