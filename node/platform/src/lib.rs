//! The operating system behind one interface. No other crate of the node names it.
//!
//! - Files: [`fs`], [`path`], [`watch`], and [`device`] for the drive under a path.
//! - The program: [`process`], [`memory`], [`secrets`], [`service`], [`host`].
//! - The person at the computer: [`terminal`], [`desktop`], [`keyring`].

#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod desktop;
pub mod device;
pub mod fs;
pub mod host;
pub mod keyring;
pub mod memory;
pub mod path;
pub mod process;
pub mod secrets;
pub mod service;
pub mod terminal;
pub mod watch;

#[cfg(test)]
#[path = "../../../tests/skip.rs"]
mod skip;
