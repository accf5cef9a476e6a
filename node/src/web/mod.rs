//! What browsers, phones and clients get of a node.
//!
//! ```text
//! loopback ─┐                    ┌─▶ access ─▶ dashboard, upload, dav    people who are signed in
//! network ──┴─▶ access::shield ──┼─▶ delivery                            clients with a link
//!                                └─▶ setup                               before there is a home
//! ```

pub mod access;
pub mod addresses;
mod assets;
pub mod caller;
mod dashboard;
mod dav;
mod delivery;
pub mod error;
pub mod fields;
pub mod files;
mod forms;
pub mod frame;
mod job;
pub mod network;
pub mod openapi;
pub mod setup;
pub mod text;
pub mod upload;
mod widgets;

use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::api::address::Token;
use crate::shell::Shell;

/// All of it, for a listener that says who calls. Whoever has `token` is the owner.
pub fn routes(shell: &Arc<Shell>, token: Token, stop: &CancellationToken, jobs: &TaskTracker) -> Router {
    let for_phones = upload::routes(Arc::clone(shell)).merge(dav::routes(Arc::clone(shell)));
    let private = dashboard::routes(shell, stop, jobs).merge(for_phones);
    let public = assets::routes().merge(setup::afterwards()).merge(delivery::routes(Arc::clone(shell)));
    access::behind_sign_in(private, shell, token).merge(public).layer(from_fn(access::shield::shield))
}
