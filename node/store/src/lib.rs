//! A node's data folder.
//!
//! [`home`] lays it out and locks it. [`Store`] is its database, in which every commit is fsynced. [`keys`] and
//! [`catalogs`] are files beside the database.

#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod catalogs;
pub mod db;
pub mod home;
pub mod keys;
pub mod sealed;

pub use crate::db::identity::{Identity, KEYRING};
pub use crate::db::{Store, StoreError};

#[cfg(test)]
#[path = "../../../tests/skip.rs"]
mod skip;
