//! tus 1.0 with creation, termination and expiration: <https://tus.io/protocols/resumable-upload>.

use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use axum::extract::{Path, Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::{any, post};
use axum::{Extension, Json, Router};
use chrono::{DateTime, Utc};
use data_encoding::BASE64;
use safelight_commands::App;
use safelight_common::Failure;
use safelight_library::landing::draft::Draft;
use safelight_library::landing::error::ReceiveError;
use safelight_library::landing::room::MAX_FILE_BYTES;
use safelight_library::landing::uploads::{EXPIRY, file_name};
use safelight_library::landing::{Arrival, Stage};
use serde_json::{Value, json};

use super::{header, may_add, origin, refusal, route};
use crate::access::Visitor;
use crate::frame::Refusal;

const VERSION: &str = "1.0.0";
const UPLOADS: &str = "/api/v1/uploads";
pub const PIECE: &str = "application/offset+octet-stream";

pub fn routes() -> Router<Arc<App>> {
    Router::new()
        .route(UPLOADS, post(create).get(waiting).options(|| async { abilities() }))
        .route(&format!("{UPLOADS}/{{id}}"), any(upload))
        .route_layer(from_fn(versioned))
}

async fn versioned(request: Request, next: Next) -> Response {
    let needs_none = matches!(*request.method(), Method::OPTIONS | Method::GET);
    let mut response = if needs_none || header(request.headers(), "tus-resumable") == Some(VERSION) {
        next.run(request).await
    } else {
        let failure = Failure::usage(format!("uploads need the header Tus-Resumable: {VERSION}"));
        ([("tus-version", VERSION)], Refusal(StatusCode::PRECONDITION_FAILED, failure)).into_response()
    };
    response.headers_mut().insert("tus-resumable", HeaderValue::from_static(VERSION));
    response
}

fn abilities() -> Response {
    let known = [("tus-version", VERSION), ("tus-extension", "creation,termination,expiration")];
    (StatusCode::NO_CONTENT, known, [("tus-max-size", MAX_FILE_BYTES)]).into_response()
}

/// How many of the visitor's own uploads the library does not have yet.
async fn waiting(
    State(app): State<Arc<App>>,
    Extension(visitor): Extension<Visitor>,
) -> Result<Json<Value>, Refusal> {
    may_add(&app, &visitor).await?;
    let own = origin(&visitor);
    let files = app.landing().waiting(|route| route.origin == own);
    Ok(Json(json!({"waiting_files": files, "trouble": app.landing().trouble()})))
}

async fn create(
    State(app): State<Arc<App>>,
    Extension(visitor): Extension<Visitor>,
    headers: HeaderMap,
) -> Result<Response, Refusal> {
    may_add(&app, &visitor).await?;
    let needed = |key| {
        metadata(&headers, key)
            .ok_or_else(|| Failure::usage(format!("Upload-Metadata needs a {key}, in UTF-8 and Base64")))
    };
    let (route, name) =
        (route(&visitor, &needed("shoot")?)?, file_name(&needed("filename")?).map_err(refusal)?);
    let modified_ms = metadata(&headers, "modified").and_then(|text| text.parse().ok());
    let draft = Draft::new(app.landing(), Some(number(&headers, "Upload-Length")?)).await.map_err(refusal)?;
    let (id, arrival) = draft.keep_upload(route, name, modified_ms).await.map_err(refusal)?;
    Ok((StatusCode::CREATED, [("location", format!("{UPLOADS}/{id:032x}"))], standing(&arrival))
        .into_response())
}

async fn upload(
    State(app): State<Arc<App>>,
    Extension(visitor): Extension<Visitor>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    may_add(&app, &visitor).await?;
    let id = u128::from_str_radix(&id, 16).map_err(|_| refusal(ReceiveError::NoUpload))?;
    let (head, body) = request.into_parts();
    // On a POST alone: a GET changes nothing.
    let meant = header(&head.headers, "x-http-method-override").filter(|_| head.method == Method::POST);
    match meant.unwrap_or(head.method.as_str()) {
        "OPTIONS" => Ok(abilities()),
        "HEAD" => Ok(standing(&app.landing().upload(id, &visitor.name).map_err(refusal)?)),
        "PATCH" if header(&head.headers, "content-type") != Some(PIECE) => Err(Refusal(
            StatusCode::UNSUPPORTED_MEDIA_TYPE,
            Failure::usage(format!("the Content-Type has to be {PIECE}")),
        )),
        "PATCH" => {
            let offset = number(&head.headers, "Upload-Offset")?;
            let arrival = app.landing().append(id, visitor.name, offset, body.into_data_stream()).await;
            Ok((StatusCode::NO_CONTENT, standing(&arrival.map_err(refusal)?)).into_response())
        }
        "DELETE" => {
            app.landing().give_up(id, visitor.name).await.map_err(refusal)?;
            Ok(StatusCode::NO_CONTENT.into_response())
        }
        _ => {
            Ok((StatusCode::METHOD_NOT_ALLOWED, [("allow", "OPTIONS, HEAD, PATCH, DELETE")]).into_response())
        }
    }
}

fn standing(arrival: &Arrival) -> Response {
    let expires = DateTime::<Utc>::from(UNIX_EPOCH + Duration::from_millis(arrival.received_ms) + EXPIRY);
    let expires = [("upload-expires", expires.format("%a, %d %b %Y %T GMT").to_string())];
    let about = [
        ("filename", &arrival.name),
        ("shoot", &arrival.route.shoot),
        ("modified", &arrival.modified_ms.to_string()),
    ]
    .map(|(key, value)| format!("{key} {}", BASE64.encode(value.as_bytes())));
    let numbers = [("upload-offset", arrival.offset()), ("upload-length", arrival.bytes)];
    ((arrival.stage != Stage::Whole).then_some(expires), [("upload-metadata", about.join(","))], numbers)
        .into_response()
}

fn number(headers: &HeaderMap, name: &str) -> Result<u64, Failure> {
    let number = header(headers, name).and_then(|text| text.parse().ok());
    number.ok_or_else(|| Failure::usage(format!("the header {name} has to be a number of bytes")))
}

fn metadata(headers: &HeaderMap, key: &str) -> Option<String> {
    let mut pairs =
        header(headers, "upload-metadata")?.split(',').filter_map(|pair| pair.trim().split_once(' '));
    String::from_utf8(BASE64.decode(pairs.find(|pair| pair.0 == key)?.1.as_bytes()).ok()?).ok()
}
