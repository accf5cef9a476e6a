//! The node's local API: what the command line and the dashboard ask of a running node.
//!
//! `address` is where the node is found, `guard` who may ask, `connections` how long they may keep it waiting, `body` what a request
//! carries, `line` how an answer travels, `metrics` what Prometheus gets, `server` the HTTP around it. What can be asked stands in [`crate::commands`].

pub mod address;
pub mod body;
pub mod connections;
pub mod error;
pub mod guard;
pub mod line;
pub mod metrics;
pub mod openapi;
pub mod server;

use futures::future::BoxFuture;

use crate::commands::Command;
use crate::commands::failure::Failure;
use crate::commands::outcome::Outcome;
use crate::commands::reporter::Reporter;

/// Performs commands: the running node.
pub trait Operator: Send + Sync + 'static {
    /// Performs one command to its end.
    ///
    /// The future is polled to completion even when the client went away; `reporter` then says so, and a
    /// long command ends at its next safe point.
    fn perform(&self, command: Command, reporter: Reporter) -> BoxFuture<'_, Result<Outcome, Failure>>;
}
