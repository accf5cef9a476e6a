//! WebDAV: the library to read at `/dav/library`, landing folders to fill at `/dav/drop`.
//!
//! dav-server does all that is XML. Bytes of files do not go through it: a file counts only once it is whole and durable, and is
//! never given out as anything that a browser would show.

mod drop;
mod library;
mod xml;

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use axum::{Extension, Router};
use percent_encoding::percent_decode_str;
use safelight_commands::App;
use safelight_commands::accounts::Role;
use safelight_common::{Failure, wall_millis};
use safelight_engine::rights::studio_only;
use safelight_library::landing::error::ReceiveError;

use self::xml::{Facts, all_of};
use crate::access::Visitor;
use crate::frame::Refusal;
use crate::upload::{may_add, refusal};

const READING: &str = "OPTIONS, GET, HEAD, PROPFIND";
const WRITING: &str = "OPTIONS, GET, HEAD, PROPFIND, PROPPATCH, PUT, MKCOL, MOVE, DELETE, LOCK, UNLOCK";

pub fn routes(app: Arc<App>) -> Router {
    let paths = ["/dav", "/dav/", "/dav/{*path}"].into_iter();
    paths.fold(Router::new(), |router, path| router.route(path, any(answer))).with_state(app)
}

/// Windows asks the root whether this is a WebDAV server before it mounts a folder, and gives up at a sign-in page.
pub async fn announce(request: Request, next: Next) -> Response {
    let is_asked = request.method() == Method::OPTIONS && request.uri().path() == "/";
    if is_asked { abilities(true) } else { next.run(request).await }
}

async fn answer(
    State(app): State<Arc<App>>,
    Extension(visitor): Extension<Visitor>,
    request: Request,
) -> Result<Response, Refusal> {
    studio_only(app.engine(), "show or receive photos")?;
    let names = names(request.uri().path()).map_err(refusal)?;
    let (top, below) = names.split_first().map_or(("", &[][..]), |(top, below)| (top.as_str(), below));
    let (method, adds) = (request.method().clone(), visitor.role >= Role::Assistant);
    if top == "drop" {
        may_add(&app, &visitor).await?;
    }
    let mut response = match (top, method.as_str()) {
        (_, "OPTIONS") => abilities(adds && top != "library"),
        ("drop", _) if !below.is_empty() => drop::answer(&app, below, request).await?,
        ("" | "drop", "MKCOL") => return Err(refusal(ReceiveError::NameInUse)),
        (_, method) if !matches!(method, "GET" | "HEAD" | "PROPFIND") => {
            return Err(refusal(ReceiveError::ReadOnly));
        }
        ("library", _) => library::answer(&app, below, request).await?,
        ("drop", _) => {
            folders(request, app.landing().folders().into_iter().map(|folder| folder.name).collect()).await?
        }
        ("", _) => {
            folders(request, ["library".into()].into_iter().chain(adds.then(|| "drop".into())).collect())
                .await?
        }
        _ => return Err(refusal(ReceiveError::NotListed)),
    };
    response
        .headers_mut()
        .insert("content-security-policy", HeaderValue::from_static("default-src 'none'; sandbox"));
    Ok(response)
}

/// The plain names in the path of a URL, behind `/dav`.
fn names(path: &str) -> Result<Vec<String>, Failure> {
    let name = |encoded| {
        let name = percent_decode_str(encoded).decode_utf8().ok()?;
        (name != "." && name != ".." && !name.contains(['/', '\0'])).then(|| name.into_owned())
    };
    let mut parts = path.split('/').filter(|part| !part.is_empty());
    let names = parts.next().filter(|first| *first == "dav").and_then(|_| parts.map(name).collect());
    Ok(names.ok_or(ReceiveError::UnusableName)?)
}

/// Finder mounts for reading alone what has no locks, which are class 2.
fn abilities(may_write: bool) -> Response {
    let (classes, methods) = if may_write { ("1, 2", WRITING) } else { ("1", READING) };
    (StatusCode::OK, [("dav", classes), ("allow", methods), ("ms-author-via", "DAV")]).into_response()
}

/// A folder of folders.
async fn folders(request: Request, names: Vec<String>) -> Result<Response, Refusal> {
    let facts = Facts::folder(wall_millis());
    xml::answer(request, facts, all_of(names.into_iter().map(|name| (name, facts)).collect())).await
}
