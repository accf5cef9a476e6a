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
