//! The operating system behind one interface. No other crate of the node names it.
//!
//! - Files: [`fs`], [`path`], [`watch`], and [`device`] for the drive under a path.
//! - The program: [`process`], [`memory`], [`secrets`], [`service`], [`host`].
//! - The person at the computer: [`terminal`], [`desktop`], [`tray`], [`keyring`].
//! - [`contract`] checks what the rest relies on, in tests and on people's own drives.
//!
//! Each topic has its portable part in `mod.rs`, and a file for each system beside it. Those only ask the system: what is
//! parsed or decided is portable, and tested everywhere.

#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]
#![warn(clippy::undocumented_unsafe_blocks)]

pub mod contract;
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
pub mod tray;
pub mod watch;

mod tool;
#[cfg(windows)]
mod win32;

#[cfg(all(test, target_os = "linux"))]
#[path = "../../../tests/skip.rs"]
mod skip;
