//! The cookies of a browser that has opened a client's link: its number, signed with the link's key.
//!
//! So nobody who only looks is remembered, and a download goes on after a restart, or at the gateway.

use axum::http::HeaderMap;
use headers::{Cookie, HeaderMapExt};
use safelight_commands::serving::deliveries::Link;

const NUMBER: &str = "gallery";
/// A gateway opens a deposit with it.
const SECRET: &str = "gallery-secret";

/// Each as `NAME=VALUE`.
pub fn cookies(link: &Link, browser: u64) -> Vec<String> {
    let number = format!("{NUMBER}={browser}.{}", signature(link, browser));
    [number].into_iter().chain(link.leave.then(|| format!("{SECRET}={}", link.secret))).collect()
}

/// The number of the browser that asks, if it has opened this link.
pub fn browser(link: &Link, headers: &HeaderMap) -> Option<u64> {
    let cookies = headers.typed_get::<Cookie>()?;
    let (number, signed) = cookies.get(NUMBER)?.split_once('.')?;
    let number = number.parse().ok()?;
    (blake3::Hash::from_hex(signed).ok()? == signature(link, number)).then_some(number)
}

pub fn secret(headers: &HeaderMap) -> Option<String> {
    headers.typed_get::<Cookie>()?.get(SECRET).map(str::to_owned)
}

fn signature(link: &Link, browser: u64) -> blake3::Hash {
    blake3::keyed_hash(&link.key, &browser.to_le_bytes())
}
