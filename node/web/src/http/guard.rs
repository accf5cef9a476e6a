//! Who may ask the local API: no other website, no other machine by a borrowed name, nobody without the token.

use std::net::IpAddr;

use axum::http::header::{AUTHORIZATION, HOST, ORIGIN};
use axum::http::{HeaderMap, StatusCode};
use safelight_common::{Failure, Token};

use super::error::ApiError;

/// A refusal: the status for browsers, the sentence for people.
pub type Refusal = (StatusCode, Failure);

/// Refuses a request that came under a foreign name or from a foreign page.
///
/// A page on the internet can point a name of its own at this machine (DNS rebinding); it cannot make the
/// browser send an address literal or `localhost` as the host. So only those of this machine are let in.
pub fn check_source(headers: &HeaderMap) -> Result<(), Refusal> {
    if !is_own_host(host(headers)) {
        return Err((StatusCode::FORBIDDEN, ApiError::OtherHost.into()));
    }
    check_origin(headers, "http")
}

/// Refuses a request from a page of another host.
pub fn check_origin(headers: &HeaderMap, scheme: &str) -> Result<(), Refusal> {
    match headers.get(ORIGIN).is_none_or(|origin| *origin == format!("{scheme}://{}", host(headers))) {
        true => Ok(()),
        false => Err((StatusCode::FORBIDDEN, ApiError::OtherOrigin.into())),
    }
}

/// Refuses a request without the node's token.
pub fn check_token(headers: &HeaderMap, token: &Token) -> Result<(), Refusal> {
    let given = headers.get(AUTHORIZATION).and_then(|h| h.to_str().ok());
    match given.and_then(|text| text.strip_prefix("Bearer ")) {
        Some(given) if token.accepts(given) => Ok(()),
        _ => Err((StatusCode::UNAUTHORIZED, ApiError::NoToken.into())),
    }
}

fn host(headers: &HeaderMap) -> &str {
    headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default()
}

fn is_own_host(host: &str) -> bool {
    let name = match host.strip_prefix('[') {
        Some(rest) => rest.split(']').next().unwrap_or_default(),
        None => host.split(':').next().unwrap_or_default(),
    };
    name.eq_ignore_ascii_case("localhost") || name.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    fn headers(host: &'static str, origin: Option<&'static str>) -> HeaderMap {
        let mut headers = HeaderMap::new();
        headers.insert(HOST, HeaderValue::from_static(host));
        if let Some(origin) = origin {
            headers.insert(ORIGIN, HeaderValue::from_static(origin));
        }
        headers
    }

    #[test]
    fn own_names_only() {
        for host in ["127.0.0.1:3211", "localhost:3211", "LOCALHOST", "[::1]:3211", "127.0.0.1"] {
            assert!(check_source(&headers(host, None)).is_ok(), "{host}");
        }
        for host in ["evil.example:3211", "127.0.0.1.evil.example", "192.168.1.9:3211", "", "localhost.evil"]
        {
            assert!(check_source(&headers(host, None)).is_err(), "{host}");
        }
        assert!(check_source(&HeaderMap::new()).is_err());
    }

    #[test]
    fn own_pages_only() {
        let host = "127.0.0.1:3211";
        assert!(check_source(&headers(host, Some("http://127.0.0.1:3211"))).is_ok());
        for origin in ["null", "http://evil.example", "http://127.0.0.1:9999", "https://127.0.0.1:3211", ""] {
            assert!(check_source(&headers(host, Some(origin))).is_err(), "{origin}");
        }
    }

    #[test]
    fn token_or_nothing() {
        let token = Token::random().expect("randomness");
        let mut headers = HeaderMap::new();
        assert!(check_token(&headers, &token).is_err());
        for (value, ok) in [
            (token.bearer(), true),
            (token.as_str().to_owned(), false),
            (format!("Bearer {}0", token.as_str()), false),
            ("Bearer ".to_owned(), false),
        ] {
            headers.insert(AUTHORIZATION, value.parse().expect("ascii"));
            assert_eq!(check_token(&headers, &token).is_ok(), ok, "{value}");
        }
    }
}
