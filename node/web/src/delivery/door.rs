//! A link's secret and password are changed for a [pass](crate::pass).

use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::{Extension, Path, State};
use axum::http::header::SET_COOKIE;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{AppendHeaders, IntoResponse, Redirect, Response};
use safelight_commands::accounts::passwords;
use safelight_commands::links::normal_password;
use safelight_common::{Failure, random, wall_millis};

use super::gallery::is_secret_of;
use super::{Closed, Shared, pages};
use crate::caller::{Caller, Via};
use crate::pass;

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
    let Ok(Ok(form)) = tokio::time::timeout(FORM_TIME, to_bytes(body, FORM_BYTES)).await else {
        return Err(Closed::NoLink);
    };
    let _turn = delivery.attempts.begin_in_turn(caller.ip).await?;
    let field =
        |name: &str| form_urlencoded::parse(&form).find(|(key, _)| key == name).map(|(_, value)| value);
    let pasted = field("link").unwrap_or_default();
    let secret = pasted.trim().rsplit('#').next().unwrap_or_default();
    let link = match delivery.find(&id, Some(secret)).await {
        Ok((link, _)) if is_secret_of(&link, secret) => link,
        Ok(_) | Err(Closed::NotOpened) => return Err(Closed::NoLink),
        Err(other) => return Err(other),
    };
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
    let number =
        pass::browser(&link, &headers).unwrap_or(u64::from_le_bytes(random().map_err(Failure::from)?));
    let seconds = link.expires_ms.saturating_sub(wall_millis()).div_ceil(1000);
    let secure = if matches!(caller.via, Via::Loopback) { "" } else { "; Secure" };
    let set = |cookie| {
        (SET_COOKIE, format!("{cookie}; Path=/g/{id}; Max-Age={seconds}; HttpOnly; SameSite=Lax{secure}"))
    };
    let cookies: Vec<_> = pass::cookies(&link, number).into_iter().map(set).collect();
    Ok((AppendHeaders(cookies), Redirect::to(&format!("/g/{id}/in"))).into_response())
}

/// Leads on to the whole link, which people copy from the address bar. Without this stop, a browser that keeps no cookies
/// would go round in circles.
pub(super) async fn enter(
    State(delivery): Shared,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Result<Redirect, Closed> {
    let found = delivery.find(&id, pass::secret(&headers).as_deref()).await;
    let (link, _) =
        found.map_err(|closed| if closed == Closed::NotOpened { Closed::NoCookie } else { closed })?;
    pass::browser(&link, &headers).ok_or(Closed::NoCookie)?;
    Ok(Redirect::to(&format!("/g/{id}#{}", link.secret)))
}
