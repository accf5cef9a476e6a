//! What browsers, phones and clients get of a node.

pub mod access;
pub mod addresses;
mod assets;
pub mod caller;
mod delivery;
mod dav;
pub mod error;
pub mod fields;
pub mod files;
pub mod frame;
pub mod network;
pub mod text;
pub mod upload;

use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn;

use crate::api::address::Token;
use crate::shell::Shell;

/// All of it, for a listener that says who calls. Whoever has `token` is the owner.
pub fn routes(shell: &Arc<Shell>, token: Token) -> Router {
    let public = assets::routes().merge(delivery::routes(Arc::clone(shell)));
    let private = upload::routes(Arc::clone(shell)).merge(dav::routes(Arc::clone(shell)));
    access::behind_sign_in(private, shell, token).merge(public).layer(from_fn(access::shield::shield))
}
