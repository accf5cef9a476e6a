//! Leads a form that failed back to its page, where the form shows the error and what was typed.
//!
//! Both are kept here, and the address carries only a number. Programs send no `Referer`, so they get the error itself.

use std::collections::VecDeque;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::REFERER;
use axum::http::{StatusCode, Uri};
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use parking_lot::Mutex;
use safelight_common::{Failure, wall_millis};

use super::Dashboard;
use crate::access::Visitor;
use crate::fields::{Fields, RETRY};
use crate::forms::HAS_FIELDS;

/// Failed forms that are remembered, and the size of the largest, in bytes.
const MAX_RETRIES: usize = 32;
const MAX_FORM_BYTES: usize = 256 << 10;

/// A form as a browser sent it, without its secrets.
pub struct Sent {
    /// The path that it was sent to.
    pub action: String,
    pub fields: Fields,
    /// The page that it is on.
    page: Uri,
    by: Visitor,
}

impl Sent {
    fn of(request: &Request) -> Option<Self> {
        // Pictures and scripts want the error, not a page.
        if request.headers().get("sec-fetch-mode").is_some_and(|mode| mode != "navigate") {
            return None;
        }
        let page: Uri = request.headers().get(REFERER)?.to_str().ok()?.parse().ok()?;
        // Browsers read `//host` and `/\host` as another site.
        if !page.path().starts_with('/') || page.path().starts_with("//") || page.path().contains('\\') {
            return None;
        }
        let fields = match request.method().is_safe() {
            true => Fields::of_query(request.uri()),
            false => request.extensions().get::<Fields>()?.without_secrets(),
        };
        let (action, by) = (request.uri().path().to_owned(), request.extensions().get::<Visitor>()?.clone());
        // A page that fails while it shows an error must not lead on for ever.
        (!fields.has(RETRY) && fields.bytes() <= MAX_FORM_BYTES).then_some(Self { action, fields, page, by })
    }

    /// Whether there was something to fill in, and not only a button.
    pub fn has_fields(&self) -> bool {
        self.fields.has(HAS_FIELDS)
    }
}

pub struct Retry {
    id: u64,
    pub sent: Arc<Sent>,
    pub failure: Failure,
}

/// The latest first.
#[derive(Default)]
pub struct Retries(Mutex<VecDeque<Arc<Retry>>>);

impl Retries {
    /// Remembers the failure, and leads to the form's page.
    pub fn lead_back(&self, sent: Arc<Sent>, failure: Failure) -> Redirect {
        let mut all = self.0.lock();
        // Numbers begin at the time, so that an address from before a restart finds nothing.
        let id = all.front().map_or_else(wall_millis, |latest| latest.id + 1);
        let url =
            format!("{}{}", sent.page.path(), Fields::of_query(&sent.page).with(RETRY, &id.to_string()));
        all.push_front(Arc::new(Retry { id, sent, failure }));
        all.truncate(MAX_RETRIES);
        Redirect::to(&url)
    }

    /// The failed form that `query` names, for whoever sent it.
    pub fn find(&self, visitor: &Visitor, query: &Fields) -> Option<Arc<Retry>> {
        let id: u64 = query.exact(RETRY).parse().ok()?;
        let is_theirs = |by: &Visitor| by.name == visitor.name && by.role == visitor.role;
        self.0.lock().iter().find(|retry| retry.id == id && is_theirs(&retry.sent.by)).cloned()
    }
}

/// Middleware for forms that are refused at once. A job that fails leads back from its own page.
pub async fn lead_back(
    State(dashboard): State<Arc<Dashboard>>,
    mut request: Request,
    next: Next,
) -> Response {
    let Some(sent) = Sent::of(&request).map(Arc::new) else { return next.run(request).await };
    request.extensions_mut().insert(Arc::clone(&sent));
    let response = next.run(request).await;
    let is_about_values = match response.status() {
        StatusCode::BAD_REQUEST => true,
        StatusCode::FORBIDDEN => false,
        _ => sent.has_fields(),
    };
    match response.extensions().get::<Failure>().filter(|_| is_about_values) {
        Some(failure) => dashboard.retries.lead_back(sent, failure.clone()).into_response(),
        None => response,
    }
}
