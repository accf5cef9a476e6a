//! HTTP plumbing that the API and the pages share: addresses, request limits, origin and token checks, answer lines.

pub mod address;
pub(crate) mod body;
pub(crate) mod connections;
pub(crate) mod error;
pub(crate) mod guard;
pub mod line;
