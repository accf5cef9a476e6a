//! What clients see, all of it under `/g/ID`: the [`door`] that takes a link's secret, its [`gallery`], and [`downloads`].

mod door;
mod downloads;
mod gallery;
mod pages;
mod zip;

use std::sync::Arc;

use axum::Router;
use axum::extract::{Extension, Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use safelight_commands::{App, links};
use safelight_common::{Failure, blocking};
use safelight_store::db::links::Link;

use self::gallery::{Galleries, Gallery};
use crate::access::attempts::Attempts;
use crate::assets::{CSS, SCRIPT, asset};
use crate::caller::Caller;
use crate::files;
use crate::frame::Refusal;

pub fn routes(app: Arc<App>) -> Router {
    let delivery = Delivery {
        app,
        attempts: Attempts::default(),
        galleries: Galleries::default(),
        accounts: downloads::Accounts::default(),
    };
    Router::new()
        .route("/g/gallery.css", asset(CSS, include_str!("gallery.css")))
        .route("/g/gallery.js", asset(SCRIPT, include_str!("gallery.js")))
        .route("/g/{id}", get(front).post(door::open))
        .route("/g/{id}/in", get(door::enter))
        .route("/g/{id}/zip", get(downloads::all))
        .route("/g/{id}/file/{file}", get(downloads::one))
        .route("/g/{id}/view/{file}", get(view))
        .route("/g/{id}/small/{file}", get(small))
        .route("/g/{id}/large/{file}", get(large))
        .with_state(Arc::new(delivery))
}

struct Delivery {
    app: Arc<App>,
    attempts: Attempts,
    galleries: Galleries,
    accounts: downloads::Accounts,
}

/// A browser that has opened a link which still works.
struct Guest {
    link: Link,
    browser: u64,
    gallery: Arc<Gallery>,
}

impl Delivery {
    /// Nothing of a shoot is shown without this.
    async fn admit(&self, id: &str, headers: &HeaderMap) -> Result<Guest, Closed> {
        let link = links::find(&self.app, id).await?.ok_or(Closed::NoLink)?;
        let browser = door::browser(&link, headers).ok_or(Closed::NotOpened)?;
        let gallery = self.galleries.of(&self.app, &link).await?.ok_or(Closed::Empty)?;
        Ok(Guest { link, browser, gallery })
    }
}

impl Guest {
    fn is_counted(&self) -> bool {
        self.link.counted.contains(&self.browser)
    }

    fn may_download(&self) -> bool {
        self.is_counted() || downloads::has_one_left(&self.link)
    }

    /// The larger picture of a JPEG is the file itself, and so would be a way around a limit.
    fn sees_originals(&self) -> bool {
        self.is_counted() || self.link.max_downloads.is_none()
    }
}

/// Why a client gets nothing. They are told no more than this: failures name places and drives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Closed {
    NoLink,
    NotOpened,
    NoCookie,
    Empty,
    NoFile,
    UsedUp,
    TooOften,
    NotNow,
}

impl From<Failure> for Closed {
    fn from(failure: Failure) -> Self {
        tracing::warn!(code = %failure.code, "a client cannot be served");
        Self::NotNow
    }
}

impl From<Refusal> for Closed {
    fn from(Refusal(status, failure): Refusal) -> Self {
        match status {
            StatusCode::NOT_FOUND => Self::NoFile,
            StatusCode::TOO_MANY_REQUESTS => Self::TooOften,
            _ => failure.into(),
        }
    }
}

impl IntoResponse for Closed {
    fn into_response(self) -> Response {
        const ASK: &str = "Ask your photographer for a new link.";
        const AGAIN: &str = "Open the link that your photographer sent you.";
        const LATER: &str = "Try again in a few minutes.";
        let (status, what, next) = match self {
            Self::NoLink => (StatusCode::NOT_FOUND, "This link has ended, or is not complete", ASK),
            Self::NotOpened => (StatusCode::FORBIDDEN, "These photos are private", AGAIN),
            Self::NoCookie => {
                (StatusCode::FORBIDDEN, "This page needs a cookie", "Allow cookies, and open the link again.")
            }
            Self::Empty => (StatusCode::GONE, "These photos are not here any more", ASK),
            Self::NoFile => (StatusCode::NOT_FOUND, "This file is not here", AGAIN),
            Self::UsedUp => (StatusCode::GONE, "This link has no downloads left", ASK),
            Self::TooOften => (StatusCode::TOO_MANY_REQUESTS, "There were too many tries", LATER),
            Self::NotNow => {
                (StatusCode::SERVICE_UNAVAILABLE, "The photos cannot be reached right now", LATER)
            }
        };
        (status, pages::notice(what, next)).into_response()
    }
}

type Shared = State<Arc<Delivery>>;
/// The ids of a link and of one of its files.
type FilePath = Path<(String, String)>;

async fn front(
    State(delivery): Shared,
    Extension(caller): Extension<Caller>,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Result<Response, Closed> {
    match delivery.admit(&id, &headers).await {
        Ok(guest) => Ok(Html(blocking(move || pages::gallery(&guest)).await).into_response()),
        Err(Closed::NotOpened) => Ok(pages::door(&id).into_response()),
        Err(Closed::NoLink) => {
            delivery.attempts.begin(caller.ip)?;
            Err(Closed::NoLink)
        }
        Err(other) => Err(other),
    }
}

async fn view(
    State(delivery): Shared,
    Path((id, file)): FilePath,
    headers: HeaderMap,
) -> Result<Response, Closed> {
    let guest = delivery.admit(&id, &headers).await?;
    let number = guest.gallery.photo_of(&file).ok_or(Closed::NoFile)?;
    Ok(pages::photo(&guest, number).into_response())
}

async fn small(
    State(delivery): Shared,
    Path((id, file)): FilePath,
    headers: HeaderMap,
) -> Result<Response, Closed> {
    let Guest { gallery, .. } = delivery.admit(&id, &headers).await?;
    Ok(files::thumbnail(&delivery.app, &gallery.album, gallery.file(&file).ok_or(Closed::NoFile)?).await?)
}

async fn large(
    State(delivery): Shared,
    Path((id, file)): FilePath,
    headers: HeaderMap,
) -> Result<Response, Closed> {
    let guest = delivery.admit(&id, &headers).await?;
    let file = guest.gallery.file(&file).filter(|file| guest.sees_originals() || !files::is_jpeg(file));
    Ok(files::preview(&delivery.app, &guest.gallery.album, file.ok_or(Closed::NoFile)?).await?)
}
