//! What is around every page, and the page for what went wrong.

use axum::Extension;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use maud::{DOCTYPE, Markup, html};
use safelight_common::{Exit, Failure};

use crate::notice::{advised, paragraph};

/// A whole page.
pub fn document(title: &str, head: Markup, bar: Markup, main: Markup, foot: Markup) -> Markup {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " – Safelight" }
                link rel="stylesheet" href="/assets/style.css";
                link rel="icon" href="/assets/icon.svg";
                script src="/assets/page.js" defer {}
                (head)
            }
            body {
                header.bar { (bar) }
                div.no-answer.verdict.risk role="alert" {
                    h1 { "Safelight " em { "does not answer" } "." }
                    p { "Check that its computer is on, and that this device is connected. This page keeps trying." }
                }
                main #main { (main) }
                (foot)
            }
        }
    }
}

/// A page without navigation.
pub fn plain(title: &str, body: Markup) -> Markup {
    plain_with(title, html! {}, body)
}

/// The same, with more in its head.
pub fn plain_with(title: &str, head: Markup, body: Markup) -> Markup {
    document(title, head, html! { span.name { "Safelight" } }, body, html! {})
}

/// What happened, and the next step.
pub fn explained(failure: &Failure, may_decide: bool) -> Markup {
    html! {
        (paragraph(&failure.message))
        @if let Some(next) = &failure.next { (advised(next, may_decide, false)) }
    }
}

pub fn failed(failure: &Failure, may_decide: bool) -> Markup {
    html! {
        section.verdict.risk.narrow {
            h1 { "That " em { "did not work" } "." }
            (explained(failure, may_decide))
            button.button data-back { "Go back" }
        }
    }
}

pub fn failure_page(failure: &Failure, may_decide: bool) -> Markup {
    plain("That did not work", failed(failure, may_decide))
}

/// A request that was not done. People get a page; programs get JSON, see [`super::access::shield`].
#[derive(Debug)]
pub struct Refusal(pub StatusCode, pub Failure);

impl From<Failure> for Refusal {
    fn from(failure: Failure) -> Self {
        let status = match (failure.code.as_str(), failure.exit) {
            ("no-shoot" | "which-shoot" | "no-such-file", _) => StatusCode::NOT_FOUND,
            ("vault-cannot-read" | "studio-only", _) => StatusCode::FORBIDDEN,
            (_, Exit::Usage) => StatusCode::BAD_REQUEST,
            _ => StatusCode::SERVICE_UNAVAILABLE,
        };
        Self(status, failure)
    }
}

impl From<(StatusCode, Failure)> for Refusal {
    fn from((status, failure): (StatusCode, Failure)) -> Self {
        Self(status, failure)
    }
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let Self(status, failure) = self;
        let page = failure_page(&failure, false);
        (status, Extension(failure), page).into_response()
    }
}
