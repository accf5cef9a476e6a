//! The few answers that are given before a request reaches the router.

use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use maud::{Markup, html};
use safelight_net::Endpoint;

use super::certificate::Certificate;
use super::state::Origin;
use crate::access::shield;
use crate::frame;
use crate::widgets::fold;

pub const LINKS: &str = "/g/";
pub const ASSETS: &str = "/assets/";
pub const CERTIFICATE_FILE: &str = "/certificate/safelight.crt";

const STEPS: [(&str, &[&str]); 4] = [
    (
        "iPhone and iPad",
        &[
            "Download the certificate in Safari, and tap Allow.",
            "Open Settings, then Profile Downloaded. Under More Details, compare the SHA-256 fingerprint.",
            "Tap Install.",
            "In Settings, open General, About, Certificate Trust Settings, and switch on Safelight.",
        ],
    ),
    (
        "Android",
        &[
            "Download the certificate.",
            "In Settings, search for “CA certificate”, tap Install anyway, and choose safelight.crt.",
            "Under Trusted credentials, User, tap Safelight and compare the SHA-256 fingerprint. If it differs, remove it.",
        ],
    ),
    (
        "Mac",
        &[
            "Download the certificate and open it. Keychain Access adds it.",
            "Double-click Safelight there, and compare the SHA-256 fingerprint at the bottom.",
            "Under Trust, set Secure Sockets Layer (SSL) to Always Trust.",
        ],
    ),
    (
        "Windows",
        &[
            "Download the certificate, and compare its fingerprint as Details below says.",
            "Open the file and choose Install Certificate.",
            "Place it in the store Trusted Root Certification Authorities.",
        ],
    ),
];

/// What the browser takes this server for, by the request's one Host.
pub fn asked(request: &Request) -> Option<Origin> {
    let mut hosts = request.headers().get_all(header::HOST).iter();
    let host: Endpoint = hosts.next().filter(|_| hosts.next().is_none())?.to_str().ok()?.parse().ok()?;
    Some(Origin { is_secure: true, host: host.host(), port: host.port().unwrap_or(443) })
}

pub fn to_https(request: &Request) -> Response {
    let path = request.uri().path_and_query().map(|path| path.as_str()).filter(|path| path.starts_with('/'));
    asked(request).map_or_else(other_host, |origin| redirect(&origin, path.unwrap_or("/")))
}

pub fn redirect(to: &Origin, path: &str) -> Response {
    finish((StatusCode::TEMPORARY_REDIRECT, [(header::LOCATION, format!("{to}{path}"))]))
}

pub fn other_host() -> Response {
    let text = "Safelight is not available under this name. Use the address that its settings show.";
    notice(StatusCode::FORBIDDEN, "Wrong address", text)
}

pub fn not_found() -> Response {
    notice(
        StatusCode::NOT_FOUND,
        "There is nothing here",
        "If you were sent a link, check that you have all of it.",
    )
}

pub fn studio_is_off() -> Response {
    let text = "Your photos come straight from your photographer’s computer, which is switched off or offline at the \
                moment. Keep your link and try it again later, or let your photographer know.";
    notice(StatusCode::SERVICE_UNAVAILABLE, "The studio is off right now", text)
}

pub fn certificate_file(authority: &Certificate) -> Response {
    finish(([(header::CONTENT_TYPE, "application/x-x509-ca-cert")], authority.der.to_vec()))
}

pub fn certificate(authority: &Certificate, dashboard: &Origin) -> Response {
    let title = "Trust Safelight on this device";
    let text = "Install this certificate once, and your browser opens Safelight without a warning. It is only good for \
                addresses inside a home or office, not for sites on the internet.";
    let body = html! {
        (heading(title, text))
        section.card.stack {
            h2 { "Check the fingerprint" }
            p { code.code { (authority.fingerprint()) } }
            p.soft {
                "Somebody on your network could have changed this page. So compare the fingerprint that your device shows \
                 with the one in Safelight’s settings on the computer itself."
            }
            p { a.button.main href=(CERTIFICATE_FILE) { "Download the certificate" } }
        }
        section.cards {
            @for (device, steps) in STEPS {
                div.card.stack { h2 { (device) } ol { @for step in steps { li { (step) } } } }
            }
        }
        (fold("windows", "Details", html! { p { "On Windows, PowerShell shows the fingerprint: " code { "Get-FileHash safelight.crt" } } }))
        p { a.button href=(dashboard) { "Open Safelight" } }
    };
    finish(frame::plain(title, body))
}

fn notice(status: StatusCode, title: &str, text: &str) -> Response {
    finish((status, frame::plain(title, heading(title, text))))
}

fn heading(title: &str, text: &str) -> Markup {
    html! { section.verdict { h1 { (title) } p { (text) } } }
}

fn finish(answer: impl IntoResponse) -> Response {
    (shield::HEADERS, answer).into_response()
}
