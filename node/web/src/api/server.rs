//! The HTTP around the local API.
//!
//! `POST /api/v1/command` takes a [`Request`] and streams [`Line`]s; `GET /health` says that the node is up,
//! `GET /metrics` has numbers for Prometheus, `GET /api/v1/openapi.json` describes all of it.

#[cfg(test)]
mod tests;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use futures::future::BoxFuture;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::status::Status;
use safelight_commands::{App, Command, Request};
use safelight_common::{ApiPaths, DEFAULT_TIMEOUT, Document, Failure, Outcome, Reporter, Reports, Token};
use safelight_platform::fs::reserve::Reserve;
use tokio::net::TcpListener;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::time::{Instant, MissedTickBehavior};
use tokio_util::sync::CancellationToken;

use super::{Operator, metrics, openapi};
use crate::http::address::{ApiFile, Loopback, Published};
use crate::http::body::{self, MAX_REQUEST};
use crate::http::connections::{self, Limits};
use crate::http::error::ApiError;
use crate::http::guard::{Refusal, check_source, check_token};
use crate::http::line::Line;

/// Port of the API unless told otherwise.
pub const DEFAULT_PORT: u16 = 3211;

/// Commands performed at once; one more is refused.
pub(crate) const MAX_COMMANDS: usize = 32;

/// Pause between two progress lines: five a second at most.
const REPORT_PAUSE: Duration = Duration::from_millis(200);

/// Silence after which an empty line says that the node is alive. Clients give up after several of them.
pub const HEARTBEAT: Duration = Duration::from_secs(5);

/// Lines on their way to one client.
const MAX_LINES: usize = 16;

/// Time that commands get to end when the node stops.
pub const STOP_GRACE: Duration = Duration::from_secs(5);

/// Why the API cannot be served.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The address asked for is taken or not ours.
    #[error("the dashboard cannot listen on {address}: {source}")]
    Listen {
        address: SocketAddr,
        /// What the system said.
        source: io::Error,
    },
    /// No randomness, or the home is not writable.
    #[error("the address cannot be written into Safelight's data folder: {0}")]
    Publish(io::Error),
}

/// The API, listening, and not answering yet.
#[derive(Debug)]
pub struct Server {
    pub listener: TcpListener,
    pub address: SocketAddr,
    pub token: Token,
    limits: Limits,
}

impl Server {
    /// Listens on `asked`; without a wish on [`DEFAULT_PORT`], or a free port when that one is taken.
    pub async fn bind(asked: Option<Loopback>) -> Result<Self, ServeError> {
        let address = asked.unwrap_or(Loopback::port(DEFAULT_PORT)).address();
        let listener = match TcpListener::bind(address).await {
            Err(error) if asked.is_none() => {
                tracing::info!(%error, "port {} is taken, the dashboard takes another", address.port());
                TcpListener::bind((address.ip(), 0)).await
            }
            bound => bound,
        };
        let listen = |source| ServeError::Listen { address, source };
        let listener = listener.map_err(listen)?;
        let address = listener.local_addr().map_err(listen)?;
        let token = Token::random().map_err(ServeError::Publish)?;
        Ok(Self { listener, address, token, limits: Limits::default() })
    }

    /// Answers until `stop`, and says in `home` how to be reached. `pages` are served beside the API.
    ///
    /// Commands under way are cancelled by `stop` and have a few seconds to end.
    pub async fn serve(
        self,
        home: &ApiPaths,
        operator: Arc<dyn Operator>,
        pages: Router,
        stop: CancellationToken,
    ) -> Result<(), ServeError> {
        let _published = self.publish(home).map_err(ServeError::Publish)?;
        let api = Api {
            operator,
            token: self.token,
            body_time: self.limits.body,
            room: Arc::new(Semaphore::new(MAX_COMMANDS)),
            stop: stop.clone(),
        };
        let router = Router::new()
            .route("/api/v1/command", post(command))
            .route("/metrics", get(metrics))
            .with_state(Arc::new(api))
            .merge(open_routes())
            .merge(pages);
        let answered = connections::answer(self.listener, router, self.limits, stop.clone());
        let grace = async {
            stop.cancelled().await;
            tokio::time::sleep(STOP_GRACE).await;
        };
        tokio::select! {
            () = answered => {}
            () = grace => {}
        }
        Ok(())
    }

    fn publish(&self, home: &ApiPaths) -> io::Result<Published> {
        let file = ApiFile { address: self.address, token: self.token.clone(), pid: std::process::id() };
        // Without it nobody could ask the node what is wrong.
        Reserve::of(&home.database).spend(0, || file.publish(home))
    }
}

/// Routes that need no sign-in, on every listener.
pub fn open_routes() -> Router {
    Router::new()
        .route("/health", get(|| async { "up\n" }))
        .route("/api/v1/openapi.json", get(|| async { axum::Json(openapi::describe()) }))
}

struct Api {
    operator: Arc<dyn Operator>,
    token: Token,
    body_time: Duration,
    room: Arc<Semaphore>,
    stop: CancellationToken,
}

