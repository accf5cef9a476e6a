//! A link's secret and password are changed for a cookie: a number for the browser, signed with the link's key.
//!
//! So the node remembers nobody who only looks, and a download goes on after a restart.

use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::{Extension, Path, State};
use axum::http::header::SET_COOKIE;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Redirect, Response};
use headers::{Cookie, HeaderMapExt};
use safelight_commands::accounts::passwords;
use safelight_commands::links::{self, normal_password};
use safelight_common::{Failure, random, wall_millis};
use safelight_store::db::links::Link;

use super::{Closed, Shared, pages};
use crate::caller::{Caller, Via};

const COOKIE: &str = "gallery";
/// What a stranger may send, and how long that may take.
const FORM_BYTES: usize = 4096;
const FORM_TIME: Duration = Duration::from_secs(20);

/// Takes the form with `link`, which is all of it or its secret, and `password`.
pub(super) async fn open(
    State(delivery): Shared,
    Extension(caller): Extension<Caller>,
    Path(id): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Closed> {
    delivery.attempts.begin(caller.ip)?;
    let Ok(Ok(form)) = tokio::time::timeout(FORM_TIME, to_bytes(body, FORM_BYTES)).await else {
        return Err(Closed::NoLink);
    };
    let field =
        |name: &str| form_urlencoded::parse(&form).find(|(key, _)| key == name).map(|(_, value)| value);
    let pasted = field("link").unwrap_or_default();
    // Hashes are compared in constant time.
    let secret = blake3::hash(pasted.trim().rsplit('#').next().unwrap_or_default().as_bytes());
    let link = links::find(&delivery.app, &id).await?;
    let link = link.filter(|link| blake3::hash(link.secret.as_bytes()) == secret).ok_or(Closed::NoLink)?;
    if let Some(hash) = link.password_hash.clone() {
        let Some(typed) = field("password") else {
            delivery.attempts.succeeded(caller.ip);
            return Ok(pages::password(&link, false).into_response());
        };
        if !passwords::matches(hash, normal_password(&typed)).await {
            return Ok((StatusCode::FORBIDDEN, pages::password(&link, true)).into_response());
        }
    }
    delivery.attempts.succeeded(caller.ip);
    let number = browser(&link, &headers).unwrap_or(u64::from_le_bytes(random().map_err(Failure::from)?));
    let seconds = link.expires_ms.saturating_sub(wall_millis()).div_ceil(1000);
    let secure = if matches!(caller.via, Via::Loopback) { "" } else { "; Secure" };
    let cookie = format!(
        "{COOKIE}={number}.{}; Path=/g/{id}; Max-Age={seconds}; HttpOnly; SameSite=Lax{secure}",
        signature(&link, number)
    );
    Ok(([(SET_COOKIE, cookie)], Redirect::to(&format!("/g/{id}/in"))).into_response())
}

/// Leads on to the whole link, which people copy from the address bar. Without this stop, a browser that keeps no cookies
/// would go round in circles.
pub(super) async fn enter(
    State(delivery): Shared,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Result<Redirect, Closed> {
    let link = links::find(&delivery.app, &id).await?.ok_or(Closed::NoLink)?;
    browser(&link, &headers).ok_or(Closed::NoCookie)?;
    Ok(Redirect::to(&format!("/g/{id}#{}", link.secret)))
}

/// The number of the browser that asks, if it has opened this link.
pub(super) fn browser(link: &Link, headers: &HeaderMap) -> Option<u64> {
    let cookies = headers.typed_get::<Cookie>()?;
    let (number, signed) = cookies.get(COOKIE)?.split_once('.')?;
    let number = number.parse().ok()?;
    (blake3::Hash::from_hex(signed).ok()? == signature(link, number)).then_some(number)
}

fn signature(link: &Link, browser: u64) -> blake3::Hash {
    blake3::keyed_hash(&link.key, &browser.to_le_bytes())
}
