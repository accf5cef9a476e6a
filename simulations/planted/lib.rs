//! The core of a node, made of the very sources of `node/core`, with bugs planted in it that sleep until somebody wakes
//! one. Simulations run on it, to see whether they would find each. The node is never built with any of this: it has its
//! core from `node/core`, where there is no trace of it.

// The sources are linted where they live.
#![allow(clippy::all, unused_parens)]

include!(concat!(env!("OUT_DIR"), "/planted/lib.rs"));

pub mod planted;
