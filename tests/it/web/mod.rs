//! The dashboard, and what phones and clients get.

pub mod access;
#[cfg(target_os = "linux")]
mod browser;
pub mod client;
mod dav;
pub mod forms;
mod links;
mod looking;
mod network;
mod pages;
mod phones;
mod questions;
mod setup;
mod typed;
mod upload;
mod wording;
mod zip;

/// Checks the overview of `node` in a browser, while a test of [`browser::states`] replays the calling test. Otherwise does nothing.
#[cfg(target_os = "linux")]
pub use self::browser::states::show_overview;

#[cfg(not(target_os = "linux"))]
pub fn show_overview(_: &crate::support::Cluster, _node: &str, _name: &str) {}
