//! A form of the first pages that fails is shown again, with the error beside its field.

use std::sync::Arc;

use axum::Extension;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use maud::{Markup, PreEscaped, html};
use safelight_common::Failure;

use super::{Setup, pages, salvage};
use crate::caller::Caller;
use crate::frame::explained;

/// Failures of commands name no field. These words in a message tell it; the first that the form has wins.
const TOPICS: [(&str, &str); 10] = [
    ("password", "password"),
    ("phrase", "phrase"),
    ("size", "capacity"),
    ("bucket", "bucket"),
    ("invite", "code"),
    ("code", "code"),
    ("address", "address"),
    ("drive", "folder"),
    ("folder", "folder"),
    ("name", "name"),
];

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
    match form_at(&path, setup, caller).await {
        Some(page) => (status, beside_field(page, &failure)).into_response(),
        None => response,
    }
}

pub async fn form_at(path: &str, setup: Arc<Setup>, caller: Caller) -> Option<Markup> {
    let (setup, caller) = (State(setup), Extension(caller));
    Some(match path {
        "/setup/create" => pages::create(setup, caller).await,
        "/setup/check" => pages::check(setup).await.ok()?,
        "/setup/join" => pages::join(setup, caller).await,
        "/setup/recover" => pages::recover(setup, caller).await,
        salvage::FORM => salvage::page(setup).await,
        _ => return None,
    })
}

/// Puts the error behind the label of its field, else at the top of the form.
pub fn beside_field(page: Markup, failure: &Failure) -> Markup {
    let mut page = page.into_string();
    let named = failure.details["field"].as_str().map(|field| field.replace(' ', "_"));
    let topics = TOPICS.iter().filter(|(word, _)| failure.message.contains(word)).map(|(_, field)| *field);
    let form = page.find("<form").unwrap_or_default();
    let behind = |from: usize, mark: &str| Some(from + page[from..].find(mark)? + mark.len());
    // A field that is folded away would hide its error.
    let is_shown =
        |at: &usize| page[..*at].rfind("<details id=\"bucket\">") <= page[..*at].rfind("</details>");
    let field = named.as_deref().into_iter().chain(topics);
    let field = field.filter_map(|name| behind(form, &format!(" name=\"{name}\""))).find(is_shown);
    let at = field.and_then(|at| behind(at, "</label>")).or_else(|| behind(form, ">")).unwrap_or(page.len());
    let error = html! { div #form-error .error.stack role="alert" { strong { "That did not work." } (explained(failure, false)) } };
    page.insert_str(at, &error.into_string());
    if let Some(at) = field {
        page.insert_str(at, " aria-invalid=\"true\" aria-describedby=\"form-error\" autofocus");
    }
    PreEscaped(page)
}
