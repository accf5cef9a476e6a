//! The sources of `node/folders`, with a bug for each law that sleeps until it is woken. `tests/months` plays on them.

// The sources are linted where they live.
#![allow(clippy::all, unused_parens)]

include!(concat!(env!("OUT_DIR"), "/planted/lib.rs"));

#[path = "../../planted/planted.rs"]
pub mod planted;
