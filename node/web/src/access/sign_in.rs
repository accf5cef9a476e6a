//! Signing a browser in, with a password or with the link of `safelight open`, and out again.

use std::sync::Arc;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use axum::{Extension, Router};
use maud::{Markup, html};
use safelight_commands::accounts::new_secret;
use safelight_common::{Failure, Step};

use super::{Access, cookie};
use crate::caller::{Caller, Via};
use crate::error::WebError;
use crate::fields::Fields;
use crate::frame::{Refusal, explained, plain};
use crate::widgets::fold;

pub(super) fn ways_in() -> Router<Arc<Access>> {
    Router::new()
        .route(
            "/sign-in",
            get(|fields: Fields| async move { password_page(&fields, None) }).post(by_password),
        )
        .route("/enter", get(code_page).post(by_code))
}

pub(super) fn way_out() -> Router<Arc<Access>> {
    Router::new().route("/sign-out", post(sign_out))
}

fn password_page(fields: &Fields, failure: Option<&Failure>) -> Markup {
    let body = html! {
        form.verdict.narrow method="post" action="/sign-in" {
            h1 { "Sign in" }
            @if let Some(failure) = failure { div.card.risk role="alert" { (explained(failure, false)) } }
            input type="hidden" name="then" value=(fields.exact("then"));
            label.field { "Name" input name="name" value=(fields.exact("name")) autocomplete="username" required; }
            label.field { "Password" input type="password" name="password" autocomplete="current-password" required; }
            button.button.main { "Sign in" }
            small { "No password yet? Open Safelight from the menu of the computer that it runs on, and add people in Settings there." }
            (fold("command", "Details", html! { p { "In a terminal there: " code { (Step::Open.to_string()) } } }))
        }
    };
    plain("Sign in", body)
}

/// Opening a link changes nothing: its code is used up only when this form is sent.
pub async fn code_page(fields: Fields) -> Markup {
    let body = html! {
        form.verdict.narrow method="post" action="/enter" data-submit[fields.has("code")] {
            h1 { "Welcome to Safelight" }
            label.field {
                "One-time code"
                input name="code" value=(fields.exact("code")) autocomplete="one-time-code" required;
                small { "Safelight printed the code when it started. A container shows it in its log." }
            }
            button.button.main { "Continue" }
        }
    };
    plain("Welcome", body)
}

async fn by_password(
    State(access): State<Arc<Access>>,
    Extension(caller): Extension<Caller>,
    headers: HeaderMap,
    fields: Fields,
) -> Result<Response, Refusal> {
    match access.by_password(fields.exact("name"), &fields.secret("password"), caller).await {
        Ok(visitor) => let_in(&access, &headers, caller, Some(visitor.name), fields.exact("then")).await,
        Err(Refusal(status, failure)) => Ok((status, password_page(&fields, Some(&failure))).into_response()),
    }
}

async fn by_code(
    State(access): State<Arc<Access>>,
    Extension(caller): Extension<Caller>,
    headers: HeaderMap,
    fields: Fields,
) -> Result<Response, Refusal> {
    if caller.via != Via::Loopback || !access.app.people().use_code(fields.exact("code")) {
        return Err(WebError::WrongEntryCode.into());
    }
    let_in(&access, &headers, caller, None, "/").await
}

async fn let_in(
    access: &Access,
    headers: &HeaderMap,
    caller: Caller,
    person: Option<String>,
    then: &str,
) -> Result<Response, Refusal> {
    let secret = new_secret()?;
    access.app.people().sign_in(secret.as_str(), person).await;
    // Browsers read `//host` and `/\host` as another site.
    let is_ours = then.starts_with('/')
        && !then.starts_with("//")
        && then.bytes().all(|c| c.is_ascii_graphic() && c != b'\\');
    Ok((cookie::set(headers, caller.via, secret.as_str()), Redirect::to(if is_ours { then } else { "/" }))
        .into_response())
}

async fn sign_out(
    State(access): State<Arc<Access>>,
    Extension(caller): Extension<Caller>,
    headers: HeaderMap,
) -> Result<Response, Refusal> {
    let ended = access.app.people().change(|roster| {
        roster.sign_out(&cookie::read(&headers).unwrap_or_default());
        Ok(())
    });
    ended.await?;
    Ok((cookie::set(&headers, caller.via, ""), Redirect::to("/sign-in")).into_response())
}
