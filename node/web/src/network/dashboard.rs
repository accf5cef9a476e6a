//! The port of `web.listen`: everything over TLS, and without it only the way there.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;

use super::port::Visit;
use super::{Network, pages, proxy, wire};
use crate::caller::{Caller, Via};

pub async fn receive(network: Arc<Network>, Visit { wire, ip, stop }: Visit) -> io::Result<()> {
    let (hello, wire) = wire::peek(wire).await?;
    let is_secure = hello.is_some();
    let page = |request| page(Arc::clone(&network), request, ip, is_secure);
    let Some(hello) = hello else { return wire::answer(wire, &stop, page).await };
    let state = network.state();
    let certificate = match &state.public {
        _ if hello.is_challenge => network.proof(),
        Some(public) if hello.name.is_some() && hello.name == state.name => Some(public.clone()),
        _ => state.dashboard.as_ref().map(|dashboard| dashboard.own.clone()),
    };
    wire::answer_securely(wire, certificate, &stop, page).await
}

async fn page(network: Arc<Network>, request: Request, ip: IpAddr, is_secure: bool) -> Response {
    let state = network.state();
    let Some(dashboard) = &state.dashboard else { return pages::not_found() };
    // A page on the internet can point a name of its own here, but not make the browser send one of ours.
    let is_own = |host: &String| {
        host.parse::<IpAddr>().is_ok()
            || dashboard.hosts.contains(host)
            || state.name.as_ref() == Some(host)
            || state.proxy.as_ref().is_some_and(|proxy| proxy.name.host() == *host)
    };
    let Some(origin) = pages::asked(&request).filter(|origin| is_own(&origin.host)) else {
        return pages::other_host();
    };
    if let Some(named) =
        state.proxy.as_ref().filter(|named| proxy::has_passed(named, &request, ip, is_secure))
    {
        return proxy::page(&network, named, request, ip).await;
    }
    match request.uri().path() {
        "/certificate" => pages::certificate(&dashboard.authority, &origin),
        pages::CERTIFICATE_FILE => pages::certificate_file(&dashboard.authority),
        path if !is_secure && !path.starts_with(pages::ASSETS) => pages::to_https(&request),
        _ => network.route(request, Caller { ip, via: Via::Network }).await,
    }
}