async fn command(State(api): State<Arc<Api>>, request: axum::extract::Request) -> Response {
    match api.admit(request).await {
        Ok((request, permit)) => api.start(request, permit),
        Err(refusal) => refuse(refusal),
    }
}

async fn metrics(State(api): State<Arc<Api>>, headers: HeaderMap) -> Response {
    match api.measure(&headers).await {
        Ok(page) => ([(header::CONTENT_TYPE, metrics::CONTENT_TYPE)], page).into_response(),
        Err(refusal) => refuse(refusal),
    }
}

impl Api {
    /// The numbers for Prometheus.
    async fn measure(&self, headers: &HeaderMap) -> Result<String, Refusal> {
        check_source(headers)?;
        check_token(headers, &self.token)?;
        let _permit = self.permit()?;
        let (reporter, _reports) = Reporter::under(&self.stop, DEFAULT_TIMEOUT);
        let failed = |failure| (StatusCode::SERVICE_UNAVAILABLE, failure);
        let looked = self.operator.perform(Status { shoot: None }.into(), reporter).await.map_err(failed)?;
        let status: &StatusDoc = looked.document.get().ok_or_else(|| failed(ApiError::BrokeOff.into()))?;
        Ok(metrics::page(status))
    }

    fn permit(&self) -> Result<OwnedSemaphorePermit, Refusal> {
        Arc::clone(&self.room)
            .try_acquire_owned()
            .map_err(|_| (StatusCode::SERVICE_UNAVAILABLE, ApiError::Busy { most: MAX_COMMANDS }.into()))
    }

    /// Takes a request in: who asks comes first, so that a stranger's body is not even read.
    async fn admit(
        &self,
        request: axum::extract::Request,
    ) -> Result<(Request, OwnedSemaphorePermit), Refusal> {
        let (head, body) = request.into_parts();
        check_source(&head.headers)?;
        check_token(&head.headers, &self.token)?;
        let announced =
            head.headers.get(header::CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse().ok());
        if announced.is_some_and(|length: u64| length > MAX_REQUEST as u64) {
            let too_large = ApiError::TooLarge { most_bytes: MAX_REQUEST };
            return Err((StatusCode::PAYLOAD_TOO_LARGE, too_large.into()));
        }
        Ok((body::command(body, self.body_time).await?, self.permit()?))
    }

    /// Performs the command in a task of its own: it is told when the client goes, and never cut off half-way.
    fn start(&self, request: Request, permit: OwnedSemaphorePermit) -> Response {
        let (reporter, reports) = Reporter::under(&self.stop, request.patience());
        let operator = Arc::clone(&self.operator);
        let performed = tokio::spawn(async move {
            let _permit = permit;
            operator.perform(request.command, reporter).await
        });
        let (lines, taken) = mpsc::channel(MAX_LINES);
        tokio::spawn(relay(performed, reports, lines));
        let stream = futures::stream::unfold(taken, |mut taken| async {
            let line = taken.recv().await?;
            Some((Ok::<_, io::Error>(line), taken))
        });
        ([(header::CONTENT_TYPE, "application/x-ndjson")], Body::from_stream(stream)).into_response()
    }
}

type Performed = tokio::task::JoinHandle<Result<Outcome<Document>, Failure>>;

/// Passes reports on until the command has ended, and then its end. Stops, which cancels, when the client is gone.
async fn relay(mut performed: Performed, reports: Reports, lines: mpsc::Sender<String>) {
    let mut tick = tokio::time::interval(REPORT_PAUSE);
    tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut spoke = Instant::now();
    let end = loop {
        tokio::select! {
            ended = &mut performed => break ended,
            () = lines.closed() => return,
            _ = tick.tick() => {}
        }
        let mut text: String = reports.take().into_iter().map(|report| Line::from(report).encode()).collect();
        if text.is_empty() && spoke.elapsed() >= HEARTBEAT {
            text.push('\n');
        }
        if !text.is_empty() {
            spoke = Instant::now();
            if lines.send(text).await.is_err() {
                return;
            }
        }
    };
    let end = end.unwrap_or_else(|error| {
        tracing::error!(%error, "a command broke off");
        Err(ApiError::BrokeOff.into())
    });
    let mut text: String = reports.take().into_iter().map(|report| Line::from(report).encode()).collect();
    text.push_str(&Line::last(end));
    if lines.send(text).await.is_err() {
        tracing::debug!("the client left before the end");
    }
}

fn refuse((status, failure): Refusal) -> Response {
    tracing::debug!(%status, "a request to the local API was refused");
    (status, [(header::CONTENT_TYPE, "application/json")], Line::from(failure).encode()).into_response()
}

/// Performs the commands that people give a running node.
pub struct NodeOperator(pub Arc<App>);

impl Operator for NodeOperator {
    fn perform(
        &self,
        command: Command,
        reporter: Reporter,
    ) -> BoxFuture<'_, Result<Outcome<Document>, Failure>> {
        Box::pin(async move { command.perform(&self.0, &reporter).await })
    }
}
