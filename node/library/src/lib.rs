//! Work with photos, on top of the engine.
//!
//! - In: [`ingest`], fed by [`cards`], [`watches`] and [`landing`]. [`backlog`] lists the files that are not in yet.
//! - Contents: [`shoots`], [`catalogs`], [`listing`], [`lookup`], and [`browse`] for search indexes and thumbnails.
//! - Changes: [`deletions`], [`rewrite`], and the [`journal`], which has the history of [`folders`].
//! - Out: [`restore`], [`salvage`], [`drill`], and a [`checkout`] into a folder that is watched.
//!
//! Functions take the engine if that is all they need, else the [`Library`].

// The compiler follows a watcher's future down to a bucket's requests to prove that it is `Send`.
#![recursion_limit = "256"]
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod archive;
pub mod backlog;
pub mod backlog_copy;
pub mod browse;
pub mod cache;
mod camera_folders;
pub mod cards;
pub mod catalogs;
pub mod checkout;
mod chunks;
mod context;
pub mod deletions;
pub mod destination;
pub mod drill;
pub mod extents;
pub mod folders;
mod index;
pub mod ingest;
pub mod journal;
pub mod landing;
pub mod layout;
pub mod listing;
pub mod lookup;
pub mod media;
pub mod moments;
pub mod naming;
pub mod originals;
pub mod pending;
pub mod proposals;
pub mod remedy;
pub mod restore;
pub mod rewrite;
pub mod risk;
pub mod salvage;
pub mod shoots;
pub mod spelling;
mod sqlite;
pub mod store;
pub mod tally;
pub mod thinning;
pub mod timetable;
pub mod walk;
pub mod watches;
pub mod workers;

pub use crate::context::{Library, StoredCard};
pub use crate::index::catch_up;

#[cfg(test)]
#[path = "../../../tests/skip.rs"]
mod skip;
