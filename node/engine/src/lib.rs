//! Runs the pure core against the real network, store and drives. It moves shards and knows nothing of photos.
//!
//! [`provision`] creates a node and [`startup`] starts it. [`driver`] is the event loop that owns the core; its effects
//! become shard transfers and jobs for the [`workers`]. Upper layers hold an [`Engine`], write shards through [`writer`]
//! and read them through [`fetch`]. [`tending`] runs one more engine for each bucket.

#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod archive;
mod context;
pub mod driver;
mod effect;
pub mod fetch;
mod hints;
mod holder;
pub mod home_disk;
pub mod hosting;
pub mod names;
pub mod phrase_quiz;
mod probes;
pub mod provision;
pub mod resolve;
pub mod rights;
pub mod scrubs;
pub mod settings;
pub mod startup;
pub mod tasks;
pub mod tending;
mod transfer;
mod transfers;
pub mod workers;
pub mod writer;

pub use crate::context::{Engine, Tended, Unmerged};
