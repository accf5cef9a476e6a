//! The handle that commands and pages share.

use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;
use safelight_common::Notice;
use safelight_core::files::arrivals::Arrivals;
use safelight_engine::Engine;
use safelight_engine::hosting::Hosting;
use safelight_engine::tending::Tending;
use safelight_library::Library;
use safelight_library::landing::Landing;
use safelight_proto::id::NodeId;
use safelight_proto::vocabulary::Site;
use tokio_util::sync::CancellationToken;

use crate::accounts::People;
use crate::alerts::notifier::Notifier;
use crate::board::Board;
use crate::overview::moves::Moves;
use crate::recovery_state::RecoveryState;
use crate::web_server::WebServer;

/// The lower layers, and the state that concerns people.
pub struct App {
    pub(crate) started: Instant,
    /// Cancelled when the node stops.
    pub(crate) stopping: CancellationToken,
    pub(crate) recovery: Mutex<RecoveryState>,
    /// Held while a step of the recovery plan is carried out.
    pub(crate) recovering: tokio::sync::Mutex<()>,
    /// Held while files move from one shoot to another.
    pub(crate) moving_files: tokio::sync::Mutex<()>,
    pub(crate) engine: Arc<Engine>,
    pub(crate) library: Arc<Library>,
    pub(crate) tending: Arc<Tending>,
    pub(crate) hosting: Arc<Hosting>,
    pub(crate) moving: Mutex<Moves>,
    pub(crate) notifier: Arc<Notifier>,
    pub(crate) people: People,
    /// The verdicts of all shoots.
    pub(crate) board: Mutex<Board>,
    /// For how long each roll has been known here.
    pub(crate) arrivals: Mutex<Arrivals>,
    /// Why the last change of the set-up is not in the journal.
    pub(crate) setup_problem: Mutex<Option<Notice>>,
    pub(crate) web: Arc<dyn WebServer>,
}

impl App {
    pub fn me(&self) -> NodeId {
        self.engine.me
    }

    pub fn site(&self) -> &Site {
        &self.engine.site
    }

    /// The handle that the engine's operations take.
    pub fn engine(&self) -> &Arc<Engine> {
        &self.engine
    }

    /// The handle that the library's operations take.
    pub fn library(&self) -> &Arc<Library> {
        &self.library
    }

    /// Takes files from phones and browsers.
    pub fn landing(&self) -> &Arc<Landing> {
        &self.library.landing
    }

    /// Decides and records which alerts are sent.
    pub fn notifier(&self) -> &Notifier {
        &self.notifier
    }

    /// Accounts and sessions of the dashboard.
    pub fn people(&self) -> &People {
        &self.people
    }

    pub fn web(&self) -> &dyn WebServer {
        &*self.web
    }
}
