//! The local API: its server, its OpenAPI description and the Prometheus metrics.

mod metrics;
mod openapi;
pub mod server;

use futures::future::BoxFuture;
use safelight_commands::Command;
use safelight_common::{Document, Failure, Outcome, Reporter};

/// Performs commands: the running node.
pub trait Operator: Send + Sync + 'static {
    /// Performs one command to its end.
    ///
    /// The future is polled to completion even when the client went away; `reporter` then says so, and a
    /// long command ends at its next safe point.
    fn perform(
        &self,
        command: Command,
        reporter: Reporter,
    ) -> BoxFuture<'_, Result<Outcome<Document>, Failure>>;
}
