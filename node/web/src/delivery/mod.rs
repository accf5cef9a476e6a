//! What clients see, all of it under `/g/ID`: the [`door`] that takes a link's secret, its [`gallery`], and [`downloads`].
//!
//! A studio serves them from its library. A gateway serves the same pages from what the studio's [`depositor`] has left there.

mod depositor;
mod door;
mod downloads;
mod gallery;
mod listing;
mod pages;
mod zip;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{Extension, Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use futures::future::join_all;
use safelight_commands::serving::deliveries::Link;
use safelight_commands::serving::facts;
use safelight_commands::{App, links};
use safelight_common::{Failure, Signal, blocking, timing};
use safelight_engine::tasks::{Job, Next, Worker};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use self::gallery::{Galleries, Gallery};
use self::listing::Size;
use crate::access::attempts::Attempts;
use crate::assets::{CSS, SCRIPT, asset};
use crate::caller::Caller;
use crate::frame::Refusal;
use crate::network::{self, Network};
use crate::{files, pass};

/// Returns the routes. A studio also looks after its links in one of the `jobs`, until `stop`.
pub fn start(app: &Arc<App>, network: &Arc<Network>, stop: &CancellationToken, jobs: &TaskTracker) -> Router {
    let (attempts, galleries, accounts, handing_over) = Default::default();
    let (app, network) = (Arc::clone(app), Arc::clone(network));
    let delivery = Arc::new(Delivery { app, network, attempts, galleries, accounts, handing_over });
    if delivery.app.engine().has_reading_key() {
        let engine = delivery.app.engine();
        let work = join_all([
            facts::run_worker(engine, depositor::DepositCheck::new(&delivery)),
            facts::run_worker(engine, depositor::Depositor(Arc::clone(&delivery))),
            facts::run_worker(engine, LinkProbe(Arc::clone(&delivery))),
        ]);
        jobs.spawn(stop.clone().run_until_cancelled_owned(work));
    }
    Router::new()
        .route("/g/gallery.css", asset(CSS, include_str!("gallery.css")))
        .route("/g/gallery.js", asset(SCRIPT, include_str!("gallery.js")))
        .route("/g/{id}", get(front).post(door::open))
        .route("/g/{id}/in", get(door::enter))
        .route("/g/{id}/zip", get(downloads::all))
        .route("/g/{id}/file/{file}", get(downloads::one))
        .route("/g/{id}/film/{file}", get(downloads::film))
        .route("/g/{id}/view/{file}", get(view))
        .route("/g/{id}/small/{file}", get(|state, path, headers| picture(state, path, headers, Size::Small)))
        .route(
            "/g/{id}/medium/{file}",
            get(|state, path, headers| picture(state, path, headers, Size::Medium)),
        )
        .route("/g/{id}/large/{file}", get(|state, path, headers| picture(state, path, headers, Size::Large)))
        .with_state(delivery)
}

struct Delivery {
    app: Arc<App>,
    network: Arc<Network>,
    attempts: Attempts,
    galleries: Galleries,
    accounts: downloads::Accounts,
    /// Held while a link passes to the gateway, so that no look finds it half-way.
    handing_over: tokio::sync::Mutex<()>,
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
        let (link, deposited) = self.find(id, pass::secret(headers).as_deref()).await?;
        let browser = pass::browser(&link, headers).ok_or(Closed::NotOpened)?;
        Ok(Guest { gallery: self.gallery(&link, deposited).await?, link, browser })
    }

    /// The link of this id. If it was left here, only its `secret` opens it, and its gallery with it.
    async fn find(&self, id: &str, secret: Option<&str>) -> Result<(Link, Option<Arc<Gallery>>), Closed> {
        let shelf = &self.network.shelf;
        let Some(record) = shelf.served(id) else {
            return Ok((links::find(self.app.engine(), id).await?.ok_or(Closed::NoLink)?, None));
        };
        let opened =
            self.galleries.deposited(shelf, record.version, secret.ok_or(Closed::NotOpened)?).await?;
        let (mut link, gallery) = opened.ok_or(Closed::NotOpened)?;
        record.tally.put_into(&mut link);
        Ok((link, Some(gallery)))
    }

    async fn gallery(&self, link: &Link, deposited: Option<Arc<Gallery>>) -> Result<Arc<Gallery>, Closed> {
        match deposited {
            Some(gallery) => Ok(gallery),
            None => self.galleries.of(&self.app, link).await?.ok_or(Closed::Empty),
        }
    }
}

/// Opens each link as its client will, when that is due.
struct LinkProbe(Arc<Delivery>);

impl Worker for LinkProbe {
    const JOB: Job = Job { name: "link-probe", activity: "trying out links" };

    fn signals(&self) -> Vec<&Signal> {
        vec![facts::settings_changed(self.0.app.engine())]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let links = links::working(self.0.app.engine()).await?;
        network::try_again(&self.0.network, &links).await;
        Ok(Next::unless(links.is_empty()))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().web_check.active
    }
}

impl Guest {
    fn is_counted(&self) -> bool {
        self.link.counted.contains(&self.browser)
    }

    fn may_download(&self) -> bool {
        self.is_counted() || downloads::has_one_left(&self.link)
    }

    /// A film that plays is the file itself, and so would be a way around a limit.
    fn may_play(&self) -> bool {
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
    Moved,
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
            Self::NoLink => (StatusCode::NOT_FOUND, "This link has ended, or is incomplete", ASK),
            Self::NotOpened => (StatusCode::FORBIDDEN, "These photos are private", AGAIN),
            Self::NoCookie => {
                (StatusCode::FORBIDDEN, "This page needs a cookie", "Allow cookies, and open the link again.")
            }
            Self::Empty => (StatusCode::GONE, "These photos are no longer available", ASK),
            Self::NoFile => (StatusCode::NOT_FOUND, "This file is not here", AGAIN),
            Self::UsedUp => (StatusCode::GONE, "This link has no downloads left", ASK),
            Self::Moved => (StatusCode::GONE, "These photos have moved", AGAIN),
            Self::TooOften => (StatusCode::TOO_MANY_REQUESTS, "There were too many attempts", LATER),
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
    let at = guest.gallery.find(&file).ok_or(Closed::NoFile)?;
    let number =
        guest.gallery.listing.photos.iter().position(|photo| photo.contains(&at)).ok_or(Closed::NoFile)?;
    Ok(pages::photo(&guest, number).into_response())
}

async fn picture(
    State(delivery): Shared,
    Path((id, file)): FilePath,
    headers: HeaderMap,
    size: Size,
) -> Result<Response, Closed> {
    let Guest { gallery, .. } = delivery.admit(&id, &headers).await?;
    let at = gallery.find(&file).ok_or(Closed::NoFile)?;
    Ok(files::picture(gallery.picture(&delivery.app, at, size).await)?)
}
