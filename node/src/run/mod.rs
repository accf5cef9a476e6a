//! `run`: the node in the foreground, until it is told to stop.

pub(crate) mod container;
pub(crate) mod owner;
mod systemd;

use std::net::SocketAddr;
use std::sync::Arc;

use axum::Extension;
use safelight_commands::RunningApp;
use safelight_common::notice::public;
use safelight_common::screen::tell;
use safelight_common::{Exit, Explain, Failure, NodeError, Notice, Outcome, Step, Verdict, notice};
use safelight_engine::startup::{End, StartError};
use safelight_net::{Endpoint, NetError, behind_name, everywhere};
use safelight_platform::process::StopSignals;
use safelight_store::StoreError;
use safelight_store::home::Home;
use safelight_store::keys::KeysError;
use safelight_web::api::server::{NodeOperator, STOP_GRACE, Server, open_routes};
use safelight_web::caller::Caller;
use safelight_web::http::address::Loopback;
use safelight_web::network::{self, Network};
use schemars::JsonSchema;
use serde::Serialize;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Runs the node of `home` and answers commands, until SIGTERM or SIGINT. Others are told `name` beside its addresses.
pub async fn serve(
    home: &Home,
    listen: Option<Vec<SocketAddr>>,
    name: Option<Endpoint>,
    dashboard: Option<Loopback>,
) -> Result<Outcome, Failure> {
    serve_until(home, listen, name, dashboard, &CancellationToken::new()).await
}

/// The same, and also stops when `done` is cancelled.
pub async fn serve_until(
    home: &Home,
    listen: Option<Vec<SocketAddr>>,
    name: Option<Endpoint>,
    dashboard: Option<Loopback>,
    done: &CancellationToken,
) -> Result<Outcome, Failure> {
    let refused = |error: std::io::Error| Failure::caused(error, |reason| NodeError::System { reason });
    let mut signals = StopSignals::new().map_err(refused)?;
    let server = bind(dashboard).await?;
    let listen = match listen {
        Some(addresses) if name.is_some() => behind_name(addresses),
        Some(addresses) => addresses,
        None => everywhere(),
    };
    let started =
        RunningApp::start(home, listen, name, |engine| Network::new(engine, server.address, home.deposits()));
    let (mut running, network) = started.await.map_err(explain)?;
    if let Some(notice) = &running.app.engine().notice {
        tracing::warn!("{notice}");
    }
    for address in running.app.engine().net.addresses() {
        tracing::info!("listening on {address}");
    }
    let (stop, jobs) = (CancellationToken::new(), TaskTracker::new());
    let operator = Arc::new(NodeOperator(Arc::clone(&running.app)));
    let pages = safelight_web::routes(&running.app, &network, server.token.clone(), &stop, &jobs);
    network::apply(&network).await;
    let others = tokio::spawn(network::serve(network, pages.clone().merge(open_routes()), stop.clone()));
    let paths = home.api_paths();
    let serving = server.serve(&paths, operator, pages.layer(Extension(Caller::LOOPBACK)), stop.clone());
    tokio::pin!(serving);
    let manager = tokio::spawn(systemd::keep_told(Arc::clone(&running.app), home.api()));
    let ended = tokio::select! {
        served = &mut serving => served.map_err(|error| Failure::caused(error, |reason| RunError::Api { reason })),
        end = running.ends() => Err(reason(end, running.app.engine().has_reading_key())),
        () = signals.next() => Ok(()),
        () = done.cancelled() => Ok(()),
    };
    stop.cancel();
    jobs.close();
    manager.abort();
    systemd::stopping().await;
    let gives_way = ended.as_ref().is_err_and(|failure| failure.exit == Exit::Elsewhere);
    if ended.is_ok() || gives_way {
        tracing::info!("stopping");
        // Commands under way end in the time that serving gives them.
        let _ = tokio::join!(serving, tokio::time::timeout(STOP_GRACE, jobs.wait()));
    }
    let _ = others.await;
    running.stop().await;
    if let Err(failure) = &ended
        && gives_way
        && (std::process::id() == 1 || safelight_common::container::is_container())
    {
        // A container that ends is started again, and would disturb the other computer each time.
        tell(&failure.told());
        tell("This container stays up and does nothing until you fix that. You can stop it as usual.");
        signals.next().await;
    }
    ended.map(|()| Outcome::done(serde_json::json!({})))
}

/// A verdict as a service manager or an icon shows it.
pub fn in_words(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Safe { .. } => "All photos are safe",
        Verdict::CatchingUp => "Backing up: not all photos are safe yet",
        Verdict::AtRisk => "Some photos are at risk: see safelight status",
        Verdict::Lost => "Some photos are lost: see safelight status",
    }
}

/// Takes the port of the dashboard.
pub async fn bind(dashboard: Option<Loopback>) -> Result<Server, Failure> {
    Server::bind(dashboard).await.map_err(|error| Failure::caused(error, |reason| RunError::Api { reason }))
}

fn reason(end: End, is_studio: bool) -> Failure {
    let why = match end {
        End::Failed(reason) => return RunError::Stopped { reason }.into(),
        End::GivesWay(why) => why,
    };
    let strange = match is_studio {
        true => {
            notice!("`{}` gives this computer a new key and locks the other one out", Step::RekeyWithPhrase)
        }
        false => {
            notice!(
                "remove both on a studio with `{}`, and join again from here with a new data folder",
                Step::Remove.there()
            )
        }
    };
    let remedy = notice!(
        "keep only one of the two. To keep this one, stop the other and start this one again. If you do not know \
         the other, {}. To use this as an additional computer, give it its own data folder: `{}` there, `{}` \
         here",
        public(&strange),
        Step::Invite.there(),
        Step::Join
    );
    RunError::Elsewhere { why, remedy }.into()
}

fn explain(error: StartError) -> Failure {
    let reason = error.to_string();
    match error {
        StartError::Net(NetError::Listen(_)) => RunError::Listen { reason }.into(),
        StartError::Store(StoreError::Keys(KeysError::Missing { .. } | KeysError::Damaged(_))) => {
            RunError::KeyMissing { reason }.into()
        }
        _ => RunError::Start { reason }.into(),
    }
}

/// Why Safelight does not run on this computer, or no longer.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
enum RunError {
    #[error("{reason}")]
    Api { reason: String },
    #[error("{reason}")]
    Listen { reason: String },
    #[error("{reason}")]
    KeyMissing { reason: String },
    #[error("{reason}")]
    Start { reason: String },
    #[error("Safelight stopped: {reason}. Stored photos are not affected")]
    Stopped { reason: String },
    #[error("{why}. No photos are lost")]
    Elsewhere { why: String, remedy: Notice },
}

impl Explain for RunError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::Api { .. } => "choose another with --dashboard 127.0.0.1:PORT".into(),
            Self::Listen { .. } => "choose another with --listen HOST:PORT".into(),
            Self::KeyMissing { .. } => notice!(
                "restore that file from a backup, or from the computer that this data folder came from. If it is \
                 lost, give a studio a new key: {}. Set a vault up again with its old drives: {}",
                Step::RekeyWithPhrase,
                Step::Join
            ),
            Self::Stopped { .. } => "check the drive that its data folder is on, then start it again".into(),
            Self::Elsewhere { remedy, .. } => remedy.clone(),
            Self::Start { .. } => return None,
        })
    }

    fn exit(&self) -> Exit {
        if matches!(self, Self::Elsewhere { .. }) { Exit::Elsewhere } else { Exit::Failed }
    }
}
