//! The cookie of a browser that is signed in, and the token that its forms carry.

use axum::extract::Request;
use axum::http::header::{CONTENT_TYPE, HOST, SET_COOKIE};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderName};
use headers::{Cookie, HeaderMapExt};
use safelight_commands::accounts::SESSION_SECONDS;

use crate::caller::Via;
use crate::error::WebError;
use crate::fields::Fields;
use crate::frame::Refusal;
use crate::http::body::MAX_REQUEST;

/// Browsers share cookies among the ports of a host, where several nodes may run.
fn name(headers: &HeaderMap) -> String {
    let host = headers.get(HOST).and_then(|host| Authority::try_from(host.as_bytes()).ok());
    format!("safelight-{}", host.and_then(|host| host.port_u16()).unwrap_or_default())
}

pub fn read(headers: &HeaderMap) -> Option<String> {
    headers.typed_get::<Cookie>()?.get(&name(headers)).map(str::to_owned)
}

/// The header that gives a browser its cookie; an empty one takes it away.
pub fn set(asked: &HeaderMap, via: Via, cookie: &str) -> [(HeaderName, String); 1] {
    let seconds = if cookie.is_empty() { 0 } else { SESSION_SECONDS };
    let secure = if via == Via::Loopback { "" } else { "; Secure" };
    [(
        SET_COOKIE,
        format!("{}={cookie}; Path=/; Max-Age={seconds}; HttpOnly; SameSite=Lax{secure}", name(asked)),
    )]
}

pub fn csrf_token(cookie: &str) -> String {
    blake3::Hash::from(blake3::derive_key("safelight form token v1", cookie.as_bytes())).to_string()
}

/// What changes something has to carry the token: in a header, in the query, or in its form.
pub async fn check_csrf(request: &mut Request, token: &str) -> Result<(), Refusal> {
    // Hashes compare in constant time.
    let is_it = |given: &[u8]| blake3::hash(given) == blake3::hash(token.as_bytes());
    let headers = request.headers();
    let header = |name: &str| headers.get(name).map_or(&[][..], |value| value.as_bytes());
    let query = Fields::parse(request.uri().query().unwrap_or_default().as_bytes());
    if request.method().is_safe() || is_it(header("x-csrf-token")) || is_it(query.exact("csrf").as_bytes()) {
        return Ok(());
    }
    if header(CONTENT_TYPE.as_str()).starts_with(b"application/x-www-form-urlencoded") {
        let form = Fields::read(std::mem::take(request.body_mut()), MAX_REQUEST).await?;
        if is_it(form.exact("csrf").as_bytes()) {
            request.extensions_mut().insert(form);
            return Ok(());
        }
    }
    Err(WebError::StaleForm.into())
}
