//! A node's HTTP side: the local [`api`], and the pages for browsers, phones and clients.
//!
//! ```text
//! loopback ─┐                    ┌─▶ access ─▶ dashboard, upload, dav    people who are signed in
//! network ──┴─▶ access::shield ──┼─▶ delivery                            clients with a link
//!                                └─▶ setup                               before there is a home
//! ```

#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

mod access;
pub mod api;
mod assets;
pub mod caller;
mod dashboard;
mod dav;
mod delivery;
mod deposit;
mod error;
mod fields;
mod files;
mod forms;
mod frame;
pub mod http;
mod job;
mod labels;
mod mistake;
pub mod network;
mod notice;
mod pass;
mod picker;
pub mod setup;
mod steps;
mod text;
mod upload;
mod widgets;

use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn;
use safelight_commands::App;
use safelight_common::Token;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::access::shield;
use crate::network::Network;

/// All routes, for a listener that identifies the caller. Whoever has `token` is the owner.
pub fn routes(
    app: &Arc<App>,
    network: &Arc<Network>,
    token: Token,
    stop: &CancellationToken,
    jobs: &TaskTracker,
) -> Router {
    let for_phones = upload::routes(Arc::clone(app)).merge(dav::routes(Arc::clone(app)));
    let private = dashboard::routes(app, stop, jobs).merge(for_phones);
    let public = assets::routes()
        .merge(picker::assets())
        .merge(setup::afterwards())
        .merge(delivery::start(app, network, stop, jobs));
    access::behind_sign_in(private, app, token)
        .merge(public)
        .layer(from_fn(dav::announce))
        .layer(from_fn(shield::shield))
}
