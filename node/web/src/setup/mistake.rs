//! A form of the first pages that fails is shown again, with the error beside its field.

use std::sync::Arc;

use axum::Extension;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use maud::Markup;
use safelight_common::Failure;

use super::{Setup, pages, salvage};
use crate::caller::Caller;

/// Middleware for forms that are refused at once.
pub async fn show_again(
    State(setup): State<Arc<Setup>>,
    Extension(caller): Extension<Caller>,
    request: Request,
    next: Next,
) -> Response {
    let sent_to = (!request.method().is_safe()).then(|| request.uri().path().to_owned());
    let response = next.run(request).await;
    let (status, failure) = (response.status(), response.extensions().get::<Failure>().cloned());
    let Some((path, failure)) = sent_to.zip(failure) else { return response };
    match form_with(&failure, &path, setup, caller).await {
        Some(page) => (status, page).into_response(),
        None => response,
    }
}

/// The page of the form that is sent to `action`, with its error.
pub async fn form_with(failure: &Failure, action: &str, setup: Arc<Setup>, caller: Caller) -> Option<Markup> {
    setup.note_mistake(action, failure);
    let (setup, caller) = (State(setup), Extension(caller));
    Some(match action {
        "/setup/create" => pages::create(setup, caller).await,
        "/setup/check" => pages::check(setup).await.ok()?,
        "/setup/join" => pages::join(setup, caller).await,
        "/setup/recover" => pages::recover(setup, caller).await,
        super::REPLACE => pages::replace(setup, caller).await,
        salvage::FORM => salvage::page(setup).await,
        _ => return None,
    })
}
