//! Keeps other websites out: they can neither ask this one, nor frame it, nor run anything in it.

use axum::Extension;
use axum::extract::Request;
use axum::http::HeaderValue;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use safelight_common::Failure;

use crate::caller::{Caller, Via};
use crate::frame::Refusal;
use crate::http::guard::{check_origin, check_source};
use crate::http::line::Line;

/// On every answer that has none of its own.
pub const HEADERS: [(&str, &str); 7] = [
    (
        "content-security-policy",
        "default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
    ),
    ("x-content-type-options", "nosniff"),
    // With `no-referrer`, browsers would not tell the origin of our own forms.
    ("referrer-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
    ("cross-origin-opener-policy", "same-origin"),
    ("x-robots-tag", "noindex"),
    ("cache-control", "no-store"),
];

pub async fn shield(Extension(caller): Extension<Caller>, request: Request, next: Next) -> Response {
    let is_program = request.uri().path().starts_with("/api/");
    let checked = match caller.via {
        Via::Loopback => check_source(request.headers()),
        // Their listener knows its names, and has checked the host.
        Via::Network | Via::Gateway => check_origin(request.headers(), "https"),
    };
    let mut response = match checked {
        Ok(()) => next.run(request).await,
        Err(refusal) => Refusal::from(refusal).into_response(),
    };
    if is_program && let Some(failure) = response.extensions_mut().remove::<Failure>() {
        *response.body_mut() = Line::from(failure).encode().into();
        response.headers_mut().remove(CONTENT_LENGTH);
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    }
    for (name, value) in HEADERS {
        response.headers_mut().entry(name).or_insert(HeaderValue::from_static(value));
    }
    response
}
