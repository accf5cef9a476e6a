//! Photos from a browser: by a script that speaks tus, or by a plain form.

pub(crate) mod openapi;
mod plain;
mod tus;

use std::sync::Arc;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use maud::{Markup, html};
use safelight_commands::App;
use safelight_commands::accounts::Role;
use safelight_common::Failure;
use safelight_engine::rights::{members_only, studio_only};
use safelight_library::ingest::shoot_name;
use safelight_library::landing::{Origin, Route};

use crate::access::Visitor;
use crate::assets::{SCRIPT, asset};
use crate::frame::Refusal;
use crate::text::in_url;

/// In a block, so that its names are its own.
const PAGE_SCRIPT: &str = concat!("'use strict';{\n", include_str!("queue.js"), include_str!("page.js"), "}");
const WORKER_SCRIPT: &str = concat!("'use strict';\n", include_str!("queue.js"), include_str!("worker.js"));

/// What a browser allows while it sends. The script shows the one that holds.
const NOTES: [(&str, &str); 4] = [
    ("open", "Keep this page open and the screen on until all files are received."),
    ("screen", "Keep this page in front, because this browser does not upload in the background."),
    (
        "background",
        "If you close this page, the upload continues for a few minutes. The rest is sent when you open it again.",
    ),
    (
        "untrusted",
        "Keep this page open and the screen on. Until this device trusts the library's certificate, its browser \
         refuses to send in the background.",
    ),
];

pub fn routes(app: Arc<App>) -> Router {
    tus::routes()
        .route("/upload", post(plain::receive).layer(DefaultBodyLimit::disable()))
        .route("/upload/page.js", asset(SCRIPT, PAGE_SCRIPT))
        .route("/upload/worker.js", asset(SCRIPT, WORKER_SCRIPT))
        .with_state(app)
}

/// The card with the form, for a page that has a `<datalist id="shoots">`. `is_trusted`: the page is sure to be a secure context.
pub fn form(csrf: &str, shoot: &str, is_trusted: bool) -> Markup {
    let note = if is_trusted { "open" } else { "untrusted" };
    html! {
        section.card.stack id="upload" data-csrf=(csrf) {
            h2 { "From this device" }
            form.stack id="upload-form" method="post" enctype="multipart/form-data" action={ "/upload?csrf=" (in_url(csrf)) } {
                label.field { "Shoot" input name="shoot" list="shoots" value=(shoot) pattern=".*\\S.*" autocomplete="off" required; }
                label.field { "Photos and films" input type="file" name="files" multiple required; }
                div.row {
                    button.button.main id="upload-send" { "Upload" }
                    button.button id="upload-again" type="button" hidden { "Try again" }
                    button.button id="upload-stop" type="button" hidden { "Cancel the rest" }
                }
            }
            progress id="upload-progress" aria-label="Upload" hidden {}
            div {
                p role="status" { strong id="upload-status" {} }
                small id="upload-detail" {}
                ul id="upload-problems" {}
            }
            @for (name, text) in NOTES { small data-note=(name) hidden[name != note] { (text) } }
            script src="/upload/page.js" defer {}
        }
    }
}

/// Refuses whoever may not add photos, and everybody on a node that could not take them in.
pub(super) async fn may_add(app: &Arc<App>, visitor: &Visitor) -> Result<(), Refusal> {
    visitor.must_be(Role::Assistant)?;
    studio_only(app.engine(), "receive photos")?;
    members_only(app.engine()).await.map_err(refusal)
}

/// A failure to receive something, with the status that programs go by.
pub(super) fn refusal(failure: impl Into<Failure>) -> Refusal {
    let failure = failure.into();
    let status = match failure.code.as_str() {
        "file-too-large" | "longer-than-said" => StatusCode::PAYLOAD_TOO_LARGE,
        "no-room-to-receive" | "too-many-listed" | "home-full" => StatusCode::INSUFFICIENT_STORAGE,
        "cut-off" => StatusCode::REQUEST_TIMEOUT,
        "unusable-name" => StatusCode::BAD_REQUEST,
        "no-upload" | "not-listed" | "no-landing" => StatusCode::NOT_FOUND,
        "wrong-offset" | "no-folder-above" => StatusCode::CONFLICT,
        "name-in-use" => StatusCode::METHOD_NOT_ALLOWED,
        "not-as-expected" => StatusCode::PRECONDITION_FAILED,
        "removed" | "stranger" | "read-only" => StatusCode::FORBIDDEN,
        _ => return failure.into(),
    };
    Refusal(status, failure)
}

pub(super) fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name).and_then(|value| value.to_str().ok())
}

fn origin(visitor: &Visitor) -> Origin {
    Origin::Browser { person: visitor.name.clone() }
}

fn route(visitor: &Visitor, shoot: &str) -> Result<Route, Failure> {
    Ok(Route { origin: origin(visitor), shoot: shoot_name(shoot)? })
}
