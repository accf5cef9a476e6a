//! The handle that commands and pages share.

use std::ops::Deref;
use std::sync::Arc;

use safelight_core::files::arrivals::Arrivals;
use safelight_engine::tending::Tending;
use safelight_library::Library;

use crate::accounts::People;
use crate::alerts::notifier::Notifier;
use crate::board::Board;
use crate::web_server::WebServer;

/// The library, and the state that concerns people. Dereferences to the library.
pub struct App {
    pub library: Arc<Library>,
    pub tending: Arc<Tending>,
    /// Decides and records which alerts are sent.
    pub notifier: Arc<Notifier>,
    /// Accounts and sessions of the dashboard.
    pub people: People,
    /// The verdicts of all shoots.
    pub board: parking_lot::Mutex<Board>,
    /// For how long each roll has been known here.
    pub(crate) arrivals: parking_lot::Mutex<Arrivals>,
    pub web: Arc<dyn WebServer>,
}

impl Deref for App {
    type Target = Library;

    fn deref(&self) -> &Library {
        &self.library
    }
}
